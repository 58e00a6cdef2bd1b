//! Tables of results: the notes on their rows, their durations, and averages per configuration.

use std::collections::{BTreeMap, HashMap, HashSet};

use indexmap::IndexSet;
use leasehold::client::{BatchTask, Provenance};
use leasehold::internal::domain::json::Map;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::store::Run;
use leasehold::internal::{
    CodeSpread, Comparison, Configuration, Configurations, Statistic, pruned_task,
};
use leasehold::{Error, Queue};
use schemars::JsonSchema;
use serde::Serialize;

use super::results::{results_in_words, significant};
use super::times::length;

pub(crate) const INFERRED: &str = "inferred from an object near the end of the output";
/// The short form of that, in the row of a table.
pub(crate) const INFERRED_MARK: &str = "results inferred";

/// How far the results of a row can be trusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Caveats {
    /// What a retry or an edit has changed, such as the command. The task may then have run with other values than its parameters.
    pub changed: Option<String>,
    /// Whether its results come from an object near the end of its output, instead of its last line.
    pub results_inferred: bool,
    /// For a rerun that has not completed, the last run of its row that did. Rankings use the results of that run.
    pub earlier: Option<EarlierRun>,
    /// The version of the code that it ran, such as 3f9a21c or 3f9a21c+edits. Rows that ran the same code have the same one.
    pub code: Option<String>,
    /// The code, program and GPUs of its latest attempt. null before its start, for a coding agent, and if an older worker ran it.
    pub provenance: Option<Provenance>,
    /// Whether its task was pruned. It then has no command, settings or output.
    pub removed: bool,
}

/// A completed run of a row that was run again.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct EarlierRun {
    /// The id of its task.
    pub id: String,
    /// Its results.
    #[schemars(with = "BTreeMap<String, serde_json::Value>")]
    pub results: Map,
    /// How a retry or an edit changed that run.
    pub changed: Option<String>,
    /// Whether its results are inferred.
    pub results_inferred: bool,
    /// The version of the code that it ran.
    pub code: Option<String>,
    /// Its commit, changes, program and GPUs.
    pub provenance: Option<Provenance>,
}

impl Caveats {
    pub(crate) fn of(row: &BatchTask) -> Caveats {
        let earlier = earlier_of(row).map(|run| EarlierRun {
            id: run.task_id.clone(),
            results: run.results.clone(),
            changed: run.changed.clone(),
            results_inferred: run.is_inferred,
            code: run.code.clone(),
            provenance: run.provenance.clone(),
        });
        Caveats {
            changed: row.changed.clone(),
            results_inferred: row.is_inferred,
            earlier,
            code: row.code.clone(),
            provenance: row.provenance.clone(),
            removed: row.is_removed,
        }
    }
}

/// Whether a row belongs to a batch.
pub(crate) fn is_placed(row: &BatchTask) -> bool {
    row.number > 0
}

/// The tasks of these rows, in order. A pruned one gets a stand-in, and one that was removed by name is left out.
pub(crate) async fn tasks_of(queue: &Queue, rows: &[BatchTask]) -> Result<Vec<Run>, Error> {
    let stored = queue.tasks_by_id(rows.iter().map(|row| row.task_id.clone()).collect()).await?;
    let mut stored: HashMap<String, Run> =
        stored.into_iter().map(|task| (task.id.clone(), task)).collect();
    let task_of =
        |row: &BatchTask| stored.remove(&row.task_id).or_else(|| Some(pruned_task(row)?.task));
    Ok(rows.iter().filter_map(task_of).collect())
}

/// The earlier run whose results a row shows.
pub(crate) fn earlier_of(row: &BatchTask) -> Option<&BatchTask> {
    Some(row.compared()).filter(|run| run.task_id != row.task_id)
}

pub(crate) fn change_in_words(changed: Option<&String>) -> Option<String> {
    changed.map(|change| format!("changed: {change}"))
}

/// The note beside the results of a row.
pub(crate) fn note_on(row: &BatchTask) -> Option<String> {
    let earlier =
        earlier_of(row).map(|run| format!("results of the earlier run {}", short_id(&run.task_id)));
    let inferred = row.compared().is_inferred.then(|| INFERRED_MARK.to_owned());
    let changed = change_in_words(row.compared().changed.as_ref());
    joined(changed.into_iter().chain(earlier).chain(inferred))
}

/// For the description of one task: whether its results are inferred, or which ones count instead.
pub(crate) fn origin_of_results(row: &BatchTask) -> Option<String> {
    let Some(run) = earlier_of(row) else { return row.is_inferred.then(|| INFERRED.into()) };
    let results = format!(
        "rankings use the earlier run {}: {}",
        short_id(&run.task_id),
        results_in_words(&run.results)
    );
    let inferred = run.is_inferred.then(|| INFERRED.to_owned());
    joined([results].into_iter().chain(change_in_words(run.changed.as_ref())).chain(inferred))
}

fn joined(notes: impl Iterator<Item = String>) -> Option<String> {
    notes.reduce(|all, note| format!("{all}; {note}"))
}

/// How long all attempts of these tasks have run, in seconds by id.
pub(crate) async fn durations(
    queue: &Queue,
    ids: Vec<String>,
) -> Result<HashMap<String, f64>, Error> {
    let usage = queue.usage(&queue.tasks_by_id(ids).await?).await?;
    Ok(usage.into_iter().filter_map(|(id, usage)| Some((id, usage.total_seconds?))).collect())
}

