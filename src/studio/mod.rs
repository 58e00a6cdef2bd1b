//! The worker's side of runs that lionagi Studio routes through the queue. Studio's side is in `python/leasehold/_studio`.

mod record;
pub mod url;

pub use record::{RecordedCommand, journal};

/// The prefix of the idempotency keys of Studio's runs, and of the limits that replace Studio's own caps.
pub const PREFIX: &str = "studio:";
