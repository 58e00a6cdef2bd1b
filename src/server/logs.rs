//! The output of tasks: parts of it, all of it, and as it grows.

use std::collections::VecDeque;
use std::fmt;
use std::io::{self, ErrorKind};
use std::str::FromStr;
use std::sync::Arc;

use actix_web::web::Bytes;
use futures_util::stream::{self, Stream};
use leasehold::agents::Agent;
use leasehold::domain::status::Status;
use leasehold::guardian::{AttemptDir, BothLogs, LogPiece, LogPlace, LogStream};
use leasehold::store::{Run, StoredOutput};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Web;
use super::decoder::Decoder;
use super::forms::{AttemptNumber, Within};
use super::problem::Problem;
use crate::view::harmless::Terminal;
use crate::view::outputs::{attempt_dir, named_agent, stored_end, where_the_rest_is};

/// How much a part has unless the client says otherwise, and how much it can have.
pub(crate) const USUAL: usize = 64 << 10;
const MOST: usize = 1 << 20;
/// A search returns the last lines that match, so many and so much of each.
const MOST_FOUND: usize = 500;
const LINE: usize = 2000;
/// How much of an agent's output is read for the end of its transcript.
const EVENTS: usize = 4 << 20;

/// How often to look for a directory that moves. It moves once, when the outcome is stored.
const LOOKS: usize = 3;

/// A place in the output of a task, such as `2/120.0.1`.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Place {
    attempt: i32,
    at: LogPlace,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.attempt, self.at)
    }
}

impl FromStr for Place {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Place, Problem> {
        let place = text.split_once('/').and_then(|(attempt, at)| {
            let attempt = attempt.parse().ok().filter(|attempt| *attempt > 0)?;
            Some(Place { attempt, at: at.parse().ok()? })
        });
        let rule = "give the `next` of an earlier part";
        place.ok_or_else(|| Problem::invalid(format!("{text:?} is no place in a log: {rule}")))
    }
}

/// Which part of an output.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LogQuery {
    /// The attempt, counted from 1. The default is the latest.
    pub attempt: Option<AttemptNumber>,
    /// Begin here: the `next` of an earlier part, which also names the attempt. The default is the last part that fits into
    /// `bytes`.
    pub from: Option<String>,
    /// How much to read.
    pub bytes: Option<Within<1, 1_048_576>>,
    /// Only the lines that have this text, in upper or lower case.
    #[schemars(length(min = 1, max = 200))]
    pub search: Option<String>,
    /// Return the output of a coding agent as a transcript.
    #[serde(default)]
    pub transcript: bool,
}

/// Which part of an output, for callers inside of the server.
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
        Wanted {
            attempt: query.attempt.map(Within::get),
            from: query.from,
            bytes: query.bytes.map_or(USUAL, |bytes| bytes.count() as usize),
            search: query.search,
            transcript: query.transcript,
        }
    }
}

/// A part of the output of an attempt. Control characters are shown as text, and colours are left out.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct LogPart {
    pub attempt: i32,
    /// In the order in which the task wrote them.
    pub pieces: Vec<Piece>,
    /// Where the next part begins.
    pub next: Option<String>,
    /// Whether the attempt has ended, and nothing follows.
    pub has_ended: bool,
    /// Why something is missing.
    pub note: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub(crate) struct Piece {
    /// stdout or stderr.
    pub output: &'static str,
    pub text: String,
}

impl LogPart {
    fn push(&mut self, stream: LogStream, text: String) {
        let output = if stream == LogStream::Stdout { "stdout" } else { "stderr" };
        match self.pieces.last_mut().filter(|last| last.output == output) {
            _ if text.is_empty() => {}
            Some(last) => last.text += &text,
            None => self.pieces.push(Piece { output, text }),
        }
    }

    pub(crate) fn says_nothing(&self) -> bool {
        self.pieces.is_empty() && self.note.is_none()
    }

