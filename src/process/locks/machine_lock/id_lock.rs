//! One lock for each id. All ids share one file, and each locks one byte of it, so no id leaves a file behind.

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};

use crate::domain::fnv::fnv;

/// The name of the file. The lock files of tokens end in `.lock`.
pub(crate) const FILE: &str = "ids";

/// Takes the lock of `id`. Returns false if it is held.
pub(crate) fn take(file: BorrowedFd<'_>, id: &str) -> io::Result<bool> {
    take_range(file, byte_of(id), 1)
}

pub(super) fn take_range(file: BorrowedFd<'_>, start: i64, length: i64) -> io::Result<bool> {
    match command(file, libc::F_OFD_SETLK, libc::F_WRLCK, start, length) {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(false),
        Err(error) => Err(error),
    }
}

/// Takes the lock of `id` together with any other holders. This also works on a directory.
pub(crate) fn share(file: BorrowedFd<'_>, id: &str) -> io::Result<()> {
    share_byte(file, byte_of(id))
}

pub(super) fn share_byte(file: BorrowedFd<'_>, byte: i64) -> io::Result<()> {
    command(file, libc::F_OFD_SETLK, libc::F_RDLCK, byte, 1).map(drop)
}

/// 62 bits of hash. Two ids with the same byte are very unlikely, and would only wait for each other.
pub(super) fn byte_of(id: &str) -> i64 {
    i64::try_from(fnv(id.as_bytes()) >> 66).unwrap_or_default()
}

/// Whether the lock of `id` is held through another opening of the file.
pub(crate) fn is_taken(file: BorrowedFd<'_>, id: &str) -> io::Result<bool> {
    conflicts(file, libc::F_WRLCK, byte_of(id), 1)
}

/// Whether another opening of the file has a lock that excludes one of this kind on these bytes.
pub(super) fn conflicts(
    file: BorrowedFd<'_>,
    kind: libc::c_int,
    start: i64,
    length: i64,
) -> io::Result<bool> {
    let found = command(file, libc::F_OFD_GETLK, kind, start, length)?;
    Ok(i32::from(found.l_type) != libc::F_UNLCK)
}

/// The start and the end of some lock of another opening, cut to the given range.
pub(super) fn held_range(
    file: BorrowedFd<'_>,
    start: i64,
    end: i64,
) -> io::Result<Option<(i64, i64)>> {
    let found = command(file, libc::F_OFD_GETLK, libc::F_WRLCK, start, end - start)?;
    // A length of 0 reaches to the end of the file.
    let to =
        if found.l_len == 0 { end } else { found.l_start.saturating_add(found.l_len).min(end) };
    Ok((i32::from(found.l_type) != libc::F_UNLCK).then_some((found.l_start.max(start), to)))
}

/// Uses `F_OFD_*` locks. Unlike `F_SETLK` locks, they stay when the descriptor is passed to a guardian.
fn command(
    file: BorrowedFd<'_>,
    command: libc::c_int,
    kind: libc::c_int,
    start: i64,
    length: i64,
) -> io::Result<libc::flock> {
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
