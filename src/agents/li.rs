//! Reads the result and the errors of lionagi's `li`, which runs the agents.

mod calls;

use std::io::BufRead;
use std::sync::LazyLock;

use jiff::tz::TimeZone;
use regex_lite::Regex;
use serde::Deserialize;

use super::event::cause_of;
use super::reset::JUST_OVER;
use super::summary::{EMPTY_ANSWER, MissingCost};
use super::{
    AGENTS, Agent, Cause, Event, Failure, Summary, UsageLimit, account, end_of_limit, regex,
};
use crate::domain::ending::{Cost, Ending};
use crate::domain::reason::ReasonCode;
use crate::domain::run::Attempt;
use calls::Calls;

/// The exit code of a run whose provider is overloaded: `EX_TEMPFAIL`.
pub const OVERLOADED: i32 = 75;

/// How the error of a run begins, and that of a flow's step. In other lines, the model may be talking about a limit.
const ERRORS: [&str; 2] = ["error: ", "{'error': "];
/// What `li` writes around the provider's message.
const BEFORE: [&str; 4] = [
    "ProviderQuotaError: ",
    "Failed to stream API call: ",
    " said: ",
    "agy returned status=ERROR: ",
];
const AFTER: [&str; 2] = [" (api_error_status", "; CLI subprocess"];
/// Marks a quota error, whatever the message is.
const MARKS: [&str; 2] = ["ProviderQuotaError: ", "(api_error_status 429)"];

/// What `python/leasehold/_studio/li/progress.py` has recorded, with the events of the run's coding agents.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Report {
    /// A task that resumes another one shares its directory. Earlier releases recorded no task.
    task: Option<String>,
    attempt: i32,
    /// The earlier tasks whose finished steps this one uses.
    reused: Vec<String>,
    answer: Option<String>,
    /// The error of the provider that ended the attempt.
    error: Option<String>,
    /// The coding agent that had the error.
    pub agent: Option<String>,
    attention: Option<String>,
    /// What lionagi has counted in all attempts, for the calls that have no events.
    total: Option<Total>,
    /// Whether a call has cost more than it has reported.
    is_cut_short: bool,
    /// Earlier releases recorded these four fields instead of the events.
    has_unfinished_call: bool,
    denied: Vec<String>,
    usage_event: Option<String>,
    codex_session: Option<String>,
    #[serde(skip)]
    calls: Calls,
}

#[derive(Debug, Deserialize)]
struct Total {
    input_tokens: i64,
    output_tokens: i64,
    usd: Option<f64>,
}

impl Report {
    /// Returns the report of this attempt, unless `progress` is from another one.
    pub fn read(progress: &[u8], events: impl BufRead, attempt: &Attempt) -> Option<Report> {
        let report: Report = serde_json::from_slice(progress).ok()?;
        let is_own = report.task.as_ref().is_none_or(|id| *id == attempt.task_id);
        (is_own && report.attempt == attempt.attempt)
            .then(|| Report { calls: Calls::read(events, attempt, &report.reused), ..report })
    }

    /// `stored` is the cost that the store has for earlier attempts. The rest is this attempt's, even if a lost one caused it.
    pub fn summary(&self, stored: Option<Cost>) -> Summary {
        let counted = self.total.as_ref().map(|&Total { input_tokens, output_tokens, usd }| Cost {
            input_tokens,
            output_tokens,
            usd,
            is_of_session: false,
        });
        let cost = counted.into_iter().chain(self.calls.cost).reduce(Cost::plus).map(|total| {
            let own = stored.and_then(|stored| total.since(stored)).unwrap_or(total);
            Cost { is_of_session: false, ..own }
        });
        let failure = |error: &str| Failure::new(cause_of_error(error), message_in(error));
        let events = [
            cost.map(Event::Total),
            Some(Event::Denials([&self.denied[..], &self.calls.denied].concat())),
            self.answer.clone().map(|answer| Event::Finished(Some(answer))),
            self.error.as_deref().map(failure).map(Event::Failed),
        ];
        let mut summary = Summary::new(None);
        summary.account = self.calls.claude_account;
        self.usage_event.iter().for_each(|event| summary.line(event));
        events.into_iter().flatten().for_each(|event| summary.event(event));
        summary.has_output |= self.calls.has_answered;
        summary.missing_in_calls = (self.is_cut_short.then_some(MissingCost::ForGood))
            .max(self.has_unfinished_call.then_some(MissingCost::UntilNextReport))
            .max(self.calls.missing_cost);
        summary
    }

