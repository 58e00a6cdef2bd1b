//! However many tasks there are, each page and each list reads a bounded number of rows. PostgreSQL counts them.

use testkit::bench::on_postgres;
use testkit::polling::{check, until};

use crate::serve::client::Server;

const TASKS: i64 = 600_000;
/// Less than the tasks with one status. A count stops at 10,000, and each part of the day at 5,000 ended tasks of each status.
const MOST_READ: i64 = TASKS / 3 - 10_000;

#[test]
#[ignore = "a very large input: .ci/run stress"]
fn each_page_reads_a_bounded_number_of_rows() {
    on_postgres(|bench| {
        let sql = "SELECT ((SELECT coalesce(sum(seq_tup_read), 0) FROM pg_stat_user_tables WHERE schemaname = current_schema())
            + (SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_user_indexes WHERE schemaname = current_schema()))::text AS value";
        let rows_read = || bench.texts(sql)[0].parse::<i64>().unwrap();
        let mut raw = bench.place.raw();
        raw.run("ALTER TABLE schedule_runs DISABLE TRIGGER leasehold_dependents_wake");
        // Short transactions, since an open one delays the events of all other tests.
        for first in (1..=TASKS).step_by(10_000) {
            raw.run(&format!(
                "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, exit_code, fired_at, created_at,
                    updated_at, queued_at, execution_target, required_capabilities, lease_attempts)
                 SELECT 'task-' || n, '{{}}', 'agent', '{{}}', CASE n % 3 WHEN 0 THEN 'queued' WHEN 1 THEN 'completed' ELSE 'failed' END,
                    0, n, n, CASE WHEN n % 3 > 0 THEN extract(epoch FROM now()) - n * 0.01 END, n, 'host', '[]', 0
                 FROM generate_series({first}, {first} + 9999) AS n"
            ));
        }
        raw.run("ANALYZE schedule_runs, leasehold_events");
        let mut before = rows_read();
        for (path, shown) in [
            ("/", "10000+ wait"),
            ("/tasks", "Older"),
            ("/tasks?status=queued", "Later"),
            ("/tasks?status=failed&cursor=41d954fc40000000-x", "Tasks"),
            ("/tasks/task-7", "completed"),
            ("/events", "was submitted"),
            ("/metrics", "leasehold_waiting_tasks{status=\"queued\"} 10000\n"),
            ("/api/v1/tasks?status=queued&limit=1000", "\"next\":\""),
            ("/api/v1/events?limit=1000", "queued"),
        ] {
            // The database adds up what a connection has read when the connection ends.
            let server = Server::start(bench, &["--no-worker"]);
            let answer = server.ask("GET", path, "");
            assert!(answer.status == 200 && answer.body.contains(shown), "{path}: {answer:?}");
            server.process.kill();
            let after = until(|| {
                let after = rows_read();
                check(after > before, "nothing is counted yet").map(|()| after)
            });
            assert!(after - before < MOST_READ, "{path} read {} rows", after - before);
            before = after;
        }
    });
}
