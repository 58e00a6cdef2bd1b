//! What a worker reports about its GPUs.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::domain::text::notation::{length_in_words, size_in_words};
use crate::domain::text::words::plural;

/// The GPUs of a worker.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct WorkerGpus {
    /// Its devices, in ascending order.
    pub devices: Vec<Gpu>,
    /// Whether it is still waiting for nvidia-smi to list them.
    pub is_detecting: bool,
    /// A problem with nvidia-smi or with the worker's configured devices.
    pub trouble: Option<String>,
}

/// One device of a worker.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Gpu {
    /// Its name in CUDA_VISIBLE_DEVICES: an index, or the id of a MIG instance.
    pub id: String,
    /// Its UUID, if nvidia-smi has listed it.
    pub uuid: Option<String>,
    /// Whether it is in use, and by whom.
    pub state: GpuState,
    /// The task that holds it, if that is in this store.
    pub task_id: Option<String>,
    /// The name of that task.
    pub task_name: Option<String>,
    /// The processes outside the queue that are computing on it, as far as their ids are known.
    pub pids: Vec<i32>,
    /// The same processes, with their names and memory. Those that the worker ignores are left out.
    pub processes: Vec<GpuProcess>,
    /// Why tasks do not get it, even if its state is `free`.
    pub set_aside: Option<SetAside>,
}

/// A process outside the queue that is computing on a GPU. In a container, `nvidia-smi` may know little about it.
#[derive(
    Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(default)]
#[non_exhaustive]
pub struct GpuProcess {
    /// Its process id.
    pub pid: Option<i32>,
    /// The name of its program.
    pub name: Option<String>,
    /// The GPU memory that it uses, in MiB.
    pub memory_mib: Option<u64>,
}

/// Why a GPU is set aside.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct SetAside {
    /// Whether nvidia-smi reports it as lost. Otherwise tasks keep failing on it.
    pub is_lost: bool,
    /// How many attempts in a row have failed quickly on it.
    pub failures: u32,
    /// The other devices of the last of them. One of those may be the broken one.
    pub shared_with: Vec<String>,
    /// The message of nvidia-smi, or the last line of the last failed attempt.
    pub last_error: Option<String>,
    /// From when one task may try it again, in Unix seconds. Absent if it is lost.
    pub next_probe_at: Option<i64>,
    /// The latest tasks that have failed on it.
    pub task_ids: Vec<String>,
}

/// Whether a GPU is in use, and by whom.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GpuState {
    /// Nobody is using it. A task can have it, unless it is set aside.
    #[default]
    Free,
    /// It is idle, and reserved for the oldest waiting task.
    Reserved,
    /// A task of this store holds it.
    Task,
    /// A task of another store holds it.
    OtherStore,
    /// A task or a program holds the lock gpu-exclusive.
    Exclusive,
    /// A process outside the queue is computing on it.
    Outside,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

impl WorkerGpus {
    /// How many devices have this state.
    pub fn count(&self, state: GpuState) -> usize {
        self.devices.iter().filter(|gpu| gpu.state == state).count()
    }

    /// For each device that is set aside or has an outside process, a sentence with what to do. `now` is in Unix seconds.
    pub fn advice(&self, now: f64) -> Vec<String> {
        let aside = |gpu: &Gpu| Some(format!("GPU {} is {}", gpu.id, gpu.set_aside_in_words(now)?));
        let outside = self.devices.iter().filter(|gpu| gpu.state == GpuState::Outside);
        let sizes = outside.flat_map(|gpu| &gpu.processes).map(|process| process.memory_mib);
        let setting = sizes.map(|mib| mib.map_or(u64::MAX, |mib| mib / 1024 + 1)).max().map(|gib| {
            let size = if gib == u64::MAX { "all".into() } else { format!("{gib}G") };
            format!("to share GPUs with these outside processes, run `leasehold restart --ignore-gpu-processes {size}`")
        });
        self.devices.iter().filter_map(aside).chain(setting).collect()
    }
}

impl Gpu {
    /// Its state in a few words, such as `free` or `task train`.
    pub fn holder(&self) -> String {
        let pids: Vec<String> = self.processes.iter().map(ToString::to_string).collect();
        match self.state {
            GpuState::Free | GpuState::Reserved if self.set_aside.is_some() => "set aside".into(),
            GpuState::Free => "free".into(),
            GpuState::Reserved => "reserved for the oldest waiting task".into(),
            GpuState::Task => match (&self.task_name, &self.task_id) {
                (Some(name), _) => format!("task {name}"),
                (None, Some(id)) => format!("task {id:.8}"),
                (None, None) => "a task that is starting or exiting".into(),
            },
            GpuState::OtherStore => "a task of another store".into(),
            GpuState::Exclusive => "locked by gpu-exclusive".into(),
            GpuState::Outside => match pids.len() {
                0 => "an outside process".into(),
                1 => format!("outside process {}", pids.join(", ")),
                _ => format!("outside processes {}", pids.join(", ")),
            },
            GpuState::Unknown => "unknown".into(),
        }
    }

    /// Why it is set aside, for how long, and what to do. `now` is in Unix seconds.
    pub fn set_aside_in_words(&self, now: f64) -> Option<String> {
        let aside = self.set_aside.as_ref()?;
        let error = aside.last_error.as_ref().map_or(String::new(), |error| format!(" ({error})"));
        let Some(probe_at) = aside.next_probe_at.filter(|_| !aside.is_lost) else {
            return Some(format!(
                "set aside: nvidia-smi reports it as lost{error}; reset it or reboot, and it is used again"
            ));
        };
        let shared = match aside.shared_with.join(",") {
            ids if ids.is_empty() => ids,
            ids => format!(" and GPU {ids}"),
        };
        let probe = match probe_at as f64 - now {
            _ if self.state == GpuState::Task => "a task is probing it now".into(),
            left if left > 0.0 => format!(
                "next probe in {}, or at once after `leasehold restart`",
                length_in_words(left.ceil())
            ),
            _ => "the next task that finds no other GPU probes it".into(),
        };
        Some(format!(
            "set aside: {} in a row failed quickly on it{shared}{error}; check it with `nvidia-smi -i {}`; {probe}",
            plural(aside.failures, "attempt"),
            self.id
        ))
    }
}

/// `4242 (python, 2.0 GiB)`.
impl fmt::Display for GpuProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pid = self.pid.map_or(String::new(), |pid| format!("{pid} "));
        let name = self.name.as_ref().map_or(String::new(), |name| format!("{name}, "));
        let memory = self.memory_mib.map(|mib| size_in_words(mib.saturating_mul(1 << 20)));
        write!(f, "{pid}({name}{})", memory.as_deref().unwrap_or("memory unknown"))
    }
}

/// `GPU 0: task train; GPU 1: free`.
impl fmt::Display for WorkerGpus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let devices = self.devices.iter().map(|gpu| format!("GPU {}: {}", gpu.id, gpu.holder()));
        let detecting = self.is_detecting.then(|| "detecting GPUs".to_owned());
        let parts: Vec<String> = devices.chain(detecting).chain(self.trouble.clone()).collect();
        f.write_str(&parts.join("; "))
    }
}
