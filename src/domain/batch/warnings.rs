//! Warnings about a template that is valid, but probably does not do what its author meant.

mod lookalikes;
mod repeats;
mod templates;
mod variables;

use std::collections::HashSet;

use indexmap::IndexSet;

use super::Parameters;
use super::placeholder::{Columns, INDEX, Placeholder};

const MAX_WARNINGS: usize = 10;

/// How the texts of a template use its parameters.
struct Usage<'a> {
    texts: &'a [String],
    parameters: &'a Parameters,
    columns: Columns<'a>,
    placeholders: Vec<Placeholder>,
    used: HashSet<usize>,
    words: HashSet<&'a str>,
}

impl<'a> Usage<'a> {
    fn is_used(&self, name: &str) -> bool {
        self.columns.find(name, true).is_some_and(|found| self.used.contains(&found.column))
    }

    /// Whether the template names one of these programs, which have placeholders of their own.
    fn mentions(&self, programs: &str) -> bool {
        programs.split(' ').any(|program| self.words.contains(program))
    }

    /// The first column of a list or a file that no placeholder uses at all.
    fn ignored_column(&self) -> Option<&'a str> {
        let mut tables = self.parameters.tables().map(|(columns, _)| columns);
        let ignored = tables.find(|columns| !columns.clone().any(|it| self.used.contains(&it)))?;
        Some(self.columns.names[ignored.start])
    }

    /// The column to suggest for a placeholder that names none.
    fn likely_path(&self) -> &'a str {
        let is_path = |value: &&str| value.contains(['/', '.']) && value.parse::<f64>().is_err();
        let path = || self.parameters.row(0).iter().position(is_path).unwrap_or(0);
        self.ignored_column().unwrap_or_else(|| self.columns.names[path()])
    }
}

/// `is_variable` tells whether the tasks have an environment variable.
pub(crate) fn warnings(
    texts: &[String],
    parameters: &Parameters,
    is_variable: &dyn Fn(&str) -> bool,
) -> Vec<String> {
    let columns = Columns::new(parameters.columns());
    let placeholders: Vec<_> = texts.iter().flat_map(|it| columns.placeholders_in(it)).collect();
    let used = placeholders.iter().map(|placeholder| placeholder.column).collect();
    let is_separator = |c: char| !c.is_alphanumeric() && !matches!(c, '_' | '-' | '.');
    let words = texts.iter().flat_map(|text| text.split(is_separator)).collect();
    let usage = Usage { texts, parameters, columns, placeholders, used, words };
    // The number of a task tells it from all others.
    let is_numbered = usage.is_used(INDEX) && !parameters.columns().iter().any(|it| it == INDEX);
    let all = templates::find(&usage)
        .chain(lookalikes::find(&usage))
        .chain(variables::find(&usage, is_variable))
        .chain(repeats::of_unused_columns(&usage).filter(|_| !is_numbered))
        .chain(repeats::of_derived_values(&usage, is_numbered));
    all.collect::<IndexSet<_>>().into_iter().take(MAX_WARNINGS).collect()
}
