//! Schedules while workers are killed at random.

use std::time::Duration;

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::polling::until;
use testkit::random::Chance;

use crate::crash::aftermath::on_engines;

const WORKERS: usize = 4;

#[test]
fn each_firing_submits_one_task_although_its_worker_is_killed_at_that_moment() {
    on_engines(|bench| {
        let mut chance = Chance::new(SystemClock.now().to_bits());
        let add = ["schedule", "add", "often", "0 0 1 1 *", "--overlap", "queue", "--", "true"];
        assert!(bench.program(add).output().unwrap().status.success());
        let start = || bench.worker(&["--tick", "50ms"]);
        let mut workers: Vec<_> = (0..WORKERS).map(|_| start().ready()).collect();
        let firings = testkit::repeats(40);
        for firing in 1..=firings {
            let at = SystemClock.now();
            bench.place.raw().run(&format!("UPDATE leasehold_schedules SET next_at = {at}"));
            std::thread::sleep(Duration::from_millis(chance.below(80)));
            let victim = usize::try_from(chance.below(WORKERS as u64)).unwrap();
            std::mem::replace(&mut workers[victim], start()).kill();
            until(|| match bench.runs().len() {
                count if count >= firing => Ok(()),
                count => Err(format!("{count} tasks after {firing} firings")),
            });
        }
        // Whether the tasks have ended by now does not matter here.
        drop(workers);
        assert_eq!(bench.runs().len(), firings);
        bench.assert_consistent();
    });
}
