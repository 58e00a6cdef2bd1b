//! The provenance of rows: the columns that show where they differ, and the command that gets their code back.

use std::collections::HashSet;
use std::path::Path;

use leasehold::client::{BatchTask, Provenance};
use leasehold::internal::RanCode;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::mirror::users_path;

/// A heading, and the value of a run.
pub(crate) type Column = (&'static str, fn(&BatchTask) -> Option<String>);

const CODE: Column = ("CODE", |run| run.version().map(Into::into));
const PROGRAM: Column = ("PROGRAM", |run| run.provenance.as_ref()?.program.clone());
const GPU: Column = ("GPU", |run| gpus_of(run.provenance.as_ref()?));

/// The columns in which these runs differ. With `has_mixed_code`, runs that are not listed have other code.
pub(crate) fn differing<'a>(
    runs: impl Iterator<Item = &'a BatchTask> + Clone,
    has_mixed_code: bool,
) -> Vec<Column> {
    let differs = |(heading, value): &Column| {
        let values: HashSet<String> = runs.clone().filter_map(value).collect();
        values.len() > 1 || has_mixed_code && *heading == CODE.0
    };
    [CODE, PROGRAM, GPU].into_iter().filter(differs).collect()
}

fn gpus_of(provenance: &Provenance) -> Option<String> {
    Some(provenance.gpus.join(",")).filter(|all| !all.is_empty())
}

/// The provenance of one task, as labelled facts.
pub(crate) fn facts_of(ran: &RanCode) -> [(&'static str, Option<String>); 4] {
    let Provenance { commit, changes, program, .. } = &ran.provenance;
    let edits = if changes.is_some() { " with uncommitted changes" } else { "" };
    let code = ran.version.as_ref().zip(commit.as_ref()).map(|(version, commit)| {
        if changes.is_none() && commit.starts_with(version) {
            version.clone()
        } else {
            format!("{version} (commit {commit:.12}{edits})")
        }
    });
    [
        ("code", code),
        ("program", program.clone()),
        ("restore", restore_command(ran)),
        ("not saved", ran.unsaved().map(|files| format!("the changes to {files}"))),
    ]
}

/// Checks the code of a task out beside its repository.
pub(crate) fn restore_command(ran: &RanCode) -> Option<String> {
    let (repository, _) = ran.checkout()?;
    let commit = ran.provenance.commit.as_ref()?;
    let id = short_id(&ran.task_id);
    let users_checkout = users_path(repository)?;
    let copy = quoted(&format!("{users_checkout}-{id}"));
    let commit = quoted(&format!("{commit:.12}"));
    let mut command =
        format!("git -C {} worktree add --detach {copy} {commit}", quoted(&users_checkout));
    if Path::new(repository).join(".gitmodules").exists() {
        command += &format!(" && git -C {copy} submodule update --init --recursive");
    }
    if ran.provenance.changes.is_some() {
        command += &format!(" && leasehold diff {id} --code | git -C {copy} apply");
    }
    Some(command)
}
