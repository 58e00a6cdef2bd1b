//! Brings commits into a series that it does not know: those of the user on the merged branch, and a whole branch without a record.

use std::collections::{HashMap, HashSet};

use super::record::CHECKED;
use super::repository::Repository;
use super::trailers::{BASE, Commit, REVERT, is_id};
use crate::domain::merge::merged_branch;
use crate::domain::series::{Delta, Link, Series, Step, StepId, Version, Wish, place};
use crate::domain::stored_text::MERGE_SUBJECT;
use crate::domain::work::checked::Checked;
use crate::domain::work::ids::CommitId;
use crate::worktree::Result;
use crate::worktree::diff::fork_point;

/// Whether a commit may have changes that none of its steps has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Surplus {
    None,
    /// Releases before 0.12.0 committed leftovers, which could undo commits of the base. The next derivation drops them.
    Leftovers,
    /// The user may have resolved conflicts in it, or squashed several results.
    OfUser,
}

impl Repository {
    /// Makes the series of a merged branch that has none, such as that of a release before 0.12.0.
    pub(super) fn import(
        &self,
        base_branch: &str,
        tip: &CommitId,
        base: &CommitId,
        now: f64,
    ) -> Result<Series> {
        let commits = self.log(tip, &[base])?;
        let built_on = match commits.iter().flat_map(|commit| commit.trailers(BASE)).last() {
            Some(id) if is_id(id) && self.is_ancestor_if_present(id, tip)? => id.into(),
            _ => fork_point(&self.git, base, tip)?,
        };
        let mut series = Series { base: CommitId::new(built_on), ..Series::default() };
        if self.adopt_commits(&mut series, Some(tip), base, now)? == Surplus::None {
            let reference = format!("refs/heads/{}", merged_branch(base_branch));
            let log = self.ask(&["log", "--walk-reflogs", "--format=%H %gs", &reference, "--"])?;
            let moves =
                log.lines().filter_map(|line| line.strip_prefix(&format!("{tip} {CHECKED}")));
            series.checked = moves.map(Checked::parse).next();
        }
        Ok(series)
    }

    /// Follows a merged branch that the user has committed on, rebased, reset or deleted.
    pub(super) fn adopt(
        &self,
        mut series: Series,
        tip: Option<&CommitId>,
        base: &CommitId,
        now: f64,
    ) -> Result<Series> {
        let old = series.branch.clone();
        self.adopt_commits(&mut series, tip, base, now)?;
        series.succeed(&old, now);
        series.checked = None;
        Ok(series)
    }

    fn adopt_commits(
        &self,
        series: &mut Series,
        tip: Option<&CommitId>,
        base: &CommitId,
        now: f64,
    ) -> Result<Surplus> {
        let known = series.offers().flat_map(|offer| &offer.links);
        let known: HashMap<CommitId, Link> =
            known.map(|it| (it.commit.clone(), it.clone())).collect();
        let first_new = series.last_id + 1;
        series.branch.links.clear();
        series.tip = tip.cloned();
        let mut surplus = Surplus::None;
        let mut is_signed = false;
        if let Some(tip) = tip {
            let unmerged = self.log(tip, &[base])?.into_iter().map(|commit| commit.id);
            let unmerged = HashSet::<CommitId>::from_iter(unmerged);
            for commit in self.log(tip, &[&series.base])? {
                if let Some(link) = known.get(&commit.id) {
                    series.branch.links.push(link.clone());
                } else if unmerged.contains(&commit.id) {
                    surplus = surplus.max(self.link(series, &commit, base, now)?);
                    is_signed |= commit.is_signed;
                }
            }
        }

        let in_branch = series.branch.steps();
        series.restore(&in_branch);
        let adopted = series.steps.iter().filter(|it| it.id >= first_new);
        let adopted = Vec::from_iter(adopted.filter(|it| in_branch.contains(&it.id)));
        let mut replaced = Vec::new();
        let mut removed = Vec::new();
        for step in series.offered().filter(|step| !in_branch.contains(&step.id)) {
            if adopted.iter().any(|it| it.shares_work(step)) {
                replaced.push(step.id);
            } else {
                removed.push(step.id);
            }
        }
        series.set_wish(&replaced, &Wish::Replaced, now);
        series.set_wish(&removed, &Wish::Discarded, now);
        if let Some(tip) = tip.filter(|_| surplus == Surplus::OfUser) {
            self.keep_resolution(series, tip, base, is_signed, now)?;
        }
        Ok(surplus)
    }

