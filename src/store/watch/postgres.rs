//! A connection that listens for notifications. Diesel can ask whether one has come, but cannot wait for it.
#![expect(unsafe_code, reason = "libpq is a C library")]

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::BorrowedFd;
use std::ptr::NonNull;

use pq_sys::{ConnStatusType, ExecStatusType, PGconn};

use crate::store::url::libpq::{READ_WRITE, default_target, with_defaults};

/// The channel that a trigger of the store notifies when there are new tasks.
const LISTEN: &CStr = c"LISTEN leasehold";

pub(super) struct Listener(NonNull<PGconn>);

impl Listener {
    pub fn connect(url: &str) -> io::Result<Listener> {
        // A standby refuses LISTEN.
        let url = CString::new(with_defaults(url, &default_target(url, READ_WRITE)))?;
        // SAFETY: the text ends with a NUL. The connection is closed in `drop`, also after an error.
        let conn = unsafe { pq_sys::PQconnectdb(url.as_ptr()) };
        let listener = Listener(NonNull::new(conn).ok_or(io::ErrorKind::OutOfMemory)?);
        // SAFETY: the connection is open, or libpq knows that it is not. `PQclear` takes the result once.
        let listens = unsafe {
            pq_sys::PQstatus(conn) == ConnStatusType::CONNECTION_OK && {
                let result = pq_sys::PQexec(conn, LISTEN.as_ptr());
                let status = pq_sys::PQresultStatus(result);
                pq_sys::PQclear(result);
                status == ExecStatusType::PGRES_COMMAND_OK
            }
        };
        if listens { Ok(listener) } else { Err(io::ErrorKind::NotConnected.into()) }
    }

    /// The socket, which can be read when something has come.
    pub fn socket(&self) -> io::Result<BorrowedFd<'_>> {
        // SAFETY: the connection is not closed before `self` is dropped.
        match unsafe { pq_sys::PQsocket(self.0.as_ptr()) } {
            -1 => Err(io::ErrorKind::NotConnected.into()),
            // SAFETY: the connection keeps its socket open for as long as `self` is borrowed.
            socket => Ok(unsafe { BorrowedFd::borrow_raw(socket) }),
        }
    }

    /// Whether a notification has come. Does not wait.
    pub fn was_told(&mut self) -> io::Result<bool> {
        let conn = self.0.as_ptr();
        // SAFETY: the connection is not closed before `self` is dropped, and each notification is freed once.
        unsafe {
            if pq_sys::PQconsumeInput(conn) == 0 {
                return Err(io::ErrorKind::ConnectionAborted.into());
            }
            let mut was_told = false;
            while let Some(notification) = NonNull::new(pq_sys::PQnotifies(conn)) {
                pq_sys::PQfreemem(notification.as_ptr().cast());
                was_told = true;
            }
            Ok(was_told)
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        // SAFETY: nobody uses the connection afterwards.
        unsafe { pq_sys::PQfinish(self.0.as_ptr()) }
    }
}
