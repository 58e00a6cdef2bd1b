//! Runs the setup command of a tree: before the task, and again before the check if a manifest has changed.

use std::time::{Duration, Instant};

use super::process::Limits;
use super::sandbox::Sandbox;
use super::script::ScriptTree;
use super::worktree::{Unready, setup_failure};
use super::{Runner, failure_of, say};
use crate::domain::grounds::StartFault;
use crate::domain::isolation::Isolation;
use crate::process::{End, TaskCommand};
use crate::worktree::{Project, Role, Tree};

/// For a setup command outside the task's own time. One that hangs would hold up all merges of the branch.
pub(super) const SETUP_TIMEOUT: Duration = Duration::from_secs(3600);

impl Runner {
    /// Returns how it has failed, if it has. That may be only because it has run before.
    pub(super) fn repeat_setup(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        until: Option<Instant>,
    ) -> Result<Option<String>, End> {
        let Some(setup) = &wanted.setup else { return Ok(None) };
        let hash = tree.manifests(None).ok().map(|manifests| manifests.hash);
        if hash.is_none() || hash == tree.record.manifests {
            return Ok(None);
        }
        say("running the setup command again, since the dependencies may have changed");
        let until =
            until.filter(|_| !wanted.is_agent).unwrap_or_else(|| Instant::now() + SETUP_TIMEOUT);
        let result = tree.ignoring_output(|tree| {
            self.run_setup(tree, wanted, setup, Role::Install, Some(until))
        });
        self.findings.start = None;
        match result.map_err(Unready::from).flatten() {
            Ok(()) => Ok(None),
            Err(Unready::Stopped(end)) => Err(end),
            Err(Unready::Setup(end)) => Ok(Some(setup_failure(&end))),
            Err(Unready::Failed(why)) => Ok(Some(why)),
        }
    }

    pub(super) fn run_setup(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        setup: &TaskCommand,
        role: Role,
        until: Option<Instant>,
    ) -> Result<(), Unready> {
        tree.record.manifests = None;
        let manifests = tree.manifests(self.project.as_ref())?;
        if let Some(file) = manifests.conflicted {
            say(&format!(
                "skipping the setup command, since {} has conflict markers",
                file.display()
            ));
            return Ok(());
        }
        let is_repeat = role == Role::Install;
        let is_isolated = wanted.needs.isolation != Isolation::Off && tree.has_tasks_code()?;
        let (role, level) =
            if is_isolated { (Role::Install, Isolation::Files) } else { (role, Isolation::Off) };
        if let Some(project) = &mut self.project {
            project.is_installed = manifests.are_installed;
            if role == Role::Install {
                project.provide_caches()?;
            }
        }
        let command = self.command(role, 0, setup, None);
        // The standard output belongs to the task. Programs parse it.
        let limits = Limits { is_stdout_diverted: true, ..self.limits(until, 0) };
        let sandbox = Sandbox { level, exposed: &wanted.needs.exposed, tree: Some(tree) };
        let result = self.run_isolated(command, &limits, sandbox);
        let failure = failure_of(result).map_err(Unready::Stopped)?;
        // Only the agent can correct what its earlier turn has written into a manifest.
        let is_mendable = wanted.is_editing
            && self.script.check.is_some()
            && manifests.are_new
            && tree.has_commits();
        if let Some(end) = failure.as_ref().filter(|_| is_mendable && !is_repeat) {
            say(&format!("{}; it runs again before the check", setup_failure(end)));
            return Ok(());
        }
        self.findings.start = failure.clone().map(StartFault::Setup);
        failure.map_or(Ok(()), |end| Err(Unready::Setup(end)))?;
        self.project.iter().try_for_each(Project::after_install)?;
        tree.record.manifests = Some(tree.manifests(None)?.hash);
        Ok(())
    }
}
