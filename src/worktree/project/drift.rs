//! Finds an agent's changes to the tree's dependencies. The check sees them, but the branch lacks them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::listing::Listing;
use super::node::{MANIFEST, MODULES, SOURCES};
use super::{Project, files, python};
use crate::worktree::Result;
use crate::worktree::git::Git;
use crate::worktree::remove::walk;

/// Its time is the end of the preparation and the setup.
const PREPARED: &str = "prepared";

#[derive(Default)]
pub(in crate::worktree) struct Drift {
    /// The files of installed packages that were edited.
    pub edited: Vec<PathBuf>,
    /// The packages that were installed and imported, and that no manifest names.
    pub undeclared: BTreeSet<String>,
}

impl Project {
    pub(crate) fn mark_prepared(&self) -> Result<()> {
        Ok(files::write(&self.protected(PREPARED), "", 0o644)?)
    }

    /// `git` has an index with all sources.
    pub(in crate::worktree) fn drift(&self, git: &Git) -> Result<Drift> {
        let Some(since) = modified(&self.protected(PREPARED)) else { return Ok(Drift::default()) };
        let is_new = |path: &Path| modified(&self.tree.join(path)) > Some(since);
        let tree = Listing::of(git, &self.tree)?;
        let changed = |extensions: &[&str]| -> String {
            let sources = tree
                .tracked
                .iter()
                .filter(|file| files::has_extension(file, extensions) && is_new(file));
            sources.map(|file| files::text(&self.tree.join(file)) + "\n").collect()
        };
        let undeclared = python::undeclared(self, &tree, &changed(&["py"]), &is_new);
        let mut drift = Drift { undeclared, ..Drift::default() };
        let (code, patches) = (changed(SOURCES), changed(&["patch"]));
        let manifests: String =
            tree.named(MANIFEST).map(|file| files::text(&self.tree.join(file))).collect();
        for file in self.new_modules(since) {
            let Some((package, name)) = package_of(&file) else { continue };
            let differs = |path: &Path| {
                files::text(&self.checkout.root.join(path)) != files::text(&self.tree.join(path))
            };
            if !self.checkout.root.join(package).exists() {
                let is_imported = || {
                    ["'", "\"", "/"].iter().any(|end| {
                        ["('", "(\"", "from '", "from \""]
                            .iter()
                            .any(|start| code.contains(&format!("{start}{name}{end}")))
                    })
                };
                if file.ends_with(MANIFEST)
                    && is_imported()
                    && !manifests.contains(&format!("\"{name}\""))
                {
                    drift.undeclared.insert(name.into());
                }
            } else if !is_new(&package.join(MANIFEST))
                && self.checkout.root.join(&file).exists()
                && differs(&file)
                && !patches.contains(name)
            {
                drift.edited.push(file);
            }
        }
        Ok(drift)
    }

    /// The code and the manifests in the copies of `node_modules` that were written `since`.
    fn new_modules(&self, since: SystemTime) -> BTreeSet<PathBuf> {
        let mut new = BTreeSet::new();
        for modules in self.provided.iter().filter(|path| path.ends_with(MODULES)) {
            walk(&self.tree.join(modules), &mut |path, found| {
                let is_code = files::has_extension(path, SOURCES) || path.ends_with(MANIFEST);
                if is_code && found.is_file() && found.modified().is_ok_and(|at| at > since) {
                    new.extend(path.strip_prefix(&self.tree).ok().map(PathBuf::from));
                }
            });
        }
        new
    }
}

/// The directory and the name of the package that has this file. Hidden directories have caches and generated code.
fn package_of(file: &Path) -> Option<(&Path, &str)> {
    let modules = file.ancestors().find(|outer| outer.ends_with(MODULES))?;
    let named = file
        .ancestors()
        .filter_map(|outer| Some((outer, outer.strip_prefix(modules).ok()?.to_str()?)));
    let mut visible = named.filter(|(_, name)| !name.is_empty() && !name.starts_with('.'));
    visible.find(|(_, name)| name.matches('/').count() == usize::from(name.starts_with('@')))
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok()?.modified().ok()
}
