//! The flags for the fields of a task spec. Each flag serializes to the field of the same name.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;

use jiff::tz::TimeZone;
use leasehold::Spec;
use leasehold::internal::SpecExt;
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::domain::notation::{self, excerpt, seconds};
use leasehold::internal::domain::settings::{TaskSettings, When};
use leasehold::internal::domain::spec::{Exit, Input, Time, Words};
use leasehold::internal::store::StoreUrl;
use leasehold::types::{HostName, Network};
use serde::Serialize;

use super::agent_kinds;
use super::contract::ContractOptions;
use super::moment::Moment;
use super::notify::NotifyOptions;
use super::shell::ShellOption;
use super::sizes::{self, Size};
use super::store::StoreOption;
use super::submitter::{directory_text, this_directory};
use super::task_args::read_input;
use super::worktree::WorktreeOptions;
use crate::cli::input::source::is_stdin;
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;

const LIMITS: &str = "Limits of each process";

#[derive(Debug, clap::Args, Serialize)]
pub(crate) struct SettingsOptions {
    /// A name for the task. It refers to your newest task that has it
    #[arg(long, short, alias = "label", value_name = "NAME")]
    name: Option<String>,
    /// Give the task N whole GPUs
    ///
    /// The worker sets CUDA_VISIBLE_DEVICES to their indexes, and no other task gets them while this one is running.
    #[arg(long, alias = "gpu", value_name = "N", value_parser = sizes::gpus)]
    gpus: Option<Size>,
    /// Reserve N CPUs, and use N threads
    ///
    /// The task starts when its worker has that many free. It gets OMP_NUM_THREADS and similar variables, unless it has them. In a
    /// batch, --cpus, --mem and --gpus take placeholders. In an edit, 0 removes the reservation.
    #[arg(long, alias = "cpus-per-task", value_name = "N", value_parser = sizes::cpus)]
    cpus: Option<Size>,
    /// Reserve this much memory, such as 16G
    ///
    /// The task starts when its worker has that much unreserved. A worker with a memory cgroup kills the task if it uses more.
    #[arg(long, alias = "memory", value_name = "SIZE", value_parser = sizes::memory)]
    mem: Option<Size>,
    /// Run the task only on this host
    ///
    /// `leasehold workers` lists the hosts. Letter case does not matter, and gpu1 also matches gpu1.example.org. In an edit, '*'
    /// allows any host again.
    #[arg(long = "host", alias = "on-host", value_name = "NAME", value_parser = host)]
    on_host: Option<String>,
    /// Stop the task after this long, such as 90s or 2h
    ///
    /// Its status is then timed_out.
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    timeout: Option<f64>,
    /// Stop the task if it writes nothing for this long, such as 15m
    ///
    /// That is a failure, after which --max-failures may allow another attempt. Otherwise the status is timed_out.
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    idle_timeout: Option<f64>,
    /// The time between TERM and KILL when the task is stopped [default: 5s]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    grace: Option<f64>,
    /// The working directory
    ///
    /// By default `add` takes this one, and `submit` that of the worker.
    #[arg(long, alias = "working-directory", value_name = "DIR")]
    #[serde(skip)]
    cwd: Option<String>,
    /// Set a variable for the task. Can be repeated
    ///
    /// NAME alone takes the value from this program's environment, which hides it from other users of the machine. No
    /// command shows the value. It is erased when the task ends, unless it is a harmless setting such as OMP_NUM_THREADS.
    #[arg(long = "env", value_name = "NAME=VALUE|NAME")]
    #[serde(skip)]
    pub(crate) variables: Vec<String>,
    #[command(flatten)]
    #[serde(skip)]
    when: WhenOptions,
    /// The standard input of the task: a file, or - for this program's own [default: nothing]
    #[arg(long, value_name = "FILE|-")]
    #[serde(skip)]
    stdin: Option<String>,
    /// Take a result from the output, such as 'acc=accuracy: (\S+)'. Can be repeated
    ///
    /// The value is the first group of the last match, in standard output or standard error. A task of a batch needs no metric
    /// if its last line is a JSON object. `list BATCH --results` shows the results.
    #[arg(long = "metric", value_name = "NAME=REGEX")]
    #[serde(skip)]
    metrics: Vec<String>,
    /// Also append the complete output to this file, such as 'logs/{index}.log'
    ///
    /// The log of a long output lacks its middle. A relative path starts at --cwd, and missing directories are created. This
    /// needs a store that only you can write to.
    #[arg(long, value_name = "PATH")]
    #[serde(skip)]
    output_file: Option<String>,
    /// In a batch, accept values that could execute something
    ///
    /// Quotes cannot protect a value that is parsed again, as by ssh, make or python -c. Without this flag, one such as
    /// 'a; b' or '$(b)' is refused there.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    trust_values: bool,
    #[command(flatten)]
    #[serde(skip)]
    pub(crate) shell: ShellOption,
    /// How many file descriptors each process of the task may have open
    #[arg(long = "nofile", help_heading = LIMITS, value_name = "N")]
    #[serde(rename = "nofile")]
    open_files: Option<u64>,
    /// How much address space each process of the task may have, in bytes or with K, M, G or T for powers of 1024
    #[arg(long = "as", help_heading = LIMITS, value_name = "BYTES", value_parser = notation::bytes)]
    #[serde(rename = "as")]
    address_space: Option<u64>,
    /// How much CPU time each process of the task may use, in seconds. Then it gets SIGXCPU, and KILL five
    /// seconds later
    #[arg(long = "cpu", help_heading = LIMITS, value_name = "SECONDS")]
    #[serde(rename = "cpu")]
    cpu_seconds: Option<u64>,
    #[command(flatten)]
    #[serde(skip)]
    worktree: WorktreeOptions,
    #[command(flatten, next_help_heading = "Retries")]
    #[serde(flatten)]
    retry: RetryOptions,
    #[command(flatten, next_help_heading = "Notifications")]
    #[serde(flatten)]
    notify: NotifyOptions,
    #[command(flatten)]
    #[serde(skip)]
    contract: ContractOptions,
}

