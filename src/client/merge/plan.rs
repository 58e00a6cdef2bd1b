//! Decides what a request to merge or to discard does with each selected task.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use super::inbox::Entry;
use super::{MergeOptions, MergePlan, NewMerge, Step, in_repository, refusal};
use crate::client::Queue;
use crate::client::copy::copy_of;
use crate::client::left_out::LeftOut;
use crate::client::selection::{Selected, Selection};
use crate::domain::describe::quoted;
use crate::domain::erased::Sort;
use crate::domain::isolation::Exposed;
use crate::domain::merge::{MergeRequest, ResultState, base_branch, limit_name};
use crate::domain::redrive::NewTry;
use crate::domain::spec::Spec;
use crate::domain::status::Status;
use crate::domain::words::plural;
use crate::domain::work::facts::{Location, Obscurity};
use crate::error::Error;
use crate::store::Run;
use crate::store::meter::Stage;
use crate::store::ops::NewBase;

impl Queue {
    pub(super) async fn plan(
        &self,
        selection: &Selection,
        options: &MergeOptions,
        discards: bool,
    ) -> Result<MergePlan, Error> {
        let mut selected = self.candidates(&selection.with_rows().without_retried()).await?;
        selected.retain(|one| one.is_admitted);
        let (mut ids, total) = (Vec::new(), selected.len());
        self.meter.reach(Stage::Checking, 0, total);
        for task in selected.iter().filter_map(|one| one.task.row.as_deref()) {
            ids.push(self.source_of(task).await?);
        }
        let entries = self.inbox_of(ids.clone()).await?;
        let by_task: HashMap<&String, &Entry> = entries
            .iter()
            .flat_map(|entry| entry.stored.task_ids.iter().map(move |id| (id, entry)))
            .collect();
        let mut selected: Vec<_> =
            selected.into_iter().zip(ids.iter().map(|id| by_task.get(id).copied())).collect();
        if discards {
            // Later work may build on earlier work.
            selected.sort_on(|(_, entry)| Reverse(entry.and_then(|it| it.git.branch.rank)));
        } else {
            // Work that comes back does so in its old order, and before new work.
            selected.sort_on(|(_, entry)| {
                entry.and_then(|it| it.git.branch.place).unwrap_or(usize::MAX)
            });
        }
        let mut plan = MergePlan { caller: options.caller.clone(), ..MergePlan::default() };
        plan.report.warnings = self.name_warnings(selection).await?;
        let mut seen = HashSet::new();
        for (passed, (mut one, entry)) in selected.into_iter().enumerate() {
            self.meter.reach(Stage::Checking, passed, total);
            if let Some(reason) = one.passed_over.take() {
                plan.report.skipped.push(LeftOut::new(one.task.label(), *reason));
                continue;
            }
            if entry.is_some_and(|entry| seen.contains(&entry.stored.work.tree_id)) {
                continue;
            }
            let is_in_passing = discards && !one.is_by_id && selection.prefers_own;
            let importer = self.foreign_importer(entry.filter(|_| is_in_passing)).await?;
            let step = match discards {
                _ if let Some(name) = importer => {
                    let why = format!(
                        "{name} has not imported task {:.8}, so this is the only copy",
                        one.task.id
                    );
                    Err(refusal(
                        "discarded",
                        &one.task.label(),
                        &why,
                        "give its id, or its submitter (--submitter)",
                    ))
                }
                true => self.discard_step(&one, entry, options).await,
                false => self.merge_step(&one, entry, options).await,
            };
            let taken = entry.filter(|entry| entry.result.state == ResultState::Taken);
            match step {
                Ok(step) => {
                    plan.report.warnings.extend(taken.map(|entry| {
                        format!(
                            "{} is {}, where it stays",
                            one.task.label(),
                            entry.result.in_words()
                        )
                    }));
                    if let Some(entry) = entry.filter(|_| discards && taken.is_none()) {
                        plan.report.warnings.extend(taken_part_warning(entry));
                        plan.report.warnings.extend(discard_warning(entry).await);
                    }
                    plan.report
                        .warnings
                        .extend(entry.filter(|_| !discards).and_then(repair_warning));
                    seen.extend(entry.map(|entry| &entry.stored.work.tree_id));
                    plan.steps.push((one.task.label(), step));
                }
                Err(error) if one.is_named && (discards || taken.is_none()) => return Err(error),
                Err(error) => {
                    plan.report.skipped.push(LeftOut::new(one.task.label(), error.into()))
                }
            }
        }
        Ok(plan)
    }

