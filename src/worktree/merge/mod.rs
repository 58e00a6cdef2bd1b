//! The git side of the [merge queue](crate::domain::merge).
//!
//! git is the record of what is merged. The merged branch names its results in trailers (`ledger.rs`), so a repeated merge finds
//! its own work, and a branch that the user has reset or deleted holds nothing.

mod advance;
mod candidate;
mod content;
mod discard;
mod ledger;
mod repair;
mod repository;
mod standing;

pub(crate) use candidate::Foundation;
pub(crate) use repository::Repository;
pub(crate) use standing::Standing;
