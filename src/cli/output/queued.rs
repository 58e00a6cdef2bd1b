//! Prints the id of a new task, its base, and why it is waiting.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use leasehold::client::{NewBatch, StuckTask};
use leasehold::domain::batch::task_name;
use leasehold::domain::describe::quoted;
use leasehold::domain::gpus::VISIBLE_DEVICES;
use leasehold::domain::limit::used;
use leasehold::domain::settings::TaskSettings;
use leasehold::domain::status::Status;
use leasehold::domain::why::{HOST, OWNER, SLOTS, STATUS, TASK};
use leasehold::domain::words::plural;
use leasehold::domain::worktree::{self, Origin};
use leasehold::internal::{
    SIZE, abridged, displaced_branch, has_uncommitted, merged_branches, size_warnings,
};
use leasehold::store::Run;
use leasehold::types::Access;
use leasehold::{NewTask, Queue, preview};

use super::failure::{self, Failure};
use super::out;
use crate::cli::args::billing;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::view::merges::{destination, has_check};

pub(crate) const NO_WORKER: &str = "no worker is running: start one with `leasehold start`";
/// How many new tasks are checked for a taken branch name. Each one runs git.
const MAX_BRANCHES: u32 = 20;

/// Prints the whole id for programs, and as much as is needed for people.
pub(crate) async fn print_id(queue: &Queue, id: &str) -> Result<(), Failure> {
    let length = match out::is_terminal() {
        true => queue.short_length(&[id.to_owned()]).await.unwrap_or(usize::MAX),
        false => usize::MAX,
    };
    let shown: String = id.chars().take(length).collect();
    out::write(&format!("{shown}\n")).map_err(|error| {
        Failure::Refused(format!("the task {id} is stored, but its id cannot be written: {error}"))
    })
}

/// Prints the id of a batch for programs and its name for people, and reports its tasks. Returns its first few task ids.
///
/// Standard output is left to the tasks of a batch that is followed.
pub(crate) async fn print_batch(
    queue: &Queue,
    id: &str,
    since: f64,
    is_followed: bool,
) -> Result<Vec<String>, Failure> {
    let unwritten = |error: &dyn Display| {
        Failure::Refused(format!("the batch {id} is stored, but it cannot be reported: {error}"))
    };
    let batch = queue.batch(id).await.map_err(|error| unwritten(&error))?;
    let shown = if out::is_terminal() { &batch.name } else { &batch.id };
    if !is_followed {
        out::write(&format!("{shown}\n")).map_err(|error| unwritten(&error))?;
    }
    let first = task_name(&batch.name, 1);
    let tasks = match batch.counts.total {
        1 => format!("1 task: {first}"),
        total => format!("{total} tasks: {first} to {}", task_name(&batch.name, total)),
    };
    failure::say(&match batch.created_at < since {
        true => format!("nothing was queued, since the key belongs to a batch of {tasks}"),
        false => format!("queued {tasks}"),
    });
    queue.chain_warning(&batch).await.iter().flatten().for_each(|warning| failure::warn(warning));
    let first = queue.batch_tasks(&batch, &[], 0, MAX_BRANCHES).await.unwrap_or_default();
    Ok(first.into_iter().map(|task| task.task_id).collect())
}

pub(crate) async fn warn_of_repeats(queue: &Queue, batch: &NewBatch, id: &str) {
    queue
        .repeat_warning(batch, id)
        .await
        .iter()
        .flatten()
        .for_each(|warning| failure::warn(warning));
}

/// Warns if the task would be billed despite the user's login or reserve.
pub(crate) async fn warn_of_bill(queue: &Queue, task: &NewTask) {
    let warning = billing::warning(queue, task).await;
    warning.iter().for_each(|warning| failure::warn(warning));
}

/// As [`warn_of_bill`], for a stored task.
pub(crate) async fn warn_of_stored_bill(queue: &Queue, task: &Run) {
    if task.required_capabilities.iter().any(|needs| used(&needs.0).next().is_some())
        && let Ok(task) = queue.stored_task(task).await
    {
        warn_of_bill(queue, &task).await;
    }
}

