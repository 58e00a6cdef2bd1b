//! Starts helper processes: this program, executed again with a hidden verb.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{self, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::process::Pid;

use super::leader::reap_later;
use crate::process::children::has_left;
use crate::process::os::hold_process;
use crate::process::os::procfs::OWN_PROGRAM;
use crate::process::stretch;

/// The prefix of the variables that a helper inherits. The dynamic linker needs them.
const LINKER: &[u8] = b"LD_";

static ENTERED: AtomicBool = AtomicBool::new(false);

/// Remembers that `main` began with [`guardian_entry`](crate::guardian_entry).
pub(crate) fn note_entry() {
    ENTERED.store(true, Ordering::Relaxed);
}

/// The program of the guardians. Its `main` must begin with [`guardian_entry`](crate::guardian_entry).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuardianProgram {
    pub(crate) path: PathBuf,
}

impl GuardianProgram {
    /// The program of this process, even if another version was installed since.
    ///
    /// Nothing if `main` did not call [`guardian_entry`](crate::guardian_entry). Then the program would start a second
    /// copy of itself instead of a guardian.
    pub fn this() -> Option<Self> {
        ENTERED.load(Ordering::Relaxed).then(|| Self { path: OWN_PROGRAM.into() })
    }

    /// An installed `leasehold`, or another program whose `main` calls [`guardian_entry`](crate::guardian_entry).
    pub fn at(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    /// Starts a helper whose standard input is `socket`.
    ///
    /// Do not use `pre_exec` here. With it the standard library forks instead of using `posix_spawn`, which is slow for
    /// a large process.
    pub(crate) fn start(&self, verb: &str, socket: UnixStream) -> io::Result<Child> {
        let inherited = std::env::vars_os()
            .filter(|(name, _)| name.as_bytes().starts_with(LINKER) || name == stretch::VARIABLE);
        let mut command = Command::new(&self.path);
        command
            .arg0("leasehold")
            .arg(verb)
            .env_clear()
            .envs(inherited)
            .stdin(OwnedFd::from(socket))
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        command.spawn().map(Child)
    }
}

/// A helper process, which this process must reap.
#[derive(Debug)]
pub(crate) struct Child(pub(crate) process::Child);

impl Child {
    /// Waits for the end of the helper, at most for `patience`, and reaps it. This blocks.
    pub(crate) fn leave(&mut self, patience: Duration) {
        if !self.reap()
            && let Ok(process) = hold_process(Pid::from_child(&self.0))
        {
            has_left(&process, Some(Instant::now() + patience));
            self.reap();
        }
    }

    /// Kills the helper.
    pub(crate) fn kill(&mut self) {
        // Does nothing if the helper was reaped.
        let _ = self.0.kill();
    }

    fn reap(&mut self) -> bool {
        !matches!(self.0.try_wait(), Ok(None))
    }
}

/// Lets the helper live on. It is reaped later.
impl Drop for Child {
    fn drop(&mut self) {
        if !self.reap() {
            reap_later(Pid::from_child(&self.0));
        }
    }
}
