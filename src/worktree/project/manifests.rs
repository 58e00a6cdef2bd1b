//! Whether the packages that a tree asks for have changed, so that its setup command must run again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::{ECOSYSTEMS, Project};
use super::{Needs, own_variables};
use crate::domain::fnv::fnv;
use crate::worktree::disposable::head;
use crate::worktree::git::fields;
use crate::worktree::origin::checkout_of;
use crate::worktree::tree::Tree;
use crate::worktree::{Result, listed};

const MAX_BYTES: u64 = 64 << 20;

/// The manifests and lock files of a tree.
pub(crate) struct Manifests {
    /// A hash of their names and contents.
    pub hash: String,
    /// One that has conflict markers.
    pub conflicted: Option<PathBuf>,
    /// Whether they differ from the checkout's.
    pub are_new: bool,
    /// Whether the tree has the checkout's packages, and asks for the same.
    pub are_installed: bool,
}

fn is_manifest(file: &Path) -> bool {
    ECOSYSTEMS.iter().any(|it| it.is_manifest(file))
        || ["Gemfile", "Gemfile.lock", "composer.json", "composer.lock"]
            .iter()
            .any(|name| file.ends_with(name))
}

impl Project {
    /// Names the dependencies that the checkout asks for and lacks.
    pub(in crate::worktree) fn outdated(&self) -> Option<String> {
        listed(ECOSYSTEMS.iter().flat_map(|it| it.outdated(self)))
    }

    /// Whether the checkout only follows a laptop, so that nobody installs its packages.
    pub(super) fn is_mirror(&self) -> bool {
        crate::worktree::mirror::is_mirror(&self.checkout.root)
    }

    /// Whether the packages of the checkout are enough for its own commit.
    pub(in crate::worktree) fn lends_packages(&self) -> bool {
        let is_bare = self.is_mirror() && ECOSYSTEMS.iter().any(|it| it.is_bare(self));
        !is_bare && self.outdated().is_none()
    }
}

/// Whether the checkout of a directory lacks packages that its own commit needs. This blocks.
pub fn lacks_packages(directory: &Path) -> bool {
    let preview = |(checkout, subdirectory): (PathBuf, PathBuf)| {
        let needs = Needs { is_trusted: true, ..Needs::default() };
        Project::preview(&checkout, &subdirectory, own_variables(), needs).ok()
    };
    checkout_of(directory).and_then(preview).is_some_and(|project| !project.lends_packages())
}

impl Tree {
    pub(crate) fn manifests(&self, project: Option<&Project>) -> Result<Manifests> {
        let all =
            self.git()?.run(["ls-files", "-z", "--cached", "--others", "--exclude-standard"])?;
        let files = fields(&all)
            .map(Path::new)
            .filter(|file| is_manifest(file) && !self.record.is_provided(file));
        let mut manifests = Manifests {
            hash: String::new(),
            conflicted: None,
            are_new: false,
            // A worker's own clone has no packages to lend.
            are_installed: self.record.sent_from.is_none()
                && project.is_some_and(Project::lends_packages),
        };
        for file in BTreeSet::from_iter(files) {
            let [own, users] =
                [&self.path, &self.checkout()].map(|root| head(&root.join(file), MAX_BYTES));
            manifests.are_new |= own != users;
            if own.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"<<<<<<< ")) {
                manifests.conflicted = Some(file.into());
            }
            let parts = [manifests.hash.as_bytes(), file.as_os_str().as_encoded_bytes(), &own];
            manifests.hash = format!("{:x}", fnv(&parts.join(&0)));
        }
        manifests.are_installed &= !manifests.are_new;
        Ok(manifests)
    }
}
