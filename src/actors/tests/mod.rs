//! Tests of the whole worker, with a manual clock, counted ids and a stub launcher.

#[path = "../../../tests/support/src/manual.rs"]
mod manual;
mod options;
mod pauses;
mod restarts;
mod running;
mod schedules;
mod support;
mod ticks;

use crate::clock::Clock;
use crate::ids::IdSource;
