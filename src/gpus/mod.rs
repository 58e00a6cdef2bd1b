//! Assigns whole GPUs to tasks, and with the same reservations CPUs and memory.
//!
//! | file | purpose |
//! |---|---|
//! | `smi.rs` | runs `nvidia-smi` |
//! | `survey.rs` | keeps its answers, and decides when they are too old |
//! | `locks.rs` | the machine locks of a device, which the task's guardian holds |
//! | `health.rs` | records how attempts end, and sets aside a device that keeps failing them |
//! | `round.rs` | chooses devices, and reserves them and other resources for the oldest waiting task |
//!
//! Only the locks keep a device from being assigned twice. `nvidia-smi` runs on another thread, one query at a time, at the
//! start, while a task is waiting for a device, and after one has failed.

mod health;
mod locks;
mod round;
mod smi;
mod survey;

use std::collections::HashSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use health::{Ledger, Snapshot};
pub(crate) use round::{Assignment, Round};
use round::{Request, Verdict};
use survey::{Program, Survey};

use crate::clock::Clock;
use crate::domain::gpus::{
    self, Device, EXCLUSIVE, Gpu, GpuState, Gpus, IgnoredProcesses, MAX_GPUS, WorkerGpus,
};
use crate::domain::resources::Amounts;
use crate::off_thread::off_thread;
use crate::process::Probes;
use crate::process::bounded::Bounded;
use crate::process::machine_lock::{ByteLocks, LockDir};
use crate::process::program::candidates;
use crate::process::search_path;

/// How long the first heartbeat waits for the list of devices, so that `add` right after `start` knows them.
const START_PATIENCE: Duration = Duration::from_millis(300);
/// How often the locks are checked while tasks are waiting, and otherwise. No event announces a free lock.
const POLL_WAITING: Duration = Duration::from_millis(100);
const POLL_IDLE: Duration = Duration::from_secs(1);
/// Tickets expire, so waiting tasks need a new pass after this long.
const RENEW_TICKETS: Duration = Duration::from_secs(5);

/// The GPUs of one worker. A worker without any still has one, since `gpu-exclusive` takes turns with the devices of others.
#[derive(Debug)]
pub(crate) struct Pool {
    this: Weak<Pool>,
    dir: Option<LockDir>,
    store_id: String,
    probes: Arc<Probes>,
    /// The CPUs and the memory that tasks may reserve.
    amounts: Amounts,
    clock: Arc<dyn Clock>,
    runner: Bounded,
    ledger: Mutex<Ledger>,
    survey: Mutex<Survey>,
    waiting: Mutex<Waiting>,
    /// The last report, once there was one.
    reported: Mutex<Option<Option<WorkerGpus>>>,
    /// There is a new answer, or a waiting task.
    changed: Notify,
}

/// The tasks that the last pass has left waiting.
#[derive(Debug, Default)]
struct Waiting {
    waiters: Vec<(Request, Verdict)>,
    tickets: Option<ByteLocks>,
    /// When that pass ended. Absent if no task waits, or the next pass is already due.
    since: Option<Instant>,
}

/// What a worker's settings say about its GPUs, CPUs and memory.
#[derive(Debug)]
pub(crate) struct Settings {
    pub selection: Gpus,
    pub ignored: IgnoredProcesses,
    pub amounts: Amounts,
    /// Whether its start makes the probes of its devices due.
    pub probes_at_start: bool,
}

impl Pool {
    pub fn new(
        Settings { selection, ignored, amounts, probes_at_start }: Settings,
        dir: Option<LockDir>,
        store_id: String,
        probes: &Arc<Probes>,
        clock: &Arc<dyn Clock>,
    ) -> Arc<Pool> {
        Arc::new_cyclic(|this| Pool {
            this: this.clone(),
            amounts,
            dir,
            store_id,
            probes: Arc::clone(probes),
            clock: Arc::clone(clock),
            runner: Bounded::default(),
            ledger: Mutex::new(Ledger::new(probes_at_start)),
            survey: Mutex::new(Survey::new(selection, ignored)),
            waiting: Mutex::default(),
            reported: Mutex::default(),
            changed: Notify::new(),
        })
    }

    fn survey(&self) -> MutexGuard<'_, Survey> {
        self.survey.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins to detect the devices, unless that has happened.
    pub async fn start(&self) {
        {
            let mut survey = self.survey();
            if !survey.is_search_due() {
                return;
            }
            survey.running_since = Some(Instant::now());
        }
        let Some(pool) = self.this.upgrade() else { return };
        tokio::task::spawn_local(async move { pool.locate().await });
        let _ = timeout(START_PATIENCE, self.answered()).await;
    }

