//! Pipes, terminals, files without a name, and locks on bytes.

use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use rustix::fs::{
    AtFlags, CWD, MemfdFlags, Mode, OFlags, StatxFlags, memfd_create, mkfifoat, openat, statfs,
    statx, syncfs,
};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};

use crate::process::os::RangeLock;

/// Returns the reading and the writing end. No program that another thread starts meanwhile inherits them.
pub(crate) fn pipe(is_blocking: bool) -> Result<(OwnedFd, OwnedFd), Errno> {
    let mode = if is_blocking { PipeFlags::empty() } else { PipeFlags::NONBLOCK };
    pipe_with(PipeFlags::CLOEXEC | mode)
}

/// Creates a named pipe, and opens both its ends. A reader of the path blocks until the file is dropped.
///
/// # Errors
/// The path exists, or its file system has no such pipes.
pub fn named_pipe(path: &Path) -> io::Result<File> {
    mkfifoat(CWD, path, Mode::RUSR | Mode::WUSR)?;
    File::options().read(true).write(true).open(path)
}

/// Returns the master and the slave of a new terminal.
///
/// # Errors
/// The machine has no terminal left.
pub fn pseudo_terminal() -> io::Result<(File, File)> {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let master = File::from(openpt(flags)?);
    unlockpt(&master)?;
    let slave = ioctl_tiocgptpeer(&master, flags)?;
    Ok((master, slave.into()))
}

/// Returns a file that never reaches a disk. The name is only for people who list open files.
pub(crate) fn memory_file(name: &str) -> io::Result<File> {
    Ok(memfd_create(name, MemfdFlags::CLOEXEC)?.into())
}

/// Returns a private file without a name, on the disk of a directory. Some file systems lack such files.
pub(crate) fn unnamed_file(directory: BorrowedFd<'_>) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::TMPFILE;
    openat(directory, ".", flags, Mode::RUSR | Mode::WUSR)
}

/// Writes everything to the disk that is pending on the file system of `path`.
pub(crate) fn sync_file_system(path: &Path) -> io::Result<()> {
    Ok(syncfs(File::open(path)?)?)
}

/// Whether the files at this path take up memory instead of a disk.
pub(crate) fn is_in_memory(path: &Path) -> bool {
    statfs(path).is_ok_and(|disk| i128::from(disk.f_type) == i128::from(libc::TMPFS_MAGIC))
}

/// When the file was created, if its file system records that. In a static program, the standard library never knows.
pub(crate) fn created_at(path: &Path) -> Option<SystemTime> {
    let file = statx(CWD, path, AtFlags::empty(), StatxFlags::BTIME).ok()?;
    let time = (file.stx_mask & StatxFlags::BTIME.bits() != 0).then_some(file.stx_btime)?;
    UNIX_EPOCH.checked_add(Duration::new(time.tv_sec.try_into().ok()?, time.tv_nsec))
}

/// Locks bytes of a file without waiting. The lock belongs to this opening of the file, so it stays when the descriptor is passed on.
pub(crate) fn lock_range(
    file: BorrowedFd<'_>,
    kind: RangeLock,
    start: i64,
    length: i64,
) -> io::Result<()> {
    lock_command(file, libc::F_OFD_SETLK, kind, start, length).map(drop)
}

/// The start and the length of some lock of another opening that excludes this one. A length of 0 reaches to the end of the file.
pub(crate) fn conflicting_range(
    file: BorrowedFd<'_>,
    kind: RangeLock,
    start: i64,
    length: i64,
) -> io::Result<Option<(i64, i64)>> {
    let found = lock_command(file, libc::F_OFD_GETLK, kind, start, length)?;
    Ok((i32::from(found.l_type) != libc::F_UNLCK).then_some((found.l_start, found.l_len)))
}

fn lock_command(
    file: BorrowedFd<'_>,
    command: libc::c_int,
    kind: RangeLock,
    start: i64,
    length: i64,
) -> io::Result<libc::flock> {
    let kind = match kind {
        RangeLock::Shared => libc::F_RDLCK,
        RangeLock::Exclusive => libc::F_WRLCK,
    };
    let mut lock = libc::flock {
        l_type: kind as libc::c_short,
        l_whence: libc::SEEK_SET as libc::c_short,
        l_start: start,
        l_len: length,
        l_pid: 0,
    };
    #[expect(unsafe_code, reason = "there is no safe way to lock a byte for an open description")]
    // SAFETY: the descriptor is open, and the kernel reads and writes the structure only during the call.
    let done = unsafe { libc::fcntl(file.as_raw_fd(), command, &raw mut lock) };
    if done < 0 { Err(io::Error::last_os_error()) } else { Ok(lock) }
}
