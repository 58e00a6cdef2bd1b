//! Finds where the changes of a piece of work are, and what they conflict with.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use super::record::Target;
use super::repository::Repository;
use super::unrecorded::Sighting;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::Work;
use crate::domain::series::{
    Delta, Hold, Series, Step, Uptake, Version, Wish, latest_versions, place,
};
use crate::domain::work::facts::Location;
use crate::worktree::{Result, listed};

/// What git says about the branch of a piece of work.
#[derive(Debug, Clone, Default)]
pub(crate) struct BranchFacts {
    pub location: Location,
    /// Its place among the steps of the merged branch, if that offers some version of it, or has yet to drop one.
    pub rank: Option<usize>,
    /// The place of its first step, also if that is held or discarded.
    pub place: Option<usize>,
    /// Whether one repair has joined it with other work, so that only a merge task can discard it.
    pub is_joined: bool,
    /// Whether the series has it as discarded, as after a restore that has failed.
    pub is_out: bool,
    /// Whether the base has one of its turns, or a part of one.
    pub has_taken_part: bool,
    pub has_branch: bool,
    /// The directory in which that branch is checked out.
    pub checkout: Option<String>,
    /// Whether its branch has moved since its task ended.
    pub is_extended: bool,
    /// Such as `conflicts with main in a.py`.
    pub conflict: Option<String>,
    /// For work that was set aside, why a check has failed with it.
    pub failure: Option<String>,
    /// Whether the base branch lacks the commit that the work has started from, as after a rebase.
    pub has_lost_start: bool,
    /// For partly taken work, the files that merging the rest would change.
    pub rest: BTreeSet<String>,
}

/// Whether to search the base for work whose branch is gone, and that the series lacks. Without that, it counts as deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Search {
    Always,
    WithBranch,
}

/// What a piece of work has started from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuildsOn {
    /// Its base branch, with or without the merged branch.
    Base,
    /// Another branch, such as that of a base task. A merge may bring the commits of that branch too.
    OtherBranch,
}

/// A piece of work to look for.
#[derive(Debug, Clone)]
pub(crate) struct Sought {
    pub work: Work,
    pub builds_on: BuildsOn,
    pub search: Search,
}

/// The steps of a piece of work, if the last of them has this version.
fn recorded<'a>(series: &'a Series, work: &Work) -> Option<Vec<&'a Step>> {
    let steps = series.steps_of(&work.tree_id);
    let last = steps.last()?.version_of(&work.tree_id)?;
    (last.head == work.head).then_some(steps)
}

/// The uptake of a piece of work with these steps.
fn uptake_of(steps: &[&Step]) -> Uptake {
    let part = steps.iter().find(|step| matches!(step.uptake, Uptake::Part(_)));
    let open = steps.iter().find(|step| step.is_open());
    let reverted = steps.iter().find(|step| matches!(step.uptake, Uptake::Reverted(_)));
    part.or(open).or(reverted).or(steps.last()).map_or(Uptake::Open, |step| step.uptake.clone())
}

impl Repository {
    /// What the user has done with this version of the work.
    pub(super) fn uptake(&self, target: &Target, work: &Work) -> Result<Uptake> {
        match recorded(&target.series, work) {
            Some(steps) => Ok(uptake_of(&steps)),
            // Work that has started from today's merged branch is newer than any commit of the base.
            None if target.tip.as_ref() == Some(&work.base)
                && !target.is_due()
                && target.series.base == target.base =>
            {
                Ok(Uptake::Open)
            }
            None => Ok(self.sighting(target, work)?.uptake),
        }
    }

