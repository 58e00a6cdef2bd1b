//! Stores a batch with all of its tasks.

use std::iter::repeat;
use std::sync::Arc;

use diesel::sql_query;
use diesel::sql_types::{Binary, Double, Nullable, Text};

use super::lists::ListUpdate;
use super::reading::BatchRow;
use crate::domain::batch::task_name;
use crate::store::columns::JsonText;
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, Evidence, on, with_large_cache};
use crate::store::fragments::Kept;
use crate::store::meter::Meter;
use crate::store::ops::Operation;
use crate::store::ops::dependencies::After;
use crate::store::ops::holding::{Held, hold_back};
use crate::store::ops::limits::SetLimit;
use crate::store::ops::submits::{Submit, Submitted, reserve};
use crate::store::prelude::*;
use crate::store::schema::leasehold_batches;

/// The tasks of one statement.
const MAX_ROWS: usize = 1000;
const MAX_BYTES: usize = 4 << 20;

/// The column values that the tasks of a batch usually share.
#[derive(Debug)]
pub(crate) struct Common {
    pub target: String,
    pub needs: String,
    pub queued_at: f64,
    pub settings: String,
}

/// A task of a batch, as it is stored. Whole [`Submit`]s would take ten times the memory.
#[derive(Debug)]
pub(crate) struct BatchedTask {
    pub id: String,
    pub args: Box<str>,
    pub parameters: Box<str>,
    pub variables: Option<Box<str>>,
    pub common: Arc<Common>,
}

impl BatchedTask {
    /// The size of this task in an INSERT. Its settings count only if it does not use `shared`.
    fn bytes(&self, shared: &Common) -> usize {
        let settings =
            if std::ptr::eq(&*self.common, shared) { 0 } else { self.common.settings.len() };
        self.args.len()
            + self.parameters.len()
            + self.variables.as_deref().map_or(0, str::len)
            + settings
    }
}

/// Stores a batch whole, or not at all.
#[derive(Debug, Clone)]
pub(crate) struct SubmitBatch {
    pub batch: BatchRow,
    /// The root of its checkout. Empty outside a repository.
    pub repository: String,
    /// How many rows the batch has already.
    pub offset: usize,
    /// The first task, without its ids. The others have its kind, times, input and dependencies.
    pub first: Arc<Submit>,
    pub tasks: Arc<Vec<BatchedTask>>,
    /// The dependencies of each task, if they differ. They replace those of `first`.
    pub row_after: Arc<Vec<Vec<After>>>,
    /// One transition id for each task, if they must wait.
    pub transition_ids: Arc<Vec<String>>,
    /// The idempotency key, and the hash of the batch.
    pub key: Option<(String, String)>,
    /// Whether each row follows the one before. An append brings its own order.
    pub is_in_order: bool,
    pub meter: Meter,
}

impl Operation for SubmitBatch {
    const NAME: &'static str = "submit a batch";
    type Output = Submitted;

