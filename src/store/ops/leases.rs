//! Renews, requeues and adopts leases.

use std::collections::HashSet;

use diesel::dsl::{AssumeNotNull, case_when};

use super::outcomes::{FromRunning, Loss};
use super::{Operation, Page, Position, START};
use crate::domain::adoption::SeenTask;
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::domain::transition::{Precondition, Principal};
use crate::store::engine::{AnyConn, Evidence, Query, query};
use crate::store::fragments::{After, Condition, IDS_PER_STATEMENT, Kept};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_meta, schedule_runs};
use crate::store::words::known_status;

/// Leases in one page.
const PAGE_ROWS: i64 = 500;
const RUNNING: Condition = Condition("status = 'running'");

/// Renews the leases that `owner` still holds.
#[derive(Debug, Clone)]
pub struct Renew {
    /// The worker.
    pub owner: String,
    /// The tasks whose leases to renew.
    pub attempts: Vec<Attempt>,
    /// The new expiry. A later expiry stays as it is.
    pub lease_expires_at: Moment,
}

impl Operation for Renew {
    const NAME: &'static str = "renew the leases";

    /// The renewed leases. The worker has lost the others.
    type Output = HashSet<Attempt>;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use schedule_runs::dsl;
        let mut renewed = HashSet::new();
        let expiry = self.lease_expires_at.on(conn);
        for attempts in self.attempts.chunks(IDS_PER_STATEMENT) {
            let ids = attempts.iter().map(|attempt| attempt.task_id.as_str());
            let later = case_when(dsl::lease_expires_at.gt(expiry), dsl::lease_expires_at)
                .otherwise(expiry);
            let renewal = diesel::update(dsl::schedule_runs)
                .filter(dsl::status.eq(Status::Running.as_str()))
                .filter(dsl::leased_by.eq(&self.owner))
                .filter(dsl::id.eq_any(ids))
                .set(dsl::lease_expires_at.eq(later))
                .returning((dsl::id, dsl::lease_attempts));
            let rows: Vec<(String, i32)> = Kept(renewal).load(conn)?;
            renewed.extend(rows.into_iter().map(|(task_id, attempt)| Attempt { task_id, attempt }));
        }
        Ok(renewed)
    }
}

/// Corrects the leases of `owner` that expire too late, because the clock was set back after they were written.
///
/// A renewal never shortens a lease. So without the correction these leases would stay unchanged, and other workers would take
/// the owner for dead.
#[derive(Debug, Clone)]
pub struct LowerLeases {
    /// The worker.
    pub owner: String,
    /// When a lease renewed now expires. The corrected expiry is later than this by the longest lease of any worker, because a
    /// guardian may still use the lease of an earlier owner.
    pub lease_expires_at: Moment,
}

impl Operation for LowerLeases {
    const NAME: &'static str = "correct the leases";

    /// The number of corrected leases.
    type Output = usize;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<usize> {
        use schedule_runs::dsl;
        let latest = self.lease_expires_at.on(conn).after_a_lease();
        diesel::update(dsl::schedule_runs)
            .filter(RUNNING)
            .filter(dsl::leased_by.eq(&self.owner))
            .filter(dsl::lease_expires_at.gt(latest))
            .set(dsl::lease_expires_at.eq(latest))
            .execute(conn)
    }
}

/// A running task whose lease may be over.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable)]
#[diesel(table_name = schedule_runs)]
pub struct ExpiredLease {
    /// The task.
    #[diesel(column_name = id)]
    pub task_id: String,
    /// When the lease expires. [`Reap`] acts only while the stored expiry is still this one.
    #[diesel(select_expression = schedule_runs::lease_expires_at.assume_not_null())]
    #[diesel(select_expression_type = AssumeNotNull<schedule_runs::lease_expires_at>)]
    pub lease_expires_at: f64,
    /// How often the task was claimed.
    pub lease_attempts: i32,
    /// When the task was claimed, in Unix seconds.
    #[diesel(column_name = updated_at)]
    pub claimed_at: Option<f64>,
    /// The owner.
    pub leased_by: Option<String>,
}

/// Reads one page of expired leases, beginning with the earliest expiry.
pub fn expired_leases(now: Moment, after: Position) -> impl Query<Output = Page<ExpiredLease>> {
    query("read the expired leases", move |conn| {
        use schedule_runs::dsl;
        let leases: Vec<ExpiredLease> = dsl::schedule_runs
            .select(ExpiredLease::as_select())
            .filter(RUNNING)
            .filter(dsl::lease_expires_at.lt(now.of_read(conn)))
            .filter(After("(lease_expires_at, id)", after.clone()))
            .order((dsl::lease_expires_at.asc(), dsl::id.asc()))
            .limit(PAGE_ROWS)
            .load(conn)?;
        Ok(Page::new(leases, PAGE_ROWS, |last| Some((last.lease_expires_at, last.task_id.clone()))))
    })
}

/// Reads all pages of [`expired_leases`].
pub(crate) fn all_expired_leases(now: Moment) -> impl Query<Output = Vec<ExpiredLease>> {
    query("read the expired leases", move |conn| {
        let (mut leases, mut next) = (Vec::new(), Some(START));
        while let Some(after) = next {
            let page = expired_leases(now, after).run(conn)?;
            next = page.next;
            leases.extend(page.rows);
        }
        Ok(leases)
    })
}

