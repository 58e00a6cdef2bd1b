//! Every hot statement uses an index: on empty and large stores, before and after ANALYZE, on our own stores and on
//! migrated ones.

use testkit::places::{Engine, Place, Raw};

use crate::store::hot::{
    self, BATCH_KEY, BESIDE_KEY, EVENTS_KEY, FACTS_KEY, OUTBOX_KEY, REQUESTS_KEY, RUNS_KEY, STEPS,
    WORKERS_KEY,
};
use crate::store::kit::{Event, Watched, tables};
use crate::store::original;

const ROWS: u32 = 100_000;

#[test]
fn sqlite_serves_every_hot_statement_by_an_index() {
    let place = Place::new(Engine::Sqlite);
    drop(place.queue());
    check_empty_and_large(&place);
}

#[test]
fn a_migrated_store_serves_every_hot_statement_by_an_index() {
    let place = Place::new(Engine::Sqlite);
    original::copy_to(&place);
    drop(place.queue());
    check_empty_and_large(&place);
}

#[test]
fn postgres_serves_every_hot_statement_by_an_index() {
    for engine in testkit::places::engines().into_iter().filter(|e| *e == Engine::Postgres) {
        let place = Place::with_store(engine);
        check_empty_and_large(&place);
    }
}

fn check_empty_and_large(place: &Place) {
    let mut raw = place.raw();
    if place.engine == Engine::Postgres {
        // Autovacuum would run ANALYZE at an unknown moment.
        for table in tables(&mut raw) {
            raw.run(&format!("ALTER TABLE {table} SET (autovacuum_enabled = off)"));
        }
    }
    let order_of_leases = |raw: &mut Raw, statistics: i32| {
        if place.engine == Engine::Postgres {
            raw.run(&format!(
                "ALTER TABLE schedule_runs ALTER lease_expires_at SET STATISTICS {statistics}"
            ));
        }
    };
    check(place, "a1", "empty", false);
    // In a small table the leases are in order by chance. The planner would prefer the index on leases for that reason.
    order_of_leases(&mut raw, 0);
    // ANALYZE of one row without times would tell the planner that no row has any.
    raw.run("DELETE FROM leasehold_tasks");
    raw.run("ANALYZE");
    check(place, "a2", "empty, analyzed", false);
    fill(&mut raw);
    check(place, "a3", "large, analyzed while it was empty", true);
    if place.engine == Engine::Sqlite {
        raw.run("DROP TABLE sqlite_stat1");
        check(place, "a4", "large", true);
    }
    order_of_leases(&mut raw, -1);
    raw.run("ANALYZE");
    check(place, "a5", "large, analyzed", true);
}

/// Adds 100,000 queued, 10,000 completed and 1,000 running tasks, and 10,000 workers.
fn fill(raw: &mut Raw) {
    let numbers = match raw {
        Raw::Sqlite(_) => {
            "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {count})"
        }
        Raw::Postgres(_) => "WITH numbers (n) AS (SELECT generate_series(1, {count}))",
    };
    raw.run(&format!(
        "INSERT INTO workers (worker_id, last_heartbeat_at) {} SELECT 'worker-' || n, n FROM numbers",
        numbers.replace("{count}", "10000")
    ));
    // With a single kind, a generic plan would expect that a pause leaves no task.
    let kind =
        "CASE n % 4 WHEN 0 THEN 'flow' WHEN 1 THEN 'play' WHEN 2 THEN 'command' ELSE 'agent' END";
    let target = "CASE n % 2 WHEN 0 THEN 'process' ELSE 'host' END";
    for (count, status, key) in [
        (ROWS, "queued", "CASE WHEN n % 10 = 0 THEN 'k' || n END"),
        (ROWS / 10, "completed", "NULL"),
        (ROWS / 100, "running", "'r' || n"),
    ] {
        let numbers = numbers.replace("{count}", &count.to_string());
        raw.run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth, fired_at,
                created_at, queued_at, concurrency_key, lease_expires_at, lease_attempts, required_capabilities, execution_target)
             {numbers} SELECT '{status}-' || n, '{{}}', {kind}, '{{}}', '{status}', 0, 1000 + n, 1000 + n, 1000 + n, {key},
                CASE WHEN '{status}' = 'running' THEN 9000 + n END, 0, '[]', {target} FROM numbers"
        ));
        if status != "queued" {
            raw.run(&format!(
                "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
                 {numbers} SELECT 'transition-{status}-' || n, 'schedule_run', '{status}-' || n, 'queued', '{status}', 'r', 'system', 1000 + n FROM numbers"
            ));
        }
    }
    raw.run(
        "INSERT INTO leasehold_tasks (task_id, settings, wake_at, expires_at)
         SELECT id, '{}', CASE WHEN id LIKE '%7' THEN fired_at END, CASE WHEN id LIKE '%9' THEN fired_at END
         FROM schedule_runs WHERE id NOT IN (SELECT task_id FROM leasehold_tasks)",
    );
    // 1000 batches, 10 of them open.
    raw.run(&format!(
        "INSERT INTO leasehold_batches (id, name, description, column_names, created_at, old_failures, is_halted, reopened, ended_at)
         {} SELECT 'batch-' || n, 'b', '', '[]', n, 0, 0, 0, CASE WHEN n > 10 THEN n END FROM numbers",
        numbers.replace("{count}", "1000")
    ));
    raw.run(&format!(
        "INSERT INTO leasehold_batch_tasks (batch_id, number, task_id, status, parameters)
         {} SELECT 'batch-' || (n % 1000 + 1), n, 'member-' || n, CASE WHEN n % 1000 < 10 THEN 'queued' ELSE 'completed' END, '[]'
         FROM numbers",
        numbers.replace("{count}", "20000")
    ));
    // Pending and delivered notifications, and some of lionagi's.
    raw.run(
        "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts,
            next_attempt_at, ack_required, created_at)
         SELECT 'notification-' || id, CASE WHEN id LIKE '%3' THEN 'terminal_notify' ELSE 'leasehold.task_ended' END,
            'command:x', '{}', 'key-' || id, CASE WHEN id LIKE '%1' THEN 'pending' ELSE 'delivered' END, 0, 8,
            fired_at, 0, created_at
         FROM schedule_runs",
    );
    raw.run(
        "INSERT INTO leasehold_steps (task_id, step, kind, attempt, begun_at)
         SELECT id, 1, 'command', 1, fired_at FROM schedule_runs",
    );
    raw.run("INSERT INTO leasehold_results (task_id) SELECT id FROM schedule_runs");
    raw.run(
        "INSERT INTO leasehold_transition_keys
         SELECT id, 'other', 'h', 'f', 'a0-a0', 'queued', 'running', 1 FROM schedule_runs WHERE id LIKE '%7'",
    );
}

