//! Codex, with `exec --json`.

use serde_json::Value;

use super::event::{Cause, Event, Failure, cause_of, items, text, token_cost};
use super::sandbox::Sandbox;
use super::{Agent, Briefing, Provider, account, billing, owned};
use crate::domain::agent_options::Access;
use crate::domain::network::Network;

pub(super) static AGENT: Agent = Agent {
    name: "codex",
    title: "Codex",
    login: "log in with `codex login` or set a valid API key",
    provider: Provider {
        keys: &["OPENAI_API_KEY", "CODEX_API_KEY", "CODEX_ACCESS_TOKEN"],
        endpoints: &["OPENAI_BASE_URL", "OPENAI_API_BASE", "CODEX_HOME"],
        others: &["OPENAI_*"],
    },
    billing: billing::codex,
    unattended_variables: &[],
    child_variables: &[
        "CODEX_APPLY_PATCH_*",
        "CODEX_CI",
        "CODEX_MANAGED_*",
        "CODEX_SANDBOX*",
        "CODEX_SESSION_ID",
        "CODEX_THREAD_ID",
        "CODEX_TOOL_CALL_ID",
        "CODEX_VERSION",
    ],
    command: &["codex", "exec", "--json", "--", "{prompt}"],
    event_flags: &["--json"],
    resume: "resume",
    directory_flags: &["-C", "--cd"],
    home_variable: "CODEX_HOME",
    has_sessions_per_directory: false,
    stdin_prompt: Some("-"),
    access_flags,
    worktree_flag: None,
    settings_flag: None,
    // `developer_instructions` would replace those of the user.
    instruction_flag: None,
    filters_hosts: false,
    access_warning,
    permission_flags: &[
        ("-s", true),
        ("--sandbox", true),
        ("--full-auto", false),
        ("--approve-for-me", false),
        ("--yolo", false),
        ("--dangerously-bypass-approvals-and-sandbox", false),
        ("--skip-git-repo-check", false),
    ],
    budget_flag: None,
    reports_weekly_usage: true,
    partial_flag: None,
    // Codex brings its own bubblewrap.
    sandbox: Sandbox::Codex,
    parse,
    plain_error,
    noise: &[
        "Reading additional input from stdin",
        "WARNING: This thread is configured to ask a human",
        "- To review requests yourself",
        "- To change the thread's saved reviewer",
        "- To disable approval prompts",
        "codex_app_server::bespoke_event_handling",
        "approval request failed",
        "failed to record rollout items",
    ],
};

fn access_flags(access: Access, briefing: &Briefing, _: &[String]) -> Result<Vec<String>, String> {
    let sandbox = match access {
        Access::Read => "read-only",
        Access::Edit => "workspace-write",
        Access::Full => "danger-full-access",
    };
    // A login shell resets `PATH`, and at the first level bash reads a `.bashrc`.
    let mut flags =
        owned(&["-c", "allow_login_shell=false", "-c", "shell_environment_policy.set.SHLVL=\"1\""]);
    if access == Access::Edit {
        flags.extend(briefing.surroundings.directory_flags());
        if briefing.network == Network::Any {
            flags.extend(owned(&["-c", "sandbox_workspace_write.network_access=true"]));
        }
    }
    Ok([owned(&["-s", sandbox, "--skip-git-repo-check"]), flags].concat())
}

fn access_warning(briefing: &Briefing) -> Option<String> {
    (briefing.network == Network::Any).then(|| {
        "--network exposes the queue's API to Codex: its sandbox can read the tokens, the saved environments and the store, and reach local ports".into()
    })
}

