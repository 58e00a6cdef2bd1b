//! Fills a new tree. The task's runner does this, so that a slow checkout can be cancelled and outlives the worker.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::git::submodules;
use super::tree::{Stage, Tree};
use super::{Result, include};
use crate::domain::payload::canonical_hash;

/// These give the commit the submitter's identity.
const IDENTITY: [&str; 4] =
    ["GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"];
/// These choose git's configuration, and so the programs that it runs.
const CONFIGURATION: [&str; 5] =
    ["HOME", "XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM", "GIT_CONFIG_NOSYSTEM"];

impl Tree {
    /// Checks out the files and the submodules, and copies the included files. Later git calls for this tree use the identity in
    /// this process's environment, and its configuration if `is_trusted`.
    pub(crate) fn populate(&mut self, is_trusted: bool, is_prepared: bool) -> Result<()> {
        let names = IDENTITY.iter().chain(CONFIGURATION.iter().filter(|_| is_trusted));
        let variables =
            names.filter_map(|name| Some(((*name).to_owned(), std::env::var(name).ok()?)));
        self.record.variables.retain(|(name, _)| name == "PATH");
        self.record.variables.extend(variables);
        let git = self.git()?;
        self.share_git_crypt()?;
        self.create_checkout()?;
        git.run(["read-tree", "--reset", "-u", "HEAD"])?;
        if self.path.join(".gitmodules").exists() {
            self.clone_submodules(submodules(&git)?, self.record.repository.as_ref(), &self.path)?;
        }
        let checkout = self.record.git_at(&self.record.repository);
        self.record.included =
            include::copy(&checkout, self.record.repository.as_ref(), &self.path, is_prepared)?;
        Ok(())
    }

    /// git-crypt looks for its keys in the git directory of each worktree.
    fn share_git_crypt(&self) -> Result<()> {
        const KEYS: &str = "git-crypt";
        let mut keys = self.record.common_dir.join(KEYS);
        if !keys.exists() && Path::new(&self.record.repository).join(".git").is_file() {
            let own = self
                .record
                .git_at(&self.record.repository)
                .text(["rev-parse", "--absolute-git-dir"])?;
            keys = Path::new(&own).join(KEYS);
        }
        if keys.is_dir() {
            std::os::unix::fs::symlink(keys, self.record.git_dir(&self.path).join(KEYS))?;
        }
        Ok(())
    }

    /// Whether this setup command has yet to run. A reply may bring a new one to a tree that was kept.
    pub(crate) fn needs_setup(&self, setup: &str) -> bool {
        !self.is_ready()
            || self.record.setup.as_ref().is_some_and(|done| *done != canonical_hash(&setup))
    }

    /// From now on, changes are the task's work.
    pub(crate) fn mark_ready(&mut self, setup: &str) -> Result<()> {
        if !self.is_ready() {
            self.check_space_left()?;
            let git = self.git()?;
            self.record.filters = git.programs()?;
            // A tree that is only checked holds no work.
            if self.record.candidate.is_none() {
                self.save_baseline(&git)?;
            }
        }
        (self.record.stage, self.record.setup) = (Stage::Ready, Some(canonical_hash(&setup)));
        self.save()
    }

    /// Leaves the worker the reason why the task did not start.
    pub(crate) fn report(&mut self, problem: &str) -> Result<()> {
        self.record.problem = Some(problem.into());
        self.save()
    }

    /// Clones the submodules that the user's checkout has. `git submodule update` would need the network, and write to the
    /// configuration that all worktrees share.
    fn clone_submodules(
        &self,
        listed: Vec<(PathBuf, String)>,
        from: &Path,
        to: &Path,
    ) -> Result<()> {
        for (path, commit) in listed {
            let (from, to) = (from.join(&path), to.join(&path));
            let source = self.record.git_at(&from);
            // A sparse checkout may leave the directory out.
            if !from.join(".git").exists()
                || !to.is_dir()
                || source.resolve(&format!("{commit}^{{commit}}"))?.is_none()
            {
                continue;
            }
            let clone = self.record.git_at(&to).holding(&self.lock);
            let options =
                ["clone", "--quiet", "--no-checkout", "--origin=origin", "--"].map(OsStr::new);
            clone.run(options.into_iter().chain([from.as_ref(), ".".as_ref()]))?;
            clone.run(["checkout", "--quiet", "--detach", &commit])?;
            // Otherwise a push of the task would go to the user's checkout.
            match source.text(["config", "remote.origin.url"]) {
                Ok(url) => clone.run(["config", "--", "remote.origin.url", &url])?,
                Err(_) => clone.run(["remote", "remove", "origin"])?,
            };
            self.clone_submodules(submodules(&clone)?, &from, &to)?;
        }
        Ok(())
    }
}
