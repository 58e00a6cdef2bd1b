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

use crate::process::boot_time::BootTime;
use crate::process::os::lock_table::LockTable;
use crate::process::os::procfs::{
    arguments_of, directory_of, open_files_of, processes, program_of, stat_of, tcp_listeners,
};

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
    open_files_of(pid.cast_signed()).is_ok_and(|mut files| files.any(|file| file.path == path))
}

/// Another process whose working directory, or one of whose open files, is in this directory.
pub(crate) fn user_of_directory(directory: &Path) -> Option<i32> {
    let uses = |pid: &i32| {
        let files = open_files_of(*pid).into_iter().flatten().map(|file| file.path);
        files.chain(directory_of(*pid)).any(|path| path.starts_with(directory))
    };
    processes().ok()?.filter(|pid| *pid != getpid().as_raw_pid()).find(uses)
}

/// A TCP port on which another program listens from a working directory in this one.
pub(crate) fn server_in(directory: &Path) -> Option<u16> {
    let ports: BTreeMap<PathBuf, u16> = tcp_listeners().into_iter().collect();
    let own = program_of(getpid().as_raw_pid());
    let is_inside = |pid: i32| directory_of(pid).is_some_and(|it| it.starts_with(directory));
    let inside = processes().ok()?.filter(|pid| is_inside(*pid) && program_of(*pid) != own);
    inside.flat_map(open_files_of).flatten().filter_map(|file| ports.get(&file.path).copied()).min()
}

fn describe(pid: i32) -> FileUser {
    let uptime = Duration::from_nanos(BootTime::now().as_nanos()).as_secs_f64();
    let started = stat_of(pid).map(|stat| stat.started as f64 / clock_ticks_per_second() as f64);
    FileUser {
        pid: Some(pid),
        age: started.map(|started| uptime - started),
        arguments: arguments_of(pid).unwrap_or_default(),
    }
}
