//! The queries of a report. The database does the counting, so the number of statements and of returned rows is bounded.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::{BigInt, Double, Integer, Nullable, Text};

use super::lineage::NOT_RETRIED;
use super::submitters::has_submitter;
use super::usage::attempts_of;
use super::warned::IS_WARNED;
use crate::domain::ending::rounded_usd;
use crate::domain::reason::ReasonCode;
use crate::domain::settings::TaskSettings;
use crate::domain::submitter::SubmitterFilter;
use crate::domain::work::released::Section;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::{LISTED, NO_MERGE, NOT_DISCARDED};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_agent_runs, leasehold_attempts, leasehold_tasks};

/// A task that somebody has replied to after it had ended.
const REPLIED_TO: &str = "EXISTS (
  SELECT 1 FROM leasehold_replies JOIN schedule_runs AS reply ON reply.id = leasehold_replies.task_id
  WHERE conversation = coalesce((SELECT conversation FROM leasehold_replies WHERE task_id = schedule_runs.id), schedule_runs.id)
    AND reply.id <> schedule_runs.id AND reply.created_at >= schedule_runs.updated_at AND reply.status <> 'cancelled')";

/// A task whose branch a reply has taken over, so that its own check no longer vouches for it. Repairs are reported under their task.
const CONTINUED: &str = "execution_target = 'local_worktree' AND EXISTS (
  SELECT 1 FROM leasehold_worktrees AS own JOIN leasehold_worktrees AS later USING (tree_id)
  JOIN schedule_runs AS reply ON reply.id = later.task_id
  WHERE own.task_id = schedule_runs.id AND reply.created_at > schedule_runs.created_at
    AND NOT EXISTS (SELECT 1 FROM leasehold_results WHERE task_id = reply.id AND merge_limit IS NOT NULL))";

/// A task that was queued as the row of a batch, or as a retry of one.
const IS_OF_BATCH: &str =
    r#"coalesce(CAST(required_capabilities AS TEXT), '') LIKE '%"leasehold:batches"%'"#;

/// A statement with the start of the period as `$1`, and then these values.
macro_rules! bound {
    ($statement:expr, $since:expr, $values:expr) => {{
        let statement = diesel::sql_query($statement).into_boxed().bind::<Double, _>($since);
        $values.iter().fold(statement, |statement, value| statement.bind::<Text, _>(value))
    }};
}

pub(super) use bound;

/// A task that is listed, with the size of its section. The tasks that a batch stands for have sections of their own.
#[derive(Debug, QueryableByName)]
pub(crate) struct Ended {
    #[diesel(sql_type = Text)]
    pub id: String,
    /// The id of its batch, unless it has an answer or a branch.
    #[diesel(sql_type = Nullable<Text>)]
    pub batch: Option<String>,
    #[diesel(sql_type = Integer)]
    section: i32,
    #[diesel(sql_type = BigInt)]
    pub total: i64,
    /// From 1, by preference.
    #[diesel(sql_type = BigInt)]
    pub place: i64,
}

impl Ended {
    pub(crate) fn section(&self) -> Section {
        match self.section {
            0 => Section::Done,
            1 => Section::Attention,
            2 => Section::Cancelled,
            3 => Section::Superseded,
            _ => Section::Omitted,
        }
    }
}

