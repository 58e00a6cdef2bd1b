//! Tasks whose worker exits while another one with the same state directory is running.

use leasehold::internal::StateDbExt;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use rustix::process::Signal;
use testkit::bench::{needing, on_engines, on_sqlite, sh};
use testkit::polling::{check, until};

use crate::worker::background::{JOB, assert_completes, until_started};
use crate::worker::support::until_logged;

#[test]
fn a_worker_that_started_before_the_old_one_had_left_adopts_its_task() {
    on_engines(|bench| {
        let mut old = bench.worker(&[]);
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let new = bench.worker(&[]).ready();
        old.signal(Signal::USR1);
        old.leaves_with(0);
        until_logged(&new, "adopted");
        assert_completes(bench, &id, 1);

        // Otherwise a long-lived worker would use up all slots.
        let store_id = bench.queue().read(&store_id()).unwrap();
        let state = bench.file(".local/state/leasehold");
        until(|| match Slot::take(&state, &store_id).unwrap() {
            slot if slot.path().ends_with("0") => Ok(()),
            _ => Err("the slot of the old worker is still held".into()),
        });
    });
}

#[test]
fn a_running_worker_stores_the_result_that_a_killed_one_left() {
    on_engines(|bench| {
        let first = bench.worker(&[]);
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let _second = bench.worker(&[]).ready();
        first.kill();
        assert_completes(bench, &id, 1);
    });
}

#[test]
fn a_live_worker_keeps_its_task_although_its_slot_is_not_locked() {
    on_sqlite(|bench| {
        let _owner = bench.worker(&["--advertise", "a"]).ready();
        let _other = bench.worker(&["--lease-ttl", "5s"]).ready();
        let dead = bench.worker(&["--advertise", "b"]).ready();
        let store_id = bench.queue().read(&store_id()).unwrap();
        std::fs::remove_dir_all(bench.file(&format!(".local/state/leasehold/{store_id}/0")))
            .unwrap();
        let id = bench.submit(&needing("a", sh(JOB)));
        let orphan = bench.submit(&needing("b", sh(JOB)));
        until_started(bench, 2);
        let (owned_by, dead_id) = (bench.run(&id).leased_by, bench.run(&orphan).leased_by);

        // By the time this orphan is adopted, the other worker has seen the unlocked slot for long enough.
        dead.kill();
        until(|| check(bench.run(&orphan).leased_by != dead_id, "the orphan is not adopted"));
        assert_eq!(bench.run(&id).leased_by, owned_by);
        assert_completes(bench, &id, 2);
        assert_completes(bench, &orphan, 2);
    });
}
