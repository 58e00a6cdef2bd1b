//! Decides what becomes of a task whose agent has exited.

use super::event::{Cause, Failure};
use super::instruction::unknown_outcome;
use super::summary::EMPTY_ANSWER;
use super::{Agent, Summary, li};
use crate::domain::agent_options::Access;
use crate::domain::agent_outcome::{AgentOutcome, Declared};
use crate::domain::ending::{Ending, Execution, storable};
use crate::domain::grounds::Grounds;
use crate::domain::markdown::prose;
use crate::domain::reason::ReasonCode;
use crate::domain::settings::TaskSettings;
use crate::domain::words::shortened_to_bytes;
use crate::domain::work::payment::{self, AgentFault, Payment, Setback};
use crate::process::namespaces::Fault;

pub(crate) enum Verdict {
    Ended(Ending),
    /// The task is requeued without its session. This is no failure.
    StartOver,
    /// The task is requeued, and its limits close for this reason. This is no failure either.
    AccountProblem(String),
}

impl Verdict {
    pub fn exhausted(budget: f64) -> String {
        format!("the budget of ${budget} is exhausted")
    }
}

/// The task's settings and history, as needed for a verdict.
pub(crate) struct Circumstances<'a> {
    pub agent: Option<&'static Agent>,
    /// The agent that has failed inside `li`.
    pub behind_li: Option<&'static Agent>,
    pub settings: &'a TaskSettings,
    pub has_resumed: bool,
    /// The limits of the task's account.
    pub limits: &'a [String],
    /// The total cost of all attempts, in dollars.
    pub spent: f64,
    pub denied_before: Vec<String>,
    pub leftovers: Option<String>,
    /// Why the sandbox could not start.
    pub sandbox_fault: Option<Fault>,
    /// The outcome that the agent has named, and the rest of its answer.
    pub declared: Option<(AgentOutcome, String)>,
}

