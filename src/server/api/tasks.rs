//! Endpoints that list and describe tasks.

use std::time::Duration;

use leasehold::client::{Found, Queued, TaskCursor, TaskDetail, TaskFilter};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::Finding as Checked;
use leasehold::internal::result_of;
use leasehold::internal::store::Run;
use leasehold::types::{HostName, SubmitterFilter};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::server::Web;
use crate::server::answers::{
    Attempt, BatchPlace, Change, Finding, OrBatch, Task, Tasks, WholeTask,
};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{Within, status};
use crate::server::problem::{Answer, Problem};
use crate::view::merges;
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::Labels;
use crate::view::work::explain_end;
use crate::view::worktrees::worktrees_of;
use leasehold::internal::domain::words::short_id;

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
        let labels = Labels::of(&self.impatient(), tasks).await?;
        let trees = worktrees_of(&self.queue, tasks).await?;
        let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
        let mut places = self.queue.batch_places(ids.clone()).await?;
        let mut results = self.queue.results(ids).await?;
        let shown = |(task, reason): (&Run, _)| Task {
            batch: places.remove(&task.id).map(BatchPlace::from),
            results: results.remove(&task.id).unwrap_or_default(),
            ..Task::of(task, labels.summary(task), labels.work(task), reason)
                .with_worktree(task, trees.get(&task.id))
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

    pub(crate) async fn why(&self, task: &Run) -> Answer<Vec<Checked>> {
        let mut found = self.queue.why(&task.id).await?;
        found.extend(LockLooks::new(self.locks.clone()).of(&needs_of(task)));
        if task.has_ended() {
            let work = self.impatient().work_state(task).await?;
            explain_end(&mut found, task, &work, &short_id(&work.task));
            found.extend(result_of(task, &work).map(merges::finding));
        }
        Ok(found)
    }
}

/// Which tasks to list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TasksQuery {
    /// Only tasks with this status. Queued tasks are in queue order.
    #[serde(default, deserialize_with = "parsed")]
    #[schemars(with = "Option<String>", extend("examples" = Status::ALL.map(Status::as_str)))]
    status: Option<Status>,
    /// Only the tasks of this batch, by their numbers. It also takes several batches with commas, and patterns such as sweep*.
    batch: Option<String>,
    /// Sort that batch by results or parameters, such as -acc for the largest first.
    sort: Option<String>,
    /// Only the tasks of this USER, USER@HOST or token, newest first.
    submitter: Option<String>,
    /// Only the tasks of the caller, newest first.
    mine: Option<bool>,
    /// Only the tasks that run or last ran on this host, or wait for it, newest first.
    #[schemars(extend("examples" = ["gpu1"]))]
    host: Option<String>,
    /// The maximum number of tasks. The default is 100.
    limit: Option<Within<1, 1000>>,
    /// The `next` of the previous page.
    cursor: Option<String>,
}

pub(super) fn parsed<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Status>, D::Error> {
    status(&String::deserialize(deserializer)?).map(Some).map_err(serde::de::Error::custom)
}

pub(super) async fn tasks(input: Input<TasksQuery, Nothing>) -> Answer<Tasks> {
    let TasksQuery { status, batch, sort, submitter, mine, host, limit, cursor } = input.query;
    let (web, cursor, limit) = (input.web, cursor.as_deref(), limit.map_or(100, Within::count));
    let submitter = web.submitter(submitter.as_deref(), mine == Some(true))?;
    web.tasks(
        (batch.as_deref(), sort.as_deref()),
        status,
        (submitter, host.as_deref()),
        cursor,
        limit,
    )
    .await
}

impl Web {
    /// The filter for the parameters `submitter` and `mine`.
    pub(crate) fn submitter(
        &self,
        name: Option<&str>,
        mine: bool,
    ) -> Answer<Option<SubmitterFilter>> {
        match (name, mine) {
            (Some(_), true) => Err(Problem::invalid("give either submitter or mine")),
            (None, true) => Ok(self.queue.mine()),
            (name, false) => Ok(name.filter(|name| *name != "*").map(SubmitterFilter::new)),
        }
    }

