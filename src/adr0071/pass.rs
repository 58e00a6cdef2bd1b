//! One claim pass: read the queue, claim what this worker may serve, run it, write how it ended (ADR-0071 D4).
//!
//! The pass decides with the same [`ClaimPlan`] as ClaimActor, and claims with the same [`StartTask`]. Two steps are its own,
//! because the ADR prescribes them. It reads the queue in pages, up to a bound, and it guards an outcome by the lease's expiry.

use super::{Execute, StateDb, WorkerCall};
use crate::domain::claim_plan::{ClaimPass, ClaimPlan, Offer};
use crate::domain::ending::{Ending, Execution};
use crate::domain::lease;
use crate::domain::run::read_args;
use crate::domain::status::Status;
use crate::domain::transition::{Patch, Precondition, Principal, Transition};
use crate::error::Error;
use crate::store::StoreError;
use crate::store::ops::{
    Claim, ClaimOutcome, Exit, PageStart, StartTask, busy_keys, claimable_tasks, conditions,
    paused_scopes,
};

impl StateDb {
    /// Claims tasks that this worker can run, up to the limit of the call, and runs each to its end before the next claim.
    /// Returns how many were claimed.
    ///
    /// All claims of the pass have the same expiry, and no lease is renewed. If a task was requeued meanwhile, its outcome
    /// is dropped.
    ///
    /// Paused tasks are not claimed and do not count towards the limit.
    ///
    /// # Errors
    /// [`Error::Argument`] for times that are not finite, [`Error::Store`] when the store fails: a run claimed by
    /// then stays running until its lease expires.
    pub fn claim_and_execute(
        &mut self,
        call: &WorkerCall,
        execute: &mut Execute<'_>,
    ) -> Result<usize, Error> {
        let (call, now) = call.clone().checked(self.clock.now())?;
        let seen = self.store.read(&conditions(call.worker_id.clone()))?;
        if lease::is_stale(seen.last_heartbeat, now, call.heartbeat_ttl) {
            return Ok(0);
        }
        let expires_at = now + call.lease_ttl;
        let mut pass = self.plan_pass(&call)?;
        let mut claimed = 0;
        while let Some(run) = pass.next_candidate() {
            let (at, id) = (self.clock.now(), self.ids.transition_id());
            let claim = Claim::of(&run, &call.worker_id, expires_at.into(), at, id);
            // The ADR has no limits. If a caller advertises a limit's token, we treat it as an ordinary capability.
            let start = StartTask(Claim { limits: Vec::new(), ..claim });
            if let (ClaimOutcome::Won { attempt }, stored) = self.store.write(&start)? {
                pass.claimed(&run);
                claimed += 1;
                let id = run.id.clone();
                let execution = read_args(stored.args.as_deref())
                    .and_then(|args| execute(&run.claimed(attempt, args)))
                    .unwrap_or_else(Execution::from);
                self.end(id, execution.into(), &call.worker_id, expires_at)?;
            }
        }
        Ok(claimed)
    }

    fn plan_pass(&mut self, call: &WorkerCall) -> Result<ClaimPass, StoreError> {
        let offer = Offer::new(
            &call.advertised_capabilities,
            &call.execution_targets,
            self.config.classes.clone(),
        );
        let pauses = self.store.read(&paused_scopes())?;
        let mut plan = ClaimPlan::new(&offer, call.limit, self.store.read(&busy_keys(None))?);
        let mut next = Some(PageStart::head());
        while let Some(start) = next.take_if(|_| plan.wants_more()) {
            let page = self.store.read(&claimable_tasks(start, pauses.clone()))?;
            next = page.next;
            plan.take_page(page.rows);
        }
        Ok(plan.into_pass())
    }

    /// Stores the outcome of a task, unless this worker has lost the lease.
    fn end(
        &mut self,
        task_id: String,
        ending: Ending,
        worker_id: &str,
        expires_at: f64,
    ) -> Result<(), Error> {
        let mut transition = Transition {
            id: task_id,
            from: Some(Status::Running.as_str().into()),
            to: ending.status,
            reason: ending.reason,
            principal: Principal::system("task_worker"),
            guard: Precondition {
                leased_by: Some(worker_id.to_owned()),
                lease_expires_at: Some(expires_at),
                lease_attempts: None,
            },
            patch: Patch::default(),
            idempotency_key: None,
        };
        let exit = Exit { code: ending.exit_code, error_detail: ending.error_detail };
        let written = match self.change(transition.clone(), Some(exit)) {
            // The store refused the task's output. The task must not stay running for that reason.
            Err(Error::Store(StoreError::Sql { .. })) => {
                transition.reason.summary = "the store refused this run's own words".into();
                self.change(transition, Some(Exit { code: ending.exit_code, error_detail: None }))
            }
            other => other,
        };
        match written {
            // The row is gone: somebody removed it while the task ran.
            Ok(_) | Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }
}
