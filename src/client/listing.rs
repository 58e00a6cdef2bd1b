//! Lists of tasks and their counts. Both come from one filter, so that they agree.

use std::fmt;

use super::Queue;
use super::find::MIN_PREFIX;
use crate::domain::erased::Sort;
use crate::domain::host_name::HostName;
use crate::domain::status::Status;
use crate::domain::submitter::SubmitterFilter;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Group, Page, Position, Search, Settled, count_matches, count_tasks, needing_attention,
    newest_of, newest_tasks, search_page, settled_page, task_page, tasks_with_ids,
};

/// The counts of an [`Overview`](super::Overview) stop here.
pub const MOST_COUNTED: u32 = 10_000;
/// No name or id is longer, in characters.
const MAX_SEARCH: usize = 100;

pub(super) const ENDED: [Status; 5] =
    [Status::Completed, Status::Failed, Status::TimedOut, Status::Skipped, Status::Cancelled];
const FAILED: [Status; 2] = [Status::Failed, Status::TimedOut];
/// The statuses of tasks that wait outside the queue.
const DELAYED: [Status; 2] = [Status::WaitingDependency, Status::RetryWait];

/// The tasks behind one count of an [`Overview`](super::Overview).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum TaskGroup {
    /// Running, and not interrupted.
    Running,
    /// The status is `running`, but no process is left.
    Interrupted,
    /// Queued, or waiting for a start time, a dependency or the next attempt.
    Waiting,
    /// Ended in the last 24 hours.
    Ended,
    /// Failed or timed out in the last 24 hours, and not retried.
    Failed,
    /// Completed in the last 24 hours, but tools were denied or leftover processes were killed.
    Attention,
}

impl TaskGroup {
    /// How long an ended task belongs to a group, in seconds.
    pub const WINDOW: f64 = 24.0 * 3600.0;

    /// All groups.
    pub const ALL: &[TaskGroup] = &[
        Self::Running,
        Self::Interrupted,
        Self::Waiting,
        Self::Ended,
        Self::Failed,
        Self::Attention,
    ];

    /// The name on the command line and in URLs.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Interrupted => "interrupted",
            Self::Waiting => "waiting",
            Self::Ended => "ended",
            Self::Failed => "failed",
            Self::Attention => "attention",
        }
    }

    /// The group with this name.
    pub fn parse(name: &str) -> Option<TaskGroup> {
        Self::ALL.iter().copied().find(|group| group.as_str() == name)
    }
}

impl fmt::Display for TaskGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The tasks that [`Queue::list`] lists and [`Queue::count`] counts.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum TaskFilter {
    /// All tasks.
    All,
    /// Tasks with this status.
    Status(Status),
    /// The tasks of a group.
    Group(TaskGroup),
    /// Tasks whose name contains this text in any letter case, or whose id starts with it if it has at least four
    /// characters. The text has no wildcards.
    Search(String),
    /// As [`TaskFilter::Search`], and recent tasks whose masked command or error contains this text in any letter case.
    /// See [`Queue::matches`] for the bounds.
    Text(String),
    /// The tasks of the other filter that have this submitter, newest first. Of a search, and of a group other than
    /// [`TaskGroup::Waiting`], only the first 10,000 tasks are considered.
    Submitter(SubmitterFilter, Box<TaskFilter>),
    /// The tasks of the other filter that run or last ran on this host, or wait for it with `on_host`. The order and the
    /// bounds are those of [`TaskFilter::Submitter`].
    Host(HostName, Box<TaskFilter>),
}

impl TaskFilter {
    /// Narrows this filter to a submitter, if there is one.
    #[must_use]
    pub fn submitted_by(self, submitter: Option<SubmitterFilter>) -> TaskFilter {
        match submitter {
            Some(submitter) => TaskFilter::Submitter(submitter, Box::new(self)),
            None => self,
        }
    }

    /// Narrows this filter to a host, if there is one.
    #[must_use]
    pub fn on_host(self, host: Option<HostName>) -> TaskFilter {
        match host {
            Some(host) => TaskFilter::Host(host, Box::new(self)),
            None => self,
        }
    }

    /// Takes off one submitter and one host, in either order.
    fn split(&self) -> (Option<&SubmitterFilter>, Option<&HostName>, &TaskFilter) {
        let (mut submitter, mut host, mut rest) = (None, None, self);
        loop {
            match rest {
                TaskFilter::Submitter(it, inner) if submitter.is_none() => {
                    (submitter, rest) = (Some(it), inner)
                }
                TaskFilter::Host(it, inner) if host.is_none() => (host, rest) = (Some(it), inner),
                _ => return (submitter, host, rest),
            }
        }
    }
}

/// One page of a list.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct TaskPage {
    /// The tasks.
    pub tasks: Vec<Run>,
    /// Where the next page starts, if this one is full. The next page may be empty.
    pub next: Option<TaskCursor>,
}

