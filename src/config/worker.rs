//! The settings of a worker.

use std::collections::BTreeMap;
use std::env;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::Config;
use crate::agents::Agent;
use crate::domain::allow::AllowList;
use crate::domain::claim_plan::DEFAULT_LIMIT;
use crate::domain::gpus::Gpus;
use crate::domain::kill_deadline::LeaseTimes;
use crate::domain::restart::RestartLimit;
use crate::domain::settings::{KindDefaults, SettingsRefusal, TaskSettings};
use crate::error::{Error, InvalidArgument};
use crate::guardian::{DEFAULT_LOG_CAP, Retention};
use crate::launch::LaunchSettings;
use crate::notify::NotifyConfig;
use crate::process::{GuardianProgram, check_program};
use crate::store::StoreUrl;

/// What happens to running tasks when the worker dies.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Supervision {
    /// Tasks are children of this process. If this process is killed, its tasks continue. When their leases expire,
    /// other workers start them again.
    Direct,
    /// Each task has a guardian: a small process that outlives the worker. The next worker on this machine adopts the
    /// task.
    Guardians {
        /// The directory for running tasks and their output.
        state_dir: PathBuf,
        /// The program that becomes a guardian. The default is this program. Its `main` must begin with
        /// [`guardian_entry`](crate::guardian_entry).
        program: Option<GuardianProgram>,
        /// How many bytes of each output are kept.
        log_cap: u64,
        /// How long output is kept after the end of a task.
        retention: Retention,
    },
}

impl Supervision {
    /// Guardians with their default settings.
    pub fn guardians(state_dir: impl Into<PathBuf>) -> Supervision {
        let (state_dir, log_cap) = (state_dir.into(), DEFAULT_LOG_CAP);
        let retention = Retention::default();
        Supervision::Guardians { state_dir, program: None, log_cap, retention }
    }
}

/// What happens to a running task when its worker cannot renew the lease in time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum LeaseLoss {
    /// Its guardian kills it before the lease expires, and any worker starts it again.
    #[default]
    Kill,
    /// It keeps running. A lock on the store proves ownership, and the lease never expires.
    ///
    /// This needs guardians and a private SQLite store on a local file system that lionagi does not share. Elsewhere the worker
    /// refuses to start.
    Keep,
    /// [`LeaseLoss::Keep`] where that is possible, otherwise [`LeaseLoss::Kill`].
    KeepIfSafe,
}

/// The shortest lease, in seconds. With a shorter one, a busy store or machine could renew too late.
const SHORTEST_TTL: f64 = 5.0;

/// How a worker behaves.
///
/// ```
/// use leasehold::RuntimeConfig;
/// let mut config = RuntimeConfig::at("sqlite:queue.db")?;
/// config.allow_commands(["make", "git"]);
/// config.advertise.push("gpu-exclusive".into());
/// config.queue.lease_ttl = 60.0;
/// # Ok::<_, leasehold::Error>(())
/// ```
#[derive(Debug, Clone)]
pub struct RuntimeConfig {
    /// The store.
    pub store: StoreUrl,
    /// The settings of the queue.
    pub queue: Config,
    /// How many tasks run at once. The default is the number of processors.
    pub concurrency: usize,
    /// The GPUs that the worker assigns to tasks. The default is none. GPUs need guardians or a `lock_dir`.
    pub gpus: Gpus,
    /// Whether tasks with GPUs count towards `concurrency`. By default only the devices limit them, so that none stays idle.
    pub concurrency_includes_gpus: bool,
    /// How often the worker checks the whole queue when nothing happens.
    pub tick: Duration,
    /// Whether the worker ticks by itself. Otherwise only [`Handle::tick`](crate::Handle::tick) makes it claim.
    pub own_ticks: bool,
    /// How often the worker checks for changes by other processes. It hears of most of them at once. A SQLite store
    /// without recent writes is checked a third as often, and a PostgreSQL store only while its notifications do not arrive.
    pub poll: Duration,
    /// The most claims of one tick.
    pub limit: usize,
    /// The capabilities that this worker advertises.
    pub advertise: Vec<String>,
    /// The execution targets of this worker. An empty list means `host`.
    pub targets: Vec<String>,
    /// How often actors may restart before the worker exits.
    pub restarts: RestartLimit,
    /// How many writes may wait before a submit is refused as overload.
    pub mailbox: usize,
    /// What happens to running tasks when the worker dies.
    pub supervision: Supervision,
    /// What happens to a running task when its lease cannot be renewed in time.
    pub on_lease_loss: LeaseLoss,
    /// Overrides `concurrency`, as `leasehold parallel` does. It may be 0.
    pub parallel: Option<usize>,
    /// Timeouts of each kind, for tasks without their own.
    pub defaults: BTreeMap<String, KindDefaults>,
    /// The directory of the machine locks. All workers of a machine should use the same one.
    ///
    /// Each running task has a lock, so that it cannot run twice. Exclusive capabilities have locks too. The default is
    /// `locks` in the state directory. Without guardians there are no locks by default.
    pub lock_dir: Option<PathBuf>,
    /// How notifications are sent.
    pub notify: NotifyConfig,
    /// How tasks are launched.
    pub launch: LaunchSettings,
}

