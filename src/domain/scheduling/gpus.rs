//! Tasks that need whole GPUs: their capability, and the record of what an attempt got.
//!
//! A task with N GPUs needs the token `leasehold:gpus:N`. A worker with four devices advertises the tokens for 1 to 4.

mod ignored;
mod report;
mod selection;

pub use ignored::IgnoredProcesses;
pub use report::{Gpu, GpuProcess, GpuState, SetAside, WorkerGpus};
pub use selection::Gpus;
pub(crate) use selection::{Device, Listed};

use crate::domain::text::json::{self, Map, Value};
use crate::domain::text::words::plural;

/// The most GPUs of a task or a worker.
pub const MAX_GPUS: u32 = 64;
/// The variable that selects the devices of a CUDA program.
pub const VISIBLE_DEVICES: &str = "CUDA_VISIBLE_DEVICES";
/// The capability of tasks that need all GPUs of a machine for themselves.
pub const EXCLUSIVE: &str = "gpu-exclusive";

const PREFIX: &str = "leasehold:gpus:";
/// The kind of the evidence in a claim's transition.
const EVIDENCE: &str = "leasehold_gpus";

/// The token of tasks that need this many GPUs.
pub fn token(count: u32) -> String {
    format!("{PREFIX}{count}")
}

/// The tokens that a worker with this many devices advertises.
pub(crate) fn tokens_up_to(devices: usize) -> impl Iterator<Item = String> {
    (1..=MAX_GPUS).take(devices).map(token)
}

/// The number of GPUs that a token stands for.
///
/// ```
/// use leasehold::internal::domain::gpus::{of_token, token};
/// assert_eq!((of_token(&token(4)), of_token("gpu")), (Some(4), None));
/// ```
pub fn of_token(token: &str) -> Option<usize> {
    token.strip_prefix(PREFIX)?.parse().ok()
}

/// Whether stored capabilities, or the name of a class, may ask for GPUs.
pub(crate) fn are_mentioned(text: &str) -> bool {
    text.contains(PREFIX)
}

/// The number of GPUs that these stored capabilities ask for.
pub(crate) fn needed(needs: Option<&str>) -> usize {
    let needs = needs.filter(|needs| are_mentioned(needs));
    let tokens = needs.and_then(|needs| serde_json::from_str::<Vec<String>>(needs).ok());
    tokens.iter().flatten().find_map(|token| of_token(token)).unwrap_or(0)
}

/// The variables of a task with these devices. Without the order, CUDA would number the devices by speed, unlike `nvidia-smi`.
pub(crate) fn variables(devices: &[String]) -> [(String, String); 2] {
    [(VISIBLE_DEVICES.into(), devices.join(",")), ("CUDA_DEVICE_ORDER".into(), "PCI_BUS_ID".into())]
}

/// The evidence of a claim that has assigned these devices.
pub(crate) fn evidence(devices: &[String]) -> Map {
    let (kind, devices) = (Value::String(EVIDENCE.into()), Value::String(devices.join(",")));
    Map::from([("kind".into(), kind), ("devices".into(), devices)])
}

/// Reads the assigned devices from the stored evidence of a claim.
pub(crate) fn assigned(evidence: &str) -> Vec<String> {
    let devices = |one: &Value| {
        let fields = one.as_object()?;
        (fields.get("kind")?.as_str()? == EVIDENCE).then_some(())?;
        Some(fields.get("devices")?.as_str()?.split(',').map(str::to_owned).collect())
    };
    let found = || json::parse(evidence).ok()?.as_array()?.iter().find_map(devices);
    found().unwrap_or_default()
}

/// `1 GPU`, `4 GPUs`.
pub fn in_words(count: usize) -> String {
    plural(count, "GPU")
}