    /// Maps a merge to its source task, and a reply that has not started to the first task of its session.
    pub(in crate::client) async fn source_of(&self, task: &Run) -> Result<String, Error> {
        if let Some(request) = task.merge_request() {
            return Ok(request.task);
        }
        if self.worktree(&task.id).await?.is_some() {
            return Ok(task.id.clone());
        }
        let settings = self.settings_of(task).await?.and_then(|stored| stored.settings.ok());
        let first = settings.as_ref().and_then(|it| it.reply_to());
        Ok(first.unwrap_or(&task.id).into())
    }

    async fn merge_step(
        &self,
        one: &Selected,
        entry: Option<&Entry>,
        options: &MergeOptions,
    ) -> Result<Step, Error> {
        let refused = |why: &str, rule| Err(refusal("merged", &one.task.label(), why, rule));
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
        if entry.is_working() {
            return unfinished();
        } else if !stored.tree.is_committed {
            return refused(
                "its work is not committed",
                "`leasehold prune TASK --worktrees` tries that again",
            );
        } else if stored.work.branch.is_none() {
            return refused("it has no changes", "if other work waits for it, discard it instead");
        } else if let Some(error) = &entry.git.error {
            return refused(&format!("its repository cannot be read: {error}"), "try again");
        } else if stored.tree.remote.is_some() && result.state != ResultState::Taken {
            return refused(
                &format!("it ran in a clone on {}, which has no merge queue", stored.tree.host),
                "merge its branch with git; `leasehold wait TASK` imports it and prints its name",
            );
        } else if result.state == ResultState::Taken {
            return refused(&format!("it is {}", result.in_words()), "there is nothing to do");
        } else if !one.is_named
            && matches!(result.state, ResultState::Discarded | ResultState::Deleted)
        {
            return refused("it was discarded", "name it to merge it anyway");
        } else if !one.is_named && entry.has_left_merged_branch() {
            return refused(
                "you may have taken it, and changed or reverted it",
                "name it to merge it anyway",
            );
        } else if !(one.is_named
            || latest.turn_outcome().is_good()
            || result.state == ResultState::Merged)
        {
            return refused("it needs you", "name it to merge it anyway");
        }
        let base_branch = options.into.as_deref().map_or(&*stored.base_branch, base_branch);
        let is_moved = base_branch != stored.base_branch;
        if is_moved && entry.is_held() && !entry.git.is_base_gone {
            let why = format!("it is in {}", result.merged_branch);
            return refused(&why, "discard it first, and then merge it with --into");
        }
        if let Some(substitute) = entry.git.destination.as_ref().filter(|it| it.is_substitute)
            && !is_moved
        {
            let task = quoted(&stored.work.name);
            let why = format!(
                "its base {base_branch} is not a branch; `{}` merges it for another one",
                substitute.merge(&task)
            );
            return refused(&why, "or merge it by hand");
        }
        if self.is_here(&stored.tree) {
            let base = base_branch.to_owned();
            match in_repository(&stored.tree.repository, move |it| it.objection(&base)).await {
                Ok(None) => {}
                Ok(Some((why, advice))) => return refused(&why, advice),
                Err(error) => {
                    return refused(
                        &format!("its repository cannot be read: {error}"),
                        "try again",
                    );
                }
            }
        }
        let seen = [&stored.task, &latest].map(|task| task.grounds().attention).concat();
        let request = MergeRequest {
            has_new_check: options.check.is_some(),
            is_restored: entry.git.branch.is_out
                || matches!(result.state, ResultState::Discarded | ResultState::Deleted),
            only_restores: result.state == ResultState::Discarded
                && !latest.turn_outcome().is_good(),
            base_branch: base_branch.into(),
            limit: limit_name(&stored.tree.repository, base_branch),
            ..stored.into()
        };
        self.queue_step(entry, request.accepting(seen), options).await
    }

