//! Reads the results of tasks with a worktree from the store and from git, and their merged branches.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{Either, select};

use super::git_facts::{Answer, Answers, Question, Shown, ask_git};
use crate::client::left_out::LeftOutReason;
use crate::client::{Queue, sleep};
use crate::config::host_name;
use crate::domain::checkouts::Home;
use crate::domain::merge::{ResultState, TaskResult, limit_name, merged_branch};
use crate::domain::status::Status;
use crate::domain::work::advice::Hindrance;
use crate::domain::work::facts::{Facts, Location};
use crate::domain::work::state::Decision;
use crate::domain::worktree::{DiffStat, TARGET, Worktree};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::report::merged::{HeldResult, MergedBranch, SetAsideBranch, hindrance_of};
use crate::report::work::WorkSummary;
use crate::store::ops::{
    StoredResult, StoredTurns, last_ended_merge, last_merges, merged_members, merges_among,
    stored_results, stored_turns, unsettled_merges, worktrees_of,
};
use crate::store::{Run, StoreUrl};
use crate::worktree::{BranchFacts, BranchSummary, Search, WorktreeError, has_uncommitted};

/// A piece of work with its state.
#[derive(Debug, Clone)]
pub(in crate::client) struct Piece {
    /// The latest turn that the user has asked for.
    pub turn: Run,
    pub facts: Facts,
    pub decision: Decision,
    pub summary: WorkSummary,
}

/// A piece of work with a worktree.
#[derive(Debug, Clone)]
pub(in crate::client) struct Entry {
    pub stored: StoredResult,
    pub git: Answer,
    pub piece: Piece,
    pub result: TaskResult,
}

#[derive(Debug, Default)]
pub(in crate::client) struct Inbox {
    pub entries: Vec<Entry>,
    /// The merged branches that hold any of them.
    pub branches: Vec<MergedBranch>,
    /// The commits of the user that merged branches have left out in the period.
    pub set_aside: Vec<SetAsideBranch>,
}

impl Entry {
    pub fn location(&self) -> Location {
        self.piece.facts.location
    }

    /// Whether one of its tasks is waiting or running.
    pub fn is_working(&self) -> bool {
        self.piece.facts.unfinished.is_some()
    }

    /// Whether the merged branch holds it, or did when git could last be asked.
    pub fn is_held(&self) -> bool {
        let is_unknown = matches!(self.location(), Location::Unknown(_));
        self.git.branch.rank.is_some() || is_unknown && self.stored.work.merged_tip.is_some()
    }

    /// Whether it has left the merged branch because of something that the user did.
    pub fn has_left_merged_branch(&self) -> bool {
        matches!(self.location(), Location::PartlyTaken | Location::Reverted | Location::SetAside)
    }
}

fn has_tree(task: &Run) -> bool {
    task.execution_target.as_deref() == Some(TARGET) && !task.is_merge()
}

/// As [`Queue::task_result`], for a caller that has the state of the task's work.
pub fn result_of<'a>(task: &Run, work: &'a WorkSummary) -> Option<&'a TaskResult> {
    work.result.as_deref().filter(|_| has_tree(task))
}

impl Queue {
    /// Reads the merge status of a task's branch from git. Returns `None` if it has no branch, or its session is still working.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn task_result(&self, id: &str) -> Result<Option<TaskResult>, Error> {
        let Some(task) = self.abridged().tasks_by_id(vec![id.into()]).await?.pop() else {
            return Ok(None);
        };
        if !has_tree(&task) {
            return Ok(None);
        }
        Ok(result_of(&task, &self.work_state(&task).await?).cloned())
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

