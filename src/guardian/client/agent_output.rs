//! Reads the output of an attempt as that of a coding agent.

use std::io;
use std::path::Path;

use super::{AttemptDir, LogPiece, LogStream, TaskDir};
use crate::agents::{Agent, Summary, is_heartbeat, named_session};
use crate::process::disk;

/// The file that names the format of the output. Readers may have another configuration than the worker.
pub(super) const FORMAT: &str = "format";
/// How much of a log is read to find the session. Agents print it first.
const BEGINNING: u64 = 256 << 10;
/// How much of a log is read to find the error of a lost session.
const END: u64 = 4096;
/// New output above this size counts as progress without being parsed.
const MAX_HEARTBEATS: u64 = 64 << 10;

impl AttemptDir {
    pub(crate) fn set_agent(&self, agent: &Agent) -> io::Result<()> {
        disk::write(&self.path().join(FORMAT), agent.name.as_bytes()).map(drop)
    }

    /// The agent that writes the output, if the worker has recorded one.
    pub fn agent(&self) -> Option<&'static Agent> {
        Agent::named(&std::fs::read_to_string(self.path().join(FORMAT)).ok()?)
    }

    /// Reads all kept output.
    pub(crate) fn summary(&self, agent: Option<&'static Agent>) -> io::Result<Summary> {
        let (mut summary, mut logs, mut buffer) =
            (Summary::new(agent), self.both_logs(), vec![0; 1 << 16]);
        loop {
            match logs.read(&mut buffer)? {
                (stream, LogPiece::Bytes(length)) => {
                    summary.push(stream == LogStream::Stderr, &buffer[..length])
                }
                (stream, LogPiece::Cut(_) | LogPiece::Lost(_)) => {
                    summary.gap(stream == LogStream::Stderr)
                }
                (_, LogPiece::Nothing | LogPiece::End) => return Ok(summary.finish()),
            }
        }
    }

    /// The session that the output names.
    pub(crate) fn session(&self) -> Option<String> {
        let beginning = self.beginning_of(LogStream::Stdout, BEGINNING).ok()?;
        let summary = Summary::of(self.agent(), &beginning, "");
        summary.session().map(str::to_owned).or_else(|| named_session(&beginning))
    }

    /// Whether an agent could not resume an earlier session.
    pub(crate) fn has_lost_session(&self) -> bool {
        let end = |stream| self.end_of(stream, END).unwrap_or_default();
        Summary::of(self.agent(), &end(LogStream::Stdout), &end(LogStream::Stderr))
            .has_lost_session()
    }

    /// The session that this attempt of a task resumes. Returns `None` if no earlier attempt has begun on this machine.
    pub(crate) fn session_before(
        slot: &Path,
        task_id: &str,
        attempt: i64,
    ) -> Option<Option<String>> {
        let mut has_begun = false;
        for dir in AttemptDir::before(slot, task_id, attempt) {
            has_begun = true;
            if dir.has_lost_session() {
                return Some(None);
            }
            if let Some(session) = dir.session() {
                return Some(Some(session));
            }
        }
        TaskDir::of(slot, task_id).and_then(|dir| dir.remembered()).or(has_begun.then_some(None))
    }

    /// Whether the task has written anything but heartbeats after `seen` bytes of its outputs. Advances `seen`.
    pub(crate) fn has_progressed(&self, seen: &mut [u64; 2]) -> io::Result<bool> {
        let written = [self.written(LogStream::Stdout)?, self.written(LogStream::Stderr)?];
        let before = std::mem::replace(seen, written);
        let length = written[0].abs_diff(before[0]);
        if written[1] != before[1] || !(1..=MAX_HEARTBEATS).contains(&length) {
            return Ok(written != before);
        }
        let mut new = vec![0; length as usize];
        let piece = self.log_from(LogStream::Stdout, before[0]).read(&mut new)?;
        Ok(piece != LogPiece::Bytes(new.len())
            || !String::from_utf8_lossy(&new).lines().all(is_heartbeat))
    }
}
