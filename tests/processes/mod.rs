//! Tasks as direct children of the test, without a guardian.
//!
//! A test that counts its descriptors, or changes its limits, runs in a separate process ([`support::alone`]).

mod endings;
mod environment;
mod leaks;
mod output;
mod spawn_errors;
mod stopping;
mod support;
