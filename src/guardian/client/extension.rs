//! Extends the timeout of a running attempt.

use std::io;
use std::path::{Path, PathBuf};

use rustix::fs::CWD;

use super::AttemptDir;
use super::attempt_dir::RUNS;
use super::names::directory_name;
use crate::domain::run::Attempt;
use crate::guardian::protocol::extension::{Extension, FILE};
use crate::process::disk;

fn file_of(slot: &Path, attempt: &Attempt) -> PathBuf {
    slot.join(RUNS).join(directory_name(&attempt.task_id, attempt.attempt.into())).join(FILE)
}

impl AttemptDir {
    /// The path is absolute, since the task has another working directory.
    pub(crate) fn extension_file(&self) -> PathBuf {
        std::path::absolute(self.path().join(FILE)).unwrap_or_default()
    }

    /// Fails if the attempt has no directory in this slot.
    pub(crate) fn extend(slot: &Path, attempt: &Attempt, extension: Extension) -> io::Result<()> {
        let file = file_of(slot, attempt);
        let draft = file.with_extension("tmp");
        disk::write(&draft, extension.text().as_bytes())?;
        std::fs::rename(draft, file)
    }

    pub(crate) fn extension(slot: &Path, attempt: &Attempt) -> Option<Extension> {
        Extension::read(CWD, &file_of(slot, attempt))
    }
}
