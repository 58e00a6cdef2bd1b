//! Starts and stops a worker inside a host program.
//!
//! The actor system has a thread of its own, so the host may use any async runtime or none. With `panic = "abort"` no
//! actor can be restarted.

mod closing;
mod handle;
mod lease_loss;
mod supervision;

use std::cell::OnceCell;
use std::collections::HashSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::rc::Rc;
use std::sync::{Arc, Condvar, Mutex, PoisonError, mpsc};
use std::thread;
use std::time::Duration;

use actix::{Actor, AsyncContext, System};
use tokio::sync::broadcast;
use tracing::warn;

pub use handle::Handle;
pub use lease_loss::keeps_leases;
use supervision::supervise;

pub use crate::actors::services::ActorTestHook;
use crate::actors::services::Services;
use crate::actors::services::li::Li;
use crate::actors::services::paths::Paths;
use crate::actors::state::State;
pub use crate::actors::state::exit::ExitReason;
pub use crate::actors::state::{TaskEnded, Ticked};
use crate::actors::supervisor::SupervisorActor;
use crate::client::Queue;
use crate::clock::{Clock, SystemClock};
use crate::config::{RuntimeConfig, host_name};
use crate::domain::capability::{
    AGENTS, BATCHES, BILLED, CHECK_ONLY, EXTENDS, FAIR, FORMATS, OURS, PATHS, PERMITTED, QUOTAS,
    REJECTED, SNAPSHOTS, WORKTREES, host_of_worker, host_token, studio_token,
};
use crate::domain::claim_plan::Offer;
use crate::domain::gpus::IgnoredProcesses;
use crate::domain::host_name::HostName;
use crate::domain::kill_deadline::LeaseTimes;
use crate::domain::kinds::Kinds;
use crate::domain::notification::DefaultReceiver;
use crate::domain::options;
use crate::domain::remote::Repositories;
use crate::domain::resources::ENFORCES_MEMORY;
use crate::error::{Error, InvalidArgument};
pub use crate::execution::{
    KillDeadline, LaunchFailure, Launched, Launcher, Orders, Stop, StopOrder, TaskEnd, TaskStart,
};
use crate::gpus::{self, Pool};
use crate::ids::{IdSource, RandomIds};
use crate::notify::Sender;
use crate::process::Probes;
use crate::process::capacity;
use crate::process::machine_lock::LockDir;
use crate::process::presence::Presence;
use crate::store::ops::{BeginAnnouncing, store_id};
use crate::store::{Mode, Reader, Store, StoreUrl, TestHook, Writer};

/// Endings that a slow listener may fall behind.
const ENDINGS_KEPT: usize = 1024;

/// What a runtime is given from outside; tests put their own in.
#[derive(Default)]
pub struct Outside {
    /// The clock; the machine's unless given.
    pub clock: Option<Arc<dyn Clock>>,
    /// The source of ids; random unless given.
    pub ids: Option<Arc<dyn IdSource>>,
    /// What runs the tasks; child processes unless given.
    pub launcher: Option<Arc<dyn Launcher>>,
    /// Called before each write.
    pub test_hook: Option<TestHook>,
    /// Called when an actor begins to handle a message.
    pub actor_test_hook: Option<ActorTestHook>,
}

/// The settings of a worker that [`RuntimeConfig`] does not have.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct RuntimeOptions {
    /// Who is notified of what happens in the whole queue, as with [`Runtime::start_notifying`].
    pub receiver: Option<DefaultReceiver>,
    /// The processes outside the queue that do not keep tasks from their GPU.
    pub ignored_gpu_processes: IgnoredProcesses,
    /// The git repositories that the worker may clone, for tasks whose checkout it lacks.
    pub repositories: Repositories,
    /// Whether a free slot goes to the submitter with the fewest running tasks, instead of to the oldest task.
    pub fair: bool,
    /// Whether the worker holds a sleep inhibitor while tasks are running, or due within 12 hours.
    pub keep_awake: bool,
    /// How many CPUs the tasks of this machine may reserve. The default is what the affinity and the cgroups of this process allow.
    pub cpus: Option<u32>,
    /// How much memory they may reserve, in bytes. The default is that of the machine, or the limit of this process's cgroup.
    pub mem: Option<u64>,
    /// Whether it claims nothing but merges, which run no agent.
    pub(crate) only_merges: bool,
}

/// The options of a worker that claims nothing but merges.
pub fn only_merges() -> RuntimeOptions {
    RuntimeOptions { only_merges: true, ..RuntimeOptions::default() }
}

