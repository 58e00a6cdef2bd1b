//! The settings of a task: directory, environment, time limit, retries and more.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::agent_options::{Access, AgentOptions, DEFAULT_BACKOFF, DEFAULT_MAX_FAILURES};
use super::allow::AllowList;
use super::contract::{Check, Contract};
use super::isolation::Isolation;
use super::network::Network;
use super::notes::TaskNotes;
pub use super::options::SettingsRefusal;
use super::options::TaskOptions;
use super::remote::Source;
use super::task::SubmitRefusal;
use super::worktree::WorktreeOptions;
use crate::domain::notifications::notification::Notify;
use crate::domain::scheduling::gpus::{MAX_GPUS, VISIBLE_DEVICES};
use crate::domain::scheduling::queue_time::QueueTime;
use crate::domain::scheduling::retry::RetryPolicy;
use crate::domain::text::json;
use crate::domain::text::notation::excerpt;

/// The entry of [`TaskSettings::shell`] that names the submitter's host. Only tasks on a shared store have it.
pub(crate) const SUBMIT_HOST: &str = "LEASEHOLD_SUBMIT_HOST";

/// The highest resource limit. The kernel and the stores cannot represent larger numbers, or read them as "no limit".
const MOST: u64 = i64::MAX.unsigned_abs();

/// The settings of one task. Later versions add fields, so end a literal with `..TaskSettings::default()`.
///
/// ```
/// use leasehold::types::TaskSettings;
/// let settings = TaskSettings { timeout: Some(60.0), ..TaskSettings::default() };
/// assert!(settings.check().is_ok());
/// ```
///
/// The `Debug` form does not show the values of variables.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TaskSettings {
    /// The working directory. Absent means the worker's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cwd: Option<String>,
    /// Additional environment variables. Their values may be secrets: no command shows them, and the store deletes them
    /// when the task ends.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// The time limit, in seconds. After it the task ends as `timed_out`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<f64>,
    /// The task is stopped when it has written nothing for so long, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub idle_timeout: Option<f64>,
    /// The time between SIGTERM and SIGKILL when the task is stopped, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grace: Option<f64>,
    /// The command of the next attempts on a machine where an earlier one has begun. `{id}`, `{attempt}` and `{session}` in
    /// both commands are replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_command: Option<Vec<String>>,
    /// When the task is retried after a failure. Absent means never.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry: Option<RetryPolicy>,
    /// When the task starts. These values have their own columns, and do not count when an idempotency key is compared.
    #[serde(skip)]
    pub when: When,
    /// The resource limits of each process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limits: Option<TaskLimits>,
    /// How many whole GPUs the task needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gpus: Option<u32>,
    /// What the task must produce, besides exit code 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contract: Option<Contract>,
    /// Who is notified when the task ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notify: Option<Notify>,
    /// Variables of the submitter's shell, such as `PATH`. They are no secrets and stay stored, and they do not count
    /// when an idempotency key is compared.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub shell: BTreeMap<String, String>,
    /// Whether the command of the task needs no allow-list, because the submitter can run it anyway. A submit refuses
    /// this unless [only its user can write](crate::store::StoreUrl::check_private) the store, and so does a worker.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub permitted: bool,
    /// The [trace context](https://www.w3.org/TR/trace-context/) of the submitter, which becomes `TRACEPARENT`. It does not
    /// count when an idempotency key is compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traceparent: Option<String>,
    /// The name of the task. It has its own column, and does not count when an idempotency key is compared.
    #[serde(skip)]
    pub name: Option<String>,
    /// The submitter of a new task. [`Queue::acting_as`](crate::Queue::acting_as) sets it, and it has its own column.
    #[serde(skip)]
    pub submitter: Option<String>,
    /// The options of a coding agent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agent: Option<AgentOptions>,
    /// The limit that stands for the task's account at a provider. It closes when the account cannot be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The git worktree that the task runs in. Absent means that it runs in `cwd` itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worktree: Option<WorktreeOptions>,
    /// The file with the submitter's environment. It does not count when an idempotency key is compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<String>,
    /// The id of the batch that the task belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<String>,
    /// Where the settings have come from.
    #[serde(rename = "parameter_env", skip_serializing_if = "TaskNotes::has_nothing_to_store")]
    pub notes: TaskNotes,
    /// The options, such as `merge` and `cpus`. They are stored beside the other fields.
    #[serde(flatten)]
    #[serde(
        serialize_with = "TaskOptions::write_given",
        deserialize_with = "TaskOptions::read_rest"
    )]
    pub options: TaskOptions,
    /// The run of lionagi Studio that this task executes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub studio: Option<StudioRun>,
    /// Whether `cwd` is left out when an idempotency key is compared, since the submitter has not asked for it.
    #[serde(skip)]
    pub is_cwd_implied: bool,
}

