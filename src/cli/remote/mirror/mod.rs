//! Keeps a laptop's clone and its checkout on the box in step.
//!
//! The laptop sends its references as an [`Offer`]. The box fetches the missing commits and decides which side's version of each
//! reference wins (`checkout.rs`, `round.rs`), and the laptop applies the result (`clone.rs`). The user's branches are only copied to the box.
//! leasehold's branches are copied in both directions. Both sides record the last synchronized commit, so they can detect a branch
//! that has moved on both, and leave it alone.

mod branches;
mod case;
pub(super) mod checkout;
pub(super) mod clone;
pub(crate) mod contents;
pub(crate) mod files;
pub(super) mod history;
mod memory;
mod objects;
mod repo;
mod round;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::cli::uncommitted::Uncommitted;

pub(super) use repo::{PATH, is_out_of_space};

/// Commits by the full names of their references.
type References = BTreeMap<String, String>;

const HEADS: &str = "refs/heads/";
/// On the laptop: the last value of one of our references that both sides had, as `GENERATION/NAME`.
const AGREED: &str = "refs/leasehold/agreed/";
/// On the laptop: the box's version of a branch that could not be moved.
const INCOMING: &str = "refs/leasehold/incoming/";

/// The records of merged branches.
const SERIES: &str = "refs/leasehold/series/";

/// On the box: the user's references and `HEAD`, as they last came from a laptop.
const RECEIVED: &str = "refs/leasehold/received/";

/// The references below a prefix, by the rest of their names.
fn below(prefix: &str, references: &References) -> References {
    let renamed = |(name, commit): (&String, &String)| {
        Some((name.strip_prefix(prefix)?.to_owned(), commit.clone()))
    };
    references.iter().filter_map(renamed).collect()
}

/// The user's references as they last came from a laptop.
fn received(references: &References) -> References {
    let mut received = below(RECEIVED, references);
    received.retain(|name, _| name.starts_with("refs/"));
    received
}

/// Whether leasehold creates this reference, so that it goes both ways.
fn is_ours(name: &str) -> bool {
    let kept = ["discarded/", "series/", "set-aside/", "unresolved/"];
    let is_kept = |rest: &str| kept.iter().any(|prefix| rest.starts_with(prefix));
    name.strip_prefix("refs/heads/leasehold").is_some_and(|rest| rest.starts_with(['/', '-']))
        || name.strip_prefix("refs/leasehold/").is_some_and(is_kept)
}

/// The name of a reference as people write it.
fn short(name: &str) -> &str {
    name.strip_prefix(HEADS).or(name.strip_prefix("refs/")).unwrap_or(name)
}

/// A request from the box to the laptop during one round.
#[derive(Debug, Serialize, Deserialize)]
enum Step {
    /// Asks for the [`Offer`]. `bases` are the user's references as the box last received them. `tips` is empty, and part of the
    /// protocol.
    Offer { bases: References, tips: Vec<String>, has_head: bool },
    /// Asks for offered commits, from the repository or from the submodule at this path.
    Commits(String),
    /// Asks for an offered file.
    File(String),
    /// Tells the laptop to fetch commits and update its references.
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
    /// Whether the laptop accepts the records of merged branches. Releases before 0.12.0 refuse those references.
    has_series: bool,
    /// The references below [`AGREED`] and [`INCOMING`].
    notes: References,
    /// For each merged branch by its base, its newest commit that a reference of the user has. The history up to there is never rewritten.
    published: References,
    /// Whether two references that differ only in case would share a file, as on macOS.
    ignores_case: bool,
    /// The git identity. It and the following fields are set only if the box checks out `HEAD`.
    identity: Option<(String, String)>,
    excludes: String,
    /// The path and the commit of each submodule, the outer ones first.
    submodules: Vec<(String, String)>,
    /// The files that travel apart from commits, with their fingerprints. A deleted one has none.
    files: BTreeMap<String, Option<String>>,
    uses_lfs: bool,
    has_uncommitted: bool,
    uncommitted: Option<Uncommitted>,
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
