//! Workers that die or are replaced. The next worker on the machine adopts their running tasks.
//!
//! By default leases last 300 s, so that no lease expires during a test.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::guardian::{AttemptDir, Guardian};
use leasehold::internal::process::GuardianProgram;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use leasehold::{Runtime, RuntimeConfig, Supervision};
use rustix::process::Signal;
use testkit::bench::{Bench, Worker, sh};
use testkit::machine;
use testkit::machine::signal;
use testkit::places::engines;
use testkit::polling::until;
use testkit::processes::{alone, local};

use crate::PROGRAM;
use crate::crash::aftermath::{guardians, on_engines, on_sqlite, task_processes};
use crate::crash::count;
use crate::crash::tasks::{
    ENDS, STARTS, assert_counted, assert_ended_once, attempt_dir, counts, owner, started, touch,
    until_adopted,
};

const WORDS: [&str; 2] = ["--concurrency", "4"];

/// A task that records its start, and ends with `code` once there is a file `go`.
fn waits(code: i32) -> leasehold::internal::domain::task::TaskApplication {
    sh(format!("{STARTS}; until [ -e go ]; do sleep 0.1; done; exit {code}"))
}

#[test]
fn a_killed_worker_loses_no_task() {
    on_engines(|bench| next_worker_adopts(bench, &[PROGRAM.into()]));
}

/// An upgrade by a crash. Until then, the first worker starts guardians of its own version, although its file was
/// replaced.
#[test]
fn a_worker_of_a_replaced_program_adopts_running_tasks() {
    on_sqlite(|bench| {
        let versions = ["leasehold-1", "leasehold-2"].map(|name| bench.file(name));
        for version in &versions {
            // `cp` writes the file, since a child of a parallel test might inherit our open file. The kernel does not
            // execute a file that is open for writing.
            assert!(Command::new("cp").arg(PROGRAM).arg(version).status().unwrap().success());
        }
        next_worker_adopts(bench, &versions);
    });
}

/// Kills a worker and starts the next one. A second version of the program replaces the first while tasks run.
fn next_worker_adopts(bench: &Bench, versions: &[PathBuf]) {
    let tasks = count(20, 50);
    let program = &versions[0];
    let first = worker_at(bench, program, tasks + 1);
    // A quarter of the tasks end while no worker lives.
    let ends: Vec<_> = (0..tasks).map(|number| ENDS[number % ENDS.len()]).collect();
    let go = |number: usize| if number.is_multiple_of(4) { "early" } else { "late" };
    let apps: Vec<_> =
        ends.iter().enumerate().map(|(number, (end, _))| counts(go(number), end)).collect();
    let mut ids = bench.submit_all(&apps);
    let mut codes: Vec<_> = ends.iter().map(|(_, code)| *code).collect();
    started(bench, tasks);
    let dead = owner(bench, &ids[0]);
    if let [_, next] = versions {
        std::fs::rename(next, program).unwrap();
        let exe = std::fs::read_link(format!("/proc/{}/exe", first.pid())).unwrap();
        assert!(exe.to_str().unwrap().ends_with(" (deleted)"), "{exe:?}");
        ids.push(bench.submit(&sh(format!("{STARTS}; echo end; exit 9"))));
        codes.push(9);
        assert_eq!(bench.until_status(&ids[tasks], "failed").exit_code, Some(9));
    }
    first.kill();

    touch(bench, "early");
    let late: HashSet<_> = (0..tasks)
        .filter(|number| go(*number) == "late")
        .map(|number| ids[number].clone())
        .collect();
    until(|| {
        let alive: HashSet<_> = task_processes(bench).into_iter().map(|one| one.task_id).collect();
        if alive == late { Ok(()) } else { Err(format!("{} tasks are alive", alive.len())) }
    });
    assert!(ids[..tasks].iter().all(|id| bench.run(id).status == "running"));

    let _second = worker_at(bench, program, tasks);
    until_adopted(bench, &late, &dead);
    touch(bench, "late");
    assert_ended_once(bench, &ids, &codes);
    let lines: usize = ids.iter().map(|id| assert_counted(bench, id)).sum();
    println!("{}: {tasks} tasks, {lines} lines", bench.engine());
    assert!(lines >= 20 * tasks);
}

