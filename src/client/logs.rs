//! Reading and following the output of a task, through its attempts.

mod attempt;
mod chunk;
mod elsewhere;
mod metrics;
mod options;
mod shared;
mod tail;

use std::collections::HashMap;
use std::io::ErrorKind;
use std::time::{Duration, Instant};

pub use attempt::last_output;
use attempt::{AttemptLog, Location};
pub(super) use attempt::{last_output_in, named_agent};
pub use chunk::{LogChunk, LogEntry, LogNote};
pub use options::{LogCursor, LogOptions, LogStart};
use shared::SharedLog;
use tail::LineSkipper;

use super::pacer::Pacer;
use super::{Queue, sleep};
use crate::domain::run::Attempt;
use crate::error::{Error, InvalidArgument};
use crate::guardian::WaitFile;
use crate::off_thread::off_thread;
use crate::store::Run;
use crate::store::ops::{last_lines, store_id};

const CHUNK_BYTES: usize = 64 << 10;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Queue {
    /// Opens the output of a task, while it runs or afterwards.
    ///
    /// Output is kept in the state directory of the worker that ran the attempt, if that worker uses guardians. For an attempt
    /// on another host, the reader returns the recent output that a shared store has, a few seconds late.
    /// [`LogEntry::Skipped`] and [`LogNote`] explain missing output.
    ///
    /// # Errors
    /// [`Error::NotFound`] if there is no such task, and [`Error::Argument`] for an attempt below 1.
    ///
    /// ```no_run
    /// use leasehold::client::{LogOptions, LogStart};
    ///
    /// # async fn print(queue: leasehold::Queue, id: &str) -> Result<(), leasehold::Error> {
    /// let options = LogOptions::new("/var/lib/leasehold").start(LogStart::LastLines(20)).follow(true);
    /// let mut logs = queue.logs(id, options).await?;
    /// while let Some(chunk) = logs.next().await? {
    ///     print!("{}", String::from_utf8_lossy(&chunk.output_with_gaps()));
    /// }
    /// # Ok(()) }
    /// ```
    pub async fn logs(&self, id: &str, options: LogOptions) -> Result<Logs, Error> {
        if let Some(attempt) = options.attempt.filter(|attempt| *attempt < 1) {
            let (given, rule) = (attempt.to_string(), "attempts are counted from 1");
            return Err(InvalidArgument { what: "the attempt", given, rule }.into());
        }
        let task = self.task(id).await?;
        let (attempt, skipped) = match options.start {
            LogStart::Cursor(cursor) => (Some(cursor.attempt), 0),
            LogStart::Line(line) => (options.attempt, line.saturating_sub(1)),
            _ => (options.attempt, 0),
        };
        Ok(Logs {
            queue: self.clone(),
            // A store of lionagi has no id, and no output in the state directory.
            store_id: if self.is_complete() { self.read(store_id()).await? } else { "none".into() },
            attempt: attempt.unwrap_or(task.lease_attempts.max(1)),
            start: options.start,
            skipper: LineSkipper::new(skipped, options.splits_at_carriage_returns),
            state: State::Locating,
            missing_since: None,
            last_note: None,
            shared: None,
            polled_at: None,
            pacer: Pacer::new(self),
            _lends_slot: options.follows.then(|| WaitFile::create([id])).flatten(),
            task,
            options,
        })
    }

    /// Returns the last lines that workers have copied to the store, by the id of the task. It covers running tasks.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn stored_last_lines(
        &self,
        tasks: &[&Run],
    ) -> Result<HashMap<String, String>, Error> {
        if tasks.is_empty() {
            return Ok(HashMap::new());
        }
        let latest =
            |task: &&Run| Attempt { task_id: task.id.clone(), attempt: task.lease_attempts };
        let lines = self.read(last_lines(tasks.iter().map(latest).collect())).await?;
        let text = |(id, line): (String, Vec<u8>)| (id, String::from_utf8_lossy_owned(line));
        Ok(lines.into_iter().map(text).collect())
    }
}

/// A reader of a task's output, from [`Queue::logs`].
#[derive(Debug)]
pub struct Logs {
    queue: Queue,
    store_id: String,
    options: LogOptions,
    task: Run,
    attempt: i32,
    /// Where to open the current attempt. It advances, so that reading resumes after an error or a dropped future.
    start: LogStart,
    skipper: LineSkipper,
    state: State,
    missing_since: Option<Instant>,
    /// Keeps a follower from repeating at each poll why it is waiting.
    last_note: Option<LogNote>,
    /// Present while the attempt is read from the store.
    shared: Option<SharedLog>,
    polled_at: Option<Instant>,
    pacer: Pacer,
    _lends_slot: Option<WaitFile>,
}

#[derive(Debug)]
enum State {
    Locating,
    Reading(Box<AttemptLog>),
    BetweenAttempts,
    Done,
}

