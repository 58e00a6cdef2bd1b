//! Makes the branch from the series: first its files, and then its history.
//!
//! Commits that the user may have pushed or has signed stay. The history is rewritten after them:
//!
//! ```text
//! before             main───a───b───c            the pull request has b
//! a is discarded     main───a───b───Revert a───c'
//! main has moved     main'──────────┐
//!                    main───a───b───Merge───Revert a───c'
//! ```

use std::collections::{BTreeSet, HashSet};

use super::{Hold, Link, Offer, Proof, Series, Step, StepId, Uptake, Wish};
use crate::domain::work::ids::CommitId;

/// The outcome of applying a step to a tree object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Applied {
    Clean(String),
    /// With the files.
    Conflict(BTreeSet<String>),
}

/// How the commits of the branch relate to today's base and to the user's references. Each number counts links from the oldest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// Whether the base has dropped the commit that the branch is built on.
    pub is_rewritten: bool,
    /// How many the base has.
    pub in_base: usize,
    /// How many do not descend from the base's newest commit.
    pub behind: usize,
    /// How many a reference of the user has.
    pub published: usize,
}

/// A commit to create.
#[derive(Debug)]
pub(crate) enum NewCommit<'a> {
    Step(&'a Step),
    /// It has the base as its second parent.
    Merge,
    /// It corrects a history that must stay.
    Update {
        adds: Vec<&'a Step>,
        drops: Vec<&'a Step>,
    },
}

/// What a derivation needs of git.
pub(crate) trait Builder {
    type Error;

    fn files_of(&self, commit: &CommitId) -> Result<String, Self::Error>;

    /// Applies the own change of a step to a tree object.
    fn apply(&self, files: &str, step: &Step) -> Result<Applied, Self::Error>;

    /// Merges the base into a commit, as `git merge` would.
    fn merge(&self, commit: &CommitId, base: &CommitId) -> Result<Applied, Self::Error>;

    fn history(&self, series: &Series, base: &CommitId) -> Result<History, Self::Error>;

    fn commit(
        &self,
        commit: &NewCommit<'_>,
        files: &str,
        parent: &CommitId,
        base: &CommitId,
    ) -> Result<CommitId, Self::Error>;
}

/// Builds the branch on `base`, and holds the steps that conflict. Returns the new tip.
pub(crate) fn derive<B: Builder>(
    series: &mut Series,
    base: &CommitId,
    builder: &B,
    now: f64,
) -> Result<CommitId, B::Error> {
    place(series, base, builder, now)?;
    let count = series.branch.links.len();
    let only_grows = series.base == *base && (count == 0 || steps_in(series, count).is_some());
    let mut kept = count;
    let mut history = History::default();
    if !only_grows {
        history = builder.history(series, base)?;
        if history.is_rewritten && hold_signed(series) {
            place(series, base, builder, now)?;
        }
        kept = links_to_keep(series, history);
    }

    let mut links = series.branch.links[..kept].to_vec();
    let mut done = 0;
    if kept > history.in_base {
        done = match steps_in(series, kept).filter(|_| kept > history.behind) {
            Some(done) => done,
            None => bridge(series, &mut links, kept > history.behind, base, builder)?,
        };
    }
    links.drain(..history.in_base.min(kept));
    for step in series.offered().skip(done) {
        let parent = links.last().map_or(base, |link| &link.commit);
        let files = step.placed.after.clone();
        let commit = builder.commit(&NewCommit::Step(step), &files, parent, base)?;
        links.push(Link { commit, files, adds: vec![step.id], drops: Vec::new() });
    }

    let tip = links.last().map_or(base, |link| &link.commit).clone();
    series.branch = Offer { links, ended_at: 0.0 };
    series.base = base.clone();
    series.tip = Some(tip.clone());
    Ok(tip)
}

/// Applies the offered steps to the files of `base`, and returns the resulting tree object. It holds the steps that conflict.
pub(crate) fn place<B: Builder>(
    series: &mut Series,
    base: &CommitId,
    builder: &B,
    now: f64,
) -> Result<String, B::Error> {
    let base_files = builder.files_of(base)?;
    let mut files = base_files.clone();
    let mut index = 0;
    while let Some(step) = series.steps.get(index) {
        index += 1;
        if !step.is_offered() {
            continue;
        }
        let known = [&step.placed, &step.own].into_iter().find(|span| span.before == files);
        let applied = match known {
            Some(span) => Applied::Clean(span.after.clone()),
            None => builder.apply(&files, step)?,
        };
        match applied {
            Applied::Clean(after)
                if after == files && has_arrived(series, step, base, builder)? =>
            {
                let step = &mut series.steps[index - 1];
                step.uptake = Uptake::Taken(base.clone(), Proof::NothingLeft);
                step.closed_at = Some(now);
            }
            Applied::Clean(after) => {
                let placed = &mut series.steps[index - 1].placed;
                placed.before = std::mem::replace(&mut files, after.clone());
                placed.after = after;
            }
            Applied::Conflict(paths) => {
                // Earlier turns of its work leave too, so all that follows them must be applied again.
                series.hold(step.id, &Hold::Conflict(paths));
                files.clone_from(&base_files);
                index = 0;
            }
        }
    }
    Ok(files)
}

