//! The command line, run as users run it, on every engine.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod addresses;
mod batch_verbs;
mod bounds;
mod cancelling;
mod configuring;
mod connecting;
mod cron;
mod diffing;
mod docs;
mod doctoring;
mod each;
mod each_formats;
mod editing;
mod encodings;
mod events;
mod graphs;
mod keys;
mod killing;
mod looks;
mod many;
mod many_bytes;
mod mistakes;
mod newcomer;
mod notation;
mod noticing;
mod output;
mod pausing;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
mod program;
mod pruning;
mod reading;
mod reasons;
mod references;
mod refusals;
mod retrying;
mod secrets;
mod service;
mod settings_reference;
mod sizes;
#[path = "../support/skips.rs"]
mod skips;
mod strangers;
mod submitters;
mod submitting;
mod supposing;
mod terminal;
mod usage;
mod verifying;