/// Lists up to `limit` tasks of each section that ended at or after `since`. Questions, answers and branches are preferred,
/// so that many commands do not hide them. Then come those that ran, and then the newest. Of a batch, it lists the first
/// `batch_limit` of each section. The tasks in `moved` are in the given section, whatever their status.
///
/// For the others, this repeats [`section`](crate::domain::work::released::section). `tests/store/warned.rs` shows that both agree.
pub(crate) fn ended_since(
    since: f64,
    limit: usize,
    batch_limit: usize,
    moved: Vec<(String, Section)>,
    submitter: Option<SubmitterFilter>,
) -> impl Query<Output = Vec<Ended>> {
    query("read the tasks of a report", move |conn| {
        let dependency_failed = ReasonCode::AFTER_FAILED.as_str();
        let (question, blocked) = (ReasonCode::AGENT_QUESTION, ReasonCode::AGENT_BLOCKED);
        // The number of ids may exceed that of bound values.
        let is_plain = |id: &String| id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        use Section::{Attention, Cancelled, Done, Omitted, Superseded};
        let [done, attention, cancelled, superseded, omitted] =
            [Done, Attention, Cancelled, Superseded, Omitted].map(|section| {
                let ids = moved.iter().filter(|(id, to)| *to == section && is_plain(id));
                ids.map(|(id, _)| id.as_str()).collect::<Vec<_>>().join("', '")
            });
        let (is_wanted, values) =
            submitter.as_ref().map_or(("TRUE".into(), Vec::new()), has_submitter);
        let statement = format!(
            "SELECT id, batch, section, total, place FROM (
               SELECT id, batch, section, count(*) OVER whole AS total, row_number() OVER whole AS place FROM (
                SELECT ended.*, CASE WHEN preference > 0 THEN batch_id END AS batch,
                       CASE WHEN preference > 0 THEN number END AS rank_in_batch FROM (
                 SELECT id, updated_at,
                   CASE WHEN id IN ('{done}') THEN 0 WHEN id IN ('{attention}') THEN 1 WHEN id IN ('{cancelled}') THEN 2
                        WHEN id IN ('{superseded}') THEN 3 WHEN id IN ('{omitted}') THEN 4
                        WHEN status = 'completed' AND NOT ({IS_WARNED})
                          THEN CASE WHEN {CONTINUED} OR {IS_OF_BATCH} AND NOT ({NOT_RETRIED}) THEN 3 ELSE 0 END
                        WHEN NOT ({NOT_RETRIED}) OR {REPLIED_TO} THEN 3
                        WHEN status = 'cancelled' AND coalesce(status_reason_code, '') <> '{dependency_failed}' THEN 2
                        ELSE 1 END AS section,
                   CASE WHEN status_reason_code IN ('{question}', '{blocked}') THEN -1
                        WHEN EXISTS (SELECT 1 FROM leasehold_agent_runs WHERE task_id = schedule_runs.id) THEN 0
                        WHEN EXISTS (SELECT 1 FROM leasehold_worktrees WHERE task_id = schedule_runs.id
                                     AND (branch IS NOT NULL OR is_committed = 0 OR NOT ({IS_OF_BATCH}))) THEN 0
                        WHEN status IN ('cancelled', 'skipped') THEN 2 ELSE 1 END AS preference
                 FROM schedule_runs
                 WHERE status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
                   AND status NOT IN ('queued', 'running') AND updated_at >= $1 AND {LISTED}
                   AND {NOT_DISCARDED} AND {NO_MERGE} AND {is_wanted}) AS ended
                LEFT JOIN (SELECT task_id AS member, batch_id, number FROM leasehold_batch_tasks) AS members ON member = id) AS grouped
               WINDOW whole AS (PARTITION BY section, batch ORDER BY preference, rank_in_batch, updated_at DESC, id
                                ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)) AS placed
             WHERE place <= CASE WHEN batch IS NULL THEN {limit} ELSE {batch_limit} END"
        );
        on!(conn, c => bound!(&statement, since, values).load(c))
    })
}

/// Counts the tasks that are queued, or wait for a time or a dependency.
pub(crate) fn count_waiting() -> impl Query<Output = i64> {
    query("count the waiting tasks", |conn| {
        sql::<BigInt>(&format!(
            "SELECT (SELECT count(*) FROM schedule_runs WHERE status = 'queued' AND schedule_id IS NULL AND {LISTED})
                  + (SELECT count(*) FROM schedule_runs WHERE status IN ('waiting_dependency', 'retry_wait') AND {LISTED})"
        ))
        .get_result(conn)
    })
}

