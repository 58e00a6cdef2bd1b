//! Reads the output of a task, during and after the attempt.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::{AttemptDir, GapCause, LogGap, StreamRecord};
use crate::guardian::protocol::files::{
    Layout, LogStream, RECORD, RECORD_DRAFT, cut_line, segment_name,
};
use crate::process::damage::intact;
use crate::process::disk::found;

/// How much of a log is read for its last line.
const LINE: u64 = 4096;

/// A position in the output of a task. It counts the bytes that the task wrote, so it stays valid when log files are
/// joined or removed.
#[derive(Clone, Debug)]
pub struct LogReader {
    dir: AttemptDir,
    stream: LogStream,
    layout: Layout,
    offset: u64,
}

/// The next piece of an output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogPiece {
    /// This many bytes are in the buffer.
    Bytes(usize),
    /// This many bytes were cut here.
    Cut(u64),
    /// Bytes are missing here that should have been kept.
    Lost(LogGap),
    /// There is no more output yet.
    Nothing,
    /// The attempt has ended and there is no more output.
    End,
}

impl AttemptDir {
    /// Finds the directory of a running or kept attempt in any of these slots.
    ///
    /// # Errors
    /// As for [`find`](Self::find).
    pub fn locate(slots: &[PathBuf], task_id: &str, attempt: i64) -> io::Result<Option<Self>> {
        for slot in slots {
            // The directory can move at this moment. This order finds it in any case.
            for find in [Self::find, Self::find_kept] {
                if let Some(dir) = find(slot, task_id, attempt)? {
                    return Ok(Some(dir));
                }
            }
        }
        Ok(None)
    }

    /// Reads an output of the task from the beginning, during or after the attempt.
    pub fn log(&self, stream: LogStream) -> LogReader {
        self.log_from(stream, 0)
    }

    pub(super) fn log_from(&self, stream: LogStream, offset: u64) -> LogReader {
        LogReader { dir: self.clone(), stream, layout: Layout::of(self.log_cap()), offset }
    }

    /// How many bytes the task has written to an output.
    pub(super) fn written(&self, stream: LogStream) -> io::Result<u64> {
        if let Some(record) = self.record_of(stream) {
            return Ok(record.tail.total());
        }
        // A task that writes to a full disk is not silent.
        let mut end = self.gaps(stream)?.last().map_or(0, |[_, end]| *end);
        let layout = Layout::of(self.log_cap());
        for (_, length, path) in self.logs(Some(stream))? {
            let segment = path.extension().and_then(|number| number.to_str()?.parse().ok());
            end = end.max(segment.map_or(0, |number| layout.start_of(number)) + length);
        }
        Ok(end)
    }

    /// What the exit record says of an output. The logs can be read without it, so a damaged record counts as none.
    pub(super) fn record_of(&self, stream: LogStream) -> Option<StreamRecord> {
        Some(self.exit_record().ok()??.into_stream(stream))
    }
}

