//! Tests with a manual clock, counted ids and a stub launcher.
//!
//! A file with the name of an actor sends messages to that actor alone, on a [`stage`]. The others test the whole worker.

mod claim;
mod db;
mod executor;
mod heartbeat;
#[path = "../../../tests/support/src/manual.rs"]
mod manual;
mod options;
mod outbox;
mod pauses;
mod reaper;
mod restarts;
mod running;
mod scheduler;
mod schedules;
mod stage;
mod support;
mod ticks;

use crate::clock::Clock;
use crate::ids::IdSource;
