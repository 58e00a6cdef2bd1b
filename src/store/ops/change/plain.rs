//! Plain changes: claims and completions that depend on nothing but the task itself. On PostgreSQL, one statement makes all that
//! wait. It is a transaction of its own, so a moment costs one round trip and one disk sync.

#[cfg(feature = "postgres")]
use std::collections::HashMap;
#[cfg(feature = "postgres")]
use std::sync::LazyLock;

#[cfg(feature = "postgres")]
use super::{CLAIMABLE, Part};
use crate::domain::reason::Reason;
#[cfg(feature = "postgres")]
use crate::domain::reason::ReasonCode;
use crate::store::ops::AttemptEnd;
use crate::store::ops::tasks::StoredTask;
#[cfg(feature = "postgres")]
use crate::store::prelude::*;
#[cfg(feature = "postgres")]
use crate::store::{columns::JsonText, fragments::Kept, ops::tasks::SettingsRow};

/// A change of one task that depends on nothing but the task itself.
#[derive(Debug, Clone, Copy)]
pub struct PlainChange<'a> {
    /// The task.
    pub task_id: &'a str,
    /// The worker that claims the task, or that has its lease.
    pub owner: &'a str,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: &'a str,
    /// The change.
    pub kind: PlainKind<'a>,
    /// The provenance of a completed attempt as JSON, if it has not been stored yet.
    #[cfg_attr(not(feature = "postgres"), expect(dead_code))]
    pub(crate) provenance: Option<&'a str>,
}

/// A claim or a completion.
#[derive(Debug, Clone, Copy)]
pub enum PlainKind<'a> {
    /// The worker claims the task, which has neither a concurrency key nor limits.
    Claim {
        /// The machine of the worker, or nothing.
        machine: &'a str,
        /// How long the lease lasts, in seconds.
        lease: f64,
    },
    /// The task has completed.
    Completion {
        /// The attempt.
        attempt: i32,
        /// Why. Has neither evidence nor metadata.
        reason: &'a Reason,
        /// What the kernel reported: exit code 0.
        end: &'a AttemptEnd,
    },
}

/// What the statement returns for a change that was made.
#[derive(Debug)]
pub struct Made {
    /// The attempt of the task.
    pub attempt: i32,
    /// What the executor of a claimed task needs. Empty after a completion.
    pub task: StoredTask,
}

/// The condition that a row of `schedule_runs` is a task with much to download.
#[cfg(feature = "postgres")]
pub(crate) fn is_large() -> String {
    format!(
        "(octet_length(action_args::text) + coalesce((SELECT coalesce(octet_length(stdin), 0)
            + coalesce(octet_length(settings::text), 0) + coalesce(octet_length(variables::text), 0)
          FROM leasehold_tasks WHERE task_id = schedule_runs.id), 0) > {})",
        crate::store::LARGE_BYTES
    )
}

