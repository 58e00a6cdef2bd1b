//! The reads and writes of a store, one file for each subject.

mod accounts;
mod agent_runs;
mod announcements;
mod awaited;
mod batches;
mod bundles;
mod cancelling;
mod change;
mod checks;
mod claims;
mod consistency;
mod conversations;
mod dependencies;
pub(crate) mod directories;
mod edits;
mod events;
mod explain;
mod gpus;
mod holding;
mod kept_leases;
mod kept_runs;
mod leases;
mod limits;
mod lineage;
mod listeners;
mod listing;
mod merges;
mod missed_runs;
mod model_limits;
mod names;
mod namesakes;
mod needed;
mod neighbours;
mod new_notification;
mod obstacles;
mod on_host;
mod orphans;
mod outages;
mod outbox;
mod outcomes;
mod output_chunks;
mod overview;
mod parked;
mod pauses;
mod probe_now;
mod provenance;
mod prune;
mod questions;
mod quotas;
mod removed_costs;
mod report;
mod results;
mod retries;
mod reviews;
mod row_runs;
mod running_edits;
mod sandboxes;
mod schedules;
mod selection;
mod snapshots;
mod stacks;
mod state_tokens;
mod steps;
mod studio;
mod submits;
mod submitters;
mod task_pauses;
mod task_results;
mod tasks;
pub(crate) mod timeline;
mod transitions;
mod turns;
mod unbatched;
mod upcoming;
mod usage;
mod waking;
mod warned;
mod work_items;
mod work_turns;
mod workers;
mod worktrees;

use std::collections::HashMap;
use std::sync::Arc;

use diesel::result::QueryResult;

use super::engine::{AnyConn, Evidence};

pub use crate::store::fragments::{Position, START};

