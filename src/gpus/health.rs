//! Applies the rule of [`Health`] to the devices, and shares its state between the workers of this user on this machine.
//!
//! The state is a file in the lock directory, so it also outlives a worker. If the file cannot be used, a worker keeps its own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use tracing::{debug, info, warn};

use super::survey::Survey;
use super::{Pool, locks};
use crate::domain::cause::{EarlierCause, cause};
use crate::domain::ending::{Ending, start_failure, storable};
use crate::domain::gpus::{self, Device, SetAside};
use crate::domain::harmless::cut;
use crate::domain::health::{Aside, End, Health, Run};
use crate::domain::json;
use crate::domain::reason::ReasonCode;
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::stored_text::is_silent_exit;
use crate::process::machine_lock::{ByteLocks, LockDir};

const FILE: &str = "gpu-health";
/// How long a device stays idle for the outcome of its last attempt, in seconds. That may wait for `nvidia-smi`, and never
/// comes if the worker has died.
const OUTCOME_PATIENCE: f64 = 7.0;
/// Exit codes that no device causes: a missing program, and SIGHUP, SIGINT, SIGKILL and SIGTERM, also as a shell reports them.
const UNRELATED_EXITS: [i32; 10] = [126, 127, -1, -2, -9, -15, 129, 130, 137, 143];
const MAX_ERROR: usize = 200;
const MAX_REPORTED_TASKS: usize = 20;

/// What the file holds.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Stored {
    /// Keeps an outdated file, after a failed write, from replacing what a worker knows.
    revision: u64,
    health: Health,
}

/// This worker's copy of the state.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    stored: Stored,
    /// The file as it was last read or written.
    text: Vec<u8>,
    /// The devices that this worker offers to its store, and the locks that show that to other workers.
    offered: Vec<String>,
    offers: Option<ByteLocks>,
    /// Whether this worker is yet to make the probes due. A restart is how the user reports a repair.
    wants_probes: bool,
    pub latest: Arc<Snapshot>,
}

impl Ledger {
    pub fn new(wants_probes: bool) -> Ledger {
        Ledger { wants_probes, ..Ledger::default() }
    }
}

/// The health of the devices at one moment.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    health: Health,
    aside: BTreeMap<String, Aside>,
    now: f64,
}

impl Snapshot {
    pub fn is_aside(&self, device: &Device) -> bool {
        self.aside.contains_key(&locks::name(device))
    }

    /// Whether tasks may have it: it is in service, or its probe is due.
    pub fn admits(&self, device: &Device) -> bool {
        !self.is_aside(device) || self.health.is_probe_due(&locks::name(device), self.now)
    }

    /// Whether the outcome of its last attempt is not known yet. The next task would not be spared a bad device.
    pub fn awaits_outcome(&self, device: &Device) -> bool {
        let name = locks::name(device);
        self.health.running().iter().any(|run| !is_foreign(run) && run.resources.contains(&name))
    }

    pub fn avoids(&self, task_id: &str, device: &Device) -> bool {
        self.health.avoids(task_id, &locks::name(device), self.now)
    }

    pub fn rank(&self, task_id: &str, device: &Device) -> impl Ord + use<> {
        self.health.rank(task_id, &locks::name(device))
    }

    /// Why a device is set aside.
    pub fn report(&self, device: &Device, survey: &Survey) -> Option<SetAside> {
        let name = locks::name(device);
        let tasks = self.health.failed_tasks(&name).take(MAX_REPORTED_TASKS).map(str::to_owned);
        let report = SetAside { task_ids: tasks.collect(), ..SetAside::default() };
        if let Some(loss) = survey.loss_of(device) {
            return Some(SetAside { is_lost: true, last_error: Some(loss.clone()), ..report });
        }
        let aside = self.aside.get(&name)?;
        let shared =
            survey.devices.iter().filter(|it| aside.shared_with.contains(&locks::name(it)));
        Some(SetAside {
            failures: aside.failures,
            shared_with: shared.map(|other| other.id.clone()).collect(),
            last_error: Some(aside.error.clone()).filter(|error| !error.is_empty()),
            next_probe_at: Some(aside.probe_at as i64),
            ..report
        })
    }
}

