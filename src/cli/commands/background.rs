//! `leasehold start`, `stop` and `restart`: a worker that outlives the terminal.

use std::process::ExitCode;

use clap::Command;
use futures_executor::block_on;
use leasehold::Queue;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::build::is_unsupported;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::status::Status;
use rustix::process::{Pid, Signal, kill_process};

use super::{parallel, service};
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::worker::WorkerOptions;
use crate::cli::carry_over::{self, GivenOptions};
use crate::cli::control::{
    Started, detach, is_of_systemd, options_of, shortened, start, wait_for_end, worker_of,
    worker_options,
};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{out, text};
use crate::cli::place::Place;
use crate::cli::signals::listen;
use crate::cli::studio_worker::StudioWorker;
use crate::cli::unattended::{self, Verdict};
use crate::cli::web;

/// Start a worker in the background
///
/// The worker outlives the terminal and logs to worker.log in the state directory. It takes the options of `leasehold worker`.
/// A supervisor restarts it after a crash, and waits for a database that is down. `leasehold service install` also starts one
/// after a reboot.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold start\n  leasehold start --concurrency 4")]
pub(crate) struct Start {
    #[command(flatten)]
    worker: WorkerOptions,
}

/// Restart the worker in the background, and leave its tasks running
///
/// The new worker keeps the options of the old one, except those that are given. It adopts the running tasks, so this is also how
/// to upgrade.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold restart\n  leasehold restart --concurrency 4")]
pub(crate) struct Restart {
    /// Drop the options of the old worker
    #[arg(long)]
    reset: bool,
    #[command(flatten)]
    worker: WorkerOptions,
}

/// Stop the worker in the background
///
/// Running tasks have the worker's --drain period to finish, 30 s by default. Then they are stopped and requeued.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold stop\n  leasehold stop --now")]
pub(crate) struct Stop {
    /// Stop running tasks immediately and requeue them
    #[arg(long, conflicts_with = "detach")]
    now: bool,
    /// Leave tasks running for the next worker. With --on-lease-loss kill it must start before their leases expire
    #[arg(long)]
    detach: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Start {
    pub(crate) fn run(&self, store: &StoreOption, command: &Command) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.url_for_writing()?, &self.worker.state)?;
        let given = GivenOptions::read(command, worker_options("start"))?;
        // One that is stopping takes no more tasks, and would give back those that run.
        if let Some(pid) = place.worker()?
            && !place.is_stopping()
        {
            let (change, options) = match is_of_systemd(pid)? {
                true => (
                    "service install",
                    given.over(&GivenOptions::read(command, options_of(pid)?)?).words(),
                ),
                false => ("restart", worker_options("start")),
            };
            let options: String = options.iter().map(|word| format!(" {}", quoted(word))).collect();
            let Some(pid) = worker_of(pid)? else {
                let log = shortened(&place.log);
                out::print(&format!(
                    "the worker is down, and its supervisor is restarting it; see {log}\n"
                ))?;
                return Ok(ExitCode::SUCCESS);
            };
            out::print(&format!(
                "a background worker is already running (process {pid}); to change it: leasehold {change}{options}\n"
            ))?;
            return Ok(ExitCode::SUCCESS);
        }
        self.worker.allow.warn()?;
        restart(&place, store, command, !given.is_empty(), given)?.report(&place, command)
    }
}

impl Restart {
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        command: &Command,
    ) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.url_for_writing()?, &self.worker.state)?;
        self.worker.allow.warn()?;
        let mut words = worker_options("restart");
        words.retain(|word| !word.eq_ignore_ascii_case("--reset"));
        let given = GivenOptions::read(command, words)?;
        if place.worker()?.is_none()
            && let Some(worker) = StudioWorker::find(store, &self.worker.state.directory()?).await?
        {
            if !given.is_empty() {
                return Err(Failure::Refused(
                    "the worker of this store runs inside Studio, and takes no options here: set them below [worker] in the \
                     configuration file and restart `leasehold-studio`, or add a second worker with `leasehold start`"
                        .into(),
                ));
            }
            worker.restart().await?;
            return Ok(ExitCode::SUCCESS);
        }
        restart(&place, store, command, self.reset, given)?.report(&place, command)
    }
}

/// Starts a worker with these options of its directories, unless one is running or about to. Returns the checks of a new one.
pub(super) async fn start_if_none(
    queue: &Queue,
    store: &StoreOption,
    state: &StateOption,
    locks: &LockOption,
    command: impl FnOnce() -> Result<Command, Failure>,
) -> Result<Option<Vec<(&'static str, Verdict)>>, Failure> {
    let place = Place::of(queue.url(), state)?;
    let is_running = match place.worker()? {
        Some(_) => !place.is_stopping(),
        None => !queue.live_workers().await?.is_empty(),
    };
    if is_running {
        return Ok(None);
    }
    let state_dir = state.is_given().then(|| state.directory()).transpose()?;
    let directories = [("--state-dir", state_dir), ("--lock-dir", locks.named()?)];
    let options = directories
        .into_iter()
        .filter_map(|(flag, directory)| Some(format!("{flag}={}", directory?.display())));
    let command = command()?;
    // A service has its own options, and refuses others.
    let options = if service::serves(store)? { Vec::new() } else { options.collect() };
    match restart(&place, store, &command, false, GivenOptions::read(&command, options)?)? {
        NewWorker::OfSystemd => Ok(Some(Vec::new())),
        NewWorker::Own { started: Started::Running(_), notes } if notes.is_empty() => {
            Ok(Some(unattended::checks(&command, place.worker()?)))
        }
        unusual => unusual.report(&place, &command).map(|_| None),
    }
}

