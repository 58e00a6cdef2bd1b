//! Finds the repositories on the box that a new clone could adopt.

use std::io;

use super::login;
use crate::cli::link::messages::Project;
use crate::cli::remote::checkouts::{self, main_name};
use crate::cli::remote::mirror::history;
use crate::cli::remote::survey::{self, Extent};

/// Those that have one of these commits, the most recently used first.
pub(super) fn find(commits: &[String]) -> io::Result<Vec<Project>> {
    let names = checkouts::names()?;
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let (variables, _warning) = login::variables_for_reading();
    let mut projects = Vec::new();
    for name in names.into_iter().filter(|name| name == main_name(name)) {
        if history::has_any(&checkouts::path(&name)?, commits)? {
            let idle_for = checkouts::idle_for(&name)?.as_secs_f64();
            projects.push(Project { checkout: name, idle_for, ..Project::default() });
        }
    }
    if projects.is_empty() {
        return Ok(projects);
    }
    for (name, usage) in survey::run(Extent::All, &[], &variables)? {
        if let Some(project) = projects.iter_mut().find(|it| it.checkout == main_name(&name)) {
            project.tasks += usage.tasks;
            project.unfinished += usage.unfinished;
        }
    }
    projects.sort_by(|a, b| a.idle_for.total_cmp(&b.idle_for));
    Ok(projects)
}
