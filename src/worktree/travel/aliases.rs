//! The other URLs under which a checkout's remote may be known to a worker.

use std::env;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use crate::domain::remote::{ssh_destination, with_host};
use crate::process::bounded::Bounded;
use crate::worktree::git::Git;

const SSH_TIMEOUT: Duration = Duration::from_secs(5);

/// The URL with the real name of its host, which may be an alias in the user's SSH configuration.
pub(super) fn without_alias(git: &Git, url: &str) -> Option<String> {
    with_host(url, &real_host(git, url)?)
}

/// The URL that a worker is likely to allow, if none is known to allow any. An IP address or `ssh.github.com` is only a way to
/// reach a host, whose name stays.
pub(super) fn for_strangers(git: &Git, url: &str) -> String {
    let destination = ssh_destination(url).unwrap_or_default();
    let given = destination.rsplit('@').next().unwrap_or_default();
    let is_other = |real: &String| {
        real.parse::<IpAddr>().is_err()
            && !real.starts_with(&format!("{given}."))
            && !real.ends_with(&format!(".{given}"))
    };
    let real = real_host(git, url).filter(is_other);
    real.and_then(|real| with_host(url, &real)).unwrap_or_else(|| url.into())
}

/// Asks `ssh -G`, which only prints the configuration and does not connect.
fn real_host(git: &Git, url: &str) -> Option<String> {
    let destination = ssh_destination(url)?;
    // Not the repository's own setting, which a task may have written.
    let configured = || git.text(["config", "--global", "--includes", "core.sshCommand"]).ok();
    let command = env::var("GIT_SSH_COMMAND").ok().or_else(configured);
    let script = format!("{} \"$@\"", command.as_deref().unwrap_or("\"${GIT_SSH:-ssh}\""));
    let args = ["-c", &script, "ssh", "-G", &destination];
    let (_, settings) = Bounded::default().run(Path::new("sh"), &args, SSH_TIMEOUT).ok()?;
    Some(settings.lines().find_map(|line| line.strip_prefix("hostname "))?.trim().into())
}
