//! `leasehold history`.

use leasehold::internal::abridged;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::{HistoryEntry, Run};

use crate::cli::args::store::StoreOption;
use crate::cli::args::tasks;
use crate::cli::output::failure::Failure;
use crate::cli::output::text::{self, Column};
use crate::view::harmless::one_line;

pub(crate) const COLUMNS: &[Column<HistoryEntry>] = &[
    ("TIME", |change| text::time(change.created_at)),
    ("FROM", |change| text::or_none(change.previous_status.as_ref())),
    ("TO", |change| change.status.clone()),
    ("REASON", |change| change.reason_code.clone()),
    ("SOURCE", |change| change.source.clone()),
    ("ACTOR", |change| text::or_none(change.actor.as_ref())),
    ("SUMMARY", |change| text::or_none(change.reason_summary.as_deref().map(one_line))),
];

/// List the transitions of one task, oldest first
///
/// The table begins with the submit and the submitter. That is no transition, so --json leaves it out.
#[derive(Debug, clap::Args)]
pub(crate) struct History {
    /// The task: its id, a prefix of its id, or its name
    #[arg(value_name = "TASK")]
    id: String,
    /// Print a JSON array of transitions, with the column names of the table status_transitions
    ///
    /// Times are in Unix seconds.
    #[arg(long)]
    json: bool,
}

impl History {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = abridged(&store.read()?);
        // The history of a task may outlive the task.
        let mut history = queue.history(&self.id).await?;
        let mut id = self.id.clone();
        if history.is_empty() {
            id = tasks::find(&queue, &self.id).await?.id;
            history = queue.history(&id).await?;
        }
        if !self.json
            && let Some(submitter) = queue.submitters(vec![id.clone()]).await?.remove(&id)
        {
            history.insert(0, submit(&queue.task(&id).await?, submitter));
        }
        text::print_rows(self.json, &history, COLUMNS)
    }
}

/// ADR-0071 stores no transition for a submit.
fn submit(task: &Run, submitter: String) -> HistoryEntry {
    HistoryEntry {
        created_at: task.created_at,
        status: Status::Queued.to_string(),
        reason_code: "submitted".into(),
        source: "operator".into(),
        actor: Some(submitter),
        id: String::new(),
        entity_type: String::new(),
        entity_id: task.id.clone(),
        previous_status: None,
        reason_summary: None,
        evidence_refs: None,
        metadata: None,
    }
}
