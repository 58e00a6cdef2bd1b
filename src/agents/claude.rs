//! Claude Code, with `-p --output-format stream-json --verbose`.

pub(super) mod settings;

use serde_json::Value;

use super::event::{Cause, Event, Failure, cause_of, items, text, token_cost, tokens};
use super::reset::is_usage_limit;
use super::sandbox::Sandbox;
use super::{Agent, Provider, account, billing};
use crate::domain::ending::Cost;
use crate::domain::ending::rounded_usd;
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;
use crate::process::os::procfs::MOUNT_IN_SANDBOX;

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
            "ANTHROPIC_VERTEX_BASE_URL",
            "CLAUDE_CODE_USE_BEDROCK",
            "CLAUDE_CODE_USE_FOUNDRY",
            "CLAUDE_CODE_USE_VERTEX",
            "CLAUDE_CONFIG_DIR",
        ],
        others: &["ANTHROPIC_*", "CLAUDE_CODE_OAUTH_*"],
    },
    billing: billing::claude,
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
    stdin_prompt: None,
    access_flags: settings::access_flags,
    settings_flag: Some("--settings"),
    instruction_flag: Some("--append-system-prompt"),
    filters_hosts: true,
    access_warning: settings::warning,
    permission_flags: &[("--permission-mode", true), ("--dangerously-skip-permissions", false)],
    budget_flag: Some("--max-budget-usd"),
    reports_weekly_usage: true,
    partial_flag: Some("--include-partial-messages"),
    sandbox: Sandbox::Bubblewrap(&["bwrap", "socat"], MOUNT_IN_SANDBOX),
    parse,
    plain_error,
    noise: &[],
};

fn parse(line: &Value) -> Option<Vec<Event>> {
    let blocks = items(&line["message"]["content"]);
    let quota = &line["rate_limit_info"];
    Some(match (text(&line["type"]), text(&line["subtype"])) {
        ("system", "init") => {
            let has_key = !matches!(text(&line["apiKeySource"]), "" | "none" | "oauth");
            let key = has_key.then_some(Event::Payer(Payer::Key));
            [Event::session(&line["session_id"])?].into_iter().chain(key).collect()
        }
        ("system", "permission_denied") => vec![Event::Denied(text(&line["tool_name"]).into())],
        ("system", "api_retry") => {
            let (attempt, max) = (&line["attempt"], &line["max_retries"]);
            vec![Event::Notice(format!("{}; retry {attempt} of {max}", text(&line["error"])))]
        }
        ("assistant", _) => blocks.iter().filter_map(|block| assistant(line, block)).collect(),
        ("user", _) => blocks.iter().filter_map(tool_error).collect(),
        ("tool_progress" | "keep_alive", _) => vec![Event::Heartbeat],
        ("stream_event", _) if line["event"]["type"] == "ping" => vec![Event::Heartbeat],
        ("rate_limit_event", _) => {
            let status = match quota["status"] == "rejected" && quota["isUsingOverage"] != true {
                true => Event::QuotaExhausted(quota["resetsAt"].as_f64()),
                false => Event::QuotaAvailable,
            };
            // Only a subscription has these events.
            let payer = match quota["isUsingOverage"] == true {
                true => Event::ExtraUsage(quota["resetsAt"].as_f64()),
                false => Event::Payer(Payer::Subscription),
            };
            [status, payer].into_iter().chain(weekly_usage(quota).map(Event::WeeklyUsage)).collect()
        }
        // Gemini CLI has an event of the same type.
        ("result", _) if line.get("status").is_none() => result(line),
        _ => return None,
    })
}

fn weekly_usage(quota: &Value) -> Option<WeeklyUsage> {
    let week = &quota["unifiedWindows"]["seven_day"];
    WeeklyUsage::new(week["utilization"].as_f64()? * 100.0, week["resetsAt"].as_f64()?)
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
        return Some(Event::Denied(rest.split('.').next()?.into()));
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
    // A deferred tool waits for an approval that never comes.
    let denied = items(&line["permission_denials"]).iter().map(|denial| &denial["tool_name"]);
    let denied = denied.chain([&line["deferred_tool_use"]["name"]]);
    let denied = denied.filter_map(Value::as_str).map(str::to_owned).collect();
    let end = if line["is_error"] == true {
        let fields =
            [&line["errors"][0], &line["result"], &line["terminal_reason"], &line["subtype"]];
        let message = fields.map(text).into_iter().find(|field| !field.is_empty());
        let message = message.unwrap_or("Claude Code reported an error");
        Event::Failed(Failure::new(cause(line, message), message))
    } else {
        Event::Finished(line["result"].as_str().map(str::to_owned))
    };
    let spent = of_models(&line["model_usage_since_last_result"]).map(Event::Spent);
    let is_cloud = |model: &Value| !matches!(text(&model["provider"]), "" | "firstParty");
    let mut models = line["modelUsage"].as_object().into_iter().flat_map(|all| all.values());
    let cloud = models.any(is_cloud).then_some(Event::Payer(Payer::Cloud));
    let events = [Event::session(&line["session_id"]), total(line).map(Event::Total), spent, cloud];
    let commands =
        items(&line["permission_denials"]).iter().map(|denial| &denial["tool_input"]["command"]);
    let commands =
        commands.filter_map(Value::as_str).map(|command| Event::DeniedCommand(command.into()));
    events.into_iter().flatten().chain(commands).chain([Event::Denials(denied), end]).collect()
}

/// `modelUsage` covers the whole session with its sub-agents. `usage` covers one turn of the main agent.
fn total(line: &Value) -> Option<Cost> {
    let of_turn = || {
        let usage = &line["usage"];
        let mut cost = token_cost(usage, false)?;
        cost.input_tokens +=
            sum(usage, &["cache_creation_input_tokens", "cache_read_input_tokens"]);
        Some(cost)
    };
    let usd = dollars(&line["total_cost_usd"]);
    let of_price = Cost { input_tokens: 0, output_tokens: 0, usd, is_of_session: false };
    let cost = of_models(&line["modelUsage"]).or_else(of_turn).or(usd.map(|_| of_price))?;
    Some(Cost { usd, ..cost })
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
