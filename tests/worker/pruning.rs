//! Tasks that are pruned while workers run.

use std::process::Stdio;
use std::time::{Duration, Instant};

use testkit::bench::{Bench, on_engines, sh};
use testkit::machine::is_alive;
use testkit::places::Engine;
use testkit::polling::until;

use crate::worker::support::paths_below;

/// Adds `count` tasks that ended long ago, with their history, settings and attempts. Their numbers begin at `first`.
fn add_old_tasks(bench: &Bench, first: usize, count: usize) {
    let mut raw = bench.place.raw();
    let last = first + count - 1;
    let numbers = match bench.place.engine {
        Engine::Sqlite => {
            format!(
                "WITH RECURSIVE numbers (n) AS (SELECT {first} UNION ALL SELECT n + 1 FROM numbers WHERE n < {last})"
            )
        }
        Engine::Postgres => {
            format!("WITH numbers (n) AS (SELECT generate_series({first}, {last}))")
        }
    };
    raw.run(&format!(
        "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_parent_id, chain_depth, fired_at,
            created_at, updated_at, ended_at, queued_at, lease_attempts, required_capabilities, execution_target)
         {numbers} SELECT 'old-' || n, '{{}}', 'agent', '{{}}', 'queued', CASE WHEN n > {first} THEN 'old-' || (n - 1) END, 0,
            1000 + n, 1000 + n, 1001 + n, 1001 + n, 1000 + n, 1, '[]', 'host' FROM numbers"
    ));
    for (from, to) in [("queued", "running"), ("running", "completed")] {
        raw.run(&format!(
            "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
             {numbers} SELECT '{to}-' || n, 'schedule_run', 'old-' || n, '{from}', '{to}', 'r', 'system', 1000 + n FROM numbers"
        ));
    }
    // The event feed needs each task to begin as `queued`.
    raw.run("UPDATE schedule_runs SET status = 'completed' WHERE id LIKE 'old-%'");
    raw.run("INSERT INTO leasehold_tasks (task_id, settings) SELECT id, '{}' FROM schedule_runs WHERE id LIKE 'old-%'");
    raw.run(
        "INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by)
         SELECT id, 1, 'w', 1, 'task' FROM schedule_runs WHERE id LIKE 'old-%'",
    );
}

fn count(bench: &Bench, what: &str) -> usize {
    let sql = format!("SELECT CAST(count(*) AS TEXT) AS value FROM {what}");
    bench.texts(&sql)[0].parse().unwrap()
}

const PRUNE: [&str; 5] = ["prune", "--older-than", "24h", "--history", "drop"];

#[test]
fn thousands_of_tasks_are_pruned_beside_a_busy_worker() {
    on_engines(|bench| {
        let old = testkit::repeats(20_000);
        add_old_tasks(bench, 1, old);
        let tasks: Vec<_> = (0..150).map(|_| sh("sleep 0.02")).collect();
        let long = bench.submit(&sh("while ! [ -e go ]; do sleep 0.1; done"));
        // The lease must outlast one transaction of the prune, also on a busy machine.
        let worker = bench.worker(&["--concurrency", "4", "--lease-ttl", "90s"]).ready();
        bench.until_status(&long, "running");
        bench.submit_all(&tasks);
        let output = bench.program(PRUNE).output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout);
        assert_eq!(
            said,
            format!("{old} tasks removed, and {} transitions\n", 2 * old),
            "{output:?}"
        );
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_all("completed");
        assert_eq!(bench.statuses()["completed"], 151);
        assert_eq!(count(bench, "leasehold_attempts WHERE task_id LIKE 'old-%'"), 0);
        assert_eq!(count(bench, "status_transitions"), 2 * 151);
        // No worker lost a lease during the prune.
        let claims = "schedule_runs WHERE lease_attempts <> 1";
        assert_eq!(count(bench, claims), 0, "{}", worker.log());
        bench.assert_consistent();
    });
}

/// Neighbouring ids share the pages of most indexes, so a transaction writes few of them.
#[test]
fn each_transaction_of_a_prune_removes_one_range_of_ids() {
    on_engines(|bench| {
        add_old_tasks(bench, 1, 2_500);
        let archive = bench.file("history.jsonl");
        let words = ["prune", "--history", "archive", "--archive", archive.to_str().unwrap()];
        let output = bench.program(words).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let text = std::fs::read_to_string(&archive).unwrap();
        // A transition's id ends in the number of its task.
        let number = |line| str::split(line, '"').nth(3).unwrap().split_once('-').unwrap().1;
        let numbers: Vec<&str> = text.lines().map(number).collect();
        let (first, second) = numbers.split_at(2 * 2_000);
        assert_eq!(second.len(), 2 * 500);
        assert!(first.iter().max() < second.iter().min());
    });
}

