//! Reads the merge status of tasks from the store and from git.

use std::collections::{BTreeMap, HashMap, HashSet};

use crate::client::Queue;
use crate::client::left_out::LeftOutReason;
use crate::config::host_name;
use crate::domain::grounds::Unmet;
use crate::domain::merge::{Checked, MergeRequest, ResultState, TaskResult, merged_branch};
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::worktree::{DiffStat, TARGET, Worktree};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::report::line_of_check;
use crate::report::merged::{MergedBranch, SetAsideBranch};
use crate::report::phrases::{attention_of, outcome_of};
use crate::store::ops::{
    StoredResult, last_merges, merged_members, merges_among, stored_results, worktrees_of,
};
use crate::store::{Run, StoreUrl};
use crate::worktree::{Repository, Standing, listed};

/// The result of one session.
#[derive(Debug, Clone)]
pub(in crate::client) struct Entry {
    pub stored: StoredResult,
    pub standing: Standing,
    pub result: TaskResult,
}

#[derive(Debug, Default)]
pub(in crate::client) struct Inbox {
    pub entries: Vec<Entry>,
    /// The merged branches that hold any of them.
    pub branches: Vec<MergedBranch>,
    /// The merged branches that have started afresh in the period.
    pub set_aside: Vec<SetAsideBranch>,
}

impl Entry {
    /// Whether the merged branch holds it, or did when git could last be asked.
    pub fn is_held(&self) -> bool {
        self.standing.rank.is_some()
            || self.standing.state == ResultState::Unknown && self.stored.work.merged_tip.is_some()
    }
}

/// Whether this is a completed merge or revert. A completed repair has not merged anything.
pub fn is_completed_merge(task: &Run) -> bool {
    task.is_merge() && task.state() == Some(Status::Completed)
}

/// Whether the result that this task, merge or repair has worked on was discarded.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn is_discarded(queue: &Queue, task: &Run) -> Result<bool, Error> {
    let results = queue.results_of(vec![queue.source_of(task).await?]).await?;
    Ok(results.iter().any(|result| result.is_discarded))
}

