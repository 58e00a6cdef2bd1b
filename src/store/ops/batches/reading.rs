//! Finds batches, and reads their progress and their tasks.

use std::collections::HashMap;

use diesel::dsl::{count_star, exists};

use crate::domain::batch::{Batch, BatchCounts, Rules, seconds_left};
use crate::domain::erased::Sort;
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment, query};
use crate::store::fragments::{Condition, IDS_PER_STATEMENT, Kept, LAST};
use crate::store::ops::questions::unanswered_since;
use crate::store::ops::tasks::{starts_of, tasks_with_ids};
use crate::store::ops::warned::needing_attention;
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{
    leasehold_batch_tasks as members, leasehold_batches as batches, leasehold_limits,
    leasehold_results, leasehold_task_pauses, schedule_runs,
};
use crate::store::sets::Ids;

/// The time left is estimated from this many ended tasks, and this many running ones at most.
const ENDED_SAMPLE: u32 = 20;
const RUNNING_SAMPLE: u32 = 1000;

/// What identifies a batch.
#[derive(Debug, Clone, Queryable, Selectable)]
#[diesel(table_name = batches)]
pub(crate) struct BatchName {
    pub id: String,
    pub name: String,
    pub created_at: f64,
}

/// One task of a batch.
#[derive(Debug, Clone, Queryable)]
pub(crate) struct Member {
    pub batch_id: String,
    pub number: i32,
    pub task_id: String,
    pub status: String,
    pub parameters: JsonText,
    pub discarded_id: Option<String>,
    /// The number of the row before it in its list.
    pub follows: Option<i32>,
    /// The list that it has come from.
    pub source: Option<String>,
    pub withdrawn_id: Option<String>,
}

impl Member {
    pub fn is_withdrawn(&self) -> bool {
        self.withdrawn_id.as_ref() == Some(&self.task_id)
    }
}

/// Finds the batch with this id, or else the newest with this name.
pub(crate) fn batch_called(word: String) -> impl Query<Output = Option<BatchName>> {
    query("look up the name of a batch", move |conn| {
        let all = || batches::table.select(BatchName::as_select());
        match all().find(&word).first(conn).optional()? {
            Some(batch) => Ok(Some(batch)),
            None => {
                let named = all().filter(batches::name.eq(&word));
                named.order(batches::created_at.desc()).first(conn).optional()
            }
        }
    })
}

/// Finds the only batch whose id begins with `start`.
pub(crate) fn batch_beginning_with(start: String) -> impl Query<Output = Option<BatchName>> {
    query("look up the beginning of a batch's id", move |conn| {
        let mut found: Vec<BatchName> = batches::table
            .select(BatchName::as_select())
            .filter(batches::id.ge(&start))
            .filter(batches::id.lt(format!("{start}{LAST}")))
            .limit(2)
            .load(conn)?;
        Ok(found.pop().filter(|_| found.is_empty()))
    })
}

/// Lists the ids of the batches whose names are wanted, oldest first.
pub(crate) fn batches_named<F: Fn(&str) -> bool + Send + 'static>(
    is_wanted: F,
) -> impl Query<Output = Vec<String>> {
    query("find batches by their names", move |conn| {
        let all = batches::table.select(BatchName::as_select()).order(batches::created_at.asc());
        let all: Vec<BatchName> = all.load(conn)?;
        Ok(all.into_iter().filter(|batch| is_wanted(&batch.name)).map(|batch| batch.id).collect())
    })
}

/// Reads the names of those ids that belong to batches.
pub(crate) fn batch_names(ids: Vec<String>) -> impl Query<Output = HashMap<String, String>> {
    query("read the names of batches", move |conn| {
        let mut names = HashMap::new();
        for ids in ids.chunks(IDS_PER_STATEMENT) {
            let rows = batches::table.filter(batches::id.eq_any(ids));
            names.extend(rows.select((batches::id, batches::name)).load::<(String, String)>(conn)?);
        }
        Ok(names)
    })
}

/// Returns the status of each of these ids that belongs to a batch.
pub(in crate::store::ops) fn batch_statuses(
    conn: &mut AnyConn,
    ids: Vec<String>,
) -> QueryResult<HashMap<String, Status>> {
    let found = batch_names(ids).run(conn)?.into_keys();
    found.map(|id| Ok((id.clone(), counts(conn, &id)?.status()))).collect()
}

pub(in crate::store::ops) fn batch_row(
    conn: &mut AnyConn,
    id: &str,
) -> QueryResult<Option<BatchRow>> {
    batches::table.find(id).select(BatchRow::as_select()).first(conn).optional()
}

