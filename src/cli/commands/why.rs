//! `leasehold why`.

mod answer;

use clap::Arg;
use leasehold::client::{Found, WhatIf};
use leasehold::internal::NewTaskExt;
use leasehold::internal::QueueExt;
use leasehold::internal::abridged;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, Short, Surroundings, View, explain, start};
use leasehold::internal::process::machine_lock::LockState;
use leasehold::internal::store::Run;
use leasehold::types::Batch;
use leasehold::{Config, Queue};

use super::submit::TaskOptions;
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::tasks;
use crate::cli::output::failure::Failure;
use crate::cli::output::work::name_for;
use crate::cli::output::{batch, out, text};
use crate::view::harmless::harmless;
use crate::view::merges;
use crate::view::outputs::{activity, attempt_dir};
use crate::view::reasons::{LockLooks, needs_of};
use crate::view::work::explain_end;

const EXAMPLES: &str = "\
Examples:
  leasehold why train
  leasehold why --what-if agent --needs gpu-exclusive --after 10m";

const USAGE: &str = "\
leasehold why [--all] [--json] TASK
       leasehold why [--all] [--json] --what-if KIND [OPTIONS OF submit] [-- PROG ARG...]";

/// Explain why a task is not running, or what a new task would wait for
///
/// The first line is the answer. A further line marked `!` blocks the task too. For ended work, it shows what to type next. For a batch, it
/// explains the first task that needs you, and the first that is waiting.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, override_usage = USAGE, mut_args(of_why))]
pub(crate) struct Why {
    /// Explain it for a task that `submit` would store with the same options. Nothing is stored
    #[arg(long)]
    what_if: bool,
    /// Also list the conditions that the task meets
    #[arg(long)]
    all: bool,
    /// Print a JSON array of objects with check, blocks and what
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
    #[command(flatten, next_help_heading = "With --what-if, as for submit")]
    task: TaskOptions,
}

/// Adapts an argument of `submit` for `why`.
fn of_why(arg: Arg) -> Arg {
    match arg.get_id().as_str() {
        "what_if" | "all" | "json" | "lock_dir" | "state_dir" => arg,
        "kind" => arg
            .required(true)
            .value_name("TASK|KIND")
            .help("The task: its id, a prefix of its id, or its name; with --what-if a kind")
            .long_help(None),
        // Has no effect, but lets people copy the options of a submit.
        "wait" => arg.requires("what_if").hide(true),
        _ => arg.requires("what_if"),
    }
}

