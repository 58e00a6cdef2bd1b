//! The decisions that the model takes from the product.
//!
//! The tests inject them, so that a change in the product does not recompile this optimized crate.

use super::world::{Attempt, Row, Time};

#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// What a worker does with an attempt that it does not own. The flag is whether the lease is valid.
    pub next_step: fn(&Row, bool, Attempt, Seen) -> Step,
    /// The time from a request until its task is dead, for a TTL and a margin.
    pub lifetime: fn(Time, Time) -> Time,
}

/// The state of a guardian, as a worker sees it.
#[derive(Clone, Copy, Debug)]
pub enum Seen {
    Ended,
    Answers,
    Silent,
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    WriteEnd,
    Adopt,
    Stop,
    RequeueAsLost,
    Forget,
}