pub(crate) use accounts::{AccountWorks, WakeForProbes, has_parked_probes, next_probes};
pub(crate) use agent_runs::{AgentReport, AgentRun, FinishWith};
pub use agent_runs::{AgentResult, agent_result, list_partial_costs};
pub(crate) use announcements::{
    Announce, BeginAnnouncing, Drained, News, announced_among, changed_limits, drained,
    new_failures, newly_ended_work, next_announcement, recent_branches, work_is_news_since,
};
pub(crate) use awaited::awaited_tasks;
pub(crate) use batches::{
    AppendBatch, BatchName, BatchRow, BatchedTask, Common, EndBatch, ForgetBatches, HaltBatch,
    ListUpdate, Member, PlacedBatch, SubmitBatch, Withdrawal, batch_beginning_with, batch_members,
    batch_names, batch_notification, batches_named, count_stored_members, due_batches,
    find_batch_row, is_appended, last_settings, list_notes, member_ids, members_among,
    members_needing_attention, open_failures, read_batch, recent_batches, similar_batches,
    wants_notification,
};
pub(crate) use bundles::{RecordImport, StoreBundle, find_bundle, unused_bundles};
pub use cancelling::{Cancel, Cancelled};
pub(crate) use cancelling::{CancelOutcome, CancelTasks};
#[cfg(feature = "postgres")]
pub(crate) use change::make_plain_changes;
pub use change::{Made, PlainChange, PlainKind};
pub(crate) use checks::is_sound_sqlite;
pub use checks::{
    EngineFacts, HeldBack, SchemaFacts, check_engine, check_feed, check_integrity, check_schema,
};
pub use claims::{
    Claim, ClaimOutcome, Conditions, Outstanding, PageStart, StartTask, busy, busy_keys,
    claimable_tasks, conditions, count_ready, find_args, ready_classes, ready_tasks,
};
pub(crate) use claims::{busy_among, queue_head, stored_task};
pub use consistency::{Verified, Verify};
pub(crate) use conversations::{Conversation, conversation_of, find_conversation};
pub use dependencies::{After, FindLinks, Missing, cancelled_after, dependencies_of};
pub(crate) use dependencies::{FindOwnLinks, waiting_dependents};
pub(crate) use edits::{BatchEdit, EditTasks, PackedEdit};
pub use edits::{Edit, Edited};
pub use events::{RemoveEvents, change_mark, event_before, list_events, newest_event};
pub use explain::{Beside, Circumstances, HoldingRun, SeeCircumstances, count_ahead, find_key};
pub(crate) use gpus::{ReportGpus, list_gpus};
pub(crate) use kept_leases::{HeldLease, held_leases};
pub(crate) use kept_runs::kept_run;
pub(crate) use leases::all_expired_leases;
pub use leases::{
    Adopt, Counted, ExpiredLease, LowerLeases, Reap, Renew, expired_leases, running_of, see_task,
    store_id, untrue_leases,
};
pub(crate) use limits::Room;
pub(crate) use limits::missing_limit;
pub use limits::{CloseLimit, RemoveLimit, SetLimit, list_limits};
pub(crate) use lineage::{latest_retry, retried_among};
pub(crate) use listeners::{BEATS, EventMark, is_announced, probe};
pub(crate) use listing::{
    Search, Settled, agent_results, count_matches, matching_positions, search_page, settled_page,
    waiting_needs,
};
pub(crate) use missed_runs::missed_spans;
pub(crate) use model_limits::{RecordModelUsage, SetModelLimit};
pub(crate) use names::{NamesOf, names_beginning_with};
pub(crate) use namesakes::{Called, Namesake, Preference, called, namesakes, preferred_batch};
pub(crate) use needed::{DirectoryUser, Needs, directory_user, needs};
pub(crate) use neighbours::{Side, neighbours};
pub(crate) use obstacles::{HostReport, ReportHost, host_reports, siblings, traits_of};
pub(crate) use on_host::{known_hosts, on_host_among};
pub(crate) use orphans::ForgetOrphans;
pub use outbox::{
    DueNotification, NotificationToSend, Resent, RetryNotification, SettleNotification,
    TakeNotification, Taken, due_notifications, find_notification, list_notifications,
    next_notification, notification_history, notification_of,
};
pub use outcomes::{Finish, Loss, Outcome};
pub(crate) use output_chunks::{
    LastOutput, OutputChunk, RetireChunks, SharedOutput, StoreChunks, Tail, chunk_sizes,
    ended_with_chunks, last_lines, shared_output,
};
pub(crate) use overview::count_ended;
pub use overview::{
    Group, PartOfDay, are_unique, count_tasks, ids_beginning_with, names_of, newest_tasks,
    part_of_day, task_page,
};
pub(crate) use pauses::paused_scopes;
pub use pauses::{Paused, Resume, StorePause, list_pauses, writes_under_way};
pub(crate) use probe_now::ProbeNow;
pub(crate) use provenance::{StoreCode, StoreProvenance, code_of_batches, provenance_of};
pub(crate) use prune::{DropRows, PruneRows, RowFate, resize_cache};
pub use prune::{Prune, Pruned, ended_tasks, restart_log, settled_notifications, whole_history};
pub(crate) use questions::{unanswered, unanswered_since};
pub(crate) use quotas::{RecordBill, RecordUsage, SetQuota, list_quotas};
pub(crate) use removed_costs::list_removed_costs;
pub(crate) use report::{
    Ended, Spent, SpentBy, TaskFacts, count_waiting, ended_since, spent_since, task_facts,
};
pub(crate) use results::{
    Discard, NewBase, Sequel, StoredResult, SubmitMerge, discarded, discarded_among, foundations,
    last_merges, merged_members, merges_among, stored_results,
};
pub(crate) use retries::{Candidate, retry_candidates};
pub use retries::{Fate, Obstacle, RetriedTasks, RetryTasks, Root};
pub(crate) use reviews::{SetNote, notes};
pub(crate) use row_runs::{RowRuns, row_runs};
pub(crate) use running_edits::{ExtendTimeouts, SetMaxParallel};
pub(crate) use sandboxes::{
    FailedProbe, PauseTodo, ResumeTodo, failed_probe, has_waiting_items, sandboxed_items,
};
pub(crate) use schedules::EditSchedule;
pub use schedules::{
    AddSchedule, ChangeSchedule, Fire, Fired, ScheduleChange, due_schedules, list_schedules,
};
pub(crate) use selection::{outlines, tasks_named, tasks_with};
pub(crate) use snapshots::{LastUser, SnapshotUse, outer_snapshots, snapshot_use, snapshots_of};
pub(crate) use stacks::{
    Examine, Release, Watched, last_ended_merge, merges_before, pending_merges, stacked_order,
    unsettled_merges, watched_results,
};
pub(crate) use state_tokens::MarkTask;
pub(crate) use steps::find_failed_step;
pub use steps::{StepRecord, StoreSteps, list_steps};
pub(crate) use studio::LinkInvocation;
pub use studio::{BeginInvocation, has_invocations};
pub use submits::{Submit, SubmitTasks, Submitted};
pub(crate) use submits::{SubmitInTurn, Turn, insert_together};
pub(crate) use submitters::{newest_of, submitters_of};
pub(crate) use task_pauses::{PauseTasks, task_pauses};
pub(crate) use task_results::{changed_members, having_results, results_of, standing_in};
pub(crate) use tasks::recent_settings;
pub use tasks::{
    AttemptCost, AttemptEnd, KeepHome, StoredSettings, StoredTask, find_settings, find_task,
    is_stored, leased_attempts, list_attempts, list_children, list_costs, list_tasks, list_workers,
    starts_of, stored_output, task_history,
};
pub(crate) use tasks::{settings_of, stdin_size, tasks_with_ids};
pub use transitions::{ChangeDispatch, ChangeStatus, Exit, Rejected};
pub(crate) use turns::{Grouped, grouped_tasks, running_elsewhere, still_queued};
pub(crate) use unbatched::{Unbatched, unbatched_ids};
pub(crate) use upcoming::has_work_within;
pub(crate) use usage::attempts_of;
pub use waking::{Due, Glance, WakeTask, due_tasks, glance, next_due};
pub use warned::needing_attention;
pub(crate) use work_items::{Turns, description_of, resumed_totals, turns_of, work_items};
pub(crate) use work_turns::{
    StoredTurns, ended_work, failed_work, recent_work, stored_turns, tasks_with_worktree,
};
pub use workers::{
    ForgetWorkers, Heartbeat, Leave, SetConcurrency, WorkerReport, last_heartbeat, list_builds,
    list_reports, read_clock,
};
pub(crate) use worktrees::{
    ForgetTree, StoreWorktree, base_worktree, has_open_reply, latest_worktree, needed_bases,
    session_worktrees, stored_diff, trees_with_open_replies, unimported, worktrees_of,
    worktrees_on_disk,
};

