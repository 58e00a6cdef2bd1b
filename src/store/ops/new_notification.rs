//! Stores new notifications, and builds the document of a task that has ended.

use super::tasks::{find_task, starts_of, stored_settings};
use super::work_items::work_items;
use super::worktrees::worktrees_of;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::{EndedTask, LATER, TaskFacts, dedup_key, kind_for, task_ended};
use crate::domain::settings::TaskSettings;
use crate::domain::work::facts::{Facts, Location, MergeOutcome, Role, TurnOutcome, Unfinished};
use crate::domain::worktree::{TARGET, Worktree};
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on};
use crate::store::fragments::Kept;
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{dispatch_outbox, leasehold_tasks};

/// A notification that is due at once.
#[derive(Debug)]
pub(super) struct NewNotification<'a> {
    pub id: &'a str,
    pub kind: &'static str,
    pub to: &'a str,
    pub document: String,
    /// Only one notification has this key.
    pub key: String,
    pub task_id: Option<&'a str>,
    pub attempts: u32,
    /// It expires after this many seconds.
    pub within: Option<f64>,
    /// When, in Unix seconds.
    pub at: f64,
}

impl NewNotification<'_> {
    /// Stores the notification, unless its id or its key is taken.
    pub fn insert(self, conn: &mut AnyConn) -> QueryResult<()> {
        use dispatch_outbox::dsl;
        let (at, now) = (self.at, due_in(conn, self.at, 0.0));
        let row = (
            dsl::id.eq(self.id),
            dsl::kind.eq(self.kind),
            dsl::deliver_to.eq(self.to),
            dsl::payload.eq(JsonText(self.document)),
            dsl::dedup_key.eq(self.key),
            dsl::status.eq(DispatchStatus::Pending.as_str()),
            dsl::attempt.eq(0),
            dsl::max_attempts.eq(i32::try_from(self.attempts).unwrap_or(i32::MAX)),
            dsl::next_attempt_at.eq(now.on(conn).assume_not_null()),
            dsl::ack_required.eq(0),
            dsl::schedule_run_id.eq(self.task_id),
            dsl::created_at.eq(at),
            dsl::expires_at.eq(self.within.map(|within| at + within)),
            dsl::updated_at.eq(at),
        );
        on!(conn, c => {
            let insert = diesel::insert_into(dsl::dispatch_outbox).values(row).on_conflict_do_nothing();
            Kept(insert.returning(dsl::id)).get_result::<String>(c).optional().map(drop)
        })
    }
}

/// Stores the notification of a task that has just ended, if its settings ask for one. The notification has the id of
/// the transition that ended the task.
pub(crate) fn leave_notification(
    conn: &mut AnyConn,
    task_id: &str,
    at: f64,
    transition_id: &str,
) -> QueryResult<()> {
    let settings = stored_settings(conn, task_id)?;
    let Some(notify) = settings.and_then(|settings| settings.notify) else { return Ok(()) };
    let Some(document) = task_document(conn, task_id, transition_id)? else { return Ok(()) };
    let notification = NewNotification {
        id: transition_id,
        kind: kind_for(&notify.to),
        to: &notify.to,
        document,
        key: dedup_key(task_id),
        task_id: Some(task_id),
        attempts: notify.attempts,
        within: notify.within,
        at,
    };
    // A conflicting row can only come from another program. It must not keep the task from ending.
    notification.insert(conn)
}

/// Adds the cost of the last attempt to the notification that this transition has just left, if there is one.
pub(super) fn add_cost(conn: &mut AnyConn, task_id: &str, transition_id: &str) -> QueryResult<()> {
    let row = dispatch_outbox::table.find(transition_id);
    if row.count().get_result::<i64>(conn)? > 0
        && let Some(document) = task_document(conn, task_id, transition_id)?
    {
        diesel::update(row).set(dispatch_outbox::payload.eq(JsonText(document))).execute(conn)?;
    }
    Ok(())
}