/// A run that lionagi Studio has routed through the queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StudioRun {
    /// The id of Studio's invocation.
    pub invocation: String,
    /// The host whose state directory has the command and its environment.
    pub host: String,
    /// Whether it resumes a session.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_resume: bool,
}

/// The default times for tasks of one kind.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct KindDefaults {
    /// As [`TaskSettings::timeout`].
    pub timeout: Option<f64>,
    /// As [`TaskSettings::grace`].
    pub grace: Option<f64>,
}

/// When a task starts.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct When {
    /// The task does not start before this time, in Unix seconds.
    pub not_before: Option<f64>,
    /// The task is skipped if it has not started by this time, in Unix seconds.
    pub expires: Option<f64>,
    /// From -100 to 100, or [`When::NEXT`]. Each step counts like one minute of waiting in the queue.
    pub priority: i32,
}

impl When {
    /// The priority that puts a task ahead of all that are waiting, however old they are.
    pub const NEXT: i32 = QueueTime::NEXT;

    /// The time by which the queue sorts a task that is submitted `at`. Both are in Unix seconds.
    pub fn place(&self, at: f64) -> f64 {
        QueueTime::place_of(at, self.priority)
    }
}

pub(super) fn checked_priority(priority: i32) -> Result<i32, SettingsRefusal> {
    let rule =
        "give a number from -100 to 100, or start the task before all others with next (--next)";
    match priority {
        -100..=100 => Ok(priority),
        _ => Err(SettingsRefusal { setting: "priority", given: priority.to_string(), rule }),
    }
}

/// Resource limits for each process of a task. Absent means the worker's limit. They need a worker with guardians.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TaskLimits {
    /// Open file descriptors.
    #[serde(rename = "nofile", skip_serializing_if = "Option::is_none")]
    pub open_files: Option<u64>,
    /// Bytes of address space.
    #[serde(rename = "as", skip_serializing_if = "Option::is_none")]
    pub address_space: Option<u64>,
    /// Seconds of processor time.
    #[serde(rename = "cpu", skip_serializing_if = "Option::is_none")]
    pub cpu_seconds: Option<u64>,
}

/// Shown instead of the value of a variable.
const HIDDEN: &str = "***";

impl fmt::Debug for TaskSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TaskSettings({}, {:?})", self.without_values().text(), self.when)
    }
}

/// The one list of the commands in a task's settings, borrowed with `as_ref` or `as_mut`. The allow-list, the size limits and the
/// placeholders of a batch apply to each.
macro_rules! commands {
    ($settings:ident, $options:expr, $borrow:ident) => {
        [
            (
                $settings
                    .contract
                    .$borrow()
                    .and_then(|it| it.check.$borrow())
                    .map(|Check { argv, .. }| argv),
                false,
            ),
            ($settings.retry_command.$borrow(), true),
            ($settings.worktree.$borrow().and_then(|it| it.setup.$borrow()), false),
        ]
        .into_iter()
        .filter_map(|(argv, is_filled)| Some((argv?, is_filled)))
        .chain($options.texts().commands.into_iter().map(|argv| (argv as _, false)))
    };
}

impl TaskSettings {
    /// A copy of the field `options`.
    pub fn options(&self) -> TaskOptions {
        self.options.clone()
    }

