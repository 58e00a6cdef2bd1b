//! The results of coding agents, and replies to them.

use super::copy::copy_of;
use super::environment::{Queued, Renewed};
use super::{NewTask, Queue};
use crate::domain::contract::Contract;
use crate::domain::json::Value;
use crate::domain::redrive::NewTry;
use crate::environment::Variables;
use crate::error::{Error, InvalidArgument};
use crate::store::Run;
use crate::store::ops::{AgentResult, agent_result, find_conversation};

impl Queue {
    /// Returns the answer, the session, the cost and the denied tools of a coding agent's task.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn agent_result(&self, id: &str) -> Result<AgentResult, Error> {
        if self.is_complete() {
            self.read(agent_result(id.to_owned())).await
        } else {
            Ok(AgentResult::default())
        }
    }

    /// Builds a follow-up for the session of a task, with the task's name and options. Erased values come from `new` or
    /// from `caller`. Nothing is stored until [`Queue::submit_reply`].
    ///
    /// # Errors
    /// [`Error::Argument`] if the task has no session, [`Error::Retry`] if the value of a variable is missing.
    #[doc(hidden)]
    pub async fn draft_reply(
        &self,
        to: &Run,
        text: &str,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<NewTask, Error> {
        let mut task = copy_of(to.clone(), self.settings_of(to).await?, new, caller)?;
        task.leave_batch();
        task.settings.submitter = self.submitters(vec![to.id.clone()]).await?.remove(&to.id);
        let first =
            task.settings.agent.get_or_insert_default().reply_to.get_or_insert(to.id.clone());
        let has_ended = to.has_ended();
        if has_ended && self.read(find_conversation(first.clone())).await?.is_none() {
            let given = format!("sent to the task {}, which has no stored session", to.id);
            return Err(InvalidArgument {
                what: "a reply",
                given,
                rule: "queue a new task instead",
            }
            .into());
        }
        task.app.args.insert("prompt".into(), Value::String(text.into()));
        task.stdin = None;
        // The expected files belong to the first prompt. The check holds for any work.
        let kept = |old: Contract| Contract {
            check: old.check,
            no_leftovers: old.no_leftovers,
            ..Contract::default()
        };
        task.settings.contract =
            task.settings.contract.map(kept).filter(|contract| *contract != Contract::default());
        Ok(task)
    }

    /// Stores a reply. It runs on the host of its session, after all earlier tasks of that session have ended.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    #[doc(hidden)]
    pub async fn submit_reply(
        &self,
        mut task: NewTask,
        caller: Option<&Variables>,
    ) -> Result<Queued, Error> {
        let mut renewed = Renewed::default();
        self.renew(&mut task.settings, caller, &mut renewed)?;
        self.queued(self.submit(task).await, renewed).await
    }
}
