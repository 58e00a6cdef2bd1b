//! The change of a branch that a merge would bring: without the commits that it has taken in from its base.

use std::path::Path;

use super::ledger::{Entry, Target, entries_in};
use super::repository::Repository;
use crate::domain::merge::{Work, merged_branch};
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::{CommitId, WorkId};
use crate::domain::worktree::Worktree;
use crate::worktree::Result;
use crate::worktree::diff::{
    DiffRange, Purpose, RawDiff, compare, fork_point, recorded_start, since,
};
use crate::worktree::git::Git;
use crate::worktree::stage::Snapshot;
use crate::worktree::tree::{Record, Stage, Tree};

/// The changes in the tree of a running task. Nothing if the tree is not on this host, or not ready.
pub(crate) fn live_diff(worktree: &Worktree, limit: usize) -> Result<Option<RawDiff>> {
    let path = Path::new(&worktree.path);
    let is_current =
        |record: &Record| record.task_id == worktree.task_id && record.stage == Stage::Ready;
    let Some(record) = Record::read(path)?.filter(is_current) else { return Ok(None) };
    let Snapshot { git, files, .. } = &Snapshot::take(path, &record)?;
    compare(git, &record.diff_start(git, Purpose::Reading)?, files, limit).map(Some)
}

impl Tree {
    /// The commit with the code that the task's files would have without this work, and without its earlier turns.
    pub(crate) fn base_of_work(&self) -> Result<String> {
        let record = &self.record;
        let start = record.diff_start(&self.git()?, Purpose::Judging)?;
        if record.merging.is_none() {
            return Ok(start);
        }
        let tree_id = WorkId::new(&record.tree_id);
        Repository::of(self)?.without_earlier_turns(
            start,
            &tree_id,
            &record.base_branch,
            Purpose::Judging,
        )
    }
}

impl Record {
    /// The commit with which the files in the tree of `git` are compared.
    pub(in crate::worktree) fn diff_start(&self, git: &Git, purpose: Purpose) -> Result<String> {
        if let Some(merging) = &self.merging {
            return Ok(merging.onto.clone());
        }
        // The task may have switched to a branch without commits.
        if git.resolve("HEAD")?.is_none() {
            return Ok(self.base.clone());
        }
        match self.find_diff_base(git, &self.head, "HEAD", purpose)? {
            Some(start) => Ok(start),
            None => fork_point(git, &self.base, "HEAD"),
        }
    }

    /// As [`Repository::diff_base`], for an attempt that went from `before` to `head`.
    pub(in crate::worktree) fn find_diff_base(
        &self,
        git: &Git,
        before: &str,
        head: &str,
        purpose: Purpose,
    ) -> Result<Option<String>> {
        let begun = if head == "HEAD" { git.resolve("MERGE_HEAD")? } else { None };
        let heads = Vec::from_iter([head].into_iter().chain(begun.as_deref()));
        // Most branches have only the commit of this task.
        let own = format!("--grep={TASK_TRAILER}{}", self.task_id);
        let others =
            [&["rev-list", "-1", "--invert-grep", &own], &heads[..], &["--not", &self.base, "--"]];
        if git.text(others.concat())?.is_empty() {
            return Ok(None);
        }
        let repository = Repository::new(git.clone(), self.common_dir.clone(), &self.repository)?;
        let known = Work {
            tree_id: WorkId::new(&self.tree_id),
            base: CommitId::new(&self.base),
            head: CommitId::new(before),
            branch: self.branch.clone(),
            ..Work::default()
        };
        repository.diff_base(&known, &heads, [&self.base_branch, &self.base_name], purpose)
    }
}

impl Repository {
    /// The diff of unmerged work as its branch is now, and the tip of that branch.
    pub(crate) fn open_diff(
        &self,
        target: &Target,
        work: &Work,
        base_name: &str,
        limit: usize,
    ) -> Result<(RawDiff, String)> {
        let whole = self.extended(work)?;
        let Work { base, head, .. } = self.remainder(target, &whole)?;
        if let Some(rest) = self.rest(target, &whole)?.filter(|rest| rest.is_clean) {
            return Ok((compare(&self.git, &target.base, &rest.files, limit)?, head.to_string()));
        }
        let known = Work { base, ..work.clone() };
        let start =
            self.diff_base(&known, &[&head], [&target.base_branch, base_name], Purpose::Reading)?;
        Ok((since(&self.git, &known.base, start.as_ref(), &head, limit)?, head.to_string()))
    }

