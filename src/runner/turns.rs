//! Lets the checks of agents take turns. Otherwise they would use each other's servers and test databases.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{Runner, STOPPED, say, task_dir};
use crate::domain::contract::WAITS_FOR_TURN;
use crate::domain::work::phase::Phase;
use crate::process::{End, disk};
use crate::worktree::{Tree, checks_directory};

const POLL: Duration = Duration::from_millis(50);

impl Runner {
    /// The directory that all runners of this repository share. Absent without guardians.
    pub(super) fn shared_directory(&self, tree: Option<&Tree>) -> Option<PathBuf> {
        let state_dir = self.script.state_dir.as_ref()?;
        Some(match tree {
            Some(tree) => tree.checks_directory(state_dir),
            None => checks_directory(state_dir, &std::env::current_dir().ok()?),
        })
    }

    /// Waits for one of `count` turns, which lasts until its file is closed.
    pub(super) fn take_turn(
        &mut self,
        count: u32,
        tree: Option<&Tree>,
    ) -> Result<Option<File>, End> {
        let Some(directory) = self.shared_directory(tree) else { return Ok(None) };
        self.lock_any(&Vec::from_iter(
            (0..count).map(|number| directory.join(format!("turn-{number}"))),
        ))
    }

    /// Waits until it has locked one of these files. A check still runs if they cannot be created.
    pub(super) fn lock_any(&mut self, paths: &[PathBuf]) -> Result<Option<File>, End> {
        let try_all = || paths.iter().find_map(|path| try_lock(path).transpose()).transpose();
        let mut taken = try_all();
        if matches!(taken, Ok(None)) {
            say(WAITS_FOR_TURN);
            let earlier = self.set_phase(Some(Phase::WaitingToCheck));
            excused(|| {
                while matches!(taken, Ok(None)) && !self.process.pause(POLL) {
                    taken = try_all();
                }
            });
            self.set_phase(earlier);
        }
        match taken {
            Ok(None) => Err(STOPPED),
            Ok(file) => Ok(file),
            Err(error) => {
                say(&format!("cannot take turns with other checks: {error}"));
                Ok(None)
            }
        }
    }
}

fn try_lock(path: &Path) -> io::Result<Option<File>> {
    disk::make_directory(path.parent().unwrap_or(path))?;
    let file = File::options().read(true).append(true).create(true).open(path)?;
    Ok(disk::lock(&file)?.then_some(file))
}

/// Keeps the task's idle timeout from counting the silence of `work`.
pub(super) fn excused<T>(work: impl FnOnce() -> T) -> T {
    let directory = task_dir().filter(|directory| !directory.is_excused());
    directory.iter().for_each(|directory| directory.set_excused(true));
    let result = work();
    directory.iter().for_each(|directory| directory.set_excused(false));
    result
}
