//! A machine that cannot start tasks leaves them to other machines. It tries again after longer and longer pauses.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tracing::{info, warn};

use super::{StartTrouble, State, Trial};
use crate::domain::run::Attempt;
use crate::off_thread::off_thread;

/// The pause after the first failed start. Each further failure doubles it.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

impl State {
    /// A task is about to start. It may be the trial.
    pub fn note_launch(&self, attempt: &Attempt) {
        if let Some(trouble) = &mut *self.trouble.borrow_mut()
            && trouble.trial == Trial::Due
        {
            trouble.trial = trial(attempt);
        }
    }

    /// This machine had no resources to start a task.
    pub fn start_failed(self: &Rc<Self>, attempt: &Attempt, what: String) {
        let pause = match &*self.trouble.borrow() {
            None => FIRST_PAUSE,
            Some(trouble) if trouble.trial == trial(attempt) => longer(trouble.pause),
            // Tasks that were claimed together fail together. They count once.
            Some(_) => return,
        };
        if pause > FIRST_PAUSE {
            // This task may need too much. The next trial is another one.
            self.postpone(attempt.task_id.clone());
        }
        self.pause_claims(pause, what);
    }

    pub fn start_worked(&self, attempt: &Attempt) {
        let ended = self.trouble.borrow_mut().take_if(|trouble| trouble.trial == trial(attempt));
        if ended.is_some() {
            info!("this machine can start tasks again");
            self.services.due.wake();
        }
    }

    fn pause_claims(self: &Rc<Self>, pause: Duration, what: String) {
        warn!(what, ?pause, "this machine cannot start tasks: backing off before the next claim");
        self.trouble.replace(Some(StartTrouble { pause, trial: Trial::Paused(what) }));
        // The next heartbeat tells the store.
        self.services.due.wake();
        let state = Rc::clone(self);
        self.later(pause, async move { state.probe().await });
    }

    /// Checks whether a task could start, before one is claimed for nothing.
    async fn probe(self: Rc<Self>) {
        let launcher = Arc::clone(&self.services.launcher);
        let probed = off_thread(move || launcher.probe()).await;
        let no_thread = |error| Err(format!("cannot start a thread: {error}"));
        let Some(StartTrouble { pause, .. }) = self.trouble.take() else { return };
        if let Err(what) = probed.unwrap_or_else(no_thread) {
            return self.pause_claims(longer(pause), what);
        }
        self.trouble.replace(Some(StartTrouble { pause, trial: Trial::Due }));
        self.services.due.wake();
    }
}

fn trial(attempt: &Attempt) -> Trial {
    Trial::Running(attempt.clone())
}

fn longer(pause: Duration) -> Duration {
    (pause * 2).min(LONGEST_PAUSE)
}
