//! The locks of this machine that keep runs from being claimed.
//!
//! A lock is *awaited* if and only if a run could not have it in the latest round of claiming, and it has not been seen
//! free since. Nobody tells when another program lets go of a lock, so awaited ones are looked at every second; while
//! there are none, nothing is. Who holds one is said at the first look, and again when that changes. A run that another
//! worker of the store has claimed meanwhile is met by no further round, so of such a race nothing is said.
//!
//! Every run has a lock of its own, too. A queued run whose lock is held has an older copy of its task alive on this
//! machine, or another worker is claiming the run at this moment.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use tracing::{debug, info, warn};

use crate::off_thread::off_thread;
use crate::process::machine_lock::{Holder, LockDir, LockState};

/// How long a lock that was freed may stay unnoticed.
pub(crate) const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// A lock of this machine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lock {
    /// The lock behind an exclusive token.
    Token(String),
    /// The lock of the task with this id.
    Task(String),
    /// The locks of all runs: their file cannot be used.
    AnyTask,
}

/// The awaited locks of one start of the loops.
#[derive(Debug, Clone, Default)]
pub(crate) struct Awaited(Rc<RefCell<BTreeMap<Lock, Wait>>>);

#[derive(Debug, Default)]
struct Wait {
    /// A run that waits for it.
    task_id: String,
    /// The last log message. Absent before the first look.
    said: Option<LockState>,
    /// Whether the latest round has met it.
    met: bool,
}

impl Awaited {
    /// The queue is looked at again. What was said is remembered a little longer: a round may end before it has met
    /// everything, since there is no more room for tasks.
    pub fn begin_round(&self) {
        let mut waits = self.0.borrow_mut();
        waits.retain(|_, wait| wait.met);
        waits.values_mut().for_each(|wait| wait.met = false);
    }

    /// This lock could not be had for this run.
    pub fn meet(&self, lock: Lock, task_id: &str) {
        let mut waits = self.0.borrow_mut();
        let wait = waits.entry(lock).or_default();
        wait.met = true;
        wait.task_id = task_id.to_owned();
    }

    /// Looks at all of them, and answers whether one is free: then the queue is worth a look.
    pub async fn look(&self, dir: &LockDir) -> bool {
        let mut any_free = false;
        for (lock, known) in self.awaited() {
            let state = match &lock {
                Lock::Token(token) => {
                    // On a thread that may block: all processes may have to be looked at.
                    let (dir, token) = (dir.clone(), token.clone());
                    let looked = off_thread(move || dir.look(&token, known.as_ref())).await;
                    looked.unwrap_or(LockState::Held(None))
                }
                Lock::Task(task_id) => dir.look_at_id(task_id),
                Lock::AnyTask => dir.look_at_id(""),
            };
            if state == LockState::Free {
                debug!(?lock, "a machine lock is free");
                self.0.borrow_mut().remove(&lock);
                any_free = true;
            } else {
                self.say(dir, &lock, state);
            }
        }
        any_free
    }

    fn awaited(&self) -> Vec<(Lock, Option<Holder>)> {
        let waits = self.0.borrow();
        let selected = waits.iter().filter(|(_, wait)| wait.met);
        let holder = |wait: &Wait| wait.said.as_ref().and_then(LockState::holder).cloned();
        selected.map(|(lock, wait)| (lock.clone(), holder(wait))).collect()
    }

    fn say(&self, dir: &LockDir, lock: &Lock, state: LockState) {
        let mut waits = self.0.borrow_mut();
        let Some(wait) = waits.get_mut(lock) else { return };
        let task_id = &wait.task_id;
        let lock = match lock {
            Lock::Token(token) => dir.path_of(token),
            // As a rule another worker has claimed the run.
            Lock::Task(_) => {
                return debug!(%task_id, %state, "not claimed: its task is alive on this machine");
            }
            Lock::AnyTask => dir.path().to_owned(),
        };
        let lock = lock.display();
        if wait.said.as_ref() == Some(&state) {
            debug!(%task_id, %lock, "still waiting for a machine lock");
            return;
        }
        match &state {
            LockState::Free => return,
            LockState::Held(_) => {
                info!(%task_id, %lock, "waiting for a machine lock, {state}")
            }
            LockState::Unusable(error) => {
                warn!(%task_id, %lock, %error, "cannot take a machine lock; tasks that need it stay queued");
            }
        }
        wait.said = Some(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_is_awaited_while_rounds_meet_it() {
        let awaited = Awaited::default();
        let locks = || awaited.awaited().into_iter().map(|(lock, _)| lock).collect::<Vec<_>>();
        let [a, b] = ["a", "b"].map(|token| Lock::Token(token.into()));
        awaited.meet(a.clone(), "r1");
        awaited.meet(b.clone(), "r2");
        assert_eq!(locks(), [a, b.clone()]);
        awaited.begin_round();
        assert!(awaited.awaited().is_empty());
        awaited.meet(b.clone(), "r3");
        assert_eq!(locks(), std::slice::from_ref(&b));
        assert_eq!(awaited.0.borrow().len(), 2, "what was said of the other is remembered");
        awaited.begin_round();
        awaited.meet(b.clone(), "r3");
        assert_eq!(awaited.0.borrow().keys().collect::<Vec<_>>(), [&b]);
    }

    #[test]
    fn one_that_is_seen_free_is_awaited_no_more_and_worth_a_round() {
        let place = tempfile::TempDir::new().unwrap();
        let dir = LockDir::open(place.path()).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let awaited = Awaited::default();
        let held = dir.take(&["a".to_owned()].into()).unwrap();
        let lock = Lock::Token("a".into());
        awaited.meet(lock.clone(), "r1");
        assert!(!runtime.block_on(awaited.look(&dir)));
        let said = |awaited: &Awaited| awaited.0.borrow()[&lock].said.clone();
        assert!(said(&awaited).is_some_and(|state| state.holder().is_some()));
        drop(held);
        // A process that another test is just starting may have a copy for a moment.
        while !runtime.block_on(awaited.look(&dir)) {}
        assert!(awaited.awaited().is_empty());
    }
}
