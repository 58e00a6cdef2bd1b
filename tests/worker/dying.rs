//! Workers that are killed, paused or slow, and what happens to their tasks.

use std::time::Instant;

use leasehold::internal::StateDbExt;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use rustix::process::Signal;
use testkit::bench::{Bench, needing, on_engines, sh};
use testkit::machine;
use testkit::polling::until;

use crate::worker::support::now;

/// A slow machine may delay a worker for seconds, so shorter leases could expire.
const TTL: f64 = 10.0;
const SHORT_LEASES: [&str; 4] = ["--lease-ttl", "10s", "--tick", "1s"];

fn with_short_leases<'a>(words: &[&'a str]) -> Vec<&'a str> {
    [&SHORT_LEASES, words].concat()
}

/// Writes its attempt number and pid to `starts`. The first attempt never ends by itself. A later attempt writes to
/// `overlaps` if the process of the first still exists.
const FIRST_HANGS: &str = "first=$(sed -n \"s/^$LEASEHOLD_TASK_ID 1 //p\" starts); \
    [ -z \"$first\" ] || ! [ -d /proc/$first ] || echo $LEASEHOLD_TASK_ID >>overlaps; \
    echo $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT $$ >>starts; \
    [ $LEASEHOLD_ATTEMPT -gt 1 ] || exec sleep 600";

/// The pids that tasks have written at the end of their lines.
fn pids(lines: &[String]) -> Vec<u32> {
    lines.iter().filter_map(|line| line.rsplit(' ').next()?.parse().ok()).collect()
}

/// The guardians kill the tasks of the dead worker before another worker may start them. #18: the concurrency key of a
/// killed worker's task becomes free when its lease expires. lionagi could lose an attempt number between two claims.
#[test]
fn another_worker_runs_the_tasks_of_a_killed_worker() {
    on_engines(|bench| {
        // Between the kill deadline and the expiry of a lease, slow guardians have time to kill their tasks.
        let words = ["--lease-ttl", "15s", "--tick", "1s", "--concurrency", "51"];
        let words = [&words[..], &["--advertise", "gpu-exclusive"]].concat();
        let first = bench.worker(&words).ready();
        let mut apps = vec![sh(FIRST_HANGS); 50];
        apps.push(needing("gpu-exclusive", sh(FIRST_HANGS)));
        let ids = bench.submit_all(&apps);
        let first_starts = until(|| {
            let starts = bench.lines("starts");
            if starts.len() == 51 { Ok(starts) } else { Err(format!("{} started", starts.len())) }
        });
        // With the same state directory it would adopt the tasks.
        let second = bench.worker(&[&words[..], &["--state-dir", "other"]].concat()).ready();
        first.signal(Signal::KILL);
        let behind = bench.submit(&needing("gpu-exclusive", sh("true")));
        let killed = Instant::now();
        bench.until_all("completed");
        println!("{}: all ended {:.1?} after the kill", bench.engine(), killed.elapsed());

        assert_eq!(bench.lines("overlaps"), [""; 0]);
        let alive: Vec<_> =
            pids(&first_starts).into_iter().filter(|pid| machine::is_alive(*pid)).collect();
        assert_eq!(alive, [0; 0]);
        assert_eq!(bench.lines("starts").len(), 102, "each task started exactly twice");
        for id in &ids {
            assert_eq!(bench.run(id).lease_attempts, 2);
            assert_eq!(
                bench.steps(id),
                [
                    "queued>running run.started.ok",
                    "running>queued run.queued.lease_expired",
                    "queued>running run.started.ok",
                    "running>completed run.completed.ok",
                ]
            );
        }
        assert_eq!(bench.run(&behind).lease_attempts, 1);
        drop(second);
    });
}

/// #5: in a comparable system, a job longer than the rescue period ran two or three times.
#[test]
fn a_task_longer_than_two_leases_runs_once_beside_an_idle_worker() {
    on_engines(|bench| {
        let words = with_short_leases(&["--concurrency", "2"]);
        let _first = bench.worker(&words).ready();
        let id = bench.submit(&sh("echo start >>starts; exec sleep 20.5"));
        bench.until_status(&id, "running");
        let _second = bench.worker(&words).ready();
        let run = bench.until_status(&id, "completed");
        assert_eq!((run.lease_attempts, bench.lines("starts").len()), (1, 1));
        assert_eq!(bench.history(&id).len(), 2, "a renewal is no transition");
        assert!(run.ended_at.unwrap() - bench.history(&id)[0].created_at > 2.0 * TTL);
    });
}