/// How long a drop of [`Runtime`] waits. The actors give up earlier, unless they hang.
const DROP_TIMEOUT: Duration = Duration::from_secs(20);

/// A running worker. It stops when this is dropped, as after [`Handle::detach`].
#[derive(Debug)]
pub struct Runtime {
    handle: Handle,
    end: Arc<End>,
}

/// Why the worker has ended, once it has.
#[derive(Debug, Default)]
struct End {
    reason: Mutex<Option<ExitReason>>,
    told: Condvar,
}

impl Runtime {
    /// Opens the store and starts the actor system on a thread of its own.
    ///
    /// # Errors
    /// [`Error::Argument`] for settings that cannot work, [`Error::Store`] when the store cannot be used.
    ///
    /// ```
    /// use std::time::Duration;
    /// use leasehold::types::StoreUrl;
    /// use leasehold::{Runtime, RuntimeConfig};
    ///
    /// let dir = tempfile::tempdir().unwrap();
    /// let url = StoreUrl::Sqlite(dir.path().join("queue.db"));
    /// let runtime = Runtime::start(RuntimeConfig::new(url)).unwrap();
    /// runtime.handle().shut_down(Duration::ZERO);
    /// let reason = runtime.join(Duration::from_secs(60)).expect("it has ended");
    /// assert_eq!(reason.code(), 0);
    /// ```
    pub fn start(config: RuntimeConfig) -> Result<Runtime, Error> {
        Runtime::start_with(config, Outside::default())
    }

    /// As [`Runtime::start`]. The worker also notifies `receiver` of what happens in the whole queue, whichever worker runs the
    /// tasks. Each event is stored once, however many workers have a receiver.
    ///
    /// # Errors
    /// As [`Runtime::start`].
    pub fn start_notifying(
        config: RuntimeConfig,
        receiver: DefaultReceiver,
    ) -> Result<Runtime, Error> {
        let options = RuntimeOptions { receiver: Some(receiver), ..RuntimeOptions::default() };
        Runtime::start_with_options(config, options)
    }

    /// As [`Runtime::start`], with further settings.
    ///
    /// # Errors
    /// As [`Runtime::start`].
    pub fn start_with_options(
        config: RuntimeConfig,
        options: RuntimeOptions,
    ) -> Result<Runtime, Error> {
        Runtime::assemble(config, Outside::default(), options)
    }

    /// As [`Runtime::start`], with the host's own clock, such as a [`ManualClock`](crate::actors::ManualClock) in a test.
    ///
    /// The clock decides when delayed tasks, retries and schedules are due, and when the leases of other workers expire. The timeout
    /// of a running task is always real time.
    ///
    /// # Errors
    /// As [`Runtime::start`], and [`Error::Argument`] for a store on PostgreSQL, where the server's clock decides.
    pub fn start_with_clock(
        config: RuntimeConfig,
        clock: impl Clock + 'static,
    ) -> Result<Runtime, Error> {
        if matches!(config.store, StoreUrl::Postgres(_)) {
            return Err(InvalidArgument {
                what: "the host's own clock",
                given: "used with PostgreSQL".into(),
                rule: "workers follow the server's clock there, so use a SQLite store",
            }
            .into());
        }
        Runtime::start_with(config, Outside { clock: Some(Arc::new(clock)), ..Outside::default() })
    }

    /// As [`Runtime::start`], with a clock, ids, a launcher or a test_hook of the caller's own.
    ///
    /// # Errors
    /// As [`Runtime::start`].
    pub(crate) fn start_with(config: RuntimeConfig, outside: Outside) -> Result<Runtime, Error> {
        Runtime::assemble(config, outside, RuntimeOptions::default())
    }

    fn assemble(
        config: RuntimeConfig,
        outside: Outside,
        options: RuntimeOptions,
    ) -> Result<Runtime, Error> {
        let (services, store) = Runtime::services(config, outside, options)?;
        Runtime::spawn(services, store)
    }

