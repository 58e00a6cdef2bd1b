//! Crash tests: real workers, guardians and tasks get SIGKILL or SIGSTOP, on every engine.
//!
//! After each test, every task has a consistent history and no process is left: see [`aftermath`].
//!
//! `cargo test --test crash` uses small counts and takes a minute. `LEASEHOLD_ROUNDS=200` runs the full test: 200
//! rounds of kills, 100 of pauses, 1,000 cancels, 50 tasks at once. `LEASEHOLD_ROUNDS=20` runs a tenth of that.
//! Add `-- --nocapture` to see the measured times.

#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod adopting;
mod aftermath;
#[path = "../support/bench.rs"]
mod bench;
mod beside;
mod cancelling;
mod chance;
mod floods;
mod judging;
mod limits;
#[path = "../support/limits.rs"]
mod limits_used;
#[path = "../support/machine.rs"]
mod machine;
mod numbers;
mod outages;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/processes.rs"]
mod processes;
#[path = "../support/proxy.rs"]
mod proxy;
#[path = "../support/random.rs"]
mod random;
mod refusing;
mod schedules;
#[path = "../support/skips.rs"]
mod skips;
mod starting;
mod stopped;
mod tasks;
mod unattended;

/// A count for a test: `small`, or more if `LEASEHOLD_ROUNDS` asks for a larger share of `full`.
pub(crate) fn count(small: usize, full: usize) -> usize {
    const ALL: usize = 200;
    let rounds = std::env::var("LEASEHOLD_ROUNDS").ok();
    let rounds = rounds.map_or(0, |text| text.parse().expect("LEASEHOLD_ROUNDS is a number"));
    small.max(full * rounds / ALL)
}
