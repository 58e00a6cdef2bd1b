//! The [`Queue`], with the options and results of its operations. Every interface uses this one client.

pub(crate) mod accounts;
mod batch_overview;
pub(crate) mod batches;
pub(crate) mod billing;
pub(crate) mod board;
mod brief;
mod cancel;
mod changes;
mod concurrency;
mod conversation;
mod copy;
mod costs;
mod deadlocks;
mod dependency_graph;
mod detail;
pub(crate) mod directories;
mod draft;
mod edit;
pub(crate) mod environment;
mod events;
mod explain;
mod find;
mod gpus;
mod graph;
mod health;
mod host_names;
mod interrupted;
pub(crate) mod isolated_reply;
mod keys;
mod left_out;
mod limits;
mod listing;
pub(crate) mod logs;
pub(crate) mod merge;
pub(crate) mod needing_user;
mod new_task;
mod notifications;
mod overview;
pub(crate) mod pacer;
mod paths;
mod pause;
pub(crate) mod progress;
pub(crate) mod prune;
pub(crate) mod quotas;
pub(crate) mod reconnect;
pub(crate) mod reply;
mod report;
pub(crate) mod resources;
pub(crate) mod retry;
pub(crate) mod review;
mod schedules;
mod search;
pub(crate) mod selection;
mod sizes;
mod stacks;
pub(crate) mod studio;
mod submit;
mod submitters;
pub(crate) mod takeover;
mod tasks;
mod timeline;
pub(crate) mod travel;
mod usage;
pub(crate) mod validate;
mod wait;
pub(crate) mod wait_outcome;
mod work;
pub(crate) mod work_details;
pub(crate) mod work_state;
mod workers;
mod worktrees;

use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;

pub use batch_overview::{BatchOverview, BatchState};
pub use batches::{
    Appended, BatchResults, BatchTask, ItemChange, KnownRow, ListChanges, ListedItem,
    MAX_BATCH_BYTES, NewBatch,
};
pub use cancel::CancelReport;
pub use changes::{Changes, NoDiff};
pub use conversation::Turn;
pub use dependency_graph::{DependencyGraph, GraphEdge, GraphNode};
pub use detail::{LinkedTask, TaskDetail, TaskSummary};
pub use draft::Draft;
pub use environment::Queued;
pub use events::EventReader;
pub use explain::WhatIf;
pub use find::Found;
pub use left_out::{ChangeReport, LeftOut, LeftOutReason, TaskRef};
pub use listing::{MOST_COUNTED, TaskCursor, TaskFilter, TaskGroup, TaskPage};
pub use logs::{LogChunk, LogCursor, LogEntry, LogNote, LogOptions, LogStart, Logs};
pub use merge::{Discarded, MergeOptions, MergeReport, QueuedMerge};
pub use new_task::NewTask;
pub use overview::{Activity, Backlog, Overview, Waiting};
pub use prune::{HistoryFate, Removable};
pub use retry::{RetriedTask, RetryOptions, RetryReport};
pub use schedules::NewSchedule;
pub use search::Matches;
pub use selection::Selection;
pub use sizes::{SIZE_LIMITS, SizeLimit};
pub use stacks::StuckTask;
pub use submit::{MOST_TOGETHER, Submitter};
pub use timeline::{Phase, Timeline, TimelineRow};
pub use travel::Import;
pub use usage::TaskUsage;
pub use wait::{Stall, WaitEvent, WaitOptions, Waited};
pub use workers::WorkerInfo;
pub use worktrees::RemovedWorktrees;

pub use crate::domain::batch::todo::{Checkbox, TodoItem, TodoList};
pub use crate::domain::consistency::Fault;
pub use crate::domain::dispatch::DispatchStatus;
pub use crate::domain::merge::{ResultState, TaskResult};
pub use crate::domain::results::provenance::Provenance;
pub use crate::domain::spec::NewTaskRefusal;
pub use crate::domain::work::evidence::{
    NewTests, OldTests, PlantedTest, TestEvidence, Uncertainty,
};
pub use crate::domain::work::state::{WorkReason, WorkState};
pub use crate::domain::work::tally::WorkTally;
pub use crate::guardian::{GapCause, LogGap, LogStream};
pub use crate::report::merged::{HeldResult, SetAsideBranch};
pub use crate::report::payers::PayerCost;
pub use crate::report::sections::ResultGroup;
pub use crate::report::work::WorkSummary;
pub use crate::report::{
    BlockedTasks, CheckResult, ClosedLimit, KeptWorktree, MergedBranch, Notice, NoticeSubject,
    Report, ReportCost, ReportCounts, ReportedBatch, ReportedBranch, ReportedTask, RunningTask,
    SetAsideGpu, TextStyle, Tone, WaitingTasks,
};
pub use crate::store::ops::{
    AttemptCost, Edited, EngineFacts, HeldBack, Paused, Resent, SchemaFacts, Verified,
};
pub use crate::store::{LimitedEncoding, Notification, Worker};

