//! Group commit: many operations share one transaction. An operation reported as done is stored. A failed one is not.

mod busy;
mod commits;
mod deadlocks;
mod faults;
mod limits;
mod lost;
mod model;
mod operation;
mod plain;
mod proxy;
mod runtime;
mod small_disk;
mod submits;
mod support;