    /// The changes between two versions of the same work. `whole` is the diff of the `latest`. Returns `None` if they are that
    /// whole diff.
    ///
    /// The work may have taken in other code meanwhile. To leave that out, the `earlier` version takes in the same code:
    ///
    /// ```text
    /// merged    A───W'───X      the earlier version is W, and the latest diff is from X without W' to R
    ///            \        \
    /// branch      W────────M───R    the last turn is from M to R
    /// ```
    pub(crate) fn changes_after(
        &self,
        earlier: &Worktree,
        latest: &Worktree,
        whole: &DiffRange,
    ) -> Result<Option<DiffRange>> {
        // A reply to work that the user has taken starts again, from a new base.
        if earlier.base != latest.base && !self.is_ancestor(&earlier.head, &latest.head)? {
            return Ok(None);
        }
        // The start may be a temporary commit that only the reader of the whole diff can see.
        let from = if self.has(&whole.from)? {
            whole.from.clone()
        } else {
            recorded_start(&self.git, latest)?
        };
        let start = if !self.can_merge {
            earlier.head.clone()
        } else if whole.to == latest.head {
            let taken_in = self.taken_in(&from, &latest.head)?;
            self.moved_onto(earlier, &from, &taken_in)?
        } else {
            // The user has taken a part of the work, so its diff starts at the base branch.
            self.moved_onto(earlier, &from, &from)?
        };
        let is_whole = self.files_of(&from)? == self.files_of(&start)?;
        Ok((!is_whole).then(|| DiffRange::new(&self.git, &start, &whole.to)))
    }

    /// The code that `head` has taken in. Unlike `from`, the start of its diff, this may have earlier turns of the work.
    fn taken_in(&self, from: &str, head: &str) -> Result<String> {
        let shared = self.ask(&["merge-base", "--all", "--end-of-options", from, head])?;
        Ok(if shared.lines().count() == 1 { &shared } else { from }.into())
    }

    /// The files of this version with the code `taken_in`. Where those conflict, they have the markers that a repair resolves.
    fn moved_onto(&self, version: &Worktree, from: &str, taken_in: &str) -> Result<String> {
        let mut conflicted = None;
        if from == taken_in {
            let start = recorded_start(&self.git, version)?;
            let applied = self.merge(Some(&start), [&version.head, from])?;
            if applied.is_clean {
                return Ok(applied.files);
            }
            conflicted = Some(applied.files);
        }
        // The code may have this version already, and later work may have rewritten its lines.
        let work = Work {
            tree_id: WorkId::new(&version.tree_id),
            base: CommitId::new(&version.base),
            head: CommitId::new(&version.head),
            ..Work::default()
        };
        let start = self.start_of_change(taken_in, &work)?;
        let merged =
            self.resolve_removals(self.merge(start.as_deref(), [&version.head, taken_in])?)?;
        if merged.is_clean {
            return Ok(merged.files);
        }
        Ok(conflicted.unwrap_or(merged.files))
    }

    /// The base of work, with what `heads` have taken in from the base branch, a base task or the merged branch. `None` if
    /// they have taken in nothing. `known` is an earlier version of the work.
    fn diff_base(
        &self,
        known: &Work,
        heads: &[&str],
        bases: [&str; 2],
        purpose: Purpose,
    ) -> Result<Option<String>> {
        let (git, merged) = (&self.git, merged_branch(bases[0]));
        let first = fork_point(git, &known.base, heads[0])?;
        let mut start = first.clone();
        for name in
            bases.into_iter().chain([&*merged]).filter(|name| known.branch.as_deref() != Some(name))
        {
            let Some(tip) = self.branches.get(name).map(|branch| &*branch.tip) else {
                continue;
            };
            let shared = self.ask(&[&["merge-base", tip], heads].concat())?;
            if shared.is_empty() || git.is_ancestor(&shared, &start)? {
                continue;
            }
            // Its own commits count until the user has their content.
            let own =
                self.ask(&["rev-list", "--first-parent", &known.head, "--not", &known.base, "--"])?;
            let part = Work { head: CommitId::new(&*shared), ..known.clone() };
            if own.contains(&*shared) && (name == merged || self.lacks(tip, &part)?) {
                continue;
            }
            if git.is_ancestor(&start, &shared)? {
                start = part.head.to_string();
            } else if self.can_merge {
                let sides = [start.as_str(), &shared];
                start = self.commit(&self.merge(None, sides)?.files, &sides, "Base of a diff")?;
            }
        }
        let start = self.without_earlier_turns(start, &known.tree_id, bases[0], purpose)?;
        Ok(Some(start).filter(|start| *start != first))
    }

    /// Work that has taken in the merged branch has its own earlier turns in its base. They belong in its diff until they are taken.
    fn without_earlier_turns(
        &self,
        start: String,
        tree_id: &WorkId,
        base_branch: &str,
        purpose: Purpose,
    ) -> Result<String> {
        let Some(base) = self.branches.get(base_branch).filter(|_| self.can_merge) else {
            return Ok(start);
        };
        let mut own = entries_in(&self.log(&start, [&base.tip, &base.tip])?).0;
        own.retain(|entry| entry.work.tree_id == *tree_id);
        if own.is_empty() {
            return Ok(start);
        }
        let mut files = start.clone();
        for Entry { change: [before, after], .. } in own.iter().rev() {
            let merged = match purpose {
                Purpose::Reading => self.apply_by_lines(&files, after, before)?,
                Purpose::Judging => self.apply_closely(&files, after, before)?,
            };
            if !merged.is_clean {
                return Ok(start);
            }
            files = merged.files;
        }
        self.commit(&files, &[&start], "Base of a diff")
    }
}
