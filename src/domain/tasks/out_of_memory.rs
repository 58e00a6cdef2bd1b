//! Whether an attempt failed for lack of memory. The kernel only sends SIGKILL, which says nothing about its cause.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The evidence that a task was killed for lack of memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OutOfMemory {
    /// The kernel's OOM killer has killed a process in the task's cgroup.
    Confirmed,
    /// The task got SIGKILL, and the OOM killer has killed a process on its machine while it was running.
    Likely,
    /// The task got a SIGKILL that leasehold did not send. A user, or a program such as earlyoom, may have sent it.
    Possible,
}

/// How many processes the OOM killer has killed during an attempt, where that is known.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct OomKills {
    pub cgroup: Option<u64>,
    pub machine: Option<u64>,
}

impl OutOfMemory {
    /// Judges an attempt that has failed by itself. `exit_code` is `-N` for signal N.
    pub(crate) fn of(exit_code: i32, kills: OomKills) -> Option<OutOfMemory> {
        // A shell exits with 137 if its command got SIGKILL.
        let is_killed = matches!(exit_code, -9 | 137);
        match (kills.cgroup, kills.machine) {
            // The victim may be a child, such as a data loader, whose parent then exits with an ordinary error.
            (Some(1..), _) => Some(OutOfMemory::Confirmed),
            (None, Some(1..)) => is_killed.then_some(OutOfMemory::Likely),
            _ => is_killed.then_some(OutOfMemory::Possible),
        }
    }

    pub(crate) fn in_words(self) -> &'static str {
        match self {
            OutOfMemory::Confirmed => "out of memory",
            OutOfMemory::Likely => "likely out of memory",
            OutOfMemory::Possible => "possibly out of memory",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::OutOfMemory::{Confirmed, Likely, Possible};
    use super::*;

    #[test]
    fn the_verdict_is_as_strong_as_its_evidence() {
        for (exit_code, cgroup, machine, expected) in [
            (-9, Some(1), Some(1), Some(Confirmed)),
            (1, Some(2), None, Some(Confirmed)),
            (-9, None, Some(1), Some(Likely)),
            (137, None, Some(1), Some(Likely)),
            (-9, Some(0), Some(1), Some(Possible)),
            (137, None, None, Some(Possible)),
            (1, None, Some(1), None),
            (-15, None, Some(1), None),
        ] {
            let kills = OomKills { cgroup, machine };
            assert_eq!(OutOfMemory::of(exit_code, kills), expected, "{exit_code} {kills:?}");
        }
    }
}
