//! Runs one task as a process of this machine, and ends it.
//!
//! A task ends when its leader, the process that was started, exits. Other processes may still hold
//! its pipes. They are killed before the leader is reaped: until then, the kernel gives the number
//! of the process group to nobody else.
//!
//! | part | purpose |
//! |---|---|
//! | [`TaskCommand`] | what to start: arguments, environment, directory, temporary file |
//! | [`child_environment`], [`Inherit`] | the environment of a task |
//! | [`SpawnError`] | why a task could not be started, and what to do |
//! | [`Ending`] | how a task ended, and its last output |
//! | [`direct`] | runs a task as a direct child of this process |
//! | [`guardian`](crate::guardian) | runs a task under a process that outlives this one |
//! | [`cgroup`] | finds out whether each task can have its own cgroup |
//! | [`machine_lock`] | locks of this machine, which a task holds until its last process has ended |
//!
//! Nothing here knows a database, a lease or an actor.

pub mod cgroup;
pub mod damage;
pub mod direct;

pub(crate) mod boot_time;
pub(crate) mod bounded;
pub(crate) mod children;
mod command;
pub(crate) mod compat;
pub(crate) mod disk;
mod ending;
mod environment;
pub(crate) mod exit_watch;
pub mod file_system;
pub(crate) mod file_users;
pub(crate) mod fnv;
pub(crate) mod helper;
pub(crate) mod launch;
pub(crate) mod leader;
pub mod libpq;
pub(crate) mod lock_table;
pub mod machine_lock;
mod output;
pub(crate) mod presence;
pub(crate) mod probe;
pub(crate) mod program;
mod quick_spawn;
pub mod reserve;
pub(crate) mod search_path;
pub(crate) mod shared_fork;
pub mod signals;
pub mod slot;
pub(crate) mod spawn;
pub(crate) mod spawn_error;
pub(crate) mod sqlite_file;
pub(crate) mod start_step;
pub(crate) mod stdin;
pub(crate) mod sys;
mod tail;
pub(crate) mod temp_file;
pub(crate) mod tree_use;

pub use boot_time::BootTime;
pub use command::{TaskCommand, TaskIdentity, TempFile};
pub use ending::{End, Ending};
pub use environment::{Inherit, NoVariableName, child_environment};
pub(crate) use environment::{connection_variables, is_removed as is_withheld};
pub use helper::GuardianProgram;
pub use lock_table::LockTable;
pub(crate) use probe::{ProbeError, Probes};
pub use program::check_program;
pub use spawn_error::{SpawnError, SpawnFault};
pub use tail::{TAIL_BYTES, Tail};
pub use tree_use::{TreeUse, programs_below};

// A released path. Nothing in this layer uses it.
pub use crate::compat::guardian;