fn worker_at(bench: &Bench, program: &Path, concurrency: usize) -> Worker {
    let concurrency = concurrency.to_string();
    let program = bench.program_at(program, ["worker", "--concurrency", &concurrency]);
    Worker::start(program, bench.log_file()).ready()
}

/// An upgrade without a crash.
#[test]
fn a_worker_that_detaches_leaves_its_tasks_to_the_next_worker() {
    on_engines(|bench| {
        let mut first = bench.worker(&["--on-stop", "detach"]).ready();
        let id = bench.submit(&waits(4));
        let pids = started(bench, 1);
        first.signal(Signal::TERM);
        first.leaves_with(0);
        assert!(machine::is_alive(pids[0]));
        assert_eq!(bench.run(&id).status, "running");
        let _second = bench.worker(&WORDS).ready();
        touch(bench, "go");
        assert_ended_once(bench, &[id], &[4]);
    });
}

/// One guardian does not answer, so the worker is still adopting when it has to stop.
#[test]
fn a_worker_that_is_stopped_while_it_adopts_tasks_stops_those_tasks() {
    on_engines(|bench| {
        let first = bench.worker(&WORDS).ready();
        let ids = bench.submit_all(&[waits(0), waits(0)]);
        started(bench, 2);
        let guardians = guardians(bench);
        first.kill();
        machine::stop(guardians[0]);
        let mut second = bench.worker(&["--drain", "0"]).ready();
        second.signal(Signal::TERM);
        until(|| if second.log().contains("shutting down") { Ok(()) } else { Err(second.log()) });
        signal(guardians[0], Signal::CONT);
        second.leaves_with(0);
        assert!(task_processes(bench).is_empty(), "the worker left running tasks");
        for id in &ids {
            let steps = ["queued>running run.started.ok", "running>queued run.queued.shutdown"];
            assert_eq!(bench.steps(id), steps);
        }
    });
}

/// Leaves one running task without a worker, and returns it with the settings for an embedded worker that adopts it.
fn abandoned_task(bench: &Bench) -> (String, RuntimeConfig) {
    let id = bench.submit(&waits(0));
    let worker = bench.worker(&WORDS).ready();
    started(bench, 1);
    worker.kill();
    let mut config = RuntimeConfig::new(bench.place.store_url());
    config.supervision = Supervision::guardians(bench.file(".local/state/leasehold"));
    if let Supervision::Guardians { program, .. } = &mut config.supervision {
        *program = Some(GuardianProgram::at(PROGRAM));
    }
    (id, config)
}

/// The order to stop can reach the supervisor before the adoption has had its first turn.
#[test]
fn a_worker_that_is_stopped_at_its_very_start_stops_abandoned_tasks() {
    for _ in 0..count(10, 200) {
        on_sqlite(|bench| {
            let (id, config) = abandoned_task(bench);
            let runtime = Runtime::start(config).unwrap();
            runtime.handle().shut_down(Duration::ZERO);
            runtime.join(Duration::MAX).unwrap();
            assert_stopped(bench, &id);
        });
    }
}

#[test]
fn a_stopping_worker_waits_for_a_slow_adoption() {
    on_sqlite(|bench| {
        let (id, config) = abandoned_task(bench);
        let mut raw = bench.place.raw();
        raw.run("BEGIN IMMEDIATE");
        let runtime = Runtime::start(config).unwrap();
        local(runtime.handle().answers());
        runtime.handle().shut_down(Duration::from_secs(6));
        // A worker without tasks gives up on the store after 5 s.
        runtime.join(Duration::from_secs(6));
        raw.run("COMMIT");
        runtime.join(Duration::MAX).unwrap();
        assert_stopped(bench, &id);
    });
}

#[track_caller]
fn assert_stopped(bench: &Bench, id: &str) {
    assert_eq!(
        bench.steps(id),
        ["queued>running run.started.ok", "running>queued run.queued.shutdown"]
    );
    assert!(task_processes(bench).is_empty(), "the worker left running tasks");
}

