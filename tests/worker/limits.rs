//! Limits that several workers share.

use leasehold::NewTask;
use testkit::bench::{Bench, on_engines};
use testkit::limits_used::most_at_once;
use testkit::places::Engine;
use testkit::polling::{check, until};

use crate::worker::support::printed;

fn submit(bench: &Bench, limits: &[&str], script: &str) -> String {
    let limits = limits.iter().flat_map(|limit| ["--uses", limit]).collect::<Vec<_>>();
    bench.submit_script(&limits, script)
}

#[test]
fn a_limit_holds_for_all_workers_and_keeps_no_other_task_waiting() {
    on_engines(|bench| {
        printed(bench, &["limit", "set", "model", "2"]);
        printed(bench, &["limit", "set", "repo:shop", "1"]);
        for _ in 0..8 {
            submit(bench, &["model"], "sleep 0.1");
        }
        for _ in 0..3 {
            submit(bench, &["repo:shop", "model"], "sleep 0.1");
        }
        let held = submit(bench, &["repo:shop"], "until [ -e go ]; do sleep 0.1; done");
        let _workers: Vec<_> = (0..3).map(|_| bench.worker(&["--concurrency", "6"])).collect();
        // All others end although this one keeps its limit, once it has started.
        let other = bench.submit_script(&[], "true");
        bench.until_status(&other, "completed");
        bench.until_status(&held, "running");
        let waiting = submit(bench, &["repo:shop"], "true");
        let why = printed(bench, &["why", &waiting]);
        let by = &held[..8];
        assert!(
            why.contains(&format!("is waiting: the limit repo:shop is full, 1 of 1 in use: {by}")),
            "{why}"
        );
        assert!(
            printed(bench, &["list"]).contains(&format!("limit repo:shop, 1 of 1 in use: {by}"))
        );
        assert!(printed(bench, &["limit", "list"]).contains("repo:shop  1 of 1"));
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_all("completed");
        let most = most_at_once(bench);
        assert_eq!((most["model"], most["repo:shop"]), (2, 1));
        bench.assert_consistent();
    });
}

#[test]
fn a_closed_limit_opens_by_itself_or_by_hand() {
    on_engines(|bench| {
        for name in ["by-hand", "by-itself"] {
            printed(bench, &["limit", "set", name, "any"]);
            printed(bench, &["limit", "close", name, "--until", "90m", "--reason", "a bill"]);
        }
        let ids = ["by-hand", "by-itself"].map(|name| submit(bench, &[name], "true"));
        // Without the timer nobody would look for an hour.
        let _worker = bench.worker(&["--tick", "1h"]).ready();
        let free = bench.submit_script(&[], "true");
        bench.until_status(&free, "completed");
        let why = printed(bench, &["why", &ids[0]]);
        let closed = "is waiting: the limit by-hand is closed (a bill): it opens in 1 h";
        assert!(why.contains(closed) && why.contains("leasehold limit open by-hand"), "{why}");
        printed(bench, &["limit", "open", "by-hand"]);
        bench.until_status(&ids[0], "completed");
        assert_eq!(bench.run(&ids[1]).status, "queued");
        printed(bench, &["limit", "close", "by-itself", "--until", "300ms"]);
        bench.until_status(&ids[1], "completed");
    });
}

#[test]
fn a_duration_that_elapses_while_the_store_opens_is_accepted_and_a_past_time_is_not() {
    on_engines(|bench| {
        printed(bench, &["limit", "set", "model", "1"]);
        printed(bench, &["limit", "close", "model", "--until", "1ms"]);
        for past in ["0s", "2020-01-01T00:00:00Z"] {
            let output = bench.program(["limit", "close", "model", "--until", past]).output();
            let output = output.unwrap();
            assert_eq!(output.status.code(), Some(1), "{output:?}");
            assert!(String::from_utf8_lossy(&output.stderr).contains("give a later time"));
        }
    });
}

