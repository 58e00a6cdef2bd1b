//! Claude Code, with `-p --output-format stream-json --verbose`.

pub(super) mod managed;
mod quota;
pub(super) mod settings;

use std::collections::HashMap;

use serde_json::Value;

use super::event::{Cause, Event, Failure, cause_of, items, text, token_cost, tokens};
use super::reset::is_usage_limit;
use super::sandbox::Sandbox;
use super::{Agent, Provider, account, billing};
use crate::domain::ending::Cost;
use crate::domain::ending::rounded_usd;
use crate::domain::payer::Payer;

pub(super) static AGENT: Agent = Agent {
    name: "claude",
    title: "Claude Code",
    login: "log in with `claude auth login` or set ANTHROPIC_API_KEY",
    provider: Provider {
        keys: &[
            "ANTHROPIC_API_KEY",
            "ANTHROPIC_AUTH_TOKEN",
            "ANTHROPIC_CUSTOM_HEADERS",
            "ANTHROPIC_FOUNDRY_API_KEY",
            "CLAUDE_CODE_OAUTH_TOKEN",
        ],
        endpoints: &[
            "ANTHROPIC_BASE_URL",
            "ANTHROPIC_BEDROCK_BASE_URL",
            "ANTHROPIC_FOUNDRY_BASE_URL",
            "ANTHROPIC_PROFILE",
            "ANTHROPIC_VERTEX_BASE_URL",
            "CLAUDE_CODE_USE_ANTHROPIC_AWS",
            "CLAUDE_CODE_USE_BEDROCK",
            "CLAUDE_CODE_USE_FOUNDRY",
            "CLAUDE_CODE_USE_MANTLE",
            "CLAUDE_CODE_USE_VERTEX",
            "CLAUDE_CONFIG_DIR",
        ],
        others: &["ANTHROPIC_*", "CLAUDE_CODE_OAUTH_*"],
    },
    billing: billing::claude,
    unattended_variables: &[],
    child_variables: &[
        "AI_AGENT",
        "CLAUDECODE",
        "CLAUDE_CODE_CHILD_*",
        "CLAUDE_CODE_ENTRYPOINT",
        "CLAUDE_CODE_EXECPATH",
        "CLAUDE_CODE_MESSAGING_*",
        "CLAUDE_CODE_PERSONS_*",
        "CLAUDE_CODE_SESSION_*",
        "CLAUDE_CODE_SSE_PORT",
        "CLAUDE_CODE_STARTER_*",
        "CLAUDE_EFFORT",
        "CLAUDE_PID",
        "CLAUDE_PROJECT_DIR",
    ],
    command: &["claude", "-p", "--output-format", "stream-json", "--verbose", "--", "{prompt}"],
    event_flags: &["--output-format", "stream-json", "--verbose"],
    resume: "--resume",
    directory_flags: &[],
    home_variable: "CLAUDE_CONFIG_DIR",
    has_sessions_per_directory: false,
    stdin_prompt: None,
    access_flags: settings::access_flags,
    worktree_flag: Some("--disallowedTools=EnterWorktree,Agent(isolation:worktree)"),
    settings_flag: Some("--settings"),
    instruction_flag: Some("--append-system-prompt"),
    filters_hosts: true,
    access_warning: settings::warning,
    permission_flags: &[("--permission-mode", true), ("--dangerously-skip-permissions", false)],
    budget_flag: Some("--max-budget-usd"),
    reports_weekly_usage: true,
    partial_flag: Some("--include-partial-messages"),
    sandbox: Sandbox::Claude,
    parse,
    plain_error,
    noise: &[],
};

fn parse(line: &Value) -> Option<Vec<Event>> {
    let blocks = items(&line["message"]["content"]);
    Some(match (text(&line["type"]), text(&line["subtype"])) {
        ("system", "init") => {
            let has_key = !matches!(text(&line["apiKeySource"]), "" | "none" | "oauth");
            let key = has_key.then_some(Event::Payer(Payer::Key));
            let model = line["model"].as_str().map(|name| Event::Model(name.into()));
            let directory = line["cwd"].as_str().map(|path| Event::Directory(path.into()));
            let session = Event::session(&line["session_id"])?;
            [Some(session), key, model, directory].into_iter().flatten().collect()
        }
        ("system", "permission_denied") => denial(line),
        ("system", "notification") if line["key"] == "stop-hook-block-cap" => {
            vec![Event::HookWarning("a Stop hook refused the work until the agent gave up".into())]
        }
        ("system", "api_retry") => {
            let (attempt, max) = (&line["attempt"], &line["max_retries"]);
            vec![Event::Notice(format!("{}; retry {attempt} of {max}", text(&line["error"])))]
        }
        ("assistant", _) => blocks.iter().filter_map(|block| assistant(line, block)).collect(),
        ("user", _) if line["hook_feedback"]["event"] == "Stop" => {
            vec![Event::Notice("a Stop hook makes the agent continue".into())]
        }
        ("user", _) => {
            let is_by_hook =
                items(&line["tool_result_meta"]).iter().any(|it| it["refused_by"] == "hook");
            blocks
                .iter()
                .filter_map(tool_error)
                .chain(is_by_hook.then_some(Event::DeniedByRule))
                .collect()
        }
        ("tool_progress" | "keep_alive", _) => vec![Event::Heartbeat],
        ("stream_event", _) if line["event"]["type"] == "ping" => vec![Event::Heartbeat],
        ("rate_limit_event", _) => quota::events(&line["rate_limit_info"]),
        // Gemini CLI has an event of the same type.
        ("result", _) if line.get("status").is_none() => result(line),
        _ => return None,
    })
}

