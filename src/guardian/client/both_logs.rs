//! Reads both outputs of a task in the order in which the task wrote them.

use std::fmt;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::str::FromStr;

use super::{AttemptDir, LogPiece, LogReader};
use crate::error::InvalidArgument;
use crate::guardian::protocol::files::{LogStream, ORDER};
use crate::process::damage::intact;

/// Larger numbers could overflow.
const MAX_OFFSET: u64 = 1 << 48;

/// A position in both outputs.
///
/// What a task writes to both within a fraction of a millisecond may come in another order: the guardian reads two pipes.
#[derive(Clone, Debug)]
pub struct BothLogs {
    dir: AttemptDir,
    /// Standard output and standard error.
    logs: [LogReader; 2],
    /// The output that the task was writing to at this position.
    current: usize,
    changes: u64,
    /// The one output to read, if not both.
    only: Option<usize>,
}

/// The place of a [`BothLogs`], as a short text such as `120.0.1`. It stays valid when log files are joined or removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogPlace {
    /// How many bytes of standard output and of standard error lie before it.
    offsets: [u64; 2],
    /// How often the task had gone on with the other output.
    changes: u64,
}

impl LogPlace {
    /// A place after all output.
    pub(crate) const END: LogPlace = LogPlace::at([MAX_OFFSET - 1; 2]);

    /// The place after so many bytes of standard output and standard error. A reader finds the order from there by itself.
    pub(crate) const fn at(offsets: [u64; 2]) -> LogPlace {
        LogPlace { offsets, changes: 0 }
    }

    pub(crate) fn offsets(self) -> [u64; 2] {
        self.offsets
    }

    pub(super) fn with_offsets(self, offsets: [u64; 2]) -> LogPlace {
        LogPlace { offsets, ..self }
    }

    /// The place so many bytes earlier in standard output and in standard error.
    #[must_use]
    pub fn rewound(self, bytes: [u64; 2]) -> LogPlace {
        LogPlace {
            offsets: [0, 1].map(|index| self.offsets[index].saturating_sub(bytes[index])),
            ..self
        }
    }

    /// How many bytes of both outputs lie before it.
    pub fn bytes(&self) -> u64 {
        self.offsets.iter().sum()
    }
}

impl fmt::Display for LogPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LogPlace { offsets: [stdout, stderr], changes } = self;
        write!(f, "{stdout}.{stderr}.{changes}")
    }
}

impl FromStr for LogPlace {
    type Err = InvalidArgument;

    fn from_str(text: &str) -> Result<LogPlace, InvalidArgument> {
        let numbers: Option<Vec<u64>> = text.split('.').map(|number| number.parse().ok()).collect();
        match numbers.as_deref() {
            Some(&[stdout, stderr, changes]) if stdout.max(stderr).max(changes) < MAX_OFFSET => {
                Ok(LogPlace { offsets: [stdout, stderr], changes })
            }
            _ => Err(InvalidArgument {
                what: "the log cursor",
                given: format!("{:?}", text.chars().take(60).collect::<String>()),
                rule: "use the cursor of an earlier part of the log",
            }),
        }
    }
}

impl AttemptDir {
    /// Reads both outputs from the beginning, during or after the attempt.
    pub fn both_logs(&self) -> BothLogs {
        self.both_logs_from(LogPlace::default())
    }

    /// Reads both outputs from a place on.
    pub fn both_logs_from(&self, place: LogPlace) -> BothLogs {
        let LogPlace { offsets: [stdout, stderr], changes } = place;
        let logs = [(LogStream::Stdout, stdout), (LogStream::Stderr, stderr)];
        let logs = logs.map(|(stream, offset)| self.log_from(stream, offset));
        BothLogs {
            dir: self.clone(),
            logs,
            current: usize::from(changes % 2 == 1),
            changes,
            only: None,
        }
    }

    /// The end of what was written so far, unless the attempt has ended.
    pub(crate) fn end_while_running(&self) -> io::Result<Option<LogPlace>> {
        let offsets = [self.written(LogStream::Stdout)?, self.written(LogStream::Stderr)?];
        let is_running = !self.is_kept() && matches!(self.exit_record(), Ok(None));
        Ok(is_running.then_some(LogPlace { offsets, changes: 0 }))
    }

