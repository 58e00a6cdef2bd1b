//! The rules of the queue, as pure values and functions.
//!
//! Nothing here reads a clock, a database, an environment variable or a file. So a test needs only a function call.

pub mod batch;
pub mod build;
pub mod consistency;
pub(crate) mod erased;
mod leases;
mod notifications;
pub mod results;
mod scheduling;
pub(crate) mod series;
mod tasks;
mod text;
pub mod why;
pub(crate) mod work;

// The folders sort the files. Other layers name a module without its folder.
pub use leases::{adoption, clocks, kept_lease, kill_deadline, lease, restart};
pub use notifications::{dispatch, notification};
pub(crate) use scheduling::queue_time::QueueTime;
pub use scheduling::{claim_plan, cron, gpus, limit, missed, pause, ready, retry, schedule};
pub(crate) use scheduling::{
    health, host_name, known_hosts, model_limit, obstacles, outage, payer, quota, resources,
    stagger, standing, submitter_index, symptom, turns,
};
pub use tasks::{
    agent_options, allow, capability, contract, describe, ending, event, idempotency_key,
    json_schema, kinds, paths, payload, programs, pruning, reason, redrive, run, settings, spec,
    status, submitter, task, transition, workflow, worktree,
};
pub(crate) use tasks::{
    agent_outcome, changes, check_progress, checkouts, diagnosis, grounds, isolated_reply,
    isolation, merge, moves, network, notes, options, out_of_memory, remote, sizes, stored_text,
    surroundings, title,
};
#[cfg(feature = "postgres")]
pub(crate) use text::cut_json;
pub(crate) use text::quote::quoted;
pub use text::{
    bashism, decode, habits, harmless, json, markdown, nearest, notation, secret, words,
};
pub(crate) use text::{by_value, cause, excerpt, fnv, glob, placeholders, stored_names, timestamp};
