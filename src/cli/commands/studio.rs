//! `leasehold studio-bridge`: the calls of `leasehold-studio`. Unlike the HTTP API, they need no running worker.

use std::io::ErrorKind;
use std::path::Path;

use clap::Subcommand;
use leasehold::client::HistoryFate;
use leasehold::internal::QueueExt;
use leasehold::internal::agents::{AGENTS, Agent, Cause};
use leasehold::internal::domain::agent_options::{DEFAULT_BACKOFF, DEFAULT_MAX_FAILURES};
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::pruning::Pruning;
use leasehold::internal::domain::retry::RetryPolicy;
use leasehold::internal::domain::run::read_args;
use leasehold::internal::domain::settings::StudioRun;
use leasehold::internal::domain::task::COMMAND;
use leasehold::internal::environment::Snapshot;
use leasehold::internal::ids::{IdSource, RandomIds};
use leasehold::internal::process::slot::{Slot, host_id};
use leasehold::internal::store::{Mode, Store, StoreError};
use leasehold::internal::studio::{
    OVERLOADED, PREFIX, RecordedCommand, cause_of_error, journal, stranded_runs, url,
};
use leasehold::internal::{
    account_variables, environment_of_run, message_in, overridden_login, probe_accounts_of_runs,
    refresh_keys_of_runs, submit_run,
};
use leasehold::{Config, Error, NewTask};
use serde_json::{Value, json};

use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::{environment, limits};
use crate::cli::config;
use crate::cli::output::failure::{Failure, say};
use crate::cli::output::out;

/// Called by `leasehold-studio`. Prints JSON
#[derive(Debug, clap::Args)]
pub(crate) struct StudioBridge {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Translate the PostgreSQL URL on standard input for both drivers
    Url,
    /// Print the directory of the journal, and the worker's settings in the configuration file
    Setup,
    /// Print whether a worker of this host has left tasks that nobody has adopted
    Orphans {
        /// The id of the store
        store_id: String,
    },
    /// Classify the provider error on standard input
    Cause,
    /// Give the runs on standard input the provider keys of this process, and print those that are running
    Keys,
    /// Probe the closed accounts for which the runs on standard input are waiting
    Probe,
    /// Remove old tasks as `leasehold prune` does, and print their number
    Prune {
        /// How long ago they must have ended, in seconds
        older_than: f64,
    },
    /// Print the unfinished runs, also if the store is too new
    Stranded,
    /// Queue the recorded command of an invocation, unless it has a task
    Submit {
        /// The id of the invocation
        invocation: String,
    },
}

impl StudioBridge {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let state_dir = StateOption::default().directory()?;
        let answer = match &self.verb {
            Verb::Url => {
                let given = std::io::read_to_string(std::io::stdin())?;
                let lionagi = url::for_lionagi(given.trim())
                    .map_err(|error| Failure::Refused(error.to_string()))?;
                json!({ "leasehold": url::for_libpq(given.trim()), "lionagi": lionagi })
            }
            Verb::Setup => {
                let id = store.write(Config::default())?.store_id().await?;
                let journal = journal(&state_dir, &id).display().to_string();
                let (worker, account) = (config::worker_section(), account_variables());
                let bill =
                    |agent: &&Agent| Some(overridden_login(agent, &environment::caller())?.0);
                let bills: Vec<String> = AGENTS.iter().filter_map(bill).collect();
                json!({ "store_id": id, "journal": journal, "worker": worker, "account": account, "bills": bills })
            }
            Verb::Orphans { store_id } => {
                json!({ "orphans": Slot::has_orphans(&state_dir, store_id)? })
            }
            Verb::Cause => {
                let error = std::io::read_to_string(std::io::stdin())?;
                let message = message_in(&error);
                match cause_of_error(&error) {
                    Cause::Permanent | Cause::Budget => json!({}),
                    Cause::SessionLost => json!({ "is_session_lost": true }),
                    Cause::Transient => json!({ "stop_with": OVERLOADED, "message": message }),
                    _ => json!({ "stop_with": 1, "message": message }),
                }
            }
            Verb::Keys => {
                let invocations = std::io::read_to_string(std::io::stdin())?;
                let invocations: Vec<&str> = invocations.lines().collect();
                let (queue, caller) = (store.write(Config::default())?, environment::caller());
                json!({ "running": refresh_keys_of_runs(&queue, &invocations, &caller).await? })
            }
            Verb::Probe => {
                let invocations = std::io::read_to_string(std::io::stdin())?;
                let invocations: Vec<&str> = invocations.lines().collect();
                probe_accounts_of_runs(&store.write(Config::default())?, &invocations).await?;
                json!({})
            }
            &Verb::Prune { older_than } => {
                let pruning = Pruning { older_than, statuses: Vec::new(), keep_failed: false };
                let pruned =
                    store.write(Config::default())?.prune(&pruning, HistoryFate::Keep).await?;
                json!({ "tasks": pruned.tasks })
            }
            Verb::Stranded => json!({ "runs": stranded_runs(&store.address()?.0, &state_dir) }),
            Verb::Submit { invocation } => submit(store, &state_dir, invocation).await?,
        };
        out::print(&format!("{answer}\n"))
    }
}

