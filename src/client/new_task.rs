//! A new task: built in Rust, or from a [`Spec`].

use std::borrow::Cow;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::tz::TimeZone;
use serde::{Deserialize, Deserializer};

use super::paths::Admitted;
use super::sizes;
use crate::agents::Agent;
use crate::clock::{Clock, SystemClock};
use crate::domain::capability::DEFAULT_TARGET;
use crate::domain::contract::Contract;
use crate::domain::json::Value;
use crate::domain::limit;
use crate::domain::notification::Notify;
use crate::domain::options::TaskOptions;
use crate::domain::retry::RetryPolicy;
use crate::domain::settings::{TaskSettings, When, is_traceparent};
use crate::domain::spec::{NewTaskRefusal, Spec, Words};
use crate::domain::task::{COMMAND, SubmitRules, TaskApplication, TaskSpec};
use crate::domain::worktree::WorktreeOptions;
use crate::store::ops::After;

/// A task to submit. It is checked when it is submitted.
///
/// ```
/// use std::time::Duration;
/// use leasehold::NewTask;
///
/// let build = NewTask::command("make").arg("all").cwd("/srv/app").timeout(Duration::from_secs(600));
/// let review = NewTask::agent("review the diff").key("review:42").max_failures(3);
/// let same: NewTask = serde_json::from_str(
///     r#"{"action_kind": "agent", "args": {"action_prompt": "review the diff"},
///         "idempotency_key": "review:42", "max_failures": 3}"#,
/// )?;
/// assert_eq!(review, same);
/// # Ok::<_, serde_json::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct NewTask {
    /// The columns of the task in their strict form.
    pub app: TaskApplication,
    /// Its directory, environment, limits and options.
    pub settings: TaskSettings,
    /// Its standard input.
    pub stdin: Option<Vec<u8>>,
    /// The tasks that it waits for.
    pub after: Vec<After>,
}

impl NewTask {
    /// A task of any kind, such as `flow`, or one that a worker has an adapter for.
    pub fn new(kind: impl Into<String>) -> NewTask {
        TaskApplication::new(kind, DEFAULT_TARGET).into()
    }

    /// A lionagi agent with this prompt: the kind `agent` of ADR-0071.
    ///
    /// **It needs lionagi's `li`** on the worker, and stays queued without it. To let a [`Runtime`](crate::Runtime) find it in
    /// `PATH`, set `launch` to [`LaunchSettings::from_environment`](crate::types::LaunchSettings::from_environment). For a coding
    /// agent without lionagi, use [`NewTask::claude`] or [`NewTask::codex`].
    pub fn agent(prompt: impl Into<String>) -> NewTask {
        NewTask::new("agent").argument("action_prompt", prompt.into())
    }

    /// Claude Code with this prompt, as `leasehold agent claude` queues it. Give it a [directory](NewTask::cwd).
    ///
    /// In a git repository, the agent edits a worktree of its own, and its work is committed to a branch, which
    /// [`Queue::worktree`](super::Queue::worktree) names. Elsewhere it edits the directory itself, unless you add
    /// [`worktree`](NewTask::worktree), which makes that an error.
    ///
    /// A failed attempt is resumed, up to five attempts. The task uses the limit `claude`, which pauses all such tasks while the
    /// account is out of quota. A [`Spec`] has the other options, such as the model and a check.
    ///
    /// A [`Runtime`](crate::Runtime) accepts and runs it after [`allow_agents`](crate::RuntimeConfig::allow_agents). A
    /// [`Queue`](super::Queue) without a worker needs `claude` among its [`own_kinds`](crate::Config::own_kinds).
    ///
    /// ```
    /// let task = leasehold::NewTask::claude("Fix the flaky login test").cwd("/srv/app").name("login");
    /// ```
    pub fn claude(prompt: impl Into<String>) -> NewTask {
        NewTask::coding_agent("claude", prompt.into())
    }

    /// As [`NewTask::claude`], with Codex. Its kind and its limit are `codex`.
    pub fn codex(prompt: impl Into<String>) -> NewTask {
        NewTask::coding_agent("codex", prompt.into())
    }

    /// As [`NewTask::claude`], with Gemini CLI. Its kind and its limit are `gemini`.
    pub fn gemini(prompt: impl Into<String>) -> NewTask {
        NewTask::coding_agent("gemini", prompt.into())
    }