    /// Returns the facts about each of these.
    pub(crate) fn locate(&self, target: &Target, all: &[Sought]) -> Result<Vec<BranchFacts>> {
        let works = all.iter().map(|it| self.extended(&it.work)).collect::<Result<Vec<_>>>()?;
        let mut is_searched = Vec::new();
        for sought in all {
            is_searched
                .push(sought.search == Search::Always || self.branch_of(&sought.work)?.is_some());
        }
        let sightings = self.sightings_of(target, &works, &is_searched)?;
        let in_gone_base = match &target.gone_base {
            Some(gone) => self.sightings_of(gone, &works, &is_searched)?,
            None => vec![Sighting::default(); works.len()],
        };

        let merged_files = OnceCell::new();
        let held_changes = OnceCell::new();
        let in_branch = target.offer.steps();
        let mut found = Vec::new();
        for (index, (sought, work)) in all.iter().zip(&works).enumerate() {
            let sighting = &sightings[index];
            let branch = self.branch_of(&sought.work)?;
            let steps = target.series.steps_of(&work.tree_id);
            let place_of =
                |step: &&Step| target.series.steps.iter().position(|it| it.id == step.id);
            let is_in_branch = |step: &&&Step| {
                step.is_offered()
                    || !step.is_taken() && !step.is_open() && in_branch.contains(&step.id)
            };
            let mut facts = BranchFacts {
                location: location(
                    &steps,
                    recorded(&target.series, work).is_some(),
                    &sighting.uptake,
                    branch.is_some(),
                ),
                rank: steps.iter().rfind(is_in_branch).and_then(place_of),
                place: steps.first().and_then(place_of),
                is_joined: steps.iter().any(|step| step.results.len() > 1 && !step.is_taken()),
                is_out: steps.iter().any(|step| step.wish == Wish::Discarded && step.is_open()),
                has_taken_part: steps
                    .iter()
                    .any(|it| it.is_taken() || matches!(it.uptake, Uptake::Part(_))),
                has_branch: branch.is_some(),
                checkout: branch.and_then(|(_, branch)| branch.checkout.clone()),
                is_extended: work.head != sought.work.head,
                has_lost_start: sighting.has_lost_start,
                ..BranchFacts::default()
            };
            if !matches!(facts.location, Location::BaseBranch | Location::Deleted)
                && matches!(in_gone_base[index].uptake, Uptake::Taken(..))
            {
                facts.location = Location::GoneBase;
            }
            match steps
                .iter()
                .find_map(|step| step.hold())
                .filter(|_| facts.location == Location::SetAside)
            {
                Some(Hold::Conflict(files)) => {
                    facts.conflict =
                        Some(self.hold_in_words(target, work, files, &held_changes)?);
                }
                Some(Hold::Check(why)) => facts.failure = Some(why.clone()),
                _ if facts.location.is_open() && sighting.may_conflict && self.can_merge()? => {
                    let files = self.conflicts(target, work, sought.builds_on, &merged_files)?;
                    facts.conflict = files
                        .map(|files| conflict_in_words(self, target, work, &files))
                        .transpose()?;
                }
                _ => {}
            }
            if facts.location == Location::PartlyTaken && self.can_merge()? {
                let rest = self.apply_all(&target.base, &self.pending(target, work)?.changes)?;
                facts.rest = self.changed(&target.base, &rest.files, &[])?;
            }
            found.push(facts);
        }
        Ok(found)
    }

    /// Takes the uptake from the series where that has it, and searches the base for the other works.
    fn sightings_of(
        &self,
        target: &Target,
        works: &[Work],
        is_searched: &[bool],
    ) -> Result<Vec<Sighting>> {
        let mut sightings = Vec::new();
        let mut unknown = Vec::new();
        for (index, work) in works.iter().enumerate() {
            let steps = recorded(&target.series, work);
            if steps.is_none() && is_searched[index] {
                unknown.push(index);
            }
            let uptake = steps.map_or(Uptake::Open, |steps| uptake_of(&steps));
            sightings.push(Sighting {
                uptake,
                may_conflict: true,
                has_lost_start: work.base != target.base,
                ..Sighting::default()
            });
        }
        let found =
            self.sightings(target, &Vec::from_iter(unknown.iter().map(|index| &works[*index])))?;
        for (index, sighting) in unknown.into_iter().zip(found) {
            sightings[index] = sighting;
        }
        Ok(sightings)
    }

    /// The files in which a merge of the work would conflict. `merged_files` keeps those of the base with the offered steps.
    fn conflicts(
        &self,
        target: &Target,
        work: &Work,
        builds_on: BuildsOn,
        merged_files: &OnceCell<String>,
    ) -> Result<Option<BTreeSet<String>>> {
        let merged = match builds_on {
            BuildsOn::OtherBranch => self.merge_with_base(target, work)?,
            BuildsOn::Base => {
                let files = match merged_files.get() {
                    Some(files) => files,
                    None => {
                        let files = place(
                            &mut target.series.clone(),
                            &target.base,
                            self,
                            SystemClock.now(),
                        )?;
                        merged_files.get_or_init(|| files)
                    }
                };
                self.apply_pending(target, files, &self.pending(target, work)?)?
            }
        };
        Ok((!merged.is_clean).then(|| merged.conflicts()))
    }

