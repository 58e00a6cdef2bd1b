//! Tells its owner as soon as another program has written to the store. The owner also polls, unless the watch is reliable.
//!
//! On PostgreSQL, a trigger announces new tasks, and this release announces its other writes. Other programs' transitions are
//! found by the next probe, and their remaining changes by the next tick.

#[cfg(feature = "postgres")]
mod postgres;

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use tracing::debug;

use super::url::StoreUrl;
use crate::process::os;

/// The shortest time between two announcements of changes, so that a busy queue does not cause a tick for each commit. New tasks
/// are exempt.
pub(crate) const ANNOUNCE_EVERY: Duration = Duration::from_millis(40);
/// The pause before another try to watch. It doubles up to [`MAX_BACKOFF`] while the server delivers no notifications.
const TRY_AGAIN: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(300);
/// The pauses between looks after something was written to the log of SQLite, in microseconds. The commit can be seen only
/// after the log was synced, and nothing tells when.
const PAUSES: [u64; 8] = [0, 100, 200, 400, 800, 1600, 3200, 6400];
/// The pauses if the next write came within [`BUSY`] of the last look.
const BUSY_PAUSES: [u64; 2] = [4800, 8000];
const BUSY: Duration = Duration::from_millis(1);

/// How sure the watch is that the store has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(not(feature = "postgres"), expect(dead_code, reason = "SQLite announces nothing"))]
pub(crate) enum Change {
    /// Only the change mark can tell.
    Possible,
    /// A commit was announced, or an announcement may have been missed. The worker must wake whatever the change mark shows.
    Announced,
    /// Only a [probe](super::ops::probe) can tell. The owner must send one to this channel, or the watch becomes unreliable.
    Probe(String),
}

/// A thread that watches the store. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Watch {
    _open: OwnedFd,
    is_reliable: Arc<AtomicBool>,
}

impl Watch {
    /// Starts the thread. It calls `look` whenever somebody may have written, this program included.
    ///
    /// # Errors
    /// The system cannot start a thread or open a pipe.
    pub fn start(url: &StoreUrl, look: impl Fn(Change) + Send + 'static) -> io::Result<Watch> {
        let (closed, _open) = os::pipe(true)?;
        let (url, is_reliable) = (url.clone(), Arc::new(AtomicBool::new(false)));
        let watch = Watch { _open, is_reliable: Arc::clone(&is_reliable) };
        thread::Builder::new().name("leasehold-watch".into()).spawn(move || {
            let mut pause = Duration::ZERO;
            loop {
                let result = match &url {
                    StoreUrl::Sqlite(path) => watch_sqlite(path, closed.as_fd(), &look),
                    #[cfg(feature = "postgres")]
                    StoreUrl::Postgres(url) => {
                        postgres::watch(url, closed.as_fd(), &is_reliable, &look)
                    }
                    #[cfg(not(feature = "postgres"))]
                    StoreUrl::Postgres(_) => Ok(()),
                };
                let Err(error) = result else { return };
                debug!(%error, "cannot watch the store at the moment");
                let was_reliable = is_reliable.swap(false, Ordering::AcqRel);
                pause = match error.kind() {
                    io::ErrorKind::TimedOut | io::ErrorKind::Unsupported if !was_reliable => {
                        (pause * 2).clamp(TRY_AGAIN, MAX_BACKOFF)
                    }
                    _ => TRY_AGAIN,
                };
                if !matches!(ended(closed.as_fd(), None, Some(pause)), Ok(false)) {
                    return;
                }
                // Something may have been missed.
                look(Change::Possible);
            }
        })?;
        Ok(watch)
    }

    /// Whether announcements are known to arrive, which makes polling unnecessary. They never do on SQLite.
    pub fn is_reliable(&self) -> bool {
        self.is_reliable.load(Ordering::Acquire)
    }
}

/// Waits until `source` can be read, or the timeout is over. Returns whether the watch has ended.
fn ended(
    closed: BorrowedFd<'_>,
    source: Option<BorrowedFd<'_>>,
    timeout: Option<Duration>,
) -> io::Result<bool> {
    let timeout = timeout.map(Timespec::try_from).transpose().map_err(io::Error::other)?;
    let source = source.unwrap_or(closed);
    let mut fds = [PollFd::new(&closed, PollFlags::IN), PollFd::new(&source, PollFlags::IN)];
    match poll(&mut fds, timeout.as_ref()) {
        Ok(_) => Ok(!fds[0].revents().is_empty()),
        Err(Errno::INTR) => Ok(false),
        Err(error) => Err(error.into()),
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
