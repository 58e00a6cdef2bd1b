//! The output of tasks as text for HTTP, MCP and the pages.

mod search;

use std::io::{self, ErrorKind};

use actix_web::web::Bytes;
use futures_util::stream::{self, Stream, StreamExt};
use leasehold::Error;
use leasehold::client::{
    LogChunk, LogCursor, LogEntry, LogNote, LogOptions, LogStart, LogStream, Logs,
};
use leasehold::internal::store::{Run, StoredOutput};
use schemars::JsonSchema;
use search::Search;
use serde::{Deserialize, Serialize};

use super::Web;
use super::forms::{AttemptNumber, Within};
use super::problem::Problem;
use crate::view::harmless::Terminal;

/// The default size of a part, and the largest.
pub(crate) const USUAL: usize = 64 << 10;
const MAX_BYTES: usize = 1 << 20;
/// How far a part may exceed its size to end after a whole character or colour code.
const MAX_OVERRUN: usize = 32;

/// Which part of the output to read.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LogQuery {
    /// The attempt, counted from 1. The default is the latest.
    pub attempt: Option<AttemptNumber>,
    /// The cursor to resume from: the `next` of an earlier part, which includes the attempt. By default, the last `bytes` are
    /// returned.
    pub from: Option<String>,
    /// How many bytes to return. The default is 64 KiB, or 1 MiB for a search.
    pub bytes: Option<Within<1, 1_048_576>>,
    /// Return the last 500 lines that contain this text, ignoring case. A carriage return ends a line too.
    #[schemars(length(min = 1, max = 200))]
    pub search: Option<String>,
    /// Return the output of a coding agent as a transcript, and only the last state of a progress bar in the last `bytes`.
    #[serde(default)]
    pub transcript: bool,
}

/// Which part of the output to read, for callers inside the server.
#[derive(Debug)]
pub(crate) struct Wanted {
    pub attempt: Option<i32>,
    pub from: Option<String>,
    pub bytes: usize,
    pub transcript: bool,
    pub search: Option<String>,
}

impl Wanted {
    /// The end of the latest attempt, for people to read.
    pub(crate) fn last(bytes: usize) -> Wanted {
        Wanted { attempt: None, from: None, bytes, search: None, transcript: true }
    }
}

impl From<LogQuery> for Wanted {
    fn from(query: LogQuery) -> Wanted {
        let default = if query.search.is_some() { MAX_BYTES } else { USUAL };
        Wanted {
            attempt: query.attempt.map(Within::get),
            from: query.from,
            bytes: query.bytes.map_or(default, |bytes| bytes.count() as usize),
            search: query.search,
            transcript: query.transcript,
        }
    }
}

/// A part of the output of an attempt. Control characters are escaped, and colours are removed.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct LogPart {
    pub attempt: i32,
    /// In the order in which the task wrote them. A search returns one piece for each line.
    pub pieces: Vec<Piece>,
    /// The cursor of the next part.
    pub next: Option<String>,
    /// Whether the attempt has ended and no more output follows.
    pub has_ended: bool,
    /// Why output is missing.
    pub note: Option<String>,
    /// For a search: how many lines match, including those that are not returned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matches: Option<usize>,
}

#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub(crate) struct Piece {
    /// stdout or stderr.
    pub output: &'static str,
    pub text: String,
}

impl Piece {
    fn new(stream: LogStream, text: String) -> Piece {
        Piece { output: if stream == LogStream::Stdout { "stdout" } else { "stderr" }, text }
    }
}

impl LogPart {
    fn append(&mut self, chunk: LogChunk, terminal: &mut Terminal) {
        self.attempt = chunk.attempt;
        self.has_ended = chunk.has_ended;
        self.next = chunk.cursor.map(|cursor| cursor.to_string());
        for entry in chunk.entries {
            let line = entry.gap_line().unwrap_or_default();
            match entry {
                LogEntry::Output(stream, bytes) => self.push(stream, terminal.plain(&bytes)),
                LogEntry::Note(note) => self.add_note(note.to_string()),
                LogEntry::Cut(stream, _) | LogEntry::Skipped(stream, _) => self.push(stream, line),
                LogEntry::Lost(gap) => self.push(gap.stream, line),
                _ => self.push(LogStream::Stdout, line),
            }
        }
    }