    /// Whether the task was submitted with `hold`, and so starts out paused.
    pub fn is_held(&self) -> bool {
        self.notes.is_held
    }

    /// Turns the sizes that a batch has filled into numbers.
    pub(crate) fn resolve_sizes(&mut self) -> Result<(), SettingsRefusal> {
        self.options.resolve_sizes(&mut self.gpus)
    }

    /// The URL of the remote that a worker may clone for the task.
    pub(crate) fn remote(&self) -> Option<String> {
        Some(self.options.source.as_ref()?.url.clone())
    }

    /// Gives a new task a setup command that runs only in a worker's own clone.
    pub(crate) fn set_up_clones_with(&mut self, argv: Vec<String>) {
        self.options.source = Some(Box::new(Source { setup: Some(argv), ..Source::default() }));
    }

    /// Makes that the task's setup command, unless it has one.
    pub(crate) fn use_clone(&mut self) {
        let setup = self.options.source.as_ref().and_then(|source| source.setup.clone());
        self.worktree.iter_mut().for_each(|tree| tree.setup = tree.setup.take().or(setup.clone()));
    }

    /// The same settings with `***` for the value of each variable.
    #[must_use]
    pub fn without_values(&self) -> TaskSettings {
        let mut settings = self.clone();
        settings.env.values_mut().for_each(|value| *value = HIDDEN.into());
        settings
    }

    /// The time limit of an attempt, in seconds, with extra time for the checks of the contract.
    pub(crate) fn attempt_limit(&self) -> Option<f64> {
        // An agent's check may wait for its turn and be repeated, so only the runner limits each command.
        if self.agent.is_some() && self.check_line().is_some() || self.proves() {
            return None;
        }
        let allowance = self.contract.as_ref().map_or(0.0, Contract::allowance);
        self.timeout.map(|timeout| timeout + allowance)
    }

    /// Whether lionagi's worker would ignore something that matters. Names and start times have no effect on its work.
    pub(crate) fn need_leasehold(&self) -> bool {
        let When { not_before, priority, .. } = self.when;
        let harmless = When { not_before, priority, expires: None };
        let (name, traceparent) = (self.name.clone(), self.traceparent.clone());
        let submitter = self.submitter.clone();
        *self
            != TaskSettings {
                name,
                submitter,
                traceparent,
                when: harmless,
                ..TaskSettings::default()
            }
    }

    /// Whether the worker collects the results of the task.
    pub(crate) fn has_results(&self) -> bool {
        self.batch.is_some() || !self.options.metric.is_empty()
    }

    /// Keeps the values of these variables when the task ends, since they come from the parameters of its batch.
    pub(crate) fn keep_variables(&mut self, names: &[String]) {
        let values =
            names.iter().filter_map(|name| Some((name.clone(), self.env.get(name)?.clone())));
        self.notes.row_env.extend(values);
    }

    /// The id of the earlier task whose work this retry continues.
    pub fn resumed_task(&self) -> Option<String> {
        Some(self.options.resumes.as_ref()?.task_id.clone())
    }

    /// For a reply, the id of the first task of its conversation.
    pub fn reply_to(&self) -> Option<&str> {
        self.agent.as_ref()?.reply_to.as_deref()
    }

    /// The access level of a coding agent.
    pub fn access(&self) -> Option<Access> {
        self.agent.as_ref()?.access
    }

    /// Whether its agent runs commands in its own sandbox.
    pub(crate) fn uses_sandbox(&self) -> bool {
        self.access().is_some_and(|access| access != Access::Full)
    }

    /// What the agent's commands may connect to.
    pub fn network(&self) -> Network {
        self.options.network.clone().unwrap_or_default()
    }

    /// Makes this the task of a coding agent that may edit files and is retried.
    pub(crate) fn set_agent_defaults(&mut self) {
        self.agent.get_or_insert_default().access = Some(Access::Edit);
        self.retry = Some(RetryPolicy {
            max_failures: DEFAULT_MAX_FAILURES,
            base: DEFAULT_BACKOFF,
            ..RetryPolicy::default()
        });
    }

