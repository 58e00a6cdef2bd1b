//! What the queue needs from Linux. New system calls belong here.
//!
//! | folder | contents |
//! |---|---|
//! | `spawning/` | starts a [`TaskCommand`], and reports its [`Ending`] or a [`SpawnError`] |
//! | `locks/` | the locks of this machine, with a table of all of them |
//! | `files/` | disks that may be full, damaged, remote or unresponsive |
//!
//! The files beside them ask the kernel about clocks, cgroups, logins and other processes. Callers name each module without its folder.
//!
//! Nothing here knows a database, a lease or an actor.

pub(crate) mod boot_time;
pub(crate) mod capacity;
pub mod cgroup;
pub(crate) mod children;
mod files;
pub(crate) mod inhibitor;
mod locks;
pub(crate) mod login;
pub mod peer;
pub(crate) mod shutdown;
pub mod signals;
mod spawning;
pub(crate) mod stretch;
pub(crate) mod sys;
pub(crate) mod tag;
pub(crate) mod tree_use;

pub use files::{damage, file_system, reserve};
pub(crate) use files::{disk, probe};
pub(crate) use locks::{file_users, lock_table, presence, sqlite_file};
pub use locks::{machine_lock, slot};
pub(crate) use spawning::{
    bounded, compat, helper, launch, leader, program, search_path, spawn, spawn_error, start_step,
    stdin, temp_file,
};
use spawning::{command, ending, environment, tail};
pub use spawning::{direct, libpq};

pub use boot_time::BootTime;
pub use command::{TaskCommand, TempFile};
pub use ending::{End, Ending};
pub use environment::{Inherit, NoVariableName, TaskIdentity, child_environment};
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
