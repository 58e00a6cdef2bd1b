//! However many tasks there are, short answers read a bounded number of rows. PostgreSQL counts them.

use testkit::places::postgres;
use testkit::polling::{check, until};

use crate::cli::program::Cli;

const TASKS: i64 = 300_000;
/// Counts and places in the queue stop at 10,000, and an answer has a few of each.
const MOST_READ: i64 = 70_000;

/// Rows and index entries that this test's schema has read so far.
fn rows_read(cli: &Cli) -> i64 {
    let sql = "SELECT ((SELECT coalesce(sum(seq_tup_read), 0) FROM pg_stat_user_tables WHERE schemaname = current_schema())
        + (SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_user_indexes WHERE schemaname = current_schema()))::text AS value";
    cli.place.raw().texts(sql)[0].as_ref().unwrap().parse().unwrap()
}

#[test]
fn a_short_answer_reads_a_bounded_number_of_rows() {
    if let Some(engine) = postgres() {
        let cli = Cli::with_store(engine);
        cli.submit(&["agent", "--name", "first"]);
        cli.place.raw().run(&format!(
            "ALTER TABLE schedule_runs DISABLE TRIGGER USER;
             INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, exit_code, fired_at, created_at,
                updated_at, queued_at, execution_target, required_capabilities, lease_attempts)
             SELECT 'task-' || n, '{{}}', 'agent', '{{}}', CASE n % 3 WHEN 0 THEN 'queued' WHEN 1 THEN 'completed' ELSE 'failed' END,
                0, n, n, CASE WHEN n % 3 > 0 THEN extract(epoch FROM now()) - n * 0.01 END, n, 'host', '[]', 0
             FROM generate_series(1, {TASKS}) AS n;
             ALTER TABLE schedule_runs ENABLE TRIGGER USER;
             ANALYZE schedule_runs"
        ));
        let mut before = rows_read(&cli);
        for (words, shown) in [
            (&[][..], "10000+ waiting"),
            (&["list"], "more than 10000 older tasks"),
            (&["list", "--status", "failed"], "failed"),
            (&["add", "--", "true"], ""),
            (&["why", "first", "--all"], "tasks ahead of it in the queue"),
            (&["show", "first"], "name: first"),
        ] {
            let mut command = cli.command(words);
            let output = command.env("LEASEHOLD_ALLOW_COMMANDS", "true").output().unwrap();
            let out = String::from_utf8(output.stdout).unwrap();
            assert!(output.status.success() && out.contains(shown), "{words:?}: {out}");
            // The server adds up what a connection has read when the connection ends.
            let after = until(|| {
                let after = rows_read(&cli);
                check(after > before, "nothing is counted yet").map(|()| after)
            });
            assert!(after - before < MOST_READ, "{words:?} read {} rows", after - before);
            before = after;
        }
    }
}
