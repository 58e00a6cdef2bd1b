//! The life of a task as one line: when it waited, ran and was parked.

use leasehold::internal::domain::reason::ReasonCode;
use leasehold::internal::store::{EndedAttempt, HistoryEntry, Run};
use maud::{Html, html};

use super::length;
use crate::view::times::{exact_clock, now, short_time};

const WIDTH: f64 = 1080.0;
/// A part is at least so wide, so that its words have room.
const NARROWEST: f64 = 128.0;
/// Older parts are left out.
const MOST: usize = 7;

/// A time in which the task ran, or waited.
#[derive(Debug, PartialEq)]
struct Part {
    from: f64,
    to: f64,
    /// The attempt that ran.
    attempt: Option<i32>,
    /// Why it did not run.
    pause: &'static str,
}

impl Part {
    fn words(&self, is_now: bool) -> String {
        let took = length((self.to - self.from).max(0.0));
        match (self.attempt, self.pause, is_now) {
            (Some(attempt), _, true) => format!("attempt {attempt}, {took} so far"),
            (Some(attempt), _, false) => format!("attempt {attempt}, {took}"),
            (None, "", true) => format!("waiting for {took}"),
            (None, "", false) => format!("waited {took}"),
            (None, pause, _) => pause.to_owned(),
        }
    }
}

fn parts(task: &Run, history: &[HistoryEntry], ends: &[f64], now: f64) -> Vec<Part> {
    let first = history.first().and_then(|change| change.previous_status.as_deref());
    let mut changes = vec![(task.created_at, first.unwrap_or(&task.status), "")];
    changes.extend(
        history
            .iter()
            .map(|change| (change.created_at, change.status.as_str(), change.reason_code.as_str())),
    );
    if !task.has_ended() {
        changes.push((now, "", ""));
    }
    let (mut parts, mut attempt) = (Vec::<Part>::new(), 0);
    for pair in changes.windows(2) {
        let [(from, status, code), (to, ..)] = pair else { continue };
        let is_running = *status == "running";
        attempt += i32::from(is_running);
        let pause = if *code == ReasonCode::PARKED.as_str() { "parked" } else { "" };
        // An attempt may have ended long before a worker stored its transition.
        let to = ends.iter().copied().filter(|end| is_running && end > from).fold(*to, f64::min);
        match parts.last_mut() {
            // A task passes through the queue when a pause is over.
            Some(last) if !is_running && last.attempt.is_none() => last.to = to,
            _ => {
                parts.push(Part { from: *from, to, attempt: is_running.then_some(attempt), pause })
            }
        }
    }
    parts.drain(..parts.len().saturating_sub(MOST));
    parts
}

/// Draws the life of a task.
pub(super) fn line(task: &Run, history: &[HistoryEntry], attempts: &[EndedAttempt]) -> Html {
    let ends: Vec<f64> = attempts.iter().map(|attempt| attempt.ended_at).collect();
    let (parts, is_open) = (parts(task, history, &ends, now()), !task.has_ended());
    let all: f64 = parts.iter().map(|part| part.to - part.from).sum::<f64>().max(0.001);
    let room = WIDTH - NARROWEST * parts.len() as f64;
    // A short life needs seconds.
    let clock = |at| if all < 600.0 { exact_clock(at) } else { short_time(at) };
    let mut left = 0.0;
    let mut drawn = Vec::new();
    for (index, part) in parts.iter().enumerate() {
        let width = NARROWEST + room * (part.to - part.from) / all;
        let is_now = is_open && index + 1 == parts.len();
        drawn.push((left, width - 4.0, part, part.words(is_now), is_now));
        left += width;
    }
    let about: Vec<&str> = drawn.iter().map(|(_, _, _, words, _)| words.as_str()).collect();
    let about = about.join(", then ");
    html! {
        svg viewBox={ "0 0 " (WIDTH) " 84" } role="img" aria-label=(about) {
            @for (x, width, part, words, is_now) in &drawn {
                @let (x, width) = (format!("{x:.1}"), format!("{width:.1}"));
                rect x=(x) y="34" width=(width) height="14" rx="7"
                    fill=(if part.attempt.is_some() { "var(--run)" } else { "var(--wait)" })
                    opacity=(if part.attempt.is_some() && *is_now { "1" } else if part.attempt.is_some() { ".45" } else { ".3" }) {}
                text x=(x) y="22" class=[is_now.then_some("on")] { (words) }
                text x=(x) y="72" { (clock(part.from)) }
            }
            text x=(WIDTH) y="72" text-anchor="end" {
                @if is_open { "now" } @else if let Some(last) = parts.last() { (clock(last.to)) }
            }
        }
        // For narrow screens.
        ol aria-hidden="true" {
            @for (_, _, part, words, is_now) in drawn.iter().rev() {
                li.{ (if part.attempt.is_some() { "ran" } else { "waited" }) }.now[*is_now] {
                    (words) span.soft.num { (clock(part.from)) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_life_has_its_attempts_and_the_pauses_between_them() {
        let change = |at, from: &str, to: &str, code: &str| HistoryEntry {
            id: String::new(),
            entity_type: String::new(),
            entity_id: String::new(),
            previous_status: Some(from.into()),
            status: to.into(),
            reason_code: code.into(),
            reason_summary: None,
            evidence_refs: None,
            source: String::new(),
            actor: None,
            created_at: at,
            metadata: None,
        };
        let history = [
            change(60.0, "queued", "running", ""),
            change(240.0, "running", "retry_wait", ReasonCode::PARKED.as_str()),
            change(300.0, "retry_wait", "queued", ""),
            change(301.0, "queued", "running", ""),
        ];
        let task = Run { status: "running".into(), created_at: 0.0, ..Run::default() };
        let words = |task: &Run, history: &[HistoryEntry]| -> Vec<String> {
            let parts = parts(task, history, &[180.0], 361.0);
            parts.iter().map(|part| part.words(part.to == 361.0)).collect()
        };
        assert_eq!(
            words(&task, &history),
            ["waited 1 min", "attempt 1, 2 min", "parked", "attempt 2, 1 min so far"]
        );
        let new = Run { status: "queued".into(), created_at: 301.0, ..Run::default() };
        assert_eq!(words(&new, &[]), ["waiting for 1 min"]);
    }
}