    pub(crate) fn text(&self) -> String {
        self.pieces.iter().map(|piece| piece.text.as_str()).collect()
    }
}

impl Web {
    /// Finds the directory of an attempt, if it ran on this machine.
    async fn attempt(&self, id: String, attempt: i32) -> Result<Option<AttemptDir>, Problem> {
        let (state_dir, store_id) = (self.state_dir.clone(), self.store_id.clone());
        let find = move || attempt_dir(&state_dir, &store_id, &id, attempt.into());
        off_thread(find).await
    }

    /// Reads from the directory of an attempt, if it ran on this machine.
    async fn in_attempt<T: Send + 'static>(
        &self,
        id: &str,
        attempt: i32,
        work: impl Fn(&AttemptDir) -> io::Result<T> + Clone + Send + 'static,
    ) -> Result<Option<T>, Problem> {
        for _ in 0..LOOKS {
            let Some(dir) = self.attempt(id.to_owned(), attempt).await? else { break };
            let work = work.clone();
            let done = off_thread(move || match work(&dir) {
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
                done => done.map(Some),
            });
            if let Some(done) = done.await? {
                return Ok(Some(done));
            }
        }
        Ok(None)
    }

    /// Reads a part of the output of a task.
    pub(crate) async fn log(&self, task: &Run, wanted: Wanted) -> Result<LogPart, Problem> {
        let from = wanted.from.map(|from| from.parse::<Place>()).transpose()?;
        let attempt =
            from.map(|from| from.attempt).or(wanted.attempt).unwrap_or(task.lease_attempts);
        if attempt == 0 {
            let note = Some("the task has not started yet".into());
            return Ok(LogPart { note, ..LogPart::default() });
        }
        let bytes = wanted.bytes;
        let search = wanted.search;
        let text = search.clone();
        let (as_transcript, named) = (wanted.transcript, named_agent(task));
        let part = self.in_attempt(&task.id, attempt, move |dir| {
            let agent = dir.agent().or(named).filter(|_| as_transcript);
            let mut part = match (&text, from, agent) {
                (Some(text), ..) => found(dir, attempt, text, agent),
                (_, Some(from), _) => after(dir, from, bytes, agent),
                (.., Some(agent)) => last_of_transcript(dir, attempt, bytes, agent),
                _ => last(dir, attempt, bytes),
            }?;
            // The end and a search may show neither a gap nor its whole size.
            let unwritten = dir.unwritten().into_iter().filter(|_| from.is_none());
            let notes = part.note.take().into_iter().chain(unwritten.map(|gap| gap.to_string()));
            let notes: Vec<String> = notes.chain(dir.damage()).collect();
            part.note = (!notes.is_empty()).then(|| notes.join("; "));
            Ok(part)
        });
        match part.await? {
            Some(part) => Ok(part),
            None => self.log_of_another_host(task, attempt, bytes, search, as_transcript).await,
        }
    }

    /// What the store has of an output that is on another host.
    async fn log_of_another_host(
        &self,
        task: &Run,
        attempt: i32,
        bytes: usize,
        search: Option<String>,
        as_transcript: bool,
    ) -> Result<LogPart, Problem> {
        let is_running = task.status == "running" && task.lease_attempts == attempt;
        let mut part = LogPart { attempt, has_ended: !is_running, ..LogPart::default() };
        let stored = stored_end(&self.queue, task, attempt, as_transcript).await?;
        let Some(StoredOutput { host, stdout, stderr }) = stored else {
            let worker = task.leased_by.as_deref().filter(|_| is_running);
            part.note = Some(match worker {
                Some(worker) => format!(
                    "its output is on the host of the worker {worker}, and its end is here when the attempt has ended"
                ),
                None => {
                    "nothing is kept here: the attempt ran elsewhere, or its output was removed"
                        .into()
                }
            });
            return Ok(part);
        };
        for (stream, output) in [(LogStream::Stdout, stdout), (LogStream::Stderr, stderr)] {
            let last = &output[output.len().saturating_sub(bytes)..];
            part.push(stream, Terminal::default().plain(last));
        }
        if let Some(text) = search {
            let mut search = Search::of(&text);
            part.pieces.drain(..).for_each(|piece| search.add(piece));
            part.pieces = search.end();
        }
        part.note = Some(where_the_rest_is(&host));
        Ok(part)
    }
}

