//! Checks of this machine.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use leasehold::Queue;
use leasehold::client::{TaskFilter, TaskGroup};
use leasehold::internal::Sort;
use leasehold::internal::agents::Agent;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::kinds::need_li;
use leasehold::internal::guardian::{AttemptDir, Facility};
use leasehold::internal::launch::find_li;
use leasehold::internal::os;
use leasehold::internal::process::file_system::{is_fuse, network_name};
use leasehold::internal::process::slot::Slot;
use leasehold::internal::process::{BootTime, LockTable, cgroup, check_program};
use rustix::fs::{Access, access, statvfs};
use tokio::time::timeout;

use super::finding::{PATIENCE, Trouble, problem, warning};
use crate::cli::args::worker::launch_settings;

/// Bytes of free disk below which work stops, and below which somebody should look.
const TOO_LITTLE: u64 = 16 << 20;
const LITTLE: u64 = 512 << 20;
/// How many waiting tasks are searched for one that needs `li`.
const MAX_TASKS: u32 = 1000;

pub(super) fn state_directory(directory: &Path) -> Result<String, Trouble> {
    let (place, another) = (directory.display(), "name another one with --state-dir");
    let Ok(seen) = fs::metadata(directory) else {
        return match can_create(directory) {
            true => Ok(format!("{place}: the first worker creates it")),
            false => Err(problem(format!("{place} cannot be created by this user"), another)),
        };
    };
    let mode = seen.mode() & 0o7777;
    let (what, close) = (format!("{place} has mode {mode:04o}"), format!("chmod 700 {place}"));
    if !is_usable(directory) {
        Err(problem(format!("{place} cannot be used by this user"), another))
    } else if mode & 0o022 != 0 {
        Err(problem(format!("{what}: others can write into it"), close))
    } else if mode & 0o077 != 0 {
        Err(warning(format!("{what}: others can read the output of tasks"), close))
    } else {
        Ok(what)
    }
}

fn is_usable(path: &Path) -> bool {
    path.is_dir() && access(path, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK).is_ok()
}

/// Whether this user can create a missing path, with the directories above it.
pub(super) fn can_create(path: &Path) -> bool {
    is_usable(nearest(path))
}

/// Looks for tasks without a worker, and adds the process ids of the workers that it finds.
pub(super) fn tasks(
    directory: &Path,
    store_id: &str,
    workers: &mut Vec<u32>,
) -> io::Result<Result<String, Trouble>> {
    let up = Duration::from_nanos(BootTime::now().as_nanos()).as_secs_f64();
    let boot = UNIX_EPOCH + Duration::from_secs_f64((SystemClock.now() - up).max(0.0));
    let locks = LockTable::read()?;
    let (mut running, mut gone, mut before_boot) = (0, 0, 0);
    for slot in Slot::paths(directory, store_id)? {
        if let Some(worker) = Slot::worker_pid(&slot, &locks)? {
            workers.push(worker);
            continue;
        }
        for attempt in AttemptDir::list(&slot)?.runs {
            match attempt.guardian_pid(&locks)? {
                Some(_) => running += 1,
                None => gone += 1,
            }
            before_boot += i32::from(attempt.made_at().is_ok_and(|made| made < boot));
        }
    }
    Ok(match (running, gone) {
        (0, 0) => Ok("no orphaned tasks".into()),
        _ => Err(warning(
            format!(
                "without a worker: {running} running, {gone} dead, {before_boot} of them from before the last boot"
            ),
            "start a worker on this machine: it adopts them, or requeues them",
        )),
    })
}

/// The path, or the first directory above it that exists.
fn nearest(path: &Path) -> &Path {
    let exists = |place: &&Path| !place.as_os_str().is_empty() && place.exists();
    path.ancestors().find(exists).unwrap_or(Path::new("."))
}

/// Checks the file systems of the store and of the state directory.
pub(super) fn disk(places: &[PathBuf]) -> Result<String, Trouble> {
    let mut least = u64::MAX;
    for place in places {
        let shown = place.display();
        let Ok(space) = statvfs(nearest(place)) else {
            let what = format!("cannot inspect the file system of {shown}");
            return Err(problem(what, "check that it is mounted"));
        };
        if let Some(name) = network_name(place).or(is_fuse(nearest(place)).then_some("FUSE")) {
            let what = format!("{shown} is on {name}, where locks are unreliable");
            return Err(problem(what, "use a local file system"));
        }
        least = least.min(space.f_bavail.saturating_mul(space.f_frsize));
    }
    let what = format!("{} MiB free", least >> 20);
    match least {
        0..TOO_LITTLE => Err(problem(what, "free some disk space now")),
        TOO_LITTLE..LITTLE => Err(warning(what, "free some disk space soon")),
        LITTLE.. => Ok(what),
    }
}

