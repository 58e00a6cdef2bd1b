//! The cause of a task's failure, as one word to select by.

use serde::{Deserialize, Serialize};

use crate::domain::tasks::ending::start_failure;
use crate::domain::tasks::grounds::Grounds;
use crate::domain::tasks::status::Status;
use crate::domain::text::cause::{cause, is_out_of_memory};

/// Why a task has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Cause {
    /// It may have been killed for lack of memory, or has reported a failed allocation.
    Memory,
    Timeout,
    /// Its command has succeeded, but not its check or its expected files.
    Check,
    /// Its program could not be started.
    Start,
    Signal,
    /// Any other failure.
    #[serde(other)]
    Error,
}

impl Cause {
    pub const ALL: [Cause; 6] =
        [Cause::Memory, Cause::Timeout, Cause::Check, Cause::Start, Cause::Signal, Cause::Error];

    /// `detail` is the end of the task's output, and `exit_code` is `-N` for signal N.
    pub fn of(status: Status, grounds: &Grounds, exit_code: i32, detail: &str) -> Option<Cause> {
        // An allocation error that the task has survived is not the line that names its failure.
        let has_memory_error = || cause(detail, exit_code).is_some_and(|it| is_out_of_memory(&it));
        match status {
            Status::TimedOut => Some(Cause::Timeout),
            Status::Failed if grounds.unmet.is_some() => Some(Cause::Check),
            Status::Failed if grounds.out_of_memory.is_some() || has_memory_error() => {
                Some(Cause::Memory)
            }
            Status::Failed if start_failure(detail).is_some() => Some(Cause::Start),
            Status::Failed if exit_code < 0 => Some(Cause::Signal),
            Status::Failed => Some(Cause::Error),
            _ => None,
        }
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Cause::Memory => "memory",
            Cause::Timeout => "timeout",
            Cause::Check => "check",
            Cause::Start => "start",
            Cause::Signal => "signal",
            Cause::Error => "error",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::tasks::out_of_memory::OutOfMemory;

    #[test]
    fn a_failure_has_one_cause() {
        let plain = Grounds::default();
        let killed = Grounds { out_of_memory: Some(OutOfMemory::Likely), ..Grounds::default() };
        let cuda = "Traceback (most recent call last):\n  File \"t.py\"\ntorch.OutOfMemoryError: CUDA out of memory";
        let survived = "out of memory, halving the batch\nTraceback (most recent call last):\n  File \"t.py\"\nValueError: bad shape";
        for (status, grounds, exit_code, detail, expected) in [
            (Status::Failed, &killed, -9, "", Some(Cause::Memory)),
            (Status::Failed, &plain, 1, cuda, Some(Cause::Memory)),
            (Status::Failed, &plain, 1, survived, Some(Cause::Error)),
            (Status::Failed, &plain, -11, "", Some(Cause::Signal)),
            (Status::TimedOut, &plain, 0, "", Some(Cause::Timeout)),
            (Status::Completed, &plain, 0, cuda, None),
        ] {
            assert_eq!(Cause::of(status, grounds, exit_code, detail), expected, "{detail}");
        }
    }
}
