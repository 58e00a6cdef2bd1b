//! The recent output of running attempts, for readers on other hosts.

use std::collections::HashMap;

use diesel::dsl::{Eq, Filter};

use super::Operation;
use crate::domain::excerpt::{self, Piece};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::rows::StoredOutput;
use crate::store::schema::leasehold_output_chunks::dsl;
use crate::store::schema::{leasehold_output_chunks, leasehold_outputs, schedule_runs};

/// How many attempts one transaction retires.
const MAX_RETIRED: i64 = 200;

/// What an attempt wrote between two writes of its worker.
#[derive(Debug, Clone, Queryable, Selectable, Insertable)]
#[diesel(table_name = leasehold_output_chunks, treat_none_as_default_value = false)]
pub(crate) struct OutputChunk {
    pub task_id: String,
    pub attempt: i32,
    pub written: i64,
    pub stdout_end: i64,
    pub stderr_end: i64,
    pub stored_at: f64,
    pub host: String,
    pub format: Option<String>,
    pub last_line: Vec<u8>,
    /// See [`excerpt::encode`].
    pub pieces: Vec<u8>,
}

impl OutputChunk {
    pub fn ends(&self) -> [u64; 2] {
        unsigned(self.stdout_end, self.stderr_end)
    }

    /// After a lost answer, the same chunk may be stored already.
    fn insert(&self, conn: &mut AnyConn) -> QueryResult<()> {
        on!(conn, c => diesel::insert_into(dsl::leasehold_output_chunks).values(self).on_conflict_do_nothing().execute(c).map(drop))
    }
}

fn unsigned(stdout: i64, stderr: i64) -> [u64; 2] {
    [stdout, stderr].map(|offset| u64::try_from(offset).unwrap_or(0))
}

type ChunksOf<'a> = Filter<
    Filter<leasehold_output_chunks::table, Eq<dsl::task_id, &'a str>>,
    Eq<dsl::attempt, i32>,
>;

fn chunks_of(task_id: &str, attempt: i32) -> ChunksOf<'_> {
    dsl::leasehold_output_chunks.filter(dsl::task_id.eq(task_id)).filter(dsl::attempt.eq(attempt))
}

/// Stores the chunks of the attempts whose leases `owner` holds. It locks no row of a task.
#[derive(Debug)]
pub(crate) struct StoreChunks {
    pub owner: String,
    /// Each with the `written` of the oldest chunk of its attempt that stays.
    pub chunks: Vec<(OutputChunk, i64)>,
}

impl Operation for StoreChunks {
    const NAME: &'static str = "store recent output";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        #[cfg(feature = "postgres")]
        if let AnyConn::Postgres(c) = conn {
            return self.run_as_one_statement(c);
        }
        for (chunk, oldest) in &self.chunks {
            let leases: i64 = schedule_runs::table
                .find(&chunk.task_id)
                .filter(schedule_runs::status.eq(Status::Running.as_str()))
                .filter(schedule_runs::leased_by.eq(&self.owner))
                .filter(schedule_runs::lease_attempts.eq(chunk.attempt))
                .count()
                .get_result(conn)?;
            if leases > 0 {
                let old = chunks_of(&chunk.task_id, chunk.attempt).filter(dsl::written.lt(oldest));
                diesel::delete(old).execute(conn)?;
                chunk.insert(conn)?;
            }
        }
        Ok(())
    }
}