/// Reads the end.
fn last(dir: &AttemptDir, attempt: i32, bytes: usize) -> io::Result<LogPart> {
    // One more byte tells whether the first line is whole.
    let at = dir.place_before_end(bytes as u64 + 1)?;
    let mut part = after(dir, Place { attempt, at }, bytes + 1, None)?;
    if at.bytes() > 0 {
        part.note = Some("only the end is shown".into());
        if let Some(first) = part.pieces.first_mut() {
            let lines = first.text.split_once('\n').map(|(_, lines)| lines);
            let mut rest = first.text.chars();
            rest.next();
            let rest = rest.as_str().trim_start_matches(char::REPLACEMENT_CHARACTER);
            first.text = lines.filter(|lines| !lines.is_empty()).unwrap_or(rest).into();
        }
    }
    Ok(part)
}

fn last_of_transcript(
    dir: &AttemptDir,
    attempt: i32,
    bytes: usize,
    agent: &'static Agent,
) -> io::Result<LogPart> {
    let at = dir.place_before_end(EVENTS as u64)?;
    let mut decoder = Decoder::new(Some(agent), LogPlace::default());
    if at.bytes() > 0 {
        decoder.gap(LogStream::Stdout);
    }
    let mut part = read(&mut dir.both_logs_from(at), attempt, EVENTS + 1, &mut decoder)?;
    let mut surplus = part.text().len().saturating_sub(bytes);
    part.note = (surplus > 0 || at.bytes() > 0).then(|| "only the end is shown".into());
    part.pieces.retain_mut(|Piece { text, .. }| {
        let cut = text.ceil_char_boundary(surplus);
        text.drain(..cut);
        surplus = surplus.saturating_sub(cut);
        !text.is_empty()
    });
    Ok(part)
}

fn after(
    dir: &AttemptDir,
    place: Place,
    bytes: usize,
    agent: Option<&'static Agent>,
) -> io::Result<LogPart> {
    read(
        &mut dir.both_logs_from(place.at),
        place.attempt,
        bytes,
        &mut Decoder::new(agent, place.at),
    )
}

/// Reads until there is nothing more, or enough.
fn read(
    logs: &mut BothLogs,
    attempt: i32,
    most: usize,
    decoder: &mut Decoder,
) -> io::Result<LogPart> {
    let mut part = LogPart { attempt, ..LogPart::default() };
    let mut buffer = vec![0; 1 << 16];
    let mut done = 0;
    loop {
        let wanted =
            if done < most { most - done } else { decoder.wanted_beyond(done - most, done) };
        let size @ 1.. = buffer.len().min(wanted) else { break };
        match logs.read(&mut buffer[..size])? {
            (stream, LogPiece::Bytes(length)) => {
                done += length;
                part.push(stream, decoder.text(stream, &buffer[..length]));
            }
            (stream, LogPiece::Cut(bytes)) => {
                decoder.gap(stream);
                part.push(stream, format!("\n[{bytes} bytes are not kept]\n"))
            }
            (stream, LogPiece::Lost(gap)) => {
                decoder.gap(stream);
                part.push(stream, gap.line());
            }
            (_, LogPiece::Nothing) => break,
            (_, LogPiece::End) => {
                part.push(LogStream::Stdout, decoder.finish());
                part.has_ended = true;
                break;
            }
        }
    }
    part.next = Some(Place { attempt, at: decoder.cursor(logs.place()) }.to_string());
    Ok(part)
}

