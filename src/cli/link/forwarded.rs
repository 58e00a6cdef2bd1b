//! What a command on a box knows about its laptop, and how it reaches its relay. Commands use it through `user/`.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex, PoisonError};

use leasehold::internal::SHELL_NAME;
use leasehold::internal::os::address_without_file;
use rustix::process::{getppid, ioctl_tiocsctty, setsid};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::Talk;
use super::messages::{Ask, Hello, Laptop, Refresh};
use crate::cli::output::failure;
use crate::cli::uncommitted::Uncommitted;

/// Holds a [`Forwarded`] as JSON.
pub(crate) const VARIABLE: &str = "LEASEHOLD_FORWARDED";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Forwarded {
    pub laptop: Laptop,
    /// The root of the box's checkout.
    pub root: PathBuf,
    /// The laptop's working directory, from the root of its clone. The box may lack it.
    pub subdirectory: PathBuf,
    /// The relay's process id. Only its direct child counts as forwarded, although other processes may inherit the variable.
    pub relay: u32,
    /// The name of the relay's abstract socket.
    pub socket: String,
    /// The login shell's values of the variables that the laptop has replaced.
    pub replaced: BTreeMap<String, Option<String>>,
    /// Whether the command queues or changes tasks.
    pub submits: bool,
    pub checkout: Mutex<CheckoutState>,
}

/// How the box's checkout compares with the laptop's clone.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct CheckoutState {
    /// Whether it lacks files or packages of the laptop, because unfinished tasks use it.
    pub is_behind: bool,
    /// What it lacks apart from commits, such as `.env`.
    pub withheld: Vec<String>,
    /// The laptop's project files that differ from those here, by their paths from the root. `None` is one that it lacks.
    pub project_files: BTreeMap<String, Option<String>>,
    /// The digests of the project files that the user has approved.
    pub approved: Vec<String>,
    pub has_uncommitted: bool,
    /// Which files those are. Absent if they are too many.
    pub uncommitted: Option<Uncommitted>,
}

/// Present if this process runs a command for a laptop.
pub(crate) fn forwarded() -> Option<&'static Forwarded> {
    static THIS: LazyLock<Option<Forwarded>> = LazyLock::new(|| {
        let this: Forwarded = serde_json::from_str(&std::env::var(VARIABLE).ok()?).ok()?;
        (getppid()?.as_raw_pid().cast_unsigned() == this.relay).then_some(this)
    });
    THIS.as_ref()
}

/// On a box, the function that gets the laptop's latest commits. A server calls it before each change.
pub(crate) fn refresher() -> Option<fn()> {
    fn refresh() {
        if let Some(Err(error)) = forwarded().map(|this| this.refresh(Refresh::UnlessInUse)) {
            failure::warn(&error.to_string());
        }
    }
    forwarded().and(Some(refresh))
}

impl Forwarded {
    /// Prepares this process for running on behalf of the laptop. Call it first.
    pub(crate) fn set_up(&self) {
        use rustix::stdio::{stderr, stdin, stdout};
        let _ = SHELL_NAME.set(format!("the login shell on {}", self.laptop.host));
        // It becomes the foreground job of the terminal that stands for the laptop's, if there is one.
        let _ = setsid();
        let _ = [stdout(), stderr(), stdin()].into_iter().any(|fd| ioctl_tiocsctty(fd).is_ok());
    }

    /// Sends a request, and returns the stream on which the laptop answers.
    pub(crate) fn begin(&self, ask: Ask) -> io::Result<UnixStream> {
        self.visit(&Hello::Ask(ask))
    }

    pub(crate) fn ask<T: DeserializeOwned>(&self, ask: Ask) -> io::Result<T> {
        let mut stream = self.begin(ask)?;
        let answer = stream.result();
        // Until the stream ends, the relay assumes that this process is still waiting and has changed nothing.
        io::copy(&mut stream, &mut io::sink()).and(answer)
    }

    fn visit(&self, hello: &Hello) -> io::Result<UnixStream> {
        let mut stream = UnixStream::connect_addr(&address_without_file(&self.socket)?)?;
        stream.send(hello).map(|()| stream)
    }

    pub(crate) fn checkout(&self) -> CheckoutState {
        self.checkout.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn refresh(&self, refresh: Refresh) -> io::Result<()> {
        let state = self.visit(&Hello::Refresh(refresh))?.result()?;
        *self.checkout.lock().unwrap_or_else(PoisonError::into_inner) = state;
        Ok(())
    }

    /// The root of the laptop's clone or worktree that a checkout of the box follows.
    pub(crate) fn root_on_laptop(&self, checkout: &Path) -> Option<&String> {
        self.laptop.roots.get(checkout.file_name()?.to_str()?)
    }

    /// Whether a task in this directory needs the checkout to move, although other tasks use it.
    pub(crate) fn must_move_for(&self, directory: &Path) -> bool {
        directory.starts_with(&self.root) && self.checkout().is_behind
    }
}
