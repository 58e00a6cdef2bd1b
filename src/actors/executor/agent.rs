//! Loads an agent's context before an attempt, and builds its report afterwards.

use tracing::warn;

use super::{bounds, host, outage};
use crate::actors::sandbox;
use crate::actors::services::Services;
use crate::agents::instruction::without_subject;
use crate::agents::{
    Agent, Briefing, Circumstances, MissingCost, Summary, Unchecked, Verdict, contains_home, recap,
    reported_fault,
};
use crate::config::host_name;
use crate::domain::agent_options::Access;
use crate::domain::batch::is_batch_limit;
use crate::domain::capability::{REJECTED, host_of_worker};
use crate::domain::ending::{Cost, Ending, rounded_usd, storable};
use crate::domain::erased::Sort;
use crate::domain::json::{self, Value};
use crate::domain::kinds::COMMAND;
use crate::domain::limit::used;
use crate::domain::merge::REPAIR_LIMIT;
use crate::domain::model_limit::is_model_limit;
use crate::domain::payer::Payer;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::{Attempt, ClaimedTask};
use crate::domain::settings::TaskSettings;
use crate::domain::standing::Standing;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::execution::LaunchFailure;
use crate::guardian::TaskDir;
use crate::off_thread::off_thread;
use crate::process::namespaces::{Fault, Refused};
use crate::store::ops::{
    AgentReport, AgentRun, AttemptEnd, Conversation, Outcome, agent_result, conversation_of,
    find_conversation, find_task, list_limits, task_history,
};
use crate::store::{HistoryEntry, JsonText, Run, StoreUrl};
use crate::studio;
use crate::worktree::remove_config_lock;

/// Reads what an attempt must know of earlier attempts and of its conversation.
pub(super) async fn brief(
    services: &Services,
    task: &ClaimedTask,
    settings: &mut TaskSettings,
) -> Result<Briefing, LaunchFailure> {
    let mut briefing = Briefing::of(settings);
    let lacks_directory = settings.cwd.is_none() && settings.access() >= Some(Access::Edit);
    if let Some(id) = &briefing.options.reply_to {
        let conversation = services.read(|| find_conversation(id.clone())).await;
        if let Some(conversation) = &conversation {
            settings.cwd.get_or_insert(conversation.directory.clone());
        }
        if settings.options.new_session {
            briefing.earlier_turns = Some(earlier_turns(services, &task.id).await);
        } else {
            let why = "there is no session to reply to, since the first task never began one";
            let conversation = conversation.ok_or_else(|| LaunchFailure::Final(why.into()))?;
            briefing.session = Some(conversation.session);
        }
        let parent = services
            .read(|| find_task(task.id.clone()))
            .await
            .and_then(|reply| reply.chain_parent_id);
        let parent = services.read(|| find_task(parent.clone().unwrap_or_default())).await;
        briefing.follows_failed_check = parent.is_some_and(|parent| parent.has_failed_check());
    }
    briefing.directory = directory(settings);
    // The server refuses such a task, but the library and earlier releases can store one.
    if lacks_directory && contains_home(&briefing.directory) {
        return Err(LaunchFailure::Final(format!(
            "the agent may edit files but has no directory, so it would run in {}; queue it again with --cwd",
            briefing.directory
        )));
    }
    if task.lease_attempts == 1 {
        return Ok(briefing);
    }
    let history = services.read(|| task_history(task.id.clone())).await;
    briefing.unchecked = unchecked(services, task, &history).await;
    if briefing.unchecked.is_some() {
        return Ok(briefing);
    }
    if Standing::of(task.required_capabilities.as_deref().unwrap_or_default()).is_check_only {
        // It bypassed its limits' bounds as a check-only attempt, so it must not call the model.
        return Err(LaunchFailure::NotHere("its agent has to run again".into()));
    }
    let earlier = services.read(|| agent_result(task.id.clone())).await;
    if let Some(budget) = &mut briefing.options.budget {
        let left = rounded_usd(*budget - usd(earlier.cost));
        if left <= 0.0 {
            return Err(LaunchFailure::Final(Verdict::exhausted(*budget)));
        }
        *budget = left;
    }
    if let Some((reason, has_failed_check)) = history.iter().rev().find_map(retry_reason) {
        briefing.retry_reason = Some(reason);
        briefing.check_output = has_failed_check.then(|| earlier.check_output.unwrap_or_default());
    }
    Ok(briefing)
}

