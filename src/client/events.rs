//! What happens to tasks, in order.

use std::collections::VecDeque;
use std::time::Duration;

use super::pacer::Pacer;
use super::{Queue, sleep};
use crate::domain::event::EventId;
use crate::error::Error;
use crate::store::Event;
use crate::store::ops::{RemoveEvents, event_before, list_events, newest_event};

/// Events that are read at a time.
const PAGE: u32 = 256;
/// How often a reader looks for new events.
const LOOK_EVERY: Duration = Duration::from_millis(40);

impl Queue {
    /// Returns events after one that was seen, oldest first and at most `limit`. Without `after` the oldest event that the
    /// store keeps is the first.
    ///
    /// Every submit and every change of a status is one event, whoever made the change. Events of one task come in the
    /// order in which they happened.
    ///
    /// # Errors
    /// [`Error::Cursor`] if events after `after` were removed, so that some would be missed.
    pub async fn events(&self, after: Option<EventId>, limit: u32) -> Result<Vec<Event>, Error> {
        Ok(self.read(list_events(after, limit)).await??)
    }

    /// Returns the last `count` events, oldest first.
    ///
    /// # Errors
    /// As [`Queue::events`].
    pub async fn latest_events(&self, count: u32) -> Result<Vec<Event>, Error> {
        self.events(self.read(event_before(count)).await?, count).await
    }

    /// Returns the newest event. Events after this one are those that happen from now on.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn newest_event(&self) -> Result<Option<EventId>, Error> {
        self.read(newest_event()).await
    }

    /// Follows all events after one that was seen.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::{NewTask, Queue};
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let mut events = queue.follow(queue.newest_event().await?);
    /// let id = queue.submit(NewTask::agent("say hi")).await?;
    /// assert_eq!(events.next().await?.task_id, id);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    pub fn follow(&self, after: Option<EventId>) -> EventReader {
        EventReader { queue: self.clone(), after, read: VecDeque::new(), pacer: Pacer::new(self) }
    }

    /// Removes events that are older than `before`, in Unix seconds, and returns how many. The newest event stays.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be written. Some events may be gone then.
    pub async fn remove_events(&self, before: f64) -> Result<usize, Error> {
        let mut removed = 0;
        loop {
            let more = self.write(RemoveEvents { before }).await?;
            removed += more;
            if !RemoveEvents::is_full(more) {
                return Ok(removed);
            }
        }
    }
}

/// Reads events one by one. However slow the reader is, it misses none.
#[derive(Debug)]
pub struct EventReader {
    queue: Queue,
    after: Option<EventId>,
    read: VecDeque<Event>,
    pacer: Pacer,
}

impl EventReader {
    /// Returns the next event, and waits until there is one. A dropped future has taken no event.
    ///
    /// # Errors
    /// As [`Queue::events`]. The call may be repeated.
    pub async fn next(&mut self) -> Result<Event, Error> {
        loop {
            if let Some(event) = self.read.pop_front() {
                self.after = Some(event.id);
                return Ok(event);
            }
            self.read = self.queue.events(self.after, PAGE).await?.into();
            while self.read.is_empty() {
                sleep(LOOK_EVERY).await;
                if self.pacer.is_due().await {
                    break;
                }
            }
        }
    }

    /// The last event that was returned. Another reader can resume after it.
    pub fn place(&self) -> Option<EventId> {
        self.after
    }
}