impl RuntimeConfig {
    /// The default settings for the store at `url`, such as `sqlite:queue.db` or `postgres://user@host/database`.
    ///
    /// # Errors
    /// [`Error::Store`] if the address is invalid.
    pub fn at(url: &str) -> Result<RuntimeConfig, Error> {
        Ok(RuntimeConfig::new(StoreUrl::parse(url)?))
    }

    /// Lets tasks of kind `command` run these programs: names on `PATH`, and absolute paths of programs or directories.
    pub fn allow_commands<N: Into<String>>(&mut self, names: impl IntoIterator<Item = N>) {
        let names: Vec<String> = names.into_iter().map(Into::into).collect();
        let allowed = AllowList::parse(&names.join(","));
        self.queue.allow_commands = self.queue.allow_commands.union(&allowed);
    }

    /// Accepts and runs tasks of these coding agents: `claude`, `codex` or `gemini`. Each is looked up in `PATH`, and uses the
    /// login of this process's user. [`NewTask::claude`](crate::NewTask::claude) builds such a task.
    ///
    /// ```no_run
    /// use leasehold::{RuntimeConfig, Supervision};
    /// let mut config = RuntimeConfig::at("sqlite:queue.db")?;
    /// config.supervision = Supervision::guardians("/var/lib/my-app");
    /// config.allow_agents(["claude", "codex"])?;
    /// # Ok::<_, leasehold::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`Error::Argument`] for an agent that is unknown or not installed. Also unless [`supervision`](Self::supervision) is set
    /// to guardians, which keep an agent's output and session.
    pub fn allow_agents<N: AsRef<str>>(
        &mut self,
        names: impl IntoIterator<Item = N>,
    ) -> Result<(), Error> {
        names.into_iter().try_for_each(|name| Ok(self.allow_agent(name.as_ref())?))
    }

    fn allow_agent(&mut self, name: &str) -> Result<(), InvalidArgument> {
        let refusal = |given, rule| InvalidArgument { what: "a coding agent", given, rule };
        let Some(agent) = Agent::named(name) else {
            return Err(refusal(format!("{name:?}"), "give claude, codex or gemini"));
        };
        if matches!(self.supervision, Supervision::Direct) {
            let rule = "first set `supervision` to `Supervision::guardians(STATE_DIR)`";
            return Err(refusal("run without guardians".into(), rule));
        }
        let adapters = &mut self.launch.adapters;
        if !adapters.has(name) {
            // Otherwise its tasks would wait for hours for somebody to install it.
            let path = env::var_os("PATH");
            if let Err(fault) = check_program(name.as_ref(), path.as_deref(), Path::new("/")) {
                return Err(refusal(
                    format!("allowed here ({fault})"),
                    "install it, or change PATH",
                ));
            }
            adapters.template(name, agent.command())?;
            adapters.retry(name, agent.resuming(&agent.command()))?;
        }
        Ok(())
    }

