//! Workers whose clock differs from the clock of the database server.

use testkit::bench::{Bench, Worker, on_postgres, sh};
use testkit::polling::until;

use crate::worker::support::until_logged;

fn worker_on(bench: &Bench, url: &str, words: &[&str]) -> Worker {
    let mut program = bench.program(["worker"].iter().chain(words));
    program.env("LEASEHOLD_STORE", url);
    Worker::start(program, bench.log_file())
}

#[test]
fn the_server_s_clock_decides_how_long_a_lease_lasts() {
    on_postgres(|bench| {
        // A worker tolerates this difference.
        let url = bench.place.with_a_clock_ahead_by(1.8);
        let id = bench.submit(&sh("true"));
        worker_on(bench, &url, &["--once", "--lease-ttl", "60s"]).leaves_with(0);
        let run = bench.run(&id);
        assert_eq!(run.status, "completed", "{run:?}");
        let claimed = bench.history(&id)[0].created_at;
        let beyond = run.lease_expires_at.unwrap() - claimed - 60.0;
        assert!(beyond > 1.7, "by this machine's clock the lease lasts {beyond} s longer");
    });
}

#[test]
fn a_worker_with_a_wrong_clock_warns_and_claims_nothing_but_still_reaps() {
    on_postgres(|bench| {
        let url = bench.place.with_a_clock_ahead_by(600.0);
        // This lease has expired only by the server's clock.
        let expired = bench.submit(&sh("true"));
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'another:1', lease_attempts = 1,
             lease_expires_at = extract(epoch from clock_timestamp()) + 300 WHERE id = '{expired}'"
        ));
        let mut off = worker_on(bench, &url, &["--tick", "1s"]).ready();
        bench.until_status(&expired, "queued");
        until_logged(&off, " s behind the database server's");
        let log = off.log();
        let (before, _) = log.split_once(" s behind the database server's").unwrap();
        let seconds: f64 = before.rsplit_once(' ').unwrap().1.parse().unwrap();
        // The worker subtracts the time that its query took.
        assert!(500.0 < seconds && seconds <= 600.0, "{log}");
        assert!(off.log().contains("set the clock"), "{}", off.log());
        assert_eq!(bench.steps(&expired), ["running>queued run.queued.lease_expired"]);
        // An operator corrects the clock.
        bench.place.with_a_clock_ahead_by(0.0);
        bench.until_status(&expired, "completed");
        assert!(off.log().contains("correct again"), "{}", off.log());
        off.end_at_once();
    });
}

/// The two workers do not see each other's locks, as if they were on two machines.
#[test]
fn after_a_jump_of_the_server_s_clock_a_lease_is_renewed_before_another_worker_reaps_it() {
    on_postgres(|bench| {
        let url = bench.place.with_a_clock_ahead_by(0.0);
        let on_machine = |name: &str| {
            let dir = |kind: &str| bench.file(&format!("{kind}-{name}")).display().to_string();
            let words = ["--tick", "1s", "--state-dir", &dir("state"), "--lock-dir", &dir("locks")];
            worker_on(bench, &url, &words).ready()
        };
        let first = on_machine("one");
        let id = bench.submit(&sh("echo start >>starts; until [ -e go ]; do sleep 0.1; done"));
        until(|| if bench.lines("starts").len() == 1 { Ok(()) } else { Err("not started".into()) });

        bench.place.with_a_clock_ahead_by(3600.0);
        let second = on_machine("two");
        until_logged(&first, "the clock has jumped");
        // The second worker does requeue a task whose lease nobody renews.
        let lost = bench.submit(&sh("true"));
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'another:1', lease_attempts = 1,
             lease_expires_at = 5 WHERE id = '{lost}'"
        ));
        until_logged(&second, "recovered an expired lease");
        assert_eq!((bench.steps(&id).len(), bench.lines("starts").len()), (1, 1));
        bench.place.with_a_clock_ahead_by(0.0);
        std::fs::write(bench.file("go"), "").unwrap();
        assert_eq!(bench.until_status(&id, "completed").lease_attempts, 1);
    });
}
