//! Builds the command line of a task.
//!
//! [`build_command`] turns the kind of a task and its `action_args` into a command. Most kinds run
//! lionagi's `li`. The kind `command` runs a program that the operator has allowed.
//!
//! Tasks come from outside, so none of their values may become an option of the started program.
//! Identifiers are checked against a small alphabet. Free text goes behind `--`. A value that
//! cannot be made safe is refused with a [`LaunchError`].

mod adapter;
pub(crate) mod agent;
pub(crate) mod command;
mod lionagi;
pub(crate) mod merge_check;
pub mod paths;
mod placeholders;

pub use lionagi::{action, error, li, template, text};
use lionagi::{check, fields, studio};

pub use crate::domain::allow::AllowList;
pub use action::{LaunchContext, build_command, check_exec};
pub(crate) use adapter::AnyAdapter;
pub use adapter::{Adapter, AdapterTask, Adapters};
pub(crate) use command::LI_NOT_FOUND;
pub use command::{LaunchSettings, TaskStart, command_for, spawn_failure};
pub use error::LaunchError;
pub use li::{LiNotFound, LiSearch, find_li};
pub use placeholders::{AttemptWords, filled, placeholders};
pub use studio::Invocation;
pub(crate) use studio::is_state_url;

use crate::domain::ending::ExecuteError;

pub(crate) fn failure(kind: &str, why: &dyn std::fmt::Display) -> ExecuteError {
    ExecuteError { kind: kind.into(), message: why.to_string() }
}