/// We deny worktrees for subagents on purpose, so that denial is not reported as a problem.
fn denial(line: &Value) -> Vec<Event> {
    // This event lacks the tool's input, so only Claude Code's message shows what was denied.
    if text(&line["message"]).contains("with isolation:worktree") {
        return Vec::new();
    }
    let is_by_rule = matches!(text(&line["decision_reason_type"]), "rule" | "hook");
    let denied = Event::Denied(text(&line["tool_name"]).into());
    [denied].into_iter().chain(is_by_rule.then_some(Event::DeniedByRule)).collect()
}

fn assistant(line: &Value, block: &Value) -> Option<Event> {
    if block["type"] == "tool_use" {
        return Some(Event::tool(text(&block["name"]), &block["input"]));
    }
    // A sub-agent reports to its parent. Its messages are not the answer, and its errors do not end the run.
    let message = block["text"].as_str().filter(|_| line["parent_tool_use_id"].is_null())?;
    let cause = match line["error"].as_str() {
        None => return Some(Event::Text(message.into())),
        Some("authentication_failed") => Cause::Login,
        Some(
            "oauth_org_not_allowed"
            | "account_on_hold"
            | "verification_required"
            | "cloud_credential_error",
        ) => Cause::Account,
        Some("billing_error") => Cause::Credit,
        Some("model_not_found") => Cause::Permanent,
        Some(_) => cause(line, message),
    };
    Some(Event::Error(Failure::new(cause, message)))
}

fn tool_error(block: &Value) -> Option<Event> {
    if block["is_error"] != true {
        return None;
    }
    let content = &block["content"];
    let message = content.as_str().unwrap_or_else(|| text(&content[0]["text"]));
    let message =
        message.trim_start_matches("<tool_use_error>").trim_end_matches("</tool_use_error>");
    if let Some(rest) = message.strip_prefix("Error: No such tool available: ")
        && rest.contains("is disabled")
    {
        let tool = rest.split('.').next()?;
        // We deny this tool on purpose, so it is not reported as a problem.
        return (tool != settings::ENTER_WORKTREE).then(|| Event::Denied(tool.into()));
    }
    if let Some(why) = message
        .lines()
        .nth(1)
        .filter(|line| line.starts_with("bwrap: ") || line.starts_with("apply-seccomp: "))
    {
        return Some(Event::SandboxFailed(why.into()));
    }
    Some(Event::ToolFailed(message.lines().next()?.replacen("Exit code", "exit", 1)))
}

fn result(line: &Value) -> Vec<Event> {
    let spent = of_models(&line["model_usage_since_last_result"]).map(Event::Spent);
    let is_cloud = |model: &Value| !matches!(text(&model["provider"]), "" | "firstParty");
    let mut models = line["modelUsage"].as_object().into_iter().flat_map(|all| all.values());
    let cloud = models.any(is_cloud).then_some(Event::Payer(Payer::Cloud));
    let stopped = (line["terminal_reason"] == "hook_stopped").then(|| {
        Event::HookWarning(
            "a hook stopped the agent before it finished; a reply continues the work".into(),
        )
    });
    let blocked = blocked_prompt(line).map(|_| Event::PromptBlocked);
    let session = Event::session(&line["session_id"]);
    let events = [session, total(line).map(Event::Total), spent, cloud, stopped, blocked];
    events.into_iter().flatten().chain(denials(line)).chain([end_of_turn(line)]).collect()
}

fn denials(result: &Value) -> Vec<Event> {
    let mut events = Vec::new();
    let mut tools = Vec::new();
    for denial in items(&result["permission_denials"]) {
        let input = &denial["tool_input"];
        let Some(tool) = denial["tool_name"].as_str() else { continue };
        if input["isolation"] == "worktree" {
            continue;
        }
        tools.push(tool.to_owned());
        if let Some(command) = input["command"].as_str() {
            events.push(Event::DeniedCommand(command.into()));
        } else if let Some(path) = input["file_path"].as_str().or(input["notebook_path"].as_str()) {
            events.push(Event::DeniedFile { tool: tool.into(), path: path.into() });
        }
    }
    // A deferred tool waits for an approval that never comes.
    tools.extend(result["deferred_tool_use"]["name"].as_str().map(str::to_owned));
    events.push(Event::Denials(tools));
    events
}

fn end_of_turn(result: &Value) -> Event {
    if let Some(why) = blocked_prompt(result) {
        return Event::Failed(Failure::new(Cause::Permanent, &why));
    }
    if result["is_error"] != true {
        return Event::Finished(result["result"].as_str().map(str::to_owned));
    }
    let fields =
        [&result["errors"][0], &result["result"], &result["terminal_reason"], &result["subtype"]];
    let message = fields.map(text).into_iter().find(|field| !field.is_empty());
    let message = message.unwrap_or("Claude Code reported an error");
    Event::Failed(Failure::new(cause(result, message), message))
}

