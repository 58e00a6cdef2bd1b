//! Which of the paths in the queue this worker allows.
//!
//! Links differ between machines and change over time, so the worker resolves a path before it claims the task. The heartbeat
//! reports where that differs from what the text of the allow-list suggests.

use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tracing::warn;

use crate::domain::allow::AllowList;
use crate::domain::erased::Sort;
use crate::launch::paths::{Entries, responsive};
use crate::off_thread::off_thread;
use crate::process::Probes;

/// How long a check is waited for. A path may be on a mount that does not answer.
const PATIENCE: Duration = Duration::from_secs(2);
/// How long a verdict is used without a new check.
const FRESH: Duration = Duration::from_secs(1);
/// How long the verdict on a path is kept after its last task.
const MEMORY: Duration = Duration::from_secs(600);
/// The most paths of one check, so that a queue with thousands of them does not delay claims.
const MAX_PATHS: usize = 100;

/// The allow-list of a worker, with what its links lead to.
#[derive(Clone)]
pub(crate) struct Paths(Arc<Shared>);

struct Shared {
    allowed: AllowList,
    probes: Arc<Probes>,
    /// A refresh has its own flag, so that it does not keep a claim from its check.
    is_refreshing: Arc<AtomicBool>,
    is_checking: Arc<AtomicBool>,
    known: Mutex<Known>,
}

struct Known {
    /// Whether each path is allowed, and when it was checked. A path that did not answer has no verdict.
    verdicts: HashMap<String, (Option<bool>, Instant)>,
    offered: AllowList,
}

impl Paths {
    /// `None` if the list has only names.
    pub fn new(allowed: &AllowList, probes: &Arc<Probes>) -> Option<Paths> {
        let known = Known { verdicts: HashMap::new(), offered: allowed.clone() };
        allowed.has_paths().then(|| {
            Paths(Arc::new(Shared {
                allowed: allowed.clone(),
                probes: Arc::clone(probes),
                is_refreshing: Arc::default(),
                is_checking: Arc::default(),
                known: Mutex::new(known),
            }))
        })
    }

    /// The list that routes tasks to this worker.
    pub fn offered(&self) -> AllowList {
        self.0.known().offered.clone()
    }

    /// Resolves the entries of the list again.
    pub async fn refresh(&self) {
        self.resolve(Vec::new(), &self.0.is_refreshing).await;
    }

    /// Checks the paths of queued tasks, which are in queue order. Returns whether another tick is due: the list has changed, or
    /// new paths are left.
    pub async fn check(&self, mut paths: Vec<String>) -> bool {
        let (mut seen, before) = (HashSet::new(), self.offered());
        let next_new = {
            let known = self.0.known();
            let checked_at = |path: &String| known.verdicts.get(path).map(|(_, at)| *at);
            paths.retain(|path| {
                checked_at(path).is_none_or(|at| at.elapsed() >= FRESH) && seen.insert(path.clone())
            });
            paths.sort_on(checked_at);
            paths.get(MAX_PATHS).is_some_and(|path| checked_at(path).is_none())
        };
        paths.truncate(MAX_PATHS);
        !paths.is_empty()
            && self.resolve(paths, &self.0.is_checking).await
            && (next_new || self.offered() != before)
    }

    /// Returns whether it has finished. Does nothing while an earlier call hangs.
    async fn resolve(&self, paths: Vec<String>, is_busy: &Arc<AtomicBool>) -> bool {
        if is_busy.swap(true, Ordering::Relaxed) {
            return false;
        }
        let (shared, is_busy) = (Arc::clone(&self.0), Arc::clone(is_busy));
        let resolved = actix::spawn(async move {
            let is_done = shared.resolve(paths).await.is_some();
            is_busy.store(false, Ordering::Relaxed);
            is_done
        });
        matches!(tokio::time::timeout(PATIENCE, resolved).await, Ok(Ok(true)))
    }
}

impl Shared {
    async fn resolve(&self, paths: Vec<String>) -> Option<()> {
        let allowed = responsive(&self.allowed, &self.probes).await;
        let mut probed = Vec::with_capacity(paths.len());
        for path in paths {
            probed.push((self.probes.touch(path.as_ref()).await.is_ok(), path));
        }
        let resolve = move || {
            let entries = Entries::resolve(allowed.paths());
            let verdict = |(answers, path): (bool, String)| {
                let verdict = answers.then(|| entries.allow(&path));
                (path, verdict)
            };
            let verdicts: Vec<_> = probed.into_iter().map(verdict).collect();
            (AllowList::of(entries.targets().filter_map(|target| target.to_str())), verdicts)
        };
        let (targets, verdicts) = off_thread(resolve).await.ok()?;
        let (listed, now) = (self.allowed.union(&targets), Instant::now());
        let mut known = self.known();
        known.verdicts.retain(|_, (_, at)| now.duration_since(*at) < MEMORY);
        for (path, verdict) in verdicts {
            let is_news = known.verdicts.get(&path).is_none_or(|(before, _)| *before != verdict);
            if is_news && verdict == Some(false) && listed.covers(&path) {
                warn!(path, "a link leads out of the allowed paths: not claiming its tasks");
            }
            known.verdicts.insert(path, (verdict, now));
        }
        let verdicts = known.verdicts.iter();
        let verdicts =
            verdicts.filter_map(|(path, (verdict, _))| Some((path.as_str(), (*verdict)?)));
        known.offered = listed.corrected(verdicts);
        Some(())
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
