//! A model of the lease protocol. The search visits every possible order of events within small bounds.
//!
//! The model has one task, its guardians, a reaper, and workers on two machines. Workers crash, pause, drain, detach
//! and adopt. Answers get lost, guardians are killed, and users cancel. In one mode the task has a completion contract.
//! In two modes its lease is kept by a lock (`keeping`).
//!
//! Its workers decide by the product's own adoption and deadline [`rules`].
//!
//! The chosen protocol must keep every promise and reach every possibility ([`properties`]). Each mutant has one flaw
//! ([`flaws::Flaw`]) and must fail as [`table`] says. This proves that the tests can fail, and that each decision is
//! needed.
//!
//! `cargo test --test suite model::` searches within small bounds and takes seconds. `.ci/run model` does the full
//! search, and prints the table.
//!
//! Simplifications:
//! * Time is a small integer. The model's kill deadline is the end of the grace period, so a task dies at it.
//! * A worker waits for one answer at a time. It reads the row and decides in one step. The database checks the
//!   precondition of each write when it applies the write.
//! * Messages between a worker and a guardian arrive at once. A worker that dies between an adoption and its EXTEND
//!   message is a crash between `Apply` and `Deliver`.
//! * The limit of attempts counts claims.
//!
//! The model leaves out stopped guardians, the timeout of a task, a second task, a second slot on a machine, and jumps
//! of the wall clock.

mod actions;
mod answers;
pub mod bounds;
mod database;
mod flaws;
mod guardian;
mod judging;
mod keeping;
pub mod properties;
pub mod protocol;
mod requests;
pub mod rules;
pub mod search;
mod steps;
pub mod table;
mod worker;
mod world;

pub use world::{Row, Status};
