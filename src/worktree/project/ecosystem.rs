//! What a language or a build tool needs in a tree. To add one, write its file and list it in [`ECOSYSTEMS`](super::ECOSYSTEMS).

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use super::Project;
use super::build::Build;
use super::changes::{Changes, Role};
use super::listing::{Listing, Work};
use super::propose::Proposal;

/// Each method is called for every project, so it must find out by itself whether the project uses it.
#[expect(unused_variables, reason = "the defaults name their arguments for the reader")]
pub(super) trait Ecosystem: Sync {
    /// The commands that test and install the project in a directory.
    fn propose(&self, directory: &Path) -> Option<Proposal>;

    /// The commands to try if that check fails, or runs no test.
    fn alternatives(&self, directory: &Path) -> Vec<Proposal> {
        Vec::new()
    }

    /// Whether a file says which packages are needed.
    fn is_manifest(&self, file: &Path) -> bool {
        false
    }

    /// The ignored files of the checkout that each tree gets a copy of.
    fn generated(&self, checkout: &Listing) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Whether an ignored directory of the checkout is a build that works only there.
    fn is_tied_to_checkout(&self, directory: &Path) -> bool {
        false
    }

    /// Where its dependencies belong in the tree.
    fn installed(&self, project: &Project) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Puts the dependencies into the tree. `new` has the places that are free, and `setup` is a command that has yet to run.
    fn provide(&self, project: &Project, new: &[PathBuf], setup: &str) -> io::Result<()> {
        Ok(())
    }

    /// Takes the name of the tree out of the files that an install has written.
    fn after_install(&self, project: &Project) -> io::Result<()> {
        Ok(())
    }

    /// Creates the caches of commands that cannot write to the user's.
    fn provide_caches(&self, project: &Project) -> io::Result<()> {
        Ok(())
    }

    fn set_variables(
        &self,
        project: &Project,
        role: Role,
        command: &str,
        changes: &mut Changes<'_>,
    ) {
    }

    /// The built files that do not follow their sources by themselves.
    fn builds(&self, project: &Project, listing: &Listing) -> Vec<Build> {
        Vec::new()
    }

    /// The dependencies that the checkout asks for and lacks, as after the user has merged a result that adds one.
    fn outdated(&self, project: &Project) -> Vec<String> {
        Vec::new()
    }

    /// Whether the checkout needs packages, and has never got any.
    fn is_bare(&self, project: &Project) -> bool {
        false
    }

    /// The new dependencies of the tree that nobody has installed. A check may pass without them.
    fn missing(&self, project: &Project, tree: &Listing) -> Vec<String> {
        Vec::new()
    }

    /// The new dependencies that nobody has downloaded. A check that passes did not need them.
    fn unfetched(&self, project: &Project) -> Vec<String> {
        Vec::new()
    }

    /// The packages that an agent's code uses, and that no manifest names.
    fn undeclared(&self, project: &Project, work: &Work) -> BTreeSet<String> {
        BTreeSet::new()
    }

    /// What the submitter of a task should know.
    fn warning(&self, checkout: &Listing) -> Option<String> {
        None
    }
}