    fn push(&mut self, stream: LogStream, text: String) {
        let piece = Piece::new(stream, text);
        match self.pieces.last_mut().filter(|last| last.output == piece.output) {
            _ if piece.text.is_empty() => {}
            Some(last) => last.text += &piece.text,
            None => self.pieces.push(piece),
        }
    }

    fn add_note(&mut self, note: String) {
        self.note = Some(match self.note.take() {
            Some(earlier) => format!("{earlier}; {note}"),
            None => note,
        });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pieces.is_empty() && self.note.is_none()
    }

    /// The text after its note, for a reader that gets nothing else.
    pub(crate) fn noted(&self, text: String) -> String {
        match &self.note {
            Some(note) => format!("[{note}]\n{text}"),
            None => text,
        }
    }

    pub(crate) fn text(&self) -> String {
        self.pieces.iter().map(|piece| piece.text.as_str()).collect()
    }
}

/// Parses the `next` of an earlier part.
pub(crate) fn cursor(text: &str) -> Result<LogCursor, Problem> {
    text.parse()
        .map_err(|_| Problem::invalid("invalid log cursor; use the `next` of an earlier part"))
}

fn problem(error: Error) -> Problem {
    match error {
        Error::Output { .. } => Problem::new(500, error.code(), &error),
        error => error.into(),
    }
}

impl Web {
    /// Reads a part of the output of a task, or searches all of it.
    pub(crate) async fn log(&self, task: &Run, wanted: Wanted) -> Result<LogPart, Problem> {
        let from = wanted.from.as_deref().map(cursor).transpose()?;
        let start = match (&wanted.search, from) {
            (None, Some(cursor)) => LogStart::Cursor(cursor),
            (None, None) => LogStart::LastBytes(wanted.bytes as u64),
            (Some(_), _) => LogStart::Beginning,
        };
        let options = LogOptions::new(&self.state_dir)
            .attempt(from.map(LogCursor::attempt).or(wanted.attempt))
            .start(start)
            .transcript(wanted.transcript)
            .drop_redraws(wanted.transcript);
        let mut reader = Reader::open(self, task, options).await?;
        let mut part = match &wanted.search {
            Some(text) => reader.search(Search::new(text, wanted.bytes)).await?,
            None => reader.part(wanted.bytes).await?,
        };
        if reader.logs.task().lease_attempts == 0 {
            part.attempt = 0;
        }
        Ok(part)
    }
}

/// Turns chunks of output into parts.
pub(crate) struct Reader {
    logs: Logs,
    terminal: Terminal,
}

impl Reader {
    async fn open(web: &Web, task: &Run, options: LogOptions) -> Result<Reader, Problem> {
        let logs = web.queue.logs(&task.id, options).await?;
        Ok(Reader { logs, terminal: Terminal::default() })
    }

    /// Follows a task through its attempts, from a cursor or from the beginning of the latest one.
    pub(crate) async fn following(
        web: &Web,
        task: &Run,
        after: Option<LogCursor>,
        as_transcript: bool,
    ) -> Result<Reader, Problem> {
        let options = LogOptions::new(&web.state_dir)
            .start(after.map_or(LogStart::Beginning, LogStart::Cursor))
            .transcript(as_transcript)
            .follow(true);
        Reader::open(web, task, options).await
    }

    /// Returns new output, and whether that is all for now. Returns `None` after the end of the task.
    pub(crate) async fn poll(&mut self) -> Result<Option<(LogPart, bool)>, Problem> {
        let Some(mut chunk) = self.logs.read(USUAL).await.map_err(problem)? else {
            return Ok(None);
        };
        // Clients get the status from events, and this note would outlive the start.
        chunk.entries.retain(|entry| *entry != LogEntry::Note(LogNote::NotStarted));
        let is_idle = chunk.is_caught_up && !chunk.has_ended;
        Ok(Some((self.complete(chunk).await?, is_idle)))
    }