/// After the clock was set forward, every lease seems to have expired.
#[test]
fn a_worker_renews_expired_leases_of_its_own_running_tasks() {
    on_engines(|bench| {
        let _worker = short_lease_worker(bench, &["--concurrency", "4"]);
        let task = sh("echo start >>starts; until [ -e go ]; do sleep 0.1; done; exit 7");
        let ids = bench.submit_all(&vec![task; 4]);
        until(|| match bench.lines("starts").len() {
            4 => Ok(()),
            started => Err(format!("{started} started")),
        });
        bench.place.raw().run("UPDATE schedule_runs SET lease_expires_at = 1.5");
        for id in &ids {
            until(|| match bench.run(id).lease_expires_at {
                Some(at) if at > now() => Ok(()),
                at => Err(format!("{at:?}")),
            });
        }
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_all("failed");
        for id in &ids {
            let run = bench.run(id);
            assert_eq!((run.exit_code, run.lease_attempts), (Some(7), 1), "{:?}", bench.steps(id));
        }
        assert_eq!(bench.lines("starts").len(), 4);
    });
}

/// The test sets the row back to `queued`, as a reaper on another machine does.
#[test]
fn a_task_does_not_start_while_the_guardian_of_its_old_attempt_is_frozen() {
    on_engines(|bench| {
        let words = ["--concurrency", "3"];
        let first = bench.worker(&words).ready();
        let id = bench.submit(&sh(FIRST_HANGS));
        let line = until(|| bench.lines("starts").pop().ok_or_else(|| "not started".to_owned()));
        let task = line.rsplit(' ').next().unwrap().parse().unwrap();
        let guardian = machine::parent(task).unwrap();
        first.kill();
        machine::stop(guardian);
        bench.place.raw().run(
            "UPDATE schedule_runs SET status = 'queued', leased_by = NULL, lease_expires_at = NULL",
        );
        let _second = bench.worker(&words).ready();
        // This task is behind the first one in the queue.
        let behind = bench.submit(&sh("true"));
        bench.until_status(&behind, "completed");
        assert_eq!((bench.run(&id).status.as_str(), bench.lines("starts").len()), ("queued", 1));
        machine::signal(guardian, Signal::CONT);
        bench.until_status(&id, "completed");
        assert_eq!((bench.lines("overlaps"), bench.lines("starts").len()), (vec![], 2));
    });
}

/// Starts a worker with short leases and waits until it is ready.
pub(crate) fn short_lease_worker(bench: &Bench, words: &[&str]) -> testkit::bench::Worker {
    bench.worker(&with_short_leases(words)).ready()
}

/// A worker adopted a task from another slot and died. One new worker holds the dead worker's slot and name. Another
/// new worker holds the slot with the attempt directory, and only that worker may decide about the task.
#[test]
fn a_task_is_not_requeued_while_another_worker_holds_the_slot_of_its_attempt() {
    on_engines(|bench| {
        let id = bench.submit(&sh("touch started"));
        let store_id = bench.queue().read(&store_id()).unwrap();
        let state = bench.file(".local/state/leasehold");
        let named = Slot::take(&state, &store_id).unwrap();
        named.enlist("host:gone").unwrap();
        let held = Slot::take(&state, &store_id).unwrap();
        AttemptDir::create(held.path(), &id, 1, 1 << 20).unwrap();
        drop(named);
        bench.place.raw().run(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'host:gone', lease_attempts = 1, lease_expires_at = 9e9",
        );
        bench.work(&["--once"]);
        assert_eq!(bench.run(&id).status, "running", "{:?}", bench.steps(&id));
        // The next worker takes the free slot and finds that the task was never started.
        drop(held);
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "completed");
        assert_eq!(bench.steps(&id)[0], "running>queued run.queued.start_failed");
    });
}
