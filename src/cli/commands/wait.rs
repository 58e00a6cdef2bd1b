//! `leasehold wait`, and `--wait` of the verbs that submit.

use std::collections::HashMap;
use std::future::{Future, poll_fn};
use std::io;
use std::process::ExitCode;
use std::task::Poll;
use std::time::Duration;

use leasehold::client::{Selection, Stall, WaitEvent, WaitOptions, Waited};
use leasehold::domain::notation;
use leasehold::domain::status::Status;
use leasehold::process::signals::is_ignored;
use leasehold::store::Run;
use leasehold::{Config, Error, Queue};
use rustix::process::Signal;
use tokio::signal::unix::{SignalKind, signal};

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::tasks;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::queued::say_why_it_waits;
use crate::cli::watch::report_outage;
use crate::view::tasks::{attention_of, outcome_of};
use crate::view::worktrees::{sentence, worktrees_of};

const CANCELLED: u8 = 3;
const NOT_FINISHED: u8 = 4;
/// Further tasks that did not succeed are only counted.
const MAX_REPORTED: usize = 10;
const NO_TASKS: &str = "no tasks running or waiting";

const EXAMPLES: &str = "\
Examples:
  leasehold wait train && echo good
  leasehold wait 7f3a b04e
  leasehold wait 'sweep.*'
  leasehold wait --all --timeout 8h

Exit codes:
  the task's own, or 128+N after signal N
  3   the task was cancelled
  4   the task timed out or was skipped
  5   the outcome is unknown: --timeout passed, or the wait was interrupted";

/// Wait until tasks have ended, and exit as they did
///
/// With several tasks, the exit code is that of the first one that did not complete: in the order of the command line, or else
/// the oldest. The reason, and the branch of a task with a worktree, go to standard error. The wait survives outages of the store.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Wait {
    /// Each task: its id, an id prefix, its name, or a name pattern such as 'sweep.*'
    #[arg(value_name = "TASK")]
    tasks: Vec<String>,
    /// Wait until no task is running or waiting, including tasks added meanwhile
    ///
    /// Tasks that had already ended do not affect the exit code.
    #[arg(long, short, conflicts_with = "tasks")]
    all: bool,
    /// Stop waiting after this time; the tasks are not affected
    #[arg(long, value_name = "DURATION", value_parser = notation::length)]
    timeout: Option<Duration>,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

impl Wait {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let locks = self.locks.if_usable(&self.state);
        let options = WaitOptions::default().timeout(self.timeout);
        if self.all {
            let Some(queue) = store.read_if_there(Config::default(), locks)? else {
                failure::say(NO_TASKS);
                return Ok(ExitCode::SUCCESS);
            };
            return conclude(&queue, queue.wait_all(options, reporter()), None).await;
        }
        if self.tasks.is_empty() {
            return Err(Failure::WrongWord(
                "name a TASK, or use --all to wait for every task".into(),
            ));
        }
        let queue = store.read_with(locks)?;
        let tasks = self.selected(&queue).await?;
        let is_over = |task: &&Run| task.has_ended();
        let is_running = |task: &&Run| task.status == Status::Running.as_str();
        // One reason is enough.
        let waiting = tasks.iter().filter(|task| !is_over(task)).min_by_key(is_running);
        if let Some(task) = waiting {
            say_why_it_waits(&queue, &task.id).await;
        }
        let ids: Vec<String> = tasks.into_iter().map(|task| task.id).collect();
        let only = ids.first().filter(|_| ids.len() == 1).cloned();
        conclude(&queue, queue.wait_ids(ids, options, reporter()), only.as_deref()).await
    }

    async fn selected(&self, queue: &Queue) -> Result<Vec<Run>, Failure> {
        // The retry of a task stands in for it.
        let error = match queue.select(&Selection::of(&self.tasks).without_retried()).await {
            Ok(tasks) => return Ok(tasks),
            Err(error) => error,
        };
        if let Error::NotFound { id: word, .. } = &error {
            // Its error suggests a similar name.
            tasks::find(queue, word).await?;
        }
        Err(error.into())
    }
}

/// Waits until the task has ended, also through outages of the store, and returns its exit code.
pub(crate) async fn for_end(queue: Queue, id: &str) -> Result<ExitCode, Failure> {
    conclude(&queue, queue.wait_ids(vec![id.into()], WaitOptions::default(), reporter()), Some(id))
        .await
}

/// Runs a wait, reports its result and returns the exit code. `only` is the id if there is just one task.
async fn conclude(
    queue: &Queue,
    wait: impl Future<Output = Result<Waited, Error>>,
    only: Option<&str>,
) -> Result<ExitCode, Failure> {
    let unknown = |why: &str| {
        Failure::Unknown(match only {
            Some(id) => format!("{why}; run `leasehold show {id}` for the task's status"),
            None => format!("{why}; run `leasehold list` for the status of the tasks"),
        })
    };
    let interrupted = interrupted()?;
    let waited = tokio::select! {
        waited = wait => waited.map_err(|error| Failure::Unknown(format!("the outcome is unknown: {error}")))?,
        () = interrupted => return Err(unknown("the wait was interrupted, and nothing was cancelled")),
    };
    say_branches(queue, &waited.ended, only.is_none()).await;
    if only.is_none() {
        failure::say(&summary(&waited));
    }
    if !waited.unfinished.is_empty() {
        return Err(unknown("the wait timed out, and nothing was cancelled"));
    }
    match (waited.ended.iter().map(exit_code).find(|code| *code != 0), waited.removed.first()) {
        (Some(code), _) => Ok(ExitCode::from(code)),
        (None, Some(id)) => {
            Err(Failure::Unknown(format!("task {id} was removed, so its outcome is unknown")))
        }
        (None, None) => Ok(ExitCode::SUCCESS),
    }
}