/// Finds the last lines of the output that contain a text.
fn found(
    dir: &AttemptDir,
    attempt: i32,
    text: &str,
    agent: Option<&'static Agent>,
) -> io::Result<LogPart> {
    let (mut logs, mut decoder) = (dir.both_logs(), Decoder::new(agent, LogPlace::default()));
    let mut search = Search::of(text);
    // A busy task writes more all the time.
    let end = dir.place_before_end(0)?.bytes();
    while logs.place().bytes() < end {
        let before = logs.place();
        let part = read(&mut logs, attempt, MOST, &mut decoder)?;
        if logs.place() == before {
            break;
        }
        part.pieces.into_iter().for_each(|piece| search.add(piece));
    }
    let has_ended = !matches!(dir.exit_record(), Ok(None));
    let note = search.is_cut.then(|| format!("only the last {MOST_FOUND} lines with it are shown"));
    Ok(LogPart { attempt, pieces: search.end(), has_ended, note, next: None })
}

/// The last lines with a text, in upper or lower case.
#[derive(Default)]
struct Search {
    text: String,
    lines: VecDeque<Piece>,
    is_cut: bool,
    /// The unfinished lines of both outputs.
    open: [String; 2],
}

impl Search {
    fn of(text: &str) -> Search {
        Search { text: text.to_lowercase(), ..Search::default() }
    }

    fn add(&mut self, Piece { output, text }: Piece) {
        let open = &mut self.open[usize::from(output == "stderr")];
        *open += &text;
        if !text.contains('\n') && open.len() < 2 * MOST {
            return;
        }
        let rest = open.split_off(open.rfind('\n').map_or(0, |at| at + 1));
        let lines = std::mem::replace(open, rest.chars().take(MOST).collect());
        for line in lines.lines().filter(|line| line.to_lowercase().contains(&self.text)) {
            let text = line.chars().take(LINE).chain(['\n']).collect();
            self.lines.push_back(Piece { output, text });
        }
        self.is_cut |= self.lines.len() > MOST_FOUND;
        self.lines.drain(..self.lines.len().saturating_sub(MOST_FOUND));
    }

    fn end(mut self) -> Vec<Piece> {
        for output in ["stdout", "stderr"] {
            self.add(Piece { output, text: "\n".into() });
        }
        self.lines.into()
    }
}

/// Runs blocking work on files.
async fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::task::spawn_blocking(work)
        .await
        .unwrap_or_else(|_| Err(io::Error::other("it has panicked")));
    done.map_err(|error| match error.kind() {
        // Old output is removed at any time.
        ErrorKind::NotFound => {
            Problem::new(404, "no_output", "the output was removed a moment ago")
        }
        _ => Problem::new(500, "output", format!("the output cannot be read: {error}")),
    })
}

/// The whole output as the task wrote it. A line stands for each part that was lost.
pub(crate) async fn whole(
    web: &Arc<Web>,
    task: &Run,
    attempt: Option<i32>,
) -> Result<impl Stream<Item = io::Result<Bytes>> + use<>, Problem> {
    let attempt = attempt.unwrap_or(task.lease_attempts);
    let dir = web.attempt(task.id.clone(), attempt).await?;
    let missing = || Problem::new(404, "no_output", "nothing is kept here of this attempt");
    let logs = dir.ok_or_else(missing)?.both_logs();
    let (web, id) = (Arc::clone(web), task.id.clone());
    Ok(stream::unfold(Some(logs), move |logs| {
        let (web, id) = (Arc::clone(&web), id.clone());
        async move {
            let mut logs = logs?;
            for _ in 0..LOOKS {
                let read;
                let work = move || (next_bytes(&mut logs), logs);
                (read, logs) = tokio::task::spawn_blocking(work).await.ok()?;
                match read {
                    Ok(bytes) => return Some((Ok(bytes?), Some(logs))),
                    Err(error) if error.kind() != ErrorKind::NotFound => {
                        return Some((Err(error), None));
                    }
                    Err(_) => match web.attempt(id.clone(), attempt).await {
                        Ok(Some(dir)) => logs = logs.moved_to(dir),
                        _ => break,
                    },
                }
            }
            // Clients see that the rest is missing.
            Some((Err(ErrorKind::NotFound.into()), None))
        }
    }))
}

