//! Records that a task's check is the one of its project file, and was not given for this task.
//!
//! The record is an entry of `parameter_env`, which follows every copy of a task. As a task option it would keep the workers of
//! earlier releases from running the task.

use super::settings::TaskSettings;

/// No variable can have this name.
const KEY: &str = "project_check=";

impl TaskSettings {
    pub(crate) fn has_project_check(&self) -> bool {
        self.parameter_env.contains_key(KEY)
    }

    pub(crate) fn mark_project_check(&mut self) {
        self.parameter_env.insert(KEY.into(), String::new());
    }

    pub(crate) fn unmark_project_check(&mut self) {
        self.parameter_env.remove(KEY);
    }
}
