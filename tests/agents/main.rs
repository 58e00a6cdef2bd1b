//! Coding agents, by recordings of the real programs, and the environment of tasks.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

#[path = "../support/bench.rs"]
mod bench;
mod environment;
mod failures;
mod parsing;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/replay.rs"]
mod replay;
mod replies;
mod results;
mod shell;
#[path = "../support/skips.rs"]
mod skips;
mod support;
