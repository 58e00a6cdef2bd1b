//! `leasehold steps`.

use std::collections::HashMap;

use leasehold::internal::domain::task::WORKFLOW;
use leasehold::internal::domain::workflow::{Step, number};
use leasehold::internal::store::StepRow;
use serde::Serialize;

use crate::cli::args::store::StoreOption;
use crate::cli::args::tasks;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};

/// List the steps of a workflow and their progress
///
/// STATE is done, failed or begun. A begun step is running, or its end was never seen. ATTEMPT is the latest attempt
/// that began the step. A step that has not begun shows `-`.
#[derive(Debug, clap::Args)]
pub(crate) struct Steps {
    /// The task: its id, a prefix of its id, or its name
    #[arg(value_name = "TASK")]
    id: String,
    /// Print a JSON array of all steps, with the column names of the table leasehold_steps
    ///
    /// Times are in Unix seconds; unknown values are null.
    #[arg(long)]
    json: bool,
}

impl Steps {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = store.read()?;
        let run = tasks::find(&queue, &self.id).await?;
        let refused =
            |why| Err(Failure::Refused(format!("the task {} has no steps: {why}", run.id)));
        if run.action_kind != WORKFLOW {
            return refused("it is not a workflow");
        }
        let Some(progress) = queue.progress(&run).await? else {
            return refused(
                "its arguments are not a valid plan, or only lionagi has written to this store",
            );
        };
        let begun = queue.steps(&run.id).await?;
        let mut begun: HashMap<i32, StepRow> =
            begun.into_iter().map(|row| (row.step, row)).collect();
        let row = |(index, step): (usize, Step)| {
            let begun = begun.remove(&number(index));
            Row {
                step: number(index),
                name: step.name,
                kind: step.kind,
                attempt: begun.as_ref().map(|row| row.attempt),
                begun_at: begun.as_ref().map(|row| row.begun_at),
                ended_at: begun.as_ref().and_then(|row| row.ended_at),
                exit_code: begun.as_ref().and_then(|row| row.exit_code),
            }
        };
        let rows: Vec<Row> = progress.plan.into_iter().enumerate().map(row).collect();
        out::print(&match self.json {
            true => text::json_array(&rows)?,
            false => text::table(&rows, COLUMNS),
        })
    }
}

/// A step with the column names of the table `leasehold_steps`.
#[derive(Serialize)]
struct Row {
    step: i32,
    name: Option<String>,
    kind: String,
    attempt: Option<i32>,
    begun_at: Option<f64>,
    ended_at: Option<f64>,
    exit_code: Option<i32>,
}

const COLUMNS: &[Column<Row>] = &[
    ("STEP", |row| row.step.to_string()),
    ("NAME", |row| text::or_none(row.name.as_ref())),
    ("KIND", |row| row.kind.clone()),
    ("STATE", |row| text::or_none(row.attempt.map(|_| state(row.exit_code)))),
    ("ATTEMPT", |row| text::or_none(row.attempt)),
    ("BEGUN", |row| text::or_none(row.begun_at.map(text::time))),
    ("ENDED", |row| text::or_none(row.ended_at.map(text::time))),
    ("EXIT", |row| text::or_none(row.exit_code)),
];

/// The state of a step that has begun.
fn state(exit_code: Option<i32>) -> &'static str {
    match exit_code {
        Some(0) => "done",
        Some(_) => "failed",
        None => "begun",
    }
}
