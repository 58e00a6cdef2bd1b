//! The only reader of our own English: the rows of earlier releases and of lionagi, which have no typed [`Grounds`].
//!
//! What this file writes is read again, here or by an index of the store. Those texts are formats, so their words never change.

use crate::domain::tasks::grounds::{CommandEnd, Grounds, StartFault, Unmet};

/// The beginning of the reason of a completed task that needs attention. An index has this text.
pub const ATTENTION: &str = "exit code 0, but ";
/// The beginning of the reason when a task exited with code 0 but did not meet its completion contract.
pub const UNMET: &str = "exit code 0, but the contract is not met: ";
/// The kind of error, as in lionagi's `KIND: MESSAGE`, of a task whose process could not be started.
pub(crate) const SPAWN_ERROR: &str = "SpawnError";
/// Begins the subject of a commit that merges one piece of work.
pub(crate) const MERGE_SUBJECT: &str = "Merge ";
/// The results of a merge's checks in the reflog and in a report. Doubts follow the first.
pub(crate) const PASSED: &str = "check passed";
pub(crate) const NOT_CHECKED: &str = "not checked";
/// Begins the note of a schedule whose time has passed.
pub(crate) const NO_WORKER: &str = "no worker was running";
/// The SQL condition of [`is_unreadable_schedule`].
pub(crate) const UNREADABLE_SCHEDULE: &str = "note LIKE 'the % cannot be %'";

const SILENT_EXIT: &str = "exit code ";
const PREVIOUS_TASK: &str = "the previous task";
const NOT_ENDED: &str = "have not ended";
const MARKERS: &str = "conflict markers remain in ";
/// The start errors that no other host would avoid.
const OF_TASK: [&str; 5] = [
    "too long for the kernel",
    "there is a NUL byte",
    "the command is empty",
    "the name of a variable",
    "cannot open the output file",
];

/// The grounds of a task or a transition.
pub(crate) fn grounds(evidence: Option<&str>, summary: Option<&str>) -> Grounds {
    evidence.and_then(Grounds::of_evidence).unwrap_or_else(|| parse(summary.unwrap_or_default()))
}

fn parse(summary: &str) -> Grounds {
    let mut grounds = Grounds::default();
    if let Some(problem) = summary.strip_prefix(UNMET) {
        let advice = "; it does not start, so fix it or reply with --check or --setup";
        grounds.is_hopeless = problem.ends_with(advice);
        grounds.unmet = Some(unmet(problem.trim_end_matches(advice)));
    } else if let Some(reasons) = attention(summary) {
        grounds.attention = accepted(reasons);
    } else if let Some((start, _)) = summary.rsplit_once("): next attempt")
        && let Some((_, failure)) = start.split_once(" (")
    {
        grounds.unmet = failure.strip_prefix(UNMET).map(unmet);
        grounds.failure = Some(failure.into());
    } else if let Some((limit, _)) =
        summary.strip_prefix("parked: ").and_then(|it| it.split_once(": "))
    {
        grounds.closed = vec![limit.into()];
    }
    grounds.is_handed_over = summary.starts_with("cannot start on ");
    grounds
}

/// All reasons for attention in a summary, as one text.
pub(crate) fn attention(summary: &str) -> Option<&str> {
    summary.strip_prefix(ATTENTION)
}

/// The single reasons in such a text.
pub(crate) fn accepted(reasons: &str) -> Vec<String> {
    reasons.split("; ").map(str::to_owned).collect()
}

/// Reads the problem of a check step.
pub(crate) fn unmet(problem: &str) -> Unmet {
    let check = |rest: &str| {
        let ends = rest.match_indices("\" ").map(|(at, _)| (&rest[..=at], &rest[at + 2..]));
        ends.into_iter().find_map(|(name, how)| {
            let timeout =
                how.strip_prefix("took longer than its ").and_then(|it| it.split(' ').next());
            let timeout = timeout.and_then(|seconds| seconds.parse().ok());
            let end = timeout.map(|_| CommandEnd::TimedOut).or_else(|| command_end(how))?;
            Some(Unmet::Check { name: name.into(), timeout: timeout.unwrap_or(0.0), end })
        })
    };
    let markers = || Some(Unmet::Markers(problem.strip_prefix(MARKERS)?.into()));
    let known = problem.strip_prefix("the check ").and_then(check).or_else(markers);
    known.unwrap_or_else(|| Unmet::Other(problem.into()))
}

fn command_end(how: &str) -> Option<CommandEnd> {
    let number = |start: &str| how.strip_prefix(start)?.parse().ok();
    let code = number("ended with exit code ").or_else(|| number("failed with exit code "));
    code.map(CommandEnd::Failed)
        .or_else(|| number("was killed by signal ").map(CommandEnd::Killed))
        .or_else(|| Some(CommandEnd::Unstarted(how.strip_prefix("cannot be run: ")?.into())))
}

/// Whether the output of a runner reports conflict markers.
pub(crate) fn has_markers(output: &str) -> bool {
    output.contains(MARKERS)
}

/// The message of a start error in the details of a failure.
pub(crate) fn spawn_error(detail: &str) -> Option<&str> {
    detail.lines().find_map(|line| line.strip_prefix(SPAWN_ERROR)?.strip_prefix(": "))
}

/// Reads such a message of a runner.
pub(crate) fn start_fault(message: &str) -> Option<StartFault> {
    match message.strip_prefix("the setup command ") {
        Some(how) => Some(command_end(how).map_or(StartFault::Task, StartFault::Setup)),
        None => OF_TASK.iter().any(|fault| message.contains(fault)).then_some(StartFault::Task),
    }
}

/// The details of a failure without output (ADR-0071 D4).
pub(crate) fn silent_exit(code: i32) -> String {
    format!("{SILENT_EXIT}{code}")
}

pub(crate) fn is_silent_exit(detail: &str) -> bool {
    detail.strip_prefix(SILENT_EXIT).is_some_and(|code| code.parse::<i32>().is_ok())
}

/// Whether the reason of a closed limit already names the command that opens it, as that of an account problem does.
pub(crate) fn has_reopening(reason: &str) -> bool {
    reason.contains("leasehold limit open")
}

/// The account problem in such a reason.
pub(crate) fn without_remedy(reason: &str) -> &str {
    reason.split_once("; ").map_or(reason, |(problem, _)| problem)
}

/// The note of a schedule whose previous task had not ended.
pub(crate) fn overlap(task_id: &str, status: &str) -> String {
    format!("{PREVIOUS_TASK}, {task_id}, was still {status}")
}

/// The note of a schedule with too many unfinished tasks.
pub(crate) fn backlog(count: usize) -> String {
    format!("{count} of its tasks {NOT_ENDED}")
}

pub(crate) fn is_overlap(note: &str) -> bool {
    note.starts_with(PREVIOUS_TASK) || note.ends_with(NOT_ENDED)
}

pub(crate) fn is_no_worker(note: &str) -> bool {
    note.starts_with(NO_WORKER)
}

/// The note of a schedule that this worker cannot read, so that a later release fires it.
pub(crate) fn unreadable_schedule(why: String) -> String {
    if is_unreadable_schedule(&why) { why } else { format!("the schedule cannot be read: {why}") }
}

pub(crate) fn is_unreadable_schedule(note: &str) -> bool {
    note.starts_with("the ") && note.contains(" cannot be ")
}

#[cfg(test)]
mod tests;