impl SettingsOptions {
    /// Returns the settings and the standard input of the task. Both are checked before the store is opened.
    pub(crate) fn read(&self) -> Result<(TaskSettings, Option<Vec<u8>>), Failure> {
        self.read_in(|| Ok(None))
    }

    /// The same with a directory for a task that names none.
    pub(crate) fn read_in(
        &self,
        directory: fn() -> Result<Option<String>, Failure>,
    ) -> Result<(TaskSettings, Option<Vec<u8>>), Failure> {
        self.settings_of(self.spec()?, directory)
    }

    pub(crate) fn settings_of(
        &self,
        mut spec: Spec,
        directory: fn() -> Result<Option<String>, Failure>,
    ) -> Result<(TaskSettings, Option<Vec<u8>>), Failure> {
        // A worktree needs a repository, and the worker's directory is rarely the right one.
        let directory = if self.worktree.is_requested() { this_directory } else { directory };
        spec.cwd = spec.cwd.map_or_else(directory, |given| Ok(Some(given)))?;
        let mut settings = TaskSettings::default();
        let zone = if spec.needs_zone() { TimeZone::system() } else { TimeZone::UTC };
        spec.apply(&mut settings, SystemClock.now(), &zone)?;
        settings.mark_copied(self.copied_variables());
        Ok((settings, spec.stdin.map(|input| input.0)))
    }

    /// The fields that the flags set.
    pub(crate) fn spec(&self) -> Result<Spec, Failure> {
        if self.output_file.as_ref().is_some_and(|path| path.contains('{')) {
            failure::warn(
                "--output-file has placeholders only in a batch, so its braces are part of the name",
            );
        }
        self.spec_in(self.cwd.as_deref())
    }