/// The lateral queries find each task by its key. A join might read a whole table instead. PostgreSQL cannot look into the first
/// array, because a subquery returns it. Otherwise it would make a new plan for each number of changes. The limit removes no row,
/// but makes the planner expect only one. For more, the update would scan a table of some thousand tasks.
///
/// Locked tasks are left out, so that nobody waits for them. So are tasks whose end needs more than this: a notification, or a
/// row in lionagi's Studio. So are large ones, which would hold up the others. They are changed one by one.
/// A trigger may still wait for a lock. The timeout is set here too, since a pooler may have dropped that of the connection.
#[cfg(feature = "postgres")]
static SQL: LazyLock<String> = LazyLock::new(|| {
    let claimable = CLAIMABLE.map(|part| match part {
        Part::Sql(sql) => sql,
        Part::Time => "a.moment",
        Part::Machine => "a.machine",
        Part::Worker => "a.owner",
    });
    let (claimable, started) = (claimable.concat(), ReasonCode::STARTED.as_str());
    let is_large = is_large();
    format!(
        r#"WITH asked AS (
  SELECT a.* FROM set_config('lock_timeout', '5000', true), unnest(
    (SELECT $1::text[]), $2::text[], $3::float8[], $4::text[], $5::text[], $6::float8[], $7::int[], $8::text[], $9::text[], $10::text[],
    $11::int[], $12::float8[], $13::float8[], $14::bigint[], $15::int[], $16::bigint[], $17::bigint[], $18::float8[],
    $19::text[], $20::bytea[], $21::bytea[], $22::text[]
  ) AS a (run_id, transition_id, moment, owner, machine, lease, attempt, code, summary, ended_by,
    core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd,
    host, stdout, stderr, provenance)
  LIMIT (SELECT cardinality($1::text[]))
), held AS MATERIALIZED (
  SELECT a.*, a.attempt IS NULL AS is_claim FROM asked AS a CROSS JOIN LATERAL (
    SELECT FROM schedule_runs WHERE id = a.run_id AND CASE WHEN a.attempt IS NULL
      THEN status = 'queued' {claimable} AND NOT {is_large}
      ELSE status = 'running' AND leased_by = a.owner AND lease_attempts = a.attempt AND invocation_id IS NULL
        AND (SELECT strpos(settings::text, '"notify"') > 0 FROM leasehold_tasks WHERE task_id = schedule_runs.id) IS NOT TRUE
      END
    FOR UPDATE SKIP LOCKED
  ) AS free
), changed AS (
  UPDATE schedule_runs AS r SET
    status = CASE WHEN h.is_claim THEN 'running' ELSE 'completed' END,
    updated_at = h.moment,
    status_reason_code = coalesce(h.code, '{started}'),
    status_reason_summary = coalesce(h.summary, 'claimed by host worker ' || h.owner),
    status_evidence_refs = '[]',
    leased_by = h.owner,
    lease_expires_at = CASE WHEN h.is_claim
      THEN extract(epoch FROM clock_timestamp())::float8 + h.lease ELSE r.lease_expires_at END,
    lease_attempts = r.lease_attempts + h.is_claim::int,
    ended_at = CASE WHEN h.is_claim THEN r.ended_at ELSE h.moment END,
    exit_code = CASE WHEN h.is_claim THEN r.exit_code ELSE 0 END
  FROM held AS h WHERE r.id = h.run_id
  RETURNING h.*, r.lease_attempts, CASE WHEN h.is_claim THEN r.action_args END AS args,
    r.status, r.status_reason_code, r.status_reason_summary
), history AS (
  INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary,
    evidence_refs, source, actor, created_at, metadata)
  SELECT transition_id, 'schedule_run', run_id, CASE WHEN is_claim THEN 'queued' ELSE 'running' END, status,
    status_reason_code, status_reason_summary, '[]', 'system', CASE WHEN is_claim THEN owner ELSE 'task_worker' END, moment, '{{}}'
  FROM changed
), attempts AS (
  INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, core_dumped, user_seconds,
    system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd)
  SELECT run_id, attempt, owner, moment, ended_by, 0, core_dumped, user_seconds,
    system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd
  FROM changed WHERE NOT is_claim
), outputs AS (
  INSERT INTO leasehold_outputs (task_id, attempt, host, stdout, stderr)
  SELECT run_id, attempt, host, stdout, stderr FROM changed WHERE host IS NOT NULL
), provenance AS (
  INSERT INTO leasehold_provenance (task_id, attempt, facts)
  SELECT run_id, attempt, provenance::json FROM changed WHERE provenance IS NOT NULL ON CONFLICT DO NOTHING
)
SELECT c.transition_id, c.lease_attempts, c.args, t.task_id IS NOT NULL AS has_settings, t.settings, t.variables, t.stdin,
  t.cancel_requested_at, t.wake_at, t.expires_at, coalesce(t.failures, 0) AS failures, t.name
FROM changed AS c LEFT JOIN LATERAL (
  SELECT * FROM leasehold_tasks AS t WHERE c.is_claim AND t.task_id = c.run_id OFFSET 0
) AS t ON TRUE"#
    )
});

#[cfg(feature = "postgres")]
#[derive(QueryableByName)]
struct Row {
    #[diesel(sql_type = diesel::sql_types::Text)]
    transition_id: String,
    #[diesel(sql_type = diesel::sql_types::Integer)]
    lease_attempts: i32,
    #[diesel(sql_type = diesel::sql_types::Nullable<diesel::sql_types::Json>)]
    args: Option<JsonText>,
    #[diesel(sql_type = diesel::sql_types::Bool)]
    has_settings: bool,
    #[diesel(embed)]
    settings: SettingsRow,
}

