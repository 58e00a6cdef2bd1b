//! The record of a merged branch: an ordered list of steps, from which the branch is derived.
//!
//! **The files of the branch are those of its base plus the offered steps, and nothing else.** Three things change a series:
//!
//! 1. [`observe`] notes what the base's new commits have taken.
//! 2. The methods in `edit.rs` add, discard, restore and hold steps.
//! 3. [`derive`] applies the offered steps to the base, and builds the branch.
//!
//! Nothing here runs git. `worktree/merge/` stores the record, and answers the questions in [`Inquiry`] and [`Builder`].

mod delta;
mod derive;
mod edit;
mod observe;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub(crate) use delta::{Delta, parse_deltas};
pub(crate) use derive::{Applied, Builder, History, NewCommit, derive, place};
pub(crate) use observe::{BaseCommit, Deltas, Fit, Inquiry, observe};

use crate::domain::work::checked::Checked;
use crate::domain::work::ids::{CommitId, TaskId, WorkId};

/// How long a discarded step can be restored, and a taken one is watched for a revert.
pub(crate) const RECOVERABLE_SECONDS: f64 = 30.0 * 86400.0;

pub(crate) type StepId = u32;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Series {
    /// The commit of the base that the branch is built on. Later ones are still to be observed.
    pub base: CommitId,
    /// Where the branch was left. Absent if it does not exist.
    pub tip: Option<CommitId>,
    /// The outcome of the checks at that tip. Absent while they are due.
    pub checked: Option<Checked>,
    /// Whether held steps may fit again, since the work that they followed is back.
    pub is_retry_due: bool,
    pub steps: Vec<Step>,
    pub branch: Offer,
    /// The histories that the branch had before it was rewritten, oldest first. The user may still take one of them.
    pub former: Vec<Offer>,
    pub last_id: StepId,
}

/// One change: a turn of a piece of work, or a commit of the user on the merged branch.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Step {
    pub id: StepId,
    /// Empty for a commit of the user. It has several results if one repair has joined them.
    pub results: Vec<Version>,
    /// Its own change leads from `from` to `commit`, which also has its message and its author. Neither ever changes.
    pub from: CommitId,
    pub commit: CommitId,
    pub own: Span,
    /// What it changed when it was last applied.
    pub placed: Span,
    /// Whether the branch also gets the commits of its work, by a merge commit.
    pub keeps_commits: bool,
    /// Whether the user has signed it. A copy would lose the signature.
    pub is_signed: bool,
    pub wish: Wish,
    pub uptake: Uptake,
    /// When it was taken, discarded or replaced, in Unix seconds.
    pub closed_at: Option<f64>,
}

/// The ids of two tree objects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Span {
    pub before: String,
    pub after: String,
}

/// A piece of work, as one of its turns has left it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Version {
    pub work: WorkId,
    pub task: TaskId,
    pub name: String,
    pub base: CommitId,
    pub head: CommitId,
    /// Whether its check was replaced, so that later merges do not run it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unchecked: bool,
}

/// Whether a step belongs in the branch, as long as the base lacks it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Wish {
    #[default]
    Offered,
    /// It is wanted, but does not fit the base.
    Held(Hold),
    Discarded,
    /// A later step has its change.
    Replaced,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Hold {
    /// With the files.
    Conflict(BTreeSet<String>),
    /// With the reason why a check has failed.
    Check(String),
    /// It would have to be copied, and is signed.
    Signed,
}

/// What the user has done with a step. Each commit is one of the base.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Uptake {
    #[default]
    Open,
    Taken(CommitId, Proof),
    /// Nobody can tell whether the rest was rejected or postponed, so it is offered only on request.
    Part(CommitId),
    Reverted(CommitId),
}

/// Why a step counts as taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Proof {
    /// The base has a commit that held it.
    Commits,
    /// The base has gained its lines, as from a squash or a rebase.
    Lines,
    /// Applying it to the base changes nothing.
    NothingLeft,
}

