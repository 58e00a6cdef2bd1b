//! Shows that this worker is alive, and keeps the leases of its tasks.

mod timeouts;

use std::cell::RefCell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use actix::{Actor, AsyncContext, Context, Handler, Message, ResponseFuture, WrapFuture};
use tokio::time::{sleep, timeout};
use tracing::{Instrument, Span, debug, info, warn};

use super::DeathWatch;
use super::orders::{Renewed, StopTask};
use super::services::Services;
use super::state::{StartTrouble, State, Trial};
use crate::config::host_name;
use crate::domain::allow::AllowList;
use crate::domain::gpus::WorkerGpus;
use crate::domain::json;
use crate::domain::kinds::Kinds;
use crate::process::BootTime;
use crate::store::ops::{
    ForgetWorkers, Heartbeat, HostReport, LowerLeases, Renew, ReportGpus, ReportHost, WorkerReport,
    leased_attempts,
};
use crate::store::{JsonText, Lane, StoreError};

/// Workers that were not seen for a week are forgotten, in seconds.
const FORGOTTEN_AFTER: f64 = 7.0 * 24.0 * 3600.0;
const FORGET_EVERY: Duration = Duration::from_secs(3600);
/// How often the clock of leases is read. A new worker gives others
/// [`RENEWAL_WAIT`](crate::domain::clocks::RENEWAL_WAIT) to notice a jump.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// How often unchanged GPUs and obstacles are reported again, in seconds. A failover may have lost them.
const REPORT_AGAIN: f64 = 300.0;
const MAX_OBSTACLES: usize = 50;
/// The pause after a failed renewal.
const RENEW_AGAIN: Duration = Duration::from_millis(250);

/// Writes the heartbeat, unless the last one is young enough.
#[derive(Debug, Message)]
#[rtype(result = "Result<(), StoreError>")]
pub(crate) struct Beat;

/// The last heartbeat, and when it was written by this worker's clock.
type LastBeat = RefCell<Option<(f64, Report)>>;
type Report = (WorkerReport, Option<WorkerGpus>, HostReport);

/// Keeps this worker and its leases alive.
pub(crate) struct HeartbeatActor {
    state: Rc<State>,
    last: Rc<LastBeat>,
    span: Span,
    _watch: DeathWatch,
}

impl HeartbeatActor {
    pub fn new(state: Rc<State>, watch: DeathWatch) -> Self {
        let span = tracing::info_span!("heartbeat");
        HeartbeatActor { state, last: Rc::default(), span, _watch: watch }
    }
}

impl Actor for HeartbeatActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let services = &self.state.services;
        let third = Duration::from_secs_f64(services.config.queue.heartbeat_ttl / 3.0);
        let renewal = Duration::from_secs_f64(services.times.renewal());
        ctx.run_interval(third, |_, ctx| ctx.notify(Beat));
        ctx.run_interval(renewal, |actor, _| actor.state.services.due.renewal.notify_one());
        let state = Rc::clone(&self.state);
        let duties = async move {
            tokio::join!(
                keep_leases(&state),
                check_leases(&state),
                watch_clock(&state),
                forget_workers(&state.services),
            );
        };
        ctx.spawn(duties.instrument(self.span.clone()).into_actor(self));
    }
}

impl Handler<Beat> for HeartbeatActor {
    type Result = ResponseFuture<Result<(), StoreError>>;

    fn handle(&mut self, _: Beat, _: &mut Self::Context) -> Self::Result {
        let _in = self.state.services.enter("heartbeat", &self.span);
        let (state, last) = (Rc::clone(&self.state), Rc::clone(&self.last));
        let written = async move { beat(&state, &last).await };
        Box::pin(written.instrument(self.span.clone()))
    }
}

