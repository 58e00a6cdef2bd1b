//! Crash tests: real workers, guardians and tasks get SIGKILL or SIGSTOP, on every engine.
//!
//! After each test, every task has a consistent history and no process is left: see [`aftermath`].
//!
//! `cargo test --test suite crash::` uses small counts and takes a minute. `LEASEHOLD_ROUNDS=200` runs the full test: 200
//! rounds of kills, 100 of pauses, 1,000 cancels, 50 tasks at once. `LEASEHOLD_ROUNDS=20` runs a tenth of that.
//! Add `-- --nocapture` to see the measured times.

mod adopting;
pub(crate) mod aftermath;
mod beside;
mod cancelling;
mod chance;
mod floods;
mod judging;
mod limits;
mod numbers;
mod outages;
mod refusing;
mod schedules;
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
