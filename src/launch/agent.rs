//! The command of one attempt of a coding agent, and who pays for it.

use super::placeholders::{AttemptWords, filled, placeholders};
use crate::agents::{Agent, Bill, MAX_PROMPT_ARGUMENT};
use crate::domain::agent_options::AgentOptions;
use crate::domain::json::{Map, Value};
use crate::domain::settings::TaskSettings;
use crate::environment::{Variables, of_task};
use crate::worktree::committed_file;

/// Who will pay for a task of this agent, on a worker with these variables. This reads files, and may run git.
pub(crate) fn bill(agent: &Agent, settings: &TaskSettings, worker: Variables) -> Bill {
    agent.bill(&of_task(settings, worker), settings, &|path| committed_file(settings, path))
}

/// Returns the arguments and the standard input. `first` and `retry` are the commands of the task's kind.
pub(super) fn agent_command(
    agent: &Agent,
    first: &[String],
    retry: Option<&[String]>,
    mut values: Map,
    attempt: &AttemptWords,
) -> Result<(Vec<String>, Option<Vec<u8>>), String> {
    let briefing = &attempt.briefing;
    let has_options = briefing.options != AgentOptions::default();
    if let Some(why) = agent.refusal(first, &briefing.options).filter(|_| has_options) {
        return Err(why);
    }
    let prompt = values.get("prompt").and_then(Value::as_str);
    let mut retry = retry.map(<[String]>::to_vec);
    let can_reply = |retry: &Vec<String>| {
        ["prompt", "session"].iter().all(|name| placeholders(retry).contains(*name))
    };
    if has_options && !retry.as_ref().is_some_and(can_reply) {
        retry = Some(agent.resuming(first));
    }
    let retry = retry.filter(|retry| attempt.can_go_on(retry));
    let prompt = prompt.map(|prompt| briefing.prompt(prompt, retry.is_some()));
    let command = retry.as_deref().unwrap_or(first);
    let prompt = prompt.map(|prompt| agent.instructed(prompt, command, briefing));
    let [head, flags, mut tail] = agent.with_flags(command, briefing)?;
    let mut stdin = None;
    match prompt {
        Some(prompt) if prompt.len() > MAX_PROMPT_ARGUMENT => {
            tail = agent.reading_stdin(&tail);
            stdin = Some(prompt.into_bytes());
        }
        prompt => values.extend(prompt.map(|prompt| ("prompt".into(), Value::String(prompt)))),
    }
    Ok(([filled(&head, &values)?, flags, filled(&tail, &values)?].concat(), stdin))
}
