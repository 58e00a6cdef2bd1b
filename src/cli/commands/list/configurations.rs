//! `leasehold list BATCH --over NAME`.

use std::collections::HashSet;

use leasehold::Queue;
use leasehold::internal::{Comparison, Configuration, Configurations};

use super::export::unique;
use super::{List, results};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::spreadsheet::Spreadsheet;
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::view::comparison::{averaged, columns_of, parameter_names};

type Column = (&'static str, fn(&Configuration) -> Option<String>);

/// The columns of the CSV that follow the parameters and the results. New ones go last.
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

pub(super) async fn print(
    queue: &Queue,
    comparison: &Comparison,
    list: &List,
) -> Result<(), Failure> {
    let tracker = Tracker::of_work(results::READING);
    let Configurations { configurations: all, total, unsearched, .. } =
        averaged(queue, comparison, &list.over, list.limit() as usize).await?;
    drop(tracker);
    let names: Vec<&String> = all.iter().take(1).flat_map(|it| it.results.keys()).collect();
    if !all.is_empty() {
        results::explain(comparison, &names, all.iter().map(|it| it.inferred).sum(), unsearched);
    }
    let omitted = total - all.len();
    if list.csv {
        return export(&all, &names);
    }
    if list.json {
        if omitted > 0 && list.limit.is_none() {
            failure::say(&format!("{omitted} more not listed: raise --limit, or use --csv"));
        }
        return out::print(&text::json_array(&all)?);
    }
    if total == 0 {
        return out::print("no task has this status\n");
    }
    let has_several =
        comparison.batches.len() > 1 || all.iter().any(|it| it.batches != all[0].batches);
    let columns = columns_of(&all, has_several).into_iter();
    let columns =
        columns.map(|(heading, values)| (heading, values.into_iter().map(text::or_none).collect()));
    let more = if omitted > 0 {
        format!("… and {omitted} more: see --limit and --csv\n")
    } else {
        String::new()
    };
    out::print(&(text::table_of(columns) + &more))
}

fn export(all: &[Configuration], results: &[&String]) -> Result<(), Failure> {
    let parameters = parameter_names(all);
    let mut taken: HashSet<String> = COLUMNS.iter().map(|(heading, _)| (*heading).into()).collect();
    let mut headings: Vec<String> =
        parameters.iter().map(|name| unique(&mut taken, "param_", name)).collect();
    for name in results {
        headings.extend(
            ["mean", "std", "n"]
                .map(|part| unique(&mut taken, "result_", &format!("{name}_{part}"))),
        );
    }
    let mut sheet = Spreadsheet::new();
    sheet.add_row(
        headings.into_iter().chain(COLUMNS.iter().map(|(heading, _)| (*heading).into())),
    )?;
    for it in all {
        let given = parameters.iter().map(|name| it.parameters.get(*name).cloned());
        let numbers = it.results.values().flat_map(|of| [of.mean, of.std, Some(of.count as f64)]);
        let numbers = numbers.map(|number| number.map(|number| number.to_string()));
        let facts = COLUMNS.iter().map(|(_, value)| value(it));
        sheet.add_row(given.chain(numbers).chain(facts).map(Option::unwrap_or_default))?;
    }
    sheet.print()
}
