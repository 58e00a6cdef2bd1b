//! Whether this machine has `li`, which runs tasks of all kinds but commands and the host's own.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tracing::{debug, info};

use crate::launch::{LiSearch, find_li};
use crate::off_thread::off_thread;
use crate::process::Probes;

/// How long a look is waited for. A directory of `PATH` may lie on a mount that does not answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// Whether `li` was found.
#[derive(Debug, Clone, Default)]
pub(crate) struct Li {
    /// Absent where a host's own launcher runs the tasks.
    search: Option<LiSearch>,
    probes: Arc<Probes>,
    is_missing: Arc<AtomicBool>,
    is_looking: Arc<AtomicBool>,
}

impl Li {
    pub fn new(search: Option<LiSearch>, probes: &Arc<Probes>) -> Li {
        Li { search, probes: Arc::clone(probes), ..Li::default() }
    }

    pub fn is_missing(&self) -> bool {
        self.is_missing.load(Ordering::Relaxed)
    }

    /// Remembers that `li` was not found, and returns whether this worker will look for it again.
    pub fn note_missing(&self) -> bool {
        self.is_missing.store(self.search.is_some(), Ordering::Relaxed);
        self.search.is_some()
    }

    /// Looks for it. Answers whether it is there again.
    pub async fn look(&self) -> bool {
        let Some(search) = self.search.clone() else { return false };
        if self.is_looking.swap(true, Ordering::Relaxed) {
            return false;
        }
        let (before, li) = (self.is_missing(), self.clone());
        let look = actix::spawn(async move {
            // What does not answer says nothing of `li`.
            if li.probes.search(search.places()).await.is_ok()
                && let Ok(found) = off_thread(move || find_li(&search)).await
            {
                let was_missing = li.is_missing.swap(found.is_err(), Ordering::Relaxed);
                match found {
                    Err(error) if !was_missing => {
                        debug!(%error, "tasks that need li are not claimed");
                    }
                    Ok(_) if was_missing => info!("found li: claiming tasks that need it"),
                    _ => {}
                }
            }
            li.is_looking.store(false, Ordering::Relaxed);
        });
        let _ = tokio::time::timeout(PATIENCE, look).await;
        before && !self.is_missing()
    }
}
