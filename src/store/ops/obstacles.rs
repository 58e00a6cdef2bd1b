//! What hosts report about the tasks that they can run, and how tasks fare on each.

use std::collections::{HashMap, HashSet};

use super::Operation;
use super::tasks::{settings_of, stored_output, tasks_with_ids};
use crate::domain::ending::EndedBy;
use crate::domain::json::{self, Map};
use crate::domain::obstacles::{HostObstacle, Siblings, Traits, error_of};
use crate::domain::secret::masked;
use crate::domain::symptom::Symptom;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_attempts, leasehold_events, leasehold_workers, schedule_runs,
};

/// How many running tasks and recent events show how a family fares.
const SAMPLE: i64 = 300;

/// The part of a worker's report that concerns tasks from other hosts.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct HostReport {
    /// Without credentials.
    pub repositories: Vec<String>,
    pub obstacles: Vec<HostObstacle>,
}

/// Stores a worker's [`HostReport`], after its heartbeat.
#[derive(Debug, Clone)]
pub(crate) struct ReportHost {
    pub worker_id: String,
    pub report: HostReport,
}

impl Operation for ReportHost {
    const NAME: &'static str = "report the state of a host";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_workers::dsl;
        let HostReport { repositories, obstacles } = &self.report;
        let row = (
            dsl::repositories.eq(json::dumps(repositories)),
            dsl::obstacles.eq(json::dumps(obstacles)),
        );
        diesel::update(dsl::leasehold_workers.find(&self.worker_id))
            .set(row)
            .execute(conn)
            .map(drop)
    }
}

/// Reads the reports of the workers that have one, by their ids.
pub(crate) fn host_reports() -> impl Query<Output = HashMap<String, HostReport>> {
    query("read the state of hosts", move |conn| {
        use leasehold_workers::dsl;
        let rows: Vec<(String, Option<String>, Option<String>)> = dsl::leasehold_workers
            .select((dsl::worker_id, dsl::repositories, dsl::obstacles))
            .load(conn)?;
        let report = |(id, repositories, obstacles): (String, Option<String>, Option<String>)| {
            let repositories = serde_json::from_str(&repositories?).ok()?;
            let obstacles = serde_json::from_str(&obstacles?).ok()?;
            Some((id, HostReport { repositories, obstacles }))
        };
        Ok(rows.into_iter().filter_map(report).collect())
    })
}

/// Reads the traits of tasks, by their ids.
pub(crate) fn traits_of(ids: Vec<String>) -> impl Query<Output = HashMap<String, Traits>> {
    query("read what tasks have in common", move |conn| {
        let (mut stored, no_args) = (settings_of(ids.clone()).run(conn)?, Map::new());
        let mut found = HashMap::new();
        for task in tasks_with_ids(ids.clone()).run(conn)? {
            let settings = stored.remove(&task.id).and_then(|stored| stored.settings.ok());
            let (args, settings) = (task.action_args.value(), settings.unwrap_or_default());
            let args = args.as_object().unwrap_or(&no_args);
            found.insert(task.id.clone(), Traits::of(&task.id, &task.action_kind, args, &settings));
        }
        Ok(found)
    })
}

/// Reads how the latest attempts of a family fare on each host. `here` is the name of this one.
pub(crate) fn siblings(family: u64, here: String, now: f64) -> impl Query<Output = Vec<Siblings>> {
    query("compare hosts", move |conn| {
        let hosts: Vec<(String, Option<String>)> = leasehold_workers::table
            .select((leasehold_workers::worker_id, leasehold_workers::host))
            .load(conn)?;
        let hosts: HashMap<_, _> =
            hosts.into_iter().filter_map(|(worker, host)| Some((worker, host?))).collect();
        if hosts.values().all(|host| *host == here) {
            return Ok(Vec::new());
        }
        let running: Vec<(String, Option<String>, Option<f64>)> = schedule_runs::table
            .select((schedule_runs::id, schedule_runs::leased_by, schedule_runs::updated_at))
            .filter(Condition("status = 'running'"))
            .limit(SAMPLE)
            .load(conn)?;
        let ended = recent_attempts(conn)?;
        let ids = running.iter().map(|row| &row.0).chain(ended.iter().map(|row| &row.0));
        let traits =
            traits_of(Vec::from_iter(HashSet::<String>::from_iter(ids.cloned()))).run(conn)?;
        let host_of = |id: &String, owner: &String| {
            hosts.get(owner).filter(|_| traits.get(id).is_some_and(|it| it.family == family))
        };
        let mut found: HashMap<&String, Siblings> = HashMap::new();
        for (id, owner, since) in &running {
            if let Some((host, since)) = owner.as_ref().and_then(|it| host_of(id, it)).zip(*since) {
                let longest = found.entry(host).or_default().running_for.get_or_insert(0.0);
                *longest = longest.max(now - since);
            }
        }
        let mut last_failures = HashMap::new();
        for (id, owner, exit_code, attempt, ended_at) in &ended {
            let Some(host) = host_of(id, owner) else { continue };
            found.entry(host).or_default().has_succeeded = Some(*exit_code == Some(0));
            if let Some(code) = exit_code.filter(|code| *code != 0 && *host != here) {
                last_failures.insert(host, (id, *attempt, code, now - ended_at));
            }
        }
        for (host, (id, attempt, exit_code, age)) in last_failures {
            // A task that is retried keeps no error, but the output of each attempt.
            let output = stored_output(id.clone(), attempt).run(conn)?;
            let bytes = output.map(|it| [it.stderr, it.stdout].join(&b"\n[stdout]\n"[..]));
            let error = error_of(&String::from_utf8_lossy(&bytes.unwrap_or_default()), exit_code);
            found.entry(host).or_default().failure = Some((Symptom::of(&masked(&error)), age));
        }
        Ok(found.into_iter().map(|(host, it)| Siblings { is_here: *host == here, ..it }).collect())
    })
}

/// The task, the worker, the exit code, the number and the end time of an attempt.
type Ended = (String, String, Option<i32>, i32, f64);

/// The attempts that have lately ended by themselves, oldest first.
fn recent_attempts(conn: &mut AnyConn) -> QueryResult<Vec<Ended>> {
    use leasehold_attempts::dsl as attempts;
    use leasehold_events::dsl as events;
    let latest = events::leasehold_events.select(events::task_id).limit(SAMPLE);
    let ids: Vec<String> = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => latest.order((events::stamp.desc(), events::number.desc())).load(c),
        AnyConn::Sqlite(c) => latest.order(events::number.desc()).load(c),
    }?;
    attempts::leasehold_attempts
        .select((
            attempts::task_id,
            attempts::owner,
            attempts::exit_code,
            attempts::attempt,
            attempts::ended_at,
        ))
        .filter(attempts::task_id.eq_any(ids).and(attempts::ended_by.eq(EndedBy::Task.as_str())))
        .order(attempts::ended_at.asc())
        .load(conn)
}
