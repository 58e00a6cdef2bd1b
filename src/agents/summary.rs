//! Reduces the output of an attempt to its result, in bounded memory.

use std::collections::{BTreeMap, VecDeque};

use jiff::tz::TimeZone;

use super::Agent;
use super::account::AccountState;
use super::denials::DeniedCalls;
use super::event::{Cause, Event, Failure};
use super::instruction::{declared, names_outcome};
use super::lines::{Lines, candidates, events, is_usage_error};
use super::reset::{JUST_OVER, UsageLimit, end_of_limit, is_limit_of_model};
use super::turn::Turn;
use crate::domain::agent_options::AgentOptions;
use crate::domain::agent_outcome::AgentOutcome;
use crate::domain::contract::is_wait_for_turn;
use crate::domain::ending::Cost;
use crate::domain::payer::Payer;
use crate::domain::words::shortened_to_bytes;

const MAX_ANSWER: usize = 1 << 20;
const MAX_DENIED: usize = 20;
const MAX_SESSIONS: usize = 1000;
/// How many plain lines are kept, and how much of each.
const TAIL_LINES: usize = 40;
const TAIL_WIDTH: usize = 500;
/// How many of them may name an error. In earlier lines, the model may have talked about one.
const ERROR_LINES: usize = 12;
/// The tools that change a file, and the one with which Claude Code answers in JSON.
const DELIVERING_TOOLS: [&str; 7] =
    ["Edit", "MultiEdit", "NotebookEdit", "Write", "replace", "write_file", "StructuredOutput"];
/// Why a task needs attention if [`Summary::has_empty_answer`].
pub(super) const EMPTY_ANSWER: &str = "the agent gave an empty answer";

/// An agent has spent more than it reported. The variant says whether a later report will make up for that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MissingCost {
    /// The next turn of the session reports it.
    UntilNextReport,
    ForGood,
}

/// The answer, session, cost and errors of an attempt.
///
/// ```
/// use leasehold::internal::agents::{Agent, Summary};
/// let output = r#"{"type":"result","is_error":false,"result":"Done.","session_id":"s-1"}"#;
/// let summary = Summary::of(Agent::named("claude"), output, "");
/// assert_eq!((summary.answer(), summary.session()), (Some("Done."), Some("s-1")));
/// ```
#[derive(Debug, Default)]
pub struct Summary {
    agent: Option<&'static Agent>,
    lines: [Lines; 2],
    session: Option<String>,
    /// A script may run several agents, each in its own session.
    current_session: Option<String>,
    totals: BTreeMap<Option<String>, Cost>,
    spent: Option<Cost>,
    has_gap: bool,
    message: String,
    is_message_open: bool,
    /// The latest message that names an outcome. A hook can make the agent speak again after it.
    outcome_message: Option<String>,
    /// Whether a tool was called after that message.
    has_acted_since_outcome: bool,
    /// A question or an obstacle that the agent has named, and then dropped to call itself done.
    pub(super) retracted: Option<String>,
    answer: Option<String>,
    pub(super) hook_warning: Option<String>,
    is_prompt_blocked: bool,
    denied: Vec<String>,
    pub(super) denied_calls: DeniedCalls,
    pub(crate) sandbox_fault: Option<String>,
    pub(crate) has_run_command: bool,
    /// The number of commands, without those that were denied or whose sandbox has failed.
    pub(crate) started_commands: i32,
    failure: Option<Failure>,
    quota: Option<UsageLimit>,
    is_quota_of_model: bool,
    model: String,
    directory: String,
    pub(crate) account: AccountState,
    pub(super) has_output: bool,
    /// Whether an earlier tool call has changed a file.
    has_delivered: bool,
    /// Whether the latest tool call is an edit that has not failed so far.
    is_delivering: bool,
    /// In a run of `li`, this is set if one of its agent calls did not report its whole cost.
    pub(super) missing_in_calls: Option<MissingCost>,
    has_ended: bool,
    tail: VecDeque<String>,
}

impl Summary {
    /// Without an agent, the events of all agents are recognized.
    pub fn new(agent: Option<&'static Agent>) -> Summary {
        Summary { agent, ..Summary::default() }
    }

    /// Summarizes whole outputs.
    pub fn of(agent: Option<&'static Agent>, stdout: &str, stderr: &str) -> Summary {
        let mut summary = Summary::new(agent);
        summary.push(false, stdout.as_bytes());
        summary.push(true, stderr.as_bytes());
        summary.finish()
    }

    /// Reads the next bytes of standard output or standard error.
    pub fn push(&mut self, is_stderr: bool, bytes: &[u8]) {
        let mut lines = std::mem::take(&mut self.lines[usize::from(is_stderr)]);
        lines.push(bytes, |line| self.line(line));
        self.lines[usize::from(is_stderr)] = lines;
    }