    /// Whether the attempt was ended by the error of a provider that is no coding agent.
    pub fn has_error_of_api(&self) -> bool {
        self.error.is_some() && self.agent.is_none()
    }

    /// The latest session of Codex, whose file has the account's usage.
    pub fn codex_session(&self) -> Option<String> {
        self.calls.codex_session.clone().or_else(|| self.codex_session.clone())
    }

    /// Replaces a failure's traceback with the provider's message, or adds warnings to a success.
    pub fn explain(&self, ending: &mut Ending) {
        match self.error.as_deref().filter(|_| ending.reason.code == ReasonCode::EXIT_NONZERO) {
            // Its verdict already has the message, and lets the task wait.
            Some(_) if ending.reason.grounds().outage.is_some() => {}
            Some(error) => {
                *ending = Ending::of_agent(ending.reason.code, ending.exit_code, message_in(error))
            }
            // lionagi fails some empty runs itself, and prints nothing about that.
            None if ending.reason.code == ReasonCode::EXIT_NONZERO
                && self.calls.has_empty_answer =>
            {
                *ending = Ending::of_agent(ending.reason.code, ending.exit_code, EMPTY_ANSWER)
            }
            None => {
                let is_empty = match self.calls.count {
                    0 => self.answer.as_deref().is_none_or(|answer| answer.trim().is_empty()),
                    _ => self.calls.has_empty_answer,
                };
                let empty = is_empty.then(|| EMPTY_ANSWER.into());
                ending.add_attention(self.attention.iter().cloned().chain(empty).collect());
            }
        }
    }
}

/// Classifies an error of a model call in `li`. An unknown one is permanent, as it is in Studio without the queue.
pub fn cause_of_error(error: &str) -> Cause {
    static TRANSIENT: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r"(?i)overloaded|at capacity|high demand|too many requests|(status:?|API Error:) 5\d\d\b|stream disconnected",
            "|connection (error|refused|reset)|unable to connect|request timed out|Provider(Capacity|StreamDisconnect)Error"
        ))
    });
    let message = message_in(error);
    // Codex's errors are recognized only with this prefix.
    let fatal = format!("Error: {message}");
    account::problem(message)
        .or_else(|| AGENTS.iter().find_map(|agent| (agent.plain_error)(&fatal)))
        .or_else(|| cause_in_antigravity(message))
        .or_else(|| error.contains("(api_error_status 401)").then_some(Cause::Login))
        .or_else(|| TRANSIENT.is_match(error).then_some(Cause::Transient))
        .or_else(|| MARKS.iter().any(|mark| error.contains(mark)).then_some(Cause::UsageLimit))
        .unwrap_or(Cause::Permanent)
}

/// lionagi's provider `gemini-code` runs Antigravity's `agy`, and not Gemini CLI.
fn cause_in_antigravity(message: &str) -> Option<Cause> {
    const PHRASES: &[(&str, Cause)] = &[
        ("not logged into Antigravity", Cause::Login),
        // Without a login, it waits for one in the browser.
        ("authentication timed out", Cause::Login),
        ("authentication failed or timed out", Cause::Login),
        ("Individual quota reached", Cause::UsageLimit),
        ("Weekly quota reached", Cause::UsageLimit),
    ];
    cause_of(message, PHRASES)
}

/// How to log in to the program that `li` runs for this agent.
pub(super) fn login(agent: &Agent) -> &'static str {
    if agent.name == "gemini" { "log in to Antigravity by running `agy`" } else { agent.login }
}