    /// Warns that a reply to this task will not see what the user does in a checkout of its branch. We never move such a branch.
    pub(in crate::client) async fn edits_warning(&self, id: &str) -> Result<Option<String>, Error> {
        let Some(Entry { stored, git, .. }) = self.inbox_of(vec![id.into()]).await?.pop() else {
            return Ok(None);
        };
        // The edits in the task's own worktree are committed before the reply starts.
        let Some(checkout) = git.branch.checkout.filter(|path| *path != stored.tree.path) else {
            return Ok(None);
        };
        let path = PathBuf::from(&checkout);
        let found = off_thread(move || has_uncommitted(&path)).await;
        let edits = match found.map_err(WorktreeError::from).flatten() {
            Ok(false) => String::new(),
            Ok(true) => format!("; it will not see the uncommitted changes in {checkout}"),
            Err(error) => format!("; cannot look for changes in {checkout}: {error}"),
        };
        Ok(Some(format!(
            "warning: the work's branch is checked out, so the reply continues on a new one, which `leasehold show` will name. Later commits on the old branch are left out{edits}"
        )))
    }

    /// Whether the merge queue has stopped at this task, and the work was merged another way: by hand, or by the repair of other work.
    async fn is_overtaken(&self, last: &Run) -> Result<bool, Error> {
        let is_settled = last
            .merge_request()
            .is_some_and(|request| request.is_revert || last.state() == Some(Status::Completed));
        if !last.has_ended() || is_settled {
            return Ok(false);
        }
        let entry = self.inbox_of(vec![self.source_of(last).await?]).await?.pop();
        let has_arrived = |entry: Entry| match entry.result.state {
            ResultState::Merged => {
                entry.git.branch.has_branch && last.state() == Some(Status::Cancelled)
            }
            state => state == ResultState::Taken,
        };
        Ok(entry.is_some_and(has_arrived))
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
        self.entries(self.results_of(task_ids).await?, f64::NEG_INFINITY).await
    }

    /// Another host may have a clone at the same path, without the branch.
    pub(in crate::client) fn is_here(&self, tree: &Worktree) -> bool {
        match tree.remote {
            Some(_) => tree.imported_host() == Some(&host_name()),
            None => matches!(self.url(), StoreUrl::Sqlite(_)) || tree.host == host_name(),
        }
    }

    /// Deleted branches of tasks that ended before `since` cost no call of git.
    pub(in crate::client) fn inbox(
        &self,
        results: Vec<StoredResult>,
        since: f64,
    ) -> impl Future<Output = Result<Inbox, Error>> {
        // Every caller's future would hold this large one, and a server's threads have small stacks.
        Box::pin(self.read_inbox(results, since, Shown::Branches))
    }

    /// As [`Queue::inbox`], without the merged branches.
    pub(in crate::client) async fn entries(
        &self,
        results: Vec<StoredResult>,
        since: f64,
    ) -> Result<Vec<Entry>, Error> {
        Ok(Box::pin(self.read_inbox(results, since, Shown::Results)).await?.entries)
    }

