//! What a front end can find out about a worktree before a task gets one. All of it blocks.

use super::caveats::caveats;
use super::project::Caveat;
use crate::domain::settings::TaskSettings;

pub use super::origin::checkout_of;

/// Why this task may miss data, or see other code than its tree has, judging by the environment of this process.
pub fn warnings(settings: &TaskSettings) -> Vec<String> {
    caveats(settings).into_iter().map(Caveat::into_text).collect()
}