    /// Opens the store and builds what the actors are given, without starting any of them.
    pub(crate) fn services(
        mut config: RuntimeConfig,
        outside: Outside,
        RuntimeOptions {
            receiver,
            ignored_gpu_processes,
            repositories,
            fair,
            keep_awake,
            cpus,
            mem,
            only_merges,
        }: RuntimeOptions,
    ) -> Result<(Arc<Services>, Store), Error> {
        config.check()?;
        config.launch.run_permitted &= config.store.check_private().is_ok();
        supervision::check_kernel(&config.supervision)?;
        if cfg!(panic = "abort") {
            warn!("built with panic = \"abort\": no actor is restarted, only leases recover");
        }
        let open_locks =
            |path: &Path| LockDir::open(path).map_err(|error| unusable_locks(path, &error));
        let locks = config.lock_dir().as_deref().map(open_locks).transpose()?;
        let clock = outside.clock.unwrap_or_else(|| Arc::new(SystemClock));
        let ids = outside.ids.unwrap_or_else(|| Arc::new(RandomIds));
        let mut store = Store::open(&config.store, Mode::Write)?;
        if let Some(encoding) = store.read(&crate::store::limited_encoding())? {
            warn!("{encoding}; {}", encoding.remedy());
        }
        if let Some(test_hook) = outside.test_hook {
            store.set_test_hook(test_hook);
        }
        if let Some(receiver) = &receiver {
            // Before the first claim, so that no task can end unnoticed.
            store.write(&BeginAnnouncing { receiver: receiver.clone(), at: clock.now() })?;
        }
        // A reader may fall back to a standby that lags. The worker would not find its leases there, and would kill its tasks.
        let mode = if store.is_postgres() { Mode::Write } else { Mode::Read };
        let reader =
            Reader::start(Store::open(&config.store, mode)?).map_err(|_| out_of_threads())?;
        let keeps_leases = keeps_leases(&config)?;
        let writer = Writer::new(config.mailbox);
        let probes = Arc::<Probes>::default();
        let supervised = supervise(&config, &mut store, &ids, &probes)?;
        let adapters = &config.launch.adapters;
        config
            .advertise
            .extend([OURS, FORMATS, BATCHES, BILLED, CHECK_ONLY, REJECTED].map(Into::into));
        config.advertise.extend(options::known_tokens(!supervised.slots.is_empty()));
        config.advertise.extend(HostName::all_of(&host_name()).map(|name| name.token()));
        config.advertise.extend(fair.then(|| FAIR.into()));
        // Reservations are machine locks.
        let amounts =
            locks.as_ref().map(|_| capacity::detect().overridden(cpus, mem)).unwrap_or_default();
        config.advertise.extend(amounts.capacity_tokens());
        config.advertise.extend(supervised.enforces_memory.then(|| ENFORCES_MEMORY.into()));
        if config.launch.run_permitted {
            config.advertise.push(PERMITTED.into());
        }
        if config.store.check_private().is_ok() && outside.launcher.is_none() {
            config.advertise.push(SNAPSHOTS.into());
        }
        if !supervised.slots.is_empty() {
            config.advertise.extend([AGENTS, WORKTREES, QUOTAS, EXTENDS].map(Into::into));
            config.advertise.push(studio_token(host_of_worker(&supervised.worker_id)));
            if matches!(config.store, StoreUrl::Postgres(_)) {
                config.advertise.push(host_token(host_of_worker(&supervised.worker_id)));
            }
        }
        for entry in config.queue.allow_commands.relative_paths() {
            warn!(entry, "a relative path in the allow-list allows nothing: give an absolute one");
        }
        let paths = Paths::new(&config.queue.allow_commands, &probes);
        let paths = paths.filter(|_| outside.launcher.is_none());
        config.advertise.extend(paths.iter().map(|_| PATHS.into()));
        config.queue.own_kinds.extend(adapters.kinds().map(str::to_owned));
        let mut offer =
            Offer::new(&config.advertise, &config.targets, config.queue.classes.clone());
        let take_alive = |locks: &LockDir| {
            let taken = locks.take_id(&supervised.worker_id);
            taken.map_err(|error| unusable_locks(locks.path(), &error))
        };
        let alive = locks.as_ref().map(take_alive).transpose()?.flatten();
        let presence = Presence::new(config.store.file(), locks.clone());
        // Workers with other lock directories see only this one.
        let on_store =
            presence.store.as_ref().and_then(|store| store.hold(&supervised.worker_id).ok());
        offer.kinds = Kinds::of(supervised.kinds.into_iter().chain(adapters.kinds()));
        if only_merges {
            offer.kinds = Kinds::Only(Default::default());
        }
        offer.full_limits = Some(HashSet::new());
        // A host's own launcher asks neither for `li` nor for the list of commands.
        let is_ours = outside.launcher.is_none();
        offer.commands = is_ours.then(|| config.queue.allow_commands.clone());
        let li = Li::new(is_ours.then(|| config.launch.li.clone()), &probes);
        let launch = config.launch_settings();
        let gpus = gpus::Settings {
            selection: config.gpus.clone(),
            ignored: ignored_gpu_processes,
            amounts,
            // A worker that makes one tick may be started every minute, and each probe may cost a task.
            probes_at_start: config.own_ticks,
        };
        let gpus = Pool::new(gpus, locks.clone(), store.read(&store_id())?, &probes, &clock);
        let services = Arc::new(Services {
            due: Arc::default(),
            writer,
            reader: reader.abridged(true),
            sender: Sender::new(
                config.notify.clone(),
                receiver,
                launch.allow_commands,
                launch.inherit,
            ),
            worker_id: supervised.worker_id,
            spares: supervised.spares,
            slots: supervised.slots,
            trees: supervised.trees,
            repositories,
            keep_awake,
            obstacles: Mutex::default(),
            probes,
            retention: supervised.retention,
            launcher: outside.launcher.unwrap_or(supervised.launcher),
            offer,
            li,
            paths,
            gpus,
            times: LeaseTimes::of(config.queue.lease_ttl),
            machine: locks.as_ref().and_then(|locks| locks.machine().ok()),
            is_store_shared: config.store.check_private().is_err(),
            keeps_leases: keeps_leases && on_store.is_some(),
            _alive: [alive, on_store],
            presence,
            late_slots: Mutex::default(),
            locks,
            config,
            clock,
            ids,
            test_hook: outside.actor_test_hook,
        });
        Ok((services, store))
    }

