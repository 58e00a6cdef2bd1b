//! Reads the log files of one attempt on this machine. Everything here blocks.

use std::io::{self, ErrorKind};
use std::path::PathBuf;

use super::chunk::{LogChunk, LogEntry, LogNote};
use super::options::{LogCursor, LogOptions, LogStart};
use super::tail::{keep_last_bytes, keep_last_lines};
use crate::agents::{Agent, Transcript};
use crate::guardian::{AttemptDir, BothLogs, LogPiece, LogPlace, LogStream};
use crate::process::slot::Slot;
use crate::store::Run;

const BUFFER_BYTES: usize = 64 << 10;
/// A directory moves once, when the outcome is stored, and may then be deleted.
const MAX_LOOKUPS: usize = 3;
/// The search for a tail starts this far from the end, and goes back by this factor until it has enough.
const INITIAL_WINDOW: u64 = 64 << 10;
const WINDOW_GROWTH: u64 = 4;
/// Pages and agents poll for the last bytes. A long run of events without text, or of redraws, must not slow them down.
const MAX_BYTES_WINDOW: u64 = 4 << 20;
/// How much of an agent's output is read for its last line.
const LAST_LINE_WINDOW: usize = 256 << 10;

/// Where the directory of an attempt may be.
#[derive(Debug, Clone)]
pub(super) struct Location {
    pub state_dir: PathBuf,
    pub store_id: String,
    pub task_id: String,
    pub attempt: i32,
}

impl Location {
    pub fn find(&self) -> io::Result<Option<AttemptDir>> {
        // A new worker may have created a slot since the last lookup.
        let slots = Slot::paths(&self.state_dir, &self.store_id)?;
        AttemptDir::locate(&slots, &self.task_id, self.attempt.into())
    }
}

#[derive(Debug)]
pub(super) struct AttemptLog {
    location: Location,
    logs: BothLogs,
    transcript: Option<Transcript>,
    /// Where to stop, since a busy task could keep ahead of its reader forever.
    end: Option<LogPlace>,
    notes: Vec<LogEntry>,
    tail: Option<LogChunk>,
}

impl AttemptLog {
    /// Returns `None` if the attempt has no directory. `agent` applies if the worker has recorded no format.
    pub fn open(
        location: &Location,
        options: &LogOptions,
        start: LogStart,
        agent: Option<&'static Agent>,
    ) -> io::Result<Option<AttemptLog>> {
        for _ in 0..MAX_LOOKUPS {
            let Some(dir) = location.find()? else { break };
            let agent = dir.agent().or(agent).filter(|_| options.as_transcript);
            match (Opening { location, options, dir, agent }).at(start) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                opened => return opened.map(Some),
            }
        }
        Ok(None)
    }

    /// Returns `None` if the directory is gone.
    pub fn read(&mut self, max_bytes: usize) -> io::Result<Option<LogChunk>> {
        let mut chunk = match self.tail.take().map_or_else(|| self.read_files(max_bytes), Ok) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            chunk => chunk?,
        };
        chunk.entries.splice(..0, self.notes.drain(..));
        Ok(Some(chunk))
    }

    fn read_files(&mut self, max_bytes: usize) -> io::Result<LogChunk> {
        let mut chunk = LogChunk::empty(self.location.attempt);
        let (mut buffer, mut done) = (vec![0; BUFFER_BYTES], 0);
        while !chunk.is_caught_up {
            if self.end.is_some_and(|end| self.logs.has_reached(end)) {
                chunk.is_caught_up = true;
                break;
            }
            let wanted = match &self.transcript {
                _ if done < max_bytes => max_bytes - done,
                // The cursor only advances by whole events.
                Some(transcript)
                    if transcript.is_skipping()
                        || transcript.pending().iter().sum::<u64>() >= done as u64 =>
                {
                    4096
                }
                _ => break,
            };
            let (stream, piece) = self.read_piece(&mut buffer[..wanted.min(BUFFER_BYTES)])?;
            let is_stderr = stream == LogStream::Stderr;
            if let (Some(transcript), LogPiece::Cut(_) | LogPiece::Lost(_)) =
                (&mut self.transcript, piece)
            {
                transcript.gap(is_stderr);
            }
            match piece {
                LogPiece::Bytes(length) => {
                    done += length;
                    let bytes = match &mut self.transcript {
                        Some(transcript) => transcript.push(is_stderr, &buffer[..length]).into(),
                        None => buffer[..length].to_vec(),
                    };
                    chunk.push(LogEntry::Output(stream, bytes));
                }
                LogPiece::Cut(bytes) => chunk.push(LogEntry::Cut(stream, bytes)),
                LogPiece::Lost(gap) => chunk.push(LogEntry::Lost(gap)),
                LogPiece::Nothing => chunk.is_caught_up = true,
                LogPiece::End => {
                    let rest = self.transcript.as_mut().map(Transcript::finish);
                    chunk.push(LogEntry::Output(stream, rest.unwrap_or_default().into()));
                    (chunk.has_ended, chunk.is_caught_up) = (true, true);
                }
            }
        }
        let pending = self.transcript.as_ref().map_or([0; 2], Transcript::pending);
        let place = self.logs.place().rewound(pending);
        chunk.cursor = Some(LogCursor { attempt: chunk.attempt, place });
        Ok(chunk)
    }

    fn read_piece(&mut self, buffer: &mut [u8]) -> io::Result<(LogStream, LogPiece)> {
        for _ in 0..MAX_LOOKUPS {
            match self.logs.read(buffer) {
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    let Some(dir) = self.location.find()? else { break };
                    self.logs = self.logs.clone().moved_to(dir);
                }
                piece => return piece,
            }
        }
        Err(ErrorKind::NotFound.into())
    }
}

