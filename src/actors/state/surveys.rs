//! What a worker has recently found out about the directories of batches. Without it, git would cost more than a short task.

use std::ffi::OsString;
use std::path::PathBuf;
use std::rc::Rc;

use super::recent::Recent;
use crate::domain::results::Code;
use crate::worktree::code::{Filters, Scan};

#[derive(Default)]
pub(crate) struct Surveys {
    /// The error says why the directory cannot be used now.
    pub sites: Recent<Lookup, Result<Site, String>>,
    /// Absent if the code cannot be recorded.
    pub code: Recent<Source, Option<Rc<Seen>>>,
}

/// A task's directory, and the names of its program with the `PATH` to find them in.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Lookup {
    pub directory: PathBuf,
    pub names: Vec<String>,
    pub path: Option<OsString>,
}

/// The answer to a [`Lookup`].
#[derive(Debug, Clone, Default)]
pub(crate) struct Site {
    /// The root of the checkout.
    pub root: Option<PathBuf>,
    pub program: Option<String>,
}

/// Where the tasks of one submit take their code from.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Source {
    pub batch_id: String,
    /// When they were queued, as the bits of the float. A later submit or retry needs a new scan, to see the edits made just before it.
    pub queued_at: Option<u64>,
    pub checkout: Checkout,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum Checkout {
    InPlace { root: PathBuf, filters: Filters },
    Worktree { repository: String, commit: String },
}

/// Code that is stored for its batch.
#[derive(Debug)]
pub(crate) struct Seen {
    /// A worktree needs none.
    pub scan: Option<Scan>,
    pub code: Code,
}