impl Why {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if self.what_if {
            let found = self.what_if(store).await?;
            return if self.json { print_json(&found) } else { print(&self.supposition(&found)) };
        }
        let queue = abridged(&store.read_with(self.locks.if_usable(&self.state))?);
        match tasks::lookup(&queue, self.task.kind()).await? {
            Found::Task(run) if self.json => print_json(&self.checks_of_task(&queue, &run).await?),
            Found::Task(run) => print(&self.answer(&queue, &run).await?),
            Found::Batch(mut batch) => {
                let pieces = queue.tally_work(&mut batch).await?;
                if self.json {
                    print_json(&self.checks_of_batch(&queue, &batch).await?)
                } else {
                    print(&self.answer_for_batch(&queue, &batch, &pieces).await?)
                }
            }
        }
    }

    async fn checks_of_batch(&self, queue: &Queue, batch: &Batch) -> Result<Vec<Finding>, Failure> {
        let mut what = batch::summary(batch);
        let mut found = Vec::new();
        if let Some(run) = queue.first_waiting(batch).await? {
            let names = queue.names(std::slice::from_ref(&run.id)).await?;
            what +=
                &format!("; the first waiting task is {}", names.get(&run.id).unwrap_or(&run.id));
            found = self.checks_of_task(queue, &run).await?;
        }
        found.insert(0, Finding { check: "batch", blocks: false, what, short: Short::default() });
        Ok(found)
    }

    /// The released JSON, which is about this one task.
    async fn checks_of_task(&self, queue: &Queue, run: &Run) -> Result<Vec<Finding>, Failure> {
        let mut found = queue.why(&run.id).await?;
        if run.has_ended() {
            let work = queue.work_state(run).await?;
            explain_end(&mut found, run, &work, &name_for(queue, &work).await?);
        }
        found.extend(queue.task_result(&run.id).await?.as_ref().map(merges::finding));
        found.extend(self.on_this_machine(queue, run).await?);
        Ok(found)
    }

    /// The findings that the store does not have.
    async fn on_this_machine(&self, queue: &Queue, run: &Run) -> Result<Vec<Finding>, Failure> {
        let mut found = Vec::new();
        if run.state() == Some(Status::Queued) {
            found.extend(self.locks_of(&needs_of(run))?);
            found.extend(self.older_copy(&run.id));
        }
        if run.state() == Some(Status::Running) && queue.is_complete() {
            let store_id = queue.store_id().await?;
            // What runs on another machine, or belongs to another user, is not seen.
            if let Ok(Some(dir)) = self.state.directory().map(|state_dir| {
                let attempt = run.lease_attempts.into();
                attempt_dir(&state_dir, &store_id, &run.id, attempt).ok().flatten()
            }) {
                found.extend(activity(&dir));
            }
        }
        Ok(found)
    }

    async fn what_if(&self, store: &StoreOption) -> Result<Vec<Finding>, Failure> {
        match self.what_if_submitted(store).await {
            Err(Failure::Refused(reason)) => {
                Ok(vec![submit(true, format!("it would be refused: {reason}"))])
            }
            answer => answer,
        }
    }

    async fn what_if_submitted(&self, store: &StoreOption) -> Result<Vec<Finding>, Failure> {
        let (config, task) = self.task.draft(store)?;
        let needs = task.app.required_capabilities.clone();
        let locks = self.locks.if_usable(&self.state);
        let (stored, mut found) = match store.read_if_there(config.clone(), locks)? {
            Some(queue) => match queue.what_if(self.task.order.linked(task)).await? {
                WhatIf::New(found) => ("it would be stored", found),
                WhatIf::Again(id) => {
                    let what = format!("it is stored already, as {id}: nothing would be stored");
                    return Ok([vec![submit(false, what)], queue.why(&id).await?].concat());
                }
            },
            None => {
                let spec = task.check(&config.submit_rules())?;
                let found = explain(&View::of_task(&spec, &task.settings), &nobody(&config));
                ("it would be stored in a new store", found)
            }
        };
        found.extend(self.locks_of(&needs)?);
        Ok([vec![submit(false, stored.into()), start(&found)], found].concat())
    }

    /// Finds a queued task that is still alive on this machine, since somebody has requeued it by hand.
    fn older_copy(&self, task_id: &str) -> Option<Finding> {
        let locks = self.locks.to_look_at(&self.state).ok()??;
        let what =
            "the task is still alive on this machine; it starts again when that copy has ended";
        matches!(locks.look_at_id(task_id), LockState::Held(_)).then(|| Finding {
            check: "older copy",
            blocks: true,
            what: what.into(),
            short: Short::default(),
        })
    }

    /// Explains the machine locks that a task needs.
    fn locks_of(&self, needs: &[String]) -> Result<Vec<Finding>, Failure> {
        // An unusable lock directory does not matter to a task without locks.
        if Config::default().classes.serialization_tokens(needs).is_empty() {
            return Ok(Vec::new());
        }
        Ok(LockLooks::new(self.locks.to_look_at(&self.state)?).of(needs))
    }
}

fn print_json(found: &[Finding]) -> Result<(), Failure> {
    out::print(&text::json_array(found)?)
}

fn print(lines: &[String]) -> Result<(), Failure> {
    out::print(&lines.iter().map(|line| harmless(line) + "\n").collect::<String>())
}

fn submit(blocks: bool, what: String) -> Finding {
    Finding { check: "submit", blocks, what, short: Short::default() }
}

/// The surroundings of a task in a store that does not exist.
fn nobody(config: &Config) -> Surroundings {
    Surroundings {
        workers: Vec::new(),
        pauses: Vec::new(),
        classes: config.classes.clone(),
        now: SystemClock.now(),
        stale: config.heartbeat_ttl,
        limits: Vec::new(),
        gpus: Default::default(),
    }
}