    /// As [`AttemptDir::place_before_end`], for one output or both.
    pub(crate) fn place_before_end_of(
        &self,
        only: Option<LogStream>,
        bytes: u64,
    ) -> io::Result<LogPlace> {
        let Some(stream) = only else { return self.place_before_end(bytes) };
        let mut place = LogPlace::default();
        place.offsets[index_of(stream)] = self.written(stream)?.saturating_sub(bytes);
        Ok(place)
    }

    /// Finds the place before the last `bytes` of both outputs.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn place_before_end(&self, bytes: u64) -> io::Result<LogPlace> {
        let order = intact(std::fs::read(self.path().join(ORDER)))?.unwrap_or_default();
        let order = changes_in(&order);
        let mut offsets = [self.written(LogStream::Stdout)?, self.written(LogStream::Stderr)?];
        let mut left = bytes;
        for part in (0..=order.len()).rev() {
            // The parts alternate. Each begins where the last part of the same output has ended.
            let begun = part.checked_sub(2).map_or(0, |before| order[before]);
            let offset = &mut offsets[part % 2];
            let length = offset.saturating_sub(begun);
            *offset -= length.min(left);
            left -= length.min(left);
            if left == 0 {
                return Ok(LogPlace { offsets, changes: part as u64 });
            }
        }
        // The guardian has recorded no change to standard error, as on a full disk.
        Ok(LogPlace { offsets: [0, offsets[1].saturating_sub(left)], changes: 0 })
    }
}

/// Parses the file with the order. Each length is at least the one before it of the same output, so damage ends the list.
pub(super) fn changes_in(order: &[u8]) -> Vec<u64> {
    let mut changes: Vec<u64> = Vec::new();
    for length in order.as_chunks::<8>().0.iter().map(|length| u64::from_le_bytes(*length)) {
        let least = match changes[..] {
            [] => 0,
            [_] => 1,
            [.., before, _] => before + 1,
        };
        if !(least..MAX_OFFSET).contains(&length) {
            break;
        }
        changes.push(length);
    }
    changes
}

impl BothLogs {
    /// Keeps the position after the attempt's directory was moved.
    #[must_use]
    pub fn moved_to(self, dir: AttemptDir) -> BothLogs {
        let logs = self.logs.map(|log| log.moved_to(dir.clone()));
        BothLogs { dir, logs, ..self }
    }

    /// Reads only one output, if one is given.
    pub(crate) fn only(self, stream: Option<LogStream>) -> BothLogs {
        BothLogs { only: stream.map(index_of), ..self }
    }

    /// Whether everything before `end` was read.
    pub(crate) fn has_reached(&self, end: LogPlace) -> bool {
        let is_wanted = |index: &usize| self.only.is_none_or(|only| only == *index);
        (0..2).filter(is_wanted).all(|index| self.logs[index].offset() >= end.offsets[index])
    }

    /// The outputs whose position is not at the start of a line.
    pub(crate) fn streams_within_a_line(&self) -> io::Result<Vec<LogStream>> {
        let mut streams = Vec::new();
        for (stream, log) in [LogStream::Stdout, LogStream::Stderr].into_iter().zip(&self.logs) {
            let Some(previous) = log.offset().checked_sub(1) else { continue };
            let mut byte = [0];
            self.dir.log_from(stream, previous).read(&mut byte)?;
            streams.extend((byte != *b"\n").then_some(stream));
        }
        Ok(streams)
    }

    /// The place, from which another reader can go on.
    pub fn place(&self) -> LogPlace {
        let [stdout, stderr] = &self.logs;
        LogPlace { offsets: [stdout.offset(), stderr.offset()], changes: self.changes }
    }

