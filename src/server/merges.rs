//! Merges and discards for HTTP and MCP, and their part in a wait.

use std::collections::BTreeMap;
use std::time::Duration;

use leasehold::client::{MergeOptions, MergePlan, Selection, TaskResult};
use leasehold::domain::secret::masked;
use leasehold::domain::status::Status;
use leasehold::domain::worktree::TARGET;
use leasehold::internal::{Sort, is_completed_merge};
use leasehold::store::Run;
use leasehold::types::Batch;

use super::Web;
use super::answers::{ShownBatch, WholeTask};
use super::problem::{Answer, Problem};
use crate::view::merges::{Decision, Merges, REPAIR};
use crate::view::tasks::outcome_of;

/// The rest of a response does not wait longer for git.
pub(super) const GIT_TIMEOUT: Duration = Duration::from_secs(5);
/// How many merges the answer for a batch names.
const MAX_NAMED: usize = 5;

impl Web {
    /// Merges or discards the results of a task or a batch. That may run their checks and agents, as a reply does.
    pub(super) async fn decide(
        &self,
        decision: Decision,
        word: &str,
        env: BTreeMap<String, String>,
    ) -> Answer<Merges> {
        let web = self.for_follow_up(!env.is_empty(), decision.verb())?;
        let plan = web.plan(decision, word, env).await?;
        Ok(Merges::of(&web.queue.apply_plan(plan).await?, decision))
    }

    /// Why the button for a decision would be refused. Nothing if git does not answer in time.
    pub(super) async fn decision_refusal(&self, decision: Decision, id: &str) -> Option<Problem> {
        let plan = self.reviewer.as_deref().unwrap_or(self).plan(decision, id, BTreeMap::new());
        tokio::time::timeout(GIT_TIMEOUT, plan).await.ok()?.err()
    }

    async fn plan(
        &self,
        decision: Decision,
        word: &str,
        env: BTreeMap<String, String>,
    ) -> Answer<MergePlan> {
        self.allow_variables(env.keys())?;
        // A pattern is not found.
        self.queue.lookup(word).await?;
        let selection = Selection::of([word]);
        let mut options = MergeOptions::default();
        (options.env, options.caller) = (env, self.caller_variables());
        let plan = match decision {
            Decision::Merge => self.queue.plan_merge(&selection, &options).await?,
            Decision::Discard => self.queue.plan_discard(&selection, &options).await?,
        };
        plan.tasks().try_for_each(|task| self.authorize_follow_up(task, decision.verb()))?;
        Ok(plan)
    }

    /// The merge status of a task. Nothing if git does not answer in time.
    pub(super) async fn task_result(&self, task: &Run) -> Answer<Option<TaskResult>> {
        if !task.has_ended() {
            return Ok(None);
        }
        let result = tokio::time::timeout(GIT_TIMEOUT, self.queue.task_result(&task.id)).await;
        Ok(result.unwrap_or(Ok(None))?)
    }

    /// The merge or repair that decides the outcome of a wait in place of this task.
    pub(super) async fn deciding_merge(&self, task: &Run) -> Answer<Option<Run>> {
        if !task.has_ended() || task.execution_target.as_deref() != Some(TARGET) {
            return Ok(None);
        }
        let last = self.queue.last_merges(vec![task.id.clone()]).await?;
        // The name of a task also means its repairs.
        let stored = self.queue.stored_task(task).await;
        let is_repair = stored.is_ok_and(|it| it.settings.options().given().contains_key(REPAIR));
        // A merge or a repair that was handed on has not failed for good.
        let successor = last.first().filter(|_| is_repair || task.is_merge()).cloned();
        Ok(open(last).pop().or(successor))
    }

    /// A task after a wait. Clients take `completed` for success, so it reports the status of an unfinished or failed merge.
    pub(super) async fn awaited_task(&self, run: &Run) -> Answer<WholeTask> {
        // The merge is looked up for the status that the response has, and the result must not be older than the merge.
        let detail = self.queue.detail(&run.id).await?;
        let mut whole = self.described(&detail).await?;
        if let Some(merge) = self.deciding_merge(&detail.task).await? {
            whole.task.reason = Some(in_words(&merge));
            whole.task.exit_code = merge.exit_code.filter(|_| merge.has_ended());
            whole.task.status = merge.status;
        }
        Ok(WholeTask { result: self.task_result(&detail.task).await?, ..whole })
    }

    /// As [`Web::awaited_task`]. The warnings name the first open merges.
    pub(super) async fn awaited_batch(&self, batch: &Batch) -> Answer<ShownBatch> {
        let mut shown = ShownBatch::from(batch.clone());
        if !batch.has_ended() {
            return Ok(shown);
        }
        let merges = open(self.queue.last_merges_of_batch(&batch.id).await?);
        if let Some(first) = merges.first() {
            shown.status =
                if first.has_ended() { Status::Failed } else { Status::Running }.as_str();
        }
        shown.warnings = merges.iter().take(MAX_NAMED).map(in_words).collect();
        Ok(shown)
    }

    /// As [`Web::decision_refusal`]. The tasks of a batch share their settings, so the first one stands for all, without git.
    pub(super) async fn batch_merge_refusal(&self, batch: &Batch) -> Option<Problem> {
        let first = self.first_of(batch, &[Status::Completed]).await.ok()??;
        if self.queue.worktree(&first.id).await.ok()?.is_some_and(|tree| tree.remote.is_some()) {
            return self.decision_refusal(Decision::Merge, &first.id).await;
        }
        let task = self.queue.stored_task(&first).await.ok()?;
        self.reviewer.as_deref().unwrap_or(self).authorize_follow_up(&task, "merge").err()
    }

    pub(super) async fn has_worktrees(&self, batch: &Batch) -> Answer<bool> {
        let first = self.first_of(batch, &[]).await?;
        // The first task may have been removed.
        Ok(first.is_none_or(|task| task.execution_target.as_deref() == Some(TARGET)))
    }
}

/// The last merges, reverts and repairs that have not succeeded, the unfinished ones first.
fn open(mut merges: Vec<Run>) -> Vec<Run> {
    merges.retain(|last| !is_completed_merge(last));
    // A task or a repair that no merge follows is unmerged.
    for repair in merges.iter_mut().filter(|last| last.state() == Some(Status::Completed)) {
        (repair.status, repair.exit_code) = (Status::Failed.to_string(), None);
    }
    merges.sort_on(Run::has_ended);
    merges
}

/// Such as `merge failed (task 7f3a01c2): conflicts in a.py`.
pub(super) fn in_words(merge: &Run) -> String {
    let why = outcome_of(merge).map(|why| format!(": {why}")).unwrap_or_default();
    masked(&format!("merge {} (task {:.8}){why}", merge.status, merge.id))
}