/// Other tasks go on, and a worker can exit.
#[test]
fn a_paused_guardian_delays_only_the_adoption_of_its_own_task() {
    on_engines(|bench| {
        let words = ["--concurrency", "1"];
        let first = bench.worker(&words).ready();
        let mut ids = vec![bench.submit(&waits(0))];
        started(bench, 1);
        let paused = guardians(bench)[0];
        first.kill();
        machine::stop(paused);
        let mut second = bench.worker(&words).ready();
        ids.push(bench.submit(&waits(3)));
        started(bench, 2);
        touch(bench, "go");
        bench.until_status(&ids[1], "failed");
        second.signal(Signal::TERM);
        second.leaves_with(0);
        bench.work(&["--once"]);
        assert_eq!(bench.run(&ids[0]).status, "running");
        signal(paused, Signal::CONT);
        bench.work(&["--until-empty"]);
        assert_ended_once(bench, &ids, &[0, 3]);
    });
}

#[test]
fn a_guardian_that_does_not_answer_does_not_affect_other_tasks() {
    on_engines(|bench| {
        let words = ["--concurrency", "4", "--lease-ttl", "20s", "--tick", "1s"];
        let first = bench.worker(&words).ready();
        let ids = bench.submit_all(&[waits(0), waits(3), waits(4)]);
        let lines = until(|| match bench.lines("starts") {
            lines if lines.len() == 3 => Ok(lines),
            lines => Err(format!("{lines:?}")),
        });
        let silent = lines[0].split(' ').next().unwrap().to_owned();
        let leader = lines[0].rsplit(' ').next().unwrap().parse().unwrap();
        let guardian = machine::parent(leader).unwrap();
        let answering: Vec<_> = ids.iter().filter(|id| **id != silent).collect();
        let dead = owner(bench, &ids[0]);
        first.kill();
        machine::stop(guardian);
        let _second = bench.worker(&words).ready();
        until_adopted(bench, answering.clone(), &dead);
        // Waits until the leases that the second worker wrote at the adoption were renewed too.
        let expiries = answering.iter().map(|id| bench.run(id).lease_expires_at.unwrap());
        let latest = expiries.fold(0.0, f64::max);
        for id in &answering {
            until(|| match bench.run(id).lease_expires_at {
                Some(at) if at > latest + 20.0 => Ok(()),
                at => Err(format!("{at:?} after {latest}")),
            });
        }
        assert_eq!(bench.lines("starts").len(), 3);
        assert_eq!(owner(bench, &silent), dead);
        touch(bench, "go");
        for id in &answering {
            until(|| match bench.run(id) {
                task if task.ended_at.is_some() && task.lease_attempts == 1 => Ok(()),
                task => Err(format!("{task:?}")),
            });
        }
        signal(guardian, Signal::CONT);
        until(|| match bench.run(&silent) {
            task if task.ended_at.is_some() => Ok(()),
            task => Err(format!("{task:?}")),
        });
    });
}

#[test]
fn the_next_worker_carries_out_a_cancel_requested_while_none_lived() {
    on_engines(|bench| {
        let first = bench.worker(&WORDS).ready();
        let id = bench.submit(&waits(0));
        let pids = started(bench, 1);
        first.kill();
        let cancel = bench.program(["cancel", &id]).output().unwrap();
        assert!(cancel.status.success(), "{cancel:?}");
        assert_eq!(bench.run(&id).status, "running");
        let _second = bench.worker(&WORDS).ready();
        bench.until_status(&id, "cancelled");
        assert!(!machine::is_alive(pids[0]), "the task is still alive");
        assert_eq!(bench.lines("starts").len(), 1);
    });
}

/// After SIGTERM, one task needs longer than the default grace period, and longer than its lease lasts. The other task
/// has a timeout.
#[test]
fn an_adopted_task_keeps_its_grace_period_and_its_timeout() {
    on_engines(|bench| {
        let words = ["--concurrency", "2", "--lease-ttl", "10s", "--grace", "command=10m"];
        let first = bench.worker(&words).ready();
        let saves = format!(
            "trap 'sleep 11; echo saved >>saved; exit' TERM; {STARTS}; while :; do sleep 0.05; done"
        );
        let saves = bench.submit_script(&[], &saves);
        let overdue = bench.submit_script(&["--timeout", "3"], &format!("{STARTS}; sleep 600"));
        started(bench, 2);
        let dead = owner(bench, &saves);
        first.kill();
        let _second = bench.worker(&["--concurrency", "2", "--lease-ttl", "10s"]).ready();
        until_adopted(bench, [&saves], &dead);
        bench.queue().cancel(&saves, &Principal::operator("test")).unwrap();
        bench.until_status(&saves, "cancelled");
        assert_eq!(bench.lines("saved"), ["saved"]);
        let overdue = bench.until_status(&overdue, "timed_out");
        assert_eq!(overdue.status_reason_summary.unwrap(), "the task took longer than its 3 s");
    });
}

