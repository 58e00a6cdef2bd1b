//! Prints the id of a new task, its base, and why it is waiting.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use leasehold::client::{NewBatch, StuckTask, TaskRef};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::batch::task_name;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::domain::limit::used;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{HOST, OWNER, SLOTS, STATUS, TASK};
use leasehold::internal::domain::worktree;
use leasehold::internal::listed_names;
use leasehold::internal::store::Run;
use leasehold::internal::{Caveat, SIZE, abridged, caveats, displaced_branch, size_warnings};
use leasehold::types::Access;
use leasehold::{NewTask, Queue};

use super::base::{Base, left_on};
use super::failure::{self, Failure};
use super::once::{Fact, Said};
use super::out;
use crate::cli::args::billing;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::user::{LeftBehind, user};
use crate::view::merges::{destination, has_check};
use crate::view::reasons::reasons;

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

/// Prints the warnings about new tasks, and their base. `inputs` are the files that the command has read, which need no commit.
pub(crate) async fn say_base(
    queue: &Queue,
    ids: &[impl AsRef<str>],
    inputs: &[PathBuf],
    said: &Said,
) {
    if let Some(base) = warn_of_new(queue, ids, inputs, said).await {
        base.say(said);
    }
}

/// As [`say_base`], but returns the base. Tasks without a worktree have none, and neither have those that build on another task.
pub(crate) async fn warn_of_new(
    queue: &Queue,
    ids: &[impl AsRef<str>],
    inputs: &[PathBuf],
    said: &Said,
) -> Option<Base> {
    let queue = &abridged(queue);
    let task = queue.task(ids.first()?.as_ref()).await.ok()?;
    warn_of_stored_bill(queue, &task).await;
    if let Some(laptop) = user().left_behind()
        && let Ok(stored) = queue.stored_task(&task).await
    {
        warn_of_laptop(&laptop, &task, &stored.settings, said);
    }
    if task.execution_target.as_deref() != Some(worktree::TARGET) {
        warn_of_uncommitted(said);
        queue.checkout_warning(&task).await.iter().flatten().for_each(|it| failure::warn(it));
        return None;
    }
    let task = queue.stored_task(&task).await.ok()?;
    // A worker's clone gets nothing from this checkout or this shell.
    if !say_travel(queue, &task, said).await {
        warn_of_worktree(&task.settings, said);
    }
    let NewTask { settings, .. } = task;
    warn_if_unchecked(&settings, said);
    warn_of_branches(queue, ids.iter().map(AsRef::as_ref)).await;
    if settings.reply_to().is_some() {
        return None;
    }
    let is_stacked = settings.options.stack;
    let tree = settings.worktree?;
    if let Some(other) = &tree.base_task {
        queue.base_task_warning(other).await.iter().flatten().for_each(|it| failure::warn(it));
        return None;
    }
    let base = Base::new(tree.origin?, inputs, said);
    Some(if is_stacked { base.stacked(queue, ids).await } else { base })
}

/// Warns of what the task may miss in its worktree.
pub(crate) fn warn_of_worktree(settings: &TaskSettings, said: &Said) {
    for caveat in caveats(settings) {
        match caveat {
            Caveat::Hazard(text) => failure::warn(&text),
            Caveat::Standing(text) => said.warn_once(&text),
        }
    }
}

/// Locally, a task without a worktree sees the user's uncommitted changes. On a box it does not.
pub(crate) fn warn_of_uncommitted(said: &Said) {
    if let Some(laptop) = user().left_behind()
        && let Some(missing) = left_on(&laptop, said)
    {
        failure::warn(&format!("{} has your last commit, without {missing}", laptop.host));
    }
}

/// On a box, warns of the laptop's files and variables that a new task seems to need.
fn warn_of_laptop(laptop: &LeftBehind, task: &Run, settings: &TaskSettings, said: &Said) {
    let host = &laptop.host;
    let is_missing = |path: &Path| !path.exists() && !user().has_newer_file(path);
    if let Some(path) = laptop.paths.iter().find(|path| is_missing(path.as_ref())) {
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
    // A command may depend on them. For an agent they are merely what the shell happens to have.
    if settings.agent.is_some() {
        names = said.news(&names, |name| Fact::Variable(name)).into_iter().copied().collect();
    }
    if let [first, ..] = names[..] {
        let names = names.join(", ");
        failure::warn(&format!(
            "the task does not get your {names}; pass a variable with --env {first}"
        ));
    }
    if let Some(names) = listed_names(&Vec::from_iter(&laptop.withheld))
        && settings.worktree.is_some()
    {
        failure::warn(&format!(
            "the task does not get your changes to {names}, since unfinished tasks use the old ones on {host}; to send them, queue it from another `git worktree`"
        ));
    }
    if settings.access() >= Some(Access::Edit)
        && task.execution_target.as_deref() != Some(worktree::TARGET)
    {
        failure::warn(&format!(
            "without a worktree, the agent's edits stay on {host} until `leasehold fetch` copies them"
        ));
    }
}

/// Says what a task will get in a worker's own clone. Returns whether it can only run in one.
pub(crate) async fn say_travel(queue: &Queue, task: &NewTask, said: &Said) -> bool {
    let travel = queue.travel_notes(task).await.unwrap_or_default();
    if let Some(place) = travel.place.filter(|place| said.is_news(Fact::Caveat(place))) {
        failure::say(&place);
    }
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
    let is_taken_by_hand = settings.reply_to().is_none() && !settings.options.merge;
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

/// Warns if the result will be merged without a check. The report marks each such result, so a habit is mentioned once.
pub(crate) fn warn_if_unchecked(settings: &TaskSettings, said: &Said) {
    warn_of_no_check(settings);
    let Some(branch) = destination(settings) else { return };
    let is_checked = has_check(settings);
    if said.is_news(Fact::Merging { is_checked }) && !is_checked {
        let advice = match settings.agent {
            Some(_) => ", and `leasehold init` finds one for the project",
            None => "",
        };
        failure::warn(&format!(
            "the result will be merged into {branch}, not checked: it has no --check{advice}"
        ));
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

/// Says what a task is waiting for after an edit, which was often meant to start it.
pub(crate) async fn say_if_still_waiting(queue: &Queue, edited: &TaskRef) {
    let queue = &abridged(queue);
    let found = queue.why(&edited.id).await.unwrap_or_default();
    let Ok(task) = queue.task(&edited.id).await else { return };
    let is_waiting = matches!(
        task.state(),
        Some(Status::Queued | Status::RetryWait | Status::WaitingDependency)
    );
    if is_waiting
        && found.iter().any(|finding| finding.blocks)
        && let [Some(reason)] = &reasons(None, [&task], vec![found])[..]
    {
        failure::say(&masked(&format!("{edited} is still waiting: {reason}")));
    }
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
    let Some(first) = blocking.next() else { return };
    // Its dependencies end by themselves, but a pause does not.
    let mut finding = found.iter().find(|it| it.check == "pause" && !is_held).unwrap_or(first);
    if queue.live_workers().await.is_ok_and(|workers| workers.is_empty()) {
        failure::say(NO_WORKER);
        // A new worker would not start it either.
        let Some(limit) = [first].into_iter().chain(blocking).find(|it| it.check == "limit") else {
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
