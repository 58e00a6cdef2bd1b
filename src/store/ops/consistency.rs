//! Checks that the stored tasks, their history, events and notifications agree.

mod answers;
mod feed;
mod notifications;

use std::collections::HashMap;

use feed::{Feed, missing_triggers};

use super::claims::{RUNNING_WITH_KEY, machines};
use super::grouped;
use crate::domain::capability::is_elsewhere;
use crate::domain::consistency::{self, Entry, Fault, StepEntry};
use crate::domain::kept_lease;
use crate::domain::transition::Entity;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment};
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_attempts, leasehold_keys, leasehold_steps, leasehold_tasks, schedule_runs,
    status_transitions,
};

/// Rows that are in memory at a time.
const PAGE_ROWS: i64 = 1000;

/// Checks the whole store, as it was at one moment. Changes nothing.
#[derive(Debug, Clone)]
pub struct Verify {
    /// After how many expired leases a task fails.
    pub most_expiries: i32,
    /// Whether the store has this project's own tables.
    pub is_complete: bool,
}

/// The result of [`Verify`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Verified {
    /// The number of tasks.
    pub tasks: usize,
    /// The number of transitions.
    pub transitions: usize,
    /// The number of notifications.
    pub notifications: usize,
    /// Each fault with the id of its task. For a missing trigger, the id is the trigger's name, and likewise for a merged branch.
    pub faults: Vec<(String, Fault)>,
}

impl Query for Verify {
    type Output = Verified;

    fn name(&self) -> &'static str {
        "verify the store"
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Verified> {
        at_one_moment(conn, |conn| self.check(conn))
    }
}

impl Verify {
    fn check(&self, conn: &mut AnyConn) -> QueryResult<Verified> {
        let mut verified = Verified::default();
        if self.is_complete {
            for (trigger, consequence) in missing_triggers(conn)? {
                let what = format!("the trigger {trigger} is missing, so {consequence}");
                verified.faults.push((trigger.to_owned(), Fault { check: "feed", what }));
            }
        }
        self.check_tasks(conn, &mut verified)?;
        for (key, task_ids) in shared_keys(conn, self.is_complete)? {
            let what = format!("{} running tasks share the key {key:?}", task_ids.len());
            for task_id in task_ids {
                verified.faults.push((task_id, Fault { check: "key", what: what.clone() }));
            }
        }
        if self.is_complete {
            for task_id in tasks_with_two_keys(conn)? {
                let what = "the task has more than one idempotency key".into();
                verified.faults.push((task_id, Fault { check: "idempotency", what }));
            }
            notifications::check_stored(conn, &mut verified)?;
            notifications::find_missing(conn, &mut verified)?;
        }
        Ok(verified)
    }

    fn check_tasks(&self, conn: &mut AnyConn, verified: &mut Verified) -> QueryResult<()> {
        let mut after = String::new();
        let mut feed = Feed::default();
        loop {
            let rows: Vec<Row> = schedule_runs::table
                .select(Row::as_select())
                .filter(schedule_runs::id.gt(&after))
                .order(schedule_runs::id.asc())
                .limit(PAGE_ROWS)
                .load(conn)?;
            let Some(last) = rows.last() else { return Ok(()) };
            if self.is_complete && last.id > feed.up_to {
                feed = Feed::after(conn, &after)?;
            }
            after.clone_from(&last.id);
            self.check_page(conn, rows, &mut feed, verified)?;
        }
    }

    fn check_page(
        &self,
        conn: &mut AnyConn,
        rows: Vec<Row>,
        feed: &mut Feed,
        verified: &mut Verified,
    ) -> QueryResult<()> {
        let ids: Vec<&str> = rows.iter().map(|row| row.id.as_str()).collect();
        let mut histories = history_of(conn, Entity::ScheduleRun, &ids)?;
        let (leases, mut attempts, mut answers, mut steps) = match self.is_complete {
            true => (
                expiries_and_wakes(conn, &ids)?,
                attempts_of(conn, &ids)?,
                answers::of_tasks(conn, &ids)?,
                steps_of(conn, &ids)?,
            ),
            false => Default::default(),
        };
        for row in rows {
            let (transition_ids, history) = histories.remove(&row.id).unwrap_or_default();
            let (expiries, wakes) = leases.get(&row.id).copied().unwrap_or_default();
            let is_kept =
                row.status_evidence_refs.is_some_and(|refs| kept_lease::slot(&refs.0).is_some());
            let task = Entry {
                history,
                events: feed.events_of(&row.id, &transition_ids),
                answers: answers::take(&mut answers, &row.id, &transition_ids),
                expiries,
                wakes,
                attempts: attempts.remove(&row.id).unwrap_or_default(),
                steps: steps.remove(&row.id).unwrap_or_default(),
                is_scheduled: row.schedule_id.is_some(),
                status: row.status,
                owner: row.leased_by,
                // A kept lease is valid for good.
                lease_expires_at: row.lease_expires_at.or(is_kept.then_some(f64::MAX)),
                attempt: row.lease_attempts,
                ended_at: row.ended_at,
            };
            verified.tasks += 1;
            verified.transitions += task.history.len();
            let faults = consistency::faults(&task, self.most_expiries);
            verified.faults.extend(faults.into_iter().map(|fault| (row.id.clone(), fault)));
        }
        Ok(())
    }
}

