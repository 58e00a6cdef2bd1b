//! Workers that are paused or dead for longer than a lease, as on a machine that sleeps.

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::kill_deadline::LeaseTimes;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::guardian::Guardian;
use leasehold::internal::process::BootTime;
use rustix::process::Signal;
use testkit::bench::{Bench, Worker, needing, sh};
use testkit::machine;
use testkit::places::Engine;
use testkit::polling::until;
use testkit::processes::local;

use crate::crash::aftermath::{assert_owned, on_engines};
use crate::crash::count;
use crate::crash::tasks::{attempt_dir, name, owner, touch};

/// All processes of this task write their attempt number to one file, again and again. The first attempt has a
/// descendant in another session, and lasts until there is a file `go`. Later attempts end soon.
fn beats(go: &str) -> TaskApplication {
    sh(format!(
        "beats=beats.$LEASEHOLD_TASK_ID
         echo $LEASEHOLD_ATTEMPT >>$beats
         if [ $LEASEHOLD_ATTEMPT -gt 1 ]; then sleep 0.3; exit 0; fi
         setsid sh -c \"while :; do echo 1 >>$beats; sleep 0.1; done\" &
         trap '' TERM
         until [ -e {go} ]; do echo 1 >>$beats; sleep 0.1; done"
    ))
}

/// Pauses a worker while it holds no lock in the database. Otherwise all other workers would wait for it.
fn pause(bench: &Bench, worker: &Worker) {
    let mut raw = bench.place.raw();
    let lock = match bench.place.engine {
        Engine::Sqlite => "PRAGMA busy_timeout = 0; BEGIN IMMEDIATE",
        Engine::Postgres => {
            "BEGIN; SET LOCAL lock_timeout = '100ms'; LOCK TABLE schedule_runs, workers IN SHARE MODE"
        }
    };
    until(|| {
        machine::stop(worker.pid());
        let locked = raw.try_run(lock);
        let _ = raw.try_run("ROLLBACK");
        if let Err(error) = &locked {
            worker.signal(Signal::CONT);
            return Err(error.to_string());
        }
        Ok(())
    });
}

/// Otherwise, a machine that wakes up would continue work that another worker has started again.
#[test]
fn the_task_of_a_paused_worker_is_dead_before_another_worker_starts_it() {
    // A round mostly waits for leases, so two stores share the rounds.
    std::thread::scope(|scope| {
        scope.spawn(pause_workers);
        pause_workers();
    });
}

fn pause_workers() {
    const TASKS: usize = 8;
    on_engines(|bench| {
        let concurrency = (2 * TASKS).to_string();
        let words = ["--lease-ttl", "10s", "--tick", "1s", "--concurrency", &concurrency];
        let tokens = ["first", "second"];
        let workers = tokens
            .map(|token| bench.worker(&[&words[..], &["--advertise", token]].concat()).ready());
        let (mut all_lost, mut all_kept) = (0, 0);
        let rounds = count(1, 50);
        for round in 0..rounds {
            let go = format!("go.{round}");
            let ids = bench.submit_all(&vec![beats(&go); TASKS]);
            until_all_started(bench, &ids);
            let paused_name = owner(bench, &ids[0]);
            let (paused, token) =
                workers.iter().zip(tokens).find(|(worker, _)| name(worker) == paused_name).unwrap();
            let (lost, kept): (Vec<_>, Vec<_>) =
                ids.iter().partition(|id| owner(bench, id) == paused_name);
            let logged = paused.log().len();
            pause(bench, paused);
            let leases: Vec<_> = lost.iter().filter_map(|id| lease(bench, id, 10.0)).collect();
            for id in &lost {
                let task = bench.until_status(id, "completed");
                assert_eq!(task.lease_attempts, 2);
            }
            let before: Vec<_> = lost.iter().map(|id| (bench.run(id), bench.history(id))).collect();
            paused.signal(Signal::CONT);
            until(|| match paused.log()[logged..].contains("lease") {
                true => Ok(()),
                false => Err(paused.log()[logged..].to_owned()),
            });
            touch(bench, &go);
            for id in &kept {
                let task = bench.until_status(id, "completed");
                assert_eq!(task.lease_attempts, 1, "{:?}", bench.steps(id));
            }
            // Once the paused worker has run a new task, it has also written all that it had to say about old ones.
            let id = bench.submit(&needing(token, sh("sleep 0.1")));
            bench.until_status(&id, "completed");
            assert_eq!(bench.history(&id)[0].actor.as_ref(), Some(&paused_name));
            let after: Vec<_> = lost.iter().map(|id| (bench.run(id), bench.history(id))).collect();
            assert_eq!(after, before, "round {round}");
            kept.iter()
                .for_each(|id| assert!(lines(bench, id).is_sorted(), "{id} has two attempts"));
            assert_no_overlap(bench, &leases);
            assert_owned(bench);
            all_lost += lost.len();
            all_kept += kept.len();
        }
        println!("{}: {rounds} rounds: {all_lost} tasks lost, {all_kept} kept", bench.engine());
    });
}

