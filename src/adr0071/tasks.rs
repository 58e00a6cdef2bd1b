//! Submitting, cancelling and changing tasks (ADR-0071 D1 to D3).

use super::StateDb;
use crate::client::validate::Validator;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::idempotency_key::IdempotencyKey;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::task::TaskApplication;
use crate::domain::transition::{
    DispatchTransition, Entity, Patch, Precondition, Principal, Transition, TransitionRefusal,
    TransitionRequest, TransitionResult,
};
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{ChangeDispatch, ChangeStatus, Exit, find_task};

impl StateDb {
    /// Checks a task, inserts it as one queued run and returns its id.
    ///
    /// # Errors
    /// [`Error::Submit`] for the first rule of ADR-0071 D1 that the task breaks. Nothing was written then.
    pub fn submit_task(&mut self, app: &TaskApplication) -> Result<String, Error> {
        let submit =
            Validator::new(&self.config).one(app.clone().into(), &*self.clock, &*self.ids)?;
        Error::or_id(self.store.write(&submit)?, &submit)
    }

    /// Cancels a task that no worker has claimed yet. Returns `false` if it was too late.
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is no such task.
    pub fn cancel_task(&mut self, task_id: &str, principal: &Principal) -> Result<bool, Error> {
        let summary = "task application cancelled before lease";
        let transition = Transition {
            id: task_id.to_owned(),
            from: Some(Status::Queued.as_str().into()),
            to: Status::Cancelled,
            reason: Reason::new(ReasonCode::CANCELLED_ORCHESTRATOR, summary),
            principal: principal.clone(),
            guard: Precondition::default(),
            patch: Patch::default(),
            idempotency_key: None,
        };
        Ok(self.change(transition, None)?.is_applied())
    }

    /// Changes the status of a task and writes one transition (ADR-0071 D3).
    ///
    /// With [`Config::idempotency`](crate::Config::idempotency) a repeated request with the same key returns the first
    /// result and writes nothing. Refused requests and conflicts do not use up the key.
    ///
    /// # Errors
    /// [`Error::Transition`] for a request that breaks a rule, [`Error::NotFound`] for a missing task,
    /// [`Error::TransitionKeyTaken`] if the key belongs to another change of the task. A status or precondition that does
    /// not match is [`TransitionResult::Conflict`] and no error.
    pub fn transition(
        &mut self,
        request: &TransitionRequest,
        guard: Precondition,
        patch: Patch,
    ) -> Result<TransitionResult, Error> {
        let transition = request.check(guard, patch)?;
        self.change(transition, None)
    }

    /// Applies a checked change.
    ///
    /// # Errors
    /// As [`StateDb::transition`].
    pub fn change(
        &mut self,
        transition: Transition,
        exit: Option<Exit>,
    ) -> Result<TransitionResult, Error> {
        refuse_nul(&transition)?;
        let change = ChangeStatus {
            key: self.key_of(&transition)?,
            transition,
            exit,
            asks_event: self.config.idempotency,
            at: self.clock.now(),
            transition_id: self.ids.transition_id(),
        };
        let of = (Entity::ScheduleRun, change.transition.id.clone());
        Error::or_outcome(self.store.write(&change)?, of, change.key.as_ref())
    }

    /// Changes the status of a notification and writes one transition (ADR-0071 D3).
    ///
    /// # Errors
    /// As [`StateDb::transition`].
    pub fn change_dispatch(
        &mut self,
        transition: DispatchTransition,
    ) -> Result<TransitionResult<DispatchStatus>, Error> {
        refuse_nul(&transition)?;
        let key = self.key_of(&transition)?;
        let (at, transition_id) = (self.clock.now(), self.ids.transition_id());
        let change = ChangeDispatch { transition, key, at, transition_id };
        let of = (Entity::Dispatch, change.transition.id.clone());
        Error::or_outcome(self.store.write(&change)?, of, change.key.as_ref())
    }

    fn key_of<S, G, P>(
        &self,
        transition: &Transition<S, G, P>,
    ) -> Result<Option<IdempotencyKey>, TransitionRefusal> {
        if self.config.idempotency { transition.key() } else { Ok(None) }
    }

    /// Returns the row of a task.
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is none.
    pub fn run(&mut self, task_id: &str) -> Result<Run, Error> {
        let missing = || Error::NotFound { entity: "task", id: task_id.to_owned() };
        // PostgreSQL would call a question for such an id an error.
        if task_id.contains('\0') {
            return Err(missing());
        }
        self.read(&find_task(task_id.to_owned()))?.ok_or_else(missing)
    }
}

fn refuse_nul<S, G, P>(transition: &Transition<S, G, P>) -> Result<(), TransitionRefusal> {
    let ids = [&transition.id, &transition.principal.id];
    if ids.into_iter().any(|id| id.contains('\0')) { Err(TransitionRefusal::Nul) } else { Ok(()) }
}
