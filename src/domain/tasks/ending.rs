//! How an execution ended, and the outcome of its task (ADR-0071 D4).

use serde::Deserialize;

use super::contract::{is_wait_for_turn, leftovers_in_words};
use super::grounds::Grounds;
use super::reason::{Reason, ReasonCode};
use super::status::Status;
use super::workflow::Place;
pub use crate::domain::stored_text::{ATTENTION, UNMET};
use crate::domain::stored_text::{silent_exit, spawn_error};
use crate::domain::text::json::Value;
use crate::domain::text::notation::length_in_words;
use crate::domain::text::stored_names::stored_names;

/// The longest reason summary, in characters.
const SUMMARY_CHARS: usize = 500;
/// Marks a reason whose summary is the error of a coding agent.
const AGENT_ERROR: &str = "agent_error";

/// The result of an execution, as the executor reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Execution {
    /// The exit code, or `-N` if signal N ended the program.
    pub exit_code: i32,
    /// Details for the user, usually the end of the program's output. May be empty.
    pub detail: String,
}

impl Execution {
    /// A success without details.
    pub const OK: Execution = Execution { exit_code: 0, detail: String::new() };
}

/// The task could not be executed. It fails with the detail `<kind>: <message>`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExecuteError {
    /// The kind of error, such as the name of its type.
    pub kind: String,
    /// What happened.
    pub message: String,
}

impl From<ExecuteError> for Execution {
    fn from(error: ExecuteError) -> Execution {
        Execution { exit_code: 1, detail: format!("{}: {}", error.kind, error.message) }
    }
}

stored_names! {
    /// Who ended a task. Only [`EndedBy::Task`] gives a result.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize)]
    #[serde(rename_all = "snake_case")]
    #[non_exhaustive]
    pub enum EndedBy {
        /// The task itself.
        Task = "task",
        /// A user, who cancelled it.
        Cancel = "cancel",
        /// Its timeout.
        Timeout = "timeout",
        /// Its idle timeout: it wrote nothing for too long.
        Silence = "silence",
        /// Its lease was lost, or could not be renewed in time.
        #[serde(alias = "fence")]
        LostLease = "lost_lease",
        /// The shutdown of its worker.
        Stop = "stop",
    }
}

/// What an attempt has cost.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Cost {
    /// Tokens that were read, cached ones too.
    pub input_tokens: i64,
    /// Tokens that were written.
    pub output_tokens: i64,
    /// The price in dollars, if the agent knows it.
    pub usd: Option<f64>,
    /// Whether these are the sums of the whole session, and not only of this attempt.
    pub is_of_session: bool,
}

impl Cost {
    /// The sum of both.
    #[must_use]
    pub fn plus(self, other: Cost) -> Cost {
        Cost {
            input_tokens: self.input_tokens.saturating_add(other.input_tokens),
            output_tokens: self.output_tokens.saturating_add(other.output_tokens),
            usd: self.usd.into_iter().chain(other.usd).reduce(|a, b| a + b).map(rounded_usd),
            is_of_session: self.is_of_session || other.is_of_session,
        }
    }

    /// The increase of a running total. `None` if it has shrunk, and so was reset in between.
    pub(crate) fn since(self, earlier: Cost) -> Option<Cost> {
        let input_tokens = self.input_tokens - earlier.input_tokens;
        let output_tokens = self.output_tokens - earlier.output_tokens;
        let usd = self.usd.map(|usd| rounded_usd(usd - earlier.usd.unwrap_or(0.0)));
        let has_grown = input_tokens >= 0 && output_tokens >= 0 && usd.is_none_or(|usd| usd >= 0.0);
        has_grown.then_some(Cost { input_tokens, output_tokens, usd, ..self })
    }
}

/// Removes the noise of floating point arithmetic from an amount of dollars.
pub fn rounded_usd(usd: f64) -> f64 {
    // Adding zero turns -0 into 0.
    (usd * 1e9).round() / 1e9 + 0.0
}

/// What a task used and left behind.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Usage {
    /// Whether it dumped a core.
    pub core_dumped: Option<bool>,
    /// Processor time in user mode, in seconds.
    pub user_seconds: Option<f64>,
    /// Processor time in the kernel, in seconds.
    pub system_seconds: Option<f64>,
    /// The peak memory of its largest process, in KiB.
    pub max_rss_kib: Option<i64>,
    /// How many processes it left running. They were killed.
    pub leftovers: Option<i32>,
    /// The tokens and the price that an agent has reported.
    pub cost: Option<Cost>,
}

