//! Finds what a piece of work has that its merged branch does not offer yet.
//!
//! A step holds only the work's own change. That starts after the code of others that the work has taken in, and after those of its
//! earlier turns that have steps already.

use std::collections::BTreeSet;

use super::record::Target;
use super::repository::{Merged, Repository};
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Work, merged_branch};
use crate::domain::series::{Fit, Inquiry, Step, StepId, Uptake, Version, Wish};
use crate::domain::work::ids::CommitId;
use crate::worktree::Result;
use crate::worktree::diff::fork_point;

/// A task that the work builds on, through `--base-task`.
#[derive(Debug, Clone)]
pub(crate) struct Foundation {
    pub work: Work,
    pub is_discarded: bool,
    pub needs_attention: bool,
}

/// The commits before and after a change.
pub(super) type Change = [CommitId; 2];

/// What must happen to a series so that it offers all of one version of a piece of work.
#[derive(Debug, Default)]
pub(super) struct Pending {
    /// The held or discarded steps that come back as they are.
    pub restored: Vec<StepId>,
    /// The steps that the version makes obsolete.
    pub replaced: Vec<StepId>,
    /// The other results of those steps. The change of this version has theirs too.
    pub joined: Vec<Version>,
    /// The changes of earlier turns that need a new step: the base has only a part of them, or has reverted them.
    pub again: Vec<Change>,
    /// The change since its last step. Absent if this version has one.
    pub own: Option<Change>,
    /// All of these changes, oldest first.
    pub changes: Vec<Change>,
    /// The end of the last turn on its branch that the base has.
    pub taken_turn: Option<CommitId>,
}

impl Repository {
    pub(super) fn pending(&self, target: &Target, work: &Work) -> Result<Pending> {
        let series = &target.series;
        let steps = series.steps_of(&work.tree_id);
        let mut pending = Pending::default();
        let versions =
            steps.iter().filter_map(|step| Some((*step, step.version_of(&work.tree_id)?)));
        let versions = Vec::from_iter(versions);
        if versions.last().is_some_and(|(_, last)| last.head == work.head) {
            steps.iter().for_each(|step| pending.build_on(step));
            let taken = versions.iter().rfind(|(step, it)| step.is_taken() && it.base == work.base);
            if let Some((_, turn)) = taken
                && self.has(&turn.head)?
            {
                pending.taken_turn = Some(turn.head.clone());
            }
            return Ok(pending);
        }

        let start = self.taken_in(target, work)?;
        let mut in_start = Vec::new();
        let mut last_turn = None;
        if !steps.is_empty() || !work.earlier.is_empty() {
            in_start = self.turns_in(&start, &target.base, &work.tree_id)?;
        }
        for (commit, version) in &in_start {
            let is_recorded =
                series.steps.iter().flat_map(|it| &it.results).any(|it| it.head == version.head);
            let earlier = work.earlier.iter().find(|it| it.head == version.head && !is_recorded);
            if let Some((earlier, parent)) = earlier.zip(commit.parents.first())
                && !matches!(self.sighting(target, earlier)?.uptake, Uptake::Taken(..))
            {
                pending.add_again([parent.clone(), commit.id.clone()]);
            }
        }
        if steps.is_empty() && !work.earlier.is_empty() {
            pending.taken_turn = self.sighting(target, work)?.taken_turn;
            last_turn.clone_from(&pending.taken_turn);
        }

        let is_in_start =
            |version: &Version| in_start.iter().any(|(_, it)| it.head == version.head);
        // The turns of a piece of work leave the branch and return together. So if the start has one of them, or one was merged
        // from this same base, the start has all earlier ones.
        let known = versions.iter().rposition(|(_, it)| is_in_start(it) || it.base == work.base);
        let mut continued = Vec::new();
        for (index, (step, version)) in versions.into_iter().enumerate() {
            let is_settled_in_start = match step.uptake.commit() {
                Some(commit) => self.is_ancestor_if_present(commit, &start)?,
                None => false,
            };
            let is_listed = is_in_start(version) && !is_settled_in_start;
            if version.base != work.base {
                // A step that is replaced by mistake is lost, so any sign that the start has it counts.
                let stays = is_listed
                    || step.is_taken()
                    || step.is_offered()
                    || Some(index) < known && !is_settled_in_start
                    || self.has(&step.commit)? && self.fit(step, &start)? == Fit::Nothing;
                if stays { pending.build_on(step) } else { pending.replace(step) }
            } else if is_listed {
                pending.build_on(step);
            } else if !is_settled_in_start && self.continues(work, step, version)? {
                continued.push(step);
                last_turn = Some(version.head.clone());
                if step.is_taken() {
                    pending.taken_turn.clone_from(&last_turn);
                }
            } else {
                pending.replace(step);
            }
        }
        // If its last turn conflicts with the code that it has taken in, the resolution replaces that turn.
        let joined = last_turn.map(|turn| self.join(&start, &turn)).transpose()?.flatten();
        for step in continued {
            match joined {
                Some(_) => pending.build_on(step),
                None => pending.replace(step),
            }
        }
        let own = [joined.unwrap_or(start), work.head.clone()];
        pending.changes.push(own.clone());
        pending.own = Some(own);
        Ok(pending)
    }