/// The sum of the costs of attempts.
#[derive(Debug, Default, QueryableByName)]
pub(crate) struct Spent {
    #[diesel(sql_type = Nullable<Double>)]
    pub usd: Option<f64>,
    #[diesel(sql_type = BigInt)]
    pub input_tokens: i64,
    #[diesel(sql_type = BigInt)]
    pub output_tokens: i64,
    /// How many attempts reported tokens without a price.
    #[diesel(sql_type = BigInt)]
    pub unpriced: i64,
    /// How many were killed before they reported.
    #[diesel(sql_type = BigInt)]
    pub unreported: i64,
}

impl Spent {
    pub(crate) fn include(&mut self, other: &Spent) {
        let unpriced = self.unpriced + other.unpriced;
        self.add(other.input_tokens, other.output_tokens, other.usd);
        (self.unpriced, self.unreported) = (unpriced, self.unreported + other.unreported);
    }

    fn add(&mut self, input_tokens: i64, output_tokens: i64, usd: Option<f64>) {
        self.input_tokens = self.input_tokens.saturating_add(input_tokens);
        self.output_tokens = self.output_tokens.saturating_add(output_tokens);
        match usd {
            Some(usd) => self.usd = Some(rounded_usd(self.usd.unwrap_or(0.0) + usd)),
            None => self.unpriced += 1,
        }
    }
}

/// The costs of one payer, or of the attempts without a known one.
#[derive(Debug, QueryableByName)]
pub(crate) struct SpentBy {
    #[diesel(sql_type = Nullable<Text>)]
    pub payer: Option<String>,
    #[diesel(embed)]
    pub spent: Spent,
}

/// Sums up the attempts that ended at or after `since`, also those of removed tasks, which have no submitter.
pub(crate) fn spent_since(
    since: f64,
    submitter: Option<SubmitterFilter>,
) -> impl Query<Output = Vec<SpentBy>> {
    query("sum up the costs", move |conn| {
        let costs = "SELECT input_tokens, output_tokens, cost_usd";
        let payer = "(SELECT payer FROM leasehold_agent_runs AS run
                      WHERE run.task_id = leasehold_attempts.task_id AND run.attempt = leasehold_attempts.attempt)";
        let (is_wanted, values) = submitter.as_ref().map(has_submitter).unzip();
        let of = |table| {
            let exists = |it| {
                format!(
                    "AND EXISTS (SELECT 1 FROM schedule_runs WHERE id = {table}.task_id AND {it})"
                )
            };
            is_wanted.as_ref().map(exists).unwrap_or_default()
        };
        let [attempts, removed, runs] =
            ["leasehold_attempts", "leasehold_removed_costs", "leasehold_agent_runs"].map(of);
        let values = values.unwrap_or_default();
        let rows = format!(
            "{costs}, {payer} AS payer FROM leasehold_attempts WHERE output_tokens IS NOT NULL AND ended_at >= $1 {attempts}
             UNION ALL {costs}, payer FROM leasehold_removed_costs WHERE ended_at >= $1 {removed}
             UNION ALL SELECT NULL, NULL, NULL, payer FROM leasehold_agent_runs LEFT JOIN leasehold_tasks USING (task_id)
             WHERE ended_at >= $1 AND (is_cut_short <> 0 OR lease_expiries > 0) {runs}"
        );
        // A task can print any number of tokens, and a sum of integers fails when it overflows.
        let sum = |column| {
            let sum = format!("coalesce(sum(CAST({column} AS DOUBLE PRECISION)), 0)");
            format!("CAST(CASE WHEN {sum} < 9e18 THEN {sum} ELSE 9e18 END AS BIGINT) AS {column}")
        };
        let statement = format!(
            "SELECT payer, sum(cost_usd) AS usd, {}, {}, count(output_tokens) - count(cost_usd) AS unpriced,
                    count(*) - count(output_tokens) AS unreported FROM ({rows}) AS costs GROUP BY payer",
            sum("input_tokens"),
            sum("output_tokens"),
        );
        on!(conn, c => bound!(&statement, since, values).load(c))
    })
}

