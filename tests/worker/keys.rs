//! Concurrency keys.

use testkit::bench::{Bench, needing, on_engines, sh};

use crate::worker::dying::short_lease_worker;

/// #9 and #18: in comparable systems two jobs overlapped. A permit expired while it was held, or a batch of claims
/// ignored the permit.
#[test]
fn tasks_with_one_concurrency_key_never_overlap() {
    on_engines(|bench| {
        let words = ["--concurrency", "4", "--advertise", "gpu-exclusive"];
        let _workers: Vec<_> = (0..4).map(|_| short_lease_worker(bench, &words)).collect();
        // `mkdir` fails if another task is inside. The first task holds the key for longer than a lease.
        let body = |seconds: &str| {
            let script = format!("mkdir inside || exit 9; sleep {seconds}; rmdir inside || exit 8");
            needing("gpu-exclusive", sh(script))
        };
        let mut apps = vec![body("11")];
        apps.extend(vec![body("0.05"); 11]);
        // Tasks without the key do not wait.
        apps.extend(vec![sh("true"); 4]);
        bench.submit_all(&apps);
        bench.until_all("completed");
        let attempts =
            bench.texts("SELECT DISTINCT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs");
        assert_eq!(attempts, ["1"]);
    });
}

fn submit(bench: &Bench, options: &[&str], script: &str) -> String {
    bench.submit_script(&[&["--needs", "gpu-exclusive"], options].concat(), script)
}

/// #14: in a comparable system, a scheduled job blocked jobs that could have had its lock at once.
#[test]
fn a_scheduled_task_does_not_hold_its_concurrency_key() {
    on_engines(|bench| {
        let later = submit(bench, &["--after", "1h"], "true");
        let now = submit(bench, &[], "true");
        let _worker = bench.worker(&["--advertise", "gpu-exclusive"]).ready();
        bench.until_status(&now, "completed");
        assert_eq!(bench.run(&later).status, "waiting_dependency");
    });
}

/// #16: in a comparable system, a retry failed for good because another job held its key meanwhile.
#[test]
fn a_retry_waits_while_another_task_has_its_concurrency_key() {
    on_engines(|bench| {
        let options = ["--max-failures", "1000", "--backoff", "0.3", "--backoff-cap", "0.3"];
        // The other task may need several pauses until it gets the key.
        let first = submit(bench, &options, "echo first >>order; [ -e go ]");
        let script = "echo other >>order; until [ -e go ]; do sleep 0.1; done; echo done >>order";
        let other = submit(bench, &[], script);
        let _worker = bench.worker(&["--concurrency", "4", "--advertise", "gpu-exclusive"]).ready();
        bench.until_status(&other, "running");
        bench.until_status(&first, "queued");
        // A task without the key passes the waiting one.
        let free = bench.submit(&sh("true"));
        bench.until_status(&free, "completed");
        assert_eq!(bench.run(&first).status, "queued");
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_status(&first, "completed");
        assert_eq!(bench.run(&other).status, "completed");
        let order = bench.lines("order").join(" ");
        assert!(order.ends_with("first other done first"), "{order}");
    });
}
