//! Carries a task's code to a worker's own clone, and its branch back.
//!
//! 1. The submit records the remote, and bundles the commits that it lacks (`source.rs`).
//! 2. The worker fetches from the remote and unpacks the bundle (`objects.rs`). Its tree is then an ordinary worktree of the clone,
//!    with the submitter's base branch (`base.rs`).
//! 3. After each attempt it bundles the branch (`result.rs`).
//! 4. The submitter unpacks that, and gets a branch by the rules of any task's branch.
//!
//! A bundle gives only objects. The references in it are never read.

mod aliases;
mod base;
mod bundle;
mod objects;
mod result;
mod source;

pub(crate) use objects::Objects;
pub(crate) use result::import_branch;
pub(crate) use source::{
    branch_tip, clone_of, identity_of, left_behind, remote_named, source_of, unpushed,
};