    /// Notes that bytes of an output are missing here.
    pub fn gap(&mut self, is_stderr: bool) {
        self.lines[usize::from(is_stderr)].skip();
        self.has_gap |= !is_stderr;
    }

    /// Reads last lines that have no line break.
    #[must_use]
    pub fn finish(mut self) -> Summary {
        for mut lines in std::mem::take(&mut self.lines) {
            lines.flush(|line| self.line(line));
        }
        self
    }

    pub(super) fn line(&mut self, line: &str) {
        match events(self.agent, line) {
            Some(events) => events.into_iter().for_each(|event| self.event(event)),
            None if line.is_empty() || is_wait_for_turn(line) => {}
            None => {
                self.tail.drain(..self.tail.len().saturating_sub(TAIL_LINES - 1));
                self.tail.push_back(shortened_to_bytes(line, TAIL_WIDTH));
            }
        }
    }

    pub(super) fn event(&mut self, event: Event) {
        let was_open = std::mem::take(&mut self.is_message_open);
        if was_open && !matches!(event, Event::TextDelta(_)) {
            self.note_outcome();
        }
        if matches!(
            event,
            Event::Text(_) | Event::TextDelta(_) | Event::Tool { .. } | Event::Finished(_)
        ) {
            // The model is answering, so earlier errors did not end the attempt.
            (self.failure, self.quota, self.has_ended) = (None, None, false);
            self.has_output = true;
        }
        self.started_commands = self.started_commands.saturating_add(match &event {
            Event::Tool { name, .. } if name == "Bash" => 1,
            Event::DeniedCommand(_) | Event::SandboxFailed(_) => -1,
            _ => 0,
        });
        match event {
            Event::Session(id) => {
                self.session.get_or_insert_with(|| id.clone());
                if self.current_session.as_ref().is_some_and(|current| *current != id) {
                    self.outcome_message = None;
                }
                self.current_session = Some(id);
            }
            Event::Model(name) => self.model = shortened_to_bytes(&name, 200),
            Event::Text(text) => {
                self.message = shortened_to_bytes(&text, MAX_ANSWER);
                self.note_outcome();
            }
            Event::TextDelta(text) => {
                if !was_open {
                    self.message.clear();
                }
                if let Some(room) = MAX_ANSWER.checked_sub(self.message.len()) {
                    self.message += &shortened_to_bytes(&text, room);
                }
                self.is_message_open = true;
            }
            Event::Denied(tool) => self.deny(&tool),
            Event::DeniedCommand(command) => self.denied_calls.add_command(&command),
            Event::Directory(path) => self.directory = shortened_to_bytes(&path, 4096),
            Event::DeniedFile { tool, path } => {
                let relative = path.strip_prefix(&format!("{}/", self.directory));
                let relative = relative.filter(|_| !self.directory.is_empty());
                self.denied_calls.add_file(&tool, relative.unwrap_or(&path));
            }
            Event::DeniedByRule => self.denied_calls.is_denied_by_rule = true,
            Event::PromptBlocked => self.is_prompt_blocked = true,
            Event::HookWarning(words) => self.hook_warning = Some(words),
            Event::SandboxFailed(why) => self.sandbox_fault = Some(shortened_to_bytes(&why, 200)),
            Event::Tool { name, .. } => {
                self.has_run_command |= name == "Bash";
                self.has_acted_since_outcome = true;
                self.has_delivered |= self.is_delivering;
                self.is_delivering = DELIVERING_TOOLS.contains(&name.as_str());
            }
            Event::ToolFailed(_) => self.is_delivering = false,
            Event::Denials(tools) => tools.iter().for_each(|tool| self.deny(tool)),
            Event::QuotaExhausted(until) => {
                let of = self.agent.map_or("the provider", |agent| agent.title);
                self.quota = Some(UsageLimit { until, what: format!("usage limit of {of}") });
                self.is_quota_of_model = false;
            }
            Event::ModelQuotaExhausted => self.is_quota_of_model = true,
            Event::ModelUsage { family, usage }
                if family.as_ref().is_none_or(|family| self.model.contains(family)) =>
            {
                self.account.model_usage = Some(usage);
            }
            Event::QuotaAvailable => self.quota = None,
            Event::WeeklyUsage(usage) => self.account.weekly_usage = Some(usage),
            Event::Payer(payer) => self.account.payer = self.account.payer.max(Some(payer)),
            Event::ExtraUsage(until) => {
                self.account.exhausted_until = until;
                self.event(Event::Payer(Payer::ExtraUsage));
            }
            Event::Total(cost) if self.totals.len() < MAX_SESSIONS => {
                self.totals.insert(self.current_session.clone(), cost);
            }
            Event::Spent(cost) if self.current_session == self.session => {
                self.spent = Some(self.spent.map_or(cost, |spent| spent.plus(cost)));
            }
            Event::Error(failure) => self.failure = Some(failure),
            Event::Failed(failure) => {
                // The first report of an error has the more exact cause.
                let first = self.failure.take().filter(|first| first.message == failure.message);
                (self.failure, self.has_ended) = (first.or(Some(failure)), true);
            }
            Event::Finished(answer) => {
                if let Some(answer) = answer.filter(|answer| !answer.is_empty()) {
                    self.message = shortened_to_bytes(&answer, MAX_ANSWER);
                    self.note_outcome();
                }
                let answer = self.outcome_message.as_ref().unwrap_or(&self.message);
                self.answer = Some(answer.clone()).filter(|answer| !answer.is_empty());
                self.has_ended = true;
                self.tail.clear();
            }
            _ => {}
        }
    }

