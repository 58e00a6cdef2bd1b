//! Settings as plain data. The library reads no configuration file and no environment variables.

mod worker;

use std::collections::BTreeSet;

pub use worker::{LeaseLoss, RuntimeConfig, Supervision};

use crate::domain::allow::AllowList;
use crate::domain::capability::CapabilityClasses;
use crate::domain::lease;
use crate::domain::task::SubmitRules;

/// How a queue behaves.
///
/// ```
/// use leasehold::Config;
/// let config = Config::default();
/// assert_eq!((config.lease_ttl, config.heartbeat_ttl, config.max_lost_leases), (300.0, 90.0, 3));
/// assert!(config.allow_commands.is_empty());
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct Config {
    /// How long a lease lasts, in seconds.
    pub lease_ttl: f64,
    /// The oldest heartbeat with which a worker may claim tasks, in seconds.
    pub heartbeat_ttl: f64,
    /// A task fails after this many lost leases.
    pub max_lost_leases: i32,
    /// The host name in concurrency keys. The default is the name of this machine, as in lionagi.
    pub key_host: Option<String>,
    /// What each capability token means.
    pub classes: CapabilityClasses,
    /// The commands that tasks of kind `command` may run. If empty, that kind is refused.
    pub allow_commands: AllowList,
    /// Whether tasks and change requests may have idempotency keys. If so, the answer to a change request also names
    /// its event.
    pub idempotency: bool,
    /// Custom kinds that a submit accepts. A worker also accepts the kinds of its adapters.
    pub own_kinds: BTreeSet<String>,
    /// Whether a submit checks the plan of a workflow and the names of arguments. Otherwise a workflow without a valid
    /// plan stays queued, as in ADR-0071, and an unknown argument is ignored.
    pub check_plans: bool,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            lease_ttl: lease::DEFAULT_LEASE_TTL,
            heartbeat_ttl: lease::DEFAULT_HEARTBEAT_TTL,
            max_lost_leases: lease::DEFAULT_MAX_LOST_LEASES,
            key_host: None,
            classes: CapabilityClasses::default(),
            allow_commands: AllowList::default(),
            idempotency: true,
            own_kinds: BTreeSet::new(),
            check_plans: true,
        }
    }
}

impl Config {
    /// The settings of ADR-0071: no idempotency keys, and no check of workflow plans.
    pub fn adr0071() -> Config {
        Config { idempotency: false, check_plans: false, ..Config::default() }
    }

    /// The rules for new tasks.
    pub fn submit_rules(&self) -> SubmitRules {
        SubmitRules {
            key_host: self.key_host.clone().unwrap_or_else(host_name),
            classes: self.classes.clone(),
            allow_commands: self.allow_commands.clone(),
            idempotency: self.idempotency,
            own_kinds: self.own_kinds.clone(),
            plans: self.check_plans,
        }
    }
}

/// The host name of this machine.
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}