    /// Searches `PATH`, which may lead to a dead mount.
    async fn locate(&self) {
        let path = search_path::own();
        let places: Vec<PathBuf> = candidates(smi::PROGRAM.as_ref(), Some(&path)).collect();
        let mut found = Ok(None);
        for place in places {
            found = self.probes.touch(&place).await.map(|is_there| is_there.then_some(place));
            if !matches!(found, Ok(None)) {
                break;
            }
        }
        let mut survey = self.survey();
        match found {
            Ok(Some(program)) => {
                (survey.program, survey.running_since) = (Program::At(program), None);
                self.ask(&mut survey, false);
            }
            Ok(None) => survey.set_missing(),
            Err(error) => {
                let failure = format!("cannot search for {}: {error}", smi::PROGRAM);
                survey.set_answer(Err(failure), &HashSet::new());
            }
        }
        self.changed.notify_one();
    }

    /// Starts a query, unless one is running.
    fn ask(&self, survey: &mut Survey, is_demanded: bool) {
        let (Program::At(program), None, Some(pool)) =
            (survey.program.clone(), survey.running_since, self.this.upgrade())
        else {
            return;
        };
        // The answer before is outdated from now on.
        (survey.running_since, survey.is_demanded) = (Some(Instant::now()), false);
        let query = off_thread(move || pool.query(&program, is_demanded));
        let pool = self.this.clone();
        tokio::task::spawn_local(async move {
            if let (Err(error), Some(pool)) = (query.await, pool.upgrade()) {
                let failure = format!("cannot run {}: {error}", smi::PROGRAM);
                pool.survey().set_answer(Err(failure), &HashSet::new());
            }
        });
    }

    fn query(&self, program: &Path, is_demanded: bool) {
        let known = self.survey().listed.clone();
        let gpus = smi::list_gpus(&self.runner, program, &known);
        let listed = gpus.map(|gpus| self.survey().set_listed(gpus));
        self.changed.notify_one();
        let mut held = self.held_uuids();
        let answer = listed.and_then(|()| smi::list_processes(&self.runner, program));
        held.extend(self.held_uuids());
        let mut survey = self.survey();
        survey.set_answer(answer, &held);
        survey.is_demanded = is_demanded;
        self.changed.notify_one();
    }

    fn held_uuids(&self) -> HashSet<String> {
        let Some(Ok(seen)) = self.dir.as_ref().map(LockDir::byte_locks) else {
            return HashSet::new();
        };
        let devices = self.survey().devices.clone().into_iter();
        let held = devices.filter(|device| locks::is_held(&seen, device).unwrap_or(false));
        held.map(|device| device.uuid.unwrap_or(device.id)).collect()
    }

    /// Waits for the running query, as long as tasks would.
    async fn answered(&self) {
        while self.survey().is_awaited() {
            sleep(Duration::from_millis(2)).await;
        }
    }

    /// Waits for `nvidia-smi` if a task does. Returns whether another pass may start that task.
    pub async fn settle(&self) -> bool {
        while !self.waiting().waiters.is_empty() {
            self.answered().await;
            if self.has_verdict_changed() {
                return true;
            }
            if !self.survey().is_awaited() {
                break;
            }
        }
        false
    }

    /// Notes that a pass has read tasks with GPUs, even if they do not fit here. A failed `nvidia-smi` may work by now.
    pub fn note_demand(&self) {
        let mut survey = self.survey();
        if survey.is_retry_due() {
            self.ask(&mut survey, true);
        }
    }

    /// Notes that a pass has claimed its tasks with the current answer.
    pub fn note_answer_used(&self) {
        self.survey().is_unused = false;
    }

    pub fn device_count(&self) -> usize {
        self.survey().devices.len()
    }

    /// The most GPUs that a task may need here. During the detection any task may turn out to fit.
    pub fn capacity(&self) -> usize {
        let survey = self.survey();
        if survey.is_detecting() { MAX_GPUS as usize } else { survey.devices.len() }
    }

    /// The capabilities that the known devices give this worker.
    pub fn tokens(&self) -> impl Iterator<Item = String> {
        gpus::tokens_up_to(self.device_count())
    }

    /// Whether a task that is running on this machine holds devices.
    pub fn are_held_by(&self, task_id: &str) -> bool {
        let seen = self.dir.as_ref().filter(|_| self.capacity() > 0).map(LockDir::byte_locks);
        seen.is_some_and(|seen| {
            seen.and_then(|it| it.is_held(&locks::of_task(task_id))).is_ok_and(|is| is)
        })
    }

