//! Lets a reader that waits skip its polls of PostgreSQL while nothing is announced.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::Queue;
use crate::store::StoreUrl;
use crate::store::ops::probe;
use crate::store::watch::{Change, Watch};

/// So many polls follow the start and each announcement. A short wait then needs no connection for listening, and an event is
/// found although an older transaction hides it for a moment.
const POLLS: usize = 25;
/// The longest time without a poll. lionagi announces only new tasks.
const MAX_PAUSE: Duration = Duration::from_secs(5);

/// Decides which polls of one reader are needed. On SQLite all are, since they cost little.
#[derive(Debug)]
pub struct Pacer {
    /// Absent if the store announces nothing.
    queue: Option<Queue>,
    listener: Option<Arc<Listener>>,
    /// The number of announcements at the last call, and of the polls since it has changed.
    announcements: u64,
    polls: usize,
    polled_at: Instant,
}

/// The watch that the pacers of a queue share.
#[derive(Debug)]
pub(crate) struct Listener {
    watch: Watch,
    heard: Arc<Heard>,
}

#[derive(Debug, Default)]
struct Heard {
    announcements: AtomicU64,
    /// The channel that waits for a probe.
    probe: Mutex<Option<String>>,
}

impl Pacer {
    /// Creates a pacer for a reader of this queue.
    pub fn new(queue: &Queue) -> Pacer {
        let announces = matches!(queue.url(), StoreUrl::Postgres(_)) && queue.is_complete();
        let queue = announces.then(|| queue.clone());
        Pacer { queue, listener: None, announcements: 0, polls: 0, polled_at: Instant::now() }
    }

    /// Whether the reader must poll now. Call this whenever it would.
    pub async fn is_due(&mut self) -> bool {
        self.is_due_in_round_of(1).await
    }

    /// As [`Pacer::is_due`], for a reader that needs so many polls to see everything.
    pub(super) async fn is_due_in_round_of(&mut self, polls: usize) -> bool {
        let is_due = !self.is_listening().await
            || self.polls < POLLS.max(polls)
            || self.polled_at.elapsed() >= MAX_PAUSE;
        if is_due {
            (self.polls, self.polled_at) = (self.polls.saturating_add(1), Instant::now());
        }
        is_due
    }

    /// Counts the announcements, and returns whether they are known to arrive.
    async fn is_listening(&mut self) -> bool {
        let Some(queue) = &self.queue else { return false };
        if self.listener.is_none() && self.polls >= POLLS {
            self.listener = Listener::of(queue);
        }
        let Some(Listener { watch, heard }) = self.listener.as_deref() else { return false };
        let channel = heard.probe.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(channel) = channel {
            // After an error the watch misses the probe, and polling takes over.
            let _ = queue.read(probe(channel)).await;
        }
        let announcements = heard.announcements.load(Ordering::Acquire);
        if std::mem::replace(&mut self.announcements, announcements) != announcements {
            self.polls = 0;
        }
        watch.is_reliable()
    }
}

impl Listener {
    fn of(queue: &Queue) -> Option<Arc<Listener>> {
        let mut shared = queue.shared.listener.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(listener) = shared.upgrade() {
            return Some(listener);
        }
        let heard = Arc::<Heard>::default();
        let told = Arc::clone(&heard);
        let watch = Watch::start(queue.url(), move |change| match change {
            Change::Probe(channel) => {
                *told.probe.lock().unwrap_or_else(PoisonError::into_inner) = Some(channel);
            }
            _ => _ = told.announcements.fetch_add(1, Ordering::AcqRel),
        });
        let listener = Arc::new(Listener { watch: watch.ok()?, heard });
        *shared = Arc::downgrade(&listener);
        Some(listener)
    }
}
