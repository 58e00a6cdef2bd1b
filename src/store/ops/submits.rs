//! Storing new tasks, and retries of ended tasks.

use super::batches::{reopen, replace_task};
use super::change::{Change, swap};
use super::dependencies::{After, Awaited, store_dependencies, stranded_by, wait_for_retry};
use super::tasks::locked_status;
use super::{Operation, conversations, merges};
use crate::domain::merge::MergeRequest;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::task::TaskSpec;
use crate::domain::transition::Principal;
use crate::domain::{QueueTime, json, payload};
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Upload, on};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_keys, leasehold_tasks, schedule_runs};
use diesel::sql_query;
use std::collections::HashMap;
use std::sync::Arc;

/// Stores a new task.
#[derive(Debug, Clone)]
pub struct Submit {
    /// The task.
    pub spec: TaskSpec,
    /// The settings.
    pub settings: TaskSettings,
    /// The standard input of the task.
    pub stdin: Option<Vec<u8>>,
    /// The id of the task.
    pub id: String,
    /// When it is submitted, in Unix seconds.
    pub at: f64,
    /// The id of the transition, which is written if the task must wait.
    pub transition_id: String,
    /// The tasks that it waits for.
    pub after: Vec<After>,
}

/// The result of [`Submit`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Submitted {
    /// The task was stored under its id.
    New,
    /// The idempotency key belongs to this task, which has the same payload. Nothing was written.
    Again(String),
    /// The idempotency key belongs to this task, which has a different payload. Nothing was written.
    Taken(String),
}

impl Operation for Submit {
    const NAME: &'static str = "submit a task";
    type Output = Submitted;

