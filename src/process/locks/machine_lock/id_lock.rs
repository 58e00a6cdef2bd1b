//! One lock for each id. All ids share one file, and each locks one byte of it, so no id leaves a file behind.

use std::io;
use std::os::fd::BorrowedFd;

use crate::domain::fnv::fnv;
use crate::process::os::{RangeLock, conflicting_range, lock_range};

/// The name of the file. The lock files of tokens end in `.lock`.
pub(crate) const FILE: &str = "ids";

/// Takes the lock of `id`. Returns false if it is held.
pub(crate) fn take(file: BorrowedFd<'_>, id: &str) -> io::Result<bool> {
    take_range(file, byte_of(id), 1)
}

pub(super) fn take_range(file: BorrowedFd<'_>, start: i64, length: i64) -> io::Result<bool> {
    match lock_range(file, RangeLock::Exclusive, start, length) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(false),
        Err(error) => Err(error),
    }
}

/// Takes the lock of `id` together with any other holders. This also works on a directory.
pub(crate) fn share(file: BorrowedFd<'_>, id: &str) -> io::Result<()> {
    share_byte(file, byte_of(id))
}

pub(super) fn share_byte(file: BorrowedFd<'_>, byte: i64) -> io::Result<()> {
    lock_range(file, RangeLock::Shared, byte, 1)
}

/// 62 bits of hash. Two ids with the same byte are very unlikely, and would only wait for each other.
pub(super) fn byte_of(id: &str) -> i64 {
    i64::try_from(fnv(id.as_bytes()) >> 66).unwrap_or_default()
}

/// Whether the lock of `id` is held through another opening of the file.
pub(crate) fn is_taken(file: BorrowedFd<'_>, id: &str) -> io::Result<bool> {
    conflicts(file, RangeLock::Exclusive, byte_of(id), 1)
}

/// Whether another opening of the file has a lock that excludes one of this kind on these bytes.
pub(super) fn conflicts(
    file: BorrowedFd<'_>,
    kind: RangeLock,
    start: i64,
    length: i64,
) -> io::Result<bool> {
    Ok(conflicting_range(file, kind, start, length)?.is_some())
}

/// The start and the end of some lock of another opening, cut to the given range.
pub(super) fn held_range(
    file: BorrowedFd<'_>,
    start: i64,
    end: i64,
) -> io::Result<Option<(i64, i64)>> {
    let found = conflicting_range(file, RangeLock::Exclusive, start, end - start)?;
    Ok(found.map(|(from, length)| {
        (from.max(start), if length == 0 { end } else { from.saturating_add(length).min(end) })
    }))
}