struct Opening<'a> {
    location: &'a Location,
    options: &'a LogOptions,
    dir: AttemptDir,
    agent: Option<&'static Agent>,
}

impl Opening<'_> {
    fn at(&self, start: LogStart) -> io::Result<AttemptLog> {
        let LogOptions { drops_redraws, splits_at_carriage_returns, .. } = *self.options;
        let unwritten = self.dir.unwritten();
        let mut log = match start {
            LogStart::Beginning | LogStart::Line(_) => self.reader(LogPlace::default())?,
            LogStart::Cursor(cursor) => {
                let mut log = self.reader(cursor.place)?;
                if cursor.place.bytes() > 0 {
                    log.transcript = log.transcript.map(Transcript::continued);
                }
                log
            }
            LogStart::LastLines(count) => {
                // Only a full scan reports each gap that a full disk has left.
                let window = if unwritten.is_empty() { INITIAL_WINDOW } else { u64::MAX };
                self.tail(window, u64::MAX, |entries| {
                    keep_last_lines(entries, count, splits_at_carriage_returns)
                })?
            }
            LogStart::LastBytes(count) => {
                // One more byte shows whether the first line is complete.
                let window = count.saturating_add(1);
                self.tail(window, MAX_BYTES_WINDOW, |entries| {
                    keep_last_bytes(entries, count, drops_redraws)
                })?
            }
        };
        if self.options.follows {
            log.end = None;
        }
        if !matches!(start, LogStart::Cursor(_)) {
            log.notes.extend(unwritten.into_iter().map(LogNote::Unwritten).map(LogEntry::Note));
            let notes = self.dir.environment_notes().into_iter();
            log.notes.extend(notes.map(LogNote::Environment).map(LogEntry::Note));
        }
        log.notes.extend(self.dir.damage().into_iter().map(LogNote::Damaged).map(LogEntry::Note));
        Ok(log)
    }

    fn reader(&self, place: LogPlace) -> io::Result<AttemptLog> {
        Ok(AttemptLog {
            location: self.location.clone(),
            logs: self.dir.both_logs_from(place).only(self.options.stream),
            transcript: self.agent.map(Transcript::new),
            end: self.dir.end_while_running()?,
            notes: Vec::new(),
            tail: None,
        })
    }

    /// Reads ever more of the end, until `trim` finds something to drop.
    fn tail(
        &self,
        mut window: u64,
        max_window: u64,
        trim: impl Fn(&mut Vec<LogEntry>) -> bool,
    ) -> io::Result<AttemptLog> {
        loop {
            let place = self.dir.place_before_end_of(self.options.stream, window)?;
            let mut log = self.reader(place)?;
            if let Some(transcript) = &mut log.transcript {
                for stream in log.logs.streams_within_a_line()? {
                    transcript.gap(stream == LogStream::Stderr);
                }
            }
            let mut chunk = log.read_files(usize::MAX)?;
            let is_trimmed = trim(&mut chunk.entries);
            if is_trimmed || place.bytes() == 0 || window >= max_window {
                if is_trimmed || place.bytes() > 0 {
                    log.notes.push(LogEntry::Note(LogNote::Truncated));
                }
                log.tail = Some(chunk);
                return Ok(log);
            }
            window = window.saturating_mul(WINDOW_GROWTH).clamp(INITIAL_WINDOW, max_window);
        }
    }
}

/// The agent of a task whose worker has recorded no format.
pub(crate) fn named_agent(task: &Run) -> Option<&'static Agent> {
    Agent::of_task(&task.action_kind, task.action_args.value().as_object()?)
}

pub(super) fn transcript_of_tail(mut transcript: Transcript, tail: &[u8], is_cut: bool) -> String {
    if is_cut {
        transcript.gap(false);
    }
    transcript.push(false, tail) + &transcript.finish()
}

/// Returns text that ends with the last line of the task's latest attempt, if that ran in one of these slots. It is cheap enough
/// for each row of a list.
pub fn last_output(slots: &[PathBuf], task: &Run) -> Option<String> {
    let dir = AttemptDir::locate(slots, &task.id, task.lease_attempts.into()).ok()??;
    last_output_in(&dir, dir.agent().or_else(|| named_agent(task)))
}

/// As [`last_output`], for the attempt of this directory.
pub(crate) fn last_output_in(dir: &AttemptDir, agent: Option<&'static Agent>) -> Option<String> {
    let Some(agent) = agent else { return dir.last_line().ok()? };
    [LogStream::Stdout, LogStream::Stderr].into_iter().find_map(|stream| {
        let tail = dir.end_of(stream, LAST_LINE_WINDOW as u64).ok()?;
        // An event that is still being written cannot be parsed.
        let events = &tail.as_bytes()[..tail.rfind('\n').map_or(0, |at| at + 1)];
        let transcript = Transcript::new(agent).in_prose();
        let text = transcript_of_tail(transcript, events, tail.len() >= LAST_LINE_WINDOW);
        (!text.trim().is_empty()).then_some(text)
    })
}