/// Whether it stands for a task of another user or release. It is then named after its device.
fn is_foreign(run: &Run) -> bool {
    run.resources.contains(&run.task)
}

/// Compares the recorded attempts with the locks, which alone show what is running.
fn reconcile(health: &mut Health, seen: &ByteLocks, own: &[String], now: f64) {
    let is_held = |name: &str| seen.is_held(name).unwrap_or(true);
    health.update(now, |run| match is_foreign(run) {
        true => is_held(&run.task),
        false if is_held(&locks::of_task(&run.task)) => true,
        false => (now - *run.gone_at.get_or_insert(now)).abs() < OUTCOME_PATIENCE,
    });
    for name in own {
        if !health.running().iter().any(|run| run.resources.contains(name)) && is_held(name) {
            health.begin(name, name, vec![name.clone()], now);
        }
    }
}

impl Pool {
    pub(super) fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the shared state. `change` also gets the devices that workers offer to this store, and the time.
    fn with_health<T: Default>(&self, change: impl FnOnce(&mut Health, &[String], f64) -> T) -> T {
        let Some(Ok((dir, seen))) =
            self.dir.as_ref().map(|dir| dir.byte_locks().map(|it| (dir, it)))
        else {
            return T::default();
        };
        let (own, is_settled) = {
            let survey = self.survey();
            let own = survey.devices.iter().filter(|device| survey.loss_of(device).is_none());
            (own.map(locks::name).collect::<Vec<_>>(), survey.has_answered())
        };
        let mut ledger = self.ledger();
        if ledger.offered != own {
            (ledger.offers, ledger.offered) = (self.offer(dir, &own), own.clone());
        }
        let file = dir
            .own_file(FILE, !own.is_empty())
            .inspect_err(|error| debug!(%error, "cannot open {FILE}"))
            .ok();
        if let Some(text) = file.as_ref().and_then(|file| file.read().ok())
            && text != ledger.text
        {
            let stored = serde_json::from_slice::<Stored>(&text).ok();
            if let Some(stored) = stored.filter(|it| it.revision >= ledger.stored.revision) {
                ledger.stored = stored;
            }
            ledger.text = text;
        }
        let (mut health, now) = (ledger.stored.health.clone(), self.clock.now());
        reconcile(&mut health, &seen, &own, now);
        if is_settled && std::mem::take(&mut ledger.wants_probes) {
            health.probe_soon(&own, now);
        }
        let is_offered = |name: &&str| {
            seen.is_held(&locks::offered_to(name, &self.store_id)).unwrap_or_default()
        };
        let mut usable = BTreeSet::from_iter(own);
        usable.extend(health.resources().filter(is_offered).map(str::to_owned));
        let result = change(&mut health, &Vec::from_iter(usable), now);
        if health != ledger.stored.health {
            ledger.stored = Stored { revision: ledger.stored.revision.saturating_add(1), health };
            ledger.text = serde_json::to_vec(&ledger.stored).unwrap_or_default();
            if let Some(Err(error)) = file.map(|file| file.write(&ledger.text)) {
                debug!(%error, "cannot write {FILE}");
            }
        }
        result
    }

    fn offer(&self, dir: &LockDir, names: &[String]) -> Option<ByteLocks> {
        let offers = dir.byte_locks().ok()?;
        for name in names {
            offers.share(&locks::offered_to(name, &self.store_id)).ok()?;
        }
        Some(offers)
    }

