//! The git side of the [merge queue](crate::domain::merge).
//!
//! Commit trailers on the merged branch list the merged tasks (`ledger.rs`). This makes merges idempotent, and keeps the list
//! correct when the user resets or deletes the branch.

mod adjacent;
mod advance;
mod candidate;
mod change;
mod commits;
mod content;
mod discard;
mod edits;
mod ledger;
mod part;
mod repair;
mod replay;
mod repository;
mod revert;
mod standing;

pub(crate) use candidate::Foundation;
pub(crate) use change::live_diff;
pub(crate) use commits::Logged;
pub use ledger::REBASED;
pub(crate) use replay::{Omitted, Replayed};
pub(crate) use repository::Repository;
pub(crate) use standing::Standing;
