//! Decides what a request to merge or to discard does with each selected task.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use super::inbox::Entry;
use super::{MergeOptions, MergePlan, Step, in_repository, refusal};
use crate::client::Queue;
use crate::client::copy::copy_of;
use crate::client::left_out::LeftOut;
use crate::client::selection::{Selected, Selection};
use crate::domain::erased::Sort;
use crate::domain::merge::{MergeRequest, ResultState};
use crate::domain::redrive::NewTry;
use crate::domain::spec::Spec;
use crate::domain::status::Status;
use crate::domain::words::plural;
use crate::error::Error;
use crate::report::phrases::attention_of;
use crate::store::Run;
use crate::store::meter::Stage;
use crate::store::ops::has_open_reply;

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
            selected.sort_on(|(_, entry)| Reverse(entry.and_then(|it| it.standing.rank)));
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

    pub(super) async fn is_working(&self, Entry { stored, .. }: &Entry) -> Result<bool, Error> {
        Ok(!stored.task.has_ended()
            || self.read(has_open_reply(stored.work.tree_id.clone())).await?)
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
        } else if !one.is_named && result.was_merged {
            return refused(
                "you may have taken it, and changed or reverted it",
                "name it to merge it anyway",
            );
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
        let seen = [&stored.task, &latest].map(|task| task.grounds().attention).concat();
        let request = MergeRequest {
            has_new_check: options.check.is_some(),
            is_restored: matches!(result.state, ResultState::Discarded | ResultState::Deleted),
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
            || stored.tree.remote.is_some() && !is_here
            || is_here && !std::path::Path::new(path).exists();
        // A worker also deletes a branch that only its host has.
        let is_elsewhere = !is_here && standing.state == ResultState::Unknown;
        if !is_gone && (is_elsewhere || entry.is_held() && result.state != ResultState::Taken) {
            let request =
                MergeRequest { is_revert: true, accepted: Some(String::new()), ..stored.into() };
            return self.queue_step(entry, request, options).await;
        }
        task_ids.extend(stored.task_ids.iter().chain(&stored.merge_ids).cloned());
        Ok(Step::Discard {
            task_ids,
            branch: (!is_gone).then(|| (path.clone(), stored.work.clone())),
        })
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
        let failed =
            entry.stored.last_merge.as_ref().filter(|it| it.state() != Some(Status::Completed));
        Ok(Step::Queue { request, task, failed: failed.map(|last| last.id.clone()) })
    }
}

/// Warns if the same work goes back to an agent whose repairs have failed.
fn repair_warning(Entry { stored, standing, result }: &Entry) -> Option<String> {
    let has_failed = result.problem.is_some() && !result.was_merged && result.repairs > 0;
    (has_failed && !standing.is_extended).then(|| {
        let (name, repairs) = (&stored.work.name, plural(result.repairs, "repair"));
        format!("warning: {name} has had {repairs}; if this merge fails too, its agent runs again")
    })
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
