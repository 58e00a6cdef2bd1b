//! Checks whether the sandbox of an agent can work on this machine.

use std::ffi::OsString;
use std::process::{Command, Stdio};

use super::{Surroundings, may_share_proc};
use crate::domain::settings::TaskSettings;
use crate::process::program::find;
use crate::process::search_path::absolute_only;

/// The requirements of an agent's sandbox.
#[derive(Debug)]
pub(super) enum Sandbox {
    /// User namespaces, these installed programs, and what these further arguments of bubblewrap do.
    Bubblewrap(&'static [&'static str], &'static [&'static str]),
    /// A container, which would be outside the process tree of the task.
    Container,
}

pub(super) const REPAIR: &str =
    "allow unprivileged user namespaces, and in a container or service, mounting /proc";

/// Commands that create the namespaces of a sandbox. The first one that is installed decides.
const PROBES: [(&str, &[&str]); 2] = [
    (
        "bwrap",
        &[
            "--ro-bind",
            "/",
            "/",
            "--dev",
            "/dev",
            "--unshare-user",
            "--unshare-net",
            "--unshare-pid",
        ],
    ),
    ("unshare", &["--user", "--map-root-user", "--net"]),
];

impl Sandbox {
    /// If the sandbox is unavailable, returns the cause and a fix.
    pub fn problem(&self, here: &Surroundings) -> Option<(String, &'static str)> {
        let Sandbox::Bubblewrap(programs, mounts) = self else {
            return Some((
                "it needs a container".into(),
                "use full access if the agent must run commands",
            ));
        };
        let path = absolute_only(here.path.as_deref());
        let found = |program: &str| find(program.as_ref(), Some(&path), None).ok();
        let missing: Vec<&str> =
            programs.iter().copied().filter(|program| found(program).is_none()).collect();
        if !missing.is_empty() {
            return Some((
                format!("{} not found", missing.join(" and ")),
                "install bubblewrap and socat",
            ));
        }
        let (probe, arguments) =
            PROBES.iter().find_map(|(name, arguments)| Some((found(name)?, *arguments)))?;
        let why = match Command::new(probe)
            .args(arguments)
            .args(mounts.iter().filter(|_| !may_share_proc(here)))
            .args(["/bin/sh", "-c", ":"])
            .stdin(Stdio::null())
            .output()
        {
            Ok(output) if output.status.success() => return None,
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            Err(error) => error.to_string(),
        };
        Some((why, REPAIR))
    }
}

/// The `PATH` used to find the sandbox programs. The worker runs them, so it uses a task's own `PATH` only if that task
/// is allowed to run.
pub(crate) fn probe_path(settings: &TaskSettings, is_permitted: bool) -> Option<OsString> {
    let own = settings.env.get("PATH").or(settings.shell.get("PATH")).filter(|_| is_permitted);
    own.map(Into::into).or_else(|| std::env::var_os("PATH"))
}