    fn evidence(&self, output: &Submitted) -> Option<Evidence<'_>> {
        self.tasks.first().filter(|_| *output == Submitted::New).map(|task| Evidence::Run(&task.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Submitted> {
        let batch = &self.batch;
        if let Some((key, hash)) = &self.key
            && let Some((stored, id)) = reserve(conn, key, hash, &batch.id, batch.created_at)?
        {
            return Ok(if stored == *hash { Submitted::Again(id) } else { Submitted::Taken(id) });
        }
        let row = (
            batch,
            leasehold_batches::submitter.eq(&self.first.settings.submitter),
            leasehold_batches::repository.eq(fit(conn, &self.repository)?),
        );
        on!(&mut *conn, c => diesel::insert_into(leasehold_batches::table).values(row).execute(c))?;
        if let Some(name) = batch.limit_name.clone() {
            SetLimit { name, slots: batch.max_parallel, only_missing: false }.run(conn)?;
        }
        self.first.record_hold(conn, &[&batch.id])?;
        with_large_cache(conn, |conn| self.insert_tasks(conn))?;
        if self.is_in_order {
            let numbers = (2..).take(self.tasks.len().saturating_sub(1));
            let order = numbers.map(|number| (number, Some(number - 1))).collect();
            ListUpdate { order, ..ListUpdate::default() }.store(
                conn,
                &batch.id,
                batch.created_at,
            )?;
        }
        Ok(Submitted::New)
    }
}

/// Tasks for one statement, which have the same target and capabilities.
struct Chunk<'a> {
    tasks: &'a [BatchedTask],
    /// How many tasks of the batch come before them.
    offset: usize,
    common: &'a Common,
}

impl<'a> Chunk<'a> {
    fn at(all: &'a [BatchedTask], offset: usize) -> Option<Chunk<'a>> {
        let (common, mut bytes) = (&*all.get(offset)?.common, 0);
        let fits = |task: &&BatchedTask| {
            let has_room = bytes < MAX_BYTES;
            bytes += task.bytes(common);
            has_room && task.common.target == common.target && task.common.needs == common.needs
        };
        let count = all[offset..].iter().take(MAX_ROWS).take_while(fits).count();
        Some(Chunk { tasks: &all[offset..offset + count], offset, common })
    }

    /// The settings of a task, unless they are the common ones.
    fn own_settings(&self, task: &'a BatchedTask) -> Option<&'a str> {
        (!std::ptr::eq(&*task.common, self.common)).then_some(&task.common.settings)
    }
}

impl SubmitBatch {
    pub(super) fn insert_tasks(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let mut offset = 0;
        while let Some(chunk) = Chunk::at(&self.tasks, offset) {
            self.meter.reach_in_transaction(offset, self.tasks.len())?;
            match conn {
                #[cfg(feature = "postgres")]
                AnyConn::Postgres(c) => self.insert_on_postgres(c, &chunk)?,
                AnyConn::Sqlite(c) => self.insert_on_sqlite(c, &chunk)?,
            }
            offset += chunk.tasks.len();
        }
        let settings = self.tasks.last().map(|task| JsonText(task.common.settings.clone()));
        let batch = leasehold_batches::table.find(&self.batch.id);
        diesel::update(batch).set(leasehold_batches::last_settings.eq(settings)).execute(conn)?;
        let of_row = self.row_after.iter().map(Vec::as_slice).chain(repeat(&self.first.after[..]));
        let tasks = self.tasks.iter().zip(self.transition_ids.iter()).zip(of_row);
        let held = tasks.map(|((task, transition_id), after)| Held {
            id: &task.id,
            transition_id,
            ..self.first.held(after)
        });
        let held: Vec<_> = held.collect();
        held.chunks(MAX_ROWS).enumerate().try_for_each(|(number, tasks)| {
            self.meter.reach_in_transaction(number * MAX_ROWS, held.len())?;
            hold_back(conn, tasks, self.first.at)
        })
    }

    /// Each statement reads its rows from one JSON array.
    fn insert_on_sqlite(&self, conn: &mut SqliteConnection, chunk: &Chunk<'_>) -> QueryResult<()> {
        use diesel::sql_types::BigInt;
        const RUNS: &str = "INSERT INTO schedule_runs (trigger_context, status, chain_depth, action_kind, fired_at, created_at,
  queued_at, concurrency_key, required_capabilities, execution_target, library_ref, library_content_hash, id, action_args)
SELECT '{}', 'queued', 0, ?1, ?2, ?2, ?3, ?4, ?5, ?6, ?7, ?8, key, value FROM json_each(?9)";
        const TASKS: &str = "INSERT INTO leasehold_tasks (lease_expiries, failures, stdin, expires_at, not_after, not_before,
  named_at, name, task_id, settings, variables, submitter)
SELECT 0, 0, ?1, ?2, ?2, ?3, ?4, ?5 || (?6 + key), value ->> 0, coalesce(value ->> 1, ?7), value ->> 2, ?9 FROM json_each(?8)";
        const MEMBERS: &str =
            "INSERT INTO leasehold_batch_tasks (batch_id, number, task_id, status, parameters)
SELECT ?1, ?2 + key, value ->> 0, 'queued', value ->> 1 FROM json_each(?3)";
        let Submit { spec, settings, stdin, at, .. } = &*self.first;
        let (common, first_number) = (chunk.common, (self.offset + chunk.offset) as i64 + 1);
        let rows = || chunk.tasks.iter();
        let args: indexmap::IndexMap<_, _> = rows().map(|task| (&task.id, &task.args)).collect();
        let runs = sql_query(RUNS)
            .bind::<Text, _>(&spec.action_kind)
            .bind::<Double, _>(at)
            .bind::<Double, _>(common.queued_at)
            .bind::<Nullable<Text>, _>(&spec.concurrency_key)
            .bind::<Text, _>(&common.needs)
            .bind::<Text, _>(&common.target)
            .bind::<Nullable<Text>, _>(&spec.library_ref)
            .bind::<Nullable<Text>, _>(&spec.library_content_hash)
            .bind::<Text, _>(json(&args)?);
        Kept(runs).execute(conn)?;
        let own = rows().map(|task| (&task.id, chunk.own_settings(task), &task.variables));
        let tasks = sql_query(TASKS)
            .bind::<Nullable<Binary>, _>(stdin)
            .bind::<Nullable<Double>, _>(settings.when.expires)
            .bind::<Nullable<Double>, _>(self.first.start_time())
            .bind::<Double, _>(at)
            .bind::<Text, _>(task_name(&self.batch.name, ""))
            .bind::<BigInt, _>(first_number)
            .bind::<Text, _>(&common.settings)
            .bind::<Text, _>(json(&own.collect::<Vec<_>>())?)
            .bind::<Nullable<Text>, _>(&settings.submitter);
        Kept(tasks).execute(conn)?;
        let parameters: Vec<_> = rows().map(|task| (&task.id, &task.parameters)).collect();
        let members = sql_query(MEMBERS)
            .bind::<Text, _>(&self.batch.id)
            .bind::<BigInt, _>(first_number)
            .bind::<Text, _>(json(&parameters)?);
        Kept(members).execute(conn).map(drop)
    }

