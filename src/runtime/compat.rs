//! Names of release c796925.

pub use crate::client::EventReader;
pub use crate::error::CallError;
pub use crate::store::ops::Cancelled;

/// The earlier name of `TaskEnded`.
#[deprecated(since = "0.2.0", note = "use `TaskEnded`")]
pub type Ended = crate::actors::state::TaskEnded;

/// The earlier name of `ActorTestHook`.
#[deprecated(since = "0.2.0", note = "use `ActorTestHook`")]
pub type ActorSeam = crate::actors::services::ActorTestHook;

/// The earlier name of `KillDeadline`.
#[deprecated(since = "0.2.0", note = "use `KillDeadline`")]
pub type Fence = crate::execution::KillDeadline;
