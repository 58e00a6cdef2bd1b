//! The change of a branch that a merge would bring: without the commits that it has taken in from its base.

use std::path::Path;

use super::pending::{Change, Pending};
use super::record::Target;
use super::repository::{Merged, Repository};
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Work, base_branch};
use crate::domain::series::Uptake;
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::{CommitId, WorkId};
use crate::domain::worktree::Worktree;
use crate::worktree::Result;
use crate::worktree::diff::{DiffRange, RawDiff, compare, fork_point};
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
    compare(git, &record.diff_start(git)?, files, limit).map(Some)
}

impl Tree {
    /// The commit with the code that the task's files would have without this work, and without its earlier turns.
    pub(crate) fn base_of_work(&self) -> Result<String> {
        let record = &self.record;
        let start = record.diff_start(&self.git()?)?;
        if record.merging.is_none() {
            return Ok(start);
        }
        let repository = Repository::of(self)?;
        let turns =
            repository.earlier_turns(&start, &WorkId::new(&record.tree_id), &record.base_branch)?;
        Ok(repository.without(&start, &turns)?.unwrap_or(start))
    }

    /// The ends of the work's whole diff, after an attempt that began at `before`. `None` if it starts at the work's base.
    pub(in crate::worktree) fn whole_change(
        &self,
        git: &Git,
        before: &str,
    ) -> Result<Option<[String; 2]>> {
        let record = &self.record;
        let Some((repository, start)) = record.code_of_others(git, before, &record.head)? else {
            return Ok(None);
        };
        let turns =
            repository.earlier_turns(&start, &WorkId::new(&record.tree_id), &record.base_branch)?;
        let range = repository.with_turns(&turns, start, &record.head)?;
        Ok(Some(range).filter(|[from, _]| *from != record.base))
    }
}

impl Record {
    /// The commit with which the files in the tree of `git` are compared.
    pub(in crate::worktree) fn diff_start(&self, git: &Git) -> Result<String> {
        if let Some(merging) = &self.merging {
            return Ok(merging.onto.clone());
        }
        // The task may have switched to a branch without commits.
        let Some(head) = git.resolve("HEAD")? else { return Ok(self.base.clone()) };
        let is_merging =
            git.own_value("GIT_DIR").is_some_and(|it| Path::new(&it).join("MERGE_HEAD").exists());
        if head == self.base && !is_merging {
            return Ok(head);
        }
        let Some((repository, start)) = self.code_of_others(git, &self.head, "HEAD")? else {
            return fork_point(git, &self.base, "HEAD");
        };
        // Tests run on this commit, so it must be working code. If later work has rewritten an earlier turn, that turn stays in it.
        let turns =
            repository.earlier_turns(&start, &WorkId::new(&self.tree_id), &self.base_branch)?;
        Ok(repository.without(&start, &turns)?.unwrap_or(start))
    }

    /// As [`Repository::code_of_others`], for an attempt that went from `before` to `head`. `None` if it has only its own commits.
    fn code_of_others(
        &self,
        git: &Git,
        before: &str,
        head: &str,
    ) -> Result<Option<(Repository, String)>> {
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
        let start =
            repository.code_of_others(&known, &heads, [&self.base_branch, &self.base_name])?;
        Ok(Some((repository, start)))
    }
}

impl Repository {
    /// The diff of work as its branch is now, and the tip of that branch. `None` for taken work, unless its branch has more than it.
    pub(crate) fn open_diff(
        &self,
        target: &Target,
        work: &Work,
        base_name: &str,
        limit: usize,
    ) -> Result<Option<(RawDiff, String)>> {
        let whole = self.extended(work)?;
        let head = whole.head.to_string();
        let uptake = self.uptake(target, &whole)?;
        let ends = match uptake {
            Uptake::Taken(..) => self.ends_of_joined_work(target, &whole)?,
            _ => Some(self.ends_of_open_work(target, work, &whole, &uptake, base_name)?),
        };
        let Some([from, to]) = ends else { return Ok(None) };
        Ok(Some((compare(&self.git, &from, &to, limit)?, head)))
    }

    /// After a repair of several results, the branch of one has all of them, and its step only its own part.
    fn ends_of_joined_work(&self, target: &Target, work: &Work) -> Result<Option<[String; 2]>> {
        let Some(step) = target.series.steps_of(&work.tree_id).pop() else { return Ok(None) };
        if step.version_of(&work.tree_id).is_none_or(|it| it.head != work.head)
            || step.own.after == self.files_of(&work.head)?
            || !self.has(&step.commit)?
        {
            return Ok(None);
        }
        let turns = self.earlier_turns(&step.from, &work.tree_id, &target.base_branch)?;
        self.with_turns(&turns, step.from.to_string(), &step.commit).map(Some)
    }

