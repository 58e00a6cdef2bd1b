//! The protocol between workers and guardians, and the files that both use.

pub(crate) mod extension;
pub(crate) mod files;
pub(crate) mod gaps;
pub(crate) mod messages;
pub(crate) mod spec;
