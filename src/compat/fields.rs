//! Renamed fields, reachable through `Deref`. A second real field would break the struct literals and patterns of later releases.

use std::ops::{Deref, DerefMut};

use ref_cast::RefCast;

use crate::config::Config;
use crate::domain::compat::RunId;
use crate::domain::run::ClaimedTask;
use crate::launch::AdapterTask;
use crate::runtime::TaskEnded;

#[derive(Debug, RefCast)]
#[repr(transparent)]
pub struct MaxLeaseAttempts {
    #[deprecated(since = "0.2.0", note = "use `max_lost_leases`")]
    pub max_lease_attempts: i32,
}

#[doc(hidden)]
impl Deref for Config {
    type Target = MaxLeaseAttempts;

    fn deref(&self) -> &MaxLeaseAttempts {
        MaxLeaseAttempts::ref_cast(&self.max_lost_leases)
    }
}

#[doc(hidden)]
impl DerefMut for Config {
    fn deref_mut(&mut self) -> &mut MaxLeaseAttempts {
        MaxLeaseAttempts::ref_cast_mut(&mut self.max_lost_leases)
    }
}

#[derive(Debug, RefCast)]
#[repr(transparent)]
pub struct AdapterRun {
    #[deprecated(since = "0.2.0", note = "use `task`")]
    pub run: ClaimedTask,
}

#[doc(hidden)]
impl Deref for AdapterTask {
    type Target = AdapterRun;

    fn deref(&self) -> &AdapterRun {
        AdapterRun::ref_cast(&self.task)
    }
}

#[doc(hidden)]
impl Deref for TaskEnded {
    type Target = RunId;

    fn deref(&self) -> &RunId {
        RunId::ref_cast(&self.task_id)
    }
}
