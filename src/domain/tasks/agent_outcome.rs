//! How a coding agent says that it has ended.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::reason::ReasonCode;
use crate::domain::text::json::{Map, Value};
use crate::domain::text::stored_names::stored_names;

stored_names! {
    /// What a coding agent has said of its own work.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(rename_all = "snake_case")]
    #[non_exhaustive]
    pub enum AgentOutcome {
        /// It has done the work.
        Done = "done",
        /// It needs an answer.
        Question = "question",
        /// It cannot do the work.
        Blocked = "blocked",
    }
}

impl AgentOutcome {
    /// Whether the task has failed, and waits for a reply.
    pub fn needs_reply(self) -> bool {
        self != AgentOutcome::Done
    }

    /// The reason of such a task, and the word that introduces the agent's message.
    pub(crate) fn failure(self) -> Option<(ReasonCode, &'static str)> {
        match self {
            AgentOutcome::Done => None,
            AgentOutcome::Question => Some((ReasonCode::AGENT_QUESTION, "asks")),
            AgentOutcome::Blocked => Some((ReasonCode::AGENT_BLOCKED, "blocked")),
        }
    }
}

/// The evidence of a task's last transition, if its agent has named an outcome.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(tag = "kind", rename = "agent_outcome")]
pub(crate) struct Declared {
    pub outcome: AgentOutcome,
    /// Whether the task's contract is met, or it has none.
    pub is_contract_met: bool,
}

impl Declared {
    pub fn evidence(self) -> Option<Map> {
        Value::of(&self).ok()?.as_object().cloned()
    }

    pub fn of_evidence(stored: &str) -> Option<Declared> {
        serde_json::from_str::<[Declared; 1]>(stored).ok().map(|[declared]| declared)
    }
}