/// As [`durations`], also for runs that were pruned.
pub(crate) async fn durations_of_runs(
    queue: &Queue,
    runs: &[&BatchTask],
) -> Result<HashMap<String, f64>, Error> {
    let mut seconds =
        durations(queue, runs.iter().map(|run| run.task_id.clone()).collect()).await?;
    let pruned = runs.iter().filter_map(|run| pruned_task(run));
    seconds.extend(pruned.filter_map(|it| Some((it.task.id, it.summary.usage.total_seconds?))));
    Ok(seconds)
}

/// As [`Comparison::averaged`], with the mean durations.
pub(crate) async fn averaged(
    queue: &Queue,
    comparison: &Comparison,
    over: &[String],
    limit: usize,
) -> Result<Configurations, Error> {
    let mut found = comparison.averaged(queue, over, limit).await?;
    let ids = found.configurations.iter().flat_map(|it| it.task_ids.clone());
    let durations = durations(queue, ids.collect()).await?;
    for it in &mut found.configurations {
        let stored = it.task_ids.iter().filter_map(|id| durations.get(id));
        let known: Vec<f64> = stored.chain(&it.pruned_seconds).copied().collect();
        it.seconds = (!known.is_empty()).then(|| known.iter().sum::<f64>() / known.len() as f64);
    }
    Ok(found)
}

/// The names of the parameters that any of these configurations has.
pub(crate) fn parameter_names(all: &[Configuration]) -> IndexSet<&String> {
    all.iter().flat_map(|it| it.parameters.keys()).collect()
}

/// The columns of a table of configurations, each with its heading. A column without any value is left out.
pub(crate) fn columns_of(
    all: &[Configuration],
    has_several_batches: bool,
    code: &CodeSpread,
) -> Vec<(String, Vec<Option<String>>)> {
    let mut columns = Vec::new();
    let mut add = |heading: &str, value: &dyn Fn(&Configuration) -> Option<String>| {
        let values: Vec<_> = all.iter().map(value).collect();
        columns.extend(values.iter().any(Option::is_some).then(|| (heading.to_owned(), values)));
    };
    add("BATCH", &|it| has_several_batches.then(|| it.batches.join(", ")));
    for name in parameter_names(all) {
        add(name, &|it| it.parameters.get(name).cloned());
    }
    let worked = |it: &Configuration| it.count - it.diverged;
    add("n", &|it| match worked(it) {
        count if count == it.runs => Some(count.to_string()),
        count => Some(format!("{count} of {}", it.runs)),
    });
    for name in all.iter().take(1).flat_map(|it| it.results.keys()) {
        add(name, &|it| statistic_in_words(it.results.get(name)?, worked(it)));
    }
    let listed = |names: &[String]| (!names.is_empty()).then(|| names.join(", "));
    add("CODE", &|it| listed(&it.code).filter(|_| code.is_mixed()));
    let programs: HashSet<&String> = all.iter().flat_map(|it| &it.programs).collect();
    add("PROGRAM", &|it| listed(&it.programs).filter(|_| programs.len() > 1));
    add("TIME", &|it| it.seconds.map(length));
    add("NOTE", &|it| {
        let explained = it.count + it.failed + it.unfinished + it.replaced + it.removed;
        let counts = [
            (it.failed, "failed"),
            (it.diverged, "diverged"),
            (it.failed_elsewhere, "failed or diverged on other code"),
            (it.unfinished, "unfinished"),
            (it.replaced, "changed and listed separately"),
            (it.removed, "removed without --forget"),
            (it.runs - explained, "without results"),
            (it.earlier, "from before a rerun"),
            (it.inferred, "inferred"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        let counts = counts.map(|(count, what)| format!("{count} {what}"));
        joined(change_in_words(it.changed.as_ref()).into_iter().chain(counts))
    });
    columns
}

/// Such as `0.929 ± 0.002`, with the number of values if that is not the number of `counted` runs.
fn statistic_in_words(statistic: &Statistic, counted: usize) -> Option<String> {
    let Some(mean) = statistic.mean else { return (counted > 0).then(|| "(n=0)".into()) };
    let decimals =
        |number: f64, digits: f64| (digits - 1.0 - number.abs().log10().floor()).max(0.0);
    let text = match statistic.std {
        None => significant(mean, 6),
        Some(std) => match decimals(std, 1.0).max(decimals(mean, 3.0)) {
            decimals if decimals <= 6.0 && mean.abs() < 1e9 => {
                format!("{mean:.0$} ± {std:.0$}", decimals as usize)
            }
            _ => format!("{} ± {}", significant(mean, 6), significant(std, 2)),
        },
    };
    Some(if statistic.count == counted { text } else { format!("{text} (n={})", statistic.count) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mean_has_as_many_digits_as_its_deviation_needs() {
        for (mean, std, count, expected) in [
            (Some(0.92912), Some(0.0021), 3, "0.929 ± 0.002"),
            (Some(0.72), Some(0.01), 3, "0.720 ± 0.010"),
            (Some(1234.56), Some(31.2), 2, "1235 ± 31 (n=2)"),
            (Some(2e-7), Some(1.23e-8), 3, "2e-7 ± 1.2e-8"),
            (Some(0.0), Some(0.0), 3, "0 ± 0"),
            (Some(0.5), None, 1, "0.5 (n=1)"),
            (None, None, 0, "(n=0)"),
        ] {
            let mut statistic = Statistic::default();
            (statistic.mean, statistic.std, statistic.count) = (mean, std, count);
            assert_eq!(statistic_in_words(&statistic, 3).unwrap(), expected);
        }
    }
}
