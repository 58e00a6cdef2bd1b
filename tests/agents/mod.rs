//! Coding agents, by recordings of the real programs, and the environment of tasks.

mod environment;
mod failures;
mod parsing;
mod quotas;
mod replies;
mod results;
mod shell;
pub(crate) mod support;
