//! Checks whether the sandbox of an agent can work on this machine.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};

use super::claude::managed::bwrap_path;
use super::claude::settings::{may_share_proc, settings_files};
use super::{Agent, Surroundings};
use crate::domain::settings::TaskSettings;
use crate::process::namespaces::{self, Fault, Needs, Refused};
use crate::process::program::{candidates, find};
use crate::process::search_path::absolute_only;

const OFFLINE: &[&str] = &["--unshare-net"];

/// How an agent confines its commands.
#[derive(Debug)]
pub(super) enum Sandbox {
    /// The installed bubblewrap and socat. A helper inside creates namespaces again, to block Unix sockets.
    Claude,
    /// The installed bubblewrap, or else its own.
    Codex,
    /// A container, which would be outside the process tree of the task.
    Container,
}

/// Why an agent has no working sandbox.
#[derive(Debug)]
pub(super) enum Problem {
    NeedsContainer,
    /// These programs are not installed. The agent notices that, and runs only the commands that its settings allow.
    Missing(Vec<&'static str>),
    /// Every command fails.
    Broken(Fault),
}

impl Problem {
    /// The cause and the remedy.
    pub fn in_words(self) -> (String, &'static str) {
        match self {
            Problem::NeedsContainer => {
                ("it needs a container".into(), "use full access if the agent must run commands")
            }
            Problem::Missing(programs) => {
                (format!("{} not found", programs.join(" and ")), "install bubblewrap and socat")
            }
            Problem::Broken(fault) => {
                let remedy = fault.remedy();
                (fault.message, remedy)
            }
        }
    }
}

impl Sandbox {
    /// Starts a sandbox like the agent's. This blocks.
    pub fn probe(&self, here: &Surroundings) -> Result<(), Problem> {
        let path = absolute_only(here.path.as_deref());
        match self {
            Sandbox::Claude => probe_for_claude(here, &path),
            Sandbox::Codex => probe_for_codex(&path).map_err(Problem::Broken),
            Sandbox::Container => Err(Problem::NeedsContainer),
        }
    }
}

fn probe_for_claude(here: &Surroundings, path: &OsStr) -> Result<(), Problem> {
    let bwrap = match bwrap_path() {
        Some(file) => file.is_file().then_some(file),
        None => find_protected("bwrap", path),
    };
    let bwrap = match (bwrap, installed("socat", path)) {
        (Some(bwrap), Some(_)) => bwrap,
        (Some(_), None) => return Err(Problem::Missing(vec!["socat"])),
        (None, Some(_)) => return Err(Problem::Missing(vec!["bwrap"])),
        (None, None) => return Err(Problem::Missing(vec!["bwrap", "socat"])),
    };
    let allows_sockets = settings_files(here)
        .any(|(_, found)| found["sandbox"]["network"]["allowAllUnixSockets"] == true);
    let needs =
        Needs { flags: OFFLINE, may_share_proc: may_share_proc(here), nests: !allows_sockets };
    namespaces::probe(&bwrap, needs).map(drop).map_err(Problem::Broken)
}

fn probe_for_codex(path: &OsStr) -> Result<(), Fault> {
    if let Some(bwrap) = installed("bwrap", path) {
        let needs = Needs { flags: OFFLINE, may_share_proc: true, nests: false };
        return namespaces::probe(&bwrap, needs).map(drop);
    }
    installed("unshare", path).map_or(Ok(()), |unshare| namespaces::probe_with_unshare(&unshare))
}

fn installed(program: &str, path: &OsStr) -> Option<PathBuf> {
    find(program.as_ref(), Some(path), None).ok()
}

/// Finds a program as Claude Code does: one that the user could replace counts only if there is no other.
fn find_protected(program: &str, path: &OsStr) -> Option<PathBuf> {
    let is_program = |file: &Path| file.is_file() && access(file, Access::EXEC_OK).is_ok();
    let is_replaceable =
        |file: &Path| file.ancestors().any(|part| access(part, Access::WRITE_OK).is_ok());
    candidates(program.as_ref(), Some(path))
        .find(|file| is_program(file) && !is_replaceable(file))
        .or_else(|| installed(program, path))
}

/// Why an agent's sandbox fails every command in this process's environment, with the remedy. This blocks.
pub fn broken_sandbox(agent: &Agent) -> Option<(String, &'static str)> {
    let fault = agent.sandbox_fault(&Surroundings::own())?;
    Some((
        format!("the sandbox of {} is unavailable ({})", agent.title, fault.message),
        fault.remedy(),
    ))
}

/// The fault behind an error that an agent has reported for a command.
pub(crate) fn reported_fault(message: String) -> Fault {
    // That is Claude Code's helper, which runs when bubblewrap has started.
    let refused = if message.starts_with("apply-seccomp: ") {
        Refused::Nesting
    } else if message.contains("mount proc") {
        // bubblewrap has no error codes, only this message.
        Refused::Proc
    } else {
        Refused::Namespaces
    };
    Fault { refused, message }
}

/// The `PATH` used to find the sandbox programs. The worker runs them, so it uses a task's own `PATH` only if that task
/// is allowed to run.
pub(crate) fn probe_path(settings: &TaskSettings, is_permitted: bool) -> Option<OsString> {
    let own = settings.env.get("PATH").or(settings.shell.get("PATH")).filter(|_| is_permitted);
    own.map(Into::into).or_else(|| std::env::var_os("PATH"))
}
