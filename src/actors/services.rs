//! What every actor is given: settings, clocks, the store, the launcher.

mod apart;
pub(crate) mod li;
pub(crate) mod paths;
pub(super) mod patience;

use std::fmt;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::sync::Notify;
use tracing::Span;
use tracing::span::EnteredSpan;

use crate::client::{Queue, Shared};
use crate::clock::Clock;
use crate::config::RuntimeConfig;
use crate::domain::claim_plan::Offer;
use crate::domain::clocks::{Look, Owner};
use crate::domain::gpus;
use crate::domain::kill_deadline::LeaseTimes;
use crate::domain::obstacles::Obstacles;
use crate::domain::remote::Repositories;
use crate::domain::run::Attempt;
use crate::execution::Launcher;
use crate::gpus::Pool;
use crate::guardian::{AttemptDir, Retention, Spares};
use crate::ids::IdSource;
use crate::notify::Sender;
use crate::process::Probes;
use crate::process::machine_lock::{LockDir, LockState};
use crate::process::presence::Presence;
use crate::process::slot::Slot;
use crate::store::{Moment, Query, Reader, StoreError, StoreUrl, Writer, ops};
use crate::worktree::Trees;
use li::Li;
use paths::Paths;

/// Called with an actor's name when it starts to handle a message. Tests make an actor panic here.
pub type ActorTestHook = Arc<dyn Fn(&'static str) + Send + Sync>;

/// Wakes the actors that do the work, from any thread. What becomes due while they work is remembered.
#[derive(Debug, Default)]
pub(crate) struct Due {
    pub tick: Notify,
    /// Whether the next tick must look at the store. Otherwise it only fills free slots with the tasks that it knows.
    pub must_look: AtomicBool,
    /// Whether something else than the timer has asked for the next tick.
    pub is_woken: AtomicBool,
    pub has_tick_failed: AtomicBool,
    pub notifications: Notify,
    /// Whether there may be new notifications that nobody has looked for yet.
    pub may_have_to_notify: AtomicBool,
    /// The default receiver may have to be notified.
    pub news: Notify,
    pub renewal: Notify,
    pub lease_check: Notify,
    /// A tick has ended, so there may be work to stay awake for.
    pub ticked: Notify,
}

impl Due {
    /// There is room for another task.
    pub fn fill(&self) {
        self.is_woken.store(true, Ordering::Relaxed);
        self.tick.notify_one();
        self.news.notify_one();
    }

    /// There may be room, or work.
    pub fn wake(&self) {
        self.must_look.store(true, Ordering::Relaxed);
        self.fill();
        self.notify();
    }

    /// There may be notifications to send.
    pub fn notify(&self) {
        self.may_have_to_notify.store(true, Ordering::Relaxed);
        self.notifications.notify_one();
    }

    /// Another program may have changed the store.
    pub fn store_changed(&self) {
        self.lease_check.notify_one();
        self.wake();
    }
}

/// What every actor is given.
pub(crate) struct Services {
    pub due: Arc<Due>,
    pub config: RuntimeConfig,
    pub clock: Arc<dyn Clock>,
    pub ids: Arc<dyn IdSource>,
    pub writer: Writer,
    /// It leaves out large values: see [`Services::download`].
    pub reader: Reader,
    pub launcher: Arc<dyn Launcher>,
    /// The name under which this start of the worker owns its leases.
    pub worker_id: String,
    pub sender: Sender,
    /// What this worker can run while `li` is installed.
    pub offer: Offer,
    pub li: Li,
    /// Absent if the allow-list has no paths.
    pub paths: Option<Paths>,
    pub gpus: Arc<Pool>,
    pub times: LeaseTimes,
    /// The machine locks, if this worker takes any.
    pub locks: Option<LockDir>,
    /// The machine that the locks belong to: see [`LockDir::machine`].
    pub machine: Option<String>,
    /// The locks that show that this worker is alive: in the lock directory, and on the store.
    pub _alive: [Option<OwnedFd>; 2],
    pub presence: Presence,
    /// Whether other users or hosts may use the store. They cannot read this worker's state directory.
    pub is_store_shared: bool,
    /// Whether this worker claims with [kept leases](crate::domain::kept_lease).
    pub keeps_leases: bool,
    pub keep_awake: bool,
    pub test_hook: Option<ActorTestHook>,
    /// Those of this worker's slot. Absent without guardians.
    pub spares: Option<Arc<Spares>>,
    /// Where the directories of attempts are: this worker's slot, then those that dead workers left. Empty without guardians.
    pub slots: Vec<Slot>,
    /// The slots of workers that died after this one had started.
    pub late_slots: Mutex<Vec<Slot>>,
    /// The git worktrees of tasks. Absent without guardians.
    pub trees: Option<Trees>,
    /// The repositories that this worker may clone.
    pub repositories: Repositories,
    /// Why it leaves some tasks to other hosts.
    pub obstacles: Mutex<Obstacles>,
    pub probes: Arc<Probes>,
    /// How long ended attempts are kept.
    pub retention: Retention,
}

/// Whether the attempt has a directory in this slot. An unreadable one counts.
pub(super) fn has_attempt(slot: &Path, attempt: &Attempt) -> bool {
    !matches!(AttemptDir::find(slot, &attempt.task_id, attempt.attempt.into()), Ok(None))
}

impl Services {
    /// The queue that this worker serves. Its writes wake the worker.
    pub fn queue(&self) -> Queue {
        let due = Arc::clone(&self.due);
        let shared = Shared {
            config: self.config.queue.clone(),
            url: self.config.store.clone(),
            is_complete: true,
            clock: Arc::clone(&self.clock),
            ids: Arc::clone(&self.ids),
            locks: self.locks.clone(),
            wake: Some(Box::new(move || due.store_changed())),
            listener: Default::default(),
            second_writer: Default::default(),
            differences: Default::default(),
        };
        Queue::of_worker(shared, self.writer.clone(), self.reader.abridged(false))
    }

    /// What this worker can run now.
    pub fn current_offer(&self) -> Offer {
        let mut offer = self.offer.clone();
        offer.capabilities.extend(gpus::tokens_up_to(self.gpus.capacity()));
        if let Some(paths) = &self.paths {
            offer.commands = Some(paths.offered());
        }
        match self.li.is_missing() {
            true => Offer { kinds: offer.kinds.without_li(), ..offer },
            false => offer,
        }
    }

    /// The current time, to compare with the times of files.
    pub fn time(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_secs_f64(self.clock.now().max(0.0))
    }

    pub fn late_slots(&self) -> MutexGuard<'_, Vec<Slot>> {
        self.late_slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn obstacles(&self) -> MutexGuard<'_, Obstacles> {
        self.obstacles.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The directories of all slots that this worker holds.
    pub fn slot_paths(&self) -> Vec<PathBuf> {
        self.slots.iter().chain(&*self.late_slots()).map(|slot| slot.path().to_owned()).collect()
    }

    /// Finds the directory of a running attempt in this worker's slots.
    pub fn find(&self, attempt: &Attempt) -> Option<AttemptDir> {
        let find = |slot: &PathBuf| {
            AttemptDir::find(slot, &attempt.task_id, attempt.attempt.into()).ok()?
        };
        self.slot_paths().iter().find_map(find)
    }

    /// Whether the attempt has a directory in this worker's slots. An unreadable one counts.
    pub fn have(&self, attempt: &Attempt) -> bool {
        self.slot_paths().iter().any(|slot| has_attempt(slot, attempt))
    }

    /// Whether the attempt has a directory in any slot of this store on this host.
    pub fn is_on_this_host(&self, attempt: &Attempt) -> bool {
        let slots = self.slots.first().map_or_else(|| Ok(Vec::new()), Slot::siblings);
        slots.map_or(true, |slots| slots.iter().any(|slot| has_attempt(slot, attempt)))
    }

    /// Whether a process of the task may be alive on this machine. Without machine locks nobody knows.
    pub fn may_be_alive_here(&self, task_id: &str) -> bool {
        self.locks.as_ref().is_some_and(|locks| locks.look_at_id(task_id) != LockState::Free)
    }

    /// What is known here of the worker `name`, which said that it runs on `machine`.
    pub fn owner(&self, name: &str, machine: Option<&str>) -> Owner {
        // Not `self.machine`: if the lock file was deleted since, a free lock proves nothing.
        let here = || self.locks.as_ref().and_then(|locks| locks.machine().ok());
        match self.locks.as_ref().map(|locks| locks.look_at_id(name)) {
            Some(LockState::Held(_)) => Owner::Alive,
            Some(LockState::Free) if machine.is_some() && machine == here().as_deref() => {
                Owner::Dead
            }
            _ => Owner::Unknown,
        }
    }

    /// Enters an actor's span, so that its log lines and panics name it. Calls the test hook.
    pub fn enter(&self, actor: &'static str, span: &Span) -> EnteredSpan {
        let entered = span.clone().entered();
        if let Some(hook) = &self.test_hook {
            hook(actor);
        }
        entered
    }

    /// Whether workers on other hosts may share the store. Leases then go by the server's clock, not by this host's.
    pub fn shares_a_server(&self) -> bool {
        matches!(self.config.store, StoreUrl::Postgres(_))
    }

    /// Now, by the clock of leases.
    pub fn lease_now(&self) -> Moment {
        self.in_seconds(0.0)
    }

    /// The expiry of a lease that is taken or renewed now.
    pub fn lease_end(&self) -> Moment {
        self.in_seconds(self.times.ttl)
    }

    fn in_seconds(&self, seconds: f64) -> Moment {
        match self.shares_a_server() {
            true => Moment::FromNow(seconds),
            false => Moment::At(self.clock.now() + seconds),
        }
    }

    /// Runs a query that also reads the clock of the store. Returns the clock of leases with it.
    pub async fn read_with_clock<Q>(
        &self,
        query: Q,
        clock: impl Fn(&Q::Output) -> f64,
        own: impl Fn(&dyn Clock) -> f64,
    ) -> Result<(Q::Output, Look), StoreError>
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        let before = own(&*self.clock);
        let output = self.reader.read(query).await?;
        let wall = if self.shares_a_server() { clock(&output) } else { self.clock.now() };
        Ok((output, Look { wall, before, after: own(&*self.clock) }))
    }

    /// Reads the clock of leases, between two readings of one of this host's own clocks.
    pub async fn look_at_clock(&self, own: impl Fn(&dyn Clock) -> f64) -> Result<Look, StoreError> {
        let before = own(&*self.clock);
        let wall = match self.shares_a_server() {
            true => self.reader.read(ops::read_clock()).await?,
            false => self.clock.now(),
        };
        Ok(Look { wall, before, after: own(&*self.clock) })
    }
}

/// The span of a task. Everything about the task is logged in it.
pub(crate) fn task_span(actor: &'static str, attempt: &Attempt, kind: &str) -> Span {
    let Attempt { task_id, attempt } = attempt;
    tracing::info_span!("task", %task_id, attempt, %kind, actor)
}

impl fmt::Debug for Services {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Services").field("worker_id", &self.worker_id).finish_non_exhaustive()
    }
}
