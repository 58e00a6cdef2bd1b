//! What the submitter of a task should know about its worktree.

use super::origin::checkout_of;
use super::project::{Caveat, Needs, Project, own_variables};
use crate::domain::contract::command_line;
use crate::domain::settings::TaskSettings;

/// Judges by the environment of this process. This blocks.
pub fn caveats(settings: &TaskSettings) -> Vec<Caveat> {
    let is_prepared = settings.worktree.is_some() && !settings.options.no_prepare;
    let place =
        settings.cwd.as_ref().filter(|_| is_prepared).and_then(|cwd| checkout_of(cwd.as_ref()));
    let Some((checkout, subdirectory)) = place else { return Vec::new() };
    let mut variables = own_variables();
    let given = settings.shell.iter().chain(&settings.env).filter(|_| settings.permitted);
    variables.extend(given.map(|(name, value)| (name.into(), value.into())));
    let needs = Needs::of(settings, settings.permitted);
    let check = settings.check_line();
    let setup = settings.setup().map(command_line);
    let project = Project::preview(&checkout, &subdirectory, variables, needs);
    project
        .map(|project| project.caveats(check.as_deref(), &setup.unwrap_or_default()))
        .unwrap_or_default()
}
