//! Sends the stored notifications.
//!
//! Each is sent at least once: it is taken by a compare-and-swap for a limited time, sent, and the result is stored. If this
//! worker dies in between, the next one sends it again. Tasks never wait for a notification.

pub(crate) mod announcer;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use actix::{Actor, ActorFutureExt, AsyncContext, Context, WrapFuture};
use futures_util::FutureExt;
use metrics::counter;
use tracing::{Instrument, Span, info, warn};

use super::DeathWatch;
use super::services::Services;
use super::state::{Activity, Busy, State};
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::{DEFAULT_RECEIVER, Destination, Failed, moment};
use crate::store::ops::{
    DueNotification, NotificationToSend, START, SettleNotification, TakeNotification, Taken,
    due_notifications, next_notification,
};
use crate::store::{Lane, StoreError};

/// Notifications that are sent at once.
const MOST: usize = 8;
/// Notifications that are sent at once to one receiver. A slow one holds up only itself.
const MOST_TO_ONE: usize = 2;
/// Pages that are read to find notifications for other receivers than the busy ones.
const MOST_PAGES: usize = 50;
/// The pause before the store is asked again about one that is due by this host's clock only.
const LOOK_AGAIN: Duration = Duration::from_millis(250);
/// The pause after an error of the store.
const AFTER_ERROR: Duration = Duration::from_secs(1);
/// Every write of this process wakes the actor. One look serves all writes of such a burst.
const BURST: Duration = Duration::from_millis(10);

/// Sends notifications.
pub(crate) struct OutboxActor {
    state: Rc<State>,
    /// The ids and receivers of the notifications that are being sent.
    underway: HashMap<String, String>,
    /// The worker does not end while something is being sent or looked for.
    busy: Option<Busy>,
    span: Span,
    _watch: DeathWatch,
}

impl OutboxActor {
    pub fn new(state: Rc<State>, watch: DeathWatch) -> Self {
        let span = tracing::info_span!("outbox");
        OutboxActor { state, underway: HashMap::new(), busy: None, span, _watch: watch }
    }

    fn look(&mut self, ctx: &mut Context<Self>) {
        let _in = self.state.services.enter("outbox", &self.span);
        if self.underway.len() >= MOST {
            return self.wait(None, ctx);
        }
        self.busy.get_or_insert_with(|| self.state.begin(Activity::Notify));
        self.state.services.due.may_have_to_notify.store(false, Ordering::Relaxed);
        let (state, underway) = (Rc::clone(&self.state), self.underway.clone());
        let looked = async move {
            look(underway, &state.services).await.unwrap_or_else(|error| {
                warn!(%error, "cannot poll for notifications");
                (Vec::new(), Some(AFTER_ERROR))
            })
        };
        let done = looked.instrument(self.span.clone()).into_actor(self);
        ctx.spawn(done.map(|(due, next), actor, ctx| {
            for notification in due {
                actor.deliver(notification, ctx);
            }
            if actor.state.services.due.notifications.notified().now_or_never().is_some() {
                return actor.look(ctx);
            }
            if actor.underway.is_empty() {
                actor.busy = None;
            }
            actor.wait(next, ctx);
        }));
    }

    /// Looks again after `pause`, or as soon as something may be due.
    fn wait(&mut self, pause: Option<Duration>, ctx: &mut Context<Self>) {
        let state = Rc::clone(&self.state);
        let woken = async move {
            if state.until_woken(&state.services.due.notifications, pause).await {
                tokio::time::sleep(BURST).await;
            }
        };
        ctx.spawn(woken.into_actor(self).map(|(), actor, ctx| actor.look(ctx)));
    }

    fn deliver(&mut self, notification: DueNotification, ctx: &mut Context<Self>) {
        let id = notification.id.clone();
        self.underway.insert(id.clone(), receiver(&notification.deliver_to));
        let state = Rc::clone(&self.state);
        let sent = async move { deliver(notification, &state.services).await };
        let done = sent.instrument(self.span.clone()).into_actor(self);
        ctx.spawn(done.map(move |(), actor, _| {
            actor.underway.remove(&id);
            actor.state.services.due.notifications.notify_one();
        }));
    }
}

impl Actor for OutboxActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        self.look(ctx);
        let news = announcer::watch(Rc::clone(&self.state));
        ctx.spawn(news.instrument(self.span.clone()).into_actor(self));
    }
}

/// The receiver, as far as slowness goes.
fn receiver(deliver_to: &str) -> String {
    if deliver_to == DEFAULT_RECEIVER {
        return deliver_to.to_owned();
    }
    Destination::parse(deliver_to).map_or_else(|_| String::new(), |to| to.shown())
}

