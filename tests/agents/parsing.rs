//! What the recorded output of each agent means.

use jiff::tz::TimeZone;
use leasehold::internal::agents::{Agent, Cause, Summary, Transcript};
use serde_json::{Value, json};
use testkit::replay::ANSWER;

use crate::agents::support::recording;

fn agent_of(name: &str) -> Option<&'static Agent> {
    Agent::named(name.split('/').next().unwrap())
}

fn summary(name: &str) -> Summary {
    Summary::of(
        agent_of(name),
        &recording(&format!("{name}.stdout")),
        &recording(&format!("{name}.stderr")),
    )
}

#[test]
fn each_recording_has_its_cause_or_its_answer() {
    let index = recording("exit-codes.tsv");
    assert_eq!(index.lines().count(), 44);
    for (name, code) in index.lines().skip(1).map(|line| line.split_once('\t').unwrap()) {
        let cause = match name.split_once('/').unwrap().1 {
            "401" | "401-subscription" | "not-logged-in" => Some(Cause::Login),
            "credit" => Some(Cause::Credit),
            "429" | "500" | "overload" => Some(Cause::Transient),
            "limit" | "limit-text" => Some(Cause::UsageLimit),
            "session-lost" | "session-empty" => Some(Cause::SessionLost),
            "context" | "max-turns" | "untrusted" => Some(Cause::Permanent),
            "max-budget" => Some(Cause::Budget),
            _ => None,
        };
        let denied: &[&str] = match name {
            "claude/denied" => &["Write", "Bash"],
            "claude/accept-edits" => &["Bash"],
            "claude/deferred" => &["Write"],
            "codex/denied" => &["Edit"],
            "gemini/denied" => &["write_file"],
            _ => &[],
        };
        let summary = summary(name);
        assert_eq!(summary.failure().map(|failure| failure.cause), cause, "{name}");
        assert_eq!(summary.denied(), denied, "{name}");
        assert_eq!(
            summary.answer(),
            (code == "0" && name != "claude/deferred").then_some(ANSWER),
            "{name}"
        );
        assert_eq!(summary.is_cut_short(), code == "-", "{name}");
    }
}

#[test]
fn costs_include_sub_agents_and_leave_out_earlier_runs() {
    for (name, after, tokens, usd) in [
        ("claude/work", None, 3000, Some(0.018)),
        ("claude/subagent", None, 4000, Some(0.024)),
        ("claude/background", None, 3000, Some(0.018)),
        ("claude/max-budget", None, 2000, Some(0.012)),
        ("claude/resumed", None, 1000, Some(0.006)),
        ("claude/resumed", Some("claude/work"), 1000, Some(0.006)),
        // An attempt in between was stopped, and has reported nothing.
        ("claude/resumed", Some("claude/answer"), 3000, Some(0.018)),
        ("codex/resumed", Some("codex/work"), 1000, None),
        ("codex/answer", Some("codex/work"), 1000, None),
        ("gemini/work", Some("gemini/work"), 2000, None),
    ] {
        let cost =
            summary(name).cost(after.and_then(|after| summary(after).session_total())).unwrap();
        let found = (cost.input_tokens, cost.output_tokens, cost.usd);
        assert_eq!(found, (tokens, tokens / 10, usd), "{name} after {after:?}");
    }
}

#[test]
fn a_limit_ends_at_the_reported_time() {
    let (reset, tokyo) = (1_798_164_324.0, TimeZone::get("Asia/Tokyo").unwrap());
    let until = |name| summary(name).usage_limit(true, reset - 7200.0, &tokyo).unwrap().until;
    assert_eq!(until("claude/limit"), Some(reset));
    assert_eq!(until("codex/limit"), Some(reset + 36.0), "the next full minute");
    assert_eq!(until("gemini/limit"), None);
}

#[test]
fn a_transcript_does_not_depend_on_how_the_output_arrives() {
    let bash = r#"● Bash python3 -c "open(\"b.txt\",\"w\")""#;
    for (name, expected) in [
        ("claude/work", format!("● Write a.txt\n{bash}\n{ANSWER}\n")),
        ("codex/work", format!("● Edit /project/a.txt\n{bash}\n{ANSWER}\n")),
        ("gemini/work", format!("● write_file a.txt\n{ANSWER}\n")),
        ("codex/denied", format!("● Edit /project/a.txt\n  denied: Edit\n{ANSWER}\n")),
        ("claude/credit", "✗ Credit balance is too low\n".into()),
    ] {
        for size in [1, 7, 100_000] {
            let (mut transcript, mut text) =
                (Transcript::new(agent_of(name).unwrap()), String::new());
            for output in ["stderr", "stdout"] {
                let bytes = recording(&format!("{name}.{output}")).into_bytes();
                text.extend(
                    bytes.chunks(size).map(|chunk| transcript.push(output == "stderr", chunk)),
                );
            }
            assert_eq!(text + &transcript.finish(), expected, "{name}");
        }
    }
}

