//! What a table of results needs to know of one task. It outlives the task, so that pruning does not change a ranking.

use serde::{Deserialize, Serialize};

use super::cause::Cause;
use super::provenance::Provenance;
use crate::domain::text::json::Map;

/// One run of a row: its first task, or a retry.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RunRecord {
    pub task_id: String,
    pub status: String,
    /// In Unix seconds. It orders the runs of a row, so a stored task without retries leaves it 0.
    pub created_at: f64,
    pub results: Map,
    pub is_inferred: bool,
    /// What a retry or an edit has changed.
    pub changed: Option<String>,
    /// That of its latest attempt.
    pub provenance: Option<Provenance>,
    /// Present once the task is pruned.
    pub remains: Option<Remains>,
}

/// The fields of a task that are kept after it is pruned. Times are in Unix seconds.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Remains {
    pub kind: String,
    pub created_at: f64,
    pub ended_at: Option<f64>,
    pub attempts: i32,
    pub exit_code: Option<i32>,
    pub cause: Option<Cause>,
    /// How long all attempts ran.
    pub seconds: Option<f64>,
}

// Its numbers come from JSON and from the store, which have no NaN.
impl Eq for Remains {}
