//! A repository that receives commits: a user's checkout, or a worker's own clone, which also fetches.

use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::fs::fsync;

use super::bundle;
use crate::domain::fnv::fnv;
use crate::domain::remote::{Bundle, repository_key, without_credentials};
use crate::process::disk;
use crate::worktree::git::{Git, TIMEOUT};
use crate::worktree::tree::{Trees, take_lock};
use crate::worktree::{Result, WorktreeError};

/// Beside a clone, the configuration that it was created with.
const CONFIG: &str = "config";
/// The remote of a fetch. Unlike `origin` it is in no file, since its URL may have credentials.
const REMOTE: &str = "leasehold";
const SHA256_DIGITS: usize = 64;

#[derive(Clone)]
pub(crate) struct Objects {
    pub path: PathBuf,
    /// The URL that a worker's clone fetches from.
    remote: Option<String>,
}

impl Trees {
    /// Opens the worker's clone of a repository, in `<state directory>/repositories/`. A new one is empty, and can hold `commit`.
    pub(crate) fn clone_of(&self, url: &str, commit: &str) -> Result<Objects> {
        let key = repository_key(url).unwrap_or_default();
        let name = key.rsplit('/').next().unwrap_or_default().chars();
        let name: String = name.filter(char::is_ascii_alphanumeric).take(40).collect();
        let (directory, hash) =
            (self.directory.with_file_name("repositories"), fnv(key.as_bytes()));
        let path = directory.join(format!("{name}-{:016x}", (hash ^ hash >> 64) as u64));
        let (config, exists) = (path.with_extension(CONFIG), || path.join(".git/HEAD").exists());
        if !(config.exists() && exists()) {
            disk::make_directory(&directory)?;
            let _lock = take_lock(&path, TIMEOUT)?;
            if !(config.exists() && exists()) {
                disk::make_directory(&path)?;
                let format = if commit.len() == SHA256_DIGITS { "sha256" } else { "sha1" };
                let git = Git::at(&path);
                git.run(["init", "--quiet", "--template=", &format!("--object-format={format}")])?;
                git.run(["config", "remote.origin.fetch", "+refs/heads/*:refs/remotes/origin/*"])?;
                copy_config(&path, &path.join(".git/config"), &config)?;
            }
        }
        Ok(Objects { path, remote: Some(url.into()) })
    }
}

/// Leaves an equal file alone, since replacing it would lift its protection in a running sandbox.
fn copy_config(clone: &Path, from: &Path, to: &Path) -> Result<()> {
    let (draft, contents) = (clone.with_extension("new"), fs::read(from)?);
    if to.is_symlink() || fs::read(to).ok().as_ref() != Some(&contents) {
        fsync(disk::write(&draft, &contents)?).map_err(io::Error::from)?;
        fs::rename(draft, to)?;
    }
    Ok(())
}

impl Objects {
    pub(crate) fn of_checkout(path: &str) -> Objects {
        Objects { path: path.into(), remote: None }
    }

    pub(super) fn git(&self) -> Git {
        Git::at(&self.path)
    }

    /// Whether the repository has this commit with all its history and files.
    pub(crate) fn has(&self, commit: &str) -> Result<bool> {
        // The id comes from the store.
        if !commit.chars().all(|c| c.is_ascii_hexdigit()) || commit.len() < 40 {
            return Err(WorktreeError::Failed(format!("{commit:?} is not the id of a commit")));
        }
        let git = self.git().variable("GIT_NO_LAZY_FETCH", "1");
        let walk = ["rev-list", "--objects", "--quiet", commit, "--not", "--all", "--"];
        Ok(git.resolve(&format!("{commit}^{{commit}}"))?.is_some() && git.run(walk).is_ok())
    }

    /// Gets commits that no bundle provides.
    pub(crate) fn require(&self, commits: &[String]) -> Result<()> {
        let mut has_fetched = false;
        for commit in commits {
            if self.has(commit)? {
                continue;
            }
            let Some(url) = &self.remote else {
                let repository = self.path.to_string_lossy().into_owned();
                return Err(WorktreeError::MissingCommit { repository, commit: commit.clone() });
            };
            if !std::mem::replace(&mut has_fetched, true) {
                self.fetch_all()?;
            }
            // Its branch may have been deleted since the submit. Many servers still send it.
            if !self.has(commit)? && self.fetch(url, &[commit]).is_err() {
                let url = without_credentials(url).unwrap_or_default();
                return Err(WorktreeError::Failed(format!(
                    "{url} has no commit {commit:.12}; push it, or submit the task again after `git fetch --prune`"
                )));
            }
        }
        Ok(())
    }

    pub(crate) fn unpack(&self, bundle: &Bundle) -> Result<()> {
        let (needed, pack) = bundle::parts(&bundle.data)?;
        self.require(&needed)?;
        bundle::unpack(&self.git(), pack)?;
        let lacking = || format!("its bundle lacks the commit {:.12}", bundle.commit);
        self.has(&bundle.commit)?.then_some(()).ok_or_else(|| WorktreeError::Failed(lacking()))
    }

    /// The commit that a branch or a tag of the remote has now.
    pub(crate) fn current(&self, name: &str) -> Result<String> {
        self.fetch_all()?;
        for prefix in ["refs/remotes/origin/", "refs/remotes/", "refs/tags/"] {
            if let Some(commit) = self.git().resolve(&format!("{prefix}{name}^{{commit}}"))? {
                return Ok(commit);
            }
        }
        Err(WorktreeError::Failed(format!("the remote has no branch or tag {name:?}; push it")))
    }

    pub(crate) fn fetch_all(&self) -> Result<()> {
        let specs = ["+refs/heads/*:refs/remotes/origin/*", "+refs/tags/*:refs/tags/*"];
        self.remote.as_ref().map_or(Ok(()), |url| self.fetch(url, &specs))
    }

    fn fetch(&self, url: &str, specs: &[&str]) -> Result<()> {
        let lock = take_lock(&self.path, TIMEOUT)?;
        let (config, git_dir) = (self.path.with_extension(CONFIG), self.path.join(".git"));
        let shown = without_credentials(url).unwrap_or_default();
        // Git LFS and relative submodules need the URL.
        let git = Git::at("/").holding(&lock);
        git.run([
            "config",
            "--file",
            &config.to_string_lossy(),
            "--",
            "remote.origin.url",
            &shown,
        ])?;
        // A task may have configured a program for git to run, such as a credential helper.
        copy_config(&self.path, &config, &git_dir.join("config"))?;
        let git = git
            .variable("GIT_DIR", &git_dir)
            .variable("GIT_COMMON_DIR", &git_dir)
            .setting(format!("remote.{REMOTE}.url"), url)
            .setting("gc.autoDetach", "false")
            .setting("maintenance.autoDetach", "false")
            .setting("http.lowSpeedLimit", "1")
            .setting("http.lowSpeedTime", "300")
            // Otherwise ssh waits for a password on the worker's terminal.
            .variable("SSH_ASKPASS_REQUIRE", "force")
            .variable("SSH_ASKPASS", "");
        let fetch = ["fetch", "--quiet", "--prune", "--no-tags", "--no-recurse-submodules", REMOTE];
        git.run(fetch.iter().chain(specs)).map(drop).map_err(|error| {
            let why = match error {
                WorktreeError::Git { why, .. } => why,
                other => other.to_string(),
            };
            // The advice follows the only semicolon.
            let why = why.trim_end_matches('.').replace(url, &shown).replace("; ", ", ");
            WorktreeError::Failed(format!(
                "cannot fetch {shown} ({why}); make `git ls-remote {shown}` work for the worker's user"
            ))
        })
    }
}
