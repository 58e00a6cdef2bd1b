//! The machine locks of devices. Workers of other releases use the same names.

use std::io;

use crate::domain::gpus::Device;
use crate::process::machine_lock::ByteLocks;

/// The line of all tasks that wait for devices, and that of tasks that wait for `gpu-exclusive`.
pub(super) const DEVICE_LINE: &str = "gpus";
pub(super) const EXCLUSIVE_LINE: &str = "gpu-exclusive";

/// The name of a device's line, and of its lock by index.
pub(super) fn by_id(device: &Device) -> String {
    format!("gpu {}", device.id)
}

fn by_uuid(device: &Device) -> Option<String> {
    device.uuid.as_ref().map(|uuid| format!("gpu {}", uuid.to_ascii_lowercase()))
}

/// The name of a device on this machine, which is that of a lock of its holder.
pub(super) fn name(device: &Device) -> String {
    by_uuid(device).unwrap_or_else(|| by_id(device))
}

/// Held by each worker that can run the tasks of a store on the device with this [`name`].
pub(super) fn offered_to(name: &str, store_id: &str) -> String {
    format!("{name} offered to store {store_id}")
}

/// Held with a device, to show which store has it.
pub(super) fn of_store(device: &Device, store_id: &str) -> String {
    format!("gpu {} of store {store_id}", device.id)
}

/// Held with the devices of a task, so that an adopting worker knows that the task has some.
pub(super) fn of_task(task_id: &str) -> String {
    format!("gpus of task {task_id}")
}

/// Takes a device. Returns false if it is held.
///
/// Containers number different GPUs alike, so the UUID decides where it is known. The index is then shared, which still
/// excludes a worker that knows only the index.
pub(super) fn take(locks: &ByteLocks, device: &Device) -> io::Result<bool> {
    match by_uuid(device) {
        Some(uuid) => Ok(locks.take(&uuid)? && locks.share(&by_id(device))?),
        None => locks.take(&by_id(device)),
    }
}

/// Whether [`take`] would fail.
pub(super) fn is_held(locks: &ByteLocks, device: &Device) -> io::Result<bool> {
    match by_uuid(device) {
        Some(uuid) => Ok(locks.is_held(&uuid)? || locks.is_held_alone(&by_id(device))?),
        None => locks.is_held(&by_id(device)),
    }
}
