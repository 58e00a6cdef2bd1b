//! The submitters of tasks and batches.
//!
//! That of a task is in `leasehold_tasks`. Many tasks that are submitted at one moment without any settings share a row of
//! `leasehold_submitters` instead.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::query_builder::{AstPass, QueryFragment};
use diesel::sql_types::{Bool, Nullable, Text};

use super::on_host::OnHost;
use crate::domain::erased::Sort;
use crate::domain::host_name::HostName;
use crate::domain::status::Status;
use crate::domain::submitter::SubmitterFilter;
use crate::store::engine::{AnyConn, MultiBackend, Query, on, query};
use crate::store::fragments::{Before, Condition, Kept, LISTED, Position, SETTLED, expression};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_submitters, leasehold_tasks, schedule_runs};
use crate::store::sets::Ids;

/// [`SubmitterFilter::matches`] as SQL.
#[derive(Debug, Clone)]
pub(super) struct Matches {
    filter: SubmitterFilter,
    /// The range of `NAME@HOST`. LIKE would ignore the letter case on SQLite.
    hosts: (String, String),
    /// An expression for the submitter.
    column: &'static str,
}

impl Matches {
    pub(super) fn new(filter: &SubmitterFilter, column: &'static str) -> Matches {
        let hosts = (format!("{}@", filter.name), format!("{}A", filter.name));
        Matches { filter: filter.clone(), hosts, column }
    }

    /// The values of the condition, each with the SQL before it.
    fn parameters(&self) -> [(&'static str, &str); 4] {
        [
            ("coalesce((SELECT who IN (", &self.filter.name),
            (", ", &self.filter.alias),
            (") OR who >= ", &self.hosts.0),
            (" AND who < ", &self.hosts.1),
        ]
    }

    fn end(&self) -> String {
        let unknown = if self.filter.with_unknown { "TRUE" } else { "FALSE" };
        format!(" FROM (SELECT {} AS who) AS s), {unknown})", self.column)
    }
}

impl QueryFragment<MultiBackend> for Matches {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, MultiBackend>) -> QueryResult<()> {
        for (sql, value) in self.parameters() {
            out.push_sql(sql);
            out.push_bind_param::<Text, str>(value)?;
        }
        out.push_sql(&self.end());
        Ok(())
    }
}

expression!(Bool: Matches);

pub(super) const OF_ROW: &str = "submitter";
pub(super) const OF_RUN: &str =
    "coalesce((SELECT submitter FROM leasehold_tasks WHERE task_id = schedule_runs.id),
  (SELECT submitter FROM leasehold_submitters WHERE submitted_at = schedule_runs.created_at))";

/// The condition that a row of `schedule_runs` has this submitter, and the values of its parameters from `$2` on.
pub(super) fn has_submitter(filter: &SubmitterFilter) -> (String, Vec<String>) {
    let matches = Matches::new(filter, OF_RUN);
    let numbered = matches.parameters().into_iter().zip(2..);
    let (sql, values): (String, _) = numbered
        .map(|((sql, value), number)| (format!("{sql}${number}"), value.to_owned()))
        .unzip();
    (sql + &matches.end(), values)
}

/// Records the submitter of all tasks with this submit time. Returns false if another one has it.
pub(super) fn share_submitter(conn: &mut AnyConn, at: f64, submitter: &str) -> QueryResult<bool> {
    use leasehold_submitters::dsl;
    let row = (dsl::submitted_at.eq(at), dsl::submitter.eq(submitter));
    let insert = diesel::insert_into(dsl::leasehold_submitters).values(row);
    Ok(on!(conn, c => insert.on_conflict_do_nothing().execute(c))? > 0)
}

/// Removes the shared submitters of these submit times, unless tasks are left.
pub(super) fn forget_submitters(conn: &mut AnyConn, times: &[f64]) -> QueryResult<()> {
    use leasehold_submitters::dsl;
    let unused =
        Condition("NOT EXISTS (SELECT 1 FROM schedule_runs WHERE created_at = submitted_at)");
    let rows = dsl::leasehold_submitters.filter(dsl::submitted_at.eq_any(times)).filter(unused);
    diesel::delete(rows).execute(conn).map(drop)
}