/// Finds the notifications that can be sent besides those that are `underway`. Also returns when to look again.
async fn look(
    mut underway: HashMap<String, String>,
    services: &Services,
) -> Result<(Vec<DueNotification>, Option<Duration>), StoreError> {
    let left = |at: f64| moment(at) - services.clock.now();
    let reader = &services.reader;
    // Mostly there is nothing, and that is one read.
    let first = reader.read(next_notification(None)).await?;
    if first.is_none_or(|first| left(first) > 0.0) {
        return Ok((Vec::new(), first.and_then(|first| pause(left(first)))));
    }
    let now = services.lease_now();
    let (mut due, mut pages) = (Vec::new(), 0);
    let mut next = Some(START);
    while let Some(after) = next.take_if(|_| pages < MOST_PAGES && underway.len() < MOST) {
        let page = reader.read(due_notifications(now, after)).await?;
        pages += 1;
        next = page.next;
        for notification in page.rows {
            if !services.sender.can_send(&notification.deliver_to) {
                continue;
            }
            let to = receiver(&notification.deliver_to);
            let busy = underway.values().filter(|other| **other == to).count();
            // A slow one may be due again while it is still being sent here.
            let is_here = underway.contains_key(&notification.id);
            if !is_here && busy < MOST_TO_ONE && underway.len() < MOST {
                underway.insert(notification.id.clone(), to);
                due.push(notification);
            }
        }
    }
    let later = reader.read(next_notification(Some(now))).await?;
    Ok((due, later.and_then(|at| pause(left(at)))))
}

/// The store's clock may be behind this host's.
fn pause(left: f64) -> Option<Duration> {
    if left > 0.0 { Duration::try_from_secs_f64(left).ok() } else { Some(LOOK_AGAIN) }
}

/// Makes one attempt.
async fn deliver(due: DueNotification, services: &Services) {
    let Some(notification) = take(due, services).await else { return };
    let result = services.sender.send(&notification, services.clock.now()).await;
    settle(notification, result.map(drop), services).await;
}

async fn take(due: DueNotification, services: &Services) -> Option<NotificationToSend> {
    let take = TakeNotification {
        from: DispatchStatus::parse(&due.status)?,
        attempt: due.attempt,
        worker_id: services.worker_id.clone(),
        lease: services.config.notify.lease(),
        at: services.clock.now(),
        transition_id: services.ids.transition_id(),
        id: due.id,
    };
    let (id, to) = (take.id.clone(), receiver(&due.deliver_to));
    match services.writer.write(take, Lane::Second).await {
        Ok(Taken::Won(notification)) => Some(notification),
        Ok(Taken::Settled(status)) => {
            warn!(%id, to, %status, "gave up on a notification");
            None
        }
        Ok(Taken::Lost) => None,
        Err(error) => {
            warn!(%id, to, %error, "cannot take a notification");
            None
        }
    }
}

/// Stores the result, unless the notification is another worker's by now.
async fn settle(notification: NotificationToSend, result: Result<(), Failed>, services: &Services) {
    let to = receiver(&notification.deliver_to);
    let (id, attempt) = (notification.id, notification.attempt);
    let error = result.as_ref().err().map(|failed| failed.error.clone());
    let settle = SettleNotification {
        id: id.clone(),
        attempt,
        worker_id: services.worker_id.clone(),
        result,
        backoff: services.config.notify.backoff,
        at: services.clock.now(),
        transition_id: services.ids.transition_id(),
    };
    let until = services.clock.now() + services.config.notify.lease();
    loop {
        match services.writer.write(settle.clone(), Lane::Second).await {
            Ok(Some(DispatchStatus::Delivered)) => {
                counter!("leasehold_notifications_total", "result" => "sent").increment(1);
                return info!(%id, to, attempt, "sent a notification");
            }
            Ok(Some(status)) => {
                counter!("leasehold_notifications_total", "result" => "failed").increment(1);
                return warn!(%id, to, attempt, %status, error, "cannot send a notification");
            }
            Ok(None) => {
                return warn!(%id, to, attempt, "sending a notification took too long: it will be sent again");
            }
            Err(problem) if services.clock.now() < until => {
                warn!(%id, to, error = %problem, "cannot store the result of a notification");
                tokio::time::sleep(AFTER_ERROR).await;
            }
            Err(problem) => {
                return warn!(%id, to, error = %problem, "a notification will be sent again");
            }
        }
    }
}