#[cfg(feature = "postgres")]
impl StoreChunks {
    fn run_as_one_statement(&self, conn: &mut PgConnection) -> QueryResult<()> {
        use diesel::sql_types::{Array, BigInt, Binary, Double, Integer, Nullable, Text};
        const SQL: &str = "
WITH leased AS (
  SELECT c.* FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)
    AS c (task_id, attempt, written, stdout_end, stderr_end, stored_at, host, format, last_line, pieces, oldest)
  JOIN schedule_runs AS r ON r.id = c.task_id
  WHERE r.status = 'running' AND r.leased_by = $12 AND r.lease_attempts = c.attempt
), removed AS (
  DELETE FROM leasehold_output_chunks AS o USING leased AS c
  WHERE o.task_id = c.task_id AND o.attempt = c.attempt AND o.written < c.oldest
)
INSERT INTO leasehold_output_chunks (task_id, attempt, written, stdout_end, stderr_end, stored_at, host, format, last_line, pieces)
SELECT task_id, attempt, written, stdout_end, stderr_end, stored_at, host, format, last_line, pieces FROM leased
ON CONFLICT DO NOTHING";
        macro_rules! column {
            ($value:expr) => {
                self.chunks.iter().map($value).collect::<Vec<_>>()
            };
        }
        diesel::sql_query(SQL)
            .bind::<Array<Text>, _>(column!(|(chunk, _)| chunk.task_id.as_str()))
            .bind::<Array<Integer>, _>(column!(|(chunk, _)| chunk.attempt))
            .bind::<Array<BigInt>, _>(column!(|(chunk, _)| chunk.written))
            .bind::<Array<BigInt>, _>(column!(|(chunk, _)| chunk.stdout_end))
            .bind::<Array<BigInt>, _>(column!(|(chunk, _)| chunk.stderr_end))
            .bind::<Array<Double>, _>(column!(|(chunk, _)| chunk.stored_at))
            .bind::<Array<Text>, _>(column!(|(chunk, _)| chunk.host.as_str()))
            .bind::<Array<Nullable<Text>>, _>(column!(|(chunk, _)| chunk.format.as_deref()))
            .bind::<Array<Binary>, _>(column!(|(chunk, _)| chunk.last_line.as_slice()))
            .bind::<Array<Binary>, _>(column!(|(chunk, _)| chunk.pieces.as_slice()))
            .bind::<Array<BigInt>, _>(column!(|(_, oldest)| *oldest))
            .bind::<Text, _>(self.owner.as_str())
            .execute(conn)
            .map(drop)
    }
}

/// The tails of both streams, with the offsets at which they end if those are known.
#[derive(Debug, Clone)]
pub(crate) struct Tail {
    pub output: StoredOutput,
    pub ends: Option<[u64; 2]>,
}

impl Tail {
    /// A tail that is stored already only gets the offsets.
    fn store(&self, conn: &mut AnyConn, attempt: &Attempt) -> QueryResult<()> {
        use leasehold_outputs::dsl;
        let end = |stream: usize| self.ends.and_then(|ends| i64::try_from(ends[stream]).ok());
        let ends = (dsl::stdout_end.eq(end(0)), dsl::stderr_end.eq(end(1)));
        let key = (dsl::task_id.eq(&attempt.task_id), dsl::attempt.eq(attempt.attempt));
        let row = (key, &self.output, ends);
        on!(conn, c => diesel::insert_into(dsl::leasehold_outputs)
            .values(row)
            .on_conflict((dsl::task_id, dsl::attempt))
            .do_update()
            .set(ends)
            .execute(c)
            .map(drop))
    }
}

/// What followers need to reach the end of an attempt. It is stored with the outcome.
#[derive(Debug, Clone)]
pub(crate) struct LastOutput {
    pub chunk: Option<OutputChunk>,
    pub tail: Option<Tail>,
}

impl LastOutput {
    pub(super) fn store(&self, conn: &mut AnyConn, attempt: &Attempt) -> QueryResult<()> {
        self.chunk.iter().try_for_each(|chunk| chunk.insert(conn))?;
        self.tail.iter().try_for_each(|tail| tail.store(conn, attempt))
    }
}

/// Reads the ends and the size of each chunk of an attempt, oldest first.
pub(crate) fn chunk_sizes(of: Attempt) -> impl Query<Output = Vec<([u64; 2], usize)>> {
    query("read which output is stored", move |conn| {
        let size = diesel::dsl::sql::<diesel::sql_types::Integer>("length(pieces)");
        let rows: Vec<(i64, i64, i32)> = chunks_of(&of.task_id, of.attempt)
            .select((dsl::stdout_end, dsl::stderr_end, size))
            .order(dsl::written)
            .load(conn)?;
        let sizes =
            |(stdout, stderr, size)| (unsigned(stdout, stderr), usize::try_from(size).unwrap_or(0));
        Ok(rows.into_iter().map(sizes).collect())
    })
}

/// What the store has of an attempt's output.
#[derive(Debug, Default)]
pub(crate) struct SharedOutput {
    pub chunks: Vec<OutputChunk>,
    pub tail: Option<Tail>,
}

/// Reads the chunks that have bytes after these offsets, and the tail of an attempt that has ended.
pub(crate) fn shared_output(
    of: Attempt,
    after: [u64; 2],
    has_ended: bool,
) -> impl Query<Output = SharedOutput> {
    query("read the output of another host", move |conn| {
        // The chunks come first, since a tail may replace them at any moment.
        let chunks = chunks_after(conn, &of, after)?;
        Ok(SharedOutput { chunks, tail: if has_ended { find_tail(conn, &of)? } else { None } })
    })
}

