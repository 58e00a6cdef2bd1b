//! Attempts that a restored store does not know. Their numbers will be given out again.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::AttemptDir;
use super::attempt_dir::KEPT;
use crate::process::disk::{found, make_directory};

impl AttemptDir {
    /// Lists the attempts of a slot that have ended, whether or not their end is stored.
    ///
    /// # Errors
    /// The slot cannot be read.
    pub fn list_ended(slot: &Path) -> io::Result<Vec<AttemptDir>> {
        let mut ended = AttemptDir::list(slot)?.runs;
        // The others may have left processes, which the next worker kills.
        ended.retain(|dir| matches!(dir.exit_record(), Ok(Some(_))));
        for entry in found(fs::read_dir(slot.join(KEPT)))?.into_iter().flatten() {
            let path = entry?.path();
            let is_current = |dir: &Self| Self::is_place_of(&path, dir.task_id(), dir.attempt());
            ended.extend(AttemptDir::open(&path).ok().filter(is_current));
        }
        Ok(ended)
    }

    /// Renames the directory, so that its output is not taken for that of a new attempt with the same number. It expires like
    /// other kept output.
    ///
    /// # Errors
    /// The directory cannot be moved.
    pub fn supersede(self, slot: &Path, label: &str) -> io::Result<PathBuf> {
        let mut name = self.path().file_name().unwrap_or_default().to_owned();
        name.push(format!(".replaced-{label}"));
        let kept = slot.join(KEPT);
        make_directory(&kept)?;
        let mut to = kept.join(name);
        while to.try_exists()? {
            to.as_mut_os_string().push("+");
        }
        fs::rename(self.path(), &to).map(|()| to)
    }
}
