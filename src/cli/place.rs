//! The files of the background worker.
//!
//! Its supervisor locks a file in the state directory, so there is one for each store and user of a machine. The file names the
//! process. A worker without a supervisor, such as that of a service, holds the lock itself.

use std::env;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use leasehold::internal::process::LockTable;
use leasehold::internal::store::StoreUrl;
use rustix::fs::{FlockOperation, flock};
use rustix::process::{Pid, setsid};
use sha2::{Digest, Sha256};

use crate::cli::args::store::{StateOption, home};
use crate::cli::output::failure::Failure;
use crate::cli::output::logging;

pub(crate) const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How long to wait for the lock of a worker that is just being looked at.
const PATIENCE: Duration = Duration::from_secs(2);
/// The last line of the file of a worker that was told to stop.
const STOPPING: &str = "stopping\n";

/// The file that the background worker of a store locks.
pub(crate) struct Place {
    lock: PathBuf,
    pub(crate) log: PathBuf,
}

impl Place {
    pub(crate) fn of(url: &StoreUrl, state: &StateOption) -> Result<Place, Failure> {
        let directory = state.directory()?;
        let address = match url {
            StoreUrl::Sqlite(path) => std::path::absolute(path)?.into_os_string(),
            StoreUrl::Postgres(url) => url.into(),
        };
        let hash = Sha256::digest(address.as_encoded_bytes());
        let name: String = hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect();
        Ok(Place {
            lock: directory.join(format!("background-{name}")),
            log: directory.join("worker.log"),
        })
    }

    /// The process that takes orders for the worker, if one runs.
    pub(crate) fn worker(&self) -> Result<Option<Pid>, Failure> {
        let Ok(mut file) = File::open(&self.lock) else { return Ok(None) };
        if flock(&file, FlockOperation::NonBlockingLockShared).is_ok() {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let written =
            String::from_utf8_lossy(&bytes).lines().next().and_then(|line| line.parse().ok());
        // The file may be damaged, or the disk was full.
        let holder = || LockTable::read().and_then(|locks| locks.holder(&self.lock)).ok()?;
        Ok(written.or_else(holder).and_then(|pid: u32| Pid::from_raw(pid.try_into().ok()?)))
    }

    /// Whether `leasehold stop` has told the worker to stop.
    pub(crate) fn is_stopping(&self) -> bool {
        fs::read_to_string(&self.lock).is_ok_and(|text| text.ends_with(STOPPING))
    }

    /// Notes that the worker was told to stop. A full disk must not prevent the stop.
    pub(crate) fn set_stopping(&self) {
        let file = OpenOptions::new().append(true).open(&self.lock);
        let _ = file.and_then(|mut file| file.write_all(STOPPING.as_bytes()));
    }

    /// The file that passes the setting of `leasehold parallel` to the next worker.
    pub(crate) fn parallel(&self) -> PathBuf {
        self.lock.with_extension("parallel")
    }

    /// Makes this process the background worker. The lock ends with the process.
    pub(crate) fn take(&self) -> Result<File, Failure> {
        if let Some(directory) = self.lock.parent() {
            let made = DirBuilder::new().recursive(true).mode(0o700).create(directory);
            made.map_err(|error| {
                let directory = directory.display();
                Failure::Refused(format!(
                    "cannot create {directory}: {error}; name another --state-dir"
                ))
            })?;
        }
        let options =
            OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).clone();
        let file = options.open(&self.lock)?;
        let began = Instant::now();
        while flock(&file, FlockOperation::NonBlockingLockExclusive).is_err() {
            if began.elapsed() > PATIENCE {
                let why = "a background worker is already running: stop it with `leasehold stop`, as its user";
                return Err(Failure::Refused(why.into()));
            }
            std::thread::sleep(LOOK_EVERY);
        }
        file.set_len(0)?;
        // On a full disk the lock alone names the process.
        let _ = file.write_all_at(format!("{}\n", std::process::id()).as_bytes(), 0);
        Ok(file)
    }
}

/// What a worker writes to its supervisor when it is ready, and the supervisor to `start`. Anything else says why it is not.
pub(crate) const READY: &str = "ready";

/// The process that waits until this one is ready.
pub(crate) struct Starter {
    pipe: File,
}

impl Starter {
    /// Leaves the terminal, and writes to the log from now on.
    pub(crate) fn leave(place: &Place) -> Result<Starter, Failure> {
        let pipe = File::from(rustix::io::fcntl_dupfd_cloexec(io::stderr(), 3)?);
        let _ = setsid();
        // A directory in use cannot be unmounted.
        let _ = home("HOME", "").map(env::set_current_dir);
        rustix::stdio::dup2_stderr(logging::write_to(&place.log)?)?;
        Ok(Starter { pipe })
    }

    /// Sends [`READY`], or the reason why this process is not.
    pub(crate) fn tell(&mut self, words: &str) {
        // Nobody may be waiting any more.
        let _ = self.pipe.write_all(words.as_bytes());
    }
}