#[derive(Queryable, Selectable)]
#[diesel(table_name = schedule_runs)]
struct Row {
    id: String,
    schedule_id: Option<String>,
    status: String,
    leased_by: Option<String>,
    lease_expires_at: Option<f64>,
    status_evidence_refs: Option<JsonText>,
    lease_attempts: i32,
    ended_at: Option<f64>,
}

/// The ids of some transitions, and for each its previous and its new status, in the same order.
type History = (Vec<String>, Vec<(Option<String>, String)>);

fn history_of(
    conn: &mut AnyConn,
    entity: Entity,
    ids: &[&str],
) -> QueryResult<HashMap<String, History>> {
    use status_transitions::dsl;
    let transitions: Vec<(String, String, Option<String>, String)> = dsl::status_transitions
        .select((dsl::entity_id, dsl::id, dsl::previous_status, dsl::status))
        .filter(dsl::entity_type.eq(entity.as_str()))
        .filter(dsl::entity_id.eq_any(ids))
        .load(conn)?;
    let mut histories: HashMap<String, History> = HashMap::new();
    for (entity_id, id, from, to) in transitions {
        let (transition_ids, changes) = histories.entry(entity_id).or_default();
        transition_ids.push(id);
        changes.push((from, to));
    }
    Ok(histories)
}

/// Returns how often the lease of each task expired, and whether the task has a time to wake.
fn expiries_and_wakes(
    conn: &mut AnyConn,
    ids: &[&str],
) -> QueryResult<HashMap<String, (i32, bool)>> {
    use leasehold_tasks::dsl;
    let rows: Vec<(String, i32, Option<f64>)> = dsl::leasehold_tasks
        .select((dsl::task_id, dsl::lease_expiries, dsl::wake_at))
        .filter(dsl::task_id.eq_any(ids))
        .load(conn)?;
    Ok(rows.into_iter().map(|(id, expiries, wake)| (id, (expiries, wake.is_some()))).collect())
}

fn attempts_of(conn: &mut AnyConn, ids: &[&str]) -> QueryResult<HashMap<String, Vec<i32>>> {
    use leasehold_attempts::dsl;
    let rows: Vec<(String, i32)> = dsl::leasehold_attempts
        .select((dsl::task_id, dsl::attempt))
        .filter(dsl::task_id.eq_any(ids))
        .load(conn)?;
    Ok(grouped(rows))
}

fn steps_of(conn: &mut AnyConn, ids: &[&str]) -> QueryResult<HashMap<String, Vec<StepEntry>>> {
    use leasehold_steps::dsl;
    type Columns = (String, i32, i32, Option<f64>, Option<i32>);
    let rows: Vec<Columns> = dsl::leasehold_steps
        .select((dsl::task_id, dsl::step, dsl::attempt, dsl::ended_at, dsl::exit_code))
        .filter(dsl::task_id.eq_any(ids))
        .order(dsl::step.asc())
        .load(conn)?;
    Ok(grouped(rows.into_iter().map(|(task_id, step, attempt, ended_at, exit_code)| {
        (task_id, StepEntry { step, attempt, is_over: ended_at.is_some(), exit_code })
    })))
}

/// Returns the concurrency keys that several running tasks hold, with these tasks. Tasks on different machines may share a
/// key.
fn shared_keys(conn: &mut AnyConn, is_complete: bool) -> QueryResult<Vec<(String, Vec<String>)>> {
    use schedule_runs::dsl;
    type Columns = (Option<String>, String, Option<String>);
    let rows: Vec<Columns> = dsl::schedule_runs
        .select((dsl::concurrency_key, dsl::id, dsl::leased_by))
        .filter(RUNNING_WITH_KEY)
        .order((dsl::concurrency_key.asc(), dsl::id.asc()))
        .load(conn)?;
    let machines = if is_complete { machines(conn)? } else { HashMap::new() };
    let machine = |owner: &Option<String>| machines.get(owner.as_ref()?).map(String::as_str);
    let mut shared = Vec::new();
    for same_key in rows.chunk_by(|a, b| a.0 == b.0) {
        let is_shared = |(_, id, owner): &&Columns| {
            same_key.iter().any(|(_, other_id, other_owner)| {
                other_id != id && !is_elsewhere(machine(owner), machine(other_owner))
            })
        };
        let ids: Vec<_> = same_key.iter().filter(is_shared).map(|(_, id, _)| id.clone()).collect();
        if !ids.is_empty() {
            shared.push((same_key[0].0.clone().unwrap_or_default(), ids));
        }
    }
    Ok(shared)
}

/// A submit stores at most one idempotency key.
fn tasks_with_two_keys(conn: &mut AnyConn) -> QueryResult<Vec<String>> {
    use leasehold_keys::dsl;
    let task_ids: Vec<String> =
        dsl::leasehold_keys.select(dsl::task_id).order(dsl::task_id.asc()).load(conn)?;
    let repeated = task_ids.windows(2).filter(|pair| pair[0] == pair[1]);
    Ok(repeated.map(|pair| pair[0].clone()).collect())
}
