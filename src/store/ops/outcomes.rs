//! How attempts end: a task finishes, is requeued, or waits for another attempt.

use super::accounts::{Closing, repeat_probe, schedule_quota_probe};
use super::change::{AttemptNumber, Change, Made, PlainChange, PlainKind, WORKER, swap};
use super::limits::close;
use super::merges::add_row;
use super::model_limits::set_model_limit;
use super::new_notification::add_cost;
use super::outages::outage_of;
use super::steps::{failed_step, forget_steps};
use super::tasks::{
    AttemptEnd, NextTry, count_lost_lease, history_of, locked_status, lost_leases,
    requested_cancel, retry_pause, stored_settings, try_again_at,
};
use super::{Operation, fraction};
use crate::domain::agent_options::DEFAULT_BACKOFF;
use crate::domain::cause::cause;
use crate::domain::contract::CHECK;
use crate::domain::ending::{EndedBy, Ending, start_failure, storable};
use crate::domain::grounds::Grounds;
use crate::domain::model_limit::is_model_limit;
use crate::domain::outage::MAX_HOURS;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::retry::Excuse;
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::domain::transition::{Entity, Patch, Precondition, Principal};
use crate::domain::words::shortened;
use crate::domain::workflow::Place;
use crate::store::engine::{AnyConn, Evidence, on};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_attempts, leasehold_outputs, schedule_runs};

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
            provenance: None,
        })
    }

    fn after_plain_change(&self, _: Made) -> Option<Self::Output> {
        Some(Some(Status::Completed))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        self.store(conn, self.at, false)
    }
}

