//! Tasks in git worktrees, with the real git.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod agents;
mod bases;
#[path = "../support/bench.rs"]
mod bench;
mod branches;
mod crashes;
mod keeping;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
mod preparing;
#[path = "../support/skips.rs"]
mod skips;
mod support;
mod tampering;
