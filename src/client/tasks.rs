//! Reading tasks, and resending their notifications.

use std::collections::HashMap;

use super::Queue;
use crate::domain::secret::masked;
use crate::domain::transition::{Principal, TransitionRefusal};
use crate::error::Error;
use crate::store::ops::{
    AgentResult, Resent, RetryNotification, agent_results, find_task, list_attempts, list_steps,
    names_of, store_id, task_history,
};
use crate::store::{EndedAttempt, HistoryEntry, Run, StepRow};

impl Queue {
    /// Returns the task with this id.
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is none.
    pub async fn task(&self, id: &str) -> Result<Run, Error> {
        let missing = || Error::NotFound { entity: "task", id: id.to_owned() };
        // No store can hold such an id, and PostgreSQL would call the question an error.
        if id.contains('\0') {
            return Err(missing());
        }
        self.read(find_task(id.to_owned())).await?.ok_or_else(missing)
    }

    /// Returns the transitions of the task with this id, oldest first. They may outlive the task. An unknown id has none.
    /// Values that look secret are masked in their summaries.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn history(&self, id: &str) -> Result<Vec<HistoryEntry>, Error> {
        if id.contains('\0') {
            return Ok(Vec::new());
        }
        let mut history = self.read(task_history(id.to_owned())).await?;
        for summary in history.iter_mut().filter_map(|entry| entry.reason_summary.as_mut()) {
            *summary = masked(summary);
        }
        Ok(history)
    }

    /// Returns the ended attempts of the task with this id, oldest first.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn attempts(&self, id: &str) -> Result<Vec<EndedAttempt>, Error> {
        if id.contains('\0') {
            return Ok(Vec::new());
        }
        self.read(list_attempts(id.to_owned())).await
    }

    /// Returns the steps that the workflow with this id has started. [`Queue::progress`] has its whole plan.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn steps(&self, id: &str) -> Result<Vec<StepRow>, Error> {
        if id.contains('\0') {
            return Ok(Vec::new());
        }
        self.read(list_steps(id.to_owned())).await
    }

    /// Returns the names of these tasks by id. Tasks without a name are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn names(&self, ids: &[String]) -> Result<HashMap<String, String>, Error> {
        self.read(names_of(ids.to_vec())).await
    }

    /// As [`Queue::agent_result`] for many tasks, by id. Tasks without a result or a cost are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn agent_results(
        &self,
        ids: &[String],
    ) -> Result<HashMap<String, AgentResult>, Error> {
        self.read(agent_results(ids.to_vec())).await
    }

    /// Returns the id of the store, which separates its files in a state directory from those of other stores.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read, or if only lionagi has ever written to it.
    pub async fn store_id(&self) -> Result<String, Error> {
        self.read(store_id()).await
    }

    /// Sends a notification again that was given up.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn retry_notification(&self, id: &str, by: &Principal) -> Result<Resent, Error> {
        if id.contains('\0') || by.id.contains('\0') {
            return Err(TransitionRefusal::Nul.into());
        }
        let (at, transition_id) = (self.shared.clock.now(), self.shared.ids.transition_id());
        let retry = RetryNotification { id: id.to_owned(), by: by.clone(), at, transition_id };
        Ok(self.write(retry).await?)
    }
}
