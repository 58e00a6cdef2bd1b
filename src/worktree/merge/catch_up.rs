//! Gives a turn the newest code before it starts.
//!
//! A branch without work simply moves there. Other work gets a merge, and its agent resolves any conflict in the same turn:
//!
//! ```text
//! merged    A───W'───X      W' is the squashed first turn, and X is other work
//!            \        \
//! branch      W────────M───R    the reply R starts from M, and X is now the base of the work
//! ```

use std::collections::BTreeSet;

use super::record::Target;
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::Work;
use crate::domain::series::{Step, Wish, derive};
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::{CommitId, WorkId};
use crate::domain::worktree::News;
use crate::worktree::Result;
use crate::worktree::tree::{Merging, Record, Tree};

/// The code that a turn takes in. A later variant includes the earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CatchUp {
    /// Only the tip of the base branch.
    Base,
    /// The tip of the base branch, with its merged branch.
    Stack,
}

/// That code, as it is now.
pub(in crate::worktree) struct Newest {
    kind: CatchUp,
    target: Target,
    commit: String,
}

impl Repository {
    /// Makes the series of `target` follow its base, in memory. Returns the commit that the merged branch would move to.
    pub(super) fn follow(&self, target: &mut Target) -> Result<String> {
        Ok(derive(&mut target.series, &target.base, self, SystemClock.now())?.to_string())
    }

    /// After a repair or a revert, the branch of merged work is no longer its base plus its steps. A plain merge of the base could
    /// then make other results a part of the work, or repeat the revert in it.
    fn least_catch_up(&self, target: &Target, record: &Record) -> Result<CatchUp> {
        let work = WorkId::new(&record.tree_id);
        let steps = target.series.steps.iter().filter(|step| step.version_of(&work).is_some());
        let steps = Vec::from_iter(steps);
        let differs = steps.iter().any(|step| step.wish == Wish::Replaced)
            || !steps.is_empty() && !self.is_ancestor(&record.base, &target.base)?;
        Ok(if differs { CatchUp::Stack } else { CatchUp::Base })
    }
}

/// The own change of a step, as work that a merge must not remove.
pub(super) fn as_work(step: &Step) -> Option<Work> {
    Some(Work {
        name: step.results.first()?.name.clone(),
        base: step.from.clone(),
        head: step.commit.clone(),
        ..Work::default()
    })
}

impl Tree {
    /// Returns `None` if the base branch is gone, so that the work stays where it is.
    pub(in crate::worktree) fn find_newest(&self, kind: CatchUp) -> Result<Option<Newest>> {
        let repository = Repository::of(self)?;
        let record = &self.record;
        let is_in_clone = record.sent_from.is_some();
        if !is_in_clone && repository.is_base_gone(&record.base_branch)? {
            return Ok(None);
        }
        let mut target = repository.target(&record.base_branch)?;
        let kind = kind.max(repository.least_catch_up(&target, record)?);
        let commit = match kind {
            _ if is_in_clone => record.base_tip.clone(),
            _ if !repository.branches.contains_key(&record.base_branch) => {
                repository.git.resolve(&format!("{}^{{commit}}", record.base_branch))?
            }
            CatchUp::Stack => Some(repository.follow(&mut target)?),
            CatchUp::Base => Some(target.base.to_string()),
        };
        Ok(commit.map(|commit| Newest { kind, target, commit }))
    }

    /// Moves the tree to the newest code, if its branch has no work.
    pub(in crate::worktree) fn skip_to(&mut self, newest: &Newest) -> Result<()> {
        let work = self.work();
        if work.branch.is_none() && work.head == work.base {
            self.record.begun = None;
            self.record.base.clone_from(&newest.commit);
            self.record.head.clone_from(&newest.commit);
            return Ok(());
        }
        let _repository = self.lock_repository();
        let repository = Repository::of(self)?;
        if repository.extended(&work)?.head != work.base || *work.base == newest.commit {
            return Ok(());
        }
        self.record.begun = None;
        self.move_to(&repository, &work, newest.commit.clone(), newest.commit.clone())
    }

    /// Prepares the merge of the newest code, unless the branch has all of it. `earlier` are the versions before this turn.
    pub(in crate::worktree) fn plan_catch_up(
        &mut self,
        Newest { kind, target, commit: onto }: Newest,
        earlier: &[Work],
    ) -> Result<()> {
        let work = Work { earlier: earlier.to_vec(), ..self.work() };
        if *work.head == onto {
            return Ok(());
        }
        let repository = Repository::of(self)?;
        let mut is_work_merged = false;
        let merged = match kind {
            CatchUp::Stack => {
                let pending = repository.pending(&target, &work)?;
                is_work_merged = pending.own.is_none() && pending.restored.is_empty();
                repository.apply_pending(&target, &onto, &pending)?
            }
            CatchUp::Base => {
                let target = Target { base: CommitId::new(&onto), ..target.clone() };
                repository.merge_with_base(&target, &work)?
            }
        };
        if merged.is_clean && merged.files == repository.files_of(&work.head)? {
            return Ok(());
        }

        let message = format!("Take in the newest code\n\n{TASK_TRAILER}{}", self.record.task_id);
        let commit = || repository.commit(&merged.files, &[&work.head, &onto], &message);
        let is_other =
            |step: &&Step| kind == CatchUp::Stack && step.version_of(&work.tree_id).is_none();
        self.record.merging = Some(Merging {
            commit: merged.is_clean.then(commit).transpose()?,
            keeps_base: kind == CatchUp::Base,
            is_work_merged,
            works: target.series.offered().filter(is_other).filter_map(as_work).collect(),
            conflicts: merged.conflicts(),
            onto,
            files: merged.files,
            stages: merged.stages,
        });
        self.save()
    }

    /// Compares the files that this attempt starts with to the commit `seen`.
    pub(in crate::worktree) fn news_since(&self, seen: &str) -> Result<Option<News>> {
        let merging = self.record.merging.as_ref();
        let files = merging.map_or(&self.record.head, |merging| &merging.files);
        if files == seen {
            return Ok(None);
        }
        let repository = Repository::of(self)?;
        let changed = repository.unless_gone(&[seen], repository.changed(seen, files, &[]))?;
        let conflicts = merging.map_or_else(BTreeSet::new, |merging| merging.conflicts.clone());
        let changed = changed.filter(|files| !files.is_empty());
        Ok(changed.map(|changed| News { since: seen.into(), changed, conflicts }))
    }

    /// Ends an attempt that has started from a finished merge. Returns the new tip of the task's branch.
    pub(super) fn end_catch_up(&mut self, merging: &Merging, commit: String) -> Result<String> {
        let repository = Repository::of(self)?;
        self.record.merging = None;
        // Otherwise a mere question to the agent would add an empty commit to the merged branch.
        if merging.is_work_merged && repository.files_of(&commit)? == merging.files {
            self.record.begun = None;
            return self.back_to_head();
        }
        if !merging.keeps_base && repository.is_ancestor(&merging.onto, &commit)? {
            self.record.base.clone_from(&merging.onto);
        }
        Ok(commit)
    }

    /// The work on the tree's branch.
    pub(super) fn work(&self) -> Work {
        let record = &self.record;
        Work {
            name: "this task".into(),
            tree_id: WorkId::new(&record.tree_id),
            base: CommitId::new(&record.base),
            head: CommitId::new(&record.head),
            branch: record.branch.clone(),
            ..Work::default()
        }
    }
}
