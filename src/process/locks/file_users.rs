//! Finds the other processes that hold a POSIX lock on a file, or use a directory.

use std::collections::btree_map::{BTreeMap, Entry};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::param::clock_ticks_per_second;
use rustix::process::{Flock, FlockType, fcntl_getlk, getpid};

use super::lock_table::LockTable;
use crate::process::boot_time::BootTime;
use crate::process::children::{processes, stat_of};

/// A process that holds a lock. Nothing is known about one in another PID namespace.
#[derive(Debug, Default)]
pub(crate) struct FileUser {
    pub pid: Option<i32>,
    /// The seconds since its start.
    pub age: Option<f64>,
    pub arguments: Vec<String>,
}

/// Descriptors by device and inode. They stay open, since closing one would release all locks of this process on its file.
static OPENED: Mutex<BTreeMap<(u64, u64), File>> = Mutex::new(BTreeMap::new());

/// Lists the holders. If the kernel cannot be asked, the result is one unknown holder.
pub(crate) fn users_of(path: &Path) -> Vec<FileUser> {
    try_users_of(path).unwrap_or_else(|_| vec![FileUser::default()])
}

fn try_users_of(path: &Path) -> io::Result<Vec<FileUser>> {
    let metadata = fs::metadata(path)?;
    let mut opened = OPENED.lock().unwrap_or_else(PoisonError::into_inner);
    let file: &File = match opened.entry((metadata.dev(), metadata.ino())) {
        Entry::Occupied(entry) => entry.into_mut(),
        Entry::Vacant(entry) => entry.insert(File::open(path)?),
    };
    // This call reports only one holder, but the lock table omits those in other namespaces.
    let Some(first) = fcntl_getlk(file, &Flock::from(FlockType::WriteLock))? else {
        return Ok(Vec::new());
    };
    let mut pids = LockTable::read()?.posix_holders(file)?;
    pids.retain(|pid| *pid != getpid().as_raw_pid());
    let hidden = first.pid.is_none().then(FileUser::default);
    Ok(pids.into_iter().map(describe).chain(hidden).collect())
}

/// Another process that holds a lock on the file, or 0 for one in another PID namespace. This is much faster than [`users_of`],
/// but releases all locks of this process on the file.
pub(crate) fn locker_of(path: &Path) -> Option<u32> {
    let lock = fcntl_getlk(File::open(path).ok()?, &Flock::from(FlockType::WriteLock)).ok()??;
    Some(lock.pid.map_or(0, |pid| pid.as_raw_pid().cast_unsigned()))
}

/// Whether the process is known to have the file open.
pub(crate) fn has_open(pid: u32, path: &Path) -> bool {
    let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    // The names are compared, since `stat` would block on a file of a dead mount. A deleted file has a suffix there.
    descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).any(|open| open == path)
}

/// Another process whose working directory, or one of whose open files, is in this directory.
pub(crate) fn user_of_directory(directory: &Path) -> Option<i32> {
    let uses = |pid: &i32| {
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        let mut links =
            descriptors.map(|entry| entry.path()).chain([format!("/proc/{pid}/cwd").into()]);
        links.any(|link| fs::read_link(link).is_ok_and(|target| target.starts_with(directory)))
    };
    processes().ok()?.filter(|pid| *pid != getpid().as_raw_pid()).find(uses)
}

/// A TCP port on which another program listens from a working directory in this one.
pub(crate) fn server_in(directory: &Path) -> Option<u16> {
    const LISTENING: &str = "0A";
    let tables = ["tcp", "tcp6"]
        .map(|name| fs::read_to_string(format!("/proc/net/{name}")).unwrap_or_default());
    let listener = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let port = u16::from_str_radix(fields.get(1)?.rsplit(':').next()?, 16).ok()?;
        let socket = PathBuf::from(format!("socket:[{}]", fields.get(9)?));
        (fields[3] == LISTENING).then_some((socket, port))
    };
    let ports: BTreeMap<PathBuf, u16> =
        tables.iter().flat_map(|table| table.lines()).filter_map(listener).collect();
    let link =
        |pid: i32, name: &str| fs::read_link(format!("/proc/{pid}/{name}")).unwrap_or_default();
    let own = link(getpid().as_raw_pid(), "exe");
    let inside = processes()
        .ok()?
        .filter(|pid| link(*pid, "cwd").starts_with(directory) && link(*pid, "exe") != own);
    let descriptors =
        inside.flat_map(|pid| fs::read_dir(format!("/proc/{pid}/fd"))).flatten().flatten();
    descriptors.filter_map(|entry| ports.get(&fs::read_link(entry.path()).ok()?).copied()).min()
}

fn describe(pid: i32) -> FileUser {
    let uptime = Duration::from_nanos(BootTime::now().as_nanos()).as_secs_f64();
    let started = stat_of(pid).map(|stat| stat.started as f64 / clock_ticks_per_second() as f64);
    let line = fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    FileUser {
        pid: Some(pid),
        age: started.map(|started| uptime - started),
        arguments: line.split_terminator('\0').map(str::to_owned).collect(),
    }
}
