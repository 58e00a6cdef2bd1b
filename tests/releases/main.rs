//! The stores and programs of earlier releases keep working. See README.md in this directory.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

#[path = "../support/bench.rs"]
mod bench;
mod fixture;
mod hosts;
mod library;
mod migrating;
mod programs;
mod stores;

#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/skips.rs"]
mod skips;
