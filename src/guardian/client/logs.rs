//! Reads the output of a task, during and after the attempt.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::{AttemptDir, StreamRecord};
use crate::guardian::protocol::files::{Layout, LogStream, cut_line, segment_name};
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
    /// There is no more output yet.
    Nothing,
    /// The attempt has ended and there is no more output.
    End,
}

impl AttemptDir {
    /// Reads an output of the task from the beginning, during or after the attempt.
    pub fn log(&self, stream: LogStream) -> LogReader {
        self.log_from(stream, 0)
    }

    pub(super) fn log_from(&self, stream: LogStream, offset: u64) -> LogReader {
        LogReader { dir: self.clone(), stream, layout: Layout::of(self.log_cap()), offset }
    }

    /// How many bytes the task has written to an output.
    pub(super) fn written(&self, stream: LogStream) -> io::Result<u64> {
        if let Some(record) = self.exit_record()? {
            let record = if stream == LogStream::Stdout { record.stdout } else { record.stderr };
            return Ok(record.tail.total());
        }
        let (layout, mut end) = (Layout::of(self.log_cap()), 0);
        for (_, length, path) in self.logs(Some(stream))? {
            let segment = path.extension().and_then(|number| number.to_str()?.parse().ok());
            end = end.max(segment.map_or(0, |number| layout.start_of(number)) + length);
        }
        Ok(end)
    }
}

impl AttemptDir {
    /// Returns the end of an output, with so many bytes at the most.
    ///
    /// # Errors
    /// The log files cannot be read.
    pub fn end_of(&self, stream: LogStream, bytes: u64) -> io::Result<String> {
        let Some((_, length, path)) = self.logs(Some(stream))?.pop() else {
            return Ok(String::new());
        };
        read_between(&path, length.saturating_sub(bytes), length)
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
        Ok(self.logs(None)?.pop().map(|(at, _, _)| at))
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
            let found = entry.metadata()?;
            let is_log = |stream: LogStream| name.to_string_lossy().starts_with(stream.file());
            let is_chosen = match only {
                Some(stream) => is_log(stream),
                None => is_log(LogStream::Stdout) || is_log(LogStream::Stderr),
            };
            if found.len() > 0 && is_chosen {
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
        let Some((_, length, path)) = self.logs(None)?.pop() else { return Ok(None) };
        let end = read_between(&path, length.saturating_sub(LINE), length)?;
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
        let read = if self.offset < self.layout.head {
            let room = self.layout.head - self.offset;
            self.read_at(self.stream.file().into(), self.offset, room, buffer)?
        } else {
            let number = self.layout.segment_of(self.offset);
            let at = self.offset - self.layout.start_of(number);
            self.read_at(self.segment(number), at, self.layout.segment - at, buffer)?
        };
        match read {
            Some(length) if length > 0 => Ok(self.advance(length)),
            found => self.explain_gap(found.is_some(), buffer),
        }
    }

    /// Finds out why there was nothing to read: not written yet, cut, moved into one file, or the end.
    fn explain_gap(&mut self, exists: bool, buffer: &mut [u8]) -> io::Result<LogPiece> {
        let record = self.dir.exit_record()?.map(|record| match self.stream {
            LogStream::Stdout => record.stdout,
            LogStream::Stderr => record.stderr,
        });
        if let Some(record) = &record {
            if self.offset >= record.tail.total() {
                return Ok(LogPiece::End);
            }
            if record.whole {
                return self.read_joined(record, buffer);
            }
        }
        // This fails if the directory was moved, which the caller must learn.
        let later = self.oldest_segment_after(self.layout.segment_of(self.offset))?;
        if let Some(later) = later.filter(|_| !exists && self.offset >= self.layout.head) {
            return Ok(self.skip_to(self.layout.start_of(later)));
        }
        // If the attempt has ended, the rest of the output was lost.
        Ok(if record.is_some() { LogPiece::End } else { LogPiece::Nothing })
    }

    /// Reads the joined log of an ended attempt: the head, the line that marks the cut, the rest.
    fn read_joined(&mut self, record: &StreamRecord, buffer: &mut [u8]) -> io::Result<LogPiece> {
        let resumes = record.head + record.cut;
        if self.offset < resumes && record.cut > 0 {
            return Ok(self.skip_to(resumes));
        }
        let cut_line_bytes =
            if record.cut > 0 { cut_line(record.cut).bytes().len() as u64 } else { 0 };
        let at = self.offset - record.cut + cut_line_bytes;
        let file = self.stream.file().into();
        match self.read_at(file, at, u64::MAX, buffer)? {
            Some(length) if length > 0 => Ok(self.advance(length)),
            _ => Ok(LogPiece::End),
        }
    }

    fn read_at(
        &self,
        name: PathBuf,
        at: u64,
        room: u64,
        buffer: &mut [u8],
    ) -> io::Result<Option<usize>> {
        let Some(file) = found(File::open(self.dir.path().join(name)))? else { return Ok(None) };
        let length = buffer.len().min(usize::try_from(room).unwrap_or(usize::MAX));
        file.read_at(&mut buffer[..length], at).map(Some)
    }

    fn segment(&self, number: u64) -> PathBuf {
        String::from_utf8_lossy(segment_name(self.stream, number).bytes()).as_ref().into()
    }

    fn oldest_segment_after(&self, number: u64) -> io::Result<Option<u64>> {
        let prefix = format!("{}.", self.stream.file());
        let mut oldest = None;
        for entry in std::fs::read_dir(self.dir.path())? {
            let name = entry?.file_name();
            let found: Option<u64> =
                name.to_str().and_then(|name| name.strip_prefix(&prefix)?.parse().ok());
            oldest = found.filter(|found| *found > number).into_iter().chain(oldest).min();
        }
        Ok(oldest)
    }

    fn advance(&mut self, length: usize) -> LogPiece {
        self.offset += length as u64;
        LogPiece::Bytes(length)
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