impl Logs {
    /// Returns the next chunk that has entries or ends an attempt, and waits for one when following. Returns `None` at the end.
    ///
    /// # Errors
    /// As [`Logs::read`].
    pub async fn next(&mut self) -> Result<Option<LogChunk>, Error> {
        loop {
            match self.read(CHUNK_BYTES).await? {
                Some(chunk) if chunk.entries.is_empty() && !chunk.has_ended => {
                    if chunk.is_caught_up && self.options.follows {
                        sleep(POLL_INTERVAL).await;
                    }
                }
                chunk => return Ok(chunk),
            }
        }
    }

    /// Reads up to `max_bytes` without waiting, so the chunk may be empty. Returns `None` at the end.
    ///
    /// A tail comes whole in the first chunk, and a chunk of a transcript has at least one whole event. Either may be larger.
    ///
    /// # Errors
    /// [`Error::Output`] if the files cannot be read, and otherwise as [`Queue::task`]. The call may be repeated.
    pub async fn read(&mut self, max_bytes: usize) -> Result<Option<LogChunk>, Error> {
        let open = match std::mem::replace(&mut self.state, State::Locating) {
            State::Reading(log) => Some(log),
            State::Locating => {
                // Before the directory is looked up, so that all output of an ended attempt is found.
                self.refresh_task().await?;
                None
            }
            State::BetweenAttempts => return self.advance().await,
            State::Done => {
                self.state = State::Done;
                return Ok(None);
            }
        };
        let (was_open, location) = (open.is_some(), self.location());
        let (options, start, agent) = (self.options.clone(), self.start, named_agent(&self.task));
        let read = off_thread(move || {
            let log = match open {
                Some(log) => Some(log),
                None => AttemptLog::open(&location, &options, start, agent)?.map(Box::new),
            };
            let Some(mut log) = log else { return Ok(None) };
            Ok(log.read(max_bytes.max(1))?.map(|chunk| (log, chunk)))
        });
        let (read, denied) = match read.await.flatten() {
            // The state directory of another user is like that of another host.
            Err(error) if error.kind() == ErrorKind::PermissionDenied && self.is_store_shared() => {
                (None, Some(error))
            }
            read => (read.map_err(|source| Error::Output { source })?, None),
        };
        let mut chunk = match read {
            Some((log, chunk)) => {
                self.shared = None;
                self.start = chunk.cursor.map_or(self.start, LogStart::Cursor);
                self.state = match chunk.has_ended {
                    true => self.after_attempt(),
                    false if chunk.is_caught_up && !self.options.follows => State::Done,
                    false => State::Reading(log),
                };
                chunk
            }
            // The directory was removed. The next call reads the task again to find out why.
            None if was_open => LogChunk::empty(self.attempt),
            None => self.without_directory(max_bytes.max(1)).await?,
        };
        if let Some(source) = denied.filter(|_| chunk.entries == [LogEntry::Note(LogNote::Missing)])
        {
            self.state = State::Locating;
            return Err(Error::Output { source });
        }
        self.skipper.apply(&mut chunk.entries);
        Ok(Some(chunk))
    }

    /// The task as it was last read. After following it to its end, this has its outcome.
    pub fn task(&self) -> &Run {
        &self.task
    }

    async fn refresh_task(&mut self) -> Result<(), Error> {
        if !self.options.follows || self.pacer.is_due().await {
            self.task = self.queue.task(&self.task.id).await?;
        }
        Ok(())
    }

    fn location(&self) -> Location {
        Location {
            state_dir: self.options.state_dir.clone(),
            store_id: self.store_id.clone(),
            task_id: self.task.id.clone(),
            attempt: self.attempt,
        }
    }

    fn is_store_shared(&self) -> bool {
        self.queue.shared.url.check_private().is_err()
    }

    fn is_task_over(&self) -> bool {
        self.task.has_ended()
    }

    fn after_attempt(&self) -> State {
        match self.options.follows && self.options.attempt.is_none() {
            true => State::BetweenAttempts,
            false => State::Done,
        }
    }

    async fn advance(&mut self) -> Result<Option<LogChunk>, Error> {
        self.state = State::BetweenAttempts;
        self.refresh_task().await?;
        if self.task.lease_attempts > self.attempt {
            self.attempt += 1;
            (self.state, self.start) = (State::Locating, LogStart::Beginning);
            (self.missing_since, self.last_note) = (None, None);
            (self.shared, self.polled_at) = (None, None);
            self.skipper = LineSkipper::default();
            return Ok(Some(LogChunk::empty(self.attempt)));
        }
        if self.is_task_over() {
            self.state = State::Done;
            return Ok(None);
        }
        Ok(Some(LogChunk { is_caught_up: true, ..LogChunk::empty(self.attempt) }))
    }
}
