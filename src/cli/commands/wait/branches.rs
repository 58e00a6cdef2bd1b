//! Imports and reports the branches of ended tasks.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use leasehold::client::{Import, ResultState};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::{TreeState, Worktree};
use leasehold::internal::result_of;
use leasehold::internal::store::Run;
use leasehold::{Error, Queue};

use super::MAX_REPORTED;
use crate::cli::output::failure;
use crate::view::worktrees::{sentence, worktrees_of};

/// How a wait has selected its tasks.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Chosen {
    One,
    Several,
    /// With `--all`, which takes no branches of other submitters.
    All,
}

/// Imports the branches of those tasks that are this user's, and reports the failures.
pub(crate) async fn import_branches(queue: &Queue, ids: Vec<String>) -> Vec<Import> {
    reported(queue.import_branches(ids, Path::new(".")).await)
}

fn reported(imports: Result<Vec<Import>, Error>) -> Vec<Import> {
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
pub(super) async fn say_branches(queue: &Queue, ended: &[Run], chosen: Chosen) -> u8 {
    let mut trees = worktrees_of(queue, ended).await.unwrap_or_default();
    let cloned =
        ended.iter().filter(|task| trees.get(&task.id).is_some_and(|it| it.remote.is_some()));
    let cloned: Vec<String> = cloned.map(|task| task.id.clone()).collect();
    let mut imports = Vec::new();
    if !cloned.is_empty() {
        imports = match chosen {
            Chosen::All => import_branches(queue, cloned).await,
            _ => reported(queue.import_any_branches(cloned, Path::new(".")).await),
        };
        trees = worktrees_of(queue, ended).await.unwrap_or(trees);
    }
    let trees: Vec<_> = ended.iter().filter_map(|task| trees.get(&task.id)).collect();
    let (reported, others) = trees.split_at(trees.len().min(MAX_REPORTED));
    let mut names = HashMap::new();
    if chosen != Chosen::One && !reported.is_empty() {
        let ids: Vec<String> = reported.iter().map(|tree| tree.task_id.clone()).collect();
        names = queue.names(&ids).await.unwrap_or_default();
    }
    let is_reported = |task: &&Run| reported.iter().any(|tree| tree.task_id == task.id);
    let tasks = Vec::from_iter(ended.iter().filter(is_reported));
    let states = queue.work_states(tasks.iter().copied()).await.unwrap_or_default();
    let state_of = |id: &String| {
        let task = tasks.iter().find(|task| task.id == *id)?;
        Some(result_of(task, states.get(id)?)?.state)
    };
    let mut unimported = None;
    for tree in reported {
        let state = state_of(&tree.task_id);
        if is_only_merged(tree, state) {
            continue;
        }
        let name = names.get(&tree.task_id).unwrap_or(&tree.task_id);
        let name = if chosen == Chosen::One { String::new() } else { format!("{name}: ") };
        let copy = imports.iter().find(|it| it.is_copy && it.task_id == tree.task_id);
        let words = match copy.and_then(|copy| copy.branch.clone().ok()) {
            Some(branch) => format!("imported {branch} from {}", tree.host),
            None => match gone(tree, state) {
                Some(words) => words,
                None => {
                    unimported = unimported.or(Some(tree).filter(|tree| tree.awaits_import()));
                    sentence(tree)
                }
            },
        };
        failure::say(&(name + &words));
    }
    if !others.is_empty() {
        failure::say(&format!("run `leasehold list` for the branches of {} more", others.len()));
    }
    let places = imports.iter().filter(|it| it.branch.is_ok()).map(|it| &it.repository);
    let here = std::env::current_dir().unwrap_or_default();
    let verb = if imports.iter().any(|it| it.is_copy) { "is also" } else { "is" };
    for repository in places.collect::<BTreeSet<_>>().into_iter().filter(|it| !here.starts_with(it))
    {
        failure::say(&format!("the imported work {verb} in {repository}"));
    }
    if let Some(tree) = unimported.filter(|_| imports.is_empty() && chosen != Chosen::All) {
        let (id, url) = (&tree.task_id, tree.remote.as_deref().unwrap_or_default());
        failure::say(&format!(
            "to import a branch, run `leasehold wait {id:.8}` in a clone of {url}"
        ));
    }
    imports.iter().any(|import| import.branch.is_err()).into()
}

/// Whether the merged branch has all that a task has left, so that its own branch is of no interest.
fn is_only_merged(tree: &Worktree, state: Option<ResultState>) -> bool {
    state == Some(ResultState::Merged)
        && tree.is_committed
        && tree.remote.is_none()
        && tree.state != TreeState::Kept
}

/// Says how to get back a branch from a clone that the user has discarded or deleted. The import has unpacked its commits.
fn gone(tree: &Worktree, state: Option<ResultState>) -> Option<String> {
    let branch = tree.branch.as_ref().filter(|_| tree.remote.is_some())?;
    let how = match state? {
        ResultState::Discarded => "discarded",
        ResultState::Deleted => "deleted",
        _ => return None,
    };
    Some(format!(
        "its branch was {how}; `git branch {} {:.12}` restores it",
        quoted(branch),
        tree.head
    ))
}

/// Imports the branches of this user's tasks that the wait has not seen end, and names those without a repository here.
pub(super) async fn import_others(queue: &Queue) {
    let mut ids = queue.unimported().await.unwrap_or_default();
    let imports = import_branches(queue, ids.clone()).await;
    imports.iter().for_each(say_import);
    if ids.is_empty() {
        return;
    }
    let submitters = queue.submitters(ids.clone()).await.unwrap_or_default();
    ids.retain(|id| {
        !queue.is_foreign(submitters.get(id).map(String::as_str))
            && imports.iter().all(|import| import.task_id != *id)
    });
    let trees = queue.worktrees(ids).await.unwrap_or_default();
    let urls: Vec<&String> = trees.values().filter_map(|tree| tree.remote.as_ref()).collect();
    for url in BTreeSet::from_iter(&urls) {
        let count = plural(urls.iter().filter(|it| *it == url).count(), "result");
        failure::say(&format!(
            "{count} not imported: run `leasehold wait --all` in a clone of {url}"
        ));
    }
}

pub(crate) fn say_import(Import { branch, repository, .. }: &Import) {
    if let Ok(branch) = branch {
        failure::say(&format!("imported {branch} into {repository}"));
    }
}
