//! Trees that do not fit on the disk. The store is often on the same one, so such a tree would stop the whole queue.

use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;

use super::remove::walk;
use super::tree::{Stage, Tree};
use super::{Result, WorktreeError};
use crate::process::disk::free_bytes;
use crate::process::os::is_in_memory;
use crate::process::reserve::is_disk_full;

/// The exit code of a runner whose new tree did not fit. It may be unable to write that to the record.
pub(crate) const EXIT_NO_SPACE: i32 = 75;
/// Less additional space is not worth filling the disk again.
const MIN_GAIN: u64 = 1 << 20;

/// Whether an error of git or of this program means that a disk is full. Neither is translated.
pub(crate) fn is_no_space(message: &str) -> bool {
    message.contains("No space left on device")
}

/// The kind of error that a message of git describes.
pub(super) fn error_kind(message: &str) -> ErrorKind {
    if is_no_space(message) || message.contains("Out of diskspace") {
        ErrorKind::StorageFull
    } else if message.contains("Disk quota exceeded") {
        ErrorKind::QuotaExceeded
    } else {
        ErrorKind::Other
    }
}

impl Tree {
    /// Deletes a tree whose preparation has failed with `problem`. Returns whether it lacked space.
    pub(crate) fn discard_unfinished(&mut self, problem: &str) -> bool {
        let Some(directory) = self.path.parent().filter(|_| self.record.is_unfinished()) else {
            return false;
        };
        let is_full = is_disk_full(directory);
        // The worker tries again.
        let _ = self.delete();
        self.record.too_few_bytes =
            free_bytes(directory).filter(|_| is_full || is_no_space(problem));
        self.record.too_few_bytes.is_some()
    }

    /// Fails if a new tree leaves no room for the store.
    pub(super) fn check_space_left(&self) -> Result<()> {
        // git checks out runs of zeros as holes, which tmpfs allocates as soon as git maps the file.
        let mut holes = 0;
        if is_in_memory(&self.path) {
            walk(&self.path, &mut |_, file| {
                holes += file.len().saturating_sub(file.blocks() * 512)
            });
        }
        if is_disk_full(&self.path)
            || free_bytes(&self.path).is_some_and(|free| 0 < free && free < holes + MIN_GAIN)
        {
            return Err(std::io::Error::from(rustix::io::Errno::NOSPC).into());
        }
        Ok(())
    }

    /// Fails if the tree did not fit last time, and the disk has no more space now.
    pub(super) fn check_space(&self) -> Result<()> {
        let directory = self.path.parent().unwrap_or(&self.path);
        match self.record.too_few_bytes.zip(free_bytes(directory)) {
            Some((before, now)) if now < before + MIN_GAIN => Err(WorktreeError::TooLarge {
                mib: before >> 20,
                directory: directory.display().to_string(),
            }),
            _ => Ok(()),
        }
    }
}

impl super::Record {
    /// Whether the checkout or the setup is incomplete.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.stage == Stage::Creating
    }
}
