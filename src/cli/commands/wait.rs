//! `leasehold wait`, and `--wait` of the verbs that submit.

mod batch;
pub(super) mod branches;
mod hosts;
mod outcome;

use std::process::ExitCode;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use leasehold::client::{Found, Selection, Stall, StuckTask, WaitEvent, WaitOptions, Waited};
use leasehold::internal::QueueExt;
use leasehold::internal::abridged;
use leasehold::internal::domain::limit::used;
use leasehold::internal::domain::notation;
use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::Run;
use leasehold::internal::waits::first_failure;
use leasehold::{Config, Error, Queue};

use self::branches::{Chosen, import_others, say_branches};
pub(crate) use self::outcome::say_end;
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::{selection, tasks};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::queued::say_why_it_waits;
use crate::cli::signals::interrupted;
use crate::cli::watch::{Watch, report_outage};

/// Further tasks that did not succeed are only counted.
const MAX_REPORTED: usize = 10;
const NO_TASKS: &str = "no tasks running or waiting";
const TIMED_OUT: &str = "the wait timed out, and nothing was cancelled";
const STUCK: &str = "earlier work needs you, and nothing was cancelled; see `leasehold report`";

const EXAMPLES: &str = "\
Examples:
  leasehold wait train && echo good
  leasehold wait 7f3a b04e
  leasehold wait sweep 'plot-*'
  leasehold wait --all --timeout 8h

Exit codes:
  the task's own, or 128+N after signal N
  3   the task was cancelled
  4   the task timed out or was skipped
  5   the outcome is unknown: --timeout passed, the wait was interrupted,
      or the task follows work that needs you";

/// Wait until tasks have ended, and exit as they did
///
/// With several tasks, the exit code is that of the first one that did not complete: in the order of the command line, or else
/// the oldest. The reason, and the branch of a task with a worktree, go to standard error. The wait survives outages of the store.
///
/// If a task ran in a worker's own clone, its branch is imported into your repository. The wait fails if that does.
///
/// The wait includes the merges and repairs of the tasks, and fails if one of them stays unmerged. A task that did not complete
/// keeps its exit code, even if you have discarded or merged its work since.
///
/// For a batch, a terminal shows a progress bar with the time left.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Wait {
    /// Each task or batch: its id, an id prefix, its name, or a pattern such as 'plot-*'
    #[arg(value_name = "TASK")]
    tasks: Vec<String>,
    /// Wait until no task is running or waiting, including tasks added meanwhile
    ///
    /// Tasks that had already ended do not affect the exit code. The branches of all your tasks are imported.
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
        if self.all {
            let Some(queue) = store.read_if_there(Config::default(), locks)? else {
                failure::say(NO_TASKS);
                return Ok(ExitCode::SUCCESS);
            };
            let queue = abridged(&queue);
            let options = WaitOptions::default().timeout(self.timeout);
            let wait = async {
                say_holds(&queue).await;
                let code =
                    conclude(&queue, queue.wait_all(options, reporter()), None, Chosen::All).await;
                import_others(&queue).await;
                code
            };
            return interruptible(wait, &advice(None)).await;
        }
        if self.tasks.is_empty() {
            return Err(Failure::WrongWord(
                "name a TASK, or use --all to wait for every task".into(),
            ));
        }
        let queue = abridged(&store.read_with(locks)?);
        // Every argument is checked before the wait begins.
        let (mut parts, mut words) = (Vec::new(), Vec::new());
        for word in &self.tasks {
            let Some(batch) = tasks::batch(&queue, word).await? else {
                words.push(word);
                continue;
            };
            parts.extend(selected(&queue, std::mem::take(&mut words)).await?);
            batch::say_why_it_is_idle(&queue, &batch).await;
            parts.push(Part::Batch(batch.id));
        }
        parts.extend(selected(&queue, words).await?);
        wait_for(&queue, parts, self.timeout).await
    }
}

/// Prints the bounds that hold queued tasks, since that wait can last days.
async fn say_holds(queue: &Queue) {
    let mut quotas = queue.quotas().await.unwrap_or_default();
    quotas.retain(|quota| quota.hold().is_some());
    if quotas.is_empty() {
        return;
    }
    let queued = queue.newest(&[Status::Queued], 100).await.unwrap_or_default();
    let needs = queued.iter().filter_map(|task| task.required_capabilities.as_ref());
    let limits = Vec::from_iter(needs.flat_map(|needs| used(&needs.0)));
    for quota in quotas.iter().filter(|quota| limits.contains(&&*quota.name)) {
        let closed = quota.hold().map(super::limit::closed).unwrap_or_default();
        failure::say(&format!("the limit {} is {closed}", quota.name));
    }
}