    async fn read_inbox(
        &self,
        results: Vec<StoredResult>,
        since: f64,
        shown: Shown,
    ) -> Result<Inbox, Error> {
        let work_ids = results.iter().map(|it| it.tree.tree_id.clone()).collect();
        let mut turns = self.read(stored_turns(work_ids)).await?;
        let Answers { results: mut answers, bases } = self.ask_git(&results, since, shown).await;

        let mut unwanted = HashMap::new();
        for (key, base) in &bases {
            if let Some(summary) = &base.merged {
                unwanted.insert(key.clone(), self.unwanted(summary).await?);
            }
        }

        let mut inbox = Inbox::default();
        for mut stored in results {
            let found = answers.remove(&stored.work.tree_id);
            // The series has the last word on a discard, which git's errors do not bring back.
            let mut git = found.unwrap_or_else(|| unasked(&stored));
            if stored.is_discarded && !git.is_taken() && !git.is_on_offer() {
                let BranchFacts { place, has_taken_part, .. } = git.branch;
                git = unasked(&stored);
                git.branch = BranchFacts { place, has_taken_part, ..git.branch };
            }
            stored.is_discarded &= !git.is_on_offer();
            stored.tree.stat = git.stat.unwrap_or(stored.tree.stat);
            let turns = turns.remove(&stored.tree.tree_id);
            let mut turns = turns.unwrap_or_else(|| StoredTurns::of(&stored.task));
            turns.is_discarded &= !git.is_on_offer();
            let key = (stored.tree.repository.clone(), stored.base_branch.clone());
            let merged =
                bases.get(&key).and_then(|base| base.merged.as_ref()).zip(unwanted.get(&key));
            let hindrance = merged.and_then(|(summary, unwanted)| hindrance_of(summary, unwanted));
            inbox.entries.push(self.entry(stored, turns, git, hindrance).await?);
        }

        for ((repository, base_branch), base) in bases {
            let recent = base.left_out.into_iter().filter(|(at, _)| *at >= since);
            inbox.set_aside.extend(recent.map(|(_, commit)| SetAsideBranch {
                repository: repository.clone(),
                branch: merged_branch(&base_branch),
                reference: commit.to_string(),
            }));
            let is_of_base = |entry: &&Entry| {
                entry.stored.tree.repository == repository
                    && entry.stored.base_branch == base_branch
            };
            let entries = Vec::from_iter(inbox.entries.iter().filter(is_of_base));
            let unwanted =
                unwanted.remove(&(repository.clone(), base_branch.clone())).unwrap_or_default();
            let Some((summary, stat)) = base.merged.zip(base.stat) else { continue };
            let Some(mut branch) = describe(&summary, stat, &entries, &unwanted) else { continue };
            if branch.hindrance == Some(Hindrance::CheckDue) {
                let last =
                    self.read(last_ended_merge(limit_name(&repository, &base_branch))).await?;
                let is_failed_rebuild = |task: &&Run| {
                    task.state() == Some(Status::Failed)
                        && task.merge_request().is_some_and(|it| it.is_rebuild)
                };
                last.iter().filter(is_failed_rebuild).for_each(|task| branch.note_failure(task));
            }
            inbox.branches.push(branch);
        }
        Ok(inbox)
    }

    /// The discarded work that a merged branch still offers.
    async fn unwanted(&self, summary: &BranchSummary) -> Result<Vec<Hindrance>, Error> {
        let merges = self.read(unsettled_merges()).await?;
        let reverts = merges.iter().filter_map(Run::merge_request).filter(|it| it.is_revert);
        let task_ids = Vec::from_iter(reverts.map(|request| request.task));
        if task_ids.is_empty() {
            return Ok(Vec::new());
        }
        let mut offered = self.results_of(task_ids).await?;
        offered.retain(|result| summary.offered.iter().any(|it| it.work == result.work.tree_id));
        let hindrance = |result: &StoredResult| {
            let last = result.last_merge.as_ref()?;
            last.merge_request().filter(|request| request.is_revert)?;
            match last.state() {
                Some(Status::Completed | Status::Cancelled) => None,
                _ if last.has_ended() => Some(Hindrance::RevertFailed(result.work.name.clone())),
                _ => Some(Hindrance::Reverting(result.work.name.clone())),
            }
        };
        Ok(offered.iter().filter_map(hindrance).collect())
    }

