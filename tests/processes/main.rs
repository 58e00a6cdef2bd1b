//! Tasks as direct children of the test, without a guardian.
//!
//! A test that counts its descriptors, or changes its limits, runs in a separate process ([`support::alone`]).
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod endings;
mod environment;
mod leaks;
mod output;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/processes.rs"]
mod processes;
#[path = "../support/skips.rs"]
mod skips;
mod spawn_errors;
mod stopping;
mod support;