/// The final status of a task, with all that is stored about its end.
#[derive(Debug, Clone, PartialEq)]
pub struct Ending {
    /// `completed` or `failed`.
    pub status: Status,
    /// Why.
    pub reason: Reason,
    /// The exit code to store.
    pub exit_code: i32,
    /// The full details of a failure. A success stores none.
    pub error_detail: Option<String>,
}

impl From<Execution> for Ending {
    fn from(execution: Execution) -> Ending {
        let Execution { exit_code, detail } = execution;
        if exit_code == 0 {
            let reason = Reason::new(ReasonCode::COMPLETED, "task execution completed");
            return Ending { status: Status::Completed, reason, exit_code, error_detail: None };
        }
        let detail = if detail.is_empty() { silent_exit(exit_code) } else { detail };
        Ending::failed(ReasonCode::EXIT_NONZERO, exit_code, storable(&detail))
    }
}

/// Says why a task could not be started, if these are the details of such a failure.
///
/// ```
/// use leasehold::internal::domain::ending::start_failure;
/// let why = start_failure("SpawnError: there is no program \"x\"");
/// assert_eq!(why.as_deref(), Some("cannot start: there is no program \"x\""));
/// assert_eq!(start_failure("exit code 7"), None);
/// ```
pub fn start_failure(detail: &str) -> Option<String> {
    Some(format!("cannot start: {}", spawn_error(detail)?))
}

impl Ending {
    fn failed(code: ReasonCode, exit_code: i32, detail: String) -> Ending {
        let summary: String = detail.chars().take(SUMMARY_CHARS).collect();
        let reason = Reason::new(code, summary);
        Ending { status: Status::Failed, reason, exit_code, error_detail: Some(detail) }
    }

    /// Names the failed step of a workflow in the failure.
    ///
    /// ```
    /// use leasehold::internal::domain::ending::{Ending, Execution};
    /// use leasehold::internal::domain::workflow::Place;
    /// let ending = Ending::from(Execution { exit_code: 7, detail: String::new() });
    /// let ending = ending.at(&Place { step: 2, of: None, name: Some("build") });
    /// assert_eq!(ending.reason.summary, "step 2 \"build\": exit code 7");
    /// ```
    #[must_use]
    pub fn at(self, place: &Place<'_>) -> Ending {
        let out_of_memory = self.reason.grounds().out_of_memory;
        let detail = format!("{place}: {}", self.error_detail.unwrap_or(self.reason.summary));
        let mut ending = Ending::failed(ReasonCode::EXIT_NONZERO, self.exit_code, detail);
        ending.reason.set_grounds(&Grounds { out_of_memory, ..Grounds::default() });
        ending
    }

    /// Mentions the processes that a successful task left running.
    #[must_use]
    pub fn after(self, usage: &Usage) -> Ending {
        self.needing_attention(usage.leftovers_in_words())
    }

    /// Marks a successful task as needing attention, if there are reasons.
    #[must_use]
    pub(crate) fn needing_attention(mut self, reasons: impl IntoIterator<Item = String>) -> Ending {
        let attention: Vec<String> = reasons.into_iter().map(|it| storable(&it)).collect();
        if !attention.is_empty() {
            self.warn(Grounds { attention, ..self.reason.grounds() });
        }
        self
    }

    /// Notes that a successful reply has changed no file.
    pub(crate) fn note_unchanged(&mut self) {
        self.warn(Grounds { changed_nothing: true, ..self.reason.grounds() });
    }

    fn warn(&mut self, grounds: Grounds) {
        if let Some(warnings) = grounds.warnings().filter(|_| self.status == Status::Completed) {
            // An index finds such a task by this prefix.
            self.reason.summary = format!("{ATTENTION}{warnings}");
            self.reason.set_grounds(&grounds);
        }
    }

    /// As [`Ending::needing_attention`], after the reasons that it already has.
    pub(crate) fn add_attention(&mut self, reasons: Vec<String>) {
        if !reasons.is_empty() {
            let earlier = self.reason.grounds().attention;
            *self = self.clone().needing_attention(earlier.into_iter().chain(reasons));
        }
    }

    /// The failure of an agent that needs a reply. Its process has succeeded.
    pub(crate) fn awaiting_reply(code: ReasonCode, message: &str, detail: &str) -> Ending {
        let error_detail = (!detail.is_empty()).then(|| storable(detail));
        Ending { error_detail, ..Ending::failed(code, 0, storable(message)) }
    }

