//! Merging and discarding results on request.

pub(super) mod inbox;
mod steps;

use std::collections::{BTreeMap, HashMap, HashSet};

use inbox::Entry;

use super::copy::copy_of;
use super::environment::Renewed;
use super::left_out::{LeftOut, TaskRef};
use super::selection::{Selected, Selection};
use super::{NewTask, Queue};
use crate::domain::merge::{MergeRequest, ResultState, Work, base_branch};
use crate::domain::redrive::NewTry;
use crate::domain::status::Status;
use crate::environment::Variables;
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::report::phrases::attention_of;
use crate::store::ops::{Discard, SubmitMerge, has_open_reply, stored_results};
use crate::store::{Run, StoreUrl};
use crate::worktree::{Repository, WorktreeError};

/// The values that were erased when a task ended. Its check and a repair may need them.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct MergeOptions {
    /// Variables to set.
    pub env: BTreeMap<String, String>,
    /// The environment of the store's own user. With it, checks need no allow-list on a private store.
    pub caller: Option<Variables>,
}

/// What a request to merge or to discard has done.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct MergeReport {
    /// The merges, or the reverts. A discard takes effect when its revert completes.
    pub queued: Vec<QueuedMerge>,
    /// The results that are discarded now.
    pub discarded: Vec<Discarded>,
    /// The selected tasks that stay as they are.
    pub skipped: Vec<LeftOut>,
    /// What the user should know.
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
}

/// A request that is checked, but not yet carried out.
#[doc(hidden)]
#[derive(Default)]
pub struct MergePlan {
    steps: Vec<(TaskRef, Step)>,
    caller: Option<Variables>,
    report: MergeReport,
}

enum Step {
    /// `task` is a copy of the one with the result, and `failed` the id of an earlier merge.
    Queue { request: MergeRequest, task: Box<NewTask>, failed: Option<String> },
    /// The merge with this id is already in the queue for this branch.
    Queued(String, String),
    /// Takes the tasks out of the report, and deletes their branch in a repository.
    Discard { task_ids: Vec<String>, branch: Option<(String, Work)> },
}

