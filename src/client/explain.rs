//! Why a task is not running, and what a new task would wait for.

use std::collections::{HashMap, HashSet};

use crate::domain::json::{Map, Value};
use crate::environment::Environment;

use super::find::Named;
use super::{NewTask, Queue};
use crate::domain::capability::{SNAPSHOTS, are_permitted};
use crate::domain::claim_plan::{lacking_plan, required_tokens};
use crate::domain::limit::{Limit, used};
use crate::domain::pause::{Scope, TaskPause};
use crate::domain::programs::Programs;
use crate::domain::reason::ReasonCode;
use crate::domain::resources::Amounts;
use crate::domain::run::read_args;
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::task::{COMMAND, WORKFLOW};
use crate::domain::why::resources::free_resources;
use crate::domain::why::{
    EARLIER_TURN, Finding, Key, NOT_BEFORE, SLOTS, SeenLimit, SeenWorker, Surroundings, View,
    broken_sandboxes, explain_with_quotas, full_workers, move_advice, paused, unprepared_hosts,
};
use crate::domain::words::short_id;
use crate::domain::workflow::{self, BegunStep, Progress};
use crate::domain::{QueueTime, gpus, payload};
use crate::error::Error;
use crate::process::machine_lock::LockState;
use crate::store::ops::{
    Circumstances, SeeCircumstances, Turns, WorkerReport, count_ahead, find_key, find_task,
    host_reports, list_steps, members_among, sandboxed_items, snapshots_of, task_pauses, traits_of,
    turns_of,
};
use crate::store::{Run, Worker};

/// What a submit would do.
#[derive(Debug, Clone, PartialEq)]
pub enum WhatIf {
    /// The submit would store a new task. These findings would decide about it.
    New(Vec<Finding>),
    /// The submit would store nothing and return this id, since the idempotency key belongs to the same task.
    Again(String),
}

impl Queue {
    /// Lists everything that decides whether a task can start, as far as the store knows. Values that look secret are
    /// masked.
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is no such task.
    pub async fn why(&self, id: &str) -> Result<Vec<Finding>, Error> {
        let task = self.task(id).await?;
        let mut found =
            self.findings(std::slice::from_ref(&task), true).await?.pop().unwrap_or_default();
        if found.iter().any(|finding| finding.blocks && finding.check != SLOTS) {
            self.explain_deadlock(&task, &mut found).await?;
        }
        found.extend(self.gpu_faults_of(&task).await?);
        Ok(found.into_iter().map(|found| Finding { what: masked(&found.what), ..found }).collect())
    }

