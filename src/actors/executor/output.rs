//! Reads the output of an ended attempt: what an agent has reported, and whether it reached a usage limit.

use std::path::PathBuf;
use std::time::UNIX_EPOCH;

use jiff::tz::TimeZone;
use tracing::{info, warn};

use super::agent::Ended;
use super::usage::Meter;
use super::{bounds, host, models, outage};
use crate::actors::services::Services;
use crate::agents::{AccountState, Agent, Cause, Summary, UsageLimit, end_of_limit, li};
use crate::config::host_name;
use crate::domain::capability::CHECK_ONLY;
use crate::domain::cause::EarlierCause;
use crate::domain::ending::{EndedBy, Usage};
use crate::domain::json;
use crate::domain::kinds::need_li;
use crate::domain::limit::LONGEST_PAUSE;
use crate::domain::model_limit;
use crate::domain::notation;
use crate::domain::reason::ReasonCode;
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::environment::Environment;
use crate::guardian::{AttemptDir, LogStream, TaskDir};
use crate::off_thread::off_thread;
use crate::process::slot::Slot;
use crate::store::ops::{
    AgentReport, AttemptEnd, KeepHome, Outcome, agent_result, find_settings, find_task,
    task_history,
};
use crate::store::{HistoryEntry, Lane, StoredOutput};

/// How much of the end of each output is read. The last events of an agent fit into it.
const END: u64 = 256 << 10;
/// How long a task is parked if the provider names no end time, in seconds.
const UNKNOWN_PAUSE: f64 = 1800.0;
/// The shortest pause, unless the task itself has asked for a shorter one.
const SHORTEST_PAUSE: f64 = 30.0;
/// After this many pauses, a usage limit in the output is ignored. The text may mean something else.
const MOST_PARKED: usize = 20;
/// The exit code for SIGKILL.
const KILLED: i32 = -9;
/// How long a task stays reserved for the machine that has its session, in seconds.
const HOME: f64 = 3600.0;

/// Whether this attempt and earlier ones certainly left nothing to read. The caller can then skip a blocking read.
pub(super) fn is_silent(services: &Services, Attempt { task_id, attempt }: &Attempt) -> bool {
    services.slots.first().map(Slot::path).is_none_or(|slot| {
        *attempt == 1
            && AttemptDir::has_ended_without_logs(slot, task_id, 1)
            && !TaskDir::of(slot, task_id).is_some_and(|dir| dir.has_notes())
    })
}

