//! Finds what appended rows will do differently than the last row of their batch, whose results they are compared with.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::NewBatch;
use crate::client::{NewTask, Queue};
use crate::domain::results::{Code, program_in};
use crate::domain::settings::TaskSettings;
use crate::domain::surroundings::{Departure, departures, shapes_results};
use crate::environment::Environment;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::process::program;
use crate::store::ops::{
    batch_members, code_of_batches, last_settings, provenance_of, settings_of,
};
use crate::worktree::code::{Filters, Scan, mentioned, root_of};

impl Queue {
    /// The settings of the row after the number `after`. If its task was removed, returns the copy that the batch keeps.
    pub(super) async fn settings_of_row(
        &self,
        batch_id: &str,
        after: i32,
    ) -> Result<Option<TaskSettings>, Error> {
        let row = self.read(batch_members(batch_id.into(), Vec::new(), after, 1)).await?;
        let stored = self.read(settings_of(row.into_iter().map(|it| it.task_id).collect())).await?;
        // Only a later version can have written settings that cannot be read.
        Ok(match stored.into_values().next() {
            Some(stored) => stored.settings.ok(),
            None => {
                let kept = self.read(last_settings(batch_id.into())).await?;
                kept.and_then(|text| TaskSettings::parse(&text.0).ok())
            }
        })
    }

    /// `last` are the settings of the last row, which follows the number `after`.
    pub(super) async fn departures(
        &self,
        batch_id: &str,
        after: i32,
        last: TaskSettings,
        batch: &NewBatch,
    ) -> Result<Vec<Departure>, Error> {
        // An agent has no results to compare, and the submit reports a row that cannot be built.
        let Some(Ok(new)) = batch.tasks()?.next().filter(|_| last.agent.is_none()) else {
            return Ok(Vec::new());
        };
        let mut found = departures(&last, &new.settings, &batch.template.settings);
        // On a shared store, the workers have other files than this machine.
        if self.url().check_private().is_err() {
            return Ok(found);
        }
        let here = self.directory.as_deref().unwrap_or(Path::new("/"));
        let directory = here.join(new.settings.cwd.as_deref().unwrap_or_default());
        let on_disk = off_thread(move || {
            let program = other_program(&last, &new, &directory);
            let departures = Vec::from_iter(program.into_iter().chain(other_exports(
                &last,
                &new.settings,
                &directory,
            )));
            (departures, next_code(&new.settings, &directory))
        });
        let (others, next) = on_disk.await.unwrap_or_default();
        found.extend(others);
        if let Some(next) = next {
            found.extend(self.other_code(batch_id, after, next).await?);
        }
        Ok(found)
    }

    /// Compares `next` with the code of the last row, or with the newest that the batch has run if that row has none.
    async fn other_code(
        &self,
        batch_id: &str,
        after: i32,
        next: Code,
    ) -> Result<Option<Departure>, Error> {
        let row = self.read(batch_members(batch_id.into(), Vec::new(), after, 1)).await?;
        let of_row =
            self.read(provenance_of(row.into_iter().map(|it| it.task_id).collect())).await?;
        let newest = self.read(code_of_batches(vec![batch_id.into()])).await?.pop();
        let of_row = of_row.into_values().next().and_then(|provenance| provenance.code_id());
        let Some(last) = of_row.or(newest.map(|code| code.id())) else { return Ok(None) };
        let ids = [last, next.id()];
        let versions = self.versions(vec![batch_id.into()], Some(next)).await?;
        let names =
            Vec::from_iter(ids.iter().filter_map(|id| Some(versions.name_of_id(id)?.to_owned())));
        let differs = matches!(&names[..], [last, next] if last != next);
        Ok(differs.then(|| Departure::Code(versions.files_between(&names))))
    }
}

/// The same name may lead to another program with another `PATH`.
fn other_program(last: &TaskSettings, new: &NewTask, directory: &Path) -> Option<Departure> {
    let names = program_in(&new.app.args);
    let resolved = |settings: &TaskSettings| {
        let path = settings.shell.get("PATH").filter(|_| !settings.env.contains_key("PATH"))?;
        let find =
            |name: &String| program::find(name.as_ref(), Some(path.as_ref()), Some(directory)).ok();
        names.iter().filter(|name| !name.is_empty()).find_map(find)
    };
    let shown = |file: PathBuf| Some(file.display().to_string());
    let (old, new) = resolved(last).zip(resolved(&new.settings)).filter(|(old, new)| old != new)?;
    Some(Departure::Setting { name: "program", old: shown(old), new: shown(new) })
}

/// Compares the saved environments, as long as the last row still has its own.
///
/// Two terminals differ in many variables. We report only those that the code mentions, and a few that numerical libraries read.
fn other_exports(last: &TaskSettings, new: &TaskSettings, directory: &Path) -> Vec<Departure> {
    let saved = |settings: &TaskSettings| Environment::load(settings.snapshot.as_ref()?).ok();
    let Some((before, now)) = saved(last).zip(saved(new)) else { return Vec::new() };
    let names = before.names().chain(now.names()).filter_map(OsStr::to_str);
    let mut names = Vec::from_iter(BTreeSet::from_iter(names));
    let erased = before.erased();
    names.retain(|name| {
        let is_explicit = last.env.contains_key(*name) || new.env.contains_key(*name);
        let is_comparable = !is_explicit && !erased.iter().any(|it| it == name);
        // Another `PATH` matters only if it leads to another program.
        is_comparable && *name != "PATH" && before.get(name) != now.get(name)
    });

    // If the code cannot be searched, the warning still names the variables of the libraries.
    let root = root_of(directory).ok().flatten();
    let in_code = root.and_then(|root| mentioned(&root, &names).ok()).unwrap_or_default();
    names.retain(|name| shapes_results(name) || in_code.contains(*name));
    names.into_iter().map(|name| Departure::Exported(name.into())).collect()
}

/// The code that a task with these settings would run now. Only a warning depends on it, so an error makes it unknown.
fn next_code(settings: &TaskSettings, directory: &Path) -> Option<Code> {
    let filters = if settings.permitted { Filters::Run } else { Filters::Skip };
    let scan = Scan::of(&root_of(directory).ok()??, filters).ok()??;
    match &settings.worktree {
        None => scan.code().ok(),
        Some(tree) if tree.base.is_some() || tree.base_task.is_some() || settings.options.stack => {
            None
        }
        Some(_) => scan.without_changes().code().ok(),
    }
}