/// Makes the changes by one statement. Returns those that were made, by the ids of their transitions.
#[cfg(feature = "postgres")]
pub(crate) fn make_plain_changes(
    conn: &mut diesel::PgConnection,
    changes: &[PlainChange<'_>],
) -> QueryResult<HashMap<String, Made>> {
    use diesel::sql_types::{Array, BigInt, Binary, Double, Integer, Nullable, Text};
    macro_rules! column {
        ($value:expr) => {
            changes.iter().map($value).collect::<Vec<_>>()
        };
    }
    // A column of completions.
    macro_rules! of_end {
        ($value:expr) => {
            column!(|change| change.end().and_then($value))
        };
    }
    let statement = diesel::sql_query(SQL.as_str())
        .bind::<Array<Text>, _>(column!(|change| change.task_id))
        .bind::<Array<Text>, _>(column!(|change| change.transition_id))
        .bind::<Array<Double>, _>(column!(|change| change.at))
        .bind::<Array<Text>, _>(column!(|change| change.owner))
        .bind::<Array<Nullable<Text>>, _>(column!(|change| change
            .claim()
            .map(|(machine, _)| machine)))
        .bind::<Array<Nullable<Double>>, _>(column!(|change| change
            .claim()
            .map(|(_, lease)| lease)))
        .bind::<Array<Nullable<Integer>>, _>(of_end!(|(attempt, ..)| Some(attempt)))
        .bind::<Array<Nullable<Text>>, _>(of_end!(|(_, reason, _)| Some(reason.code.as_str())))
        .bind::<Array<Nullable<Text>>, _>(of_end!(|(_, reason, _)| Some(reason.summary.as_str())))
        .bind::<Array<Nullable<Text>>, _>(of_end!(|(.., end)| Some(end.ended_by.as_str())))
        .bind::<Array<Nullable<Integer>>, _>(of_end!(|(.., end)| end
            .usage
            .core_dumped
            .map(i32::from)))
        .bind::<Array<Nullable<Double>>, _>(of_end!(|(.., end)| end.usage.user_seconds))
        .bind::<Array<Nullable<Double>>, _>(of_end!(|(.., end)| end.usage.system_seconds))
        .bind::<Array<Nullable<BigInt>>, _>(of_end!(|(.., end)| end.usage.max_rss_kib))
        .bind::<Array<Nullable<Integer>>, _>(of_end!(|(.., end)| end.usage.leftovers))
        .bind::<Array<Nullable<BigInt>>, _>(of_end!(|(.., end)| Some(end.usage.cost?.input_tokens)))
        .bind::<Array<Nullable<BigInt>>, _>(of_end!(|(.., end)| Some(
            end.usage.cost?.output_tokens
        )))
        .bind::<Array<Nullable<Double>>, _>(of_end!(|(.., end)| end.usage.cost?.usd))
        .bind::<Array<Nullable<Text>>, _>(of_end!(|(.., end)| Some(
            end.output.as_ref()?.host.as_str()
        )))
        .bind::<Array<Nullable<Binary>>, _>(of_end!(|(.., end)| Some(
            end.output.as_ref()?.stdout.as_slice()
        )))
        .bind::<Array<Nullable<Binary>>, _>(of_end!(|(.., end)| Some(
            end.output.as_ref()?.stderr.as_slice()
        )))
        .bind::<Array<Nullable<Text>>, _>(column!(|change| change.provenance));
    let rows: Vec<Row> = Kept(statement).load(conn)?;
    let made = |row: Row| {
        let settings = row.has_settings.then(|| row.settings.read());
        let task = StoredTask { args: row.args.map(|text| text.0), settings };
        (row.transition_id, Made { attempt: row.lease_attempts, task })
    };
    Ok(rows.into_iter().map(made).collect())
}

#[cfg(feature = "postgres")]
impl<'a> PlainChange<'a> {
    fn claim(&self) -> Option<(&'a str, f64)> {
        match self.kind {
            PlainKind::Claim { machine, lease } => Some((machine, lease)),
            PlainKind::Completion { .. } => None,
        }
    }

    fn end(&self) -> Option<(i32, &'a Reason, &'a AttemptEnd)> {
        match self.kind {
            PlainKind::Claim { .. } => None,
            PlainKind::Completion { attempt, reason, end } => Some((attempt, reason, end)),
        }
    }
}