    /// The state of each device, for a heartbeat. Nothing for a worker that has no GPUs and expects none.
    pub fn report(&self) -> Option<WorkerGpus> {
        self.reported().insert(self.current()).clone()
    }

    fn reported(&self) -> MutexGuard<'_, Option<Option<WorkerGpus>>> {
        self.reported.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn current(&self) -> Option<WorkerGpus> {
        // Each tick comes here, so the file is left to `watch`.
        let health = Arc::clone(&self.ledger().latest);
        let survey = self.survey();
        let (is_detecting, trouble) = (survey.is_detecting(), survey.trouble());
        if survey.devices.is_empty() && !is_detecting && trouble.is_none() {
            return None;
        }
        Some(match self.states(&survey, &health) {
            Ok(devices) => WorkerGpus { devices, is_detecting, trouble },
            Err(error) => {
                let trouble = Some(format!("cannot use the locks of the GPUs: {error}"));
                WorkerGpus { devices: Vec::new(), is_detecting, trouble }
            }
        })
    }

    fn states(&self, survey: &Survey, health: &Snapshot) -> io::Result<Vec<Gpu>> {
        let Some(dir) = self.dir.as_ref().filter(|_| !survey.devices.is_empty()) else {
            return Ok(Vec::new());
        };
        let (seen, is_exclusive) = (dir.byte_locks()?, dir.share(EXCLUSIVE)?.is_none());
        let is_reserved = |line: &str| seen.has_earlier_ticket(line, f64::INFINITY);
        let state = |device: &Device| {
            let users = survey.users_of(device).filter(|it| it.are_outside() && !it.are_gone());
            let (state, users) = if locks::is_held(&seen, device)? {
                let is_ours = seen.is_held(&locks::of_store(device, &self.store_id))?;
                (if is_ours { GpuState::Task } else { GpuState::OtherStore }, None)
            } else if is_exclusive {
                (GpuState::Exclusive, None)
            } else if users.is_some() {
                (GpuState::Outside, users)
            } else if is_reserved(&locks::by_id(device))? || is_reserved(locks::EXCLUSIVE_LINE)? {
                (GpuState::Reserved, None)
            } else {
                (GpuState::Free, None)
            };
            let set_aside = health.report(device, survey);
            let Device { id, uuid } = device.clone();
            let (pids, processes) =
                users.map(|it| (it.pids(), it.processes.clone())).unwrap_or_default();
            Ok(Gpu { id, uuid, state, pids, processes, set_aside, task_id: None, task_name: None })
        };
        survey.devices.iter().map(state).collect()
    }

    /// Whether a waiting task would fare differently now.
    fn has_verdict_changed(&self) -> bool {
        let (Some(dir), waiting) = (&self.dir, self.waiting()) else { return false };
        let health = self.health();
        waiting.waiters.iter().any(|(request, verdict)| {
            self.judge(dir, waiting.tickets.as_ref(), request, &health)
                .is_ok_and(|now| now != *verdict)
        })
    }

    /// Whether the waiting tasks need another pass. True only once for each pass.
    fn is_pass_due(&self) -> bool {
        let Some(since) = self.waiting().since else { return false };
        let is_due = since.elapsed() >= RENEW_TICKETS || self.has_verdict_changed();
        if is_due {
            self.waiting().since = None;
        }
        is_due
    }

    /// Calls `wake` whenever a waiting task may start, or the last report is outdated. Never returns.
    pub async fn watch(&self, wake: impl Fn()) {
        loop {
            self.health();
            let current = self.current();
            let is_outdated = self.reported().as_ref().is_some_and(|last| *last != current);
            if self.is_pass_due() || is_outdated {
                wake();
            }
            let is_waiting = self.waiting().since.is_some();
            if is_waiting || current.is_some() {
                let delay = if is_waiting { POLL_WAITING } else { POLL_IDLE };
                let _ = timeout(delay, self.changed.notified()).await;
            } else {
                self.changed.notified().await;
            }
        }
    }

    /// Whether a waiting task keeps later ones from starting.
    pub fn has_waiters(&self) -> bool {
        !self.waiting().waiters.is_empty()
    }

    /// Withdraws all reservations.
    pub fn withdraw(&self) {
        *self.waiting() = Waiting::default();
    }

    /// Withdraws all reservations and kills a running `nvidia-smi`.
    pub fn close(&self) {
        self.withdraw();
        self.runner.close();
    }
}
