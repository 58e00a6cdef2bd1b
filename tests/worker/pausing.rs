//! Pauses while workers run.

use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::transition::Principal;
use testkit::bench::{command, on_engines, sh};

use crate::worker::support::{printed, until_logged};

/// With a tick of an hour, workers can only notice the resume by looking for changes.
#[test]
fn running_tasks_outlast_a_pause_and_a_resume_wakes_every_worker() {
    on_engines(|bench| {
        let workers =
            [(); 2].map(|()| bench.worker(&["--concurrency", "4", "--tick", "1h"]).ready());
        let running = bench.submit(&sh("until [ -e go ]; do sleep 0.1; done"));
        bench.until_status(&running, "running");
        printed(bench, &["pause", "--kind", "command"]);
        let held: Vec<String> = (0..20).map(|_| bench.submit(&command("true", &[]))).collect();
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_status(&running, "completed");
        // Both workers have read the queue and skipped the paused tasks.
        for worker in &workers {
            until_logged(worker, "paused: the kind \"command\"");
        }
        for id in &held {
            assert_eq!(bench.run(id).status, "queued");
            assert_eq!(bench.run(id).lease_attempts, 0);
        }
        printed(bench, &["resume", "--kind", "command"]);
        bench.until_all("completed");
    });
}

#[test]
fn until_empty_does_not_wait_for_paused_tasks() {
    on_engines(|bench| {
        let held = bench.submit(&command("true", &[]));
        let later = bench.program(["submit", "--after", "1h", "command", "--", "true"]).output();
        assert!(later.unwrap().status.success());
        let other = bench
            .submit(&leasehold::internal::domain::task::TaskApplication::new("agent", "daytona"));
        bench
            .queue()
            .pause(Scope::kind("command").unwrap(), Principal::operator("ada"), None)
            .unwrap();
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&held).status, "queued");
        assert_eq!(bench.run(&other).status, "queued");
        bench.work(&["--once"]);
        assert_eq!(bench.run(&held).status, "queued");
        bench.queue().resume(&Scope::kind("command").unwrap()).unwrap();
        bench.work(&["--once"]);
        assert_eq!(bench.run(&held).status, "completed");
    });
}
