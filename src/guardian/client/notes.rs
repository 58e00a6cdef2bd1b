//! The notes about an attempt's environment and phase. They have their own files, so that the logs hold only the task's output.

use std::fs;

use super::{AttemptDir, TaskDir};
use crate::domain::work::phase::Phase;
use crate::process::disk;

const NOTES: &str = "environment-notes";

impl AttemptDir {
    /// What the runner has recorded, if the attempt has one and is not in its own command.
    pub(crate) fn phase(&self) -> Option<Phase> {
        let slot = self.path().parent()?.parent()?;
        TaskDir::of(slot, self.task_id())?.phase(self.attempt())
    }

    pub(crate) fn note_environment(&self, notes: &[String]) {
        if !notes.is_empty() {
            // The worker's log has them too.
            let _ = disk::write(&self.path().join(NOTES), notes.join("\n").as_bytes());
        }
    }

    pub(crate) fn environment_notes(&self) -> Vec<String> {
        let text = fs::read_to_string(self.path().join(NOTES)).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }
}
