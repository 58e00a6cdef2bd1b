//! What `nvidia-smi` has reported about the devices and their processes, and when to ask it again.

use std::collections::HashSet;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use tracing::{info, warn};

use super::smi;
use crate::domain::gpus::{Device, GpuProcess, Gpus, IgnoredProcesses, Listed};
use crate::process::os::procfs::stat_of;

/// How long an answer is good enough to assign a device.
const FRESH: Duration = Duration::from_millis(500);
/// How long tasks wait for an answer. Then they start without it.
const PATIENCE: Duration = Duration::from_secs(5);
/// A process that stays this long on a device that no task holds is not an exiting task.
const LASTING: Duration = Duration::from_secs(3);
/// The delays between checks of a device with a new and with a lasting outside process, and the delay after a failure.
const RECHECK_NEW: Duration = Duration::from_secs(1);
const RECHECK_LASTING: Duration = Duration::from_secs(3);
const RETRY: Duration = Duration::from_secs(10);

/// Where `nvidia-smi` is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Program {
    Unknown,
    Missing,
    At(PathBuf),
}

/// The processes on one device.
#[derive(Debug, Clone)]
pub(super) struct Users {
    uuid: String,
    /// Each with whether it was visible in `/proc`. Those of other containers are not.
    pids: Vec<(i32, bool)>,
    pub processes: Vec<GpuProcess>,
    /// Since when they are there without a task holding the device. Absent if a task held it.
    since: Option<Instant>,
}

impl Users {
    /// Whether they are known to be outside the queue.
    pub fn are_outside(&self) -> bool {
        self.since.is_some()
    }

    pub fn are_lasting(&self) -> bool {
        self.since.is_some_and(|since| since.elapsed() >= LASTING)
    }

    pub fn pids(&self) -> Vec<i32> {
        self.pids.iter().map(|(pid, _)| *pid).collect()
    }

    /// Whether all have exited. This needs no `nvidia-smi`.
    pub fn are_gone(&self) -> bool {
        let is_gone = |(pid, was_visible): &(i32, bool)| *was_visible && !is_alive(*pid);
        !self.pids.is_empty() && self.pids.iter().all(is_gone)
    }
}

fn is_alive(pid: i32) -> bool {
    stat_of(pid).is_some_and(|stat| stat.is_alive)
}

#[derive(Debug)]
pub(super) struct Survey {
    selection: Gpus,
    ignored: IgnoredProcesses,
    pub program: Program,
    /// All GPUs of the machine. Empty until `nvidia-smi` has listed them.
    pub listed: Vec<Listed>,
    pub devices: Vec<Device>,
    /// Why some of the selected devices are not in `devices`.
    problems: Vec<String>,
    users: Vec<Users>,
    /// Since when a query, or the search for the program, is running.
    pub running_since: Option<Instant>,
    answered_at: Option<Instant>,
    /// Whether a task has waited for the answer.
    pub is_demanded: bool,
    /// Whether no claim pass has used the answer yet.
    pub is_unused: bool,
    failure: Option<String>,
}

impl Survey {
    pub fn new(selection: Gpus, ignored: IgnoredProcesses) -> Survey {
        let (devices, problems) = selection.resolve(None);
        let is_off = selection == Gpus::None;
        Survey {
            selection,
            ignored,
            program: if is_off { Program::Missing } else { Program::Unknown },
            listed: Vec::new(),
            devices,
            problems,
            users: Vec::new(),
            running_since: None,
            answered_at: None,
            is_demanded: false,
            is_unused: false,
            failure: None,
        }
    }

    fn is_overdue(&self) -> bool {
        self.running_since.is_some_and(|since| since.elapsed() >= PATIENCE)
    }

    /// Whether the first answer may still add devices.
    pub fn is_detecting(&self) -> bool {
        let is_incomplete = self.selection == Gpus::All || !self.problems.is_empty();
        is_incomplete && !self.has_answered()
    }

    /// Whether the devices have the names that they will keep.
    pub fn has_answered(&self) -> bool {
        self.answered_at.is_some() || self.program == Program::Missing || !self.listed.is_empty()
    }

    fn reported_loss(&self, device: &Device) -> Option<&String> {
        self.listed.iter().find(|gpu| gpu.index.to_string() == device.id)?.loss.as_ref()
    }

    fn are_all_lost(&self) -> bool {
        self.devices.iter().all(|device| self.reported_loss(device).is_some())
    }

    /// The message of `nvidia-smi`, if a device is set aside as lost. The last ones never are.
    pub fn loss_of(&self, device: &Device) -> Option<&String> {
        self.reported_loss(device).filter(|_| !self.are_all_lost())
    }

    /// Whether CUDA may know a device by another index, since it skips a lost GPU before it.
    pub fn may_be_renumbered(&self, device: &Device) -> bool {
        let is_before = |gpu: &Listed| device.id.parse().is_ok_and(|index: u32| gpu.index < index);
        self.listed.iter().any(|gpu| gpu.loss.is_some() && is_before(gpu))
    }

    /// Whether to check if a lost device is back.
    pub fn is_loss_outdated(&self) -> bool {
        self.answered_at.is_none_or(|at| at.elapsed() >= RECHECK_LASTING)
            && (self.failure.is_none() || self.is_retry_due())
    }