    /// The ends of a diff with what the work would still change in the base. `known` is the work without the user's later commits.
    fn ends_of_open_work(
        &self,
        target: &Target,
        known: &Work,
        work: &Work,
        uptake: &Uptake,
        base_name: &str,
    ) -> Result<[String; 2]> {
        let steps = target.series.steps_of(&work.tree_id);
        let mut pending = Pending::default();
        if !steps.is_empty() || self.can_merge()? {
            pending = self.pending(target, work)?;
        }
        if matches!(uptake, Uptake::Part(_)) {
            let rest = self.apply_all(&target.base, &pending.changes)?;
            if rest.is_clean {
                return Ok([target.base.to_string(), rest.files]);
            }
        }

        // These are the steps that the work has or would get, so its diff agrees with the merged branch.
        let open = steps.iter().filter(|it| it.is_open() && !pending.replaced.contains(&it.id));
        let mut changes = pending.again;
        changes.extend(open.map(|step| [step.from.clone(), step.commit.clone()]));
        changes.extend(pending.own);
        let now = SystemClock.now();
        if !steps.is_empty()
            && steps.iter().all(|step| step.is_taken() || !step.is_expired(now))
            && let Some([start, end]) = changes.pop()
        {
            let is_head = self.files_of(&end)? == self.files_of(&work.head)?;
            let end = if is_head { &work.head } else { &end };
            return self.with_turns(&changes, start.to_string(), end);
        }

        let bases = [&target.base_branch, base_name];
        let mut start = self.code_of_others(known, &[&work.head], bases)?;
        if let Some(turn) = &pending.taken_turn {
            start = self.join(&CommitId::new(&start), turn)?.map_or(start, |it| it.to_string());
        }
        let turns = self.earlier_turns(&start, &work.tree_id, &target.base_branch)?;
        self.with_turns(&turns, start, &work.head)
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
        let mut start = earlier.head.clone();
        if self.can_merge()? {
            let work = |tree: &Worktree| Work {
                tree_id: WorkId::new(&tree.tree_id),
                base: CommitId::new(&tree.base),
                head: CommitId::new(&tree.head),
                branch: tree.branch.clone(),
                ..Work::default()
            };
            let bases = [base_branch(&latest.base_name), &latest.base_name];
            let mut taken_in = self.code_of_others(&work(latest), &[&latest.head], bases)?;
            let mut from = self.code_of_others(&work(earlier), &[&earlier.head], bases)?;
            // Once the user has merged the last turn, the base branch no longer tells its commits from those of others.
            if self.is_ancestor(&latest.head, &taken_in)? {
                from = self.recorded_start(earlier)?;
                taken_in = self.recorded_start(latest)?;
            }
            let turns = self.turns_in(&taken_in, &from, &WorkId::new(&latest.tree_id))?;
            start = if turns.iter().any(|(_, version)| *version.head == earlier.head) {
                taken_in
            } else {
                // Where they conflict, the files have the markers that a repair resolves.
                self.merge_closely(&from, [&earlier.head, &taken_in])?.files
            };
        }
        // The start of the whole diff may be a temporary commit that only its own reader can see.
        let is_whole =
            self.has(&whole.from)? && self.files_of(&whole.from)? == self.files_of(&start)?;
        Ok((!is_whole).then(|| DiffRange::new(&self.git, &start, &latest.head)))
    }

    /// The code of others that this version had when it was committed.
    fn recorded_start(&self, version: &Worktree) -> Result<String> {
        let start = match &version.diff_base {
            Some(start) if self.has(start)? => start,
            _ => &version.base,
        };
        fork_point(&self.git, start, &version.head)
    }

    /// Work that has taken in the merged branch has its own earlier turns in its `start`. They belong in its diff until they are taken.
    fn earlier_turns(&self, start: &str, work: &WorkId, base_branch: &str) -> Result<Vec<Change>> {
        let Some(base) = self.branches.get(base_branch) else { return Ok(Vec::new()) };
        let turns = self.turns_in(start, &base.tip, work)?.into_iter();
        Ok(turns
            .filter_map(|(commit, _)| Some([commit.parents.first()?.clone(), commit.id]))
            .collect())
    }

    /// A commit with the files of `start` without these turns. `None` if later work has rewritten their lines.
    fn without(&self, start: &str, turns: &[Change]) -> Result<Option<String>> {
        if turns.is_empty() {
            return Ok(Some(start.into()));
        }
        let mut files = start.to_owned();
        for [before, after] in turns.iter().rev() {
            let merged = self.apply_exactly(&files, after, before)?;
            if !merged.is_clean {
                return Ok(None);
            }
            files = merged.files;
        }
        self.commit(&files, &[start], "Base of a diff").map(Some)
    }

    /// The ends of a diff with all lines of these turns, and of the change from `start` to `head`.
    fn with_turns(&self, turns: &[Change], start: String, head: &str) -> Result<[String; 2]> {
        if let Some(from) = self.without(&start, turns)? {
            return Ok([from, head.into()]);
        }
        // `head` lacks the lines that later work has rewritten, so the turns are put together where the first one began.
        let [from, first] = &turns[0];
        let mut whole = Merged::clean(first.to_string());
        let later = turns[1..].iter().map(|[before, after]| [&**before, &**after]);
        for [before, after] in later.chain([[&*start, head]]) {
            if whole.is_clean {
                whole = self.apply_exactly(&whole.files, before, after)?;
            }
        }
        if whole.is_clean {
            return Ok([from.to_string(), whole.files]);
        }
        // A turn has in turn changed the lines of that later work, which the diff must not hide.
        let mut without = start;
        for [before, after] in turns.iter().rev() {
            without = self.apply_by_lines(&without, after, before)?.files;
        }
        Ok([without, head.into()])
    }
}
