//! Workers that are killed between a claim and the start of its task.

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::ids::{IdSource, RandomIds};
use leasehold::internal::store::ops::{Claim, ClaimOutcome};
use leasehold::internal::store::{Mode, Moment, Store};
use rustix::process::Signal;
use testkit::bench::{Bench, sh};
use testkit::machine::{self, signal};
use testkit::polling::until;

use crate::crash::aftermath::{guardians, is_guardian, on_engines, task_processes};
use crate::crash::tasks::{STARTS, touch};

const RESTARTED: [&str; 4] = [
    "queued>running run.started.ok",
    "running>queued run.queued.start_failed",
    "queued>running run.started.ok",
    "running>completed run.completed.ok",
];

/// The claims are written in the name of a killed worker, since nothing can stop a worker between a claim and the start.
#[test]
fn a_task_that_was_claimed_but_not_started_is_requeued_at_once() {
    on_engines(|bench| {
        let first = bench.worker(&["--concurrency", "4"]).ready();
        let name = "SELECT worker_id AS value FROM leasehold_workers";
        let worker_id =
            until(|| bench.place.raw().texts(name).pop().flatten().ok_or("no heartbeat".into()));
        first.kill();
        let ids = bench.submit_all(&vec![sh(STARTS); 4]);
        let mut store = Store::open(&bench.place.store_url(), Mode::Write).unwrap();
        for task_id in &ids {
            let claim = Claim {
                task_id: task_id.clone(),
                concurrency_key: None,
                limits: Vec::new(),
                worker_id: worker_id.clone(),
                machine: None,
                lease_expires_at: Moment::FromNow(300.0),
                at: SystemClock.now(),
                transition_id: RandomIds.transition_id(),
            };
            assert_eq!(store.write(&claim).unwrap(), ClaimOutcome::Won { attempt: 1 });
        }

        let _next = bench.worker(&["--concurrency", "4"]).ready();
        bench.until_all("completed");
        ids.iter().for_each(|id| assert_eq!(bench.steps(id), RESTARTED));
        assert_eq!(bench.lines("starts").len(), 4);
    });
}

/// The guardian is paused before it has the lock of the attempt directory. When it continues, it must not start the
/// task. Until it has exited, no other attempt starts, since the guardian inherited a lock for the task.
#[test]
fn a_task_whose_guardian_was_just_starting_is_requeued_at_once_and_starts_once() {
    on_engines(|bench| {
        // The guardian reads this large input before it takes the lock. The test pauses it meanwhile.
        let stdin = vec![b'x'; 48 << 20];
        let script = format!("{STARTS}; until [ -e go ]; do sleep 0.1; done; wc -c >read");
        let (first, id, new_guardian) = loop {
            let worker = bench.worker(&["--concurrency", "1"]).ready();
            let app = sh(&script);
            let input = Some(stdin.clone());
            let id = bench.queue().submit_task_with(&app, TaskSettings::default(), input).unwrap();
            match pause_new_guardian(bench, worker.pid()) {
                Some(guardian) => break (worker, id, guardian),
                // Too late. The task may end, and the test tries the next one.
                None => {
                    touch(bench, "go");
                    bench.until_status(&id, "completed");
                    for name in ["go", "starts"] {
                        std::fs::remove_file(bench.file(name)).unwrap();
                    }
                }
            }
        };
        assert_eq!(bench.run(&id).status, "running");
        first.kill();
        touch(bench, "go");

        let _next = bench.worker(&["--concurrency", "1"]).ready();
        bench.until_status(&id, "queued");
        assert_eq!(bench.steps(&id), RESTARTED[..2]);
        signal(new_guardian, Signal::CONT);
        until(|| if machine::is_alive(new_guardian) { Err("it is alive".into()) } else { Ok(()) });
        bench.until_status(&id, "completed");
        assert_eq!(bench.steps(&id), RESTARTED);
        assert_eq!(bench.lines("starts").len(), 1);
        assert_eq!(bench.lines("read"), [stdin.len().to_string()]);
        assert!(task_processes(bench).is_empty());
    });
}

/// Pauses the first guardian of a worker. `None` if the guardian already has its lock.
fn pause_new_guardian(bench: &Bench, worker: u32) -> Option<u32> {
    let began = std::time::Instant::now();
    loop {
        // The worker's child is the fork server.
        let mut children = machine::born_of(worker).into_iter().flat_map(machine::born_of);
        if let Some(guardian) = children.find(|pid| is_guardian(*pid)) {
            signal(guardian, Signal::STOP);
            until(|| match machine::state(guardian) {
                Some('T') | None => Ok(()),
                state => Err(format!("{state:?}")),
            });
            if guardians(bench).is_empty() && machine::is_alive(guardian) {
                return Some(guardian);
            }
            signal(guardian, Signal::CONT);
            return None;
        }
        assert!(began.elapsed() < testkit::polling::PATIENCE, "no guardian has started");
    }
}
