//! Finds the last lines of an output that contain a text, in bounded memory.

use std::collections::VecDeque;

use leasehold::client::{LogEntry, LogGap, LogStream};

use crate::view::harmless::Terminal;

const MAX_LINES: usize = 500;
/// A longer line is shortened to the part around its match, with this much before it.
const MAX_LINE_BYTES: usize = 2000;
const CONTEXT_BYTES: usize = 200;
/// A longer line is searched in parts.
const MAX_OPEN_BYTES: usize = 1 << 20;

pub(super) struct Search {
    /// In lower case.
    text: String,
    max_bytes: usize,
    /// For standard output and standard error: the decoder, and the line that has not ended yet.
    streams: [(Terminal, String); 2],
    lines: VecDeque<(LogStream, String)>,
    bytes: usize,
    total: usize,
    has_shortened: bool,
    /// The bytes of all gaps.
    missing_bytes: u64,
}

pub(super) struct Found {
    pub lines: VecDeque<(LogStream, String)>,
    /// How many lines match.
    pub total: usize,
    /// Each limit that was reached.
    pub notes: Vec<String>,
}

impl Search {
    pub fn new(text: &str, max_bytes: usize) -> Search {
        Search {
            text: text.to_lowercase(),
            max_bytes,
            streams: Default::default(),
            lines: VecDeque::new(),
            bytes: 0,
            total: 0,
            has_shortened: false,
            missing_bytes: 0,
        }
    }

    pub fn scan(mut self, entries: &[LogEntry]) -> Search {
        for entry in entries {
            match entry {
                LogEntry::Output(stream, bytes) => self.add(*stream, bytes),
                LogEntry::Cut(stream, bytes)
                | LogEntry::Skipped(stream, bytes)
                | LogEntry::Lost(LogGap { stream, bytes, .. }) => {
                    self.missing_bytes += bytes;
                    self.add(*stream, b"\n");
                }
                // The caller reports the notes.
                _ => {}
            }
        }
        self
    }

    pub fn finish(mut self) -> Found {
        self.add(LogStream::Stdout, b"\n");
        self.add(LogStream::Stderr, b"\n");
        let Search { lines, total, missing_bytes, .. } = self;
        let shown = lines.len();
        let notes = [
            (shown < total).then(|| format!("showing the last {shown} of {total} matching lines")),
            self.has_shortened.then(|| "long lines are shortened".into()),
            (missing_bytes > 0)
                .then(|| format!("{missing_bytes} bytes are not kept here and were not searched")),
        ];
        Found { lines, total, notes: notes.into_iter().flatten().collect() }
    }

    fn add(&mut self, stream: LogStream, bytes: &[u8]) {
        let (terminal, open) = &mut self.streams[usize::from(stream == LogStream::Stderr)];
        let text = terminal.plain(bytes);
        *open += &text;
        let rest = match text.rfind(['\n', '\r']) {
            Some(at) => text[at + 1..].to_owned(),
            // The parts overlap by less than a match, so that none is missed or found twice.
            None if open.len() >= MAX_OPEN_BYTES => {
                let overlap = self.text.chars().count().saturating_sub(1);
                let start = open.char_indices().rev().take(overlap).last();
                open[start.map_or(open.len(), |(at, _)| at)..].to_owned()
            }
            None => return,
        };
        let mut ended = std::mem::replace(open, rest);
        if let Some(at) = ended.rfind(['\n', '\r']) {
            ended.truncate(at);
        }
        // Most blocks have no match, and one pass over a block is much faster than one for each line.
        if !ended.to_lowercase().contains(&self.text) {
            return;
        }
        for line in ended.split(['\n', '\r']).filter(|line| !line.is_empty()) {
            if let Some(at) = line.to_lowercase().find(&self.text) {
                self.keep(stream, line, at);
            }
        }
    }

    /// Lower case can have another length, so `at` is only near the match.
    fn keep(&mut self, stream: LogStream, line: &str, at: usize) {
        // With the newline and two ellipses, one line must fit into the result.
        let room = MAX_LINE_BYTES.min(self.max_bytes.saturating_sub(7));
        let line = match line.len() <= MAX_LINE_BYTES && line.len() < self.max_bytes {
            true => format!("{line}\n"),
            false => {
                self.has_shortened = true;
                let start = line.ceil_char_boundary(at.saturating_sub(CONTEXT_BYTES.min(room / 4)));
                let end = line.floor_char_boundary(start + room);
                let mark = |is_cut| if is_cut { "…" } else { "" };
                format!("{}{}{}\n", mark(start > 0), &line[start..end], mark(end < line.len()))
            }
        };
        self.total += 1;
        self.bytes += line.len();
        self.lines.push_back((stream, line));
        while (self.lines.len() > MAX_LINES || self.bytes > self.max_bytes)
            && let Some((_, oldest)) = self.lines.pop_front()
        {
            self.bytes -= oldest.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_is_reported_and_ends_its_line() {
        let output = |text: &str| LogEntry::Output(LogStream::Stdout, text.into());
        for gap in [LogEntry::Cut, LogEntry::Skipped] {
            let entries = [output("er"), gap(LogStream::Stdout, 7), output("ror\n")];
            let found = Search::new("error", 1000).scan(&entries).finish();
            assert_eq!(found.total, 0);
            assert_eq!(found.notes, ["7 bytes are not kept here and were not searched"]);
        }
    }
}
