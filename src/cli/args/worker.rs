//! The options of a worker, which `worker`, `start`, `restart`, `serve` and `service install` share.

use std::env;
use std::ffi::OsStr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use clap::{Command, FromArgMatches, ValueEnum};
use leasehold::internal::domain::gpus::{Gpus, IgnoredProcesses, VISIBLE_DEVICES};
use leasehold::internal::domain::notation;
use leasehold::internal::domain::notation::seconds;
use leasehold::internal::guardian::{DEFAULT_LOG_CAP, Retention};
use leasehold::internal::launch::LaunchSettings;
use leasehold::internal::process::Inherit;
use leasehold::internal::runtime::keeps_leases;
use leasehold::types::Repositories;
use leasehold::{Config, LeaseLoss, RuntimeConfig, Supervision};

use super::allow::{AdapterOption, AllowOption};
use super::locks::LockOption;
use super::notify::OutboxOptions;
use super::store::{StateOption, StoreOption, names_in, variable};
use super::web::WebOptions;
use super::{each, kinds, sizes};
use crate::cli::config;
use crate::cli::output::failure::Failure;
use crate::cli::output::logging::LogOptions;
use crate::cli::output::{systemd, usage};

const GPUS: &str = "LEASEHOLD_GPUS";
const IGNORE_GPU_PROCESSES: &str = "LEASEHOLD_IGNORE_GPU_PROCESSES";
pub(crate) const REPOSITORIES: &str = "LEASEHOLD_REPOSITORIES";

const ABOUT_SIGNALS: &str = "\
After the first SIGINT or SIGTERM the worker stops claiming tasks, and running tasks have the --drain period to finish. \
Then they get SIGTERM, SIGKILL after their grace period, and are requeued. A second signal skips the drain, and allows two seconds.

SIGUSR1 stops the worker and leaves its tasks running for the next one.

A worker keeps running when its terminal is closed, and then logs to worker.log in the state directory.";

