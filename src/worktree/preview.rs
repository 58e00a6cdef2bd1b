//! What a front end can find out about a worktree before a task gets one. All of it blocks.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::origin::find_origin;
use super::project::{Needs, Project, Role};
use super::tree::{Tree, Trees};
use super::{Request, Result, Start, WorktreeError, is_repository_variable};
use crate::domain::contract::command_line;
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::environment::{Variables, undo_redirects};

pub use super::origin::checkout_of;

fn own_variables() -> Variables {
    let mut variables =
        std::env::vars_os().filter(|(name, _)| !is_repository_variable(name)).collect();
    undo_redirects(&mut variables);
    variables
}

/// Why this task may miss data, or see other code than its tree has, judging by the environment of this process.
pub fn warnings(settings: &TaskSettings) -> Vec<String> {
    let is_prepared = settings.worktree.is_some() && !settings.options().no_prepare;
    let place =
        settings.cwd.as_ref().filter(|_| is_prepared).and_then(|cwd| checkout_of(cwd.as_ref()));
    let Some((checkout, subdirectory)) = place else { return Vec::new() };
    let mut variables = own_variables();
    let given = settings.shell.iter().chain(&settings.env).filter(|_| settings.permitted);
    variables.extend(given.map(|(name, value)| (name.into(), value.into())));
    let needs = Needs::of(settings, settings.permitted);
    let (check, setup) = (settings.check_line(), settings.setup().map(command_line));
    let project = Project::preview(&checkout, &subdirectory, variables, needs);
    project
        .map(|project| project.warnings(check.as_deref(), &setup.unwrap_or_default()))
        .unwrap_or_default()
}

/// A prepared tree in which a check can be tried. It is deleted with its branch when it is dropped.
pub struct Trial {
    tree: Option<Tree>,
    directory: PathBuf,
    project: Option<Project>,
}

impl Trial {
    /// Checks out `HEAD` of the repository of `directory`, for these command lines.
    ///
    /// # Errors
    /// Why there can be no tree.
    pub fn new(
        state_dir: &Path,
        directory: &Path,
        setup: &str,
        check: &str,
    ) -> Result<Trial, String> {
        let origin = find_origin(directory, None, None).map_err(|error| error.to_string())?;
        let request = Request {
            base_branch: String::new(),
            candidate: None,
            session: None,
            attempt: Attempt { task_id: String::new(), attempt: 0 },
            // So the next trial replaces the tree of one that was killed.
            tree_id: format!("init {}", origin.repository),
            host_id: String::new(),
            host: String::new(),
            stem: "init".into(),
            subject: String::new(),
            path: None,
            start: Start { origin, earlier: None, may_start_over: true, sent_from: None },
        };
        let create = || {
            crate::process::disk::make_directory(state_dir)?;
            let trees = Trees::new(state_dir, "init");
            if let Ok(Some(old)) = Tree::wait_for(&trees.path(&request.tree_id)) {
                discard(old);
            }
            let tree = trees.open(request)?;
            let mut trial = Trial { directory: tree.directory(), tree: None, project: None };
            let tree = trial.tree.insert(tree);
            tree.populate(true, true)?;
            let needs = Needs {
                is_trusted: true,
                is_sandboxed: true,
                commands: vec![setup.into(), check.into()],
                ..Needs::default()
            };
            let project = trial.project.insert(tree.project(own_variables(), needs)?);
            tree.furnish(project, false)?;
            tree.provide(project, Some(setup))?;
            Ok::<_, WorktreeError>(trial)
        };
        create().map_err(|error| error.to_string())
    }

    /// The setup command, with the directory and the environment that it would have in a task.
    pub fn setup(&self, argv: &[String]) -> Command {
        self.command(Role::Setup, argv)
    }

    /// The same for the check, with the doubts about it.
    ///
    /// # Errors
    /// The dependencies cannot be copied.
    pub fn check(&mut self, argv: &[String]) -> Result<(Command, Vec<String>), String> {
        let mut warnings = Vec::new();
        if let Some((tree, project)) = self.tree.as_mut().zip(self.project.as_mut()) {
            tree.provide(project, None).map_err(|error| error.to_string())?;
            warnings = project.warnings(Some(&command_line(argv)), "");
        }
        Ok((self.command(Role::Check, argv), warnings))
    }

    fn command(&self, role: Role, argv: &[String]) -> Command {
        let variables =
            self.project.iter().flat_map(|project| project.variables(role, &command_line(argv)));
        let mut command = Command::new(argv.first().map_or("", String::as_str));
        command.args(argv.iter().skip(1)).current_dir(&self.directory);
        command.env_clear().envs(variables).env("PWD", &self.directory);
        command
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        self.tree.take().into_iter().for_each(discard);
    }
}

/// The tree was never marked as ready, so its commit only deletes it and its empty branch.
fn discard(mut tree: Tree) {
    if tree.commit().is_ok() {
        tree.remove(true);
        tree.forget_if_removed();
    }
}