/// Reads the output of an ended attempt and adds its cost to `end`. Returns the outcome as the output corrects it, and what an
/// agent has reported.
pub(super) async fn look(
    services: &Services,
    attempt: &Attempt,
    is_silent: bool,
    mut outcome: Outcome,
    end: &mut Option<AttemptEnd>,
) -> (Outcome, Option<AgentReport>) {
    if end.is_none() && !matches!(outcome, Outcome::Lost { .. }) {
        Box::pin(outage::mark_unstarted(services, &attempt.task_id, &mut outcome)).await;
        return (outcome, None);
    }
    let mut seen = match is_silent {
        true => Seen::default(),
        false => {
            let (slots, of) = (services.slot_paths(), attempt.clone());
            off_thread(move || Seen::of(slots, &of)).await.unwrap_or_default()
        }
    };
    if let Some(report) = &seen.li {
        let stored = services.read(|| agent_result(attempt.task_id.clone())).await;
        seen.summary = report.summary(stored.cost);
        // The finished steps of a lost attempt are paid for, even if no other attempt follows.
        end.get_or_insert(AttemptEnd {
            ended_by: EndedBy::LostLease,
            exit_code: KILLED,
            usage: Usage::default(),
            output: None,
        });
    }
    if let Some(end) = end {
        end.usage.cost = seen.summary.cost(None);
        // The user of a private store can read the whole output in the state directory.
        if services.is_store_shared {
            end.output = seen.last.take();
        }
        if let (Some(count), Outcome::Ended(ending)) = (seen.leftovers, &mut outcome) {
            end.usage.leftovers = Some(count.saturating_add(end.usage.leftovers.unwrap_or(0)));
            *ending = ending.clone().after(&end.usage);
        }
    }
    let has_failed = match &outcome {
        // Codex exits with 0 also after a turn that has failed.
        Outcome::Ended(ending) => ending.exit_code != 0 || seen.summary.has_failed(),
        Outcome::TimedOut | Outcome::Silent { .. } | Outcome::Requeued(_) => true,
        Outcome::Lost { .. } => seen.session.is_some(),
        _ => false,
    };
    let may_run_again = has_failed || seen.wish.is_some();
    if !may_run_again && !seen.is_of_agent() {
        return (outcome, None);
    }
    let Some(task) = services.read(|| find_task(attempt.task_id.clone())).await else {
        return (outcome, None);
    };
    let stored = services.read(|| find_settings(task.id.clone())).await;
    let settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
    // Workers without guardians record no format.
    let adapters = &services.config.launch.adapters;
    seen.agent = seen
        .agent
        .or_else(|| adapters.agent_of(&task.action_kind, task.action_args.value().as_object()?));
    if let (true, Outcome::Ended(ending)) = (seen.output.is_empty() && seen.li.is_none(), &outcome)
    {
        // Without a guardian there are only the last bytes of the output.
        seen.output = ending.error_detail.clone().unwrap_or_default();
        seen.summary = Summary::of(seen.agent, &seen.output, "");
    }
    let mut account = AccountState::default();
    if seen.is_of_agent() {
        let has_succeeded = matches!(outcome, Outcome::Ended(_)) && !has_failed;
        let meter = Meter::new(services, attempt, &task, settings.clone());
        account = Box::pin(meter.finish(services, &seen.summary, has_succeeded)).await;
    }
    let can_resume = adapters.can_go_on(&task.action_kind) || settings.retry_command.is_some();
    let ended = Ended {
        attempt,
        task: &task,
        settings: &settings,
        agent: seen.agent,
        summary: &seen.summary,
        has_resumed: can_resume && seen.has_resumed,
        behind_li: seen.li.as_ref().and_then(|li| Agent::named(li.agent.as_deref()?)),
        payer: account.payer,
        has_asked_for_pause: seen.wish.is_some(),
    };
    let now = services.clock.now();
    let mut is_for_others = false;
    if may_run_again && matches!(outcome, Outcome::Ended(_)) {
        let Ended { task, settings, agent, summary, .. } = ended;
        let requeued =
            Box::pin(host::logged_out(services, &task.id, settings, agent, summary)).await;
        is_for_others = requeued.is_some();
        outcome = match requeued {
            Some(requeued) => requeued,
            None => parked(services, &ended, &seen, account, now).await.unwrap_or(outcome),
        };
    }
    let report = match seen.is_of_agent() {
        true => Some(ended.report(services, &mut outcome, end.as_mut()).await),
        false => None,
    };
    is_for_others |=
        matches!(&outcome, Outcome::Requeued(reason) if reason.code == ReasonCode::SANDBOX);
    if let (Some(li), Outcome::Ended(ending)) = (&seen.li, &mut outcome) {
        li.explain(ending);
    }
    match &mut outcome {
        Outcome::Ended(ending) => {
            // A command or a custom kind may print only text, which does not show whether the model has answered.
            let is_agent = seen.agent.is_some_and(|agent| {
                settings.agent.is_some() || agent.name == task.action_kind || seen.session.is_some()
            });
            // Rerunning a script may repeat other work, so only scripts that use a limit are parked.
            let has_events = seen.summary.has_failed() && !ended.limits().is_empty();
            // Some providers of `li` have no events, so only the token count shows whether their model answered.
            let cost = end.as_ref().and_then(|end| end.usage.cost).filter(|_| seen.li.is_some());
            if (is_agent || has_events) && cost.is_none_or(|cost| cost.output_tokens == 0) {
                outage::mark(ending, &settings, &seen.summary, is_agent);
            }
        }
        Outcome::Requeued(_) if seen.is_unchecked && !ended.limits().is_empty() => {
            bounds::mark(services, &task.id, CHECK_ONLY, true).await;
        }
        _ => {}
    }
    if let Outcome::Ended(ending) = &mut outcome
        && ending.reason.code == ReasonCode::EXIT_NONZERO
        && !seen.is_of_agent()
        && let Some((stdout, stderr)) = seen.output.split_at_checked(seen.stdout_bytes)
        && let Some(detail) = &ending.error_detail
        && let Some(cause) = EarlierCause::find(stdout, stderr, detail, ending.exit_code)
    {
        ending.reason.evidence_refs.extend(cause.evidence());
    }
    if may_run_again
        && !is_for_others
        && (can_resume || seen.li.is_some() || settings.worktree.is_some())
    {
        let next = match &outcome {
            Outcome::Parked { until, .. } => *until,
            // Nobody knows when the account will work again.
            Outcome::Requeued(reason) if reason.code == ReasonCode::ACCOUNT => now + LONGEST_PAUSE,
            _ => now,
        };
        keep_home(services, &task.id, seen.session, next + HOME).await;
    }
    (outcome, report)
}

