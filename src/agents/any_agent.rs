//! Reads output without knowing which agent has written it.

use super::event::Event;
use super::lines::events;
use crate::domain::harmless::uncoloured;
use crate::domain::markdown::prose;

/// Finds a session that another attempt can resume.
pub(crate) fn named_session(output: &str) -> Option<String> {
    // Any program can name its session this way, also one without a format.
    output.lines().filter(|line| line.starts_with('{')).find_map(|line| {
        let event: serde_json::Value = serde_json::from_str(line).ok()?;
        let id = event["thread_id"].as_str().or_else(|| event["session_id"].as_str())?;
        super::is_session(id).then(|| id.to_owned())
    })
}

/// What an agent says in one line of its output, without the JSON around it.
pub fn said(line: &str) -> Option<String> {
    let text = match events(None, line)?.pop()? {
        Event::Text(text) | Event::Finished(Some(text)) => prose(&text),
        Event::Notice(text) => uncoloured(&text),
        Event::Error(failure) | Event::Failed(failure) => uncoloured(&failure.message),
        _ => return None,
    };
    text.lines().last().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use super::*;
    use crate::agents::{Summary, UsageLimit};
    use crate::domain::ending::Cost;

    /// 2026-11-05 12:00 in UTC.
    const NOON: f64 = 1_793_880_000.0;
    const HOUR: f64 = 3600.0;

    fn summary(output: &str) -> Summary {
        Summary::of(None, output, "")
    }

    fn usage_limit(output: &str, is_agent: bool) -> Option<UsageLimit> {
        summary(output).usage_limit(is_agent, NOON, &TimeZone::UTC)
    }

    fn found(output: &str) -> Option<UsageLimit> {
        usage_limit(output, true)
    }

    #[test]
    fn the_words_of_the_providers_say_when_a_limit_ends() {
        for (words, hours) in [
            // Claude Code 1.0, 2.0 and 2.1.
            ("Claude AI usage limit reached|1793890800", Some(3.0)),
            ("Claude usage limit reached. Your limit will reset at 1pm (Etc/GMT+5)", Some(6.0)),
            ("5-hour limit reached ∙ resets 7pm", Some(7.0)),
            ("You've hit your limit · resets 2pm (Asia/Shanghai)", Some(18.0)),
            ("You've hit your session limit · resets 4:10am (Asia/Seoul)", Some(7.0 + 1.0 / 6.0)),
            ("You've hit your weekly limit · resets Nov 7, 3pm (UTC)", Some(51.0)),
            // Codex 0.39 to 0.165.
            (
                "You've hit your usage limit. Upgrade to Pro (https://x/y) or try again in 2 days 1 hour 30 minutes.",
                Some(49.5),
            ),
            ("ERROR: You've hit your usage limit. Try again at 3:05 PM.", Some(3.0 + 6.0 / 60.0)),
            (
                "You've hit your usage limit. Visit https://x/y or try again at Nov 6th, 2026 11:00 AM.",
                Some(23.0 + 1.0 / 60.0),
            ),
            ("You've hit your usage limit.", None),
        ] {
            let until = found(words).unwrap_or_else(|| panic!("{words}")).until;
            let left = until.map(|until| (until - NOON) / HOUR);
            let is_right = left.zip(hours).map_or(left == hours, |(a, b)| (a - b).abs() < 0.001);
            assert!(is_right, "{words}: {left:?}");
            assert_eq!(usage_limit(words, false), None, "another program");
        }
        for words in ["rate limit exceeded", "the limit of the function", "resets 3pm"] {
            assert_eq!(found(words), None, "{words}");
        }
    }

    #[test]
    fn only_a_rejection_is_a_limit() {
        let event = |status: &str| {
            format!(
                r#"{{"type":"rate_limit_event","rate_limit_info":{{"status":"{status}","resetsAt":1793890800}}}}"#
            )
        };
        for status in ["allowed", "allowed_warning"] {
            assert_eq!(found(&event(status)), None);
        }
        assert_eq!(found(&event("rejected")).unwrap().until, Some(1_793_890_800.0));
        let split = format!(
            "{{\"type\":\"assistant\",\"text\":\"half {}\nof a line\"}}",
            event("rejected")
        );
        assert!(found(&split).is_some());
        // The agent talks about limits.
        let talk = r#"{"type":"item.completed","item":{"text":"You've hit your usage limit. Try again at 3 PM."}}"#;
        assert_eq!(found(talk), None);
        let failed = r#"{"type":"turn.failed","error":{"message":"You've hit your usage limit. To get more access now, send a request to your admin or try again at 12:16 PM."}}"#;
        let limit = usage_limit(failed, false).unwrap();
        assert_eq!(limit.until, Some(NOON + 17.0 * 60.0));
    }

    #[test]
    fn the_last_total_counts() {
        let codex = "{\"type\":\"turn.completed\",\"usage\":{\"input_tokens\":5,\"cached_input_tokens\":4,\"output_tokens\":1}}\n\
                     {\"type\":\"turn.completed\",\"usage\":{\"input_tokens\":9,\"cached_input_tokens\":4,\"output_tokens\":2}}\n";
        let expected = Cost { input_tokens: 9, output_tokens: 2, usd: None, is_of_session: true };
        assert_eq!(summary(codex).cost(None), Some(expected));
        assert_eq!(summary("{\"type\":\"result\"}\nno json {").cost(None), None);
    }

    #[test]
    fn any_program_can_name_its_session() {
        for line in [r#"{"thread_id":"s-1"}"#, r#"{"type":"system","session_id":"s-1"}"#] {
            assert_eq!(named_session(line).as_deref(), Some("s-1"));
        }
        assert_eq!(named_session(r#"{"session_id":"--help"}"#), None);
    }

    #[test]
    fn a_session_is_lost_only_if_the_agent_itself_reports_it() {
        let lost = "No conversation found with session ID: s-1";
        assert!(summary(lost).has_lost_session());
        assert!(summary("Error: no rollout found for thread id t-1").has_lost_session());
        assert!(!summary(&format!(r#"{{"type":"assistant","text":"{lost}"}}"#)).has_lost_session());
    }

    #[test]
    fn an_event_is_shown_without_its_json() {
        let line = r#"{"type":"result","is_error":true,"result":"Please run /login"}"#;
        assert_eq!(said(line).as_deref(), Some("Please run /login"));
        assert_eq!(said("{}"), None);
    }
}
