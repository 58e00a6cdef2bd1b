//! What a reader of a task's output returns.

use std::fmt;

use super::options::LogCursor;
use crate::config::host_name;
use crate::guardian::{LogGap, LogStream};

/// A part of the output of one attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogChunk {
    /// The attempt, counted from 1.
    pub attempt: i32,
    /// The output and its gaps, in the order in which the task wrote them.
    pub entries: Vec<LogEntry>,
    /// Where another reader can resume. `None` if no output of the attempt was found.
    pub cursor: Option<LogCursor>,
    /// Whether this is the last chunk of an attempt that has ended.
    pub has_ended: bool,
    /// Whether there is nothing more to read at the moment.
    pub is_caught_up: bool,
}

impl LogChunk {
    pub(super) fn empty(attempt: i32) -> LogChunk {
        LogChunk {
            attempt,
            entries: Vec::new(),
            cursor: None,
            has_ended: false,
            is_caught_up: false,
        }
    }

    /// Returns the bytes of all [`LogEntry::Output`] entries. They do not show where output is missing, so prefer
    /// [`LogChunk::output_with_gaps`].
    pub fn output(&self) -> Vec<u8> {
        self.entries.iter().flat_map(LogEntry::bytes).copied().collect()
    }

    /// Returns the output, with a line in brackets for each gap and for each note that says that output is missing.
    pub fn output_with_gaps(&self) -> Vec<u8> {
        let mut text = Vec::new();
        for entry in &self.entries {
            text.extend_from_slice(entry.bytes());
            text.extend(entry.gap_line().unwrap_or_default().bytes());
        }
        text
    }

    /// Appends an entry, and merges it into the last one if it continues that.
    pub(super) fn push(&mut self, entry: LogEntry) {
        match (self.entries.last_mut(), entry) {
            (_, LogEntry::Output(_, bytes)) if bytes.is_empty() => {}
            (Some(LogEntry::Output(of, last)), LogEntry::Output(stream, bytes))
                if *of == stream =>
            {
                last.extend_from_slice(&bytes);
            }
            (Some(LogEntry::Lost(last)), LogEntry::Lost(gap))
                if (last.stream, last.cause) == (gap.stream, gap.cause) =>
            {
                last.bytes += gap.bytes;
            }
            (_, entry) => self.entries.push(entry),
        }
    }
}

/// Output, a gap in it, or a note about it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum LogEntry {
    /// Bytes that the task wrote, or their transcript. They may be invalid UTF-8 and contain control characters.
    Output(LogStream, Vec<u8>),
    /// This many bytes were cut here, to keep the log below its size limit.
    Cut(LogStream, u64),
    /// Bytes were lost here, to a full disk or a damaged file.
    Lost(LogGap),
    /// A note about the attempt as a whole.
    Note(LogNote),
    /// This many bytes are missing here, because the store has only the recent output of another host.
    Skipped(LogStream, u64),
}

impl LogEntry {
    /// Returns the line that stands for this entry inside a text, if the entry means that output is missing.
    pub fn gap_line(&self) -> Option<String> {
        match self {
            LogEntry::Output(..) => None,
            LogEntry::Cut(_, bytes) => Some(format!("\n[{bytes} bytes are not kept]\n")),
            LogEntry::Skipped(_, bytes) => Some(format!("\n[{bytes} bytes skipped]\n")),
            LogEntry::Lost(gap) => Some(gap.line()),
            LogEntry::Note(note) => match note {
                LogNote::StoredTail { .. } | LogNote::Remote { .. } | LogNote::Missing => {
                    Some(format!("[{note}]\n"))
                }
                LogNote::Incomplete => Some(format!("\n[{note}]\n")),
                // The gaps behind these notes have their own entries.
                LogNote::Unwritten(_) | LogNote::Damaged(_) | LogNote::Recent { .. } => None,
                // The reader has asked for a tail, or the output is still to come.
                LogNote::Truncated | LogNote::NotStarted | LogNote::NothingStored { .. } => None,
                LogNote::Environment(_) => None,
            },
        }
    }

    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            LogEntry::Output(_, bytes) => bytes,
            _ => &[],
        }
    }
}

/// Why output is missing or incomplete. It displays as a sentence for users.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum LogNote {
    /// The attempt has not started.
    NotStarted,
    /// The tail leaves out earlier output.
    Truncated,
    /// All bytes of a stream that could not be written, also outside of the part that is read.
    Unwritten(LogGap),
    /// A file of the attempt is damaged.
    Damaged(String),
    /// The attempt is running, and its output is not in this state directory.
    Remote {
        /// The id of its worker.
        worker: String,
    },
    /// The output is not in this state directory. The tail from the store follows.
    StoredTail {
        /// The host that ran the attempt.
        host: String,
    },
    /// No output of this attempt is available.
    Missing,
    /// The output is not in this state directory. What the store has of its recent output follows.
    Recent {
        /// The host of the attempt.
        host: String,
    },
    /// The attempt is running elsewhere, and the shared store has none of its output yet.
    NothingStored {
        /// The id of its worker.
        worker: String,
    },
    /// The attempt has ended, and may have written more than the store has.
    Incomplete,
    /// Something in the task's environment had vanished when the attempt started.
    Environment(String),
}

impl fmt::Display for LogNote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogNote::NotStarted => f.write_str("the task has not started yet"),
            LogNote::Truncated => f.write_str("only the end is shown"),
            LogNote::Unwritten(gap) => write!(f, "{gap}"),
            LogNote::Damaged(damage) => f.write_str(damage),
            LogNote::Environment(note) => f.write_str(note),
            LogNote::Remote { worker } => {
                write!(f, "the output is on the host of worker {worker}, or is not being kept")
            }
            LogNote::StoredTail { host } if *host == host_name() => write!(
                f,
                "only the end is shown; the rest was deleted or is in another state directory on {host}"
            ),
            LogNote::StoredTail { host } => {
                write!(f, "only the end is shown; the full output is on host {host}")
            }
            LogNote::Recent { host } if *host == host_name() => write!(
                f,
                "showing recent output; the full output is in another state directory on {host}"
            ),
            LogNote::Recent { host } => {
                write!(f, "showing recent output; the full output is on host {host}")
            }
            LogNote::NothingStored { worker } => write!(f, "no output from worker {worker} yet"),
            LogNote::Incomplete => f.write_str(
                "the attempt has ended, and its last output may not have reached the store",
            ),
            LogNote::Missing => f.write_str(
                "no output is available: the attempt ran elsewhere, or its output was deleted",
            ),
        }
    }
}
