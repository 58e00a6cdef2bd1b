//! Reading tasks, their history and their attempts. The shared helpers for the table `leasehold_tasks` follow at the
//! end.

use super::Operation;
use crate::domain::ending::{EndedBy, Usage};
use crate::domain::erased::Sort;
use crate::domain::retry::Excuse;
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::transition::{Entity, Principal, PrincipalType};
use crate::store::abridged::Stdin;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Query, on, query};
use crate::store::fragments::{After, Condition, Kept, START};
use crate::store::prelude::*;
use crate::store::rows::{EndedAttempt, HistoryEntry, Run, StoredOutput, Worker};
use crate::store::schema::{
    leasehold_attempts, leasehold_outputs, leasehold_tasks, schedule_runs, status_transitions,
    workers,
};
use crate::store::sets::Ids;
use crate::store::words::known_status;
use diesel::dsl::{exists, sql};
use diesel::sql_types::{Integer, Nullable};
use diesel::sqlite::Sqlite;
use std::collections::HashMap;

/// Sets columns in a task's row of `leasehold_tasks`. A missing row is made. A macro, because Diesel's types differ for each
/// engine.
macro_rules! set_columns {
    ($conn:expr, $task_id:expr, $columns:expr) => {
        on!($conn, c => {
            diesel::insert_into(leasehold_tasks::table)
                .values((leasehold_tasks::task_id.eq($task_id), $columns))
                .on_conflict(leasehold_tasks::task_id)
                .do_update()
                .set($columns)
                .execute(c)
                .map(drop)
        })
    };
}

/// Reads rows of `schedule_runs`, and locks them until this transaction ends. The order prevents most deadlocks.
macro_rules! load_locked {
    ($conn:expr, $rows:expr) => {
        match &mut *$conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => Kept($rows.order(schedule_runs::id).for_update()).load(c),
            AnyConn::Sqlite(c) => Kept($rows).load(c),
        }
    };
}
pub(super) use load_locked;

/// Reads a task.
pub fn find_task(task_id: String) -> impl Query<Output = Option<Run>> {
    query("read a task", move |conn| {
        schedule_runs::table.find(&task_id).select(Run::as_select()).first(conn).optional()
    })
}

/// Lists tasks with one of these statuses, oldest first. Without statuses, lists all tasks.
pub fn list_tasks(statuses: Vec<Status>, limit: u32) -> impl Query<Output = Vec<Run>> {
    query("list the tasks", move |conn| {
        use schedule_runs::dsl;
        let mut list = dsl::schedule_runs
            .select(Run::as_select())
            // This condition matches every row, but makes SQLite walk the index. Otherwise SQLite may read and sort the
            // whole table, if its statistics are from a time with few rows.
            .filter(After("(created_at, id)", START))
            .order((dsl::created_at.asc(), dsl::id.asc()))
            .limit(i64::from(limit))
            .into_boxed();
        if !statuses.is_empty() {
            let words: Vec<&str> = statuses.iter().map(|status| status.as_str()).collect();
            list = list.filter(dsl::status.eq_any(words));
        }
        Kept(list).load(conn)
    })
}

/// Reads the history of a task, oldest first.
pub fn task_history(task_id: String) -> impl Query<Output = Vec<HistoryEntry>> {
    query("read the history of a task", move |conn| history_of(conn, Entity::ScheduleRun, &task_id))
}

/// Lists all workers, by name.
pub fn list_workers() -> impl Query<Output = Vec<Worker>> {
    query("list the workers", move |conn| {
        workers::table.select(Worker::as_select()).order(workers::worker_id.asc()).load(conn)
    })
}

/// Reads whether an operation was committed. This is asked when the answer to the commit was lost.
pub fn is_stored(evidence: Evidence<'_>) -> impl Query<Output = bool> + use<> {
    let (id, is_task) = match evidence {
        Evidence::HistoryEntry(id) => (id.to_owned(), false),
        Evidence::Run(id) => (id.to_owned(), true),
    };
    query("check whether a change was stored", move |conn| match is_task {
        false => diesel::select(exists(status_transitions::table.find(&id))).get_result(conn),
        true => diesel::select(exists(schedule_runs::table.find(&id))).get_result(conn),
    })
}