    fn subject(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn evidence(&self, output: &Submitted) -> Option<Evidence<'_>> {
        (*output == Submitted::New).then_some(Evidence::Run(&self.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Submitted> {
        self.submit(conn, None, &self.after)
    }
}

/// Stores several tasks, in order. A later task sees the keys of earlier ones.
#[derive(Debug, Clone)]
pub struct SubmitTasks {
    /// The tasks.
    pub submits: Vec<Arc<Submit>>,
    /// Whether all tasks are refused if one key belongs to a task with a different payload.
    pub atomic: bool,
}

impl Operation for SubmitTasks {
    const NAME: &'static str = "submit tasks";

    fn new_tasks(&self) -> &[Arc<Submit>] {
        let is_plain =
            |submit: &Arc<Submit>| submit.spec.idempotency_key.is_none() && !submit.waits();
        if self.submits.iter().all(is_plain) { &self.submits } else { &[] }
    }

    fn after_insert(&self) -> Option<Vec<Submitted>> {
        Some(vec![Submitted::New; self.submits.len()])
    }

    /// One result for each task. If `atomic` is set and one result is [`Submitted::Taken`], nothing was written.
    type Output = Vec<Submitted>;

    fn subject(&self) -> Option<&str> {
        match self.submits.as_slice() {
            [submit] => Some(&submit.id),
            _ => None,
        }
    }

    fn evidence(&self, output: &Vec<Submitted>) -> Option<Evidence<'_>> {
        if self.is_refused(output) {
            return None;
        }
        let mut results = self.submits.iter().zip(output);
        let (submit, _) = results.find(|(_, submitted)| **submitted == Submitted::New)?;
        Some(Evidence::Run(&submit.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<Submitted>> {
        // Only a key can refuse a task. With all keys reserved first, a refusal has nothing but keys to undo.
        let output: Vec<Submitted> = self
            .submits
            .iter()
            .map(|submit| submit.reserve_key(conn, None))
            .collect::<QueryResult<_>>()?;
        let results = || self.submits.iter().zip(&output);
        let new = results().filter(|(_, submitted)| **submitted == Submitted::New);
        let new: Vec<&Submit> = new.map(|(submit, _)| &**submit).collect();
        if self.is_refused(&output) {
            new.iter().try_for_each(|submit| submit.release_key(conn))?;
            return Ok(output);
        }
        let (waiting, others): (Vec<_>, Vec<_>) =
            new.into_iter().partition(|submit| submit.waits());
        insert_together(conn, &others)?;
        // A task of the batch may be stored already, under another id.
        let stored: HashMap<&str, &String> = results()
            .filter_map(|(submit, submitted)| match submitted {
                Submitted::Again(id) => Some((submit.id.as_str(), id)),
                _ => None,
            })
            .collect();
        for submit in waiting {
            let mut after = submit.after.clone();
            for After { task_id, .. } in &mut after {
                if let Some(id) = stored.get(task_id.as_str()) {
                    task_id.clone_from(id);
                }
            }
            submit.insert(conn, None, &after)?;
        }
        Ok(output)
    }
}

/// Stores a new task as a child of an ended one.
#[derive(Debug, Clone)]
pub struct Retry {
    /// The ended task.
    pub ended_id: String,
    /// The new task.
    pub submit: Submit,
    /// The tasks that were cancelled because the ended task did not complete. They are submitted again with it.
    pub followers: Vec<Retry>,
}

/// The result of [`Retry`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Retried {
    /// The result of the submit.
    Submitted(Submitted),
    /// The task has not ended. Nothing was written.
    NotEnded(Status),
    /// There is no such task. Nothing was written.
    NotFound,
}

impl Operation for Retry {
    const NAME: &'static str = "submit a task again";
    type Output = Retried;

    fn subject(&self) -> Option<&str> {
        Some(&self.submit.id)
    }

    fn evidence(&self, output: &Retried) -> Option<Evidence<'_>> {
        match output {
            Retried::Submitted(submitted) => self.submit.evidence(submitted),
            Retried::NotEnded(_) | Retried::NotFound => None,
        }
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Retried> {
        // This locks the row, so that nobody removes the ended task before its child is stored.
        let Some(status) = locked_status(conn, &self.ended_id)? else {
            return Ok(Retried::NotFound);
        };
        if !status.is_terminal() {
            return Ok(Retried::NotEnded(status));
        }
        let submitted = self.submit.retry_of(conn, &self.ended_id, &self.submit.after)?;
        if submitted == Submitted::New {
            if let Some(batch) = &self.submit.settings.batch {
                reopen(conn, batch, self.submit.at)?;
            }
            for (task_id, _) in stranded_by(conn, &self.ended_id)? {
                wait_for_retry(conn, &task_id, &self.ended_id, &self.submit.id, self.submit.at)?;
            }
            for follower in &self.followers {
                follower.run(conn)?;
            }
        }
        Ok(Retried::Submitted(submitted))
    }
}

impl Submit {
    pub(crate) fn queued_at(&self) -> f64 {
        QueueTime::new(self.settings.when.place(self.at), &self.spec.required_capabilities).0
    }

    /// Stores the task as a child of an ended one, whose row the caller has locked.
    pub(super) fn retry_of(
        &self,
        conn: &mut AnyConn,
        ended_id: &str,
        after: &[After],
    ) -> QueryResult<Submitted> {
        let depth = schedule_runs::table.find(ended_id).select(schedule_runs::chain_depth);
        let parent = Parent { id: ended_id, depth: depth.first(conn)? };
        self.submit(conn, Some(parent), after)
    }

    fn submit(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
        after: &[After],
    ) -> QueryResult<Submitted> {
        match self.reserve_key(conn, parent)? {
            Submitted::New => self.insert(conn, parent, after).map(|()| Submitted::New),
            taken => Ok(taken),
        }
    }

    /// Writes the rows of the task, which waits for the tasks in `after`. Its key must be reserved already.
    fn insert(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
        after: &[After],
    ) -> QueryResult<()> {
        use schedule_runs::dsl;
        let spec = &self.spec;
        let when = self.settings.when;
        if let Some(parent) = parent.filter(|_| self.settings.batch.is_some()) {
            replace_task(conn, parent.id, &self.id)?;
        }
        let args = json::dumps(&spec.args);
        let bytes = args.len();
        let task = (
            dsl::id.eq(&self.id),
            dsl::trigger_context.eq(JsonText("{}".into())),
            dsl::action_kind.eq(&spec.action_kind),
            dsl::action_args.eq(JsonText(args)),
            dsl::status.eq(Status::Queued.as_str()),
            dsl::chain_parent_id.eq(parent.map(|parent| parent.id)),
            dsl::chain_depth.eq(parent.map_or(0, |parent| parent.depth.saturating_add(1))),
            dsl::fired_at.eq(self.at),
            dsl::created_at.eq(self.at),
            dsl::queued_at.eq(self.queued_at()),
            dsl::concurrency_key.eq(&spec.concurrency_key),
            dsl::required_capabilities.eq(JsonText(json::dumps(&spec.required_capabilities))),
            dsl::execution_target.eq(&spec.execution_target),
            dsl::library_ref.eq(&spec.library_ref),
            dsl::library_content_hash.eq(&spec.library_content_hash),
        );
        let insert = diesel::insert_into(dsl::schedule_runs).values(task);
        on!(&mut *conn, c => c.upload(bytes, |c| insert.execute(c)))?;
        let after = match self.settings.reply_to() {
            Some(first) => {
                let mut after = conversations::join(conn, first, &self.id, after)?;
                if let Some((request, parent)) = self.settings.options().repair.zip(parent) {
                    merges::join_repair(conn, &self.id, parent.id, &request, &mut after)?;
                }
                &{ after }
            }
            None => after,
        };
        if let Some(request) = MergeRequest::of(&spec.action_kind, &spec.args) {
            merges::join_merge(conn, &self.id, &request, self.at)?;
        }
        let wake_at = self.hold_back(conn, &self.id, after, &self.transition_id)?;
        if !self.has_settings() && after.is_empty() {
            return Ok(());
        }
        let variables = self.variables().map(JsonText);
        let more = (
            leasehold_tasks::task_id.eq(&self.id),
            leasehold_tasks::settings.eq(JsonText(self.stored_settings())),
            leasehold_tasks::variables.eq(variables),
            leasehold_tasks::stdin.eq(self.stdin.as_deref()),
            leasehold_tasks::lease_expiries.eq(0),
            leasehold_tasks::wake_at.eq(wake_at),
            leasehold_tasks::expires_at.eq(when.expires),
            leasehold_tasks::not_before.eq(self.start_time()),
            leasehold_tasks::not_after.eq(when.expires),
            leasehold_tasks::failures.eq(0),
            leasehold_tasks::name.eq(&self.settings.name),
            leasehold_tasks::named_at.eq(self.settings.name.as_ref().map(|_| self.at)),
            leasehold_tasks::submitter.eq(&self.settings.submitter),
        );
        let insert = diesel::insert_into(leasehold_tasks::table).values(more);
        on!(conn, c => c.upload(self.input_bytes(), |c| insert.execute(c).map(drop)))
    }

    pub(super) fn input_bytes(&self) -> usize {
        self.stdin.as_ref().map_or(0, Vec::len)
    }

    /// Whether it waits for its time or for other tasks.
    pub(crate) fn waits(&self) -> bool {
        !self.after.is_empty() || self.settings.reply_to().is_some() || self.start_time().is_some()
    }

    /// The start time, if it is still ahead.
    pub(super) fn start_time(&self) -> Option<f64> {
        self.settings.when.not_before.filter(|start| *start > self.at)
    }

    /// Whether it has a row in `leasehold_tasks`.
    fn has_settings(&self) -> bool {
        !self.settings.is_empty() || self.stdin.is_some() || !self.after.is_empty()
    }

    /// The settings without the values of variables, which have their own column.
    fn stored_settings(&self) -> String {
        self.settings.sealed_text(&self.id)
    }

    pub(crate) fn variables(&self) -> Option<String> {
        let env = &self.settings.env;
        (!env.is_empty()).then(|| json::dumps(env))
    }

    /// Makes the new task `id` wait for `after` and for the start time, and returns its wake time. This runs in the same
    /// transaction as the insert, so that no worker can claim the task too early, not even lionagi's.
    pub(super) fn hold_back(
        &self,
        conn: &mut AnyConn,
        id: &str,
        after: &[After],
        transition_id: &str,
    ) -> QueryResult<Option<f64>> {
        let awaited = store_dependencies(conn, id, after)?;
        let reason = match awaited {
            Awaited::Open | Awaited::Failed(..) => {
                Reason::new(ReasonCode::AFTER, "waiting for its dependencies")
            }
            _ if self.start_time().is_some() => {
                Reason::new(ReasonCode::NOT_BEFORE, "waiting for its start time")
            }
            _ => return Ok(None),
        };
        let edge = (Status::Queued, Status::WaitingDependency);
        let by = Principal::operator(self.settings.submitter.as_deref().unwrap_or("submit"));
        swap(conn, &Change::unleased(id, edge, &reason, &by, self.at, transition_id))?;
        // The next tick cancels a task whose dependency has failed.
        Ok(if matches!(awaited, Awaited::Failed(..)) { Some(0.0) } else { self.start_time() })
    }

    /// Reserves the idempotency key for this task, or returns the task that has the key. Waits for any open
    /// transaction that reserves the same key.
    fn reserve_key(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
    ) -> QueryResult<Submitted> {
        let Some(key) = &self.spec.idempotency_key else { return Ok(Submitted::New) };
        let hash = payload::hash(&self.spec, &self.settings, self.stdin.as_deref());
        let hash = parent.map_or(hash.clone(), |parent| payload::hash_of_retry(&hash, parent.id));
        let Some((stored, task_id)) = reserve(conn, key.as_str(), &hash, &self.id, self.at)? else {
            return Ok(Submitted::New);
        };
        let retry_of = parent.map(|parent| parent.id);
        let old_hash = || {
            payload::hash_of_format_1(&self.spec, &self.settings, self.stdin.as_deref(), retry_of)
        };
        Ok(match stored == hash || stored == old_hash() {
            true => Submitted::Again(task_id),
            false => Submitted::Taken(task_id),
        })
    }

    /// Frees the key, if this task reserved it.
    fn release_key(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_keys::dsl;
        let Some(key) = &self.spec.idempotency_key else { return Ok(()) };
        let own = dsl::leasehold_keys.find(key.as_str()).filter(dsl::task_id.eq(&self.id));
        diesel::delete(own).execute(conn).map(drop)
    }
}

/// Reserves an idempotency key for a task or a batch. If it is taken, returns the stored hash and id.
pub(super) fn reserve(
    conn: &mut AnyConn,
    key: &str,
    hash: &str,
    id: &str,
    at: f64,
) -> QueryResult<Option<(String, String)>> {
    use leasehold_keys::dsl;
    let row =
        (dsl::key.eq(key), dsl::payload_hash.eq(hash), dsl::task_id.eq(id), dsl::created_at.eq(at));
    let inserted = on!(&mut *conn, c => {
        diesel::insert_into(dsl::leasehold_keys).values(row).on_conflict_do_nothing().execute(c)
    })?;
    if inserted == 1 {
        return Ok(None);
    }
    dsl::leasehold_keys.find(key).select((dsl::payload_hash, dsl::task_id)).first(conn).map(Some)
}

/// Inserts tasks that wait for nothing: on PostgreSQL by one statement, on SQLite by two.
pub(crate) fn insert_together(conn: &mut AnyConn, submits: &[&Submit]) -> QueryResult<()> {
    let has_input = |submit: &&Submit| submit.stdin.is_some();
    match (conn, submits) {
        (_, []) => Ok(()),
        (AnyConn::Sqlite(conn), submits) if submits.len() > 1 && !submits.iter().any(has_input) => {
            insert_on_sqlite(conn, submits)
        }
        // SQLite keeps the statements for a single task prepared.
        (conn @ AnyConn::Sqlite(_), submits) => {
            submits.iter().try_for_each(|submit| submit.insert(conn, None, &[]))
        }
        #[cfg(feature = "postgres")]
        (AnyConn::Postgres(conn), submits) => insert_on_postgres(conn, submits),
    }
}

/// SQLite reads all rows from one text, which cannot hold the bytes of an input.
fn insert_on_sqlite(conn: &mut SqliteConnection, submits: &[&Submit]) -> QueryResult<()> {
    use diesel::sql_types::Text;
    const TASKS: &str = "INSERT INTO schedule_runs (trigger_context, status, chain_depth, id, action_kind, action_args, fired_at,
  created_at, queued_at, concurrency_key, required_capabilities, execution_target, library_ref, library_content_hash)
SELECT '{}', 'queued', 0, value ->> 0, value ->> 1, value ->> 2, value ->> 3, value ->> 3, value ->> 4, value ->> 5, value ->> 6,
  value ->> 7, value ->> 8, value ->> 9 FROM jsonb_each(?)";
    const SETTINGS: &str = "INSERT INTO leasehold_tasks (lease_expiries, failures, task_id, settings, variables, expires_at, name,
  named_at, not_after, submitter)
SELECT 0, 0, value ->> 0, value ->> 1, value ->> 2, value ->> 3, value ->> 4, value ->> 5, value ->> 3, value ->> 6 FROM jsonb_each(?)";
    let tasks = submits.iter().map(|submit| {
        let Submit { spec, id, at, .. } = submit;
        let needs = &spec.required_capabilities;
        let place = submit.queued_at();
        let (args, needs) = (json::dumps(&spec.args), json::dumps(needs));
        let library = (&spec.library_ref, &spec.library_content_hash);
        let target = &spec.execution_target;
        let key = &spec.concurrency_key;
        (id, &spec.action_kind, args, at, place, key, needs, target, library.0, library.1)
    });
    sql_query(TASKS).bind::<Text, _>(json_array(tasks)?).execute(conn)?;
    let more = submits.iter().filter(|submit| submit.has_settings()).map(|submit| {
        let Submit { settings, id, at, .. } = submit;
        let named_at = settings.name.as_ref().map(|_| at);
        let TaskSettings { when, name, submitter, .. } = settings;
        (id, submit.stored_settings(), submit.variables(), when.expires, name, named_at, submitter)
    });
    sql_query(SETTINGS).bind::<Text, _>(json_array(more)?).execute(conn).map(drop)
}

fn json_array(rows: impl Iterator<Item = impl serde::Serialize>) -> QueryResult<String> {
    serde_json::to_string(&rows.collect::<Vec<_>>())
        .map_err(|error| diesel::result::Error::SerializationError(error.into()))
}

/// PostgreSQL gets an array for each column.
#[cfg(feature = "postgres")]
fn insert_on_postgres(conn: &mut diesel::PgConnection, submits: &[&Submit]) -> QueryResult<()> {
    use diesel::sql_types::{Array, Binary, Double, Nullable, Text};
    const SQL: &str = "WITH new AS (
  SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::float8[], $5::float8[], $6::text[], $7::text[], $8::text[],
    $9::text[], $10::text[], $11::text[], $12::text[], $13::bytea[], $14::float8[], $15::text[], $16::text[]
  ) AS n (id, kind, args, at, queued_at, key, needs, target, library_ref, library_hash, settings, variables, stdin, expires_at, name,
    submitter)
), runs AS (
  INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth, fired_at, created_at, queued_at,
    concurrency_key, required_capabilities, execution_target, library_ref, library_content_hash)
  SELECT id, '{}', kind, args::json, 'queued', 0, at, at, queued_at, key, needs::json, target, library_ref, library_hash FROM new
)
INSERT INTO leasehold_tasks (task_id, settings, variables, stdin, expires_at, not_after, name, named_at, submitter)
SELECT id, settings::json, variables::json, stdin, expires_at, expires_at, name, CASE WHEN name IS NOT NULL THEN at END, submitter
FROM new WHERE settings IS NOT NULL";
    macro_rules! column {
        ($value:expr) => {
            submits.iter().map($value).collect::<Vec<_>>()
        };
    }
    let needs = |submit: &&Submit| json::dumps(&submit.spec.required_capabilities);
    let place = |submit: &&Submit| submit.queued_at();
    let settings = |submit: &&Submit| submit.has_settings().then(|| submit.stored_settings());
    let args = column!(|submit| json::dumps(&submit.spec.args));
    let bytes = submits.iter().zip(&args).map(|(one, args)| one.input_bytes() + args.len()).sum();
    let insert = sql_query(SQL)
        .bind::<Array<Text>, _>(column!(|submit| submit.id.as_str()))
        .bind::<Array<Text>, _>(column!(|submit| submit.spec.action_kind.as_str()))
        .bind::<Array<Text>, _>(args)
        .bind::<Array<Double>, _>(column!(|submit| submit.at))
        .bind::<Array<Double>, _>(column!(place))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit.spec.concurrency_key.as_deref()))
        .bind::<Array<Text>, _>(column!(needs))
        .bind::<Array<Text>, _>(column!(|submit| submit.spec.execution_target.as_str()))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit.spec.library_ref.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit
            .spec
            .library_content_hash
            .as_deref()))
        .bind::<Array<Nullable<Text>>, _>(column!(settings))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit.variables()))
        .bind::<Array<Nullable<Binary>>, _>(column!(|submit| submit.stdin.as_deref()))
        .bind::<Array<Nullable<Double>>, _>(column!(|submit| submit.settings.when.expires))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit.settings.name.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(column!(|submit| submit.settings.submitter.as_deref()));
    conn.upload(bytes, |conn| insert.execute(conn).map(drop))
}

impl SubmitTasks {
    fn is_refused(&self, output: &[Submitted]) -> bool {
        self.atomic && output.iter().any(|submitted| matches!(submitted, Submitted::Taken(_)))
    }
}

/// The ended task that a retry is made from.
#[derive(Debug, Clone, Copy)]
struct Parent<'a> {
    id: &'a str,
    /// The number of tasks before it in its chain.
    depth: i32,
}
