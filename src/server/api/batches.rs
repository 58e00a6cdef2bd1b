//! Endpoints that submit, list and describe batches.

use leasehold::NewTask;
use leasehold::internal::domain::status::Status;
use leasehold::internal::{Comparison, Configurations};
use schemars::JsonSchema;
use serde::Deserialize;

use super::submits::traced;
use super::tasks::{TaskQuery, parsed};
use crate::server::answers::{ShownBatch, Tasks};
use crate::server::batch_form::BatchForm;
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{Unparsed, Within, keyed};
use crate::server::problem::Answer;

pub(super) async fn submit_batch(input: Input<Nothing, Unparsed<BatchForm>>) -> Answer<ShownBatch> {
    let (key, json) = (input.key()?, input.body.text().to_owned());
    let Input { web, headers, .. } = input;
    web.submit_batch(json, move |spec, _| {
        Ok(traced(keyed(NewTask::try_from(spec)?, key.as_deref())?, &headers))
    })
    .await
}

/// Which batches to list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BatchesQuery {
    /// The maximum number of batches. The default is 100.
    limit: Option<Within<1, 1000>>,
}

pub(super) async fn batches(input: Input<BatchesQuery, Nothing>) -> Answer<Vec<ShownBatch>> {
    let limit = input.query.limit.map_or(100, Within::count);
    let mut shown = Vec::new();
    for batch in input.web.queue.batches(None, limit).await? {
        shown.push(input.web.tallied(batch).await?.into());
    }
    Ok(shown)
}

pub(super) async fn batch(input: Input<TaskQuery, Nothing>) -> Answer<ShownBatch> {
    let batch = input.web.queue.batch(&input.name).await?;
    input.web.batch_after(batch, input.query.patience()).await
}

/// Which tasks of a batch to list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BatchTasksQuery {
    /// Only tasks with this status.
    #[serde(default, deserialize_with = "parsed")]
    #[schemars(with = "Option<String>", extend("examples" = Status::ALL.map(Status::as_str)))]
    status: Option<Status>,
    /// Sort by results or parameters, such as -acc for the largest first. Separate several with commas. Completed tasks come
    /// first, and missing values and NaN last. With any sort, even an empty one, the rows that a prune has kept are listed too.
    sort: Option<String>,
    /// The maximum number of tasks. The default is 100.
    limit: Option<Within<1, 1000>>,
    /// The `next` of the previous page.
    cursor: Option<String>,
}

pub(super) async fn batch_tasks(input: Input<BatchTasksQuery, Nothing>) -> Answer<Tasks> {
    let BatchTasksQuery { status, sort, limit, cursor } = input.query;
    let (batches, limit) =
        (input.web.compared(&input.name).await?, limit.map_or(100, Within::count));
    input
        .web
        .batch_page(&batches, status.as_slice(), sort.as_deref(), cursor.as_deref(), limit)
        .await
}

/// How to average results. Several batches are separated by commas, or given as a pattern such as sweep*.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BatchResultsQuery {
    /// The parameters to average over, such as seed. Separate several with commas. By default only equal rows are averaged.
    over: Option<String>,
    /// Sort by means or parameters, such as -acc for the largest first.
    sort: Option<String>,
    /// Average each version of the code separately. Otherwise `code` lists the versions that a configuration mixes.
    #[serde(default)]
    by_code: bool,
    /// The maximum number of configurations. The default is 100.
    limit: Option<Within<1, 100_000>>,
}

pub(super) async fn batch_results(
    input: Input<BatchResultsQuery, Nothing>,
) -> Answer<Configurations> {
    let BatchResultsQuery { over, sort, by_code, limit } = input.query;
    let batches = input.web.compared(&input.name).await?;
    let mut comparison = Comparison::of(batches, &[], sort.as_deref().unwrap_or_default());
    comparison.by_code = by_code;
    let limit = limit.map_or(100, Within::count);
    input.web.averaged(&comparison, over.as_deref().unwrap_or_default(), limit).await
}