    fn coding_agent(kind: &str, prompt: String) -> NewTask {
        let mut task = NewTask::new(kind).argument("prompt", prompt).uses(kind);
        task.settings.set_agent_defaults();
        task.settings.worktree = Some(WorktreeOptions::of_agent());
        task
    }

    /// The limit that stands for the account of a built-in coding agent, if the task uses it. A submit creates that limit.
    pub(super) fn agent_limit(&self) -> Option<&'static str> {
        let name = Agent::named(&self.app.action_kind)?.name;
        let is_used = self.app.required_capabilities.contains(&limit::token(name));
        (is_used && self.settings.agent.is_some()).then_some(name)
    }

    /// A program. Workers must allow it by name, and look it up in their `PATH`.
    pub fn command(program: impl Into<String>) -> NewTask {
        NewTask::new(COMMAND).argument("action_command", program.into())
    }

    /// Adds an argument to the command line of a [command](NewTask::command).
    #[must_use]
    pub fn arg(mut self, word: impl Into<String>) -> NewTask {
        let words = self.app.args.entry("action_command_args".into());
        let words = words.or_insert_with(|| Value::Array(vec![]));
        if let Value::Array(words) = words {
            words.push(Value::String(word.into()));
        }
        self
    }

    /// Adds arguments to the command line of a [command](NewTask::command).
    #[must_use]
    pub fn args<W: Into<String>>(self, words: impl IntoIterator<Item = W>) -> NewTask {
        words.into_iter().fold(self, NewTask::arg)
    }

    /// Sets an argument of the task's kind, such as `action_agent`.
    #[must_use]
    pub fn argument(
        mut self,
        name: impl Into<String>,
        value: impl Into<serde_json::Value>,
    ) -> NewTask {
        self.app.args.insert(name.into(), value.into().into());
        self
    }

    /// Sets where the task is executed. The default is `host`.
    #[must_use]
    pub fn target(mut self, target: impl Into<String>) -> NewTask {
        self.app.execution_target = target.into();
        self
    }

    /// Requires a capability, such as `gpu-exclusive`, that a worker must advertise.
    #[must_use]
    pub fn needs(mut self, capability: impl Into<String>) -> NewTask {
        self.app.required_capabilities.push(capability.into());
        self
    }

    /// Makes the task use a limit. The slots of the limit say how many of its tasks may run at once, on all workers together.
    #[must_use]
    pub fn uses(self, limit: &str) -> NewTask {
        self.needs(limit::token(limit))
    }

    /// Gives the task this many whole GPUs, in `CUDA_VISIBLE_DEVICES`. A worker assigns those of its
    /// [`gpus`](crate::RuntimeConfig::gpus).
    #[must_use]
    pub fn gpus(mut self, count: u32) -> NewTask {
        self.settings.gpus = Some(count).filter(|count| *count > 0);
        self
    }

    /// Reserves this many CPUs of its worker, and sets thread variables such as `OMP_NUM_THREADS`.
    #[must_use]
    pub fn cpus(mut self, count: u32) -> NewTask {
        self.settings.options.cpus = Some(count).filter(|count| *count > 0);
        self
    }

    /// Reserves this many bytes of its worker's memory. A worker with a memory cgroup kills the task if it uses more.
    #[must_use]
    pub fn mem(mut self, bytes: u64) -> NewTask {
        self.settings.options.mem = Some(bytes).filter(|bytes| *bytes > 0);
        self
    }

    /// Starts the task when another one has completed: its id, or its name. If the other one fails, this task is cancelled.
    #[must_use]
    pub fn after_task(self, task: impl Into<String>) -> NewTask {
        self.after(task, true)
    }

    /// Starts the task when another one has ended in any way.
    #[must_use]
    pub fn after_end(self, task: impl Into<String>) -> NewTask {
        self.after(task, false)
    }

    fn after(mut self, task: impl Into<String>, must_complete: bool) -> NewTask {
        self.after.push(After { task_id: task.into(), must_complete });
        self
    }

    /// Sets an idempotency key. Submitting the same task with the same key again stores nothing.
    #[must_use]
    pub fn key(mut self, key: impl Into<String>) -> NewTask {
        self.app.idempotency_key = Some(key.into());
        self
    }

    /// Names the task. The newest task with a name can be found by it.
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> NewTask {
        self.settings.name = Some(name.into());
        self
    }

    /// Sets the directory in which the task starts. The default is the worker's.
    #[must_use]
    pub fn cwd(mut self, directory: impl Into<String>) -> NewTask {
        self.settings.cwd = Some(directory.into());
        self
    }

    /// Sets an environment variable. Its value is erased when the task ends.
    #[must_use]
    pub fn env(mut self, name: impl Into<String>, value: impl Into<String>) -> NewTask {
        self.settings.env.insert(name.into(), value.into());
        self
    }

    /// Sets what the task reads from its standard input.
    #[must_use]
    pub fn stdin(mut self, bytes: impl Into<Vec<u8>>) -> NewTask {
        self.stdin = Some(bytes.into());
        self
    }

    /// Limits how long an attempt may run.
    #[must_use]
    pub fn timeout(mut self, length: Duration) -> NewTask {
        self.settings.timeout = Some(length.as_secs_f64());
        self
    }

    /// Stops the task when it has written nothing for this long. That counts as a failure.
    #[must_use]
    pub fn idle_timeout(mut self, length: Duration) -> NewTask {
        self.settings.idle_timeout = Some(length.as_secs_f64());
        self
    }

    /// Sets the command of further attempts, which can continue the work of the first attempt. `{session}` in this command
    /// becomes the session of Claude Code or Codex.
    #[must_use]
    pub fn retry_command<W: Into<String>>(mut self, words: impl IntoIterator<Item = W>) -> NewTask {
        self.settings.retry_command = Some(words.into_iter().map(Into::into).collect());
        self
    }

    /// Sets the time between `SIGTERM` and `SIGKILL` when the task is stopped. The default is 5 s.
    #[must_use]
    pub fn grace(mut self, length: Duration) -> NewTask {
        self.settings.grace = Some(length.as_secs_f64());
        self
    }

    /// Starts the task no earlier than this.
    #[must_use]
    pub fn not_before(mut self, moment: SystemTime) -> NewTask {
        self.settings.when.not_before = Some(unix_seconds(moment));
        self
    }

    /// Skips the task if it has not started by then.
    #[must_use]
    pub fn expires(mut self, moment: SystemTime) -> NewTask {
        self.settings.when.expires = Some(unix_seconds(moment));
        self
    }

    /// Sets the priority, from -100 to 100. Each step counts like a minute of waiting.
    #[must_use]
    pub fn priority(mut self, priority: i32) -> NewTask {
        self.settings.when.priority = priority;
        self
    }

    /// Starts the task before all that are waiting, however old they are.
    #[must_use]
    pub fn next(self) -> NewTask {
        self.priority(When::NEXT)
    }

    /// Stores the task paused, so that it starts only after [`Queue::resume_many`](super::Queue::resume_many). In the template of
    /// a batch, this pauses the batch.
    #[must_use]
    pub fn hold(mut self) -> NewTask {
        self.settings.notes.is_held = true;
        self
    }

    /// Gives up after this many failures instead of the first one.
    #[must_use]
    pub fn max_failures(self, failures: u32) -> NewTask {
        self.retry(RetryPolicy { max_failures: failures, ..RetryPolicy::default() })
    }

    /// Sets when the task is retried, and with which backoff.
    #[must_use]
    pub fn retry(mut self, policy: RetryPolicy) -> NewTask {
        self.settings.retry = Some(policy);
        self
    }

    /// Sets what the task must leave behind to count as completed.
    #[must_use]
    pub fn contract(mut self, contract: Contract) -> NewTask {
        self.settings.contract = Some(contract);
        self
    }

    /// Runs the task in a new git worktree of the repository at its [directory](NewTask::cwd). Its changes are committed to
    /// the branch `leasehold/NAME`. A [`Spec`] has the other options of a worktree.
    #[must_use]
    pub fn worktree(mut self) -> NewTask {
        self.settings.worktree.get_or_insert_default().is_default = false;
        self
    }

    /// Starts each turn from the newest code: the tip of the base branch, with its merged branch. The task gets a
    /// [worktree](Self::worktree), and its result is merged as one commit.
    #[must_use]
    pub fn stack(self) -> NewTask {
        let mut task = self.worktree();
        task.settings.options =
            TaskOptions { stack: true, merge: true, squash: true, ..task.settings.options };
        task
    }

    /// Makes the task wait for the one on whose branch it builds.
    pub(super) fn after_base(self) -> NewTask {
        match self.settings.base_task().map(str::to_owned) {
            Some(base) => self.after_task(base),
            None => self,
        }
    }

    /// Hands a [trace context](https://www.w3.org/TR/trace-context/) to the task as `TRACEPARENT`. An invalid one is ignored,
    /// as the standard says.
    #[must_use]
    pub fn traceparent(mut self, context: &str) -> NewTask {
        self.settings.traceparent = Some(context.to_owned()).filter(|text| is_traceparent(text));
        self
    }

    /// Notifies this receiver when the task has ended: a webhook URL, or `command:NAME`.
    #[must_use]
    pub fn notify(mut self, receiver: impl Into<String>) -> NewTask {
        self.settings.notify = Some(Notify::to(receiver.into()));
        self
    }
}

