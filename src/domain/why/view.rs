//! The input of the checks: a task, the workers and the pauses.

use std::collections::{BTreeMap, HashSet};

use crate::domain::leases::lease::is_live;
use crate::domain::scheduling::gpus::WorkerGpus;
use crate::domain::scheduling::limit::Limit;
use crate::domain::scheduling::pause::Pause;
use crate::domain::tasks::allow::AllowList;
use crate::domain::tasks::capability::{CapabilityClasses, PATHS};
use crate::domain::tasks::kinds::{self, Kinds};
use crate::domain::tasks::programs::Programs;
use crate::domain::tasks::settings::TaskSettings;
use crate::domain::tasks::status::Status;
use crate::domain::tasks::task::TaskSpec;
use crate::domain::tasks::workflow::Progress;
use crate::domain::text::notation::length_in_words;

/// A task with everything that the checks need. Times are in Unix seconds.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct View {
    /// Its status.
    pub status: Status,
    /// The reason of its status.
    pub reason: Option<String>,
    /// Its exit code, if it has one.
    pub exit_code: Option<i32>,
    /// Its kind.
    pub kind: String,
    /// The kinds and commands that its worker must be able to start.
    pub programs: Programs,
    /// Whether it belongs to a schedule. Workers do not start such tasks.
    pub is_scheduled: bool,
    /// The required capability tokens. Absent if the stored text cannot be read.
    pub needs: Option<Vec<String>>,
    /// Its execution target. Empty means any.
    pub target: String,
    /// Its concurrency key, if it has one.
    pub key: Option<Key>,
    /// The number of tasks before it in the queue.
    pub ahead: usize,
    /// When it enters the queue, if it waits for a time.
    pub wake_at: Option<f64>,
    /// When it is skipped if it has not started.
    pub expires_at: Option<f64>,
    /// Whether its cancellation was requested.
    pub is_cancel_requested: bool,
    /// Whether it waits for the end of a usage limit, or has asked for its pause.
    pub is_parked: bool,
    /// The worker that has its lease.
    pub owner: Option<String>,
    /// When the lease expires.
    pub lease_expires_at: Option<f64>,
    /// Whether a lock keeps the lease.
    pub is_kept: bool,
    /// Whether it has the status `running`, and its processes are gone.
    pub is_interrupted: bool,
    /// Its progress, if it is a workflow that has not ended.
    pub progress: Option<Progress>,
    /// The tasks that it waits for, each with its status.
    pub after: Vec<(String, String)>,
}

/// What the checks need besides the task. Times are in Unix seconds.
#[derive(Debug, Clone, PartialEq)]
pub struct Surroundings {
    /// The workers that have sent a heartbeat.
    pub workers: Vec<SeenWorker>,
    /// What is paused.
    pub pauses: Vec<Pause>,
    /// What each capability token means.
    pub classes: CapabilityClasses,
    /// The current time.
    pub now: f64,
    /// A worker without a heartbeat for this long counts as dead, in seconds.
    pub stale: f64,
    /// All limits.
    pub limits: Vec<SeenLimit>,
    /// The GPUs of the workers, by worker id. Empty if no task needs any.
    pub gpus: BTreeMap<String, WorkerGpus>,
}

/// A limit, and the running tasks that use it.
#[derive(Debug, Clone, PartialEq)]
pub struct SeenLimit {
    /// The limit.
    pub limit: Limit,
    /// The names of the tasks, or the beginnings of their ids.
    pub used_by: Vec<String>,
}

/// A concurrency key.
#[derive(Debug, Clone, PartialEq)]
pub struct Key {
    /// The key.
    pub key: String,
    /// The running tasks with this key: id, worker and start time.
    pub held_by: Vec<(String, Option<String>, Option<f64>)>,
}

/// A worker, as its last heartbeat describes it.
#[derive(Debug, Clone, PartialEq)]
pub struct SeenWorker {
    /// Its name.
    pub id: String,
    /// The capability tokens that it advertises.
    pub capabilities: HashSet<String>,
    /// The targets that it serves.
    pub targets: HashSet<String>,
    /// The kinds for which it has adapters. Absent if it does not report them, like lionagi's workers.
    pub kinds: Option<HashSet<String>>,
    /// The commands that it allows. Absent if it does not report them.
    pub commands: Option<HashSet<String>>,
    /// Its machine, if it reports one.
    pub machine: Option<String>,
    /// The name of its host, if it reports one.
    pub host: Option<String>,
    /// Why it cannot start tasks at the moment.
    pub trouble: Option<String>,
    /// When it was last seen.
    pub seen_at: f64,
    /// When it stopped, if it reported that.
    pub left_at: Option<f64>,
    /// Whether it is known to have died.
    pub has_died: bool,
    /// The number of its running tasks.
    pub running: usize,
}

impl SeenWorker {
    /// Whether it counts as alive.
    pub(crate) fn is_live(&self, around: &Surroundings) -> bool {
        !self.has_died && is_live(self.seen_at, self.left_at, around.now, around.stale)
    }

    /// Says when it was last seen.
    pub(crate) fn last_seen(&self, now: f64) -> String {
        match self.left_at {
            Some(at) => {
                format!("which stopped {} ago", length_in_words((now - at).max(0.0).round()))
            }
            None if self.has_died => "which has died".into(),
            None if self.seen_at > now => format!("seen {:.0} s in the future", self.seen_at - now),
            None => format!("seen {} ago", length_in_words((now - self.seen_at).round())),
        }
    }

    /// Whether it can start all of these programs.
    pub(crate) fn can_start(&self, programs: &Programs) -> bool {
        programs.kinds.iter().all(|kind| self.has_adapter(kind))
            && programs.commands.iter().all(|command| self.allows(command))
    }

    pub(crate) fn allows(&self, command: &str) -> bool {
        self.commands.as_ref().is_none_or(|commands| commands.contains(command))
    }

    /// Whether it claims tasks that run the program at this absolute path.
    pub(crate) fn allows_path(&self, path: &str) -> bool {
        self.capabilities.contains(PATHS) && self.allow_list().covers(path)
    }

    pub(crate) fn allow_list(&self) -> AllowList {
        AllowList::of(self.commands.iter().flatten().map(String::as_str))
    }

    /// Whether it can run tasks of this kind.
    pub(crate) fn has_adapter(&self, kind: &str) -> bool {
        match &self.kinds {
            Some(kinds) => kinds.contains(kind) || kind == crate::domain::tasks::merge::KIND,
            None => Kinds::of(kinds::launched()).have(kind),
        }
    }
}

impl View {
    /// A task that is not submitted yet, as if no other task existed.
    pub fn of_task(spec: &TaskSpec, settings: &TaskSettings) -> View {
        View {
            status: Status::Queued,
            kind: spec.action_kind.clone(),
            programs: Programs::of(&spec.action_kind, &spec.args),
            needs: Some(spec.required_capabilities.clone()),
            target: spec.execution_target.clone(),
            key: spec.concurrency_key.clone().map(|key| Key { key, held_by: Vec::new() }),
            wake_at: settings.when.not_before,
            expires_at: settings.when.expires,
            ..View::default()
        }
    }
}
