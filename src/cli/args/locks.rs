//! The directory for machine locks, and which of them a task waits for.

use std::path::{Path, PathBuf};

use leasehold::internal::process::machine_lock::{LockDir, SHARED};

use super::store::{StateOption, variable};
use crate::cli::output::failure::Failure;

const VARIABLE: &str = "LEASEHOLD_LOCK_DIR";

#[derive(Debug, Default, clap::Args)]
pub(crate) struct LockOption {
    /// The directory for machine locks; on a local file system
    ///
    /// Each running task holds a lock there, so that no worker starts it a second time. All
    /// workers of a machine need the same directory.
    ///
    /// A task that needs gpu-exclusive starts only when its worker has an exclusive flock on
    /// DIR/gpu-exclusive.lock, and holds it until its last process has ended. Other programs
    /// can take part: flock DIR/gpu-exclusive.lock PROGRAM. Never remove the file.
    ///
    /// [env: LEASEHOLD_LOCK_DIR]
    /// [default: /run/lock/leasehold if it exists or can be created, and is writable;
    ///  else locks in the state directory]
    #[arg(long, value_name = "DIR", verbatim_doc_comment)]
    lock_dir: Option<PathBuf>,
}

impl LockOption {
    /// The directory that the option or the variable names, as an absolute path.
    pub(crate) fn named(&self) -> Result<Option<PathBuf>, Failure> {
        let named = self.lock_dir.clone().or_else(|| variable(VARIABLE).map(PathBuf::from));
        Ok(named.map(std::path::absolute).transpose()?)
    }

    /// Opens the directory if it exists, and never creates it.
    pub(crate) fn to_look_at(&self, state: &StateOption) -> Result<Option<LockDir>, Failure> {
        let directory = match self.named()? {
            Some(named) => named,
            None if Path::new(SHARED).exists() => LockOption::default(state)?,
            None => state.directory()?.join("locks"),
        };
        if directory.exists() { Ok(Some(LockDir::open(&directory)?)) } else { Ok(None) }
    }

    /// The same for verbs that only say less without locks.
    pub(crate) fn if_usable(&self, state: &StateOption) -> Option<LockDir> {
        self.to_look_at(state).ok().flatten()
    }

    /// The same for verbs without options for the directories.
    pub(crate) fn default_if_usable() -> Option<LockDir> {
        LockOption { lock_dir: None }.if_usable(&StateOption::default())
    }

    /// The directory that is used when none is named.
    pub(crate) fn default(state: &StateOption) -> Result<PathBuf, Failure> {
        match LockDir::shared() {
            Ok(shared) => Ok(shared.path().to_owned()),
            Err(_) => Ok(state.directory()?.join("locks")),
        }
    }
}
