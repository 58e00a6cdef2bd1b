//! What ten times the work costs, on SQLite. The goal is at most twelve times as much.

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::{Connection, SqliteConnection};

use crate::home::{Home, silent_task};
use crate::{Contestant, Measured, Setup};

const WORKER: &str = "worker --until-empty -j 8 --log error";

/// Fills a store with a workload of the given size.
type Prepare = fn(&Home, usize) -> Measured<()>;

pub(crate) fn all(setup: &Setup) -> Measured<()> {
    let cases: [(&str, usize, Prepare, &str); 4] = [
        ("retry a chain", 1000, chain, "retry t0"),
        ("prune", 10_000, ended, "prune --older-than 0s"),
        ("run tasks with a limit each", 500, |home, count| limited(home, count, count), WORKER),
        (
            "run 1000 tasks beside unused limits",
            1000,
            |home, count| limited(home, count, 1000),
            WORKER,
        ),
    ];
    let program = &setup.programs[0].1;
    for (title, size, prepare, words) in cases {
        let mut sizes: Vec<Contestant<'_>> = Vec::new();
        for size in [setup.size(size), 10 * setup.size(size)] {
            let prepared = Home::new(setup, program, None)?;
            prepare(&prepared, size)?;
            let measure = move || {
                let home = Home::new(setup, program, None)?;
                let copy = home.path.join("queue.db");
                std::fs::copy(prepared.path.join("queue.db"), &copy)?;
                std::fs::File::open(copy)?.sync_all()?;
                Ok(1e3 * home.time(words)?)
            };
            sizes.push((size.to_string(), Box::new(measure)));
        }
        setup.compare(&format!("{title}, ms"), 3, &sizes)?;
    }
    Ok(())
}

/// Tasks that each wait for the one before, and were cancelled with the first.
fn chain(home: &Home, count: usize) -> Measured<()> {
    home.write_tasks(count, |number| {
        let after = number.checked_sub(1).map(|before| format!(r#", "after_task": "t{before}""#));
        format!(r#"{{"command": ["true"], "name": "t{number}"{}}}"#, after.unwrap_or_default())
    })?;
    home.time("submit --from tasks")?;
    home.time("cancel t0")?;
    home.time(WORKER)?;
    home.check("cancelled", count)
}

/// Ended tasks, each with its history and its attempt. Running them would take minutes.
fn ended(home: &Home, count: usize) -> Measured<()> {
    home.write_tasks(count, silent_task)?;
    home.time("submit --from tasks")?;
    execute(
        home,
        "PRAGMA cache_size = -200000; BEGIN;
         UPDATE schedule_runs SET status = 'completed', ended_at = created_at, updated_at = created_at;
         INSERT INTO status_transitions (id, entity_type, entity_id, status, reason_code, source, created_at)
         SELECT printf('%020d%s', r.rowid, s.key), 'schedule_run', r.id, s.value, 'r', 'system', r.created_at
         FROM schedule_runs AS r, json_each('[\"running\", \"completed\"]') AS s ORDER BY 1;
         INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by)
         SELECT id, 1, 'w', ended_at, 'task' FROM schedule_runs ORDER BY rowid; COMMIT",
    )
}

fn execute(home: &Home, sql: &str) -> Measured<()> {
    let mut conn = SqliteConnection::establish(&home.path.join("queue.db").to_string_lossy())?;
    Ok(conn.batch_execute(sql)?)
}

/// Creates `limits` limits and up to `tasks` tasks. Each task uses a different limit.
fn limited(home: &Home, limits: usize, tasks: usize) -> Measured<()> {
    home.time("limit set creates-the-store 1")?;
    execute(home, &format!(
        "WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {limits})
         INSERT INTO leasehold_limits (name, slots) SELECT 'l' || n, 1 FROM numbers"
    ))?;
    home.write_tasks(tasks.min(limits), |number| {
        format!(r#"{{"command": ["true"], "uses": ["l{number}"]}}"#)
    })?;
    home.time("submit --from tasks").map(drop)
}