/// Reports what the tasks with a worktree have left. The exit code does not depend on it, so errors are ignored.
async fn say_branches(queue: &Queue, ended: &[Run], are_named: bool) {
    let trees = worktrees_of(queue, ended).await.unwrap_or_default();
    let trees: Vec<_> = ended.iter().filter_map(|task| trees.get(&task.id)).collect();
    let (reported, others) = trees.split_at(trees.len().min(MAX_REPORTED));
    let mut names = HashMap::new();
    if are_named && !reported.is_empty() {
        let ids: Vec<String> = reported.iter().map(|tree| tree.task_id.clone()).collect();
        names = queue.names(&ids).await.unwrap_or_default();
    }
    for tree in reported {
        let name = names.get(&tree.task_id).unwrap_or(&tree.task_id);
        let name = if are_named { format!("{name}: ") } else { String::new() };
        failure::say(&(name + &sentence(tree)));
    }
    if !others.is_empty() {
        failure::say(&format!("run `leasehold list` for the branches of {} more", others.len()));
    }
}

fn reporter() -> impl FnMut(WaitEvent) {
    let mut reported = 0;
    move |event| match event {
        WaitEvent::Ended(task) => {
            if let Some(message) = end_message(&task).filter(|_| reported < MAX_REPORTED) {
                reported += 1;
                failure::say(&message);
            }
        }
        WaitEvent::AccountRejected(task) => {
            failure::say(task.status_reason_summary.as_deref().unwrap_or_default());
        }
        WaitEvent::Stalled(stall) => failure::say(&match stall {
            Stall::NoWorker => format!("{stall}; start one with `leasehold start`"),
            Stall::Paused(_) => format!("{stall}; resume it with `leasehold resume`"),
            _ => stall.to_string(),
        }),
        WaitEvent::StoreUnavailable(error) => report_outage(Some(error)),
        WaitEvent::StoreAvailable => report_outage(None),
        _ => {}
    }
}

/// Such as `5 tasks: 3 completed, 2 failed`.
fn summary(Waited { ended, unfinished, removed, .. }: &Waited) -> String {
    let total = ended.len() + unfinished.len() + removed.len();
    if total == 0 {
        return NO_TASKS.into();
    }
    let outcomes = Status::ALL.into_iter().map(|status| {
        let count = ended.iter().filter(|task| task.status == status.as_str()).count();
        (count, status.as_str().replace('_', " "))
    });
    let others = [(unfinished.len(), "unfinished".into()), (removed.len(), "removed".into())];
    let counts = outcomes.chain(others).filter(|(count, _)| *count > 0);
    let counts: Vec<String> = counts.map(|(count, what)| format!("{count} {what}")).collect();
    format!("{}: {}", tasks::counted(total), counts.join(", "))
}

/// Reports how a task has ended, unless all is well.
pub(crate) fn say_end(task: &Run) {
    if let Some(message) = end_message(task) {
        failure::say(&message);
    }
}

fn end_message(task: &Run) -> Option<String> {
    let id = &task.id;
    let end = match task.state() {
        Some(Status::Completed) => {
            return Some(format!(
                "task {id} completed, but needs attention: {}",
                attention_of(task)?
            ));
        }
        Some(Status::Failed) => "failed",
        Some(Status::TimedOut) => "timed out",
        Some(Status::Cancelled) => "was cancelled",
        Some(Status::Skipped) => "was skipped",
        _ => return Some(format!("task {id} has the unknown status {:?}", task.status)),
    };
    Some(format!("task {id} {end}: {}", outcome_of(task).unwrap_or_default()))
}

/// Waits for a signal that would end this program.
fn interrupted() -> io::Result<impl Future<Output = ()>> {
    let heard = [
        (Signal::INT, SignalKind::interrupt()),
        (Signal::TERM, SignalKind::terminate()),
        (Signal::HUP, SignalKind::hangup()),
    ]
    .into_iter()
    .filter(|(number, _)| !is_ignored(*number));
    let mut signals = heard.map(|(_, kind)| signal(kind)).collect::<io::Result<Vec<_>>>()?;
    Ok(poll_fn(move |context| {
        let came = signals.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
        if came { Poll::Ready(()) } else { Poll::Pending }
    }))
}

fn exit_code(task: &Run) -> u8 {
    match (task.state(), task.exit_code) {
        (Some(Status::Completed), _) => 0,
        (Some(Status::Cancelled), _) => CANCELLED,
        (Some(Status::TimedOut | Status::Skipped), _) => NOT_FINISHED,
        // As in a shell.
        (_, Some(signal)) if signal < 0 => u8::try_from(128 - signal).unwrap_or(u8::MAX),
        // A failure never looks like a success.
        (_, exit_code) => exit_code
            .and_then(|code| u8::try_from(code).ok())
            .filter(|code| *code != 0)
            .unwrap_or(1),
    }
}