fn chunks_after(
    conn: &mut AnyConn,
    of: &Attempt,
    after: [u64; 2],
) -> QueryResult<Vec<OutputChunk>> {
    let [stdout, stderr] = after.map(|offset| i64::try_from(offset).unwrap_or(i64::MAX));
    chunks_of(&of.task_id, of.attempt)
        .filter(dsl::stdout_end.gt(stdout).or(dsl::stderr_end.gt(stderr)))
        .select(OutputChunk::as_select())
        .order(dsl::written)
        .load(conn)
}

fn find_tail(conn: &mut AnyConn, of: &Attempt) -> QueryResult<Option<Tail>> {
    use leasehold_outputs::dsl;
    let row: Option<(StoredOutput, Option<i64>, Option<i64>)> = dsl::leasehold_outputs
        .find((&of.task_id, of.attempt))
        .select((StoredOutput::as_select(), dsl::stdout_end, dsl::stderr_end))
        .first(conn)
        .optional()?;
    Ok(row.map(|(output, stdout, stderr)| Tail {
        output,
        ends: stdout.zip(stderr).map(|(stdout, stderr)| unsigned(stdout, stderr)),
    }))
}

/// Reads the last line that each attempt has written, by the id of its task.
pub(crate) fn last_lines(attempts: Vec<Attempt>) -> impl Query<Output = HashMap<String, Vec<u8>>> {
    query("read the last lines of other hosts", move |conn| {
        let mut lines = HashMap::new();
        for Attempt { task_id, attempt } in &attempts {
            let newest = chunks_of(task_id, *attempt).order(dsl::written.desc());
            let line: Option<Vec<u8>> = newest.select(dsl::last_line).first(conn).optional()?;
            lines.extend(line.map(|line| (task_id.clone(), line)));
        }
        Ok(lines)
    })
}

/// Finds some attempts that are over, and whose newest chunk was stored before this time.
pub(crate) fn ended_with_chunks(before: f64) -> impl Query<Output = Vec<Attempt>> {
    const IS_OVER: Condition = Condition(
        "NOT EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = leasehold_output_chunks.task_id
           AND r.status = 'running' AND r.lease_attempts = leasehold_output_chunks.attempt)",
    );
    query("find the output of ended attempts", move |conn| {
        let rows: Vec<(String, i32)> = dsl::leasehold_output_chunks
            .filter(IS_OVER)
            .group_by((dsl::task_id, dsl::attempt))
            .having(diesel::dsl::max(dsl::stored_at).lt(before))
            .select((dsl::task_id, dsl::attempt))
            .order((dsl::task_id, dsl::attempt))
            .limit(MAX_RETIRED)
            .load(conn)?;
        Ok(rows.into_iter().map(|(task_id, attempt)| Attempt { task_id, attempt }).collect())
    })
}

/// Removes the chunks of attempts that are over. An attempt that was lost with its host has no tail, and gets one from them.
#[derive(Debug)]
pub(crate) struct RetireChunks(pub Vec<Attempt>);

impl Operation for RetireChunks {
    const NAME: &'static str = "remove the recent output of ended attempts";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        for of in &self.0 {
            let tasks: i64 = schedule_runs::table.find(&of.task_id).count().get_result(conn)?;
            if tasks > 0 && find_tail(conn, of)?.is_none() {
                let tail = tail_of(&chunks_after(conn, of, [0; 2])?);
                tail.iter().try_for_each(|tail| tail.store(conn, of))?;
            }
            diesel::delete(chunks_of(&of.task_id, of.attempt)).execute(conn)?;
        }
        Ok(())
    }
}

fn tail_of(chunks: &[OutputChunk]) -> Option<Tail> {
    let host = chunks.last()?.host.clone();
    let pieces: Vec<Piece> =
        chunks.iter().flat_map(|chunk| excerpt::decode(&chunk.pieces)).collect();
    let [stdout, stderr] =
        [0, 1].map(|stream| excerpt::tail_of(&pieces, stream, StoredOutput::BYTES));
    let ends = Some([stdout.end(), stderr.end()]);
    Some(Tail { output: StoredOutput { host, stdout: stdout.bytes, stderr: stderr.bytes }, ends })
}

/// Removes all chunks of these tasks.
pub(super) fn forget(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<()> {
    let chunks = dsl::leasehold_output_chunks.filter(dsl::task_id.eq_any(task_ids));
    diesel::delete(chunks).execute(conn).map(drop)
}
