//! Recognizes a project by its commits, since its name, its path and its remotes may differ between clones.

use std::io;
use std::path::Path;

use super::repo::{Repo, is_id};

/// Commits that another clone of the project probably has. A shallow one lacks the roots, so the latest are included.
pub(crate) fn landmarks(root: &Path) -> io::Result<Vec<String>> {
    let repo = Repo(root.into());
    let Some(head) = repo.head()? else { return Ok(Vec::new()) };
    let roots = repo.run(&["rev-list", "--max-parents=0", &head, "--"])?;
    let latest = repo.run(&["rev-list", "--max-count=100", &head, "--"])?;
    Ok(roots.lines().chain(latest.lines()).map(Into::into).collect())
}

/// Whether there is a repository at `root` with one of these commits.
pub(crate) fn has_any(root: &Path, commits: &[String]) -> io::Result<bool> {
    let commits = Vec::from_iter(commits.iter().filter(|it| is_id(it)).cloned());
    Ok(root.join(".git/HEAD").exists() && !Repo(root.into()).existing(&commits)?.is_empty())
}