#[test]
fn malformed_and_unknown_lines_are_passed_over() {
    let junk = [
        b"{\"type\":\"from_the_future\"}\n{\"type\":7}\n{\"type\":\"assistant\",\"message\":3}\n{\"type\":\"res\n\xff\0".to_vec(),
        format!("{{\"type\":{}", "[".repeat(1000)).into(),
        format!("{{\"type\":\"turn.failed\",\"wide\":[{}0]}}", "{},".repeat(30_000)).into(),
        format!("{{\"type\":\"turn.failed\",\"long\":\"{}\"}}\n", "x".repeat(9 << 20)).into(),
    ]
    .join(&b'\n');
    for name in ["claude/work", "codex/work", "gemini/work"] {
        let mut found = Summary::new(agent_of(name));
        for bytes in [&junk, recording(&format!("{name}.stdout")).as_bytes(), &junk] {
            found.push(false, bytes);
        }
        assert_eq!((found.answer(), found.failure()), (Some(ANSWER), None), "{name}");
        assert_eq!(found.cost(None), summary(name).cost(None));
    }
    let cut = Summary::of(None, r#"{"type":"result","is_error":false,"result":"half \ud83d"}"#, "");
    assert_eq!(cut.answer(), Some("half \u{fffd}"));
}

#[test]
fn errors_of_the_account_are_told_from_those_of_the_task() {
    use serde_json::json;
    let cause = |agent, output: String| {
        Summary::of(Agent::named(agent), &output, "").failure().map(|failure| failure.cause)
    };
    for (message, expected) in [
        (
            "API Error: 400 You have reached your specified workspace API usage limits.",
            Cause::Credit,
        ),
        ("You're out of extra usage.", Cause::Credit),
        ("You're out of extra usage · resets 3pm (UTC)", Cause::UsageLimit),
        ("You've hit your monthly spend limit", Cause::Credit),
        ("You've reached your Opus limit", Cause::UsageLimit),
        ("You hit your spend cap", Cause::Credit),
        (r#"{"code":"project_spend_limit_exceeded"}"#, Cause::Credit),
        (r#"{"code":"deactivated_workspace"}"#, Cause::Account),
        ("API Error: 400 This organization has been disabled.", Cause::Account),
        ("Your seat type doesn't include usage", Cause::Account),
        ("To use Codex with your ChatGPT plan, upgrade to Plus", Cause::Account),
        ("400 Bad Request: something new", Cause::Transient),
    ] {
        let claude = json!({ "type": "result", "is_error": true, "api_error_status": 400, "result": message });
        let codex = json!({ "type": "turn.failed", "error": { "message": message } });
        assert_eq!(cause("claude", claude.to_string()), Some(expected), "{message}");
        assert_eq!(cause("codex", codex.to_string()), Some(expected), "{message}");
    }
    for code in ["oauth_org_not_allowed", "account_on_hold", "verification_required"] {
        let event = json!({ "type": "assistant", "error": code, "message": { "content": [{ "text": "no" }] } });
        assert_eq!(cause("claude", event.to_string()), Some(Cause::Account));
    }
    for agent in ["claude", "codex", "gemini"] {
        assert_eq!(cause(agent, "FAILED test_spend_limit: the account is disabled".into()), None);
    }
}

#[test]
fn the_last_message_that_names_an_outcome_is_the_answer() {
    for (messages, answer) in [
        (&["Which?\nOUTCOME: question", "Noted."][..], "Which?\nOUTCOME: question"),
        (&["OUTCOME: blocked", "Fixed.\nOUTCOME: done", "Noted."], "Fixed.\nOUTCOME: done"),
        (&["Half.\nOUTCOME: partial", "Noted."], "Half.\nOUTCOME: partial"),
        (&["The outcome is open.", "Noted."], "Noted."),
    ] {
        let claude = |text| json!({"type": "assistant", "message": {"content": [{"type": "text", "text": text}]}});
        let codex = |text| json!({"type": "item.completed", "item": {"type": "agent_message", "text": text}});
        let gemini = |text| {
            let message =
                json!({"type": "message", "role": "assistant", "content": text, "delta": true});
            format!("{message}\n{}", json!({"type": "tool_use", "tool_name": "save_memory"}))
        };
        let lines = |event: &dyn Fn(&'static str) -> String, end: Value| {
            messages.iter().map(|text| event(text) + "\n").collect::<String>() + &end.to_string()
        };
        for (name, output) in [
            (
                "claude",
                lines(&|it| claude(it).to_string(), json!({"type": "result", "result": "Noted."})),
            ),
            ("codex", lines(&|it| codex(it).to_string(), json!({"type": "turn.completed"}))),
            ("gemini", lines(&gemini, json!({"type": "result", "status": "success"}))),
        ] {
            assert_eq!(
                Summary::of(Agent::named(name), &output, "").answer(),
                Some(answer),
                "{name}"
            );
        }
    }
}
