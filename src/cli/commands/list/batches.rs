//! `leasehold list --batches`.

use leasehold::Queue;
use leasehold::client::MOST_COUNTED;
use leasehold::internal::Sort;
use leasehold::types::{Batch, SubmitterFilter};

use super::SUBMITTER;
use crate::cli::output::batch::BatchJson;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};

const COLUMNS: &[Column<Batch>] = &[
    ("ID", |batch| format!("{:.8}", batch.id)),
    ("STATUS", |batch| batch.status_in_words().into()),
    ("NAME", |batch| batch.name.clone()),
    (SUBMITTER, |batch| text::or_none(batch.submitter.as_ref())),
    ("COMMAND", |batch| batch.description.clone()),
    ("ADDED", |batch| text::short_time(batch.created_at)),
    ("PROGRESS", Batch::progress),
];

/// Prints the unfinished batches and the newest others, oldest first.
pub(super) async fn print(
    queue: &Queue,
    submitter: Option<SubmitterFilter>,
    limit: u32,
    as_json: bool,
) -> Result<(), Failure> {
    let read = if submitter.is_some() { limit.max(MOST_COUNTED) } else { limit };
    let mut batches = queue.batches(None, read.saturating_add(1)).await?;
    if let Some(submitter) = &submitter {
        batches.retain(|batch| submitter.matches(batch.submitter.as_deref()));
    }
    let has_more = batches.len() > limit as usize;
    batches.truncate(limit as usize);
    batches.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
    for batch in &mut batches {
        queue.tally_work(batch).await?;
    }
    if as_json {
        return out::print(&text::json_array(
            &batches.iter().map(BatchJson::of).collect::<Vec<_>>(),
        )?);
    }
    if batches.is_empty() && !has_more {
        return out::print(
            "no batches; queue one with `leasehold add --each n=1..3 -- echo {n}`\n",
        );
    }
    let more = if has_more { "… and more batches: raise --limit\n" } else { "" };
    let has_foreign = batches.iter().any(|batch| queue.is_foreign(batch.submitter.as_deref()));
    let columns = COLUMNS.iter().filter(|(heading, _)| has_foreign || *heading != SUBMITTER);
    out::print(&(text::table(&batches, &columns.copied().collect::<Vec<_>>()) + more))
}
