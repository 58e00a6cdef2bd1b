//! Watches for workers of this state directory that exit after this one has started, and leave tasks behind.

use std::collections::HashMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tracing::debug;

use super::adopt::adopt_slot;
use crate::actors::services::{Services, has_attempt};
use crate::actors::state::State;
use crate::domain::clocks::RENEWAL_WAIT;
use crate::off_thread::off_thread;
use crate::process::slot::Slot;
use crate::store::ops::held_leases;

const SCAN_INTERVAL: Duration = Duration::from_secs(2);

/// Adopts the tasks of each slot that stays free.
///
/// The delay gives the dead worker's own successor the first chance. Otherwise this worker would run more tasks than its
/// concurrency allows, while the successor starts new ones.
pub(crate) async fn watch(state: Rc<State>) {
    let delay = Duration::from_secs_f64(state.services.times.ttl.min(RENEWAL_WAIT));
    let mut free_since: HashMap<PathBuf, Instant> = HashMap::new();
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        let services = Arc::clone(&state.services);
        let orphans = off_thread(move || scan(&services)).await.flatten().unwrap_or_else(|error| {
            debug!(%error, "cannot scan the slots of other workers");
            Vec::new()
        });
        let earlier = std::mem::take(&mut free_since);
        for slot in orphans {
            let since = earlier.get(slot.path()).copied().unwrap_or_else(Instant::now);
            if since.elapsed() >= delay
                && are_owners_gone(&state.services, &slot).await
                && !state.is_stopping.get()
            {
                adopt_slot(&state, slot);
            } else {
                free_since.insert(slot.path().to_owned(), since);
            }
        }
    }
}

/// A live worker's slot is free too, if somebody has deleted the directory and the worker has created it again.
async fn are_owners_gone(services: &Services, slot: &Slot) -> bool {
    services.reader.read(held_leases(false)).await.is_ok_and(|leases| {
        let mut here = leases.iter().filter(|lease| has_attempt(slot.path(), &lease.attempt));
        here.all(|lease| {
            lease.owner != services.worker_id && services.presence.is_free(&lease.owner)
        })
    })
}

/// Releases the adopted slots that are empty by now, and locks the free ones that have tasks. This blocks.
fn scan(services: &Services) -> std::io::Result<Vec<Slot>> {
    services.late_slots().retain(|slot| !slot.is_empty());
    services.slots.first().map_or_else(|| Ok(Vec::new()), Slot::take_orphans)
}
