//! The check of a task, as that task runs it and as each later merge does.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::contract::Check;
use crate::domain::isolation::{Exposed, Isolation};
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
    pub rules: Rules,
    pub exposed: Exposed,
}

/// How a check is kept apart from the machine and from other checks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Rules {
    pub isolate: Option<Isolation>,
    /// For an agent's check that shares the network, how many of those may run at once.
    pub turns: Option<u32>,
    /// Whether it gets `CI=1`, unless the user has set that variable.
    pub sets_ci: bool,
}

impl Rules {
    pub fn of(settings: &TaskSettings) -> Rules {
        let shares_network = settings.agent.is_some() && !settings.isolation().is_offline();
        Rules {
            isolate: settings.options.isolate,
            turns: shares_network.then(|| settings.options.parallel_checks.unwrap_or(1)),
            // Without a worktree, a running server has the code that is checked.
            sets_ci: shares_network && settings.worktree.is_some(),
        }
    }

    pub fn isolation(self) -> Isolation {
        self.isolate.unwrap_or_default()
    }
}

impl MergeCheck {
    /// Returns `None` for a task without a check.
    pub fn of(
        settings: &TaskSettings,
        repository: &str,
        owner: String,
        has_passed: bool,
    ) -> Option<MergeCheck> {
        let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
        let origin = origin.map(|origin| &*origin.subdirectory);
        let subdirectory = origin.or_else(|| settings.cwd.as_ref()?.strip_prefix(repository));
        let mut env = settings.notes.row_env.clone();
        env.retain(|name, _| settings.env.contains_key(name));
        let place = Place {
            subdirectory: subdirectory.unwrap_or_default().trim_matches('/').into(),
            setup: settings.setup().map(<[String]>::to_vec),
            is_prepared: !settings.options.no_prepare,
            env,
            rules: Rules::of(settings),
            exposed: settings.options.exposed(),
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

    /// That of the check, or of its setup command if it has one.
    pub fn weakest_isolation(&self) -> Isolation {
        let level = self.place.rules.isolation();
        if self.place.setup.is_some() { level.of_setup() } else { level }
    }

    pub fn programs(&self) -> impl Iterator<Item = &String> {
        self.place.setup.iter().chain([&self.check.argv]).filter_map(|argv| argv.first())
    }
}