/// What a report shows of a task besides its row.
#[derive(Debug, Default)]
pub(crate) struct TaskFacts {
    pub settings: TaskSettings,
    /// How long all attempts together ran, in seconds.
    pub seconds: Option<f64>,
    pub spent: Spent,
    /// The beginning of the latest answer.
    pub answer: Option<String>,
    pub denied: Vec<String>,
}

/// Reads the facts of a few hundred tasks at most, with up to `answer_chars` characters of each answer.
pub(crate) fn task_facts(
    ids: Vec<String>,
    answer_chars: usize,
) -> impl Query<Output = HashMap<String, TaskFacts>> {
    query("read the results of tasks", move |conn| {
        let mut facts: HashMap<String, TaskFacts> = HashMap::new();
        for (id, attempts) in attempts_of(ids.clone()).run(conn)? {
            facts.entry(id).or_default().seconds = attempts.seconds;
        }
        add_results(conn, &ids, answer_chars, &mut facts)?;
        Ok(facts)
    })
}

fn add_results(
    conn: &mut AnyConn,
    ids: &[String],
    answer_chars: usize,
    facts: &mut HashMap<String, TaskFacts>,
) -> QueryResult<()> {
    use leasehold_agent_runs::dsl as runs;
    use leasehold_attempts::dsl as attempts;
    use leasehold_tasks::dsl as tasks;
    let mut lost_leases = HashMap::new();
    let rows: Vec<(String, Option<JsonText>, i32)> = tasks::leasehold_tasks
        .select((tasks::task_id, tasks::settings, tasks::lease_expiries))
        .filter(tasks::task_id.eq_any(ids))
        .load(conn)?;
    for (id, settings, lease_expiries) in rows {
        let settings = settings.and_then(|text| TaskSettings::parse(&text.0).ok());
        lost_leases.insert(id.clone(), lease_expiries);
        facts.entry(id).or_default().settings = settings.unwrap_or_default();
    }
    let rows = attempts::leasehold_attempts
        .select((
            attempts::task_id,
            attempts::input_tokens,
            attempts::output_tokens,
            attempts::cost_usd,
        ))
        .filter(attempts::task_id.eq_any(ids))
        .filter(attempts::output_tokens.is_not_null());
    for (id, input, output, usd) in
        rows.load::<(String, Option<i64>, Option<i64>, Option<f64>)>(conn)?
    {
        facts.entry(id).or_default().spent.add(input.unwrap_or(0), output.unwrap_or(0), usd);
    }
    let start = format!("substr(answer, 1, {answer_chars})");
    let answer = sql::<Nullable<Text>>(&match conn {
        // SQL_ASCII counts bytes, and the server refuses to send half a character.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => {
            format!("CASE WHEN getdatabaseencoding() = 'SQL_ASCII' THEN answer ELSE {start} END")
        }
        AnyConn::Sqlite(_) => start,
    });
    let rows: Vec<(String, Option<String>, JsonText, i32)> = runs::leasehold_agent_runs
        .select((runs::task_id, answer, runs::denied, runs::is_cut_short))
        .filter(runs::task_id.eq_any(ids))
        .order(runs::attempt.asc())
        .load(conn)?;
    for (id, answer, denied, is_cut_short) in rows {
        // An attempt on a host that died has no row.
        let is_unreported =
            is_cut_short != 0 || lost_leases.get(&id).is_some_and(|count| *count > 0);
        let facts = facts.entry(id).or_default();
        facts.spent.unreported += i64::from(is_unreported);
        facts.answer = answer.or(facts.answer.take());
        let mut denied: Vec<String> = serde_json::from_str(&denied.0).unwrap_or_default();
        denied.retain(|tool| !facts.denied.contains(tool));
        facts.denied.extend(denied);
    }
    Ok(())
}
