//! Finds out by experiment whether this machine allows the namespaces of a sandbox, and what to repair if not.
//!
//! The sandboxes of agents and the isolation of checks share this probe.

use std::path::Path;
use std::process::{Command, Stdio};

use super::os::procfs::{PROCESSES, restricts_namespaces};

const CONTAINER_MARKS: [&str; 2] = ["/.dockerenv", "/run/.containerenv"];
/// Ubuntu's profile, which lets bubblewrap create namespaces, but not the programs inside them.
const STOCK_PROFILE: &str = "/etc/apparmor.d/bwrap-userns-restrict";
const NOTHING: [&str; 4] = ["--", "/bin/sh", "-c", ":"];

/// What a sandbox needs besides namespaces for users and processes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Needs<'a> {
    /// Further arguments of bubblewrap, such as `--unshare-net`.
    pub flags: &'a [&'a str],
    /// Whether the machine's `/proc` may stay visible if a new one cannot be mounted.
    pub may_share_proc: bool,
    /// Whether a program inside creates namespaces of its own.
    pub nests: bool,
}

/// A sandbox that was seen to start.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Started {
    /// Whether it has its own list of processes.
    pub has_proc: bool,
}

/// What the machine has refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refused {
    Namespaces,
    /// Only the mount of `/proc`.
    Proc,
    /// Only a namespace inside the sandbox.
    Nesting,
}

/// Why a sandbox does not start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Fault {
    pub refused: Refused,
    /// In the words of the program that has failed.
    pub message: String,
}

/// Starts sandboxes that do nothing. This blocks.
pub(crate) fn probe(bwrap: &Path, needs: Needs<'_>) -> Result<Started, Fault> {
    let sandbox = |has_proc: bool| {
        let mut command = Command::new(bwrap);
        command.args(["--unshare-user", "--unshare-pid"]).args(needs.flags);
        command.args(["--ro-bind", "/", "/", "--dev", "/dev"]);
        if has_proc {
            command.args(["--proc", PROCESSES]);
        }
        command
    };
    let has_proc = match try_run(sandbox(true).args(NOTHING)) {
        Ok(()) => true,
        Err(message) => match try_run(sandbox(false).args(NOTHING)) {
            Ok(()) if needs.may_share_proc => false,
            Ok(()) => return Err(Fault { refused: Refused::Proc, message }),
            Err(_) => return Err(Fault { refused: Refused::Namespaces, message }),
        },
    };
    if needs.nests {
        // The inner bubblewrap needs the same capabilities as any other program that sets up namespaces there.
        let mut nested = sandbox(has_proc);
        nested.arg("--").arg(bwrap);
        nested.args(["--unshare-user", "--unshare-pid", "--ro-bind", "/", "/"]).args(NOTHING);
        try_run(&mut nested).map_err(|message| Fault { refused: Refused::Nesting, message })?;
    }
    Ok(Started { has_proc })
}

/// A weaker [`probe`] with util-linux's `unshare`, for a program that brings its own bubblewrap.
pub(crate) fn probe_with_unshare(unshare: &Path) -> Result<(), Fault> {
    try_run(Command::new(unshare).args(["--user", "--map-root-user", "--net"]).args(NOTHING))
        .map_err(|message| Fault { refused: Refused::Namespaces, message })
}

/// Runs a command and waits for it. If it fails, the error is its standard error.
pub(crate) fn try_run(command: &mut Command) -> Result<(), String> {
    match command.stdin(Stdio::null()).output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

/// What decides the remedy.
#[derive(Debug, Clone, Copy, Default)]
struct Machine {
    is_container: bool,
    has_apparmor_restriction: bool,
    has_stock_profile: bool,
}

impl Fault {
    /// What to repair on this machine.
    pub fn remedy(&self) -> &'static str {
        let machine = Machine {
            is_container: CONTAINER_MARKS.iter().any(|mark| Path::new(mark).exists()),
            has_apparmor_restriction: restricts_namespaces(),
            has_stock_profile: Path::new(STOCK_PROFILE).exists(),
        };
        remedy(self.refused, machine)
    }
}

fn remedy(refused: Refused, machine: Machine) -> &'static str {
    match refused {
        Refused::Proc => {
            "start the container with --security-opt systempaths=unconfined, or set sandbox.enableWeakerNestedSandbox in Claude Code's \
             settings, which leaves the machine's processes visible"
        }
        Refused::Nesting if machine.has_stock_profile => {
            "AppArmor's profile /etc/apparmor.d/bwrap-userns-restrict forbids nested namespaces: replace its text with \
             `abi <abi/4.0>, profile bwrap /usr/bin/bwrap flags=(unconfined) { userns, }`, and run `sudo systemctl reload apparmor`"
        }
        Refused::Nesting => {
            "allow nested user namespaces, or set sandbox.network.allowAllUnixSockets in Claude Code's settings, which lets its \
             commands reach sockets such as Docker's"
        }
        Refused::Namespaces if machine.is_container => {
            "start the container with --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt \
             systempaths=unconfined"
        }
        Refused::Namespaces if machine.has_apparmor_restriction => {
            "AppArmor restricts user namespaces, as on Ubuntu 24.04: put `abi <abi/4.0>, profile bwrap /usr/bin/bwrap \
             flags=(unconfined) { userns, }` into /etc/apparmor.d/bwrap, and run `sudo systemctl reload apparmor`"
        }
        Refused::Namespaces => {
            "allow unprivileged user namespaces: on Ubuntu 24.04 with an AppArmor profile for bwrap, in a container with \
             --security-opt seccomp=unconfined, and elsewhere with the sysctl user.max_user_namespaces"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_fits_the_machine() {
        let ubuntu = Machine { has_apparmor_restriction: true, ..Machine::default() };
        let newer_ubuntu = Machine { has_stock_profile: true, ..ubuntu };
        let container = Machine { is_container: true, ..ubuntu };
        for (refused, machine, expected) in [
            (Refused::Namespaces, ubuntu, "into /etc/apparmor.d/bwrap,"),
            (Refused::Namespaces, container, "seccomp=unconfined"),
            (Refused::Proc, container, "enableWeakerNestedSandbox"),
            (Refused::Nesting, newer_ubuntu, STOCK_PROFILE),
            (Refused::Nesting, container, "allowAllUnixSockets"),
        ] {
            assert!(remedy(refused, machine).contains(expected), "{refused:?} on {machine:?}");
        }
    }
}
