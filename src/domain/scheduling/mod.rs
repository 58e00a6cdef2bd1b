//! When a task may start, and in which order.

pub mod claim_plan;
pub mod cron;
pub mod gpus;
pub(crate) mod health;
pub(crate) mod host_name;
pub(crate) mod known_hosts;
pub mod limit;
pub mod missed;
pub(crate) mod model_limit;
pub(crate) mod obstacles;
pub mod outage;
pub mod pause;
pub mod payer;
pub(crate) mod queue_time;
pub(crate) mod quota;
pub mod ready;
pub(crate) mod resources;
pub mod retry;
pub mod schedule;
pub(crate) mod stagger;
pub mod standing;
pub(crate) mod submitter_index;
pub(crate) mod symptom;
pub(crate) mod turns;