/// Reads leases that expire too late, because the clock was set back after they were written. Returns one page, beginning with
/// the latest expiry.
///
/// Too late means later than two of the longest leases from now. [`LowerLeases`] keeps the leases of live workers below this
/// bound.
pub fn untrue_leases(now: Moment) -> impl Query<Output = Vec<ExpiredLease>> {
    query("read the leases that expire too late", move |conn| {
        use schedule_runs::dsl;
        dsl::schedule_runs
            .select(ExpiredLease::as_select())
            .filter(RUNNING)
            .filter(dsl::lease_expires_at.gt(now.of_read(conn).after_two_leases()))
            .order(dsl::lease_expires_at.desc())
            .limit(PAGE_ROWS)
            .load(conn)
    })
}

/// Requeues a task whose lease has expired, at its old place in the queue. The task fails if it has reached the bound, and is
/// cancelled if a cancel was requested.
#[derive(Debug, Clone)]
pub struct Reap {
    /// The lease, as it was read.
    pub seen: ExpiredLease,
    /// What counts towards the bound.
    pub counted: Counted,
    /// The bound.
    pub max_attempts: i32,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

/// What counts towards the bound of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Counted {
    /// Claims, as in ADR-0071.
    Attempts,
    /// Expired leases. A shutdown or restart of a worker also costs a claim, but is not the task's fault.
    Expiries,
}

impl Operation for Reap {
    const NAME: &'static str = "reap an expired lease";

    /// The new status, or `None` if the lease has changed since it was read.
    type Output = Option<Status>;

    fn subject(&self) -> Option<&str> {
        Some(&self.seen.task_id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        output.is_some().then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let precondition = Precondition {
            lease_expires_at: Some(self.seen.lease_expires_at),
            ..Precondition::default()
        };
        let change = FromRunning {
            task_id: &self.seen.task_id,
            precondition: &precondition,
            principal: &Principal::system("task_worker_reaper"),
            at: self.at,
            ended_at: self.at,
            transition_id: &self.transition_id,
        };
        let max = self.max_attempts;
        match self.counted {
            Counted::Attempts => {
                change.requeue_within(conn, Loss::Lease, self.seen.lease_attempts, max)
            }
            Counted::Expiries => change.lose(conn, Loss::Lease, max),
        }
    }
}

/// Reads the store's id, which tells the task directories of this store from those of others.
pub fn store_id() -> impl Query<Output = String> {
    query("read the store's id", move |conn| {
        leasehold_meta::table.find("store_id").select(leasehold_meta::value).first(conn)
    })
}

/// Reads what adoption needs to know about a task. Returns `None` if the task does not exist.
pub fn see_task(task_id: String, now: Moment) -> impl Query<Output = Option<SeenTask>> {
    query("read a task to adopt", move |conn| {
        use schedule_runs::dsl;
        let is_lease_valid = dsl::lease_expires_at.gt(now.of_read(conn));
        let row: Option<(String, Option<String>, i32, Option<bool>)> = dsl::schedule_runs
            .find(&task_id)
            .select((dsl::status, dsl::leased_by, dsl::lease_attempts, is_lease_valid))
            .first(conn)
            .optional()?;
        row.map(|(word, owner, attempt, is_lease_valid)| {
            let status = known_status(&word)?;
            Ok(SeenTask { status, owner, attempt, is_lease_valid: is_lease_valid.unwrap_or(false) })
        })
        .transpose()
    })
}

/// Finds the running tasks of these owners, each with its owner.
pub fn running_of(owners: HashSet<String>) -> impl Query<Output = Vec<(Attempt, String)>> + Clone {
    query("read the running tasks of other workers", move |conn| {
        use schedule_runs::dsl;
        let rows: Vec<(String, i32, Option<String>)> = dsl::schedule_runs
            .select((dsl::id, dsl::lease_attempts, dsl::leased_by))
            .filter(RUNNING)
            .load(conn)?;
        // Filtered here, because both engines limit the length of a list.
        let owned = |(task_id, attempt, owner): (String, i32, Option<String>)| {
            let owner = owner.filter(|owner| owners.contains(owner))?;
            Some((Attempt { task_id, attempt }, owner))
        };
        Ok(rows.into_iter().filter_map(owned).collect())
    })
}

/// Gives the lease of a running task to a new owner. The attempt stays the same, so the task's fencing token stays valid.
#[derive(Debug, Clone)]
pub struct Adopt {
    /// The task.
    pub attempt: Attempt,
    /// The old owner.
    pub from: String,
    /// The new owner.
    pub to: String,
    /// Now. An expired lease is not adopted, because the guardian may be killing the task at this moment. `None` adopts it
    /// anyway. This is safe if the task has ended, or if its guardian says that the kill deadline has not passed.
    pub now: Option<Moment>,
    /// The new expiry. A later expiry stays as it is.
    pub lease_expires_at: Moment,
}

impl Operation for Adopt {
    const NAME: &'static str = "adopt a lease";

    /// Whether the new owner has the lease.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.attempt.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use schedule_runs::dsl;
        let new = self.lease_expires_at.on(conn);
        let expiry = case_when(dsl::lease_expires_at.gt(new), dsl::lease_expires_at).otherwise(new);
        let mut adoption = diesel::update(dsl::schedule_runs.find(&self.attempt.task_id))
            .set((dsl::leased_by.eq(&self.to), dsl::lease_expires_at.eq(expiry)))
            .into_boxed()
            .filter(dsl::status.eq(Status::Running.as_str()))
            .filter(dsl::leased_by.eq(&self.from))
            .filter(dsl::lease_attempts.eq(self.attempt.attempt));
        if let Some(now) = self.now {
            adoption = adoption.filter(dsl::lease_expires_at.gt(now.on(conn)));
        }
        Ok(adoption.execute(conn)? == 1)
    }
}