/// One page of a list.
#[derive(Debug)]
pub struct Page<T, P = Position> {
    /// The rows.
    pub rows: Vec<T>,
    /// The position after which the next page begins. Nothing on the last page.
    pub next: Option<P>,
}

impl<T, P> Page<T, P> {
    /// Returns a page that was read with this limit. `position` returns the position of a row.
    fn new(rows: Vec<T>, limit: i64, position: impl FnOnce(&T) -> Option<P>) -> Page<T, P> {
        let is_full = rows.len() as i64 >= limit;
        let next = rows.last().filter(|_| is_full).and_then(position);
        Page { rows, next }
    }
}

/// Returns a random number from 0 to 1, taken from the last digits of a transition's id. An operation that runs again gets
/// the same number.
fn fraction(transition_id: &str) -> f64 {
    let digits = transition_id.get(transition_id.len().saturating_sub(8)..).unwrap_or_default();
    u32::from_str_radix(digits, 16).map_or(1.0, |number| f64::from(number) / f64::from(u32::MAX))
}

/// Collects the values of each id, in their order.
fn grouped<T>(rows: impl IntoIterator<Item = (String, T)>) -> HashMap<String, Vec<T>> {
    let mut groups: HashMap<String, Vec<T>> = HashMap::new();
    for (id, value) in rows {
        groups.entry(id).or_default().push(value);
    }
    groups
}

/// A write to the store.
///
/// An operation opens no transaction. The caller may put several into one, and may run each again after a lost
/// transaction. So `run` must depend only on `self` and on the stored rows.
///
/// A refusal is part of the output, and comes before the first write. An error is always an error of the database.
pub trait Operation {
    /// A verb phrase for messages, such as `submit a task`.
    const NAME: &'static str;

    /// The result.
    type Output;

    /// The id of the row that the operation changes, if there is only one.
    fn subject(&self) -> Option<&str> {
        None
    }

    /// The keys that the transaction locks before `run` begins.
    fn exclusive_keys(&self) -> Vec<&str> {
        Vec::new()
    }

    /// A row that is stored if and only if the `run` that returned `output` was committed.
    ///
    /// It tells whether a commit succeeded when its answer was lost. If `run` wrote nothing, return nothing: a row with
    /// this id then comes from another transaction.
    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        let _ = output;
        None
    }

    /// The operation as a single plain change, if it is one. On PostgreSQL, one statement applies all pending plain changes.
    /// Skipped changes fall back to `run`, also after a lost connection, so `run` must detect a change that was already applied.
    fn plain_change(&self) -> Option<PlainChange<'_>> {
        None
    }

    /// The result after the statement has made the change.
    fn after_plain_change(&self, made: Made) -> Option<Self::Output> {
        let _ = made;
        None
    }

    /// The tasks that this operation inserts, if that is all of its work. Those of many callers are then inserted together.
    fn new_tasks(&self) -> &[Arc<Submit>] {
        &[]
    }

    /// The result after the tasks were inserted.
    fn after_insert(&self) -> Option<Self::Output> {
        None
    }

    /// Does the work.
    ///
    /// # Errors
    /// An error of the database. The caller then rolls back.
    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output>;
}
