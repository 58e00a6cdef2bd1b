//! The integration tests. They are one program, so that they are linked once and share one pool of threads.
//!
//! A test that changes or measures its own process calls `testkit::processes::alone`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod agents;
mod cli;
mod conformance;
mod crash;
mod embedding;
mod fuzz;
mod group_commit;
mod guardian;
mod hosts;
mod li;
mod model;
mod processes;
mod releases;
mod serve;
mod soak;
mod store;
mod worker;
mod worktrees;

// The fuzz checks compile two files of the library, which import these from the crate root.
use fuzz::checks::guardian::{domain, process};

const PROGRAM: &str = env!("CARGO_BIN_EXE_leasehold");

fn is_release_build() -> bool {
    PROGRAM.ends_with("/dist/leasehold")
}
