//! The worker's part of the [merge queue](crate::domain::merge).

mod sequel;
mod start;

pub(super) use sequel::{conclude, reopen};
pub(super) use start::{check_needed, check_repository, plan, session};
