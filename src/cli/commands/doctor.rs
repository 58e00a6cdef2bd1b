//! `leasehold doctor`: checks, each with what to do.

mod client;
mod finding;
mod machine;
mod paths;
mod store;

use std::process::ExitCode;

use clap::Command;
use leasehold::internal::agents::AGENTS;
use leasehold::internal::store::StoreUrl;
use rustix::process::Pid;

use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{out, text};
use crate::cli::unattended;
use crate::view::harmless::harmless;
use finding::{Finding, PROBLEM, failed, finding, warning};
use machine::{disk, kernel, li, sandbox, service, state_directory, tasks};
use store::check_store;

const ABOUT: &str = "\
STATE is ok, warning (something could be safer) or problem (tasks cannot run, or a guarantee \
does not hold). Exits with 1 if there is a problem.

Examples:
  leasehold doctor
  leasehold --store postgres://app@db.example/queue doctor --json";

/// Check the store, this machine and the workers, and suggest fixes
///
/// Nothing is changed. Run it as the user of the worker, on the worker's machine.
#[derive(Debug, clap::Args)]
#[command(after_help = ABOUT)]
pub(crate) struct Doctor {
    /// Print a JSON array of checks: check, state, what, todo
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Doctor {
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        command: &Command,
    ) -> Result<ExitCode, Failure> {
        let findings = self.findings(store, command).await;
        if self.json {
            out::print(&text::json_array(&findings)?)?;
        } else {
            out::print(&findings.iter().map(line).collect::<String>())?;
        }
        let is_bad = findings.iter().any(|finding| finding.state == PROBLEM);
        Ok(if is_bad { ExitCode::FAILURE } else { ExitCode::SUCCESS })
    }

    /// Checks this machine as a client, and returns whether it has no problem. The checks of the box, if there is one, follow.
    pub(crate) fn check_client(&self, host: Option<&str>) -> Result<bool, Failure> {
        let findings = client::findings(host);
        match (self.json, host) {
            (false, _) => out::print(&findings.iter().map(line).collect::<String>())?,
            (true, None) => out::print(&text::json_array(&findings)?)?,
            // Standard output has the array of the box.
            (true, Some(_)) => {
                for Finding { what, todo, .. } in &findings {
                    todo.iter().for_each(|todo| failure::warn(&format!("{what}; {todo}")));
                }
            }
        }
        Ok(findings.iter().all(|finding| finding.state != PROBLEM))
    }

    async fn findings(&self, store: &StoreOption, command: &Command) -> Vec<Finding> {
        let (mut findings, mut places, mut queue) = (Vec::new(), Vec::new(), None);
        match store.address() {
            Ok((url, is_default)) => {
                queue = check_store(&url, is_default, &mut findings).await;
                if let StoreUrl::Sqlite(file) = url {
                    places.push(file);
                }
            }
            Err(failure) => findings.push(finding("store", Err(failed(&failure.words())))),
        }
        let mut workers = Vec::new();
        match self.state.directory() {
            Ok(directory) => {
                findings.push(finding("state-directory", state_directory(&directory)));
                if let Some(queue) = &queue
                    && let Ok(id) = queue.store_id().await
                {
                    let tasks = tasks(&directory, &id, &mut workers).unwrap_or_else(|error| {
                        let what = format!("cannot read {} ({error})", directory.display());
                        Err(warning(what, "run this as the user of the worker"))
                    });
                    findings.push(finding("tasks", tasks));
                }
                places.push(directory);
            }
            Err(failure) => {
                findings.push(finding("state-directory", Err(failed(&failure.words()))));
            }
        }
        findings.push(finding("disk", disk(&places)));
        let worker = workers.first().copied();
        findings.push(finding("kernel", kernel(worker)));
        findings.push(finding("service", service(worker).await));
        let process = worker.and_then(|pid| Pid::from_raw(pid.cast_signed()));
        for (check, verdict) in unattended::checks(command, process) {
            findings.push(finding(check, verdict.map_err(|(what, todo)| warning(what, todo))));
        }
        findings.push(finding("li", li(queue.as_ref()).await));
        findings
            .extend(AGENTS.iter().filter_map(|agent| Some(finding(agent.name, sandbox(agent)?))));
        findings
    }
}

fn line(Finding { check, state, what, todo }: &Finding) -> String {
    let todo = todo.iter().map(|todo| format!("; {todo}")).collect::<String>();
    format!("{state:<9}{check:<17}{}\n", harmless(&format!("{what}{todo}")))
}
