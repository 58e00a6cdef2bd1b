//! Two attempts of a task never run at once, whatever its row says.

use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::process::machine_lock::LockDir;
use testkit::bench::{Bench, on_engines, sh};
use testkit::machine;
use testkit::polling::until;

use crate::worker::support::{now, until_logged};

/// A task that keeps writing its attempt number to a file. The first attempt ignores SIGTERM and ends when the file
/// `go` exists. A later attempt ends soon.
fn beats() -> TaskApplication {
    sh("beats=beats.$LEASEHOLD_TASK_ID
        echo $LEASEHOLD_ATTEMPT >>$beats
        if [ $LEASEHOLD_ATTEMPT -gt 1 ]; then sleep 0.5; echo $LEASEHOLD_ATTEMPT >>$beats; exit 0; fi
        trap '' TERM
        echo $PPID >guardian.$LEASEHOLD_TASK_ID
        until [ -e go ]; do echo 1 >>$beats; sleep 0.05; done")
}

/// Submits such a task and waits until it has started.
fn started(bench: &Bench) -> String {
    let id = bench.submit(&beats());
    until(|| match bench.lines(&format!("beats.{id}")).len() {
        0 => Err(format!("{:?}", bench.run(&id))),
        _ => Ok(()),
    });
    id
}

/// Kills the guardian of a task. The task dies with its guardian.
fn kill_guardian(bench: &Bench, id: &str) {
    let pid = until(|| match &bench.lines(&format!("guardian.{id}"))[..] {
        [pid] => Ok(pid.parse().unwrap()),
        lines => Err(format!("{lines:?}")),
    });
    machine::kill(pid);
}

#[track_caller]
fn assert_one_after_another(bench: &Bench, id: &str) {
    let beats = bench.lines(&format!("beats.{id}"));
    assert!(beats.is_sorted(), "two attempts ran at once: {beats:?}");
}

#[test]
fn a_worker_ends_the_old_attempt_of_a_task_before_it_starts_a_new_one() {
    on_engines(|bench| {
        for owner in ["guardians", "direct"] {
            let words = ["--supervision", owner, "--lease-ttl", "20s", "--tick", "300s"];
            let _worker = bench.worker(&words).ready();
            let id = started(bench);
            // A reaper on another machine does this, or a database failover that lost the claim.
            bench.place.raw().run(&format!(
                "UPDATE schedule_runs SET status = 'queued', leased_by = NULL, lease_expires_at = NULL
                 WHERE id = '{id}'"
            ));
            let run = bench.until_status(&id, "completed");
            assert_eq!(run.lease_attempts, 2);
            assert_one_after_another(bench, &id);
        }
    });
}

/// The worker has no free slot to claim with, and its next renewal is hours away.
#[test]
fn a_worker_soon_stops_its_attempt_of_a_task_that_was_requeued_elsewhere() {
    on_engines(|bench| {
        let words = ["--concurrency", "1", "--lease-ttl", "10h", "--tick", "300s"];
        let _full = bench.worker(&words).ready();
        let id = bench.submit(&sh("echo start >>starts; [ -e again ] || exec sleep 600"));
        until(|| if bench.lines("starts").len() == 1 { Ok(()) } else { Err("not started".into()) });
        std::fs::write(bench.file("again"), "").unwrap();
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'queued', leased_by = NULL, lease_expires_at = NULL
             WHERE id = '{id}'"
        ));
        assert_eq!(bench.until_status(&id, "completed").lease_attempts, 2);
    });
}