#[test]
fn a_claim_passes_a_long_queue_behind_a_closed_limit() {
    const WAITING: u32 = 100_000;
    on_engines(|bench| {
        printed(bench, &["limit", "set", "closed", "1"]);
        printed(bench, &["limit", "set", "open", "1"]);
        printed(bench, &["limit", "close", "closed"]);
        let first = submit(bench, &["closed"], "true");
        let mut raw = bench.place.raw();
        let numbers = match bench.place.engine {
            Engine::Sqlite => {
                "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 100000)"
            }
            Engine::Postgres => "WITH numbers (n) AS (SELECT generate_series(1, 100000))",
        };
        raw.run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, queued_at,
                execution_target, required_capabilities, lease_attempts)
             {numbers} SELECT 'waits-' || n, trigger_context, action_kind, action_args, status, fired_at, created_at, queued_at,
                execution_target, required_capabilities, 0 FROM schedule_runs, numbers WHERE id = '{first}'"
        ));
        raw.run("ANALYZE");
        let read = |bench: &Bench| {
            match bench.place.engine {
            Engine::Sqlite => 0,
            Engine::Postgres => bench.texts(
                "SELECT ((SELECT coalesce(sum(seq_tup_read), 0) FROM pg_stat_user_tables WHERE schemaname = current_schema())
                  + (SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_user_indexes WHERE schemaname = current_schema()))::text AS value",
            )[0]
            .parse::<u32>()
            .unwrap(),
        }
        };
        let before = read(bench);
        let id = submit(bench, &["open"], "true");
        let mut worker = bench.worker(&["--once"]);
        worker.leaves_with(0);
        assert_eq!(bench.run(&id).status, "completed");
        assert_eq!(bench.run(&first).status, "queued");
        // The server adds up what a connection has read when the connection ends.
        let after = until(|| {
            let after = read(bench);
            check(after > before || bench.place.engine == Engine::Sqlite, "nothing is counted yet")
                .map(|()| after)
        });
        assert!(after - before < WAITING / 10, "{} rows were read", after - before);
    });
}

#[test]
fn a_misspelt_limit_is_refused() {
    on_engines(|bench| {
        printed(bench, &["limit", "set", "claude", "3"]);
        let refused = |limit: &str| {
            let words = ["submit", "command", "--uses", limit, "--", "true"];
            let output = bench.program(words).output().unwrap();
            assert_eq!(output.status.code(), Some(1));
            String::from_utf8(output.stderr).unwrap()
        };
        assert!(refused("cluade").contains("there is no limit \"cluade\": did you mean claude?"));
        assert!(refused("gpu").contains("create it with `leasehold limit set gpu 1`"));
        let task = NewTask::command("true").uses("nothing");
        assert_eq!(bench.queue().submit(task).unwrap_err().code(), "no_limit");
        assert!(bench.runs().is_empty());
    });
}

#[test]
fn nobody_waits_for_a_limit_that_stays_closed() {
    on_engines(|bench| {
        printed(bench, &["limit", "set", "model", "1"]);
        let id = submit(bench, &["model", "model"], "true");
        printed(bench, &["limit", "close", "model"]);
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "queued");
        // The task names the limit twice, and takes only one slot.
        printed(bench, &["limit", "open", "model"]);
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "completed");
    });
}

/// With more classes than fit on a page, the worker plans from the head of the queue.
#[test]
fn tasks_with_a_limit_each_keep_their_order_and_pass_those_that_are_blocked() {
    on_engines(|bench| {
        let names: Vec<String> = (0..180).map(|number| format!("l{}", 999 - number)).collect();
        // More than a page of the oldest tasks cannot start.
        let rows = names.iter().enumerate().map(|(place, name)| match place {
            0..20 | 80.. => format!("('{name}', 1, NULL)"),
            _ => format!("('{name}', 1, 253402300799)"),
        });
        let rows = rows.collect::<Vec<_>>().join(", ");
        printed(bench, &["limit", "set", "unused", "1"]);
        let insert =
            format!("INSERT INTO leasehold_limits (name, slots, closed_until) VALUES {rows}");
        bench.place.raw().run(&insert);
        let task = |name: &String| {
            format!(r#"{{"command": ["sh", "-c", "echo {name} >> order"], "uses": ["{name}"]}}"#)
        };
        let lines: Vec<String> = names.iter().map(task).collect();
        std::fs::write(bench.file("tasks"), lines.join("\n")).unwrap();
        printed(bench, &["submit", "--from", "tasks"]);
        bench.work(&["--until-empty", "-j", "1"]);
        assert_eq!(bench.lines("order"), [&names[..20], &names[80..]].concat());
        assert_eq!(bench.statuses()["queued"], 60);
    });
}
