//! Commands, outcomes and costs in a few words. The front ends use the same ones as the report.

use crate::agents::said;
use crate::domain::cause::{EarlierCause, cause};
use crate::domain::describe::{describe, quoted};
use crate::domain::ending::start_failure;
use crate::domain::harmless::{cut, uncoloured};
use crate::domain::json::Value;
use crate::domain::reason::ReasonCode;
use crate::domain::secret;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::domain::work::released;
use crate::store::Run;

/// How much of a failure's cause is shown.
const LINE: usize = 200;

/// What a task does, in one line and without secrets.
pub fn command_of(task: &Run) -> String {
    described(&task.action_kind, task.action_args.value())
}

/// As [`command_of`], for a kind and its arguments.
pub fn described(kind: &str, mut args: Value) -> String {
    // Before the words are quoted, so that the end of each value is known.
    secret::mask(&mut args);
    let lines = match args {
        Value::Object(args) => describe(kind, &args),
        // Studio's scheduler stores a command line, which is empty if it started nothing.
        Value::Array(words) if words.is_empty() => {
            format!("(scheduled {kind} of Studio, not started)")
        }
        Value::Array(words) => {
            words.iter().filter_map(Value::as_str).map(quoted).collect::<Vec<_>>().join(" ")
        }
        _ => kind.into(),
    };
    secret::masked(&lines.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Whether the task was cancelled since another one had failed.
fn is_of_another(task: &Run) -> bool {
    let is = |code: ReasonCode| task.status_reason_code.as_deref() == Some(code.as_str());
    is(ReasonCode::AFTER_FAILED) || is(ReasonCode::HALTED)
}

pub(super) fn is_cancelled_unstarted(task: &Run) -> bool {
    task.state() == Some(Status::Cancelled) && task.lease_attempts == 0 && !is_of_another(task)
}

/// Why somebody should look at a task although it has completed, as its summary words it.
pub fn attention_of(task: &Run) -> Option<&str> {
    let summary = task.status_reason_summary.as_deref().unwrap_or_default();
    needs_attention(task).then(|| stored_text::attention(summary).unwrap_or(summary))
}

/// The released field `needs_attention` of a task.
fn needs_attention(task: &Run) -> bool {
    released::needs_attention(task.turn_outcome())
}

/// Why a task ended as it did, in a few words and without secrets.
pub fn outcome_of(task: &Run) -> Option<String> {
    unmasked_outcome(task).map(|outcome| secret::masked(&uncoloured(&outcome)))
}

fn unmasked_outcome(task: &Run) -> Option<String> {
    let detail = task.error_detail.as_deref().unwrap_or_default();
    if let Some(why) = start_failure(detail).filter(|_| !task.needs_reply()) {
        return Some(why);
    }
    let has_verdict = task.status_reason_code.as_deref()
        == Some(ReasonCode::NOT_RETRYABLE.as_str())
        || task.state() == Some(Status::Completed) && attention_of(task).is_none();
    if task.is_merge() && has_verdict {
        return task.status_reason_summary.clone();
    }
    match (task.status.as_str(), task.exit_code) {
        ("failed", Some(code)) if code != 0 => {
            let how =
                if code < 0 { format!("signal {}", -code) } else { format!("exit code {code}") };
            let memory = task.grounds().out_of_memory.map(|it| format!(" ({})", it.in_words()));
            let how = how + &memory.unwrap_or_default();
            let earlier = task
                .status_evidence_refs
                .as_ref()
                .and_then(|refs| EarlierCause::of_evidence(&refs.0));
            let line = earlier.map(|it| it.cause).or_else(|| cause(detail, code));
            let line = line.map(|line| said(&line).unwrap_or(line));
            let line = line.filter(|line| !line.ends_with(&stored_text::silent_exit(code)));
            Some(line.map_or_else(|| how.clone(), |line| format!("{how}: {}", cut(&line, LINE))))
        }
        ("running", _) => None,
        ("completed", _) => attention_of(task).map(|why| format!("warning: {why}")),
        ("cancelled", _) if is_of_another(task) => task.status_reason_summary.clone(),
        _ if is_cancelled_unstarted(task) => Some("cancelled before it started".into()),
        _ => {
            let grounds = task.grounds();
            let unmet = grounds.unmet.as_ref().filter(|_| task.has_ended());
            let unmet = unmet.map(|unmet| format!("{unmet}{}", grounds.advice()));
            unmet.or_else(|| task.status_reason_summary.clone())
        }
    }
}

/// Marks an amount as a lower bound.
pub fn at_least(is_partial: bool, amount: String) -> String {
    if is_partial { format!("at least {amount}") } else { amount }
}

/// Such as `12 000 tokens in, 300 out`.
pub fn tokens(input: i64, output: i64) -> String {
    format!("{} tokens in, {} out", grouped(input), grouped(output))
}

/// Small amounts have a third digit.
pub fn dollars(usd: f64) -> String {
    let exact = format!("${usd:.3}");
    if usd < 0.1 && !exact.ends_with('0') { exact } else { format!("${usd:.2}") }
}

/// Groups the digits of a large number: `12 345`.
pub fn grouped(number: i64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(' ');
        }
        text.push(digit);
    }
    text
}
