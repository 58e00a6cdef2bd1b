//! The queries of a timeline. The database groups by lane and time, so the result is small for any number of tasks.

use diesel::sql_types::{BigInt, Double, Integer, Nullable, Text};

use super::report::bound;
use crate::domain::merge::KIND;
use crate::domain::reason::ReasonCode;
use crate::domain::transition::Entity;
use crate::store::engine::{Query, on, query};
use crate::store::fragments::LISTED;
use crate::store::prelude::*;

const OPEN: &str = "'queued', 'running', 'waiting_dependency', 'retry_wait'";

/// The tasks that are unfinished or have ended since `$1`, each with its lane.
///
/// A task shares its lane with its replies, and all merges share one. As in the report, a batch stands for its commands.
fn tasks() -> String {
    let select = format!(
        "SELECT id, status, action_kind, execution_target, created_at, updated_at, ended_at FROM schedule_runs WHERE {LISTED}"
    );
    format!(
        "SELECT recent.*, CASE WHEN action_kind = '{KIND}' THEN action_kind WHEN is_own = 1 THEN coalesce(conversation, id)
                               ELSE coalesce(batch_id, id) END AS lane,
                CASE WHEN batch_id IS NOT NULL AND is_own = 0 THEN 2 ELSE is_own END AS preference
         FROM (SELECT found.*, CASE WHEN execution_target = 'local_worktree'
                                      OR EXISTS (SELECT 1 FROM leasehold_replies WHERE task_id = found.id)
                                      OR EXISTS (SELECT 1 FROM leasehold_agent_runs WHERE task_id = found.id) THEN 1 ELSE 0 END AS is_own
               FROM ({select} AND status = 'queued' AND schedule_id IS NULL
                     UNION ALL {select} AND status = 'running'
                     UNION ALL {select} AND status IN ('waiting_dependency', 'retry_wait')
                     UNION ALL {select} AND status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
                                        AND status NOT IN ('queued', 'running') AND updated_at >= $1) AS found) AS recent
         LEFT JOIN leasehold_replies ON leasehold_replies.task_id = id
         LEFT JOIN (SELECT task_id AS member, batch_id FROM leasehold_batch_tasks) AS members ON member = id"
    )
}

#[derive(Debug, QueryableByName)]
pub(crate) struct Lane {
    /// The id of a batch or of a session's first task, or the kind of merges.
    #[diesel(sql_type = Text)]
    pub lane: String,
    /// The first task of a session if that is recent, or else any of the lane.
    #[diesel(sql_type = Text)]
    pub task_id: String,
    #[diesel(sql_type = Double)]
    pub first_at: f64,
    /// Absent while a task is unfinished.
    #[diesel(sql_type = Nullable<Double>)]
    pub last_at: Option<f64>,
    /// The number of all lanes.
    #[diesel(sql_type = BigInt)]
    pub total: i64,
}

/// Lists up to `limit` lanes. Batches, agents and branches are preferred, and then the longest.
pub(crate) fn lanes(since: f64, limit: usize) -> impl Query<Output = Vec<Lane>> {
    query("read the rows of a timeline", move |conn| {
        let last = "max(coalesce(ended_at, updated_at, created_at))";
        let statement = format!(
            "SELECT lane, coalesce(min(CASE WHEN id = lane THEN id END), min(id)) AS task_id, min(created_at) AS first_at, count(*) OVER () AS total,
                    CASE WHEN count(CASE WHEN status IN ({OPEN}) THEN 1 END) = 0 THEN {last} END AS last_at
             FROM ({}) AS tasks GROUP BY lane
             ORDER BY max(preference) DESC, max(CASE WHEN status = 'running' THEN 1 ELSE 0 END) DESC,
                      {last} - min(created_at) DESC, lane LIMIT {limit}",
            tasks()
        );
        on!(conn, c => diesel::sql_query(&statement).bind::<Double, _>(since).load(c))
    })
}

