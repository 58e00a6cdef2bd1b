//! The copy of a task's status in its batch. A trigger updates it, unless the task is replaced or gone.

use crate::domain::status::Status;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::sets::{Bulk, Shared};

/// Gives the place of each task in its batch to another task, which has this status. Returns those that got a place.
pub(crate) fn swap_members(
    conn: &mut AnyConn,
    old_and_new: &[(&str, &str)],
    status: Status,
) -> QueryResult<Vec<String>> {
    let swap = Bulk {
        sql: "UPDATE leasehold_batch_tasks SET task_id = new_id, status = $1 FROM {rows} WHERE task_id = old_id
              RETURNING task_id AS id",
        columns: [("old_id", "TEXT"), ("new_id", "TEXT")],
        shared: &[Shared::Text(status.as_str())],
    };
    swap.run(conn, old_and_new.iter().map(|(old, new)| [Some(*old), Some(*new)]))
}
