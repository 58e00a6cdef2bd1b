//! Makes tasks wait for their dependencies and their start time.
//!
//! For new tasks this runs in the transaction of the insert, so that no worker can claim one too early, not even lionagi's.

use std::collections::BTreeMap;

use super::change::{Changes, swap_all};
use super::dependencies::{After, Awaited, store_dependencies};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::sets::Bulk;

/// A queued task that may have to wait. It has a row in `leasehold_tasks`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Held<'a> {
    pub id: &'a str,
    pub transition_id: &'a str,
    /// The dependencies to add.
    pub after: &'a [After],
    /// The start time, if it is still ahead.
    pub start: Option<f64>,
    /// The operator in the history.
    pub by: &'a str,
}

/// Stores the dependencies and the wake times, and takes the tasks that must wait out of the queue. `at` is in Unix seconds.
pub(super) fn hold_back(conn: &mut AnyConn, tasks: &[Held<'_>], at: f64) -> QueryResult<()> {
    let edges: Vec<_> = tasks.iter().map(|task| (task.id, task.after)).collect();
    let (mut groups, mut wakes) = (BTreeMap::<_, Vec<_>>::new(), Vec::new());
    for (task, awaited) in tasks.iter().zip(store_dependencies(conn, &edges)?) {
        let has_failed = matches!(awaited, Awaited::Failed(..));
        let is_dependent = has_failed || awaited == Awaited::Open;
        if is_dependent || task.start.is_some() {
            groups.entry((is_dependent, task.by)).or_default().push((task.id, task.transition_id));
        }
        // The next tick cancels a task whose dependency has failed.
        let wake_at = if has_failed { Some(0.0) } else { task.start };
        wakes.extend(wake_at.map(|at| (task.id, at.to_string())));
    }
    for ((is_dependent, by), tasks) in groups {
        let reason = &match is_dependent {
            true => Reason::new(ReasonCode::AFTER, "waiting for its dependencies"),
            false => Reason::new(ReasonCode::NOT_BEFORE, "waiting for its start time"),
        };
        let (from, to, principal) =
            (Status::Queued, Status::WaitingDependency, &Principal::operator(by));
        swap_all(conn, &Changes { from, to, reason, principal, at }, &tasks)?;
    }
    let wake = Bulk {
        sql: "UPDATE leasehold_tasks SET wake_at = moment FROM {rows} WHERE task_id = id",
        columns: [("id", "TEXT"), ("moment", "FLOAT")],
        shared: &[],
    };
    wake.run(conn, wakes.iter().map(|(id, at)| [Some(*id), Some(at)])).map(drop)
}