impl AttemptDir {
    /// Returns the last `bytes` of an output. A line stands for each part that is missing.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn end_of(&self, stream: LogStream, bytes: u64) -> io::Result<String> {
        Ok(String::from_utf8_lossy(&self.last_bytes(stream, bytes)?.0).into_owned())
    }

    /// As [`AttemptDir::end_of`], unchanged. Also returns whether no part is missing.
    pub(crate) fn last_bytes(&self, stream: LogStream, bytes: u64) -> io::Result<(Vec<u8>, bool)> {
        let (end, mut is_whole) = (self.written(stream)?, true);
        let mut log = self.log_from(stream, end.saturating_sub(bytes));
        let (mut text, mut buffer) = (Vec::new(), vec![0; (end - log.offset) as usize]);
        while log.offset < end {
            let piece = log.read(&mut buffer[..(end - log.offset) as usize])?;
            is_whole &= matches!(piece, LogPiece::Bytes(_));
            match piece {
                LogPiece::Bytes(length) => text.extend_from_slice(&buffer[..length]),
                LogPiece::Cut(bytes) => text.extend_from_slice(cut_line(bytes).bytes()),
                LogPiece::Lost(gap) => text.extend_from_slice(gap.line().as_bytes()),
                LogPiece::Nothing | LogPiece::End => break,
            }
        }
        Ok((text, is_whole))
    }

    /// Returns the beginning of an output, with so many bytes at the most.
    ///
    /// # Errors
    /// The log file cannot be read.
    pub(super) fn beginning_of(&self, stream: LogStream, bytes: u64) -> io::Result<String> {
        read_between(&self.path().join(stream.file()), 0, bytes)
    }

    /// When the task last wrote something, if it has written anything.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn written_at(&self) -> io::Result<Option<SystemTime>> {
        let logged = self.logs(None)?.pop().map(|(at, _, _)| at);
        if self.unwritten().is_empty() {
            return Ok(logged);
        }
        // Each write that fails changes the draft, which becomes the record.
        let changed = |name| self.path().join(name).metadata().and_then(|file| file.modified());
        Ok(logged.max(changed(RECORD_DRAFT).or_else(|_| changed(RECORD)).ok()))
    }

    /// Lists the log files that are not empty, the newest last: the time of the last change, the length and the path. The list
    /// changes whenever the task writes something.
    pub(crate) fn logs(
        &self,
        only: Option<LogStream>,
    ) -> io::Result<Vec<(SystemTime, u64, PathBuf)>> {
        let mut logs = Vec::new();
        for entry in std::fs::read_dir(self.path())? {
            let entry = entry?;
            let name = entry.file_name();
            // The guardian removes old segments at any time.
            let Some(found) = found(entry.metadata())? else { continue };
            let is_log = |stream: LogStream| name.to_string_lossy().starts_with(stream.file());
            let is_chosen = match only {
                Some(stream) => is_log(stream),
                None => is_log(LogStream::Stdout) || is_log(LogStream::Stderr),
            };
            if found.len() > 0 && found.is_file() && is_chosen {
                logs.push((found.modified()?, found.len(), entry.path()));
            }
        }
        logs.sort_unstable();
        Ok(logs)
    }
}

fn read_between(path: &Path, from: u64, to: u64) -> io::Result<String> {
    let mut bytes = vec![0; usize::try_from(to - from).unwrap_or(0)];
    let read = File::open(path)?.read_at(&mut bytes, from)?;
    Ok(String::from_utf8_lossy(&bytes[..read]).into_owned())
}

impl AttemptDir {
    /// Returns the last line that the task has written to either output, without reading more than its end.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn last_line(&self) -> io::Result<Option<String>> {
        let newest = self.logs(None)?.pop();
        let end = match (self.unwritten().first(), newest) {
            (Some(gap), _) => self.end_of(gap.stream, LINE)?,
            (None, Some((_, length, path))) => {
                read_between(&path, length.saturating_sub(LINE), length)?
            }
            (None, None) => return Ok(None),
        };
        // A progress bar overwrites its line.
        let last = end.split(['\n', '\r']).map(str::trim).rfind(|line| !line.is_empty());
        Ok(last.map(str::to_owned))
    }
}

impl LogReader {
    /// Keeps the position after the attempt's directory was moved.
    #[must_use]
    pub fn moved_to(self, dir: AttemptDir) -> Self {
        Self { dir, ..self }
    }

