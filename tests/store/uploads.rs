//! Large uploads must not hit PostgreSQL's idle timeout.

use testkit::bench::on_postgres;

/// Records the idle timeout and the keepalive setting when a large value is written, and again at commit.
const NOTE_LIMITS: &str = "CREATE TABLE limits (value text);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO limits SELECT TG_NAME || CASE WHEN setting::int > 10000 THEN ' longer' ELSE ' usual' END
        || ', probed after ' || current_setting('tcp_keepalives_idle')
      FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout' AND length(NEW::text) > 200000;
      RETURN NEW; END $$";

#[test]
fn the_idle_limit_is_longer_during_an_upload_only() {
    on_postgres(|bench| {
        let mut raw = bench.place.raw();
        raw.run(NOTE_LIMITS);
        for (column, table) in [
            ("action_args", "schedule_runs"),
            ("stdin", "leasehold_tasks"),
            ("stdin", "leasehold_schedules"),
        ] {
            let when = format!("AFTER INSERT OR UPDATE OF {column} ON {table}");
            let what = "FOR EACH ROW EXECUTE FUNCTION note()";
            raw.run(&format!(
                "CREATE TRIGGER upload {when} {what};
                 CREATE CONSTRAINT TRIGGER commit {when} INITIALLY DEFERRED {what}"
            ));
        }
        let word = "x".repeat(110_000);
        std::fs::write(bench.file("input"), word.repeat(2)).unwrap();
        for line in [
            "add --stdin input -- cat",
            "add -- cat WORD WORD",
            "add --name later --after 1h --stdin input -- cat WORD WORD",
            "edit later --priority 1",
            "add --each n=1,2 --stdin input -- cat {n}",
            "add --each n=1,2 -- cat {n} WORD WORD",
            "schedule add nightly @daily -- cat WORD WORD",
            "schedule edit nightly --cron @hourly",
            "schedule run nightly",
        ] {
            let output = bench.program(line.replace("WORD", &word).split(' ')).output().unwrap();
            assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
            let limits = bench.texts("SELECT DISTINCT value FROM limits ORDER BY value");
            let expected = ["commit usual, probed after 5", "upload longer, probed after 5"];
            assert_eq!(limits, expected, "{line}");
            raw.run("DELETE FROM limits");
        }
    });
}

/// The size of most values is not declared, and an answer can take as long as an upload.
#[test]
fn a_transaction_that_was_idle_for_too_long_gets_more_time() {
    on_postgres(|bench| {
        bench.place.raw().run(
            "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
               IF current_setting('idle_in_transaction_session_timeout') = '10s' THEN
                 PERFORM pg_sleep(10), pg_terminate_backend(pg_backend_pid());
               END IF;
               RETURN NEW; END $$;
             CREATE TRIGGER slow BEFORE INSERT ON schedule_runs FOR EACH ROW EXECUTE FUNCTION slow()",
        );
        bench.submit_script(&[], "true");
    });
}