/// Prints the base commit of new tasks' worktrees on a terminal. Also warns about missing files and unexpected billing.
/// `inputs` are the files that the command has read, which need no commit.
pub(crate) async fn say_base(queue: &Queue, ids: &[impl AsRef<str>], inputs: &[PathBuf]) {
    let queue = &abridged(queue);
    let Some(id) = ids.first().map(AsRef::as_ref) else { return };
    let Ok(task) = queue.task(id).await else { return };
    warn_of_stored_bill(queue, &task).await;
    if let Some(this) = forwarded()
        && let Ok(stored) = queue.stored_task(&task).await
    {
        warn_of_laptop(this, &task, &stored.settings);
    }
    if task.execution_target.as_deref() != Some(worktree::TARGET) {
        warn_of_uncommitted();
        let warning = queue.checkout_warning(&task).await;
        return warning.iter().flatten().for_each(|warning| failure::warn(warning));
    }
    let Ok(task) = queue.stored_task(&task).await else { return };
    // A worker's clone gets nothing from this checkout or this shell.
    if !say_travel(queue, &task).await {
        preview::warnings(&task.settings).iter().for_each(|warning| failure::warn(warning));
    }
    let NewTask { settings, .. } = task;
    say_check_and_merge(&settings);
    warn_of_branches(queue, ids.iter().map(AsRef::as_ref)).await;
    let is_new = settings.reply_to().is_none();
    let is_stacked = settings.options().stack;
    if let Some(base) =
        settings.worktree.as_ref().and_then(|it| it.base_task.as_ref()).filter(|_| is_new)
    {
        queue.base_task_warning(base).await.iter().flatten().for_each(|it| failure::warn(it));
    }
    let options = settings.worktree.filter(|options| is_new && options.base_task.is_none());
    let Some(origin) = options.and_then(|options| options.origin) else { return };
    let base = if is_stacked {
        newest_code(queue, &origin, ids).await
    } else {
        format!("{} ({:.7})", origin.name, origin.commit)
    };
    let is_dirty = || {
        origin.has_uncommitted
            && (inputs.is_empty() || has_uncommitted(origin.repository.as_ref(), inputs))
    };
    if forwarded().map_or_else(is_dirty, |this| this.laptop.has_uncommitted) {
        failure::say(&format!(
            "warning: the worktree starts from {base}, without your uncommitted changes"
        ));
    } else if is_stacked {
        failure::say(&format!("the work starts from {base}"));
    } else if out::is_terminal() {
        failure::say(&format!("it runs in a worktree that starts from {base}"));
    }
}

/// Such as `main and the 2 results that you have not taken`.
async fn newest_code(queue: &Queue, origin: &Origin, new_ids: &[impl AsRef<str>]) -> String {
    let branches = merged_branches(queue).await.unwrap_or_default();
    let own = branches.iter().find(|branch| branch.base_branch == origin.name);
    // A quick worker may have merged the new tasks already.
    let is_new = |id: &str| new_ids.iter().any(|new| new.as_ref() == id);
    let results = own.iter().flat_map(|branch| &branch.results);
    match results.filter(|result| !is_new(&result.task)).count() {
        0 => origin.name.clone(),
        count => {
            format!("{} and the {} that you have not taken", origin.name, plural(count, "result"))
        }
    }
}

/// Locally, a task without a worktree sees the user's uncommitted changes. On a box it does not.
pub(crate) fn warn_of_uncommitted() {
    if let Some(this) = forwarded().filter(|this| this.laptop.has_uncommitted) {
        let host = &this.laptop.host;
        failure::warn(&format!("{host} has your last commit, without your uncommitted changes"));
    }
}

/// On a box, warns of the laptop's files and variables that a new task seems to need.
fn warn_of_laptop(Forwarded { laptop, root, .. }: &Forwarded, task: &Run, settings: &TaskSettings) {
    let host = &laptop.host;
    if let Some(path) = laptop.paths.iter().find(|path| !Path::new(path).exists()) {
        let advice = match path.starts_with('/') {
            true => "use a path relative to your project, or one that exists there",
            false => "commit it, or list it in .worktreeinclude if git ignores it",
        };
        failure::warn(&format!("{host} has no {path}; {advice}"));
    }
    let mut names = Vec::from_iter(laptop.variables.iter().map(String::as_str));
    names.retain(|name| {
        std::env::var_os(name).is_none() && (settings.gpus.is_none() || *name != VISIBLE_DEVICES)
    });
    if let [first, ..] = names[..] {
        let names = names.join(", ");
        failure::warn(&format!(
            "the task does not get your {names}; pass a variable with --env {first}"
        ));
    }
    if settings.access() >= Some(Access::Edit)
        && task.execution_target.as_deref() != Some(worktree::TARGET)
    {
        failure::warn(&format!(
            "without a worktree, the agent's edits stay in {} on {host}",
            root.display()
        ));
    }
}

/// Says what a task will get in a worker's own clone. Returns whether it can only run in one.
pub(crate) async fn say_travel(queue: &Queue, task: &NewTask) -> bool {
    let travel = queue.travel_notes(task).await.unwrap_or_default();
    travel.place.iter().for_each(|place| failure::say(place));
    let directory = task.settings.cwd.as_ref().filter(|_| travel.lacks_setup);
    if let Some(file) = directory.and_then(|it| ProjectFile::with_setup(it.as_ref())) {
        failure::warn(&format!(
            "the task does not get the setup command of {}; approve the file with `leasehold init`, or use --setup",
            file.path().display()
        ));
    }
    travel.warnings.iter().for_each(|warning| failure::warn(warning));
    travel.is_certain
}

/// Prints the first [`branch_warning`] of these stored tasks.
pub(crate) async fn warn_of_branches(queue: &Queue, ids: impl Iterator<Item = &str>) {
    let ids = ids.take(MAX_BRANCHES as usize).map(str::to_owned).collect();
    for task in abridged(queue).tasks_by_id(ids).await.unwrap_or_default() {
        if task.execution_target.as_deref() == Some(worktree::TARGET)
            && let Ok(stored) = queue.stored_task(&task).await
            && let Some(warning) = branch_warning(Some(&task.id), &stored.settings)
        {
            return failure::warn(&warning);
        }
    }
}

