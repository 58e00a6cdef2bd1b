//! Endpoints that list and describe tasks.

use leasehold::client::{Queued, TaskCursor, TaskDetail, TaskFilter};
use leasehold::domain::status::Status;
use leasehold::domain::why::Finding as Found;
use leasehold::store::Run;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::server::Web;
use crate::server::answers::{Attempt, Change, Finding, Task, Tasks, WholeTask};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{Within, status};
use crate::server::problem::{Answer, Problem};
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::Labels;
use crate::view::worktrees::worktrees_of;

/// The most tasks of one answer.
const MOST: u32 = 1000;

impl Web {
    /// Finds the task that a word names: its id, the beginning of its id, or its name.
    pub(crate) async fn find(&self, word: &str) -> Answer<Run> {
        Ok(self.queue.find(word).await?)
    }

    /// Describes tasks, each with the reason why it is waiting.
    pub(crate) async fn shown(&self, tasks: &[Run]) -> Answer<Vec<Task>> {
        let reasons = self.reasons(tasks).await?;
        let labels = Labels::of(&self.queue, tasks).await?;
        let trees = worktrees_of(&self.queue, tasks).await?;
        let shown = |(task, reason): (&Run, _)| {
            Task::of(task, labels.summary(task), reason).with_worktree(task, trees.get(&task.id))
        };
        Ok(tasks.iter().zip(reasons).map(shown).collect())
    }

    async fn reasons(&self, tasks: &[Run]) -> Answer<Vec<Option<String>>> {
        Ok(reasons(self.locks.clone(), tasks, self.queue.why_each(tasks).await?))
    }

    pub(crate) async fn shown_one(&self, id: &str) -> Answer<Task> {
        let detail = self.queue.detail(id).await?;
        Ok(self.described(&detail).await?.task)
    }

    pub(crate) async fn shown_queued(&self, queued: Queued) -> Answer<Task> {
        Ok(Task { warnings: queued.warnings, ..self.shown_one(&queued.id).await? })
    }

    pub(crate) async fn why(&self, task: &Run) -> Answer<Vec<Found>> {
        let mut found = self.queue.why(&task.id).await?;
        found.extend(LockLooks::new(self.locks.clone()).of(&needs_of(task)));
        Ok(found)
    }
}

/// Which tasks to list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TasksQuery {
    /// Only tasks with this status. Queued tasks are in queue order.
    #[serde(default, deserialize_with = "parsed")]
    #[schemars(
        with = "Option<String>",
        regex(
            pattern = "^(queued|running|waiting_dependency|retry_wait|completed|failed|timed_out|skipped|cancelled)$"
        )
    )]
    status: Option<Status>,
    /// The maximum number of tasks. The default is 100.
    limit: Option<Within<1, 1000>>,
    /// The `next` of the previous page.
    cursor: Option<String>,
}

fn parsed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Status>, D::Error> {
    status(&String::deserialize(deserializer)?).map(Some).map_err(serde::de::Error::custom)
}

pub(super) async fn tasks(input: Input<TasksQuery, Nothing>) -> Answer<Tasks> {
    let TasksQuery { status, limit, cursor } = input.query;
    input.web.page(status, cursor.as_deref(), limit.map_or(100, Within::count)).await
}

impl Web {
    /// Lists a page of tasks.
    pub(crate) async fn page(
        &self,
        status: Option<Status>,
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        self.list(&status.map_or(TaskFilter::All, TaskFilter::Status), cursor, limit).await
    }

    pub(crate) async fn list(
        &self,
        filter: &TaskFilter,
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        let invalid = || Problem::invalid("invalid cursor: pass the `next` of the previous page");
        let cursor =
            cursor.map(|cursor| TaskCursor::parse(cursor).ok_or_else(invalid)).transpose()?;
        let page = self.queue.list(filter, cursor.as_ref(), limit.clamp(1, MOST)).await?;
        let next = page.next.map(|next| next.to_string());
        Ok(Tasks { tasks: self.shown(&page.tasks).await?, next })
    }

    /// Describes a task with its arguments, settings and result.
    pub(crate) async fn whole_task(&self, run: &Run) -> Answer<WholeTask> {
        self.described(&self.queue.detail(&run.id).await?).await
    }

    pub(crate) async fn described(&self, detail: &TaskDetail) -> Answer<WholeTask> {
        let reason = self.reasons(std::slice::from_ref(&detail.task)).await?.pop().flatten();
        Ok(WholeTask::of(detail, reason))
    }
}

/// How long to wait for a task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TaskQuery {
    /// Respond when the task has ended, or after this many seconds.
    wait: Option<Within<0, 60>>,
}

pub(super) async fn task(input: Input<TaskQuery, Nothing>) -> Answer<WholeTask> {
    let run = input.web.find(&input.name).await?;
    let patience =
        std::time::Duration::from_secs(input.query.wait.map_or(0, |wait| wait.count().into()));
    let run = input.web.wait(run, patience).await?;
    input.web.whole_task(&run).await
}

pub(super) async fn why(input: Input<Nothing, Nothing>) -> Answer<Vec<Finding>> {
    let task = input.web.find(&input.name).await?;
    Ok(input.web.why(&task).await?.into_iter().map(Finding::from).collect())
}

pub(super) async fn history(input: Input<Nothing, Nothing>) -> Answer<Vec<Change>> {
    let id = input.web.find(&input.name).await?.id;
    let history = input.web.queue.history(&id).await?;
    Ok(history.into_iter().map(Change::from).collect())
}

pub(super) async fn attempts(input: Input<Nothing, Nothing>) -> Answer<Vec<Attempt>> {
    let id = input.web.find(&input.name).await?.id;
    let attempts = input.web.queue.attempts(&id).await?;
    Ok(attempts.into_iter().map(Attempt::from).collect())
}