    /// Whether the submitter of an agent has chosen its number of failures.
    pub(crate) fn has_max_failures(&self) -> bool {
        let differs = |retry: &RetryPolicy| retry.max_failures != DEFAULT_MAX_FAILURES;
        self.options.has_max_failures || self.retry.as_ref().is_some_and(differs)
    }

    /// Whether an unanswered attempt with this exit code parks the task. A retry policy that the submitter has chosen comes first.
    pub(crate) fn outlasts_outage(&self, exit_code: i32) -> bool {
        let Some(policy) = &self.retry else { return true };
        // Only these tasks have a policy by default.
        let has_default = self.access().is_some() || self.studio.is_some();
        has_default && !self.has_max_failures() && policy.retries_after(exit_code)
    }

    /// Whether the agent's commands can install a package.
    pub(crate) fn may_download(&self) -> bool {
        self.network() != Network::Off || self.access() == Some(Access::Full)
    }

    pub(crate) fn isolation(&self) -> Isolation {
        self.options.isolate.unwrap_or_default()
    }

    /// Whether experiments follow a passed check. They are the default only for an editing agent with strict isolation.
    pub(crate) fn proves(&self) -> bool {
        let is_default =
            self.access() >= Some(Access::Edit) && self.isolation() == Isolation::Strict;
        self.worktree.is_some()
            && self.check_line().is_some()
            && self.options.prove.unwrap_or(is_default)
    }

    /// The command lines of the setup and the check.
    pub(crate) fn tree_commands(&self) -> Vec<String> {
        self.setup()
            .map(super::contract::command_line)
            .into_iter()
            .chain(self.check_line())
            .collect()
    }

    /// Whether it is an agent whose code runs only inside its sandbox.
    pub(crate) fn is_confined(&self) -> bool {
        self.access() == Some(Access::Edit) && self.tree_commands().is_empty()
    }

    pub(crate) fn check_line(&self) -> Option<String> {
        Some(super::contract::command_line(&self.contract.as_ref()?.check.as_ref()?.argv))
    }

    /// Whether nothing is set.
    pub fn is_empty(&self) -> bool {
        *self == TaskSettings::default()
    }

