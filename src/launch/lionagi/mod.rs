//! The rules by which lionagi launches the kinds of ADR-0071.
//!
//! lionagi may run the same rows, so these modules follow it exactly, down to Python's strings and truthiness. `tests/conformance`
//! compares them with recorded cases.

pub mod action;
pub(super) mod check;
pub mod error;
pub(super) mod fields;
mod flow_yaml;
pub mod li;
pub(super) mod studio;
pub mod template;
pub mod text;
