//! Keeps the values of a batch from being executed or split.
//!
//! `parse` finds the commands of a shell line, `trace` follows each value to the `programs` that receive it, and `quote`
//! writes it. Where that does not show that a value stays text, only values without shell characters are accepted.

mod builtins;
mod flows;
mod parse;
mod programs;
mod quote;
mod trace;
mod word;

pub(super) use quote::Quoting;
pub(crate) use trace::Tracer;
