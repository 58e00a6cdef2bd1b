//! Wakes a worker as soon as another program has written to the store. If this misses something, the worker finds it at its next
//! regular look at the change mark.

#[cfg(feature = "postgres")]
mod postgres;

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use tracing::debug;

use super::url::StoreUrl;
use crate::process::os;

/// The pause before another try to watch.
const TRY_AGAIN: Timespec = Timespec { tv_sec: 1, tv_nsec: 0 };
/// The pauses between looks after something was written to the log of SQLite, in microseconds. The commit can be seen only
/// after the log was synced, and nothing tells when.
const PAUSES: [u64; 8] = [0, 100, 200, 400, 800, 1600, 3200, 6400];
/// The pauses if the next write came within [`BUSY`] of the last look.
const BUSY_PAUSES: [u64; 2] = [4800, 8000];
const BUSY: Duration = Duration::from_millis(1);

/// How sure the watch is that the store has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    /// Only the change mark can tell.
    Possible,
    /// A commit was announced, or an announcement may have been missed. The worker must wake whatever the change mark shows.
    #[cfg_attr(not(feature = "postgres"), expect(dead_code, reason = "SQLite announces nothing"))]
    Announced,
}

/// A thread that watches the store. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Watch {
    _open: OwnedFd,
}

impl Watch {
    /// Starts the thread. It calls `look` whenever somebody may have written, this program included.
    ///
    /// # Errors
    /// The system cannot start a thread or open a pipe.
    pub fn start(url: &StoreUrl, look: impl Fn(Change) + Send + 'static) -> io::Result<Watch> {
        let (closed, _open) = os::pipe(true)?;
        let url = url.clone();
        thread::Builder::new().name("leasehold-watch".into()).spawn(move || {
            while let Err(error) = watch(&url, closed.as_fd(), &look) {
                debug!(%error, "cannot watch the store at the moment");
                if !matches!(ended(closed.as_fd(), None, Some(&TRY_AGAIN)), Ok(false)) {
                    return;
                }
                // Something may have been missed.
                look(Change::Possible);
            }
        })?;
        Ok(Watch { _open })
    }
}

/// Waits until `source` can be read, or the timeout is over. Returns whether the watch has ended.
fn ended(
    closed: BorrowedFd<'_>,
    source: Option<BorrowedFd<'_>>,
    timeout: Option<&Timespec>,
) -> io::Result<bool> {
    let source = source.unwrap_or(closed);
    let mut fds = [PollFd::new(&closed, PollFlags::IN), PollFd::new(&source, PollFlags::IN)];
    match poll(&mut fds, timeout) {
        Ok(_) => Ok(!fds[0].revents().is_empty()),
        Err(Errno::INTR) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Calls `look` until the watch ends.
fn watch(url: &StoreUrl, closed: BorrowedFd<'_>, look: &impl Fn(Change)) -> io::Result<()> {
    match url {
        StoreUrl::Sqlite(path) => watch_sqlite(path, closed, look),
        #[cfg(feature = "postgres")]
        StoreUrl::Postgres(url) => {
            let mut listener = postgres::Listener::connect(url)?;
            // Nobody was listening until now.
            look(Change::Announced);
            loop {
                while listener.was_told()? {
                    look(Change::Announced);
                }
                if ended(closed, Some(listener.socket()?), None)? {
                    return Ok(());
                }
            }
        }
        #[cfg(not(feature = "postgres"))]
        StoreUrl::Postgres(_) => Err(io::ErrorKind::Unsupported.into()),
    }
}

fn watch_sqlite(path: &Path, closed: BorrowedFd<'_>, look: &impl Fn(Change)) -> io::Result<()> {
    let mut log = path.as_os_str().to_owned();
    log.push("-wal");
    let events = os::write_events(log.as_ref())?;
    let mut looked_at: Option<Instant> = None;
    loop {
        if ended(closed, Some(events.as_fd()), None)? {
            return Ok(());
        }
        os::take_write_events(&events)?;
        // While writes follow each other, early looks would mostly find this worker's own.
        let is_busy = looked_at.is_some_and(|at| at.elapsed() < BUSY);
        for pause in if is_busy { &BUSY_PAUSES[..] } else { &PAUSES } {
            thread::sleep(Duration::from_micros(*pause));
            look(Change::Possible);
        }
        looked_at = Some(Instant::now());
    }
}