    /// Checks all settings.
    ///
    /// # Errors
    /// The first setting that is not valid.
    pub fn check(&self) -> Result<(), SettingsRefusal> {
        let refused = |setting, given: String, rule| Err(SettingsRefusal { setting, given, rule });
        if let Some(name) = self.name.as_ref().filter(|name| !is_name(name)) {
            let rule = "give 1 to 100 visible characters without spaces, beginning with a letter or a digit";
            return refused("name", format!("{:?}", excerpt(name)), rule);
        }
        if let Some(cwd) = &self.cwd
            && (!cwd.starts_with('/') || cwd.contains('\0'))
        {
            let rule = "give an absolute path, since a worker may run anywhere";
            return refused("cwd", format!("{:?}", excerpt(cwd)), rule);
        }
        for (name, value) in &self.env {
            if name.is_empty() || name.contains(['=', '\0']) {
                let rule = "give a name that is not empty and has no '='";
                return refused("env", format!("{:?}", excerpt(name)), rule);
            }
            if value.contains('\0') {
                let rule = "give a value without the character U+0000";
                return refused("env", format!("{}=…", excerpt(name)), rule);
            }
        }
        if let Some(count) = self.gpus.filter(|count| !(1..=MAX_GPUS).contains(count)) {
            return refused("gpus", count.to_string(), "give a number from 1 to 64");
        }
        if self.gpus.is_some() && self.env.contains_key(VISIBLE_DEVICES) {
            let rule =
                "the worker sets it to the assigned devices, so leave out the variable or gpus";
            return refused("env", format!("{VISIBLE_DEVICES} for a task with gpus"), rule);
        }
        let timeout = self.timeout.filter(|seconds| !(seconds.is_finite() && *seconds > 0.0));
        let grace = self.grace.filter(|seconds| !(seconds.is_finite() && *seconds >= 0.0));
        let idle = self.idle_timeout.filter(|seconds| !(seconds.is_finite() && *seconds > 0.0));
        for (setting, invalid) in [("timeout", timeout), ("idle_timeout", idle), ("grace", grace)] {
            if let Some(seconds) = invalid {
                return refused(setting, format!("{seconds} s"), "give a positive duration");
            }
        }
        if let Some(words) = &self.retry_command
            && (words.first().is_none_or(String::is_empty)
                || words.iter().any(|word| word.contains('\0')))
        {
            let rule = "give a program and its arguments";
            return refused("retry_command", excerpt(&format!("{words:?}")), rule);
        }
        self.options.check()?;
        let has_check =
            self.agent.is_some() || self.options.merge || !self.tree_commands().is_empty();
        if self.isolation() != Isolation::Off && !has_check {
            let rule = "it isolates the check and not the task itself, so give a check";
            return refused("isolate", "set for this task".into(), rule);
        }
        // An agent may yet get its check and its worktree from the project file.
        if self.options.prove == Some(true) && self.agent.is_none() && !self.proves() {
            let rule = "it repeats the check in fresh worktrees, so give a check and a worktree";
            return refused("prove", "set for this task".into(), rule);
        }
        match (self.network(), self.access()) {
            (Network::Off, _) | (_, Some(Access::Edit)) | (Network::Any, Some(Access::Full)) => {}
            (_, Some(Access::Full)) => {
                let rule = "full access has no sandbox to enforce it, so use the access level edit, or --network=none";
                return refused("network", "a list of hosts".into(), rule);
            }
            _ => {
                let rule = "it needs a coding agent with the access level edit; --network=none turns it off";
                return refused("network", "set for this task".into(), rule);
            }
        }
        let retry = self.retry.as_ref().and_then(RetryPolicy::problem);
        let notify = || self.notify.as_ref().and_then(Notify::problem);
        let agent = || self.agent.as_ref().and_then(AgentOptions::problem);
        let worktree = || self.worktree.as_ref()?.problem(self.cwd.is_some());
        if let Some((setting, given, rule)) = retry.or_else(notify).or_else(agent).or_else(worktree)
        {
            return refused(setting, given, rule);
        }
        let When { not_before, expires, priority } = self.when;
        for (setting, moment) in [("after", not_before), ("expires", expires)] {
            if let Some(moment) = moment.filter(|moment| !moment.is_finite()) {
                return refused(setting, moment.to_string(), "give a time");
            }
        }
        if expires.zip(not_before).is_some_and(|(expires, start)| expires <= start) {
            return refused(
                "expires",
                "before its start".into(),
                "give a time later than the start time",
            );
        }
        if priority != When::NEXT {
            checked_priority(priority)?;
        }
        let TaskLimits { open_files, address_space, cpu_seconds } = self.limits.unwrap_or_default();
        for (setting, limit) in
            [("nofile", open_files), ("as", address_space), ("cpu", cpu_seconds)]
        {
            if let Some(limit) = limit.filter(|limit| !(1..=MOST).contains(limit)) {
                return refused(setting, limit.to_string(), "give a number from 1 to 2^63-1");
            }
        }
        match self.contract.as_ref().and_then(|contract| contract.problem(self.cwd.is_some())) {
            Some((setting, given, rule)) => refused(setting, given, rule),
            None => Ok(()),
        }
    }

    /// Checks that the operator allows the commands in these settings: the setup, the contract's check and the
    /// notification's command.
    ///
    /// # Errors
    /// [`SubmitRefusal::CommandNotAllowed`].
    pub fn permit(&self, allow: &AllowList) -> Result<(), SubmitRefusal> {
        match self.programs().find(|name| !allow.allows(name)) {
            Some(name) => Err(SubmitRefusal::command(&name, allow)),
            None => Ok(()),
        }
    }

    /// The programs that these settings run.
    pub(crate) fn programs(&self) -> impl Iterator<Item = String> {
        self.task_programs().into_iter().chain(self.notify.as_ref().and_then(Notify::command))
    }

