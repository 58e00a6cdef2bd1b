//! `leasehold worker`.

use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use leasehold::internal::domain::pause::Pause;
use leasehold::internal::runtime::{ExitReason, keeps_leases};
use leasehold::internal::store::StoreUrl;
use leasehold::{Error, Handle, Runtime, RuntimeConfig, RuntimeOptions};
use tokio::sync::oneshot;
use tracing::field::display;
use tracing::{info, warn};

use super::parallel::{self, Predecessor};
use crate::cli::args::limits;
use crate::cli::args::store::StoreOption;
use crate::cli::args::web::WebOptions;
use crate::cli::args::worker::{OnStop, WorkerOptions};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{logging, out, systemd, text};
use crate::cli::place::{Place, READY, Starter};
use crate::cli::signals::{Signals, after_parent, end_with_parent};
use crate::cli::supervisor;
use crate::cli::web::{self, Opened};

/// How long a worker that is told to stop waits for its own start.
const UNTIL_STARTED: Duration = Duration::from_secs(2);
/// How often `--until-empty` looks whether anything is left.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// How much longer to wait after a failed look.
const LOOK_AGAIN: Duration = Duration::from_millis(900);
/// The drain timeout of a lingering worker: effectively unlimited.
const UNTIL_FINISHED: Duration = Duration::from_secs(365 * 86_400);

const EXAMPLES: &str = "\
Examples:
  leasehold worker
  leasehold worker --gpus 0,1 --concurrency 4
  leasehold worker --until-empty --allow-command make";

/// Run a worker in the foreground
///
/// A worker claims tasks that it can serve, runs each in its own process, and stores the outcome. Several workers may
/// share one store. The exit code is about the worker, not about its tasks: 0, or 70 after an internal error.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Worker {
    #[command(flatten)]
    options: WorkerOptions,
}

impl Worker {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        run(&self.options, store, &self.options.web).await
    }
}

/// Runs a worker to its end, with the web server of `web` if that names an address.
pub(crate) async fn run(
    options: &WorkerOptions,
    store: &StoreOption,
    web: &WebOptions,
) -> Result<ExitCode, Failure> {
    if options.background {
        return supervisor::run(
            Place::of(&store.url_for_writing()?, &options.state)?,
            &options.logs,
        )
        .await;
    }
    let mut config = options.config(store)?;
    let web = web::open(
        web,
        &config.store,
        &options.state,
        options.locks.if_usable(&options.state),
        &options.allow,
    )?;
    if !options.supervised {
        // So that `leasehold stop` finds the worker.
        let place = systemd::is_service().then(|| Place::of(&config.store, &options.state));
        let place = place.transpose()?;
        let _alone = place.as_ref().map(Place::take).transpose()?;
        return work_on(options, config, web, place.as_ref().map(Place::parallel), None).await;
    }
    if let StoreUrl::Sqlite(path) = &mut config.store {
        *path = std::path::absolute(&*path)?;
    }
    let place = Place::of(&config.store, &options.state)?;
    let (mut starter, parallel) = (Starter::leave(&place)?, place.parallel());
    supervisor::outlive(place)?;
    let ended = work_on(options, config, web, Some(parallel), Some(&mut starter)).await;
    if let Err(failure) = &ended {
        starter.tell(&failure.words());
    }
    ended
}