/// The stored settings and the state of a task that `schedule_runs` has no columns for.
#[derive(Debug, Clone, PartialEq)]
pub struct StoredSettings {
    /// The settings, or their text if this version cannot read it.
    pub settings: Result<TaskSettings, String>,
    /// The names of variables whose values were removed when the task ended.
    pub removed_variables: Vec<String>,
    /// The standard input of the task.
    pub stdin: Option<Vec<u8>>,
    /// When a waiting task is queued, in Unix seconds.
    pub wake_at: Option<f64>,
    /// When a task that has not started is skipped, in Unix seconds.
    pub expires_at: Option<f64>,
    /// The number of failures.
    pub failures: i32,
    /// Whether somebody asked to cancel the task.
    pub is_cancel_requested: bool,
}

/// Reads the settings of the tasks since a time that may have worked in a repository, newest first.
pub(crate) fn recent_settings(since: f64, limit: u32) -> impl Query<Output = Vec<TaskSettings>> {
    query("read the settings of recent tasks", move |conn| {
        let stored: Vec<Option<JsonText>> = schedule_runs::table
            .inner_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(schedule_runs::id)))
            .filter(schedule_runs::created_at.ge(since))
            .filter(Condition("(action_kind <> 'command' OR execution_target = 'local_worktree')"))
            .order(schedule_runs::created_at.desc())
            .limit(limit.into())
            .select(leasehold_tasks::settings)
            .load(conn)?;
        Ok(stored.iter().flatten().filter_map(|text| TaskSettings::parse(&text.0).ok()).collect())
    })
}

/// Reads the settings of a task. Returns nothing for a task that has no row in `leasehold_tasks`.
pub fn find_settings(task_id: String) -> impl Query<Output = Option<StoredSettings>> + Clone {
    query("read the settings of a task", move |conn| {
        use leasehold_tasks::dsl;
        // Not `first`: SQLite compiles a statement with `LIMIT ?` again each time that it runs.
        let row = dsl::leasehold_tasks.find(&task_id).select(SettingsRow::columns());
        let row: Option<SettingsRow> = on!(conn, c => row.get_result(c).optional())?;
        Ok(row.map(SettingsRow::read))
    })
}

/// As [`find_settings`], for many tasks.
pub(crate) fn settings_of(
    task_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, StoredSettings>> {
    query("read the settings of tasks", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let rows =
            leasehold_tasks::table.select((leasehold_tasks::task_id, SettingsRow::columns()));
        let rows: Vec<(String, SettingsRow)> = Kept(rows.filter(ids.have("task_id"))).load(conn)?;
        Ok(rows.into_iter().map(|(id, row)| (id, row.read())).collect())
    })
}

/// Reads the size of a task's standard input in bytes.
pub(crate) fn stdin_size(task_id: String) -> impl Query<Output = Option<usize>> {
    query("read the size of a task's input", move |conn| {
        let size = sql::<Nullable<Integer>>("length(stdin)");
        let size: Option<Option<i32>> =
            leasehold_tasks::table.find(&task_id).select(size).get_result(conn).optional()?;
        Ok(size.flatten().and_then(|size| size.try_into().ok()))
    })
}

/// What the executor of a task needs besides its row in the queue.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct StoredTask {
    /// The arguments, as stored JSON text.
    pub args: Option<String>,
    /// The settings, if it has any.
    pub settings: Option<StoredSettings>,
}

/// What one attempt has cost.
#[derive(Debug, Clone, PartialEq, Queryable)]
pub struct AttemptCost {
    /// When the attempt ended, in Unix seconds.
    pub ended_at: f64,
    /// The name of the task.
    pub name: Option<String>,
    /// The kind of the task.
    pub kind: Option<String>,
    /// The tokens that were read.
    pub input_tokens: Option<i64>,
    /// The tokens that were written.
    pub output_tokens: Option<i64>,
    /// The price in dollars.
    pub usd: Option<f64>,
}

/// Lists what attempts have cost, the newest first.
pub fn list_costs() -> impl Query<Output = Vec<AttemptCost>> {
    query("read what the attempts have cost", move |conn| {
        use leasehold_attempts::dsl;
        dsl::leasehold_attempts
            .left_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(dsl::task_id)))
            .left_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
            .filter(dsl::output_tokens.is_not_null())
            .select((
                dsl::ended_at,
                leasehold_tasks::name.nullable(),
                schedule_runs::action_kind.nullable(),
                dsl::input_tokens,
                dsl::output_tokens,
                dsl::cost_usd,
            ))
            .order(dsl::ended_at.desc())
            .load(conn)
    })
}

