//! Imports and reports the branches of ended tasks.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use leasehold::Queue;
use leasehold::client::Import;
use leasehold::store::Run;

use super::MAX_REPORTED;
use crate::cli::output::failure;
use crate::view::worktrees::{sentence, worktrees_of};

/// Imports the branches of these tasks, and reports the failures.
pub(crate) async fn import_branches(queue: &Queue, ids: Vec<String>) -> Vec<Import> {
    let imports = queue.import_branches(ids, Path::new(".")).await;
    let imports = imports.unwrap_or_else(|error| {
        failure::say(&format!("cannot import branches: {error}"));
        Vec::new()
    });
    let failed = imports.iter().filter_map(|it| Some((it, it.branch.as_ref().err()?)));
    for (Import { task_id, repository, .. }, why) in failed.take(MAX_REPORTED) {
        failure::say(&format!(
            "cannot import the branch of task {task_id:.8} into {repository}: {why}"
        ));
    }
    imports
}

/// Imports and reports what the tasks with a worktree have left. Returns an exit code.
pub(super) async fn say_branches(queue: &Queue, ended: &[Run], are_named: bool) -> u8 {
    let mut trees = worktrees_of(queue, ended).await.unwrap_or_default();
    let cloned =
        ended.iter().filter(|task| trees.get(&task.id).is_some_and(|it| it.remote.is_some()));
    let cloned: Vec<String> = cloned.map(|task| task.id.clone()).collect();
    let mut imports = Vec::new();
    if !cloned.is_empty() {
        imports = import_branches(queue, cloned).await;
        trees = worktrees_of(queue, ended).await.unwrap_or(trees);
    }
    let trees: Vec<_> = ended.iter().filter_map(|task| trees.get(&task.id)).collect();
    let (reported, others) = trees.split_at(trees.len().min(MAX_REPORTED));
    let mut names = HashMap::new();
    if are_named && !reported.is_empty() {
        let ids: Vec<String> = reported.iter().map(|tree| tree.task_id.clone()).collect();
        names = queue.names(&ids).await.unwrap_or_default();
    }
    for tree in reported {
        let name = names.get(&tree.task_id).unwrap_or(&tree.task_id);
        let name = if are_named { format!("{name}: ") } else { String::new() };
        failure::say(&(name + &sentence(tree)));
    }
    if !others.is_empty() {
        failure::say(&format!("run `leasehold list` for the branches of {} more", others.len()));
    }
    let places = imports.iter().filter(|it| it.branch.is_ok()).map(|it| &it.repository);
    let here = std::env::current_dir().unwrap_or_default();
    for repository in places.collect::<BTreeSet<_>>().into_iter().filter(|it| !here.starts_with(it))
    {
        failure::say(&format!("the imported work is in {repository}"));
    }
    if let Some(tree) =
        trees.iter().find(|tree| tree.awaits_import()).filter(|_| imports.is_empty())
    {
        let (id, url) = (&tree.task_id, tree.remote.as_deref().unwrap_or_default());
        failure::say(&format!(
            "its submitter imports a branch with `leasehold wait {id:.8}` in a clone of {url}"
        ));
    }
    imports.iter().any(|import| import.branch.is_err()).into()
}

/// Imports the branches of this user's tasks that ended before the wait.
pub(super) async fn import_earlier(queue: &Queue) {
    let imports = import_branches(queue, queue.unimported().await.unwrap_or_default()).await;
    imports.iter().for_each(say_import);
}

pub(crate) fn say_import(Import { branch, repository, .. }: &Import) {
    if let Ok(branch) = branch {
        failure::say(&format!("imported {branch} into {repository}"));
    }
}
