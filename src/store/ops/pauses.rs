//! Pausing, resuming, and listing pauses.
//!
//! A claim checks the stored pauses in the statement that changes the task's row. So once a pause is stored, no claim
//! in its scope succeeds. On PostgreSQL there is one exception: a claim may still win if its statement began before
//! the pause was stored. [`writes_under_way`] lists the transactions of such claims.
//!
//! The table's CHECK allows no new scope. A paused host is therefore stored as a target whose value is the capability of that
//! host. No task has such a target, so earlier releases are not affected. The same goes for the tasks from `todo` on one host,
//! which a worker leaves out when it reads the queue.

use super::Operation;
use crate::domain::erased::Sort;
use crate::domain::host_name::HostName;
use crate::domain::pause::{Pause, Pauses, Scope};
use crate::domain::status::Status;
use crate::domain::transition::{Principal, PrincipalType};
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_pauses, schedule_runs};

/// Matches the rows of `schedule_runs` that a pause keeps from starting, or the unfinished cancel of their batch.
pub(crate) const PAUSED: Condition = Condition(
    r#"(EXISTS (SELECT 1 FROM leasehold_pauses WHERE scope = 'queue'
      OR (scope = 'kind' AND value = action_kind) OR (scope = 'target' AND value = execution_target))
    OR CASE WHEN CAST(required_capabilities AS TEXT) LIKE '%"leasehold:paused"%' THEN TRUE
      WHEN CAST(required_capabilities AS TEXT) LIKE '%"leasehold:batches"%' THEN EXISTS (SELECT 1 FROM leasehold_batch_cancels
        WHERE batch_id = (SELECT batch_id FROM leasehold_batch_tasks WHERE task_id = schedule_runs.id))
      ELSE FALSE END)"#,
);

/// The SQL before and after a worker's id. Together they match if the host of that worker is paused.
pub(super) const HOST_PAUSED: [&str; 2] = [
    r#"EXISTS (SELECT 1 FROM leasehold_pauses WHERE scope = 'target' AND value LIKE 'leasehold:on:%' AND (
      SELECT CAST(advertised_capabilities AS TEXT) <> replace(CAST(advertised_capabilities AS TEXT), '"' || value || '"', '')
      FROM workers WHERE worker_id = "#,
    "))",
];

/// With the name of a host, this is the stored target of [`Scope::Todo`].
const TODO_PREFIX: &str = "leasehold:todo-on:";

/// Stores a pause.
#[derive(Debug, Clone, PartialEq)]
pub struct StorePause(pub Pause);

/// The result of [`StorePause`].
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum Paused {
    /// The pause was stored.
    Now,
    /// This older pause of the same scope stays in force. Nothing was written.
    Before(Pause),
}

impl Operation for StorePause {
    const NAME: &'static str = "pause";
    type Output = Paused;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Paused> {
        use leasehold_pauses::dsl;
        let Pause { scope, since, by, reason } = &self.0;
        let (word, value) = key(scope);
        let row = (
            dsl::scope.eq(word),
            dsl::value.eq(&value),
            dsl::since.eq(since),
            dsl::source.eq(by.kind.as_str()),
            dsl::actor.eq(&by.id),
            dsl::reason.eq(reason),
        );
        // The older pause may be lifted between the two statements. The next insert then succeeds.
        loop {
            let stored = on!(&mut *conn, c => {
                diesel::insert_into(dsl::leasehold_pauses)
                    .values(row)
                    .on_conflict_do_nothing()
                    .execute(c)
            })?;
            if stored == 1 {
                return Ok(Paused::Now);
            }
            if let Some(before) = find(conn, scope)? {
                return Ok(Paused::Before(before));
            }
        }
    }
}

/// Lifts a pause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resume {
    /// The scope of the pause.
    pub scope: Scope,
}

impl Operation for Resume {
    const NAME: &'static str = "resume";

    /// The pause that was lifted, if there was one.
    type Output = Option<Pause>;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let lifted = find(conn, &self.scope)?;
        let count = diesel::delete(leasehold_pauses::table.find(key(&self.scope))).execute(conn)?;
        Ok(lifted.filter(|_| count > 0))
    }
}

/// Lists all pauses: first that of the whole queue, then kinds, targets and hosts by name.
pub fn list_pauses() -> impl Query<Output = Vec<Pause>> {
    query("read the pauses", move |conn| {
        let rows: Vec<PauseRow> = leasehold_pauses::table.load(conn)?;
        let mut pauses: Vec<Pause> = rows.into_iter().filter_map(parse).collect();
        pauses.sort_with(|a, b| a.scope.cmp(&b.scope));
        Ok(pauses)
    })
}

/// Reads the scopes of all current pauses, so that a claim can skip their tasks.
pub(crate) fn paused_scopes() -> impl Query<Output = Pauses> {
    query("read the pauses", |conn| {
        Ok(list_pauses().run(conn)?.into_iter().map(|pause| pause.scope).collect())
    })
}

/// Lists the open transactions that write tasks, without this one. SQLite has none, since a writer there is always
/// alone.
pub fn writes_under_way() -> impl Query<Output = Vec<String>> {
    query("list the open write transactions", move |conn| {
        match conn {
            // A statement locks the table before it takes its snapshot. So a transaction that is not listed here sees
            // every pause that is already committed.
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => diesel::dsl::sql::<diesel::sql_types::Text>(
                "SELECT DISTINCT virtualtransaction FROM pg_locks
                 WHERE relation = 'schedule_runs'::regclass AND mode = 'RowExclusiveLock' AND granted
                 AND database = (SELECT oid FROM pg_database WHERE datname = current_database())",
            )
            .load(c),
            AnyConn::Sqlite(_) => Ok(Vec::new()),
        }
    })
}

/// Whether the task is queued, but a pause keeps it from starting.
pub(crate) fn is_paused(conn: &mut AnyConn, task_id: &str) -> QueryResult<bool> {
    let status: Option<String> = schedule_runs::table
        .find(task_id)
        .select(schedule_runs::status)
        .filter(PAUSED)
        .first(conn)
        .optional()?;
    Ok(status.as_deref() == Some(Status::Queued.as_str()))
}

type PauseRow = (String, String, f64, String, String, Option<String>);

fn key(scope: &Scope) -> (&'static str, String) {
    match scope {
        Scope::Host(name) => ("target", name.token()),
        Scope::Todo(name) => ("target", format!("{TODO_PREFIX}{name}")),
        _ => (scope.word(), scope.value().to_owned()),
    }
}

fn find(conn: &mut AnyConn, scope: &Scope) -> QueryResult<Option<Pause>> {
    let row: Option<PauseRow> = leasehold_pauses::table.find(key(scope)).first(conn).optional()?;
    Ok(row.and_then(parse))
}

/// Returns nothing for an unknown scope. A CHECK of the table refuses such rows.
fn parse((word, value, since, source, id, reason): PauseRow) -> Option<Pause> {
    let scope = match (word.as_str(), HostName::of_token(&value), value.strip_prefix(TODO_PREFIX)) {
        ("target", Some(host), _) => Scope::Host(host),
        ("target", _, Some(host)) => Scope::parse("todo", host)?,
        _ => Scope::parse(&word, &value)?,
    };
    let kind = PrincipalType::parse(&source).unwrap_or(PrincipalType::Operator);
    Some(Pause { scope, since, by: Principal { kind, id }, reason })
}