/// Arguments that are waited for together.
enum Part {
    Tasks(Vec<String>),
    Batch(String),
}

/// Selects the tasks of these arguments, and says why they are waiting.
async fn selected(queue: &Queue, words: Vec<&String>) -> Result<Option<Part>, Failure> {
    if words.is_empty() {
        return Ok(None);
    }
    // The retry of a task stands in for it.
    let tasks = queue.select(&Selection::of(words).without_retried()).await;
    let tasks = selection::explained(queue, tasks).await?;
    let is_running = |task: &&Run| task.status == Status::Running.as_str();
    // One reason is enough.
    if let Some(task) = tasks.iter().filter(|task| !task.has_ended()).min_by_key(is_running) {
        say_why_it_waits(queue, &task.id).await;
    }
    Ok(Some(Part::Tasks(tasks.into_iter().map(|task| task.id).collect())))
}

/// Waits until the task or the batch has ended, also through outages of the store, and returns its exit code.
pub(crate) async fn for_end(queue: Queue, id: &str) -> Result<ExitCode, Failure> {
    interruptible(exit_code_at_end(&queue, id), &advice(Some(id))).await
}

/// As [`for_end`], for several tasks.
pub(crate) async fn for_all(queue: &Queue, ids: Vec<String>) -> Result<ExitCode, Failure> {
    let wait = queue.wait_ids(ids, WaitOptions::default(), reporter());
    interruptible(conclude(queue, wait, None, Chosen::Several), &advice(None)).await
}

/// As [`for_end`], for a caller that handles signals.
pub(super) async fn exit_code_at_end(queue: &Queue, id: &str) -> Result<u8, Failure> {
    match Watch::new(queue.clone()).read(async |queue| queue.lookup(id).await).await {
        Ok(Found::Batch(_)) => batch::wait(queue, id, WaitOptions::default()).await,
        Err(error) if !error.is_not_found() => Err(outcome_unknown(error)),
        _ => {
            let wait = queue.wait_ids(vec![id.into()], WaitOptions::default(), reporter());
            conclude(queue, wait, Some(id), Chosen::One).await
        }
    }
}

/// Reports what holds up a task or a batch, such as a pause or a rejected account, but not its end. Returns only if it is stuck.
pub(super) async fn report_stalls(queue: &Queue, found: &Found) {
    let (options, mut report) = (WaitOptions::default(), reporter());
    let on_event = move |event| {
        if !matches!(event, WaitEvent::Ended(_)) {
            report(event);
        }
    };
    let is_stuck = match found {
        Found::Task(task) => {
            let waited = queue.wait_ids(vec![task.id.clone()], options, on_event).await;
            waited.is_ok_and(|waited| !waited.stuck.is_empty())
        }
        Found::Batch(batch) => {
            queue.wait_batch(&batch.id, options, on_event).await.is_ok_and(|it| !it.has_ended())
        }
    };
    if !is_stuck {
        std::future::pending().await
    }
}

/// Waits for one part after the other. After the timeout, the remaining parts only report their state.
async fn wait_for(
    queue: &Queue,
    parts: Vec<Part>,
    timeout: Option<Duration>,
) -> Result<ExitCode, Failure> {
    let only = match &parts[..] {
        [Part::Tasks(ids)] if ids.len() == 1 => Some(ids[0].as_str()),
        _ => None,
    };
    let began = Instant::now();
    let wait = async {
        let mut results = Vec::new();
        for part in &parts {
            let options = WaitOptions::default()
                .timeout(timeout.map(|timeout| timeout.saturating_sub(began.elapsed())));
            results.push(match part {
                Part::Batch(id) => batch::wait(queue, id, options).await,
                Part::Tasks(ids) => {
                    let chosen = only.map_or(Chosen::Several, |_| Chosen::One);
                    conclude(queue, queue.wait_ids(ids.clone(), options, reporter()), only, chosen)
                        .await
                }
            });
        }
        let codes: Vec<u8> = results.into_iter().collect::<Result<_, _>>()?;
        Ok(codes.into_iter().find(|code| *code != 0).unwrap_or(0))
    };
    interruptible(wait, &advice(only)).await
}