/// Lists the ended attempts of a task, oldest first.
pub fn list_attempts(task_id: String) -> impl Query<Output = Vec<EndedAttempt>> {
    query("read the attempts of a task", move |conn| {
        use leasehold_attempts::dsl;
        dsl::leasehold_attempts
            .select(EndedAttempt::as_select())
            .filter(dsl::task_id.eq(&task_id))
            .order(dsl::attempt.asc())
            .load(conn)
    })
}

/// Reads the end of what an attempt has written on another host.
pub fn stored_output(task_id: String, attempt: i32) -> impl Query<Output = Option<StoredOutput>> {
    query("read the output of another host", move |conn| {
        let row = leasehold_outputs::table.find((&task_id, attempt));
        row.select(StoredOutput::as_select()).first(conn).optional()
    })
}

/// Lists the attempts that `owner` still has the lease of. The value says whether a cancel was requested.
pub fn leased_attempts(
    owner: String,
    task_ids: Vec<String>,
) -> impl Query<Output = HashMap<Attempt, bool>> {
    query("look for requested cancels and lost leases", move |conn| {
        use schedule_runs::dsl;
        let held = dsl::schedule_runs
            .left_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(dsl::id)))
            .select((dsl::id, dsl::lease_attempts, leasehold_tasks::cancel_requested_at.nullable()))
            .filter(dsl::id.eq_any(&task_ids))
            .filter(dsl::status.eq(Status::Running.as_str()))
            .filter(dsl::leased_by.eq(&owner));
        let rows: Vec<(String, i32, Option<f64>)> = Kept(held).load(conn)?;
        let held = |(task_id, attempt, cancel_requested_at): (_, _, Option<f64>)| {
            (Attempt { task_id, attempt }, cancel_requested_at.is_some())
        };
        Ok(rows.into_iter().map(held).collect())
    })
}

/// Reads the history of a task or a notification, oldest first.
pub(crate) fn history_of(
    conn: &mut AnyConn,
    entity: Entity,
    id: &str,
) -> QueryResult<Vec<HistoryEntry>> {
    use status_transitions::dsl;
    let mut history: Vec<HistoryEntry> = dsl::status_transitions
        .select(HistoryEntry::as_select())
        .filter(dsl::entity_type.eq(entity.as_str()))
        .filter(dsl::entity_id.eq(id))
        .order(dsl::created_at.asc())
        .load(conn)?;
    // Transitions of the same moment are sorted by id, since ids are in order of time. The index has no ids.
    history.sort_with(|a, b| a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id)));
    Ok(history)
}

/// Returns the status of a task, and locks the row until this transaction ends.
pub(crate) fn locked_status(conn: &mut AnyConn, task_id: &str) -> QueryResult<Option<Status>> {
    let row = schedule_runs::table.find(task_id).select(schedule_runs::status);
    let word: Option<String> = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => row.for_update().first(c).optional()?,
        AnyConn::Sqlite(c) => row.first(c).optional()?,
    };
    word.map(|word| known_status(&word)).transpose()
}

/// As [`locked_status`], for many tasks. Those that do not exist are left out.
pub(super) fn locked_statuses(
    conn: &mut AnyConn,
    task_ids: impl IntoIterator<Item: AsRef<str>>,
) -> QueryResult<HashMap<String, Status>> {
    let ids = Ids::new(conn, task_ids);
    let rows = schedule_runs::table.select((schedule_runs::id, schedule_runs::status));
    let rows: Vec<(String, String)> = load_locked!(conn, rows.filter(ids.have("id")))?;
    rows.into_iter().map(|(id, word)| Ok((id, known_status(&word)?))).collect()
}

/// Whether this is the current attempt of a running task. The row stays locked until this transaction ends.
pub(crate) fn is_running_in(conn: &mut AnyConn, attempt: &Attempt) -> QueryResult<bool> {
    if locked_status(conn, &attempt.task_id)? != Some(Status::Running) {
        return Ok(false);
    }
    let current = schedule_runs::table.find(&attempt.task_id).select(schedule_runs::lease_attempts);
    Ok(current.first::<i32>(conn).optional()? == Some(attempt.attempt))
}

