//! Stores the notifications for the default receiver: work that needs its user, failures, closed accounts, and the report
//! of a drained queue.
//!
//! Every worker with a default receiver checks the whole store, and the store lets one of them win. OutboxActor sends what is
//! stored.

use std::rc::Rc;
use std::time::{Duration, Instant};

use futures_util::future::{join, join_all};
use tracing::warn;

use crate::actors::services::Services;
use crate::actors::state::{Busy, State};
use crate::agents::AGENTS;
use crate::client::needing_user::SeenBranches;
use crate::client::work_state::is_piece_of_work;
use crate::client::{self, Queue};
use crate::domain::merge;
use crate::domain::notification::{DefaultReceiver, NotifyOn, queue_drained, work_needs_you};
use crate::error::Error;
use crate::report::TextStyle;
use crate::store::Lane;
use crate::store::ops::{
    Announce, Drained, News, changed_limits, drained, new_failures, newly_ended_work,
    next_announcement, work_is_news_since,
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
    let check = async {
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
    };
    // git can take long, and a question must not wait for it.
    join(check, announcer.watch_branches()).await;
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
        if self.receiver.wants(NotifyOn::NeedsYou) {
            self.examine_branches(&mut SeenBranches::default()).await?;
        }
        match self.catch_up().await? {
            Some(period) => self.report(period).await,
            None => Ok(()),
        }
    }

    /// Announces work that has ended and needs its user, failures and closed limits. Returns the busy period if it is over.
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
        if receiver.wants(NotifyOn::NeedsYou) {
            let kinds = AGENTS.iter().map(|agent| agent.name).chain([merge::KIND]).collect();
            let (ended, checked) = queue.read(newly_ended_work(kinds)).await?;
            self.announce_work(&ended).await?;
            if let Some(events) = checked {
                self.store(News::Nothing(events)).await?;
            }
        }
        if receiver.wants(NotifyOn::Failure) {
            let (mut failed, checked) = queue.read(new_failures(services.clock.now())).await?;
            if receiver.wants(NotifyOn::NeedsYou) && !failed.is_empty() {
                failed = self.without_work(failed).await?;
            }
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

    /// Leaves out the failed tasks that are announced as work. A rebuild stays, since it can fail without any one piece of work
    /// needing its user.
    async fn without_work(&self, failed: Vec<String>) -> Result<Vec<String>, Error> {
        let mut tasks = self.queue.abridged().tasks_by_id(failed).await?;
        tasks.retain(|task| {
            !is_piece_of_work(task) || task.merge_request().is_some_and(|it| it.is_rebuild)
        });
        Ok(tasks.into_iter().map(|task| task.id).collect())
    }

    /// Polls git as often as the worker ticks. Returns at once if the receiver has no use for that.
    async fn watch_branches(&self) {
        if !self.receiver.wants(NotifyOn::NeedsYou) {
            return;
        }
        let mut seen = SeenBranches::default();
        loop {
            if let Err(error) = self.examine_branches(&mut seen).await {
                warn!(%error, "cannot check whether a branch has left work in need of its user");
                // What was found may not be stored yet.
                seen = SeenBranches::default();
            }
            tokio::time::sleep(self.services.config.tick.max(INTERVAL)).await;
        }
    }

    /// Announces the work that needs its user because a branch has moved.
    async fn examine_branches(&self, seen: &mut SeenBranches) -> Result<(), Error> {
        let since = self.queue.read(work_is_news_since(self.services.clock.now())).await?;
        let task_ids = Box::pin(self.queue.stuck_in_git(seen, since)).await?;
        self.announce_work(&task_ids).await
    }

    /// Announces the work of these tasks if it needs its user.
    async fn announce_work(&self, task_ids: &[String]) -> Result<(), Error> {
        let Announcer { services, receiver, queue } = *self;
        for task_ids in task_ids.chunks(WRITES_AT_ONCE) {
            let since = queue.read(work_is_news_since(services.clock.now())).await?;
            for work in Box::pin(queue.unannounced_work(task_ids.to_vec(), since)).await? {
                let id = services.ids.transition_id();
                let at = services.clock.now();
                let document = work_needs_you(&id, at, &work, receiver);
                let news = News::NeedsYou { occasion: work.occasion, document };
                self.write(Announce { news, id, at }).await?;
            }
        }
        Ok(())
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