    /// Whether the work builds on this earlier version. An amend replaces that version, unless the user has already taken it.
    fn continues(&self, work: &Work, step: &Step, version: &Version) -> Result<bool> {
        Ok(self.has(&version.head)?
            && (step.is_taken() || self.is_ancestor(&version.head, &work.head)?))
    }

    /// A commit with both histories. `None` if they conflict.
    pub(super) fn join(&self, one: &CommitId, other: &CommitId) -> Result<Option<CommitId>> {
        if self.is_ancestor(one, other)? {
            return Ok(Some(other.clone()));
        }
        if self.is_ancestor(other, one)? {
            return Ok(Some(one.clone()));
        }
        let merged = self.merge(None, [one, other])?;
        let commit = || self.commit(&merged.files, &[one, other], "Base of a change");
        Ok(merged.is_clean.then(commit).transpose()?.map(CommitId::new))
    }

    /// The commit at which the work's own change starts: its base, plus whatever it has merged in since.
    pub(super) fn taken_in(&self, target: &Target, work: &Work) -> Result<CommitId> {
        // Most work is one commit.
        if let [only] = &self.log(&work.head, &[&work.base])?[..]
            && only.parents == [work.base.clone()]
        {
            self.note_files(&only.id, &only.files);
            return Ok(work.base.clone());
        }
        self.code_of_others(work, &[&work.head], [&target.base_branch; 2]).map(CommitId::new)
    }

    /// The work's base, plus whatever `heads` have merged in from the base branch, a base task or a merged branch. `known` is any
    /// version of the work. `bases` names its target branch, then the branch it started from.
    pub(super) fn code_of_others(
        &self,
        known: &Work,
        heads: &[&str],
        bases: [&str; 2],
    ) -> Result<String> {
        let series = self.stored_series(bases[0])?.unwrap_or_default();
        let merged = merged_branch(bases[0]);
        let names =
            bases.into_iter().chain([&*merged]).filter(|it| known.branch.as_deref() != Some(it));
        let branches =
            names.filter_map(|name| Some((&*self.branches.get(name)?.tip, name == merged)));
        let former =
            series.former.iter().filter_map(|offer| Some((&*offer.links.last()?.commit, true)));
        let is_link =
            |id: &str| series.offers().flat_map(|it| &it.links).any(|it| *it.commit == *id);

        let mut start = fork_point(&self.git, &known.base, heads[0])?;
        for (tip, is_merged) in branches.chain(former) {
            let mut shared = self.ask(&[&["merge-base", tip], heads].concat())?;
            if shared.is_empty() || self.is_ancestor(&shared, &start)? {
                continue;
            }
            let own = self.log(&known.head, &[&known.base])?;
            let is_own = !is_link(&shared) && own.iter().any(|commit| *commit.id == *shared);
            if is_own && is_merged {
                // The branch has the work's own commits by now, so look for an earlier state of it.
                let list = [&["rev-list", "--topo-order"], heads, &["--not", &start, "--"]];
                let history = self.ask(&list.concat())?;
                let Some(link) = history.lines().find(|id| is_link(id)) else { continue };
                shared = link.into();
            } else if is_own && self.lacks(tip, &known.base, &shared)? {
                // Its own commits count until the user has their content.
                continue;
            }
            // The files were made anew when the base moved, so they may lack what the history had before that.
            if let Some(before) = self.before_base(&known.base, heads[0])?
                && self.is_ancestor(&shared, &before)?
            {
                continue;
            }
            if self.is_ancestor(&start, &shared)? {
                start = shared.to_string();
            } else if self.can_merge()? {
                let sides = [start.as_str(), &shared];
                start = self.commit(&self.merge(None, sides)?.files, &sides, "Base of a change")?;
            }
        }
        Ok(start)
    }

