//! Guardians: small processes that each run one task at a time and outlive the worker.
//!
//! An attempt is alive if and only if a process holds the lock of its directory. No process id is trusted or signalled.
//! A worker reaches a task only through the guardian's socket.
//!
//! | part | purpose |
//! |---|---|
//! | `process` | the guardian process |
//! | `protocol` | messages, spec and file names that both sides use |
//! | [`ForkServer`] | starts guardians |
//! | [`Guardian`] | a worker's connection to a guardian |
//! | [`AttemptDir`] | the directory of an attempt |
//! | [`ExitRecord`] | how an attempt ended, written by its guardian |
//! | [`kill_leftovers`] | kills the processes that a killed guardian left |
//! | [`LogReader`] | reads the output of a task, during and after the attempt |
//!
//! Dropping a [`Guardian`] leaves the guardian and its task running. If no worker connects again, the guardian ends the
//! task at the kill deadline.
//!
//! A worker may be killed, stopped or swapped out, so it cannot guarantee that a task dies. A guardian can: it has no threads and
//! no database connection, and its clock is monotonic.

pub(crate) mod client;
pub(crate) mod process;
pub(crate) mod protocol;

pub use client::*;
