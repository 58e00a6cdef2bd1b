//! Inserts many tasks in a few statements.

use std::collections::HashMap;

use super::{Parent, Submit};
use crate::domain::json;
use crate::domain::task::TaskSpec;
use crate::store::engine::AnyConn;
use crate::store::fragments::Kept;
use crate::store::ops::batches::replace_tasks;
use crate::store::ops::dependencies::After;
use crate::store::ops::holding::hold_back;
use crate::store::ops::submitters::share_submitter;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use crate::store::sets::{Bulk, Ids, Shared};

/// Fewer tasks than this each store their submitter.
const MIN_SHARING: usize = 100;

/// Inserts tasks that wait for nothing: on PostgreSQL by one statement, on SQLite by two.
pub(crate) fn insert_together(conn: &mut AnyConn, submits: &[&Submit]) -> QueryResult<()> {
    let has_input = |submit: &&Submit| submit.stdin.is_some();
    if insert_alike(conn, submits)? {
        return Ok(());
    }
    match (conn, submits) {
        (_, []) => Ok(()),
        (conn @ AnyConn::Sqlite(_), [_, _, ..]) if !submits.iter().any(has_input) => {
            let tasks = submits.iter().map(|submit| (*submit, None, submit.has_settings()));
            insert_rows(conn, &tasks.collect::<Vec<_>>())
        }
        // SQLite keeps the statements for a single task prepared.
        (conn @ AnyConn::Sqlite(_), submits) => {
            submits.iter().try_for_each(|submit| submit.insert(conn, None, &[]))
        }
        #[cfg(feature = "postgres")]
        (AnyConn::Postgres(conn), submits) => insert_on_postgres(conn, submits),
    }
}

/// Inserts tasks that differ only in their arguments, with one row for their submitter. Returns false for other tasks.
fn insert_alike(conn: &mut AnyConn, submits: &[&Submit]) -> QueryResult<bool> {
    const SQL: &str = "INSERT INTO schedule_runs (trigger_context, status, chain_depth, action_kind, execution_target,
  required_capabilities, fired_at, created_at, queued_at, id, action_args)
SELECT '{}', 'queued', 0, $1, $2, needs, $3, $3, $4, id, args FROM {rows}";
    let Some(first) = submits.first().filter(|_| submits.len() >= MIN_SHARING) else {
        return Ok(false);
    };
    let Submit { spec, settings, at, .. } = first;
    let is_alike = |it: &&Submit| {
        let TaskSpec { action_kind, execution_target, required_capabilities, .. } = &it.spec;
        (it.at, &it.settings.submitter) == (*at, &settings.submitter)
            && (action_kind, execution_target, required_capabilities)
                == (&spec.action_kind, &spec.execution_target, &spec.required_capabilities)
            && [&it.spec.concurrency_key, &it.spec.library_ref, &it.spec.library_content_hash]
                == [&None; 3]
            && it.is_bare()
    };
    let Some(by) = settings.submitter.as_ref().filter(|_| submits.iter().all(is_alike)) else {
        return Ok(false);
    };
    if !share_submitter(conn, *at, by)? {
        return Ok(false);
    }
    let [kind, target] = [&spec.action_kind, &spec.execution_target].map(|it| Shared::Text(it));
    let shared = &[kind, target, Shared::Time(Some(*at)), Shared::Time(Some(first.queued_at()))];
    let needs = json::dumps(&spec.required_capabilities);
    let args: Vec<String> = submits.iter().map(|it| json::dumps(&it.spec.args)).collect();
    let rows = submits
        .iter()
        .zip(&args)
        .map(|(it, args)| [&it.id, args, &needs].map(|it| Some(it.as_str())));
    let columns = [("id", "TEXT"), ("args", "JSON"), ("needs", "JSON")];
    Bulk { sql: SQL, columns, shared }.run(conn, rows).map(|_| true)
}

/// Stores [ordinary](Submit::is_ordinary) retries. Each comes with the id of its ended task, whose row the caller has locked, and
/// with its dependencies.
pub(in crate::store::ops) fn insert_retries(
    conn: &mut AnyConn,
    retries: &[(&str, &Submit, Vec<After>)],
) -> QueryResult<()> {
    let Some(at) = retries.iter().map(|(_, retry, _)| retry.at).reduce(f64::max) else {
        return Ok(());
    };
    let ids = Ids::new(conn, retries.iter().map(|(ended_id, ..)| ended_id));
    let depths = schedule_runs::table.select((schedule_runs::id, schedule_runs::chain_depth));
    let depths: HashMap<String, i32> =
        Kept(depths.filter(ids.have("id"))).load(conn)?.into_iter().collect();
    let tasks = retries.iter().map(|&(id, retry, ref after)| {
        let parent = Parent { id, depth: depths.get(id).copied().unwrap_or(0) };
        (retry, Some(parent), retry.has_settings() || !after.is_empty())
    });
    insert_rows(conn, &tasks.collect::<Vec<_>>())?;
    let members = retries.iter().filter(|(_, retry, _)| retry.settings.batch.is_some());
    replace_tasks(conn, &members.map(|(id, retry, _)| (*id, &*retry.id)).collect::<Vec<_>>())?;
    let held: Vec<_> = retries.iter().map(|(_, retry, after)| retry.held(after)).collect();
    hold_back(conn, &held, at)
}

