//! The git side of the [merge queue](crate::domain::merge): it stores the [series](crate::domain::series) of each base, and answers
//! that model's questions.
//!
//! Every use begins with [`Repository::target`], which reads the record and brings it up to date in memory. Only a merge, a discard
//! and a worker's upkeep write it back. An error of git is never an answer here: the caller shows "unknown", or tries again later.

mod adopt;
mod advance;
mod building;
mod candidate;
mod catch_up;
mod change;
mod commits;
mod discard;
mod hunks;
mod locating;
mod message;
mod observing;
mod pending;
mod rebuild;
mod record;
mod refold;
mod repair;
mod repository;
mod resolving;
mod restart;
mod splitting;
mod summary;
mod trailers;
mod unrecorded;

pub use building::{PUBLISHED, USERS_REFERENCES};
pub(crate) use catch_up::CatchUp;
pub(crate) use change::live_diff;
pub(crate) use commits::Logged;
pub(crate) use locating::{BranchFacts, BuildsOn, Search, Sought};
pub(crate) use pending::Foundation;
pub(crate) use rebuild::{Rebuild, Stage};
pub(crate) use repository::Repository;
pub(crate) use summary::{BranchSummary, Seat, Tips, Upkeep};