    /// The fields for the template of a batch. A directory with a placeholder is left out, since it does not exist as written.
    pub(crate) fn template_spec(&self) -> Result<Spec, Failure> {
        if let Some(file) = self
            .stdin
            .as_ref()
            .filter(|file| file.contains('{') && !matches!(user().find(file), Ok(Some(_))))
        {
            return Err(Failure::Refused(format!(
                "--stdin has no placeholders, since all tasks share one input: write a command line such as 'CMD < {}'",
                excerpt(file)
            )));
        }
        self.spec_in(self.cwd.as_deref().filter(|_| self.directory_template().is_none()))
    }

    /// The fields for an edit. A directory with a placeholder need not exist as written.
    pub(crate) fn patch_spec(&self) -> Result<Spec, Failure> {
        let Some(template) = self.directory_template() else {
            return self.spec_in(self.cwd.as_deref());
        };
        let mut spec = self.spec_in(None)?;
        spec.cwd = Some(directory_text(&std::path::absolute(template)?)?);
        Ok(spec)
    }

    pub(crate) fn directory_template(&self) -> Option<&str> {
        self.cwd.as_deref().filter(|cwd| cwd.contains('{'))
    }

    /// The variables whose values come from this shell.
    pub(crate) fn copied_variables(&self) -> impl Iterator<Item = &str> {
        copied(&self.variables)
    }

    pub(crate) fn reads_stdin(&self) -> bool {
        self.stdin.as_deref().is_some_and(is_stdin)
    }

    fn spec_in(&self, cwd: Option<&str>) -> Result<Spec, Failure> {
        if self.when.after.is_some_and(|start| start.moment.ahead < -1.0) {
            failure::say("--after is in the past, so the task can start at once");
        }
        let mut spec = Spec::from_json(&serde_json::to_string(self)?)?;
        // These flags depend on this shell, or differ from their JSON form.
        spec.cwd = cwd.map(|given| absolute("--cwd", given)).transpose()?;
        spec.env = Some(variables(&self.variables)?).filter(|env| !env.is_empty());
        spec.after = self.when.after.map(|start| Time::At(start.moment.at));
        spec.expires = self.when.expires.map(|moment| Time::At(moment.at));
        (spec.priority, spec.next) = (self.when.priority, self.when.next.then_some(true));
        spec.metric = (!self.metrics.is_empty()).then(|| Words::Many(self.metrics.clone()));
        spec.output_file = self.output_file.as_deref().map(output_path).transpose()?;
        self.contract.add_to(&mut spec, &self.shell)?;
        self.worktree.add_to(&mut spec, &self.shell)?;
        let RetryOptions { retry_command, retry_on, never, .. } = &self.retry;
        let command = retry_command.clone().map(|line| self.shell.command_line(&[line]));
        spec.retry_command = command.transpose()?.map(Words::Many);
        let exits =
            |codes: &[i32]| (!codes.is_empty()).then(|| codes.iter().copied().map(Exit).collect());
        (spec.retry_on, spec.never) = (exits(retry_on), exits(never));
        let read = |source: &str| {
            read_input(&format!("--stdin {source:?}"), Some(source).filter(|name| *name != "-"))
        };
        spec.stdin = self.stdin.as_deref().map(read).transpose()?.map(Input);
        Ok(spec)
    }

    /// The value of `--after`, if it is a number without a unit.
    pub(crate) fn unitless_delay(&self) -> Option<u64> {
        self.when.after?.unitless
    }
}

/// A worker may run anywhere, so a directory is stored as an absolute path. A relative one must exist here.
pub(crate) fn absolute(option: &str, given: &str) -> Result<String, Failure> {
    let refused =
        |why: &dyn Display| Failure::Refused(format!("{option} {:?}: {why}", excerpt(given)));
    let path = std::path::absolute(given).map_err(|error| refused(&error))?;
    let path = user().path_here(&path);
    if Path::new(given).is_relative() && !path.is_dir() {
        let path = excerpt(&path.to_string_lossy());
        return Err(refused(&format_args!("no directory {path}: create it or name another")));
    }
    directory_text(&path)
}