fn next_bytes(logs: &mut BothLogs) -> io::Result<Option<Bytes>> {
    let mut buffer = vec![0; 1 << 16];
    loop {
        return match logs.read(&mut buffer)? {
            (_, LogPiece::Bytes(length)) => {
                buffer.truncate(length);
                Ok(Some(buffer.into()))
            }
            (_, LogPiece::Cut(_)) => continue,
            (_, LogPiece::Lost(gap)) => Ok(Some(gap.line().into())),
            _ => Ok(None),
        };
    }
}

/// Follows the output of a task through all its attempts.
pub(crate) struct Follower {
    web: Arc<Web>,
    id: String,
    place: Place,
    logs: Option<(BothLogs, Decoder)>,
    as_transcript: bool,
    /// Whether this attempt has ended and all of it was read.
    is_read: bool,
}

impl Follower {
    /// Goes on at a place, or begins with the latest attempt.
    pub(crate) fn new(
        web: Arc<Web>,
        task: &Run,
        after: Option<Place>,
        as_transcript: bool,
    ) -> Follower {
        let latest = Place { attempt: task.lease_attempts.max(1), at: LogPlace::default() };
        let place = after.unwrap_or(latest);
        Follower { web, id: task.id.clone(), place, logs: None, as_transcript, is_read: false }
    }

    /// Reads new output. Returns `None` when the task has ended and all of its output was read.
    pub(crate) async fn next(&mut self) -> Result<Option<LogPart>, Problem> {
        let attempt = self.place.attempt;
        let nothing = LogPart { attempt, ..LogPart::default() };
        if let Some((mut logs, mut decoder)) = self.logs.take() {
            // Most bytes of events give no text, and a part without text makes the caller wait.
            let bytes = if decoder.is_transcript() { MOST } else { USUAL };
            let read = off_thread(move || match read(&mut logs, attempt, bytes, &mut decoder) {
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
                read => Ok(Some((read?, logs, decoder))),
            });
            // The directory moves when the outcome is stored. The next call finds it.
            let Some((part, logs, decoder)) = read.await? else { return Ok(Some(nothing)) };
            self.place.at = decoder.cursor(logs.place());
            self.is_read = part.has_ended && part.pieces.is_empty();
            if !self.is_read {
                self.logs = Some((logs, decoder));
                return Ok(Some(part));
            }
        }
        let task = self.web.queue.task(&self.id).await?;
        let is_over = Status::parse(&task.status).is_none_or(Status::is_terminal);
        let is_past = is_over || task.lease_attempts > attempt;
        if !self.is_read {
            // After the look at the task, so that what an ended attempt has written is there.
            let dir = self.web.attempt(self.id.clone(), attempt).await?;
            self.logs = dir.map(|dir| {
                let agent =
                    dir.agent().or_else(|| named_agent(&task)).filter(|_| self.as_transcript);
                (dir.both_logs_from(self.place.at), Decoder::new(agent, self.place.at))
            });
            if self.logs.is_none() && is_past {
                self.is_read = true;
                return self
                    .web
                    .log_of_another_host(&task, attempt, USUAL, None, self.as_transcript)
                    .await
                    .map(Some);
            }
        } else if task.lease_attempts > attempt {
            self.place = Place { attempt: attempt + 1, at: LogPlace::default() };
            self.is_read = false;
        } else if is_over {
            return Ok(None);
        }
        Ok(Some(nothing))
    }
}
