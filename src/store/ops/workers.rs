//! Heartbeats and reports of workers.

use std::collections::HashMap;

use super::Operation;
use crate::domain::build::Build;
use crate::domain::claim_plan::targets_or_host;
use crate::domain::json;
use crate::store::columns::JsonText;
use crate::store::encoding::fit_optional;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::{Both, Kept};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_workers, workers};

/// Stores a heartbeat. The column `leased_run_id` keeps its value.
#[derive(Debug, Clone)]
pub struct Heartbeat {
    /// The worker.
    pub worker_id: String,
    /// The capabilities of the worker. Order and duplicates are kept.
    pub capabilities: Vec<String>,
    /// The targets that the worker serves. An empty list means `host`.
    pub targets: Vec<String>,
    /// The report. Callers of the functions of ADR-0071 have none.
    pub report: Option<WorkerReport>,
    /// When, in Unix seconds.
    pub at: f64,
}

/// What a worker reports about itself.
#[derive(Debug, Clone, Default, PartialEq, Queryable, Selectable, Insertable, AsChangeset)]
#[diesel(table_name = leasehold_workers, treat_none_as_null = true, treat_none_as_default_value = false)]
pub struct WorkerReport {
    /// The kinds that the worker can run, as a JSON array. Absent means any.
    pub kinds: Option<JsonText>,
    /// The allowed commands, as a JSON array.
    pub commands: Option<JsonText>,
    /// How long the worker's leases last, in seconds.
    pub lease_ttl: Option<f64>,
    /// The machine. Workers with the same text share their machine locks.
    pub machine: Option<String>,
    /// Why the worker cannot start tasks at the moment.
    pub trouble: Option<String>,
    /// When the worker stopped, in Unix seconds. [`Leave`] writes this column.
    // A late heartbeat must not undo the stop.
    #[diesel(skip_update)]
    pub left_at: Option<f64>,
    /// How many tasks the worker runs at once.
    pub concurrency: Option<i32>,
    /// The name of its host.
    pub host: Option<String>,
}

impl Operation for Heartbeat {
    const NAME: &'static str = "write a heartbeat";
    type Output = ();

    fn subject(&self) -> Option<&str> {
        Some(&self.worker_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use workers::dsl;
        let seen = (
            dsl::advertised_capabilities.eq(JsonText(json::dumps(&self.capabilities))),
            dsl::execution_targets.eq(JsonText(json::dumps(&targets_or_host(&self.targets)))),
            dsl::last_heartbeat_at.eq(self.at),
        );
        let trouble = self.report.as_ref().and_then(|report| report.trouble.as_deref());
        let trouble = fit_optional(conn, trouble)?;
        let report = self.report.clone().map(|report| WorkerReport { trouble, ..report });
        let Build { version, committed_at } = Build::current();
        let build = (
            leasehold_workers::version.eq(version),
            leasehold_workers::committed_at.eq(committed_at),
        );
        let is_sqlite = matches!(conn, AnyConn::Sqlite(_));
        on!(conn, c => {
            let beat = diesel::insert_into(dsl::workers)
                .values((dsl::worker_id.eq(&self.worker_id), seen.clone()))
                .on_conflict(dsl::worker_id)
                .do_update()
                .set(seen)
                .returning(dsl::worker_id);
            let Some(report) = &report else { return Kept(beat).get_result::<String>(c).map(drop) };
            let written = diesel::insert_into(leasehold_workers::table)
                .values((leasehold_workers::worker_id.eq(&self.worker_id), report, build))
                .on_conflict(leasehold_workers::worker_id)
                .do_update()
                .set(report)
                .returning(leasehold_workers::worker_id);
            if is_sqlite {
                Kept(beat).get_result::<String>(c)?;
                return Kept(written).get_result::<String>(c).map(drop);
            }
            Kept(Both(beat, written)).get_result::<String>(c).map(drop)
        })
    }
}

/// Stores that a worker has stopped. Its row in the table `workers` stays as it is.
#[derive(Debug, Clone)]
pub struct Leave {
    /// The worker.
    pub worker_id: String,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for Leave {
    const NAME: &'static str = "store that a worker has stopped";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_workers::dsl;
        diesel::update(dsl::leasehold_workers.find(&self.worker_id))
            .set(dsl::left_at.eq(self.at))
            .execute(conn)
            .map(drop)
    }
}

/// Tells a worker to run this many tasks at once.
#[derive(Debug, Clone)]
pub struct SetConcurrency {
    /// The worker.
    pub worker_id: String,
    /// The number of tasks.
    pub concurrency: i32,
}

impl Operation for SetConcurrency {
    const NAME: &'static str = "set the concurrency of a worker";
    /// Whether the worker can be told.
    type Output = bool;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use leasehold_workers::dsl;
        let told = diesel::update(dsl::leasehold_workers.find(&self.worker_id))
            .set((
                dsl::wanted_concurrency.eq(self.concurrency),
                dsl::concurrency.eq(self.concurrency),
            ))
            .execute(conn)?;
        Ok(told > 0)
    }
}

/// Lists the name and the report of each worker.
pub fn list_reports() -> impl Query<Output = Vec<(String, WorkerReport)>> {
    query("list the reports of workers", move |conn| {
        use leasehold_workers::dsl;
        dsl::leasehold_workers.select((dsl::worker_id, WorkerReport::as_select())).load(conn)
    })
}

/// Reads the time of a worker's last heartbeat, if there was one.
pub fn last_heartbeat(worker_id: String) -> impl Query<Output = Option<f64>> {
    query("read a heartbeat", move |conn| {
        workers::table.find(&worker_id).select(workers::last_heartbeat_at).first(conn).optional()
    })
}

/// Removes workers that have sent no heartbeat for a long time.
#[derive(Debug, Clone)]
pub struct ForgetWorkers {
    /// Workers whose last heartbeat is older than this are removed, in Unix seconds.
    pub unseen_since: f64,
}

impl Operation for ForgetWorkers {
    const NAME: &'static str = "forget workers";

    /// The number of workers that were removed.
    type Output = usize;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<usize> {
        let unseen = workers::last_heartbeat_at.lt(self.unseen_since);
        let removed = diesel::delete(workers::table.filter(unseen)).execute(conn)?;
        // This also removes the reports of workers that another program has removed.
        let known = workers::table.select(workers::worker_id);
        diesel::delete(leasehold_workers::table)
            .filter(leasehold_workers::worker_id.ne_all(known))
            .execute(conn)?;
        Ok(removed)
    }
}

/// Reads the clock of the store, in Unix seconds: the server's on PostgreSQL, this host's on SQLite.
pub fn read_clock() -> impl Query<Output = f64> {
    query("read the clock", move |conn| {
        let now = diesel::select(Moment::FromNow(0.0).on(conn).assume_not_null());
        Kept(now).get_result(conn)
    })
}

/// Reads the build of each worker, by its id. Workers of lionagi are left out.
pub fn list_builds() -> impl Query<Output = HashMap<String, Build>> {
    query("read the versions of workers", move |conn| {
        use leasehold_workers::dsl;
        let rows: Vec<(String, Option<String>, Option<i64>)> = dsl::leasehold_workers
            .select((dsl::worker_id, dsl::version, dsl::committed_at))
            .load(conn)?;
        let builds = rows.into_iter().map(|(id, version, committed_at)| {
            // Every later release stores its version.
            (id, Build { version: version.unwrap_or_else(|| "0.1.0".into()), committed_at })
        });
        Ok(builds.collect())
    })
}