    async fn part(&mut self, bytes: usize) -> Result<LogPart, Problem> {
        match self.logs.read(bytes).await.map_err(problem)? {
            Some(chunk) => self.complete(chunk).await,
            None => Ok(LogPart::default()),
        }
    }

    /// Renders a chunk, and reads on if its cursor would split a character or a colour code.
    async fn complete(&mut self, mut chunk: LogChunk) -> Result<LogPart, Problem> {
        let (mut part, mut overrun) = (LogPart::default(), 0);
        loop {
            let is_caught_up = chunk.is_caught_up;
            part.append(chunk, &mut self.terminal);
            if part.has_ended {
                self.terminal = Terminal::default();
            }
            if is_caught_up || !self.terminal.is_amid() || overrun == MAX_OVERRUN {
                return Ok(part);
            }
            let Some(next) = self.logs.read(1).await.map_err(problem)? else { return Ok(part) };
            (chunk, overrun) = (next, overrun + 1);
        }
    }

    async fn search(&mut self, mut search: Search) -> Result<LogPart, Problem> {
        let mut part = LogPart::default();
        while let Some(chunk) = self.logs.read(MAX_BYTES).await.map_err(problem)? {
            (part.attempt, part.has_ended) = (chunk.attempt, chunk.has_ended);
            for entry in &chunk.entries {
                if let LogEntry::Note(note) = entry {
                    part.add_note(note.to_string());
                }
            }
            // Scanning a megabyte would hold up the other requests of this thread.
            let scanned = tokio::task::spawn_blocking(move || search.scan(&chunk.entries)).await;
            search = scanned.map_err(|error| Problem::new(500, "output", error))?;
        }
        let found = search.finish();
        found.notes.into_iter().for_each(|note| part.add_note(note));
        part.matches = Some(found.total);
        part.pieces =
            found.lines.into_iter().map(|(stream, line)| Piece::new(stream, line)).collect();
        Ok(part)
    }
}

/// The whole output as the task wrote it. A line stands for each part that is missing.
pub(crate) async fn whole(
    web: &Web,
    task: &Run,
    attempt: Option<i32>,
) -> Result<impl Stream<Item = io::Result<Bytes>> + use<>, Problem> {
    let options = LogOptions::new(&web.state_dir).attempt(attempt);
    let mut logs = web.queue.logs(&task.id, options).await?;
    let missing = || {
        Problem::new(404, "no_output", "neither this host nor the store has output of this attempt")
    };
    let first = logs.read(USUAL).await.map_err(problem)?.and_then(raw).ok_or_else(missing)?;
    let rest = stream::try_unfold(logs, |mut logs| async move {
        let Some(chunk) = logs.read(USUAL).await.map_err(io::Error::other)? else {
            return Ok(None);
        };
        // The output was deleted meanwhile. An aborted response shows clients that the rest is missing.
        let bytes = raw(chunk).ok_or(io::Error::from(ErrorKind::NotFound))?;
        Ok::<_, io::Error>(Some((bytes, logs)))
    });
    let is_sent = |bytes: &io::Result<Bytes>| !bytes.as_ref().is_ok_and(Bytes::is_empty);
    Ok(stream::iter([Ok(first)])
        .chain(rest)
        .filter(move |bytes| std::future::ready(is_sent(bytes))))
}

/// Returns `None` if the attempt has no output that this host could read.
fn raw(mut chunk: LogChunk) -> Option<Bytes> {
    if let [LogEntry::Note(LogNote::NothingStored { .. })] = chunk.entries[..] {
        return Some(Bytes::new());
    }
    chunk.cursor?;
    let may_be_cut = chunk.entries.iter().any(
        |entry| matches!(entry, LogEntry::Output(_, bytes) if bytes.len() >= StoredOutput::BYTES),
    );
    // A stored tail below the size limit has the output from its beginning.
    chunk
        .entries
        .retain(|entry| may_be_cut || !matches!(entry, LogEntry::Note(LogNote::StoredTail { .. })));
    Some(chunk.output_with_gaps().into())
}
