//! Connections to PostgreSQL that fall silent or are cut.

use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use testkit::bench::{Bench, Worker, on_postgres, sh};
use testkit::machine;
use testkit::polling::{check, until};
use testkit::proxy::Proxy;

use crate::worker::support::until_logged;

fn worker_through(bench: &Bench, proxy: &Proxy, words: &[&str]) -> Worker {
    let mut program: Command = bench.program(["worker"].iter().chain(words));
    program.env("LEASEHOLD_STORE", &proxy.url);
    Worker::start(program, bench.log_file()).ready()
}

/// #15: in a comparable system, a half-open connection blocked a worker for hours, and the worker could not be stopped.
#[test]
fn a_worker_with_a_silent_connection_can_be_stopped() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        // The drain is longer than this test waits.
        let mut idle = worker_through(bench, &proxy, &["--drain", "1h"]);
        proxy.fall_silent();
        until(|| proxy.is_holding_data().then_some(()).ok_or("no query is hanging".into()));
        let told = Instant::now();
        idle.signal(Signal::TERM);
        idle.leaves_with(0);
        println!("an idle worker left {:.2?} after TERM", told.elapsed());
    });
}

/// The worker runs no task, so it must not wait for its whole drain.
#[test]
fn a_worker_whose_connection_falls_silent_before_it_adopts_can_be_stopped() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        // The worker's first query waits for this lock. Then the connection falls silent.
        let mut raw = bench.place.raw();
        raw.run("BEGIN");
        raw.run("LOCK TABLE schedule_runs IN ACCESS EXCLUSIVE MODE");
        let mut worker = worker_through(bench, &proxy, &["--drain", "1h"]);
        proxy.fall_silent();
        let told = Instant::now();
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        println!("left {:.1?} after TERM", told.elapsed());
        raw.run("ROLLBACK");
    });
}

/// #4 and #10: the guardian kills the task at the kill deadline, before another worker may start the task.
#[test]
fn a_task_whose_lease_cannot_be_renewed_is_stopped_before_another_worker_runs_it() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        // Between the kill deadline and the expiry of a lease, a slow guardian has time to kill its task.
        let words = ["--lease-ttl", "15s", "--tick", "1s", "--drain", "0"];
        let mut cut_off = worker_through(bench, &proxy, &words);
        let script = "echo $$ >>pids; [ $LEASEHOLD_ATTEMPT -gt 1 ] || exec sleep 600; kill -0 $(head -1 pids) && exit 9; exit 0";
        let id = bench.submit(&sh(script));
        let pid: u32 = until(|| bench.lines("pids").first().cloned().ok_or("no start".into()))
            .parse()
            .unwrap();
        proxy.fall_silent();
        let _other = bench.worker(&["--tick", "1s"]).ready();
        bench.until_status(&id, "completed");
        assert!(!machine::is_alive(pid));
        assert_eq!(bench.run(&id).lease_attempts, 2);
        // The first worker reconnects by itself and must not change the completed task.
        proxy.speak_again();
        let ids: Vec<_> = (0..4).map(|_| bench.submit(&sh("true"))).collect();
        ids.iter().for_each(|id| drop(bench.until_status(id, "completed")));
        assert_eq!(bench.steps(&id).len(), 4);
        cut_off.signal(Signal::TERM);
        cut_off.leaves_with(0);
    });
}

/// The worker cannot store the outcome of its task, and waits only a bounded time.
#[test]
fn a_worker_exits_though_an_outcome_cannot_be_written() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let mut worker = worker_through(bench, &proxy, &["--drain", "0"]);
        let id = bench.submit(&sh("echo $$ >>pids; exec sleep 600"));
        let pid: u32 = until(|| bench.lines("pids").first().cloned().ok_or("no start".into()))
            .parse()
            .unwrap();
        proxy.fall_silent();
        worker.signal(Signal::TERM);
        until(|| if machine::is_alive(pid) { Err("alive".into()) } else { Ok(()) });
        let told = Instant::now();
        // After the second signal the worker tries for at most ten seconds to store the outcome.
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        println!("left {:.1?} after the second signal", told.elapsed());
        assert_eq!(bench.run(&id).status, "running", "the task is requeued when its lease expires");
    });
}

