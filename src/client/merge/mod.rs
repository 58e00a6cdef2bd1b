//! Merging and discarding results on request.

pub(crate) mod git_facts;
pub(crate) mod inbox;
mod plan;
mod steps;
mod target;

use std::collections::BTreeMap;

pub(super) use target::{Targets, check_target};

use super::environment::Renewed;
use super::left_out::{LeftOut, LeftOutReason, TaskRef};
use super::{NewTask, Queue, Selection};
use crate::domain::checkouts::Home;
use crate::domain::merge::{MergeRequest, ResultState};
use crate::domain::spec::Words;
use crate::environment::Variables;
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::store::meter::Stage;
use crate::store::ops::{Discard, NewBase, StoredResult, SubmitMerge, stored_results};
use crate::worktree::{Repository, WorktreeError};

/// The values that were erased when a task ended. Its check and a repair may need them.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct MergeOptions {
    /// Variables to set.
    pub env: BTreeMap<String, String>,
    /// The environment of the store's own user. With it, checks need no allow-list on a private store.
    pub caller: Option<Variables>,
    /// For a merge, a check that replaces the tasks' own. Later merges run neither.
    pub check: Option<Words>,
    /// For a merge, a setup command that replaces the tasks' own.
    pub setup: Option<Words>,
    /// For a merge, a local branch that replaces the tasks' base, also for later replies.
    pub into: Option<String>,
    /// For a merge, further paths that its isolated checks may read.
    pub check_paths: Vec<String>,
    /// For a merge, the names of further variables that they get.
    pub check_env: Vec<String>,
}

/// The outcome of a merge or discard request.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct MergeReport {
    /// The merges, or the reverts. A discard takes effect when its revert completes.
    pub queued: Vec<QueuedMerge>,
    /// The results that are discarded now.
    pub discarded: Vec<Discarded>,
    /// The selected tasks that stay as they are.
    pub skipped: Vec<LeftOut>,
    /// Warnings for the user.
    pub warnings: Vec<String>,
}

/// A task that merges or reverts the result of another one.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct QueuedMerge {
    /// The task with the result.
    pub task: TaskRef,
    /// The id of the merge or the revert.
    pub id: String,
    /// The merged branch.
    pub branch: String,
}

/// A result that was discarded.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Discarded {
    /// Its task.
    pub task: TaskRef,
    /// The branch that was deleted.
    pub branch: Option<String>,
    /// Its commit, which git keeps for 30 days.
    pub commit: Option<String>,
    /// The root of its checkout, if that is not the [current repository](Queue::in_directory).
    pub other_repository: Option<String>,
}

/// A request that is checked, but not yet carried out.
#[derive(Default)]
pub struct MergePlan {
    steps: Vec<(TaskRef, Step)>,
    caller: Option<Variables>,
    report: MergeReport,
}

/// A merge or a revert. `task` is a copy of the one with the result, and `failed` the id of an earlier merge.
struct NewMerge {
    request: Box<MergeRequest>,
    task: Box<NewTask>,
    failed: Option<String>,
    new_base: Option<NewBase>,
}

enum Step {
    Queue(NewMerge),
    /// The merge with this id is already in the queue for this branch.
    Queued(String, String),
    /// Takes the tasks out of the report, and deletes their branch in a repository.
    Discard {
        task_ids: Vec<String>,
        branch: Option<Box<StoredResult>>,
    },
}

impl MergePlan {
    /// The tasks whose checks and agents may run.
    pub fn tasks(&self) -> impl Iterator<Item = &NewTask> {
        self.steps.iter().filter_map(|(_, step)| match step {
            Step::Queue(merge) => Some(&*merge.task),
            _ => None,
        })
    }
}

