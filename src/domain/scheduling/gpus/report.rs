//! What a worker reports about its GPUs.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
}

/// Whether a GPU is in use, and by whom.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GpuState {
    /// A task can have it.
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
}

impl Gpu {
    /// Its state in a few words, such as `free` or `task train`.
    pub fn holder(&self) -> String {
        let pids: Vec<String> = self.pids.iter().map(ToString::to_string).collect();
        match self.state {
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