/// Reads the submitters of those tasks that have one.
pub(crate) fn submitters_of(ids: Vec<String>) -> impl Query<Output = HashMap<String, String>> {
    query("read the submitters of tasks", move |conn| {
        let mut found = own_submitters(conn, ids.iter())?;
        let others = ids.iter().filter(|id| !found.contains_key(*id));
        found.extend(shared_submitters(conn, others.collect())?);
        Ok(found)
    })
}

/// Reads the submitters that tasks have in their own rows.
pub(super) fn own_submitters<'a>(
    conn: &mut AnyConn,
    ids: impl Iterator<Item = &'a String>,
) -> QueryResult<HashMap<String, String>> {
    use leasehold_tasks::dsl;
    let ids = Ids::new(conn, ids);
    let rows = dsl::leasehold_tasks.select((dsl::task_id, dsl::submitter));
    Ok(present(Kept(rows.filter(ids.have("task_id"))).load(conn)?))
}

/// Reads the submitters that tasks share with others.
pub(super) fn shared_submitters(
    conn: &mut AnyConn,
    ids: Vec<&String>,
) -> QueryResult<HashMap<String, String>> {
    const SHARED: &str = "(SELECT submitter FROM leasehold_submitters WHERE submitted_at = schedule_runs.created_at)";
    if ids.is_empty() {
        return Ok(HashMap::new());
    }
    let ids = Ids::new(conn, ids);
    let rows = schedule_runs::table.select((schedule_runs::id, sql::<Nullable<Text>>(SHARED)));
    Ok(present(Kept(rows.filter(ids.have("id"))).load(conn)?))
}

fn present(rows: Vec<(String, Option<String>)>) -> HashMap<String, String> {
    rows.into_iter().filter_map(|(id, name)| Some((id, name?))).collect()
}

/// Lists the submit times and ids of the newest tasks of a submitter and a host. No status means any.
pub(crate) fn newest_of(
    filter: Option<SubmitterFilter>,
    host: Option<HostName>,
    statuses: Vec<Status>,
    before: Option<Position>,
    limit: u32,
) -> impl Query<Output = Vec<Position>> {
    query("list the tasks of a submitter or a host", move |conn| {
        use schedule_runs::dsl;
        let before = before.clone().unwrap_or((f64::INFINITY, String::new()));
        let host = host.as_ref().map(|name| OnHost::read(conn, name)).transpose()?;
        let tasks = || {
            let mut tasks = dsl::schedule_runs.select((dsl::created_at, dsl::id)).into_boxed();
            if let Some(host) = &host {
                tasks = host.narrow(tasks);
            }
            tasks = tasks.filter(Condition(LISTED));
            if let Some(filter) = &filter {
                tasks = tasks.filter(Matches::new(filter, OF_RUN));
            }
            tasks.limit(limit.into())
        };
        let by_time = || {
            let tasks = tasks().filter(Before("(created_at, id)", before.clone()));
            tasks.order((dsl::created_at.desc(), dsl::id.desc()))
        };
        if statuses.is_empty() {
            return by_time().load(conn);
        }
        let mut found: Vec<Position> = Vec::new();
        for status in &statuses {
            // Few tasks have these statuses. The sum keeps the planner from reading all tasks by time to find them.
            let by_status = |index| {
                let tasks = tasks().filter(Before("(created_at + 0, id)", before.clone()));
                tasks.filter(index).order(((dsl::created_at + 0.0).desc(), dsl::id.desc()))
            };
            let tasks = match status {
                Status::Completed => by_time(),
                Status::Queued => by_status(Condition("status = 'queued' AND schedule_id IS NULL")),
                Status::Running => by_status(Condition("status = 'running'")),
                _ => by_status(SETTLED),
            };
            found.extend(tasks.filter(dsl::status.eq(status.as_str())).load::<Position>(conn)?);
        }
        found.sort_with(|a, b| b.0.total_cmp(&a.0).then_with(|| b.1.cmp(&a.1)));
        // A task that changes its status between two statements is found twice.
        found.dedup();
        found.truncate(limit as usize);
        Ok(found)
    })
}
