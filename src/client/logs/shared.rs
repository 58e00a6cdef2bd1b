//! Reads the output of one attempt from what its worker has copied into the store.
//!
//! Each piece has its offset. So chunks that overlap, and the tail that replaces them, never repeat a byte.

use std::collections::VecDeque;

use super::chunk::{LogChunk, LogEntry, LogNote};
use super::options::{LogCursor, LogOptions, LogStart};
use super::tail::{keep_last_bytes, keep_last_lines};
use crate::agents::{Agent, Transcript};
use crate::domain::excerpt::{Piece, decode};
use crate::guardian::{LogPlace, LogStream};
use crate::store::ops::{SharedOutput, Tail};

const STREAMS: [LogStream; 2] = [LogStream::Stdout, LogStream::Stderr];

#[derive(Debug)]
pub(super) struct SharedLog {
    attempt: i32,
    only: Option<LogStream>,
    /// How far each stream was read or skipped.
    offsets: [u64; 2],
    /// How far the store has it.
    ends: [u64; 2],
    pieces: VecDeque<Piece>,
    transcript: Option<Transcript>,
    notes: Vec<LogEntry>,
    has_named_host: bool,
    has_ended: bool,
    /// Whether output may be missing at the end.
    is_incomplete: bool,
}

impl SharedLog {
    pub fn new(attempt: i32, only: Option<LogStream>, offsets: [u64; 2]) -> SharedLog {
        SharedLog {
            attempt,
            only,
            offsets,
            ends: offsets,
            pieces: VecDeque::new(),
            transcript: None,
            notes: Vec::new(),
            has_named_host: false,
            has_ended: false,
            is_incomplete: false,
        }
    }

    pub fn offsets(&self) -> [u64; 2] {
        self.offsets
    }

    pub fn has_unread(&self) -> bool {
        !self.pieces.is_empty()
    }

    /// Takes what the store has after [`SharedLog::offsets`]. With an agent, the output is read as its transcript.
    pub fn add(&mut self, found: SharedOutput, agent: Option<&'static Agent>, has_ended: bool) {
        if self.transcript.is_none() {
            let is_resumed = self.offsets != [0; 2];
            let new = agent.map(Transcript::new);
            self.transcript = if is_resumed { new.map(Transcript::continued) } else { new };
        }
        for chunk in found.chunks {
            self.extend(decode(&chunk.pieces), chunk.ends(), &chunk.host);
        }
        self.has_ended = has_ended;
        match found.tail {
            Some(Tail { output, ends: Some(ends) }) => {
                let stdout = Piece::tail(0, ends[0], output.stdout);
                let stderr = Piece::tail(1, ends[1], output.stderr);
                self.extend(vec![stdout, stderr], ends, &output.host);
            }
            _ => self.is_incomplete = has_ended && self.offsets != LogPlace::END.offsets(),
        }
    }

    fn extend(&mut self, mut pieces: Vec<Piece>, ends: [u64; 2], host: &str) {
        let is_new = ends[0] > self.ends[0] || ends[1] > self.ends[1];
        if is_new && !std::mem::replace(&mut self.has_named_host, true) {
            self.notes.push(LogEntry::Note(LogNote::Recent { host: host.to_owned() }));
        }
        self.ends = [0, 1].map(|stream| self.ends[stream].max(ends[stream]));
        pieces.retain(|piece| self.is_wanted(piece.stream) && !piece.bytes.is_empty());
        self.pieces.extend(pieces);
    }

    fn is_wanted(&self, stream: usize) -> bool {
        self.only.is_none_or(|only| only == STREAMS[stream])
    }

    /// Reads up to `max_bytes`, or the whole tail if `start` asks for one.
    pub fn read(&mut self, start: LogStart, options: &LogOptions, max_bytes: usize) -> LogChunk {
        let is_tail = matches!(start, LogStart::LastLines(_) | LogStart::LastBytes(_));
        let mut chunk = self.read_pieces(if is_tail { usize::MAX } else { max_bytes });
        let is_trimmed = match start {
            LogStart::LastLines(count) => {
                keep_last_lines(&mut chunk.entries, count, options.splits_at_carriage_returns)
            }
            LogStart::LastBytes(count) => {
                keep_last_bytes(&mut chunk.entries, count, options.drops_redraws)
            }
            _ => false,
        };
        self.notes.extend(is_trimmed.then_some(LogEntry::Note(LogNote::Truncated)));
        chunk.entries.splice(..0, self.notes.drain(..));
        if chunk.has_ended && self.is_incomplete {
            chunk.entries.push(LogEntry::Note(LogNote::Incomplete));
        }
        chunk
    }

