//! Where the user's files, terminal, editor and browser are: on this machine, or on the laptop for which a box runs the command.
//!
//! Commands call [`user`], and need not know which it is.

mod here;
mod laptop;

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use futures_util::future::LocalBoxFuture;
use tempfile::TempPath;

use super::link::forwarded::forwarded;
use super::output::failure::Failure;
use super::uncommitted::Uncommitted;
use crate::server::Server;
pub(crate) use here::Here;

pub(crate) fn user() -> &'static dyn User {
    match forwarded() {
        Some(laptop) => laptop,
        None => &Here,
    }
}

/// Writes a file at a path of this machine. The flag says whether it may replace one.
pub(crate) type WriteFile<'a> = &'a mut dyn FnMut(&Path, bool) -> Result<(), Failure>;

/// The methods with a body are right for a user at this machine.
pub(crate) trait User: Sync {
    /// Opens a file of the command line, or else standard input. `is_streamed` means that the caller acts on a part before it has
    /// the rest.
    fn open(&self, path: Option<&Path>, is_streamed: bool) -> io::Result<File>;

    /// Whether a path of the command line is a directory, or `None` if nothing is found there.
    fn find(&self, path: &str) -> Result<Option<bool>, Failure>;

    /// Creates a file of the command line. A box writes it near `beside` first.
    fn create(
        &self,
        path: &Path,
        may_replace: bool,
        beside: &Path,
        write: WriteFile<'_>,
    ) -> Result<(), Failure>;

    /// Copies a file of the command line to a place near `beside`, unless this machine can open it directly.
    fn copy_here(&self, _path: &Path, _beside: &Path) -> io::Result<Option<TempPath>> {
        Ok(None)
    }

    /// A variable of the user's shell that the command line names.
    fn variable(&self, name: &str) -> io::Result<Option<String>>;

    /// Whether standard input is a file or a pipe.
    fn has_input(&self) -> bool;

    /// Asks a question on the terminal. The default is no.
    fn confirm(&self, question: &str) -> io::Result<bool>;

    /// Lets the user edit a file of this machine.
    fn edit(&self, path: &Path) -> Result<(), Failure>;

    /// Whether diffs are paged.
    fn has_pager(&self) -> bool;

    /// Shows the text until the user quits. Returns false if the pager cannot start.
    fn page(&self, text: &str) -> Result<bool, Failure>;

    /// Announces that the command has taken over the screen, and reads single keys.
    fn hand_over_keys(&self) {}

    /// Opens a port for the dashboard, which the user's browser reaches at `wanted`. 0 means any.
    fn listen(&self, wanted: u16) -> io::Result<Port>;

    /// Starts a browser that signs in to the server at the URL `root`.
    fn browse<'a>(
        &'static self,
        server: &'a Server,
        root: &'a str,
    ) -> LocalBoxFuture<'a, Result<(), String>>;

    /// The name of this machine, if the user is on a laptop.
    fn box_host(&self) -> Option<&str> {
        None
    }

    /// Who queues tasks, if that is not the account on this machine.
    fn submitter(&self) -> Option<&str> {
        None
    }

    /// Translates a path in the user's clone to this machine's checkout. Other paths are returned unchanged.
    fn path_here(&self, path: &Path) -> PathBuf {
        path.into()
    }

    /// The reverse of [`User::path_here`].
    fn path_for_user(&self, path: &Path) -> PathBuf {
        path.into()
    }

    /// The changes that turn the environment of this process into that of new tasks.
    fn restorations(&self) -> Vec<(OsString, Option<OsString>)> {
        Vec::new()
    }

    /// The user's version of the project file at this path of the checkout.
    fn project_file(&self, _path: &Path) -> ProjectVersion {
        ProjectVersion::OnDisk
    }

    /// Whether the user has approved a project file with this text. On their own machine, the file `record` says so.
    fn has_approved(&self, _text: &str, record: &Path) -> bool {
        record.is_file()
    }

    /// Whether the user's commit has a file that this machine's checkout may not have yet.
    fn has_newer_file(&self, _path: &Path) -> bool {
        false
    }

    /// What the user has and their tasks do not get.
    fn left_behind(&self) -> Option<LeftBehind> {
        None
    }
}

pub(crate) struct Port {
    pub listener: TcpListener,
    /// The port for the browser.
    pub number: u16,
    /// The ssh command that forwards it, if the user is on yet another computer.
    pub tunnel: Option<String>,
}

pub(crate) enum ProjectVersion {
    OnDisk,
    Absent,
    Text(String),
}

/// What stays on a laptop.
pub(crate) struct LeftBehind {
    /// The box.
    pub host: String,
    pub has_uncommitted: bool,
    /// Which files those are. Absent if they are too many.
    pub uncommitted: Option<Uncommitted>,
    /// The paths in the task's command that exist on the laptop.
    pub paths: Vec<String>,
    /// The names of the laptop's variables that the task may expect.
    pub variables: Vec<String>,
    /// The ignored files and the packages that the box's checkout lacks, because unfinished tasks use it.
    pub withheld: Vec<String>,
}
