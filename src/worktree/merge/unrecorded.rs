//! Looks for work in the base that the series does not have: it was never merged, or was taken before there was a record.
//!
//! Each piece becomes a small series of its own, and all of them share one reading of the base's history.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::observing::Graph;
use super::record::Target;
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::Work;
use crate::domain::series::{BaseCommit, Delta, Deltas, Link, Series, Span, Step, Uptake, observe};
use crate::domain::work::ids::CommitId;
use crate::worktree::Result;

/// What the base shows of a piece of work.
#[derive(Debug, Clone, Default)]
pub(super) struct Sighting {
    /// The uptake of its last turn. Work that was never offered is either taken or open.
    pub uptake: Uptake,
    /// The end of the last earlier turn on its branch that the base has.
    pub taken_turn: Option<CommitId>,
    /// Whether the base or a step has changed one of its files.
    pub may_conflict: bool,
    /// Whether the base lacks the commit that it has started from.
    pub has_lost_start: bool,
    /// Whether git has pruned its commits.
    pub is_gone: bool,
}

/// The change of each turn, oldest first. An earlier turn with another base counts only if it was merged by itself.
fn turns_of(work: &Work) -> Vec<[&CommitId; 2]> {
    let earlier = work.earlier.iter().filter(|it| it.base == work.base || it.merged_tip.is_some());
    let mut turns = Vec::new();
    let mut last: Option<&Work> = None;
    for turn in earlier.chain([work]) {
        let from = last.filter(|last| last.base == turn.base).map_or(&turn.base, |last| &last.head);
        if *from != turn.head || std::ptr::eq(turn, work) {
            turns.push([from, &turn.head]);
        }
        last = Some(turn);
    }
    turns
}

/// How many of the base's commits are older than work that starts from `start`.
fn commits_before(start: &CommitId, graph: &Graph, places: &HashMap<&CommitId, usize>) -> usize {
    let mut count = 0;
    let mut seen = HashSet::new();
    let mut next = vec![start];
    while let Some(commit) = next.pop() {
        match places.get(commit) {
            Some(place) => count = count.max(place + 1),
            None if seen.insert(commit) => next.extend(graph.parents(commit)),
            None => {}
        }
    }
    count
}

impl Repository {
    pub(super) fn sighting(&self, target: &Target, work: &Work) -> Result<Sighting> {
        Ok(self.sightings(target, &[work])?.pop().unwrap_or_default())
    }