    fn note_outcome(&mut self) {
        if !names_outcome(&self.message) {
            return;
        }
        let earlier = self.outcome_message.replace(self.message.clone());
        let has_acted = std::mem::take(&mut self.has_acted_since_outcome);
        match (earlier.as_deref().and_then(declared), declared(&self.message)) {
            (Some((AgentOutcome::Done, _)), Some((AgentOutcome::Done, _))) => {}
            // Further work may overcome an obstacle, but only the user can answer a question.
            (Some((AgentOutcome::Blocked, _)), Some((AgentOutcome::Done, _))) if has_acted => {}
            (Some((_, obstacle)), Some((AgentOutcome::Done, _))) => {
                let last_paragraph = obstacle.rsplit("\n\n").next().unwrap_or_default();
                self.retracted = Some(shortened_to_bytes(&last_paragraph.replace('\n', " "), 300));
            }
            _ => self.retracted = None,
        }
    }

    fn deny(&mut self, tool: &str) {
        let tool = shortened_to_bytes(tool, 100);
        if self.denied.len() < MAX_DENIED && !tool.is_empty() && !self.denied.contains(&tool) {
            self.denied.push(tool);
        }
    }

    pub(crate) fn into_turn(self) -> Option<Turn> {
        self.has_finished().then_some(Turn {
            session: self.session,
            answer: self.answer,
            denied: self.denied,
            denied_calls: self.denied_calls,
            hook_warning: self.hook_warning,
            retracted: self.retracted,
            sandbox_fault: self.sandbox_fault,
            has_run_command: self.has_run_command,
            started_commands: self.started_commands,
        })
    }

    /// Adds an earlier attempt's turn to an output that has only its check.
    pub(crate) fn after(self, turn: Turn) -> Summary {
        Summary {
            session: turn.session,
            answer: turn.answer,
            denied: turn.denied,
            denied_calls: turn.denied_calls,
            sandbox_fault: turn.sandbox_fault,
            has_run_command: turn.has_run_command,
            started_commands: turn.started_commands,
            hook_warning: turn.hook_warning,
            retracted: turn.retracted,
            has_ended: true,
            tail: self.tail,
            ..Summary::new(self.agent)
        }
    }

    /// The session that a later attempt can resume.
    pub fn session(&self) -> Option<&str> {
        self.session.as_deref().filter(|_| !self.has_lost_session() && !self.is_prompt_blocked)
    }

    /// The last message that names an outcome, or else the final one. It is cut after 1 MiB.
    pub fn answer(&self) -> Option<&str> {
        self.answer.as_deref()
    }

    /// The outcome that the answer names, and the rest of the answer.
    pub(crate) fn declared(&self) -> Option<(AgentOutcome, String)> {
        declared(self.answer().filter(|_| self.has_finished())?)
    }

    /// The tools that the agent was not permitted to use.
    pub fn denied(&self) -> &[String] {
        &self.denied
    }

    /// Whether the agent has completed its turn.
    pub fn has_finished(&self) -> bool {
        self.has_ended && self.failure.is_none()
    }

    /// Whether the agent has completed its turn without an answer, and without a successful call of a tool that changes files.
    pub(crate) fn has_empty_answer(&self) -> bool {
        let answer = self.declared().map(|(_, rest)| rest).or_else(|| self.answer.clone());
        let has_delivered = self.has_delivered || self.is_delivering;
        self.has_finished() && !has_delivered && answer.is_none_or(|it| it.trim().is_empty())
    }

    /// Whether the model has said or done anything in this attempt, as far as the output shows.
    pub(crate) fn has_answered(&self) -> bool {
        self.has_output || self.has_gap || self.spent.is_some_and(|spent| spent.output_tokens > 0)
    }

