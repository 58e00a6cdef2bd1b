//! Gemini CLI, with `--output-format stream-json`.

use serde_json::Value;

use super::event::{Cause, Event, Failure, cause_of, text, token_cost};
use super::sandbox::Sandbox;
use super::{Agent, Briefing, Provider, account, billing, owned};
use crate::domain::agent_options::Access;

pub(super) static AGENT: Agent = Agent {
    name: "gemini",
    title: "Gemini CLI",
    login: "set GEMINI_API_KEY, or log in to an organization's account by running `gemini`",
    provider: Provider {
        keys: &["GEMINI_API_KEY", "GOOGLE_API_KEY"],
        endpoints: &[
            "GOOGLE_GEMINI_BASE_URL",
            "GOOGLE_VERTEX_BASE_URL",
            "GOOGLE_GENAI_USE_*",
            "GEMINI_CLI_HOME",
        ],
        others: &["GEMINI_MODEL"],
    },
    billing: billing::gemini,
    child_variables: &["GEMINI_CLI", "GEMINI_CLI_IDE_*", "GEMINI_CLI_NO_RELAUNCH"],
    // On a desktop, a missing login would otherwise ask for ever whether to open the browser.
    unattended_variables: &[("NO_BROWSER", "true")],
    command: &["gemini", "--output-format", "stream-json", "--prompt={prompt}"],
    event_flags: &["--output-format", "stream-json"],
    resume: "--resume",
    directory_flags: &[],
    home_variable: "GEMINI_CLI_HOME",
    has_sessions_per_directory: true,
    stdin_prompt: None,
    access_flags,
    worktree_flag: None,
    settings_flag: None,
    instruction_flag: None,
    filters_hosts: false,
    access_warning: |_| None,
    permission_flags: &[
        ("--approval-mode", true),
        ("--yolo", false),
        ("-y", false),
        ("--skip-trust", false),
    ],
    budget_flag: None,
    reports_weekly_usage: false,
    partial_flag: None,
    sandbox: Sandbox::Container,
    parse,
    plain_error,
    noise: &["Warning: 256-color support", "Ripgrep is not available"],
};

fn access_flags(access: Access, _: &Briefing, _: &[String]) -> Result<Vec<String>, String> {
    let mode = match access {
        Access::Read => "default",
        Access::Edit => "auto_edit",
        Access::Full => "yolo",
    };
    Ok(owned(&["--approval-mode", mode, "--skip-trust"]))
}

fn parse(line: &Value) -> Option<Vec<Event>> {
    let error = line["error"]["message"].as_str().unwrap_or("Gemini CLI reported an error");
    let event = match text(&line["type"]) {
        "init" => Event::session(&line["session_id"])?,
        "message" if line["role"] == "assistant" => match line["delta"] == true {
            true => Event::TextDelta(text(&line["content"]).into()),
            false => Event::Text(text(&line["content"]).into()),
        },
        "tool_use" => Event::tool(text(&line["tool_name"]), &line["parameters"]),
        "tool_result" if line["status"] == "error" => match text(&line["error"]["type"]) {
            // Without a terminal, a tool that needs an approval is not registered.
            "tool_not_registered" | "policy_violation" => {
                Event::Denied(text(&line["tool_id"]).split("__").next()?.into())
            }
            _ => Event::ToolFailed(error.into()),
        },
        "error" => Event::Notice(text(&line["message"]).into()),
        "result" => {
            let end = match line["status"] == "error" {
                true => Event::Failed(Failure::new(
                    plain_error(error)
                        .or_else(|| account::problem(error))
                        .unwrap_or(Cause::Transient),
                    error,
                )),
                false => Event::Finished(None),
            };
            let total = token_cost(&line["stats"], false).map(Event::Total);
            return Some(total.into_iter().chain([end]).collect());
        }
        _ => return None,
    };
    Some(vec![event])
}

fn plain_error(line: &str) -> Option<Cause> {
    const PHRASES: &[(&str, Cause)] = &[
        ("You have exhausted your", Cause::UsageLimit),
        ("Error resuming session", Cause::SessionLost),
        ("API key not valid", Cause::Login),
        ("UNAUTHENTICATED", Cause::Login),
        ("must specify the GEMINI_API_KEY", Cause::Login),
        ("Please set an Auth method", Cause::Login),
        ("Manual authorization is required", Cause::Login),
        ("When using Vertex AI, you must specify", Cause::Login),
        ("no longer supported for Gemini Code Assist", Cause::Login),
        ("not running in a trusted directory", Cause::Permanent),
        ("Unknown argument", Cause::Permanent),
        ("ModelNotFoundError", Cause::Permanent),
        ("is not found for API version", Cause::Permanent),
        ("exceeds the maximum number of tokens", Cause::Permanent),
    ];
    cause_of(line, PHRASES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agents::Summary;

    #[test]
    fn a_missing_login_is_recognized_for_each_way_to_sign_in() {
        // As version 0.72.0 prints them.
        for stderr in [
            "\x1b[31mManual authorization is required but the current session is non-interactive. Please run the Gemini CLI in \
             an interactive terminal to log in, provide a GEMINI_API_KEY, or ensure Application Default Credentials are \
             configured.\x1b[0m\n",
            "When using Vertex AI, you must specify either:\n\
             • GOOGLE_CLOUD_PROJECT and GOOGLE_CLOUD_LOCATION environment variables.\n\
             • GOOGLE_API_KEY environment variable (if using express mode).\n\
             Update your environment and try again (no reload needed if using .env)!\n",
            "When using Gemini API, you must specify the GEMINI_API_KEY environment variable.\n",
        ] {
            let failure = Summary::of(Some(&AGENT), "", stderr).failure();
            assert_eq!(failure.map(|failure| failure.cause), Some(Cause::Login), "{stderr}");
        }
    }
}
