//! Notifications: messages about an ended task, or about the whole queue.
//!
//! A task's own notification is stored in the transaction that ends the task. Sending it never changes the task.

pub mod address;
mod answer;
mod destination;
mod document;
mod format;
mod needs_you;
mod receiver;
mod signature;
mod text;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub use answer::judge;
pub(crate) use answer::{Answer, BODY_BYTES};
pub(crate) use destination::Format;
pub use destination::{Destination, HttpTarget};
pub(crate) use document::{TaskFacts, batch_ended, limit_closed, queue_drained, task_ended, test};
pub(crate) use format::Post;
pub(crate) use needs_you::{Occasion, StuckWork, work_needs_you};
pub use receiver::{DEFAULT_RECEIVER, DefaultReceiver, NotifyOn, ReceiverRefusal};
pub use signature::{KeyRefusal, SigningKey};

use crate::domain::tasks::reason::ReasonCode;
use crate::domain::text::json;

/// The `type` in the JSON about an ended task, and the `kind` of its row in the outbox.
pub const KIND: &str = "leasehold.task_ended";
/// The `kind` of our other rows: those in a service's format, and those for the default receiver.
pub(crate) const MESSAGE: &str = "leasehold.message";
/// Rows of other kinds belong to lionagi.
pub(crate) const KINDS: [&str; 2] = [KIND, MESSAGE];

/// The `kind` of a task's notification for the receiver `to`.
pub(crate) fn kind_for(to: &str) -> &'static str {
    if Format::split(to).0.is_none() && Format::of(to) == Format::Json { KIND } else { MESSAGE }
}

/// Our notifications are stored with a `next_attempt_at` that is this many seconds too late.
///
/// lionagi's scheduler takes due rows of every kind, passes them to its own program and marks them `delivered`. It
/// ignores rows dated this far ahead.
pub const LATER: f64 = 1e10;

/// The real time, in Unix seconds, of a stored `next_attempt_at`. A time that an operator has set with lionagi's own
/// program has no offset.
pub fn moment(next_attempt_at: f64) -> f64 {
    if next_attempt_at >= LATER { next_attempt_at - LATER } else { next_attempt_at }
}

/// The outbox key of a task's notification. It makes sure that each task has only one.
pub fn dedup_key(task_id: &str) -> String {
    format!("{KIND}:{task_id}")
}

/// Who is notified when a task ends. This is part of the task's settings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Notify {
    /// `http://…`, `https://…` or `command:NAME`. A URL may begin with a format, as in `ntfy+https://…`.
    pub to: String,
    /// Give up after this many attempts.
    #[serde(default = "default_attempts")]
    pub attempts: u32,
    /// Give up this long after the end of the task, in seconds. Absent means no time limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<f64>,
}

/// The default number of attempts. With the pauses between them they take about five hours.
pub const DEFAULT_ATTEMPTS: u32 = 12;
const MOST_ATTEMPTS: u32 = 1000;

fn default_attempts() -> u32 {
    DEFAULT_ATTEMPTS
}

impl Notify {
    /// Notifies this address or command, with the default number of attempts.
    ///
    /// ```
    /// use leasehold::types::Notify;
    /// assert!(Notify::to("https://example.com/hook").problem().is_none());
    /// assert!(Notify::to("ftp://example.com").problem().is_some());
    /// ```
    pub fn to(to: impl Into<String>) -> Notify {
        Notify { to: to.into(), attempts: DEFAULT_ATTEMPTS, within: None }
    }

    /// The command's name, if a command is notified.
    pub fn command(&self) -> Option<String> {
        match Destination::parse(&self.to) {
            Ok(Destination::Command(name)) => Some(name),
            _ => None,
        }
    }

    /// Whether the URL begins with a format.
    pub(crate) fn names_format(&self) -> bool {
        Format::split(&self.to).0.is_some()
    }

    /// The first setting that is not valid, its value, and what is allowed.
    pub fn problem(&self) -> Option<(&'static str, String, &'static str)> {
        if let Err(rule) = Destination::parse(&self.to) {
            // The rest may contain a password.
            let shown: String = self.to.chars().take(12).collect();
            return Some(("notify", format!("{shown:?}…"), rule));
        }
        if !(1..=MOST_ATTEMPTS).contains(&self.attempts) {
            let rule = "give a number from 1 to 1000";
            return Some(("notify_attempts", self.attempts.to_string(), rule));
        }
        let within = self.within.filter(|within| !(within.is_finite() && *within > 0.0))?;
        Some(("notify_within", format!("{within} s"), "give a positive duration"))
    }
}

