//! What a task is: its fields, its statuses and how it ends.

pub mod agent_options;
pub mod allow;
pub mod capability;
pub mod contract;
pub mod describe;
pub mod ending;
pub mod event;
pub mod idempotency_key;
pub mod json_schema;
pub mod kinds;
pub(crate) mod options;
pub mod paths;
pub mod payload;
pub mod programs;
pub mod pruning;
pub mod reason;
pub mod redrive;
pub mod run;
pub mod settings;
pub mod spec;
pub mod status;
pub mod submitter;
pub mod task;
pub mod transition;
pub mod workflow;
pub mod worktree;