async fn work_on(
    options: &WorkerOptions,
    config: RuntimeConfig,
    web: Option<Opened>,
    parallel: Option<PathBuf>,
    starter: Option<&mut Starter>,
) -> Result<ExitCode, Failure> {
    options.logs.start()?;
    failure::log_panics();
    // Before the first claim: a signal that killed this process would leave its tasks to their leases.
    let mut signals =
        Signals::new(Place::of(&config.store, &options.state).ok(), options.supervised)?;
    // Without kept leases, a task survives only while a worker renews its lease.
    let lingers = options.finish_tasks && !keeps_leases(&config).unwrap_or(false);
    let (place, (parent, parent_gone)) =
        (Place::of(&config.store, &options.state), oneshot::channel());
    if lingers {
        after_parent(move || parent.send(()).unwrap_or_default())?;
    } else if options.child {
        end_with_parent()?;
    }
    let lock_dir = config.lock_dir.clone();
    let mut more = RuntimeOptions::default();
    more.receiver = options.outbox.receiver(&options.web)?;
    more.ignored_gpu_processes = options.ignored_gpu_processes()?;
    more.repositories = options.repositories()?;
    more.fair = options.fair;
    (more.cpus, more.mem) = (options.cpus, options.mem);
    more.keep_awake = options.keep_awake;
    let Some(runtime) = start(config, more, parallel, &mut signals).await else {
        info!("stopped before the store was open");
        return Ok(ExitCode::SUCCESS);
    };
    let (runtime, starter) = match (runtime, starter) {
        (Err(error), Some(starter)) if error.is_retryable() => {
            starter.tell(&error.to_string());
            return Ok(ExitCode::from(supervisor::UNAVAILABLE));
        }
        (runtime, starter) => (runtime?, starter),
    };
    limits::make_those_of_the_file(&runtime.queue()).await?;
    let lock_dir = lock_dir.as_ref().map(|dir| display(dir.display()));
    info!(worker = runtime.handle().worker_id(), lock_dir, "ready");
    if starter.is_some() || systemd::is_service() {
        // After a tick everybody sees this worker. One that failed is tried again.
        let _ = runtime.handle().tick().await;
        systemd::notify("READY=1");
    }
    let server = match web {
        Some(mut opened) => {
            opened.lingers = lingers;
            Some(opened.start(options.child).await?)
        }
        None => None,
    };
    if options.child && server.is_none() {
        out::print("{}\n")?;
    }
    match starter {
        Some(starter) => starter.tell(READY),
        None if std::io::stderr().is_terminal() => failure::say(&greeting(options)),
        None => {}
    }
    let handle = runtime.handle();
    let watched = systemd::watch(async || {
        handle.answers().await;
        if let Some(server) = &server {
            server.answers().await;
        }
    });
    let linger = async {
        if parent_gone.await.is_ok() {
            // Release the parent's stderr, or a pipe reading it would not see EOF until this worker exits.
            if let Some(log) = place.ok().and_then(|place| logging::write_to(&place.log).ok()) {
                let _ = rustix::stdio::dup2_stderr(log);
            }
            handle.shut_down(UNTIL_FINISHED);
            if let Some(server) = &server {
                server.close().await;
            }
        }
        std::future::pending().await
    };
    let done = tokio::select! {
        done = watch(options, &handle, signals) => done,
        done = linger => done,
        () = watched => Ok(()),
    };
    let reason = runtime.join(Duration::MAX).unwrap_or(ExitReason::SupervisorDied);
    info!(?reason, "the worker has stopped");
    if let Some(server) = server {
        server.stop().await;
    }
    match reason {
        ExitReason::Shutdown => done.map(|()| ExitCode::SUCCESS).map_err(Failure::from),
        _ => Ok(ExitCode::from(reason.code())),
    }
}

/// What people at a terminal want to know.
fn greeting(options: &WorkerOptions) -> String {
    let drain = text::length(options.drain.as_secs_f64());
    let tasks = match options.on_stop {
        OnStop::Requeue => {
            format!("running tasks have {drain} to finish, then are requeued")
        }
        OnStop::Detach => "its tasks keep running for the next worker".into(),
    };
    format!(
        "the worker is ready. Ctrl-C stops it: {tasks}; `leasehold start` runs one in the background"
    )
}

