//! Tasks that are due: they are queued, skipped, or cancelled because a dependency failed.

use diesel::dsl::{exists, max, min};

use super::Operation;
use super::batches::{DUE, batch_row};
use super::change::{Change, WORKER, swap};
use super::dependencies::{Awaited, awaited};
use super::limits::next_opening;
use super::outbox::UNSENT;
use super::quotas::BOUNDED;
use super::stacks::{WATCHED, behind};
use super::tasks::locked_status;
use crate::domain::limit::UNTIL_OPENED;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::redrive::ended_in_words;
use crate::domain::schedule::WRONG_CLOCK;
use crate::domain::status::Status;
use crate::domain::stored_text::UNREADABLE_SCHEDULE;
use crate::domain::transition::Principal;
use crate::domain::words::short_id;
use crate::store::engine::{AnyConn, Evidence, Query, query};
use crate::store::fragments::{Condition, Kept, QUEUED};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::{
    dispatch_outbox, leasehold_batches, leasehold_limits, leasehold_quotas, leasehold_results,
    leasehold_schedules, leasehold_tasks, leasehold_workers, schedule_runs,
};

const PAGE_ROWS: i64 = 500;
const LEASED: Condition = Condition("status = 'running' AND lease_expires_at IS NOT NULL");

/// What is due for a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// The task has waited long enough.
    Wake,
    /// The task was not started in time.
    Expiry,
}

/// Reads one page of the tasks that are due. Also returns whether there may be more.
pub fn due_tasks(now: Moment) -> impl Query<Output = (Vec<(String, Due)>, bool)> {
    query("read the tasks that are due", move |conn| {
        use leasehold_tasks::dsl;
        let now = now.of_read(conn);
        let woken: Vec<String> = dsl::leasehold_tasks
            .select(dsl::task_id)
            .filter(Condition("wake_at IS NOT NULL"))
            .filter(dsl::wake_at.le(now))
            .order((dsl::wake_at.asc(), dsl::task_id.asc()))
            .limit(PAGE_ROWS)
            .load(conn)?;
        let expired: Vec<String> = dsl::leasehold_tasks
            .select(dsl::task_id)
            .filter(Condition("expires_at IS NOT NULL"))
            .filter(dsl::expires_at.le(now))
            .order((dsl::expires_at.asc(), dsl::task_id.asc()))
            .limit(PAGE_ROWS)
            .load(conn)?;
        let woken = woken.into_iter().map(|id| (id, Due::Wake));
        let due: Vec<_> = woken.chain(expired.into_iter().map(|id| (id, Due::Expiry))).collect();
        let is_full = due.len() as i64 >= PAGE_ROWS;
        Ok((due, is_full))
    })
}

/// What shows whether a reaper has something to do. Times are in Unix seconds.
#[derive(Debug, Clone, PartialEq, Queryable)]
pub struct Glance {
    /// The clock of the store.
    pub clock: f64,
    /// How many tasks the worker was told to run at once, if it was.
    pub wanted_concurrency: Option<i32>,
    first_lease: Option<f64>,
    last_lease: Option<f64>,
    longest_lease: Option<f64>,
    first_wake: Option<f64>,
    first_expiry: Option<f64>,
    first_firing: Option<f64>,
    last_firing: Option<f64>,
    has_closed_limits: bool,
    has_quotas: bool,
    /// Whether a worker could not read a cron expression, and may have postponed a firing.
    has_unread_schedules: bool,
    has_due_batches: bool,
    /// Whether a stacked task waits to be released, or a merged branch has stacked work.
    pub(crate) has_stacks: bool,
    first_queued: Option<String>,
    first_unsent: Option<f64>,
    /// When a closed quota is probed next.
    first_probe: Option<f64>,
}

impl Glance {
    /// Returns when something is due next, if nothing is due now.
    pub fn quiet_until(&self, now: f64) -> Option<Option<f64>> {
        // A probe stays due while no task needs its limit.
        let probe = self.first_probe.filter(|at| *at > now);
        let next = [self.first_wake, self.first_expiry, self.first_firing, probe];
        let next = next.into_iter().flatten().min_by(f64::total_cmp);
        let is_untrue = |lease| self.longest_lease.is_some_and(|ttl| lease > now + 2.0 * ttl);
        let is_quiet = self.first_lease.is_none_or(|lease| lease >= now)
            && !self.last_lease.is_some_and(is_untrue)
            && self.last_firing.is_none_or(|fired_at| fired_at <= now + WRONG_CLOCK)
            && next.is_none_or(|next| next > now)
            && !self.has_closed_limits
            && !self.has_quotas
            && !self.has_unread_schedules
            && !self.has_due_batches;
        is_quiet.then_some(next)
    }

    pub(crate) fn is_probe_due(&self, now: f64) -> bool {
        self.first_probe.is_some_and(|at| at <= now)
    }

    /// Leaves out closed limits and quotas if no task is queued, since their opening would start nothing.
    pub(crate) fn without_unused_limits(self) -> Glance {
        match self.first_queued {
            Some(_) => self,
            None => Glance { has_closed_limits: false, has_quotas: false, ..self },
        }
    }