    /// Reads the next piece, and says which output has it.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn read(&mut self, buffer: &mut [u8]) -> io::Result<(LogStream, LogPiece)> {
        if let Some(only) = self.only {
            return Ok((stream_of(only), self.logs[only].read(buffer)?));
        }
        loop {
            let change = self.next_change()?;
            let log = &mut self.logs[self.current];
            let left = change.map(|at| at.saturating_sub(log.offset()));
            let room = left.map_or(buffer.len(), |left| {
                buffer.len().min(usize::try_from(left).unwrap_or(usize::MAX))
            });
            let piece = if room == 0 { LogPiece::End } else { log.read(&mut buffer[..room])? };
            match piece {
                LogPiece::Bytes(_) | LogPiece::Cut(_) | LogPiece::Lost(_) => {
                    return Ok((self.stream(), piece));
                }
                // The rest of this part was lost, or read.
                LogPiece::End if change.is_some() => self.change(),
                LogPiece::Nothing if change.is_some() => return Ok((self.stream(), piece)),
                // The guardian may have recorded a change since.
                _ if self.next_change()?.is_some() => {}
                idle => return self.read_other(idle, buffer),
            }
        }
    }

    /// Reads the other output. A change to it is recorded before its bytes, unless there were too many changes.
    fn read_other(
        &mut self,
        idle: LogPiece,
        buffer: &mut [u8],
    ) -> io::Result<(LogStream, LogPiece)> {
        let piece = self.logs[1 - self.current].read(buffer)?;
        match piece {
            LogPiece::Bytes(_) | LogPiece::Cut(_) | LogPiece::Lost(_) => {
                if self.next_change()?.is_some() {
                    self.change();
                    return Ok((self.stream(), piece));
                }
                Ok((stream_of(1 - self.current), piece))
            }
            LogPiece::End => Ok((self.stream(), idle)),
            LogPiece::Nothing => Ok((self.stream(), LogPiece::Nothing)),
        }
    }

    fn change(&mut self) {
        self.current = 1 - self.current;
        self.changes += 1;
    }

    fn stream(&self) -> LogStream {
        stream_of(self.current)
    }

    /// Returns where the current part of the current output ends, if the task has gone on with the other one.
    fn next_change(&self) -> io::Result<Option<u64>> {
        // Guardians of earlier versions record no order.
        let (order, mut length) = (File::open(self.dir.path().join(ORDER)), [0; 8]);
        let read = intact(order.and_then(|order| order.read_at(&mut length, self.changes * 8)))?;
        Ok(Some(u64::from_le_bytes(length))
            .filter(|length| read == Some(8) && *length < MAX_OFFSET))
    }
}

fn index_of(stream: LogStream) -> usize {
    usize::from(stream == LogStream::Stderr)
}

fn stream_of(index: usize) -> LogStream {
    if index == 0 { LogStream::Stdout } else { LogStream::Stderr }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Everything from a place on, and the place after it.
    fn rest(dir: &AttemptDir, place: LogPlace) -> (String, LogPlace) {
        let mut logs = dir.both_logs_from(place);
        let (mut text, mut buffer) = (String::new(), [0; 3]);
        while let (_, LogPiece::Bytes(length)) = logs.read(&mut buffer).unwrap() {
            text += std::str::from_utf8(&buffer[..length]).unwrap();
        }
        (text, logs.place())
    }

    #[test]
    fn reading_goes_on_at_every_place() {
        let slot = tempfile::tempdir().unwrap();
        let dir = AttemptDir::create(slot.path(), "t", 1, 9000).unwrap();
        fs::write(dir.path().join(LogStream::Stdout.file()), "abcgh").unwrap();
        fs::write(dir.path().join(LogStream::Stderr.file()), "defi").unwrap();
        // abc, then def, then gh, then i.
        let order: Vec<u8> = [3_u64, 3, 5].into_iter().flat_map(u64::to_le_bytes).collect();
        fs::write(dir.path().join(ORDER), order).unwrap();
        let all = "abcdefghi";
        assert_eq!(rest(&dir, LogPlace::default()).0, all);
        for bytes in 0..=all.len() + 2 {
            let place = dir.place_before_end(bytes as u64).unwrap();
            let (text, end) = rest(&dir, place.to_string().parse().unwrap());
            assert_eq!(text, all[all.len().saturating_sub(bytes)..], "{bytes}: {place}");
            assert_eq!(rest(&dir, end).0, "");
        }
        for text in ["", "1", "1.2", "1.2.3.4", "a.0.0", "99999999999999999.0.0"] {
            assert!(text.parse::<LogPlace>().is_err(), "{text:?}");
        }
    }
}
