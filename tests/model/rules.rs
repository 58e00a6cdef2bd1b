//! The decisions that the model takes from the product.
//!
//! The tests pass them in. If this crate depended on the product, each change there would optimize it again.

use super::world::{Attempt, Row, Time};

#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// What a worker does with an attempt that it does not own. The flag is whether the lease is valid.
    pub next_step: fn(&Row, bool, Attempt, Seen) -> Step,
    /// The time from a request until its task is dead, for a TTL and a margin.
    pub lifetime: fn(Time, Time) -> Time,
}

/// What a worker finds of a guardian.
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