/// Runs every hot statement, and asserts that its plan uses the expected indexes without a scan or a sort.
pub fn check(place: &Place, tag: &str, state: &str, large: bool) {
    let mut on = Watched::new(place);
    let mut problems = Vec::new();
    for hot in hot::ALL {
        on.take();
        (hot.run)(&mut on, tag);
        let (mut used, mut plans) = (Vec::new(), Vec::new());
        // Limits, their quotas and schedules are few, too.
        let is_small = |sql: &String| {
            ["limits", "quotas", "schedules"]
                .iter()
                .any(|t| sql.contains(&format!("leasehold_{t}")))
                && !sql.contains("schedule_runs")
        };
        for statement in statements(on.take()).filter(|sql| !is_small(sql)) {
            let plan = match place.engine {
                // The plan of an INSERT lists tables with foreign keys, which SQLite reads only if a constraint is broken.
                Engine::Sqlite if statement.starts_with("INSERT") => continue,
                Engine::Sqlite => explain_sqlite(place, &statement),
                Engine::Postgres => explain_postgres(&mut on, &statement, large),
            };
            plans.extend(plan.iter().cloned());
            // Pauses, unfinished cancels, limits, quotas, schedules and workers are few, so these tables may be scanned.
            let is_small = |line: &&String| {
                let tables =
                    ["pauses", "batch_cancels", "limits", "quotas", "schedules", "workers"];
                // A bitmap scan names only its index.
                tables.iter().any(|table| line.contains(&format!("leasehold_{table}")))
                    || line.contains("leasehold_closed_limits")
            };
            for line in plan.iter().filter(|line| !is_small(line)) {
                if let Some(why) = scans_or_sorts(line) {
                    problems.push(format!(
                        "{}, {state}: {why}: {statement}\n{}",
                        hot.name,
                        plan.join("\n")
                    ));
                }
                // Each check for a pause also looks up the task's batch, and the worker if a host is paused.
                let is_of_pause = |index: &&str| {
                    *index == "leasehold_batch_members" && statement.contains("leasehold_pauses")
                        || *index == WORKERS_KEY && statement.contains("leasehold:on:")
                };
                used.extend(index_in(line).filter(|index| !is_of_pause(index)).map(str::to_owned));
            }
        }
        if place.engine == Engine::Postgres {
            // It also looks up the newest stamp and the cursor, to notice a restore.
            used.dedup_by(|next, last| next == EVENTS_KEY && last == EVENTS_KEY);
        }
        // In a small table PostgreSQL may choose another index with the same rows.
        let any_index_will_do =
            place.engine == Engine::Postgres && !large && used.len() == hot.indexes.len();
        if used != hot.indexes && !any_index_will_do {
            problems.push(format!(
                "{}, {state}: used {used:?}, expected {:?}\n{}",
                hot.name,
                hot.indexes,
                plans.join("\n")
            ));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

fn statements(events: Vec<Event>) -> impl Iterator<Item = String> {
    events.into_iter().filter_map(|event| match event {
        Event::Ran(sql) if !sql.contains("pg_advisory_xact_lock") => Some(sql),
        _ => None,
    })
}

fn explain_sqlite(place: &Place, statement: &str) -> Vec<String> {
    use diesel::RunQueryDsl;
    use diesel::sql_types::{Nullable, Text};
    #[derive(diesel::QueryableByName)]
    struct Line {
        #[diesel(sql_type = Text)]
        detail: String,
    }
    let Raw::Sqlite(mut conn) = place.raw() else { unreachable!() };
    // Diesel needs a value for each parameter. With a plus sign, the plan does not depend on it.
    let generic = statement.replace('?', "+?");
    let mut query = diesel::sql_query(format!("EXPLAIN QUERY PLAN {generic}")).into_boxed();
    for _ in statement.matches('?') {
        query = query.bind::<Nullable<Text>, _>(None::<String>);
    }
    let lines: Vec<Line> = query.load(&mut conn).unwrap();
    lines.into_iter().map(|line| line.detail).collect()
}

/// The generic plan of the prepared statement in this session.
fn explain_postgres(on: &mut Watched, statement: &str, large: bool) -> Vec<String> {
    use diesel::RunQueryDsl;
    use diesel::connection::SimpleConnection;
    use diesel::sql_types::{Integer, Text};
    #[derive(diesel::QueryableByName)]
    struct Prepared {
        #[diesel(sql_type = Text)]
        name: String,
        #[diesel(sql_type = Integer)]
        parameters: i32,
    }
    #[derive(diesel::QueryableByName)]
    struct Line {
        #[diesel(sql_type = Text, column_name = "QUERY PLAN")]
        line: String,
    }
    // PostgreSQL prefers to scan an empty table. Without scans the plan shows whether an index fits.
    let seqscan = if large { "on" } else { "off" };
    on.conn
        .batch_execute(&format!(
            "SET plan_cache_mode = force_generic_plan; SET enable_seqscan = {seqscan}; DISCARD PLANS"
        ))
        .unwrap();
    let prepared: Vec<Prepared> = diesel::sql_query(
        "SELECT name, coalesce(array_length(parameter_types, 1), 0) AS parameters FROM pg_prepared_statements WHERE statement = $1",
    )
    .bind::<Text, _>(statement)
    .load(&mut on.conn)
    .unwrap();
    let Some(Prepared { name, parameters }) = prepared.first() else {
        panic!("not kept prepared: {statement}");
    };
    let nulls = vec!["NULL"; *parameters as usize].join(", ");
    let nulls = if nulls.is_empty() { nulls } else { format!("({nulls})") };
    // The plan of a recursion is complete only if the statement runs. With NULL parameters it reads no rows.
    let how = if statement.starts_with("WITH RECURSIVE") { "(ANALYZE)" } else { "" };
    let lines: Vec<Line> = diesel::sql_query(format!("EXPLAIN {how} EXECUTE \"{name}\" {nulls}"))
        .load(&mut on.conn)
        .unwrap();
    on.conn.batch_execute("RESET enable_seqscan; RESET plan_cache_mode").unwrap();
    on.take();
    lines.into_iter().map(|line| line.line).collect()
}

fn scans_or_sorts(line: &str) -> Option<&'static str> {
    // `leasehold_meta` has only a few rows, so it may be scanned.
    if line.contains("leasehold_meta") {
        return None;
    }
    // These rows come from the statement itself, not from a table.
    let is_no_table = ["SCAN CONSTANT ROW", "SCAN class"].contains(&line);
    let sqlite_scan = line.starts_with("SCAN") && !line.contains(" USING ") && !is_no_table;
    if sqlite_scan || line.contains("Seq Scan") {
        Some("a scan of the table")
    } else if line.contains("TEMP B-TREE") || line.contains("Sort") {
        Some("a sort")
    } else {
        None
    }
}

/// The index that a line of a plan names. Both engines get the same names.
fn index_in(line: &str) -> Option<&str> {
    let marks =
        [" INDEX ", " USING ", " Scan Backward using ", " Scan using ", "Bitmap Index Scan on "];
    let (_, rest) = marks.iter().find_map(|mark| line.split_once(mark))?;
    match rest.split(' ').next()? {
        "sqlite_autoindex_schedule_runs_1" | "schedule_runs_pkey" => Some(RUNS_KEY),
        "sqlite_autoindex_leasehold_tasks_1" | "leasehold_tasks_pkey" => Some(BESIDE_KEY),
        "sqlite_autoindex_leasehold_steps_1" | "leasehold_steps_pkey" => Some(STEPS),
        "sqlite_autoindex_dispatch_outbox_1" | "dispatch_outbox_pkey" => Some(OUTBOX_KEY),
        "sqlite_autoindex_workers_1" | "workers_pkey" => Some(WORKERS_KEY),
        "sqlite_autoindex_status_transitions_1" | "status_transitions_pkey" => Some(FACTS_KEY),
        "sqlite_autoindex_leasehold_transition_keys_1" | "leasehold_transition_keys_pkey" => {
            Some(REQUESTS_KEY)
        }
        "PRIMARY" if line.contains("(batch_id=? AND number=?)") => Some(BATCH_KEY),
        "leasehold_batch_tasks_pkey" => Some(BATCH_KEY),
        "INTEGER" | "leasehold_events_pkey" => Some(EVENTS_KEY),
        "leasehold_meta_pkey" | "sqlite_autoindex_leasehold_meta_1" => None,
        index => Some(index),
    }
}