impl Queue {
    /// Queues the merges of the selected tasks into `leasehold-merged/BASE`. One that has failed or needs attention must be
    /// given by its id or name.
    ///
    /// # Errors
    /// As [`Queue::select`]. [`Error::Argument`] if a task that is given by id or name cannot be merged; nothing is queued then.
    pub async fn merge(
        &self,
        selection: &Selection,
        options: &MergeOptions,
    ) -> Result<MergeReport, Error> {
        self.apply_plan(self.plan_merge(selection, options).await?).await
    }

    /// Takes the results of the selected tasks out of the report, and deletes their branches. For one that is in the merged
    /// branch, this queues a revert, which must pass the checks.
    ///
    /// # Errors
    /// As [`Queue::merge`].
    pub async fn discard(
        &self,
        selection: &Selection,
        options: &MergeOptions,
    ) -> Result<MergeReport, Error> {
        self.apply_plan(self.plan_discard(selection, options).await?).await
    }

    /// Deletes the branches of tasks whose work their base branch has. If the [current repository](Queue::in_directory) has
    /// results, those of other ones are skipped.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn discard_merged(&self) -> Result<MergeReport, Error> {
        let mut plan = MergePlan::default();
        let (results, here) = (self.read(stored_results(None)).await?, self.checkouts());
        let is_here = |result: &StoredResult| here.has(&Home::Root(result.tree.repository.clone()));
        let has_own = results.iter().any(is_here);
        for entry in self.entries(results, f64::INFINITY).await? {
            if let Some(error) = &entry.git.error {
                let label = self.labels(vec![entry.stored.task.id.clone()]).await.pop();
                let reason = LeftOutReason::GitFailed(error.clone());
                plan.report.skipped.extend(label.map(|label| LeftOut::new(label, reason)));
            } else if entry.result.state == ResultState::Taken
                && entry.git.branch.has_branch
                && !entry.is_working()
            {
                let stored = entry.stored;
                let label = self.labels(vec![stored.task.id.clone()]).await.pop();
                if has_own && !is_here(&stored) {
                    let reason = LeftOutReason::OtherRepository(stored.tree.repository);
                    plan.report.skipped.extend(label.map(|label| LeftOut::new(label, reason)));
                    continue;
                }
                let branch = Some(Box::new(stored));
                plan.steps.extend(label.zip(Some(Step::Discard { task_ids: Vec::new(), branch })));
            }
        }
        self.apply_plan(plan).await
    }

    /// The first half of [`Queue::merge`].
    ///
    /// # Errors
    /// As [`Queue::merge`].
    pub(crate) async fn plan_merge(
        &self,
        selection: &Selection,
        options: &MergeOptions,
    ) -> Result<MergePlan, Error> {
        self.plan(selection, options, false).await
    }

    /// The first half of [`Queue::discard`].
    ///
    /// # Errors
    /// As [`Queue::merge`].
    pub(crate) async fn plan_discard(
        &self,
        selection: &Selection,
        options: &MergeOptions,
    ) -> Result<MergePlan, Error> {
        self.plan(selection, options, true).await
    }

    /// The second half of [`Queue::merge`] and [`Queue::discard`].
    ///
    /// # Errors
    /// [`Error::Store`] stops half way.
    pub(crate) async fn apply_plan(&self, plan: MergePlan) -> Result<MergeReport, Error> {
        let MergePlan { steps, caller, mut report } = plan;
        let is_alone = steps.len() == 1;
        self.meter.reach(Stage::Storing, 0, steps.len());
        let mut joint = Vec::new();
        let mut others = Vec::new();
        for (task, step) in steps {
            match step {
                Step::Queue(merge) if merge.request.is_revert || merge.request.is_restored => {
                    joint.push((task, merge))
                }
                step => others.push((task, step)),
            }
        }
        // Store these together, since the first one does the work of the others too.
        if !joint.is_empty() {
            let count = joint.len();
            let queued = self.queue_merges(joint, caller.as_ref(), &mut report);
            self.meter.count(count, queued, |()| count).await?;
        }
        for (task, step) in others {
            let applied = self.apply_step(task, step, caller.as_ref(), is_alone, &mut report);
            self.meter.count(1, applied, |is_done| usize::from(*is_done)).await?;
        }
        Ok(report)
    }

    /// Queues these in one transaction.
    async fn queue_merges(
        &self,
        merges: Vec<(TaskRef, NewMerge)>,
        caller: Option<&Variables>,
        report: &mut MergeReport,
    ) -> Result<(), Error> {
        let mut submits = Vec::new();
        let mut queued = Vec::new();
        let mut renewed = Renewed::default();
        for (task, NewMerge { request, task: source, failed, new_base }) in merges {
            let is_confined = source.settings.is_confined();
            let mut merge = source.into_merge(&request);
            merge.settings.submitter = self.identity().map(str::to_owned);
            // The checks of other tasks run too. A client may cause that only if it could already run one.
            merge.settings.permitted = match caller {
                Some(_) => self.url().check_private().is_ok(),
                None => merge.settings.permitted && !is_confined,
            };
            self.renew(&mut merge.settings, caller, &mut renewed)?;
            let submit = self.checked_step(merge)?;
            queued.push(QueuedMerge {
                task,
                id: submit.id.clone(),
                branch: request.merged_branch(),
            });
            submits.push(SubmitMerge { submit, failed, new_base });
        }
        let first = queued.first().map(|merge| merge.id.clone()).unwrap_or_default();
        let stored = self.insert(submits, &[&first]).await;
        let mut warnings =
            self.queued(stored.map(|_| first).map_err(Into::into), renewed).await?.warnings;
        warnings.retain(|warning| !report.warnings.contains(warning));
        report.warnings.extend(warnings);
        report.queued.extend(queued);
        Ok(())
    }

    /// Returns whether the step has changed something.
    async fn apply_step(
        &self,
        task: TaskRef,
        step: Step,
        caller: Option<&Variables>,
        is_alone: bool,
        report: &mut MergeReport,
    ) -> Result<bool, Error> {
        match step {
            Step::Queued(id, branch) => {
                report.queued.push(QueuedMerge { task, id, branch });
                return Ok(false);
            }
            Step::Queue(merge) => self.queue_merges(vec![(task, merge)], caller, report).await?,
            Step::Discard { task_ids, branch } => {
                let at = self.shared.clock.now();
                let other_repository = branch
                    .as_ref()
                    .map(|result| result.tree.repository.clone())
                    .filter(|path| self.checkouts().excludes(&Home::Root(path.clone())));
                let deleted = match branch {
                    Some(result) => {
                        let StoredResult { tree, work, base_branch, .. } = *result;
                        in_repository(&tree.repository, move |it| {
                            it.discard(&work, &base_branch, at)
                        })
                        .await
                    }
                    None => Ok((None, None)),
                };
                match deleted {
                    Ok((branch, commit)) => {
                        self.write(Discard { task_ids, at }).await?;
                        report.discarded.push(Discarded { task, branch, commit, other_repository });
                    }
                    Err(error) => {
                        let error =
                            refusal("discarded", &task, &error.to_string(), "then discard it");
                        if is_alone {
                            return Err(error);
                        }
                        report.skipped.push(LeftOut::new(task, error.into()));
                        return Ok(false);
                    }
                }
            }
        }
        Ok(true)
    }
}

fn refusal(verb: &str, task: &TaskRef, why: &str, rule: &'static str) -> Error {
    InvalidArgument { what: "the task", given: format!("{verb} ({task}), since {why}"), rule }
        .into()
}

pub(crate) async fn in_repository<T: Send + 'static>(
    checkout: &str,
    work: impl FnOnce(&Repository) -> Result<T, WorktreeError> + Send + 'static,
) -> Result<T, WorktreeError> {
    let checkout = checkout.to_owned();
    off_thread(move || work(&Repository::open(&checkout, None)?)).await?
}