    /// The agent's error output, if it has rejected its command line: it exited before starting a session, with a usage error
    /// or one that mentions the task's flags or values.
    pub(crate) fn refusal(&self, options: Option<&AgentOptions>) -> Option<String> {
        let words = options.iter().flat_map(|it| &it.flags).flat_map(|flag| flag.split('='));
        let is_part = |c: char| c.is_alphanumeric() || "-_/".contains(c);
        let mut words = words.filter(|word| word.starts_with('-') || word.len() > 3);
        let is_named = |word: &str| {
            self.tail.iter().any(|line| {
                line.match_indices(word).any(|(at, _)| {
                    !line[..at].ends_with(is_part) && !line[at + word.len()..].starts_with(is_part)
                })
            })
        };
        let is_rejected = words.any(is_named) || self.tail.iter().any(|line| is_usage_error(line));
        (self.session.is_none() && is_rejected).then(|| self.tail())
    }

    /// Whether the agent has reported that its turn failed.
    pub fn has_failed(&self) -> bool {
        self.has_ended && self.failure.is_some()
    }

    /// Whether the agent began a session, and never reported its end or its last cost.
    pub fn is_cut_short(&self) -> bool {
        self.session.is_some() && !self.has_ended
    }

    /// Whether the agent has cost more than the `reported` amount.
    pub(crate) fn missing_cost(&self, reported: Option<Cost>) -> Option<MissingCost> {
        // A failed turn of Codex reports nothing, but the next one has the total of the session.
        let is_delayed = self.has_failed() && self.has_answered() && reported.is_none();
        let own = match self.is_cut_short() {
            true => Some(MissingCost::ForGood),
            false => is_delayed.then_some(MissingCost::UntilNextReport),
        };
        own.max(self.missing_in_calls)
    }

    /// Whether the agent could not resume its session.
    pub fn has_lost_session(&self) -> bool {
        self.failure().is_some_and(|failure| failure.cause == Cause::SessionLost)
    }

    /// The last error event, or else a known error among the last plain lines.
    pub fn failure(&self) -> Option<Failure> {
        let known = |line: &String| {
            let cause = candidates(self.agent).find_map(|agent| (agent.plain_error)(line))?;
            Some(Failure::new(cause, line))
        };
        let mut lines = self.tail.iter().rev().take(if self.has_ended { 0 } else { ERROR_LINES });
        self.failure.clone().or_else(|| lines.find_map(known))
    }

    /// The last plain lines. After a completed turn, these are the output of the task's check.
    pub fn tail(&self) -> String {
        self.tail.iter().map(String::as_str).collect::<Vec<_>>().join("\n")
    }

    /// The usage limit that ended the attempt. Plain text counts only if `is_agent`, since other programs may print the same
    /// words. `now` is when the output was written, in Unix seconds.
    pub fn usage_limit(&self, is_agent: bool, now: f64, zone: &TimeZone) -> Option<UsageLimit> {
        let failure = if is_agent { self.failure() } else { self.failure.clone() };
        let reported = failure.filter(|failure| failure.cause == Cause::UsageLimit);
        let reported = reported.map(|Failure { message, .. }| UsageLimit {
            until: end_of_limit(&message, now, zone),
            what: shortened_to_bytes(message.lines().next().unwrap_or_default(), 200),
        });
        // The event has the exact time, and the provider's message says which quota it is.
        let limit = match (self.quota.clone(), reported) {
            (Some(event), Some(reported)) => Some(UsageLimit { until: event.until, ..reported }),
            (event, reported) => event.or(reported),
        };
        // A limit that ended long before the last output did not end the attempt.
        limit.filter(|limit| limit.until.is_none_or(|until| until > now - JUST_OVER))
    }

    /// Whether the usage limit that ended the attempt leaves the account's other models usable.
    pub(crate) fn is_limited_by_model(&self) -> bool {
        self.quota.is_some() && self.is_quota_of_model
            || self.failure().is_some_and(|failure| is_limit_of_model(&failure.message))
    }

    /// The running total of the session, if the agent reports one.
    pub fn session_total(&self) -> Option<Cost> {
        self.totals.get(&self.session).copied().filter(|total| total.is_of_session)
    }

    /// Whether the agent has reported the cost of this attempt apart from that of its session.
    pub(crate) fn has_own_cost(&self) -> bool {
        self.spent.is_some() && !self.has_gap
    }

    /// The cost of this attempt. `counted` is the total of its session that earlier attempts have reported.
    pub fn cost(&self, counted: Option<Cost>) -> Option<Cost> {
        let of_session = |(session, total): (&Option<String>, &Cost)| {
            if *session != self.session || !total.is_of_session {
                return *total;
            }
            // The difference also has what a stopped attempt spent without reporting it.
            let difference = counted.and_then(|counted| total.since(counted));
            let spent = self.spent.filter(|_| !self.has_gap);
            let own = spent.into_iter().chain(difference).max_by_key(|cost| cost.input_tokens);
            own.filter(|own| own.input_tokens < total.input_tokens).unwrap_or(*total)
        };
        self.totals.iter().map(of_session).reduce(Cost::plus)
    }
}
