//! Decides whether a worker keeps its leases by a lock.

use tracing::info;

use crate::config::{LeaseLoss, RuntimeConfig, Supervision};
use crate::error::{Error, InvalidArgument};
use crate::process::presence::StoreLocks;
use crate::store::ops::has_invocations;
use crate::store::{Mode, Store, StoreError, StoreUrl};

/// Whether the worker claims with kept leases. A store that does not exist yet is judged by its place.
///
/// # Errors
/// [`LeaseLoss::Keep`] would be unsafe, or the store cannot be read.
pub fn keeps_leases(config: &RuntimeConfig) -> Result<bool, Error> {
    if config.on_lease_loss == LeaseLoss::Kill {
        return Ok(false);
    }
    let Some(why) = obstacle(config)? else { return Ok(true) };
    if config.on_lease_loss == LeaseLoss::KeepIfSafe {
        info!("a task is killed if its lease is lost, since {why}");
        return Ok(false);
    }
    Err(InvalidArgument {
        what: "--on-lease-loss",
        given: format!("keep, although {why}"),
        rule: "a task could run twice; use kill, with a longer --lease-ttl",
    }
    .into())
}

/// Why a lock cannot prove ownership here.
fn obstacle(config: &RuntimeConfig) -> Result<Option<String>, StoreError> {
    if matches!(config.supervision, Supervision::Direct) {
        return Ok(Some("no guardian would hold the task's lock".into()));
    }
    if let Err(why) = config.store.check_private() {
        return Ok(Some(format!("the store {why}")));
    }
    let mut store = match Store::open(&config.store, Mode::Read) {
        Err(StoreError::Missing { .. }) => return Ok(None),
        opened => opened?,
    };
    if store.read(&has_invocations())? {
        return Ok(Some("lionagi shares the store".into()));
    }
    let StoreUrl::Sqlite(file) = &config.store else { return Ok(None) };
    let tried = StoreLocks::of(file).and_then(|locks| locks.hold(""));
    Ok(tried.err().map(|error| format!("the store's directory cannot be locked: {error}")))
}
