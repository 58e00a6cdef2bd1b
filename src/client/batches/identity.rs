//! Decides by which columns an append knows a row.

use super::NewBatch;
use crate::domain::batch::{BatchRefusal, RowKey, Rules};
use crate::domain::describe::quoted;
use crate::domain::notation::excerpt;

/// The columns that tell the rows of an append apart, and how their values are compared.
pub(super) struct Identity {
    pub columns: Vec<String>,
    /// Whether the user has chosen the columns. Otherwise they are all that count.
    pub is_chosen: bool,
    is_prompt: bool,
    /// The rules that the batch has after this append.
    pub rules: Rules,
}

impl Identity {
    /// `earlier` are the columns and the rules of the batch that gets the rows. `by` lists columns with commas.
    pub fn of(
        batch: &NewBatch,
        earlier: Option<(Vec<String>, Rules)>,
        by: Option<&str>,
    ) -> Result<Identity, BatchRefusal> {
        let given = batch.parameters.columns();
        let (known, rules) = earlier.unwrap_or_else(|| (given.to_vec(), Rules::default()));
        let added = Vec::from_iter(given.iter().filter(|name| !known.contains(name)).cloned());
        let identifying = |all: &[String], rules: &Rules| {
            Vec::from_iter(all.iter().filter(|name| !rules.extra_columns.contains(*name)).cloned())
        };
        let known = if by.is_some() { known } else { identifying(&known, &rules) };
        let rules = rules.after_append(batch.own_rules(), &added, &batch.used_columns());
        let columns = match by {
            None => identifying(given, &rules),
            Some(name) if given.iter().any(|it| it == name) => vec![name.to_owned()],
            Some(names) => names
                .split(',')
                .map(str::trim)
                .filter(|it| !it.is_empty())
                .map(Into::into)
                .collect(),
        };
        let is_prompt = batch.template.settings.agent.is_some();
        let identity = Identity { columns, is_chosen: by.is_some(), is_prompt, rules };
        identity.key_in(given)?;
        identity.key_of_all(&known)?;
        Ok(identity)
    }

    /// The key of rows with these columns.
    pub fn key_in(&self, columns: &[String]) -> Result<RowKey, BatchRefusal> {
        let key = RowKey::new(&self.columns, columns, self.is_prompt)
            .filter(|_| !self.columns.is_empty());
        key.map(|key| key.under(&self.rules)).ok_or_else(|| self.refusal(columns))
    }

    /// As [`Identity::key_in`], but each of these columns must be a part of the key, unless the user has chosen that.
    pub fn key_of_all(&self, columns: &[String]) -> Result<RowKey, BatchRefusal> {
        if !self.is_chosen && columns.len() != self.columns.len() {
            return Err(self.refusal(columns));
        }
        self.key_in(columns)
    }

    /// The flags to add so that an append ignores notation and unused columns.
    pub fn looser_flags(&self) -> Vec<String> {
        let mut flags = Vec::new();
        if !self.rules.by_value {
            flags.push("--by-value".to_owned());
        }
        let used = self.columns.iter().filter(|name| !self.rules.unused_columns.contains(*name));
        let used = Vec::from_iter(used.map(String::as_str));
        if !self.is_chosen && used.len() < self.columns.len() {
            flags.push(format!("--append-by {}", quoted(&used.join(","))));
        }
        flags
    }

    fn refusal(&self, columns: &[String]) -> BatchRefusal {
        let [wanted, columns] = [&self.columns, columns].map(|names| excerpt(&names.join(", ")));
        BatchRefusal::Parameters(format!(
            "rows cannot be compared by {wanted}, since the batch has the columns {columns}: compare by some of those (--append-by), or use another name"
        ))
    }
}