async fn beat(state: &State, last: &LastBeat) -> Result<(), StoreError> {
    let services = &state.services;
    let at = services.clock.now();
    let third = services.config.queue.heartbeat_ttl / 3.0;
    // After the clock was set back it is due as well.
    let is_due = last.borrow().as_ref().is_none_or(|(last, _)| at - last >= third || at < *last);
    if is_due && services.li.look().await {
        state.services.due.wake();
    }
    if let Some(paths) = services.paths.as_ref().filter(|_| is_due) {
        paths.refresh().await;
    }
    services.gpus.start().await;
    let mut obstacles = services.obstacles().report(at);
    obstacles.truncate(MAX_OBSTACLES);
    let host = HostReport { repositories: services.repositories.urls(), obstacles };
    let report = (report(state), services.gpus.report(), host);
    // A changed report is written at once.
    if !is_due && last.borrow().as_ref().is_some_and(|(_, reported)| *reported == report) {
        return Ok(());
    }
    let heartbeat = Heartbeat {
        worker_id: services.worker_id.clone(),
        capabilities: services
            .config
            .advertise
            .iter()
            .cloned()
            .chain(services.gpus.tokens())
            .collect(),
        targets: services.config.targets.clone(),
        report: Some(report.0.clone()),
        at,
    };
    let written = warn_if_unanswered(services, services.writer.write(heartbeat, Lane::First)).await;
    written.inspect_err(|error| warn!(%error, "no heartbeat"))?;
    let (last_at, (_, gpus, host)) = last.borrow().clone().unwrap_or_default();
    let is_repeated = (at / REPORT_AGAIN).floor() != (last_at / REPORT_AGAIN).floor();
    if report.1 != gpus || is_repeated && gpus.is_some() {
        let gpus = ReportGpus { worker_id: services.worker_id.clone(), gpus: report.1.clone() };
        services.writer.write(gpus, Lane::First).await?;
    }
    if report.2 != host || is_repeated && host != HostReport::default() {
        let host = ReportHost { worker_id: services.worker_id.clone(), report: report.2.clone() };
        services.writer.write(host, Lane::First).await?;
    }
    last.replace(Some((at, report)));
    Ok(())
}

/// A stuck tunnel or pooler still acknowledges packets, so no timeout of TCP ends the wait for an answer.
async fn warn_if_unanswered<T>(services: &Services, write: impl Future<Output = T>) -> T {
    let ttl = Duration::try_from_secs_f64(services.config.queue.heartbeat_ttl);
    let (ttl, mut write) = (ttl.unwrap_or(Duration::MAX), pin!(write));
    if let Ok(answer) = timeout(ttl, &mut write).await {
        return answer;
    }
    warn!(
        waited = ?ttl,
        "the store does not answer, so no task starts; if a connection is stuck, `leasehold restart` replaces it"
    );
    write.await
}

/// What this worker says about itself.
fn report(state: &State) -> WorkerReport {
    let services = &state.services;
    let json = |names: Vec<String>| JsonText(json::dumps(&names));
    let offer = services.current_offer();
    let names = |allowed: AllowList| json(allowed.names().map(str::to_owned).collect());
    WorkerReport {
        kinds: match offer.kinds {
            Kinds::Any => None,
            Kinds::Only(kinds) => Some(json(kinds.into_iter().collect())),
        },
        commands: offer.commands.map(names),
        lease_ttl: Some(services.times.ttl),
        machine: services.machine.clone(),
        trouble: match &*state.trouble.borrow() {
            Some(StartTrouble { trial: Trial::Paused(what), .. }) => Some(what.clone()),
            _ => None,
        },
        left_at: None,
        concurrency: i32::try_from(state.total_concurrency()).ok(),
        host: Some(host_name()),
    }
}

