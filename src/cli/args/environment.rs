//! Hands the environment of this shell to new tasks.

use leasehold::Queue;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::environment::{Environment, Snapshot, Variables, is_well_known};
use leasehold::internal::lasting;
use leasehold::internal::store::StoreUrl;

use super::store::{StateOption, variable};
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;

const VARIABLE: &str = "LEASEHOLD_SAVE_ENV";

/// The variables of this process, with paths that outlast its login. On a box they are those of its login shell.
pub(crate) fn caller() -> Variables {
    let mut variables: Variables =
        std::env::vars_os().map(|(name, value)| (name, lasting(value))).collect();
    for (name, value) in user().restorations() {
        match value {
            Some(value) => variables.insert(name, value),
            None => variables.remove(&name),
        };
    }
    variables
}

/// Returns the environment to save for a task. On a shared store, warns about the variables that it cannot get.
pub(crate) fn capture(
    queue: &Queue,
    settings: &TaskSettings,
) -> Result<Option<Environment>, Failure> {
    if !is_enabled()? {
        return Ok(None);
    }
    let mut variables = caller();
    if settings.worktree.is_some() {
        leasehold::internal::environment::undo_redirects(&mut variables);
    }
    if queue.url().check_private().is_err() {
        let environment = Environment::of(variables);
        let names = environment.names().filter(|name| is_well_known(name));
        let names =
            names.filter_map(|name| name.to_str()).filter(|name| !is_for_store(name, queue.url()));
        let is_assigned = |name: &str| settings.gpus.is_some() && name == VISIBLE_DEVICES;
        let names = names.filter(|name| !settings.env.contains_key(*name) && !is_assigned(name));
        let names: Vec<&str> = names.collect();
        if let [first, ..] = names[..] {
            let names = names.join(", ");
            failure::say(&format!(
                "the store is shared, so the task does not get your {names}; pass a variable with --env {first}"
            ));
        }
        return Ok(None);
    }
    if !settings.shell.contains_key("PATH") {
        // Only the worker can find the program of this task, unless `PATH` is missing there because it is not UTF-8.
        variables.retain(|name, value| name != "PATH" || value.to_str().is_none());
    }
    Ok(Some(Environment::of(variables).without(&settings.env)))
}

/// Whether a variable of libpq may be set only to reach the store.
fn is_for_store(name: &str, store: &StoreUrl) -> bool {
    let StoreUrl::Postgres(url) = store else { return false };
    let authority = url.split(['/', '?']).nth(2).unwrap_or_default();
    let has_host = !authority.is_empty() && !authority.ends_with('@');
    name.starts_with("PG") && !(name == "PGHOST" && has_host)
}

/// Saves the environment for a task. The snapshot goes to [`Queue::release`] once the task is stored.
pub(crate) fn save(
    queue: &Queue,
    state: &StateOption,
    settings: &mut TaskSettings,
) -> Result<Option<Snapshot>, Failure> {
    capture(queue, settings)?
        .map(|environment| attach(queue, state, environment, settings))
        .transpose()
}

pub(crate) fn attach(
    queue: &Queue,
    state: &StateOption,
    environment: Environment,
    settings: &mut TaskSettings,
) -> Result<Snapshot, Failure> {
    // Without a home, the directory of a private store is the only safe place.
    let state_dir = state.directory().or_else(|no_home| match queue.url() {
        StoreUrl::Sqlite(file) => Ok(std::path::absolute(file)?.with_file_name(".leasehold")),
        _ => Err(no_home),
    })?;
    let snapshot = queue.save_environment(&state_dir, environment)?;
    settings.snapshot = Some(snapshot.path());
    Ok(snapshot)
}

pub(crate) fn is_enabled() -> Result<bool, Failure> {
    let Some(value) = variable(VARIABLE) else { return Ok(true) };
    match value.to_ascii_lowercase().to_str() {
        Some("true" | "1" | "yes" | "on") => Ok(true),
        Some("false" | "0" | "no" | "off") => Ok(false),
        _ => {
            let why = format!("save_env ({VARIABLE}) cannot be {value:?}: give true or false");
            Err(config::blamed(VARIABLE, Failure::Refused(why)))
        }
    }
}
