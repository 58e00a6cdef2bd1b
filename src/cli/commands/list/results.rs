//! `leasehold list BATCH --results`.

use leasehold::Queue;
use leasehold::client::BatchResults;
use leasehold::domain::results::ResultColumn;
use leasehold::domain::status::Status;
use leasehold::domain::words::plural;
use leasehold::store::Run;
use leasehold::types::Batch;

use super::{List, Row, parameter};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::text;
use crate::view::results::rounded;
use crate::view::tasks::{attention_of, duration_of};

/// Returns the tasks to list, how many others match, and the columns of their results.
pub(super) async fn read(
    queue: &Queue,
    batch: &Batch,
    list: &List,
) -> Result<(Vec<Run>, usize, Vec<ResultColumn>), Failure> {
    let (sort, limit) = (list.sort.as_deref().unwrap_or_default(), list.limit() as usize);
    let BatchResults { columns, tasks, total, unranked, at_limit, .. } =
        queue.batch_results(batch, &list.statuses, sort, 0, limit).await?;
    if columns.is_empty() && list.statuses.is_empty() {
        failure::say(match batch.counts.completed {
            0 => "no results yet: no task has completed",
            _ => {
                "no results: no last line was a JSON object, and no --metric NAME=REGEX matched the end of a log"
            }
        });
    } else if unranked > 0 {
        let (tasks, name) = (
            plural(unranked, "completed task"),
            sort.split(',').next().unwrap_or_default().trim_start_matches('-'),
        );
        failure::say(&format!("not ranked: {tasks} whose {name} is missing or NaN"));
    }
    if at_limit > 0 {
        let tasks = plural(at_limit, "task");
        failure::say(&format!(
            "{tasks} reached the limit on results, so later fields may be missing: print fewer"
        ));
    }
    let omitted = total - tasks.len();
    let tasks = queue.tasks_by_id(tasks.into_iter().map(|task| task.task_id).collect()).await?;
    Ok((tasks, omitted, columns))
}

/// The status takes room only if a result may be untrustworthy.
pub(super) fn table(rows: &[Row], batch: &Batch, results: &[ResultColumn]) -> String {
    let column = |heading: &str, value: &dyn Fn(&Row) -> String| {
        (heading.to_owned(), rows.iter().map(value).collect::<Vec<_>>())
    };
    let status =
        |row: &Row| attention_of(&row.task).map_or(&*row.task.status, |_| "attention").to_owned();
    let mut columns = vec![column("TASK", &|row| text::or_none(row.summary.name.as_ref()))];
    if rows.iter().any(|row| status(row) != Status::Completed.as_str()) {
        columns.push(column("STATUS", &status));
    }
    columns.extend(batch.columns.iter().map(|name| column(name, &|row| parameter(row, name))));
    columns.extend(results.iter().map(|ResultColumn { name, heading, .. }| {
        column(heading, &|row| {
            text::or_none(row.place.as_ref().and_then(|it| it.results.get(name)).map(rounded))
        })
    }));
    columns.push(column("TIME", &|row| {
        text::or_none(duration_of(&row.task, &row.summary).map(text::length))
    }));
    columns.push(column("HOST", &|row| text::or_none(row.summary.host.as_ref())));
    text::table_of(columns.into_iter())
}
