//! Why a task did not simply complete, and the lines of its output that show it.

use super::phrases::{attention_of, is_cancelled_unstarted, outcome_of};
use crate::agents::said;
use crate::domain::cause::{cause_of_check, collection_error};
use crate::domain::diagnosis::Diagnosis;
use crate::domain::grounds::{CommandEnd, Grounds};
use crate::domain::harmless::{Terminal, cut, last_redraw};
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::stored_text::is_silent_exit;
use crate::store::Run;

/// The most columns of a command, a reason, and a line of output.
pub(super) const MAX_LINE: usize = 500;

/// Why a task did not simply complete.
pub(super) fn reason_of(task: &Run) -> Option<String> {
    let grounds = task.grounds();
    let attempts = match task.lease_attempts {
        ..=1 => String::new(),
        count => format!(" after {count} attempts"),
    };
    if let Some(unmet) = grounds.unmet.as_ref().filter(|_| task.state() == Some(Status::Failed)) {
        // What follows an agent's turn is the output of its check. The output of a command has no such boundary, so we
        // blame its check only for a pytest collection error.
        let detail = masked(task.error_detail.as_deref().unwrap_or_default());
        let is_of_check = task.has_prompt() || collection_error(&detail).is_some();
        // The output of a check says more than its exit code.
        let line = is_of_check.then(|| line_of_check(&detail, &grounds)).flatten();
        let why = line.unwrap_or_else(|| unmet.brief());
        // A red base has a field of its own.
        let is_red = matches!(grounds.diagnosis, Some(Diagnosis::RedBase(_)));
        let advice = if is_red && !grounds.is_hopeless { String::new() } else { grounds.advice() };
        return Some(format!("check failed{attempts}: {why}{advice}"));
    }
    let status = match task.state()? {
        Status::Completed => return attention_of(task).map(str::to_owned),
        Status::Failed if task.needs_reply() => return task.status_reason_summary.clone(),
        Status::Failed => "failed",
        Status::TimedOut => "timed out",
        _ => task.status.as_str(),
    };
    Some(match outcome_of(task) {
        // These words begin with the status.
        Some(why) if is_cancelled_unstarted(task) => why,
        // A crash's summary is its whole output.
        Some(why) => format!("{status}{attempts}: {}", why.lines().next().unwrap_or_default()),
        None => format!("{status}{attempts}"),
    })
}

/// The line with which an agent's check has failed, if the check ran to its end. `detail` must be masked already.
pub(super) fn line_of_check(detail: &str, grounds: &Grounds) -> Option<String> {
    let has_exited = matches!(grounds.unmet.as_ref()?.check_end()?, CommandEnd::Failed(_));
    let output =
        (has_exited && !grounds.is_hopeless).then(|| output_of(detail, true, usize::MAX))?;
    Some(cut(cause_of_check(&output.join("\n"))?.trim(), MAX_LINE / 2))
}

/// The last lines of a failure's details. Standard error comes first there, and says more, but a check may use either.
pub(super) fn output_of(detail: &str, is_unmet: bool, count: usize) -> Vec<String> {
    let (detail, streams) = match is_unmet {
        true => (detail.split_once('\n').map_or("", |(_, output)| output), 2),
        false => (detail, 1),
    };
    if is_silent_exit(detail) {
        return Vec::new();
    }
    let parts = detail.splitn(2, "[stdout]").filter(|part| !part.trim().is_empty());
    let parts: Vec<&str> = parts.take(streams).collect();
    parts.iter().flat_map(|part| last_lines(part, count / parts.len())).collect()
}

/// The last lines that are not empty, as a terminal would show them.
fn last_lines(text: &str, count: usize) -> Vec<String> {
    let text = Terminal::default().plain(text.as_bytes());
    let lines =
        text.lines().map(|line| last_redraw(line).trim_end()).filter(|line| !line.is_empty());
    let line = |line: &str| cut(said(line).as_deref().unwrap_or(line), MAX_LINE);
    let mut lines: Vec<String> = lines.rev().take(count).map(line).collect();
    lines.reverse();
    lines
}