pub(super) fn kernel(worker: Option<u32>) -> Result<String, Trouble> {
    let mut missing = Facility::missing();
    missing.sort_on(|facility| !facility.is_needed);
    let process = worker.map_or_else(|| "self".to_owned(), |pid| pid.to_string());
    match missing.first() {
        Some(facility) => Err(without(facility)),
        None if cgroup::delegated_to(&process).is_some() => {
            Ok("has everything that guardians use".into())
        }
        // Only a service can be given cgroups, so for other workers there is nothing to fix.
        None if unit_of(&cgroups_of(worker)).is_some() => Err(no_cgroup()),
        None => {
            Ok("has what guardians need; as a systemd service, a worker can also use cgroups"
                .into())
        }
    }
}

/// Empty without a worker, since the service of this shell says nothing about a later one.
fn cgroups_of(worker: Option<u32>) -> String {
    worker.map(|pid| os::cgroups_of(pid.cast_signed())).unwrap_or_default()
}

fn without(facility: &Facility) -> Trouble {
    let trouble = if facility.is_needed { problem } else { warning };
    trouble(facility.without, facility.remedy)
}

fn no_cgroup() -> Trouble {
    warning(
        "cannot create cgroups here, so a task may fork faster than it is killed",
        "set Delegate=yes in the systemd unit of the worker",
    )
}

/// Whether guardians outlive the worker.
pub(super) async fn service(worker: Option<u32>) -> Result<String, Trouble> {
    if ["/.dockerenv", "/run/.containerenv"].iter().any(|file| Path::new(file).exists()) {
        // No setting would clear a warning here.
        return Ok("a container, whose tasks end with it: its stop timeout should exceed --drain, and the state directory belongs on a volume".into());
    }
    let groups = cgroups_of(worker);
    let Some(unit) = unit_of(&groups) else { return Ok("no systemd service".into()) };
    let mut command = tokio::process::Command::new("systemctl");
    if groups.contains("/user@") {
        command.arg("--user");
    }
    command.args(["show", "--property=KillMode", "--value", "--", unit]).kill_on_drop(true);
    let answer = timeout(PATIENCE, command.output()).await;
    let mode = answer.ok().and_then(Result::ok).map(|output| output.stdout).unwrap_or_default();
    let mode = String::from_utf8_lossy(&mode).trim().to_owned();
    match mode.as_str() {
        "process" => Ok(format!("{unit} has KillMode=process")),
        _ => Err(warning(
            format!("{unit} has KillMode={mode:?}, so tasks die with the worker"),
            format!("set KillMode=process in {unit}"),
        )),
    }
}

/// The innermost systemd service in the text of `/proc/<pid>/cgroup`.
fn unit_of(groups: &str) -> Option<&str> {
    let path = groups.lines().find_map(|line| line.strip_prefix("0::"))?;
    path.rsplit('/').find(|part| part.ends_with(".service") && !part.starts_with("user@"))
}

/// Checks the sandbox of a coding agent, if the agent is installed.
pub(super) fn sandbox(agent: &Agent) -> Option<Result<String, Trouble>> {
    let path = std::env::var_os("PATH");
    check_program(agent.name.as_ref(), path.as_deref(), Path::new("/")).ok()?;
    Some(match agent.sandbox_problem(path.as_deref()) {
        Some((what, advice)) => Err(warning(what, advice)),
        None => Ok(format!("{} is installed, and its sandbox is available", agent.title)),
    })
}

/// Warns of a missing `li` only if a waiting task needs it, since most users have no use for lionagi.
pub(super) async fn li(queue: Option<&Queue>) -> Result<String, Trouble> {
    if let Ok(words) = find_li(&launch_settings().li) {
        return Ok(words.join(" "));
    }
    if let Some(queue) = queue
        && let Ok(page) = queue.list(&TaskFilter::Group(TaskGroup::Waiting), None, MAX_TASKS).await
        && page.tasks.iter().any(|task| need_li(&task.action_kind))
    {
        return Err(warning(
            "li is not found, so the waiting tasks of lionagi's kinds cannot run",
            "install lionagi so that li is in PATH, or set VIRTUAL_ENV",
        ));
    }
    Ok("not installed, and no task needs it".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_unit_of_a_process_is_the_innermost_service() {
        for (groups, unit) in [
            ("0::/system.slice/w.service/payload\n", Some("w.service")),
            ("0::/user.slice/user-7.slice/user@7.service/app.slice/w.service\n", Some("w.service")),
            ("0::/user.slice/user-7.slice/session-3.scope\n", None),
            ("0::/\n", None),
            ("", None),
        ] {
            assert_eq!(unit_of(groups), unit, "{groups}");
        }
    }
}
