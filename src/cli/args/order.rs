//! What a task waits for besides a worker: a resume, other tasks, and limits.

use leasehold::client::{Found, ResultState};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::worktree;
use leasehold::internal::preview::checkout_of;
use leasehold::types::TaskSettings;
use leasehold::{NewTask, Queue};

use super::{limits, tasks};
use crate::cli::output::failure::{self, Failure};

#[derive(Debug, clap::Args)]
pub(crate) struct OrderOptions {
    /// Queue it paused, until `leasehold resume NAME`
    ///
    /// It keeps its place in the queue. `retry` and `reply` do not hold their new task, but it stays held when a task that it waits for is retried. With --append, only the new rows are held.
    #[arg(long, alias = "paused")]
    hold: bool,
    /// Start when this task has completed. Can be repeated
    ///
    /// If that task fails, this one is cancelled. `leasehold retry` of the failed task retries both. In a batch,
    /// 'train.{index}' makes each task wait for the task with its number in the batch train.
    #[arg(long, value_name = "TASK")]
    after_task: Vec<String>,
    /// Start when this task has ended with any status. Can be repeated
    #[arg(long, value_name = "TASK")]
    after_end: Vec<String>,
    #[command(flatten)]
    pub(crate) uses: UsesOption,
}

#[derive(Debug, clap::Args)]
pub(crate) struct UsesOption {
    /// Use a limit, such as claude. Can be repeated; `leasehold limit set` creates one
    #[arg(long, value_name = "LIMIT")]
    uses: Vec<String>,
    /// Use this limit for the agent's account, instead of the kind's. It is created if it is missing
    ///
    /// It closes when the account uses up its quota or is rejected. Tasks of other accounts keep running.
    #[arg(long, value_name = "LIMIT")]
    account: Option<String>,
}

impl OrderOptions {
    /// Adds the hold, and the tasks that this one waits for.
    pub(crate) fn linked(&self, task: NewTask) -> NewTask {
        let task = if self.hold { task.hold() } else { task };
        let task = self.after_task.iter().fold(task, |task, word| task.after_task(word));
        self.after_end.iter().fold(task, |task, word| task.after_end(word))
    }

    /// As [`linked`](Self::linked), for a task that is submitted now. Makes the limits of the configuration file.
    pub(crate) async fn ordered(&self, task: NewTask, queue: &Queue) -> Result<NewTask, Failure> {
        // Names with placeholders are checked at submit, after the batch has filled them in.
        for word in self.after_task.iter().chain(&self.after_end).filter(|word| !word.contains('{'))
        {
            tasks::lookup(queue, word).await?;
        }
        if let Some(warning) = self.missing_code(&task.settings, queue).await? {
            failure::warn(&warning);
        }
        limits::make_missing(queue, std::slice::from_ref(&task)).await?;
        Ok(self.linked(task))
    }

    /// Warns if an agent waits for work that it will not see.
    async fn missing_code(
        &self,
        settings: &TaskSettings,
        queue: &Queue,
    ) -> Result<Option<String>, Failure> {
        let tree = settings.worktree.as_ref();
        let builds_on_others =
            settings.options.stack || tree.is_some_and(|tree| tree.base_task.is_some());
        if settings.agent.is_none() || builds_on_others {
            return Ok(None);
        }
        let root = |settings: &TaskSettings| Some(checkout_of(settings.cwd.as_ref()?.as_ref())?.0);
        for word in &self.after_task {
            let first = word.replace("{index}", "1");
            let awaited = match queue.lookup(&first).await {
                Ok(Found::Task(task)) => *task,
                // A batch has no branch to start from, and submit reports a name that is not found.
                _ => continue,
            };
            if awaited.execution_target.as_deref() != Some(worktree::TARGET)
                || root(&queue.stored_task(&awaited).await?.settings) != root(settings)
            {
                continue;
            }
            // The user may have named its branch with --base.
            let is_missing = !awaited.has_ended()
                || tree.is_none_or(|tree| tree.base.is_none())
                    && (queue.task_result(&awaited.id).await?)
                        .is_some_and(|result| result.state != ResultState::Taken);
            if is_missing {
                return Ok(Some(format!(
                    "the agent will not see the changes of {word}; to build on them, cancel it and use --base-task {}, or add --stack",
                    quoted(word)
                )));
            }
        }
        Ok(None)
    }
}

impl UsesOption {
    /// Adds the limits to a task.
    pub(crate) fn limited(&self, mut task: NewTask) -> NewTask {
        task.settings.account.clone_from(&self.account);
        self.uses.iter().chain(&self.account).fold(task, |task, name| task.uses(name))
    }
}