impl Queue {
    /// Reads the merge status of a task's branch from git. Returns `None` if it has no branch, or its session is still working.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn task_result(&self, id: &str) -> Result<Option<TaskResult>, Error> {
        let queue = self.abridged();
        let task = queue.tasks_by_id(vec![id.into()]).await?.pop();
        let has_tree =
            |task: &Run| task.execution_target.as_deref() == Some(TARGET) && !task.is_merge();
        let Some(task) = task.filter(has_tree) else { return Ok(None) };
        let entry = queue.inbox_of(vec![queue.source_of(&task).await?]).await?.pop();
        let is_result = |it: &Entry| it.stored.work.branch.is_some() && it.stored.task.has_ended();
        Ok(entry.filter(is_result).map(|entry| entry.result))
    }

    /// Returns the last merge, revert or repair that has followed each of these tasks, each once. It is the task itself
    /// if that is the last one, or gets no merge because it needs attention. A failure is left out once the base has the work.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn last_merges(&self, ids: Vec<String>) -> Result<Vec<Run>, Error> {
        let mut found = self.read(last_merges(ids.clone())).await?;
        let mut seen = HashSet::new();
        let mut merges = Vec::new();
        for last in ids.iter().filter_map(|id| found.remove(id)) {
            if seen.insert(last.id.clone()) && !self.is_overtaken(&last).await? {
                merges.push(last);
            }
        }
        Ok(merges)
    }

    /// Warns that a reply to partly taken work will drop the rest.
    pub(in crate::client) async fn rest_warning(
        &self,
        task: &Run,
    ) -> Result<Option<String>, Error> {
        let entry = self.inbox_of(vec![self.source_of(task).await?]).await?.pop();
        Ok(entry.and_then(|Entry { stored, standing, .. }| {
            let (base, rest) = (stored.base_branch, listed(standing.rest?)?);
            Some(format!(
                "the reply starts from {base}, and drops what you have not taken of {rest}; that stays in commit {:.10}",
                stored.work.head
            ))
        }))
    }

    /// Whether the merge queue has stopped at this task, and the user has merged the work by hand.
    async fn is_overtaken(&self, last: &Run) -> Result<bool, Error> {
        let is_settled =
            |request: MergeRequest| request.is_revert || last.state() == Some(Status::Completed);
        if !last.has_ended() || last.merge_request().is_some_and(is_settled) {
            return Ok(false);
        }
        let entry = self.inbox_of(vec![self.source_of(last).await?]).await?.pop();
        Ok(entry.is_some_and(|entry| entry.result.state == ResultState::Taken))
    }

    /// As [`Queue::last_merges`], for the tasks of the batch with this id.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn last_merges_of_batch(&self, id: &str) -> Result<Vec<Run>, Error> {
        self.last_merges(self.read(merged_members(id.into())).await?).await
    }

    pub(in crate::client) async fn results_of(
        &self,
        task_ids: Vec<String>,
    ) -> Result<Vec<StoredResult>, Error> {
        let trees = self.read(worktrees_of(task_ids)).await?;
        self.read(stored_results(Some(trees.into_iter().map(|tree| tree.tree_id).collect()))).await
    }

    pub(in crate::client) async fn inbox_of(
        &self,
        task_ids: Vec<String>,
    ) -> Result<Vec<Entry>, Error> {
        Ok(self.inbox(self.results_of(task_ids).await?, f64::NEG_INFINITY).await?.entries)
    }

    /// Another host may have a clone at the same path, without the branch.
    pub(in crate::client) fn is_here(&self, tree: &Worktree) -> bool {
        match tree.remote {
            Some(_) => tree.imported_host() == Some(&host_name()),
            None => matches!(self.url(), StoreUrl::Sqlite(_)) || tree.host == host_name(),
        }
    }

    /// Deleted branches of tasks that ended before `since` cost no call of git.
    pub(in crate::client) async fn inbox(
        &self,
        results: Vec<StoredResult>,
        since: f64,
    ) -> Result<Inbox, Error> {
        let asked = results.iter().filter(|it| it.work.branch.is_some() && !it.is_discarded);
        let asked = asked.filter(|it| !it.tree.awaits_import());
        let asked: Vec<_> = asked.map(|it| (it.clone(), self.is_here(&it.tree))).collect();
        let (mut standings, inbox) = match asked.is_empty() {
            true => Default::default(),
            false => off_thread(move || ask_git(&asked, since)).await.unwrap_or_default(),
        };
        let mut entries = Vec::new();
        for mut stored in results {
            let (standing, stat) =
                standings.remove(&stored.work.tree_id).unwrap_or((Standing::UNKNOWN, None));
            stored.tree.stat = stat.unwrap_or(stored.tree.stat);
            let last = stored.last_merge.as_ref();
            let state = match standing.state {
                _ if last.is_some_and(|last| !last.has_ended()) => ResultState::Merging,
                _ if stored.is_discarded => ResultState::Discarded,
                _ if stored.tree.awaits_import() => ResultState::NotImported,
                state => state,
            };
            let is_empty = stored.tree.stat.files == 0 && last.is_some_and(Run::is_merge);
            let problem = match (state, last) {
                (ResultState::Open | ResultState::Conflicting, last)
                    if let Some(rest) = standing.rest.as_ref().and_then(listed)
                        && last.is_none_or(is_completed_merge) =>
                {
                    Some(format!(
                        "{} has some of its lines, and differs in {rest}; merge it again for the rest, or discard it if you have taken what you want",
                        stored.base_branch
                    ))
                }
                (ResultState::Open, _) if is_empty && standing.rank.is_none() => None,
                (
                    ResultState::Open | ResultState::Conflicting | ResultState::Unknown,
                    Some(last),
                ) => self.problem_of(last, &standing).await?.or(standing.conflict.clone()),
                (ResultState::Merged, Some(last))
                    if last.merge_request().is_some_and(|request| request.is_revert) =>
                {
                    self.problem_of(last, &standing).await?
                }
                (ResultState::Open | ResultState::Unknown, None) if stored.is_held_back => {
                    Some("not merged".into())
                }
                (ResultState::Conflicting, None) if stored.is_held_back => {
                    standing.conflict.as_ref().map(|it| format!("not merged: {it}"))
                }
                (ResultState::Conflicting, None) => standing.conflict.clone(),
                _ => None,
            };
            let result = TaskResult {
                state,
                merged_branch: merged_branch(&stored.base_branch),
                base_branch: stored.base_branch.clone(),
                merge_task: last.map(|last| last.id.clone()),
                repairs: u32::try_from(stored.repair_ids.len()).unwrap_or(u32::MAX),
                problem: problem.as_deref().map(masked),
                has_revert: is_unwanted(&stored),
                has_passed_merge: matches!(state, ResultState::Merged | ResultState::Taken)
                    && last.is_some_and(is_completed_merge),
                diagnosis: last.and_then(|last| last.grounds().diagnosis),
                was_merged: standing.is_reverted
                    || standing.set_aside.is_some()
                    || standing.rest.is_some(),
            };
            entries.push(Entry { stored, standing, result });
        }
        Ok(Inbox { entries, ..inbox })
    }

    /// Why the merge queue has stopped at this merge or repair.
    async fn problem_of(&self, last: &Run, standing: &Standing) -> Result<Option<String>, Error> {
        let why = outcome_of(last).unwrap_or_else(|| last.status.clone());
        if let Some(request) = last.merge_request() {
            let verb = if request.is_revert { "discarded" } else { "merged" };
            return Ok(match last.state() {
                Some(Status::Completed) if standing.is_reverted => Some(format!(
                    "{} had it, and has it no longer; discard it, or merge it again",
                    request.base_branch
                )),
                Some(Status::Completed) if let Some(reference) = &standing.set_aside => {
                    Some(format!(
                        "not merged: it {}, so it stayed behind in {reference}; if you have taken it, discard it",
                        standing
                            .conflict
                            .clone()
                            .unwrap_or(format!("no longer passed on {}", request.base_branch))
                    ))
                }
                Some(Status::Completed) => (standing.state == ResultState::Open).then(|| {
                    format!(
                        "it was merged, but its work has changed or is no longer in {}",
                        request.merged_branch()
                    )
                }),
                Some(Status::Cancelled) => None,
                _ => Some(format!("not {verb}: {why}")),
            });
        }
        let request = self.stored_task(last).await.ok().and_then(|it| it.settings.options().repair);
        let request = request.unwrap_or_default();
        let grounds = last.grounds();
        let why = match attention_of(last) {
            Some(attention) => format!("its repair needs attention: {attention}"),
            None if let Some(unmet) = &grounds.unmet => match unmet {
                Unmet::Markers(_) => request.still(&request.obstacle),
                _ => {
                    let detail = masked(last.error_detail.as_deref().unwrap_or_default());
                    let line = line_of_check(&detail, &grounds).map(|line| format!(": {line}"));
                    let line = line.unwrap_or_default();
                    request.still(&format!("fails ({unmet}{line}{})", grounds.advice()))
                }
            },
            None if last.needs_reply() => {
                format!("{}, and its repair needs a reply", request.obstacle)
            }
            None => format!("{}, and its repair did not complete: {why}", request.obstacle),
        };
        Ok(Some(format!("not merged: {why}")))
    }

    /// Finds the tasks that the merge queue needs: later merges run the checks of merged tasks, and failed merges must stay in the report.
    pub(in crate::client) async fn held_by_merges(
        &self,
        mut ids: Vec<String>,
    ) -> Result<HashMap<String, LeftOutReason>, Error> {
        let merges = self.read(merges_among(ids.clone())).await?;
        let merges = self.tasks_by_id(merges.into_iter().collect()).await?;
        ids.extend(merges.iter().filter_map(|merge| Some(merge.merge_request()?.task)));
        let mut results = self.results_of(ids).await?;
        // An earlier task of a session may be merged although its latest is not.
        results.retain(|it| {
            it.last_merge.is_some() || it.work.merged_tip.is_some() || it.task_ids.len() > 1
        });
        let mut held = HashMap::new();
        for entry in self.inbox(results, f64::INFINITY).await?.entries {
            let Entry { stored, result, .. } = &entry;
            if result.state == ResultState::Merging
                || result.problem.is_some() && result.merge_task.is_some()
            {
                let ids = stored.task_ids.iter().chain(&stored.merge_ids).chain(&result.merge_task);
                held.extend(ids.map(|id| (id.clone(), LeftOutReason::NotMergedYet)));
            } else if entry.is_held() {
                let reason = || LeftOutReason::InMergedBranch(result.merged_branch.clone());
                held.extend(stored.task_ids.iter().map(|id| (id.clone(), reason())));
            }
        }
        Ok(held)
    }
}