    /// Whether devices may be assigned without waiting for another answer.
    pub fn is_current(&self) -> bool {
        let good_for = if self.is_unused { PATIENCE } else { FRESH };
        self.program == Program::Missing
            || self.failure.is_some()
            || self.is_overdue()
            || self.is_demanded && self.answered_at.is_some_and(|at| at.elapsed() < good_for)
    }

    /// Whether an answer is on its way, and worth waiting for.
    pub fn is_awaited(&self) -> bool {
        self.running_since.is_some() && !self.is_overdue() && self.failure.is_none()
    }

    /// Whether the last query has failed, long enough ago for another one.
    pub fn is_retry_due(&self) -> bool {
        self.failure.is_some() && self.answered_at.is_none_or(|at| at.elapsed() >= RETRY)
    }

    /// Whether to search for the program: at the start, and after a search has failed.
    pub fn is_search_due(&self) -> bool {
        self.program == Program::Unknown
            && self.running_since.is_none()
            && (self.failure.is_none() || self.is_retry_due())
    }

    /// Whether to check if these processes are still there.
    pub fn is_recheck_due(&self, users: &Users) -> bool {
        let delay = match users.since {
            _ if self.failure.is_some() => RETRY,
            None => Duration::ZERO,
            Some(_) if users.are_lasting() => RECHECK_LASTING,
            Some(_) => RECHECK_NEW,
        };
        self.answered_at.is_none_or(|at| at.elapsed() >= delay)
    }

    pub fn users_of(&self, device: &Device) -> Option<&Users> {
        let uuid = device.uuid.as_ref().unwrap_or(&device.id);
        let users = self.users.iter().find(|users| users.uuid.eq_ignore_ascii_case(uuid))?;
        // Without new answers, only a process that is seen to be alive keeps its device.
        let has_answers = self.failure.is_none() && !self.is_overdue();
        let is_seen = || users.pids.iter().any(|(pid, was_seen)| *was_seen && is_alive(*pid));
        (has_answers || is_seen()).then_some(users)
    }

    pub fn trouble(&self) -> Option<String> {
        let failure = self.failure.clone().or_else(|| self.is_overdue().then(smi::not_responding));
        let problems = self.problems.iter().filter(|_| !self.is_detecting()).cloned();
        let lost = self.devices.iter().filter(|_| self.are_all_lost()).filter_map(|device| {
            Some(format!(
                "GPU {} is lost, but no other is left: {}",
                device.id,
                self.reported_loss(device)?
            ))
        });
        let all: Vec<String> = failure.into_iter().chain(problems).chain(lost).collect();
        (!all.is_empty()).then(|| all.join("; "))
    }

    pub fn set_listed(&mut self, listed: Vec<Listed>) {
        if listed == self.listed {
            return;
        }
        (self.devices, self.problems) = self.selection.resolve(Some(&listed));
        for (gpu, loss) in listed.iter().filter_map(|gpu| Some((gpu.index, gpu.loss.as_ref()?))) {
            warn!(gpu, "a GPU is lost: {loss}");
        }
        self.listed = listed;
        self.log_devices();
    }

    pub fn set_missing(&mut self) {
        (self.program, self.running_since, self.failure) = (Program::Missing, None, None);
        self.log_devices();
    }

    fn log_devices(&self) {
        let ids: Vec<&str> = self.devices.iter().map(|device| device.id.as_str()).collect();
        if !ids.is_empty() {
            info!(gpus = ids.join(","), "assigning GPUs to tasks");
        }
        for problem in &self.problems {
            warn!("a GPU is left out: {problem}");
        }
    }

    /// Ends a query. `held` has the UUIDs of the devices that tasks held during it.
    pub fn set_answer(
        &mut self,
        answer: Result<Vec<(String, GpuProcess)>, String>,
        held: &HashSet<String>,
    ) {
        let now = Instant::now();
        (self.running_since, self.answered_at, self.is_unused) = (None, Some(now), true);
        let mut processes = match answer {
            Ok(processes) => processes,
            Err(failure) => {
                if self.failure.as_ref() != Some(&failure) {
                    warn!("{failure}; GPUs and their outside processes cannot be detected");
                }
                self.failure = Some(failure);
                return;
            }
        };
        if self.failure.take().is_some() {
            info!("{} is working again", smi::PROGRAM);
        }
        processes.retain(|(_, process)| !self.ignored.has(process));
        processes.sort();
        let users = processes.chunk_by(|a, b| a.0 == b.0).map(|rows| {
            let uuid = rows[0].0.clone();
            let before = self.users.iter().find(|users| users.uuid == uuid);
            let since = before.and_then(|users| users.since).unwrap_or(now);
            let processes: Vec<GpuProcess> = rows.iter().map(|(_, it)| it.clone()).collect();
            let pids =
                processes.iter().filter_map(|it| it.pid).map(|pid| (pid, is_alive(pid))).collect();
            Users { since: (!held.contains(&uuid)).then_some(since), pids, processes, uuid }
        });
        self.users = users.collect();
    }
}
