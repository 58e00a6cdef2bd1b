//! `leasehold verify`.

use std::process::ExitCode;

use leasehold::client::Fault;
use leasehold::internal::domain::words::plural;
use serde_json::{Value, json};

use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::view::harmless::harmless;

/// Check the store for inconsistencies, without changing it
///
/// The history of each task must lead to its status in allowed steps. A running task needs an owner and a lease, and no two
/// share an exclusive key. Attempts, notifications and events must agree with the history. A merged branch must be its base
/// plus the results that it lists. Exit code 1 means that something is wrong.
#[derive(Debug, clap::Args)]
pub(crate) struct Verify {
    /// Print a JSON object: tasks, transitions, notifications, and faults with task_id, check and what
    #[arg(long)]
    json: bool,
}

impl Verify {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let tracker = Tracker::of_work("verifying");
        let found = store.read()?.verify().await?;
        drop(tracker);
        if self.json {
            let fault = |(task_id, fault): &(String, Fault)| -> Value {
                json!({ "task_id": task_id, "check": fault.check, "what": fault.what })
            };
            let faults: Value = found.faults.iter().map(fault).collect();
            let all = json!({
                "tasks": found.tasks,
                "transitions": found.transitions,
                "notifications": found.notifications,
                "faults": faults,
            });
            out::print(&text::json_object(&all)?)?;
        } else {
            let lines: String = found
                .faults
                .iter()
                .map(|(id, fault)| {
                    harmless(&format!("{id}: {}: {}", fault.check, fault.what)) + "\n"
                })
                .collect();
            let verdict = match found.faults.len() {
                0 => "nothing is wrong".to_owned(),
                count => plural(count, "fault"),
            };
            out::print(&format!(
                "{lines}{}, {}: {verdict}\n",
                plural(found.tasks, "task"),
                plural(found.transitions, "transition")
            ))?;
        }
        Ok(if found.faults.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}
