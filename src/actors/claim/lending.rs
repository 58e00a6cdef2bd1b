//! A task that waits for other tasks lends them its slot. Otherwise it would deadlock a full worker.
//!
//! Only the awaited tasks and their dependencies may borrow it, one at a time. If the head of the queue got it, a batch of
//! a thousand such parents would all start before the first child.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;

use actix::{Handler, Message, ResponseFuture};
use tracing::{Instrument, info};

use super::{ClaimActor, Pass};
use crate::actors::state::Activity;
use crate::guardian::TaskDir;
use crate::store::StoreError;

/// Claims one task for each waiting task that has not lent its slot yet. Returns how many.
#[derive(Debug, Message)]
#[rtype(result = "Result<usize, StoreError>")]
pub(crate) struct Lend;

/// Both maps have the id of the waiting task as their key.
#[derive(Default)]
pub(super) struct Loans {
    wait_files: BTreeMap<String, Vec<(PathBuf, u64)>>,
    borrowers: HashMap<String, String>,
}

impl Handler<Lend> for ClaimActor {
    type Result = ResponseFuture<Result<usize, StoreError>>;

    fn handle(&mut self, _: Lend, _: &mut Self::Context) -> Self::Result {
        let mut pass = self.pass.clone();
        pass.offer = pass.state.services.current_offer().into();
        Box::pin(async move { pass.lend().await }.instrument(self.span.clone()))
    }
}

impl Pass {
    /// Finds the running tasks that are waiting. Returns whether their waits have changed.
    pub(super) fn poll_waits(&self) -> bool {
        let with_files = |id: String| {
            let files = self.task_dir(&id)?.wait_files();
            (!files.is_empty()).then_some((id, files))
        };
        let running = self.state.running().into_iter().map(|attempt| attempt.task_id);
        let found: BTreeMap<_, _> = running.filter_map(with_files).collect();
        self.state.has_waiting_tasks.set(!found.is_empty());
        let mut loans = self.loans.borrow_mut();
        std::mem::replace(&mut loans.wait_files, found) != loans.wait_files
    }

    fn task_dir(&self, task_id: &str) -> Option<TaskDir> {
        TaskDir::of(self.state.services.slots.first()?.path(), task_id)
    }

    fn lenders(&self) -> Vec<String> {
        let (mut loans, running) = (self.loans.borrow_mut(), self.state.running());
        loans.borrowers.retain(|_, id| running.iter().any(|attempt| attempt.task_id == *id));
        loans.wait_files.keys().filter(|id| !loans.borrowers.contains_key(*id)).cloned().collect()
    }

    async fn lend(&mut self) -> Result<usize, StoreError> {
        let Some(seen) = self.may_claim().await? else { return Ok(0) };
        let (pauses, mut claimed) = (self.pauses(&seen).await?, 0);
        for lender in self.lenders() {
            let ids = self.task_dir(&lender).map(|dir| dir.awaited_ids()).unwrap_or_default();
            let mut candidates = self.plan_awaited(ids, &pauses).await?;
            if !self.state.may_lend() {
                break;
            }
            let _busy = self.state.begin(Activity::Claim);
            let chosen =
                self.choose(&mut candidates, 1, &mut self.state.services.gpus.side_round());
            for (task, held) in chosen {
                let task_id = task.id.clone();
                if self.claim_one(task, held).await? {
                    info!(%task_id, %lender, "running in the slot of a task that is waiting for it");
                    self.loans.borrow_mut().borrowers.insert(lender.clone(), task_id);
                    claimed += 1;
                }
            }
        }
        Ok(claimed)
    }
}
