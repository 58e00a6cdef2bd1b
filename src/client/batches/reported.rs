//! The results that the completed runs of a table have reported, and which of them show that a run has diverged.

use std::collections::HashSet;

use super::BatchTask;
use crate::domain::json::Value;
use crate::domain::results::{ResultColumn, ResultColumns, is_not_finite, number_in, text_of};
use crate::domain::status::Status;

#[derive(Default)]
pub(super) struct Reported {
    columns: ResultColumns,
    /// The results that are finite in some run.
    finite: HashSet<String>,
    /// The results that are NaN or infinite in some run.
    not_finite: HashSet<String>,
}

impl Reported {
    pub fn add(&mut self, run: &BatchTask) {
        if run.status != Some(Status::Completed) {
            return;
        }
        self.columns.add(&run.parameters, &run.results);
        for (name, value) in &run.results {
            if number(value).is_some() {
                self.finite.insert(name.clone());
            } else if is_not_finite(value) {
                self.not_finite.insert(name.clone());
            }
        }
    }

    /// NaN counts as a number, so that a result keeps its column when every run has diverged.
    pub fn numeric_columns(&self) -> Vec<ResultColumn> {
        let mut columns = self.columns.columns();
        columns.retain(|it| self.finite.contains(&it.name) || self.not_finite.contains(&it.name));
        columns
    }

    /// Finds the results that are finite in some runs and not in others. One that is never finite, such as an unlimited `clip`,
    /// is no sign of divergence, unless the table is `ranked` by it.
    pub fn divergence(&self, ranked: Option<&ResultColumn>) -> Divergence {
        let columns = self.columns.columns();
        let sometimes_finite = columns.iter().filter(|it| self.finite.contains(&it.name));
        let names = sometimes_finite.chain(ranked).map(|it| it.name.clone());
        Divergence(names.filter(|name| self.not_finite.contains(name)).collect())
    }
}

/// The results in which NaN or infinity means that a run has diverged.
#[derive(Default)]
pub(super) struct Divergence(Vec<String>);

impl Divergence {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn affects(&self, run: &BatchTask) -> bool {
        self.0.iter().filter_map(|name| run.results.get(name)).any(is_not_finite)
    }
}

/// The value of a result, if it is finite. true counts as 1, and false as 0.
pub(super) fn number(value: &Value) -> Option<f64> {
    match value {
        Value::Bool(is_true) => Some(f64::from(u8::from(*is_true))),
        _ => number_in(&text_of(value)),
    }
}