    /// The position: how many bytes of the output lie before it.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Reads the next piece.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn read(&mut self, buffer: &mut [u8]) -> io::Result<LogPiece> {
        match self.read_part(buffer)? {
            Some(length @ 1..) => self.deliver(&buffer[..length]),
            _ => self.explain_gap(buffer),
        }
    }

    /// Reads the head or the segment that has this position.
    fn read_part(&self, buffer: &mut [u8]) -> io::Result<Option<usize>> {
        let room = self.end_of_part() - self.offset;
        if self.offset < self.layout.head {
            return self.read_at(self.stream.file().into(), self.offset, room, buffer);
        }
        let number = self.layout.segment_of(self.offset);
        self.read_at(self.segment(number), self.offset - self.layout.start_of(number), room, buffer)
    }

    fn end_of_part(&self) -> u64 {
        match self.offset < self.layout.head {
            true => self.layout.head,
            false => self.layout.start_of(self.layout.segment_of(self.offset) + 1),
        }
    }

    /// Passes on bytes that were read, up to the next gap. A gap reads as NULs, so other bytes need no check.
    fn deliver(&mut self, bytes: &[u8]) -> io::Result<LogPiece> {
        let gap = if bytes.contains(&0) { self.next_gap()? } else { None };
        let length = match gap {
            Some([start, end]) if start <= self.offset => {
                return Ok(self.lose(end, GapCause::Unwritten));
            }
            Some([start, _]) => usize::try_from(start - self.offset).unwrap_or(usize::MAX),
            None => usize::MAX,
        };
        Ok(self.advance(length.min(bytes.len())))
    }

    /// The gap at this position, or else the next one.
    fn next_gap(&self) -> io::Result<Option<[u64; 2]>> {
        Ok(self.dir.gaps(self.stream)?.into_iter().find(|[_, end]| *end > self.offset))
    }

    /// Finds out why there was nothing to read: not written yet, cut, moved into one file, lost, or the end.
    fn explain_gap(&mut self, buffer: &mut [u8]) -> io::Result<LogPiece> {
        let record = self.dir.record_of(self.stream);
        if let Some(record) = &record {
            if self.offset >= record.tail.total() {
                return Ok(LogPiece::End);
            }
            if record.whole && (record.head..record.head + record.cut).contains(&self.offset) {
                return Ok(self.skip_to(record.head + record.cut));
            }
        }
        let later = self.oldest_segment_after()?.map(|later| self.layout.start_of(later));
        let gap = self.next_gap()?.filter(|[start, _]| *start <= self.offset);
        // The guardian may have written more since the first read.
        let read = match &record {
            Some(record) if record.whole => self.read_joined(record, buffer)?,
            _ => self.read_part(buffer)?,
        };
        if record.is_none() && read.is_none() && self.dir.record_of(self.stream).is_some() {
            // The attempt has ended meanwhile, and its segments were joined.
            return self.explain_gap(buffer);
        }
        if read.is_none() {
            // This fails if the directory was moved, which the caller must learn.
            self.dir.path().metadata()?;
        }
        match (read, gap, later, record) {
            (Some(length @ 1..), ..) => self.deliver(&buffer[..length]),
            (_, Some([_, end]), _, None) => Ok(self.lose(end, GapCause::Unwritten)),
            (_, Some([_, end]), _, Some(record)) => {
                Ok(self.lose_or_recover(end, GapCause::Unwritten, &record, buffer))
            }
            (None, _, Some(later), record) if self.is_cut(record.as_ref()) => {
                Ok(self.skip_to(later))
            }
            (.., Some(record)) => {
                // Guardians of earlier releases record only the size of their gaps.
                let is_unwritten = record.lost > 0 && record.gaps.is_empty();
                let cause = if is_unwritten { GapCause::Unwritten } else { GapCause::Damaged };
                let is_last_part = record.whole && self.offset >= record.head;
                let end = if is_last_part { u64::MAX } else { self.end_of_part() };
                Ok(self.lose_or_recover(end, cause, &record, buffer))
            }
            // A killed guardian leaves no record.
            _ if !self.dir.is_kept() => Ok(LogPiece::Nothing),
            (_, _, Some(_), _) => Ok(self.lose(self.end_of_part(), GapCause::Damaged)),
            // Without the record, a joined log is read as it is, with the line that marks its cut.
            _ => match self.read_at(self.stream.file().into(), self.offset, u64::MAX, buffer)? {
                Some(length @ 1..) => Ok(self.advance(length)),
                _ => Ok(LogPiece::End),
            },
        }
    }

    /// Whether the guardian has removed the missing segment at this position, to stay under the cap.
    fn is_cut(&self, record: Option<&StreamRecord>) -> bool {
        self.offset >= self.layout.head
            && record.is_none_or(|record| self.offset < record.head + record.cut)
    }

    /// Reads the joined log of an ended attempt: the head, the line that marks the cut, the rest.
    fn read_joined(&self, record: &StreamRecord, buffer: &mut [u8]) -> io::Result<Option<usize>> {
        let (at, end) = match record.cut {
            0 => (self.offset, record.tail.total()),
            _ if self.offset < record.head => (self.offset, record.head),
            cut => (self.offset - cut + cut_line(cut).bytes().len() as u64, record.tail.total()),
        };
        self.read_at(self.stream.file().into(), at, end - self.offset, buffer)
    }

    /// Skips missing bytes up to `end`. The last bytes of an output are in the record too, and are read from there.
    fn lose_or_recover(
        &mut self,
        end: u64,
        cause: GapCause,
        record: &StreamRecord,
        buffer: &mut [u8],
    ) -> LogPiece {
        let tail = record.tail.bytes();
        let start = record.tail.total() - tail.len() as u64;
        let Some(skipped) = self.offset.checked_sub(start) else {
            return self.lose(end.min(start), cause);
        };
        let rest = &tail[skipped as usize..];
        let length = rest.len().min(buffer.len());
        buffer[..length].copy_from_slice(&rest[..length]);
        self.advance(length)
    }

    /// Returns nothing if the file is missing or cannot be read: that costs only its own bytes.
    fn read_at(
        &self,
        name: PathBuf,
        at: u64,
        room: u64,
        buffer: &mut [u8],
    ) -> io::Result<Option<usize>> {
        let length = buffer.len().min(usize::try_from(room).unwrap_or(usize::MAX));
        let file = File::open(self.dir.path().join(name));
        intact(file.and_then(|file| file.read_at(&mut buffer[..length], at)))
    }

    fn segment(&self, number: u64) -> PathBuf {
        String::from_utf8_lossy(segment_name(self.stream, number).bytes()).as_ref().into()
    }

    fn oldest_segment_after(&self) -> io::Result<Option<u64>> {
        let is_later = |number: &u64| self.layout.start_of(*number) > self.offset;
        let prefix = format!("{}.", self.stream.file());
        let mut oldest = None;
        for entry in std::fs::read_dir(self.dir.path())? {
            let name = entry?.file_name();
            let found: Option<u64> =
                name.to_str().and_then(|name| name.strip_prefix(&prefix)?.parse().ok());
            oldest = found.filter(is_later).into_iter().chain(oldest).min();
        }
        Ok(oldest)
    }

    fn advance(&mut self, length: usize) -> LogPiece {
        self.offset += length as u64;
        LogPiece::Bytes(length)
    }

    fn lose(&mut self, end: u64, cause: GapCause) -> LogPiece {
        let bytes = end - std::mem::replace(&mut self.offset, end);
        LogPiece::Lost(LogGap { stream: self.stream, bytes, cause })
    }

    fn skip_to(&mut self, offset: u64) -> LogPiece {
        let cut = offset.saturating_sub(self.offset);
        self.offset = offset;
        LogPiece::Cut(cut)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_list_of_logs_changes_with_each_write_also_after_the_clock_went_back() {
        let slot = tempfile::tempdir().unwrap();
        let dir = AttemptDir::create(slot.path(), "t", 1, 1000).unwrap();
        let write = |stream: LogStream, text: &str, age: u64| {
            let path = dir.path().join(stream.file());
            fs::write(&path, text).unwrap();
            let at = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000 - age);
            File::options().append(true).open(path).unwrap().set_modified(at).unwrap();
            dir.logs(None).unwrap()
        };
        let before = write(LogStream::Stdout, "a", 0);
        let then = write(LogStream::Stderr, "b", 3600);
        assert_ne!(before, then);
        assert_ne!(then, write(LogStream::Stderr, "bc", 3600));
        assert_eq!(dir.last_line().unwrap().as_deref(), Some("a"));
    }
}