/// Whether the user has asked for a revert that is unfinished or has failed.
fn is_unwanted(result: &StoredResult) -> bool {
    result.last_merge.as_ref().is_some_and(|last| {
        last.merge_request().is_some_and(|request| request.is_revert)
            && !matches!(last.state(), Some(Status::Completed | Status::Cancelled))
    })
}

/// Returns the standings by the id of the tree, with the size of work that was changed or partly taken by hand, and an inbox
/// without entries. Those that git cannot tell are missing. This blocks.
fn ask_git(
    results: &[(StoredResult, bool)],
    since: f64,
) -> (HashMap<String, (Standing, Option<DiffStat>)>, Inbox) {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (result, is_here) in results {
        groups
            .entry((&result.tree.repository, &result.base_branch))
            .or_default()
            .push((result, is_here));
    }
    let (mut standings, mut inbox, mut repositories) =
        (HashMap::new(), Inbox::default(), HashMap::new());
    for ((path, base_branch), results) in groups {
        let Ok(repository) = repositories.entry(path).or_insert_with(|| Repository::read(path))
        else {
            continue;
        };
        let Ok(target) = repository.target(base_branch) else { continue };
        if since.is_finite() {
            let recent =
                repository.set_aside(base_branch, None).into_iter().filter(|(at, _)| *at >= since);
            inbox.set_aside.extend(recent.map(|(_, reference)| SetAsideBranch {
                repository: path.clone(),
                branch: merged_branch(base_branch),
                reference,
            }));
        }
        let (mut task_ids, mut earlier_versions, mut unwanted) =
            (Vec::new(), Vec::new(), Vec::new());
        for (result, is_here) in results {
            let is_recent = result.task.updated_at >= Some(since);
            let standing = repository.standing(&target, &result.work, is_recent).ok();
            if let Some(standing) =
                standing.filter(|it| *is_here || it.state != ResultState::Deleted)
            {
                let rank = standing.rank.filter(|_| standing.rest.is_none());
                let is_untaken = rank.is_some() && standing.state != ResultState::Taken;
                task_ids.extend(is_untaken.then(|| result.task.id.clone()));
                if standing.rank.is_some() && is_unwanted(result) {
                    unwanted.push(format!(
                        "it still has {}, which you asked to discard",
                        result.work.name
                    ));
                }
                let is_newer = standing.is_open();
                earlier_versions
                    .extend(rank.filter(|_| is_newer).map(|_| result.work.name.clone()));
                let diff =
                    || repository.open_diff(&target, &result.work, &result.tree.base_name, 0).ok();
                let stat = (is_newer && standing.is_extended || standing.rest.is_some())
                    .then(diff)
                    .flatten()
                    .map(|(diff, _)| diff.decoded().stat);
                standings.insert(result.work.tree_id.clone(), (standing, stat));
            }
        }
        if !task_ids.is_empty()
            && let Ok((check, stat, warning)) = repository.summary(&target)
        {
            let by_hand = || {
                format!(
                    "{}: it was changed by hand, or its reflog has expired",
                    Checked::Nothing.text()
                )
            };
            inbox.branches.push(MergedBranch {
                is_elsewhere: false,
                repository: path.clone(),
                branch: merged_branch(base_branch),
                base_branch: base_branch.clone(),
                check: masked(&check.as_ref().map_or_else(by_hand, Checked::text)),
                warning: warning.into_iter().chain(unwanted).reduce(|a, b| format!("{a}; {b}")),
                files: stat.files,
                insertions: stat.insertions,
                deletions: stat.deletions,
                task_ids,
                earlier_versions,
            });
        }
    }
    (standings, inbox)
}
