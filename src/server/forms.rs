//! What clients send.

use leasehold::NewTask;
use leasehold::domain::settings::TaskSettings;
use leasehold::domain::status::Status;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;

use super::problem::Problem;

/// A new task, as `leasehold submit --from` reads it too.
#[derive(Debug, Clone)]
pub(crate) struct TaskForm(pub NewTask);

impl<'de> Deserialize<'de> for TaskForm {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<TaskForm, D::Error> {
        NewTask::deserialize(deserializer).map(TaskForm)
    }
}

impl JsonSchema for TaskForm {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "NewTask".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Members::json_schema(generator)
    }
}

/// A whole number in a range.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Within<const LEAST: i32, const MOST: i32>(i32);

impl<const LEAST: i32, const MOST: i32> Within<LEAST, MOST> {
    pub(crate) fn get(self) -> i32 {
        self.0
    }

    /// For ranges without negative numbers.
    pub(crate) fn count(self) -> u32 {
        self.0.unsigned_abs()
    }
}

impl<'de, const LEAST: i32, const MOST: i32> Deserialize<'de> for Within<LEAST, MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = i32::deserialize(deserializer).ok();
        let wrong = || serde::de::Error::custom(format!("give a number from {LEAST} to {MOST}"));
        number.filter(|number| (LEAST..=MOST).contains(number)).map(Within).ok_or_else(wrong)
    }
}

impl<const LEAST: i32, const MOST: i32> JsonSchema for Within<LEAST, MOST> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("From{LEAST}To{MOST}").into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "integer", "minimum": LEAST, "maximum": MOST })
    }
}

/// The number of an attempt.
pub(crate) type AttemptNumber = Within<1, { i32::MAX }>;

/// A text such as `90s` or `2h`, or a number of seconds.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Length {
    Text(#[schemars(regex(pattern = r"^[0-9]{1,5}(ms|s|m|h|d)$"))] String),
    Seconds(#[schemars(range(min = 0.001, max = 1e8))] f64),
}

/// One text or a list of texts.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Words {
    One(#[schemars(length(min = 1))] String),
    Many(#[schemars(length(min = 1))] Vec<String>),
}

/// A new task. It needs `command`, `agent` with `prompt`, or `action_kind` with `args`.
#[derive(JsonSchema)]
#[schemars(deny_unknown_fields, extend("examples" = [{ "command": ["make", "report"], "timeout": "2h", "max_failures": 3 }]))]
#[expect(dead_code, reason = "only the schema is used: the library reads the members itself")]
struct Members {
    /// The program and its arguments, or one line for sh. The operator must allow the program.
    command: Option<Words>,
    /// A coding agent: claude, codex or gemini. By default it has the access level edit, and is retried.
    agent: Option<String>,
    /// The prompt for the agent.
    prompt: Option<String>,
    /// The access level: read, edit or full. The operator must allow the level.
    #[schemars(regex(pattern = "^(read|edit|full)$"))]
    access: Option<String>,
    /// The model of the agent.
    model: Option<String>,
    /// The spending limit across all attempts, in US dollars.
    budget: Option<f64>,
    /// More flags for the agent. The operator must allow each.
    flags: Option<Words>,
    /// The limit of the agent's account, instead of that of its kind.
    account: Option<String>,
    /// claude, codex, agent, workflow or another kind.
    action_kind: Option<String>,
    /// The arguments of the kind, such as {"prompt": "review the diff"}.
    #[schemars(with = "Option<std::collections::BTreeMap<String, serde_json::Value>>")]
    args: (),
    /// host, unless something else is given.
    execution_target: Option<String>,
    /// What a worker must advertise.
    required_capabilities: Option<Vec<String>>,
    /// The limits that it uses.
    uses: Option<Words>,
    /// Stored as given.
    library_ref: Option<String>,
    /// Stored as given.
    library_content_hash: Option<String>,
    /// A repeated submit with the same key stores nothing.
    idempotency_key: Option<String>,
    /// A name, which finds the newest such task.
    name: Option<String>,
    /// The working directory.
    cwd: Option<String>,
    /// More environment variables. Nothing shows their values, and the store forgets them when the task has ended.
    env: Option<std::collections::BTreeMap<String, String>>,
    /// What the task reads from its standard input.
    stdin: Option<String>,
    /// How long an attempt may run.
    timeout: Option<Length>,
    /// Stop the task when it has written nothing for so long.
    idle_timeout: Option<Length>,
    /// The time between TERM and KILL.
    grace: Option<Length>,
    /// Start no earlier than this: a time, or a length of time from now.
    after: Option<String>,
    /// Skip the task if it has not started by then.
    expires: Option<String>,
    /// From -100 to 100. Each step counts like a minute of waiting.
    #[schemars(range(min = -100, max = 100))]
    priority: Option<i32>,
    /// Start when these tasks have completed: ids or names.
    after_task: Option<Words>,
    /// Start when these tasks have ended in any way.
    after_end: Option<Words>,
    /// Give up after so many failures instead of the first.
    #[schemars(range(min = 1, max = 1000))]
    max_failures: Option<u32>,
    /// The longest pause after the first failure. It doubles each time.
    backoff: Option<Length>,
    /// The longest pause after any failure.
    backoff_cap: Option<Length>,
    /// Retry only after these exit codes and signals.
    retry_on: Option<Vec<ExitOrSignal>>,
    /// Never retry after these.
    #[schemars(rename = "final")]
    never: Option<Vec<ExitOrSignal>>,
    /// The command of further attempts.
    retry_command: Option<Words>,
    /// How many descriptors each process may have open.
    #[schemars(range(min = 1))]
    nofile: Option<u64>,
    /// How much address space each process may have: bytes, or a text such as 4G.
    #[schemars(rename = "as")]
    address_space: Option<serde_json::Value>,
    /// How much processor time each process may use, in seconds.
    #[schemars(range(min = 1))]
    cpu: Option<u64>,
    /// What the task must leave behind to count as completed.
    contract: Option<std::collections::BTreeMap<String, serde_json::Value>>,
    /// Who is told when the task has ended: an address, or command:NAME.
    notify: Option<String>,
    /// How often the notification is tried.
    #[schemars(range(min = 1))]
    notify_attempts: Option<u32>,
    /// How long it is tried.
    notify_within: Option<Length>,
}

#[derive(JsonSchema)]
#[schemars(untagged)]
#[expect(dead_code, reason = "only the schema is used")]
enum ExitOrSignal {
    Code(#[schemars(range(min = 1, max = 255))] u8),
    Signal(#[schemars(regex(pattern = "^SIG[A-Z]+$"))] String),
}

/// Many tasks, which are stored together or not at all.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ManyForm {
    /// Tasks can wait for each other by their names.
    #[schemars(length(min = 1, max = 10_000))]
    pub tasks: Vec<TaskForm>,
}

/// What changes in a task that has not started. The rest stays.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EditForm {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The program and its arguments, or one line for sh. The operator must allow the program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Words>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cwd: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Length>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub idle_timeout: Option<Length>,
    /// The new start time, or a length of time from now. `0s` means now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    #[serde(skip_serializing)]
    pub priority: Option<Within<-100, 100>>,
}

impl EditForm {
    /// Whether other code runs after the change.
    pub(crate) fn runs_other(&self) -> bool {
        self.command.is_some() || self.cwd.is_some()
    }

    /// Applies the changes. The new command needs the operator's permission, like that of a new task.
    pub(crate) fn apply(&self, task: &mut NewTask) -> Result<(), Problem> {
        let mut members = json!(self);
        if self.command.is_none() {
            members["command"] = json!(["true"]);
        }
        let given: NewTask = serde_json::from_value(members).map_err(Problem::invalid)?;
        let runs_other = self.runs_other();
        if self.command.is_some() {
            if task.app.action_kind != given.app.action_kind {
                let detail = "only a command has a command: cancel the task and submit another one";
                return Err(Problem::invalid(detail));
            }
            task.app.args = given.app.args;
        }
        let settings = std::mem::take(&mut task.settings).changed_by(given.settings);
        // The secrets of the submitter were meant for the old command.
        let snapshot = settings.snapshot.clone().filter(|_| !runs_other);
        task.settings =
            TaskSettings { snapshot, permitted: settings.permitted && !runs_other, ..settings };
        Ok(())
    }
}

/// What a retry does not take from the old task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RetryForm {
    /// The variables whose values the store has forgotten.
    #[serde(default)]
    pub env: std::collections::BTreeMap<String, String>,
}

/// A follow-up for a coding agent.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReplyForm {
    /// The prompt.
    #[schemars(length(min = 1))]
    pub text: String,
    /// Variables, such as those whose values were erased when the task ended.
    #[serde(default)]
    pub env: std::collections::BTreeMap<String, String>,
}

