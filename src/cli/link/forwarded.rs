//! How a command that runs on a box reaches its user's laptop, for files, the editor, the pager and the browser.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use leasehold::internal::SHELL_NAME;
use leasehold::internal::os::address_without_file;
use rustix::process::{getppid, ioctl_tiocsctty, setsid};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::Talk;
use super::messages::{Ask, Hello, Laptop};

/// Holds a [`Forwarded`] as JSON.
pub(crate) const VARIABLE: &str = "LEASEHOLD_FORWARDED";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Forwarded {
    pub laptop: Laptop,
    /// The root of the box's checkout.
    pub root: PathBuf,
    /// The relay's process id. Only its direct child counts as forwarded, although other processes may inherit the variable.
    pub relay: u32,
    /// The name of the relay's abstract socket.
    pub socket: String,
    /// The login shell's values of the variables that the laptop has replaced.
    pub replaced: BTreeMap<String, Option<String>>,
    /// Whether the command queues or changes tasks.
    pub submits: bool,
    /// The branch that was checked out before, if this command has switched to another.
    pub left_branch: Option<String>,
}

/// Present if this process runs a command for a laptop.
pub(crate) fn forwarded() -> Option<&'static Forwarded> {
    static THIS: LazyLock<Option<Forwarded>> = LazyLock::new(|| {
        let this: Forwarded = serde_json::from_str(&std::env::var(VARIABLE).ok()?).ok()?;
        (getppid()?.as_raw_pid().cast_unsigned() == this.relay).then_some(this)
    });
    THIS.as_ref()
}

/// Translates a path in the laptop's clone to the box's checkout. Other paths are returned unchanged.
pub(crate) fn on_box(path: &Path) -> PathBuf {
    let moved = |this: &Forwarded| {
        let own = this.laptop.roots.get(this.root.file_name()?.to_str()?)?;
        Some(this.root.join(path.strip_prefix(own).ok()?).components().collect())
    };
    forwarded().and_then(moved).unwrap_or_else(|| path.into())
}

/// Translates a path in one of the box's checkouts to the laptop's clone. Other paths are returned unchanged.
pub(crate) fn on_laptop(path: &Path) -> PathBuf {
    let moved = |checkout: &Path| {
        let root = forwarded()?.laptop.roots.get(checkout.file_name()?.to_str()?)?;
        Some(Path::new(root).join(path.strip_prefix(checkout).ok()?).components().collect())
    };
    path.ancestors().find_map(moved).unwrap_or_else(|| path.into())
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
        let mut stream = UnixStream::connect_addr(&address_without_file(&self.socket)?)?;
        stream.send(&Hello::Ask(ask)).map(|()| stream)
    }

    pub(crate) fn ask<T: DeserializeOwned>(&self, ask: Ask) -> io::Result<T> {
        let mut stream = self.begin(ask)?;
        let answer = stream.result();
        // Until the stream ends, the relay assumes that this process is still waiting and has changed nothing.
        io::copy(&mut stream, &mut io::sink()).and(answer)
    }

    /// Opens a file of the laptop, or else its standard input. The relay ends this process rather than cut the data short.
    pub(crate) fn read(&self, path: Option<&Path>, is_streamed: bool) -> io::Result<UnixStream> {
        let path = path.map(|path| path.to_string_lossy().into_owned());
        let mut stream = self.begin(Ask::Read { path, is_streamed })?;
        stream.result().map(|()| stream)
    }

    /// The changes that turn the environment of this process back into that of the box's login shell.
    pub(crate) fn restorations(&self) -> impl Iterator<Item = (OsString, Option<OsString>)> {
        let replaced = self.replaced.iter().map(|(name, old)| (name.as_str(), old.as_ref()));
        replaced.chain([(VARIABLE, None)]).map(|(name, old)| (name.into(), old.map(Into::into)))
    }
}
