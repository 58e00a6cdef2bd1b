//! Runs tasks under guardians.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tracing::{debug, error, warn};

use super::prepare::{Commands, prepare};
use super::{LaunchFailure, Launched, Launcher, Orders, TaskEnd, TaskStart};
use crate::domain::ending::{EndedBy, Usage};
use crate::domain::kill_deadline::LeaseTimes;
use crate::domain::run::Attempt;
use crate::guardian::protocol::extension;
use crate::guardian::{
    AttemptDir, Begun, ConnectError, ExitRecord, ForkServer, GapWatch, Guardian, GuardianEnd,
    GuardianSpec, Spares, StartError, TASK_DIR, TaskDir, kill_leftovers,
};
use crate::launch::failure;
use crate::off_thread::off_thread;
use crate::process::slot::check_room;
use crate::process::{BootTime, GuardianProgram};
use crate::runner::script::needs_runner;

/// The pause before another attempt to connect to a guardian or to kill its task.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Runs each task under a guardian. The guardian outlives this process and ends the task at the kill deadline.
#[derive(Debug)]
pub(crate) struct GuardianLauncher {
    commands: Arc<Commands>,
    server: Arc<Server>,
    /// The slot of this worker, then the slots of dead workers.
    slots: Vec<PathBuf>,
    spares: Arc<Spares>,
    log_cap: u64,
    cgroups: Cgroups,
    times: LeaseTimes,
}

/// The parents of the tasks' cgroups. They are the same if cgroup v2 has the memory controller.
#[derive(Debug, Clone)]
pub(crate) struct Cgroups {
    /// For killing a task as a whole.
    pub tasks: Option<PathBuf>,
    /// For limiting its memory.
    pub memory: Option<PathBuf>,
}

impl GuardianLauncher {
    pub fn new(
        commands: Commands,
        program: GuardianProgram,
        (slots, spares): (Vec<PathBuf>, Arc<Spares>),
        log_cap: u64,
        cgroups: Cgroups,
        times: LeaseTimes,
    ) -> GuardianLauncher {
        let server = Arc::new(Server { program, running: Mutex::default() });
        let early = Arc::clone(&server);
        // Start the fork server now, so that the first task does not wait for it. If this fails, the first task tries
        // again and reports the error.
        drop(off_thread(move || early.get()));
        GuardianLauncher {
            commands: Arc::new(commands),
            server,
            slots,
            spares,
            log_cap,
            cgroups,
            times,
        }
    }
}

/// The fork server. It is started again if it dies.
#[derive(Debug)]
struct Server {
    program: GuardianProgram,
    running: Mutex<Option<Arc<ForkServer>>>,
}

impl Server {
    /// Returns the running fork server, or starts one. This may block for some milliseconds.
    fn get(&self) -> Result<Arc<ForkServer>, StartError> {
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        match running.as_ref().filter(|server| !server.is_gone()) {
            Some(server) => Ok(Arc::clone(server)),
            None => Ok(Arc::clone(running.insert(Arc::new(ForkServer::start(&self.program)?)))),
        }
    }