#[derive(Debug, clap::Args)]
#[command(after_long_help = ABOUT_SIGNALS)]
pub(crate) struct WorkerOptions {
    /// Leave the terminal and supervise a worker; `leasehold start` uses this
    #[arg(long, hide = true)]
    pub(crate) background: bool,
    /// Be the worker of a supervisor
    #[arg(long, hide = true, conflicts_with_all = ["background", "child"])]
    pub(crate) supervised: bool,
    /// Run as the child process of another program
    ///
    /// The worker exits when its standard input is closed, as when that program dies. Its tasks are left to the next worker;
    /// see --finish-tasks. When it is ready, it prints a line of JSON. With --listen, the line has the `url` of the API, a `token` for it,
    /// and a sign-in `link` for a browser.
    #[arg(long, conflicts_with_all = ["background", "once", "until_empty"])]
    pub(crate) child: bool,
    /// With --child: let running tasks finish even if no other worker starts
    ///
    /// --on-lease-loss then defaults to keep where that is safe. Elsewhere the worker lingers after its standard input is closed: it
    /// claims nothing, logs to worker.log, and exits when its tasks have ended. With --listen, the line of JSON has `lingers`.
    #[arg(long, requires = "child")]
    pub(crate) finish_tasks: bool,
    /// Poll the queue once, wait for the started tasks, and exit
    #[arg(long, conflicts_with = "until_empty")]
    pub(crate) once: bool,
    /// Exit when no tasks are waiting or running
    ///
    /// Only tasks that this worker could run count, including those running on other workers. Paused tasks do not count.
    #[arg(long)]
    pub(crate) until_empty: bool,
    /// How often to scan the whole queue while idle
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = notation::length)]
    tick: Duration,
    /// How many tasks run at once [default: CPUs + GPUs]
    ///
    /// By default there is one slot per CPU, and tasks with GPUs need none. A given number counts all tasks.
    #[arg(long, short = 'j', value_name = "N")]
    concurrency: Option<usize>,
    /// Let submitters take turns, instead of starting the oldest task first
    ///
    /// A free slot goes to the submitter with the fewest running tasks on all workers, and then to the one who has waited longest
    /// for a turn. The tasks of one submitter keep their order.
    #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, default_value = "false", default_missing_value = "true", hide_possible_values = true)]
    pub(crate) fair: bool,
    /// Keep the machine from sleeping while tasks are running, or due within 12 hours
    #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, default_value = "true", default_missing_value = "true", hide_possible_values = true)]
    pub(crate) keep_awake: bool,
    /// The GPUs for tasks: 0,1, UUIDs, all or none
    ///
    /// Indexes are those of nvidia-smi. [env: LEASEHOLD_GPUS] [default: CUDA_VISIBLE_DEVICES if it is set, else all that
    /// nvidia-smi lists]
    #[arg(long, value_name = "LIST", allow_negative_numbers = true)]
    gpus: Option<Gpus>,
    /// The CPUs that tasks may reserve [default: detected]
    ///
    /// The default follows the affinity and the cgroup limits of the worker. This is also the default of --concurrency.
    #[arg(long, value_name = "N", value_parser = each::count)]
    pub(crate) cpus: Option<u32>,
    /// The memory that tasks may reserve [default: detected]
    ///
    /// The default is all memory of the machine, or the limit of the worker's cgroup.
    #[arg(long, alias = "memory", value_name = "SIZE", value_parser = sizes::capacity)]
    pub(crate) mem: Option<u64>,
    /// Share a GPU with outside processes below this size [default: 512M]
    ///
    /// A process outside the queue keeps tasks from its GPU if it uses at least this much GPU memory, or an unknown amount.
    /// `all` ignores every process, and `none` no process. [env: LEASEHOLD_IGNORE_GPU_PROCESSES]
    #[arg(long, value_name = "SIZE")]
    ignore_gpu_processes: Option<IgnoredProcesses>,
    /// Clone this git repository for tasks from other hosts
    ///
    /// A URL that ends with / allows all repositories below it. The worker fetches from this URL with its own credentials, also if
    /// the submitter uses another protocol. Can be repeated. [env: LEASEHOLD_REPOSITORIES]
    #[arg(long, value_name = "URL")]
    allow_repository: Vec<String>,
    /// Advertise a capability. Can be repeated
    #[arg(long, value_name = "TOKEN")]
    advertise: Vec<String>,
    /// Claim the tasks of an execution target. Can be repeated [default: host]
    ///
    /// A target only routes tasks to workers. Whatever its name, the task runs on this machine.
    #[arg(long, value_name = "TARGET")]
    target: Vec<String>,
    /// How long a lease lasts unless it is renewed; at least 5s
    #[arg(long, value_name = "DURATION", default_value = "300s", value_parser = seconds)]
    lease_ttl: f64,
    /// What happens to a running task when its lease cannot be renewed in time
    ///
    /// [default: keep for `leasehold start` and services, on a private SQLite store that lionagi does not share; else kill]
    #[arg(long, value_name = "WHAT")]
    on_lease_loss: Option<OnLeaseLoss>,
    /// Claim nothing when the last heartbeat of this worker is older than this
    #[arg(long, value_name = "DURATION", default_value = "90s", value_parser = seconds)]
    heartbeat_ttl: f64,
    /// Claim at most N tasks in one pass
    #[arg(long, value_name = "N", default_value_t = 20)]
    limit: usize,
    /// How long a stop waits for tasks
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = notation::length)]
    pub(crate) drain: Duration,
    /// The timeout of tasks that were submitted without --timeout. Can be repeated, once for each kind
    #[arg(long, value_name = "KIND=DURATION")]
    timeout: Vec<String>,
    /// The grace period of tasks that were submitted without --grace. Can be repeated, once for each kind [default: 5s]
    ///
    /// A task that is cancelled or times out gets SIGTERM, and SIGKILL if it is still running after its grace period, as in
    /// --grace command=1m. The same happens after --drain when the worker stops.
    #[arg(long, value_name = "KIND=DURATION")]
    grace: Vec<String>,
    /// Who supervises running tasks
    #[arg(long, value_name = "WHO", default_value = "guardians")]
    supervision: Owner,
    /// What a stop does with running tasks
    #[arg(long, value_name = "WHAT", default_value = "requeue")]
    pub(crate) on_stop: OnStop,
    /// How long to keep the output of a task after it has ended
    #[arg(long, value_name = "DURATION", default_value = "168h", value_parser = notation::length)]
    keep_for: Duration,
    /// How much disk space the output of all ended tasks may use, in MiB. The oldest is removed first
    #[arg(long, value_name = "N", default_value_t = 1024)]
    keep_mib: u64,
    /// Let tasks inherit only this variable of the worker and the submitter, or with NAME* all that begin with NAME. Can be repeated
    ///
    /// By default tasks inherit all variables except the worker's own secrets. Most programs need at least PATH and
    /// HOME. Variables from `submit --env` are always set.
    #[arg(long, value_name = "NAME|NAME*")]
    env_allow: Vec<String>,
    #[command(flatten)]
    pub(crate) state: StateOption,
    #[command(flatten)]
    pub(crate) locks: LockOption,
    #[command(flatten)]
    pub(crate) allow: AllowOption,
    #[command(flatten)]
    adapters: AdapterOption,
    #[command(flatten, next_help_heading = "Dashboard and API")]
    pub(crate) web: WebOptions,
    #[command(flatten, next_help_heading = "Log")]
    pub(crate) logs: LogOptions,
    #[command(flatten, next_help_heading = "Notifications")]
    pub(crate) outbox: OutboxOptions,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Owner {
    /// A guardian for each task. The task outlives this worker
    Guardians,
    /// This worker. If it is killed, its tasks keep running unsupervised, and may run twice
    Direct,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum OnLeaseLoss {
    /// It keeps running, and a lock on the store excludes a second copy. Timeouts and cancels still apply
    Keep,
    /// It is killed before the lease ends, and any worker starts it again
    Kill,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum OnStop {
    /// Wait for the --drain period, then stop and requeue them
    Requeue,
    /// Leave them running under their guardians for the next worker, as in an upgrade
    Detach,
}

impl WorkerOptions {
    /// Parses the options of another worker. `command` is the whole program, with the defaults of the configuration file.
    pub(crate) fn parse(command: &Command, options: Vec<String>) -> Result<WorkerOptions, Failure> {
        let words = [vec!["leasehold".to_owned(), "worker".to_owned()], options].concat();
        let matches = command.clone().try_get_matches_from(&words);
        let parsed = matches.and_then(|matches| {
            WorkerOptions::from_arg_matches(
                matches.subcommand_matches("worker").unwrap_or(&matches),
            )
        });
        parsed.map_err(|error| Failure::WrongWord(usage::explain(&error, &words[1..], command)))
    }

    pub(crate) fn ends_by_itself(&self) -> bool {
        self.once || self.until_empty
    }

    /// Refuses options with which no worker would start.
    pub(crate) fn check(&self, store: &StoreOption) -> Result<(), Failure> {
        let config = self.config(store)?;
        self.ignored_gpu_processes()?;
        self.repositories()?;
        config.check()?;
        self.outbox.receiver(&self.web)?;
        self.web.public()?;
        Ok(keeps_leases(&config).map(drop)?)
    }

    /// Whether a supervisor or systemd restarts this worker.
    fn is_restarted(&self) -> bool {
        self.supervised || systemd::is_service() && !self.child
    }

    pub(crate) fn config(&self, store: &StoreOption) -> Result<RuntimeConfig, Failure> {
        let mut config = RuntimeConfig::new(store.url_for_writing()?);
        config.queue = Config {
            lease_ttl: self.lease_ttl,
            heartbeat_ttl: self.heartbeat_ttl,
            allow_commands: self.allow.list()?,
            ..Config::default()
        };
        config.on_lease_loss = match self.on_lease_loss {
            Some(OnLeaseLoss::Keep) => LeaseLoss::Keep,
            None if self.is_restarted() || self.finish_tasks => LeaseLoss::KeepIfSafe,
            Some(OnLeaseLoss::Kill) | None => LeaseLoss::Kill,
        };
        config.tick = self.tick;
        config.own_ticks = !self.once;
        config.limit = self.limit;
        config.concurrency =
            self.concurrency.or(self.cpus.map(|cpus| cpus as usize)).unwrap_or(config.concurrency);
        config.concurrency_includes_gpus = self.concurrency.is_some();
        config.advertise.clone_from(&self.advertise);
        config.targets.clone_from(&self.target);
        config.launch = launch_settings();
        let is_own = config.store.check_private().is_ok();
        let allowed = &config.queue.allow_commands;
        config.launch.adapters = self
            .adapters
            .read(|program| is_own || allowed.allows(program) || self.web.agents.allows(program))?;
        let own: Vec<&str> = config.launch.adapters.kinds().collect();
        config.defaults = kinds::defaults(&self.timeout, &self.grace, &own)?;
        if !self.env_allow.is_empty() {
            config.launch.inherit = Inherit::only(self.env_allow.iter().map(String::as_str))
                .map_err(|error| Failure::Refused(format!("--env-allow: {error}")))?;
        }
        config.notify = self.outbox.read()?;
        config.lock_dir = self.lock_dir()?;
        config.gpus = self.gpus(config.lock_dir.is_some())?;
        if self.supervision == Owner::Guardians {
            config.supervision = Supervision::Guardians {
                state_dir: self.state.directory()?,
                program: None,
                log_cap: DEFAULT_LOG_CAP,
                retention: Retention {
                    age: self.keep_for,
                    bytes: self.keep_mib.saturating_mul(1 << 20),
                },
            };
        }
        Ok(config)
    }

    /// A worker without machine locks has no GPUs by default, since it could not assign them.
    fn gpus(&self, has_locks: bool) -> Result<Gpus, Failure> {
        match (&self.gpus, variable(GPUS), env::var_os(VISIBLE_DEVICES)) {
            (Some(given), ..) => Ok(given.clone()),
            (None, Some(setting), _) => parsed(&setting, GPUS, "gpus"),
            _ if !has_locks => Ok(Gpus::None),
            (None, None, Some(visible)) => Ok(Gpus::visible(&visible.to_string_lossy())),
            (None, None, None) => Ok(Gpus::All),
        }
    }

    pub(crate) fn ignored_gpu_processes(&self) -> Result<IgnoredProcesses, Failure> {
        match (self.ignore_gpu_processes, variable(IGNORE_GPU_PROCESSES)) {
            (None, Some(setting)) => parsed(&setting, IGNORE_GPU_PROCESSES, "ignore_gpu_processes"),
            (given, _) => Ok(given.unwrap_or_default()),
        }
    }

    /// Those of the flag and of the setting.
    pub(crate) fn repositories(&self) -> Result<Repositories, Failure> {
        let setting = names_in(REPOSITORIES)?.unwrap_or_default();
        Repositories::parse(setting.split(',')).map_err(|why| {
            let name =
                if config::is_in_environment(REPOSITORIES) { REPOSITORIES } else { "repositories" };
            config::blamed(REPOSITORIES, Failure::Refused(format!("{name}: {why}")))
        })?;
        let lists = self.allow_repository.iter().chain([&setting]);
        Repositories::parse(lists.flat_map(|list| list.split(',')))
            .map_err(|why| Failure::Refused(format!("--allow-repository: {why}")))
    }

    /// Returns the directory for machine locks. Only a worker without guardians can do without locks.
    fn lock_dir(&self) -> Result<Option<PathBuf>, Failure> {
        match self.locks.named()? {
            None => match LockOption::default(&self.state) {
                Err(_) if self.supervision == Owner::Direct => Ok(None),
                default => default.map(Some),
            },
            named => Ok(named),
        }
    }
}

/// Parses a setting that comes from this variable, or from this key of the configuration file.
fn parsed<T: FromStr<Err = String>>(
    setting: &OsStr,
    variable: &str,
    key: &str,
) -> Result<T, Failure> {
    setting.to_string_lossy().parse().map_err(|why| {
        let name = if config::is_in_environment(variable) { variable } else { key };
        config::blamed(variable, Failure::Refused(format!("{name}: {why}")))
    })
}

pub(crate) fn launch_settings() -> LaunchSettings {
    LaunchSettings { run_permitted: true, ..LaunchSettings::from_environment() }
}
