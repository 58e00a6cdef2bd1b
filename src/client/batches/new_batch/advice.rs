//! What the texts of a template show before it is filled.

use super::{NewBatch, visit};
use crate::client::NewTask;
use crate::domain::batch::{Columns, warnings};

impl NewBatch {
    /// Describes likely mistakes that do not keep the batch from being submitted, each with its correction. Examples are text
    /// that only resembles a placeholder, and a column that is not used.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings_with(|_| false)
    }

    /// As [`NewBatch::warnings`], for tasks that inherit some environment variables.
    #[doc(hidden)]
    pub fn warnings_with(&self, is_inherited: fn(&str) -> bool) -> Vec<String> {
        if self.commands.is_some() {
            return Vec::new();
        }
        let is_variable =
            |name: &str| self.template.settings.env.contains_key(name) || is_inherited(name);
        warnings(&texts(&self.template), &self.parameters, &is_variable)
    }

    /// The names that further columns could have, to fill the braces that `columns` leave open.
    #[doc(hidden)]
    pub fn missing_columns(template: &NewTask, columns: &[String]) -> Vec<String> {
        let (columns, texts) = (Columns::new(columns), texts(template));
        let mut names: Vec<_> = texts.iter().flat_map(|text| columns.missing_in(text)).collect();
        names.sort_unstable();
        names.dedup();
        names.into_iter().map(str::to_owned).collect()
    }

    /// The first placeholder of this batch in a text, without its braces.
    #[doc(hidden)]
    pub fn placeholder_in(&self, text: &str) -> Option<String> {
        let found = Columns::new(self.parameters.columns()).placeholders_in(text);
        found.into_iter().next().map(|placeholder| placeholder.text)
    }
}

fn texts(template: &NewTask) -> Vec<String> {
    let mut all = Vec::new();
    visit(&mut template.clone(), &mut |texts, _| {
        all.extend(texts.iter_mut().map(|text| std::mem::take(*text)));
    });
    all
}