    async fn ask_git(&self, results: &[StoredResult], since: f64, shown: Shown) -> Answers {
        let is_asked = |it: &&StoredResult| it.work.branch.is_some() && !it.tree.awaits_import();
        let asked = Vec::from_iter(results.iter().filter(is_asked));
        if asked.is_empty() {
            return Answers::default();
        }
        let here = self.checkouts();
        let own_root = self.directory.as_deref().and_then(|directory| root_of(directory, &here.0));
        // A notification or a page has no directory. It names the repository only if there are several.
        let names_repository = self.directory.is_some()
            || here.is_ambiguous(asked.iter().map(|it| &it.tree.repository));
        let question = |result: &StoredResult| Question {
            work: result.work.clone(),
            repository: result.tree.repository.clone(),
            base_branch: result.base_branch.clone(),
            base_name: result.tree.base_name.clone(),
            search: if result.task.updated_at >= Some(since) {
                Search::Always
            } else {
                Search::WithBranch
            },
            is_here: self.is_here(&result.tree),
            seat: match &own_root {
                Some(root) if here.has(&Home::Root(result.tree.repository.clone())) => {
                    (root.clone(), false)
                }
                _ => (result.tree.repository.clone(), names_repository),
            },
        };
        let questions: Arc<[Question]> = asked.into_iter().map(question).collect();

        let ask = {
            let questions = Arc::clone(&questions);
            off_thread(move || ask_git(&questions, shown))
        };
        let answers = match self.git_timeout {
            None => ask.await.map_err(|error| error.to_string()),
            Some(timeout) => match select(pin!(ask), pin!(sleep(timeout))).await {
                Either::Left((answers, _)) => answers.map_err(|error| error.to_string()),
                Either::Right(_) => Err(format!("no answer after {} s", timeout.as_secs())),
            },
        };
        answers.unwrap_or_else(|error| {
            let unknown = |it: &Question| (it.work.tree_id.clone(), Answer::failed(&error));
            Answers { results: questions.iter().map(unknown).collect(), ..Answers::default() }
        })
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
        for entry in self.entries(results, f64::INFINITY).await? {
            let Entry { stored, result, git, .. } = &entry;
            let is_stuck = result.problem.is_some() && result.merge_task.is_some();
            if result.state == ResultState::Merging || is_stuck || git.error.is_some() {
                let reason = || match &git.error {
                    Some(error) => LeftOutReason::GitFailed(error.clone()),
                    None => LeftOutReason::NotMergedYet,
                };
                let ids = stored.task_ids.iter().chain(&stored.merge_ids).chain(&result.merge_task);
                held.extend(ids.map(|id| (id.clone(), reason())));
            } else if entry.is_held() && !(git.is_base_gone && entry.location().is_taken()) {
                let reason = || LeftOutReason::InMergedBranch(result.merged_branch.clone());
                held.extend(stored.task_ids.iter().map(|id| (id.clone(), reason())));
            }
        }
        Ok(held)
    }
}

/// Where the changes of a result are that git is not asked about.
fn unasked(stored: &StoredResult) -> Answer {
    Answer::at(if stored.tree.awaits_import() {
        Location::NotImported
    } else if stored.work.branch.is_some() {
        Location::Deleted
    } else {
        Location::NoBranch
    })
}

/// The innermost of the checkouts that has this directory.
fn root_of(directory: &Path, roots: &[String]) -> Option<String> {
    let directory = directory.canonicalize().ok()?;
    roots.iter().filter(|root| directory.starts_with(root)).max_by_key(|root| root.len()).cloned()
}

/// Describes a merged branch. `entries` are the results of its base.
fn describe(
    summary: &BranchSummary,
    stat: DiffStat,
    entries: &[&Entry],
    unwanted: &[Hindrance],
) -> Option<MergedBranch> {
    let offered = Vec::from_iter(entries.iter().filter(|entry| entry.git.is_on_offer()));
    let first = offered.first()?;
    let held = summary.offered.iter().map(|work| {
        let entry = entries.iter().find(|entry| entry.stored.work.tree_id == work.work);
        HeldResult {
            name: entry.map_or(&work.name, |entry| &entry.stored.work.name).clone(),
            task: entry.map_or(work.task.to_string(), |entry| entry.stored.task.id.clone()),
            state: entry.map(|entry| entry.piece.summary.state),
        }
    });
    let mut branch = MergedBranch::new(
        &first.stored.tree.repository,
        &first.stored.base_branch,
        first.git.destination.clone()?,
        summary,
        stat,
        unwanted,
    );
    branch.task_ids = offered.iter().map(|entry| entry.stored.task.id.clone()).collect();
    let outdated = offered.iter().filter(|entry| entry.location().is_open());
    branch.earlier_versions = outdated.map(|entry| entry.stored.work.name.clone()).collect();
    branch.results = held.collect();
    Some(branch)
}
