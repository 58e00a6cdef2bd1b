//! What the texts of a template show before it is filled.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use super::{NewBatch, visit};
use crate::client::NewTask;
use crate::domain::batch::{Columns, Template, warnings};
use crate::domain::notation::abridged;
use crate::domain::settings::TaskSettings;

impl NewBatch {
    /// Describes likely mistakes that do not keep the batch from being submitted, each with its correction. Examples are text
    /// that only resembles a placeholder, and a column that is not used.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings_with(|_| false)
    }

    /// As [`NewBatch::warnings`], for tasks that inherit some environment variables.
    pub(crate) fn warnings_with(&self, is_inherited: fn(&str) -> bool) -> Vec<String> {
        let shared = self.shared_file().map(|path| {
            format!(
                "several tasks expect the file {}, so one may pass with another's file and get its results: put a placeholder such as {{index}} in the path",
                abridged(&path.to_string_lossy())
            )
        });
        if self.commands.is_some() {
            return Vec::from_iter(shared);
        }
        let is_variable =
            |name: &str| self.template.settings.env.contains_key(name) || is_inherited(name);
        let fields = self.fields().ok().filter(|_| !self.template.settings.options.trust_values);
        shared
            .into_iter()
            .chain(Template::warnings(&fields.unwrap_or_default(), &self.parameters))
            .chain(warnings(&texts(&self.template), &self.parameters, &is_variable))
            .collect()
    }

    /// A file that the contracts of two tasks expect, if those may run at the same time.
    fn shared_file(&self) -> Option<PathBuf> {
        let paths = |TaskSettings { contract, cwd, .. }: &TaskSettings| {
            let Some(contract) = contract.as_ref().filter(|it| !it.old_files) else {
                return HashSet::new();
            };
            let files = contract.files.iter().map(|file| &file.path);
            let all = files.chain(contract.json.iter().flat_map(|json| &json.path));
            all.map(|path| Path::new(cwd.as_deref().unwrap_or_default()).join(path)).collect()
        };
        let settings = &self.template.settings;
        if self.max_parallel == Some(1) || settings.worktree.is_some() || paths(settings).is_empty()
        {
            return None;
        }
        let mut seen = HashSet::new();
        self.tasks()
            .ok()?
            .flatten()
            .flat_map(|task| paths(&task.settings))
            .find_map(|path| seen.replace(path))
    }

    /// The names that further columns could have, to fill the braces that `columns` leave open.
    pub(crate) fn missing_columns(template: &NewTask, columns: &[String]) -> Vec<String> {
        let (columns, texts) = (Columns::new(columns), texts(template));
        let mut names: Vec<_> = texts.iter().flat_map(|text| columns.missing_in(text)).collect();
        names.sort_unstable();
        names.dedup();
        names.into_iter().map(str::to_owned).collect()
    }

    /// The first placeholder of this batch in a text, without its braces.
    pub(crate) fn placeholder_in(&self, text: &str) -> Option<String> {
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
