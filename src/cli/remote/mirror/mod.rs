//! Keeps a laptop's clone and its checkout on the box in step.
//!
//! The box asks for the laptop's [`Offer`], fetches what it lacks, and decides each reference (`checkout.rs`). The laptop then
//! follows (`clone.rs`). The user's own branches only go to the box, and ours go both ways. Each side notes what it last took from
//! the other, so a branch that has moved on both is never overwritten.

mod branches;
pub(super) mod checkout;
pub(super) mod clone;
mod files;
mod git;
mod objects;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub(super) use git::PATH;

/// Commits by the full names of their references.
type References = BTreeMap<String, String>;

const HEADS: &str = "refs/heads/";
/// On the laptop: the last value of one of our references that both sides had, as `GENERATION/NAME`.
const AGREED: &str = "refs/leasehold/agreed/";
/// On the laptop: the box's version of a branch that could not be moved.
const INCOMING: &str = "refs/leasehold/incoming/";

/// Whether leasehold creates this reference, so that it goes both ways.
fn is_ours(name: &str) -> bool {
    let kept = ["discarded/", "set-aside/", "unresolved/"];
    let is_kept = |rest: &str| kept.iter().any(|prefix| rest.starts_with(prefix));
    name.strip_prefix("refs/heads/leasehold").is_some_and(|rest| rest.starts_with(['/', '-']))
        || name.strip_prefix("refs/leasehold/").is_some_and(is_kept)
}

/// The name of a reference as people write it.
fn short(name: &str) -> &str {
    name.strip_prefix(HEADS).or(name.strip_prefix("refs/")).unwrap_or(name)
}

/// What the box asks of the laptop.
#[derive(Debug, Serialize, Deserialize)]
enum Step {
    /// For the [`Offer`]. It has the laptop's branches as the box last got them, and the tips of ours.
    Offer { bases: References, tips: Vec<String>, has_head: bool },
    /// For commits of the offer, from the repository or from the submodule at this path.
    Commits(String),
    /// For a file of the offer.
    File(String),
    /// To fetch these commits and update its references.
    Follow { generation: String, changes: Vec<Change> },
}

/// The state of the laptop's clone.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Offer {
    /// Absent before the first commit.
    head: Option<String>,
    /// The full name of the current branch.
    branch: Option<String>,
    /// The user's branches and tags that the box needs.
    bases: References,
    /// Commits that a flag names.
    named: Vec<String>,
    ours: References,
    /// The references below [`AGREED`] and [`INCOMING`].
    notes: References,
    /// For each branch, the box's commits that it had before a rebase.
    rebased: BTreeMap<String, Vec<String>>,
    /// The git identity. It and the following fields are set only if the box checks out `HEAD`.
    identity: Option<(String, String)>,
    excludes: String,
    /// The path and the commit of each submodule, the outer ones first.
    submodules: Vec<(String, String)>,
    /// The files that travel apart from commits, with their fingerprints. A deleted one has none.
    files: BTreeMap<String, Option<String>>,
    uses_lfs: bool,
    has_uncommitted: bool,
    approved: Vec<String>,
}

/// An update of one reference on the laptop. `None` means that the reference does not exist.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Change {
    /// Moves it, unless it has changed since the offer, and notes the new value as agreed.
    Take { name: String, old: Option<String>, new: Option<String> },
    /// Leaves it, since both sides have moved it, and keeps the box's commit beside it.
    Keep { name: String, theirs: String },
}