/// Decides whether the task waits for the end of a usage limit.
async fn parked(
    services: &Services,
    ended: &Ended<'_>,
    seen: &Seen,
    account: AccountState,
    now: f64,
) -> Option<Outcome> {
    let has_asked = seen.wish.is_some();
    // A time such as `in 2 hours` counts from the moment when the agent wrote it. That moment may be long ago.
    let written_at = seen.written_at.map_or(now, |at| at.min(now));
    // On a business plan, Codex words a quota that is used up as a lack of credits.
    let out_of_credits = || {
        let failure = ended.summary.failure().filter(|failure| failure.cause == Cause::Credit)?;
        let until = account.exhausted_until.filter(|until| *until > now)?;
        Some(UsageLimit { until: Some(until), what: failure.message.chars().take(200).collect() })
    };
    let wish = seen.wish.clone().or_else(out_of_credits);
    let UsageLimit { until, what } = wish.or_else(|| reached(services, ended, seen, written_at))?;
    if !has_asked && !may_park(services, ended).await {
        return None;
    }
    let shortest = if has_asked { 0.0 } else { SHORTEST_PAUSE };
    let until = until.unwrap_or(now + UNKNOWN_PAUSE).clamp(now + shortest, now + LONGEST_PAUSE);
    info!(until, what, "parked");
    let why = ended.behind_li.map(|agent| format!("{}: ", agent.name)).unwrap_or_default() + &what;
    let mut closes = ended.limits();
    if seen.wish.is_none() && ended.summary.is_limited_by_model() {
        closes = Vec::from_iter(limit_of_model(services, ended).await);
    } else if seen.li.as_ref().is_some_and(li::Report::has_error_of_api) {
        // A step that calls a provider's API says nothing about the accounts of the flow's coding agents.
        closes.retain(|name| Agent::named(name).is_none());
    }
    Some(Outcome::Parked { until, why, closes })
}

/// A script or a flow may use any model. Its limit only holds the tasks that were refused, and lets them probe.
async fn limit_of_model(services: &Services, ended: &Ended<'_>) -> Option<String> {
    let account = ended.limits().into_iter().next()?;
    let kind = &ended.task.action_kind;
    let args = ended.task.action_args.value();
    let model = models::requested(services, kind, args.as_object()?, ended.settings).await;
    Some(model_limit::name(&account, model.as_deref().unwrap_or(model_limit::UNKNOWN)))
}