    /// Describes the conflict of held work. It may only lack the lines of earlier work that is held too. `changes` keeps the
    /// changes of the held steps.
    fn hold_in_words(
        &self,
        target: &Target,
        work: &Work,
        files: &BTreeSet<String>,
        changes: &OnceCell<Vec<Delta>>,
    ) -> Result<String> {
        let conflict = format!("conflicts with {}{}", target.base_branch, in_files(files));
        let held = Vec::from_iter(target.series.held());
        let earlier = held.iter().take_while(|it| it.version_of(&work.tree_id).is_none()).count();
        if earlier == 0 {
            return Ok(conflict);
        }
        let changes = match changes.get() {
            Some(changes) => changes,
            None => {
                let found = self.deltas(&Vec::from_iter(held.iter().map(|step| &step.own)))?;
                changes.get_or_init(|| found)
            }
        };
        let changers = held[..earlier].iter().zip(changes);
        let changers = changers.filter(|(_, delta)| files.iter().any(|file| delta.touches(file)));
        let others = latest_versions(changers.map(|(step, _)| *step));
        Ok(match listed(others.iter().map(|it| &it.name)) {
            Some(names) => format!("{conflict}, where {names} had to be left out before it"),
            None => conflict,
        })
    }

    /// The offered results of other work that change one of these files.
    pub(super) fn changers<'a>(
        &self,
        target: &'a Target,
        work: &Work,
        files: &BTreeSet<String>,
    ) -> Result<Vec<&'a Version>> {
        let others = Vec::from_iter(
            target.series.offered().filter(|it| it.version_of(&work.tree_id).is_none()),
        );
        let deltas = self.deltas(&Vec::from_iter(others.iter().map(|step| &step.own)))?;
        let changers = others.into_iter().zip(deltas).filter(|(_, delta)| {
            // git moves a file that is in the way of a directory to `NAME~COMMIT`.
            files.iter().any(|file| {
                delta.touches(file)
                    || file.rsplit_once('~').is_some_and(|(name, _)| delta.touches(name))
            })
        });
        Ok(latest_versions(changers.map(|(step, _)| step)))
    }
}

/// Names the merged tasks that have changed these files, or else the base.
pub(super) fn conflict_in_words(
    repository: &Repository,
    target: &Target,
    work: &Work,
    files: &BTreeSet<String>,
) -> Result<String> {
    let all = latest_versions(target.series.offered());
    let name = |Version { name, work: id, task, .. }: &Version| {
        let is_shared =
            *name == work.name || all.iter().any(|it| it.name == *name && it.work != *id);
        if is_shared { format!("{name} ({task:.8})") } else { name.clone() }
    };
    let others =
        BTreeSet::from_iter(repository.changers(target, work, files)?.into_iter().map(name));
    let others = listed(others).unwrap_or_else(|| target.base_branch.clone());
    Ok(format!("conflicts with {others}{}", in_files(files)))
}

/// `is_recorded` is whether the last of the work's `steps` has its latest version.
fn location(steps: &[&Step], is_recorded: bool, uptake: &Uptake, has_branch: bool) -> Location {
    let is_offered = steps.iter().any(|step| step.is_offered());
    match uptake {
        Uptake::Taken(..) => Location::BaseBranch,
        // Without its branch, the merged version is all that is left of it.
        Uptake::Open if is_offered && (is_recorded || !has_branch) => Location::MergedBranch,
        // The series keeps its commits, so a deleted branch strands nothing.
        Uptake::Open if is_recorded && steps.iter().any(|it| it.hold().is_some()) => {
            Location::SetAside
        }
        _ if !has_branch => Location::Deleted,
        Uptake::Part(_) => Location::PartlyTaken,
        Uptake::Reverted(_) => Location::Reverted,
        Uptake::Open => Location::OwnBranch,
    }
}

pub(super) fn in_files(files: &BTreeSet<String>) -> String {
    listed(files).map(|names| format!(" in {names}")).unwrap_or_default()
}