impl Circumstances<'_> {
    /// `ending` follows from the exit code alone.
    pub fn verdict(mut self, summary: &Summary, ending: Ending) -> Verdict {
        if ![ReasonCode::COMPLETED, ReasonCode::EXIT_NONZERO].contains(&ending.reason.code) {
            return Verdict::Ended(ending);
        }
        let Some((outcome, answer)) = self.declared.take() else {
            return self.by_exit(summary, ending);
        };
        let declared = Declared { outcome, is_contract_met: ending.exit_code == 0 };
        let mut verdict = match outcome.failure() {
            Some((code, verb)) => {
                let answer = prose(&answer);
                let last = answer
                    .rsplit("\n\n")
                    .next()
                    .filter(|last| !last.is_empty())
                    .unwrap_or("(no message)");
                let message =
                    format!("{verb}: {}", last.split_whitespace().collect::<Vec<_>>().join(" "));
                let check = (!declared.is_contract_met).then(|| summary.tail());
                let detail: Vec<String> =
                    check.into_iter().chain(self.attention(summary)).collect();
                Verdict::Ended(Ending::awaiting_reply(code, &message, detail.join("\n").trim()))
            }
            None => self.by_exit(summary, ending),
        };
        if let Verdict::Ended(ending) = &mut verdict {
            declared.attach_to(&mut ending.reason);
        }
        verdict
    }

    fn by_exit(self, summary: &Summary, ending: Ending) -> Verdict {
        // Codex can exit with 0 after a failed turn. The exit code of a script that calls an agent stands.
        if ending.exit_code == 0 && !(self.agent.is_some() && summary.has_failed()) {
            return Verdict::Ended(ending.needing_attention(self.attention(summary)));
        }
        let may_start_over =
            self.settings.reply_to().is_none() || self.settings.options.new_session;
        if summary.has_lost_session() && self.has_resumed && may_start_over {
            return Verdict::StartOver;
        }
        if let Some(agent) = self.agent {
            return self.failed(agent, summary, ending);
        }
        match self.behind_li.zip(summary.failure()) {
            Some((agent, failure)) if self.closes_account(failure.cause) => {
                self.account_problem(li::login(agent), failure.cause, &failure.message)
            }
            _ => Verdict::Ended(ending),
        }
    }

    fn failed(&self, agent: &Agent, summary: &Summary, ending: Ending) -> Verdict {
        let exit_code = if ending.exit_code == 0 { 1 } else { ending.exit_code };
        let stopped = |fault, why: &str| {
            let code = match payment::decide(Setback::Agent(fault)) {
                Payment::Refused(_) => ReasonCode::NOT_RETRYABLE,
                Payment::Attempt | Payment::Repair => ReasonCode::EXIT_NONZERO,
            };
            Verdict::Ended(Ending::of_agent(code, exit_code, why))
        };
        let failure = summary.failure();
        let options = self.settings.agent.as_ref();
        let is_stopped_by_budget =
            failure.as_ref().is_some_and(|failure| failure.cause == Cause::Budget);
        if let Some(budget) = options.and_then(|options| options.budget)
            && (is_stopped_by_budget || self.spent >= budget)
        {
            let also =
                if summary.has_finished() { ", and the completion check failed" } else { "" };
            return stopped(AgentFault::BudgetSpent, &(Verdict::exhausted(budget) + also));
        }
        let refusal = || Some(Failure::new(Cause::Permanent, &summary.refusal(options)?));
        let Some(Failure { cause, message }) = failure.or_else(refusal) else {
            // Events and warnings do not explain a crash or a failed check.
            let detail = if exit_code < 0 { String::new() } else { summary.tail() };
            let has_events = summary.session().is_some();
            return Verdict::Ended(if has_events {
                Execution { exit_code, detail }.into()
            } else {
                ending
            });
        };
        match cause {
            _ if self.closes_account(cause) => self.account_problem(agent.login, cause, &message),
            Cause::SessionLost if self.settings.reply_to().is_some() => {
                let why = format!("the session to reply to is lost: {message}");
                let mut verdict = stopped(AgentFault::SessionLost, &why);
                if let Verdict::Ended(Ending { reason, .. }) = &mut verdict {
                    reason.set_grounds(&Grounds { is_session_lost: true, ..reason.grounds() });
                }
                verdict
            }
            Cause::Budget => stopped(AgentFault::BudgetSpent, &message),
            Cause::Permanent => {
                let has_default_retries = options.is_some_and(|options| options.access.is_some());
                stopped(AgentFault::Permanent { has_default_retries }, &message)
            }
            _ => stopped(AgentFault::Other, &message),
        }
    }

    fn closes_account(&self, cause: Cause) -> bool {
        cause.is_of_account() && !self.limits.is_empty()
    }

    /// `login` says how to log in to the agent.
    fn account_problem(&self, login: &str, cause: Cause, message: &str) -> Verdict {
        let fix = match cause {
            Cause::Login => login,
            Cause::Credit => "add credit to the account or raise its spend limit",
            _ => "restore the account's access or switch to another account",
        };
        Verdict::AccountProblem(storable(&format!(
            "{}; {fix}. A task probes the account after 5 minutes and then hourly; to continue at once {}",
            shortened_to_bytes(message, 160),
            self.reopening()
        )))
    }

    fn reopening(&self) -> String {
        let commands: Vec<String> =
            self.limits.iter().map(|name| format!("`leasehold limit open {name}`")).collect();
        let keys = if self.settings.studio.is_some() {
            // With --refresh-keys, new runs would still get Studio's old key.
            " or restart Studio (with the new key, if that has changed)"
        } else if self.settings.snapshot.is_some() {
            " (with --refresh-keys if the key has changed)"
        } else {
            ""
        };
        format!("run {}{keys}", commands.join(" and "))
    }

    fn attention(self, summary: &Summary) -> impl Iterator<Item = String> {
        let mut denied = self.denied_before;
        denied.retain(|tool| !summary.denied().contains(tool));
        denied.extend_from_slice(summary.denied());
        let sandbox = self.sandbox_fault.map(|fault| {
            let why = &fault.message;
            format!("the sandbox could not start, so commands failed ({why}); {}", fault.remedy())
        });
        let denied = summary.denied_calls.warning(denied, self.settings);
        let of_hook = summary.hook_warning.clone();
        // Only an agent with an access level was asked to name its outcome.
        let retracted = self.settings.access().and(summary.retracted.as_ref());
        let retracted =
            retracted.map(|words| format!("it called itself done, although it had said: {words}"));
        let silent = (self.agent.is_some() && summary.is_cut_short())
            .then(|| "the agent reported no result".into());
        let unknown = self.settings.access().and(summary.answer()).and_then(unknown_outcome);
        let unknown = unknown.map(|outcome| format!("the agent's outcome is `{outcome}`"));
        // In a worktree, git shows whether an editing agent has changed a file, and that is reported instead.
        let is_inspected =
            self.settings.worktree.is_some() && self.settings.access() >= Some(Access::Edit);
        let empty = (self.agent.is_some() && !is_inspected && summary.has_empty_answer())
            .then(|| EMPTY_ANSWER.into());
        [unknown, retracted, sandbox, denied, of_hook, silent, empty, self.leftovers]
            .into_iter()
            .flatten()
    }
}