/// The commits of a merged branch that its base lacked, along the first parents. Oldest first.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Offer {
    pub links: Vec<Link>,
    /// When the branch was rewritten, in Unix seconds.
    pub ended_at: f64,
}

/// A commit of a merged branch, with the steps that it adds to those of its parent, or takes out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Link {
    pub commit: CommitId,
    /// The id of its tree object.
    pub files: String,
    pub adds: Vec<StepId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub drops: Vec<StepId>,
}

impl Uptake {
    pub fn commit(&self) -> Option<&CommitId> {
        match self {
            Uptake::Open => None,
            Uptake::Taken(commit, _) | Uptake::Part(commit) | Uptake::Reverted(commit) => {
                Some(commit)
            }
        }
    }
}

impl Step {
    pub fn is_offered(&self) -> bool {
        self.wish == Wish::Offered && self.is_open()
    }

    /// Whether it is offered or held.
    pub fn is_wanted(&self) -> bool {
        self.is_offered() || self.hold().is_some()
    }

    pub fn is_open(&self) -> bool {
        self.uptake == Uptake::Open
    }

    pub fn is_taken(&self) -> bool {
        matches!(self.uptake, Uptake::Taken(..))
    }

    /// Why it waits outside the branch.
    pub fn hold(&self) -> Option<&Hold> {
        match &self.wish {
            Wish::Held(hold) if self.is_open() => Some(hold),
            _ => None,
        }
    }

    pub fn version_of(&self, work: &WorkId) -> Option<&Version> {
        self.results.iter().find(|version| version.work == *work)
    }

    /// Whether both belong to one piece of work, or are the same.
    pub fn shares_work(&self, other: &Step) -> bool {
        self.id == other.id || self.results.iter().any(|it| other.version_of(&it.work).is_some())
    }

    /// Whether it was closed so long ago that git may have lost its commits.
    pub fn is_expired(&self, now: f64) -> bool {
        self.closed_at.is_some_and(|at| at + RECOVERABLE_SECONDS < now)
    }
}

impl Offer {
    /// The steps that the first `count` commits hold, in the order of their arrival.
    pub fn steps_of(&self, count: usize) -> Vec<StepId> {
        let mut steps = Vec::new();
        for link in &self.links[..count] {
            if !link.drops.is_empty() {
                steps.retain(|id| !link.drops.contains(id));
            }
            steps.extend(&link.adds);
        }
        steps
    }

    pub fn steps(&self) -> Vec<StepId> {
        self.steps_of(self.links.len())
    }
}

impl Series {
    /// The tip of the branch, or the base if there is no branch.
    pub fn head(&self) -> &CommitId {
        self.tip.as_ref().unwrap_or(&self.base)
    }

    pub fn step(&self, id: StepId) -> Option<&Step> {
        self.steps.iter().find(|step| step.id == id)
    }

    pub fn offered(&self) -> impl DoubleEndedIterator<Item = &Step> {
        self.steps.iter().filter(|step| step.is_offered())
    }

    pub fn held(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(|step| step.hold().is_some())
    }

    /// The steps of a piece of work that no later one has replaced, oldest first.
    pub fn steps_of<'a>(&'a self, work: &WorkId) -> Vec<&'a Step> {
        let is_own = |step: &&Step| step.wish != Wish::Replaced && step.version_of(work).is_some();
        self.steps.iter().filter(is_own).collect()
    }

    /// The current history, and then the former ones from the newest.
    pub fn offers(&self) -> impl Iterator<Item = &Offer> {
        [&self.branch].into_iter().chain(self.former.iter().rev())
    }
}

/// The latest version of each piece of work among these steps, in the order of those versions.
pub(crate) fn latest_versions<'a>(steps: impl Iterator<Item = &'a Step>) -> Vec<&'a Version> {
    let mut versions: Vec<&Version> = Vec::new();
    for version in steps.flat_map(|step| &step.results) {
        versions.retain(|earlier| earlier.work != version.work);
        versions.push(version);
    }
    versions
}