/// Claude Code reports a success if a hook has kept the prompt from the model.
fn blocked_prompt(result: &Value) -> Option<String> {
    const INTRODUCTIONS: [&str; 2] =
        ["UserPromptSubmit operation blocked by hook:", "Operation stopped by hook:"];
    let message = text(&result["result"]);
    let reason = INTRODUCTIONS.iter().find_map(|start| message.strip_prefix(start));
    // Earlier versions have no `prompt_ending`.
    let is_blocked = text(&result["prompt_ending"]["kind"]).ends_with("_by_hook")
        || result["num_turns"] == 0 && reason.is_some();
    let reason = reason.unwrap_or(message);
    let reason = reason.split_once("\n\nOriginal prompt:").map_or(reason, |(reason, _)| reason);
    is_blocked.then(|| format!("a hook blocked the prompt: {}", reason.trim()))
}

/// `modelUsage` covers the whole session with its sub-agents. `usage` covers one turn of the main agent.
fn total(line: &Value) -> Option<Cost> {
    let of_turn = || tokens_of(&line["usage"]);
    let usd = dollars(&line["total_cost_usd"]);
    let of_price = Cost { input_tokens: 0, output_tokens: 0, usd, is_of_session: false };
    let cost = of_models(&line["modelUsage"]).or_else(of_turn).or(usd.map(|_| of_price))?;
    Some(Cost { usd, ..cost })
}

/// Adds up the tokens of the requests in an output. Claude Code prices them only at the end of its turn.
pub(super) fn tokens_so_far(output: &str) -> Option<Cost> {
    let lines = output.lines().filter(|line| line.starts_with(r#"{"type":"assistant""#));
    // Each block of a message is an event that repeats its usage.
    let mut by_message = HashMap::new();
    for line in lines.filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let message = &line["message"];
        if let Some(cost) = tokens_of(&message["usage"]) {
            by_message.insert(text(&message["id"]).to_owned(), cost);
        }
    }
    by_message.into_values().reduce(Cost::plus)
}

fn tokens_of(usage: &Value) -> Option<Cost> {
    let mut cost = token_cost(usage, false)?;
    cost.input_tokens += sum(usage, &["cache_creation_input_tokens", "cache_read_input_tokens"]);
    Some(cost)
}

fn of_models(models: &Value) -> Option<Cost> {
    let cost = |model: &Value| Cost {
        input_tokens: sum(
            model,
            &["inputTokens", "cacheReadInputTokens", "cacheCreationInputTokens"],
        ),
        output_tokens: sum(model, &["outputTokens"]),
        usd: dollars(&model["costUSD"]),
        is_of_session: true,
    };
    models.as_object()?.values().map(cost).reduce(Cost::plus)
}

fn sum(usage: &Value, fields: &[&str]) -> i64 {
    fields.iter().filter_map(|field| tokens(&usage[field])).sum()
}

fn dollars(value: &Value) -> Option<f64> {
    value.as_f64().filter(|usd| (0.0..1e9).contains(usd)).map(rounded_usd)
}

fn cause(line: &Value, message: &str) -> Cause {
    let status = line["api_error_status"].as_u64();
    let by_code = match (text(&line["subtype"]), text(&line["api_error"]), status) {
        ("error_max_budget_usd", ..) => return Cause::Budget,
        (_, "org_disabled_credential", _) => Cause::Account,
        (_, "gateway_session_expired" | "gateway_signin_required", _) | (.., Some(401)) => {
            Cause::Login
        }
        (.., Some(402)) => Cause::Credit,
        // 400 is not among these, because the API also uses it for problems of the account.
        ("error_max_turns", ..) | (.., Some(404 | 413)) => Cause::Permanent,
        _ => Cause::Transient,
    };
    account::problem(message).or_else(|| plain_error(message)).unwrap_or(by_code)
}

fn plain_error(line: &str) -> Option<Cause> {
    const PHRASES: &[(&str, Cause)] = &[
        ("No conversation found with", Cause::SessionLost),
        ("Please run /login", Cause::Login),
        ("Invalid API key ·", Cause::Login),
        ("Credit balance is too low", Cause::Credit),
        ("Prompt is too long", Cause::Permanent),
        ("issue with the selected model", Cause::Permanent),
        ("model identifier is invalid", Cause::Permanent),
        ("andbox required but unavailable", Cause::Permanent),
        ("error: unknown option", Cause::Permanent),
        ("error: option '", Cause::Permanent),
        ("cannot be used with root/sudo privileges", Cause::Permanent),
    ];
    const STARTS: [&str; 4] = ["API Error", "You're out of", "Your org", "Your seat"];
    let is_error = is_usage_limit(line) || STARTS.iter().any(|start| line.starts_with(start));
    is_error.then(|| account::problem(line)).flatten().or_else(|| cause_of(line, PHRASES))
}