/// Builds the document of an ended task for the notification `event`. Returns nothing if the task was removed.
pub(super) fn task_document(
    conn: &mut AnyConn,
    task_id: &str,
    event: &str,
) -> QueryResult<Option<String>> {
    let Some(ended) = find_task(task_id.into()).run(conn)? else { return Ok(None) };
    let task = EndedTask {
        task_id,
        kind: &ended.action_kind,
        status: &ended.status,
        reason_code: ended.status_reason_code.as_deref().unwrap_or_default(),
        exit_code: ended.exit_code,
        attempts: ended.lease_attempts,
        created_at: ended.created_at,
        // lionagi's own worker stores no `ended_at`.
        ended_at: ended.ended_at.or(ended.updated_at).unwrap_or(ended.created_at),
    };
    let own = leasehold_tasks::table
        .find(task_id)
        .select((leasehold_tasks::name, leasehold_tasks::settings));
    let (name, settings): (Option<String>, Option<JsonText>) =
        own.first(conn).optional()?.unwrap_or_default();
    let settings = settings.and_then(|text| TaskSettings::parse(&text.0).ok());
    let mut facts = TaskFacts {
        name,
        summary: ended.status_reason_summary.clone().unwrap_or_default(),
        ..TaskFacts::default()
    };
    let settings = settings.unwrap_or_default();
    if settings.agent.is_some()
        && let Some(item) =
            work_items(vec![task_id.into()]).run(conn)?.remove(task_id).filter(|item| item.is_agent)
    {
        (facts.title, facts.total_usd) = (Some(item.title.clone()), item.spent.usd);
    }
    if ended.lease_attempts > 0 {
        facts.started_at = starts_of(vec![task_id.to_owned()]).run(conn)?.remove(task_id);
        if ended.execution_target.as_deref() == Some(TARGET) {
            facts.worktree = worktrees_of(vec![task_id.to_owned()]).run(conn)?.pop();
        }
    }
    facts.is_piece_of_work = facts.title.is_some() || settings.worktree.is_some();
    facts.work = facts_at_end(&ended, &settings, facts.worktree.as_ref());
    Ok(Some(task_ended(event, &task, &facts)))
}

/// The facts about a piece of work at the moment when this task of it ends. The user has had no time to take or discard it.
fn facts_at_end(task: &Run, settings: &TaskSettings, tree: Option<&Worktree>) -> Facts {
    let mut facts = task.facts();
    facts.location = match tree {
        Some(tree) if tree.awaits_import() => Location::NotImported,
        Some(tree) if tree.branch.is_some() => Location::OwnBranch,
        _ => Location::NoBranch,
    };
    facts.is_empty = tree.is_some_and(|tree| tree.stat.files == 0);
    if settings.options.merge && facts.turn.is_good() && facts.location == Location::OwnBranch {
        facts.unfinished = Some(Unfinished { role: Role::Merge, is_running: false });
    }
    let is_in_merge_queue = task.is_merge() || settings.options.repair.is_some();
    if is_in_merge_queue && matches!(facts.turn, TurnOutcome::Failed | TurnOutcome::CheckFailed) {
        facts.location = Location::OwnBranch;
        facts.merge = MergeOutcome::Stopped;
    }
    facts
}

/// The key of the notification about a closed limit. The notification has it while the limit stays closed.
pub(super) fn closing_key(limit: &str) -> String {
    format!("leasehold.closed:{limit}")
}

/// Frees the key of a limit that is no longer closed, so that its next closing is announced.
pub(super) fn forget_closing(conn: &mut AnyConn, limit: &str) -> QueryResult<()> {
    use dispatch_outbox::dsl;
    let announced = dsl::dispatch_outbox.filter(dsl::dedup_key.eq(closing_key(limit)));
    diesel::update(announced).set(dsl::dedup_key.eq(None::<String>)).execute(conn).map(drop)
}

/// Returns the moment `seconds` from now as `next_attempt_at` stores it. `at` is now by this host's clock. On
/// PostgreSQL the server's clock decides instead, as it does for leases.
pub(crate) fn due_in(conn: &AnyConn, at: f64, seconds: f64) -> Moment {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Moment::FromNow(seconds + LATER),
        AnyConn::Sqlite(_) => Moment::At(at + seconds + LATER),
    }
}