    #[cfg(feature = "postgres")]
    fn insert_on_postgres(
        &self,
        conn: &mut diesel::PgConnection,
        chunk: &Chunk<'_>,
    ) -> QueryResult<()> {
        use crate::store::engine::Upload;
        use diesel::sql_types::{Array, BigInt};
        const SQL: &str = "WITH new AS (
  SELECT id, args, parameters, settings, variables, $6 + place AS number
  FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[]) WITH ORDINALITY
    AS n (id, args, parameters, settings, variables, place)
), runs AS (
  INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth, fired_at, created_at, queued_at,
    concurrency_key, required_capabilities, execution_target, library_ref, library_content_hash)
  SELECT id, '{}', $7, args::json, 'queued', 0, $8, $8, $9, $10, $11::json, $12, $13, $14 FROM new
), tasks AS (
  INSERT INTO leasehold_tasks (task_id, settings, variables, stdin, expires_at, not_after, not_before, name, named_at, submitter)
  SELECT id, coalesce(settings::json, $15::json), variables::json, $16, $17, $17, $18, $19 || number, $8, $21 FROM new
)
INSERT INTO leasehold_batch_tasks (batch_id, number, task_id, status, parameters)
SELECT $20, number, id, 'queued', parameters::json FROM new";
        macro_rules! column {
            ($value:expr) => {
                chunk.tasks.iter().map($value).collect::<Vec<_>>()
            };
        }
        let (Submit { spec, settings, stdin, at, .. }, common) = (&*self.first, chunk.common);
        let insert = sql_query(SQL)
            .bind::<Array<Text>, _>(column!(|task| task.id.as_str()))
            .bind::<Array<Text>, _>(column!(|task| &*task.args))
            .bind::<Array<Text>, _>(column!(|task| &*task.parameters))
            .bind::<Array<Nullable<Text>>, _>(column!(|task| chunk.own_settings(task)))
            .bind::<Array<Nullable<Text>>, _>(column!(|task| task.variables.as_deref()))
            .bind::<BigInt, _>((self.offset + chunk.offset) as i64)
            .bind::<Text, _>(&spec.action_kind)
            .bind::<Double, _>(at)
            .bind::<Double, _>(common.queued_at)
            .bind::<Nullable<Text>, _>(&spec.concurrency_key)
            .bind::<Text, _>(&common.needs)
            .bind::<Text, _>(&common.target)
            .bind::<Nullable<Text>, _>(&spec.library_ref)
            .bind::<Nullable<Text>, _>(&spec.library_content_hash)
            .bind::<Text, _>(&common.settings)
            .bind::<Nullable<Binary>, _>(stdin)
            .bind::<Nullable<Double>, _>(settings.when.expires)
            .bind::<Nullable<Double>, _>(self.first.start_time())
            .bind::<Text, _>(task_name(&self.batch.name, ""))
            .bind::<Text, _>(&self.batch.id)
            .bind::<Nullable<Text>, _>(&settings.submitter);
        let own: usize = chunk.tasks.iter().map(|task| task.bytes(common)).sum();
        conn.upload(own + self.first.input_bytes(), |conn| insert.execute(conn).map(drop))
    }
}

fn json(rows: &impl serde::Serialize) -> QueryResult<String> {
    serde_json::to_string(rows)
        .map_err(|error| diesel::result::Error::SerializationError(error.into()))
}
