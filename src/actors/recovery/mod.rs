//! Recovers the tasks of whatever has died.
//!
//! | what died | what happens | where |
//! |---|---|---|
//! | an actor | it is restarted, and a new ExecutorActor reconnects to the guardian | `supervisor` |
//! | a worker, and another one starts on its machine | that one takes its slot, adopts running tasks and stores finished outcomes | [`adopt`] |
//! | a worker, beside one that is running | the same, once the slot has stayed free | [`orphans`] |
//! | a worker, and none follows | the guardian kills the task at its deadline, and any worker requeues it when the lease expires | `reaper` |
//! | a guardian | its worker kills the leftover processes and requeues the task | `executor` |
//! | a worker and the guardian | the next worker does the same | [`abandoned`] |
//! | the owner of a kept lease, and no slot has the attempt | it is requeued once its locks are free and no process is left | [`ownerless`] |
//! | the store, and a backup was restored | the same, once at the worker's start | [`ownerless`] |
//!
//! A kept lease has no expiry, and its task no kill deadline. Each lost lease counts, and too many fail the task.

mod abandoned;
pub(super) mod adopt;
mod compat;
pub(crate) mod orphans;
pub(super) mod ownerless;