/// What to type when the outcome is unknown. `only` is the id if there is just one task.
fn advice(only: Option<&str>) -> String {
    match only {
        Some(id) => format!("run `leasehold show {id}` for the task's status"),
        None => "run `leasehold list` for the status of the tasks".into(),
    }
}

fn outcome_unknown(error: Error) -> Failure {
    Failure::Unknown(format!("the outcome is unknown: {error}"))
}

async fn interruptible(
    wait: impl Future<Output = Result<u8, Failure>>,
    advice: &str,
) -> Result<ExitCode, Failure> {
    until_signal(wait, format!("the wait was interrupted, and nothing was cancelled; {advice}"))
        .await
}

/// Runs a wait until it returns an exit code. A signal ends it with `message`.
pub(super) async fn until_signal(
    wait: impl Future<Output = Result<u8, Failure>>,
    message: String,
) -> Result<ExitCode, Failure> {
    let interrupted = interrupted()?;
    tokio::select! {
        code = wait => code.map(ExitCode::from),
        () = interrupted => Err(Failure::Unknown(message)),
    }
}

/// Runs a wait, reports its result and returns the exit code. `only` is the id if there is just one task.
async fn conclude(
    queue: &Queue,
    wait: impl Future<Output = Result<Waited, Error>>,
    only: Option<&str>,
    chosen: Chosen,
) -> Result<u8, Failure> {
    let waited = wait.await.map_err(outcome_unknown)?;
    let import_code = say_branches(queue, &waited.ended, chosen).await;
    let states = outcome::say_states(queue, &waited).await;
    if only.is_none()
        && !outcome::is_one_result(&waited, &states)
        && (waited.merges.is_empty() || !waited.ended.is_empty())
    {
        failure::say(&outcome::summary(&waited, &states));
    }
    // It is a step of the merge queue that no longer decides anything.
    if let Some(id) = only.filter(|_| waited.ended.is_empty() && waited.merges.is_empty())
        && waited.is_success()
        && let Ok(task) = queue.task(id).await
        && let Ok(work) = queue.work_state(&task).await
    {
        outcome::say_work(queue, &[&work]).await;
    }
    hosts::say(queue, &waited.ended).await;
    if !waited.unfinished.is_empty() {
        return Err(Failure::Unknown(format!("{TIMED_OUT}; {}", advice(only))));
    }
    say_stuck(&waited.stuck);
    if let Some(obstacle) = first_failure(&waited) {
        return Ok(outcome::exit_code(queue, &obstacle).await);
    }
    if !waited.stuck.is_empty() {
        return Err(Failure::Unknown(STUCK.into()));
    }
    match waited.removed.first() {
        Some(id) if import_code == 0 => {
            Err(Failure::Unknown(format!("task {id} was removed, so its outcome is unknown")))
        }
        _ => Ok(import_code),
    }
}

fn say_stuck(stuck: &[StuckTask]) {
    StuckTask::in_words(stuck).iter().for_each(|sentence| failure::say(sentence));
}

fn reporter() -> impl FnMut(WaitEvent) {
    LazyLock::force(&outcome::BEGAN);
    let mut reported = 0;
    move |event| match event {
        WaitEvent::Ended(task) if outcome::is_reported_at_once(&task) => {
            if let Some(message) = outcome::end_message(&task).filter(|_| reported < MAX_REPORTED) {
                reported += 1;
                failure::say(&message);
            }
        }
        WaitEvent::AccountRejected(task) => {
            failure::say(task.status_reason_summary.as_deref().unwrap_or_default());
        }
        WaitEvent::Stalled(stall) => failure::say(&match stall {
            Stall::NoWorker => format!("{stall}; start one with `leasehold start`"),
            Stall::TaskPaused(ref pause) => format!(
                "{stall}; resume it with `leasehold resume {}`",
                leasehold::internal::domain::describe::quoted(pause.label())
            ),
            Stall::Unprepared(_) => format!("{stall}; `leasehold workers` shows what to repair"),
            Stall::Paused(Scope::Host(ref name)) => {
                format!("{stall}; resume it with `leasehold resume --host {name}`")
            }
            Stall::Paused(_) => format!("{stall}; resume it with `leasehold resume`"),
            _ => stall.to_string(),
        }),
        WaitEvent::StoreUnavailable(error) => report_outage(Some(error)),
        WaitEvent::StoreAvailable => report_outage(None),
        _ => {}
    }
}
