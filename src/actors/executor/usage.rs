//! Stores the weekly usage that an agent reports, while it runs and before its outcome frees its slot.

use std::convert::Infallible;
use std::future::pending;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use tokio::time::{sleep, timeout};
use tracing::warn;

use crate::actors::services::Services;
use crate::actors::services::patience::until_answered;
use crate::agents::{Agent, Summary, rollout};
use crate::domain::limit::{LONGEST_PAUSE, used};
use crate::domain::quota::WeeklyUsage;
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::environment::Environment;
use crate::guardian::{AttemptDir, LogStream, TaskDir};
use crate::off_thread::off_thread;
use crate::store::ops::{RecordUsage, find_settings, find_task};
use crate::store::{Lane, Run, StoreError};

/// The time between two polls of a running attempt doubles within these bounds.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_secs(30);
/// The home of Codex may be on a dead mount.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// How much of the end of a running attempt's output is read.
const TAIL: u64 = 256 << 10;

/// Polls a running attempt, so that other tasks need not wait for its end to learn the usage.
pub(super) async fn watch(services: &Services, attempt: &Attempt) -> Infallible {
    let mut interval = MIN_INTERVAL;
    sleep(interval).await;
    let Some(task) = services.read(|| find_task(attempt.task_id.clone())).await else {
        return pending().await;
    };
    let stored = services.read(|| find_settings(task.id.clone())).await;
    let settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
    let mut meter = Meter::new(attempt, &task, settings);
    // Its arguments may be large.
    drop(task);
    while meter.record(services, None).await {
        sleep(interval).await;
        interval = (interval * 2).min(MAX_INTERVAL);
    }
    pending().await
}

/// A reading, with the name of its agent.
type Reading = (&'static str, WeeklyUsage);

/// Reads the usage of one attempt.
#[derive(Clone)]
pub(super) struct Meter {
    attempt: Attempt,
    kind: String,
    limits: Vec<String>,
    settings: TaskSettings,
    recorded: Vec<Reading>,
}

impl Meter {
    pub fn new(attempt: &Attempt, task: &Run, settings: TaskSettings) -> Meter {
        let needs = task.required_capabilities.as_ref().map_or("", |needs| &needs.0);
        let (kind, limits) = (task.action_kind.clone(), used(needs).map(str::to_owned).collect());
        Meter { attempt: attempt.clone(), kind, limits, settings, recorded: Vec::new() }
    }

    /// Stores new readings. `streamed` is the last one in the whole output, if that was read. Returns whether to poll again.
    pub async fn record(&mut self, services: &Services, streamed: Option<WeeklyUsage>) -> bool {
        if self.limits.is_empty() {
            return false;
        }
        let (meter, slots) = (self.clone(), services.slot_paths());
        let read = off_thread(move || meter.read(&slots, streamed));
        let Ok(Ok(read)) = timeout(READ_TIMEOUT, read).await else { return false };
        let Some((started_at, readings)) = read else { return true };
        let at = services.clock.now();
        let started_at = at - started_at.elapsed().unwrap_or_default().as_secs_f64();
        for &(agent, mut usage) in &readings {
            if usage.resets_at <= at || self.recorded.contains(&(agent, usage)) {
                continue;
            }
            usage.resets_at = usage.resets_at.min(at + LONGEST_PAUSE);
            let record = RecordUsage { limits: self.limits_of(agent), usage, started_at, at };
            let write = async || match services.writer.write(record.clone(), Lane::Second).await {
                Err(error @ StoreError::Sql { .. }) => {
                    warn!(%error, "cannot store the weekly usage");
                    Ok(())
                }
                answer => answer,
            };
            until_answered("store the weekly usage", write).await;
            services.due.wake();
        }
        self.recorded = readings;
        true
    }

    /// A flow may run several agents, and the usage of one says nothing about the limit of another.
    fn limits_of(&self, agent: &str) -> Vec<(String, bool)> {
        let accounts = [self.settings.account.as_deref(), Some(&self.kind), Some(agent)];
        let own = self.limits.iter().filter(|name| *name == agent || Agent::named(name).is_none());
        own.map(|name| (name.clone(), accounts.contains(&Some(name)))).collect()
    }

    /// Returns when the attempt began, and its latest readings. This blocks.
    fn read(
        &self,
        slots: &[PathBuf],
        streamed: Option<WeeklyUsage>,
    ) -> Option<(SystemTime, Vec<Reading>)> {
        let Attempt { task_id, attempt } = &self.attempt;
        let (slot, dir) = slots.iter().find_map(|slot| {
            Some((slot, AttemptDir::find(slot, task_id, (*attempt).into()).ok()??))
        })?;
        let (events, session) =
            match TaskDir::of(slot, task_id).and_then(|dir| dir.li_report(*attempt)) {
                Some(li) => (li.usage_event, li.codex_session),
                None => {
                    let session = dir.session()?;
                    let may_be_codex = dir.agent().is_none_or(|agent| agent.name == "codex");
                    (dir.end_of(LogStream::Stdout, TAIL).ok(), may_be_codex.then_some(session))
                }
            };
        let started_at = dir.made_at().ok()?;
        let claude = streamed.or_else(|| Summary::of(None, &events?, "").weekly_usage);
        let codex = session.and_then(|session| {
            rollout::weekly_usage(&self.codex_home()?, &session, started_at.try_into().ok()?)
        });
        let readings = [Some("claude").zip(claude), Some("codex").zip(codex)];
        Some((started_at, readings.into_iter().flatten().collect()))
    }

    fn codex_home(&self) -> Option<PathBuf> {
        let settings = &self.settings;
        let saved = settings.snapshot.as_ref().and_then(|path| Environment::load(path).ok());
        let variable = |name: &str| {
            let own = settings.env.get(name).or(settings.shell.get(name)).map(PathBuf::from);
            own.or_else(|| Some(saved.as_ref()?.get(name)?.into()))
                .or_else(|| std::env::var_os(name).map(PathBuf::from))
                .filter(|path| !path.as_os_str().is_empty())
        };
        let home = variable("CODEX_HOME").or_else(|| Some(variable("HOME")?.join(".codex")))?;
        Some(PathBuf::from(settings.cwd.as_deref().unwrap_or_default()).join(home))
    }
}
