//! Group commit: many operations share one transaction. An operation reported as done is stored. A failed one is not.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod busy;
mod commits;
mod deadlocks;
mod faults;
mod limits;
mod lost;
mod model;
mod operation;
#[path = "../support/mod.rs"]
mod places;
mod plain;
mod proxy;
mod runtime;
#[path = "../support/skips.rs"]
mod skips;
mod small_disk;
mod submits;
mod support;