    /// Reads the current health of the devices. The survey must not be locked.
    pub(super) fn health(&self) -> Arc<Snapshot> {
        let devices = self.survey().devices.clone();
        if devices.is_empty() {
            return Arc::default();
        }
        let snapshot = Arc::new(self.with_health(|health, usable, now| Snapshot {
            aside: health.set_aside(usable),
            health: health.clone(),
            now,
        }));
        let before = std::mem::replace(&mut self.ledger().latest, Arc::clone(&snapshot));
        for device in devices.iter().filter(|it| before.is_aside(it) != snapshot.is_aside(it)) {
            match snapshot.aside.get(&locks::name(device)) {
                Some(Aside { failures, error, .. }) => {
                    warn!(gpu = device.id, failures, error, "a GPU is set aside")
                }
                None => info!(gpu = device.id, "a GPU is no longer set aside for failing tasks"),
            }
        }
        snapshot
    }

    /// Records that a task starts on these devices, and returns its variables.
    pub fn begin(&self, task_id: &str, family: &str, ids: &[String]) -> [(String, String); 2] {
        let survey = self.survey();
        let devices = || survey.devices.iter().filter(|device| ids.contains(&device.id));
        let names: Vec<String> = devices().map(locks::name).collect();
        let uuids: Option<Vec<String>> = devices().map(|device| device.uuid.clone()).collect();
        let uuids = uuids.filter(|all| {
            all.len() == ids.len() && devices().any(|it| survey.may_be_renumbered(it))
        });
        drop(survey);
        self.with_health(|health, _, now| {
            health.update(now, |run| !run.resources.iter().any(|name| names.contains(name)));
            health.begin(task_id, family, names, now);
        });
        gpus::variables(uuids.as_deref().unwrap_or(ids))
    }

    /// Records the end of a task's attempt. `ending` is given if it ended by itself, and gets the evidence of a device's fault.
    pub async fn end(&self, task_id: &str, ending: Option<&mut Ending>) {
        let names = |health: &mut Health, _: &[String], _| {
            Some(health.running().iter().find(|run| run.task == task_id)?.resources.clone())
        };
        let Some(names) = (self.capacity() > 0).then(|| self.with_health(names)).flatten() else {
            return;
        };
        let error = ending.as_deref().and_then(error_of);
        if error.is_some() {
            // The device may have been lost under the task.
            self.ask(&mut self.survey(), true);
            self.answered().await;
        }
        let (ids, is_lost) = {
            let survey = self.survey();
            let devices = || survey.devices.iter().filter(|it| names.contains(&locks::name(it)));
            let ids: Vec<String> = devices().map(|device| device.id.clone()).collect();
            (ids, devices().any(|device| survey.loss_of(device).is_some()))
        };
        let end = match (&error, &ending) {
            (Some(_), _) if is_lost => End::Down,
            (Some(error), _) => End::Failed(error),
            (None, Some(ending)) if ending.status == Status::Completed => End::Succeeded,
            (None, _) => End::Other,
        };
        let excuse = self.with_health(|health, usable, now| health.end(task_id, end, usable, now));
        self.health();
        if let Some(ending) = ending {
            excuse.attach_to(&mut ending.reason, &format!("GPU {}", ids.join(",")));
        }
    }
}

/// The cause of a failure that a device may have caused. It is empty if the task printed nothing.
fn error_of(ending: &Ending) -> Option<String> {
    let detail = ending.error_detail.as_deref().unwrap_or_default();
    let is_related = ending.reason.code == ReasonCode::EXIT_NONZERO
        && !UNRELATED_EXITS.contains(&ending.exit_code)
        && ending.reason.grounds().out_of_memory.is_none()
        && start_failure(detail).is_none();
    let earlier = EarlierCause::of_evidence(&json::dumps(&ending.reason.evidence_refs));
    let line = earlier.map(|it| it.cause).or_else(|| cause(detail, ending.exit_code));
    let line = line.filter(|line| !is_silent_exit(line));
    is_related.then(|| cut(&storable(&masked(&line.unwrap_or_default())), MAX_ERROR))
}
