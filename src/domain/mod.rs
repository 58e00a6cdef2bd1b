//! The rules of the queue, as pure values and functions.
//!
//! Nothing here reads a clock, a database, an environment variable or a file. So a test needs only a function call.

pub mod adoption;
pub mod agent;
pub mod agent_options;
pub mod allow;
pub mod bashism;
pub mod build;
pub mod capability;
pub mod claim_plan;
pub mod clocks;
pub(crate) mod compat;
pub mod consistency;
pub mod contract;
pub mod cron;
pub mod describe;
pub mod dispatch;
pub mod ending;
pub mod event;
pub mod idempotency_key;
pub mod json;
pub mod json_schema;
pub mod kept_lease;
pub mod kill_deadline;
pub mod kinds;
pub mod lease;
pub mod limit;
pub mod nearest;
pub mod notation;
pub mod notification;
pub mod pause;
pub mod payload;
pub mod programs;
pub mod pruning;
pub(crate) mod quote;
pub mod ready;
pub mod reason;
pub mod redrive;
pub mod restart;
pub mod retry;
pub mod run;
pub mod schedule;
pub mod secret;
pub mod settings;
pub mod status;
pub(crate) mod stored_names;
pub mod task;
pub mod transition;
pub mod why;
pub mod workflow;

pub use compat::modules::*;

// A released path. Nothing in this layer uses it.
pub use crate::compat::submission;
