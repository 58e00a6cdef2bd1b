//! The copy of a task's status in its batch. A trigger updates it, unless the task is replaced or gone.

use crate::domain::status::Status;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::leasehold_batch_tasks as members;

/// Gives the place of a task in its batch to the task `new_id` with this status. Returns false if it has no place.
pub(crate) fn swap_member(
    conn: &mut AnyConn,
    task_id: &str,
    (new_id, status): (&str, Status),
) -> QueryResult<bool> {
    let new = (members::task_id.eq(new_id), members::status.eq(status.as_str()));
    Ok(diesel::update(members::table.filter(members::task_id.eq(task_id)))
        .set(new)
        .execute(conn)?
        > 0)
}
