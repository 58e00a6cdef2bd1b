//! Coding agents: their command lines, and what their output means.
//!
//! Each agent is one file that defines an [`Agent`], listed in [`AGENTS`]. Everything else works on its [`Event`]s.

mod account;
pub(crate) mod action;
mod any_agent;
mod billing;
mod claude;
mod codex;
mod command;
mod denials;
mod event;
mod gemini;
pub(crate) mod instruction;
pub(crate) mod li;
mod lines;
mod model;
pub(crate) mod recap;
mod reset;
pub(crate) mod rollout;
pub(crate) mod sandbox;
mod summary;
mod surroundings;
mod transcript;
mod turn;
mod verdict;

use regex_lite::Regex;
use serde_json::Value;

pub(crate) use account::AccountState;
pub(crate) use any_agent::named_session;
pub use any_agent::said;
pub(crate) use billing::{Bill, codex_home};
pub(crate) use claude::settings::may_share_proc;
pub use command::Briefing;
pub use command::MAX_PROMPT_ARGUMENT;
pub(crate) use event::is_session;
pub use event::{Cause, Event, Failure};
pub(crate) use lines::is_heartbeat;
pub use reset::{UsageLimit, end_of_limit};
pub(crate) use sandbox::{probe_path, reported_fault};
pub(crate) use summary::MissingCost;
pub use summary::Summary;
pub(crate) use surroundings::Surroundings;
pub use transcript::Transcript;
pub(crate) use turn::{Turn, Unchecked};
pub(crate) use verdict::{Circumstances, Verdict};

use crate::domain::agent_options::Access;
use crate::domain::json::Map;
use crate::domain::kinds::COMMAND;
use crate::domain::quota::QuotaChange;
use crate::process::namespaces::{Fault, Refused};
use sandbox::{Problem, Sandbox};

/// All supported agents.
pub static AGENTS: &[&Agent] = &[&claude::AGENT, &codex::AGENT, &gemini::AGENT];

/// Returns the flags for an access level, given the values of the settings flag.
type AccessFlags = fn(Access, &Briefing, &[String]) -> Result<Vec<String>, String>;

/// Everything that leasehold knows about one coding agent.
#[derive(Debug)]
pub struct Agent {
    /// The name of its program, of its format and of its built-in kind.
    pub name: &'static str,
    /// The name of the product.
    pub title: &'static str,
    /// How to log in, as an instruction.
    pub(crate) login: &'static str,
    /// The variables that select its account.
    pub(crate) provider: Provider,
    /// Predicts who pays.
    billing: fn(&billing::Start<'_>) -> Bill,
    /// The variables that it sets for the commands it runs. `*` ends a prefix.
    pub(crate) child_variables: &'static [&'static str],
    /// The variables that keep it from waiting for a person. The user's own values win.
    pub(crate) unattended_variables: &'static [(&'static str, &'static str)],

    /// The command of its built-in kind.
    command: &'static [&'static str],
    /// The flags that make it print events.
    event_flags: &'static [&'static str],
    /// The argument that is followed by the session to resume.
    resume: &'static str,
    /// The spellings of the flag that sets the directory, if a resumed session would otherwise return to its first one.
    directory_flags: &'static [&'static str],
    /// The variable that names the directory with its login and its sessions.
    pub(crate) home_variable: &'static str,
    /// Whether it finds a session only in the directory where that began.
    pub(crate) has_sessions_per_directory: bool,
    /// The argument that makes the agent read its prompt from standard input.
    stdin_prompt: Option<&'static str>,
    access_flags: AccessFlags,
    /// Keeps it from creating worktrees of its own, for a task without an access level.
    worktree_flag: Option<&'static str>,
    /// The flag whose values the access level merges with its own.
    pub(crate) settings_flag: Option<&'static str>,
    /// The flag that adds to the system prompt. Without one, the instruction follows the prompt.
    instruction_flag: Option<&'static str>,
    /// Whether its sandbox can allow some hosts and refuse others.
    filters_hosts: bool,
    /// What the submitter should know about the access that it gets.
    access_warning: fn(&Briefing) -> Option<String>,
    /// The flags of a custom command that an access level replaces, and whether each takes a value.
    permission_flags: &'static [(&'static str, bool)],
    /// Absent if it reports no price.
    budget_flag: Option<&'static str>,
    reports_weekly_usage: bool,
    /// The flag that streams an answer while it is generated.
    partial_flag: Option<&'static str>,
    sandbox: Sandbox,

    /// Translates one JSON line. Returns `None` for a line that it does not know.
    parse: fn(&Value) -> Option<Vec<Event>>,
    /// Recognizes an error that is printed as plain text.
    plain_error: fn(&str) -> Option<Cause>,
    /// Parts of plain lines that it prints in healthy runs, or that repeat an event.
    noise: &'static [&'static str],
}

