//! The events that the output of every agent is translated to.

use serde_json::Value;

use crate::domain::ending::Cost;
use crate::domain::harmless::uncoloured;
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;
use crate::domain::words::shortened_to_bytes;

/// Something that an agent reports.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum Event {
    /// The session that a later run can resume.
    Session(String),
    /// A whole message of the model.
    Text(String),
    /// The next part of a message.
    TextDelta(String),
    /// A tool is called.
    Tool {
        /// Its name.
        name: String,
        /// Its main argument, such as a path or a command line.
        input: String,
    },
    /// A tool has failed, with this message.
    ToolFailed(String),
    /// The agent was not permitted to use this tool.
    Denied(String),
    /// The command line of a denied tool.
    DeniedCommand(String),
    /// A command did not run, since the sandbox failed with this message.
    SandboxFailed(String),
    /// The tools that were denied during the turn.
    Denials(Vec<String>),
    /// Something that the agent handles itself, such as a retry.
    Notice(String),
    /// The agent is alive, but has made no progress.
    Heartbeat,
    /// The provider rejects requests, until this Unix time if it is known.
    QuotaExhausted(Option<f64>),
    /// The provider accepts requests.
    QuotaAvailable,
    /// The cost so far: of the session or of this run, as [`Cost::is_of_session`] says.
    Total(Cost),
    /// The cost of this run since its last report.
    Spent(Cost),
    /// An error from which the agent may still recover.
    Error(Failure),
    /// The turn has failed.
    Failed(Failure),
    /// The turn is complete. Without an answer here, the last message is the answer.
    Finished(Option<String>),
    /// How much of the account's weekly quota is used.
    WeeklyUsage(WeeklyUsage),
    /// Who pays for the requests.
    Payer(Payer),
    /// The requests are paid extra usage, until this Unix time if it is known.
    ExtraUsage(Option<f64>),
    /// The model that the agent has selected.
    Model(String),
    /// The directory in which the agent works.
    Directory(String),
    /// The quota that is exhausted is that of one model. The account's other models still work.
    ModelQuotaExhausted,
    /// How much of a model's own weekly quota is used.
    ModelUsage {
        /// A part of the names of the models that count toward it. Absent if the latest request did.
        family: Option<String>,
        /// The reading.
        usage: WeeklyUsage,
    },
    /// The file that a denied tool was called for.
    DeniedFile {
        /// The name of the tool.
        tool: String,
        /// The path of the file.
        path: String,
    },
    /// A rule or a hook has denied a tool, so a higher access level would not allow it.
    DeniedByRule,
    /// A hook has kept the prompt from the model, so the session does not have it.
    PromptBlocked,
    /// A hook has cut the turn short, or has never accepted its end. The text says which.
    HookWarning(String),
}

/// An error of an agent.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Failure {
    /// Determines whether the task retries, waits or fails.
    pub cause: Cause,
    /// The agent's own message.
    pub message: String,
}

/// Why an agent has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// A quota is used up, and comes back by itself.
    UsageLimit,
    /// The key or the login is missing or rejected.
    Login,
    /// The account has no credit, or has reached a spend limit.
    Credit,
    /// The session cannot be resumed.
    SessionLost,
    /// The budget is spent.
    Budget,
    /// The same request would fail again.
    Permanent,
    /// Overload, or anything else that another attempt may overcome.
    Transient,
    /// The account is disabled, or its plan does not include the agent.
    Account,
}

impl Cause {
    /// Whether all tasks of the account fail until somebody repairs it.
    pub(crate) fn is_of_account(self) -> bool {
        matches!(self, Cause::Login | Cause::Credit | Cause::Account)
    }
}

impl Failure {
    pub(super) fn new(cause: Cause, message: &str) -> Failure {
        Failure { cause, message: shortened_to_bytes(uncoloured(message).trim(), 2000) }
    }
}

impl Event {
    pub(super) fn session(id: &Value) -> Option<Event> {
        id.as_str().filter(|id| is_session(id)).map(|id| Event::Session(id.into()))
    }

    /// A call of a tool whose arguments are a JSON object.
    pub(super) fn tool(name: &str, arguments: &Value) -> Event {
        const MAIN: [&str; 7] =
            ["command", "file_path", "pattern", "path", "url", "query", "description"];
        let input = match MAIN.iter().find_map(|field| arguments[field].as_str()) {
            Some(main) => main.to_owned(),
            None if arguments.as_object().is_none_or(serde_json::Map::is_empty) => String::new(),
            None => arguments.to_string(),
        };
        Event::Tool { name: name.into(), input }
    }
}

/// Whether a text can be the id of a session. The id becomes part of a command, so it must not contain an option or shell code.
pub(crate) fn is_session(id: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    id.starts_with(|c: char| c.is_ascii_alphanumeric())
        && id.chars().all(is_plain)
        && id.len() <= 200
}

/// The first cause whose phrase is part of the message.
pub(super) fn cause_of(message: &str, phrases: &[(&str, Cause)]) -> Option<Cause> {
    phrases.iter().find(|(phrase, _)| message.contains(phrase)).map(|(_, cause)| *cause)
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A number of tokens. Absurd ones are ignored, so that no sum can overflow.
pub(super) fn tokens(value: &Value) -> Option<i64> {
    value.as_i64().filter(|count| (0..1 << 40).contains(count))
}

/// The cost in an object with the fields `input_tokens` and `output_tokens`.
pub(super) fn token_cost(usage: &Value, is_of_session: bool) -> Option<Cost> {
    let input_tokens = tokens(&usage["input_tokens"]).unwrap_or(0);
    Some(Cost {
        input_tokens,
        output_tokens: tokens(&usage["output_tokens"])?,
        usd: None,
        is_of_session,
    })
}
