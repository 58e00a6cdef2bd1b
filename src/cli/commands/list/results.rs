//! `leasehold list BATCH --results`.

use indexmap::IndexSet;
use leasehold::Queue;
use leasehold::client::WorkReason;
use leasehold::client::{BatchResults, BatchTask};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::results::ResultColumn;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::{plural, short_id};
use leasehold::internal::{Comparison, code_spread};
use leasehold::types::Batch;

use super::{List, Row, parameter, provenance_columns};
use crate::cli::args::selection;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::text;
use crate::cli::output::tracker::Tracker;
use crate::view::comparison::{INFERRED, INFERRED_MARK, durations, durations_of_runs, note_on};
use crate::view::results::rounded;
use crate::view::work::status_of;

pub(super) const READING: &str = "reading results";

/// Each argument is a batch, a pattern for batches, or else selects tasks.
pub(super) async fn comparison(queue: &Queue, list: &List) -> Result<Comparison, Failure> {
    let mut comparison =
        Comparison::of(Vec::new(), &list.statuses, list.sort.as_deref().unwrap_or_default());
    comparison.conditions.clone_from(&list.rows.conditions);
    comparison.by_code = list.by_code.unwrap_or(!list.json && !list.csv);
    comparison.by_value = list.by_value;
    let (submitter, mut others) = (list.submitter.filter(queue), Vec::new());
    for word in &list.tasks {
        let mut batches = list.submitter.batches(queue, std::slice::from_ref(word)).await?;
        if batches.is_empty() {
            batches = Comparison::matching(queue, word).await?;
            batches.retain(|it| {
                submitter.as_ref().is_none_or(|by| by.matches(it.submitter.as_deref()))
            });
        }
        others.extend(batches.is_empty().then(|| word.clone()));
        comparison.batches.extend(batches);
    }
    if let ([batch], [word]) = (&comparison.batches[..], &list.tasks[..])
        && batch.name == *word
    {
        let pattern = format!("{word}*");
        let mut namesakes = Comparison::matching(queue, &pattern).await?;
        namesakes.retain(|it| {
            it.id != batch.id && (&it.name, &it.description) == (word, &batch.description)
        });
        if !namesakes.is_empty() {
            failure::say(&format!(
                "other batches have this name and command: give {} to compare them all",
                quoted(&pattern)
            ));
        }
    }
    if !others.is_empty() {
        let tasks = selection::of(&others, &list.statuses).without_retried();
        let tasks = queue.select(&list.submitter.narrow(tasks, queue)).await;
        comparison.task_ids =
            selection::explained(queue, tasks).await?.into_iter().map(|task| task.id).collect();
    }
    if !list.metrics.is_empty() || !comparison.task_ids.is_empty() {
        (comparison.metrics, comparison.state_dir) =
            (list.metrics.clone(), list.state.directory()?);
    }
    Ok(comparison)
}

/// Returns the rows to list, and prints what they do not show.
pub(super) async fn read(
    queue: &Queue,
    comparison: &Comparison,
    list: &List,
) -> Result<BatchResults, Failure> {
    let tracker = Tracker::of_work(READING);
    let found = comparison.ranked(queue, 0, list.limit() as usize).await?;
    drop(tracker);
    let names: Vec<&String> = found.columns.iter().map(|column| &column.name).collect();
    explain(comparison, &names, found.inferred, found.unsearched);
    if !names.is_empty() {
        code_spread(&found).warning().inspect(|warning| failure::say(warning));
    }
    if found.unranked > 0 && !names.is_empty() {
        let tasks = plural(found.unranked, "completed task");
        let name = comparison.sort.split(',').next().unwrap_or_default().trim_start_matches('-');
        failure::say(&format!(
            "not ranked: {tasks} without {name}, or with a result that is NaN or infinite"
        ));
    }
    if found.at_limit > 0 {
        let tasks = plural(found.at_limit, "task");
        failure::say(&format!(
            "{tasks} reached the limit on results, so later fields may be missing: print fewer"
        ));
    }
    Ok(found)
}

