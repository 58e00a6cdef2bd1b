//! Runs a check or a setup command with its isolation.

use std::io;

use super::process::{Limits, StepEnd, StepResult};
use super::{FAILED, Runner, task_dir};
use crate::domain::isolation::{Exposed, Isolation};
use crate::isolation::{Bubblewrap, Isolated, Tries};
use crate::process::{SpawnError, SpawnFault, TaskCommand};
use crate::worktree::{Tree, WorktreeError, view_in_place};

/// How a command is isolated.
#[derive(Clone, Copy)]
pub(super) struct Sandbox<'a> {
    pub level: Isolation,
    pub exposed: &'a Exposed,
    pub tree: Option<&'a Tree>,
}

impl Runner {
    pub(super) fn run_isolated(
        &mut self,
        command: TaskCommand,
        limits: &Limits,
        sandbox: Sandbox<'_>,
    ) -> Result<StepResult, SpawnError> {
        let command = self.allowed(command)?;
        if sandbox.level == Isolation::Off {
            return self.process.run(&command, limits);
        }
        let failed =
            |why: io::Error| SpawnError::new(SpawnFault::Setup { step: "isolating it" }, Some(why));
        let mut tries = Tries::default();
        loop {
            let isolated = self.isolate(&command, sandbox, &tries);
            let isolated = isolated.map_err(|why| failed(io::Error::other(why)))?;
            let argv = isolated.argv.clone();
            let env = isolated.variables.clone().into_iter().collect();
            let wrapped = TaskCommand { argv, env, executable: None, ..command.clone() };
            let result = self.process.run(&wrapped, limits)?;
            if result.end != StepEnd::Exited(FAILED) || isolated.has_started().map_err(failed)? {
                return Ok(result);
            }
            if !tries.repeat() {
                return Err(failed(io::Error::other("the sandbox does not start")));
            }
        }
    }

    pub(super) fn bubblewrap(&mut self, level: Isolation) -> Result<Bubblewrap, String> {
        let found =
            self.bubblewrap.clone().map_or_else(|| self.script.isolator.probe(level), Ok)?;
        Ok(self.bubblewrap.insert(found).clone())
    }

    fn isolate(
        &mut self,
        command: &TaskCommand,
        Sandbox { level, exposed, tree }: Sandbox<'_>,
        tries: &Tries,
    ) -> Result<Isolated, WorktreeError> {
        let mut view = match tree {
            Some(tree) => tree.view(self.project.as_ref())?,
            None => view_in_place(&std::env::current_dir()?),
        };
        view.readable.extend(task_dir().map(|directory| directory.path().into()));
        view.explicit.clone_from(&self.script.explicit);
        view.expose(exposed, &self.inherited.iter().cloned().collect());
        let program = command.executable.clone().map_or(command.program().into(), Into::into);
        let argv = [program].into_iter().chain(command.argv.iter().skip(1).cloned());
        let bubblewrap = self.bubblewrap(level).map_err(WorktreeError::Failed)?;
        Ok(bubblewrap.wrap(level, &view, argv, command.env.iter().cloned().collect(), tries)?)
    }
}
