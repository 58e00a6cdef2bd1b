//! What the command line and the web pages show alike.

pub(crate) mod code;
pub(crate) mod comparison;
pub(crate) mod export;
pub(crate) mod merged_branch;
pub(crate) mod merges;
pub(crate) mod outputs;
pub(crate) mod patch;
pub(crate) mod reasons;
pub(crate) mod results;
pub(crate) mod spreadsheet;
pub(crate) mod takeover;
pub(crate) mod tasks;
pub(crate) mod times;
pub(crate) mod work;
pub(crate) mod worktrees;

pub(crate) use leasehold::internal::domain::harmless;
