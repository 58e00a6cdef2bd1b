//! Gets the user's browser to the dashboard: starts it here, or names the tunnel from another computer.

use std::env;
use std::process::Stdio;
use std::time::{Duration, Instant};

use leasehold::domain::describe::quoted;
use leasehold::host_name;
use tokio::process::Command;

/// After this time the user gets a link too.
const START_TIMEOUT: Duration = Duration::from_secs(15);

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
/// Every user can read its arguments, and a sandboxed agent can read files, so it gets a ticket instead of the link.
pub(crate) async fn launch(url: &str, has_ticket: impl Fn() -> bool) -> Result<(), String> {
    let desktop = || variable("DISPLAY").or_else(|| variable("WAYLAND_DISPLAY"));
    let browsers = variable("BROWSER").or_else(|| desktop().map(|_| "xdg-open".into()));
    let browsers = browsers.ok_or("there is no display for a browser")?;
    let start = |line: &str| {
        let mut words = shlex::split(line).filter(|words| !words.is_empty())?;
        words.extend((!line.contains("%s")).then(|| "%s".into()));
        let mut command = Command::new(&words[0]);
        command.args(words[1..].iter().map(|word| word.replace("%s", url)));
        // Ctrl-C must not close the user's browser.
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        command.spawn().ok()
    };
    let mut child =
        browsers.split(':').find_map(start).ok_or(format!("cannot start {browsers}"))?;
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
