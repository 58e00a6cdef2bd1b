//! Known faults of lionagi's own worker, which this worker must not have.

use testkit::bench::{command, needing, on_engines};
use testkit::places::Engine;

/// lionagi reads at most five thousand rows. #19 is the same bug in a comparable system with a longer queue.
#[test]
fn many_ineligible_tasks_do_not_hide_or_delay_the_task_behind_them() {
    const HEAD: usize = 20_000;
    on_engines(|bench| {
        let id = bench.submit(&needing("no-such-token", command("true", &[])));
        let (numbers, text) = match bench.place.engine {
            Engine::Sqlite => (
                format!(
                    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {HEAD})"
                ),
                "FROM n",
            ),
            Engine::Postgres => (String::new(), "FROM generate_series(1, 20000) AS n(i)"),
        };
        bench.place.raw().run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at,
                 queued_at, required_capabilities, execution_target)
             {numbers} SELECT 'copy-' || i, trigger_context, action_kind, action_args, status, fired_at, created_at,
                 queued_at, required_capabilities, execution_target
             {text}, schedule_runs WHERE id = '{id}'"
        ));
        // With a tick of an hour, only the submit can wake the worker.
        let _worker = bench.worker(&["--concurrency", "2", "--tick", "1h"]).ready();
        let mut starts = Vec::new();
        for _ in 0..3 {
            let eligible = bench.submit(&command("true", &[]));
            let run = bench.until_status(&eligible, "completed");
            starts.push(bench.history(&eligible)[0].created_at - run.queued_at.unwrap());
        }
        println!(
            "{}: behind {HEAD} rows, started after {:.0}, {:.0} and {:.0} ms",
            bench.engine(),
            starts[0] * 1e3,
            starts[1] * 1e3,
            starts[2] * 1e3
        );
    });
}
