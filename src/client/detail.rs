//! The description of a task that every interface renders. Its secrets are masked here.

use std::collections::HashMap;

use super::{BatchTask, Queue, ReportCost, TaskUsage};
use crate::config::host_name;
use crate::domain::capability::{BEHIND, PAUSED};
use crate::domain::claim_plan::required_tokens;
use crate::domain::json::{Map, Value};
use crate::domain::kinds::need_li;
use crate::domain::known_hosts::KnownHosts;
use crate::domain::notification::Destination;
use crate::domain::secret::{self, HIDDEN};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::worktree::Worktree;
use crate::error::Error;
use crate::store::ops::{
    AgentResult, batch_names, dependencies_of, find_settings, known_hosts, list_children,
    notification_of, resumed_totals, retried_among, starts_of, stdin_size, tasks_with_ids,
    work_items,
};
use crate::store::{EndedAttempt, JsonText, Notification, Run};

/// What a list shows of a task besides its row.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct TaskSummary {
    /// A prefix of the id that no other task has.
    pub short_id: String,
    /// The name.
    pub name: Option<String>,
    /// The title of a coding agent's work, from its first prompt.
    pub title: Option<String>,
    /// The cost of all turns of that work, or of all tasks of a resumed run of `li`. Absent once a later reply has started.
    pub total_cost: Option<ReportCost>,
    /// Whether it is a reply or a repair, or resumes a run of `li`.
    pub is_later_turn: bool,
    /// `USER@HOST` or the name of a token, if it was recorded.
    pub submitter: Option<String>,
    /// Whether the submitter is another user or token. See [`Queue::is_foreign`].
    pub is_foreign: bool,
    /// When the latest attempt started, in Unix seconds.
    pub started_at: Option<f64>,
    /// The time and the memory of its attempts.
    pub usage: TaskUsage,
    /// The host of the worker that has the task, or had it last.
    pub host: Option<String>,
    /// Whether that host is another machine than this one.
    pub is_remote: bool,
    /// Whether the status is `running` although no process is left.
    pub is_interrupted: bool,
    /// Whether the task has ended and another task is its retry.
    pub is_retried: bool,
}

/// Everything that the store knows about a task, apart from its [history](Queue::history) and its output.
///
/// It is safe to display: values of variables, values whose names look secret, and the path and query of the webhook URL
/// are replaced by `***`. An agent's answer is as the agent wrote it. [`Queue::task`] returns the row as stored.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TaskDetail {
    /// The row, with masked arguments, error and reason.
    pub task: Run,
    /// The status. `None` if only a later version knows it.
    pub status: Option<Status>,
    /// The name, the short id, the host and the start time.
    pub summary: TaskSummary,
    /// The settings. `None` if only a later version can read them.
    pub settings: Option<TaskSettings>,
    /// The capabilities and limits that it needs.
    pub needs: Vec<String>,
    /// Its place in a batch, unless a retry has taken it.
    pub batch: Option<BatchTask>,
    /// The results of its latest attempt, if it belongs to a batch or has a metric.
    pub results: Map,
    /// The GPUs of its latest attempt, as in `CUDA_VISIBLE_DEVICES`.
    pub gpus: Vec<String>,
    /// The dependencies that have not completed.
    pub dependencies: Vec<LinkedTask>,
    /// The task that this one is a retry of.
    pub retry_of: Option<LinkedTask>,
    /// The retries of this task, oldest first.
    pub retries: Vec<LinkedTask>,
    /// When a waiting task returns to the queue, in Unix seconds.
    pub wake_at: Option<f64>,
    /// When a task that has not started is skipped, in Unix seconds.
    pub expires_at: Option<f64>,
    /// How many failures count against its retry policy.
    pub failures: i32,
    /// The size of its standard input, if it has one.
    pub stdin_bytes: Option<usize>,
    /// The attempts that have ended, oldest first.
    pub attempts: Vec<EndedAttempt>,
    /// The answer and the cost of a coding agent.
    pub result: AgentResult,
    /// Its git worktree and its branch, once it has started.
    pub worktree: Option<Worktree>,
    /// The notification about its end. `deliver_to` has no path or query.
    pub notification: Option<Notification>,
}

/// Another task that a [`TaskDetail`] refers to. A dependency may also be a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LinkedTask {
    /// The id.
    pub id: String,
    /// The name.
    pub name: Option<String>,
    /// The status. `None` if the task was removed.
    pub status: Option<Status>,
}

