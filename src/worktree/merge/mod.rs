//! The git side of the [merge queue](crate::domain::merge).
//!
//! Commit trailers on the merged branch list the merged tasks (`ledger.rs`). This makes merges idempotent, and keeps the list
//! correct when the user resets or deletes the branch.
//!
//! An error of git is never an answer here. It goes up to the caller, which shows "unknown" or tries again later.

mod advance;
mod candidate;
mod catch_up;
mod change;
mod commits;
mod content;
mod discard;
mod edits;
mod erase;
mod evidence;
mod hunks;
mod ledger;
mod locating;
mod part;
mod repair;
mod replay;
mod repository;
mod resolving;
mod restart;
mod revert;
mod summary;

pub(crate) use candidate::Foundation;
pub(crate) use catch_up::CatchUp;
pub(crate) use change::live_diff;
pub(crate) use commits::Logged;
pub use erase::{PUBLISHED, USERS_REFERENCES};
pub use ledger::REBASED;
pub(crate) use ledger::Target;
pub(crate) use locating::{BranchFacts, BuildsOn, Search};
pub(crate) use replay::{Omitted, Replayed};
pub(crate) use repository::Repository;
pub(crate) use summary::{BranchSummary, Misfit, Seat, Tips};