/// Whether the new commits of the base are why a step changes nothing. A step that undoes discarded work changes nothing either,
/// but is still needed if a pull request brings that work.
fn has_arrived<B: Builder>(
    series: &Series,
    step: &Step,
    base: &CommitId,
    builder: &B,
) -> Result<bool, B::Error> {
    let changes = |commit: &CommitId| {
        let files = builder.files_of(commit)?;
        Ok(builder.apply(&files, step)? != Applied::Clean(files))
    };
    Ok(series.base != *base && !changes(base)? && changes(&series.base)?)
}

/// Keeping a signed commit would bring back what the base has dropped, and a copy would lose its signature.
fn hold_signed(series: &mut Series) -> bool {
    let signed = Vec::from_iter(
        series.offered().filter(|it| it.is_signed && it.results.is_empty()).map(|it| it.id),
    );
    signed.iter().for_each(|id| series.hold(*id, &Hold::Signed));
    !signed.is_empty()
}

/// Counts the offered steps that the first `count` links hold. `None` unless the links match the start of the series, in both
/// their steps and their files.
fn steps_in(series: &Series, count: usize) -> Option<usize> {
    let files = &series.branch.links[count - 1].files;
    let taken = HashSet::<StepId>::from_iter(
        series.steps.iter().filter(|step| step.is_taken()).map(|step| step.id),
    );
    let mut held = HashSet::<StepId>::from_iter(series.branch.steps_of(count));
    held.retain(|id| !taken.contains(id));
    let first = Vec::from_iter(series.offered().take(held.len()));
    let has_same_steps = first.len() == held.len() && first.iter().all(|it| held.contains(&it.id));
    let expected = match (first.last(), series.offered().next()) {
        (Some(last), _) => &last.placed.after,
        (None, Some(next)) => &next.placed.before,
        (None, None) => return None,
    };
    (has_same_steps && files == expected).then_some(held.len())
}

/// The links that are still right, or else those that must not be rewritten.
fn links_to_keep(series: &Series, history: History) -> usize {
    if history.is_rewritten {
        return 0;
    }
    let links = &series.branch.links;
    let has = |link: &Link, test: fn(&Step) -> bool| {
        link.adds.iter().filter_map(|id| series.step(*id)).any(test)
    };
    // Once the base has dealt with all of their steps, a pull request is over.
    let is_under_review = links[..history.published].iter().any(|link| has(link, Step::is_open));
    let published = if is_under_review { history.published } else { 0 };
    let is_signed = |link: &Link| has(link, |step| step.is_signed && step.is_offered());
    let signed = links.iter().rposition(is_signed).map_or(0, |index| index + 1);
    let right = (history.behind + 1..=links.len()).rev().find(|it| steps_in(series, *it).is_some());
    published.max(signed).max(right.unwrap_or(0))
}

/// Appends the commits that lead from the kept links to the derived files. Returns how many offered steps they then hold.
fn bridge<B: Builder>(
    series: &Series,
    links: &mut Vec<Link>,
    has_base: bool,
    base: &CommitId,
    builder: &B,
) -> Result<usize, B::Error> {
    let held = series.branch.steps_of(links.len());
    let offered = Vec::from_iter(series.offered());
    let count = offered.iter().rposition(|it| held.contains(&it.id)).map_or(0, |last| last + 1);
    let files = match offered[..count].last() {
        Some(last) => last.placed.after.clone(),
        None => builder.files_of(base)?,
    };
    // The base may have taken a step that a kept commit reverts.
    let reverted = links.iter().flat_map(|link| &link.drops).filter_map(|id| series.step(*id));
    let adds = reverted.filter(|step| step.is_taken()).chain(offered[..count].iter().copied());
    let adds = Vec::from_iter(adds.filter(|step| !held.contains(&step.id)));
    let drops = held.iter().filter_map(|id| series.step(*id));
    let drops = Vec::from_iter(drops.filter(|it| it.is_open() && it.wish != Wish::Offered));

    let mut last = links.last().cloned().unwrap_or_default();
    if !has_base {
        // The merge has no changes of its own if that is possible, since a rebase would drop them.
        let merged = match builder.merge(&last.commit, base)? {
            Applied::Clean(merged) => merged,
            Applied::Conflict(_) => files.clone(),
        };
        let commit = builder.commit(&NewCommit::Merge, &merged, &last.commit, base)?;
        last = Link { commit, files: merged, ..Link::default() };
        links.push(last.clone());
    }
    if last.files != files || !adds.is_empty() || !drops.is_empty() {
        let ids = |steps: &[&Step]| Vec::from_iter(steps.iter().map(|step| step.id));
        let link = Link { adds: ids(&adds), drops: ids(&drops), ..Link::default() };
        let commit =
            builder.commit(&NewCommit::Update { adds, drops }, &files, &last.commit, base)?;
        links.push(Link { commit, files, ..link });
    }
    Ok(count)
}
