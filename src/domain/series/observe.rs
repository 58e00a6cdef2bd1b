//! Finds out what the new commits of the base have taken, one commit after the other.
//!
//! Only commits and content count. A commit's message proves nothing, since a squash quotes the steps that it leaves out too.

use std::collections::{HashMap, HashSet};

use super::delta::Agreement;
use super::{Delta, Offer, Proof, Series, Step, StepId, Uptake, Wish};
use crate::domain::work::ids::CommitId;

/// What each step changed when it was last applied. A step without an entry is recognized only by its commits.
pub(crate) type Deltas = HashMap<StepId, Delta>;

/// A commit of the base, along its first parents.
#[derive(Debug, Clone, Default)]
pub(crate) struct BaseCommit {
    pub id: CommitId,
    /// Itself, and for a merge the commits of the other side.
    pub brings: HashSet<CommitId>,
    /// Its change. It may lack the files that no step changes.
    pub delta: Delta,
}

/// What applying a step to a commit would do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fit {
    Nothing,
    /// It would change only the files in which it conflicts.
    OnlyConflicts,
    More,
}

/// The questions that counts of lines cannot answer. They are asked only to confirm a finding.
pub(crate) trait Inquiry {
    type Error;

    fn fit(&self, step: &Step, commit: &CommitId) -> Result<Fit, Self::Error>;

    /// Whether a commit gives one of the changed files another name, or git cannot tell.
    fn may_rename(&self, commit: &CommitId, change: &Delta) -> Result<bool, Self::Error>;
}

/// Updates the uptake of each step. `commits` are oldest first.
pub(crate) fn observe<I: Inquiry>(
    series: &mut Series,
    commits: &[&BaseCommit],
    deltas: &Deltas,
    inquiry: &I,
    now: f64,
) -> Result<(), I::Error> {
    let offers = Vec::from_iter(series.offers().cloned());
    let mut links = HashMap::new();
    for offer in &offers {
        for (index, link) in offer.links.iter().enumerate() {
            links.entry(&link.commit).or_insert((offer, index));
        }
    }
    let places = series.steps.iter().enumerate().map(|(place, step)| (step.id, place)).collect();
    let mut observer = Observer {
        steps: &mut series.steps,
        places,
        deltas,
        inquiry,
        now,
        gain: Delta::default(),
        explained: Delta::default(),
        none: Delta::default(),
    };
    for commit in commits {
        if let Some((offer, index)) = links.get(&commit.id) {
            observer.follow_link(offer, *index, &commit.id);
            continue;
        }
        observer.gain.add(&commit.delta);
        observer.explained = Delta::default();
        observer.find_commits(&links, commit);
        if !commit.delta.is_empty() {
            observer.find_squash(&offers, commit)?;
            observer.find_single_steps(commit)?;
            observer.find_reverts(commit)?;
        }
    }
    commits.last().map_or(Ok(()), |last| observer.settle_parts(&last.id))
}

struct Observer<'a, I> {
    steps: &'a mut Vec<Step>,
    places: HashMap<StepId, usize>,
    deltas: &'a Deltas,
    inquiry: &'a I,
    now: f64,
    /// What the base has gained so far, without the steps that it has taken. A step may arrive in several commits.
    gain: Delta,
    /// The sum of the steps that the current commit has taken.
    explained: Delta,
    none: Delta,
}

