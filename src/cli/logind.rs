//! What a logout does to the processes of this user.

use std::env;
use std::path::Path;
use std::process::{Command, Output};

use rustix::process::getuid;

use super::output::failure::Failure;

/// Why a logout ends a process.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Logout {
    /// logind kills what is left of its session.
    KillsSession,
    /// It runs under the user manager, which stops with the last session.
    StopsManager,
}

/// What a logout does to a process with this text in `/proc/PID/cgroup`.
pub(crate) fn logout_of(groups: &str) -> Option<Logout> {
    let has_unit = |prefix| groups.split('/').any(|unit| unit.starts_with(prefix));
    if has_unit("user@") {
        return (!lingers()).then_some(Logout::StopsManager);
    }
    // Without a session, this prints the settings of logind.
    let settings = has_unit("session-").then(|| printed("loginctl", &["show-session"]))?;
    kills(&settings, &user()).then_some(Logout::KillsSession)
}

/// The rule of logind.conf(5).
fn kills(settings: &str, user: &str) -> bool {
    let value = |name| settings.lines().find_map(|line| line.strip_prefix(name));
    let lists = |name| {
        let users = value(name).filter(|users| !users.is_empty())?;
        Some(users.split(' ').any(|listed| listed == user))
    };
    !lists("KillExcludeUsers=").unwrap_or(user == "root")
        && lists("KillOnlyUsers=").unwrap_or(value("KillUserProcesses=") == Some("yes"))
}

pub(crate) fn lingers() -> bool {
    Path::new("/var/lib/systemd/linger").join(user()).is_file()
}

fn user() -> String {
    printed("id", &["-un"])
}

fn printed(program: &str, words: &[&str]) -> String {
    let output = run(program, words).map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).trim().to_owned()
}

/// Runs a tool of the system.
pub(crate) fn run(program: &str, words: &[&str]) -> Result<Output, Failure> {
    let mut command = Command::new(program);
    // After `su`, PATH may lack these directories, and XDG_RUNTIME_DIR may be missing.
    let path = env::var("PATH").unwrap_or_else(|_| "/usr/bin:/bin".into());
    command.env("PATH", format!("{path}:/usr/sbin:/sbin"));
    let runtime = format!("/run/user/{}", getuid().as_raw());
    if env::var_os("XDG_RUNTIME_DIR").is_none() && Path::new(&runtime).exists() {
        command.env("XDG_RUNTIME_DIR", runtime);
    }
    let output = command.args(words).output();
    output.map_err(|error| Failure::Refused(format!("{program}: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lists_of_users_override_kill_user_processes() {
        for (settings, user, is_killed) in [
            ("", "ada", false),
            ("KillUserProcesses=no", "ada", false),
            ("KillUserProcesses=yes", "ada", true),
            ("KillUserProcesses=yes", "root", false),
            ("KillUserProcesses=yes\nKillExcludeUsers=bob ada", "ada", false),
            ("KillUserProcesses=yes\nKillExcludeUsers=bob", "root", true),
            ("KillUserProcesses=yes\nKillOnlyUsers=bob", "ada", false),
            ("KillUserProcesses=no\nKillOnlyUsers=ada", "ada", true),
        ] {
            assert_eq!(kills(settings, user), is_killed, "{settings} for {user}");
        }
    }
}
