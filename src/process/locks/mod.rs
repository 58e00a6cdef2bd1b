//! The locks of this machine. The kernel frees each when its last holder dies, so a free lock proves a death.
//!
//! | lock | holder | meaning | code |
//! |---|---|---|---|
//! | `STORE/SLOT/lock` | a worker | the slot's attempts are its own | [`slot`] |
//! | `guard.lock` of an attempt | its guardian | the guardian is alive | `guardian::process::opening` |
//! | `TOKEN.lock` in the lock directory | a task's worker or guardian | no other task with this token runs | [`machine_lock`] |
//! | a byte of `ids`, for an id | a worker, or a task's guardian | it may be alive | `machine_lock::id_lock` |
//! | a byte of `ids`, for a GPU or a ticket | a guardian, or a waiting worker | the GPU is taken or reserved | `machine_lock::bytes` |
//! | a byte of the store's directory | a worker, or a guardian | a kept lease has an owner | [`presence`] |
//! | SQLite's own, on the store | each connection | the store is in use | [`sqlite_file`] |
//! | a directory, briefly | one process | its turn, such as to remove old logs | `disk::DirectoryLock` |
//! | `worktrees/TREE.lock` | whoever uses the tree | it must not be changed or removed | `worktree::tree` |
//! | an environment snapshot | its submitter | its tasks are not stored yet | `environment::snapshot` |
//! | the background worker's file | its supervisor | there is one per store and user | `cli::place` |
//! | an archive, the tokens, the ended sessions | their writer | one writer at a time | `cli::archive`, `server::access` |
//!
//! [`lock_table`] and [`file_users`] find a holder without taking its lock.

pub(crate) mod file_users;
pub(crate) mod lock_table;
pub mod machine_lock;
pub(crate) mod presence;
pub mod slot;
pub(crate) mod sqlite_file;