/// The lease is longer than this test waits.
#[test]
fn a_task_whose_claim_was_committed_without_an_answer_does_not_wait_for_its_lease() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let worker = worker_through(bench, &proxy, &["--lease-ttl", "10h"]);
        let mut gate = bench.place.raw();
        gate.run(
            "CREATE TABLE gate ();
             CREATE FUNCTION pass_gate() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
               AS 'BEGIN PERFORM FROM gate; RETURN NULL; END';
             CREATE CONSTRAINT TRIGGER at_commit AFTER UPDATE ON schedule_runs INITIALLY DEFERRED
               FOR EACH ROW EXECUTE FUNCTION pass_gate()",
        );
        gate.run("BEGIN; LOCK TABLE gate");
        let id = bench.submit(&sh("echo start >>starts"));
        let waiting =
            "SELECT mode AS value FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted";
        until(|| check(!bench.texts(waiting).is_empty(), "the claim is not being committed"));
        proxy.go_down();
        until_logged(&worker, "cannot read the running tasks");
        gate.run("ROLLBACK");
        bench.until_status(&id, "running");
        proxy.come_up();

        bench.until_status(&id, "completed");
        assert_eq!(bench.steps(&id)[1], "running>queued run.queued.start_failed");
        assert_eq!(bench.lines("starts").len(), 1);
    });
}

/// #6 and #11: in comparable systems, a lost connection blocked the supervisor or made jobs run twice.
#[test]
fn repeatedly_cut_connections_lose_no_task() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        bench.submit_all(&vec![sh("echo $LEASEHOLD_TASK_ID >>starts; exec sleep 0.02"); 150]);
        let words = ["--lease-ttl", "10s", "--tick", "1s", "--concurrency", "4", "--until-empty"];
        let mut worker = worker_through(bench, &proxy, &words);
        let mut cuts = 0;
        until(|| {
            proxy.cut();
            cuts += 1;
            // The worker needs time to reconnect and to make progress, and more on a slow machine.
            std::thread::sleep(Duration::from_millis(150 + 10 * cuts));
            let statuses = bench.statuses();
            if statuses.len() == 1 && statuses.contains_key("completed") {
                Ok(())
            } else {
                Err(format!("{statuses:?}"))
            }
        });
        worker.leaves_with(0);
        println!("{cuts} cuts, {:?}", bench.changes());
        let mut starts = bench.lines("starts");
        starts.sort();
        starts.dedup();
        assert_eq!(
            (bench.lines("starts").len(), starts.len()),
            (150, 150),
            "each task started once"
        );
    });
}

#[test]
fn a_worker_replaces_connections_that_a_proxy_no_longer_forwards_and_keeps_its_lease() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let _worker = worker_through(bench, &proxy, &["--tick", "1s", "-j", "2"]);
        let held = bench.submit(&sh("echo >>started; until test -e go; do sleep 0.1; done"));
        bench.until_status(&held, "running");
        proxy.go_stale();
        bench.submit(&sh("touch go"));
        bench.until_status(&held, "completed");
        assert_eq!((bench.run(&held).lease_attempts, bench.lines("started").len()), (1, 1));
    });
}

/// A migration or a query on a large store is silent for longer than any deadline.
#[test]
fn a_statement_that_the_server_is_working_on_has_no_deadline() {
    on_postgres(|bench| {
        let first = bench.submit(&sh("true"));
        let mut raw = bench.place.raw();
        // The sequence counts the starts of the statement, also those that are rolled back.
        raw.run("CREATE SEQUENCE starts");
        raw.run(
            "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             IF nextval('starts') > 1 THEN RAISE 'it was started again'; END IF; PERFORM pg_sleep(9); RETURN NEW; END $$",
        );
        raw.run("CREATE TRIGGER slow BEFORE INSERT ON schedule_runs FOR EACH ROW EXECUTE FUNCTION slow()");
        assert_ne!(bench.submit(&sh("true")), first);
    });
}