#[derive(Debug, QueryableByName)]
pub(crate) struct Span {
    #[diesel(sql_type = Text)]
    pub lane: String,
    /// 0 for waiting, 1 for parked, 2 for running.
    #[diesel(sql_type = Integer)]
    pub phase: i32,
    #[diesel(sql_type = Double)]
    pub start: f64,
    #[diesel(sql_type = Double)]
    pub stop: f64,
}

/// Lists the periods of some lanes, by their start. Those that start within one `step` of seconds are joined.
pub(crate) fn spans(
    (since, until): (f64, f64),
    step: f64,
    lanes: Vec<String>,
) -> impl Query<Output = Vec<Span>> {
    query("read the periods of a timeline", move |conn| {
        let wanted: Vec<String> = (0..lanes.len()).map(|index| format!("${}", index + 2)).collect();
        let tasks = format!("({}) AS tasks", tasks());
        let (wanted, entity, parked) =
            (wanted.join(", "), Entity::ScheduleRun.as_str(), ReasonCode::PARKED);
        // An attempt may have ended long before a worker stored its transition.
        let stop = "coalesce((SELECT min(ended_at) FROM leasehold_attempts
                              WHERE periods.status = 'running' AND task_id = periods.id AND ended_at > at AND ended_at < stop), stop)";
        // A submit has no transition, so the next one names the first status.
        let statement = format!(
            "SELECT lane, phase, min(start) AS start, max(stop) AS stop FROM (
               SELECT lane, {stop} AS stop, CASE WHEN at < $1 THEN $1 ELSE at END AS start,
                      CASE WHEN status = 'running' THEN 2 WHEN code = '{parked}' THEN 1 ELSE 0 END AS phase FROM (
                 SELECT lane, id, at, code, coalesce(status, lead(previous) OVER life, latest) AS status,
                        coalesce(lead(at) OVER life, CASE WHEN latest IN ({OPEN}) THEN {until:?} ELSE updated_at END) AS stop FROM (
                   SELECT lane, id, status AS latest, updated_at, created_at AS at, '' AS change, NULL AS previous, NULL AS status, '' AS code
                   FROM {tasks} WHERE lane IN ({wanted})
                   UNION ALL SELECT lane, tasks.id, tasks.status, updated_at, t.created_at, t.id, previous_status, t.status, reason_code
                   FROM {tasks} CROSS JOIN status_transitions AS t
                   WHERE entity_type = '{entity}' AND entity_id = tasks.id AND lane IN ({wanted})) AS changes
                 WINDOW life AS (PARTITION BY id ORDER BY change <> '', at, change)) AS periods
               WHERE status IN ({OPEN}) AND stop > $1 AND stop > at) AS spans
             WHERE stop > start GROUP BY lane, phase, CAST((start - $1) / {step:?} AS BIGINT) ORDER BY 3"
        );
        on!(conn, c => bound!(&statement, since, lanes).load(c))
    })
}

#[derive(Debug, QueryableByName)]
pub(crate) struct Payment {
    #[diesel(sql_type = Double)]
    pub at: f64,
    #[diesel(sql_type = Nullable<Double>)]
    pub usd: Option<f64>,
    #[diesel(sql_type = Nullable<Double>)]
    pub tokens: Option<f64>,
}

/// Sums up the costs of the attempts that ended in each `step` of seconds, oldest first.
pub(crate) fn payments(since: f64, step: f64) -> impl Query<Output = Vec<Payment>> {
    query("read the costs of a timeline", move |conn| {
        let costs = "SELECT ended_at, input_tokens, output_tokens, cost_usd FROM";
        let statement = format!(
            "SELECT max(ended_at) AS at, sum(cost_usd) AS usd, sum(CAST(input_tokens AS DOUBLE PRECISION) + output_tokens) AS tokens
             FROM ({costs} leasehold_attempts WHERE output_tokens IS NOT NULL AND ended_at >= $1
                   UNION ALL {costs} leasehold_removed_costs WHERE ended_at >= $1) AS costs
             GROUP BY CAST((ended_at - $1) / {step:?} AS BIGINT) ORDER BY 1"
        );
        on!(conn, c => diesel::sql_query(&statement).bind::<Double, _>(since).load(c))
    })
}
