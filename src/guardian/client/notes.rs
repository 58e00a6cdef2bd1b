//! The worker's notes about an attempt's environment. They have their own file, so that the logs hold only the task's output.

use std::fs;

use super::AttemptDir;
use crate::process::disk;

const NOTES: &str = "environment-notes";

impl AttemptDir {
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
