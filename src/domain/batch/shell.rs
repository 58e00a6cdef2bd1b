//! Keeps the values of a batch from being executed.
//!
//! `parse` finds the commands of a shell line, `trace` follows each value to the `programs` that receive it, and `quote`
//! writes it. Where quotes cannot protect a value, `hazard` decides whether it could execute something.

mod builtins;
mod flows;
mod hazard;
mod parse;
mod programs;
mod quote;
mod trace;
mod word;

pub(super) use quote::{Change, Quoting};
pub(crate) use trace::Tracer;
