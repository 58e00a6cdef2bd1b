//! Tests of the store on both engines: query plans, races, crashes, and stores that other programs wrote.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod args;
mod batch;
mod busy;
mod cached;
mod children;
mod disk;
mod edges;
mod events;
mod hot;
mod keys;
mod kill;
mod kit;
mod many;
mod migrations;
mod moments;
mod notifications;
mod opening;
mod opening_postgres;
mod original;
mod outstanding;
mod pauses;
mod peer;
#[path = "../support/mod.rs"]
mod places;
mod plans;
#[path = "../support/polling.rs"]
mod polling;
mod races;
mod read_only;
mod reading;
mod ready;
mod requests;
mod schema;
mod sequences;
#[path = "../support/skips.rs"]
mod skips;
mod steps;
mod terminal;
mod whys;