impl Finish {
    /// Stores the outcome of an attempt that ended at `ended_at`. The transition keeps the time at which it is stored, so that
    /// readers of recent changes do not miss it. `is_out_of_quota` means that a provider has parked it.
    pub(super) fn store(
        &self,
        conn: &mut AnyConn,
        ended_at: f64,
        is_out_of_quota: bool,
    ) -> QueryResult<Option<Status>> {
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
            ended_at,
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
                        let unmet = unmet_ending(ending, step.problem.unwrap_or_default());
                        change.contract_unmet(conn, &unmet)?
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
            Outcome::Ended(ending) => {
                let status = change.end(conn, ending)?;
                if status == Some(Status::Completed) {
                    note_warning(conn, &self.attempt.task_id, ending)?;
                }
                status
            }
            Outcome::Cancelled => {
                let by = requested_cancel(conn, &self.attempt.task_id)?;
                change.cancel(conn, by.as_ref().unwrap_or(&worker))?
            }
            Outcome::TimedOut => change.time_out(conn)?,
            Outcome::Silent { exit_code } => {
                let idle =
                    stored_settings(conn, &self.attempt.task_id)?.and_then(|all| all.idle_timeout);
                change.fail_or_retry(conn, &Ending::after_silence(idle, *exit_code), None)?
            }
            Outcome::Parked { until, why, closes } => {
                let step = failed_step(conn, &self.attempt)?;
                let status = change.park(conn, *until, why, closes, is_out_of_quota)?;
                if status == Some(Status::RetryWait) && step.is_none_or(|step| step.kind == CHECK) {
                    // All steps succeeded, so the next attempt must run them again.
                    forget_steps(conn, &self.attempt.task_id)?;
                }
                status
            }
            Outcome::Requeued(reason) => {
                let status = change.move_unless_cancelled(conn, Status::Queued, reason)?;
                let is_unsent =
                    [ReasonCode::SESSION_LOST, ReasonCode::MODEL_LIMIT].contains(&reason.code);
                if status.is_some() && is_unsent {
                    repeat_probe(conn, &self.attempt.task_id, self.at)?;
                }
                status
            }
            Outcome::Lost { loss, max } => change.lose(conn, *loss, *max)?,
        };
        if let (Some(_), Some(end)) = (status, &end) {
            self.store_end(conn, end, ended_at)?;
            if end.usage.cost.is_some() {
                add_cost(conn, &self.attempt.task_id, &self.transition_id)?;
            }
        }
        Ok(status)
    }

    fn store_end(&self, conn: &mut AnyConn, end: &AttemptEnd, at: f64) -> QueryResult<()> {
        use leasehold_attempts::dsl;
        let usage = &end.usage;
        let row = (
            dsl::task_id.eq(&self.attempt.task_id),
            dsl::attempt.eq(self.attempt.attempt),
            dsl::owner.eq(&self.owner),
            dsl::ended_at.eq(at),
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

/// The ending of an attempt whose command has succeeded, and whose check has this problem.
fn unmet_ending(ending: &Ending, problem: String) -> Ending {
    let found = ending.reason.grounds();
    let grounds = Grounds {
        // The runner of an earlier release has left only the words.
        unmet: found.unmet.or_else(|| Some(stored_text::unmet(&problem))),
        is_final: found.is_final,
        is_hopeless: found.is_hopeless,
        is_unchanged: found.is_unchanged,
        diagnosis: found.diagnosis,
        // It explains why there is no further attempt.
        progress: found.progress.filter(|_| found.is_final),
        attention: found.attention,
        ..Grounds::default()
    };
    let output = ending.error_detail.as_deref().unwrap_or_default();
    let mut unmet = Ending::unmet(&(problem + &grounds.advice()), output);
    unmet.reason.evidence_refs.clone_from(&ending.reason.evidence_refs);
    unmet.reason.set_grounds(&grounds);
    unmet
}

/// A transition from `running`.
pub(crate) struct FromRunning<'a> {
    pub task_id: &'a str,
    pub precondition: &'a Precondition,
    /// Who makes the change, unless a requested cancel decides it.
    pub principal: &'a Principal,
    pub at: f64,
    /// When the attempt ended.
    pub ended_at: f64,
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
        let reason = Reason::new(ReasonCode::CANCELLED_OPERATOR, "stopped on request");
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

    /// Lets a task wait until a usage limit is over, and closes the limits that it uses. A provider may lift its quota early,
    /// so such limits get a probe.
    fn park(
        &self,
        conn: &mut AnyConn,
        until: f64,
        why: &str,
        closes: &[String],
        is_out_of_quota: bool,
    ) -> QueryResult<Option<Status>> {
        let before = closes.iter().map(|name| Closing::of(conn, name));
        let before: Vec<Closing> = before.collect::<QueryResult<_>>()?;
        let refused_probes = if !is_out_of_quota {
            None
        } else if before.iter().any(|closing| closing.is_by_provider(self.at)) {
            let history = history_of(conn, Entity::ScheduleRun, self.task_id)?;
            Some(history.iter().rev().find_map(|entry| entry.refused_probes()).unwrap_or(0) + 1)
        } else {
            Some(0)
        };
        let grounds = Grounds { closed: closes.to_vec(), refused_probes, ..Grounds::default() };
        let reason = Reason::new(ReasonCode::PARKED, format!("parked: {}", storable(why)))
            .with_grounds(&grounds);
        let status = self.move_unless_cancelled(conn, Status::RetryWait, &reason)?;
        if status != Some(Status::RetryWait) {
            return Ok(status);
        }
        try_again_at(conn, self.task_id, until)?;
        if let Some(name) = closes.iter().find(|name| is_model_limit(name)) {
            set_model_limit(conn, self.task_id, Some(name))?;
        }
        close(conn, closes, until, &storable(why))?;
        if let Some(refused_probes) = refused_probes {
            for (name, before) in closes.iter().zip(&before) {
                schedule_quota_probe(conn, name, before, self.task_id, refused_probes, self.at)?;
            }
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
        if ending.reason.grounds().is_final {
            return self.end(conn, ending);
        }
        let (excuse, blamed) = Excuse::of(&ending.reason);
        let is_outage = ending.reason.grounds().outage.is_some();
        let named = place.map(|place| ending.clone().at(place));
        let ending = named.as_ref().unwrap_or(ending);
        // The next lines count a failure, so the lease is checked first.
        if !self.has_lease(conn)? || requested_cancel(conn, self.task_id)?.is_some() {
            return self.end(conn, ending);
        }
        if is_outage {
            return self.await_model(conn, ending);
        }
        let excuse = (excuse, self.precondition.lease_attempts.unwrap_or(i32::MAX));
        let next = retry_pause(
            conn,
            self.task_id,
            ending.exit_code,
            excuse,
            fraction(self.transition_id),
        )?;
        let Some(NextTry { failures, most, pause, is_excused }) = next else {
            return self.end(conn, ending);
        };
        let what = match (ending.reason.code, place) {
            (ReasonCode::CONTRACT_UNMET | ReasonCode::DEADLINE, _) => ending.reason.summary.clone(),
            _ if ending.is_of_agent() => ending.reason.summary.clone(),
            (_, Some(place)) => format!("{place}, exit code {}", ending.exit_code),
            (_, None) => start_failure(&ending.reason.summary)
                .unwrap_or_else(|| format!("exit code {}", ending.exit_code)),
        };
        let which = match blamed.filter(|_| is_excused) {
            Some(resource) => format!("failure on {resource}, not counted"),
            None => format!("failure {failures} of {most}"),
        };
        let Grounds { unmet, diagnosis, out_of_memory, .. } = ending.reason.grounds();
        let what = what + &out_of_memory.map_or(String::new(), |it| format!(", {}", it.in_words()));
        let summary = format!("{which} ({what}): next attempt in {pause:.1} s");
        let grounds =
            Grounds { failure: Some(what), unmet, diagnosis, out_of_memory, ..Grounds::default() };
        let reason = Reason::new(ReasonCode::BACKOFF, summary).with_grounds(&grounds);
        let status = self.move_to(conn, Status::RetryWait, &reason, self.principal, None)?;
        if status.is_some() {
            try_again_at(conn, self.task_id, self.at + pause)?;
        }
        Ok(status)
    }

    /// Parks a task whose model has not answered, or fails it if that has lasted too long.
    fn await_model(&self, conn: &mut AnyConn, ending: &Ending) -> QueryResult<Option<Status>> {
        let outage = outage_of(conn, self.task_id, self.at)?;
        let policy = stored_settings(conn, self.task_id)?.and_then(|settings| settings.retry);
        let detail = ending.error_detail.as_deref().unwrap_or_default();
        let why = match ending.is_of_agent() {
            true => Some(ending.reason.summary.clone()),
            false => start_failure(detail).or_else(|| cause(detail, ending.exit_code)),
        };
        let why = why.map(|why| shortened(&why.replace('\n', " "), 400));
        let why = why.unwrap_or_else(|| format!("exit code {}", ending.exit_code));
        let Some(delay) = outage.delay(policy.map_or(DEFAULT_BACKOFF, |policy| policy.base)) else {
            let why = format!("the model has not answered for {MAX_HOURS} hours: {why}");
            return self
                .end(conn, &Ending::of_agent(ReasonCode::NOT_RETRYABLE, ending.exit_code, &why));
        };
        let reason =
            Reason::new(ReasonCode::PARKED, format!("parked: the model has not answered: {why}"))
                .with_grounds(&Grounds { outage: Some(outage), ..Grounds::default() });
        let status = self.move_to(conn, Status::RetryWait, &reason, self.principal, None)?;
        if status.is_some() {
            try_again_at(conn, self.task_id, self.at + delay)?;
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
            ended_at: Some(self.ended_at),
            transition_id: self.transition_id,
            machine: "",
        };
        Ok(swap(conn, &change)?.map(|_| to))
    }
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

/// Gives a task with a warning its row in `leasehold_results`, by which `warned.rs` finds it among millions of plain successes.
fn note_warning(conn: &mut AnyConn, task_id: &str, ending: &Ending) -> QueryResult<()> {
    match ending.reason.grounds().warnings() {
        Some(_) => add_row(conn, task_id),
        None => Ok(()),
    }
}