    /// Returns one sighting for each of `works`.
    pub(super) fn sightings(&self, target: &Target, works: &[&Work]) -> Result<Vec<Sighting>> {
        let mut sightings = vec![Sighting::default(); works.len()];
        let turns = Vec::from_iter(works.iter().map(|work| turns_of(work)));
        let is_at_base = works.iter().all(|work| work.base == target.base);
        if works.is_empty() || is_at_base && target.series.offered().next().is_none() {
            return Ok(sightings);
        }
        self.learn_files(turns.iter().flatten().flatten().map(|commit| &***commit))?;

        // The works of one merged branch may have been squashed together, so they share a series.
        let mut groups: BTreeMap<&str, Vec<(usize, Step)>> = BTreeMap::new();
        let mut id = 0;
        for (index, work) in works.iter().enumerate() {
            sightings[index].is_gone = self.known_files(&work.head).is_none();
            for [from, to] in turns[index].iter().filter(|_| !sightings[index].is_gone) {
                let Some((before, after)) = self.known_files(from).zip(self.known_files(to)) else {
                    continue;
                };
                id += 1;
                let placed = Span { before, after };
                let step = Step {
                    id,
                    from: (*from).clone(),
                    commit: (*to).clone(),
                    placed,
                    ..Step::default()
                };
                let group = work.merged_tip.as_deref().unwrap_or(&work.tree_id);
                groups.entry(group).or_default().push((index, step));
            }
        }
        let steps = Vec::from_iter(groups.values().flatten().map(|(_, step)| step));
        let now = SystemClock.now();
        let recorded =
            target.series.steps.iter().filter(|it| !it.is_taken() && !it.is_expired(now));
        let spans = steps.iter().copied().chain(recorded).map(|step| &step.placed);
        let mut own = self.deltas(&Vec::from_iter(spans))?;
        let others = own.split_off(steps.len());
        let deltas = Deltas::from_iter(steps.iter().map(|step| step.id).zip(own));

        let mut starts = BTreeSet::from([&*target.base]);
        starts.extend(steps.iter().map(|step| &*step.from));
        let starts = Vec::from_iter(starts);
        let common = self.ask(&[&["merge-base", "--octopus"], &starts[..]].concat())?;
        let graph = self.graph(&starts, Some(&*common).filter(|it| !it.is_empty()))?;
        let mut commits = graph.line(&target.base);
        self.read_changes(&mut commits, &graph, &deltas.values().flat_map(Delta::paths).collect())?;
        let places = commits.iter().enumerate();
        let places =
            HashMap::from_iter(places.flat_map(|(n, it)| it.brings.iter().map(move |id| (id, n))));

        for members in groups.into_values() {
            let merged_tip = works[members[0].0].merged_tip.as_ref();
            let mut series = series_of(&members, merged_tip);
            let paths =
                BTreeSet::from_iter(series.steps.iter().flat_map(|it| deltas[&it.id].paths()));
            let first =
                series.steps.iter().map(|it| commits_before(&it.from, &graph, &places)).min();
            let later = &commits[first.unwrap_or(0)..];
            let matters = |commit: &&BaseCommit| {
                let mut own = series.steps.iter().map(|step| &step.commit).chain(merged_tip);
                commit.id == target.base
                    || own.any(|id| commit.brings.contains(id))
                    || commit.delta.paths().any(|path| paths.contains(path))
            };
            let later = Vec::from_iter(later.iter().filter(matters));
            observe(&mut series, &later, &deltas, self, now)?;

            let mut incomplete = HashSet::new();
            for ((index, _), step) in members.iter().zip(&series.steps) {
                let work = works[*index];
                let sighting = &mut sightings[*index];
                let changes = || later.iter().map(|commit| &commit.delta).chain(&others);
                sighting.has_lost_start = *work.base != *common && !places.contains_key(&work.base);
                sighting.may_conflict |= sighting.has_lost_start
                    || deltas[&step.id].paths().any(|path| changes().any(|it| it.touches(path)));
                // A turn may consist of code that it has taken in from the base, so it counts only with the turns before it.
                if step.is_taken() && incomplete.contains(index) {
                    continue;
                }
                let is_on_branch = |it: &Work| it.head == step.commit && it.base == work.base;
                if step.commit == work.head && (step.is_taken() || merged_tip.is_some()) {
                    sighting.uptake.clone_from(&step.uptake);
                } else if work.earlier.iter().any(is_on_branch) {
                    if step.is_taken() {
                        sighting.taken_turn = Some(step.commit.clone());
                    } else if matches!(step.uptake, Uptake::Open | Uptake::Part(_))
                        && !deltas[&step.id].is_empty()
                    {
                        incomplete.insert(*index);
                    }
                }
            }
        }
        Ok(sightings)
    }
}

/// A series that has offered these steps: together in a merged branch, or else turn by turn on the branch of their work.
fn series_of(members: &[(usize, Step)], merged_tip: Option<&CommitId>) -> Series {
    let steps = Vec::from_iter(members.iter().map(|(_, step)| step.clone()));
    let link = |commit: &CommitId, adds| Link { commit: commit.clone(), adds, ..Link::default() };
    let mut series = Series::default();
    series.branch.links = match merged_tip {
        Some(tip) => vec![link(tip, steps.iter().map(|step| step.id).collect())],
        None => steps.iter().map(|step| link(&step.commit, vec![step.id])).collect(),
    };
    Series { steps, ..series }
}