    /// Whether no task is queued and no notification is unsent.
    pub(crate) fn is_empty(&self) -> bool {
        self.first_queued.is_none() && self.first_unsent.is_none()
    }
}

/// Reads a [`Glance`]: the beginning of each index that a reaper needs, in one statement.
pub fn glance(worker_id: String) -> impl Query<Output = Glance> {
    query("see whether something is due", move |conn| {
        use leasehold_tasks::dsl as tasks;
        use schedule_runs::dsl as runs;
        let leases = runs::schedule_runs.select(runs::lease_expires_at).filter(LEASED);
        let glance = diesel::select((
            Moment::FromNow(0.0).on(conn).assume_not_null(),
            leasehold_workers::table
                .find(&worker_id)
                .select(leasehold_workers::wanted_concurrency)
                .single_value(),
            leases.order(runs::lease_expires_at.asc()).single_value(),
            leases.order(runs::lease_expires_at.desc()).single_value(),
            leasehold_workers::table.select(max(leasehold_workers::lease_ttl)).single_value(),
            tasks::leasehold_tasks
                .select(tasks::wake_at)
                .filter(Condition("wake_at IS NOT NULL"))
                .order(tasks::wake_at.asc())
                .single_value(),
            tasks::leasehold_tasks
                .select(tasks::expires_at)
                .filter(Condition("expires_at IS NOT NULL"))
                .order(tasks::expires_at.asc())
                .single_value(),
            leasehold_schedules::table
                .filter(leasehold_schedules::paused_at.is_null())
                .select(min(leasehold_schedules::next_at))
                .single_value(),
            leasehold_schedules::table
                .filter(leasehold_schedules::paused_at.is_null())
                .select(max(leasehold_schedules::fired_at))
                .single_value(),
            exists(leasehold_limits::table.filter(leasehold_limits::closed_until.is_not_null())),
            exists(leasehold_quotas::table.filter(BOUNDED)),
            exists(
                leasehold_schedules::table
                    .filter(leasehold_schedules::paused_at.is_null())
                    .filter(Condition(UNREADABLE_SCHEDULE)),
            ),
            exists(leasehold_batches::table.filter(DUE)),
            exists(runs::schedule_runs.select(runs::id).filter(behind(conn)))
                // With EXISTS, PostgreSQL would scan a table that it has analyzed while it was empty.
                .or(leasehold_results::table
                    .select(leasehold_results::task_id)
                    .filter(WATCHED)
                    .order(leasehold_results::task_id)
                    .single_value()
                    .is_not_null()),
            runs::schedule_runs
                .select(runs::id)
                .filter(QUEUED)
                .order((runs::queued_at.asc(), runs::id.asc()))
                .single_value(),
            dispatch_outbox::table
                .select(dispatch_outbox::next_attempt_at)
                .filter(UNSENT)
                .order((dispatch_outbox::next_attempt_at.asc(), dispatch_outbox::id.asc()))
                .single_value(),
            leasehold_limits::table
                .filter(leasehold_limits::closed_until.gt(Moment::FromNow(0.0).on(conn)))
                .filter(leasehold_limits::closed_until.lt(UNTIL_OPENED))
                .select(min(leasehold_limits::probe_at))
                .single_value(),
        ));
        Kept(glance).get_result(conn)
    })
}

/// Reads when the next task is due, the next schedule fires or the next limit opens, in Unix seconds.
pub fn next_due(now: f64) -> impl Query<Output = Option<f64>> {
    query("read when the next task is due", move |conn| {
        use leasehold_tasks::dsl;
        let wake: Option<Option<f64>> = dsl::leasehold_tasks
            .select(dsl::wake_at)
            .filter(Condition("wake_at IS NOT NULL"))
            .order((dsl::wake_at.asc(), dsl::task_id.asc()))
            .first(conn)
            .optional()?;
        let expiry: Option<Option<f64>> = dsl::leasehold_tasks
            .select(dsl::expires_at)
            .filter(Condition("expires_at IS NOT NULL"))
            .order((dsl::expires_at.asc(), dsl::task_id.asc()))
            .first(conn)
            .optional()?;
        let firing: Option<f64> = leasehold_schedules::table
            .select(min(leasehold_schedules::next_at))
            .filter(leasehold_schedules::paused_at.is_null())
            .first(conn)?;
        let opening = next_opening(now).run(conn)?;
        let times = [wake.flatten(), expiry.flatten(), firing, opening];
        Ok(times.into_iter().flatten().min_by(f64::total_cmp))
    })
}

/// Queues or skips a task that is due. If its status has changed meanwhile, only the due time is cleared.
#[derive(Debug, Clone)]
pub struct WakeTask {
    /// The task.
    pub task_id: String,
    /// What is due.
    pub due: Due,
    /// The current time, by the same clock as in [`due_tasks`].
    pub now: Moment,
    /// The time for the history, in Unix seconds.
    pub at: f64,
    /// The ids of up to two transitions: a task that expires while it waits is first queued, then skipped.
    pub transition_ids: [String; 2],
}