use crate::clock::{Clock, SystemClock};
use crate::config::Config;
use crate::error::{Error, InvalidArgument};
use crate::ids::{IdSource, RandomIds};
use crate::off_thread::off_thread;
use crate::process::machine_lock::LockDir;
use crate::store::meter::Meter;
use crate::store::{
    Mode, Operation, Query, Reader, Store, StoreError, StoreUrl, Writer, start_both,
};

/// A queue in a store. Cloning is cheap, and any async executor can run its futures.
///
/// ```
/// use leasehold::{NewTask, Queue};
///
/// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
/// # let dir = tempfile::tempdir()?;
/// # let url = format!("sqlite:{}", dir.path().join("queue.db").display());
/// let queue = Queue::open(&url)?;
/// let id = queue.submit(NewTask::agent("say hi")).await?;
/// assert_eq!(queue.task(&id).await?.status, "queued");
/// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
/// ```
#[derive(Debug, Clone)]
pub struct Queue {
    pub(crate) shared: Arc<Shared>,
    writer: Writer,
    pub(crate) reader: Reader,
    identity: Option<Arc<str>>,
    directory: Option<Arc<Path>>,
    meter: Meter,
    /// After this time without an answer of git, the state of work is unknown.
    git_timeout: Option<Duration>,
}

/// What all clones of a queue share.
pub(crate) struct Shared {
    pub config: Config,
    pub url: StoreUrl,
    /// Whether this project's own tables exist. Only a reader of a store that lionagi made finds none.
    pub is_complete: bool,
    pub clock: Arc<dyn Clock>,
    pub ids: Arc<dyn IdSource>,
    pub locks: Option<LockDir>,
    /// Wakes the worker in this process, if there is one.
    pub wake: Option<Box<dyn Fn() + Send + Sync>>,
    /// Exists while a reader has been waiting for some time.
    pub listener: Mutex<Weak<pacer::Listener>>,
    /// The second connection of large submits, once there was one.
    pub second_writer: OnceLock<Writer>,
    pub differences: crate::worktree::code::Differences,
}

impl Queue {
    /// Opens the store at `url`, such as `sqlite:queue.db`. It is made if nothing is there.
    ///
    /// # Errors
    /// [`Error::Store`] if the address is invalid or the store cannot be opened.
    pub fn open(url: &str) -> Result<Queue, Error> {
        Queue::open_with(url, Config::default())
    }

    /// As [`Queue::open`], with settings.
    ///
    /// # Errors
    /// As [`Queue::open`].
    pub fn open_with(url: &str, config: Config) -> Result<Queue, Error> {
        Queue::connect(&StoreUrl::parse(url)?, Mode::Write, config, None)?.reading_apart()
    }

    /// Opens a store for a command, which does one thing after the other. All of it shares one connection. With `locks`,
    /// [`Queue::why`] sees at once which workers of this machine have died.
    ///
    /// # Errors
    /// As [`Queue::open`].
    pub(crate) fn connect(
        url: &StoreUrl,
        mode: Mode,
        config: Config,
        locks: Option<LockDir>,
    ) -> Result<Queue, Error> {
        let store = match (Store::open(url, mode), url.even_if_read_only()) {
            // A program may open a standby and only read. Its writes fail.
            (Err(StoreError::NoPrimary { .. }), Some(url)) => Store::open(&url, mode)?,
            (store, _) => store?,
        };
        Queue::on(store, config, Arc::new(SystemClock), Arc::new(RandomIds), locks)
    }

