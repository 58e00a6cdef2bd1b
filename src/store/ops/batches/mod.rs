//! Batches. `leasehold_batch_tasks` has the status of each task, and everything else is derived from it.
//!
//! A trigger copies the statuses. There are no counters, so workers do not compete for one row, and any program may end a task. A
//! task that waits for a batch has one dependency, on the batch's id.

mod appending;
mod cancels;
mod conditions;
mod ending;
mod lists;
mod reading;
mod similar;
mod storing;

pub(crate) use appending::AppendBatch;
pub(super) use cancels::{awaiting_cancel, begin_cancel, cancel_reason};
pub(super) use conditions::{DUE, halted_limits};
pub(crate) use ending::{
    EndBatch, ForgetBatches, HaltBatch, batch_notification, due_batches, is_appended,
    wants_notification,
};
pub(super) use ending::{
    end_of_batch, forget_all_emptied, forget_emptied, forget_if_empty, locked as locked_batch,
    reopen, replace_tasks,
};
pub(crate) use lists::{ListUpdate, Withdrawal, list_notes};
pub(crate) use reading::{
    BatchName, BatchRow, Member, batch_beginning_with, batch_called, batch_members, batch_names,
    batches_named, count_stored_members, find_batch_row, last_settings, member_ids, members_among,
    members_needing_attention, open_failures, read_batch, recent_batches,
};
pub(super) use reading::{batch_row, batch_statuses, has_status};
pub(crate) use similar::{PlacedBatch, similar_batches};
pub(crate) use storing::{BatchedTask, Common, SubmitBatch};
