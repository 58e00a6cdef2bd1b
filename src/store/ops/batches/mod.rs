//! Batches. `leasehold_batch_tasks` has the status of each task, and everything else is derived from it.
//!
//! A trigger copies the statuses. There are no counters, so workers do not compete for one row, and any program may end a task. A
//! task that waits for a batch has one dependency, on the batch's id.

mod conditions;
mod ending;
mod reading;
mod storing;

pub(super) use conditions::{DUE, halted_limits};
pub(crate) use ending::{EndBatch, HaltBatch, batch_notification, due_batches};
pub(super) use ending::{end_of_batch, forget_emptied, has_status, reopen, replace_task};
pub(crate) use reading::{
    BatchName, BatchRow, Member, batch_beginning_with, batch_called, batch_members, batch_names,
    earlier_tries, members_among, read_batch, recent_batches,
};
pub(super) use reading::{batch_row, batch_statuses};
pub(crate) use storing::{BatchedTask, Common, SubmitBatch};