/// Warns if `leasehold/NAME` is taken, since merging it would bring in the wrong work. `id` is `None` before the task is stored.
pub(crate) fn branch_warning(id: Option<&str>, settings: &TaskSettings) -> Option<String> {
    let is_taken_by_hand = settings.reply_to().is_none() && !settings.options().merge;
    let name = settings.name.as_ref().filter(|_| is_taken_by_hand)?;
    let [taken, next] = displaced_branch(settings.cwd.as_ref()?, name, id)?;
    Some(format!("{taken} holds other work, so the branch of {name} will be {next}"))
}

/// Warns if a command with a worktree lacks the check that the project's agents get.
pub(crate) fn warn_of_no_check(settings: &TaskSettings) {
    if let Some(check) = ProjectFile::unused_check(settings) {
        failure::warn(&format!(
            "the check in {NAME} applies only to agents; to check this result, use --check {check}"
        ));
    }
}

/// Warns of a missing check, and names the branch that a task will be merged into.
pub(crate) fn say_check_and_merge(settings: &TaskSettings) {
    warn_of_no_check(settings);
    if let Some(branch) = destination(settings) {
        let check = if has_check(settings) {
            " if the checks pass"
        } else if settings.agent.is_some() {
            ", not checked: it has no --check, and `leasehold init` finds one for the project"
        } else {
            ", not checked: it has no --check"
        };
        failure::say(&format!("the result will be merged into {branch}{check}"));
    }
}

/// Warns of each host of these tasks on which no worker would claim them.
pub(crate) async fn warn_of_hosts(
    queue: &Queue,
    settings: impl IntoIterator<Item = &TaskSettings>,
) {
    queue.host_warnings(settings).await.iter().flatten().for_each(|warning| failure::warn(warning));
}

/// Tells people what keeps their task from starting, if something does.
pub(crate) async fn say_why_it_waits(queue: &Queue, id: &str) {
    say_obstacle(queue, id, false, None).await;
}

/// The same for the first task of a new batch, whose sizes have their own warnings.
pub(crate) async fn say_why_batch_waits(queue: &Queue, first: &str, name: &str) {
    say_obstacle(queue, first, true, Some(name)).await;
}

/// The same for a new task, with warnings about its size.
pub(crate) async fn say_why_new_task_waits(queue: &Queue, id: &str) {
    warn_of_size(queue, id).await;
    say_obstacle(queue, id, true, None).await;
}

/// Warns if no worker has the CPUs or the memory of a stored task, or if its memory is not enforced.
pub(crate) async fn warn_of_size(queue: &Queue, id: &str) {
    size_warnings(queue, id).await.iter().flatten().for_each(|warning| failure::warn(warning));
}

/// Names the earlier work that needs the user before any of these tasks can start.
pub(crate) async fn say_if_stuck(queue: &Queue, ids: &[&str]) {
    let mut stuck = queue.stuck_tasks().await.unwrap_or_default();
    stuck.retain(|one| ids.contains(&one.task.id.as_str()));
    StuckTask::in_words(&stuck).iter().for_each(|sentence| failure::say(sentence));
}

async fn say_obstacle(queue: &Queue, id: &str, is_new: bool, batch: Option<&str>) {
    let queue = &abridged(queue);
    let is_held = is_new && queue.task(id).await.is_ok_and(|task| task.is_paused());
    if is_held {
        let name = queue.names(&[id.to_owned()]).await.unwrap_or_default().remove(id);
        let label = quoted(batch.or(name.as_deref()).unwrap_or(id));
        failure::say(&format!("held until you run `leasehold resume {label}`"));
    }
    let found = queue.why(id).await.unwrap_or_default();
    if let Some(finding) = found.iter().find(|finding| finding.check == HOST) {
        return failure::warn(&finding.what);
    }
    // The size warning has already said that no worker is large enough.
    if found.iter().any(|finding| finding.check == SIZE) && is_new {
        return;
    }
    let mut blocking = found.iter().filter(|finding| finding.blocks && finding.check != SLOTS);
    let Some(mut finding) = blocking.next() else { return };
    if queue.live_workers().await.is_ok_and(|workers| workers.is_empty()) {
        failure::say(NO_WORKER);
        // A new worker would not start it either.
        let Some(limit) = [finding].into_iter().chain(blocking).find(|it| it.check == "limit")
        else {
            return;
        };
        finding = limit;
    }
    if is_new && finding.check == TASK {
        say_if_stuck(queue, &[id]).await;
    }
    // The user asked for a hold, a start time, another task or a retry. Tasks of a dead worker are adopted soon.
    let has_start_time = finding.short.at.is_some() && finding.check != "limit";
    if is_held || has_start_time || [OWNER, TASK, STATUS].contains(&finding.check) {
        return;
    }
    // If the task has started meanwhile, it may itself be the user of the full limit.
    if queue.task(id).await.is_ok_and(|task| task.status == Status::Queued.as_str()) {
        failure::say(&format!("the task is waiting: {}", finding.what));
    }
}
