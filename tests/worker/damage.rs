//! Attempt directories that a power failure damaged, and cleanups that fail at first.

use leasehold::internal::StateDbExt;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use rustix::process::Signal;
use testkit::bench::{Bench, on_engines, sh};
use testkit::machine;
use testkit::polling::until;

use crate::worker::support::until_logged_times;

/// Damages the directory of the first attempt, as a power failure damages files that were never synced. The task must
/// be requeued, and then complete.
fn assert_requeued_after(bench: &Bench, damage: impl Fn(&std::path::Path)) {
    let id = bench.submit(&sh("echo start >>starts"));
    let store_id = bench.queue().read(&store_id()).unwrap();
    let slot = Slot::take(&bench.file(".local/state/leasehold"), &store_id).unwrap();
    slot.enlist("host:gone").unwrap();
    let dir = AttemptDir::create(slot.path(), &id, 1, 1 << 20).unwrap();
    damage(dir.path());
    let runs = slot.path().join("runs");
    drop(slot);
    bench.place.raw().run(
        "UPDATE schedule_runs SET status = 'running', leased_by = 'host:gone', lease_attempts = 1, lease_expires_at = 9e9",
    );
    bench.work(&["--once", "--target", "elsewhere"]);
    assert_eq!(bench.steps(&id), ["running>queued run.queued.guardian_lost"]);
    assert_eq!(std::fs::read_dir(&runs).unwrap().count(), 0, "the attempt directory is removed");
    bench.work(&["--once"]);
    assert_eq!(bench.run(&id).status, "completed");
}

#[test]
fn a_task_whose_attempt_directory_is_damaged_is_requeued() {
    on_engines(|bench| {
        assert_requeued_after(bench, |dir| std::fs::write(dir.join("run.json"), "").unwrap());
    });
    on_engines(|bench| {
        assert_requeued_after(bench, |dir| {
            for name in ["run.json", "token", "guard.lock"] {
                std::fs::remove_file(dir.join(name)).unwrap();
            }
        });
    });
}

#[test]
fn a_task_whose_exit_record_is_damaged_is_requeued() {
    on_engines(|bench| {
        assert_requeued_after(bench, |dir| {
            std::fs::write(dir.join("out.log"), "").unwrap();
            std::fs::write(dir.join("exit.json"), [0; 300]).unwrap();
        });
    });
}

/// The task may be requeued only after the processes of the killed guardian are gone.
#[test]
fn a_failed_cleanup_is_retried_before_the_task_is_requeued() {
    on_engines(|bench| {
        let worker = bench.worker(&[]).ready();
        let id = bench.submit(&sh(
            "echo $LEASEHOLD_ATTEMPT $PPID >>starts; [ $LEASEHOLD_ATTEMPT = 2 ] || exec sleep 300",
        ));
        let line = until(|| bench.lines("starts").pop().ok_or_else(|| "not started".to_owned()));
        let guardian: u32 = line.rsplit(' ').next().unwrap().parse().unwrap();
        let store_id = bench.queue().read(&store_id()).unwrap();
        let slot = bench.file(".local/state/leasehold").join(store_id).join("0");
        let dir = AttemptDir::find(&slot, &id, 1).unwrap().unwrap();
        // While this lock is held, the guardian counts as alive.
        let lock = std::fs::File::open(dir.path().join("guard.lock")).unwrap();
        machine::stop(worker.pid());
        let pid = rustix::process::Pid::from_raw(i32::try_from(guardian).unwrap()).unwrap();
        rustix::process::kill_process(pid, Signal::KILL).unwrap();
        until(|| lock.try_lock().map_err(|error| error.to_string()));
        worker.signal(Signal::CONT);
        until_logged_times(&worker, "cannot kill the leftover processes of a task yet", 2);
        assert_eq!(bench.run(&id).status, "running");
        lock.unlock().unwrap();
        bench.until_status(&id, "completed");
        assert!(bench.steps(&id).contains(&"running>queued run.queued.guardian_lost".into()));
        assert_eq!(bench.lines("starts").len(), 2);
    });
}

/// Each start of a worker has its own name. The slot keeps the names until the tasks of those workers are adopted.
#[test]
fn a_worker_adopts_tasks_after_forty_thousand_restarts() {
    on_engines(|bench| {
        let id = bench.submit(&sh("true"));
        let store_id = bench.queue().read(&store_id()).unwrap();
        let slot = Slot::take(&bench.file(".local/state/leasehold"), &store_id).unwrap();
        let names = slot.path().join("incarnations");
        drop(slot);
        let starts: String = (0..40_000).map(|start| format!("host:{start}\n")).collect();
        std::fs::write(&names, starts).unwrap();
        bench.place.raw().run(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'host:7', lease_attempts = 1, lease_expires_at = 9e9",
        );
        bench.work(&["--once", "--target", "elsewhere"]);
        assert_eq!(bench.steps(&id), ["running>queued run.queued.start_failed"]);
        let kept = std::fs::read_to_string(&names).unwrap();
        assert_eq!(kept.lines().count(), 1, "only the name of the last worker");
    });
}
