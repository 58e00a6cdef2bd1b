//! What a front end can find out about a worktree before a task gets one. All of it blocks.

use super::project::{Needs, Project, own_variables};
use crate::domain::contract::command_line;
use crate::domain::settings::TaskSettings;

pub use super::origin::checkout_of;
pub use super::trial::Trial;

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
