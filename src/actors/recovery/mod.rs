//! Recovers tasks after a crash.
//!
//! | what died | what happens | where |
//! |---|---|---|
//! | an actor | it is restarted, and a new ExecutorActor reconnects to the guardian | `supervisor` |
//! | a worker, and another one starts on its machine | that one takes its slot, adopts running tasks and stores finished outcomes | [`adopt`] |
//! | a worker, while another one is running on its machine | the same, once the slot has stayed free | [`orphans`] |
//! | a worker, and nothing replaces it | the guardian kills the task at its deadline, and any worker requeues it when the lease expires | `reaper` |
//! | a guardian | its worker kills the leftover processes and requeues the task | `executor` |
//! | a worker and the guardian | the next worker does the same | [`abandoned`] |
//! | everything, in an orderly shutdown | the guardian records a stop, and this worker or the next requeues the task | `process::shutdown` |
//! | the owner of a kept lease, and no slot has the attempt | it is requeued once its locks are free and no process is left | [`ownerless`] |
//! | the store, and a backup was restored | the same, once at the worker's start | [`ownerless`] |
//!
//! A kept lease never expires, and its task has no kill deadline. A task fails once it has lost too many leases.

mod abandoned;
pub(super) mod adopt;
pub(crate) mod orphans;
pub(super) mod ownerless;
