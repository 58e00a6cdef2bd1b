//! A check that a merge runs for one of the merged tasks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::contract::Check;
use crate::domain::settings::TaskSettings;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct MergeCheck {
    pub check: Check,
    pub place: Place,
    /// The name of the first task that has it.
    pub owner: String,
    /// All tasks that have it.
    #[serde(default)]
    pub task_ids: Vec<String>,
    /// Whether it has passed on the merged branch before.
    pub has_passed: bool,
}

/// What a check depends on besides the commit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Place {
    pub subdirectory: String,
    pub setup: Option<Vec<String>>,
    pub is_prepared: bool,
    /// The variables from the parameters of a batch, and harmless settings. Other values are erased when their task ends.
    pub env: BTreeMap<String, String>,
}

impl MergeCheck {
    /// Returns `None` for a task without a check.
    pub fn of(
        settings: &TaskSettings,
        repository: &str,
        owner: String,
        has_passed: bool,
    ) -> Option<MergeCheck> {
        let origin =
            settings.worktree.as_ref()?.origin.as_ref().map(|origin| &*origin.subdirectory);
        let subdirectory = origin.or_else(|| settings.cwd.as_ref()?.strip_prefix(repository));
        let mut env = settings.parameter_env.clone();
        env.retain(|name, _| settings.env.contains_key(name));
        let place = Place {
            subdirectory: subdirectory.unwrap_or_default().trim_matches('/').into(),
            setup: settings.setup().map(<[String]>::to_vec),
            is_prepared: !settings.options().no_prepare,
            env,
        };
        Some(MergeCheck {
            check: settings.contract.as_ref()?.check.clone()?,
            place,
            owner,
            task_ids: Vec::new(),
            has_passed,
        })
    }

    pub fn is_same(&self, other: &MergeCheck) -> bool {
        self.check.argv == other.check.argv && self.place == other.place
    }

    pub fn programs(&self) -> impl Iterator<Item = &String> {
        self.place.setup.iter().chain([&self.check.argv]).filter_map(|argv| argv.first())
    }
}