/// Another program that can read the directory of a task may connect to its guardian. The worker connects again, and
/// the task is not started a second time.
#[test]
fn a_worker_reconnects_to_a_guardian_that_obeyed_another_connection() {
    on_engines(|bench| {
        let worker = bench.worker(&WORDS).ready();
        let ids = bench.submit_all(&[waits(3), waits(4)]);
        started(bench, 2);
        for id in &ids {
            drop(local(Guardian::connect(&attempt_dir(bench, id))).unwrap());
        }
        until(|| match worker.log().matches("another connection took over the guardian").count() {
            2 => Ok(()),
            _ => Err(worker.log()),
        });
        bench.queue().cancel(&ids[0], &Principal::operator("test")).unwrap();
        bench.until_status(&ids[0], "cancelled");
        touch(bench, "go");
        bench.until_status(&ids[1], "failed");
        let task = bench.run(&ids[1]);
        assert_eq!((task.exit_code, task.lease_attempts), (Some(4), 1));
        assert_eq!(bench.lines("starts").len(), 2);
    });
}

/// Otherwise, workers that die too early would use up the attempts of the task.
///
/// In a process of its own: a process that a parallel test is starting may inherit the lock of the slot for a moment.
#[test]
fn a_start_that_a_killed_worker_did_not_finish_is_not_counted() {
    alone(|| {
        engines()
            .into_iter()
            .for_each(|engine| unfinished_starts_are_not_counted(&Bench::new(engine)));
    });
}

/// This test writes the claims directly, so the history lacks them. That is why it does not check the whole history.
fn unfinished_starts_are_not_counted(bench: &Bench) {
    let id = bench.submit(&sh("echo start >>starts"));
    let store_id = bench.queue().read(&store_id()).unwrap();
    for attempt in 1..=4 {
        // The traces of a worker that died after it had created the attempt directory, but before the guardian.
        let slot = Slot::take(&bench.file(".local/state/leasehold"), &store_id).unwrap();
        slot.enlist("host:gone").unwrap();
        AttemptDir::create(slot.path(), &id, attempt, 1 << 20).unwrap();
        drop(slot);
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'host:gone', lease_attempts = {attempt}, lease_expires_at = 9e9"
        ));
        bench.work(&["--once", "--target", "elsewhere"]);
        assert_eq!(bench.run(&id).status, "queued");
    }
    assert_eq!(bench.steps(&id), ["running>queued run.queued.start_failed"; 4]);
    bench.work(&["--once"]);
    assert_eq!(bench.run(&id).status, "completed");
    assert_eq!(bench.lines("starts").len(), 1);
}

/// The kills hit workers that claim, start or adopt tasks, or write outcomes.
#[test]
fn workers_killed_at_any_moment_lose_no_task_and_start_none_twice() {
    on_engines(|bench| {
        let tasks: Vec<_> = (0..testkit::repeats(40))
            .map(|number| {
                let code = number % 3;
                let length = 1 + number % 9;
                sh(format!("echo $LEASEHOLD_TASK_ID >>starts; sleep 0.{length}; exit {code}"))
            })
            .collect();
        let ids = bench.submit_all(&tasks);
        let mut kills = 0_u64;
        while bench.statuses().keys().any(|status| status == "queued" || status == "running") {
            assert!(kills < 500, "{:?}", bench.statuses());
            let worker = bench.worker(&WORDS);
            // Each worker lives for another time, so that the kills hit different steps. The times grow, for slow
            // machines.
            std::thread::sleep(Duration::from_millis(20 + kills * 7919 % (400 + 20 * kills)));
            worker.kill();
            kills += 1;
        }
        for (number, id) in ids.iter().enumerate() {
            let task = bench.run(id);
            assert_eq!(task.exit_code, i32::try_from(number % 3).ok(), "{:?}", bench.steps(id));
        }
        let mut starts = bench.lines("starts");
        starts.sort();
        let mut ids = ids;
        ids.sort();
        assert_eq!(starts, ids, "every task must start exactly once");
        println!("{}: {kills} workers were killed", bench.engine());
    });
}