/// The part of an ended task that its notification contains. Arguments, variables and outputs are left out.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct EndedTask<'a> {
    /// The task.
    pub task_id: &'a str,
    /// Its kind of action.
    pub kind: &'a str,
    /// Its terminal status.
    pub status: &'a str,
    /// The reason code of that status.
    pub reason_code: &'a str,
    /// Its exit code, or `-N` for signal N. Absent when no process ended.
    pub exit_code: Option<i32>,
    /// How often it was claimed.
    pub attempts: i32,
    /// When it was submitted, in Unix seconds.
    pub created_at: f64,
    /// When it ended, in Unix seconds.
    pub ended_at: f64,
}

/// The fields that the JSON about an ended task always has. `event` stays the same when the notification is sent again, so receivers can
/// recognize duplicates.
///
/// ```
/// use leasehold::internal::domain::notification::{EndedTask, payload};
/// let task = EndedTask {
///     task_id: "r1", kind: "command", status: "failed", reason_code: "run.failed.exit_nonzero",
///     exit_code: Some(7), attempts: 1, created_at: 1700000000.25, ended_at: 1700000001.5,
/// };
/// assert_eq!(
///     payload("e1", &task),
///     concat!(
///         r#"{"type": "leasehold.task_ended", "event": "e1", "timestamp": "2023-11-14T22:13:21.500Z", "#,
///         r#""data": {"task_id": "r1", "kind": "command", "status": "failed", "#,
///         r#""reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "#,
///         r#""created_at": 1700000000.25, "ended_at": 1700000001.5}}"#,
///     )
/// );
/// ```
pub fn payload(event: &str, task: &EndedTask<'_>) -> String {
    let timestamp = timestamp(task.ended_at);
    #[derive(Serialize)]
    struct Payload<'a> {
        r#type: &'a str,
        event: &'a str,
        timestamp: String,
        data: &'a EndedTask<'a>,
    }
    json::dumps(&Payload { r#type: KIND, event, timestamp, data: task })
}

fn timestamp(at: f64) -> String {
    // The cast saturates, and jiff refuses such a large value.
    Timestamp::from_microsecond((at * 1e6).round() as i64)
        .map_or_else(|_| at.to_string(), |moment| format!("{moment:.3}"))
}

/// The result of a failed attempt to send a notification.
#[derive(Debug, Clone, PartialEq)]
pub struct Failed {
    /// What went wrong, in one sentence.
    pub error: String,
    /// Whether another attempt would be useless.
    pub is_final: bool,
    /// How long the receiver asks to wait before the next attempt, in seconds.
    pub wait: Option<f64>,
}

impl Failed {
    /// A failure after which another attempt may succeed.
    pub fn again(error: impl Into<String>) -> Failed {
        Failed { error: error.into(), is_final: false, wait: None }
    }
}

/// The pauses between attempts.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Backoff {
    /// The longest pause after the first attempt, in seconds. It triples with each attempt.
    pub base: f64,
    /// The longest pause of all, in seconds. It also limits what the receiver asks for.
    pub cap: f64,
}

impl Default for Backoff {
    fn default() -> Backoff {
        Backoff { base: 2.0, cap: 3600.0 }
    }
}

/// What happens after a failed attempt.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum AfterFailure {
    /// The notification is sent again after this many seconds.
    Again(f64),
    /// The notification is given up, for this reason.
    GiveUp(ReasonCode),
}

