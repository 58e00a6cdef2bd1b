//! Heartbeats, reaping, and the tick that does both and a claim pass (ADR-0071 D4).

use super::{Execute, StateDb};
use crate::config::Config;
use crate::domain::claim_plan::DEFAULT_LIMIT;
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{Counted, Heartbeat, Reap, all_expired_leases};

/// Who calls, and what this worker can run. The `workers` table does not matter to a claim.
#[derive(Debug, Clone)]
pub struct WorkerCall {
    /// The worker's name. lionagi uses `host:<8 hex digits>`.
    pub worker_id: String,
    /// The time that holds for the whole call, in Unix seconds; absent means the clock's.
    pub now: Option<f64>,
    /// How long each claim lasts, in seconds.
    pub lease_ttl: f64,
    /// How old the worker's own heartbeat may be, in seconds.
    pub heartbeat_ttl: f64,
    /// The most claims of one pass.
    pub limit: usize,
    /// The capabilities of the worker.
    pub advertised_capabilities: Vec<String>,
    /// The execution targets of the worker. None means `host`.
    pub execution_targets: Vec<String>,
}

impl WorkerCall {
    /// A call without capabilities.
    pub fn new(worker_id: impl Into<String>, config: &Config) -> WorkerCall {
        WorkerCall {
            worker_id: worker_id.into(),
            now: None,
            lease_ttl: config.lease_ttl,
            heartbeat_ttl: config.heartbeat_ttl,
            limit: DEFAULT_LIMIT,
            advertised_capabilities: Vec::new(),
            execution_targets: Vec::new(),
        }
    }

    /// Refuses times that are not finite, since such a lease would never expire.
    pub(crate) fn checked(mut self, now: f64) -> Result<(WorkerCall, f64), Error> {
        let now = finite("now", self.now.unwrap_or(now))?;
        self.now = Some(now);
        finite("lease_ttl", self.lease_ttl)?;
        finite("lease_ttl", now + self.lease_ttl)?;
        if self.heartbeat_ttl.is_nan() {
            return Err(not_finite("heartbeat_ttl", self.heartbeat_ttl));
        }
        if let Some(text) = self.texts().find(|text| text.contains('\0')) {
            return Err(InvalidArgument {
                what: "a worker's name, capability or target",
                given: format!("{text:?}"),
                rule: "no store can keep the character U+0000",
            }
            .into());
        }
        Ok((self, now))
    }

    fn texts(&self) -> impl Iterator<Item = &String> {
        let lists = self.advertised_capabilities.iter().chain(&self.execution_targets);
        std::iter::once(&self.worker_id).chain(lists)
    }
}

/// What a tick or a reaping pass did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TickCounts {
    /// Requeued tasks.
    pub requeued: usize,
    /// Tasks that failed because they lost too many leases.
    pub failed: usize,
    /// Claimed tasks. A reaping pass claims none.
    pub claimed: usize,
}

impl StateDb {
    /// Writes the worker's heartbeat.
    ///
    /// # Errors
    /// [`Error::Argument`] for a time that is not finite or a name no store can keep.
    pub fn register_heartbeat(&mut self, call: &WorkerCall) -> Result<(), Error> {
        let (call, at) = call.clone().checked(self.clock.now())?;
        self.store.write(&Heartbeat {
            worker_id: call.worker_id,
            capabilities: call.advertised_capabilities,
            targets: call.execution_targets,
            report: None,
            at,
        })?;
        Ok(())
    }

    /// Requeues or fails every task whose lease expired before `now`.
    ///
    /// # Errors
    /// [`Error::Argument`] for a time that is not finite.
    pub fn reap_expired_leases(&mut self, now: Option<f64>) -> Result<TickCounts, Error> {
        let now = finite("now", now.unwrap_or_else(|| self.clock.now()))?;
        let mut counts = TickCounts::default();
        for seen in self.store.read(&all_expired_leases(now.into()))? {
            let reap = Reap {
                seen,
                counted: Counted::Attempts,
                max_attempts: self.config.max_lost_leases,
                at: self.clock.now(),
                transition_id: self.ids.transition_id(),
            };
            match self.store.write(&reap)? {
                Some(Status::Queued) => counts.requeued += 1,
                Some(Status::Failed) => counts.failed += 1,
                _ => {}
            }
        }
        Ok(counts)
    }

    /// Writes the heartbeat, reaps expired leases, then claims and runs tasks. All three see the same time.
    ///
    /// # Errors
    /// As the three parts. Earlier parts stay done.
    pub fn worker_tick(
        &mut self,
        call: &WorkerCall,
        execute: &mut Execute<'_>,
    ) -> Result<TickCounts, Error> {
        let (call, now) = call.clone().checked(self.clock.now())?;
        self.register_heartbeat(&call)?;
        let reaped = self.reap_expired_leases(Some(now))?;
        let claimed = self.claim_and_execute(&call, execute)?;
        Ok(TickCounts { claimed, ..reaped })
    }
}

fn finite(what: &'static str, value: f64) -> Result<f64, Error> {
    if value.is_finite() { Ok(value) } else { Err(not_finite(what, value)) }
}

fn not_finite(what: &'static str, value: f64) -> Error {
    InvalidArgument { what, given: value.to_string(), rule: "give a finite number of seconds" }
        .into()
}
