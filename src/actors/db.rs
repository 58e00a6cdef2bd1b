//! Commits the pending writes of all actors in one transaction. ARCHITECTURE.md lists the writes that bypass this actor.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use actix::{Actor, AsyncContext, Context, Handler, Message, SpawnHandle};
use tracing::{Span, debug};

use super::DeathWatch;
use super::services::Services;
use crate::store::Store;
use crate::store::ops::change_mark;
use crate::store::watch::{Change, Watch};

/// How long the timer does not poll after a poll has failed. Each poll would open connections to servers that are failing over.
const POLL_BACKOFF: Duration = Duration::from_millis(500);
/// After this long without a write, SQLite's poll interval grows by [`QUIET_FACTOR`], to save CPU on an idle worker.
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

/// Serializes the writes of the actors, on its own thread.
pub(crate) struct DbActor {
    services: Arc<Services>,
    store: Store,
    mark: Option<i64>,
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
        self.watch.is_some()
            && !self.store.is_postgres()
            && self.last_write_at.elapsed() > QUIET_AFTER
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
        let mark = self.store.read(&change_mark());
        let mark = mark.inspect_err(|error| debug!(%error, "cannot poll for changes")).ok();
        self.failed_at = mark.is_none().then(Instant::now);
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
            is_announced.fetch_or(change != Change::Possible, Ordering::AcqRel);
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

impl Handler<Flush> for DbActor {
    type Result = ();

    fn handle(&mut self, _: Flush, _: &mut Self::Context) {
        let services = Arc::clone(&self.services);
        let _in = services.enter("db", &self.span);
        services.writer.run(&mut self.store);
    }
}
