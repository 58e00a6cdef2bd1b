//! Counts tasks by their working directories.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::domain::status::Status;
use crate::domain::worktree::TARGET;
use crate::store::columns::JsonText;
use crate::store::engine::{Query, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_tasks, schedule_runs};

/// The tasks of one directory.
#[derive(Debug, Clone, Default)]
pub struct DirectoryUse {
    /// Where they were queued.
    pub directory: String,
    /// How many were counted.
    pub tasks: usize,
    /// Those that have not ended.
    pub unfinished: usize,
    /// The unfinished ones that run in the directory itself, without a worktree.
    pub in_place: usize,
    /// When the last one ended, in Unix seconds.
    pub last_ended_at: Option<f64>,
}

#[derive(Deserialize)]
struct Place {
    cwd: Option<String>,
}

pub(crate) fn directory_uses(with_ended: bool) -> impl Query<Output = Vec<DirectoryUse>> {
    query("count the tasks of directories", move |conn| {
        let mut uses = BTreeMap::<String, DirectoryUse>::new();
        for status in Status::ALL.into_iter().filter(|it| with_ended || !it.is_terminal()) {
            let rows: Vec<(Option<JsonText>, Option<String>, Option<f64>)> = schedule_runs::table
                .inner_join(
                    leasehold_tasks::table.on(leasehold_tasks::task_id.eq(schedule_runs::id)),
                )
                .filter(schedule_runs::status.eq(status.as_str()))
                .select((
                    leasehold_tasks::settings,
                    schedule_runs::execution_target,
                    schedule_runs::ended_at,
                ))
                .load(conn)?;
            for (settings, target, ended_at) in rows {
                let place = settings.and_then(|it| serde_json::from_str::<Place>(&it.0).ok());
                let Some(directory) = place.and_then(|place| place.cwd) else { continue };
                let found = uses.entry(directory).or_default();
                found.tasks += 1;
                if ended_at > found.last_ended_at {
                    found.last_ended_at = ended_at;
                }
                if !status.is_terminal() {
                    found.unfinished += 1;
                    found.in_place += usize::from(target.as_deref() != Some(TARGET));
                }
            }
        }
        Ok(uses.into_iter().map(|(directory, found)| DirectoryUse { directory, ..found }).collect())
    })
}
