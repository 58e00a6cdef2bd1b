//! The cost of an idle worker. It is a program of its own, since the writes of other tests in its PostgreSQL database would wake the worker.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

use std::time::Instant;

use testkit::bench::on_engines;
use testkit::machine::{resident_kib, thread_states, until_woken, wakeups};
use testkit::polling::{check, until};

const POLLS_PER_SECOND: f64 = 25.0;
/// The timer, the answer of the server, and one to spare.
const WAKEUPS_PER_POLL: f64 = 3.0;

/// A busy machine lowers the rate of wake-ups, so it cannot fail this test.
#[test]
fn an_idle_worker_wakes_only_to_poll() {
    on_engines(|bench| {
        let worker = bench.worker(&[]).ready();
        let pid = worker.pid();
        let is_asleep = || thread_states(pid).iter().all(|state| *state == 'S');
        until(|| {
            check(!bench.texts("SELECT worker_id AS value FROM workers").is_empty(), "no heartbeat")
        });
        let (woken, seconds) = until(|| {
            // The reaction to the last change must be over. A thread that spins never sleeps.
            until_woken(pid, wakeups, 40);
            check(is_asleep(), "a thread is always running")?;
            let (began, before) = (Instant::now(), wakeups(pid));
            until_woken(pid, wakeups, 50);
            Ok((wakeups(pid).saturating_sub(before) as f64, began.elapsed().as_secs_f64()))
        });
        let memory = resident_kib(pid) / 1024;
        println!("{}: {:.0} wake-ups per second, {memory} MiB", bench.engine(), woken / seconds);
        assert!(
            woken <= WAKEUPS_PER_POLL * (POLLS_PER_SECOND * seconds + 1.0),
            "{woken} wake-ups in {seconds} s"
        );
        assert!(memory < 30, "{memory} MiB");
    });
}
