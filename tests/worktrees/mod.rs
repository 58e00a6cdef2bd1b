//! Tasks in git worktrees, with the real git.

mod agents;
mod bases;
mod branches;
mod crashes;
mod keeping;
mod preparing;
mod support;
mod tampering;
