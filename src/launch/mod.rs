//! Builds the command line of a task.
//!
//! [`build_command`] turns the kind of a task and its `action_args` into a command. Most kinds run
//! lionagi's `li`. The kind `command` runs a program that the operator has allowed.
//!
//! Tasks come from outside, so none of their values may become an option of the started program.
//! Identifiers are checked against a small alphabet. Free text goes behind `--`. A value that
//! cannot be made safe is refused with a [`LaunchError`].

pub mod action;
mod adapter;
mod agent;
mod check;
pub(crate) mod command;
pub mod error;
mod fields;
mod flow_yaml;
pub mod li;
pub mod paths;
mod placeholders;
mod studio;
pub mod template;
pub mod text;

pub use crate::domain::allow::AllowList;
pub use action::{LaunchContext, build_command, check_exec};
pub(crate) use adapter::AnyAdapter;
pub use adapter::{Adapter, AdapterTask, Adapters};
pub use command::{AttemptWords, LaunchSettings, TaskStart, command_for, spawn_failure};
pub(crate) use command::{LI_NOT_FOUND, is_state_url};
pub use error::LaunchError;
pub use li::{LiNotFound, LiSearch, find_li};
pub use placeholders::{filled, placeholders};
pub use studio::Invocation;
