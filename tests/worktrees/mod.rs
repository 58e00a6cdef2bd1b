//! Tasks in git worktrees, with the real git.

mod agents;
mod bases;
mod branches;
mod clones;
mod crashes;
mod honesty;
mod inbox;
mod init;
mod keeping;
mod losses;
mod merging;
mod moving;
mod preparing;
mod projects;
pub(crate) mod support;
mod tampering;