async fn may_park(services: &Services, ended: &Ended<'_>) -> bool {
    let history = services.read(|| task_history(ended.task.id.clone())).await;
    let parked = history.iter().filter(|entry| entry.reason_code == ReasonCode::PARKED.as_str());
    let is_probe = |entry: &HistoryEntry| entry.refused_probes() > Some(0);
    parked.filter(|entry| entry.outage().is_none() && !is_probe(entry)).count() < MOST_PARKED
}

/// What an ended attempt has left in its directory and in that of its task.
#[derive(Default)]
struct Seen {
    /// The ends of both outputs.
    output: String,
    /// Where standard error begins in them.
    stdout_bytes: usize,
    /// The ends of the outputs for other hosts, if anything was written.
    last: Option<StoredOutput>,
    agent: Option<&'static Agent>,
    summary: Summary,
    /// Whether an earlier attempt had left it a session.
    has_resumed: bool,
    /// The leftover processes that a runner has killed.
    leftovers: Option<i32>,
    /// When it last wrote something, in Unix seconds.
    written_at: Option<f64>,
    /// The task itself has asked for a pause.
    wish: Option<UsageLimit>,
    /// The session of a coding agent, with which another attempt can go on.
    session: Option<String>,
    li: Option<li::Report>,
    /// Whether the agent has finished, and a shutdown has interrupted its check.
    is_unchecked: bool,
}

impl Seen {
    fn is_of_agent(&self) -> bool {
        self.agent.is_some()
            || self.summary.session().is_some()
            || self.has_resumed
            || self.li.is_some()
    }

    fn of(slots: Vec<PathBuf>, attempt: &Attempt) -> Seen {
        let number = attempt.attempt.into();
        let find = |slot: &PathBuf| AttemptDir::find(slot, &attempt.task_id, number).ok().flatten();
        let Some((slot, dir)) = slots.iter().find_map(|slot| Some((slot, find(slot)?))) else {
            return Seen::default();
        };
        let task_dir = TaskDir::of(slot, &attempt.task_id);
        let earlier_turn = task_dir.as_ref().and_then(|dir| dir.findings()?.earlier_turn);
        let unchecked = task_dir.as_ref().and_then(TaskDir::unchecked);
        let (wish, leftovers, li) = task_dir
            .map(|dir| (dir.wish(), dir.leftovers(), dir.li_report(attempt)))
            .unwrap_or_default();
        let resumed = (number > 1)
            .then(|| AttemptDir::session_before(slot, &attempt.task_id, number)?)
            .flatten();
        let Ok(Some(written_at)) = dir.written_at() else {
            return Seen { wish, leftovers, li, session: resumed, ..Seen::default() };
        };
        let read = |stream| {
            let (bytes, _) = dir.last_bytes(stream, END).unwrap_or_default();
            let tail = bytes[bytes.len().saturating_sub(StoredOutput::BYTES)..].to_vec();
            (String::from_utf8_lossy_owned(bytes), tail)
        };
        let (stdout, stdout_tail) = read(LogStream::Stdout);
        let (stderr, stderr_tail) = read(LogStream::Stderr);
        let agent = dir.agent();
        // A long output names its session only at its beginning.
        let session = (agent.is_some() || stdout.contains("{\"")).then(|| dir.session()).flatten();
        let whole =
            (agent.is_some() || session.is_some()).then(|| dir.summary(agent).ok()).flatten();
        let summary = whole.unwrap_or_else(|| Summary::of(agent, &stdout, &stderr));
        let summary = earlier_turn.into_iter().fold(summary, Summary::after);
        let written_at = written_at.duration_since(UNIX_EPOCH).ok();
        let written_at = written_at.map(|since| since.as_secs_f64());
        // Starting over is free only if the next attempt will see the loss too. Otherwise it would never end.
        let has_resumed = resumed.is_some() && summary.has_lost_session() == dir.has_lost_session();
        let session = session.or(resumed).filter(|_| !summary.has_lost_session());
        let last = StoredOutput { host: host_name(), stdout: stdout_tail, stderr: stderr_tail };
        Seen {
            output: format!("{stdout}\n{stderr}"),
            stdout_bytes: stdout.len(),
            last: Some(last),
            agent,
            summary,
            has_resumed,
            leftovers,
            written_at,
            wish,
            session,
            li,
            is_unchecked: unchecked.is_some_and(|work| work.attempt == attempt.attempt),
        }
    }
}

