//! Commits the pending writes of all actors in one transaction. ARCHITECTURE.md lists the writes that bypass this actor.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use actix::{Actor, AsyncContext, Context, Handler, Message, SpawnHandle};
use tracing::{Span, debug};

use super::DeathWatch;
use super::services::Services;
use crate::store::ops::{EventMark, change_mark, probe};
use crate::store::watch::{ANNOUNCE_EVERY, Change, Watch};
use crate::store::{Query, Store};

/// How long the timer does not poll after a poll has failed. Each poll would open connections to servers that are failing over.
const POLL_BACKOFF: Duration = Duration::from_millis(500);
/// After this long without a write, the poll interval grows by [`QUIET_FACTOR`], to save CPU on an idle worker.
const QUIET_AFTER: Duration = Duration::from_secs(1);
const QUIET_FACTOR: u32 = 3;

/// Runs the waiting writes.
#[derive(Message)]
#[rtype(result = "()")]
struct Flush;

/// Looks whether another program has changed the store.
#[derive(Message)]
#[rtype(result = "()")]
struct Look;

/// Sends a probe to the watch, on this channel.
#[derive(Message)]
#[rtype(result = "()")]
struct Probe(String);

/// Serializes the writes of the actors, on its own thread.
pub(crate) struct DbActor {
    services: Arc<Services>,
    store: Store,
    mark: Option<i64>,
    /// What the last probe has read.
    events: Option<EventMark>,
    /// Whether a timer is set that announces the plain changes.
    will_announce: bool,
    /// When the mark could not be read, if the last poll failed.
    failed_at: Option<Instant>,
    /// Whether a [`Look`] is on its way.
    is_asked: Arc<AtomicBool>,
    /// Whether the store has announced a change since the last check.
    is_announced: Arc<AtomicBool>,
    watch: Option<Watch>,
    /// When the watch or a poll last noticed a write.
    last_write_at: Instant,
    timer: Option<SpawnHandle>,
    span: Span,
    _watch: DeathWatch,
}

impl DbActor {
    pub fn new(services: Arc<Services>, store: Store, watch: DeathWatch) -> DbActor {
        let span = tracing::info_span!("db");
        let (is_asked, is_announced) = Default::default();
        DbActor {
            services,
            store,
            mark: None,
            events: None,
            will_announce: false,
            failed_at: None,
            is_asked,
            is_announced,
            watch: None,
            last_write_at: Instant::now(),
            timer: None,
            span,
            _watch: watch,
        }
    }

    /// Whether nothing has been written for a while, on a store whose every write wakes the watch.
    fn is_quiet(&self) -> bool {
        let is_told = self.watch.is_some() && !self.store.is_postgres() || !self.must_poll();
        is_told && self.last_write_at.elapsed() > QUIET_AFTER
    }

    /// After a failed tick, polling finds the moment for the next one: nobody announces the end of an outage or of a lock.
    fn must_poll(&self) -> bool {
        !self.watch.as_ref().is_some_and(Watch::is_reliable)
            || self.services.due.has_tick_failed.load(Ordering::Relaxed)
    }

    /// Sets the timer of the next poll, in place of an earlier one.
    fn poll_later(&mut self, ctx: &mut Context<Self>) {
        let factor = if self.is_quiet() { QUIET_FACTOR } else { 1 };
        let timer =
            ctx.run_later(self.services.config.poll.saturating_mul(factor), |actor, ctx| {
                actor.timer = None;
                if actor.failed_at.is_none_or(|at| at.elapsed() >= POLL_BACKOFF) {
                    actor.look_for_changes();
                }
                actor.poll_later(ctx);
            });
        if let Some(earlier) = self.timer.replace(timer) {
            ctx.cancel_future(earlier);
        }
    }

    fn look_for_changes(&mut self) {
        let _in = self.span.clone().entered();
        let is_announced = self.is_announced.swap(false, Ordering::AcqRel);
        let read = self.must_poll().then(|| self.store.read(&change_mark())).transpose();
        self.failed_at = read.is_err().then(Instant::now);
        let mark =
            read.inspect_err(|error| debug!(%error, "cannot poll for changes")).ok().flatten();
        // The first mark counts as a change, also after an outage: nobody knows what came before it.
        let last = std::mem::replace(&mut self.mark, mark);
        if is_announced || (mark.is_some() && mark != last) {
            self.last_write_at = Instant::now();
            self.services.due.store_changed();
        }
    }
}

impl Actor for DbActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let address = ctx.address();
        self.services.writer.served_by(move || address.do_send(Flush));
        let (address, is_asked) = (ctx.address(), Arc::clone(&self.is_asked));
        let is_announced = Arc::clone(&self.is_announced);
        let watch = Watch::start(self.store.url(), move |change| {
            if let Change::Probe(channel) = change {
                return address.do_send(Probe(channel));
            }
            is_announced.fetch_or(change == Change::Announced, Ordering::AcqRel);
            if !is_asked.swap(true, Ordering::AcqRel) {
                address.do_send(Look);
            }
        });
        self.watch = watch.inspect_err(|error| debug!(%error, "cannot watch the store")).ok();
        self.poll_later(ctx);
    }
}

impl Handler<Look> for DbActor {
    type Result = ();

    fn handle(&mut self, _: Look, ctx: &mut Self::Context) {
        self.is_asked.store(false, Ordering::Release);
        let was_quiet = self.is_quiet();
        self.last_write_at = Instant::now();
        if was_quiet {
            self.poll_later(ctx);
        }
        self.look_for_changes();
    }
}

impl Handler<Probe> for DbActor {
    type Result = ();

    fn handle(&mut self, Probe(channel): Probe, _: &mut Self::Context) {
        // After an error the watch misses the probe, and polling takes over.
        let events = self.store.try_statement(|conn| probe(channel).run(conn)).flatten();
        if events.is_some() && std::mem::replace(&mut self.events, events) != events {
            self.services.due.store_changed();
        }
    }
}

impl Handler<Flush> for DbActor {
    type Result = ();

    fn handle(&mut self, _: Flush, ctx: &mut Self::Context) {
        let services = Arc::clone(&self.services);
        let _in = services.enter("db", &self.span);
        services.writer.run(&mut self.store);
        if self.store.has_unannounced() && !std::mem::replace(&mut self.will_announce, true) {
            ctx.run_later(ANNOUNCE_EVERY, |actor, _| {
                actor.will_announce = false;
                actor.store.announce();
            });
        }
    }
}