    /// Lists a page of tasks.
    pub(crate) async fn tasks(
        &self,
        (batch, sort): (Option<&str>, Option<&str>),
        status: Option<Status>,
        (submitter, host): (Option<SubmitterFilter>, Option<&str>),
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        let filter = status.map_or(TaskFilter::All, TaskFilter::Status);
        let host = host.map(str::parse::<HostName>).transpose();
        let host = host.map_err(|invalid| Problem::invalid(invalid.to_string()))?;
        match (batch, submitter) {
            (None, _) if sort.is_some() => Err(Problem::invalid("sort needs a batch")),
            (None, submitter) => {
                let mut warnings = Vec::new();
                if let Some(host) = &host {
                    warnings.extend(self.queue.unknown_host(host).await?);
                }
                let filter = filter.submitted_by(submitter).on_host(host);
                Ok(Tasks { warnings, ..self.list(&filter, cursor, limit).await? })
            }
            (Some(_), _) if host.is_some() => Err(Problem::invalid("give either batch or host")),
            (Some(_), Some(_)) => {
                Err(Problem::invalid("a batch has one submitter: leave out submitter and mine"))
            }
            (Some(batch), None) => {
                self.batch_page(
                    &self.compared(batch).await?,
                    status.as_slice(),
                    sort,
                    cursor,
                    limit,
                )
                .await
            }
        }
    }

    pub(crate) async fn list(
        &self,
        filter: &TaskFilter,
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        let cursor = cursor
            .map(|cursor| TaskCursor::parse(cursor).ok_or_else(Problem::invalid_cursor))
            .transpose()?;
        let page = self.queue.list(filter, cursor.as_ref(), limit.clamp(1, MOST)).await?;
        let next = page.next.map(|next| next.to_string());
        Ok(Tasks { tasks: self.shown(&page.tasks).await?, next, warnings: Vec::new() })
    }

    /// Describes a task with its arguments, settings and result.
    pub(crate) async fn whole_task(&self, run: &Run) -> Answer<WholeTask> {
        self.described(&self.queue.detail(&run.id).await?).await
    }

    pub(crate) async fn described(&self, detail: &TaskDetail) -> Answer<WholeTask> {
        let reason = self.reasons(std::slice::from_ref(&detail.task)).await?.pop().flatten();
        let mut whole =
            WholeTask::of(detail, self.impatient().work_state(&detail.task).await?, reason);
        whole.task.results.clone_from(&detail.results);
        Ok(whole)
    }
}

/// How long to wait for a task or a batch.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TaskQuery {
    /// Respond when it has ended, or after this many seconds. This includes its merge: until that has completed, `status` is
    /// that of the merge.
    wait: Option<Within<0, 60>>,
}

impl TaskQuery {
    pub(super) fn patience(&self) -> Option<Duration> {
        self.wait.map(|wait| Duration::from_secs(wait.count().into()))
    }
}

pub(super) async fn task(input: Input<TaskQuery, Nothing>) -> Answer<OrBatch<WholeTask>> {
    let (web, patience) = (input.web, input.query.patience());
    Ok(match web.queue.lookup(&input.name).await? {
        Found::Task(run) => OrBatch::Task(match patience {
            Some(timeout) => web.awaited_task(&web.wait(*run, timeout).await?).await?,
            None => web.whole_task(&run).await?,
        }),
        Found::Batch(batch) => web.batch_after(*batch, patience).await?.into(),
    })
}

pub(super) async fn why(input: Input<Nothing, Nothing>) -> Answer<Vec<Finding>> {
    let (counts, findings) = match input.web.queue.lookup(&input.name).await? {
        Found::Task(task) => (None, input.web.why(&task).await?),
        Found::Batch(batch) => {
            let batch = input.web.tallied(*batch).await?;
            let what = format!("{} is a batch: {}", batch.name, batch.outcomes());
            (
                Some(Finding { check: "batch", blocks: false, what }),
                input.web.why_batch(&batch).await?,
            )
        }
    };
    Ok(counts.into_iter().chain(findings.into_iter().map(Finding::from)).collect())
}

pub(super) async fn history(input: Input<Nothing, Nothing>) -> Answer<Vec<Change>> {
    let id = input.web.find(&input.name).await?.id;
    let history = input.web.queue.history(&id).await?;
    Ok(history.into_iter().map(Change::from).collect())
}

pub(super) async fn attempts(input: Input<Nothing, Nothing>) -> Answer<Vec<Attempt>> {
    let id = input.web.find(&input.name).await?.id;
    let attempts = input.web.queue.attempts(&id).await?;
    let result = input.web.queue.agent_result(&id).await?;
    Ok(attempts.into_iter().map(|ended| Attempt::of(ended, &result.payers)).collect())
}
