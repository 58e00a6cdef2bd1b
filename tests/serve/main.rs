//! `leasehold serve` and `leasehold mcp` as their clients see them, on every engine.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod abuse;
mod access;
mod agents;
mod api;
mod batches;
#[path = "../support/bench.rs"]
mod bench;
mod bounds;
mod client;
mod counts;
mod edits;
mod live;
#[path = "../support/machine.rs"]
mod machine;
mod mcp;
mod metrics;
mod operate;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
mod proxy;
#[path = "../support/replay.rs"]
mod replay;
mod report;
mod schemas;
mod sessions;
#[path = "../support/skips.rs"]
mod skips;
mod submitters;
mod tokens;
