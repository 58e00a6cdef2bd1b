//! Refuses processes in which a store cannot be used.
//!
//! The kernel drops all locks of a process on a file when the process closes that file once. SQLite therefore remembers which
//! files are open. A second library does not know what the first one has open, and a forked process believes that it holds the
//! locks of its parent.
#![expect(unsafe_code, reason = "Diesel does not offer SQLite's global options")]

use std::sync::atomic::{AtomicU32, Ordering};

use super::StoreError;
use crate::process::os::IS_CLIENT;
use crate::process::os::libraries::second_sqlite;

/// The process that has opened a store in SQLite, or 0.
static OPENED_BY: AtomicU32 = AtomicU32::new(0);

/// Call this before any store is opened. Locks, durable commits and the supervision of tasks all rely on Linux.
pub(super) fn check_system() -> Result<(), StoreError> {
    if IS_CLIENT { Err(StoreError::NeedsLinux) } else { Ok(()) }
}

/// Call this before SQLite opens a store.
pub(super) fn check() -> Result<(), StoreError> {
    check_system()?;
    if let Some(library) = second_sqlite() {
        return Err(StoreError::TwoLibraries { library });
    }
    let this = std::process::id();
    match OPENED_BY.compare_exchange(0, this, Ordering::Relaxed, Ordering::Relaxed) {
        Err(other) if other != this => Err(StoreError::Forked),
        _ => Ok(()),
    }
}

/// The process whose threads answer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Process(u32);

impl Process {
    pub fn this() -> Process {
        Process(std::process::id())
    }

    /// A fork copies only the thread that calls it, so nobody would answer in the new process.
    pub fn check(self) -> Result<(), StoreError> {
        if self.0 == std::process::id() { Ok(()) } else { Err(StoreError::Forked) }
    }
}

/// Stops SQLite from counting its memory, for which each allocation takes a lock. A host may want those counts, so only the
/// program does this. Call it before any thread is started.
pub fn skip_memory_statistics() {
    // SAFETY: this option takes one number. Once SQLite is in use, the call fails and changes nothing.
    unsafe { libsqlite3_sys::sqlite3_config(libsqlite3_sys::SQLITE_CONFIG_MEMSTATUS, 0_i32) };
}

/// Stops SQLite from locking a connection for each call. Other code of a host may share its connections between threads, so only
/// the program does this. Call it before any thread is started.
pub fn skip_connection_locks() {
    // SAFETY: this option takes no argument, and no type of this crate lets two threads use a connection at once. Once SQLite is
    // in use, the call fails and changes nothing.
    unsafe { libsqlite3_sys::sqlite3_config(libsqlite3_sys::SQLITE_CONFIG_MULTITHREAD) };
}
