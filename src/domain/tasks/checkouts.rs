//! Which repository a piece of work belongs to.

use std::path::Path;

use super::settings::TaskSettings;

/// The roots of all checkouts of one repository, the main one first. Empty outside a repository.
#[derive(Debug, Clone, Default)]
pub(crate) struct Checkouts(pub Vec<String>);

/// Where work was queued.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Home {
    /// The root of a checkout.
    Root(String),
    /// A directory that may be inside one.
    Directory(String),
}

impl Home {
    /// Only the tasks of coding agents and those with a worktree have one.
    pub fn of(settings: &TaskSettings) -> Option<Home> {
        let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
        let is_work = settings.agent.is_some() || settings.worktree.is_some();
        let directory = || settings.cwd.clone().filter(|_| is_work).map(Home::Directory);
        origin.map(|origin| Home::Root(origin.repository.clone())).or_else(directory)
    }

    pub fn path(&self) -> &str {
        let (Home::Root(path) | Home::Directory(path)) = self;
        path
    }
}

impl Checkouts {
    /// The main checkout. Empty outside a repository.
    pub fn root(&self) -> String {
        self.0.first().cloned().unwrap_or_default()
    }

    pub fn has(&self, home: &Home) -> bool {
        match home {
            Home::Root(root) => self.0.contains(root),
            Home::Directory(path) => self.0.iter().any(|root| Path::new(path).starts_with(root)),
        }
    }

    /// Whether branch names need their repository: `roots` has several, and there is no current one, as in a notification.
    pub fn is_ambiguous<'a>(&self, mut roots: impl Iterator<Item = &'a String>) -> bool {
        self.0.is_empty() && roots.next().is_some_and(|first| roots.any(|root| root != first))
    }

    /// Whether these belong to a repository, and `home` does not belong to it.
    pub fn excludes(&self, home: &Home) -> bool {
        !self.0.is_empty() && !self.has(home)
    }
}