impl<I: Inquiry> Observer<'_, I> {
    fn step(&self, id: StepId) -> Option<&Step> {
        self.places.get(&id).map(|place| &self.steps[*place])
    }

    fn delta(&self, id: StepId) -> &Delta {
        self.deltas.get(&id).unwrap_or(&self.none)
    }

    fn sum(&self, ids: &[StepId]) -> Delta {
        let mut sum = Delta::default();
        ids.iter().for_each(|id| sum.add(self.delta(*id)));
        sum
    }

    fn untaken(&self, mut ids: Vec<StepId>) -> Vec<StepId> {
        ids.retain(|id| self.step(*id).is_some_and(|step| !step.is_taken()));
        ids
    }

    fn set(&mut self, id: StepId, uptake: Uptake) {
        let Some(step) = self.places.get(&id).map(|place| &mut self.steps[*place]) else { return };
        step.uptake = uptake;
        if step.is_taken() {
            step.closed_at = Some(self.now);
        } else if matches!(step.wish, Wish::Offered | Wish::Held(_)) {
            step.closed_at = None;
        }
    }

    fn take(&mut self, ids: &[StepId], commit: &CommitId, proof: Proof) {
        let sum = self.sum(ids);
        self.gain = self.gain.without(&sum);
        self.explained.add(&sum);
        ids.iter().for_each(|id| self.set(*id, Uptake::Taken(commit.clone(), proof)));
    }

    /// After a fast-forward the base has our own commit, whose content is known.
    fn follow_link(&mut self, offer: &Offer, index: usize, commit: &CommitId) {
        let link = &offer.links[index];
        for id in self.untaken(link.adds.clone()) {
            self.set(id, Uptake::Taken(commit.clone(), Proof::Commits));
        }
        link.drops.iter().for_each(|id| self.set(*id, Uptake::Open));
    }

    /// Finds the steps whose commits a merge has brought, from a merged branch or from the branch of their work.
    fn find_commits(&mut self, links: &HashMap<&CommitId, (&Offer, usize)>, commit: &BaseCommit) {
        let brought = Vec::from_iter(commit.brings.iter().filter_map(|id| links.get(id)));
        let mut ids = Vec::new();
        let mut dropped = Vec::new();
        if let Some((offer, index)) = brought.into_iter().max_by_key(|(_, index)| *index) {
            ids = offer.steps_of(index + 1);
            dropped.extend(offer.links[..=*index].iter().flat_map(|link| &link.drops));
            dropped.retain(|id| !ids.contains(id));
        }
        dropped.iter().for_each(|id| self.set(*id, Uptake::Open));
        for step in self.steps.iter() {
            let mut own = step.results.iter().map(|version| &version.head).chain([&step.commit]);
            let is_known = ids.contains(&step.id) || dropped.contains(&step.id);
            if !is_known && own.any(|id| commit.brings.contains(id)) {
                ids.push(step.id);
            }
        }

        // The user may have resolved conflicts in any way, so only a file that the merge has left alone counts against a step.
        let ids = self.untaken(ids);
        let sum = self.sum(&ids);
        let mut whole = Vec::new();
        for id in ids {
            let lasting = self.delta(id).shared_with(&sum);
            let is_left_out =
                |path: &String| !self.gain.touches(path) && !commit.delta.touches(path);
            if commit.brings.len() == 1 || !lasting.paths().any(is_left_out) {
                whole.push(id);
            } else if lasting.paths().all(is_left_out) {
                self.set(id, Uptake::Reverted(commit.id.clone()));
            } else {
                self.set(id, Uptake::Part(commit.id.clone()));
            }
        }
        self.take(&whole, &commit.id, Proof::Commits);
    }

    /// Finds the beginning of an offer that best explains the gain. Within it, each step is judged by the lines that the later
    /// ones have left of it.
    fn find_squash(&mut self, offers: &[Offer], commit: &BaseCommit) -> Result<(), I::Error> {
        let mut best = (Agreement::default(), Vec::new());
        for ids in offers.iter().flat_map(versions_of) {
            let ids = self.untaken(ids);
            let mut sum = Delta::default();
            let mut agreement = Agreement::default();
            for (index, id) in ids.iter().enumerate() {
                sum.add_and_compare(self.delta(*id), &self.gain, &mut agreement);
                if agreement > best.0 {
                    best = (agreement, ids[..=index].to_vec());
                }
            }
        }

        let (_, ids) = best;
        let sum = self.sum(&ids);
        let unexplained = self.gain.without(&sum);
        let is_ambiguous = sum.shared_with(&self.gain).is_ambiguous();
        let mut found = Vec::new();
        let mut missing = Vec::new();
        let mut overwritten = Vec::new();
        for id in ids {
            let lasting = self.delta(id).shared_with(&sum);
            if lasting.is_empty() {
                overwritten.push(id);
            } else if lasting.is_within(&self.gain, &unexplained)
                && (!is_ambiguous || self.is_in_place(id, commit)?)
            {
                found.push(id);
            } else {
                missing.push(id);
            }
        }
        if found.is_empty() {
            return Ok(());
        }
        // A step of which nothing is left shares the fate of the steps that have overwritten it.
        while let Some(index) = overwritten.iter().position(|id| {
            let reversed = self.delta(*id).reversed();
            missing.iter().any(|other| !reversed.shared_with(self.delta(*other)).is_empty())
        }) {
            missing.push(overwritten.remove(index));
        }
        found.extend(overwritten);
        self.take(&found, &commit.id, Proof::Lines);
        // Among steps that were taken, even a single line is no coincidence.
        let rest = commit.delta.without(&self.explained);
        for id in missing {
            if self.is_wanted(id) && self.delta(id).shares_lines_with(&rest) {
                self.set(id, Uptake::Part(commit.id.clone()));
            }
        }
        Ok(())
    }

    /// Finds the steps that were picked out of order, discarded ones too, and those of which only a part has arrived.
    fn find_single_steps(&mut self, commit: &BaseCommit) -> Result<(), I::Error> {
        let current = self.steps.iter().filter(|step| step.wish != Wish::Replaced);
        let mut ids = self.untaken(current.map(|step| step.id).collect());
        let is_touched = |delta: &Delta| delta.paths().any(|path| commit.delta.touches(path));
        ids.retain(|id| {
            is_touched(self.delta(*id)) || self.delta(*id).creates() && commit.delta.creates()
        });
        for &id in &ids {
            let delta = self.delta(id);
            if !delta.shared_with(&self.gain).is_empty()
                && delta.is_within(&self.gain, &self.gain.without(delta))
                && (!delta.is_ambiguous() || self.is_in_place(id, commit)?)
            {
                self.take(&[id], &commit.id, Proof::Lines);
            }
        }
        for id in self.untaken(ids) {
            if self.is_wanted(id) && self.delta(id).is_partly_within(&self.gain) {
                self.set(id, Uptake::Part(commit.id.clone()));
            }
        }
        Ok(())
    }

    fn is_wanted(&self, id: StepId) -> bool {
        self.step(id).is_some_and(Step::is_wanted)
    }

    fn is_in_place(&self, id: StepId, commit: &BaseCommit) -> Result<bool, I::Error> {
        let fit = self.step(id).map(|step| self.inquiry.fit(step, &commit.id)).transpose()?;
        Ok(fit != Some(Fit::More))
    }

    /// Finds the work that the commit takes back. A step that undoes an earlier one on purpose is no revert.
    fn find_reverts(&mut self, commit: &BaseCommit) -> Result<(), I::Error> {
        let rest = commit.delta.without(&self.explained);
        let is_earlier = |step: &&Step| step.is_taken() && step.uptake.commit() != Some(&commit.id);
        let is_touched = |step: &&Step| self.delta(step.id).paths().any(|path| rest.touches(path));
        let suspects = Vec::from_iter(self.steps.iter().filter(is_touched).map(|step| step.id));
        for id in suspects {
            let Some(step) = self.step(id).filter(is_earlier) else { continue };
            let of_work = self.steps.iter().filter(is_earlier).filter(|it| it.shares_work(step));
            let turns = Vec::from_iter(of_work.map(|step| step.id));
            // Half of a piece of work is never offered, so its other turns wait for the user too.
            let others = self.steps.iter().filter(|it| it.is_wanted() && it.shares_work(step));
            let waiting = Vec::from_iter(others.map(|step| step.id));
            // The user may revert all turns, the later ones, or only this one.
            let only = [id];
            for ids in (0..turns.len()).map(|first| &turns[first..]).chain([&only[..]]) {
                let sum = self.sum(ids);
                let may_be_moved = sum.paths().any(|path| rest.deletes(path));
                if sum.is_undone_by(&rest)
                    && !(may_be_moved && self.inquiry.may_rename(&commit.id, &sum)?)
                {
                    self.gain.add(&sum);
                    for id in ids.iter().chain(&waiting) {
                        self.set(*id, Uptake::Reverted(commit.id.clone()));
                    }
                    break;
                }
            }
        }
        Ok(())
    }

    /// The rest of a step may have arrived under another path, or before this observation. If it has not, the other turns of
    /// its work wait for the user too.
    fn settle_parts(&mut self, tip: &CommitId) -> Result<(), I::Error> {
        let is_part = |step: &&Step| {
            matches!(step.uptake, Uptake::Part(_))
                && step.wish != Wish::Replaced
                && !step.is_expired(self.now)
        };
        for part in Vec::from_iter(self.steps.iter().filter(is_part).cloned()) {
            if self.inquiry.fit(&part, tip)? == Fit::Nothing {
                self.set(part.id, Uptake::Taken(tip.clone(), Proof::NothingLeft));
                continue;
            }
            for step in self.steps.iter_mut().filter(|it| it.is_wanted() && it.shares_work(&part)) {
                step.uptake.clone_from(&part.uptake);
            }
        }
        Ok(())
    }
}

/// The steps of an offer at its end, and before each commit that has taken some out. Any other version begins one of these.
fn versions_of(offer: &Offer) -> Vec<Vec<StepId>> {
    let ends = (0..offer.links.len()).rev().filter(|index| !offer.links[*index].drops.is_empty());
    [offer.links.len()].into_iter().chain(ends).map(|count| offer.steps_of(count)).collect()
}