    fn read_pieces(&mut self, max_bytes: usize) -> LogChunk {
        let (mut chunk, mut done) = (LogChunk::empty(self.attempt), 0);
        while let Some(mut piece) = self.pieces.pop_front() {
            let known = self.offsets[piece.stream].saturating_sub(piece.offset);
            let mut piece = piece.split_off(usize::try_from(known).unwrap_or(usize::MAX));
            if piece.bytes.is_empty() {
                continue;
            }
            let wanted = match &self.transcript {
                _ if done < max_bytes => max_bytes - done,
                // The cursor only advances by whole events.
                Some(transcript) if transcript.pending().iter().sum::<u64>() >= done as u64 => 4096,
                _ => {
                    self.pieces.push_front(piece);
                    break;
                }
            };
            if piece.bytes.len() > wanted {
                self.pieces.push_front(piece.split_off(wanted));
            }
            done += piece.bytes.len();
            self.deliver(piece, &mut chunk);
        }
        if self.pieces.is_empty() {
            (0..2).for_each(|stream| self.skip_to(stream, self.ends[stream], &mut chunk));
            (chunk.is_caught_up, chunk.has_ended) = (true, self.has_ended);
        }
        if let Some(transcript) = self.transcript.as_mut().filter(|_| chunk.has_ended) {
            let stream = self.only.unwrap_or(LogStream::Stdout);
            chunk.push(LogEntry::Output(stream, transcript.finish().into()));
        }
        let pending = self.transcript.as_ref().map_or([0; 2], Transcript::pending);
        let place = LogPlace::at(self.offsets).rewound(pending);
        chunk.cursor = Some(LogCursor { attempt: self.attempt, place });
        chunk
    }

    fn deliver(&mut self, piece: Piece, chunk: &mut LogChunk) {
        self.skip_to(piece.stream, piece.offset, chunk);
        self.offsets[piece.stream] = piece.end();
        let is_stderr = piece.stream == 1;
        let bytes = match &mut self.transcript {
            Some(transcript) => {
                // The rest of an event is of no use without its beginning.
                if transcript.pending()[piece.stream] == 0 {
                    transcript.gap(is_stderr);
                    if piece.starts_line {
                        transcript.push(is_stderr, b"\n");
                    }
                }
                transcript.push(is_stderr, &piece.bytes).into()
            }
            None => piece.bytes,
        };
        chunk.push(LogEntry::Output(STREAMS[piece.stream], bytes));
    }

    fn skip_to(&mut self, stream: usize, offset: u64, chunk: &mut LogChunk) {
        let Some(bytes @ 1..) = offset.checked_sub(self.offsets[stream]) else { return };
        self.offsets[stream] = offset;
        if let Some(transcript) = &mut self.transcript {
            transcript.gap(stream == 1);
        }
        if self.is_wanted(stream) {
            chunk.push(LogEntry::Skipped(STREAMS[stream], bytes));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::excerpt::encode;
    use crate::store::ops::OutputChunk;

    /// One chunk for each part of standard output.
    fn found(all: &str, parts: &[(usize, usize)]) -> SharedOutput {
        let chunk = |&(start, end): &(usize, usize)| {
            let mut whole = Piece::tail(0, end as u64, all.as_bytes()[..end].to_vec());
            OutputChunk {
                task_id: "t".into(),
                attempt: 1,
                written: end as i64,
                stdout_end: end as i64,
                stderr_end: 0,
                stored_at: 0.0,
                host: "h".into(),
                format: None,
                last_line: Vec::new(),
                pieces: encode(&[whole.split_off(start)]),
            }
        };
        SharedOutput { chunks: parts.iter().map(chunk).collect(), tail: None }
    }

    /// Reads with a new reader for each chunk, as a client of the HTTP API does.
    fn polled(all: &str, parts: &[(usize, usize)], agent: &str, max_bytes: usize) -> String {
        let (mut offsets, mut text) = ([0; 2], String::new());
        loop {
            let mut log = SharedLog::new(1, None, offsets);
            log.add(found(all, parts), Agent::named(agent), false);
            let chunk = log.read(LogStart::Beginning, &LogOptions::new(""), max_bytes);
            for entry in &chunk.entries {
                match entry {
                    LogEntry::Skipped(_, bytes) => text += &format!("<{bytes}>"),
                    entry => text += str::from_utf8(entry.bytes()).unwrap(),
                }
            }
            offsets = chunk.cursor.unwrap().place.offsets();
            if chunk.is_caught_up {
                return text;
            }
        }
    }

    #[test]
    fn overlapping_chunks_repeat_nothing_and_each_gap_is_counted() {
        for max_bytes in 1..12 {
            let parts = [(1, 3), (1, 4), (3, 5), (8, 10)];
            assert_eq!(polled("0123456789", &parts, "", max_bytes), "<1>1234<3>89");
        }
    }

    #[test]
    fn a_transcript_has_whole_events_only() {
        let event = |number| {
            format!(
                r#"{{"type":"item.completed","item":{{"type":"agent_message","text":"m{number}"}}}}"#
            ) + "\n"
        };
        let (all, line) = ((0..7).map(event).collect::<String>(), event(0).len());
        // Event 1 spans two chunks, 2 lacks its end, 3 its beginning, and 5 is missing.
        let parts = [
            (0, line + 9),
            (line + 9, 2 * line + 9),
            (3 * line + 9, 5 * line),
            (6 * line, 7 * line),
        ];
        for max_bytes in [1, 20, line, line + 1, 10_000] {
            let expected = format!("m0\nm1\n<{line}>m4\n<{line}>m6\n");
            assert_eq!(polled(&all, &parts, "codex", max_bytes), expected, "{max_bytes}");
        }
    }
}
