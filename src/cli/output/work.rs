//! Pieces of work in lines of their own, and the commands to type for them.

use std::collections::HashSet;

use leasehold::client::{Found, WorkReason, WorkState, WorkSummary};
use leasehold::internal::domain::words::short_id;
use leasehold::internal::{Sort, joint_advice};
use leasehold::{Error, Queue};

use crate::view::work::in_words;

/// How many pieces of work that need their user get advice. The report has that of all.
const MAX_ADVISED: usize = 3;
/// The same for work on a red base.
const MAX_RECHECKED: usize = 10;

/// The word by which a command finds this work: its name, unless that now means another task.
pub(crate) async fn name_for(queue: &Queue, work: &WorkSummary) -> Result<String, Error> {
    let id = short_id(&work.task);
    let Some(name) = queue.names(std::slice::from_ref(&work.task)).await?.into_values().next()
    else {
        return Ok(id);
    };
    let is_same = match queue.lookup(&name).await {
        Ok(Found::Task(task)) if task.id == work.task => true,
        // The name also means the work's repairs.
        Ok(Found::Task(task)) if task.has_ended() => {
            queue.work_state(&task).await?.task == work.task
        }
        _ => false,
    };
    Ok(if is_same && !name.starts_with('-') { name } else { id })
}

/// Each piece of work once, and those that need their user first.
pub(crate) fn by_urgency<'a>(
    states: impl IntoIterator<Item = &'a WorkSummary>,
) -> Vec<&'a WorkSummary> {
    let mut seen = HashSet::new();
    let mut distinct = Vec::from_iter(states.into_iter().filter(|work| seen.insert(&work.task)));
    distinct.sort_on(|work| work.state != WorkState::NeedsYou);
    distinct
}

/// Such as `todo.2 needs you: conflicts with main in a.py`.
pub(crate) async fn line(queue: &Queue, work: &WorkSummary) -> Result<String, Error> {
    let name = queue.names(std::slice::from_ref(&work.task)).await?.into_values().next();
    let name = name.unwrap_or_else(|| format!("task {}", short_id(&work.task)));
    let verb = if work.state == WorkState::NeedsYou { "" } else { "is " };
    Ok(format!("{name} {verb}{}", in_words(work)))
}

/// The commands for the first pieces that need their user, and those that take the merged ones. Each has its purpose.
pub(crate) async fn next_commands(
    queue: &Queue,
    states: &[&WorkSummary],
) -> Result<Vec<(String, &'static str)>, Error> {
    let stuck = states.iter().filter(|work| work.state == WorkState::NeedsYou);
    // A red base stops many at once, and one command rescues them.
    let (red, others): (Vec<_>, Vec<_>) = stuck.partition(|it| it.reason == WorkReason::RedBase);
    let merged =
        states.iter().find(|work| work.state == WorkState::Ready && work.is_in_merged_branch);
    let has_more = red.len() > MAX_RECHECKED || others.len() > MAX_ADVISED;
    let advised = red.into_iter().take(MAX_RECHECKED).chain(others.into_iter().take(MAX_ADVISED));
    let mut named = Vec::new();
    for work in advised.chain(merged) {
        named.push((*work, name_for(queue, work).await?));
    }
    let mut commands = joint_advice(&named);
    if has_more {
        commands.push(("leasehold report".into(), "has the commands for the others"));
    }
    Ok(commands)
}
