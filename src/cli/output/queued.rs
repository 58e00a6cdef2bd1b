//! Prints the id of a new task, its base, and why it is waiting.

use leasehold::domain::status::Status;
use leasehold::domain::why::{OWNER, STATUS, TASK};
use leasehold::domain::worktree;
use leasehold::{NewTask, Queue};

use super::failure::{self, Failure};
use super::out;

pub(crate) const NO_WORKER: &str = "no worker is running: start one with `leasehold start`";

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

/// Shows the base of a task's worktree on a terminal, and warns of changes that it lacks.
pub(crate) async fn say_base(queue: &Queue, id: &str) {
    let Ok(task) = queue.task(id).await else { return };
    if task.execution_target.as_deref() != Some(worktree::TARGET) {
        return;
    }
    let Ok(NewTask { settings, .. }) = queue.stored_task(&task).await else { return };
    let is_new = settings.reply_to().is_none();
    let options = settings.worktree.filter(|options| is_new && options.base_task.is_none());
    let Some(origin) = options.and_then(|options| options.origin) else { return };
    let base = format!("{} ({:.7})", origin.name, origin.commit);
    if origin.has_uncommitted {
        failure::say(&format!(
            "warning: the worktree starts from {base}, without your uncommitted changes"
        ));
    } else if out::is_terminal() {
        failure::say(&format!("it runs in a worktree that starts from {base}"));
    }
}

/// Tells people what keeps their task from starting, if something does.
pub(crate) async fn say_why_it_waits(queue: &Queue, id: &str) {
    let found = queue.why(id).await.unwrap_or_default();
    let Some(finding) = found.iter().find(|finding| finding.blocks) else { return };
    if queue.live_workers().await.is_ok_and(|workers| workers.is_empty()) {
        return failure::say(NO_WORKER);
    }
    // The user asked for a start time, another task or a retry. Tasks of a dead worker are adopted soon.
    if finding.short.at.is_some() || [OWNER, TASK, STATUS].contains(&finding.check) {
        return;
    }
    // If the task has started meanwhile, it may itself be the user of the full limit.
    if queue.task(id).await.is_ok_and(|task| task.status == Status::Queued.as_str()) {
        failure::say(&format!("the task is waiting: {}", finding.what));
    }
}