/// Inserts tasks without an input. Each comes with its parent, and with whether it needs a row in `leasehold_tasks`.
fn insert_rows(
    conn: &mut AnyConn,
    tasks: &[(&Submit, Option<Parent<'_>>, bool)],
) -> QueryResult<()> {
    const RUNS: Bulk<'_, 13> = Bulk {
        sql: "INSERT INTO schedule_runs (trigger_context, status, id, action_kind, execution_target, concurrency_key, library_ref,
  library_content_hash, chain_parent_id, action_args, required_capabilities, fired_at, created_at, queued_at, chain_depth)
SELECT '{}', 'queued', * FROM {rows}",
        columns: [
            ("id", "TEXT"),
            ("kind", "TEXT"),
            ("target", "TEXT"),
            ("concurrency_key", "TEXT"),
            ("library_ref", "TEXT"),
            ("library_hash", "TEXT"),
            ("parent", "TEXT"),
            ("args", "JSON"),
            ("needs", "JSON"),
            ("fired_at", "FLOAT"),
            ("created_at", "FLOAT"),
            ("queued_at", "FLOAT"),
            ("depth", "INTEGER"),
        ],
        shared: &[],
    };
    const SETTINGS: Bulk<'_, 8> = Bulk {
        sql: "INSERT INTO leasehold_tasks (not_after, task_id, name, submitter, settings, variables, named_at, not_before, expires_at)
SELECT expires_at, * FROM {rows}",
        columns: [
            ("id", "TEXT"),
            ("name", "TEXT"),
            ("submitter", "TEXT"),
            ("settings", "JSON"),
            ("variables", "JSON"),
            ("named_at", "FLOAT"),
            ("not_before", "FLOAT"),
            ("expires_at", "FLOAT"),
        ],
        shared: &[],
    };
    let texts = tasks.iter().map(|(submit, parent, _)| {
        let (spec, depth) = (&submit.spec, parent.map_or(0, |it| it.depth.saturating_add(1)));
        let documents = [json::dumps(&spec.args), json::dumps(&spec.required_capabilities)];
        (documents, [submit.at, submit.queued_at()].map(|at| at.to_string()), depth.to_string())
    });
    let texts: Vec<_> = texts.collect();
    let runs = tasks.iter().zip(&texts).map(
        |((submit, parent, _), ([args, needs], [at, place], depth))| {
            let spec = &submit.spec;
            [
                Some(submit.id.as_str()),
                Some(&spec.action_kind),
                Some(&spec.execution_target),
                spec.concurrency_key.as_deref(),
                spec.library_ref.as_deref(),
                spec.library_content_hash.as_deref(),
                parent.map(|parent| parent.id),
                Some(args),
                Some(needs),
                Some(at),
                Some(at),
                Some(place),
                Some(depth),
            ]
        },
    );
    RUNS.run(conn, runs)?;

    let texts = tasks.iter().filter(|(.., has_row)| *has_row).map(|(submit, ..)| {
        let named_at = submit.settings.name.as_ref().map(|_| submit.at);
        let times = [named_at, submit.start_time(), submit.settings.when.expires];
        (
            submit,
            submit.stored_settings(),
            submit.variables(),
            times.map(|at| Some(at?.to_string())),
        )
    });
    let texts: Vec<_> = texts.collect();
    let rows = texts.iter().map(|(submit, settings, variables, times)| {
        let (name, submitter) =
            (submit.settings.name.as_deref(), submit.settings.submitter.as_deref());
        let [named_at, start, expiry] = times.each_ref().map(Option::as_deref);
        [
            Some(submit.id.as_str()),
            name,
            submitter,
            Some(settings),
            variables.as_deref(),
            named_at,
            start,
            expiry,
        ]
    });
    SETTINGS.run(conn, rows).map(drop)
}

/// PostgreSQL gets an array for each column.
#[cfg(feature = "postgres")]
fn insert_on_postgres(conn: &mut diesel::PgConnection, submits: &[&Submit]) -> QueryResult<()> {
    use crate::store::engine::Upload;
    use diesel::sql_query;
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