    /// Appends a commit to the branch of the series, with the steps that it stands for.
    fn link(
        &self,
        series: &mut Series,
        commit: &Commit,
        base: &CommitId,
        now: f64,
    ) -> Result<Surplus> {
        let mut link =
            Link { commit: commit.id.clone(), files: commit.files.clone(), ..Link::default() };
        let Some(parent) = commit.parents.first() else { return Ok(Surplus::None) };
        if let Some(last) = series.branch.links.last() {
            self.note_files(&last.commit, &last.files);
        }
        self.note_files(&commit.id, &commit.files);

        let is_reverted = |step: &Step| {
            commit.trailers(REVERT).any(|id| step.results.iter().any(|it| *it.work == *id))
        };
        link.drops = series.branch.steps();
        link.drops.retain(|id| series.step(*id).is_some_and(is_reverted));
        series.set_wish(&link.drops, &Wish::Discarded, now);

        let mut versions = commit.versions();
        if versions.is_empty() {
            // A rebase drops the merge commit of a result, and keeps the commits of its task.
            let mut known = series.steps.iter().flat_map(|step| &step.results);
            versions.extend(known.rfind(|it| Some(&*it.task) == commit.task()).cloned());
        }
        let is_ours = [BASE, REVERT].iter().any(|key| commit.trailers(key).next().is_some());
        let is_result = commit.task().is_some() || commit.message.starts_with(MERGE_SUBJECT);
        let whole = |results| -> Result<Step> {
            let own = self.span(parent, &commit.id)?;
            Ok(Step {
                results,
                from: parent.clone(),
                commit: commit.id.clone(),
                placed: own.clone(),
                own,
                is_signed: commit.is_signed,
                ..Step::default()
            })
        };
        let surplus = match (&versions[..], &commit.parents[..]) {
            ([_], _) if is_result => {
                link.adds.push(series.add(whole(versions)?));
                Surplus::None
            }
            ([_, ..], _) => {
                for version in versions {
                    link.adds.extend(self.step_for(series, version)?);
                }
                if is_ours { Surplus::Leftovers } else { Surplus::OfUser }
            }
            (_, [_]) if self.files_of(parent)? == commit.files => Surplus::None,
            (_, [_]) if is_ours && link.drops.is_empty() => Surplus::Leftovers,
            _ if is_ours => Surplus::None,
            (_, [_, other]) if self.is_ancestor(other, base)? => Surplus::OfUser,
            _ => {
                let step = whole(Vec::new())?;
                link.drops = self.reverted_by(series, &step)?;
                series.set_wish(&link.drops, &Wish::Discarded, now);
                if link.drops.is_empty() {
                    link.adds.push(series.add(step));
                }
                Surplus::None
            }
        };
        series.branch.links.push(link);
        Ok(surplus)
    }

    /// The steps of the work that a commit of the user takes out of the branch, if it does nothing else.
    fn reverted_by(&self, series: &Series, own: &Step) -> Result<Vec<StepId>> {
        let steps =
            Vec::from_iter(series.branch.steps().into_iter().filter_map(|id| series.step(id)));
        let mut deltas =
            self.deltas(&Vec::from_iter(steps.iter().chain([&own]).map(|it| &it.placed)))?;
        let undone = deltas.pop().unwrap_or_default().reversed();
        for step in steps.iter().filter(|step| !step.results.is_empty()) {
            let turns = steps.iter().zip(&deltas).filter(|(turn, _)| turn.shares_work(step));
            let mut sum = Delta::default();
            turns.clone().for_each(|(_, delta)| sum.add(delta));
            if sum == undone {
                return Ok(turns.map(|(turn, _)| turn.id).collect());
            }
        }
        Ok(Vec::new())
    }

    /// The step for a result that shares its commit with others. `None` if its own commits are gone.
    fn step_for(&self, series: &mut Series, version: Version) -> Result<Option<StepId>> {
        let is_same =
            |step: &&Step| step.version_of(&version.work).is_some_and(|it| it.head == version.head);
        if let Some(known) = series.steps.iter().rfind(is_same) {
            return Ok(Some(known.id));
        }
        if !self.has(&version.base)? || !self.has(&version.head)? {
            return Ok(None);
        }
        let subject = format!("{MERGE_SUBJECT}{}\n\n", version.name);
        let (from, files) = (version.base.clone(), self.files_of(&version.head)?);
        Ok(Some(series.add(self.new_step(vec![version], &from, &files, &subject)?)))
    }

    /// Changes the steps so that they add up to the files that the user has committed.
    fn keep_resolution(
        &self,
        series: &mut Series,
        tip: &CommitId,
        base: &CommitId,
        is_signed: bool,
        now: f64,
    ) -> Result<()> {
        let fork = CommitId::new(fork_point(&self.git, base, tip)?);
        if self.is_ancestor(&series.base, &fork)? || !self.is_ancestor(&fork, &series.base)? {
            self.observe(series, &fork, now)?;
            series.base = fork;
        }
        let mut derived = series.clone();
        let files = self.files_of(tip)?;
        if place(&mut derived, &series.base, self, now)? == files
            && derived.held().count() == series.held().count()
        {
            return Ok(());
        }
        let old = Vec::from_iter(series.offered().map(|step| step.id));
        let subject = "Keep the changes that were made on the merged branch\n\n";
        let rest = self.new_step(Vec::new(), &series.base, &files, subject)?;
        let new = self.split(series, Step { is_signed, ..rest }, &old, subject, now)?;
        // The split has replaced every step that still has a line in the user's files.
        let mut removed = old.clone();
        removed.retain(|id| series.step(*id).is_some_and(Step::is_offered));
        series.set_wish(&removed, &Wish::Discarded, now);
        if let Some(last) = series.branch.links.last_mut() {
            last.drops.extend(old);
            last.adds = new;
        }
        Ok(())
    }
}