/// After a verb has failed, names the runs of Studio that are stuck in a store of a newer lionagi.
pub(crate) fn name_stranded_runs(store: &StoreOption) {
    let (Ok((url, _)), Ok(state_dir)) = (store.address(), StateOption::default().directory())
    else {
        return;
    };
    let is_refused = || {
        matches!(
            Store::open(&url, Mode::Read),
            Err(StoreError::TooNew { .. } | StoreError::Foreign { .. })
        )
    };
    if !journal(&state_dir, "").exists() || !is_refused() {
        return;
    }
    let runs = stranded_runs(&url, &state_dir);
    if !runs.is_empty() {
        say(
            "these runs of Studio continue after an upgrade of leasehold, or you can finish them by hand:",
        );
    }
    for run in runs {
        say(&format!("  {} ({}) {}", run.name, run.invocation, run.advice));
    }
}

/// Returns the `task`, or why the run is `refused` for good. After a failure, the caller tries again.
async fn submit(store: &StoreOption, state_dir: &Path, invocation: &str) -> Result<Value, Failure> {
    let (key, reader) = (format!("{PREFIX}{invocation}"), store.read()?);
    // The configuration may have changed since, and with it the limits of the task.
    if let Some(id) = reader.task_id_for_key(&key).await? {
        return Ok(json!({ "task": id }));
    }
    let journal = journal(state_dir, &reader.store_id().await?);
    let command = match RecordedCommand::load(&journal, invocation) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidData) => {
            return Ok(json!({ "refused": error.to_string() }));
        }
        command => command?,
    };
    // Studio has checked its own allow-list.
    let queue = store.write(Config {
        allow_commands: AllowList::of([command.program()]),
        ..Config::default()
    })?;
    let host = host_id(state_dir, || RandomIds.incarnation())?;
    let mut task = task_of(&command).key(key);
    task.settings.studio =
        Some(StudioRun { invocation: invocation.into(), host, is_resume: command.is_resume });
    limits::make_missing(&queue, std::slice::from_ref(&task)).await?;
    queue.make_limit(&command.limit, command.slots).await?;
    // A shared store has no snapshots, so its worker reads the environment in the record.
    let snapshot = (queue.url().check_private().is_ok() && environment::is_enabled()?)
        .then(|| queue.save_environment(state_dir, environment_of_run(&command)))
        .transpose()?;
    task.settings.snapshot = snapshot.as_ref().map(Snapshot::path);
    let submitted = submit_run(&queue, task, &command).await;
    queue.release(snapshot).await;
    match submitted {
        Ok(id) => {
            // The user may have logged in since. A plain Studio would try the account for each new run too.
            probe_accounts_of_runs(&queue, &[invocation]).await?;
            Ok(json!({ "task": id }))
        }
        Err(
            error @ (Error::Submit(_) | Error::Settings(_) | Error::Argument(_) | Error::Retry(_)),
        ) => Ok(json!({ "refused": error.to_string() })),
        Err(error) => Err(error.into()),
    }
}

fn task_of(command: &RecordedCommand) -> NewTask {
    let mut task =
        NewTask::new(&command.kind).name(&command.name).cwd(&command.cwd).uses(&command.limit);
    task.app.args = read_args(Some(&command.args)).unwrap_or_default();
    task.settings.timeout = Some(command.timeout);
    task.settings.retry = (command.kind != COMMAND).then(|| RetryPolicy {
        max_failures: DEFAULT_MAX_FAILURES,
        base: DEFAULT_BACKOFF,
        only: vec![OVERLOADED],
        ..RetryPolicy::default()
    });
    task = command.after.iter().fold(task, NewTask::after_end);
    let Some(kind) = config::kinds().iter().find(|kind| Some(&kind.name) == command.agent.as_ref())
    else {
        return limits::of_kind(task);
    };
    task.settings.account = kind.uses.contains(&kind.name).then(|| kind.name.clone());
    kind.uses.iter().fold(task, |task, limit| task.uses(limit))
}