/// Waits until the worker has ended. Signals are obeyed to the last.
async fn watch(
    options: &WorkerOptions,
    handle: &Handle,
    mut signals: Signals,
) -> Result<(), Error> {
    let done = tokio::select! {
        done = work(options, handle) => {
            handle.shut_down(options.drain);
            done
        }
        is_left = signals.next() => {
            match options.on_stop {
                OnStop::Requeue if !is_left => {
                    if std::io::stderr().is_terminal() {
                        failure::say("stopping; press Ctrl-C again to stop the running tasks immediately");
                    }
                    handle.shut_down(options.drain);
                }
                _ => handle.detach(),
            }
            Ok(())
        }
        () = handle.ended() => return Ok(()),
    };
    let further_signals = async {
        while signals.next().await {
            handle.detach();
        }
        handle.shut_down_now();
    };
    tokio::select! {
        () = further_signals => {}
        () = systemd::extend_stop_timeout(async || handle.answers().await) => {}
        () = handle.ended() => {}
    }
    done
}

/// Returns when the worker should leave by itself. Without --once and --until-empty that never happens.
async fn work(options: &WorkerOptions, handle: &Handle) -> Result<(), Error> {
    if options.once {
        let ticked = handle.tick().await;
        // Tasks that have started may finish, even if the tick failed later.
        handle.idle().await?;
        flush_notifications(handle).await;
        return ticked.map(drop);
    }
    if !options.until_empty {
        std::future::pending::<()>().await;
    }
    let mut own_end = Box::pin(last_own_end(handle));
    while work_may_be_left(handle).await {
        if tokio::time::timeout(LOOK_EVERY, &mut own_end).await.is_ok() {
            own_end = Box::pin(last_own_end(handle));
        }
    }
    // Nobody has asked for such a pause, so the tasks that it leaves behind would be a surprise.
    match handle.queue().pauses().await {
        Ok(pauses) => {
            pauses.iter().filter_map(Pause::of_todo_in_words).for_each(|words| warn!("{words}"));
        }
        Err(error) => warn!(%error, "cannot read the pauses"),
    }
    flush_notifications(handle).await;
    Ok(())
}

/// Waits until a task of this worker has ended and no other runs. Most often the queue is empty then.
async fn last_own_end(handle: &Handle) {
    let _ = handle.endings().recv().await;
    if handle.idle().await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Sends the default receiver what is due. Like the check for remaining tasks, this waits for a store that does not answer.
async fn flush_notifications(handle: &Handle) {
    loop {
        match handle.flush_notifications().await {
            Ok(true) => return,
            Ok(false) => {
                return warn!(
                    "a notification for the default receiver is left for the next worker"
                );
            }
            Err(error) => {
                warn!(%error, "cannot notify the default receiver");
                if !error.is_retryable() {
                    return;
                }
            }
        }
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// Starts the worker. Returns `None` if it was told to stop while the store could not be opened yet: it has claimed
/// nothing, so this process may end.
///
/// The file `parallel` passes the setting of `leasehold parallel` from one background worker to the next.
async fn start(
    mut config: RuntimeConfig,
    options: RuntimeOptions,
    parallel: Option<PathBuf>,
    signals: &mut Signals,
) -> Option<Result<Runtime, Error>> {
    let mut starting = tokio::task::spawn_blocking(move || {
        let start = |config| Runtime::start_with_options(config, options);
        let Some(file) = parallel else { return start(config) };
        config.parallel = parallel::inherited(&file, &config)?;
        let (concurrency, parallel) = (config.concurrency, config.parallel);
        let runtime = start(config)?;
        let worker_id = runtime.handle().worker_id().to_owned();
        Predecessor { worker_id, concurrency, parallel }.save(&file);
        Ok(runtime)
    });
    let started = tokio::select! {
        started = &mut starting => started,
        is_left = signals.next() => {
            signals.pending = Some(is_left);
            tokio::time::timeout(UNTIL_STARTED, starting).await.ok()?
        }
    };
    Some(started.unwrap_or_else(|_panicked| failure::end()))
}

/// Whether work may be left. Assumes so while the store does not answer.
async fn work_may_be_left(handle: &Handle) -> bool {
    match handle.is_work_left().await {
        Ok(left) => left,
        Err(error) => {
            warn!(%error, "cannot check for remaining tasks");
            tokio::time::sleep(LOOK_AGAIN).await;
            true
        }
    }
}
