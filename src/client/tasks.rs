//! Reading, cancelling and awaiting tasks.

use super::{Queue, sleep};
use crate::domain::status::Status;
use crate::domain::transition::{Principal, TransitionRefusal};
use crate::environment::cleanup;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{Cancel, Cancelled, Resent, RetryNotification, find_task};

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

    /// Waits until the task has ended for good, and returns it.
    ///
    /// # Errors
    /// As [`Queue::task`].
    pub async fn wait(&self, id: &str) -> Result<Run, Error> {
        const LOOK_EVERY: std::time::Duration = std::time::Duration::from_millis(50);
        loop {
            let task = self.task(id).await?;
            if Status::parse(&task.status).is_none_or(Status::is_terminal) {
                return Ok(task);
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Cancels a task: at once while it waits. A running one is told to stop, on whatever host it runs. If it ends by itself
    /// before that, its own result stands.
    ///
    /// # Errors
    /// [`Error::Transition`] for an id that no store can hold, [`Error::Store`] when the store cannot be written.
    pub async fn cancel(&self, id: &str, by: &Principal) -> Result<Cancelled, Error> {
        let (at, transition_id) = (self.shared.clock.now(), self.shared.ids.transition_id());
        let cancelled = self.write(Cancel::new(id, by.clone(), at, transition_id)?).await?;
        if matches!(cancelled, Cancelled::Yes { .. }) {
            cleanup::release_task(&self.reader, self.url(), id).await;
        } else if cancelled == Cancelled::Requested && self.url().file().is_some() {
            // The request is stored, whatever happens here.
            let _ = self.stop_unattended(id).await;
        }
        Ok(cancelled)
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
