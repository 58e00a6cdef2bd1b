//! A number that every process of an attempt inherits, so that it can be found after its guardian was killed.
//!
//! Environment variables are not enough: `env -i` drops them, a process title overwrites them, and ssh-agent hides them.
//! The tag is the soft `RLIMIT_LOCKS`, which Linux has not enforced since 2.4. It survives all of these, and `/proc` shows
//! it to everyone.

use std::ffi::CStr;

use super::os::{self, procfs};
use crate::domain::fnv::fnv;

/// The variables with the task's id, the attempt's number, and a random mark of the attempt.
pub(crate) const VARIABLES: [&str; 3] =
    ["LEASEHOLD_TASK_ID", "LEASEHOLD_ATTEMPT", "LEASEHOLD_TASK_MARK"];
const HALF_BITS: u32 = 31;

/// The upper half is a hash of the attempt, for callers that do not know its mark. The lower half is a hash of the mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tag(u64);

impl Tag {
    /// From the values of [`VARIABLES`].
    pub fn new([task_id, attempt, mark]: [&str; 3]) -> Tag {
        let half = |text: &str| (fnv(text.as_bytes()) % ((1 << HALF_BITS) - 1)) as u64 + 1;
        Tag(half(&format!("{attempt} {task_id}")) << HALF_BITS | half(mark))
    }

    /// From the `NAME=VALUE` entries of a task's environment.
    pub fn from_environment(entries: &[&CStr]) -> Option<Tag> {
        let [task_id, attempt, mark] = VARIABLES.map(|name| {
            let mut entries = entries.iter().map(|entry| entry.to_bytes());
            let value = entries.find_map(|it| it.strip_prefix(name.as_bytes())?.strip_prefix(b"="));
            std::str::from_utf8(value?).ok()
        });
        Some(Tag::new([task_id?, attempt?, mark?]))
    }

    /// The tag of a process. A zombie still has it.
    pub fn of_process(pid: i32) -> Option<Tag> {
        procfs::tag_of(pid).map(Tag)
    }

    pub fn is_of(self, task_id: &str, attempt: i32) -> bool {
        self.0 >> HALF_BITS == Tag::new([task_id, &attempt.to_string(), ""]).0 >> HALF_BITS
    }

    /// Tags this process. If an administrator has set a hard limit, this fails, and only the variables identify it.
    pub fn apply(self) {
        let _ = os::set_tag(self.0);
    }
}
