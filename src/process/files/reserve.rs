//! Disk space that is set aside, so that `leasehold clean` can work on a full disk.
//!
//! SQLite needs free space to open a store and to delete rows.

use std::fs;
use std::path::Path;

use rustix::fs::{FallocateFlags, fallocate, statvfs};

use super::disk;

const FILE: &str = "reserve";
/// Enough for SQLite's shared memory, and for the log of a small transaction.
const BYTES: u64 = 1 << 20;
/// With less free space, a disk counts as full.
const LOW: u64 = 4 * BYTES;

/// Whether the disk with this path has next to no free space.
pub fn is_disk_full(path: &Path) -> bool {
    statvfs(path).is_ok_and(|disk| {
        let has_no_inodes = disk.f_files > 0 && disk.f_favail < 16;
        disk.f_blocks > 0 && (disk.f_bavail.saturating_mul(disk.f_frsize) < LOW || has_no_inodes)
    })
}

/// Sets the space aside in a state directory, if its disk can spare it.
pub fn create(state_dir: &Path) {
    let path = state_dir.join(FILE);
    if path.metadata().is_ok_and(|file| file.len() == BYTES) || is_disk_full(state_dir) {
        return;
    }
    // Without the reserve, only `clean` on a full disk may fail, and it says why.
    if let Ok(file) = disk::write(&path, &[]) {
        let _ = fallocate(file, FallocateFlags::empty(), 0, BYTES);
    }
}

/// Frees the space.
pub fn release(state_dir: &Path) {
    let _ = fs::remove_file(state_dir.join(FILE));
}