/// Explains missing and inferred results. `names` are the results that were found.
pub(super) fn explain(
    comparison: &Comparison,
    names: &[&String],
    inferred: usize,
    unsearched: usize,
) {
    let metrics = comparison.metrics.iter().filter_map(|metric| Some(metric.split_once('=')?.0));
    for metric in metrics.filter(|metric| !names.iter().any(|name| name == metric)) {
        failure::say(&format!(
            "--metric found no new value for {metric} in the log of an ended task"
        ));
    }
    let is_narrowed = !comparison.statuses.is_empty() || !comparison.conditions.is_empty();
    if names.is_empty() && !is_narrowed && comparison.metrics.is_empty() {
        let is_early = comparison.task_ids.is_empty()
            && comparison.batches.iter().all(|it| it.counts.completed == 0);
        failure::say(match is_early {
            true => "no results yet: no task has completed",
            false => {
                r"no results: search the logs with --metric NAME=REGEX, such as 'acc=accuracy: (\S+)'"
            }
        });
    }
    if inferred > 0 {
        let tasks = plural(inferred, "task");
        failure::say(&format!("the results of {tasks} were {INFERRED}"));
    }
    if unsearched > 0 {
        failure::say(&format!(
            "not searched: {} whose log is no longer kept",
            plural(unsearched, "task")
        ));
    }
}

/// The status takes room only if a result may be untrustworthy.
pub(super) async fn table(
    queue: &Queue,
    rows: &[Row],
    batches: &[Batch],
    results: &[ResultColumn],
    has_mixed_code: bool,
) -> Result<String, Failure> {
    let column = |heading: &str, value: &dyn Fn(&Row) -> String| {
        (heading.to_owned(), rows.iter().map(value).collect::<Vec<_>>())
    };
    // This table has no note that could show a warning.
    let status = |row: &Row| match row.work.reason {
        WorkReason::Doubt => row.work.state.to_string(),
        _ => status_of(&row.task, &row.work).to_owned(),
    };
    let places = || rows.iter().flat_map(|row| &row.place);
    let mut columns = vec![column("TASK", &|row| {
        row.summary.name.as_ref().unwrap_or(&row.summary.short_id).clone()
    })];
    // The names of tasks do not distinguish batches with the same name.
    if places()
        .any(|place| batches.iter().any(|it| it.name == place.batch && it.id != place.batch_id))
    {
        columns.push(column("BATCH", &|row| {
            text::or_none(row.place.as_ref().map(|it| short_id(&it.batch_id)))
        }));
    }
    if rows.iter().any(|row| status(row) != Status::Completed.as_str()) {
        columns.push(column("STATUS", &status));
    }
    let mut names: IndexSet<&String> = batches.iter().flat_map(|batch| &batch.columns).collect();
    names.extend(places().flat_map(|place| &place.parameters).map(|(name, _)| name));
    columns.extend(names.iter().map(|name| column(name, &|row| parameter(row, name))));
    columns.extend(results.iter().map(|ResultColumn { name, heading, .. }| {
        column(heading, &|row| {
            let results = compared(row).map_or(&row.results, |run| &run.results);
            text::or_none(results.get(name).map(rounded))
        })
    }));
    let id = |row: &Row| compared(row).map_or(&row.task.id, |run| &run.task_id).clone();
    let single = rows.iter().filter(|row| row.place.is_none());
    let mut seconds = durations(queue, single.map(id).collect()).await?;
    seconds
        .extend(durations_of_runs(queue, &Vec::from_iter(rows.iter().filter_map(compared))).await?);
    columns.extend(provenance_columns(rows, BatchTask::compared, has_mixed_code));
    columns.push(column("TIME", &|row| {
        text::or_none(seconds.get(&id(row)).copied().map(text::length))
    }));
    columns.push(column("HOST", &|row| text::or_none(row.summary.host.as_ref())));
    columns.push(column("NOTE", &|row| match &row.place {
        Some(place) => text::or_none(note_on(place)),
        None => text::or_none(row.is_inferred.then_some(INFERRED_MARK)),
    }));
    Ok(text::table_of(columns.into_iter()))
}

fn compared(row: &Row) -> Option<&BatchTask> {
    row.place.as_ref().map(BatchTask::compared)
}
