//! The files in an attempt's directory, and the layout of its logs.
//!
//! The log cap limits how much of each output is kept. The first half of the cap, the *head*, goes to `out.log` or
//! `err.log`. Later output goes to numbered *segments* of a quarter of the cap each. When a third segment begins, the
//! oldest is removed.
//!
//! All files are only appended to, so they can be read while the task runs. When the task has ended, the guardian
//! appends the segments to the head, after a line that says how much was cut. One file is left.
//!
//! Each byte has a fixed place in its file. Bytes that cannot be written leave a hole, which is listed in the
//! [gaps](super::gaps). The segments of a log with gaps are not joined.

use std::fmt;
use std::io::Write;
use std::os::fd::{BorrowedFd, OwnedFd};

use rustix::io::Errno;
use rustix::net::SocketAddrUnix;

use crate::process::os::{self, procfs};

/// The guardian holds this lock to the end of the attempt. Giving up the attempt removes the file.
pub(crate) const LOCK: &str = "guard.lock";
pub(crate) const SOCKET: &str = "guard.sock";
/// The secret of the attempt, in [`hex`].
pub(crate) const TOKEN: &str = "token";
/// A symbolic link to the task's cgroup, if it has one.
pub(crate) const CGROUP: &str = "cgroup";
/// Exists while a shutdown stops the task. If the guardian is killed meanwhile, that does not count as a crash.
pub(crate) const STOPPING: &str = "stopping";
/// The exit record.
pub(crate) const RECORD: &str = "exit.json";
/// The unfinished exit record. Its disk space is reserved before the task starts.
pub(crate) const RECORD_DRAFT: &str = "exit.json.tmp";
/// The order of both outputs. The task's writes alternate between the two, beginning with standard output. For each
/// change the file has the length of the output that the task left: 8 bytes, the lowest first.
pub(crate) const ORDER: &str = "order";
/// Later changes are not recorded.
pub(crate) const MOST_CHANGES: u64 = 1 << 17;
/// The temporary file that a command can ask for.
pub(crate) const TASK_FILE: &str = "leasehold-task.yaml";
/// The maximum size of an exit record.
pub(crate) const RECORD_BYTES: usize = 32 * 1024;

/// A smaller cap would leave no room for the line that marks a cut.
pub(crate) const MIN_LOG_CAP: u64 = 4096;
/// The maximum length of the line that marks a cut.
const MAX_CUT_LINE: u64 = 128;

pub(crate) fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

/// Makes a socket that never blocks, and the address of the guardian's socket in an attempt's directory.
pub(crate) fn socket_in(directory: BorrowedFd<'_>) -> Result<(OwnedFd, SocketAddrUnix), Errno> {
    // The path of the directory can be too long for a socket address.
    let path = format!("{}/{SOCKET}", procfs::path_of(directory));
    Ok((os::unix_socket()?, SocketAddrUnix::new(path)?))
}

/// An output of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LogStream {
    /// Standard output.
    Stdout,
    /// Standard error.
    Stderr,
}

impl LogStream {
    pub(crate) fn file(self) -> &'static str {
        match self {
            Self::Stdout => "out.log",
            Self::Stderr => "err.log",
        }
    }
}

/// The sizes of the log files for one cap, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub head: u64,
    pub segment: u64,
}

impl Layout {
    pub(crate) fn of(cap: u64) -> Self {
        let cap = cap.max(MIN_LOG_CAP);
        let segment = (cap - MAX_CUT_LINE) / 4;
        Self { head: cap - MAX_CUT_LINE - 2 * segment, segment }
    }

    /// A cap whose layout has this head. For a cap that is a multiple of 4, the segments are right too.
    pub(crate) fn cap_with_head(head: u64) -> u64 {
        MAX_CUT_LINE + 2 * head - head % 2
    }

    /// `offset` must lie behind the head.
    pub(crate) fn segment_of(&self, offset: u64) -> u64 {
        offset.saturating_sub(self.head) / self.segment
    }

    pub(crate) fn start_of(&self, segment: u64) -> u64 {
        self.head + segment * self.segment
    }
}

/// A text without heap memory: a guardian does not allocate for output while its task runs.
#[derive(Clone, Copy)]
pub(crate) struct ShortText<const N: usize> {
    bytes: [u8; N],
    len: usize,
}

impl<const N: usize> ShortText<N> {
    /// `N` must be large enough for the text.
    fn new(text: fmt::Arguments<'_>) -> Self {
        let mut bytes = [0; N];
        let mut free = &mut bytes[..];
        let _ = free.write_fmt(text);
        let len = N - free.len();
        Self { bytes, len }
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

pub(crate) fn segment_name(stream: LogStream, segment: u64) -> ShortText<32> {
    // At most 7 bytes, a dot and 20 digits.
    ShortText::new(format_args!("{}.{segment}", stream.file()))
}

/// The line between the head and the rest of a log, if bytes in between were cut.
pub(crate) fn cut_line(bytes: u64) -> ShortText<{ MAX_CUT_LINE as usize }> {
    ShortText::new(format_args!("\n[leasehold: {bytes} bytes were cut here]\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kept_output_fits_under_the_cap() {
        for cap in [0, 4096, 4097, 5000, 16 << 20, u64::MAX / 2] {
            let layout = Layout::of(cap);
            let most = layout.head + 2 * layout.segment + cut_line(u64::MAX).bytes().len() as u64;
            assert!(most <= cap.max(MIN_LOG_CAP), "{cap}: {layout:?}");
            assert_eq!(layout.segment_of(layout.head), 0);
            assert_eq!(Layout::of(Layout::cap_with_head(layout.head)).head, layout.head);
            assert_eq!(layout.segment_of(layout.start_of(3) - 1), 2);
            assert_eq!(layout.segment_of(layout.start_of(3)), 3);
        }
        assert_eq!(segment_name(LogStream::Stderr, u64::MAX).bytes().len(), 28);
    }
}
