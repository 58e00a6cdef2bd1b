//! Guardians, tested with the real program, real tasks and real signals.
//!
//! A test that counts its descriptors, or kills a worker, does so in a separate process.
#![cfg(target_os = "linux")]
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod cgroups;
mod endings;
mod forked;
mod leaks;
mod leftovers;
mod locks;
mod logs;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/processes.rs"]
mod processes;
#[path = "../support/skips.rs"]
mod skips;
#[path = "../support/small_disk.rs"]
mod small_disk;
mod starting;
mod support;
mod task_world;
mod trees;
mod workers;
