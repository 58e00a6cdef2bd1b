//! A git worktree for a task, with a branch that receives its work.
//!
//! 1. The submit finds the repository and the base commit (`origin.rs`).
//! 2. The worker claims a branch and registers an empty tree (`open.rs`).
//! 3. The task's runner checks the files out (`populate.rs`), adds the dependencies (`project/`) and runs the setup command.
//!    After the task it notes what needs attention (`inspect.rs`), and what the tests prove (`proof/`).
//! 4. After each attempt the worker commits what is left (`commit.rs`).
//! 5. At the task's final status it removes the tree, unless that would lose work (`remove.rs`).
//!
//! A worker without the repository does all this in its own clone (`travel/`).
//!
//! Any process may die during any step. So each step holds the tree's lock, notes its progress in a record beside the tree, and
//! can be repeated. All functions here block.

mod branch;
mod caveats;
mod checkouts;
pub(crate) mod code;
mod commit;
mod diff;
mod disposable;
mod git;
mod include;
mod inspect;
mod lines;
mod links;
mod merge;
pub mod mirror;
mod open;
mod origin;
mod populate;
pub mod preview;
mod project;
mod proof;
mod range;
mod relocate;
mod remove;
mod review;
mod scripts;
mod settings;
mod shared;
mod space;
mod stage;
mod travel;
mod tree;
pub(crate) mod trial;
mod twin;
mod untracked;

use std::io;

pub(crate) use crate::domain::words::listed;
pub(crate) use branch::locate_branches;
pub use branch::{CASE_MARK, clash_by_case, displaced_branch};
pub use caveats::caveats;
pub(crate) use checkouts::checkouts_of;
pub use diff::DiffRange;
pub(crate) use diff::{RawDiff, committed_diff};
pub use disposable::is_disposable;
pub use git::Git;
pub(crate) use git::is_repository_variable;
pub use include::included_files;
pub(crate) use inspect::Inspection;
pub(crate) use merge::{
    BranchFacts, BranchSummary, BuildsOn, CatchUp, Foundation, Logged, Rebuild, Repository, Search,
    Seat, Sought, Stage, Tips, Upkeep, live_diff,
};
pub use merge::{PUBLISHED, USERS_REFERENCES};
pub(crate) use open::{Request, Session, Start};
pub(crate) use origin::has_uncommitted;
pub(crate) use origin::{OriginError, committed_file, find_origin};
pub use project::{Caveat, INSTALLED, Proposal, lacks_packages};
pub(crate) use project::{Needs, Project, Role, data_directory, view_in_place};
pub use proof::faults::Fault;
pub(crate) use proof::{Experiments, PLANTED_MESSAGE};
pub use range::{DiffFile, PatchOptions};
pub(crate) use relocate::has_old_paths;
pub(crate) use shared::remove_config_lock;
pub(crate) use space::{EXIT_NO_SPACE, is_no_space};
pub(crate) use travel::{
    Objects, branch_tip, clone_of, identity_of, import_branch, left_behind, remote_named,
    source_of, unpushed,
};
pub(crate) use tree::{Record, Tree, Trees};
pub(crate) use twin::checks_directory;

/// A check has the commit that its work is compared with in this variable.
pub(crate) const BASE: &str = "LEASEHOLD_BASE";

/// Why a step failed, for the user.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "each has its message")]
pub enum WorktreeError {
    #[error("{0}")]
    Failed(String),
    #[error("git is not installed, or not in PATH")]
    NoGit,
    #[error("git {verb}: {why}")]
    Git { verb: String, why: String },
    #[error("the repository {repository} has no commit {commit}; run `git fetch` there")]
    MissingCommit { repository: String, commit: String },
    #[error(
        "its worktree does not fit on the disk: it needs more than {mib} MiB in {directory}; free some space there"
    )]
    TooLarge { mib: u64, directory: String },
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl From<WorktreeError> for io::Error {
    fn from(error: WorktreeError) -> io::Error {
        match error {
            WorktreeError::Io(error) => error,
            WorktreeError::Git { ref why, .. } => io::Error::new(space::error_kind(why), error),
            error => io::Error::other(error),
        }
    }
}

type Result<T, E = WorktreeError> = std::result::Result<T, E>;