/// Returns the settings of a task, if it has any and this version can read them.
pub(crate) fn stored_settings(
    conn: &mut AnyConn,
    task_id: &str,
) -> QueryResult<Option<TaskSettings>> {
    use leasehold_tasks::dsl;
    let row = dsl::leasehold_tasks.find(task_id).select(dsl::settings);
    let text: Option<Option<JsonText>> = on!(conn, c => row.get_result(c).optional())?;
    Ok(text.flatten().and_then(|text| TaskSettings::parse(&text.0).ok()))
}

/// Returns who asked to cancel the task.
pub(crate) fn requested_cancel(
    conn: &mut AnyConn,
    task_id: &str,
) -> QueryResult<Option<Principal>> {
    use leasehold_tasks::dsl;
    let row: Option<(Option<String>, Option<String>)> = dsl::leasehold_tasks
        .find(task_id)
        .select((dsl::cancel_source, dsl::cancel_actor))
        .filter(dsl::cancel_requested_at.is_not_null())
        .first(conn)
        .optional()?;
    Ok(row.map(|(source, actor)| {
        let kind =
            source.as_deref().and_then(PrincipalType::parse).unwrap_or(PrincipalType::Operator);
        Principal { kind, id: actor.unwrap_or_default() }
    }))
}

/// Stores a request to cancel a running task. The first request wins.
pub(crate) fn record_cancel(
    conn: &mut AnyConn,
    task_id: &str,
    by: &Principal,
    at: f64,
) -> QueryResult<()> {
    use leasehold_tasks::dsl;
    if requested_cancel(conn, task_id)?.is_some() {
        return Ok(());
    }
    let request = (
        dsl::cancel_requested_at.eq(at),
        dsl::cancel_source.eq(by.kind.as_str()),
        dsl::cancel_actor.eq(&by.id),
    );
    set_columns!(conn, task_id, request)
}

/// The next attempt of a failed task.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct NextTry {
    /// The number of failures so far.
    pub failures: u32,
    /// The task fails for good after this many failures.
    pub most: u32,
    /// The pause before the attempt, in seconds.
    pub pause: f64,
    /// Whether the last failure was not counted.
    pub is_excused: bool,
}

/// Counts a failure, unless it has an excuse. Returns the next attempt, if the retry policy allows one.
pub(crate) fn retry_pause(
    conn: &mut AnyConn,
    task_id: &str,
    exit_code: i32,
    (excuse, attempt): (Excuse, i32),
    fraction: f64,
) -> QueryResult<Option<NextTry>> {
    use leasehold_tasks::dsl;
    let row = dsl::leasehold_tasks.find(task_id);
    let found: Option<(Option<JsonText>, i32)> =
        row.select((dsl::settings, dsl::failures)).first(conn).optional()?;
    let Some((Some(text), failures)) = found else { return Ok(None) };
    let policy = TaskSettings::parse(&text.0).ok().and_then(|settings| settings.retry);
    let Some(policy) = policy else { return Ok(None) };
    let excuse = excuse.within(&policy, attempt, failures);
    let (failures, is_excused) = (excuse.count(failures), excuse.is_excused);
    diesel::update(row).set(dsl::failures.eq(failures)).execute(conn)?;
    let count = u32::try_from(failures).unwrap_or(u32::MAX);
    let pause = policy.retry_pause(count, exit_code, fraction);
    Ok(pause.map(|pause| NextTry { failures: count, most: policy.max_failures, pause, is_excused }))
}

/// Sets when a failed task is queued again, in Unix seconds.
pub(crate) fn try_again_at(conn: &mut AnyConn, task_id: &str, moment: f64) -> QueryResult<()> {
    use leasehold_tasks::dsl;
    let state = (dsl::wake_at.eq(moment), dsl::expires_at.eq(None::<f64>));
    set_columns!(conn, task_id, state)
}

/// Reserves a waiting task for the machine that has its session.
#[derive(Debug, Clone)]
pub struct KeepHome {
    /// The task.
    pub task_id: String,
    /// The machine that has the session of the task.
    pub machine: String,
    /// Until when, in Unix seconds.
    pub until: f64,
}

impl Operation for KeepHome {
    const NAME: &'static str = "keep a task on its machine";
    type Output = ();

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_tasks::dsl;
        let home = (dsl::home.eq(&self.machine), dsl::home_until.eq(self.until));
        set_columns!(conn, &self.task_id, home)
    }
}

/// Returns how many leases of the task were lost.
pub(crate) fn lost_leases(conn: &mut AnyConn, task_id: &str) -> QueryResult<i32> {
    let count = leasehold_tasks::table.find(task_id).select(leasehold_tasks::lease_expiries);
    Ok(count.first(conn).optional()?.unwrap_or(0))
}

