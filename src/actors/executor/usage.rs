//! Records an attempt's quota usage and payer, while it runs and again before its slot is freed.

use std::future::pending;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use tokio::time::{sleep, timeout};
use tracing::warn;

use super::bounds::{READ_TIMEOUT, variables};
use crate::actors::services::Services;
use crate::actors::services::patience::until_answered;
use crate::agents::{AccountState, Agent, Cause, Summary, codex_home, rollout};
use crate::domain::limit::{LONGEST_PAUSE, used};
use crate::domain::model_limit::is_model_limit;
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::environment::{Variables, of_task};
use crate::guardian::{AttemptDir, LogStream, TaskDir};
use crate::launch::agent::bill;
use crate::off_thread::off_thread;
use crate::store::ops::{
    AccountWorks, Operation, RecordBill, RecordModelUsage, RecordUsage, find_settings, find_task,
};
use crate::store::{Lane, Run, StoreError};

/// The time between two polls of a running attempt doubles within these bounds.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_secs(30);
/// How much of the end of a running attempt's output is read.
const TAIL: u64 = 256 << 10;

/// Polls a running attempt, so that other tasks need not wait for its end to learn the usage.
pub(super) async fn watch(services: &Services, attempt: &Attempt) -> ! {
    let mut interval = MIN_INTERVAL;
    sleep(interval).await;
    let Some(task) = services.read(|| find_task(attempt.task_id.clone())).await else {
        pending().await
    };
    let stored = services.read(|| find_settings(task.id.clone())).await;
    let settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
    let mut meter = Meter::new(services, attempt, &task, settings);
    // Its arguments may be large.
    drop(task);
    while !meter.limits.is_empty() && meter.record(services, None).await {
        sleep(interval).await;
        interval = (interval * 2).min(MAX_INTERVAL);
    }
    pending().await
}

/// What an attempt has shown so far.
#[derive(Clone, Default)]
struct Reading {
    started_at: Option<SystemTime>,
    /// By the name of the agent. A flow may run several.
    accounts: Vec<(&'static str, AccountState)>,
    /// Who is billed according to the task's environment.
    predicted: Option<Payer>,
    /// The model that the task asks for, if that has a quota of its own.
    model: Option<String>,
    response: Response,
}

/// How far the provider has accepted an attempt.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Response {
    #[default]
    Unknown,
    /// The login works, but a quota is used up.
    OutOfQuota,
    Answered,
}

/// Reads the account of one attempt.
#[derive(Clone)]
pub(super) struct Meter {
    attempt: Attempt,
    kind: String,
    /// The agent that is the task's own program.
    agent: Option<&'static Agent>,
    /// The agent whose output it writes, with the words of its command.
    format: Option<(&'static Agent, Vec<String>)>,
    limits: Vec<String>,
    settings: TaskSettings,
    recorded: Reading,
}

impl Meter {
    pub fn new(
        services: &Services,
        attempt: &Attempt,
        task: &Run,
        settings: TaskSettings,
    ) -> Meter {
        let needs = task.required_capabilities.as_ref().map_or("", |needs| &needs.0);
        let (kind, limits) = (task.action_kind.clone(), used(needs).map(str::to_owned).collect());
        let (args, adapters) = (task.action_args.value(), &services.config.launch.adapters);
        let agent = args.as_object().and_then(|args| adapters.direct_agent(&kind, args));
        let format = args.as_object().and_then(|args| {
            Some((adapters.agent_of(&kind, args)?, adapters.words_of(&kind, args)))
        });
        let recorded = Reading::default();
        Meter { attempt: attempt.clone(), kind, agent, format, limits, settings, recorded }
    }

    /// Stores the final readings of an ended attempt and returns one, preferring a billed account.
    pub async fn finish(
        mut self,
        services: &Services,
        summary: &Summary,
        has_succeeded: bool,
    ) -> AccountState {
        let response = if summary.failure().is_some_and(|it| it.cause == Cause::UsageLimit) {
            Response::OutOfQuota
        } else {
            Response::Unknown
        };
        let has_answer = has_succeeded || summary.has_answered();
        let response = if has_answer { Response::Answered } else { response };
        self.record(services, Some((summary.account, response))).await;
        let Reading { accounts, predicted, .. } = self.recorded;
        let state = accounts.into_iter().map(|(_, state)| state).max_by_key(|state| state.payer);
        let state = state.unwrap_or(summary.account);
        let payer = match state.payer {
            // An agent may report a cloud provider's credentials as a plain API key.
            None | Some(Payer::Key) => state.payer.max(predicted),
            reported => reported,
        };
        AccountState { payer, ..state }
    }

