//! A row for each configuration.

use std::collections::HashSet;

use leasehold::internal::Configuration;

use super::unique;
use crate::view::comparison::parameter_names;
use crate::view::spreadsheet::Spreadsheet;

type Column = (&'static str, fn(&Configuration) -> Option<String>);

/// The columns of the CSV that follow the parameters and the results.
const COLUMNS: &[Column] = &[
    ("n", |it| Some(it.count.to_string())),
    ("runs", |it| Some(it.runs.to_string())),
    ("failed", |it| Some(it.failed.to_string())),
    ("unfinished", |it| Some(it.unfinished.to_string())),
    ("replaced", |it| Some(it.replaced.to_string())),
    ("earlier", |it| Some(it.earlier.to_string())),
    ("inferred", |it| Some(it.inferred.to_string())),
    ("duration_seconds", |it| it.seconds.map(|seconds| format!("{seconds:.3}"))),
    ("changed", |it| it.changed.clone()),
    ("batches", |it| Some(it.batches.join(", "))),
];

const LAST: &[Column] = &[
    ("diverged", |it| Some(it.diverged.to_string())),
    ("code", |it| Some(it.code.join(", "))),
    ("programs", |it| Some(it.programs.join(", "))),
];

pub(crate) fn sheet(all: &[Configuration]) -> Spreadsheet {
    let parameters = parameter_names(all);
    let mut taken: HashSet<String> = COLUMNS.iter().map(|(heading, _)| (*heading).into()).collect();
    let mut headings: Vec<String> =
        parameters.iter().map(|name| unique(&mut taken, "param_", name)).collect();
    for name in all.iter().take(1).flat_map(|it| it.results.keys()) {
        headings.extend(
            ["mean", "std", "n"]
                .map(|part| unique(&mut taken, "result_", &format!("{name}_{part}"))),
        );
    }
    headings.extend(COLUMNS.iter().map(|(heading, _)| (*heading).into()));
    headings.extend(LAST.iter().map(|(heading, _)| unique(&mut taken, "task_", heading)));
    let mut sheet = Spreadsheet::default();
    sheet.add_row(headings.into_iter());
    for it in all {
        let given = parameters.iter().map(|name| it.parameters.get(*name).cloned());
        let numbers = it.results.values().flat_map(|of| [of.mean, of.std, Some(of.count as f64)]);
        let numbers = numbers.map(|number| number.map(|number| number.to_string()));
        let facts = COLUMNS.iter().chain(LAST).map(|(_, value)| value(it));
        sheet.add_row(given.chain(numbers).chain(facts).map(Option::unwrap_or_default));
    }
    sheet
}
