//! Prepares the git worktree of a task before its first step.

use std::time::Instant;

use super::process::{Limits, StepEnd};
use super::script::ScriptTree;
use super::{FAILED, Runner, STOPPED, say};
use crate::process::{End, TaskCommand};
use crate::worktree::Tree;

/// Why a tree is not ready.
enum Unready {
    Stopped(End),
    Failed(String),
}

impl Runner {
    /// Returns the locked tree, if the task has one. Nobody commits or removes it until the runner exits.
    pub(super) fn enter_worktree(&mut self, until: Option<Instant>) -> Result<Option<Tree>, End> {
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
        match self.prepare_tree(&mut tree, &wanted, until) {
            Ok(()) if self.process.is_stopped() => Err(STOPPED),
            Ok(()) => Ok(Some(tree)),
            Err(Unready::Stopped(end)) => Err(end),
            Err(Unready::Failed(problem)) => {
                say(&problem);
                // The output has the reason too.
                let _ = tree.report(&problem);
                Err(FAILED)
            }
        }
    }

    fn prepare_tree(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        until: Option<Instant>,
    ) -> Result<(), Unready> {
        if tree.is_ready() {
            return Ok(());
        }
        let failed = |error| Unready::Failed(format!("cannot check out the worktree: {error}"));
        tree.populate(wanted.is_trusted).map_err(failed)?;
        if let Some(setup) = &wanted.setup {
            self.run_setup(setup, until)?;
        }
        tree.mark_ready().map_err(failed)
    }

    fn run_setup(&mut self, setup: &TaskCommand, until: Option<Instant>) -> Result<(), Unready> {
        let command = self.script.command(0, setup, &self.inherited, None);
        // The standard output belongs to the task. Programs parse it.
        let limits = Limits { is_stdout_diverted: true, ..self.limits(until, 0) };
        let why = match self.run_allowed(command, &limits).map(|result| result.end) {
            Ok(StepEnd::Exited(End::Exited(0))) => return Ok(()),
            Ok(StepEnd::Stopped(end)) => return Err(Unready::Stopped(end)),
            Ok(StepEnd::Exited(end)) => match end.code() {
                signal @ ..0 => format!("was killed by signal {}", -signal),
                code => format!("failed with exit code {code}"),
            },
            Ok(StepEnd::TooLong(_)) => "exceeded the task's timeout".into(),
            Ok(StepEnd::Unkillable) => "left processes that cannot be killed".into(),
            Err(error) => format!("cannot be run: {error}"),
        };
        Err(Unready::Failed(format!("the setup command {why}")))
    }
}
