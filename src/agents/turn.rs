//! The part of an agent's output that a later attempt needs if it runs only the check.

use serde::{Deserialize, Serialize};

use super::denials::DeniedCalls;

/// What a completed turn has reported, without its cost.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Turn {
    pub(super) session: Option<String>,
    pub(super) answer: Option<String>,
    pub(super) denied: Vec<String>,
    #[serde(flatten)]
    pub(super) denied_calls: DeniedCalls,
    pub(super) sandbox_fault: Option<String>,
    pub(super) has_run_command: bool,
    pub(super) hook_warning: Option<String>,
    pub(super) retracted: Option<String>,
    #[serde(default)]
    pub(super) started_commands: i32,
}

/// A turn whose check was interrupted, with what its contract looks at.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Unchecked {
    /// See [`ClaimedTask::request`](crate::domain::run::ClaimedTask::request).
    pub request: u64,
    pub attempt: i32,
    /// Absent for a plain command.
    pub turn: Option<Turn>,
    pub started_at: f64,
    pub leftovers: u64,
    pub stdout: Vec<u8>,
    /// How many attempts have passed the check, and have begun the experiments after it.
    #[serde(default)]
    pub begun_proofs: u32,
}
