//! A task between the queue and its executor.

use super::ending::ExecuteError;
use crate::domain::scheduling::queue_time::QueueTime;
use crate::domain::scheduling::{limit, stagger};
use crate::domain::text::fnv::fnv;
use crate::domain::text::json::{self, Map, Value};

/// One attempt of a task. Each claim begins a new attempt.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Attempt {
    /// The task's id.
    pub task_id: String,
    /// The number of the attempt, from 1.
    pub attempt: i32,
}

/// A queued task without its arguments. They may be large, so the claim reads them.
#[derive(Debug, Clone, PartialEq)]
pub struct QueuedTask {
    /// The task's id.
    pub id: String,
    /// The task's kind, which decides how the task is launched.
    pub action_kind: String,
    /// The required capabilities, as stored JSON text.
    pub required_capabilities: Option<String>,
    /// The execution target. Absent or empty means any.
    pub execution_target: Option<String>,
    /// Only one task with this key may run at a time.
    pub concurrency_key: Option<String>,
    /// When it was queued, in Unix seconds.
    pub queued_at: Option<f64>,
}

impl QueuedTask {
    /// Its place in the queue, in Unix seconds.
    pub(crate) fn place(&self) -> Option<f64> {
        self.queued_at.map(|at| QueueTime(at).place())
    }

    /// Adds what the claim has read.
    pub fn claimed(self, attempt: i32, action_args: Map) -> ClaimedTask {
        ClaimedTask {
            id: self.id,
            action_kind: self.action_kind,
            action_args,
            lease_attempts: attempt,
            required_capabilities: self.required_capabilities,
            execution_target: self.execution_target,
            concurrency_key: self.concurrency_key,
            queued_at: self.queued_at,
        }
    }

    /// The limits that the task uses.
    pub fn limits(&self) -> impl Iterator<Item = &str> {
        limit::used(self.required_capabilities.as_deref().unwrap_or_default())
    }

    /// The least time between two starts of its batch, in seconds.
    pub(crate) fn stagger(&self) -> Option<f64> {
        stagger::needed(self.required_capabilities.as_deref()?)
    }
}

/// Reads stored arguments. `None` means that the task's row is gone.
///
/// # Errors
/// The row is gone, or the arguments are not a JSON object.
pub fn read_args(text: Option<&str>) -> Result<Map, ExecuteError> {
    let args = match text {
        Some("") => return Ok(Map::new()),
        Some(text) => json::parse(text).ok(),
        None => None,
    };
    match args {
        Some(Value::Object(args)) => Ok(args),
        _ => Err(ExecuteError {
            kind: "ArgsUnreadable".into(),
            message: "the stored action_args are no JSON object".into(),
        }),
    }
}

/// A claimed task, as its executor gets it.
#[derive(Debug, Clone, PartialEq)]
pub struct ClaimedTask {
    /// The task's id.
    pub id: String,
    /// The task's kind, which decides how the task is launched.
    pub action_kind: String,
    /// The task's arguments.
    pub action_args: Map,
    /// The number of the attempt, from 1.
    pub lease_attempts: i32,
    /// The required capabilities, as stored JSON text.
    pub required_capabilities: Option<String>,
    /// The execution target.
    pub execution_target: Option<String>,
    /// The concurrency key.
    pub concurrency_key: Option<String>,
    /// When it was queued, in Unix seconds.
    pub queued_at: Option<f64>,
}

impl ClaimedTask {
    /// The attempt that this claim began.
    pub fn attempt(&self) -> Attempt {
        Attempt { task_id: self.id.clone(), attempt: self.lease_attempts }
    }

    /// A hash of its id and its arguments, which the user may edit between two attempts.
    pub(crate) fn request(&self) -> u64 {
        fnv(format!("{}{}", self.id, json::dumps(&self.action_args)).as_bytes()) as u64
    }
}
