//! Runs the user's ssh with their settings, over one connection that all commands share.
//!
//! That is the user's own ControlMaster if they have signed in to one, and otherwise a master of ours.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold::internal::with_terminal_signals_blocked;
use rustix::process::getuid;

use crate::cli::link::messages::digest;

/// The options that override the user's ssh configuration.
const OPTIONS: [&str; 7] = [
    "ForwardAgent=no",
    "ForwardX11=no",
    "ClearAllForwardings=yes",
    "RequestTTY=no",
    "RemoteCommand=none",
    "PermitLocalCommand=no",
    "ConnectionAttempts=1",
];
/// How long a login may wait for a second factor, as long as sshd does by default.
const LOGIN_SECONDS: u64 = 120;
const KEEPALIVE_SECONDS: u64 = 2;
/// A shared connection is dead if the server does not refuse a request within this time.
const PING_TIMEOUT: Duration = Duration::from_secs(4);

/// The user's ssh for one host.
pub(super) struct Ssh {
    host: String,
    /// As `ssh -G` prints them, without those that are off.
    settings: BTreeMap<String, String>,
    /// Whether the user's own master has stopped answering. It is theirs to close.
    is_users_master_dead: AtomicBool,
}

impl Ssh {
    /// A process talks to only one host.
    pub fn to(host: &str) -> &'static Ssh {
        static SSH: OnceLock<Ssh> = OnceLock::new();
        SSH.get_or_init(|| {
            // If ssh fails here, it fails again when it connects, and says why.
            let printed =
                Command::new("ssh").args(["-G", "--", host]).stdin(Stdio::null()).output();
            Ssh::new(
                host,
                &String::from_utf8_lossy(&printed.map(|it| it.stdout).unwrap_or_default()),
            )
        })
    }

    fn new(host: &str, printed: &str) -> Ssh {
        let settings = printed.lines().filter_map(|line| line.split_once(' '));
        let settings = settings.filter(|(_, value)| !matches!(*value, "none" | "no" | "0"));
        Ssh {
            host: host.into(),
            settings: settings.map(|(name, value)| (name.into(), value.into())).collect(),
            is_users_master_dead: AtomicBool::new(false),
        }
    }

    /// How long a new connection may take, with its login.
    pub fn patience(&self) -> Duration {
        let own = self.settings.get("connecttimeout").and_then(|seconds| seconds.parse().ok());
        Duration::from_secs(own.unwrap_or(0) + LOGIN_SECONDS + 10)
    }

    /// Runs a script of sh on the host, with pipes for its input and its errors.
    pub fn start(&self, script: &str, output: Stdio) -> io::Result<Child> {
        let mut ssh = match self.users_master() {
            Some(socket) => through(socket),
            None => sharing_command(&self.host)?,
        };
        let defaults = self.defaults(!self.own_masters().is_empty());
        ssh.args(defaults.iter().flat_map(|option| ["-o", option]));
        ssh.args(["--", &self.host, &format!("exec /bin/sh -c '{script}'")]);
        ssh.stdin(Stdio::piped()).stdout(output).stderr(Stdio::piped());
        // Ctrl-C is meant for the command on the box, and needs the connection to get there.
        with_terminal_signals_blocked(|| ssh.spawn()).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => io::Error::other("ssh is not installed, or not in PATH"),
            _ => error,
        })
    }

    /// Our values for the options that the user has not set.
    fn defaults(&self, has_master: bool) -> Vec<String> {
        let is_set = |name| self.settings.contains_key(name);
        let mut options = Vec::new();
        if !is_set("connecttimeout") {
            let seconds = if is_set("proxyjump") || is_set("proxycommand") {
                // The timeout includes the login on the jump host.
                LOGIN_SECONDS
            } else if has_master {
                // A dead master must be noticed first, and both together may take 15 s.
                5
            } else {
                10
            };
            options.push(format!("ConnectTimeout={seconds}"));
        }
        // ssh also gives each step of the login only the product of these two. `replace_dead_master` notices a loss sooner.
        if !is_set("serveraliveinterval") {
            options.push(format!("ServerAliveInterval={KEEPALIVE_SECONDS}"));
            options.push(format!("ServerAliveCountMax={}", LOGIN_SECONDS / KEEPALIVE_SECONDS));
        }
        if !is_set("controlpersist") {
            options.push("ControlPersist=600".into());
        }
        options
    }

    /// Whether there seems to be a connection to share.
    pub fn has_master(&self) -> bool {
        let users =
            self.settings.get("controlpath").is_some_and(|socket| Path::new(socket).exists());
        users || !self.own_masters().is_empty()
    }

    /// The socket of the user's own master, if that is running.
    fn users_master(&self) -> Option<&Path> {
        let socket = Path::new(self.settings.get("controlpath")?);
        let is_running =
            || self.control(socket, &["-O", "check"]).status().is_ok_and(|it| it.success());
        (!self.has_left_users_master() && is_running()).then_some(socket)
    }

    pub fn has_left_users_master(&self) -> bool {
        self.is_users_master_dead.load(Ordering::SeqCst)
    }

    /// The sockets of the masters that earlier commands have left. Their connections may have died since.
    fn own_masters(&self) -> Vec<PathBuf> {
        let sockets = socket_directory().and_then(fs::read_dir).into_iter().flatten().flatten();
        let prefix = socket_prefix(&self.host);
        let own =
            sockets.filter(|socket| socket.file_name().to_string_lossy().starts_with(&prefix));
        own.map(|socket| socket.path()).collect()
    }

    /// Tries the shared connection, and gives it up if it is dead. Returns whether the ssh that uses it must be killed. One that
    /// uses our own master ends or reconnects by itself.
    pub fn replace_dead_master(&self) -> bool {
        if let Some(socket) = self.users_master() {
            let is_dead = self.hangs(socket);
            self.is_users_master_dead.fetch_or(is_dead, Ordering::SeqCst);
            return is_dead;
        }
        for socket in self.own_masters().into_iter().filter(|socket| self.hangs(socket)) {
            // If this fails, it has ended already.
            let _ = self.control(&socket, &["-O", "exit"]).status();
        }
        false
    }

    /// Asks for a subsystem that does not exist. A server refuses that at once, however slow its shell is.
    fn hangs(&self, socket: &Path) -> bool {
        let Ok(mut ping) = self.control(socket, &["-s"]).arg("leasehold-ping").spawn() else {
            return false;
        };
        let began = Instant::now();
        while matches!(ping.try_wait(), Ok(None)) {
            if began.elapsed() > PING_TIMEOUT {
                let _ = ping.kill().and_then(|()| ping.wait());
                return true;
            }
            sleep(Duration::from_millis(20));
        }
        false
    }

    /// An ssh that talks only to a master. Without one it fails, instead of logging in.
    fn control(&self, socket: &Path, flags: &[&str]) -> Command {
        let mut ssh = through(socket);
        ssh.args(["-o", "ProxyCommand=false"]).args(flags).args(["--", &self.host]);
        ssh.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        ssh
    }
}

