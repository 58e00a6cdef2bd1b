//! What an attempt is doing before and after its own command. The runner records it, and screens show it.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Phase {
    Preparing,
    /// With the quoted command of the check.
    Checking(String),
    /// Other checks of the repository have all turns.
    WaitingToCheck,
    /// The check has failed, and runs again on the work and on its base.
    Diagnosing,
    /// The experiments on the tests.
    OldTests,
    NewTests,
    PlantedTest,
    BaseTests,
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Phase::Preparing => "preparing its worktree",
            Phase::Checking(name) => return write!(f, "checking with {name}"),
            Phase::WaitingToCheck => "waiting for another check",
            Phase::Diagnosing => "finding out why its check failed",
            Phase::OldTests => "running the old tests on its code",
            Phase::NewTests => "running its tests on the old code",
            Phase::PlantedTest => "testing that its check can fail",
            Phase::BaseTests => "running its check on the old code",
        })
    }
}