    /// The programs that run as a part of the task, which [`permitted`](Self::permitted) covers.
    pub(crate) fn task_programs(&self) -> Vec<String> {
        let mut programs = Vec::new();
        self.each_command(|argv| programs.extend(argv.first().cloned()));
        programs
    }

    /// Visits the check, retry and setup commands, and those in the task's options.
    pub(crate) fn each_command(&self, mut each: impl FnMut(&[String])) {
        commands!(self, self.options.clone(), as_ref).for_each(|(argv, _)| each(argv));
    }

    /// As [`each_command`](Self::each_command). `each` also gets whether the worker fills placeholders in the command.
    pub(crate) fn edit_commands(&mut self, mut each: impl FnMut(&mut [String], bool)) {
        commands!(self, self.options, as_mut).for_each(|(argv, is_filled)| each(argv, is_filled));
    }

    /// The command that prepares the task's worktree.
    pub(crate) fn setup(&self) -> Option<&[String]> {
        self.worktree.as_ref()?.setup.as_deref()
    }

    /// The task on whose branch this one builds. A reply continues its own branch instead.
    pub(crate) fn base_task(&self) -> Option<&str> {
        self.worktree.as_ref()?.base_task.as_deref().filter(|_| self.reply_to().is_none())
    }

    /// Fills in absent times from `defaults`.
    pub fn or(self, defaults: &KindDefaults) -> TaskSettings {
        TaskSettings {
            timeout: self.timeout.or(defaults.timeout),
            grace: self.grace.or(defaults.grace),
            ..self
        }
    }

    /// Takes over what `new` sets. The other settings stay, and so do the start times.
    #[must_use]
    pub fn changed_by(self, new: TaskSettings) -> TaskSettings {
        let mut notes = self.notes;
        notes.row_env.retain(|name, _| !new.env.contains_key(name));
        let mut env = self.env;
        env.extend(new.env);
        TaskSettings {
            name: new.name.or(self.name),
            cwd: new.cwd.or(self.cwd),
            timeout: new.timeout.or(self.timeout),
            idle_timeout: new.idle_timeout.or(self.idle_timeout),
            retry_command: new.retry_command.or(self.retry_command),
            grace: new.grace.or(self.grace),
            retry: new.retry.or(self.retry),
            limits: new.limits.or(self.limits),
            gpus: new.gpus.or(self.gpus),
            contract: new.contract.or(self.contract),
            notify: new.notify.or(self.notify),
            env,
            notes,
            options: self.options.changed_by(&new.options),
            when: new.when,
            ..self
        }
    }

    /// The settings as stored JSON text.
    pub fn text(&self) -> String {
        json::dumps(self)
    }

    /// Reads stored settings.
    ///
    /// # Errors
    /// The text is not valid, perhaps because a later version has written it.
    pub fn parse(text: &str) -> Result<TaskSettings, serde_json::Error> {
        serde_json::from_str(text)
    }
}

/// Whether this is a trace context that its submitter can hand on.
pub(crate) fn is_traceparent(text: &str) -> bool {
    let parts: Vec<&str> = text.split('-').collect();
    let is_hex = |part: &&str, length: usize| {
        part.len() == length
            && part.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b))
    };
    matches!(&parts[..], [version, trace, span, flags]
        if is_hex(version, 2) && is_hex(trace, 32) && is_hex(span, 16) && is_hex(flags, 2)
            && *version != "ff" && trace.contains(|c| c != '0') && span.contains(|c| c != '0'))
}

