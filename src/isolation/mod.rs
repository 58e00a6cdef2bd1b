//! Runs a check or a setup command under bubblewrap.
//!
//! The command sees the whole machine read-only, since tests need toolchains from anywhere. [`mounts`] then hides the credentials,
//! the sockets and the queue, and makes the tree writable. No overlays are used: they need bubblewrap 0.11, and break `rm` and
//! `rename`.

mod mounts;
mod secrets;

use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde::{Deserialize, Serialize};

pub(crate) use mounts::View;

use crate::domain::isolation::Isolation;
use crate::environment::Variables;
use crate::process::disk::is_real;
use crate::process::os::procfs::{MOUNT_IN_SANDBOX, restricts_namespaces};
use crate::process::program::find;
use crate::process::search_path::absolute_only;
use crate::process::temp_file::OwnedFile;
use mounts::Mounts;

const CONTAINER_MARKS: [&str; 2] = ["/.dockerenv", "/run/.containerenv"];
/// Unlike bubblewrap, the shell exits with 126 or 127 if the program cannot be run.
const LAUNCHER: [&str; 5] = ["--", "/bin/sh", "-c", "exec \"$@\"", "sh"];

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
    /// The program, and the arguments that all levels share.
    command: Vec<OsString>,
    queue: Vec<PathBuf>,
}

/// A command line that starts with bubblewrap. Keep it until the command has ended.
pub(crate) struct Isolated {
    pub argv: Vec<OsString>,
    pub variables: Variables,
    /// The copies of settings files without their credentials.
    _files: Vec<OwnedFile>,
    /// The files that the command must not create.
    forbidden: Vec<PathBuf>,
}

impl Isolator {
    /// Tries the namespaces of a level. An error has the cause and the remedy. This blocks.
    pub(crate) fn probe(&self, level: Isolation) -> Result<Bubblewrap, String> {
        let path = absolute_only(self.path.as_deref());
        let program = find("bwrap".as_ref(), Some(&path), None)
            .map_err(|_| "isolation needs bwrap; install the package bubblewrap".to_owned())?;
        let start = |has_proc: bool| {
            let mut command = vec![program.clone().into_os_string()];
            let shared = "--unshare-user --unshare-pid --unshare-ipc --cap-drop ALL --ro-bind / / --dev /dev";
            command.extend(shared.split(' ').map(Into::into));
            command.extend(MOUNT_IN_SANDBOX.iter().filter(|_| has_proc).map(Into::into));
            let mut trial = Command::new(&program);
            trial
                .args(&command[1..])
                .args(network_flag(level))
                .args(["--", "/bin/sh", "-c", ":"])
                .stdin(Stdio::null());
            match trial.output() {
                Ok(output) if output.status.success() => {
                    Ok(Bubblewrap { command, queue: self.queue.clone() })
                }
                Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
                Err(error) => Err(error.to_string()),
            }
        };
        start(true).or_else(|why| match start(false) {
            Ok(weaker) if self.may_share_proc => Ok(weaker),
            weaker => {
                let is_contained = CONTAINER_MARKS.iter().any(|mark| fs::metadata(mark).is_ok());
                let remedy = remedy(weaker.is_ok(), restricts_namespaces(), is_contained);
                Err(format!("isolation cannot start ({why}); {remedy}"))
            }
        })
    }
}

fn network_flag(level: Isolation) -> Option<&'static str> {
    (level == Isolation::Full).then_some("--unshare-net")
}

fn remedy(lacks_only_proc: bool, is_restricted: bool, is_contained: bool) -> &'static str {
    match (lacks_only_proc, is_contained, is_restricted) {
        (true, ..) => {
            "start the container with --security-opt systempaths=unconfined, or set sandbox.enableWeakerNestedSandbox in Claude Code's \
             settings, which leaves the machine's processes visible"
        }
        (_, true, _) => {
            "start the container with --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt \
             systempaths=unconfined"
        }
        (.., true) => {
            "AppArmor restricts user namespaces, as on Ubuntu 24.04: put `abi <abi/4.0>, profile bwrap /usr/bin/bwrap \
             flags=(unconfined) { userns, }` into /etc/apparmor.d/bwrap, and run `sudo systemctl reload apparmor`"
        }
        _ => {
            "allow unprivileged user namespaces: on Ubuntu 24.04 with an AppArmor profile for bwrap, in a container with \
             --security-opt seccomp=unconfined, and elsewhere with the sysctl user.max_user_namespaces"
        }
    }
}

impl Bubblewrap {
    /// Wraps a command with its whole environment. It keeps the current directory.
    pub(crate) fn wrap(
        &self,
        level: Isolation,
        view: &View,
        command: impl IntoIterator<Item = OsString>,
        mut variables: Variables,
    ) -> std::io::Result<Isolated> {
        let mut mounts = Mounts::new(level, view, &self.queue, &variables);
        let files = secrets::hide(&mut mounts, &mut variables, &view.explicit)?;
        mounts.add_own_directories(view, &mut variables);
        let mut argv = self.command.clone();
        argv.extend(network_flag(level).map(Into::into).into_iter().chain(mounts.arguments()));
        // These may lead to the tree, and would load its libraries into bubblewrap itself.
        let of_loader =
            variables.extract_if(.., |name, _| name.as_encoded_bytes().starts_with(b"LD_"));
        argv.extend(of_loader.flat_map(|(name, value)| ["--setenv".into(), name, value]));
        argv.extend(LAUNCHER.map(Into::into).into_iter().chain(command));
        let is_absent = |path: &&PathBuf| path.symlink_metadata().is_err();
        let forbidden = view.protected.iter().filter(is_absent).cloned().collect();
        Ok(Isolated { argv, variables, _files: files, forbidden })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_fits_the_machine() {
        assert!(remedy(false, true, false).contains("/etc/apparmor.d/bwrap"));
        assert!(remedy(false, true, true).contains("seccomp=unconfined"));
        assert!(remedy(true, false, true).contains("enableWeakerNestedSandbox"));
    }
}
