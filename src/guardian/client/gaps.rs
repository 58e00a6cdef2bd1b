//! Output that is missing although the log cap had room for it.

use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;

use tracing::warn;

use super::{AttemptDir, ExitRecord, LogStream};
use crate::guardian::protocol::files::{RECORD_BYTES, RECORD_DRAFT};
use crate::guardian::protocol::gaps::{TABLE_BYTES, from_table, table_offset};

/// A missing part of an output. It displays as a sentence for users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogGap {
    /// The output.
    pub stream: LogStream,
    /// The size of the part.
    pub bytes: u64,
    /// Why it is missing.
    pub cause: GapCause,
}

/// Why a part of an output is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GapCause {
    /// The guardian could not write it.
    Unwritten,
    /// It was written, and its file has lost it since.
    Damaged,
}

impl fmt::Display for LogGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stream = if self.stream == LogStream::Stdout { "output" } else { "error" };
        write!(f, "{} bytes of standard {stream} were lost: ", self.bytes)?;
        match self.cause {
            GapCause::Unwritten => f.write_str("the disk was full or could not be written"),
            GapCause::Damaged => write!(f, "{} is damaged", self.stream.file()),
        }
    }
}

impl LogGap {
    /// The line that stands for the gap inside a text.
    pub fn line(&self) -> String {
        format!("\n[leasehold: {self}]\n")
    }
}

/// Warns while a running task is losing output.
pub(crate) struct GapWatch {
    dir: AttemptDir,
    reported: Vec<LogGap>,
}

impl GapWatch {
    pub(crate) fn new(dir: AttemptDir) -> GapWatch {
        GapWatch { dir, reported: Vec::new() }
    }

    pub(crate) fn warn_of_new(&mut self) {
        let all = self.dir.unwritten();
        for gap in all.iter().filter(|gap| !self.reported.contains(gap)) {
            warn!("{gap}; free space for {}", self.dir.path().display());
        }
        self.reported = all;
    }
}

impl AttemptDir {
    /// All that could not be written of each output so far.
    pub fn unwritten(&self) -> Vec<LogGap> {
        let of = |stream| {
            let gaps = self.gaps(stream).unwrap_or_default();
            let bytes = gaps.iter().map(|[start, end]| end.saturating_sub(*start));
            LogGap { stream, bytes: bytes.fold(0, u64::saturating_add), cause: GapCause::Unwritten }
        };
        let all = [LogStream::Stdout, LogStream::Stderr].map(of);
        all.into_iter().filter(|gap| gap.bytes > 0).collect()
    }

    /// The start and the end of each part that could not be written, during or after the attempt.
    ///
    /// # Errors
    /// The directory was moved.
    pub(super) fn gaps(&self, stream: LogStream) -> io::Result<Vec<[u64; 2]>> {
        // The draft becomes the record, so this order finds one of them.
        let mut record = None;
        if let Ok(draft) = File::open(self.path().join(RECORD_DRAFT)) {
            let mut table = [0; TABLE_BYTES];
            if draft.read_exact_at(&mut table, table_offset(stream)).is_ok() {
                return Ok(from_table(&table));
            }
            // A short draft has the record, and is about to be renamed.
            let mut bytes = Vec::new();
            let _ = draft.take(RECORD_BYTES as u64).read_to_end(&mut bytes);
            record = ExitRecord::parse(&bytes).ok();
        }
        match record.map(|record| record.into_stream(stream)).or_else(|| self.record_of(stream)) {
            Some(record) => Ok(record.gaps),
            None => self.path().metadata().map(|_| Vec::new()),
        }
    }
}