    /// A failure that a coding agent has reported. The history keeps the message, also if the task is retried.
    pub(crate) fn of_agent(code: ReasonCode, exit_code: i32, message: &str) -> Ending {
        let mut ending = Ending::failed(code, exit_code, storable(message).replace('\n', " "));
        ending.reason.metadata.insert(AGENT_ERROR.into(), Value::Bool(true));
        ending
    }

    pub(crate) fn is_of_agent(&self) -> bool {
        self.reason.metadata.contains_key(AGENT_ERROR)
    }

    /// The end of a task that was stopped, since it wrote nothing for too long.
    pub fn silent(why: &str, exit_code: i32) -> Ending {
        let reason = Reason::new(ReasonCode::DEADLINE, why);
        Ending { status: Status::TimedOut, reason, exit_code, error_detail: None }
    }

    /// As [`Ending::silent`], for a task with this idle timeout in seconds.
    pub(crate) fn after_silence(idle_timeout: Option<f64>, exit_code: i32) -> Ending {
        let idle = idle_timeout.map_or("too long".into(), length_in_words);
        Ending::silent(&format!("it wrote nothing for {idle}"), exit_code)
    }

    /// The failure of a task that exited with code 0 but did not meet its completion contract.
    ///
    /// `output` is the end of the output of the task and its check.
    pub fn unmet(why: &str, output: &str) -> Ending {
        let why = storable(&format!("{UNMET}{why}"));
        let mut ending = Ending::failed(ReasonCode::CONTRACT_UNMET, 0, why);
        let output: String =
            output.split_inclusive('\n').filter(|line| !is_wait_for_turn(line)).collect();
        if !output.is_empty() {
            ending.error_detail = ending.error_detail.map(|why| format!("{why}\n{output}"));
        }
        ending
    }
}

impl Usage {
    /// Says how many processes the task left running, if it left any.
    pub fn leftovers_in_words(&self) -> Option<String> {
        leftovers_in_words(u64::try_from(self.leftovers?).unwrap_or(0))
    }
}

/// Replaces each U+0000 by U+FFFD.
///
/// PostgreSQL cannot store U+0000. Without the replacement, a task that prints one would stay `running`.
pub fn storable(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_success_stores_no_detail() {
        let ending = Ending::from(Execution { exit_code: 0, detail: "warning".into() });
        assert_eq!((ending.status, ending.error_detail), (Status::Completed, None));
    }

    #[test]
    fn a_failure_without_detail_names_its_exit_code() {
        let ending = Ending::from(Execution { exit_code: -15, detail: String::new() });
        assert_eq!(ending.reason.summary, "exit code -15");
        assert_eq!(ending.exit_code, -15);
    }

    #[test]
    fn summaries_are_cut_at_500_characters_and_details_are_not() {
        let ending = Ending::from(Execution { exit_code: 1, detail: "é".repeat(600) });
        assert_eq!(ending.reason.summary, "é".repeat(500));
        assert_eq!(ending.error_detail, Some("é".repeat(600)));
    }

    #[test]
    fn only_a_success_mentions_leftover_processes() {
        let left = |leftovers| Usage { leftovers: Some(leftovers), ..Usage::default() };
        let summary = |execution: Execution, usage: &Usage| {
            Ending::from(execution).after(usage).reason.summary
        };
        assert_eq!(summary(Execution::OK, &left(0)), "task execution completed");
        assert_eq!(summary(Execution::OK, &Usage::default()), "task execution completed");
        let two = "exit code 0, but 2 of its processes were still running and were killed";
        assert_eq!(summary(Execution::OK, &left(2)), two);
        let failed = Execution { exit_code: 3, detail: "no".into() };
        assert_eq!(summary(failed, &left(2)), "no");
    }

    #[test]
    fn an_unmet_contract_is_a_failure_with_its_reason() {
        let ending = Ending::unmet("the file \"a\" does not exist", "said");
        assert_eq!((ending.status, ending.exit_code), (Status::Failed, 0));
        let summary = "exit code 0, but the contract is not met: the file \"a\" does not exist";
        assert_eq!(ending.reason.summary, summary);
        assert_eq!(ending.error_detail.unwrap(), format!("{summary}\nsaid"));
    }

    #[test]
    fn nul_characters_become_replacement_characters() {
        let ending = Ending::from(Execution { exit_code: 1, detail: "a\0b".into() });
        assert_eq!(ending.reason.summary, "a\u{fffd}b");
    }
}
