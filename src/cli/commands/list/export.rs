//! `leasehold list --csv`.

use std::collections::HashSet;

use indexmap::IndexSet;
use leasehold::Queue;
use leasehold::client::TaskSummary;
use leasehold::domain::results::{ResultColumn, text_of};
use leasehold::store::Run;
use leasehold::types::Batch;

use crate::cli::output::failure::Failure;
use crate::cli::output::spreadsheet::Spreadsheet;
use crate::cli::output::text::exact_time;
use crate::view::tasks::{command_of, duration_of, outcome_of};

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

/// Prints the tasks with their parameters and these results. The `batches` that were named have their columns even without tasks.
pub(super) async fn print(
    queue: &Queue,
    tasks: &[Run],
    batches: &[Batch],
    results: &[ResultColumn],
) -> Result<(), Failure> {
    let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
    let mut task_names = queue.names(&ids).await?;
    let starts = queue.start_times(ids.clone()).await?;
    let mut submitters = queue.submitters(ids.clone()).await?;
    let places = queue.batch_places(ids).await?;
    let parameters_of =
        |task: &Run| places.get(&task.id).map_or(&[][..], |place| &place.parameters[..]);
    let mut names: IndexSet<&String> = batches.iter().flat_map(|batch| &batch.columns).collect();
    names.extend(tasks.iter().flat_map(parameters_of).map(|(name, _)| name));
    let mut columns = COLUMNS.to_vec();
    // In a batch, the parameters tell the tasks apart.
    columns.extend((batches.is_empty() || places.len() < tasks.len()).then_some(COMMAND));
    // As in the table, and so that the exports of a single user keep their columns.
    let has_foreign = submitters.values().any(|submitter| queue.is_foreign(Some(submitter)));
    columns.extend(has_foreign.then_some(SUBMITTER));
    let hosts = queue.hosts_if_remote(tasks).await?;
    columns.extend(hosts.is_some().then_some(HOST));
    let mut hosts = hosts.into_iter().flatten();

    let mut sheet = Spreadsheet::new();
    sheet.add_row(headings(&names, results, &columns).into_iter())?;
    for task in tasks {
        let mut summary = TaskSummary::default();
        summary.name = task_names.remove(&task.id);
        summary.submitter = submitters.remove(&task.id);
        summary.host = hosts.next().flatten();
        summary.started_at = starts.get(&task.id).copied();
        let values = names.iter().map(|name| {
            parameters_of(task)
                .iter()
                .find(|(other, _)| other == *name)
                .map(|(_, value)| value.clone())
        });
        let facts = columns.iter().map(|(_, value)| value(task, &summary));
        let reported =
            results.iter().map(|it| places.get(&task.id)?.results.get(&it.name).map(text_of));
        sheet.add_row(values.chain(reported).chain(facts).map(Option::unwrap_or_default))?;
    }
    sheet.print()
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
    let heading = |name: &&String| {
        let mut heading = (*name).clone();
        if ours().any(|ours| ours.eq_ignore_ascii_case(name)) {
            while !taken.insert(heading.to_lowercase()) {
                heading.insert_str(0, "param_");
            }
        }
        heading
    };
    let mut headings: Vec<String> = names.iter().map(heading).collect();
    for mut heading in results.iter().map(|result| result.heading.clone()) {
        while !taken.insert(heading.to_lowercase()) {
            heading.insert_str(0, "result_");
        }
        headings.push(heading);
    }
    headings.into_iter().chain(ours()).collect()
}
