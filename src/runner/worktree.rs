//! Prepares the git worktree of a task before its first step.

use std::process::{Command, Stdio};
use std::time::Instant;

use super::script::{ScriptCheck, ScriptTree, line_of};
use super::{FAILED, Runner, STOPPED, say};
use crate::domain::grounds::CommandEnd;
use crate::domain::obstacles::first_program;
use crate::domain::work::phase::Phase;
use crate::environment::redirects;
use crate::process::{End, TaskCommand};
use crate::worktree::{EXIT_NO_SPACE, Role, Tree, WorktreeError};

/// Why a tree is not ready.
pub(super) enum Unready {
    Stopped(End),
    Failed(String),
    /// The setup command has failed.
    Setup(CommandEnd),
}

pub(super) fn setup_failure(end: &CommandEnd) -> String {
    match end {
        CommandEnd::Failed(code) => format!("the setup command failed with exit code {code}"),
        CommandEnd::Killed(signal) => format!("the setup command was killed by signal {signal}"),
        CommandEnd::TimedOut => "the setup command exceeded the task's timeout".into(),
        CommandEnd::Unkillable => "the setup command left processes that cannot be killed".into(),
        CommandEnd::Unstarted(why) => format!("the setup command cannot be run: {why}"),
    }
}

impl From<WorktreeError> for Unready {
    fn from(error: WorktreeError) -> Unready {
        Unready::Failed(error.to_string())
    }
}

impl Unready {
    /// Reports the problem, and returns how the runner ends.
    pub(super) fn end(self, tree: &mut Tree) -> End {
        let problem = match self {
            Unready::Stopped(end) => return end,
            Unready::Failed(problem) => problem,
            Unready::Setup(end) => setup_failure(&end),
        };
        let lacks_space = tree.discard_unfinished(&problem);
        say(&problem);
        // The output has the reason too.
        let _ = tree.report(&problem);
        if lacks_space { End::Exited(EXIT_NO_SPACE) } else { FAILED }
    }
}

impl Runner {
    /// Returns the locked tree, if the task has one. Nobody commits or removes it until the runner exits.
    pub(super) fn enter_worktree(
        &mut self,
        until: Option<Instant>,
    ) -> Result<Option<(Tree, ScriptTree)>, End> {
        let Some(wanted) = self.script.worktree.take() else { return Ok(None) };
        let is_ours = |tree: &Tree| {
            tree.record.task_id == self.script.task_id && tree.record.attempt == self.script.attempt
        };
        let mut tree = match Tree::wait_for(&wanted.path).map(|tree| tree.filter(is_ours)) {
            Ok(Some(tree)) => tree,
            other => {
                let why =
                    other.err().map_or("another attempt has it".into(), |error| error.to_string());
                say(&format!("cannot use the worktree: {why}"));
                return Err(FAILED);
            }
        };
        // A merge prepares the tree for each of its checks.
        if tree.record.candidate.is_none() {
            self.set_phase(Some(Phase::Preparing));
            self.prepare_tree(&mut tree, &wanted, until).map_err(|why| why.end(&mut tree))?;
            self.set_phase(None);
        }
        if self.process.is_stopped() { Err(STOPPED) } else { Ok(Some((tree, wanted))) }
    }

    pub(super) fn prepare_tree(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        until: Option<Instant>,
    ) -> Result<(), Unready> {
        let failed = |error| Unready::Failed(format!("cannot check out the worktree: {error}"));
        let unprepared = |error| {
            Unready::Failed(format!(
                "cannot prepare the worktree: {error}; --no-prepare skips that"
            ))
        };
        let earlier = self.project.take();
        let (is_new, setup) =
            (!tree.is_ready(), wanted.setup.as_ref().map(line_of).unwrap_or_default());
        if is_new {
            tree.populate(wanted.needs.is_trusted, wanted.is_prepared).map_err(failed)?;
        }
        // The setup command must not see conflict markers, so it gets the task's own side.
        let has_conflicts = tree.has_conflicts();
        if !has_conflicts {
            tree.start_repair().map_err(failed)?;
        }
        if wanted.is_prepared {
            let project = tree.project(
                self.inherited.iter().cloned().collect(),
                wanted.needs.clone(),
                earlier,
            );
            let project = self.project.insert(project.map_err(unprepared)?);
            if is_new {
                tree.furnish(project, wanted.is_agent).map_err(unprepared)?;
            }
        }
        let needs_setup = tree.needs_setup(&setup);
        if let Some(command) = wanted.setup.as_ref().filter(|_| needs_setup) {
            self.provide(tree, Some(&setup)).map_err(unprepared)?;
            self.run_setup(tree, wanted, command, Role::Setup, until)?;
        }
        if has_conflicts {
            tree.record.manifests = None;
            tree.start_repair().map_err(failed)?;
        }
        self.provide(tree, wanted.command.as_deref()).map_err(unprepared)?;
        if needs_setup {
            self.project
                .iter()
                .try_for_each(|project| project.mark_prepared())
                .map_err(unprepared)?;
            tree.mark_ready(&setup).map_err(failed)?;
        }
        if wanted.is_agent && tree.record.sent_from.is_some() {
            self.find_check()?;
        }
        if wanted.is_editing { tree.begin_editing().map_err(failed) } else { Ok(()) }
    }

    /// Keeps an agent from being paid for work that this host cannot check.
    fn find_check(&self) -> Result<(), Unready> {
        let Some(ScriptCheck { command: check, .. }) = &self.script.check else { return Ok(()) };
        let line = line_of(check);
        let program = first_program(&line);
        let is_name = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if program.is_empty() || !program.chars().all(is_name) {
            return Ok(());
        }
        // Only the shell knows its keywords.
        let mut search = Command::new("sh");
        search.args(["-c", "command -v \"$0\"", program]).stdin(Stdio::null());
        let path = self.command(Role::Check, 0, check, None).variable("PATH");
        match search.envs(path.map(|path| ("PATH", path))).output() {
            Ok(found) if !found.status.success() => Err(Unready::Failed(format!(
                "there is no program {program:?} for the check; install it there, or in the setup command"
            ))),
            _ => Ok(()),
        }
    }

    pub(super) fn provide(
        &mut self,
        tree: &mut Tree,
        setup: Option<&str>,
    ) -> Result<(), WorktreeError> {
        self.project.as_mut().map_or(Ok(()), |project| tree.provide(project, setup))
    }

    /// Completes a command, with the environment that it has in the tree.
    pub(super) fn command(
        &self,
        role: Role,
        index: usize,
        step: &TaskCommand,
        input: Option<&[u8]>,
    ) -> TaskCommand {
        let redirected = self.project.as_ref().map(|project| {
            Vec::from_iter(redirects::record(
                &self.inherited,
                project.variables(role, &line_of(step)),
            ))
        });
        self.script.command(index, step, redirected.as_ref().unwrap_or(&self.inherited), input)
    }
}
