//! How each ecosystem changes the environment of a task's commands.

use std::env::{join_paths, split_paths};
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use super::Project;
use crate::environment::Variables;

/// Which of a task's commands runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Setup,
    /// The setup command, when it is isolated or runs again after the task.
    Install,
    Task,
    Check,
}

/// An environment that is being built.
pub(super) struct Changes<'a> {
    pub project: &'a Project,
    pub variables: Variables,
}

impl Changes<'_> {
    /// Sets a variable, unless the task itself does.
    pub fn set(&mut self, name: &str, value: impl Into<OsString>) {
        if !self.project.is_explicit(name) {
            self.variables.insert(name.into(), value.into());
        }
    }

    pub fn prepend(&mut self, name: &str, directory: PathBuf) {
        self.edit(name, |list| list.insert(0, directory));
    }

    pub fn append(&mut self, name: &str, directory: PathBuf) {
        self.edit(name, |list| list.push(directory));
    }

    fn edit(&mut self, name: &str, change: impl FnOnce(&mut Vec<PathBuf>)) {
        let old = self.variables.get(OsStr::new(name)).filter(|list| !list.is_empty());
        let mut list = old.into_iter().flat_map(split_paths).collect();
        change(&mut list);
        self.variables.extend(join_paths(list).ok().map(|list| (name.into(), list)));
    }
}