/// Reads the row of the batch with this id.
pub(crate) fn find_batch_row(id: String) -> impl Query<Output = Option<BatchRow>> {
    query("read a batch", move |conn| batch_row(conn, &id))
}

/// Whether a task of the batch has one of these statuses.
pub(in crate::store::ops) fn has_status(
    conn: &mut AnyConn,
    id: &str,
    statuses: &[Status],
) -> QueryResult<bool> {
    for status in statuses {
        // With more columns than its index has, SQLite would read the whole batch.
        let tasks = members::table.select(members::number).filter(members::batch_id.eq(id));
        let tasks = tasks.filter(members::status.eq(status.as_str()));
        if diesel::select(exists(tasks)).get_result(conn)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn counts(conn: &mut AnyConn, id: &str) -> QueryResult<BatchCounts> {
    let rows: Vec<(String, i64)> = members::table
        .filter(members::batch_id.eq(id))
        .group_by(members::status)
        .select((members::status, count_star()))
        .load(conn)?;
    let mut counts = BatchCounts::default();
    for (status, count) in rows {
        counts.add(Status::parse(&status), usize::try_from(count).unwrap_or(0));
    }
    if counts.cancelled + counts.skipped > 0 {
        let own = members::table.filter(members::batch_id.eq(id));
        let withdrawn =
            own.filter(Condition("withdrawn_id IS NOT NULL AND withdrawn_id = task_id"));
        counts.withdrawn = usize::try_from(withdrawn.count().get_result::<i64>(conn)?).unwrap_or(0);
    }
    Ok(counts)
}

/// Adds the counts to a row, and the time left at `now`.
pub(super) fn described(conn: &mut AnyConn, row: BatchRow, now: f64) -> QueryResult<Batch> {
    let mut counts = counts(conn, &row.id)?;
    if counts.completed > 0 {
        counts.attention = members_needing_attention(row.id.clone()).run(conn)?.len();
    }
    if counts.failed > 0 {
        count_kinds_of_failures(conn, &row, &mut counts)?;
    }
    let pause = exists(leasehold_task_pauses::table.find(&row.id));
    let is_paused = !counts.status().is_terminal() && diesel::select(pause).get_result(conn)?;
    let slots = match row.limit_name.as_ref().filter(|_| row.ended_at.is_none()) {
        Some(name) => slots_of(conn, name)?,
        None => row.max_parallel,
    };
    let submitter =
        batches::table.find(&row.id).select(batches::submitter).first(conn).optional()?;
    // A worker records the end only at its next tick, and there may be no worker.
    let ended_at = match row.ended_at {
        None if counts.status().is_terminal() => Some(last_end(conn, &row.id)?.unwrap_or(now)),
        recorded => recorded,
    };
    let positive = |number: Option<i32>| number.and_then(|number| u32::try_from(number).ok());
    let estimate =
        if is_paused { Estimate::default() } else { estimate(conn, &row.id, &counts, now)? };
    Ok(Batch {
        seconds_left: estimate.seconds_left,
        has_prompts: estimate.has_prompts,
        is_paused,
        description: masked(&row.description),
        columns: serde_json::from_str(&row.column_names.0).unwrap_or_default(),
        counts,
        max_parallel: positive(slots),
        limit: row.limit_name,
        halt_after: positive(row.halt_after),
        is_halted: row.is_halted != 0,
        submitter: submitter.flatten(),
        created_at: row.created_at,
        ended_at,
        id: row.id,
        name: row.name,
        work: None,
    })
}

/// Reads when the last task of a batch ended, of those that were not removed.
fn last_end(conn: &mut AnyConn, id: &str) -> QueryResult<Option<f64>> {
    let tasks = members::table.filter(members::batch_id.eq(id)).select(members::task_id);
    let tasks = schedule_runs::table.filter(schedule_runs::id.eq_any(tasks));
    tasks.select(diesel::dsl::max(schedule_runs::ended_at)).get_result(conn)
}

/// Counts the failed tasks that are questions, and those that the user has discarded or merged since.
fn count_kinds_of_failures(
    conn: &mut AnyConn,
    batch: &BatchRow,
    counts: &mut BatchCounts,
) -> QueryResult<()> {
    use leasehold_results::dsl as results;
    let failed = || {
        members::table
            .filter(members::batch_id.eq(&batch.id))
            .filter(members::status.eq_any([Status::Failed, Status::TimedOut].map(Status::as_str)))
    };
    let is_discarded = members::discarded_id.eq(members::task_id.nullable());
    let discarded: i64 = failed().filter(is_discarded).count().get_result(conn)?;
    counts.discarded = usize::try_from(discarded).unwrap_or(0);
    let merged = results::leasehold_results.filter(results::merged_tip.is_not_null());
    let merged = failed().filter(members::task_id.eq_any(merged.select(results::task_id)));
    let merged: Vec<String> = merged.select(members::task_id).load(conn)?;
    counts.merged = merged.len();

    // The margin allows for the clocks of other hosts.
    let asking = unanswered_since(batch.created_at - 3600.0).run(conn)?;
    let (mut asking, _) = members_among(asking).run(conn)?;
    asking.retain(|member| member.batch_id == batch.id);
    counts.questions = asking.len();
    counts.merged_questions = asking.iter().filter(|it| merged.contains(&it.task_id)).count();
    Ok(())
}

pub(super) fn slots_of(conn: &mut AnyConn, limit: &str) -> QueryResult<Option<i32>> {
    let slots = leasehold_limits::table.find(limit).select(leasehold_limits::slots);
    Ok(slots.first::<Option<i32>>(conn).optional()?.flatten())
}

#[derive(Default)]
struct Estimate {
    seconds_left: Option<f64>,
    has_prompts: bool,
}

fn estimate(conn: &mut AnyConn, id: &str, counts: &BatchCounts, now: f64) -> QueryResult<Estimate> {
    if counts.running == 0 || counts.completed + counts.failed == 0 {
        return Ok(Estimate::default());
    }
    let mut last = |status: Status, limit: u32| {
        members::table
            .filter(members::batch_id.eq(id))
            .filter(members::status.eq(status.as_str()))
            .order(members::number.desc())
            .select(members::task_id)
            .limit(limit.into())
            .load::<String>(conn)
    };
    // Failures often come early, so they say little about the others.
    let sample = if counts.completed > 0 { Status::Completed } else { Status::Failed };
    let (ended, running) = (last(sample, ENDED_SAMPLE)?, last(Status::Running, RUNNING_SAMPLE)?);
    let starts = starts_of([&ended[..], &running[..]].concat()).run(conn)?;
    let ended = tasks_with_ids(ended).run(conn)?;
    let duration = |task: &Run| Some(task.ended_at? - starts.get(&task.id)?);
    let durations: Vec<f64> = ended.iter().filter_map(duration).collect();
    let elapsed: Vec<f64> = running.iter().filter_map(|id| Some(now - starts.get(id)?)).collect();
    Ok(Estimate {
        seconds_left: seconds_left(&durations, &elapsed, counts.waiting),
        has_prompts: ended.iter().any(Run::has_prompt),
    })
}

/// Reads the batch with this id. `now` is in Unix seconds.
pub(crate) fn read_batch(id: String, now: f64) -> impl Query<Output = Option<Batch>> {
    query("read a batch", move |conn| {
        at_one_moment(conn, |conn| {
            batch_row(conn, &id)?.map(|row| described(conn, row, now)).transpose()
        })
    })
}

/// Lists the open batches, oldest first, and then those that ended after `since`, newest first.
pub(crate) fn recent_batches(since: f64, limit: u32, now: f64) -> impl Query<Output = Vec<Batch>> {
    query("list the batches", move |conn| {
        at_one_moment(conn, |conn| {
            let all = || batches::table.select(BatchRow::as_select());
            let mut rows: Vec<BatchRow> = all().filter(batches::ended_at.is_null()).load(conn)?;
            rows.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
            let ended = all().filter(batches::ended_at.ge(since));
            let ended = ended.order(batches::ended_at.desc()).limit(limit.into());
            rows.extend(ended.load::<BatchRow>(conn)?);
            rows.into_iter().take(limit as usize).map(|row| described(conn, row, now)).collect()
        })
    })
}

/// Lists the tasks of a batch that follow the number `after`, in order. No status means any.
pub(crate) fn batch_members(
    id: String,
    statuses: Vec<Status>,
    after: i32,
    limit: u32,
) -> impl Query<Output = Vec<Member>> {
    query("list the tasks of a batch", move |conn| {
        let page = members::table
            .filter(members::batch_id.eq(&id))
            .filter(members::number.gt(after))
            .order(members::number.asc())
            .limit(limit.into());
        match statuses.is_empty() {
            true => page.load(conn),
            // One statement, or a task that changes its status could be missed.
            false => page
                .filter(members::status.eq_any(statuses.iter().map(|status| status.as_str())))
                .load(conn),
        }
    })
}

/// Lists the first failed tasks of a batch that the user has neither discarded nor merged.
pub(crate) fn open_failures(id: String, limit: u32) -> impl Query<Output = Vec<Member>> {
    const IS_OPEN: Condition = Condition(
        "coalesce(discarded_id, '') <> leasehold_batch_tasks.task_id AND NOT EXISTS (
           SELECT 1 FROM leasehold_results AS r WHERE r.task_id = leasehold_batch_tasks.task_id AND r.merged_tip IS NOT NULL)",
    );
    query("list the failures of a batch", move |conn| {
        members::table
            .filter(members::batch_id.eq(&id))
            .filter(members::status.eq_any([Status::Failed, Status::TimedOut].map(Status::as_str)))
            .filter(IS_OPEN)
            .order(members::number.asc())
            .limit(limit.into())
            .load(conn)
    })
}

/// Counts the tasks of a batch that were not removed. No status means any.
pub(crate) fn count_stored_members(id: String, statuses: Vec<Status>) -> impl Query<Output = i64> {
    const IS_STORED: Condition = Condition(
        "EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = leasehold_batch_tasks.task_id)",
    );
    query("count the tasks of a batch", move |conn| {
        let tasks = members::table.filter(members::batch_id.eq(&id)).filter(IS_STORED);
        let words = statuses.iter().map(|status| status.as_str());
        match statuses.is_empty() {
            true => tasks.count().get_result(conn),
            false => tasks.filter(members::status.eq_any(words)).count().get_result(conn),
        }
    })
}

/// As [`batch_members`], for only the ids of all tasks.
pub(crate) fn member_ids(id: String, statuses: Vec<Status>) -> impl Query<Output = Vec<String>> {
    query("list the tasks of a batch", move |conn| {
        let tasks = members::table.select(members::task_id).filter(members::batch_id.eq(&id));
        let tasks = tasks.order(members::number.asc());
        let words = statuses.iter().map(|status| status.as_str());
        match statuses.is_empty() {
            true => tasks.load(conn),
            false => tasks.filter(members::status.eq_any(words)).load(conn),
        }
    })
}

/// Lists the completed tasks of a batch that need attention, in order. Few tasks do, so the search begins with them.
pub(crate) fn members_needing_attention(id: String) -> impl Query<Output = Vec<Member>> {
    query("find the tasks of a batch that need attention", move |conn| {
        let Some(batch) = batch_row(conn, &id)? else { return Ok(Vec::new()) };
        // The margin allows for the clocks of other hosts.
        let flagged = needing_attention(batch.created_at - 3600.0, u32::MAX).run(conn)?;
        let ids = Ids::new(conn, flagged);
        let mut found: Vec<Member> = Kept(members::table.filter(ids.have("task_id"))).load(conn)?;
        found.retain(|member| member.batch_id == id);
        found.sort_on(|member| member.number);
        Ok(found)
    })
}

/// Reads the rows of those tasks that are the latest of their number in a batch, each with its batch.
pub(crate) fn members_among(
    task_ids: Vec<String>,
) -> impl Query<Output = (Vec<Member>, HashMap<String, BatchRow>)> {
    query("read the batches of tasks", move |conn| {
        if task_ids.is_empty() {
            return Ok(Default::default());
        }
        let (ids, mut rows) = (Ids::new(conn, &task_ids), HashMap::new());
        let found: Vec<Member> = Kept(members::table.filter(ids.have("task_id"))).load(conn)?;
        for Member { batch_id, .. } in &found {
            if !rows.contains_key(batch_id) {
                rows.extend(batch_row(conn, batch_id)?.map(|row| (batch_id.clone(), row)));
            }
        }
        Ok((found, rows))
    })
}

/// A row of `leasehold_batches`, without what few queries need.
#[derive(Debug, Clone, Queryable, Selectable, Insertable)]
#[diesel(table_name = batches, treat_none_as_default_value = false)]
pub(crate) struct BatchRow {
    pub id: String,
    pub name: String,
    pub description: String,
    pub column_names: JsonText,
    pub created_at: f64,
    pub limit_name: Option<String>,
    pub max_parallel: Option<i32>,
    pub halt_after: Option<i32>,
    pub old_failures: i32,
    pub is_halted: i32,
    pub notify: Option<JsonText>,
    pub reopened: i32,
    pub ended_at: Option<f64>,
    pub ended_as: Option<String>,
    pub rules: Option<JsonText>,
}

impl BatchRow {
    /// A batch of an earlier release has the default rules.
    pub fn rules(&self) -> Rules {
        self.rules.as_ref().and_then(|text| serde_json::from_str(&text.0).ok()).unwrap_or_default()
    }
}

/// Reads the settings with which the last row of a batch was queued. They outlive its task.
pub(crate) fn last_settings(id: String) -> impl Query<Output = Option<JsonText>> {
    query("read the last settings of a batch", move |conn| {
        let settings = batches::table.find(&id).select(batches::last_settings);
        Ok(settings.first(conn).optional()?.flatten())
    })
}
