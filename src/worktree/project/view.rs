//! What an isolated command sees of its tree and of the checkout.

use std::path::{Path, PathBuf};

use super::instructions::SETTINGS;
use super::listing::Listing;
use super::{Project, data_directory, files};
use crate::domain::erased::Sort;
use crate::isolation::View;
use crate::worktree::Result;
use crate::worktree::disposable::is_cache;
use crate::worktree::git::Git;
use crate::worktree::origin::TIMEOUT;
use crate::worktree::tree::{ENVIRONMENT, Tree};

/// Each takes a mount, and bubblewrap slows down with their number.
const MAX_UNTRACKED: usize = 200;

/// The files that make git or an agent run a program outside any sandbox.
fn protected(root: &Path, directory: &Path) -> Vec<PathBuf> {
    let names = SETTINGS.map(|(name, _)| name).into_iter().chain([".mcp.json"]);
    let outers = directory.ancestors().take_while(|outer| outer.starts_with(root));
    let settings = outers.flat_map(|outer| names.clone().map(|name| outer.join(name)));
    settings.chain([root.join(".git")]).collect()
}

/// For a task without a worktree, whose check may write where the task has.
pub(crate) fn view_in_place(directory: &Path) -> View {
    let git = Git::at(directory).timeout(TIMEOUT);
    let root = git.text(["rev-parse", "--show-toplevel"]).map_or(directory.into(), PathBuf::from);
    let mut protected = protected(&root, directory);
    // The user may create one of the others meanwhile.
    protected.retain(|path| path.exists());
    View {
        writable: vec![root],
        protected,
        readable: git.common_dir().into_iter().collect(),
        ..View::default()
    }
}

impl Tree {
    /// The checkout's environments and data stay readable, since the tree's lead to them.
    pub(crate) fn view(&self, project: Option<&Project>) -> Result<View> {
        let root = self.checkout();
        let listed = project
            .is_none()
            .then(|| Listing::of(&self.record.git_at(&root), &root))
            .transpose()?;
        let checkout = project.map(|project| &project.checkout).or(listed.as_ref());
        let mut untracked: Vec<PathBuf> =
            checkout.iter().flat_map(|it| &it.untracked).map(|path| root.join(path)).collect();
        let is_environment = |path: &PathBuf| {
            path.is_dir() && (is_cache(path) || project.is_some_and(|it| it.names(path)))
        };
        untracked.retain(|path| {
            let name = files::name(path);
            let is_private = name.starts_with('.') && !is_environment(path);
            let leads_to_code =
                || path.is_symlink() && project.is_some_and(|it| it.leads_to_code(path));
            !is_private && name != "__pycache__" && !leads_to_code()
        });
        untracked.sort_on_cached(|path| (!path.is_dir(), path.iter().count()));
        untracked.truncate(MAX_UNTRACKED);
        let (environments, data): (Vec<_>, Vec<_>) =
            untracked.into_iter().partition(is_environment);
        let pythons = project.iter().flat_map(|it| &it.pythons).flat_map(|env| env.foundations());
        // The checkout may be one of the user's own worktrees.
        let main =
            self.record.common_dir.parent().filter(|_| self.record.common_dir.ends_with(".git"));
        let own = [self.record.common_dir.clone(), self.path.with_extension(ENVIRONMENT)];
        Ok(View {
            writable: vec![self.path.clone(), data_directory(&self.path)],
            protected: protected(&self.path, &self.directory()),
            readable: own.into_iter().chain(environments).chain(pythons).collect(),
            data,
            hidden: main.map(Into::into).into_iter().chain([root]).collect(),
            ..View::default()
        })
    }
}

impl Project {
    /// Whether a variable of the task mentions this path.
    fn names(&self, path: &Path) -> bool {
        let path = path.to_string_lossy();
        self.variables.values().any(|value| value.to_string_lossy().contains(&*path))
    }

    fn leads_to_code(&self, link: &Path) -> bool {
        let inside = link.canonicalize().ok().and_then(|real| self.inside(&real));
        inside.is_some_and(|path| !self.checkout.is_untracked(&path))
    }
}
