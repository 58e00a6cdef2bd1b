//! Runs a check or a setup command under bubblewrap.
//!
//! At the levels `true` and `"files"` the command sees the whole machine read-only, and [`secrets`] hides the usual credentials.
//! At [`strict`] it sees only what tests are known to need. Each level hides the [`sockets`] and the queue, makes the tree
//! writable, and lends the user's [`caches`].

mod caches;
mod mounts;
mod secrets;
mod sockets;
mod strict;
mod view;

use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

pub(crate) use strict::TOOL_CACHES;
pub(crate) use view::View;

use crate::domain::isolation::Isolation;
use crate::environment::Variables;
use crate::process::disk::is_real;
use crate::process::namespaces::{self, Needs, try_run};
use crate::process::program::find;
use crate::process::search_path::absolute_only;
use crate::process::temp_file::OwnedFile;
use mounts::{Mount, Mounts};

/// The sandbox writes to this file before it runs the command.
const STARTED: &str = "/tmp/.leasehold/started";
/// The sandbox fails to start if a path vanishes just before it is mounted, so the start is retried.
const MAX_TRIES: u32 = 8;

/// What isolation depends on, on the machine that runs the task.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Isolator {
    /// Where bubblewrap is looked up. That is never the tree, whose task could replace it.
    pub path: Option<OsString>,
    /// Whether the machine's `/proc` may stay visible if a new one cannot be mounted.
    pub may_share_proc: bool,
    /// The files and directories of the queue.
    pub queue: Vec<PathBuf>,
}

/// A bubblewrap that was seen to start.
#[derive(Debug, Clone)]
pub(crate) struct Bubblewrap {
    program: PathBuf,
    /// Whether the sandbox gets its own list of processes.
    has_proc: bool,
    queue: Vec<PathBuf>,
}

/// A command line that starts with bubblewrap. Keep it until the command has ended.
pub(crate) struct Isolated {
    pub argv: Vec<OsString>,
    pub variables: Variables,
    started: OwnedFile,
    /// The copies of settings files without their credentials.
    _files: Vec<OwnedFile>,
    /// The files that the command must not create.
    forbidden: Vec<PathBuf>,
}

/// The attempts to start the sandbox of one command.
pub(crate) struct Tries {
    count: u32,
    began: SystemTime,
}

impl Default for Tries {
    #[expect(clippy::disallowed_methods, reason = "it is compared with the times of files")]
    fn default() -> Tries {
        Tries { count: 1, began: SystemTime::now() }
    }
}

impl Tries {
    /// Call it if the sandbox has not started. Returns whether to try again.
    pub(crate) fn repeat(&mut self) -> bool {
        self.count += 1;
        self.count <= MAX_TRIES
    }
}

impl Isolator {
    /// Tries the namespaces of a level. An error has the cause and the remedy. This blocks.
    pub(crate) fn probe(&self, level: Isolation) -> Result<Bubblewrap, String> {
        let path = absolute_only(self.path.as_deref());
        let program = find("bwrap".as_ref(), Some(&path), None)
            .map_err(|_| "isolation needs bwrap; install the package bubblewrap".to_owned())?;
        let needs =
            Needs { flags: &flags(level), may_share_proc: self.may_share_proc, nests: false };
        match namespaces::probe(&program, needs) {
            Ok(started) => {
                Ok(Bubblewrap { program, has_proc: started.has_proc, queue: self.queue.clone() })
            }
            Err(fault) => {
                Err(format!("isolation cannot start ({}); {}", fault.message, fault.remedy()))
            }
        }
    }
}

/// What a level needs besides namespaces for users and processes.
fn flags(level: Isolation) -> Vec<&'static str> {
    let mut flags = vec!["--unshare-ipc", "--cap-drop", "ALL"];
    flags.extend(level.is_offline().then_some("--unshare-net"));
    flags
}

impl Bubblewrap {
    fn arguments(&self, level: Isolation, mounts: &Mounts) -> Vec<OsString> {
        let flags = ["--unshare-user", "--unshare-pid"].into_iter().chain(flags(level));
        let program = self.program.clone().into_os_string();
        [program].into_iter().chain(flags.map(Into::into)).chain(mounts.arguments()).collect()
    }

    /// An overlay needs bubblewrap 0.11, and a directory without mounts in it.
    fn can_overlay(&self, directories: &[PathBuf]) -> bool {
        let mut mounts = Mounts::of_machine(self.has_proc);
        directories.iter().for_each(|directory| mounts.put(directory, Mount::Overlay));
        let mut trial = Command::new(&self.program);
        trial.args(&self.arguments(Isolation::Files, &mounts)[1..]);
        try_run(trial.args(["--", "/bin/sh", "-c", ":"])).is_ok()
    }

    /// Wraps a command with its whole environment. It keeps the current directory.
    pub(crate) fn wrap(
        &self,
        level: Isolation,
        view: &View,
        command: impl IntoIterator<Item = OsString>,
        mut variables: Variables,
        tries: &Tries,
    ) -> std::io::Result<Isolated> {
        let is_strict = level == Isolation::Strict;
        let mut mounts = if is_strict {
            strict::mounts(self.has_proc, &variables)
        } else {
            Mounts::of_machine(self.has_proc)
        };
        view.add_to(&mut mounts, level, &self.queue, &variables);
        caches::lend(&mut mounts, view, &variables, &|directories| self.can_overlay(directories));
        sockets::hide(&mut mounts, level, (tries.count > 1).then_some(tries.began));
        let files = secrets::hide_files(&mut mounts, &variables, is_strict)?;
        // Last, since the user may have named a file with credentials.
        view.exposed_paths(&variables).for_each(|path| mounts.uncover(&path));

        secrets::remove_variables(&mut variables, &view.explicit);
        if is_strict {
            strict::remove_variables(&mut variables, &view.explicit);
        }
        caches::add_own_directories(&mut mounts, view, &mut variables);
        let started = OwnedFile::create(b"")?;
        mounts.put(STARTED.as_ref(), Mount::Writable(started.path().into()));
        let mut argv = self.arguments(level, &mounts);
        // These may lead to the tree, and would load its libraries into bubblewrap itself.
        let of_loader =
            variables.extract_if(.., |name, _| name.as_encoded_bytes().starts_with(b"LD_"));
        argv.extend(of_loader.flat_map(|(name, value)| ["--setenv".into(), name, value]));
        // Unlike bubblewrap, the shell exits with 126 or 127 if the program cannot be run.
        let launcher = ["--", "/bin/sh", "-c", &format!("echo >{STARTED}; exec \"$@\""), "sh"];
        argv.extend(launcher.map(Into::into).into_iter().chain(command));
        let is_absent = |path: &&PathBuf| path.symlink_metadata().is_err();
        let forbidden = view.protected.iter().filter(is_absent).cloned().collect();
        Ok(Isolated { argv, variables, started, _files: files, forbidden })
    }
}

impl Isolated {
    /// Whether the command has begun. bubblewrap exits with 1 if it cannot set up the sandbox, as failed tests do.
    pub(crate) fn has_started(&self) -> std::io::Result<bool> {
        Ok(self.started.path().metadata()?.len() > 0)
    }
}

impl Drop for Isolated {
    fn drop(&mut self) {
        for path in self.forbidden.iter().filter(|path| is_real(path.parent().unwrap_or(path))) {
            // Most of them do not exist.
            let _ = fs::remove_file(path).or_else(|_| fs::remove_dir_all(path));
        }
    }
}