fn parse(line: &Value) -> Option<Vec<Event>> {
    let failure = |message| Failure::new(cause(message).unwrap_or(Cause::Transient), message);
    let event = match text(&line["type"]) {
        "thread.started" => Event::session(&line["thread_id"])?,
        "item.started" => started(&line["item"])?,
        "item.completed" => match (completed(&line["item"])?, line["item"]["command"].as_str()) {
            (denied @ Event::Denied(_), Some(command)) => {
                return Some(vec![denied, Event::DeniedCommand(script(command))]);
            }
            (event, _) => event,
        },
        "error" => match line["message"].as_str()? {
            message if message.starts_with("Reconnecting") => Event::Notice(message.into()),
            message => Event::Error(failure(message)),
        },
        "turn.failed" => {
            Event::Failed(failure(line["error"]["message"].as_str().unwrap_or("the turn failed")))
        }
        "turn.completed" => {
            let total = token_cost(&line["usage"], true).map(Event::Total);
            return Some(total.into_iter().chain([Event::Finished(None)]).collect());
        }
        _ => return None,
    };
    Some(vec![event])
}

fn started(item: &Value) -> Option<Event> {
    Some(match text(&item["type"]) {
        "command_execution" => {
            Event::Tool { name: "Bash".into(), input: script(text(&item["command"])) }
        }
        "file_change" => {
            let paths: Vec<&str> =
                items(&item["changes"]).iter().map(|change| text(&change["path"])).collect();
            Event::Tool { name: "Edit".into(), input: paths.join(", ") }
        }
        "mcp_tool_call" => Event::tool(&mcp_name(item), &item["arguments"]),
        _ => return None,
    })
}

/// Codex has no event for a denial. A denied edit fails, and a denied command fails without an exit code.
fn completed(item: &Value) -> Option<Event> {
    let has_failed = matches!(text(&item["status"]), "failed" | "declined");
    Some(match text(&item["type"]) {
        "error" => Event::Notice(text(&item["message"]).into()),
        "agent_message" => Event::Text(item["text"].as_str()?.into()),
        "web_search" => Event::tool("WebSearch", item),
        "file_change" if has_failed => Event::Denied("Edit".into()),
        "command_execution" if has_failed => match item["exit_code"].as_i64() {
            Some(code) if item["status"] == "failed" => Event::ToolFailed(format!("exit {code}")),
            _ => Event::Denied("Bash".into()),
        },
        "mcp_tool_call" if has_failed => {
            match item["error"]["message"].as_str().unwrap_or("failed") {
                why if why.contains("approval") || why.starts_with("user ") => {
                    Event::Denied(mcp_name(item))
                }
                why => Event::ToolFailed(why.into()),
            }
        }
        _ => return None,
    })
}

fn mcp_name(item: &Value) -> String {
    format!("{}.{}", text(&item["server"]), text(&item["tool"]))
}

/// The line inside of `/bin/bash -lc 'LINE'`.
fn script(command: &str) -> String {
    match shlex::split(command).as_deref() {
        Some([_, option, line]) if option == "-lc" || option == "-c" => line.clone(),
        _ => command.to_owned(),
    }
}

fn cause(message: &str) -> Option<Cause> {
    const PHRASES: &[(&str, Cause)] = &[
        ("no rollout found for", Cause::SessionLost),
        ("failed to read thread", Cause::SessionLost),
        ("401 Unauthorized", Cause::Login),
        ("Missing environment variable", Cause::Login),
        ("sign in again", Cause::Login),
        ("402 Payment Required", Cause::Credit),
        ("Quota exceeded. Check your plan", Cause::Credit),
        ("context window", Cause::Permanent),
        ("404 Not Found", Cause::Permanent),
        ("exceeds the maximum length", Cause::Permanent),
        ("model is not supported", Cause::Permanent),
        ("model_not_found", Cause::Permanent),
        ("unsupported_value", Cause::Permanent),
    ];
    account::problem(message).or_else(|| cause_of(message, PHRASES))
}

/// Its log also has errors that do not end the run, such as a 401 of an MCP server. Those lines begin with a time.
fn plain_error(line: &str) -> Option<Cause> {
    const USAGE: [&str; 4] = [
        "error: unexpected argument",
        "error: the argument",
        "error: invalid value",
        "Not inside a trusted directory",
    ];
    if USAGE.iter().any(|start| line.starts_with(start)) {
        return Some(Cause::Permanent);
    }
    let is_fatal = line.starts_with("Error: ") || line.starts_with("ERROR: ");
    cause(line).filter(|cause| is_fatal || matches!(cause, Cause::UsageLimit | Cause::SessionLost))
}