/// Whether a task or a schedule can have this name.
pub(crate) fn is_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric)
        && name.chars().all(|c| !c.is_whitespace() && !c.is_control())
        && name.chars().count() <= 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_settings_read_back_the_same() {
        let settings = TaskSettings {
            studio: None,
            batch: Some("b".into()),
            notes: TaskNotes {
                row_env: [("LR".to_string(), "0.1".to_string())].into(),
                ..TaskNotes::default()
            },
            options: TaskOptions { merge: true, cpus: Some(2), ..TaskOptions::default() },
            cwd: Some("/tmp/é".into()),
            env: [("A".to_string(), "b\n".to_string())].into(),
            timeout: Some(1.5),
            idle_timeout: Some(9.0),
            retry_command: Some(vec!["a".into(), "{id}".into()]),
            grace: Some(0.0),
            limits: Some(TaskLimits { address_space: Some(MOST), ..TaskLimits::default() }),
            retry: Some(RetryPolicy {
                only: vec![75, -9],
                never: vec![1],
                ..RetryPolicy::default()
            }),
            gpus: Some(2),
            when: When::default(),
            contract: Some(Contract { no_leftovers: true, ..Contract::default() }),
            notify: Some(Notify { within: Some(60.0), ..Notify::to("https://example.com/hook") }),
            shell: [("PATH".to_string(), "/bin".to_string())].into(),
            permitted: true,
            traceparent: Some("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".into()),
            name: None,
            submitter: None,
            agent: Some(AgentOptions { budget: Some(1.5), ..AgentOptions::default() }),
            account: Some("work".into()),
            worktree: Some(WorktreeOptions { base: Some("main".into()), ..Default::default() }),
            snapshot: Some("/state/environments/1/2".into()),
            is_cwd_implied: false,
        };
        assert_eq!(TaskSettings::parse(&settings.text()).unwrap(), settings);
        assert_eq!(TaskSettings::default().text(), "{}");
        assert!(TaskSettings::parse(r#"{"of_a_later_version": 5}"#).is_err());
    }

    #[test]
    fn notes_and_options_keep_their_stored_form() {
        let stored = r#"{"batch": "b", "parameter_env": {"LR": "0.1", "changed=": "{\"$N\": {\"original\": \"0a1b2c3d\", \"text\": \"N=2\"}}", "project_check=": ""}, "merge": true, "repair": {"task": "t"}}"#;
        let mut settings = TaskSettings::parse(stored).unwrap();
        assert_eq!(settings.row_variables(), ["LR", "N"]);
        assert_eq!(settings.changes().as_deref(), Some("N=2"));
        assert!(settings.notes.has_project_check && settings.options.merge);
        assert_eq!(settings.options.repair.take().unwrap().task, "t");

        settings.notes.is_held = true;
        settings.mark_copied(["LR"]);
        assert_eq!(settings.text(), stored.replace(r#", "repair": {"task": "t"}"#, ""));
    }

    #[test]
    fn invalid_settings_are_refused() {
        let bad = [
            TaskSettings { cwd: Some("relative".into()), ..TaskSettings::default() },
            TaskSettings {
                env: [("A=B".to_string(), String::new())].into(),
                ..TaskSettings::default()
            },
            TaskSettings {
                env: [("A".to_string(), "\0".to_string())].into(),
                ..TaskSettings::default()
            },
            TaskSettings { timeout: Some(0.0), ..TaskSettings::default() },
            TaskSettings { timeout: Some(f64::NAN), ..TaskSettings::default() },
            TaskSettings { grace: Some(-1.0), ..TaskSettings::default() },
            TaskSettings {
                limits: Some(TaskLimits { cpu_seconds: Some(0), ..TaskLimits::default() }),
                ..TaskSettings::default()
            },
            TaskSettings {
                limits: Some(TaskLimits { open_files: Some(MOST + 1), ..TaskLimits::default() }),
                ..TaskSettings::default()
            },
            TaskSettings {
                notify: Some(Notify::to("gopher://example.com")),
                ..TaskSettings::default()
            },
        ];
        for settings in bad {
            assert!(settings.check().is_err(), "{settings:?}");
        }
    }

    #[test]
    fn a_notified_command_must_be_allowed() {
        let settings =
            TaskSettings { notify: Some(Notify::to("command:tell")), ..TaskSettings::default() };
        assert!(settings.check().is_ok());
        assert!(settings.permit(&AllowList::parse("tell")).is_ok());
        let refusal = settings.permit(&AllowList::parse("other")).unwrap_err();
        assert!(refusal.to_string().contains("tell"), "{refusal}");
        let posted =
            TaskSettings { notify: Some(Notify::to("https://h/")), ..TaskSettings::default() };
        assert!(posted.permit(&AllowList::default()).is_ok());
    }
}
