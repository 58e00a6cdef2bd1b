//! Stores the notifications for the default receiver: failures, closed accounts, and the report of a drained queue.
//!
//! Every worker with a default receiver checks the whole store, and the store lets one of them win. OutboxActor sends what is
//! stored.

use std::rc::Rc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use tracing::warn;

use crate::actors::services::Services;
use crate::actors::state::{Busy, State};
use crate::client::{self, Queue};
use crate::domain::notification::{DefaultReceiver, NotifyOn, queue_drained};
use crate::error::Error;
use crate::report::TextStyle;
use crate::store::Lane;
use crate::store::ops::{
    Announce, Drained, News, changed_limits, drained, new_failures, next_announcement,
};

/// The shortest time between two checks, however many tasks end.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long the queue must stay drained. A script that queues short tasks one by one then gets one report.
const QUIET: Duration = Duration::from_secs(3);
const AFTER_ERROR: Duration = Duration::from_secs(2);
const FLUSH_POLL: Duration = Duration::from_millis(50);
/// More writes at once would fill the writer's queue.
const WRITES_AT_ONCE: usize = 100;

/// Checks after each change, and at each tick. Returns at once if the worker has no default receiver.
pub(crate) async fn watch(state: Rc<State>) {
    let services = &state.services;
    let Some(receiver) = services.sender.receiver() else { return };
    let announcer = Announcer { services, receiver, queue: &services.queue() };
    let mut seen = None;
    loop {
        let pause = announcer.check(&mut seen).await.unwrap_or_else(|error| {
            warn!(%error, "cannot check for notifications of the default receiver");
            Some(AFTER_ERROR)
        });
        tokio::time::sleep(INTERVAL).await;
        let pause = pause.map(|pause| pause.saturating_sub(INTERVAL));
        state.until_woken(&services.due.news, pause).await;
    }
}

/// Stores what is due when the last task of a stopping worker has ended. Otherwise a stop right after the work would leave the
/// report to the next start.
pub(crate) async fn before_stop(state: Rc<State>, _busy: Busy) {
    let services = &state.services;
    let Some(receiver) = services.sender.receiver() else { return };
    while !state.nothing_runs() {
        tokio::time::sleep(FLUSH_POLL).await;
    }
    if let Err(error) = (Announcer { services, receiver, queue: &services.queue() }).finish().await
    {
        warn!(%error, "cannot check for notifications of the default receiver");
    }
}

/// Stores what is due without waiting for [`QUIET`], and waits until the default receiver has everything. Returns false if
/// something is left after the time of two attempts. One of them may be that of a dead worker.
pub(crate) async fn flush(services: &Services, queue: &Queue) -> Result<bool, Error> {
    let Some(receiver) = services.sender.receiver() else { return Ok(true) };
    Announcer { services, receiver, queue }.finish().await?;
    let deadline = services.clock.now() + 2.0 * services.config.notify.lease();
    while let Some(due) = queue.read(next_announcement()).await? {
        if due.max(services.clock.now()) > deadline {
            return Ok(false);
        }
        client::sleep(FLUSH_POLL).await;
    }
    Ok(true)
}

struct Announcer<'a> {
    services: &'a Services,
    receiver: &'a DefaultReceiver,
    queue: &'a Queue,
}

impl Announcer<'_> {
    /// Returns when to check again, unless a change or a tick will do. `seen` is the drained period of the last check, and when it was first seen.
    async fn check(
        &self,
        seen: &mut Option<(Drained, Instant)>,
    ) -> Result<Option<Duration>, Error> {
        let period = self.catch_up().await?;
        let same = seen.take().filter(|(earlier, _)| Some(*earlier) == period);
        if let Some(period) = period {
            let (_, since) = *seen.insert(same.unwrap_or((period, Instant::now())));
            if let Some(left) = QUIET.checked_sub(since.elapsed()) {
                return Ok(Some(left));
            }
            self.report(period).await?;
        }
        Ok(None)
    }

    /// Announces all that is due, without waiting for [`QUIET`].
    async fn finish(&self) -> Result<(), Error> {
        match self.catch_up().await? {
            Some(period) => self.report(period).await,
            None => Ok(()),
        }
    }

    /// Announces failures and closed limits. Returns the busy period if it is over.
    async fn catch_up(&self) -> Result<Option<Drained>, Error> {
        let Announcer { services, receiver, queue } = *self;
        // Read first, so that the report does not overtake the failure or the closed account that ended the period.
        let read = || queue.read(drained(services.current_offer(), services.clock.now()));
        let mut period = None;
        if receiver.wants(NotifyOn::Drained) && read().await?.is_some() {
            // The last merge may have made way for a stacked task.
            if Box::pin(queue.tend_stacks()).await? {
                services.due.wake();
            }
            period = read().await?;
        }
        if receiver.wants(NotifyOn::Account) {
            for name in queue.read(changed_limits()).await? {
                self.store(News::Limit(name)).await?;
            }
        }
        if receiver.wants(NotifyOn::Failure) {
            let (failed, checked) = queue.read(new_failures(services.clock.now())).await?;
            let announce = |task_id: &String| {
                self.store(News::Failure { task_id: task_id.clone(), receiver: receiver.clone() })
            };
            for task_ids in failed.chunks(WRITES_AT_ONCE) {
                let stored = join_all(task_ids.iter().map(announce)).await;
                stored.into_iter().collect::<Result<(), Error>>()?;
            }
            if let Some(events) = checked {
                self.store(News::Nothing(events)).await?;
            }
        }
        Ok(period)
    }

    async fn report(&self, Drained { events, since }: Drained) -> Result<(), Error> {
        let Some(since) = since else { return self.store(News::Nothing(events)).await };
        let (id, at) = (self.services.ids.transition_id(), self.services.clock.now());
        let report = self.queue.report(since).await?;
        let (text, needs_attention) =
            (report.to_text(&TextStyle::default()), report.attention_count() > 0);
        let document = queue_drained(&id, at, &text, &report, needs_attention);
        self.write(Announce { news: News::Drained { events, document }, id, at }).await
    }

    async fn store(&self, news: News) -> Result<(), Error> {
        let (id, at) = (self.services.ids.transition_id(), self.services.clock.now());
        self.write(Announce { news, id, at }).await
    }

    async fn write(&self, announce: Announce) -> Result<(), Error> {
        let written = self.services.writer.write(announce, Lane::Second).await;
        // A write may be stored although its answer was lost.
        self.services.due.notify();
        Ok(written?)
    }
}