/// The prompts and answers before a reply, as text for a new session.
async fn earlier_turns(services: &Services, reply_id: &str) -> String {
    let mut tasks = Vec::new();
    for id in services.read(|| conversation_of(reply_id.to_owned())).await {
        tasks.extend(services.read(|| find_task(id.clone())).await);
    }
    tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
    let mut turns = Vec::new();
    for task in tasks.iter().take_while(|task| task.id != reply_id) {
        let result = services.read(|| agent_result(task.id.clone())).await;
        // The user has taken that message back.
        if task.state() == Some(Status::Cancelled) && result.session.is_none() {
            continue;
        }
        let args = task.action_args.value();
        let prompt = args.as_object().and_then(|args| args.get("prompt")?.as_str());
        turns.push(recap::Exchange {
            prompt: prompt.unwrap_or_default().into(),
            answer: result.answer,
        });
    }
    recap::of(&turns)
}

/// The briefing of a task that is no coding agent. Its experiments may have been interrupted too.
pub(super) async fn brief_command(
    services: &Services,
    task: &ClaimedTask,
    settings: &TaskSettings,
) -> Briefing {
    let mut briefing = Briefing::default();
    if task.lease_attempts > 1 && settings.proves() {
        let history = services.read(|| task_history(task.id.clone())).await;
        briefing.unchecked = unchecked(services, task, &history).await;
    }
    briefing
}

/// The finished work of the previous attempt, if a shutdown has ended that, or its check had passed. Otherwise the agent may have
/// something to mend.
async fn unchecked(
    services: &Services,
    task: &ClaimedTask,
    history: &[HistoryEntry],
) -> Option<Unchecked> {
    let previous = history.iter().rfind(|entry| ends_attempt(entry))?;
    let directory = TaskDir::of(services.slots.first()?.path(), &task.id)?;
    let work = off_thread(move || directory.unchecked()).await.ok()??;
    let is_finished =
        work.begun_proofs > 0 || previous.reason_code == ReasonCode::SHUTDOWN.as_str();
    let is_latest = work.request == task.request() && work.attempt + 1 == task.lease_attempts;
    // That agent could run no command, so its work is not finished.
    let lacked_sandbox = previous.reason_code == ReasonCode::SANDBOX.as_str();
    (is_finished && is_latest && !lacked_sandbox).then_some(work)
}

fn ends_attempt(entry: &HistoryEntry) -> bool {
    entry.previous_status.as_deref() == Some(Status::Running.as_str())
}

/// Why an attempt ended and whether it missed its contract, unless it never got to the work.
fn retry_reason(entry: &HistoryEntry) -> Option<(String, bool)> {
    let is_idle = [ReasonCode::START_FAILED, ReasonCode::SESSION_LOST, ReasonCode::MODEL_LIMIT]
        .map(ReasonCode::as_str)
        .contains(&&*entry.reason_code);
    if is_idle || entry.outage().is_some() || !ends_attempt(entry) {
        return None;
    }
    if entry.reason_code == ReasonCode::ACCOUNT.as_str() {
        // The stored reason has instructions for the user, which the agent must not follow.
        return Some(("the provider rejected the account".into(), false));
    }
    let summary = entry.reason_summary.as_deref()?;
    let grounds =
        stored_text::grounds(entry.evidence_refs.as_ref().map(|it| &*it.0), Some(summary));
    Some((grounds.failure.unwrap_or_else(|| summary.into()), grounds.unmet.is_some()))
}

fn directory(settings: &TaskSettings) -> String {
    let of_worker =
        || std::env::current_dir().unwrap_or_else(|_| "/".into()).to_string_lossy().into_owned();
    settings.cwd.clone().unwrap_or_else(of_worker)
}

fn usd(cost: Option<Cost>) -> f64 {
    cost.and_then(|cost| cost.usd).unwrap_or(0.0)
}

/// An attempt that has ended, with its task.
pub(super) struct Ended<'a> {
    pub attempt: &'a Attempt,
    pub task: &'a Run,
    pub settings: &'a TaskSettings,
    /// Absent if the task has no format. Its command may still call an agent.
    pub agent: Option<&'static Agent>,
    pub summary: &'a Summary,
    /// Whether the attempt was given a session of an earlier one.
    pub has_resumed: bool,
    /// The agent that has failed inside `li`. A step of a flow may use another one than its task.
    pub behind_li: Option<&'static Agent>,
    pub payer: Option<Payer>,
    /// Whether the task has called `leasehold park`.
    pub has_asked_for_pause: bool,
}