/// The provider's own message in an error of `li`.
pub fn message_in(error: &str) -> &str {
    let message = BEFORE
        .iter()
        .fold(error, |text, mark| text.split_once(mark).map_or(text, |(_, rest)| rest));
    let message = AFTER
        .iter()
        .fold(message, |text, mark| text.split_once(mark).map_or(text, |(start, _)| start));
    message.trim_matches(['\'', '"', '}'])
}

/// The usage limit that ended a failed run without a [`Report`]. A problem of the account counts as a limit without a known end.
pub(crate) fn usage_limit(output: &str, now: f64, zone: &TimeZone) -> Option<UsageLimit> {
    let mut errors =
        output.lines().filter_map(|line| ERRORS.iter().find_map(|start| line.strip_prefix(start)));
    let error = errors.rfind(|error| {
        MARKS.iter().any(|mark| error.contains(mark))
            || account::problem(error).is_some()
            || AGENTS.iter().any(|agent| (agent.plain_error)(error) == Some(Cause::UsageLimit))
    })?;
    let message = message_in(error);
    let what = message.chars().take(200).collect();
    let is_of_account = account::problem(message).is_some_and(Cause::is_of_account);
    let until = end_of_limit(message, now, zone).filter(|_| !is_of_account);
    until.is_none_or(|until| until > now - JUST_OVER).then_some(UsageLimit { until, what })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_of_the_provider_or_the_account_are_worth_another_attempt() {
        for (message, cause) in [
            ("You've hit your 5-hour limit (api_error_status 429)", Cause::UsageLimit),
            (
                "API Error: Request rejected (429) · Too many requests. (api_error_status 429)",
                Cause::Transient,
            ),
            ("API Error: Repeated 529 Overloaded errors.", Cause::Transient),
            ("try later (api_error_status 503)", Cause::Transient),
            ("Selected model is at capacity.", Cause::Transient),
            ("Not logged in · Please run /login", Cause::Login),
            ("unexpected status 401 Unauthorized", Cause::Login),
            ("agy returned status=ERROR: authentication failed or timed out", Cause::Login),
            ("Individual quota reached. Resets in 4h33m29s.", Cause::UsageLimit),
            ("Credit balance is too low", Cause::Credit),
            ("No conversation found with session ID: 1", Cause::SessionLost),
            ("Prompt is too long", Cause::Permanent),
            ("CLI subprocess exited with code 3", Cause::Permanent),
        ] {
            let error = format!("ValueError: Failed to stream API call: {message}");
            assert_eq!(cause_of_error(&error), cause, "{message}");
        }
    }

    #[test]
    fn only_errors_report_a_limit() {
        let claude = "You've hit your 5-hour limit · resets 1:30am (UTC)";
        let wrapped = format!(
            "Failed to stream API call: Claude Code said: {claude} (api_error_status 429); CLI subprocess exited"
        );
        let codex = "You’ve hit your usage limit. Try again at 1:29 AM.";
        let found = |line: &str| {
            usage_limit(&format!("{line}\n{}", "more\n".repeat(99)), 0.0, &TimeZone::UTC)
        };
        for (line, what, until) in [
            (format!("error: ValueError: {wrapped}"), claude, Some(5400.0)),
            (format!("{{'error': \"{wrapped}\"}}"), claude, Some(5400.0)),
            (format!("error: ProviderQuotaError: {codex}"), codex, Some(5400.0)),
            (format!("{{'error': '{codex}'}}"), codex, Some(5400.0)),
            ("error: ProviderQuotaError: slow down".into(), "slow down", None),
            ("error: You hit your spend cap".into(), "You hit your spend cap", None),
        ] {
            assert_eq!(found(&line), Some(UsageLimit { until, what: what.into() }), "{line}");
        }
        assert_eq!(found(&format!("The log says: {claude}\nerror: no artifact")), None);
    }
}
