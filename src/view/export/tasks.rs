//! A row for each task.

use std::collections::{HashMap, HashSet};

use indexmap::IndexSet;
use leasehold::client::{BatchTask, TaskSummary};
use leasehold::internal::domain::results::{ResultColumn, ResultColumns, text_of};
use leasehold::internal::pruned_task;
use leasehold::internal::store::Run;
use leasehold::types::Batch;
use leasehold::{Error, Queue};

use super::unique;
use crate::view::comparison::{earlier_of, is_placed};
use crate::view::spreadsheet::Spreadsheet;
use crate::view::tasks::{command_of, duration_of, outcome_of};
use crate::view::times::exact_time;

type Column = (&'static str, fn(&Run, &TaskSummary) -> Option<String>);

const COLUMNS: &[Column] = &[
    ("status", |task, _| Some(task.status.clone())),
    ("exit_code", |task, _| task.exit_code.map(|code| code.to_string())),
    ("duration_seconds", |task, summary| {
        let seconds =
            duration_of(task, summary).filter(|_| task.has_ended() || task.status == "running");
        seconds.map(|seconds| format!("{:.3}", seconds.max(0.0)))
    }),
    ("attempts", |task, _| Some(task.lease_attempts.to_string())),
    ("submitted_at", |task, _| Some(exact_time(task.created_at))),
    ("started_at", |_, summary| summary.started_at.map(exact_time)),
    ("ended_at", |task, _| {
        task.ended_at.or(task.updated_at).filter(|_| task.has_ended()).map(exact_time)
    }),
    ("name", |_, summary| summary.name.clone()),
    ("id", |task, _| Some(task.id.clone())),
    ("reason", |task, _| outcome_of(task)),
];
const COMMAND: Column = ("command", |task, _| Some(command_of(task)));
const SUBMITTER: Column = ("submitter", |_, summary| summary.submitter.clone());
const HOST: Column = ("host", |_, summary| summary.host.clone());

type RowColumn = (&'static str, fn(&BatchTask) -> Option<String>);

/// These follow the results in an export with tasks of batches.
const TRAILING: &[RowColumn] = &[
    ("changed", |row| row.compared().changed.clone()),
    ("results_from", |row| earlier_of(row).map(|run| run.task_id.clone())),
    INFERRED,
    ("batch_id", |row| Some(row.batch_id.clone())),
];
const INFERRED: RowColumn =
    ("results_inferred", |row| row.compared().is_inferred.then(|| "true".into()));

/// These follow in every export.
const USAGE: &[Column] = &[
    ("total_seconds", |_, summary| summary.usage.total_seconds.map(|it| format!("{it:.3}"))),
    ("cpu_seconds", |_, summary| summary.usage.cpu_seconds.map(|it| format!("{it:.3}"))),
    ("peak_memory_kib", |_, summary| summary.usage.peak_memory_kib.map(|it| it.to_string())),
];

/// The last columns of an export with tasks of batches.
const PROVENANCE: &[RowColumn] = &[
    ("code", |row| row.compared().code.clone()),
    ("commit", |row| row.compared().provenance.as_ref()?.commit.clone()),
    ("changes", |row| row.compared().provenance.as_ref()?.changes.clone()),
    ("program", |row| row.compared().provenance.as_ref()?.program.clone()),
    ("gpus", |row| Some(row.compared().provenance.as_ref()?.gpus.join(","))),
    ("removed", |row| row.is_removed.then(|| "true".into())),
];

/// Lists the tasks with the parameters and results of their `rows`. The `batches` that were named have their columns even
/// without tasks.
///
/// The `leading` results follow the parameters. Without them, the results follow the other columns, whose positions are released.
pub(crate) async fn sheet(
    queue: &Queue,
    tasks: &[Run],
    rows: &HashMap<String, BatchTask>,
    batches: &[Batch],
    leading: Option<Vec<ResultColumn>>,
) -> Result<Spreadsheet, Error> {
    let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
    let mut task_names = queue.names(&ids).await?;
    let usage = queue.usage(tasks).await?;
    let mut submitters = queue.submitters(ids).await?;
    let listed = || tasks.iter().filter_map(|task| rows.get(&task.id));
    let placed = listed().filter(|row| is_placed(row)).count();
    let mut following = ResultColumns::default();
    for run in listed().filter(|_| leading.is_none()).map(BatchTask::compared) {
        following.add(&run.parameters, &run.results);
    }
    let (leading, following) = (leading.unwrap_or_default(), following.columns());
    let trailing = if placed > 0 || !batches.is_empty() { TRAILING } else { &[] };
    let provenance = if trailing.is_empty() { &[] } else { PROVENANCE };
    // An export of single tasks has none of those columns, but must still mark its inferred results.
    let needs_mark = trailing.is_empty() && listed().any(|row| row.is_inferred);
    let mark = needs_mark.then_some(INFERRED);
    let parameters_of =
        |task: &Run| rows.get(&task.id).map_or(&[][..], |place| &place.parameters[..]);
    let mut names: IndexSet<&String> = batches.iter().flat_map(|batch| &batch.columns).collect();
    names.extend(tasks.iter().flat_map(parameters_of).map(|(name, _)| name));
    let mut columns = COLUMNS.to_vec();
    // In a batch, the parameters tell the tasks apart.
    columns.extend((batches.is_empty() || placed < tasks.len()).then_some(COMMAND));
    // As in the table, and so that the exports of a single user keep their columns.
    let has_foreign = submitters.values().any(|submitter| queue.is_foreign(Some(submitter)));
    columns.extend(has_foreign.then_some(SUBMITTER));
    let hosts = queue.hosts_if_remote(tasks).await?;
    columns.extend(hosts.is_some().then_some(HOST));
    let mut hosts = hosts.into_iter().flatten();

    let mut sheet = Spreadsheet::default();
    let mut headings = headings(&names, &leading, &columns);
    let mut taken = headings.iter().map(|heading| heading.to_lowercase()).collect();
    let last = trailing.iter().map(|it| it.0).chain(USAGE.iter().map(|it| it.0));
    let last = last.chain(mark.map(|it| it.0));
    let last = Vec::from_iter(last.map(|heading| unique(&mut taken, "task_", heading)));
    headings.extend(following.iter().map(|it| unique(&mut taken, "result_", &it.heading)));
    headings.extend(last);
    headings.extend(provenance.iter().map(|(heading, _)| unique(&mut taken, "task_", heading)));
    sheet.add_row(headings.into_iter());
    for task in tasks {
        let mut summary = TaskSummary::default();
        summary.name = task_names.remove(&task.id);
        summary.submitter = submitters.remove(&task.id);
        summary.host = hosts.next().flatten();
        summary.usage = usage.get(&task.id).copied().unwrap_or_default();
        summary.started_at = summary.usage.started_at;
        let row = rows.get(&task.id);
        if let Some(pruned) = row.and_then(pruned_task) {
            summary = pruned.summary;
        }
        let values = names.iter().map(|name| {
            parameters_of(task)
                .iter()
                .find(|(other, _)| other == *name)
                .map(|(_, value)| value.clone())
        });
        let facts = columns.iter().map(|(_, value)| value(task, &summary));
        let result = |it: &ResultColumn| row?.compared().results.get(&it.name).map(text_of);
        let cells = values.chain(leading.iter().map(result)).chain(facts);
        let cells = cells
            .chain(following.iter().map(result))
            .chain(trailing.iter().map(|(_, value)| value(row?)))
            .chain(USAGE.iter().map(|(_, value)| value(task, &summary)))
            .chain(mark.iter().chain(provenance).map(|(_, value)| value(row?)));
        sheet.add_row(cells.map(Option::unwrap_or_default));
    }
    Ok(sheet)
}

/// A parameter or a result with the name of one of our columns gets a prefix. Spreadsheets ignore the case of headings.
fn headings(
    names: &IndexSet<&String>,
    results: &[ResultColumn],
    columns: &[Column],
) -> Vec<String> {
    let ours = || columns.iter().map(|(heading, _)| (*heading).to_owned());
    let mut taken: HashSet<String> =
        names.iter().map(|name| name.to_lowercase()).chain(ours()).collect();
    let heading = |name: &&String| match ours().any(|ours| ours.eq_ignore_ascii_case(name)) {
        true => unique(&mut taken, "param_", name),
        false => (*name).clone(),
    };
    let mut headings: Vec<String> = names.iter().map(heading).collect();
    headings.extend(results.iter().map(|result| unique(&mut taken, "result_", &result.heading)));
    headings.into_iter().chain(ours()).collect()
}
