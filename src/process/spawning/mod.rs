//! Starts processes and waits for them to exit.
//!
//! | method | used for |
//! |---|---|
//! | [`launch`]: clone or fork, and exec | a task under a guardian, which must keep its deadline while the program loads |
//! | [`spawn`]: `posix_spawn` | a task without a guardian, since forking a large process is slow |
//! | [`helper`], [`bounded`]: `posix_spawn` | this program under a hidden verb, and tools that may hang |
//!
//! A task ends when its leader, the process that was started, exits. Other processes may still hold its pipes. They are killed before
//! the leader is reaped, because the kernel cannot reuse the process group id until then.

pub(crate) mod bounded;
pub(super) mod command;
pub mod direct;
pub(super) mod ending;
pub(super) mod environment;
pub(crate) mod exit_watch;
pub(crate) mod helper;
pub(crate) mod launch;
pub(crate) mod leader;
pub mod libpq;
mod output;
pub(crate) mod program;
pub(crate) mod search_path;
pub(crate) mod spawn;
pub(crate) mod spawn_error;
pub(crate) mod start_step;
pub(crate) mod stdin;
pub(super) mod tail;
pub(crate) mod temp_file;