    /// If a catch-up or a repair has moved the work to `base`, the commit that its branch had until then.
    fn before_base(&self, base: &CommitId, head: &str) -> Result<Option<CommitId>> {
        let commits = self.log(head, &[base])?;
        let merge = commits.iter().rfind(|it| it.parents.iter().skip(1).any(|id| id == base));
        Ok(merge.map(|merge| merge.parents[0].clone()))
    }

    /// Whether reverting a change in `commit` would do nothing.
    fn lacks(&self, commit: &str, from: &str, to: &str) -> Result<bool> {
        if !self.can_merge()? {
            return Ok(false);
        }
        let reverted = self.merge_exactly(to, [commit, from])?;
        Ok(reverted.is_clean && reverted.files == self.files_of(commit)?)
    }

    /// The parts of the base tasks that must come with the work, oldest first. `foundations` has the nearest first.
    pub(super) fn missing_foundations(
        &self,
        target: &Target,
        work: &Work,
        foundations: &[Foundation],
    ) -> Result<Vec<Foundation>> {
        let mut missing = Vec::new();
        // Work that was merged before comes back alone.
        if !target.series.steps_of(&work.tree_id).is_empty() {
            return Ok(missing);
        }
        for foundation in foundations.iter().filter(|it| it.work.branch.is_some()) {
            // It may have got replies and repairs since the work started.
            let head = CommitId::new(fork_point(&self.git, &foundation.work.head, &work.head)?);
            let base = CommitId::new(fork_point(&self.git, &foundation.work.base, &head)?);
            let part = Work { base, head, ..foundation.work.clone() };
            let mut is_there = false;
            for step in target.series.steps_of(&part.tree_id) {
                let head = step.version_of(&part.tree_id).map_or(&step.commit, |it| &it.head);
                is_there |= (step.is_offered() || step.is_taken())
                    && self.is_ancestor_if_present(&part.head, head)?;
            }
            if is_there || matches!(self.sighting(target, &part)?.uptake, Uptake::Taken(..)) {
                break;
            }
            missing.insert(0, Foundation { work: part, ..foundation.clone() });
        }
        Ok(missing)
    }

    /// Applies changes to a tree object, also if they conflict. For an agent, they are the first side of each conflict.
    pub(super) fn apply_all(&self, onto: &str, changes: &[Change]) -> Result<Merged> {
        // Changes that follow each other are applied as one, so that a file gets only one set of conflict markers.
        let mut parts: Vec<(&CommitId, String)> = Vec::new();
        for [from, to] in changes {
            if let Some((_, files)) = parts.last_mut() {
                let merged = self.apply(files, from, to)?;
                if merged.is_clean {
                    *files = merged.files;
                    continue;
                }
            }
            parts.push((from, self.files_of(to)?));
        }
        let mut all = Merged::clean(self.files_of(onto)?);
        for (from, files) in parts {
            let merged = self.merge_closely(from, [&files, &all.files])?;
            all.is_clean &= merged.is_clean;
            all.stages.extend(merged.stages);
            all.files = merged.files;
        }
        Ok(all)
    }

    /// Removes the replaced steps from `onto`, then applies the pending changes. `onto` must contain the offered steps of `target`.
    pub(super) fn apply_pending(
        &self,
        target: &Target,
        onto: &str,
        pending: &Pending,
    ) -> Result<Merged> {
        let mut files = self.files_of(onto)?;
        for step in target.series.offered().rev().filter(|it| pending.replaced.contains(&it.id)) {
            let without = self.apply_exactly(&files, &step.commit, &step.from)?;
            if without.is_clean {
                files = without.files;
            }
        }
        let merged = self.apply_all(&files, &pending.changes)?;
        if merged.is_clean {
            return Ok(merged);
        }
        let changes = self.without_absent_work(target, &pending.changes, &merged.conflicts())?;
        self.apply_all(&files, &changes)
    }

