//! Tasks on a shared store: which programs those from other hosts get, and which failures are this host's fault.

use std::path::Path;

use tracing::{info, warn};

use crate::actors::services::Services;
use crate::agents::{Agent, Cause, Summary};
use crate::config::host_name;
use crate::domain::describe::describe;
use crate::domain::ending::storable;
use crate::domain::grounds::{Grounds, StartFault};
use crate::domain::health::LONG_RUN;
use crate::domain::obstacles::{Traits, error_of, start_problem};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::retry::Excuse;
use crate::domain::run::Attempt;
use crate::domain::secret::masked;
use crate::domain::settings::{SUBMIT_HOST, TaskSettings};
use crate::domain::status::Status;
use crate::domain::task::WORKFLOW;
use crate::domain::words::shortened;
use crate::execution::LaunchFailure;
use crate::process::search_path;
use crate::runner::script::needs_runner;
use crate::store::Lane;
use crate::store::ops::{KeepHome, Outcome, find_settings, find_task, siblings, traits_of};

/// The variables that name a Python environment.
pub(super) const PREFIXES: [&str; 2] = ["VIRTUAL_ENV", "CONDA_PREFIX"];
const MAX_REASON_CHARS: usize = 400;

/// Whether a task was submitted on another host. One without a recorded host counts if another host could take it.
pub(super) async fn is_foreign(
    services: &Services,
    task_id: &str,
    settings: &TaskSettings,
) -> bool {
    if !services.is_store_shared {
        return false;
    }
    if let Some(host) = settings.shell.get(SUBMIT_HOST) {
        return *host != host_name();
    }
    let submitters = services.queue().submitters(vec![task_id.into()]).await.unwrap_or_default();
    match submitters.get(task_id).and_then(|submitter| submitter.rsplit_once('@')) {
        Some((_, host)) => host != host_name(),
        None => has_other_hosts(services).await,
    }
}

async fn has_other_hosts(services: &Services) -> bool {
    let workers = services.queue().live_workers().await.unwrap_or_default();
    workers.iter().any(|worker| worker.host.as_ref().is_some_and(|host| *host != host_name()))
}

/// Whether more than one host has a part in a task.
pub(super) async fn is_among_others(
    services: &Services,
    id: &str,
    settings: &TaskSettings,
) -> bool {
    is_foreign(services, id, settings).await
        || services.is_store_shared && has_other_hosts(services).await
}

/// Gives a task from another host the programs of this one, except where the two share an environment.
pub(super) async fn localize(services: &Services, task_id: &str, settings: &mut TaskSettings) {
    let has_toolchain = PREFIXES.iter().chain(&["PATH"]).any(|it| settings.shell.contains_key(*it));
    if !has_toolchain || !is_foreign(services, task_id, settings).await {
        return;
    }
    for name in PREFIXES {
        let python = settings.shell.get(name).map(|prefix| Path::new(prefix).join("bin/python"));
        if let Some(python) = python
            && !services.probes.touch(&python).await.unwrap_or(false)
        {
            settings.shell.remove(name);
        }
    }
    let launch = &services.config.launch;
    let own = launch.env.iter().rfind(|(name, _)| name == "PATH").map(|(_, path)| path.clone());
    let own = own.or_else(|| launch.inherit.admits("PATH".as_ref()).then(search_path::own));
    if let Some((path, own)) = settings.shell.get_mut("PATH").zip(own) {
        *path = search_path::across_hosts(path, &own.to_string_lossy());
    }
}

/// Lets a claimed task start, unless an obstacle has come up since the queue was read.
pub(super) fn admit(services: &Services, traits: Traits) -> Result<(), LaunchFailure> {
    services.obstacles().admit(traits, services.clock.now()).map_err(LaunchFailure::NotHere)
}

fn reason(why: &str) -> String {
    shortened(&storable(&masked(why)).replace('\n', " "), MAX_REASON_CHARS)
}

async fn read_traits(services: &Services, task_id: &str) -> Option<Traits> {
    services.read(|| traits_of(vec![task_id.into()])).await.remove(task_id)
}

pub(super) async fn read_settings(services: &Services, task_id: &str) -> TaskSettings {
    let stored = services.read(|| find_settings(task_id.into())).await;
    stored.and_then(|stored| stored.settings.ok()).unwrap_or_default()
}

/// Requeues a task for other hosts.
async fn hand_over(services: &Services, task_id: &str, code: ReasonCode, why: &str) -> Outcome {
    release(services, task_id).await;
    services.due.wake();
    let reason = Reason::new(code, format!("cannot start on {}: {why}", host_name()));
    Outcome::Requeued(reason.with_grounds(&Grounds { is_handed_over: true, ..Grounds::default() }))
}

/// Ends this machine's reservation of a task, which an earlier attempt may have made.
async fn release(services: &Services, task_id: &str) {
    let Some(machine) = services.machine.clone() else { return };
    let home = KeepHome { task_id: task_id.into(), machine, until: 0.0 };
    // If this fails, the reservation expires by itself.
    let _ = services.writer.write(home, Lane::Second).await;
}