/// A position in a list. It has a meaning only for the filter that returned it.
#[derive(Debug, Clone, PartialEq)]
pub struct TaskCursor {
    pub(super) position: Position,
    /// Whether the list of waiting tasks has passed the queued ones.
    pub(super) is_past_queue: bool,
}

impl TaskCursor {
    /// Reads the `Display` form of a cursor.
    pub fn parse(text: &str) -> Option<TaskCursor> {
        let past_queue = text.strip_prefix('w');
        let (at, id) = past_queue.unwrap_or(text).split_once('-')?;
        let at = f64::from_bits(u64::from_str_radix(at, 16).ok()?);
        (at.is_finite() && !id.contains('\0')).then(|| TaskCursor {
            position: (at, id.to_owned()),
            is_past_queue: past_queue.is_some(),
        })
    }
}

impl fmt::Display for TaskCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (part, (at, id)) = (if self.is_past_queue { "w" } else { "" }, &self.position);
        write!(f, "{part}{:x}-{id}", at.to_bits())
    }
}

impl Queue {
    /// Returns up to `limit` tasks after `cursor`. Queued tasks come in queue order, and all others newest first.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::{NewTask, Queue};
    /// use leasehold::client::{TaskFilter, TaskGroup};
    ///
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let id = queue.submit(NewTask::agent("say hi")).await?;
    /// let waiting = TaskFilter::Group(TaskGroup::Waiting);
    /// assert_eq!(queue.list(&waiting, None, 50).await?.tasks[0].id, id);
    /// assert_eq!(queue.count(&waiting, 1000).await?, 1);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn list(
        &self,
        filter: &TaskFilter,
        cursor: Option<&TaskCursor>,
        limit: u32,
    ) -> Result<TaskPage, Error> {
        let before = cursor.map(|cursor| cursor.position.clone());
        let since = self.window_start();
        let page = match filter {
            TaskFilter::All => self.read(task_page(None, before, limit)).await?,
            TaskFilter::Status(status) => {
                self.read(task_page(Some(*status), before, limit)).await?
            }
            TaskFilter::Search(text) => match self.search(text) {
                Some(search) => self.read(search_page(search, before, limit)).await?,
                None => return Ok(TaskPage::default()),
            },
            TaskFilter::Text(text) => {
                return self.page_of_matches(&self.matches(text).await?, cursor, limit).await;
            }
            TaskFilter::Submitter(..) | TaskFilter::Host(..) => {
                let found = self.positions_of(filter, before, limit).await?;
                let next = found.last().filter(|_| found.len() == limit as usize).cloned();
                let ids = found.into_iter().map(|(_, id)| id).collect();
                Page { rows: self.tasks_by_id(ids).await?, next }
            }
            TaskFilter::Group(TaskGroup::Waiting) => return self.waiting_page(cursor, limit).await,
            TaskFilter::Group(TaskGroup::Ended) => {
                let tasks = Settled { statuses: &ENDED, since, without_retried: false };
                self.read(settled_page(tasks, before, limit)).await?
            }
            TaskFilter::Group(TaskGroup::Failed) => {
                let tasks = Settled { statuses: &FAILED, since, without_retried: true };
                self.read(settled_page(tasks, before, limit)).await?
            }
            TaskFilter::Group(TaskGroup::Attention) => {
                let ids = self.read(needing_attention(since, MOST_COUNTED)).await?;
                let tasks = self.read(tasks_with_ids(ids)).await?;
                page_of(tasks, |task| task.updated_at.unwrap_or(0.0), before, limit)
            }
            TaskFilter::Group(TaskGroup::Running) => {
                let (running, _) = self.running_and_interrupted().await?;
                page_of(running, |task| task.created_at, before, limit)
            }
            TaskFilter::Group(TaskGroup::Interrupted) => {
                let (_, interrupted) = self.running_and_interrupted().await?;
                page_of(interrupted, |task| task.created_at, before, limit)
            }
        };
        Ok(task_page_of(page, false))
    }

    /// Counts the tasks that [`Queue::list`] lists, up to `max`.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn count(&self, filter: &TaskFilter, max: u32) -> Result<usize, Error> {
        let since = self.window_start();
        let count = |group| self.read(count_tasks(group, max));
        let count = match filter {
            TaskFilter::All => count(Group::All).await?,
            TaskFilter::Status(Status::Queued) => count(Group::Queued).await?,
            TaskFilter::Status(Status::Running) => {
                self.read(newest_tasks(Some(Status::Running), max)).await?.len()
            }
            TaskFilter::Status(status) => count(Group::With(*status)).await?,
            TaskFilter::Search(text) => match self.search(text) {
                Some(search) => self.read(count_matches(search, max)).await?,
                None => 0,
            },
            TaskFilter::Text(text) => self.matches(text).await?.ids().len(),
            TaskFilter::Submitter(..) | TaskFilter::Host(..) => {
                self.positions_of(filter, None, max).await?.len()
            }
            TaskFilter::Group(TaskGroup::Running) => self.running_and_interrupted().await?.0.len(),
            TaskFilter::Group(TaskGroup::Interrupted) => {
                self.running_and_interrupted().await?.1.len()
            }
            TaskFilter::Group(TaskGroup::Waiting) => {
                count(Group::Queued).await? + count(Group::Waiting).await?
            }
            TaskFilter::Group(TaskGroup::Ended) => count(Group::EndedSince(since)).await?,
            TaskFilter::Group(TaskGroup::Failed) => count(Group::LeftSince(since)).await?,
            TaskFilter::Group(TaskGroup::Attention) => {
                self.read(needing_attention(since, max)).await?.len()
            }
        };
        Ok(count.min(max as usize))
    }

    /// The submit times and ids of the newest tasks of a filter that has a submitter or a host.
    async fn positions_of(
        &self,
        filter: &TaskFilter,
        before: Option<Position>,
        limit: u32,
    ) -> Result<Vec<Position>, Error> {
        let (submitter, host, filter) = filter.split();
        let statuses = match filter {
            TaskFilter::All => Vec::new(),
            TaskFilter::Status(status) => vec![*status],
            TaskFilter::Group(TaskGroup::Waiting) => [&DELAYED[..], &[Status::Queued]].concat(),
            _ => {
                let mut tasks = Box::pin(self.list(filter, None, MOST_COUNTED)).await?.tasks;
                if let Some(submitter) = submitter {
                    self.keep_submitted(&mut tasks, submitter).await?;
                }
                if let Some(host) = host {
                    self.keep_on_host(&mut tasks, host).await?;
                }
                let tasks = page_of(tasks, |task| task.created_at, before, limit).rows;
                return Ok(tasks.into_iter().map(|task| (task.created_at, task.id)).collect());
            }
        };
        self.read(newest_of(submitter.cloned(), host.cloned(), statuses, before, limit)).await
    }

    /// Splits the tasks with the status `running`. Both parts are oldest first.
    pub(super) async fn running_and_interrupted(&self) -> Result<(Vec<Run>, Vec<Run>), Error> {
        let mut tasks = self.read(newest_tasks(Some(Status::Running), MOST_COUNTED)).await?;
        tasks.sort_with(|a, b| a.updated_at.unwrap_or(0.0).total_cmp(&b.updated_at.unwrap_or(0.0)));
        let interrupted = self.interrupted(&tasks).await?;
        Ok(tasks.into_iter().partition(|task| !interrupted.contains(&task.id)))
    }

    pub(super) fn window_start(&self) -> f64 {
        self.shared.clock.now() - TaskGroup::WINDOW
    }

    /// The queue, and then the tasks that wait outside it.
    async fn waiting_page(
        &self,
        cursor: Option<&TaskCursor>,
        limit: u32,
    ) -> Result<TaskPage, Error> {
        let mut position = cursor.map(|cursor| cursor.position.clone());
        let mut queued = Vec::new();
        if !cursor.is_some_and(|cursor| cursor.is_past_queue) {
            let page = self.read(task_page(Some(Status::Queued), position.take(), limit)).await?;
            if page.next.is_some() {
                return Ok(task_page_of(page, false));
            }
            queued = page.rows;
        }
        let left = limit.saturating_sub(u32::try_from(queued.len()).unwrap_or(limit));
        let delayed = Settled { statuses: &DELAYED, since: f64::MIN, without_retried: false };
        let mut page = self.read(settled_page(delayed, position, left)).await?;
        queued.append(&mut page.rows);
        Ok(task_page_of(Page { rows: queued, next: page.next }, true))
    }

    /// `None` if no task can match.
    pub(super) fn search(&self, text: &str) -> Option<Search> {
        let can_match = !text.contains('\0') && text.chars().count() <= MAX_SEARCH;
        let id_prefix = (text.len() >= MIN_PREFIX).then(|| text.to_owned());
        can_match.then(|| Search { text: text.to_owned(), id_prefix })
    }
}

fn task_page_of(page: Page<Run>, is_past_queue: bool) -> TaskPage {
    let next = page.next.map(|position| TaskCursor { position, is_past_queue });
    TaskPage { tasks: page.rows, next }
}

/// Cuts a page out of a whole list, newest first.
fn page_of(
    mut tasks: Vec<Run>,
    time: fn(&Run) -> f64,
    before: Option<Position>,
    limit: u32,
) -> Page<Run> {
    if let Some((at, id)) = &before {
        tasks.retain(|task| (time(task), &task.id) < (*at, id));
    }
    tasks.sort_with(|a, b| time(b).total_cmp(&time(a)).then_with(|| b.id.cmp(&a.id)));
    tasks.truncate(limit as usize);
    let last = tasks.last().filter(|_| tasks.len() == limit as usize);
    let next = last.map(|task| (time(task), task.id.clone()));
    Page { rows: tasks, next }
}
