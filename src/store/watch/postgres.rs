//! Listens for notifications, and proves that they arrive.
//!
//! A successful `LISTEN` proves nothing. A pooler in transaction mode drops notifications, a connection can hang, and after a
//! failover it may lead to the old server. So the owner of the watch sends probes through its own connection. The listener cannot
//! send them: a pooler does pass a notification on to a client that is running a statement.
#![expect(unsafe_code, reason = "libpq is a C library")]

use std::ffi::{CStr, CString, c_char, c_void};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::os::fd::BorrowedFd;
use std::ptr::NonNull;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use pq_sys::{ConnStatusType, ExecStatusType, PGconn};
use tracing::debug;

use super::{ANNOUNCE_EVERY, Change, ended};
use crate::process::stretch::stretched;
use crate::store::url::libpq::{READ_WRITE, default_target, with_defaults};

/// A trigger notifies this channel of new tasks, including those that lionagi inserts.
const TASKS: &str = "leasehold";
/// The channel of [`ANNOUNCE`](crate::store::engine::ANNOUNCE).
const CHANGES: &str = "leasehold_changes";
/// Keeps an idle worker below one statement in five seconds, including its ticks, heartbeats and cleaning.
const PROBE_EVERY: Duration = Duration::from_secs(20);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Calls `look` until the watch ends, and sets `is_reliable` once a probe has arrived.
///
/// # Errors
/// [`io::ErrorKind::TimedOut`] if a probe is lost, and others if the connection is.
pub(super) fn watch(
    url: &str,
    closed: BorrowedFd<'_>,
    is_reliable: &AtomicBool,
    look: &impl Fn(Change),
) -> io::Result<()> {
    let mut listener = Listener::connect(url)?;
    let own = format!("leasehold_probe_{:x}", RandomState::new().hash_one(std::process::id()));
    listener.run(&format!("LISTEN {own}"))?;
    // `probe_at` is the time of the next probe. While `is_probing`, it is the deadline of the current one.
    let (mut probe_at, mut is_probing) = (Instant::now(), false);
    let (mut announce_at, mut has_changes) = (Instant::now(), false);
    loop {
        let (heard, now) = (listener.notified_channels()?, Instant::now());
        let has = |channel: &str| heard.iter().any(|it| it == channel);
        if has(&own) {
            (probe_at, is_probing) = (now + PROBE_EVERY, false);
            if !is_reliable.load(Ordering::Acquire) {
                // Subscribe only after a probe has arrived. Behind a pooler, other clients would get these notifications.
                listener.run(&format!("LISTEN {TASKS}; LISTEN {CHANGES}"))?;
                debug!("notifications arrive, so the store is not polled");
                is_reliable.store(true, Ordering::Release);
                // Nobody was listening until now.
                look(Change::Announced);
                continue;
            }
        } else if now >= probe_at {
            if is_probing {
                return Err(io::Error::new(io::ErrorKind::TimedOut, "notifications do not arrive"));
            }
            (probe_at, is_probing) = (now + stretched(PROBE_TIMEOUT), true);
            look(Change::Probe(own.clone()));
        }
        has_changes |= has(CHANGES);
        if has(TASKS) || has_changes && now >= announce_at {
            (announce_at, has_changes) = (now + ANNOUNCE_EVERY, false);
            look(Change::Announced);
        }
        let until = if has_changes { probe_at.min(announce_at) } else { probe_at };
        if ended(closed, Some(listener.socket()?), Some(until.saturating_duration_since(now)))? {
            return Ok(());
        }
    }
}

/// A connection that listens. Diesel can ask whether a notification has come, but cannot wait for it.
struct Listener(NonNull<PGconn>);

impl Listener {
    fn connect(url: &str) -> io::Result<Listener> {
        // A standby refuses LISTEN.
        let url = CString::new(with_defaults(url, &default_target(url, READ_WRITE)))?;
        // SAFETY: the text ends with a NUL. The connection is closed in `drop`, also after an error.
        let conn = unsafe { pq_sys::PQconnectdb(url.as_ptr()) };
        let listener = Listener(NonNull::new(conn).ok_or(io::ErrorKind::OutOfMemory)?);
        // SAFETY: the function reads neither argument.
        unsafe { pq_sys::PQsetNoticeProcessor(conn, Some(ignore_notice), std::ptr::null_mut()) };
        // SAFETY: the connection is open, or libpq knows that it is not.
        let is_open = unsafe { pq_sys::PQstatus(conn) } == ConnStatusType::CONNECTION_OK;
        if is_open { Ok(listener) } else { Err(io::ErrorKind::NotConnected.into()) }
    }

    fn run(&mut self, sql: &str) -> io::Result<()> {
        let sql = CString::new(sql)?;
        // SAFETY: the text ends with a NUL, and `PQclear` takes the result once.
        let status = unsafe {
            let result = pq_sys::PQexec(self.0.as_ptr(), sql.as_ptr());
            let status = pq_sys::PQresultStatus(result);
            pq_sys::PQclear(result);
            status
        };
        match status {
            ExecStatusType::PGRES_COMMAND_OK => Ok(()),
            _ => Err(io::Error::new(io::ErrorKind::Unsupported, "LISTEN has failed")),
        }
    }

    /// The socket, which can be read when something has come.
    fn socket(&self) -> io::Result<BorrowedFd<'_>> {
        // SAFETY: the connection is not closed before `self` is dropped.
        match unsafe { pq_sys::PQsocket(self.0.as_ptr()) } {
            -1 => Err(io::ErrorKind::NotConnected.into()),
            // SAFETY: the connection keeps its socket open for as long as `self` is borrowed.
            socket => Ok(unsafe { BorrowedFd::borrow_raw(socket) }),
        }
    }

    /// The channel of each notification that has come. Does not wait.
    fn notified_channels(&mut self) -> io::Result<Vec<String>> {
        let (conn, mut channels) = (self.0.as_ptr(), Vec::new());
        // SAFETY: the connection is not closed before `self` is dropped. Each notification is freed once, after its name was copied.
        unsafe {
            if pq_sys::PQconsumeInput(conn) == 0 {
                return Err(io::ErrorKind::ConnectionAborted.into());
            }
            while let Some(notification) = NonNull::new(pq_sys::PQnotifies(conn)) {
                let channel = CStr::from_ptr(notification.as_ref().relname);
                channels.push(channel.to_string_lossy().into_owned());
                pq_sys::PQfreemem(notification.as_ptr().cast());
            }
        }
        Ok(channels)
    }
}

/// By default libpq prints the server's FATAL message to stderr at a disconnect, although we recover from it.
extern "C" fn ignore_notice(_: *mut c_void, _: *const c_char) {}

impl Drop for Listener {
    fn drop(&mut self) {
        // SAFETY: nobody uses the connection afterwards.
        unsafe { pq_sys::PQfinish(self.0.as_ptr()) }
    }
}