/// A limit.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LimitForm {
    /// How many tasks may use it at once. null means any number. Close it to let nothing start.
    pub slots: Option<Within<1, 1_000_000>>,
}

/// How a limit closes.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CloseForm {
    /// When it opens by itself: a time, or a length of time from now. Without it, somebody must open it.
    pub until: Option<String>,
    pub reason: Option<String>,
}

/// A schedule and its task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScheduleForm {
    pub name: String,
    /// The five fields of cron, or a word such as @daily.
    #[schemars(extend("examples" = ["0 2 * * *"]))]
    pub cron: String,
    /// A time zone such as Europe/Berlin. The default is that of the server.
    pub zone: Option<String>,
    /// skip, queue or replace: what happens if the last task has not ended.
    #[schemars(regex(pattern = "^(skip|queue|replace)$"))]
    pub overlap: Option<String>,
    /// The task, without a name, a key or a start time of its own.
    pub task: TaskForm,
}

/// Checks a key that came with a request.
pub(crate) fn keyed(task: NewTask, key: Option<&str>) -> Result<NewTask, Problem> {
    match (key, &task.app.idempotency_key) {
        (None, _) => Ok(task),
        (Some(key), None) => Ok(task.key(key)),
        (Some(key), Some(own)) if key == own => Ok(task),
        _ => Err(Problem::invalid(
            "the header Idempotency-Key and the member idempotency_key differ: give one of them",
        )),
    }
}

/// Reads a moment as tasks have them: a time, or a length of time from now.
pub(crate) fn moment(text: &str) -> Result<f64, Problem> {
    let (now, zone) = (crate::view::times::now(), jiff::tz::TimeZone::system());
    leasehold::domain::notation::moment(text, now, &zone).map_err(Problem::invalid)
}

/// Reads the name of a status.
pub(crate) fn status(word: &str) -> Result<Status, String> {
    let known = Status::ALL.map(Status::as_str).join(", ");
    Status::parse(word).ok_or_else(|| format!("there is no status {word:?}: choose one of {known}"))
}
