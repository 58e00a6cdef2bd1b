//! Locks and reads a database file through SQLite's own file layer, without touching its write-ahead log.
//!
//! The file must never be opened directly: closing that descriptor would drop the POSIX locks of all connections of this process.
//! SQLite defers such a close, and also counts the locks within the process.
#![expect(unsafe_code, reason = "Diesel does not offer the file of a connection")]

use std::ffi::{CString, c_int};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::ptr;

use libsqlite3_sys as ffi;

/// An open database file. Its contents may be damaged. Dropping it releases its lock.
#[derive(Debug)]
pub(crate) struct SqliteFile {
    db: *mut ffi::sqlite3,
    file: *mut ffi::sqlite3_file,
}

// SAFETY: the handle has one owner, and SQLite lets it move between threads.
unsafe impl Send for SqliteFile {}

impl SqliteFile {
    /// Opens an existing regular file by its absolute path, for writing if that is allowed.
    pub fn open(path: &Path) -> Option<SqliteFile> {
        let name = CString::new(path.as_os_str().as_bytes()).ok()?;
        let mut opened = SqliteFile { db: ptr::null_mut(), file: ptr::null_mut() };
        let flags = ffi::SQLITE_OPEN_READWRITE;
        // SAFETY: all pointers are valid during the calls. The file belongs to the handle, which is closed on drop, also after
        // a failure.
        let is_open = unsafe {
            ffi::sqlite3_open_v2(name.as_ptr(), &raw mut opened.db, flags, ptr::null())
                == ffi::SQLITE_OK
                && ffi::sqlite3_file_control(
                    opened.db,
                    c"main".as_ptr(),
                    ffi::SQLITE_FCNTL_FILE_POINTER,
                    (&raw mut opened.file).cast(),
                ) == ffi::SQLITE_OK
                && !opened.file.is_null()
                && !(*opened.file).pMethods.is_null()
        };
        is_open.then_some(opened)
    }

    /// The first 100 bytes, with zeros after the end of a shorter file. Nothing if they cannot be read.
    pub fn header(&self) -> Option<[u8; 100]> {
        let mut bytes = [0; 100];
        let read = self.methods().xRead?;
        // SAFETY: the file is open, and the buffer has this length.
        let code = unsafe { read(self.file, bytes.as_mut_ptr().cast(), 100, 0) };
        matches!(code, ffi::SQLITE_OK | ffi::SQLITE_IOERR_SHORT_READ).then_some(bytes)
    }

    /// Takes the lock that each connection in WAL mode holds while it is open.
    pub fn lock_shared(&self) -> Locked {
        self.lock(ffi::SQLITE_LOCK_SHARED)
    }

    /// Takes the lock that excludes all connections. It may leave the shared lock behind.
    pub fn lock_exclusive(&self) -> Locked {
        match self.lock_shared() {
            Locked::Yes => self.lock(ffi::SQLITE_LOCK_EXCLUSIVE),
            other => other,
        }
    }

    fn lock(&self, level: c_int) -> Locked {
        // SAFETY: the file is open, and no statement ever runs on its handle.
        match self.methods().xLock.map(|lock| unsafe { lock(self.file, level) }) {
            Some(ffi::SQLITE_OK) => Locked::Yes,
            Some(ffi::SQLITE_BUSY) => Locked::Busy,
            _ => Locked::Unsupported,
        }
    }

    fn methods(&self) -> &ffi::sqlite3_io_methods {
        // SAFETY: `open` has checked both pointers, and they are valid until the drop.
        unsafe { &*(*self.file).pMethods }
    }
}

/// The result of a request for a lock. None of them waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Locked {
    Yes,
    Busy,
    /// The file is read-only, or its file system has no locks.
    Unsupported,
}

impl Drop for SqliteFile {
    fn drop(&mut self) {
        // SAFETY: the handle is null or came from `sqlite3_open_v2`, and is not used again.
        unsafe { ffi::sqlite3_close(self.db) };
    }
}
