//! Machine-local locks. The kernel releases them when their holder exits, so they also serve as liveness checks.
//!
//! | lock | holder | purpose | code |
//! |---|---|---|---|
//! | `STORE/SLOT/lock` | a worker | gives it sole ownership of the slot's attempts | [`slot`] |
//! | `guard.lock` of an attempt | its guardian | shows that the guardian is alive | `guardian::process::opening` |
//! | `TOKEN.lock` in the lock directory | a task's worker or guardian | serializes tasks with this token | [`machine_lock`] |
//! | a byte of `ids`, for an id | a worker, or a task's guardian | shows that the worker or task may still be running | `machine_lock::id_lock` |
//! | a byte of `ids`, for a GPU or a ticket | a guardian, or a waiting worker | assigns or reserves a GPU | `machine_lock::bytes` |
//! | a range of `ids`, for CPUs or memory | a task's worker or guardian | counts towards the machine's capacity | `machine_lock::amounts` |
//! | `gpu-health-UID.json` in the lock directory, briefly | a worker | serializes updates of the GPUs' health | `machine_lock::own_file` |
//! | a byte of `/`, for a token or a GPU | the holder of that lock | keeps it held if its file is deleted | `machine_lock::backup` |
//! | a wait file in a task's directory | a process of the task that waits for other tasks | lends them its slot | `guardian::client::waits` |
//! | a byte of the store's directory | a worker, or a guardian | shows that a kept lease's owner is alive | [`presence`] |
//! | SQLite's own, on the store | each connection | shows that the store is in use | [`sqlite_file`] |
//! | a directory, briefly | any process | serializes maintenance, such as log cleanup | `disk::DirectoryLock` |
//! | `worktrees/TREE.lock` | the process using the worktree | stops others from changing or removing it | `worktree::tree` |
//! | `checks/REPOSITORY/turn-N` | a runner, during an agent's check | lets checks that share the network take turns | `runner::turns` |
//! | `checks/REPOSITORY/base-HASH` | a runner that checks a base | makes the others wait for its result | `runner::diagnosis` |
//! | an environment snapshot | its submitter | prevents cleanup until its tasks are stored | `environment::snapshot` |
//! | the background worker's file | its supervisor | allows one background worker per store and user | `cli::place` |
//! | an archive, the tokens, the ended sessions | the writing process | serializes writes | `cli::archive`, `server::access` |
//!
//! [`LockTable`](super::LockTable) and [`file_users`] find a holder without taking its lock.

pub(crate) mod file_users;
pub mod machine_lock;
pub(crate) mod presence;
pub mod slot;
pub(crate) mod sqlite_file;