    /// Makes the next task start a new fork server.
    fn replace(&self) {
        *self.running.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

impl Launcher for GuardianLauncher {
    fn launch(&self, start: TaskStart, mut orders: Orders) -> Launched {
        let (commands, server) = (Arc::clone(&self.commands), Arc::clone(&self.server));
        let slot = self.slots.first().cloned().unwrap_or_default();
        let (log_cap, cgroups, spares) =
            (self.log_cap, self.cgroups.clone(), Arc::clone(&self.spares));
        let lease_grace = Duration::from_secs_f64(self.times.grace);
        Box::pin(async move {
            if start.locks.len() > GuardianSpec::MOST_LOCKS {
                return Err(too_many(start.locks.len()));
            }
            let agent = commands
                .settings
                .adapters
                .agent_of(&start.task.action_kind, &start.task.action_args);
            let (start, command, notes) = prepare(start, commands, &orders).await?;
            let TaskStart { task, settings, grace, locks, .. } = start;
            let mut command = command;
            let task_dir = TaskDir::of(&slot, &task.id);
            let resumed =
                settings.options.resumes.as_ref().and_then(|it| TaskDir::of(&slot, &it.task_id));
            if let Some(dir) = resumed.as_ref().or(task_dir.as_ref()) {
                command.env.push((TASK_DIR.into(), dir.path().into()));
            }
            let kill_deadline = orders.kill_deadline.now();
            let mut spec = GuardianSpec {
                command,
                kill_deadline,
                grace,
                lease_grace,
                ..GuardianSpec::default()
            };
            spec.timeout = settings.attempt_limit().map(Duration::from_secs_f64);
            spec.cgroup = cgroups.tasks;
            let memory = cgroups.memory.zip(settings.options.mem);
            spec.forwards_term = needs_runner(&task.action_kind, &settings);
            spec.limits = settings.limits.unwrap_or_default();
            spec.locks = locks;
            let forks = Arc::clone(&server);
            let begin = move || {
                let server = forks.get().map_err(|error| start_failure(&error))?;
                let make = |dir: &TaskDir| {
                    resumed.as_ref().map_or_else(|| dir.make(), |it| dir.link_to(it))
                };
                task_dir.iter().try_for_each(make).map_err(|error| no_directory(&error))?;
                // A guardian is idle only after a short task, so this one is probably short too.
                let (idle, number) = (server.idle.take(), task.lease_attempts.into());
                let spare = idle.as_ref().and_then(|_| spares.take_for(&task.id));
                let dir = AttemptDir::create_with(
                    &slot,
                    &task.id,
                    number,
                    log_cap,
                    idle.is_some(),
                    spare,
                )
                .map_err(|error| no_directory(&error))?;
                if let Some(Err(error)) = agent.map(|agent| dir.set_agent(agent)) {
                    discard(dir);
                    return Err(no_directory(&error));
                }
                dir.note_environment(&notes);
                if spec.forwards_term && settings.timeout.is_some() {
                    spec.command
                        .env
                        .push((extension::VARIABLE.into(), dir.extension_file().into()));
                }
                let begin = |server: &ForkServer, idle| {
                    let inherited = spec.command.inherit.variables().collect();
                    Begun::with(server, &dir, &spec, inherited, memory.clone(), true, idle)
                };
                let begun = match begin(&server, idle) {
                    // It was killed since the last start, which must not cost this task an attempt.
                    Err(_) if server.is_gone() => forks.get().and_then(|new| begin(&new, None)),
                    begun => begun,
                };
                // The guardian holds the locks now. A copy here would still hold them after the task if this worker is
                // frozen.
                spec.locks.clear();
                Ok::<_, LaunchFailure>((dir, spec, begun))
            };
            let begun = off_thread(begin).await;
            let (dir, spec, begun) =
                begun.map_err(|error| no_resources("cannot start a guardian", &error)).flatten()?;
            let started = match begun {
                Ok(begun) => begun.tell(&dir, &spec).await,
                Err(error) => Err(error),
            };
            let failure = match started {
                Ok(guardian) => {
                    orders.task_started();
                    return attend(guardian, orders).await;
                }
                // The guardian may have been killed after the task started, but before it reported the start.
                Err(error @ StartError::Died { .. }) => {
                    // The fork server may be frozen.
                    server.replace();
                    match clean_up(&dir, &mut orders).await {
                        None => start_failure(&error),
                        Some(result) => return result,
                    }
                }
                Err(error) => start_failure(&error),
            };
            let _ = off_thread(move || discard(dir)).await;
            Err(failure)
        })
    }

    fn probe(&self) -> Result<(), String> {
        let slot = self.slots.first().ok_or("it has no state directory")?;
        check_room(slot).map_err(|error| format!("cannot write to {}: {error}", slot.display()))
    }

    fn outcome_waits(&self, attempt: &Attempt) {
        for slot in &self.slots {
            let synced = AttemptDir::sync_record(slot, &attempt.task_id, attempt.attempt.into());
            if let Err(error) = synced {
                warn!(task_id = %attempt.task_id, %error, "cannot sync the exit record to disk");
            }
        }
    }

    fn outcome_stored(&self, attempt: &Attempt) {
        self.slots.iter().any(|slot| keep(slot, attempt));
    }
}

/// What a failed start means for the task.
fn start_failure(error: &StartError) -> LaunchFailure {
    match error {
        StartError::Task(task) if !task.is_resource_exhausted() => LaunchFailure::of_spawn(task),
        StartError::DeadlinePassed => LaunchFailure::Stopped(EndedBy::LostLease),
        // Only this task cannot start here.
        StartError::Locked | StartError::Sealed => LaunchFailure::NotHere(error.to_string()),
        StartError::Task(_) => no_resources("cannot start a guardian", error),
        _ => LaunchFailure::NoResources(with_cause(error)),
    }
}

fn no_directory(error: &std::io::Error) -> LaunchFailure {
    match error.kind() {
        // This happens after the store was restored from a backup.
        ErrorKind::WouldBlock => {
            LaunchFailure::NotHere("an earlier start of this attempt is still running here".into())
        }
        _ => no_resources("cannot create the directory of the attempt", error),
    }
}

fn too_many(locks: usize) -> LaunchFailure {
    let most = GuardianSpec::MOST_LOCKS;
    let why = format!("it needs {locks} machine locks, and a guardian holds at most {most}");
    failure("TooManyLocks", &why).into()
}

fn no_resources(doing: &str, error: &dyn std::error::Error) -> LaunchFailure {
    LaunchFailure::NoResources(format!("{doing}: {}", with_cause(error)))
}

fn with_cause(error: &dyn std::error::Error) -> String {
    let cause = error.source().map(|cause| format!(": {cause}")).unwrap_or_default();
    format!("{error}{cause}")
}

/// Passes orders to a guardian until the task has ended.
pub(crate) async fn attend(
    mut guardian: Guardian,
    mut orders: Orders,
) -> Result<TaskEnd, LaunchFailure> {
    let dir = guardian.dir.clone();
    loop {
        debug!(
            guardian = guardian.state.guardian_pid,
            task = guardian.state.task_pid,
            "connected to a guardian"
        );
        match listen(&mut guardian, &mut orders).await {
            GuardianEnd::Ended(record) => {
                guardian.release();
                return Ok(task_end(&record));
            }
            GuardianEnd::Displaced => match reconnect(&dir, &orders).await {
                Ok(connected) => guardian = connected,
                Err(ConnectError::Ended(record)) => return Ok(task_end(&record)),
                Err(error) => {
                    warn!(%error, "cannot reconnect to the guardian: killing its task");
                    break;
                }
            },
            GuardianEnd::Lost => {
                warn!("the guardian was killed: killing its task");
                break;
            }
        }
    }
    clean_up(&dir, &mut orders).await.unwrap_or(Err(LaunchFailure::GuardianLost))
}

async fn listen(guardian: &mut Guardian, orders: &mut Orders) -> GuardianEnd {
    let control = guardian.control.clone();
    let mut gaps = GapWatch::new(guardian.dir.clone());
    loop {
        tokio::select! {
            biased;
            end = guardian.exited() => break end,
            order = orders.stop.asked() => pass_on(control.stop(order.grace, order.ended_by)),
            moved = orders.kill_deadline.moved() => pass_on(control.extend(moved)),
        }
        gaps.warn_of_new();
    }
}

/// Connects again after the guardian accepted another connection.
///
/// This worker holds the slot, so the other connection was not a worker. The task still belongs to this worker, and
/// giving it up would start it a second time.
async fn reconnect(dir: &AttemptDir, orders: &Orders) -> Result<Guardian, ConnectError> {
    loop {
        tokio::time::sleep(RETRY_PAUSE).await;
        match Guardian::connect(dir).await {
            Err(ConnectError::NoAnswer(error))
                if error.kind() == ErrorKind::TimedOut
                    && BootTime::now() < orders.kill_deadline.now() => {}
            Ok(guardian) => {
                warn!("another connection took over the guardian; resending the latest commands");
                pass_on(guardian.extend(orders.kill_deadline.now()));
                if let Some(order) = orders.stop.given() {
                    pass_on(guardian.stop(order.grace, order.ended_by));
                }
                return Ok(guardian);
            }
            failed => return failed,
        }
    }
}

/// Kills the processes that a killed guardian left. No other worker can have the task before the kill deadline, so
/// there is time to retry. Returns the result of the task, or `None` if it had not started.
async fn clean_up(dir: &AttemptDir, orders: &mut Orders) -> Option<Result<TaskEnd, LaunchFailure>> {
    let mut give_up_at = orders.kill_deadline.now();
    loop {
        let left = kill_leftovers(dir).await;
        if let Ok(Some(record)) = dir.exit_record() {
            return Some(Ok(task_end(&record)));
        }
        let error = match left {
            Ok(left) if !left.unkillable.is_empty() => {
                return Some(Err(LaunchFailure::Unkillable(left.unkillable)));
            }
            Ok(_) if dir.was_stopping() => return Some(Err(LaunchFailure::Stopped(EndedBy::Stop))),
            Ok(left) if left.begun => return Some(Err(LaunchFailure::GuardianLost)),
            Ok(_) => return None,
            Err(error) => error,
        };
        if BootTime::now() >= give_up_at {
            error!(%error, "cannot kill the leftover processes of a task: they may still be running");
            return Some(Err(LaunchFailure::GuardianLost));
        }
        warn!(%error, "cannot kill the leftover processes of a task yet");
        tokio::select! {
            () = tokio::time::sleep(RETRY_PAUSE) => {}
            order = orders.stop.asked() => {
                give_up_at = give_up_at.min(BootTime::now().saturating_add(order.grace));
            }
        }
    }
}

fn pass_on(sent: std::io::Result<()>) {
    // `Guardian::exited` reports a guardian that is gone.
    if let Err(error) = sent {
        debug!(%error, "cannot send a command to the guardian");
    }
}

/// Converts the exit record of a guardian.
pub(crate) fn task_end(record: &ExitRecord) -> TaskEnd {
    if let bytes @ 1.. = record.stdout.lost.saturating_add(record.stderr.lost) {
        warn!(bytes, "output of the task was lost: the disk was full or could not be written");
    }
    let ending = record.ending();
    let usage = Usage {
        core_dumped: Some(ending.core_dumped()),
        user_seconds: Some(record.user_seconds),
        system_seconds: Some(record.system_seconds),
        max_rss_kib: i64::try_from(record.max_rss_kib).ok(),
        leftovers: i32::try_from(record.leftovers_killed).ok(),
        cost: None,
    };
    TaskEnd {
        execution: ending.into(),
        ended_by: record.ended_by,
        usage,
        unkillable: record.unkillable.clone(),
    }
}

/// Moves the directory of an ended attempt to the kept logs. Returns whether it was in this slot.
pub(crate) fn keep(slot: &Path, attempt: &Attempt) -> bool {
    AttemptDir::keep(slot, &attempt.task_id, attempt.attempt.into()).unwrap_or_else(|error| {
        warn!(%error, "cannot keep the logs of an ended task");
        false
    })
}

/// Removes a directory in which nothing was started.
fn discard(dir: AttemptDir) {
    if let Err(error) = dir.remove() {
        debug!(%error, "cannot remove the directory of a task that did not start");
    }
}
