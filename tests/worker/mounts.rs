//! Tasks whose files are on a network mount that never answers.

use rustix::process::Signal;
use testkit::bench::{Bench, on_sqlite, sh};
use testkit::dead_mount::DeadMount;
use testkit::polling::until;

const OWNERS: [&str; 2] = ["guardians", "direct"];

fn on_each_owner(test: impl Fn(&Bench, &str, DeadMount) + Sync) {
    on_sqlite(|_| {
        std::thread::scope(|scope| {
            for owner in OWNERS {
                let Some(mount) = DeadMount::new() else { return };
                let test = &test;
                scope.spawn(move || {
                    test(&Bench::new(testkit::places::Engine::Sqlite), owner, mount)
                });
            }
        });
    });
}

#[test]
fn as_root_a_task_whose_directory_never_answers_is_requeued_and_blocks_nobody() {
    on_each_owner(|bench, owner, mount| {
        let cwd = mount.path().to_str().unwrap().to_owned();
        let stuck = bench.submit_script(&["--cwd", &cwd], "true");
        let mut worker =
            bench.worker(&["--concurrency", "2", "--supervision", owner, "--drain", "1s"]).ready();
        // Declared after the worker, the mount is dropped first. Otherwise a failing test would wait for a stuck
        // worker.
        let mount = mount;
        until(|| if mount.requests() > 0 { Ok(()) } else { Err("nobody has asked".into()) });
        let healthy = bench.submit(&sh("true"));
        bench.until_status(&healthy, "completed");

        let requeued = until(|| {
            let history = bench.history(&stuck);
            history.into_iter().nth(1).ok_or_else(|| format!("{:?}", bench.steps(&stuck)))
        });
        assert_eq!(requeued.reason_code, "run.queued.start_failed");
        let why = bench.run(&stuck).status_reason_summary.unwrap();
        assert_eq!(why, format!("the file system of {cwd:?} is not responding"));

        // The worker does not claim the stuck task again, and still runs others.
        let healthy = bench.submit(&sh("true"));
        bench.until_status(&healthy, "completed");
        assert_eq!(bench.run(&stuck).lease_attempts, 1);
        worker.signal(Signal::TERM);
        worker.leaves_with(0);

        drop(mount);
        std::fs::create_dir(&cwd).unwrap();
        bench.work(&["--until-empty", "--supervision", owner]);
        std::fs::remove_dir(&cwd).unwrap();
        assert_eq!(bench.run(&stuck).status, "completed");
    });
}

#[test]
fn as_root_a_worker_can_be_stopped_while_the_mount_of_an_expected_file_does_not_answer() {
    on_each_owner(|bench, owner, mount| {
        let file = mount.path().join("report");
        let id = bench.submit_script(&["--expect-file", file.to_str().unwrap()], "true");
        let mut worker = bench.worker(&["--supervision", owner, "--drain", "0s"]).ready();
        let mount = mount;
        until(|| if mount.requests() > 0 { Ok(()) } else { Err("nobody has asked".into()) });
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("queued", 1), "{run:?}");
    });
}
