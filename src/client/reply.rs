//! The results of coding agents, and replies to them.

use super::copy::copy_of;
use super::environment::{Queued, Renewed};
use super::{Draft, NewTask, Queue, RetryOptions, Selection};
use crate::domain::contract::Contract;
use crate::domain::json::Value;
use crate::domain::redrive::NewTry;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::words::plural;
use crate::environment::Variables;
use crate::error::{Error, InvalidArgument};
use crate::store::Run;
use crate::store::ops::{
    AgentResult, agent_result, find_conversation, find_key, find_task, latest_retry,
};

impl Queue {
    /// Returns the answer, the session, the cost and the denied tools of a coding agent's task.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn agent_result(&self, id: &str) -> Result<AgentResult, Error> {
        self.read(agent_result(id.to_owned())).await
    }

    /// Builds a follow-up for the session of a task, with the task's name and options. Erased values come from `new` or
    /// from `caller`. Nothing is stored until [`Queue::submit_reply`].
    ///
    /// # Errors
    /// [`Error::Argument`] if the task has no session, [`Error::Retry`] if the value of a variable is missing.
    pub(crate) async fn draft_reply(
        &self,
        to: &Run,
        text: &str,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<NewTask, Error> {
        let mut task = copy_of(to.clone(), self.settings_of(to).await?, new, caller)?;
        make_reply(&mut task, &to.id, text);
        task.settings.submitter = self.submitters(vec![to.id.clone()]).await?.remove(&to.id);
        let first = task.settings.reply_to().unwrap_or(&to.id).to_owned();
        let has_ended = to.has_ended();
        if has_ended && self.read(find_conversation(first)).await?.is_none() {
            let given = format!("sent to the task {}, which has no stored session", to.id);
            return Err(InvalidArgument {
                what: "a reply",
                given,
                rule: "queue a new task instead",
            }
            .into());
        }
        Ok(task)
    }

    /// Validates a task as if its submitter had not exempted it from the allow-list. Nothing is stored.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub(crate) fn check_allow_list(&self, task: &NewTask) -> Result<(), Error> {
        let mut task = task.clone();
        (task.settings.permitted, task.settings.snapshot) = (false, None);
        self.shared.checked(task).map(drop)
    }

    /// Stores a reply. It runs on the host of its session, after all earlier tasks of that session have ended.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub(crate) async fn submit_reply(
        &self,
        mut task: NewTask,
        caller: Option<&Variables>,
    ) -> Result<Queued, Error> {
        let unsent = Box::pin(self.send_continuation(&mut task.settings)).await?;
        let mut renewed = Renewed::default();
        self.renew(&mut task.settings, caller, &mut renewed)?;
        let mut queued = self.queued(self.submit(task).await, renewed).await?;
        queued.warnings.extend(unsent);
        Ok(queued)
    }

    /// As [`Queue::submit_reply`]. The answer to a question, a block or a failed check is also a retry of `to`: it takes that task's place in a
    /// batch, and brings back its dependents.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub(crate) async fn submit_reply_to(
        &self,
        to: &Run,
        mut task: NewTask,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<Queued, Error> {
        let Some(asking) = self.asking(to, task.settings.reply_to(), new.key.as_ref()).await?
        else {
            let edits = Box::pin(self.edits_warning(&self.source_of(to).await?)).await?;
            let mut queued = self.submit_reply(task, caller).await?;
            queued.warnings.extend(edits);
            return Ok(queued);
        };
        let unsent = Box::pin(self.send_continuation(&mut task.settings)).await?;
        let mut draft = Draft::of(self.stored_task(&asking).await?);
        task.settings.batch.clone_from(&draft.task.settings.batch);
        task.app.required_capabilities.clone_from(&draft.task.app.required_capabilities);
        task.leave_repairs();
        draft.task = task;
        let options =
            RetryOptions { caller: caller.cloned(), replacement: Some(draft), ..new.into() };
        let mut report = self.retry_many(&Selection::of([&asking.id]), &options).await?;
        if let count @ 1.. = report.dependents.len() {
            report.warnings.push(format!("{} queued again", plural(count, "dependent task")));
        }
        report.warnings.extend(unsent);
        report.into_queued(&asking.id)
    }

    /// The task whose place a reply takes.
    async fn asking(
        &self,
        to: &Run,
        conversation: Option<&str>,
        key: Option<&String>,
    ) -> Result<Option<Run>, Error> {
        // When the call is repeated, the name means the reply itself.
        if let Some(key) = key
            && let Some((_, id)) = self.read(find_key(key.clone())).await?
        {
            let parent = self.read(find_task(id)).await?.and_then(|reply| reply.chain_parent_id);
            return self.read(find_task(parent.unwrap_or_default())).await;
        }
        if !self.has_been_retried(&to.id).await? && (to.needs_reply() || to.has_failed_check()) {
            return Ok(Some(to.clone()));
        }
        // An earlier answer that failed or was cancelled still holds up the same dependents.
        let latest = self.read(latest_retry(to.id.clone())).await?.unwrap_or_default();
        let failed = self.read(find_task(latest)).await?.filter(|task| {
            task.chain_parent_id.is_some()
                && task.has_ended()
                && task.state() != Some(Status::Completed)
        });
        let Some(failed) = failed else { return Ok(None) };
        let is_answer = self.stored_task(&failed).await?.settings.reply_to() == conversation;
        Ok(is_answer.then_some(failed))
    }
}

/// Makes a reply start a new session, which is told the conversation so far.
pub fn start_new_session(settings: &mut TaskSettings) {
    settings.options.new_session = true;
}

/// Turns the copy of the task `to` into a reply to it.
pub(super) fn make_reply(task: &mut NewTask, to: &str, text: &str) {
    task.leave_batch();
    task.settings.agent.get_or_insert_default().reply_to.get_or_insert(to.into());
    task.leave_repairs();
    task.app.args.insert("prompt".into(), Value::String(text.into()));
    task.stdin = None;
    // Somebody else may be replying.
    let options = &mut task.settings.options;
    options.output_file = None;
    options.use_reserve = false;
    options.update_base = false;
    options.new_session = false;
    // The expected files belong to the first prompt. The check holds for any work.
    let kept = |old: Contract| Contract {
        check: old.check,
        no_leftovers: old.no_leftovers,
        ..Contract::default()
    };
    task.settings.contract =
        task.settings.contract.take().map(kept).filter(|contract| *contract != Contract::default());
}