/// Finds a usage limit in the output of a failed task.
fn reached(services: &Services, ended: &Ended<'_>, seen: &Seen, now: f64) -> Option<UsageLimit> {
    let Ended { task, settings, summary, .. } = ended;
    let (kind, zone) = (task.action_kind.as_str(), zone_of(services, settings));
    if let Some(pattern) = services.config.launch.adapters.usage_limit_of(kind)
        && let Some(found) = pattern.captures_iter(&seen.output).last()
    {
        let words = found.get(1).map_or("", |words| words.as_str());
        let until = end_of_limit(words, now, &zone);
        let until = until.or_else(|| notation::moment(words, now, &zone).ok());
        // A program means seconds by 12.34, which a person could mean as a time of day.
        let until = until.or_else(|| Some(now + notation::seconds(words).ok()?));
        return Some(UsageLimit { until, what: found[0].trim().chars().take(200).collect() });
    }
    if need_li(kind)
        && seen.li.is_none()
        && let Some(limit) = li::usage_limit(&seen.output, now, &zone)
    {
        return Some(limit);
    }
    // The agent may also be called by a script in the command.
    let command = json::dumps(&task.action_args.value());
    let mut words = command.split(|c: char| !c.is_ascii_alphanumeric());
    let is_agent = ended.agent.is_some() || words.any(|word| Agent::named(word).is_some());
    summary.usage_limit(is_agent, now, &zone).or_else(|| {
        // An agent's task closes its limit, also behind `li`. Scripts and workflows poll the account instead.
        let has_limit = ended.agent.or(ended.behind_li).is_some() && !ended.limits().is_empty();
        let failure = summary.failure().filter(|failure| failure.cause.is_of_account())?;
        let what = failure.message.lines().next()?.chars().take(200).collect();
        (summary.has_failed() && !has_limit).then_some(UsageLimit { until: None, what })
    })
}

/// The time zone in which a task prints times.
fn zone_of(services: &Services, settings: &TaskSettings) -> TimeZone {
    let is_inherited = services.config.launch.inherit.admits("TZ".as_ref());
    let saved = || {
        Some(Environment::load(settings.snapshot.as_ref()?).ok()?.get("TZ")?.to_str()?.to_owned())
    };
    let name = match settings.env.get("TZ") {
        Some(name) => Some(name.clone()),
        None if is_inherited => saved(),
        None => Some("/etc/localtime".into()),
    };
    let Some(name) = name else { return TimeZone::system() };
    let name = name.trim_start_matches(':');
    let file = std::fs::read_link(name).unwrap_or_else(|_| name.into());
    let named = file.to_str().and_then(|file| file.rsplit("zoneinfo/").next()).unwrap_or(name);
    // The C library also falls back to UTC.
    TimeZone::get(named).or_else(|_| TimeZone::posix(name)).unwrap_or(TimeZone::UTC)
}

/// Reserves the task for this machine until `until`. Other machines lack its session and its directory.
async fn keep_home(services: &Services, task_id: &str, session: Option<String>, until: f64) {
    let Some(machine) = services.machine.clone() else { return };
    let dir = services.slots.first().and_then(|slot| TaskDir::of(slot.path(), task_id));
    let remember = move || dir.map(|dir| dir.remember(session.as_deref()));
    if let Ok(Some(Err(error))) = off_thread(remember).await {
        warn!(%error, "cannot remember the session of the task");
    }
    let keep = KeepHome { task_id: task_id.to_owned(), machine, until };
    // If this fails, another machine may take the task and start over.
    let _ = services.writer.write(keep, Lane::Second).await;
}
