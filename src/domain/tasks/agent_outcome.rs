//! How a coding agent says that it has ended.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::reason::{Reason, ReasonCode};
use crate::domain::text::json::Value;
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
    pub fn attach_to(self, reason: &mut Reason) {
        let grounds = reason.grounds();
        reason.evidence_refs.extend(Value::of(&self).ok().and_then(|it| it.as_object().cloned()));
        reason.set_grounds(&grounds);
    }

    pub fn of_evidence(stored: &str) -> Option<Declared> {
        let all: Vec<serde_json::Value> = serde_json::from_str(stored).ok()?;
        all.into_iter().find_map(|one| serde_json::from_value(one).ok())
    }
}