    /// Takes the lines of discarded and held work out of both ends of each change. A conflict in one of `files` would otherwise show
    /// them as part of the change, and its resolution would bring them back.
    fn without_absent_work(
        &self,
        target: &Target,
        changes: &[Change],
        files: &BTreeSet<String>,
    ) -> Result<Vec<Change>> {
        let now = SystemClock.now();
        let steps = &target.series.steps;
        let is_present =
            |step: &&Step| step.is_offered() || changes.iter().any(|[_, to]| *to == step.commit);
        let present = Vec::from_iter(steps.iter().filter(is_present));
        // Replaced steps count too, since a change may have started from an earlier version of that work.
        let is_absent = |step: &&Step| {
            !step.is_taken()
                && !step.is_expired(now)
                && !present.iter().any(|other| other.shares_work(step))
        };
        let absent = Vec::from_iter(steps.iter().filter(is_absent));
        let deltas = self.deltas(&Vec::from_iter(absent.iter().map(|step| &step.own)))?;
        let mut changes = changes.to_vec();
        for (step, delta) in absent.into_iter().zip(deltas).rev() {
            if !files.iter().any(|file| delta.touches(file)) {
                continue;
            }
            for [from, to] in &mut changes {
                let before = self.apply_exactly(from, &step.commit, &step.from)?;
                let after = self.apply_exactly(to, &step.commit, &step.from)?;
                // The change may not have started from those lines, or may have edited them.
                if !before.is_clean || !after.is_clean || before.files == self.files_of(from)? {
                    continue;
                }
                // If only one end has lost a line, the change would add that line.
                let spans = [self.span(from, to)?, self.span(&before.files, &after.files)?];
                if let [old, new] = &self.deltas(&spans.each_ref())?[..]
                    && old == new
                {
                    *from =
                        CommitId::new(self.commit(&before.files, &[from], "Base of a change")?);
                    *to = CommitId::new(self.commit(&after.files, &[from], "A change")?);
                }
            }
        }
        Ok(changes)
    }

    /// Merges the base into the work. A squash has the content of earlier turns or of a base task without their commits, so git's own
    /// merge base would be too early.
    pub(super) fn merge_with_base(&self, target: &Target, work: &Work) -> Result<Merged> {
        let base = &target.base;
        let mut from = None;
        if let Some(turn) = self.pending(target, work)?.taken_turn {
            from = self.join(&CommitId::new(fork_point(&self.git, base, &work.head)?), &turn)?;
        } else if !self.is_ancestor(&work.base, base)? {
            let merged =
                self.merge_base(base, &work.base)?.map(|_| self.merge(None, [base, &work.base]));
            let files = self.files_of(base)?;
            let is_squashed = merged.transpose()?.is_none_or(|it| it.is_clean && it.files == files);
            from = is_squashed.then(|| work.base.clone());
        }
        self.merge(from.as_deref(), [&work.head, base])
    }
}

impl Pending {
    /// The new version needs this step.
    fn build_on(&mut self, step: &Step) {
        let change = [step.from.clone(), step.commit.clone()];
        match (&step.uptake, &step.wish) {
            (Uptake::Taken(..), _) | (Uptake::Open, Wish::Offered) => {}
            (Uptake::Open, _) if self.again.is_empty() => {
                self.restored.push(step.id);
                self.changes.push(change);
            }
            // Once a turn needs a new step, the later ones cannot return to their old places before it.
            _ => {
                self.replace(step);
                self.add_again(change);
            }
        }
    }

    /// The new version has this step's change too. An offered step that other work shares stays.
    fn replace(&mut self, step: &Step) {
        if !step.is_taken() && !(step.is_offered() && step.results.len() > 1) {
            self.replaced.push(step.id);
            self.joined.extend_from_slice(&step.results);
        }
    }

    fn add_again(&mut self, change: Change) {
        self.changes.push(change.clone());
        self.again.push(change);
    }
}
