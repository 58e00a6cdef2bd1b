//! Merges and discards for HTTP and MCP, and their part in a wait.

use std::time::Duration;

use leasehold::Queue;
use leasehold::client::{MergeOptions, Selection, StuckTask, WorkState};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::worktree::TARGET;
use leasehold::internal::store::Run;
use leasehold::internal::waits::{Obstacle, WaitOutcome, deciding_step, take_stuck, unmerged};
use leasehold::internal::{MergePlan, stretched};
use leasehold::internal::{Sort, impatient, open_failures};
use leasehold::types::Batch;

use super::Web;
use super::answers::{ShownBatch, Task, WholeTask};
use super::forms::MergeForm;
use super::problem::{Answer, Problem};
use crate::view::merges::{Decision, Merges};
use crate::view::tasks::outcome_of;

/// The rest of a response does not wait longer for git.
pub(super) fn git_timeout() -> Duration {
    stretched(Duration::from_secs(5))
}

/// How many merges the answer for a batch names.
const MAX_NAMED: usize = 5;

impl Web {
    /// Merges or discards the results of a task or a batch. That may run their checks and agents, as a reply does.
    pub(super) async fn decide(
        &self,
        decision: Decision,
        word: &str,
        form: MergeForm,
    ) -> Answer<Merges> {
        let web = self.for_follow_up(!form.env.is_empty(), decision.verb())?;
        let plan = web.plan(decision, word, form).await?;
        Ok(Merges::of(&web.queue.apply_plan(plan).await?, decision))
    }

    /// Why the button for a decision would be refused. Nothing if git does not answer in time.
    pub(super) async fn decision_refusal(&self, decision: Decision, id: &str) -> Option<Problem> {
        let plan =
            self.reviewer.as_deref().unwrap_or(self).plan(decision, id, MergeForm::default());
        tokio::time::timeout(git_timeout(), plan).await.ok()?.err()
    }

    async fn plan(&self, decision: Decision, word: &str, form: MergeForm) -> Answer<MergePlan> {
        self.allow_variables(form.env.keys())?;
        if decision == Decision::Discard && form.into.is_some() {
            return Err(Problem::invalid("into applies only to a merge"));
        }
        // A pattern is not found.
        self.queue.lookup(word).await?;
        let selection = Selection::of([word]);
        let mut options = MergeOptions::default();
        options.env = form.env;
        options.into = form.into;
        options.caller = self.caller_variables();
        let plan = match decision {
            Decision::Merge => self.queue.plan_merge(&selection, &options).await?,
            Decision::Discard => self.queue.plan_discard(&selection, &options).await?,
        };
        plan.tasks().try_for_each(|task| self.authorize_follow_up(task, decision.verb()))?;
        Ok(plan)
    }

    /// The queue for showing work. If git does not answer in time, its state is unknown.
    pub(super) fn impatient(&self) -> Queue {
        impatient(&self.queue, git_timeout())
    }

    /// The batch with the states of its work.
    pub(super) async fn tallied(&self, mut batch: Batch) -> Answer<Batch> {
        self.impatient().tally_work(&mut batch).await?;
        Ok(batch)
    }

    /// The first tasks of a batch that need their user, and how many do. Of plain commands, these are up to `limit` failures and
    /// as many warnings.
    pub(super) async fn needing_user(
        &self,
        batch: &Batch,
        limit: u32,
    ) -> Answer<(Vec<Task>, usize)> {
        let pieces = self.impatient().tally_work(&mut batch.clone()).await?;
        if !pieces.is_empty() {
            let stuck = pieces.into_iter().filter(|(_, work)| work.state == WorkState::NeedsYou);
            let stuck = Vec::from_iter(stuck.map(|(task, _)| task));
            let first = &stuck[..stuck.len().min(limit as usize)];
            return Ok((self.shown(first).await?, stuck.len()));
        }
        let mut rows = open_failures(&self.queue, batch, limit).await?;
        rows.extend(self.queue.batch_attention(batch).await?.into_iter().take(limit as usize));
        let tasks =
            self.queue.tasks_by_id(rows.into_iter().map(|row| row.task_id).collect()).await?;
        Ok((self.shown(&tasks).await?, batch.counts.open_failures() + batch.counts.attention))
    }

    /// A task after a wait. Clients take `completed` for success, so it reports the status of an unfinished or failed merge.
    pub(super) async fn awaited_task(&self, run: &Run) -> Answer<WholeTask> {
        // The merge is looked up for the status that the response has, and the result must not be older than the merge.
        let detail = self.queue.detail(&run.id).await?;
        let mut whole = self.described(&detail).await?;
        let mut last = detail.task.clone();
        if let Some((step, outcome)) = deciding_step(&self.queue, &detail.task).await? {
            last = step.clone();
            whole.task.reason = Some(in_words(&step, outcome));
            whole.task.exit_code = outcome.process_code;
            whole.task.status = outcome.status.map_or(step.status, |status| status.to_string());
        }
        let stuck = take_stuck(&self.impatient(), &mut vec![last]).await?;
        whole.stuck_behind = stuck.into_iter().next().map(|it| it.behind.id);
        Ok(WholeTask { result: self.described(&detail).await?.result, ..whole })
    }

    /// As [`Web::awaited_task`]. The warnings name the first open merges.
    pub(super) async fn awaited_batch(&self, batch: &Batch) -> Answer<ShownBatch> {
        let mut shown = ShownBatch::from(self.tallied(batch.clone()).await?);
        if !batch.has_ended() {
            let stuck = self.impatient().stuck_rest(batch).await?;
            shown.warnings = StuckTask::in_words(&stuck);
            shown.stuck_behind = stuck.into_iter().next().map(|it| it.behind.id);
            return Ok(shown);
        }
        let mut last = self.queue.last_merges_of_batch(&batch.id).await?;
        let mut merges = unmerged(&last);
        let stuck = take_stuck(&self.impatient(), &mut last).await?;
        if last.iter().all(Run::has_ended) {
            shown.stuck_behind = stuck.into_iter().next().map(|it| it.behind.id);
        }
        merges.sort_on(Obstacle::has_ended);
        if let Some(first) = merges.first() {
            shown.status =
                if first.has_ended() { Status::Failed } else { Status::Running }.as_str();
        }
        let steps =
            Vec::from_iter(merges.iter().filter_map(|it| Some((it.task.as_ref()?, it.outcome))));
        let states = self.impatient().work_states(steps.iter().map(|(step, _)| *step)).await?;
        let is_dropped =
            |step: &Run| states.get(&step.id).is_some_and(|work| work.state == WorkState::Dropped);
        let open = steps.iter().filter(|(step, _)| !is_dropped(step)).take(MAX_NAMED);
        shown.warnings = open.map(|(step, outcome)| in_words(step, *outcome)).collect();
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
        let (first, _) = self.queue.first_tasks(batch, &[], 1).await?;
        Ok(first.iter().any(|task| task.execution_target.as_deref() == Some(TARGET)))
    }
}

/// Such as `merge failed (task 7f3a01c2): conflicts in a.py`.
pub(super) fn in_words(merge: &Run, outcome: WaitOutcome) -> String {
    let status = outcome.status.map_or(&*merge.status, |status| status.as_str());
    let why = outcome_of(merge).map(|why| format!(": {why}")).unwrap_or_default();
    masked(&format!("merge {status} (task {:.8}){why}", merge.id))
}