    async fn discard_step(
        &self,
        one: &Selected,
        entry: Option<&Entry>,
        options: &MergeOptions,
    ) -> Result<Step, Error> {
        let refused = |why: &str, rule| Err(refusal("discarded", &one.task.label(), why, rule));
        let unfinished =
            || refused("it is still waiting, running or being merged", "wait for it, or cancel it");
        let mut task_ids = vec![one.task.id.clone()];
        let Some(entry @ Entry { stored, result, git, .. }) = entry else {
            return if one.task.has_ended() {
                Ok(Step::Discard { task_ids, branch: None })
            } else {
                unfinished()
            };
        };
        if entry.is_working() {
            return unfinished();
        }
        if let Some(error) = &git.error {
            // It may be in the merged branch, or have commits of the user.
            return refused(&format!("its repository cannot be read: {error}"), "try again");
        }
        let path = &stored.tree.repository;
        if git.branch.has_branch {
            let name = stored.work.branch.clone().unwrap_or_default();
            match in_repository(path, move |it| Ok(it.checked_out(&name))).await {
                Ok(None) => {}
                Ok(Some(why)) => return refused(&why, "then discard it"),
                Err(error) => {
                    return refused(
                        &format!("its repository cannot be read: {error}"),
                        "try again",
                    );
                }
            }
        }
        let is_here = self.is_here(&stored.tree);
        let is_gone = stored.work.branch.is_none()
            || stored.is_discarded
            || stored.tree.remote.is_some() && !is_here
            || entry.location() == Location::Unknown(Obscurity::RepositoryGone);
        // A worker also deletes a branch that only its host has.
        let is_elsewhere = entry.location() == Location::Unknown(Obscurity::OtherHost);
        if !is_gone
            && (is_elsewhere
                || git.branch.is_joined
                || entry.is_held() && result.state != ResultState::Taken)
        {
            let request =
                MergeRequest { is_revert: true, accepted: Some(String::new()), ..stored.into() };
            return self.queue_step(entry, request, options).await;
        }
        task_ids.extend(stored.task_ids.iter().chain(&stored.merge_ids).cloned());
        Ok(Step::Discard { task_ids, branch: (!is_gone).then(|| Box::new(stored.clone())) })
    }

    /// The submitter of a result that only the store has, if that is somebody else.
    async fn foreign_importer(&self, entry: Option<&Entry>) -> Result<Option<String>, Error> {
        let Some(Entry { stored, .. }) =
            entry.filter(|it| it.result.state == ResultState::NotImported)
        else {
            return Ok(None);
        };
        let submitter = self.submitters(vec![stored.task.id.clone()]).await?.into_values().next();
        Ok(submitter.filter(|name| self.is_foreign(Some(name))))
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
        let mut task = Box::new(copy_of(task, settings, &new, options.caller.as_ref())?);
        if !request.is_revert && (options.check.is_some() || options.setup.is_some()) {
            let (check, setup) = (options.check.clone(), options.setup.clone());
            let change = Spec { check, setup, ..Spec::default() };
            change.apply(&mut task.settings, self.shared.clock.now(), &jiff::tz::TimeZone::UTC)?;
        }
        let exposed =
            Exposed { paths: options.check_paths.clone(), variables: options.check_env.clone() };
        task.settings.options = std::mem::take(&mut task.settings.options).exposing(exposed);
        let failed =
            entry.stored.last_merge.as_ref().filter(|it| it.state() != Some(Status::Completed));
        let new_base = (request.base_branch != entry.stored.base_branch).then(|| NewBase {
            work_id: entry.stored.work.tree_id.clone(),
            branch: request.base_branch.clone(),
        });
        Ok(Step::Queue(NewMerge {
            request: Box::new(request),
            task,
            failed: failed.map(|last| last.id.clone()),
            new_base,
        }))
    }
}

/// Warns if the same work goes back to an agent whose repairs have failed.
fn repair_warning(entry @ Entry { stored, git, result, .. }: &Entry) -> Option<String> {
    let has_failed =
        result.problem.is_some() && !entry.has_left_merged_branch() && result.repairs > 0;
    (has_failed && !git.branch.is_extended).then(|| {
        let (name, repairs) = (&stored.work.name, plural(result.repairs, "repair"));
        format!("warning: {name} has had {repairs}; if this merge fails too, its agent runs again")
    })
}

fn taken_part_warning(Entry { stored, git, .. }: &Entry) -> Option<String> {
    let (name, base) = (&stored.work.name, &stored.base_branch);
    git.branch.has_taken_part.then(|| format!("{base} has a part of {name}, which stays there"))
}

/// Names the other branches that keep the work.
async fn discard_warning(Entry { stored, .. }: &Entry) -> Option<String> {
    let (work, name) = (stored.work.clone(), &stored.work.name);
    let others =
        in_repository(&stored.tree.repository, move |it| it.branches_with(&work)).await.ok()??;
    Some(format!(
        "the work of {name} is also part of {others}, so merging that yourself brings it back"
    ))
}
