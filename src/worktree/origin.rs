//! Finds the repository of a directory, and the commit that a task starts from.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::WorktreeError;
use super::git::Git;
use super::mirror::{users_branch, users_head};
use super::tree::Record;
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::Origin;

/// A submit waits for these calls.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// Why a directory can have no worktree.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OriginError {
    #[error("the directory does not exist")]
    NoDirectory,
    #[error("it is not in a git repository")]
    NoRepository,
    #[error("the path of the repository is not valid UTF-8")]
    NotUtf8,
    #[error("the repository has no commits")]
    NoCommits,
    #[error("the repository has no branch, tag or commit {0:?}")]
    NoRevision(String),
    #[error("{0} does not contain this directory")]
    NotCommitted(String),
    #[error(transparent)]
    Git(#[from] WorktreeError),
}

/// Resolves `base`, or else `HEAD`, in the repository of `directory`. `path` replaces this process's `PATH`.
pub(crate) fn find_origin(
    directory: &Path,
    base: Option<&str>,
    path: Option<&str>,
) -> Result<Origin, OriginError> {
    let git = Git::at(directory).timeout(TIMEOUT);
    let git = path.into_iter().fold(git, |git, path| git.variable("PATH", path));
    let (repository, subdirectory) = locate(&git, directory)?;
    let head = users_head(&git, repository.as_ref())?;
    let revision = with_head(base.unwrap_or("HEAD"), head);
    let commit = match (git.resolve(&format!("{revision}^{{commit}}"))?, base) {
        (Some(commit), _) => commit,
        (None, Some(base)) => return Err(OriginError::NoRevision(base.into())),
        (None, None) => return Err(OriginError::NoCommits),
    };
    let name = match base.filter(|base| *base != "HEAD") {
        Some(base) => base.to_owned(),
        None => users_branch(&git, repository.as_ref())?.unwrap_or("HEAD".into()),
    };
    if git.resolve(&format!("{commit}:{subdirectory}"))?.is_none() {
        return Err(OriginError::NotCommitted(name));
    }
    let is_checked_out = base.is_none() || git.resolve("HEAD")?.as_ref() == Some(&commit);
    // If git fails, the submit goes ahead without its warning.
    let has_uncommitted = is_checked_out && matches!(has_uncommitted(directory), Ok(true));
    Ok(Origin {
        repository: users_checkout(repository),
        subdirectory,
        commit,
        name,
        has_uncommitted,
    })
}

/// Replaces `HEAD` in a revision such as `HEAD~2` or `@^`.
fn with_head(revision: &str, head: &str) -> String {
    let (start, steps) = revision.split_at(revision.find(['~', '^']).unwrap_or(revision.len()));
    if matches!(start, "HEAD" | "@") { format!("{head}{steps}") } else { revision.into() }
}

/// Whether the checkout of a directory has uncommitted changes.
pub(crate) fn has_uncommitted(directory: &Path) -> Result<bool, WorktreeError> {
    let status = ["status", "--porcelain", "--untracked-files=normal", "--ignore-submodules=dirty"];
    // The project file is read from the checkout, so it needs no commit.
    let status = status.into_iter().chain(["--", ":/", ":(top,exclude,glob)**/.leasehold.toml"]);
    Git::at(directory).timeout(TIMEOUT).beginning(status, 0).map(|lines| !lines.is_empty())
}

/// The root of the user's checkout that a directory belongs to, and the directory relative to it.
pub fn checkout_of(directory: &Path) -> Option<(PathBuf, PathBuf)> {
    let (root, subdirectory) = locate(&Git::at(directory).timeout(TIMEOUT), directory).ok()?;
    Some((users_checkout(root).into(), Path::new(&subdirectory).components().collect()))
}

/// A task may queue another one from its own tree, which is removed sooner.
fn users_checkout(root: String) -> String {
    let outer = Record::read(root.as_ref()).ok().flatten();
    let outer = outer
        .filter(|record| record.common_dir.is_absolute() && record.git_dir(root.as_ref()).is_dir());
    outer.map_or(root, |record| record.repository)
}

/// The root of the checkout, and the directory relative to it.
fn locate(git: &Git, directory: &Path) -> Result<(String, String), OriginError> {
    let error = match git.text(["rev-parse", "--show-toplevel"]) {
        Ok(root) if root.contains(char::REPLACEMENT_CHARACTER) && !Path::new(&root).exists() => {
            return Err(OriginError::NotUtf8);
        }
        Ok(root) => return Ok((root, git.text(["rev-parse", "--show-prefix"])?)),
        Err(error) => error,
    };
    let message = error.to_string();
    Err(if message.contains("cannot change to") {
        OriginError::NoDirectory
    } else if message.contains("not a git repository")
        || message.contains("must be run in a work tree")
    {
        OriginError::NoRepository
    } else if !matches!(error, WorktreeError::NoGit) {
        error.into()
    } else if !directory.is_dir() {
        OriginError::NoDirectory
    } else if directory.canonicalize().is_ok_and(|real| real.ancestors().any(is_checkout)) {
        error.into()
    } else {
        OriginError::NoRepository
    })
}

/// A sandbox can leave an empty `.git` behind, as its mount point.
pub(super) fn is_checkout(directory: &Path) -> bool {
    let git = directory.join(".git");
    git.join("HEAD").exists() || git.metadata().is_ok_and(|file| file.is_file() && file.len() > 0)
}

/// A file in the task's directory as its base commit has it. This blocks.
pub(crate) fn committed_file(settings: &TaskSettings, path: &str) -> Option<Vec<u8>> {
    let origin = settings.worktree.as_ref()?.origin.as_ref()?;
    let path = Path::new(&origin.subdirectory).join(path);
    let object = format!("{}:{}", origin.commit, path.display());
    Git::at(&origin.repository).run(["cat-file", "--end-of-options", "blob", &object]).ok()
}
