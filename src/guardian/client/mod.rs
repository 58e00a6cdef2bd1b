//! The guardian client: how a worker starts, finds and controls guardians.

mod agent_output;
mod attempt_dir;
mod both_logs;
mod connect;
mod damage;
mod exit_record;
mod fork_server;
mod gaps;
mod handle;
mod leftovers;
mod logs;
mod names;
mod retention;
mod spec;
mod start;
mod superseded;
mod task_dir;

pub use crate::guardian::process::facilities::Facility;
pub use crate::guardian::protocol::files::LogStream;
pub use crate::process::{BootTime, TreeUse};
pub use attempt_dir::{AttemptDir, AttemptDirs, GuardLock};
pub use both_logs::{BothLogs, LogPlace};
pub use connect::{ConnectError, Glimpse};
pub use exit_record::{ExitRecord, StreamRecord};
pub use fork_server::ForkServer;
pub(crate) use gaps::GapWatch;
pub use gaps::{GapCause, LogGap};
pub use handle::{Guardian, GuardianControl, GuardianEnd};
pub(crate) use leftovers::kill_guardian;
pub use leftovers::{Leftovers, LeftoversError, kill_leftovers};
pub use logs::{LogPiece, LogReader};
pub use retention::Retention;
pub(crate) use retention::disk_bytes;
pub use spec::{DEFAULT_LOG_CAP, GuardianSpec};
pub use start::{Begun, StartError};
pub use task_dir::{TaskDir, VARIABLE as TASK_DIR};
