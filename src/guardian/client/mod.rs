//! The guardian client: how a worker starts, finds and controls guardians.

mod agent_output;
mod attempt_dir;
mod both_logs;
mod connect;
mod damage;
mod excerpts;
mod exit_record;
mod extension;
mod fork_server;
mod gaps;
mod handle;
mod idle;
mod keeping;
mod leftovers;
mod logs;
mod metrics;
mod names;
mod notes;
mod retention;
mod spares;
mod spec;
mod start;
mod superseded;
mod task_dir;
mod waits;

pub use crate::guardian::process::facilities::Facility;
pub use crate::guardian::protocol::files::LogStream;
pub use crate::process::{BootTime, TreeUse};
pub use attempt_dir::{AttemptDir, AttemptDirs, GuardLock};
pub use both_logs::{BothLogs, LogPlace};
pub use connect::ConnectError;
pub use exit_record::{ExitRecord, StreamRecord};
pub use fork_server::ForkServer;
pub(crate) use gaps::GapWatch;
pub use gaps::{GapCause, LogGap};
pub use handle::{Glimpse, Guardian, GuardianControl, GuardianEnd};
pub(crate) use leftovers::kill_guardian;
pub use leftovers::{Leftovers, LeftoversError, kill_leftovers};
pub use logs::{LogPiece, LogReader};
pub use retention::Retention;
pub(crate) use spares::Spares;
pub use spec::{DEFAULT_LOG_CAP, GuardianSpec};
pub use start::Begun;
pub(crate) use task_dir::Findings;
pub use task_dir::{TaskDir, VARIABLE as TASK_DIR};
pub(crate) use waits::WaitFile;

use std::io;
use std::path::PathBuf;

use crate::process::SpawnError;

/// Why a task was not started.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The task cannot be started.
    #[error(transparent)]
    Task(#[from] SpawnError),
    /// The kill deadline has passed. The lease must be renewed first.
    #[error(
        "cannot start the task: its kill deadline has passed, so another worker may hold its lease; claim the task again"
    )]
    DeadlinePassed,
    /// Another guardian is already running this attempt.
    #[error(
        "cannot start the attempt: a guardian holds the lock of its directory; connect to that one"
    )]
    Locked,
    /// The attempt has already ended or was given up.
    #[error("cannot start the attempt: it has ended or was abandoned; claim the task again")]
    Sealed,
    /// The guardian program cannot be executed.
    #[error("cannot start a guardian: {program:?} cannot be executed; name an installed leasehold")]
    Program {
        /// The program.
        program: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The directory of the attempt or a socket cannot be used.
    #[error("cannot start a guardian: the directory of the attempt or a socket cannot be used")]
    System(#[source] io::Error),
    /// The guardian exited before it reported that the task was started. The task may have run for a moment: call
    /// [`kill_leftovers`](super::kill_leftovers) to be sure that nothing of it is left.
    #[error(
        "cannot start a guardian: {program:?} ended before it had started the task; the main of a \
         guardian program must begin with leasehold::guardian_entry()"
    )]
    Died {
        /// The program.
        program: PathBuf,
    },
    /// The guardian program is not a leasehold of this version.
    #[error(
        "cannot start a guardian: {program:?} is not this version of leasehold; install the same version, or let its main \
         begin with leasehold::guardian_entry()"
    )]
    Version {
        /// The program.
        program: PathBuf,
    },
}