/// No shell expands `~` in quotes, which the braces of a placeholder often get.
fn output_path(given: &str) -> Result<String, Failure> {
    match given.strip_prefix("~/").zip(std::env::home_dir()) {
        Some((rest, home)) => directory_text(&home.join(rest)),
        None => Ok(user().path_here(given.as_ref()).to_string_lossy().into_owned()),
    }
}

/// The flags of coding agents.
#[derive(Debug, clap::Args)]
pub(crate) struct AgentOptions {
    /// Access level: read, edit or full
    ///
    /// edit lets it change files and run commands inside its own sandbox. full turns off the sandbox and all permission checks.
    #[arg(long, value_name = "LEVEL", value_parser = agent_kinds::access)]
    access: Option<Access>,
    /// The model, by the agent's name for it
    #[arg(long)]
    model: Option<String>,
    /// Stop when all attempts have cost this much
    ///
    /// The agent checks it after each request, so the last request may exceed it. Only Claude Code reports prices.
    #[arg(long, value_name = "USD", value_parser = dollars, allow_negative_numbers = true)]
    budget: Option<f64>,
    #[command(flatten)]
    network: NetworkOption,
}

#[derive(Debug, clap::Args)]
pub(crate) struct NetworkOption {
    /// Let the agent's commands use the network
    ///
    /// This allows installs and local ports. Claude Code can be limited to some hosts, as in --network=pypi.org,*.npmjs.org.
    /// --network=none overrides .leasehold.toml.
    #[arg(long, value_name = "HOSTS", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) network: Option<Network>,
}

impl AgentOptions {
    pub(crate) fn add_to(&self, spec: &mut Spec) {
        (spec.access, spec.model, spec.budget) = (self.access, self.model.clone(), self.budget);
        spec.network.clone_from(&self.network.network);
    }
}

fn host(text: &str) -> Result<String, &'static str> {
    match text {
        "*" => Ok(text.into()),
        _ => host_name(text).map(|name| name.to_string()),
    }
}

pub(crate) fn host_name(text: &str) -> Result<HostName, &'static str> {
    text.parse::<HostName>().map_err(|invalid| invalid.rule)
}

fn dollars(text: &str) -> Result<f64, &'static str> {
    let amount = text.trim().trim_matches('$').trim();
    amount.parse().map_err(|_| "give an amount of dollars, such as 2.50")
}

/// The variables that `--env` names without a value.
pub(crate) fn copied(given: &[String]) -> impl Iterator<Item = &str> {
    given.iter().map(String::as_str).filter(|given| !given.contains('='))
}

/// Whether others can read the store. A SQLite file that does not exist yet will be private.
fn is_shared(url: &StoreUrl) -> bool {
    let is_new = matches!(url, StoreUrl::Sqlite(file) if !file.exists());
    !is_new && url.check_private().is_err()
}

/// Warns that the values of `--env` are stored where others can read them.
pub(crate) fn warn_if_shared(given: &[String], store: &StoreOption) {
    if !given.is_empty() && store.address().is_ok_and(|(url, _)| is_shared(&url)) {
        failure::warn(
            "everyone who shares this store can read the values of --env; put secrets into the worker's environment instead",
        );
    }
}

/// The variables that `--env` names.
pub(crate) fn variables(given: &[String]) -> Result<BTreeMap<String, String>, Failure> {
    let mut variables = BTreeMap::new();
    for (index, pair) in given.iter().enumerate() {
        let (name, value) = match pair.split_once('=') {
            Some((name, value)) => (name, value.to_owned()),
            None => match user().variable(pair)? {
                Some(value) => (pair.as_str(), value),
                // The word is not shown: it may be a secret whose name was forgotten.
                None => {
                    return Err(Failure::Refused(format!(
                        "--env number {} names a variable that is not set, or not UTF-8: export it, or give NAME=VALUE",
                        index + 1
                    )));
                }
            },
        };
        if variables.insert(name.to_owned(), value).is_some() {
            return Err(Failure::Refused(format!("--env sets {name:?} twice: give it once")));
        }
    }
    Ok(variables)
}

