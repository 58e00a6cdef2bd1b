//! Keeps the machine awake while the worker runs a task, or will run one within the night.

use std::rc::Rc;
use std::time::Duration;

use tracing::{debug, info, warn};

use super::state::State;
use crate::off_thread::off_thread;
use crate::process::inhibitor::{Inhibitor, SleepLock};
use crate::store::ops::has_work_within;

/// How far to look ahead for due work, in seconds. Nothing would wake a sleeping machine for it.
const NIGHT: f64 = 12.0 * 3600.0;
/// The longest time between two checks while there is work. The locks last that long, so short tasks share them.
const MAX_HOLD: Duration = Duration::from_secs(30);
/// The shortest time between two checks, however many ticks there are.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// The backoff after a refusal, in seconds. A desktop waits longer before it suspends, and a login may have changed the answer.
const BACKOFF: f64 = 300.0;

struct Holder {
    inhibitor: Inhibitor,
    lock: Option<SleepLock>,
    /// When the last request was refused, by the steady clock.
    refused_at: Option<f64>,
}

/// Runs as long as the worker. Returns at once on a machine without logind.
pub(super) async fn keep_awake(state: Rc<State>) {
    let found = off_thread(|| [Inhibitor::logind(), Inhibitor::gnome()]).await.unwrap_or_default();
    let holder = |inhibitor| Holder { inhibitor, lock: None, refused_at: None };
    let mut holders: Vec<Holder> = found.into_iter().flatten().map(holder).collect();
    if holders.is_empty() {
        return;
    }
    let (services, mut is_needed) = (&state.services, false);
    loop {
        // Keep the previous answer while the store is unreachable.
        is_needed = has_work(&state).await.unwrap_or(is_needed);
        if is_needed {
            for holder in &mut holders {
                holder.hold(services.clock.steady()).await;
            }
            tokio::time::sleep(services.config.tick.clamp(MIN_INTERVAL, MAX_HOLD)).await;
        } else {
            if holders.iter_mut().filter_map(|holder| holder.lock.take()).count() > 0 {
                info!("no work is due: the machine may sleep");
            }
            tokio::time::sleep(MIN_INTERVAL).await;
            services.due.ticked.notified().await;
        }
    }
}

async fn has_work(state: &State) -> Option<bool> {
    let services = &state.services;
    if !state.nothing_runs() || state.total_concurrency() == 0 {
        return Some(!state.nothing_runs());
    }
    if state.empty_until.get().is_some_and(|until| until > services.clock.now() + NIGHT) {
        return Some(false);
    }
    let due = has_work_within(services.current_offer(), services.clock.now(), NIGHT);
    // A task may have been claimed meanwhile.
    Some(services.reader.read(due).await.ok()? || !state.nothing_runs())
}

impl Holder {
    async fn hold(&mut self, now: f64) {
        if self.lock.as_mut().is_some_and(SleepLock::is_held)
            || self.refused_at.is_some_and(|at| now < at + BACKOFF)
        {
            return;
        }
        let inhibitor = self.inhibitor.clone();
        let taken = off_thread(move || inhibitor.take()).await.flatten();
        match (&taken, &self.inhibitor) {
            (Ok(_), Inhibitor::Logind(_)) => info!("keeping the machine awake"),
            (Err(error), Inhibitor::Logind(_)) if self.refused_at.is_none() => {
                warn!(%error, "cannot keep the machine awake; see `leasehold doctor`");
            }
            // GNOME may be installed and not running.
            (taken, inhibitor) => debug!(?taken, ?inhibitor, "asked for a sleep inhibitor"),
        }
        (self.refused_at, self.lock) = (taken.is_err().then_some(now), taken.ok());
    }
}