impl Queue {
    /// Describes the task with this id, without its secrets.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::{NewTask, Queue};
    /// use leasehold::Status;
    ///
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let id = queue.submit(NewTask::agent("log in with TOKEN=abc")).await?;
    /// let detail = queue.detail(&id).await?;
    /// assert_eq!(detail.status, Some(Status::Queued));
    /// assert!(detail.task.action_args.0.contains("TOKEN=***"));
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is no such task.
    pub async fn detail(&self, id: &str) -> Result<TaskDetail, Error> {
        let task = self.task(id).await?;
        let stored = self.abridged().read(find_settings(id.to_owned())).await?;
        let has_stdin = stored.as_ref().is_some_and(|stored| stored.stdin.is_some());
        let after = self.read(dependencies_of(id.to_owned())).await?;
        let notification = self.read(notification_of(id.to_owned())).await?;
        let settings = match &stored {
            Some(stored) => stored.settings.clone().ok(),
            None => Some(TaskSettings::default()),
        };
        let notify = settings.as_ref().and_then(|settings| settings.notify.as_ref());
        let mask = Mask { webhook: notify.map(|notify| notify.to.clone()) };
        let needs = task.required_capabilities.as_ref().map(|needs| needs.0.as_str());
        let stored = stored.as_ref();
        let has_gpus = settings.as_ref().is_some_and(|settings| settings.gpus.is_some());
        Ok(TaskDetail {
            status: task.state(),
            summary: self.summaries([&task]).await?.remove(id).unwrap_or_default(),
            settings: settings.and_then(|settings| mask.settings(&settings)),
            needs: required_tokens(needs)
                .into_iter()
                .flatten()
                .filter(|it| it != PAUSED && it != BEHIND)
                .collect(),
            results: self.results(vec![id.to_owned()]).await?.remove(id).unwrap_or_default(),
            batch: self.batch_places(vec![id.to_owned()]).await?.remove(id),
            gpus: if has_gpus { self.devices_of(id).await? } else { Vec::new() },
            dependencies: self
                .linked(after.into_iter().map(|after| after.task_id).collect())
                .await?,
            retry_of: self.linked(task.chain_parent_id.iter().cloned().collect()).await?.pop(),
            retries: self.linked(self.read(list_children(id.to_owned())).await?).await?,
            // A task that may resume at once has the time 0.
            wake_at: stored.and_then(|stored| stored.wake_at).filter(|at| *at > 0.0),
            expires_at: stored.and_then(|stored| stored.expires_at),
            failures: stored.map_or(0, |stored| stored.failures),
            stdin_bytes: if has_stdin { self.read(stdin_size(id.to_owned())).await? } else { None },
            attempts: self.attempts(id).await?,
            result: self.agent_result(id).await?,
            worktree: self.located_worktrees(vec![id.into()]).await?.remove(id),
            notification: notification.map(|notification| mask.notification(notification)),
            task: mask.task(task),
        })
    }