fn unix_seconds(moment: SystemTime) -> f64 {
    match moment.duration_since(UNIX_EPOCH) {
        Ok(since) => since.as_secs_f64(),
        Err(before) => -before.duration().as_secs_f64(),
    }
}

impl From<TaskApplication> for NewTask {
    fn from(app: TaskApplication) -> NewTask {
        NewTask { app, settings: TaskSettings::default(), stdin: None, after: Vec::new() }
    }
}

impl TryFrom<Spec> for NewTask {
    type Error = NewTaskRefusal;

    fn try_from(spec: Spec) -> Result<NewTask, NewTaskRefusal> {
        NewTask::from_spec(spec, SystemClock.now())
    }
}

/// Reads the JSON form of a [`Spec`].
impl<'de> Deserialize<'de> for NewTask {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<NewTask, D::Error> {
        let spec = Spec::from_json(&Value::deserialize(deserializer)?.to_string());
        spec.and_then(NewTask::try_from).map_err(serde::de::Error::custom)
    }
}

impl NewTask {
    /// Reads a task from JSON text and checks that `rules` know its kind, target and arguments. Relative times count from `now`, in Unix seconds.
    ///
    /// # Errors
    /// The first problem, with what to give instead.
    pub(crate) fn from_json_text(
        text: &str,
        rules: &SubmitRules,
        now: f64,
    ) -> Result<NewTask, NewTaskRefusal> {
        let task = NewTask::from_spec(Spec::from_json(text)?, now)?;
        task.app.check_names(rules)?;
        Ok(task)
    }