#[track_caller]
fn until_all_started(bench: &Bench, ids: &[String]) {
    until(|| match ids.iter().find(|id| lines(bench, id).is_empty()) {
        Some(id) => Err(format!("{id} has not started")),
        None => Ok(()),
    });
}

/// The attempt numbers that the processes of a task have written.
fn lines(bench: &Bench, id: &str) -> Vec<i32> {
    bench.lines(&format!("beats.{id}")).iter().map(|line| line.parse().unwrap()).collect()
}

/// The lease of a first attempt that nobody renews any more.
struct Lease {
    id: String,
    expires_at: f64,
}

/// Returns the lease of a first attempt, and checks that its guardian will kill the task before the lease ends. `None`
/// if the lease has already ended.
#[track_caller]
fn lease(bench: &Bench, id: &str, ttl: f64) -> Option<Lease> {
    let task = bench.run(id);
    let expires_at = task.lease_expires_at.filter(|_| task.lease_attempts == 1)?;
    if let Ok(glimpse) = local(Guardian::look(&attempt_dir(bench, id))) {
        let now = SystemClock.now();
        let left = glimpse.kill_deadline.saturating_since(BootTime::now()).as_secs_f64();
        let killed_at = now + left + LeaseTimes::of(ttl).grace;
        assert!(
            left == 0.0 || killed_at < expires_at,
            "{id}: killed at {killed_at}, but the lease ends at {expires_at}"
        );
    }
    Some(Lease { id: id.into(), expires_at })
}

/// Checks that no two attempts of a task lived at once. One exception: the machine may have kept a guardian from
/// running until the lease was over. That must not happen to all tasks.
#[track_caller]
fn assert_no_overlap(bench: &Bench, leases: &[Lease]) {
    let mut in_time = 0;
    for Lease { id, expires_at } in leases {
        let beats = lines(bench, id);
        if beats.is_sorted() {
            in_time += 1;
            continue;
        }
        let ended_at = attempt_dir(bench, id).exit_record().unwrap().map(|record| record.ended_at);
        let is_late = ended_at.is_some_and(|at| at > *expires_at);
        assert!(
            is_late,
            "{id}: two attempts at once, ended at {ended_at:?}, lease until {expires_at}: {beats:?}"
        );
        println!("{id}: its guardian was late: ended at {ended_at:?}, lease until {expires_at}");
    }
    assert!(in_time > 0 || leases.is_empty(), "every task had two attempts at once");
}

/// The second worker has another state directory, as on another machine. So it cannot adopt anything.
#[test]
fn the_task_of_a_killed_worker_is_dead_before_another_host_starts_it() {
    on_engines(|bench| {
        let words = ["--tick", "1s", "--concurrency", "8"];
        let first = bench.worker(&[&words[..], &["--lease-ttl", "5s"]].concat()).ready();
        let ids = bench.submit_all(&vec![beats("never"); 8]);
        until_all_started(bench, &ids);
        let elsewhere = bench.file("elsewhere");
        let words = [&words[..], &["--state-dir", elsewhere.to_str().unwrap()]].concat();
        let _second = bench.worker(&words).ready();
        first.kill();
        let leases: Vec<_> = ids.iter().filter_map(|id| lease(bench, id, 5.0)).collect();
        bench.until_all("completed");
        ids.iter().for_each(|id| assert!(bench.run(id).lease_attempts >= 2));
        assert_no_overlap(bench, &leases);
    });
}
