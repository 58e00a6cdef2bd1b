//! How tasks end, are requeued, wait for another attempt, or are cancelled.

use super::change::{AttemptNumber, Change, Made, PlainChange, PlainKind, swap};
use super::dependencies::{Awaited, awaited};
use super::events::event_of;
use super::fraction;
use super::limits::{close, next_opening};
use super::steps::{failed_step, forget_steps};
use super::tasks::{
    NextTry, count_lost_lease, locked_status, lost_leases, record_cancel, requested_cancel,
    retry_pause, stored_settings, try_again_at,
};
use crate::domain::contract::CHECK;
use crate::domain::ending::{EndedBy, Ending, Usage, start_failure, storable};
use crate::domain::event::EventId;
use crate::domain::notation::length_in_words;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::schedule::WRONG_CLOCK;
use crate::domain::status::Status;
use crate::domain::transition::{Patch, Precondition, Principal, TransitionRefusal};
use crate::domain::workflow::Place;
use crate::store::engine::{AnyConn, Evidence, Operation, Query, on, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::moment::Moment;
use crate::store::rows::StoredOutput;
use crate::store::schema::{
    leasehold_attempts, leasehold_limits, leasehold_outputs, leasehold_schedules, leasehold_tasks,
    leasehold_workers, schedule_runs,
};
use diesel::dsl::{exists, max, min};
use diesel::prelude::*;

/// The actor in the history of these transitions.
const WORKER: &str = "task_worker";
const PAGE_ROWS: i64 = 500;
const LEASED: Condition = Condition("status = 'running' AND lease_expires_at IS NOT NULL");

/// Stores how an attempt ended, if `owner` still has its lease.
#[derive(Debug, Clone)]
pub struct Finish {
    /// The attempt.
    pub attempt: Attempt,
    /// The worker that has the lease.
    pub owner: String,
    /// How the attempt ended.
    pub outcome: Outcome,
    /// What the kernel reported, if a process ran.
    pub end: Option<AttemptEnd>,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

/// How an attempt ended. The outcome decides the next status of the task.
#[derive(Debug, Clone, PartialEq)]
pub enum Outcome {
    /// The task ended by itself.
    Ended(Ending),
    /// The task was cancelled.
    Cancelled,
    /// The task exceeded its timeout.
    TimedOut,
    /// The task wrote nothing for too long. That is a failure, which may be retried.
    Silent {
        /// The exit code after it was stopped.
        exit_code: i32,
    },
    /// A usage limit of a provider ended the attempt, or the task has asked for a pause. This is no failure.
    Parked {
        /// When the task is queued again, in Unix seconds.
        until: f64,
        /// Why, in a few words.
        why: String,
        /// The limits that are closed until then.
        closes: Vec<String>,
    },
    /// The attempt ended through no fault of the task. The task is requeued, or cancelled if that was requested.
    Requeued(Reason),
    /// As [`Outcome::Requeued`], but the loss is counted, since the task itself may kill its workers.
    Lost {
        /// The cause of the loss.
        loss: Loss,
        /// The task fails after this many losses.
        max: i32,
    },
}

/// Why an attempt was lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// The lease expired.
    Lease,
    /// The guardian was killed.
    Guardian,
    /// The task ran inside its worker, which died.
    Worker,
}

/// What the kernel reported about an attempt.
#[derive(Debug, Clone, PartialEq)]
pub struct AttemptEnd {
    /// What ended the attempt.
    pub ended_by: EndedBy,
    /// The exit code; `-N` for signal N.
    pub exit_code: i32,
    /// The resources that the attempt used.
    pub usage: Usage,
    /// The end of its output, if other hosts may ask for it.
    pub output: Option<StoredOutput>,
}

impl Operation for Finish {
    const NAME: &'static str = "store the outcome of a task";

    /// The new status. Nothing if the owner has lost the lease.
    type Output = Option<Status>;

    fn subject(&self) -> Option<&str> {
        Some(&self.attempt.task_id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        output.is_some().then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn plain_change(&self) -> Option<PlainChange<'_>> {
        let (Outcome::Ended(ending), Some(end)) = (&self.outcome, &self.end) else { return None };
        let reason = &ending.reason;
        let is_plain = ending.status == Status::Completed
            && (ending.exit_code, end.exit_code) == (0, 0)
            && ending.error_detail.is_none()
            && reason.evidence_refs.is_empty()
            && reason.metadata.is_empty();
        is_plain.then_some(PlainChange {
            task_id: &self.attempt.task_id,
            owner: &self.owner,
            at: self.at,
            transition_id: &self.transition_id,
            kind: PlainKind::Completion { attempt: self.attempt.attempt, reason, end },
        })
    }

    fn after_plain_change(&self, _: Made) -> Option<Self::Output> {
        Some(Some(Status::Completed))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let worker = Principal::system(WORKER);
        let owned = Precondition {
            leased_by: Some(self.owner.clone()),
            lease_expires_at: None,
            lease_attempts: Some(self.attempt.attempt),
        };
        let change = FromRunning {
            task_id: &self.attempt.task_id,
            precondition: &owned,
            principal: &worker,
            at: self.at,
            transition_id: &self.transition_id,
        };
        let mut end = self.end.clone();
        let status = match &self.outcome {
            Outcome::Ended(ending) if ending.reason.code == ReasonCode::EXIT_NONZERO => {
                match failed_step(conn, &self.attempt)? {
                    None => change.fail_or_retry(conn, ending, None)?,
                    Some(step) if step.kind == CHECK => {
                        // The task itself succeeded. Only its completion contract is not met.
                        if let Some(end) = &mut end {
                            end.exit_code = 0;
                        }
                        let problem = step.problem.unwrap_or_default();
                        let output = ending.error_detail.as_deref().unwrap_or_default();
                        change.contract_unmet(conn, &Ending::unmet(&problem, output))?
                    }
                    Some(step) if step.problem.is_some() => {
                        if let Some(end) = &mut end {
                            end.ended_by = EndedBy::Timeout;
                        }
                        change.time_out(conn)?
                    }
                    Some(step) => {
                        let place = Place { step: step.step, of: None, name: step.name.as_deref() };
                        change.fail_or_retry(conn, ending, Some(&place))?
                    }
                }
            }
            Outcome::Ended(ending) if ending.reason.code == ReasonCode::CONTRACT_UNMET => {
                change.contract_unmet(conn, ending)?
            }
            Outcome::Ended(ending) => change.end(conn, ending)?,
            Outcome::Cancelled => {
                let by = requested_cancel(conn, &self.attempt.task_id)?;
                change.cancel(conn, by.as_ref().unwrap_or(&worker))?
            }
            Outcome::TimedOut => change.time_out(conn)?,
            Outcome::Silent { exit_code } => {
                let idle =
                    stored_settings(conn, &self.attempt.task_id)?.and_then(|all| all.idle_timeout);
                let idle = idle.map_or("too long".into(), length_in_words);
                let summary = format!("it wrote nothing for {idle}");
                change.fail_or_retry(conn, &Ending::silent(&summary, *exit_code), None)?
            }
            Outcome::Parked { until, why, closes } => {
                let step = failed_step(conn, &self.attempt)?;
                let status = change.park(conn, *until, why, closes)?;
                if status == Some(Status::RetryWait) && step.is_none_or(|step| step.kind == CHECK) {
                    // All steps succeeded, so the next attempt must run them again.
                    forget_steps(conn, &self.attempt.task_id)?;
                }
                status
            }
            Outcome::Requeued(reason) => {
                change.move_unless_cancelled(conn, Status::Queued, reason)?
            }
            Outcome::Lost { loss, max } => change.lose(conn, *loss, *max)?,
        };
        if let (Some(_), Some(end)) = (status, &end) {
            self.store_end(conn, end)?;
        }
        Ok(status)
    }
}

impl Finish {
    fn store_end(&self, conn: &mut AnyConn, end: &AttemptEnd) -> QueryResult<()> {
        use leasehold_attempts::dsl;
        let usage = &end.usage;
        let row = (
            dsl::task_id.eq(&self.attempt.task_id),
            dsl::attempt.eq(self.attempt.attempt),
            dsl::owner.eq(&self.owner),
            dsl::ended_at.eq(self.at),
            dsl::ended_by.eq(end.ended_by.as_str()),
            dsl::exit_code.eq((end.exit_code >= 0).then_some(end.exit_code)),
            dsl::signal.eq((end.exit_code < 0).then_some(-end.exit_code)),
            dsl::core_dumped.eq(usage.core_dumped.map(i32::from)),
            dsl::user_seconds.eq(usage.user_seconds),
            dsl::system_seconds.eq(usage.system_seconds),
            dsl::max_rss_kib.eq(usage.max_rss_kib),
            dsl::leftovers.eq(usage.leftovers),
            dsl::input_tokens.eq(usage.cost.map(|cost| cost.input_tokens)),
            dsl::output_tokens.eq(usage.cost.map(|cost| cost.output_tokens)),
            dsl::cost_usd.eq(usage.cost.and_then(|cost| cost.usd)),
        );
        on!(conn, c => diesel::insert_into(dsl::leasehold_attempts).values(row).execute(c))?;
        let Some(output) = &end.output else { return Ok(()) };
        let key = (
            leasehold_outputs::task_id.eq(&self.attempt.task_id),
            leasehold_outputs::attempt.eq(self.attempt.attempt),
        );
        let row = (key, output);
        on!(conn, c => diesel::insert_into(leasehold_outputs::table).values(row).execute(c).map(drop))
    }
}

/// Cancels a waiting task, or asks the worker of a running task to stop it.
#[derive(Debug, Clone)]
pub struct Cancel {
    /// The task.
    pub task_id: String,
    /// Who asked for it.
    pub by: Principal,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition, if one is written.
    pub transition_id: String,
}

impl Cancel {
    /// Checks the ids.
    ///
    /// # Errors
    /// [`TransitionRefusal::Nul`] if an id contains a NUL character, which no store can hold.
    pub fn new(
        task_id: &str,
        by: Principal,
        at: f64,
        transition_id: String,
    ) -> Result<Cancel, TransitionRefusal> {
        if task_id.contains('\0') || by.id.contains('\0') {
            return Err(TransitionRefusal::Nul);
        }
        Ok(Cancel { task_id: task_id.to_owned(), by, at, transition_id })
    }
}

/// The result of [`Cancel`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cancelled {
    /// The task was waiting, and is cancelled now.
    Yes {
        /// The transition's id: 32 lower-case hex digits.
        transition_id: String,
        /// The position of the change in the event feed.
        event_id: EventId,
    },
    /// The task is running. Its worker was asked to stop it.
    Requested,
    /// The task had already ended with this status.
    TooLate(Status),
    /// There is no such task.
    NotFound,
}

impl Operation for Cancel {
    const NAME: &'static str = "cancel a task";
    type Output = Cancelled;

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn evidence(&self, cancelled: &Cancelled) -> Option<Evidence<'_>> {
        matches!(cancelled, Cancelled::Yes { .. })
            .then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Cancelled> {
        let Some(status) = locked_status(conn, &self.task_id)? else {
            return Ok(Cancelled::NotFound);
        };
        if status.is_terminal() {
            return Ok(Cancelled::TooLate(status));
        }
        if status == Status::Running {
            record_cancel(conn, &self.task_id, &self.by, self.at)?;
            return Ok(Cancelled::Requested);
        }
        let summary = "task application cancelled before lease";
        let reason = Reason::new(ReasonCode::CANCELLED_ORCHESTRATOR, summary);
        let edge = (status, Status::Cancelled);
        let change =
            Change::unleased(&self.task_id, edge, &reason, &self.by, self.at, &self.transition_id);
        // The row is locked, so it still has this status.
        swap(conn, &change)?;
        let event_id = event_of(conn, &self.transition_id)?;
        Ok(Cancelled::Yes { transition_id: self.transition_id.clone(), event_id })
    }
}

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
}