#[derive(Debug, clap::Args)]
pub(crate) struct WhenOptions {
    /// Start no earlier than 22:00, or in 10m
    ///
    /// Takes a time, or a duration from now. Until then the status is waiting_dependency.
    #[arg(long, alias = "delay", value_name = "TIME|DURATION", value_parser = start)]
    after: Option<Start>,
    /// Skip the task if it is still queued at this time, or this long from now
    #[arg(long, value_name = "TIME|DURATION", value_parser = Moment::parse)]
    expires: Option<Moment>,
    /// Start it earlier (up to 100) or later (-100)
    ///
    /// Each point moves the task ahead as if it had been submitted a minute earlier. The default is 0.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    priority: Option<i32>,
    /// Start it before all tasks that are waiting now
    ///
    /// Running tasks continue, and limits and dependencies still apply. Of several such tasks, the latest starts first.
    #[arg(long, conflicts_with = "priority")]
    next: bool,
}

#[derive(Debug, clap::Args, Serialize)]
struct RetryOptions {
    /// Retry the task until it has failed N times
    ///
    /// Each retry waits for a backoff. By default a task is not retried, and a timeout is never retried. A lost lease, a
    /// shutdown of the worker and a lack of resources do not count as failures.
    #[arg(long, value_name = "N")]
    max_failures: Option<u32>,
    /// Give up when a further attempt fails without changing a file of its worktree
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    stop_unchanged: bool,
    /// Run this command in further attempts and in `retry --resume`, to resume the work of the first. Give one quoted command line
    ///
    /// In both commands {id} is the id of the task, {attempt} the number of the attempt, and {session} the session that an
    /// earlier attempt of Claude Code (with --output-format stream-json) or Codex (with --json) has named. Where no attempt
    /// has begun on the machine, or no session is known, the first command runs again. ${id} is left to the shell, and
    /// {{id}} is the text {id}.
    #[arg(long, value_name = "CMD")]
    #[serde(skip)]
    retry_command: Option<String>,
    /// The longest delay after the first failure. It doubles with each failure [default: 1s]
    ///
    /// The actual delay is random, between zero and this duration.
    #[arg(long, value_name = "DURATION", value_parser = seconds, requires = "max_failures")]
    backoff: Option<f64>,
    /// The longest delay after any failure [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = seconds, requires = "max_failures")]
    backoff_cap: Option<f64>,
    /// Retry only after this exit code, or signal such as SIGKILL. Can be repeated [default: all]
    #[arg(long, value_name = "CODE|SIGNAL", value_delimiter = ',', allow_negative_numbers = true, value_parser = notation::end, requires = "max_failures")]
    #[serde(skip)]
    retry_on: Vec<i32>,
    /// Never retry after this exit code or signal. Can be repeated
    #[arg(long = "final", value_name = "CODE|SIGNAL", value_delimiter = ',', allow_negative_numbers = true, value_parser = notation::end, requires = "max_failures")]
    #[serde(skip)]
    never: Vec<i32>,
}

impl WhenOptions {
    pub(crate) fn read(&self) -> When {
        When {
            not_before: self.after.map(|start| start.moment.at),
            expires: self.expires.map(|moment| moment.at),
            priority: self.rank().unwrap_or(0),
        }
    }

    /// The priority, if a flag sets it.
    pub(crate) fn rank(&self) -> Option<i32> {
        self.next.then_some(When::NEXT).or(self.priority.map(|it| it.min(When::NEXT - 1)))
    }
}

/// The value of `--after`.
#[derive(Debug, Clone, Copy)]
struct Start {
    moment: Moment,
    unitless: Option<u64>,
}

fn start(text: &str) -> Result<Start, String> {
    let hint = |error| match text.starts_with(char::is_alphabetic) {
        true => format!("{error}; to start after a task, use --after-task"),
        false => error,
    };
    Ok(Start { moment: Moment::parse(text).map_err(hint)?, unitless: Moment::bare_seconds(text) })
}
