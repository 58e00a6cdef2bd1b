//! What the box remembers about a repository and the clones that use it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use super::References;
use crate::cli::remote::clones::save;

const FILE: &str = ".git/leasehold-mirror";
/// The id of the clone that has created the checkout.
pub(super) const FIRST_CLONE: &str = "";

#[derive(Default, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Memory {
    /// Tells this checkout from an earlier one of the same name. Otherwise a new one would seem to have deleted all branches.
    pub generation: String,
    pub identity: Option<(String, String)>,
    /// For each worktree, the fingerprints of the files that came apart from commits.
    pub written: BTreeMap<String, BTreeMap<String, String>>,
    /// By their ids.
    pub clones: BTreeMap<String, Seen>,
}

/// A clone as it was in its last round.
#[derive(Default, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Seen {
    /// The user's references that it offered.
    pub bases: References,
    /// The files that it has ever offered.
    pub files: BTreeSet<String>,
    /// Our branches as it got them.
    pub mirrored: References,
}

impl Memory {
    /// Reads the memory of the main checkout at `root`. A damaged one starts anew, which loses no work.
    pub fn read(root: &Path) -> io::Result<Memory> {
        match fs::read(root.join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Memory::default()),
            bytes => Ok(serde_json::from_slice(&bytes?).unwrap_or_default()),
        }
    }

    /// Changes the stored memory. The caller holds the repository's lock.
    pub fn change(root: &Path, change: impl FnOnce(&mut Memory)) -> io::Result<Memory> {
        let old = Memory::read(root)?;
        let mut new = old.clone();
        change(&mut new);
        if new != old {
            save(&root.join(FILE), &new)?;
        }
        Ok(new)
    }

    pub fn seen(&mut self, clone: &str) -> &mut Seen {
        self.clones.entry(clone.into()).or_default()
    }

    /// Earlier releases had one clone for a checkout, and recorded nothing about it. All that the box has came from that one.
    pub fn add_first_clone(&mut self, received: References) {
        let files = self.written.values().flat_map(BTreeMap::keys).cloned().collect();
        let first = Seen { bases: received, files, mirrored: References::new() };
        self.clones.entry(FIRST_CLONE.into()).or_insert(first);
    }
}
