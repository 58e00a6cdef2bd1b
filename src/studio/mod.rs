//! The worker's side of runs that lionagi Studio routes through the queue. Studio's side is in `python/leasehold/_studio`.

mod record;
mod stranded;
pub mod url;
mod wrapper;

pub use record::{RecordedCommand, journal};
pub use stranded::{StrandedRun, stranded_runs};
pub(crate) use wrapper::{continue_branch, wrap};

pub use crate::agents::li::{OVERLOADED, cause_of_error};

/// The prefix of the idempotency keys of Studio's runs, and of the limits that replace Studio's own caps.
pub const PREFIX: &str = "studio:";