    fn spawn(services: Arc<Services>, store: Store) -> Result<Runtime, Error> {
        let (endings, _) = broadcast::channel(ENDINGS_KEPT);
        let (send, supervisor) = mpsc::channel();
        let end = Arc::<End>::default();
        let system = {
            let (services, endings) = (Arc::clone(&services), endings.clone());
            let left = store.another();
            move || {
                let (system, exit) = (System::new(), Rc::<OnceCell<ExitReason>>::default());
                system.block_on(async {
                    let pin = store.pin();
                    let open = Box::new(move || store.another());
                    let _ = send.send(SupervisorActor::create(|ctx| {
                        let supervisor = ctx.address().recipient();
                        let services = Arc::clone(&services);
                        let state = State::new(services, supervisor, endings, Rc::clone(&exit));
                        if let Some(pin) = pin {
                            actix::spawn(closing::end_when_lost(pin, Rc::downgrade(&state)));
                        }
                        SupervisorActor::new(state, open)
                    }));
                });
                // The reason is in `exit`.
                let _ = system.run();
                services.gpus.close();
                services.writer.close();
                closing::leave(left, &services);
                exit.get().copied().unwrap_or(ExitReason::SupervisorDied)
            }
        };
        let told = Arc::clone(&end);
        let thread = thread::Builder::new().name("leasehold".into()).spawn(move || {
            let reason = catch_unwind(AssertUnwindSafe(system));
            told.tell(reason.unwrap_or(ExitReason::SupervisorDied));
        });
        let started = thread.ok().and_then(|_| supervisor.recv().ok());
        let handle = Handle::new(started.ok_or_else(out_of_threads)?, services, endings);
        Ok(Runtime { handle, end })
    }

    /// The queue that this worker serves. New tasks wake the worker at once.
    pub fn queue(&self) -> Queue {
        self.handle.queue().clone()
    }

    /// Controls the worker, for example from a signal handler.
    pub fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Waits until the worker has ended, and returns the reason. Returns nothing if it still runs after the time `within`.
    pub fn join(&self, within: Duration) -> Option<ExitReason> {
        if !self.handle.is_here() {
            return None;
        }
        let reason = self.end.reason.lock().unwrap_or_else(PoisonError::into_inner);
        let runs = |reason: &mut Option<ExitReason>| reason.is_none();
        let waited = self.end.told.wait_timeout_while(reason, within, runs);
        *waited.unwrap_or_else(PoisonError::into_inner).0
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        if self.handle.is_here() {
            self.handle.detach();
            self.join(DROP_TIMEOUT);
        }
    }
}

impl End {
    fn tell(&self, reason: ExitReason) {
        *self.reason.lock().unwrap_or_else(PoisonError::into_inner) = Some(reason);
        self.told.notify_all();
    }
}

fn unusable_locks(path: &Path, error: &std::io::Error) -> InvalidArgument {
    InvalidArgument {
        what: "the lock directory",
        given: format!("{} ({error})", path.display()),
        rule: "give one that this user can write to, on a local file system",
    }
}

fn out_of_threads() -> Error {
    InvalidArgument {
        what: "this machine",
        given: "out of threads".into(),
        rule: "the runtime needs three of its own",
    }
    .into()
}
