//! The state of a piece of work in a list, and in the answer to `why`.

use leasehold::client::{WorkReason, WorkState, WorkSummary};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, Short};
use leasehold::internal::is_piece_of_work;
use leasehold::internal::store::Run;

use super::tasks::{outcome_of, with_retried};

/// Whether people see the state of a task's work. A plain command shows its status, which says more, until it is discarded.
pub(crate) fn shows_state(task: &Run, work: &WorkSummary) -> bool {
    is_piece_of_work(task) || work.reason == WorkReason::Discarded
}

/// The status for people.
pub(crate) fn status_of<'a>(task: &'a Run, work: &WorkSummary) -> &'a str {
    if shows_state(task, work) { work.state.as_str() } else { &task.status }
}

/// What a list says beside that. An earlier turn or a merge says how it has ended itself, unless its work is dropped.
pub(crate) fn note_of(task: &Run, work: &WorkSummary, is_retried: bool) -> Option<String> {
    let stands_for_work = task.id == work.task || work.state == WorkState::Dropped;
    // The first turn is the row of its batch, and a completed one has nothing else to say.
    let is_silent = task.state() == Some(Status::Completed) && !task.is_merge();
    if !shows_state(task, work) {
        with_retried(is_retried, outcome_of(task))
    } else if stands_for_work || is_silent {
        work.note().map(Into::into)
    } else if task.is_merge() {
        outcome_of(task)
    } else {
        outcome_of(task).map(|outcome| format!("this turn: {outcome}"))
    }
}

/// Such as `needs you: conflicts with main in a.py`.
pub(crate) fn in_words(work: &WorkSummary) -> String {
    match work.note() {
        Some(note) => format!("{}: {note}", work.state),
        None => work.state.to_string(),
    }
}

/// Each command to type next for the task with this name, with what it does.
pub(crate) fn advice_in_words(work: &WorkSummary, name: &str) -> Vec<String> {
    work.advice(name).iter().map(|(command, purpose)| format!("`{command}` {purpose}")).collect()
}

/// Replaces the finding that a task has ended by the state of its work.
pub(crate) fn explain_end(found: &mut [Finding], task: &Run, work: &WorkSummary, name: &str) {
    let ended = found.iter_mut().filter(|it| it.check == "ended" && shows_state(task, work));
    for finding in ended {
        let sentences = [in_words(work)].into_iter().chain(advice_in_words(work, name));
        finding.what = Vec::from_iter(sentences).join("; ");
        finding.short = Short::default();
    }
}
