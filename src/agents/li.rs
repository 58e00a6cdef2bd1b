//! Finds a provider's usage limit in the output of lionagi's `li`, which runs the agents.

use jiff::tz::TimeZone;

use super::reset::JUST_OVER;
use super::{AGENTS, Cause, UsageLimit, account, end_of_limit};

/// How the error of a run begins, and that of a flow's step. In other lines, the model may be talking about a limit.
const ERRORS: [&str; 2] = ["error: ", "{'error': "];
/// What `li` writes around the provider's message.
const BEFORE: [&str; 3] = ["ProviderQuotaError: ", "Failed to stream API call: ", " said: "];
const AFTER: [&str; 2] = [" (api_error_status", "; CLI subprocess"];
/// Marks a quota error, whatever the message is.
const MARKS: [&str; 2] = ["ProviderQuotaError: ", "(api_error_status 429)"];

/// The usage limit that ended a failed run. A problem of the account counts as a limit without a known end.
pub(crate) fn usage_limit(output: &str, now: f64, zone: &TimeZone) -> Option<UsageLimit> {
    let mut errors =
        output.lines().filter_map(|line| ERRORS.iter().find_map(|start| line.strip_prefix(start)));
    let error = errors.rfind(|error| {
        MARKS.iter().any(|mark| error.contains(mark))
            || account::problem(error).is_some()
            || AGENTS.iter().any(|agent| (agent.plain_error)(error) == Some(Cause::UsageLimit))
    })?;
    let message = BEFORE
        .iter()
        .fold(error, |text, mark| text.split_once(mark).map_or(text, |(_, rest)| rest));
    let message = AFTER
        .iter()
        .fold(message, |text, mark| text.split_once(mark).map_or(text, |(start, _)| start));
    let what = message.trim_matches(['\'', '"', '}']).chars().take(200).collect();
    let is_of_account = account::problem(message).is_some_and(Cause::is_of_account);
    let until = end_of_limit(message, now, zone).filter(|_| !is_of_account);
    until.is_none_or(|until| until > now - JUST_OVER).then_some(UsageLimit { until, what })
}

#[cfg(test)]
mod tests {
    use super::*;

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