impl Operation for WakeTask {
    const NAME: &'static str = "queue or skip a task that is due";

    /// The new status. Nothing if the status did not change.
    type Output = Option<Status>;

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        output.is_some().then_some(Evidence::HistoryEntry(&self.transition_ids[0]))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use leasehold_tasks::dsl;
        let Some(from) = locked_status(conn, &self.task_id)? else { return Ok(None) };
        let row = dsl::leasehold_tasks.find(&self.task_id);
        let now = self.now.on(conn);
        // No row matches if another worker has done this already, or the time was changed.
        let cleared = match self.due {
            Due::Wake => diesel::update(row.filter(dsl::wake_at.le(now)))
                .set(dsl::wake_at.eq(None::<f64>))
                .execute(conn)?,
            Due::Expiry => diesel::update(row.filter(dsl::expires_at.is_not_null()))
                .set(dsl::expires_at.eq(None::<f64>))
                .execute(conn)?,
        };
        if cleared == 0 {
            return Ok(None);
        }
        let [first, second] = &self.transition_ids;
        match (self.due, from) {
            (Due::Wake, Status::RetryWait) => {
                self.queue(conn, from, &Reason::new(ReasonCode::RETRY_DUE, "backoff elapsed"))
            }
            (Due::Wake | Due::Expiry, Status::WaitingDependency) => {
                let due = match awaited(conn, &self.task_id)? {
                    // The wake time stays empty. The trigger sets it when one of the other tasks ends.
                    Awaited::Open if self.due == Due::Wake => return Ok(None),
                    Awaited::Failed(after_id, end) => return self.cancel(conn, &after_id, &end),
                    Awaited::Over => Reason::new(ReasonCode::AFTER_OVER, "dependencies finished"),
                    Awaited::None | Awaited::Open => {
                        Reason::new(ReasonCode::DUE, "start time reached")
                    }
                };
                let queued = self.queue(conn, from, &due)?;
                // After a downtime both times may have passed. The status graph has no edge from `waiting_dependency`
                // to `skipped`.
                if self.due == Due::Expiry || has_expired(conn, &self.task_id, self.at)? {
                    return skip(conn, &self.task_id, self.at, second);
                }
                Ok(queued)
            }
            (Due::Expiry, Status::Queued) => skip(conn, &self.task_id, self.at, first),
            _ => Ok(None),
        }
    }
}

impl WakeTask {
    /// Cancels a task that can never start, because another task had to complete first and did not.
    fn cancel(&self, conn: &mut AnyConn, after_id: &str, end: &str) -> QueryResult<Option<Status>> {
        let name = leasehold_tasks::table.find(after_id).select(leasehold_tasks::name);
        let name: Option<Option<String>> = name.first(conn).optional()?;
        let name = match name {
            Some(name) => name,
            None => batch_row(conn, after_id)?.map(|batch| batch.name),
        };
        let name = name.unwrap_or_else(|| short_id(after_id));
        let why = format!("dependency {name} {}", ended_in_words(end));
        let reason = Reason::new(ReasonCode::AFTER_FAILED, why);
        let (by, [transition_id, _]) = (Principal::system(WORKER), &self.transition_ids);
        let edge = (Status::WaitingDependency, Status::Cancelled);
        let change = Change::unleased(&self.task_id, edge, &reason, &by, self.at, transition_id);
        Ok(swap(conn, &change)?.map(|_| Status::Cancelled))
    }

    fn queue(
        &self,
        conn: &mut AnyConn,
        from: Status,
        reason: &Reason,
    ) -> QueryResult<Option<Status>> {
        let (by, [transition_id, _]) = (Principal::system(WORKER), &self.transition_ids);
        let edge = (from, Status::Queued);
        let change = Change::unleased(&self.task_id, edge, reason, &by, self.at, transition_id);
        Ok(swap(conn, &change)?.map(|_| Status::Queued))
    }
}

/// Whether it is too late to start the task.
pub(crate) fn has_expired(conn: &mut AnyConn, task_id: &str, now: f64) -> QueryResult<bool> {
    use leasehold_tasks::dsl;
    let expires_at = dsl::leasehold_tasks.find(task_id).select(dsl::expires_at);
    let expires_at: Option<Option<f64>> = expires_at.first(conn).optional()?;
    Ok(expires_at.flatten().is_some_and(|at| at <= now))
}

/// Skips a queued task that has expired. Returns the new status, or nothing if the task is no longer queued.
pub(crate) fn skip(
    conn: &mut AnyConn,
    task_id: &str,
    at: f64,
    transition_id: &str,
) -> QueryResult<Option<Status>> {
    let why = "expired before it started";
    let (reason, by) = (Reason::new(ReasonCode::EXPIRED, why), Principal::system(WORKER));
    let edge = (Status::Queued, Status::Skipped);
    let change = Change::unleased(task_id, edge, &reason, &by, at, transition_id);
    Ok(swap(conn, &change)?.map(|_| Status::Skipped))
}
