//! Keeps a finished agent from being paid again if a shutdown interrupts its check.

use serde::{Deserialize, Serialize};

use super::{Runner, StepsOutcome, say, task_dir};

/// An agent's work that has had no verdict.
#[derive(Serialize, Deserialize)]
struct Unchecked {
    /// That of [`Script`](super::script::Script), since the user may edit the prompt meanwhile.
    request: u64,
    attempt: i32,
    outcome: StepsOutcome,
}

impl Runner {
    /// Call it if the check has not passed.
    pub(super) fn note_unchecked_work(&mut self, outcome: StepsOutcome) {
        // A workflow stores its steps.
        if outcome.turn.is_none() || self.script.is_workflow || !self.process.is_stopped() {
            return;
        }
        let note =
            Unchecked { request: self.script.request, attempt: self.script.attempt, outcome };
        // Without the note, the agent resumes its session.
        let _ = task_dir().map(|directory| directory.note_unchecked(&note));
    }

    /// What the previous attempt has noted. After any other end than a shutdown, the agent may have something to mend.
    pub(super) fn unchecked_work(&mut self) -> Option<StepsOutcome> {
        let directory = task_dir().filter(|_| self.script.follows_shutdown)?;
        let Unchecked { request, attempt, outcome } = directory.unchecked()?;
        if request != self.script.request || attempt + 1 != self.script.attempt {
            return None;
        }
        say("the agent had finished before the shutdown, so only its check runs again");
        self.findings.earlier_turn.clone_from(&outcome.turn);
        Some(outcome)
    }
}