impl Backoff {
    /// Decides what happens after failed attempt number `attempt` of `most`.
    ///
    /// `fraction` is a random number from 0 to 1. It varies one half of the pause, so that notifications that failed together
    /// are not sent again together.
    ///
    /// ```
    /// use leasehold::types::{AfterFailure, Backoff, Failed};
    /// let backoff = Backoff { base: 2.0, cap: 100.0 };
    /// let failed = Failed::again("connection refused");
    /// assert_eq!(backoff.after(1, 3, &failed, 1.0), AfterFailure::Again(2.0));
    /// assert_eq!(backoff.after(2, 3, &failed, 0.0), AfterFailure::Again(3.0), "half of six");
    /// assert!(matches!(backoff.after(3, 3, &failed, 1.0), AfterFailure::GiveUp(_)));
    /// ```
    pub fn after(&self, attempt: i32, most: i32, failed: &Failed, fraction: f64) -> AfterFailure {
        if failed.is_final {
            return AfterFailure::GiveUp(ReasonCode::DISPATCH_REFUSED);
        }
        if attempt >= most {
            return AfterFailure::GiveUp(ReasonCode::DISPATCH_MAX_ATTEMPTS);
        }
        let whole = (self.base * 3f64.powi(attempt.saturating_sub(1).clamp(0, 1000))).min(self.cap);
        let pause = whole * (0.5 + 0.5 * fraction.clamp(0.0, 1.0));
        let asked = failed.wait.filter(|wait| wait.is_finite()).unwrap_or(0.0);
        AfterFailure::Again(pause.max(asked.min(self.cap)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_triple_up_to_the_cap() {
        let backoff = Backoff { base: 2.0, cap: 50.0 };
        let pause =
            |attempt, fraction| match backoff.after(attempt, 1000, &Failed::again("x"), fraction) {
                AfterFailure::Again(pause) => pause,
                AfterFailure::GiveUp(code) => panic!("{code}"),
            };
        let longest: Vec<f64> = [1, 2, 3, 4, 5, 999].map(|attempt| pause(attempt, 1.0)).into();
        assert_eq!(longest, [2.0, 6.0, 18.0, 50.0, 50.0, 50.0]);
        assert_eq!(pause(4, 0.0), 25.0);
        let all: f64 = (1..12)
            .map(|attempt| match Backoff::default().after(attempt, 12, &Failed::again("x"), 1.0) {
                AfterFailure::Again(pause) => pause,
                AfterFailure::GiveUp(code) => panic!("{code}"),
            })
            .sum();
        assert!((4.0..6.0).contains(&(all / 3600.0)), "{all}");
    }

    #[test]
    fn the_receiver_may_ask_for_a_pause_up_to_the_cap() {
        let backoff = Backoff { base: 2.0, cap: 50.0 };
        let after = |wait| backoff.after(1, 9, &Failed { wait, ..Failed::again("x") }, 1.0);
        assert_eq!(after(Some(30.0)), AfterFailure::Again(30.0));
        assert_eq!(after(Some(0.5)), AfterFailure::Again(2.0));
        for far in [51.0, 1e300, f64::MAX] {
            assert_eq!(after(Some(far)), AfterFailure::Again(50.0));
        }
        assert_eq!(after(Some(f64::NAN)), AfterFailure::Again(2.0));
    }

    #[test]
    fn a_final_answer_or_the_last_attempt_gives_up() {
        let last = Failed { is_final: true, ..Failed::again("x") };
        let after = |attempt, failed: &Failed| Backoff::default().after(attempt, 3, failed, 1.0);
        assert_eq!(after(1, &last), AfterFailure::GiveUp(ReasonCode::DISPATCH_REFUSED));
        for attempt in [3, 4, i32::MAX] {
            let given_up = AfterFailure::GiveUp(ReasonCode::DISPATCH_MAX_ATTEMPTS);
            assert_eq!(after(attempt, &Failed::again("x")), given_up);
        }
    }

    #[test]
    fn the_stored_offset_is_removed() {
        let at = 1_796_010_153.75;
        assert!((moment(at + LATER) - at).abs() < 1e-5);
        assert_eq!(moment(at), at);
    }

    #[test]
    fn invalid_settings_are_named_without_secrets() {
        let of = |to: &str, attempts, within| Notify { to: to.into(), attempts, within };
        let bad = [
            (of("http://u:secret@h/", 1, None), "notify"),
            (of("https://h/", 0, None), "notify_attempts"),
            (of("https://h/", 1001, None), "notify_attempts"),
            (of("https://h/", 1, Some(0.0)), "notify_within"),
            (of("https://h/", 1, Some(f64::INFINITY)), "notify_within"),
        ];
        for (notify, setting) in bad {
            let (named, given, _) = notify.problem().unwrap();
            assert_eq!(named, setting, "{notify:?}");
            assert!(!given.contains("secret"), "{given}");
        }
        assert_eq!(of("command:tell", 1000, Some(0.1)).problem(), None);
    }
}