/// After the clock has jumped forward, every lease seems to have expired. A new worker must not requeue a task that is
/// still alive.
#[test]
fn a_task_with_an_expired_lease_is_requeued_only_when_its_processes_are_dead() {
    on_engines(|bench| {
        let first = bench.worker(&[]).ready();
        let (id, other) = (started(bench), started(bench));
        let an_hour_ago = now() - 3600.0;
        let expire = format!("UPDATE schedule_runs SET lease_expires_at = {an_hour_ago}");
        bench.place.raw().run(&expire);
        let elsewhere = bench.file("elsewhere");
        let words = ["--state-dir", elsewhere.to_str().unwrap(), "--tick", "1s", "--log=debug"];
        let second = bench.worker(&words).ready();
        until_logged(&second, "the task is alive on this machine");
        // The guardians outlive the worker, and so do the tasks.
        first.kill();
        let logged = second.log().len();
        until(|| {
            match second.log()[logged..].matches("the task is alive on this machine").count() {
                count if count > 4 => Ok(()),
                count => Err(format!("said {count} times")),
            }
        });
        assert_eq!(bench.run(&id).lease_attempts, 1, "{:?}", bench.steps(&id));

        for id in [&id, &other] {
            kill_guardian(bench, id);
            let run = bench.until_status(id, "completed");
            assert_eq!(run.lease_attempts, 2, "{:?}", bench.steps(id));
            assert_one_after_another(bench, id);
        }
    });
}

/// After the clock was set back by an hour, the lease of a dead worker seems to last for another hour.
#[test]
fn after_the_clock_was_set_back_a_dead_worker_s_task_is_requeued_without_delay() {
    on_engines(|bench| {
        let first = bench.worker(&[]).ready();
        let id = started(bench);
        first.kill();
        kill_guardian(bench, &id);
        let in_an_hour = now() + 3600.0;
        bench.place.raw().run(&format!("UPDATE schedule_runs SET lease_expires_at = {in_an_hour}"));
        let elsewhere = bench.file("elsewhere");
        let _second = bench.worker(&["--state-dir", elsewhere.to_str().unwrap()]).ready();
        bench.until_status(&id, "completed");
        assert_one_after_another(bench, &id);
    });
}

/// Otherwise other workers could not tell whether the owner still renews the lease.
#[test]
fn a_lease_that_was_written_before_the_clock_was_set_back_is_corrected() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--lease-ttl", "6s"]).ready();
        let id = started(bench);
        let in_an_hour = now() + 3600.0;
        bench.place.raw().run(&format!("UPDATE schedule_runs SET lease_expires_at = {in_an_hour}"));
        until(|| match bench.run(&id).lease_expires_at {
            Some(expiry) if expiry < in_an_hour - 3000.0 => Ok(()),
            expiry => Err(format!("{expiry:?}")),
        });
        std::fs::write(bench.file("go"), "").unwrap();
        assert_eq!(bench.until_status(&id, "completed").lease_attempts, 1);
    });
}

/// Each attempt holds a lock of its task until its last process has ended. The test holds that lock itself.
#[test]
fn a_task_waits_for_its_older_attempt_to_end_and_why_says_so() {
    on_engines(|bench| {
        let id = bench.submit(&sh("true"));
        let locks = LockDir::open(&bench.file("locks")).unwrap();
        let older_attempt = locks.take_id(&id).unwrap().unwrap();
        let _worker = bench.worker(&["--tick", "300s"]).ready();
        let behind = bench.submit(&sh("true"));
        bench.until_status(&behind, "completed");
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("queued", 0));
        let why = String::from_utf8(bench.program(["why", &id, "--all"]).output().unwrap().stdout)
            .unwrap();
        assert!(why.contains("\n! older copy: the task is still alive on this machine"), "{why}");
        drop(older_attempt);
        bench.until_status(&id, "completed");
    });
}

#[test]
fn a_task_is_adopted_although_the_clock_has_jumped() {
    on_engines(|bench| {
        let first = bench.worker(&[]).ready();
        let id = started(bench);
        first.kill();
        let an_hour_ago = now() - 3600.0;
        bench
            .place
            .raw()
            .run(&format!("UPDATE schedule_runs SET lease_expires_at = {an_hour_ago}"));
        let second = bench.worker(&[]).ready();
        until_logged(&second, "adopted");
        std::fs::write(bench.file("go"), "").unwrap();
        let run = bench.until_status(&id, "completed");
        assert_eq!(run.lease_attempts, 1, "{:?}", bench.steps(&id));
    });
}
