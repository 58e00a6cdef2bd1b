//! A task with its replies and repairs, as one conversation.

use super::detail::Mask;
use super::work_state::summary_of_task;
use super::{Queue, ReportedTask};
use crate::domain::erased::Sort;
use crate::domain::json::Value;
use crate::error::Error;
use crate::store::ops::{conversation_of, discarded_among, task_facts};

/// One task of a conversation. Values that look secret are masked, except in the answer.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Turn {
    /// What the agent was asked. Absent for a command.
    pub prompt: Option<String>,
    /// When it was submitted, in Unix seconds.
    pub submitted_at: f64,
    /// Whether the merge queue has written the prompt.
    pub is_repair: bool,
    /// Whether the task has ended.
    pub has_ended: bool,
    /// Whether its result was discarded.
    pub is_discarded: bool,
    /// The command of its check.
    pub check: Option<Vec<String>>,
    /// Its outcome so far, with the whole answer, but without its name and its branch. Its `work` describes only this turn.
    pub task: ReportedTask,
}

impl Queue {
    /// Returns the tasks of the session that the task with this id belongs to, oldest first. A task without replies is alone.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn conversation(&self, id: &str) -> Result<Vec<Turn>, Error> {
        let ids = self.read(conversation_of(id.to_owned())).await?;
        let mut facts = self.read(task_facts(ids.clone(), i32::MAX as usize - 1)).await?;
        let discarded = self.read(discarded_among(ids.clone())).await?;
        let mut tasks = self.tasks_by_id(ids).await?;
        tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
        let turns = tasks.into_iter().map(|task| {
            let facts = facts.remove(&task.id).unwrap_or_default();
            let (settings, answer) = (&facts.settings, facts.answer.clone());
            let mask = Mask { webhook: settings.notify.as_ref().map(|notify| notify.to.clone()) };
            let task = mask.task(task);
            let args = task.action_args.value();
            let prompt =
                args.as_object().and_then(|args| args.get("prompt")).and_then(Value::as_str);
            let check = settings.contract.as_ref().and_then(|contract| contract.check.as_ref());
            Turn {
                prompt: prompt.map(str::to_owned),
                submitted_at: task.created_at,
                is_repair: settings.options.repair.is_some(),
                has_ended: task.has_ended(),
                is_discarded: discarded.contains(&task.id),
                check: check.map(|check| check.argv.iter().map(|word| mask.text(word)).collect()),
                task: ReportedTask {
                    answer,
                    ..ReportedTask::of(&task, facts, summary_of_task(&task))
                },
            }
        });
        Ok(turns.collect())
    }
}