/// Names this host as the reason why a launch was put off, and reports that for `why`.
pub(super) async fn put_off(
    services: &Services,
    task_id: &str,
    failure: &LaunchFailure,
) -> Option<Outcome> {
    let (LaunchFailure::NotHere(why) | LaunchFailure::Unprepared(why)) = failure else {
        return None;
    };
    if !services.is_store_shared
        || !is_among_others(services, task_id, &read_settings(services, task_id).await).await
    {
        return None;
    }
    let (traits, why) = (read_traits(services, task_id).await?, reason(why));
    match (failure, services.clock.now()) {
        (LaunchFailure::Unprepared(_), now) => services.obstacles().refuse(traits, &why, now),
        (_, now) => services.obstacles().raise(traits.task, &why, now),
    }
    Some(hand_over(services, task_id, ReasonCode::START_FAILED, &why).await)
}

/// Requeues a task from another host that has failed before its work began. `fault` is what its runner has reported, and
/// `has_run` whether any process was started for it.
pub(super) async fn refusal(
    services: &Services,
    Attempt { task_id, .. }: &Attempt,
    outcome: &Outcome,
    fault: Option<StartFault>,
    has_run: bool,
) -> Option<Outcome> {
    let Outcome::Ended(ending) = outcome else { return None };
    let fault = fault.or(ending.reason.grounds().start);
    let is_candidate =
        ending.exit_code == 127 || start_problem(ending, fault.clone(), "", false).is_some();
    if !services.is_store_shared || !is_candidate {
        return None;
    }
    let task = services.read(|| find_task(task_id.clone())).await?;
    let (kind, settings) = (task.action_kind.as_str(), read_settings(services, task_id).await);
    // A runner reports the start errors of its task. In a workflow, they may follow steps that did their work.
    let has_run = has_run && (kind == WORKFLOW || !needs_runner(kind, &settings));
    let line = describe(kind, task.action_args.value().as_object()?);
    let why = reason(&start_problem(ending, fault, &line, has_run)?);
    if !is_foreign(services, task_id, &settings).await {
        return None;
    }
    warn!(why, "the task cannot start here: leaving it to other hosts");
    let traits = read_traits(services, task_id).await?;
    services.obstacles().refuse(traits, &why, services.clock.now());
    Some(hand_over(services, task_id, ReasonCode::START_FAILED, &why).await)
}

/// Requeues an agent that is not logged in on this host, if other hosts have their own logins.
pub(super) async fn logged_out(
    services: &Services,
    task_id: &str,
    settings: &TaskSettings,
    agent: Option<&Agent>,
    summary: &Summary,
) -> Option<Outcome> {
    let agent = agent?;
    let failure = summary.failure().filter(|failure| failure.cause == Cause::Login)?;
    let has_own_key = agent.provider.keys.iter().any(|key| settings.env.contains_key(*key));
    if has_own_key || !is_among_others(services, task_id, settings).await {
        return None;
    }
    let why = reason(&format!("{}; {}", shortened(&failure.message, 200), agent.login));
    warn!(why, "an agent is not logged in: leaving its tasks to other hosts");
    let traits = read_traits(services, task_id).await?;
    services.obstacles().raise(traits.login, &why, services.clock.now());
    Some(hand_over(services, task_id, ReasonCode::ACCOUNT, &why).await)
}

/// Counts an attempt for or against this host. An agent's failure is never excused, since its attempts cost money.
pub(super) async fn judge(
    services: &Services,
    task_id: &str,
    traits: Traits,
    is_agent: bool,
    outcome: &mut Outcome,
) {
    let Outcome::Ended(ending) = outcome else { return };
    let now = services.clock.now();
    // A signal comes from outside, such as from the kernel when memory is short.
    let duration = match ending.status {
        Status::Completed => f64::INFINITY,
        _ if ending.reason.code != ReasonCode::EXIT_NONZERO || ending.exit_code < 0 => return,
        _ => {
            let task = services.read(|| find_task(task_id.into())).await;
            now - task.and_then(|task| task.updated_at).unwrap_or(now)
        }
    };
    if duration >= LONG_RUN {
        if services.obstacles().worked(traits) {
            info!("this host can run such tasks again");
            services.due.wake();
        }
        return;
    }
    if !services.obstacles().failed(traits, task_id, now) {
        return;
    }
    let hosts = services.read(|| siblings(traits.family, host_name(), now)).await;
    let detail = ending.error_detail.as_deref().unwrap_or_default();
    let error = reason(&error_of(detail, ending.exit_code));
    let Some(failed) = services.obstacles().blame(traits, (&error, duration), &hosts, now) else {
        return;
    };
    warn!(error, "this host is set aside for such tasks");
    for id in failed {
        release(services, &id).await;
    }
    if !is_agent && Excuse::of(&ending.reason).0 == Excuse::default() {
        Excuse { is_excused: true, refunded: 0 }.attach_to(&mut ending.reason, &host_name());
    }
}