/// Renews all leases whenever that is due.
async fn keep_leases(state: &State) {
    loop {
        state.services.due.renewal.notified().await;
        // The leases may still be ours. Each task goes on until its kill deadline.
        while let Err(error) = renew(state).await {
            // Kept leases can wait, and a disk may be full all night.
            if !state.has_deadlines() {
                warn!(%error, "cannot renew leases; the tasks keep running");
                break;
            }
            warn!(%error, "cannot renew leases, trying again");
            sleep(RENEW_AGAIN).await;
        }
        // In case a wake-up was lost.
        state.services.due.lease_check.notify_one();
    }
}

async fn renew(state: &State) -> Result<(), StoreError> {
    let (services, attempts) = (&state.services, state.running());
    if attempts.is_empty() {
        return Ok(());
    }
    // The kill deadline counts from before the request, so it is never later than the expiry in the store.
    let kill_deadline = BootTime::now().saturating_add(services.times.time_to_deadline());
    let renewal = Renew {
        owner: services.worker_id.clone(),
        attempts: attempts.clone(),
        lease_expires_at: services.lease_end(),
    };
    let kept = services.write_in_time(renewal).await?;
    debug!(asked = attempts.len(), renewed = kept.len(), "renewed");
    for attempt in &attempts {
        if kept.contains(attempt) {
            state.send_renewal(attempt, Renewed { kill_deadline });
        } else {
            state.stop_task(attempt, StopTask::LeaseLost);
        }
    }
    let (owner, lease_expires_at) = (services.worker_id.clone(), services.lease_end());
    match services.write_in_time(LowerLeases { owner, lease_expires_at }).await {
        Ok(0) => {}
        Ok(corrected) => info!(corrected, "corrected leases: the clock was set back"),
        Err(error) => warn!(%error, "cannot correct leases from before the clock was set back"),
    }
    Ok(())
}

/// Stops the tasks that somebody cancelled, and those whose lease is gone. Also extends timeouts.
async fn check_leases(state: &State) {
    loop {
        state.services.due.lease_check.notified().await;
        state.lease_checks.update(|count| count + 1);
        let attempts = state.running();
        if attempts.is_empty() {
            continue;
        }
        let task_ids = attempts.iter().map(|attempt| attempt.task_id.clone()).collect();
        let owner = state.services.worker_id.clone();
        match state.services.reader.read(leased_attempts(owner, task_ids)).await {
            Ok(held) => attempts.iter().for_each(|attempt| match held.get(attempt) {
                Some(false) => {}
                Some(true) => state.stop_task(attempt, StopTask::Cancel),
                // Somebody requeued the task. Another worker may start it before the next renewal.
                None => state.stop_task(attempt, StopTask::LeaseLost),
            }),
            Err(error) => warn!(%error, "cannot check for cancelled tasks and lost leases"),
        }
        if let Err(error) = timeouts::extend(state).await {
            warn!(%error, "cannot check for extended timeouts");
        }
    }
}

/// Notices a jump of the clock in time to renew the leases. A worker without tasks has none, and its ticks read the clock too.
async fn watch_clock(state: &State) {
    loop {
        let has_tasks = !state.nothing_runs();
        if has_tasks && state.services.shares_a_server() {
            // lionagi does not announce a cancel or a requeue.
            state.services.due.lease_check.notify_one();
        }
        if (has_tasks || !state.services.shares_a_server())
            && let Err(error) = state.check_clock().await
        {
            debug!(%error, "cannot read the clock");
        }
        sleep(LOOK_EVERY).await;
    }
}

/// Removes workers that nobody has seen for long, and git bundles that no task needs.
async fn forget_workers(services: &Services) {
    loop {
        let unseen_since = services.clock.now() - FORGOTTEN_AFTER;
        match services.writer.write(ForgetWorkers { unseen_since }, Lane::Second).await {
            Ok(0) => {}
            Ok(count) => debug!(count, "forgot workers"),
            Err(error) => debug!(%error, "cannot forget workers"),
        }
        if let Err(error) = services.queue().prune_bundles().await {
            debug!(%error, "cannot remove git bundles");
        }
        sleep(FORGET_EVERY).await;
    }
}
