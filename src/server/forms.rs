//! What clients send.

use std::borrow::Cow;
use std::marker::PhantomData;

use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::spec::{Bytes, Seconds};
use leasehold::internal::domain::status::Status;
use leasehold::{NewTask, Patch, Spec};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::problem::{Answer, Problem};

/// JSON with the schema of `T`. The library parses it, so that errors are the same in every interface.
#[derive(Debug)]
pub(crate) struct Unparsed<T>(Box<RawValue>, PhantomData<T>);

impl<'de, T> Deserialize<'de> for Unparsed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Unparsed(Box::deserialize(deserializer)?, PhantomData))
    }
}

impl<T: JsonSchema> JsonSchema for Unparsed<T> {
    fn schema_name() -> Cow<'static, str> {
        T::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        T::json_schema(generator)
    }
}

impl<T> Unparsed<T> {
    pub(crate) fn text(&self) -> &str {
        self.0.get()
    }
}

impl Unparsed<Spec> {
    pub(crate) fn spec(&self) -> Answer<Spec> {
        Ok(Spec::from_json(self.0.get())?)
    }
}

impl Unparsed<Patch> {
    pub(crate) fn patch(&self) -> Answer<Patch> {
        Ok(Patch::from_json(self.0.get())?)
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

    fn schema_name() -> Cow<'static, str> {
        format!("From{LEAST}To{MOST}").into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "integer", "minimum": LEAST, "maximum": MOST })
    }
}

/// The number of an attempt.
pub(crate) type AttemptNumber = Within<1, { i32::MAX }>;

/// Many tasks, which are stored together or not at all.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ManyForm {
    /// Tasks can wait for each other by their names.
    #[schemars(length(min = 1, max = 10_000))]
    pub tasks: Vec<Unparsed<Spec>>,
}

/// What a retry does not take from the old task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RetryForm {
    /// For a batch: retry its tasks with these statuses, instead of its failures.
    #[serde(default)]
    pub statuses: Vec<String>,
    /// The variables whose values were erased when the task ended.
    #[serde(default)]
    pub env: std::collections::BTreeMap<String, String>,
    /// Continue from the checkpoint: keep the task directory, and begin with the retry command.
    #[serde(default)]
    pub resume: bool,
    /// Start the worktree from the current tip of its base branch, not from the old commit.
    #[serde(default)]
    pub update_base: bool,
    /// A new timeout.
    pub timeout: Option<Seconds>,
    /// A new number of CPUs to reserve.
    pub cpus: Option<u32>,
    /// A new amount of memory to reserve.
    pub mem: Option<Bytes>,
    /// Start before all tasks that are waiting now.
    #[serde(default)]
    pub next: bool,
}

impl RetryForm {
    pub(crate) fn statuses(&self) -> Result<Vec<Status>, Problem> {
        self.statuses.iter().map(|word| status(word).map_err(Problem::invalid)).collect()
    }
}

/// The pause of a task or a batch.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PauseForm {
    /// Why it is paused.
    pub reason: Option<String>,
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
    /// Another check. The operator must allow the program.
    pub check: Option<leasehold::types::Words>,
    /// Another setup command. The operator must allow the program.
    pub setup: Option<leasehold::types::Words>,
    /// Other network access. The operator must allow it.
    pub network: Option<leasehold::types::Network>,
    /// Whether to merge the result. The default is that of the task.
    pub merge: Option<bool>,
    /// Merge the new commits of the base branch first. A reply to stacked work always does.
    pub update_base: Option<bool>,
    /// Continue in a new session, which is told the conversation so far. Use it when the old one is lost or full.
    pub new_session: Option<bool>,
}

/// The options of a merge or a revert.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MergeForm {
    /// Variables, such as those whose values were erased when the task ended.
    #[serde(default)]
    pub env: std::collections::BTreeMap<String, String>,
    /// For a merge, a local branch that replaces the task's base, such as one that was deleted or renamed.
    pub into: Option<String>,
}

/// A limit.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LimitForm {
    /// How many tasks may use it at once. null means any number. Close it to let nothing start.
    /// A request with only bounds keeps the number.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub slots: Option<Option<Within<1, 1_000_000>>>,
    /// Start no attempt while less than this share of the weekly quota is left. null removes it, and omitting it keeps it.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 99))]
    pub reserve_percent: Option<Option<f64>>,
    /// Start no attempt after this many dollars in 24 hours. null removes it, and omitting it keeps it.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0.01, max = 1e9))]
    pub spend_usd: Option<Option<f64>>,
}

/// Tells a field that is null from one that is omitted.
fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    field: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(field).map(Some)
}

/// How a limit closes.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CloseForm {
    /// When it opens by itself: a time, or a duration from now. By default it stays closed.
    pub until: Option<String>,
    pub reason: Option<String>,
}

/// Checks a key that came with a request.
pub(crate) fn keyed(task: NewTask, key: Option<&str>) -> Result<NewTask, Problem> {
    match (key, &task.app.idempotency_key) {
        (None, _) => Ok(task),
        (Some(key), None) => Ok(task.key(key)),
        (Some(key), Some(own)) if key == own => Ok(task),
        _ => Err(Problem::invalid(
            "the header Idempotency-Key and the field key differ: give one of them",
        )),
    }
}

/// Reads a moment as tasks have them: a time, or a length of time from now.
pub(crate) fn moment(text: &str) -> Result<f64, Problem> {
    let (now, zone) = (crate::view::times::now(), jiff::tz::TimeZone::system());
    leasehold::internal::domain::notation::moment(text, now, &zone).map_err(Problem::invalid)
}

/// Reads the name of a status.
pub(crate) fn status(word: &str) -> Result<Status, String> {
    let known = Status::ALL.map(Status::as_str).join(", ");
    Status::parse(&word.trim().to_lowercase())
        .ok_or_else(|| format!("unknown status {:?}: choose one of {known}", excerpt(word)))
}
