//! Records the [`Phase`] of the attempt in the task's directory.

use super::{Runner, task_dir};
use crate::domain::work::phase::Phase;

impl Runner {
    /// Returns the earlier phase. There is none while the task's own command runs.
    pub(super) fn set_phase(&mut self, phase: Option<Phase>) -> Option<Phase> {
        if let Some(directory) = task_dir().filter(|_| phase != self.phase) {
            // Only screens read it, so a failure must not stop the work.
            let _ = directory.note_phase(self.script.attempt, phase.as_ref());
        }
        std::mem::replace(&mut self.phase, phase)
    }
}