fn command() -> Command {
    let mut ssh = Command::new("ssh");
    ssh.args(OPTIONS.into_iter().flat_map(|option| ["-o", option]));
    ssh
}

/// ssh for an existing master, without the name of the host.
fn through(socket: &Path) -> Command {
    let mut ssh = command();
    ssh.args(["-o", "ControlMaster=no", "-S"]).arg(socket);
    ssh
}

/// ssh that uses or starts our own master for this host, without the name of the host.
pub(crate) fn sharing_command(host: &str) -> io::Result<Command> {
    let path = format!("ControlPath={}/{}%C", socket_directory()?.display(), socket_prefix(host));
    let mut ssh = command();
    ssh.args(["-o", "ControlMaster=auto", "-o", &path]);
    Ok(ssh)
}

/// An unused path that is as long as the longest socket of ssh. `%C` has 40 bytes, and ssh adds 17 while it creates the socket.
pub(crate) fn longest_socket() -> io::Result<PathBuf> {
    Ok(socket_directory()?.join(format!("{}{:057}", socket_prefix(""), std::process::id())))
}

fn socket_prefix(host: &str) -> String {
    format!("{:.6}-", digest(host))
}

/// A private directory with a short path, since that of a socket must have fewer than 104 bytes on macOS.
fn socket_directory() -> io::Result<PathBuf> {
    let user = getuid().as_raw();
    let path = PathBuf::from(format!("/tmp/leasehold-ssh-{user}"));
    let _ = DirBuilder::new().mode(0o700).create(&path);
    match path.symlink_metadata()? {
        found if found.is_dir() && found.uid() == user && found.mode() & 0o077 == 0 => Ok(path),
        _ => Err(io::Error::other(format!(
            "{} is not your private directory: remove it",
            path.display()
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::Ssh;

    #[test]
    fn the_settings_of_the_user_hold() {
        let defaults = |printed| Ssh::new("box", printed).defaults(false).join(" ");
        let unset = "connecttimeout none\nserveraliveinterval 0\ncontrolpersist no\n";
        assert_eq!(
            defaults(unset),
            "ConnectTimeout=10 ServerAliveInterval=2 ServerAliveCountMax=60 ControlPersist=600"
        );
        assert!(defaults("proxyjump gate\n").starts_with("ConnectTimeout=120 "));
        assert_eq!(
            defaults("connecttimeout 30\nserveraliveinterval 60\ncontrolpersist 3600\n"),
            ""
        );
    }
}