impl Glance {
    /// Returns when something is due next, if nothing is due now.
    pub fn quiet_until(&self, now: f64) -> Option<Option<f64>> {
        let next = [self.first_wake, self.first_expiry, self.first_firing];
        let next = next.into_iter().flatten().min_by(f64::total_cmp);
        let is_untrue = |lease| self.longest_lease.is_some_and(|ttl| lease > now + 2.0 * ttl);
        let is_quiet = self.first_lease.is_none_or(|lease| lease >= now)
            && !self.last_lease.is_some_and(is_untrue)
            && self.last_firing.is_none_or(|fired_at| fired_at <= now + WRONG_CLOCK)
            && next.is_none_or(|next| next > now)
            && !self.has_closed_limits;
        is_quiet.then_some(next)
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
                self.queue(conn, from, &Reason::new(ReasonCode::RETRY_DUE, "its pause is over"))
            }
            (Due::Wake | Due::Expiry, Status::WaitingDependency) => {
                let due = match awaited(conn, &self.task_id)? {
                    // The wake time stays empty. The trigger sets it when one of the other tasks ends.
                    Awaited::Open if self.due == Due::Wake => return Ok(None),
                    Awaited::Failed(after_id, end) => return self.cancel(conn, &after_id, &end),
                    Awaited::Over => {
                        Reason::new(ReasonCode::AFTER_OVER, "what it waited for is over")
                    }
                    Awaited::None | Awaited::Open => {
                        Reason::new(ReasonCode::DUE, "its time has come")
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
        let name = name.flatten().unwrap_or_else(|| after_id.chars().take(8).collect());
        let why = format!("the task {name}, which had to complete first, is {end}");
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

/// A transition from `running`.
pub(crate) struct FromRunning<'a> {
    pub task_id: &'a str,
    pub precondition: &'a Precondition,
    /// Who makes the change, unless a requested cancel decides it.
    pub principal: &'a Principal,
    pub at: f64,
    pub transition_id: &'a str,
}

impl FromRunning<'_> {
    /// Changes the status, or cancels the task if that was requested.
    fn move_unless_cancelled(
        &self,
        conn: &mut AnyConn,
        to: Status,
        reason: &Reason,
    ) -> QueryResult<Option<Status>> {
        match requested_cancel(conn, self.task_id)? {
            Some(by) => self.cancel(conn, &by),
            None => self.move_to(conn, to, reason, self.principal, None),
        }
    }

    /// Requeues a task that was lost `times` times. The task fails at the bound `max`.
    pub fn requeue_within(
        &self,
        conn: &mut AnyConn,
        loss: Loss,
        times: i32,
        max: i32,
    ) -> QueryResult<Option<Status>> {
        let (to, reason) = match times < max {
            true => (Status::Queued, loss.requeue_reason()),
            false => (Status::Failed, loss.failure_reason(times, max)),
        };
        self.move_unless_cancelled(conn, to, &reason)
    }

    /// Counts a lost lease, and requeues the task within the bound `max`.
    pub fn lose(&self, conn: &mut AnyConn, loss: Loss, max: i32) -> QueryResult<Option<Status>> {
        let times = lost_leases(conn, self.task_id)? + 1;
        let status = self.requeue_within(conn, loss, times, max)?;
        if status.is_some() {
            count_lost_lease(conn, self.task_id)?;
        }
        Ok(status)
    }

    fn cancel(&self, conn: &mut AnyConn, by: &Principal) -> QueryResult<Option<Status>> {
        let reason = Reason::new(ReasonCode::CANCELLED_OPERATOR, "stopped, as was asked for");
        self.move_to(conn, Status::Cancelled, &reason, by, None)
    }

    fn time_out(&self, conn: &mut AnyConn) -> QueryResult<Option<Status>> {
        let summary = match stored_settings(conn, self.task_id)?.and_then(|all| all.timeout) {
            Some(timeout) => format!("the task took longer than its {timeout} s"),
            None => "the task took longer than its timeout".to_owned(),
        };
        let reason = Reason::new(ReasonCode::DEADLINE, summary);
        self.move_to(conn, Status::TimedOut, &reason, self.principal, None)
    }

    /// Lets a task wait until a usage limit is over, and closes the limits that it uses.
    fn park(
        &self,
        conn: &mut AnyConn,
        until: f64,
        why: &str,
        closes: &[String],
    ) -> QueryResult<Option<Status>> {
        let reason = Reason::new(ReasonCode::PARKED, format!("parked: {}", storable(why)));
        let status = self.move_unless_cancelled(conn, Status::RetryWait, &reason)?;
        if status == Some(Status::RetryWait) {
            try_again_at(conn, self.task_id, until)?;
            close(conn, closes, until, &storable(why))?;
        }
        Ok(status)
    }

    /// Lets a failed task wait for its next attempt, if its retry policy allows one. `place` is the failed step of a
    /// workflow.
    fn fail_or_retry(
        &self,
        conn: &mut AnyConn,
        ending: &Ending,
        place: Option<&Place<'_>>,
    ) -> QueryResult<Option<Status>> {
        let named = place.map(|place| ending.clone().at(place));
        let ending = named.as_ref().unwrap_or(ending);
        // The next lines count a failure, so the lease is checked first.
        if !self.has_lease(conn)? || requested_cancel(conn, self.task_id)?.is_some() {
            return self.end(conn, ending);
        }
        let next = retry_pause(conn, self.task_id, ending.exit_code, fraction(self.transition_id))?;
        let Some(NextTry { failures, most, pause }) = next else { return self.end(conn, ending) };
        let what = match (ending.reason.code, place) {
            (ReasonCode::CONTRACT_UNMET | ReasonCode::DEADLINE, _) => ending.reason.summary.clone(),
            _ if ending.is_of_agent() => ending.reason.summary.clone(),
            (_, Some(place)) => format!("{place}, exit code {}", ending.exit_code),
            (_, None) => start_failure(&ending.reason.summary)
                .unwrap_or_else(|| format!("exit code {}", ending.exit_code)),
        };
        let summary =
            format!("failure {failures} of {most} ({what}): next attempt in {pause:.1} s");
        let reason = Reason::new(ReasonCode::BACKOFF, summary);
        let status = self.move_to(conn, Status::RetryWait, &reason, self.principal, None)?;
        if status.is_some() {
            try_again_at(conn, self.task_id, self.at + pause)?;
        }
        Ok(status)
    }

    fn contract_unmet(&self, conn: &mut AnyConn, unmet: &Ending) -> QueryResult<Option<Status>> {
        let status = self.fail_or_retry(conn, unmet, None)?;
        if status == Some(Status::RetryWait) {
            // All steps succeeded, so the next attempt must run them again.
            forget_steps(conn, self.task_id)?;
        }
        Ok(status)
    }

    /// Whether the owner still has the lease. The answer holds until this transaction ends.
    fn has_lease(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use schedule_runs::dsl;
        if locked_status(conn, self.task_id)? != Some(Status::Running) {
            return Ok(false);
        }
        let (owner, attempt): (Option<String>, i32) = dsl::schedule_runs
            .find(self.task_id)
            .select((dsl::leased_by, dsl::lease_attempts))
            .first(conn)?;
        Ok(owner == self.precondition.leased_by
            && Some(attempt) == self.precondition.lease_attempts)
    }

    fn end(&self, conn: &mut AnyConn, ending: &Ending) -> QueryResult<Option<Status>> {
        self.move_to(conn, ending.status, &ending.reason, self.principal, Some(ending))
    }

    /// Changes the status. `ending` tells how the task ended, if it ended by itself.
    fn move_to(
        &self,
        conn: &mut AnyConn,
        to: Status,
        reason: &Reason,
        principal: &Principal,
        ending: Option<&Ending>,
    ) -> QueryResult<Option<Status>> {
        let change = Change {
            id: self.task_id,
            from: Status::Running,
            to,
            reason,
            principal,
            precondition: self.precondition,
            patch: &if to.is_terminal() { Patch::default() } else { Patch::release() },
            attempt: AttemptNumber::AsPatched,
            exit_code: ending.map(|ending| ending.exit_code),
            error_detail: ending.and_then(|ending| ending.error_detail.as_deref()),
            at: self.at,
            transition_id: self.transition_id,
            machine: "",
        };
        Ok(swap(conn, &change)?.map(|_| to))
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
    let why = "nobody had started it by the time it was needed";
    let (reason, by) = (Reason::new(ReasonCode::EXPIRED, why), Principal::system(WORKER));
    let edge = (Status::Queued, Status::Skipped);
    let change = Change::unleased(task_id, edge, &reason, &by, at, transition_id);
    Ok(swap(conn, &change)?.map(|_| Status::Skipped))
}

impl Loss {
    fn requeue_reason(self) -> Reason {
        match self {
            Self::Lease => Reason::new(
                ReasonCode::LEASE_EXPIRED,
                "lease expired before completion; recovered for re-claim",
            ),
            Self::Guardian => {
                Reason::new(ReasonCode::GUARDIAN_LOST, "the guardian of the task was killed")
            }
            Self::Worker => Reason::new(
                ReasonCode::LEASE_EXPIRED,
                "the task ran inside its worker, which died; recovered for re-claim",
            ),
        }
    }

    fn failure_reason(self, times: i32, max: i32) -> Reason {
        let what = match self {
            Self::Lease => "lease expired",
            Self::Guardian => "guardian killed or lease expired",
            Self::Worker => "worker died or lease expired",
        };
        let summary = format!("{what} {times} time(s); bound ({max}) reached");
        Reason::new(ReasonCode::LEASE_ATTEMPTS_EXHAUSTED, summary)
    }
}