    /// Checks everything that needs no store. A submit does so too.
    ///
    /// # Errors
    /// The first rule that the task breaks.
    pub(crate) fn check(&self, rules: &SubmitRules) -> Result<TaskSpec, NewTaskRefusal> {
        let mut rules = Cow::Borrowed(rules);
        let paths = Admitted::default().admit(&self.app, &self.settings, &mut rules)?;
        let mut spec = TaskSpec::check(&self.app, &rules)?;
        spec.required_capabilities.extend(paths);
        self.settings.check()?;
        self.settings.permit(&rules.allow_commands)?;
        if rules.plans {
            sizes::check(&spec, &self.settings, self.stdin.as_deref(), &rules)?;
        }
        Ok(spec)
    }

    fn from_spec(spec: Spec, now: f64) -> Result<NewTask, NewTaskRefusal> {
        let mut task = NewTask::from(spec.application()?);
        let zone = if spec.needs_zone() { TimeZone::system() } else { TimeZone::UTC };
        spec.apply(&mut task.settings, now, &zone)?;
        task = spec.after_task.iter().flat_map(Words::to_vec).fold(task, NewTask::after_task);
        task = spec.after_end.iter().flat_map(Words::to_vec).fold(task, NewTask::after_end);
        Ok(NewTask { stdin: spec.stdin.map(|input| input.0), ..task })
    }
}

#[cfg(test)]
mod tests;

impl NewTask {
    /// The programs that the task names by path, as they are written.
    pub(crate) fn paths(&self) -> Vec<String> {
        let mut found = Vec::new();
        let _ = super::paths::visit(&self.app, &self.settings, |program| {
            found.push(program.to_owned());
            Ok(())
        });
        found
    }
}
