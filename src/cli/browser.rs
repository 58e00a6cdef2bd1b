//! Gets the user's browser to the dashboard: starts it here, or names the tunnel from another computer.

use std::env;
use std::io::{self, Write};
use std::process::Stdio;
use std::time::{Duration, Instant};

use leasehold::host_name;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::os::IS_CLIENT;
use tempfile::NamedTempFile;
use tokio::process::{Child, Command};

use super::private_file;

/// After this time the user gets a link too.
const START_TIMEOUT: Duration = Duration::from_secs(15);

/// Opens the default browser of macOS. Unlike `open`, it can read the address from its input.
pub(crate) const SCRIPT_RUNNER: &str = "osascript";

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// In an SSH session, the command that forwards the port to the user's computer.
pub(crate) fn tunnel(port: u16) -> Option<String> {
    let connection = ["SSH_CONNECTION", "SSH_CLIENT", "SSH_TTY"].into_iter().find_map(variable)?;
    let (host, option) = match connection.split(' ').collect::<Vec<_>>()[..] {
        [_, _, host, "22"] => (host.into(), String::new()),
        [_, _, host, port] => (host.into(), format!(" -p {}", quoted(port))),
        _ => (host_name(), String::new()),
    };
    let user = variable("USER").map(|user| user + "@").unwrap_or_default();
    Some(format!("ssh -N -L {port}:127.0.0.1:{port}{option} {}", quoted(&(user + &host))))
}

/// Starts a browser, and waits until it has signed in.
///
/// Every user can read its arguments, and a sandboxed agent can read files, so it gets a ticket instead of the link. A client
/// cannot check who redeems the ticket, but it runs no tasks. So it passes the ticket through a pipe or a private file.
pub(crate) async fn launch(url: &str, has_ticket: impl Fn() -> bool) -> Result<(), String> {
    let desktop = || variable("DISPLAY").or_else(|| variable("WAYLAND_DISPLAY"));
    let default = || if IS_CLIENT { Some(SCRIPT_RUNNER) } else { desktop().map(|_| "xdg-open") };
    let browsers = variable("BROWSER").or_else(|| default().map(Into::into));
    let browsers = browsers.ok_or("there is no display for a browser")?;
    let mut redirect = None;
    let child = if !IS_CLIENT {
        start_any(&browsers, url)
    } else if browsers == SCRIPT_RUNNER {
        start_by_script(url).ok()
    } else {
        let page = redirect_to(url).map_err(|error| format!("cannot start {browsers}: {error}"))?;
        start_any(&browsers, &redirect.insert(page).path().to_string_lossy())
    };
    let mut child = child.ok_or(format!("cannot start {browsers}"))?;
    let began = Instant::now();
    while has_ticket() {
        if let Some(status) = child.try_wait().ok().flatten().filter(|status| !status.success()) {
            return Err(format!("{browsers} failed with {status}"));
        } else if began.elapsed() > START_TIMEOUT {
            return Err("no browser has signed in yet".into());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Starts the first of a list of command lines, as in `BROWSER`.
fn start_any(browsers: &str, page: &str) -> Option<Child> {
    browsers.split(':').find_map(|line| {
        let mut words = shlex::split(line).filter(|words| !words.is_empty())?;
        words.extend((!line.contains("%s")).then(|| "%s".into()));
        let mut command = Command::new(&words[0]);
        command.args(words[1..].iter().map(|word| word.replace("%s", page)));
        detached(command.stdin(Stdio::null())).ok()
    })
}

fn start_by_script(url: &str) -> io::Result<Child> {
    let (input, mut script) = io::pipe()?;
    writeln!(script, "open location \"{url}\"")?;
    detached(Command::new(SCRIPT_RUNNER).stdin(input))
}

/// Ctrl-C must not close the user's browser.
fn detached(command: &mut Command) -> io::Result<Child> {
    command.stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn()
}

/// A page that only this user can read, and that leads to a URL. Dropping it removes the file.
fn redirect_to(url: &str) -> io::Result<NamedTempFile> {
    let mut page = private_file::temporary(".html")?;
    writeln!(page, "<!doctype html><meta http-equiv=\"refresh\" content=\"0;url={url}\">")?;
    Ok(page)
}