pub(crate) fn count_lost_lease(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    use leasehold_tasks::dsl;
    on!(conn, c => {
        diesel::insert_into(dsl::leasehold_tasks)
            .values((dsl::task_id.eq(task_id), dsl::lease_expiries.eq(1)))
            .on_conflict(dsl::task_id)
            .do_update()
            .set((
                dsl::lease_expiries.eq(dsl::lease_expiries + 1),
                // The task had started in time, so it no longer expires.
                dsl::expires_at.eq(None::<f64>),
            ))
            .execute(c)
            .map(drop)
    })
}

#[derive(Queryable, QueryableByName, Selectable)]
#[diesel(table_name = leasehold_tasks)]
pub(super) struct SettingsRow {
    settings: Option<JsonText>,
    variables: Option<JsonText>,
    #[diesel(select_expression = Stdin, select_expression_type = Stdin)]
    stdin: Option<Vec<u8>>,
    cancel_requested_at: Option<f64>,
    wake_at: Option<f64>,
    expires_at: Option<f64>,
    failures: i32,
    name: Option<String>,
}

impl SettingsRow {
    pub fn columns() -> <SettingsRow as Selectable<Sqlite>>::SelectExpression {
        <SettingsRow as Selectable<Sqlite>>::construct_selection()
    }

    pub fn read(self) -> StoredSettings {
        let text = self.settings.map_or_else(|| "{}".into(), |text| text.0);
        let mut settings = TaskSettings::parse(&text).map_err(|_| text);
        let mut removed_variables = Vec::new();
        if let Ok(settings) = &mut settings {
            settings.name = self.name;
            let erased = settings.read_placeholders();
            match self.variables.and_then(|text| serde_json::from_str(&text.0).ok()) {
                Some(variables) => settings.env = variables,
                None => removed_variables = erased,
            }
        }
        StoredSettings {
            settings,
            removed_variables,
            stdin: self.stdin,
            is_cancel_requested: self.cancel_requested_at.is_some(),
            wake_at: self.wake_at,
            expires_at: self.expires_at,
            failures: self.failures,
        }
    }
}

/// Reads when the latest attempt of each of these tasks started, in Unix seconds.
pub fn starts_of(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, f64>> {
    query("read when tasks started", move |conn| {
        use status_transitions::dsl;
        let mut starts = HashMap::new();
        for task_ids in task_ids.chunks(500) {
            let rows: Vec<(String, f64)> = dsl::status_transitions
                .select((dsl::entity_id, dsl::created_at))
                .filter(dsl::entity_type.eq(Entity::ScheduleRun.as_str()))
                .filter(dsl::entity_id.eq_any(task_ids))
                .filter(dsl::status.eq(Status::Running.as_str()))
                .order(dsl::created_at.asc())
                .load(conn)?;
            starts.extend(rows);
        }
        Ok(starts)
    })
}

/// Reads tasks by id, skipping unknown ids.
pub(crate) fn tasks_with_ids(ids: Vec<String>) -> impl Query<Output = Vec<Run>> {
    query("read tasks", move |conn| {
        let ids = Ids::new(conn, &ids);
        Kept(schedule_runs::table.select(Run::as_select()).filter(ids.have("id"))).load(conn)
    })
}

/// Lists the children of a task, oldest first.
pub fn list_children(task_id: String) -> impl Query<Output = Vec<String>> {
    query("list the children of a task", move |conn| {
        use schedule_runs::dsl;
        let mut children: Vec<(f64, String)> = dsl::schedule_runs
            .select((dsl::created_at, dsl::id))
            .filter(dsl::chain_parent_id.eq(&task_id))
            .load(conn)?;
        // Sorted here: the rows are few, and the index has another order.
        children.sort_with(|a, b| a.0.total_cmp(&b.0).then_with(|| a.1.cmp(&b.1)));
        Ok(children.into_iter().map(|(_, id)| id).collect())
    })
}

/// What the kernel reported about an attempt.
#[derive(Debug, Clone, PartialEq)]
pub struct AttemptEnd {
    /// What ended the attempt.
    pub ended_by: EndedBy,
    /// The exit code; `-N` for signal N.
    pub exit_code: i32,
    /// The resources that the attempt used.
    pub usage: Usage,
    /// The end of its output, if other hosts may ask for it.
    pub output: Option<StoredOutput>,
}