    /// Uses an open store.
    pub(crate) fn on(
        store: Store,
        config: Config,
        clock: Arc<dyn Clock>,
        ids: Arc<dyn IdSource>,
        locks: Option<LockDir>,
    ) -> Result<Queue, Error> {
        let (url, is_complete) = (store.url().clone(), store.is_complete());
        let (reader, writer) = start_both(store).map_err(out_of_threads)?;
        let shared = Shared {
            config,
            url,
            is_complete,
            clock,
            ids,
            locks,
            wake: None,
            listener: Mutex::default(),
            second_writer: OnceLock::new(),
            differences: Default::default(),
        };
        Ok(Queue::of_worker(shared, writer, reader))
    }

    /// Gives the reads a connection of their own, so that they do not wait for writes.
    ///
    /// # Errors
    /// [`Error::Argument`] if the machine has no threads left.
    pub(crate) fn reading_apart(self) -> Result<Queue, Error> {
        let store = self.reader.same_store(self.shared.url.clone());
        Ok(Queue { reader: Reader::start(store).map_err(out_of_threads)?, ..self })
    }

    /// This queue, whose reads get only the beginning of large arguments, and an empty standard input. Use it to show tasks, and
    /// never to copy one.
    pub(crate) fn abridged(&self) -> Queue {
        Queue { reader: self.reader.abridged(true), ..self.clone() }
    }

    pub(crate) fn impatient(&self, git_timeout: Duration) -> Queue {
        Queue { git_timeout: Some(git_timeout), ..self.clone() }
    }

    pub(crate) fn metered(&self, meter: &Meter) -> Queue {
        Queue { meter: meter.clone(), ..self.clone() }
    }

    /// Returns this queue, with a separate connection for reads if `is_worthwhile`. A long write then does not block them.
    fn apart_if(&self, is_worthwhile: bool) -> Queue {
        let apart = is_worthwhile.then(|| self.clone().reading_apart().ok());
        apart.flatten().unwrap_or_else(|| self.clone())
    }

    /// This queue with another connection, if PostgreSQL grants one. Beside a worker, all writes stay with its actor.
    async fn second_writer(&self) -> Option<Queue> {
        let url = Some(self.url().clone())
            .filter(|url| url.file().is_none() && self.shared.wake.is_none())?;
        let store = off_thread(move || Store::open(&url, Mode::Write)).await.ok()?.ok()?;
        let (reader, writer) = start_both(store).ok()?;
        Some(Queue { reader, writer, ..self.clone() })
    }

    /// The queue of a worker in this process, whose threads it uses.
    pub(crate) fn of_worker(shared: Shared, writer: Writer, reader: Reader) -> Queue {
        let meter = Meter::default();
        Queue {
            shared: Arc::new(shared),
            writer,
            reader,
            identity: None,
            directory: None,
            meter,
            git_timeout: None,
        }
    }

    /// The settings.
    pub fn config(&self) -> &Config {
        &self.shared.config
    }

    /// The store.
    pub fn url(&self) -> &StoreUrl {
        &self.shared.url
    }

    /// Whether this project's own tables exist. Only a reader of a store that lionagi made finds none.
    pub(crate) fn is_complete(&self) -> bool {
        self.shared.is_complete
    }

    /// Runs one of the [queries](crate::store::ops).
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) fn read<Q>(&self, query: Q) -> impl Future<Output = Result<Q::Output, Error>>
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        self.reader.ask(query).err_into()
    }

    async fn write<O>(&self, operation: O) -> Result<O::Output, StoreError>
    where
        O: Operation + Send + 'static,
        O::Output: Send,
    {
        let output = self.writer.try_write(operation).await?;
        // What a worker writes does not wake it by itself.
        self.shared.wake.iter().for_each(|wake| wake());
        Ok(output)
    }
}

fn out_of_threads(_: std::io::Error) -> InvalidArgument {
    InvalidArgument {
        what: "this machine",
        given: "out of threads".into(),
        rule: "a queue needs one or two of its own",
    }
}

impl std::fmt::Debug for Shared {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shared").field("url", &self.url).finish_non_exhaustive()
    }
}

/// Sleeps without a timer of the caller's executor, which may have none.
pub(crate) async fn sleep(length: Duration) {
    let _ = off_thread(move || std::thread::sleep(length)).await;
}