#[test]
fn a_prune_killed_at_any_moment_leaves_a_consistent_store_and_can_be_repeated() {
    on_engines(|bench| {
        const OLD: usize = 6_000;
        add_old_tasks(bench, 1, OLD);
        let archive = bench.file("history.jsonl");
        let words = ["prune", "--older-than", "24h", "--history", "archive", "--archive"];
        let words = [&words[..], &[archive.to_str().unwrap()]].concat();
        let (mut kills, mut all) = (0, OLD);
        let mut before = OLD;
        for round in 0.. {
            let mut child =
                bench.program(&words).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
            let began = Instant::now();
            // Wait for the first deletion, and kill the prune a little later each time.
            let ended = until(|| {
                let left = count(bench, "schedule_runs");
                let ended = child.try_wait().unwrap();
                match left < before || ended.is_some() {
                    true => Ok(ended),
                    false => Err(left.to_string()),
                }
            });
            if ended.is_some_and(|status| status.success()) {
                if kills >= 3 {
                    break;
                }
                // This prune ended before it could be killed, so add tasks and try again.
                assert!(all < 10 * OLD, "{kills} kills");
                add_old_tasks(bench, all + 1, OLD);
                (all, before) = (all + OLD, OLD);
                continue;
            }
            std::thread::sleep(Duration::from_millis(
                began.elapsed().as_millis() as u64 % 17 + round,
            ));
            child.kill().unwrap();
            kills += usize::from(!child.wait().unwrap().success());
            // One query reads both numbers, because the server may still be executing the last deletion.
            let counts = "SELECT (SELECT count(*) FROM schedule_runs) || ' ' || (SELECT count(*) FROM leasehold_attempts) AS value";
            let counts = bench.texts(counts).remove(0);
            let (runs, attempts) = counts.split_once(' ').unwrap();
            assert_eq!(runs, attempts);
            before = runs.parse().unwrap();
            if round % 5 == 0 {
                bench.assert_consistent();
            }
        }
        assert_eq!(count(bench, "schedule_runs"), 0);
        assert_eq!(count(bench, "status_transitions"), 0);
        // The archive has each transition exactly once.
        let text = std::fs::read_to_string(&archive).unwrap();
        let mut ids: Vec<&str> = text.lines().map(|line| line.split('"').nth(3).unwrap()).collect();
        assert_eq!(ids.len(), 2 * all);
        ids.sort_unstable();
        ids.dedup();
        assert_eq!(ids.len(), 2 * all);
        bench.assert_consistent();
    });
}

/// A worker that dies right after it has stored an outcome leaves the attempt directory behind.
#[test]
fn the_directory_of_a_deleted_task_is_removed_after_its_retention() {
    on_engines(|bench| {
        let id = bench.submit(&sh("echo $PPID >guardian; until [ -e go ]; do sleep 0.1; done"));
        let worker = bench.worker(&[]).ready();
        let guardian = until(|| match bench.lines("guardian").first() {
            Some(pid) => Ok(pid.parse().unwrap()),
            None => Err("not started".into()),
        });
        worker.kill();
        std::fs::write(bench.file("go"), "").unwrap();
        until(|| if is_alive(guardian) { Err("it lives".into()) } else { Ok(()) });
        bench.place.raw().run(&format!("DELETE FROM schedule_runs WHERE id = '{id}'"));
        let directories = || -> Vec<String> {
            let paths = paths_below(&bench.file(".local/state/leasehold")).into_iter();
            paths
                .filter(|path| path.file_name().unwrap().to_string_lossy().starts_with(&id))
                .map(|path| path.display().to_string())
                .collect()
        };
        bench.work(&["--once"]);
        assert!(directories().iter().any(|path| path.contains("/runs/")), "{:?}", directories());
        // A worker removes directories in the background. `--once` may exit before that, so this worker stays.
        let _next = bench.worker(&["--keep-for", "0s"]).ready();
        until(|| match directories() {
            none if none.is_empty() => Ok(()),
            some => Err(format!("{some:?}")),
        });
    });
}