    /// As [`RuntimeConfig::at`], with a URL that is already parsed.
    pub fn new(url: StoreUrl) -> RuntimeConfig {
        RuntimeConfig {
            store: url,
            queue: Config::default(),
            concurrency: thread::available_parallelism().map_or(1, NonZero::get),
            gpus: Gpus::None,
            concurrency_includes_gpus: false,
            tick: Duration::from_secs(30),
            own_ticks: true,
            // This takes half a percent of a processor.
            poll: Duration::from_millis(40),
            limit: DEFAULT_LIMIT,
            advertise: Vec::new(),
            targets: Vec::new(),
            restarts: RestartLimit::default(),
            mailbox: 1024,
            supervision: Supervision::Direct,
            on_lease_loss: LeaseLoss::Kill,
            parallel: None,
            defaults: BTreeMap::new(),
            lock_dir: None,
            notify: NotifyConfig::default(),
            launch: LaunchSettings::default(),
        }
    }

    /// Refuses invalid settings.
    pub fn check(&self) -> Result<(), InvalidArgument> {
        let ensure = |is_valid: bool, what, given: String, rule| match is_valid {
            true => Ok(()),
            false => Err(InvalidArgument { what, given, rule }),
        };
        let times = LeaseTimes::of(self.queue.lease_ttl);
        let LeaseTimes { ttl, grace, margin } = times;
        let renewal = times.renewal();
        ensure(
            ttl.is_finite() && ttl >= SHORTEST_TTL && times.leave_room(),
            "the lease TTL",
            format!("{ttl} s (renewed every {renewal:.2} s, {grace} s grace, {margin} s margin)"),
            "a late renewal would miss the kill deadline; give 5 s or more",
        )?;
        let heartbeat_ttl = self.queue.heartbeat_ttl;
        ensure(
            heartbeat_ttl.is_finite() && heartbeat_ttl > 0.0,
            "the heartbeat TTL",
            format!("{heartbeat_ttl} s"),
            "give a positive number of seconds",
        )?;
        ensure(self.concurrency > 0, "the concurrency", "0".into(), "give 1 or more")?;
        ensure(self.limit > 0, "the limit", "0".into(), "give 1 or more")?;
        if let Some(name) = self.gpus.invalid_name() {
            ensure(false, "a GPU", format!("{name:?}"), "give an index, a UUID or a MIG id")?;
        }
        let can_lock = self.gpus == Gpus::None || self.lock_dir().is_some();
        let rule = "use guardians, or name a lock directory";
        ensure(can_lock, "GPUs", "assigned without machine locks".into(), rule)?;
        let has_ticks = !self.tick.is_zero() && !self.poll.is_zero();
        ensure(has_ticks, "the tick", "0 s".into(), "give a positive duration")?;
        for KindDefaults { timeout, grace } in self.defaults.values().copied() {
            let settings = TaskSettings { timeout, grace, ..TaskSettings::default() };
            if let Err(SettingsRefusal { setting, given, rule }) = settings.check() {
                ensure(false, setting, given, rule)?;
            }
        }
        let has_timeout = !self.notify.timeout.is_zero();
        let what = "the timeout of notifications";
        ensure(has_timeout, what, "0 s".into(), "give a positive duration")?;
        for length in [self.notify.backoff.base, self.notify.backoff.cap] {
            let is_valid = length.is_finite() && length >= 0.0;
            let what = "the backoff of notifications";
            ensure(is_valid, what, format!("{length} s"), "give a duration")?;
        }
        for text in self.advertise.iter().chain(&self.targets) {
            let is_valid = !text.is_empty() && !text.contains('\0');
            let rule = "give a string without the character U+0000";
            ensure(is_valid, "a capability or target", format!("{text:?}"), rule)?;
        }
        Ok(())
    }

    /// The directory of the machine locks, if there are any.
    pub(crate) fn lock_dir(&self) -> Option<PathBuf> {
        match &self.supervision {
            Supervision::Guardians { state_dir, .. } if self.lock_dir.is_none() => {
                Some(state_dir.join("locks"))
            }
            _ => self.lock_dir.clone(),
        }
    }

    pub(crate) fn launch_settings(&self) -> LaunchSettings {
        LaunchSettings { allow_commands: self.queue.allow_commands.clone(), ..self.launch.clone() }
    }
}