impl MergePlan {
    /// The tasks whose checks and agents may run.
    pub fn tasks(&self) -> impl Iterator<Item = &NewTask> {
        self.steps.iter().filter_map(|(_, step)| match step {
            Step::Queue { task, .. } => Some(&**task),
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

    /// Deletes the branches of tasks whose work their base branch has.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn discard_merged(&self) -> Result<MergeReport, Error> {
        let mut plan = MergePlan::default();
        for entry in
            self.inbox(self.read(stored_results(None)).await?, f64::INFINITY).await?.entries
        {
            if entry.result.state == ResultState::Taken
                && entry.standing.has_branch
                && !self.is_working(&entry).await?
            {
                let stored = entry.stored;
                let branch = Some((stored.tree.repository, stored.work));
                let label = self.labels(vec![stored.task.id]).await.pop();
                plan.steps.extend(label.zip(Some(Step::Discard { task_ids: Vec::new(), branch })));
            }
        }
        self.apply_plan(plan).await
    }

    /// The first half of [`Queue::merge`].
    ///
    /// # Errors
    /// As [`Queue::merge`].
    #[doc(hidden)]
    pub async fn plan_merge(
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
    #[doc(hidden)]
    pub async fn plan_discard(
        &self,
        selection: &Selection,
        options: &MergeOptions,
    ) -> Result<MergePlan, Error> {
        let mut plan = self.plan(selection, options, true).await?;
        // Later work may build on earlier work.
        plan.steps.reverse();
        Ok(plan)
    }

    async fn plan(
        &self,
        selection: &Selection,
        options: &MergeOptions,
        discards: bool,
    ) -> Result<MergePlan, Error> {
        let mut selected = self.select_labelled(&selection.clone().without_retried()).await?;
        selected.retain(|one| one.is_admitted);
        let mut ids = Vec::new();
        for one in &selected {
            ids.push(self.source_of(&one.task).await?);
        }
        let entries = self.inbox_of(ids.clone()).await?;
        let by_task: HashMap<&String, &Entry> = entries
            .iter()
            .flat_map(|entry| entry.stored.task_ids.iter().map(move |id| (id, entry)))
            .collect();
        let mut selected: Vec<_> =
            selected.into_iter().zip(ids.iter().map(|id| by_task.get(id).copied())).collect();
        if discards {
            let merged_at = |entry: &Option<&Entry>| {
                entry.and_then(|it| it.stored.last_merge.as_ref()?.updated_at).unwrap_or(0.0)
            };
            selected.sort_by(|(_, a), (_, b)| merged_at(a).total_cmp(&merged_at(b)));
        }
        let mut plan = MergePlan { caller: options.caller.clone(), ..MergePlan::default() };
        let mut seen = HashSet::new();
        for (mut one, entry) in selected {
            if let Some(reason) = one.passed_over.take() {
                plan.report.skipped.push(LeftOut::new(one.label, reason));
                continue;
            }
            if entry.is_some_and(|entry| seen.contains(&entry.stored.work.tree_id)) {
                continue;
            }
            let step = match discards {
                true => self.discard_step(&one, entry, options).await,
                false => self.merge_step(&one, entry, options).await,
            };
            let taken = entry.filter(|entry| entry.result.state == ResultState::Taken);
            match step {
                Ok(step) => {
                    plan.report.warnings.extend(taken.map(|entry| {
                        format!("{} is {}, where it stays", one.label, entry.result.in_words())
                    }));
                    seen.extend(entry.map(|entry| &entry.stored.work.tree_id));
                    plan.steps.push((one.label, step));
                }
                Err(error) if one.is_named && (discards || taken.is_none()) => return Err(error),
                Err(error) => plan.report.skipped.push(LeftOut::new(one.label, error.into())),
            }
        }
        Ok(plan)
    }

    /// A merge stands for its task, and a reply that has not started for its session.
    async fn source_of(&self, task: &Run) -> Result<String, Error> {
        if let Some(request) = task.merge_request() {
            return Ok(request.task);
        }
        let settings = self.settings_of(task).await?.and_then(|stored| stored.settings.ok());
        let first =
            settings.as_ref().and_then(|it| it.reply_to()).filter(|_| task.lease_attempts == 0);
        Ok(first.unwrap_or(&task.id).into())
    }

    async fn is_working(&self, Entry { stored, .. }: &Entry) -> Result<bool, Error> {
        Ok(!stored.task.has_ended()
            || self.read(has_open_reply(stored.work.tree_id.clone())).await?)
    }

    async fn merge_step(
        &self,
        one: &Selected,
        entry: Option<&Entry>,
        options: &MergeOptions,
    ) -> Result<Step, Error> {
        let refused = |why: &str, rule| Err(refusal("merged", &one.label, why, rule));
        let unfinished = || refused("it has not ended", "wait for it, or queue tasks with --merge");
        let Some(entry @ Entry { stored, result, .. }) = entry else {
            return match one.task.has_ended() {
                true => refused("it has no branch", "only a task that ran with --worktree has one"),
                false => unfinished(),
            };
        };
        if let Some(last) = stored.last_merge.as_ref().filter(|last| !last.has_ended()) {
            return match last.merge_request().is_some_and(|request| request.is_revert) {
                true => refused("it is being discarded", "wait for its revert, or cancel that"),
                false => Ok(Step::Queued(last.id.clone(), result.merged_branch.clone())),
            };
        }
        let latest = self.task(&stored.tree.task_id).await?;
        let is_sound =
            |task: &Run| task.state() == Some(Status::Completed) && attention_of(task).is_none();
        if self.is_working(entry).await? {
            return unfinished();
        } else if !stored.tree.is_committed {
            return refused(
                "its work is not committed",
                "`leasehold clean TASK --worktrees` tries that again",
            );
        } else if stored.work.branch.is_none() {
            return refused("it has no changes", "there is nothing to do");
        } else if result.state == ResultState::Taken {
            return refused(&format!("it is {}", result.in_words()), "there is nothing to do");
        } else if !one.is_named
            && matches!(result.state, ResultState::Discarded | ResultState::Deleted)
        {
            return refused("it was discarded", "name it to merge it anyway");
        } else if !(one.is_named || is_sound(&latest) || result.state == ResultState::Merged) {
            return refused("it needs attention", "name it to merge it anyway");
        }
        let base = stored.base_branch.clone();
        let objection = in_repository(&stored.tree.repository, move |it| Ok(it.objection(&base)));
        if let Some((why, advice)) =
            objection.await.ok().flatten().filter(|_| self.is_here(&stored.tree))
        {
            return refused(&why, advice);
        }
        let accepted = [&stored.task, &latest].map(|task| attention_of(task).unwrap_or_default());
        let request = MergeRequest {
            accepted: Some(accepted.join("; ")),
            is_restored: matches!(result.state, ResultState::Discarded | ResultState::Deleted),
            ..stored.into()
        };
        self.queue_step(entry, request, options).await
    }

    async fn discard_step(
        &self,
        one: &Selected,
        entry: Option<&Entry>,
        options: &MergeOptions,
    ) -> Result<Step, Error> {
        let refused = |why: &str, rule| Err(refusal("discarded", &one.label, why, rule));
        let unfinished =
            || refused("it is still waiting, running or being merged", "wait for it, or cancel it");
        let mut task_ids = vec![one.task.id.clone()];
        let Some(entry @ Entry { stored, result, standing }) = entry else {
            return if one.task.has_ended() {
                Ok(Step::Discard { task_ids, branch: None })
            } else {
                unfinished()
            };
        };
        if result.state == ResultState::Merging || self.is_working(entry).await? {
            return unfinished();
        }
        let (path, name) =
            (&stored.tree.repository, stored.work.branch.clone().unwrap_or_default());
        let checked_out = in_repository(path, move |it| Ok(it.checked_out(&name))).await;
        if let Some(why) = checked_out.ok().flatten().filter(|_| standing.has_branch) {
            return refused(&why, "then discard it");
        }
        let is_here = self.is_here(&stored.tree);
        let is_gone = stored.work.branch.is_none()
            || stored.is_discarded
            || is_here && !std::path::Path::new(path).exists();
        // A worker also deletes a branch that only its host has.
        let is_elsewhere = !is_here && standing.state == ResultState::Unknown;
        if !is_gone && (is_elsewhere || entry.is_held() && result.state != ResultState::Taken) {
            let request =
                MergeRequest { is_revert: true, accepted: Some(String::new()), ..stored.into() };
            return self.queue_step(entry, request, options).await;
        }
        task_ids.extend_from_slice(&stored.task_ids);
        Ok(Step::Discard {
            task_ids,
            branch: (!is_gone).then(|| (path.clone(), stored.work.clone())),
        })
    }

    async fn queue_step(
        &self,
        entry: &Entry,
        request: MergeRequest,
        options: &MergeOptions,
    ) -> Result<Step, Error> {
        let (task, new) = (
            self.task(&request.task).await?,
            NewTry { env: options.env.clone(), ..NewTry::default() },
        );
        let settings = self.settings_of(&task).await?;
        let task = Box::new(copy_of(task, settings, &new, options.caller.as_ref())?);
        let failed =
            entry.stored.last_merge.as_ref().filter(|it| it.state() != Some(Status::Completed));
        Ok(Step::Queue { request, task, failed: failed.map(|last| last.id.clone()) })
    }

    /// The second half of [`Queue::merge`] and [`Queue::discard`].
    ///
    /// # Errors
    /// [`Error::Store`] stops half way.
    #[doc(hidden)]
    pub async fn apply_plan(&self, plan: MergePlan) -> Result<MergeReport, Error> {
        let MergePlan { steps, caller, mut report } = plan;
        let is_alone = steps.len() == 1;
        for (task, step) in steps {
            match step {
                Step::Queued(id, branch) => report.queued.push(QueuedMerge { task, id, branch }),
                Step::Queue { request, task: source, failed } => {
                    let is_confined = source.settings.is_confined();
                    let (mut merge, mut renewed) =
                        (source.into_merge(&request), Renewed::default());
                    merge.settings.submitter = self.identity().map(str::to_owned);
                    // The checks of other tasks run too. A client may cause that only if it could already run one.
                    merge.settings.permitted = match caller {
                        Some(_) => self.url().check_private().is_ok(),
                        None => merge.settings.permitted && !is_confined,
                    };
                    self.renew(&mut merge.settings, caller.as_ref(), &mut renewed)?;
                    let submit = self.checked_step(merge)?;
                    let id = submit.id.clone();
                    let stored = self.insert(SubmitMerge { submit, failed }, &[&id]).await;
                    let mut queued =
                        self.queued(stored.map(|_| id).map_err(Into::into), renewed).await?;
                    queued.warnings.retain(|warning| !report.warnings.contains(warning));
                    report.warnings.extend(queued.warnings);
                    report.queued.push(QueuedMerge {
                        task,
                        id: queued.id,
                        branch: request.merged_branch(),
                    });
                }
                Step::Discard { task_ids, branch } => {
                    let at = self.shared.clock.now();
                    let deleted = match branch {
                        Some((path, work)) => {
                            in_repository(&path, move |it| it.discard(&work, at)).await
                        }
                        None => Ok((None, None)),
                    };
                    match deleted {
                        Ok((branch, commit)) => {
                            self.write(Discard { task_ids, at }).await?;
                            report.discarded.push(Discarded { task, branch, commit });
                        }
                        Err(error) => {
                            let error =
                                refusal("discarded", &task, &error.to_string(), "then discard it");
                            if is_alone {
                                return Err(error);
                            }
                            report.skipped.push(LeftOut::new(task, error.into()));
                        }
                    }
                }
            }
        }
        Ok(report)
    }

    /// Binds a task with the option `merge` to this repository, if other hosts may have clones at its path.
    pub(super) fn bind_to_repository(&self, task: &mut NewTask, identity: Option<u64>) {
        let mut options = task.settings.options();
        options.merge_repository = identity.filter(|_| matches!(self.url(), StoreUrl::Postgres(_)));
        task.settings.set_options(&options);
    }
}

/// The identities of the repositories that have passed [`check_target`], by path and base.
pub(super) type Targets = HashMap<(String, String), Option<u64>>;

/// Refuses a task with the option `merge` whose base can have no merged branch. Returns the identity of its repository.
pub(super) async fn check_target(
    task: &NewTask,
    known: &mut Targets,
) -> Result<Option<u64>, Error> {
    let origin = task.settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
    let Some(origin) = origin.filter(|_| task.settings.options().merge) else { return Ok(None) };
    let key = (origin.repository.clone(), base_branch(&origin.name).to_owned());
    if let Some(identity) = known.get(&key) {
        return Ok(*identity);
    }
    let base = key.1.clone();
    // A reply may come from a host that lacks the repository.
    let found =
        in_repository(&key.0, move |it| Ok((it.objection(&base), it.identity()?))).await.ok();
    if let Some((Some((why, rule)), _)) = found {
        let given = format!("queued with merge (--merge, or the project file), since {why}");
        return Err(InvalidArgument { what: "a task", given, rule }.into());
    }
    Ok(*known.entry(key).or_insert(found.map(|(_, identity)| identity)))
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
