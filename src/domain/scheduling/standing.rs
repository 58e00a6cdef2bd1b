//! Which bounds of its limits apply to a task.
//!
//! That follows from its capabilities, so a worker passes over all held tasks of a class at once.

use crate::domain::tasks::capability::{BILLED, CHECK_ONLY, USE_RESERVE};

/// The properties of a task that decide which bounds apply to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    /// A worker has found that its agent would not use a subscription.
    pub is_billed: bool,
    /// The user has let it use the reserve.
    pub uses_reserve: bool,
    /// Its next attempt calls no model.
    pub is_check_only: bool,
}

impl Standing {
    /// Reads stored capabilities.
    pub fn of(needs: &str) -> Standing {
        let has = |token| needs.contains(token);
        Standing {
            is_billed: has(BILLED),
            uses_reserve: has(USE_RESERVE),
            is_check_only: has(CHECK_ONLY),
        }
    }

    /// The ordinary standing comes first.
    pub fn all() -> impl Iterator<Item = Standing> {
        (0..8).map(|bits| Standing {
            is_billed: bits & 1 != 0,
            uses_reserve: bits & 2 != 0,
            is_check_only: bits & 4 != 0,
        })
    }

    /// The entry in `Offer::full_limits` that holds only this standing. It cannot collide with a limit's name, which has no spaces.
    pub fn key(self, limit: &str) -> String {
        format!("{limit} {} {} {}", self.is_billed, self.uses_reserve, self.is_check_only)
    }
}