    /// Stores new readings. `ended` is from the whole output, if that was read. Returns whether to poll again.
    async fn record(
        &mut self,
        services: &Services,
        ended: Option<(AccountState, Response)>,
    ) -> bool {
        let (meter, slots) = (self.clone(), services.slot_paths());
        let worker = variables(&services.config.launch);
        let read = off_thread(move || meter.read(&slots, worker, ended));
        let Ok(Ok(reading)) = timeout(READ_TIMEOUT, read).await else { return false };
        let at = services.clock.now();
        let elapsed = reading.started_at.and_then(|time| time.elapsed().ok()).unwrap_or_default();
        for &(agent, state) in &reading.accounts {
            let limits = self.limits_of(agent);
            if limits.is_empty() || self.recorded.accounts.contains(&(agent, state)) {
                continue;
            }
            let started_at = at - elapsed.as_secs_f64();
            if let Some(usage) = current(state.weekly_usage, at) {
                store(services, RecordUsage { limits: limits.clone(), usage, started_at, at })
                    .await;
            }
            if let Some((usage, model)) = current(state.model_usage, at).zip(reading.model.clone())
            {
                let limits = limits.iter().map(|(name, _)| name.clone()).collect();
                store(services, RecordModelUsage { limits, model, usage, started_at, at }).await;
            }
            let Some(payer) = state.payer.filter(|payer| payer.is_billed()) else { continue };
            let is_extra = payer == Payer::ExtraUsage;
            let until = state.exhausted_until.filter(|_| is_extra);
            let until = until.map(|until| until.min(at + LONGEST_PAUSE));
            // If the bill was predicted, each affected task is held at launch, so the limit can stay open.
            if is_extra || reading.predicted.is_none() {
                let limits = limits.into_iter().map(|(name, _)| name).collect();
                store(services, RecordBill { limits, payer, until }).await;
            }
        }
        if reading.response > self.recorded.response && !self.limits.is_empty() {
            let (limits, task_id) = (self.limits.clone(), self.attempt.task_id.clone());
            let has_quota = reading.response == Response::Answered;
            store(services, AccountWorks { limits, task_id, has_quota, at }).await;
        }
        self.recorded = reading;
        true
    }

    /// A flow may run several agents, and the usage of one says nothing about the limit of another.
    fn limits_of(&self, agent: &str) -> Vec<(String, bool)> {
        let accounts = [self.settings.account.as_deref(), Some(&self.kind), Some(agent)];
        let own = self.limits.iter().filter(|name| *name == agent || Agent::named(name).is_none());
        let own = own.filter(|name| !is_model_limit(name));
        own.map(|name| (name.clone(), accounts.contains(&Some(name)))).collect()
    }

    /// This blocks.
    fn read(
        &self,
        slots: &[PathBuf],
        worker: Variables,
        ended: Option<(AccountState, Response)>,
    ) -> Reading {
        let (Attempt { task_id, attempt }, cwd) = (&self.attempt, self.settings.cwd.as_deref());
        let found = slots.iter().find_map(|slot| {
            Some((slot, AttemptDir::find(slot, task_id, (*attempt).into()).ok()??))
        });
        let (mut tail, mut session, mut started_at) = (Summary::default(), None, None);
        if let Some((slot, dir)) = found {
            started_at = dir.made_at().ok();
            if let Some(li) =
                TaskDir::of(slot, task_id).and_then(|dir| dir.li_report(&self.attempt))
            {
                (tail, session) = (li.summary(None), li.codex_session());
            } else if let Some(own) = dir.session() {
                tail =
                    Summary::of(None, &dir.end_of(LogStream::Stdout, TAIL).unwrap_or_default(), "");
                session = dir.agent().is_none_or(|agent| agent.name == "codex").then_some(own);
            }
        }
        let whole = ended.map(|(state, _)| state).filter(|it| *it != AccountState::default());
        let codex = session.and_then(|session| {
            let home = codex_home(&of_task(&self.settings, worker.clone()), cwd)?;
            rollout::account(&home, &session, started_at?.try_into().ok()?)
        });
        let accounts = [("claude", whole.or(Some(tail.account))), ("codex", codex)];
        let accounts = accounts.into_iter().filter_map(|(name, state)| Some((name, state?)));
        let accounts: Vec<_> = accounts.filter(|(_, it)| *it != AccountState::default()).collect();
        let has_model_usage = accounts.iter().any(|(_, it)| it.model_usage.is_some());
        let model = self.format.as_ref().filter(|_| has_model_usage).map(|(agent, command)| {
            agent.requested_model(command, &self.settings, &of_task(&self.settings, worker.clone()))
        });
        let is_exhausted = accounts.iter().any(|(_, it)| it.exhausted_until.is_some());
        let response = match ended {
            Some((_, Response::Unknown)) if is_exhausted => Response::OutOfQuota,
            Some((_, response)) => response,
            None if tail.has_answered() => Response::Answered,
            None => Response::Unknown,
        };
        let predict = || bill(self.agent?, &self.settings, worker).billed_to();
        Reading {
            started_at,
            predicted: self.recorded.predicted.or_else(predict),
            model,
            response,
            accounts,
        }
    }
}

/// A reading whose week is not over.
fn current(usage: Option<WeeklyUsage>, now: f64) -> Option<WeeklyUsage> {
    let mut usage = usage.filter(|usage| usage.resets_at > now)?;
    usage.resets_at = usage.resets_at.min(now + LONGEST_PAUSE);
    Some(usage)
}

async fn store<T>(services: &Services, record: T)
where
    T: Operation<Output = ()> + Clone + Send + 'static,
{
    let write = async || match services.writer.write(record.clone(), Lane::Second).await {
        Err(error @ StoreError::Sql { .. }) => {
            warn!(%error, "cannot {}", T::NAME);
            Ok(())
        }
        answer => answer,
    };
    until_answered(T::NAME, write).await;
    services.due.wake();
}
