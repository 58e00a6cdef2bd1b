//! What the connections of both engines have in common.

/// Whether a store is opened for writing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// Only reading. The store is neither created nor migrated.
    Read,
    /// Reading and writing.
    Write,
}

/// How long a statement waits for a lock.
pub(super) const BUSY_TIMEOUT_MS: u32 = 5000;
