//! The longer timeout that an edit has given to a running attempt.
//!
//! The worker writes it to a file in the attempt's directory. The guardian, the runner and the executor each enforce the timeout,
//! and each reads the file when its own time is up.

use std::fs::File;
use std::io::Read;
use std::os::fd::AsFd;
use std::path::Path;
use std::time::Duration;

use rustix::fs::{Mode, OFlags, openat};

pub(crate) const FILE: &str = "timeout";
/// Gives a runner the path of the file.
pub(crate) const VARIABLE: &str = "LEASEHOLD_TIMEOUT_FILE";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Extension {
    /// The task's new timeout.
    pub timeout: Duration,
    /// The same with the time for its checks.
    pub attempt_limit: Duration,
}

impl Extension {
    pub fn text(self) -> String {
        format!("{} {}\n", self.timeout.as_millis(), self.attempt_limit.as_millis())
    }

    /// `path` may be relative to `directory`.
    pub fn read(directory: impl AsFd, path: &Path) -> Option<Extension> {
        let file = openat(directory, path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty()).ok()?;
        let mut text = String::new();
        File::from(file).read_to_string(&mut text).ok()?;
        let mut times =
            text.split_whitespace().map(|it| it.parse().ok().map(Duration::from_millis));
        Some(Extension { timeout: times.next()??, attempt_limit: times.next()?? })
    }
}
