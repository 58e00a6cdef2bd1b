//! Keeps a finished agent from being paid again if a shutdown interrupts its check.

use super::{Runner, StepsOutcome, say, task_dir};
use crate::agents::Unchecked;

impl Runner {
    /// Call it if the check has not passed.
    pub(super) fn note_unchecked_work(&mut self, outcome: StepsOutcome) {
        let StepsOutcome { started_at, leftovers, stdout, turn: Some(turn) } = outcome else {
            return;
        };
        // A workflow stores its steps.
        if self.script.is_workflow || !self.process.is_stopped() {
            return;
        }
        let (request, attempt) = (self.script.request, self.script.attempt);
        let work = Unchecked { request, attempt, turn, started_at, leftovers, stdout };
        // Without the note, the agent resumes its session.
        let _ = task_dir().map(|directory| directory.note_unchecked(&work));
    }

    pub(super) fn unchecked_work(&mut self) -> Option<StepsOutcome> {
        let Unchecked { turn, started_at, leftovers, stdout, .. } = self.script.unchecked.take()?;
        say("the agent had finished before the shutdown, so only its check runs again");
        self.findings.earlier_turn = Some(turn.clone());
        Some(StepsOutcome { started_at, leftovers, stdout, turn: Some(turn) })
    }
}