    /// As [`Queue::why`] for many tasks, with as many queries as for one. Nothing is masked.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn why_each(&self, tasks: &[Run]) -> Result<Vec<Vec<Finding>>, Error> {
        // In a list, the place in the queue says more than that the workers are full.
        self.abridged().findings(tasks, false).await
    }

    async fn findings(&self, tasks: &[Run], with_slots: bool) -> Result<Vec<Vec<Finding>>, Error> {
        let open = || tasks.iter().filter(|task| !status(task).is_terminal());
        let queued = || tasks.iter().filter(|task| status(task) == Status::Queued);
        let place = |task: &Run| match &task.schedule_id {
            None => Some((task.queued_at?, task.id.clone())),
            Some(_) => None,
        };
        let workflows = open().filter(|task| task.action_kind == WORKFLOW);
        let query = SeeCircumstances {
            task_ids: open().map(|task| task.id.clone()).collect(),
            keys: queued().filter_map(|task| task.concurrency_key.clone()).collect(),
            workflows: workflows.map(|task| task.id.clone()).collect(),
            places: queued().filter_map(place).collect(),
        };
        let circumstances = self.read(query).await?;
        let quotas = self.quotas_and_probes(&circumstances.limits).await?;
        let mut around = self.surroundings(&circumstances);
        let mut needs = queued().filter_map(|task| task.required_capabilities.as_ref());
        if needs.any(|needs| gpus::are_mentioned(&needs.0)) {
            around.gpus = self.gpus().await?;
        }
        let amounts = |task: &Run| {
            task.required_capabilities.as_ref().map(|it| Amounts::needed(&it.0)).unwrap_or_default()
        };
        let reserved = match queued().all(|task| amounts(task).is_empty()) {
            true => HashMap::new(),
            false => self.reserved_by_worker(&around).await?,
        };
        let has_snapshot = |task: &&Run| {
            task.required_capabilities.iter().any(|needs| needs.0.contains(SNAPSHOTS))
        };
        let snapshots = self
            .read(snapshots_of(queued().filter(has_snapshot).map(|task| task.id.clone()).collect()))
            .await?;
        let mut lost: HashMap<String, Finding> = snapshots
            .iter()
            .filter_map(|(id, path)| Some((id.clone(), lost_snapshot(id, path)?)))
            .collect();
        // A task that has ended meanwhile has rightly lost its secrets.
        for id in lost.keys().cloned().collect::<Vec<_>>() {
            let current = self.read(find_task(id.clone())).await?;
            if current.is_none_or(|task| status(&task) != Status::Queued) {
                lost.remove(&id);
            }
        }
        let mut pauses = self.pause_findings(tasks, around.now).await?;
        let mut stacks = Box::pin(self.stack_findings(tasks)).await?;
        let mut reports = self.read(host_reports()).await?;
        reports.retain(|_, report| !report.obstacles.is_empty());
        let traits = match reports.is_empty() {
            true => HashMap::new(),
            false => self.read(traits_of(queued().map(|task| task.id.clone()).collect())).await?,
        };
        let mut items = HashSet::new();
        if around.pauses.iter().any(|pause| matches!(pause.scope, Scope::Todo(_))) {
            let ids = queued().map(|task| task.id.clone()).collect();
            items = self.read(sandboxed_items(ids)).await?;
        }
        let interrupted = self.interrupted(tasks).await?;
        let awaiting =
            open().filter(|it| it.has_prompt() && circumstances.awaited.contains_key(&it.id));
        let turns = self.read(turns_of(awaiting.map(|task| task.id.clone()).collect())).await?;
        let findings = |task: &Run| {
            // Nothing else about such a row matters.
            if let Some(unclaimed) = unclaimed_workflow(task) {
                return vec![unclaimed];
            }
            let lost = lost.remove(&task.id);
            let is_interrupted = interrupted.contains(&task.id);
            let view = View { is_interrupted, ..view(task, &circumstances, &turns) };
            let obstacle_of =
                |id: &str| traits.get(&task.id)?.blocked_by(&reports.get(id)?.obstacles);
            let hosts = match traits.is_empty() {
                true => Vec::new(),
                false => unprepared_hosts(&view, &around, obstacle_of),
            };
            let slots_of = |id: &str| match obstacle_of(id) {
                Some(_) => Some(0),
                None => circumstances.reports.get(id)?.concurrency?.try_into().ok(),
            };
            let full = with_slots.then(|| full_workers(&view, &around, slots_of)).flatten();
            let last_start = failed_start(task).filter(|_| hosts.is_empty());
            let reserved_on =
                |worker: &SeenWorker| reserved.get(&worker.id).copied().unwrap_or_default();
            let place = task.queued_at.map_or(0.0, |at| QueueTime(at).place());
            let is_behind =
                |worker: &SeenWorker| self.is_behind_reservation(worker, amounts(task), place);
            let others = [held_gpus(task), last_start, full].into_iter().flatten().chain(hosts);
            let others = free_resources(&view, amounts(task), &around, reserved_on, is_behind)
                .into_iter()
                .chain(others);
            let mut found = explain_with_quotas(&view, &around, &quotas, Some(&task.id));
            if task.grounds().outage.is_some() {
                let parked = found.iter_mut().filter(|it| it.short.at.is_some());
                parked.for_each(|it| {
                    it.short.words = "no answer from the model, parked until".into()
                });
            }
            if task.grounds().refused_probes.is_some()
                && let Some(start) = found.iter_mut().find(|it| it.check == NOT_BEFORE && it.blocks)
            {
                start.what += ", unless a probe finds the quota open earlier";
                start.what.extend(move_advice(&view, &task.id));
            }
            let first = [pauses.remove(&task.id), lost, stacks.remove(&task.id)];
            if items.contains(&task.id) {
                // It comes before a full limit, which would not keep the task waiting for long.
                let place = found.iter().position(|it| it.blocks && it.check == "limit");
                let place = place.unwrap_or(found.len());
                found.splice(place..place, broken_sandboxes(&view, &around));
            }
            first.into_iter().flatten().chain(found).chain(others).collect()
        };
        Ok(tasks.iter().map(findings).collect())
    }

    /// Returns a finding for each waiting task that is paused, by itself or with its batch.
    async fn pause_findings(
        &self,
        tasks: &[Run],
        now: f64,
    ) -> Result<HashMap<String, Finding>, Error> {
        let ids: Vec<String> = tasks
            .iter()
            .filter(|task| task.is_paused() && status(task) != Status::Running)
            .map(|task| task.id.clone())
            .collect();
        if ids.is_empty() {
            return Ok(HashMap::new());
        }
        let (members, batches) = self.read(members_among(ids.clone())).await?;
        let pauses = self
            .read(task_pauses(Some(ids.iter().cloned().chain(batches.into_keys()).collect())))
            .await?;
        let pauses: HashMap<_, _> = pauses.iter().map(|pause| (&pause.id, pause)).collect();
        let batches: HashMap<_, _> = members.iter().map(|it| (&it.task_id, &it.batch_id)).collect();
        let mut found = HashMap::new();
        for id in &ids {
            let pause = pauses.get(id).or_else(|| pauses.get(batches.get(id)?)).copied();
            let word = match pause {
                // A list shows no advice, and must not look up a name for each row.
                Some(pause) if tasks.len() > 1 || self.is_meant(pause).await? => pause.label(),
                Some(pause) => &pause.id,
                None => id,
            };
            found.insert(id.clone(), paused(word, pause, now));
        }
        Ok(found)
    }

    /// Whether the name of a paused task or batch still means it, and not a newer one.
    async fn is_meant(&self, pause: &TaskPause) -> Result<bool, Error> {
        match self.named(pause.label()).await {
            Ok(Named::Task(task)) => Ok(task.id == pause.id),
            Ok(Named::Batch(batch)) => Ok(batch.id == pause.id),
            Err(Error::NotFound { .. } | Error::Ambiguous { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns the progress of a workflow. Other tasks have no progress.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn progress(&self, task: &Run) -> Result<Option<Progress>, Error> {
        if task.action_kind != WORKFLOW {
            return Ok(None);
        }
        let rows = self.read(list_steps(task.id.clone())).await?;
        Ok(progress(task, rows.iter().map(BegunStep::from).collect()))
    }

    /// Reports what a submit of this task would do. Nothing is stored.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub async fn what_if(&self, task: impl Into<NewTask>) -> Result<WhatIf, Error> {
        let submit = self.shared.checked(task.into())?;
        let (spec, settings, after) = (submit.spec, submit.settings, submit.after);
        if let Some(key) = &spec.idempotency_key
            && let Some((hash, existing)) = self.read(find_key(key.as_str().into())).await?
        {
            let stdin = submit.stdin.as_deref();
            let is_same = hash == payload::hash(&spec, &settings, stdin)
                || hash == payload::hash_of_format_1(&spec, &settings, stdin, None);
            return match is_same {
                true => Ok(WhatIf::Again(existing)),
                false => Err(Error::KeyTaken { key: key.as_str().into(), existing }),
            };
        }
        let query = SeeCircumstances {
            keys: spec.concurrency_key.iter().cloned().collect(),
            ..SeeCircumstances::default()
        };
        let circumstances = self.read(query).await?;
        let quotas = self.quotas_and_probes(&circumstances.limits).await?;
        let mut around = self.surroundings(&circumstances);
        if settings.gpus.is_some() {
            around.gpus = self.gpus().await?;
        }
        let mut view = View::of_task(&spec, &settings);
        for after in &after {
            let (_, status) = self.awaited(after).await?;
            if let Some(status) = status.filter(|status| !status.is_terminal()) {
                view.after.push((after.task_id.clone(), status.to_string()));
            }
        }
        view.key = spec.concurrency_key.map(|key| held(key, &circumstances));
        let queued_at = settings.when.place(around.now);
        view.ahead = self.read(count_ahead(queued_at)).await?;
        let mut found = explain_with_quotas(&view, &around, &quotas, None);
        let needed = settings.options.amounts();
        if !needed.is_empty() {
            let reserved = self.reserved_by_worker(&around).await?;
            let reserved_on =
                |worker: &SeenWorker| reserved.get(&worker.id).copied().unwrap_or_default();
            let is_behind =
                |worker: &SeenWorker| self.is_behind_reservation(worker, needed, queued_at);
            found.extend(free_resources(&view, needed, &around, reserved_on, is_behind));
        }
        Ok(WhatIf::New(found))
    }

    pub(super) fn surroundings(&self, seen: &Circumstances) -> Surroundings {
        let here =
            self.shared.locks.as_ref().and_then(|locks| Some((locks, locks.machine().ok()?)));
        let seen_worker = |worker: &Worker| {
            let report = seen.reports.get(&worker.worker_id);
            let has_died = here.as_ref().is_some_and(|(locks, machine)| {
                report.is_some_and(|report| report.machine.as_ref() == Some(machine))
                    && locks.look_at_id(&worker.worker_id) == LockState::Free
            });
            let running = seen.running.get(&worker.worker_id).copied().unwrap_or(0);
            seen_worker(worker, report, running, has_died)
        };
        Surroundings {
            workers: seen.workers.iter().map(seen_worker).collect(),
            pauses: seen.pauses.clone(),
            classes: self.shared.config.classes.clone(),
            now: self.shared.clock.now(),
            stale: self.shared.config.heartbeat_ttl,
            limits: seen.limits.iter().map(|(limit, _)| seen_limit(limit, seen)).collect(),
            gpus: Default::default(),
        }
    }
}

/// An unknown status comes from a later version, so nothing can be said about it.
fn status(run: &Run) -> Status {
    run.state().unwrap_or(Status::Skipped)
}

fn lost_snapshot(task_id: &str, path: &str) -> Option<Finding> {
    let why = Environment::load_for_launch(path).err()?;
    let what = format!(
        "{why}; save a new one with `leasehold edit {task_id} --refresh-env`, or for all tasks and schedules with `leasehold relocate`"
    );
    Some(Finding {
        check: "environment",
        blocks: true,
        what,
        short: "its environment snapshot is missing".into(),
    })
}

fn failed_start(task: &Run) -> Option<Finding> {
    let has_failed = task.status_reason_code.as_deref() == Some(ReasonCode::START_FAILED.as_str());
    let why = task
        .status_reason_summary
        .as_ref()
        .filter(|_| has_failed && status(task) == Status::Queued)?;
    let what = format!("{why}. Workers retry with a backoff of up to 10 minutes");
    let short = format!("cannot start: {}", why.split([':', ';']).next().unwrap_or(why));
    // While that host's obstacle lasts, it has its own finding.
    let blocks = !task.grounds().is_handed_over;
    Some(Finding { check: "last start", blocks, what, short: short.into() })
}

fn held_gpus(task: &Run) -> Option<Finding> {
    let evidence =
        task.status_evidence_refs.as_ref().filter(|_| status(task) == Status::Running)?;
    let devices = Some(gpus::assigned(&evidence.0)).filter(|devices| !devices.is_empty())?;
    let what = format!("it holds GPU {}", devices.join(","));
    Some(Finding { check: "gpus", blocks: false, what, short: Default::default() })
}

/// Reports a workflow that stays queued, because it has no plan that we can run.
fn unclaimed_workflow(task: &Run) -> Option<Finding> {
    if task.action_kind != WORKFLOW || status(task) != Status::Queued {
        return None;
    }
    let needs = task.required_capabilities.as_ref().map(|text| text.0.as_str());
    let args = read_args(Some(&task.action_args.0)).unwrap_or_default();
    let problem = lacking_plan(&task.action_kind, needs, &args)?;
    let what = format!(
        "no worker claims it, since it has no plan that leasehold can run ({problem}). ADR-0071 leaves lionagi's own workflows queued; to remove it, run `leasehold cancel {}`",
        short_id(&task.id)
    );
    Some(Finding { check: "plan", blocks: true, what, short: "no plan to run".into() })
}

fn progress(run: &Run, begun: Vec<BegunStep>) -> Option<Progress> {
    let Value::Object(args) = run.action_args.value() else { return None };
    let plan = workflow::plan(&args).ok()?;
    Some(Progress { plan, begun })
}

fn view(run: &Run, seen: &Circumstances, turns: &Turns) -> View {
    let label = |id: &String| {
        let is_own = turns.of(&run.id).any(|turn| turn == id);
        if is_own { EARLIER_TURN.into() } else { label(id, seen) }
    };
    let beside = seen.beside.get(&run.id).copied().unwrap_or_default();
    let needs = run.required_capabilities.as_ref().map(|text| text.0.as_str());
    let status = status(run);
    let is_open_workflow = run.action_kind == WORKFLOW && !status.is_terminal();
    let begun = || seen.steps.get(&run.id).cloned().unwrap_or_default();
    View {
        status,
        reason: run.status_reason_summary.clone(),
        exit_code: run.exit_code,
        kind: run.action_kind.clone(),
        programs: programs(run),
        is_scheduled: run.schedule_id.is_some(),
        needs: required_tokens(needs),
        target: run.execution_target.clone().unwrap_or_default(),
        key: run.concurrency_key.clone().map(|key| held(key, seen)),
        ahead: seen.ahead.get(&run.id).copied().unwrap_or(0),
        // A queued task does not wait for a time any more.
        wake_at: beside.wake_at.filter(|_| status != Status::Queued),
        expires_at: beside.expires_at,
        is_cancel_requested: beside.is_cancel_requested,
        is_parked: run.status_reason_code.as_deref() == Some(ReasonCode::PARKED.as_str()),
        owner: run.leased_by.clone(),
        lease_expires_at: run.lease_expires_at,
        is_kept: run.kept_in().is_some(),
        is_interrupted: false,
        progress: is_open_workflow.then(begun).and_then(|begun| progress(run, begun)),
        after: match seen.awaited.get(&run.id) {
            Some(awaited) => {
                awaited.iter().map(|(id, status)| (label(id), status.clone())).collect()
            }
            None => Vec::new(),
        },
    }
}

fn seen_limit(limit: &Limit, seen: &Circumstances) -> SeenLimit {
    let uses = |needs: &str| used(needs).any(|name| name == limit.name);
    let users = seen.using.iter().filter(|(_, needs)| uses(needs));
    SeenLimit { limit: limit.clone(), used_by: users.map(|(id, _)| label(id, seen)).collect() }
}

/// The name of a task, or the beginning of its id.
fn label(id: &str, seen: &Circumstances) -> String {
    seen.names.get(id).cloned().unwrap_or_else(|| short_id(id))
}

/// Only commands and workflows name programs in their arguments, which may be large.
fn programs(run: &Run) -> Programs {
    let kind = run.action_kind.as_str();
    let needs = run.required_capabilities.as_ref().map(|text| text.0.as_str());
    let args = [COMMAND, WORKFLOW].contains(&kind).then(|| run.action_args.value());
    match args {
        Some(Value::Object(args)) if !are_permitted(needs) => Programs::of(kind, &args),
        _ => Programs::of(kind, &Map::new()),
    }
}

fn held(key: String, seen: &Circumstances) -> Key {
    Key { held_by: seen.holders.get(&key).cloned().unwrap_or_default(), key }
}

/// Why the worker cannot start tasks.
fn trouble_of(report: &WorkerReport) -> Option<String> {
    match &report.trouble {
        Some(trouble) => Some(format!("{trouble}; it retries automatically")),
        None if report.concurrency == Some(0) => {
            Some("its concurrency is 0; raise it with `leasehold parallel 1`".into())
        }
        None => None,
    }
}

fn seen_worker(
    worker: &Worker,
    report: Option<&WorkerReport>,
    running: usize,
    has_died: bool,
) -> SeenWorker {
    let tokens = |text: &str| -> HashSet<String> {
        required_tokens(Some(text)).unwrap_or_default().into_iter().collect()
    };
    SeenWorker {
        capabilities: tokens(&worker.advertised_capabilities.0),
        targets: tokens(&worker.execution_targets.0),
        kinds: report.and_then(|report| report.kinds.as_ref()).map(|kinds| tokens(&kinds.0)),
        commands: report.and_then(|report| report.commands.as_ref()).map(|names| tokens(&names.0)),
        machine: report.and_then(|report| report.machine.clone()),
        host: report.and_then(|report| report.host.clone()),
        trouble: report.and_then(trouble_of),
        seen_at: worker.last_heartbeat_at,
        left_at: report.and_then(|report| report.left_at),
        has_died,
        id: worker.worker_id.clone(),
        running,
    }
}