/// The environment variables of a provider. `*` ends a prefix.
#[derive(Debug)]
pub(crate) struct Provider {
    /// Keys and tokens.
    pub keys: &'static [&'static str],
    /// Variables that determine where a key is sent: base URLs, and directories with a login and settings.
    pub endpoints: &'static [&'static str],
    /// The other variables of the group.
    pub others: &'static [&'static str],
}

impl Agent {
    /// The agent with this name.
    pub fn named(name: &str) -> Option<&'static Agent> {
        AGENTS.iter().copied().find(|agent| agent.name == name)
    }

    /// The agent that a task names as its kind, or as the program of its command.
    pub fn of_task(kind: &str, args: &Map) -> Option<&'static Agent> {
        match kind {
            COMMAND => Agent::named(args.get("action_command")?.as_str()?.rsplit('/').next()?),
            kind => Agent::named(kind),
        }
    }

    /// Why a limit of this agent cannot have these bounds.
    pub fn quota_problem(&self, change: QuotaChange) -> Option<&'static str> {
        if change.spend_usd.flatten().is_some() && self.budget_flag.is_none() {
            return Some(match self.reports_weekly_usage {
                true => "its agent reports no prices; set a reserve instead",
                false => "its agent reports no prices",
            });
        }
        (change.reserve_percent.flatten().is_some() && !self.reports_weekly_usage)
            .then_some("its agent reports no weekly usage")
    }

    /// Why the agent cannot run commands in a sandbox here, and what to do about it. `path` is the task's `PATH`. This
    /// starts a process, and blocks until it has exited.
    pub fn sandbox_problem(
        &self,
        path: Option<&std::ffi::OsStr>,
    ) -> Option<(String, &'static str)> {
        let here = Surroundings { path: path.map(Into::into), ..Surroundings::own() };
        let (why, advice) = self.sandbox.probe(&here).err()?.in_words();
        Some((format!("the sandbox of {} is unavailable ({why})", self.title), advice))
    }

    /// Why the sandbox is installed, but fails every command. This blocks.
    pub(crate) fn sandbox_fault(&self, here: &Surroundings) -> Option<Fault> {
        match self.sandbox.probe(here) {
            Err(Problem::Broken(fault)) => Some(fault),
            Ok(()) | Err(Problem::NeedsContainer | Problem::Missing(_)) => None,
        }
    }

    /// Whether commands are confined, so that none runs outside the sandbox. This blocks.
    pub(crate) fn has_sandbox(&self, here: &Surroundings) -> bool {
        match self.sandbox.probe(here) {
            Ok(()) => true,
            Err(Problem::Broken(fault)) => fault.refused == Refused::Nesting,
            Err(Problem::NeedsContainer | Problem::Missing(_)) => false,
        }
    }

    /// Whether the sandbox has all that it needs. This blocks.
    pub(crate) fn passes_sandbox_probe(&self, here: &Surroundings) -> bool {
        self.sandbox.probe(here).is_ok()
    }
}

/// Whether a directory is the user's home or above it. Services start there, and no agent should edit it by accident.
pub fn contains_home(directory: &str) -> bool {
    let home = std::env::home_dir().unwrap_or_else(|| "/".into());
    home.starts_with(directory) || home.canonicalize().is_ok_and(|home| home.starts_with(directory))
}

pub(crate) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).unwrap_or_else(|_| unreachable!())
}

fn owned(arguments: &[&str]) -> Vec<String> {
    arguments.iter().map(|argument| (*argument).to_owned()).collect()
}
