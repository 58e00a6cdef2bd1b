//! Processes, locks and files of this machine.
//!
//! | folder | contents |
//! |---|---|
//! | `os/` | everything that depends on the operating system |
//! | `spawning/` | starts a [`TaskCommand`], and reports its [`Ending`] or a [`SpawnError`] |
//! | `locks/` | the locks of this machine, with a table of all of them |
//! | `files/` | disks that may be full, damaged, remote or unresponsive |
//!
//! The files beside them are about clocks, logins and other processes. Callers name each module without its folder, except in `os/`.
//!
//! Nothing here knows a database, a lease or an actor.

pub(crate) mod boot_time;
pub(crate) mod capacity;
pub(crate) mod children;
mod files;
pub(crate) mod inhibitor;
mod locks;
pub(crate) mod login;
pub(crate) mod namespaces;
pub(crate) mod os;
pub mod peer;
pub(crate) mod shutdown;
mod spawning;
pub(crate) mod stretch;
pub(crate) mod tag;
pub(crate) mod tree_use;

pub use files::{damage, reserve};
pub(crate) use files::{disk, probe};
pub(crate) use locks::{file_users, presence, sqlite_file};
pub use locks::{machine_lock, slot};
pub use os::{cgroup, file_system, signals};
pub(crate) use spawning::{
    bounded, helper, launch, leader, program, search_path, spawn, spawn_error, start_step, stdin,
    temp_file,
};
use spawning::{command, ending, environment, tail};
pub use spawning::{direct, libpq};

pub use boot_time::BootTime;
pub use command::{TaskCommand, TempFile};
pub use ending::{End, Ending};
pub use environment::{Inherit, NoVariableName, TaskIdentity, child_environment};
pub(crate) use environment::{connection_variables, is_removed as is_withheld};
pub use helper::GuardianProgram;
pub use os::lock_table::LockTable;
pub(crate) use probe::{ProbeError, Probes};
pub use program::check_program;
pub use spawn_error::{SpawnError, SpawnFault};
pub use tail::{TAIL_BYTES, Tail};
pub use tree_use::{TreeUse, programs_below};
