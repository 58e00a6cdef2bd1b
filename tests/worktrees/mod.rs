//! Tasks in git worktrees, with the real git.

mod agents;
mod appending;
mod bases;
mod branches;
mod checking;
mod clones;
mod crashes;
mod dependencies;
mod history;
mod honesty;
mod inbox;
mod init;
mod interrupting;
mod isolation;
mod keeping;
mod losses;
mod merging;
mod moving;
mod naming;
mod preparing;
mod projects;
mod reviewing;
pub(crate) mod support;
mod tampering;
mod week;
