//! Helpers for the process tests.

use std::path::{Path, PathBuf};

use leasehold::internal::process::direct::{Running, run_to_end};
use leasehold::internal::process::{Ending, TaskCommand, TaskIdentity};

pub(crate) use testkit::polling::{check, until_async};
pub(crate) use testkit::processes::*;

pub(crate) fn identity() -> TaskIdentity {
    TaskIdentity { task_id: "run-1".into(), attempt: 7, invocation_id: "0123456789ab".into() }
}

pub(crate) fn command<const N: usize>(argv: [&str; N]) -> TaskCommand {
    TaskCommand::new(argv, identity())
}

/// A shell script as a task.
pub(crate) fn sh(script: &str) -> TaskCommand {
    command(["/bin/sh", "-c", script])
}

/// Like [`sh`], with all signals at their default. Under `nohup`, or in the background, a direct child inherits ignored
/// signals.
pub(crate) fn sh_with_default_signals(script: &str) -> TaskCommand {
    command(["env", "--default-signal", "sh", "-c", script])
}

pub(crate) fn run(command: &TaskCommand) -> Ending {
    run_to_end(command).expect("the task starts")
}

pub(crate) async fn gone(pid: i32) {
    until_async(|| check(!is_alive(pid), format!("{pid} is alive"))).await;
}

pub(crate) fn pid(running: &Running) -> i32 {
    i32::try_from(running.pid()).unwrap()
}

pub(crate) fn is_stopped(pid: i32) -> bool {
    stat(pid).is_some_and(|(state, ..)| state == 'T')
}

/// A field of `/proc/self/status`, in KiB.
pub(crate) fn kib_of(field: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(field)).unwrap();
    line.trim_start_matches(':').trim().trim_end_matches(" kB").parse().unwrap()
}

pub(crate) fn write_script(directory: &Path, name: &str, contents: &str, mode: u32) -> PathBuf {
    let path = directory.join(name);
    write_program(&path, contents, mode);
    path
}
