//! Reads an attempt that has no directory on this machine.

use std::time::{Duration, Instant};

use super::attempt::{named_agent, transcript_of_tail};
use super::shared::SharedLog;
use super::{LogChunk, LogCursor, LogEntry, LogNote, LogStart, Logs, State, tail};
use crate::agents::{Agent, Transcript};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::error::Error;
use crate::guardian::{LogPlace, LogStream};
use crate::store::StoredOutput;
use crate::store::ops::{shared_output, stored_output};

/// How often the store is polled for the output of another host.
const STORE_POLL_INTERVAL: Duration = Duration::from_millis(400);
/// A worker creates the directory of an attempt shortly after the claim, and copies its first output to the store a little later.
const START_DELAY: Duration = Duration::from_secs(4);

impl Logs {
    /// Explains why the attempt has no directory on this machine, and returns what the store has instead.
    pub(super) async fn without_directory(&mut self, max_bytes: usize) -> Result<LogChunk, Error> {
        let mut chunk = LogChunk { is_caught_up: true, ..LogChunk::empty(self.attempt) };
        let (latest, follows) = (self.task.lease_attempts, self.options.follows);
        let is_running = self.attempt == latest && self.task.status == Status::Running.as_str();
        let note = if latest == 0 || (self.attempt > latest && !self.is_task_over()) {
            Some(LogNote::NotStarted)
        } else if let Some(chunk) = self.read_shared(is_running, max_bytes).await? {
            return Ok(chunk);
        } else if is_running {
            let since = self.missing_since.get_or_insert_with(Instant::now);
            let worker = self.task.leased_by.clone().unwrap_or_default();
            let is_due = !follows || since.elapsed() >= START_DELAY;
            is_due.then(|| match self.is_store_shared() {
                true => LogNote::NothingStored { worker },
                false => LogNote::Remote { worker },
            })
        } else {
            (chunk.entries, chunk.has_ended) = (self.stored_tail().await?, true);
            if chunk.entries != [LogEntry::Note(LogNote::Missing)] {
                chunk.cursor = Some(LogCursor { attempt: self.attempt, place: LogPlace::END });
            }
            self.state = self.after_attempt();
            return Ok(chunk);
        };
        // Everything that comes is new to this reader.
        if matches!(self.start, LogStart::LastLines(_) | LogStart::LastBytes(_)) {
            self.start = LogStart::Beginning;
        }
        if !follows || self.is_task_over() {
            self.state = State::Done;
        }
        if note.is_some() && note != self.last_note {
            chunk.entries.extend(note.clone().map(LogEntry::Note));
            self.last_note = note;
        }
        Ok(chunk)
    }

    /// Reads the recent output in the store. Returns `None` if there is none, or if the tail serves this reader.
    async fn read_shared(
        &mut self,
        is_running: bool,
        max_bytes: usize,
    ) -> Result<Option<LogChunk>, Error> {
        let is_early = self.polled_at.is_some_and(|at| at.elapsed() < STORE_POLL_INTERVAL);
        if !(self.shared.as_ref().is_some_and(SharedLog::has_unread) || is_running && is_early) {
            self.poll_store(is_running).await?;
        }
        let Some(shared) = &mut self.shared else { return Ok(None) };
        let chunk = shared.read(self.start, &self.options, max_bytes);
        self.start = chunk.cursor.map_or(self.start, LogStart::Cursor);
        if chunk.has_ended {
            self.state = self.after_attempt();
        } else if chunk.is_caught_up && !self.options.follows {
            self.state = State::Done;
        }
        Ok(Some(chunk))
    }

    async fn poll_store(&mut self, is_running: bool) -> Result<(), Error> {
        let cursor = match self.start {
            LogStart::Cursor(cursor) => Some(cursor.place.offsets()),
            _ => None,
        };
        let offsets = self.shared.as_ref().map(SharedLog::offsets).or(cursor).unwrap_or_default();
        let attempt = Attempt { task_id: self.task.id.clone(), attempt: self.attempt };
        let found = self.queue.read(shared_output(attempt, offsets, !is_running)).await?;
        let agent = match found.chunks.last() {
            _ if !self.options.as_transcript => None,
            Some(chunk) => self.agent_with(chunk.format.as_deref()),
            None if found.tail.is_none() => None,
            None => self.agent_of_result().await?,
        };
        self.polled_at = Some(Instant::now());
        // Chunks outlast an attempt only briefly. A new reader gets the tail, so that its result does not depend on the moment.
        let is_new = cursor.is_none() && self.missing_since.is_none();
        let wants_tail = is_new && found.tail.is_some();
        let is_resumed = || offsets != [0; 2] && self.is_store_shared();
        if self.shared.is_none() && (!found.chunks.is_empty() && !wants_tail || is_resumed()) {
            self.shared = Some(SharedLog::new(self.attempt, self.options.stream, offsets));
        }
        if let Some(shared) = &mut self.shared {
            shared.add(found, agent, !is_running);
        }
        Ok(())
    }

    fn agent_with(&self, format: Option<&str>) -> Option<&'static Agent> {
        format.and_then(Agent::named).or_else(|| named_agent(&self.task))
    }

    async fn agent_of_result(&self) -> Result<Option<&'static Agent>, Error> {
        Ok(self.agent_with(self.queue.agent_result(&self.task.id).await?.format.as_deref()))
    }

    async fn stored_tail(&self) -> Result<Vec<LogEntry>, Error> {
        let stored = self.queue.read(stored_output(self.task.id.clone(), self.attempt)).await?;
        let Some(StoredOutput { host, stdout, stderr }) = stored else {
            return Ok(vec![LogEntry::Note(LogNote::Missing)]);
        };
        let agent = if self.options.as_transcript { self.agent_of_result().await? } else { None };
        // Of an attempt that was lost with its host, the store may lack the last output.
        let has_exited = self.attempt == self.task.lease_attempts && self.task.exit_code.is_some();
        let is_whole = has_exited && stdout.len().max(stderr.len()) < StoredOutput::BYTES;
        let mut entries =
            Vec::from_iter((!is_whole).then_some(LogEntry::Note(LogNote::StoredTail { host })));
        let mut is_trimmed = false;
        for (stream, mut bytes) in [(LogStream::Stdout, stdout), (LogStream::Stderr, stderr)] {
            if bytes.is_empty() || self.options.stream.is_some_and(|only| only != stream) {
                continue;
            }
            if let Some(agent) = agent {
                bytes = transcript_of_tail(
                    Transcript::new(agent),
                    &bytes,
                    bytes.len() >= StoredOutput::BYTES,
                )
                .into();
            }
            let mut output = vec![LogEntry::Output(stream, bytes)];
            // The store does not have their order, so neither stream may push the other one out.
            if let LogStart::LastBytes(count) = self.start {
                is_trimmed |= tail::keep_last_bytes(&mut output, count, self.options.drops_redraws);
            }
            entries.append(&mut output);
        }
        if let LogStart::LastLines(count) = self.start {
            is_trimmed |=
                tail::keep_last_lines(&mut entries, count, self.options.splits_at_carriage_returns);
        }
        if is_whole && is_trimmed {
            entries.insert(0, LogEntry::Note(LogNote::Truncated));
        }
        Ok(entries)
    }
}