    /// Returns the summary of each task by its id, with about as many queries as for one.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn summaries<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<HashMap<String, TaskSummary>, Error> {
        let tasks: Vec<&Run> = tasks.into_iter().collect();
        let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
        let ended = tasks.iter().filter(|task| task.has_ended()).map(|task| task.id.clone());
        let query = retried_among(ended.collect());
        let retried = self.read(query).await?;
        let interrupted = self.interrupted(tasks.clone()).await?;
        let length = self.short_length(&ids).await?;
        let names = self.names(&ids).await?;
        let submitters = self.submitters(ids).await?;
        let usage = self.usage_of(&tasks, &interrupted).await?;
        let prompts = tasks.iter().filter(|task| task.has_prompt()).map(|task| task.id.clone());
        let items = self.abridged().read(work_items(Vec::from_iter(prompts))).await?;
        let item = |task: &Run| items.get(&task.id).filter(|item| item.is_agent);
        let is_retry_of_li =
            |task: &Run| task.chain_parent_id.is_some() && need_li(&task.action_kind);
        let retries =
            tasks.iter().filter(|task| is_retry_of_li(task) && !retried.contains(&task.id));
        let resumed =
            self.read(resumed_totals(retries.map(|task| task.id.clone()).collect())).await?;
        let (mut hosts, here) = (KnownHosts::default(), host_name());
        if tasks.iter().any(|task| task.leased_by.is_some()) {
            hosts = self.read(known_hosts()).await?;
        }
        let host = |task: &Run| hosts.of_worker(task.leased_by.as_ref()?);
        let summary = |task: &Run| TaskSummary {
            short_id: task.id.chars().take(length).collect(),
            name: names.get(&task.id).cloned(),
            title: item(task).map(|item| item.title.clone()),
            total_cost: item(task)
                .filter(|item| item.is_latest(task))
                .map(|item| &item.spent)
                .or(resumed.get(&task.id))
                .map(Into::into),
            is_later_turn: item(task).is_some_and(|item| item.id != task.id)
                || resumed.contains_key(&task.id),
            submitter: submitters.get(&task.id).cloned(),
            is_foreign: self.is_foreign(submitters.get(&task.id).map(String::as_str)),
            started_at: usage.get(&task.id).and_then(|usage| usage.started_at),
            usage: usage.get(&task.id).copied().unwrap_or_default(),
            host: host(task).map(str::to_owned),
            is_remote: host(task).is_some_and(|host| host != here),
            is_interrupted: interrupted.contains(&task.id),
            is_retried: retried.contains(&task.id),
        };
        Ok(tasks.into_iter().map(|task| (task.id.clone(), summary(task))).collect())
    }

    /// Returns when the latest attempt of each of these tasks started, in Unix seconds. For many tasks this is much cheaper
    /// than [`Queue::summaries`].
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn start_times(&self, ids: Vec<String>) -> Result<HashMap<String, f64>, Error> {
        self.read(starts_of(ids)).await
    }

    async fn linked(&self, ids: Vec<String>) -> Result<Vec<LinkedTask>, Error> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let mut names = self.names(&ids).await?;
        let tasks = self.read(tasks_with_ids(ids.clone())).await?;
        let mut statuses: HashMap<String, Option<Status>> =
            tasks.iter().map(|task| (task.id.clone(), task.state())).collect();
        let others = ids.iter().filter(|id| !statuses.contains_key(*id)).cloned().collect();
        for (id, name) in self.read(batch_names(others)).await? {
            statuses.insert(id.clone(), Some(self.batch_with_id(id.clone()).await?.status()));
            names.insert(id, name);
        }
        let link = |id: String| LinkedTask {
            name: names.remove(&id),
            status: statuses.get(id.as_str()).copied().flatten(),
            id,
        };
        Ok(ids.into_iter().map(link).collect())
    }
}

/// Hides the secrets of one task.
pub(super) struct Mask {
    /// Where its notification goes. The path or query of a webhook URL is often its only credential.
    pub webhook: Option<String>,
}

impl Mask {
    fn without_webhook(&self, text: &str) -> String {
        let Some((url, (scheme, rest))) =
            self.webhook.as_ref().and_then(|url| Some((url, url.split_once("://")?)))
        else {
            return text.to_owned();
        };
        match rest.split_once(['/', '?']).filter(|(_, path)| !path.is_empty()) {
            Some((host, _)) => text.replace(url.as_str(), &format!("{scheme}://{host}/{HIDDEN}")),
            None => text.to_owned(),
        }
    }

    pub fn text(&self, text: &str) -> String {
        secret::masked(&self.without_webhook(text))
    }

    fn json(&self, text: &str) -> JsonText {
        let mut value: Value = JsonText(self.without_webhook(text)).value();
        secret::mask(&mut value);
        JsonText(value.to_string())
    }

    pub fn task(&self, task: Run) -> Run {
        Run {
            action_args: self.json(&task.action_args.0),
            trigger_context: self.json(&task.trigger_context.0),
            error_detail: task.error_detail.as_deref().map(|text| self.text(text)),
            status_reason_summary: task
                .status_reason_summary
                .as_deref()
                .map(|text| self.text(text)),
            ..task
        }
    }

    /// Masks the JSON form, so that a new setting is covered without a change here.
    fn settings(&self, settings: &TaskSettings) -> Option<TaskSettings> {
        let mut shown = settings.without_values();
        // The task's place in its batch reports this.
        shown.notes.changes.clear();
        shown.notes.has_project_check = false;
        let json = Value::of(&shown).ok()?.to_string();
        let masked = TaskSettings::parse(&self.json(&json).0).ok()?;
        Some(TaskSettings { name: settings.name.clone(), ..masked })
    }

    fn notification(&self, notification: Notification) -> Notification {
        let to = Destination::parse(&notification.deliver_to);
        Notification {
            deliver_to: to.map_or_else(|_| HIDDEN.to_owned(), |to| to.shown()),
            last_error: notification.last_error.as_deref().map(|text| self.text(text)),
            ..notification
        }
    }
}