impl Ended<'_> {
    /// Corrects the outcome and the cost by what the agent has reported.
    pub async fn report(
        &self,
        services: &Services,
        outcome: &mut Outcome,
        end: Option<&mut AttemptEnd>,
    ) -> AgentReport {
        let Ended { attempt, settings, summary, .. } = *self;
        let (conversation, cost) = self.conversation(services).await;
        let leftovers = end.and_then(|end| {
            end.usage.cost = cost;
            end.usage.leftovers_in_words()
        });
        let has_failed_check = summary.has_finished()
            && matches!(outcome, Outcome::Ended(ending) if ending.exit_code != 0);
        // Only an agent with an access level was asked to name its outcome.
        let declared = settings.access().and_then(|_| summary.declared());
        let answer = declared.as_ref().map(|(_, rest)| rest.as_str()).or(summary.answer());
        let is_committed = settings.worktree.is_some() && settings.access() >= Some(Access::Edit);
        let (subject, rest) = answer.filter(|_| is_committed).map(without_subject).unzip();
        let answer = rest.as_deref().or(answer);
        let sandbox_fault = self.after_sandbox(services).await;
        Box::pin(self.blame_machine(services, sandbox_fault.as_ref(), outcome)).await;
        let run = AgentRun {
            task_id: attempt.task_id.clone(),
            attempt: attempt.attempt,
            ended_at: services.clock.now(),
            format: self.agent.map(|agent| agent.name.into()),
            session: summary.session().map(str::to_owned),
            answer: answer.map(storable),
            subject: subject.flatten().as_deref().map(storable),
            denied: JsonText(json::dumps(&summary.denied())),
            check_output: has_failed_check.then(|| storable(&summary.tail())),
            is_cut_short: match summary.missing_cost(cost) {
                Some(MissingCost::UntilNextReport) => AgentRun::UNTIL_NEXT_REPORT,
                missing => missing.is_some().into(),
            },
            payer: self.payer.map(|payer| payer.as_str().into()),
        };
        let is_out_of_quota =
            matches!(outcome, Outcome::Parked { .. }) && !self.has_asked_for_pause;
        let mut report = AgentReport { run, conversation, closes: None, is_out_of_quota };
        let Outcome::Ended(ending) = outcome else { return report };
        let (earlier, limits) =
            (services.read(|| agent_result(attempt.task_id.clone())).await, self.limits());
        let circumstances = Circumstances {
            agent: self.agent,
            behind_li: self.behind_li,
            settings,
            has_resumed: self.has_resumed,
            limits: &limits,
            spent: rounded_usd(usd(earlier.cost) + usd(cost)),
            denied_before: earlier.denied,
            leftovers,
            sandbox_fault,
            declared,
        };
        *outcome = match circumstances.verdict(summary, Ending::clone(ending)) {
            Verdict::Ended(ending) => Outcome::Ended(ending),
            Verdict::StartOver => Outcome::Requeued(Reason::new(
                ReasonCode::SESSION_LOST,
                "the agent's session is lost; starting over",
            )),
            Verdict::AccountProblem(_) if self.is_rejected_alone(services).await => {
                let message = summary.failure().map(|failure| failure.message).unwrap_or_default();
                let why = format!("its key is rejected, unlike that of other tasks: {message}");
                let mut ending = Ending::of_agent(ReasonCode::EXIT_NONZERO, 1, &why);
                outage::excuse(&mut ending);
                Outcome::Ended(ending)
            }
            Verdict::AccountProblem(mut why) => {
                bounds::mark(services, &attempt.task_id, REJECTED, true).await;
                if host::is_among_others(services, &attempt.task_id, settings).await {
                    why = format!("on {}: {why}", host_name());
                }
                warn!(why, "closing the limit of the account");
                report.closes = Some((limits, why.clone()));
                Outcome::Requeued(Reason::new(ReasonCode::ACCOUNT, why))
            }
        };
        report
    }

    /// Whether another task's probe has succeeded since this task was rejected, which means that only its own key is bad.
    async fn is_rejected_alone(&self, services: &Services) -> bool {
        let history = services.read(|| task_history(self.task.id.clone())).await;
        let earlier = history.iter().rfind(|entry| ends_attempt(entry) && entry.outage().is_none());
        let rejected = earlier.filter(|entry| entry.reason_code == ReasonCode::ACCOUNT.as_str());
        let Some(rejected) = rejected.filter(|_| !self.summary.has_answered()) else {
            return false;
        };
        let (names, since) = (self.limits(), rejected.created_at..=services.clock.now());
        services.read(list_limits).await.iter().any(|(limit, _)| {
            names.contains(&limit.name) && limit.closed_until.is_some_and(|at| since.contains(&at))
        })
    }

    /// Pauses the tasks from `todo` if the agent has ended its turn, and its sandbox has started none of its commands.
    async fn blame_machine(
        &self,
        services: &Services,
        fault: Option<&Fault>,
        outcome: &mut Outcome,
    ) {
        let Ended { task, settings, summary, .. } = *self;
        let (Some(agent), Some(fault), Outcome::Ended(_)) = (self.agent, fault, &*outcome) else {
            return;
        };
        // If others have run, the error came from one command, such as a test that uses bubblewrap itself.
        if summary.has_finished()
            && summary.started_commands <= 0
            && let Some(requeued) =
                sandbox::pause_todo(services, &task.id, settings, agent, fault).await
        {
            *outcome = requeued;
        }
    }

    /// Cleans up after a sandbox that was killed, or returns why it could not start.
    async fn after_sandbox(&self, services: &Services) -> Option<Fault> {
        let (agent, settings, summary) = (self.agent?, self.settings, self.summary);
        if !summary.has_finished() && settings.worktree.is_none() {
            let directory = directory(settings);
            off_thread(move || remove_config_lock(directory.as_ref())).await.ok()?;
        }
        // Codex prints no event for a command whose sandbox fails.
        if summary.has_run_command
            || !summary.has_finished()
            || settings.access() != Some(Access::Edit)
        {
            return summary.sandbox_fault.clone().map(reported_fault);
        }
        let here = sandbox::surroundings(services, settings);
        let fault = off_thread(move || agent.sandbox_fault(&here)).await.ok()??;
        // Only Claude Code nests, and it would have reported a command that failed so.
        (fault.refused != Refused::Nesting).then_some(fault)
    }

    /// Returns the conversation as it is now, and the cost of this attempt alone.
    async fn conversation(&self, services: &Services) -> (Option<Conversation>, Option<Cost>) {
        let Some(session) = self.summary.session() else { return (None, self.summary.cost(None)) };
        let id = self.settings.reply_to().unwrap_or(&self.task.id);
        let before = services.read(|| find_conversation(id.to_owned())).await;
        let counted =
            before.filter(|before| before.session == session).map(|before| before.counted());
        let total = self.summary.session_total().or(counted);
        let is_shared = matches!(services.config.store, StoreUrl::Postgres(_));
        let conversation = Conversation {
            id: id.to_owned(),
            session: session.to_owned(),
            host: is_shared.then(|| host_of_worker(&services.worker_id).to_owned()),
            directory: directory(self.settings),
            input_tokens: total.map_or(0, |total| total.input_tokens),
            output_tokens: total.map_or(0, |total| total.output_tokens),
            cost_usd: usd(total),
        };
        // Before a reply, the user may have continued the session in a terminal. That is not the cost of the reply.
        let counted = counted.filter(|_| self.attempt.attempt > 1 || !self.summary.has_own_cost());
        (Some(conversation), self.summary.cost(counted))
    }

    /// The limits that stand for the task's account: the one that it names as such, or the one with the name of its kind or
    /// program, or else all that it uses.
    pub fn limits(&self) -> Vec<String> {
        let needs = self.task.required_capabilities.as_ref().map_or("", |needs| needs.0.as_str());
        // The caps of Studio, of a batch and of repairs stand for no account, and neither does the limit of one model.
        let uses: Vec<String> = used(needs)
            .filter(|name| !name.starts_with(studio::PREFIX) && !is_batch_limit(name))
            .filter(|name| !name.starts_with(REPAIR_LIMIT) && !is_model_limit(name))
            .map(str::to_owned)
            .collect();
        if let Some(agent) = self.behind_li
            && uses.iter().all(|limit| Agent::named(limit).is_some())
        {
            return vec![agent.name.into()];
        }
        let kind = self.task.action_kind.as_str();
        // The prompt of an agent may mention any limit.
        let args = if self.agent.is_none() || kind == COMMAND {
            self.task.action_args.value()
        } else {
            Value::Null
        };
        let args = json::dumps(&args);
        let names =
            [self.settings.account.as_deref(), Some(kind), self.agent.map(|agent| agent.name)];
        let mut names =
            names.into_iter().flatten().chain(args.split(|c: char| !c.is_ascii_alphanumeric()));
        match names.find(|name| uses.iter().any(|limit| limit == name)) {
            Some(name) => vec![name.to_owned()],
            None => uses,
        }
    }
}