enum NewWorker {
    OfSystemd,
    /// With notes on what it has kept of the old worker's options.
    Own {
        started: Started,
        notes: Vec<String>,
    },
}

impl NewWorker {
    fn report(self, place: &Place, command: &Command) -> Result<ExitCode, Failure> {
        match self {
            NewWorker::OfSystemd => service::print_started()?,
            NewWorker::Own { started, notes } => {
                started.print(place)?;
                notes.iter().try_for_each(|note| out::print(&format!("{note}\n")))?;
                unattended::warn(unattended::checks(command, place.worker()?));
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn restart(
    place: &Place,
    store: &StoreOption,
    command: &Command,
    resets: bool,
    given: GivenOptions,
) -> Result<NewWorker, Failure> {
    let sets_concurrency = resets || given.has("concurrency");
    let (mut options, mut variables, mut notes) = (given.words(), Vec::new(), Vec::new());
    let typed = options.iter().cloned().chain(resets.then(|| "--reset".into())).collect();
    if let Some(pid) = place.worker()? {
        // Migrate first. If that fails, the old worker keeps renewing the leases of its tasks.
        if !block_on(is_only_unsupported_worker(store))? {
            drop(store.write(leasehold::Config::default())?);
        }
        if is_of_systemd(pid)? {
            service::check_owner(pid)?;
            service::refuse_options(typed)?;
            detach(place, pid)?;
            return service::ask("start").map(|()| NewWorker::OfSystemd);
        }
        if !resets {
            let old = GivenOptions::read(command, options_of(pid)?)?;
            (options, variables) = (given.over(&old).words(), carry_over::variables(pid, store));
            notes = given.notes(&old, &variables);
        }
        // While the old worker still runs, and its tasks with it.
        check(store, command, options.clone(), options_of(pid)?)?;
        detach(place, pid)?;
    } else if service::serves(store)? {
        service::refuse_options(typed)?;
        return service::ask("restart").map(|()| NewWorker::OfSystemd);
    }
    if sets_concurrency {
        parallel::forget(place);
    }
    Ok(NewWorker::Own { started: start(store, options, variables)?, notes })
}

/// Whether the store has one worker, which is so old that nothing can be written until it has left.
async fn is_only_unsupported_worker(store: &StoreOption) -> Result<bool, Failure> {
    let queue = store.read()?;
    let builds = queue.worker_builds().await?;
    let workers = queue.live_workers().await?;
    // Those of lionagi have no build.
    let live = Vec::from_iter(workers.iter().filter_map(|worker| builds.get(&worker.id)));
    Ok(matches!(live[..], [only] if is_unsupported(only)))
}

impl Stop {
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        command: &Command,
    ) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.address()?.0, &self.state)?;
        let Some(pid) = place.worker()? else {
            // systemd may be about to start it again.
            if service::serves(store)? {
                service::ask("stop")?;
            }
            out::print("no background worker is running; `leasehold workers` lists others\n")?;
            return Ok(ExitCode::SUCCESS);
        };
        let mut interrupt = listen(Signal::INT)?;
        let was_stopping = place.is_stopping();
        if !self.now && !self.detach {
            self.warn(store, command, pid, was_stopping).await?;
        }
        let order = if self.detach { Signal::USR1 } else { Signal::TERM };
        // A second signal would stop the tasks at once. The worker may have ended by itself meanwhile.
        let is_new = self.now || self.detach || !was_stopping;
        if is_new && place.worker()? == Some(pid) {
            place.set_stopping();
            kill_process(pid, order)?;
        }
        let repeated = self.now.then_some(order);
        let is_for_good = !self.detach;
        let ended = tokio::task::spawn_blocking(move || {
            wait_for_end(&place, pid, repeated)?;
            if is_for_good {
                parallel::forget(&place);
            }
            Ok::<_, Failure>(())
        });
        tokio::select! {
            ended = ended => ended.unwrap_or_else(|_panicked| failure::end())?,
            _ = interrupt.recv() => return Err(Failure::Refused(
                "the worker is still stopping; `leasehold start` keeps its tasks running".into(),
            )),
        }
        out::print("the worker has stopped\n")?;
        Ok(ExitCode::SUCCESS)
    }

    /// Says what becomes of the running tasks.
    async fn warn(
        &self,
        store: &StoreOption,
        command: &Command,
        worker: Pid,
        was_stopping: bool,
    ) -> Result<(), Failure> {
        if was_stopping {
            let now = "`leasehold stop --now` stops its tasks immediately";
            failure::say(&format!("the worker is already stopping; {now}"));
            return Ok(());
        }
        // A store that is away does not keep the worker from stopping.
        let running = match store.read() {
            Ok(queue) => queue.newest(&[Status::Running], 1).await.unwrap_or_default(),
            Err(_) => Vec::new(),
        };
        if !running.is_empty() {
            let drain = WorkerOptions::parse(command, options_of(worker)?)?.drain;
            failure::say(&format!(
                "running tasks have {} to finish, then are requeued; \
                 `leasehold restart` leaves them running",
                text::length(drain.as_secs_f64())
            ));
        }
        Ok(())
    }
}

/// Refuses options with which no worker would start after one with the old options.
fn check(
    store: &StoreOption,
    command: &Command,
    new: Vec<String>,
    old: Vec<String>,
) -> Result<(), Failure> {
    let (new, old) = (WorkerOptions::parse(command, new)?, WorkerOptions::parse(command, old)?);
    new.check(store)?;
    web::check(&new.web, &new.state, &old.web)
}
