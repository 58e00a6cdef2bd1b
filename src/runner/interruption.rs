//! Keeps a finished agent from being paid again if its check or the experiments after it are interrupted.

use super::{Runner, StepsOutcome, say, task_dir};
use crate::agents::Unchecked;

impl Runner {
    /// Call it if the check has not passed, or the experiments have not ended.
    pub(super) fn note_unchecked_work(&mut self, outcome: &StepsOutcome) {
        if self.process.is_stopped() && (outcome.turn.is_some() || self.begun_proofs > 0) {
            self.note_proof(outcome);
        }
    }

    /// Call it before the experiments, so that the note is there however the attempt ends.
    pub(super) fn note_proof(&self, outcome: &StepsOutcome) {
        let StepsOutcome { started_at, leftovers, stdout, turn } = outcome;
        // A workflow stores its steps. The results of a command are read from the output of its last attempt.
        if self.script.is_workflow || turn.is_none() && self.script.has_results {
            return;
        }
        let work = Unchecked {
            request: self.script.request,
            attempt: self.script.attempt,
            turn: turn.clone(),
            started_at: *started_at,
            leftovers: *leftovers,
            stdout: stdout.clone(),
            begun_proofs: self.begun_proofs,
        };
        // Without the note, the agent resumes its session.
        let _ = task_dir().map(|directory| directory.note_unchecked(&work));
    }

    /// Deletes the note, so that a retry after this attempt runs the agent again.
    pub(super) fn forget_proof(&self) {
        if let Some(Err(error)) = task_dir().map(|directory| directory.forget_unchecked()) {
            say(&format!("cannot note the end of the experiments: {error}"));
        }
    }

    pub(super) fn unchecked_work(&mut self) -> Option<StepsOutcome> {
        let Unchecked { turn, started_at, leftovers, stdout, begun_proofs, .. } =
            self.script.unchecked.take()?;
        say("the agent had finished before the shutdown, so only its check runs again");
        self.findings.earlier_turn.clone_from(&turn);
        self.begun_proofs = begun_proofs;
        Some(StepsOutcome { started_at, leftovers, stdout, turn })
    }
}
