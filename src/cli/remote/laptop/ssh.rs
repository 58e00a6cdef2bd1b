//! Runs the user's ssh, with one connection that all commands share.

use std::fs::{self, DirBuilder};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::PathBuf;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{JoinHandle, spawn};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use leasehold::internal::with_terminal_signals_blocked;
use rustix::process::getuid;

use crate::cli::link::messages::{Greeting, Hello, MARK, PROTOCOL, RELAY, digest};
use crate::cli::link::{read_message, write_message};

/// The options that override the user's ssh configuration.
const OPTIONS: [&str; 11] = [
    "ForwardAgent=no",
    "ForwardX11=no",
    "ClearAllForwardings=yes",
    "RequestTTY=no",
    "RemoteCommand=none",
    "PermitLocalCommand=no",
    "ControlMaster=auto",
    "ControlPersist=600",
    "ConnectionAttempts=1",
    // A dead connection is noticed within 8 s.
    "ServerAliveInterval=2",
    "ServerAliveCountMax=3",
];

/// Finds the program on the box. Any login shell leaves a line in single quotes alone, unless it has `!`, `\` or a line break.
const FIND: &str = r#"for p in "$HOME/.local/bin/leasehold" "$HOME/.cargo/bin/leasehold"; do test -x "$p" && break; p=; done; test "$p" || p=$(command -v leasehold) || p=$("$SHELL" -l -i -c "command -v leasehold" </dev/null 2>/dev/null | grep ^/ | tail -n 1); test -x "$p" || exit 127"#;

/// Why there is no relay.
#[derive(Debug, Clone)]
pub(super) enum Problem {
    /// With the words of ssh.
    Unreachable(String),
    Missing,
    /// The box's program does not know `--remote`, or speaks an earlier protocol.
    Older,
    /// With the box's version.
    Newer(String),
}

impl Problem {
    pub fn in_words(&self, host: &str) -> String {
        let init = format!("`leasehold init --remote {host} --install`");
        match self {
            Problem::Unreachable(why) => format!("cannot reach {host}: {why}"),
            Problem::Missing => format!("leasehold is not installed on {host}: run {init}"),
            Problem::Older => {
                format!("the leasehold on {host} is too old for this one: upgrade it with {init}")
            }
            Problem::Newer(version) => {
                format!(
                    "{host} has leasehold {version}, which is too new for this one: upgrade it here"
                )
            }
        }
    }
}

/// An ssh that runs a script of sh on the host, with pipes for all its streams.
pub(super) fn start(host: &str, script: &str) -> io::Result<Child> {
    // A dead connection must time out first, and both together may take 15 s.
    let timeout = format!("ConnectTimeout={}", if is_connected(host) { 5 } else { 10 });
    let mut ssh = command(host)?;
    ssh.args(["-o", &timeout, "--", host, &format!("exec /bin/sh -c '{script}'")]);
    ssh.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    // Ctrl-C is meant for the command on the box, and needs the connection to get there.
    with_terminal_signals_blocked(|| ssh.spawn()).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => io::Error::other("ssh is not installed, or not in PATH"),
        _ => error,
    })
}

/// ssh with the options for this host, but not yet its name.
pub(crate) fn command(host: &str) -> io::Result<Command> {
    let path = format!("ControlPath={}/{}%C", socket_directory()?.display(), socket_prefix(host));
    let mut ssh = Command::new("ssh");
    ssh.args(OPTIONS.into_iter().chain([&*path]).flat_map(|option| ["-o", option]));
    Ok(ssh)
}

/// An unused path that is as long as the longest socket of ssh. `%C` has 40 bytes, and ssh adds 17 while it creates the socket.
pub(crate) fn longest_socket() -> io::Result<PathBuf> {
    Ok(socket_directory()?.join(format!("{}{:057}", socket_prefix(""), std::process::id())))
}

/// Whether an earlier command has left a connection, which may have died since.
pub(super) fn is_connected(host: &str) -> bool {
    let mut sockets = socket_directory().and_then(fs::read_dir).into_iter().flatten().flatten();
    sockets.any(|socket| socket.file_name().to_string_lossy().starts_with(&socket_prefix(host)))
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

/// The standard error of ssh that has not been shown yet.
#[derive(Clone, Default)]
pub(super) struct Remarks(Arc<Mutex<Vec<u8>>>);

impl Remarks {
    pub fn show(&self) {
        let remarks = self.take();
        // These are about our own shared connection, which is replaced by itself.
        let lines = remarks.split_inclusive('\n').filter(|line| !line.starts_with("mux_client"));
        let _ = io::stderr().write_all(String::from_iter(lines).as_bytes());
    }

    fn take(&self) -> String {
        let bytes = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

/// An ssh that runs the relay.
pub(super) struct Connection {
    pub ssh: Child,
    pub output: BufReader<ChildStdout>,
    remarks: Remarks,
    collector: JoinHandle<()>,
}

impl Connection {
    /// sshd accepts input only a round trip after the command. So `frames` go with the hello on the command line, if there are any.
    pub fn open(
        host: &str,
        hello: &Hello,
        frames: &[u8],
        remarks: &Remarks,
    ) -> io::Result<Connection> {
        let mut first = Vec::new();
        write_message(&mut first, hello)?;
        let early = match frames {
            [] => String::new(),
            _ => STANDARD.encode([&std::mem::take(&mut first), frames].concat()),
        };
        let mut ssh = start(host, &format!(r#"{FIND}; exec "$p" {RELAY} {early}"#))?;
        let pipes = ssh.stdout.take().zip(ssh.stderr.take());
        let (output, mut errors) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
        // If ssh has already failed, its exit code tells why.
        let _ = ssh.stdin.as_mut().map(|input| input.write_all(&first));
        let (kept, mut buffer) = (remarks.clone(), [0; 1024]);
        let collector = spawn(move || {
            while let Ok(count @ 1..) = errors.read(&mut buffer) {
                kept.0.lock().unwrap_or_else(PoisonError::into_inner).extend(&buffer[..count]);
            }
        });
        Ok(Connection { ssh, output: BufReader::new(output), remarks: remarks.clone(), collector })
    }

    pub fn greeting(&mut self) -> Result<Greeting, Problem> {
        let mut line = Vec::new();
        while !line.ends_with(MARK) {
            line.clear();
            if !matches!(self.output.read_until(b'\n', &mut line), Ok(1..)) {
                return Err(self.problem());
            }
        }
        let greeting: Greeting = read_message(&mut self.output).map_err(|_| self.problem())?;
        match greeting.protocol.cmp(&PROTOCOL) {
            std::cmp::Ordering::Less => Err(Problem::Older),
            std::cmp::Ordering::Equal => Ok(greeting),
            std::cmp::Ordering::Greater => Err(Problem::Newer(greeting.version)),
        }
    }

    fn problem(&mut self) -> Problem {
        let code = self.ssh.wait().ok().and_then(|status| status.code());
        // A proxy command may keep the pipe open.
        for _ in (0..20).take_while(|_| !self.collector.is_finished()) {
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        let remarks = self.remarks.take();
        let last = remarks.lines().map(str::trim).rfind(|line| !line.is_empty());
        match code {
            Some(127) if last.is_none_or(|line| !line.contains("leasehold")) => Problem::Missing,
            Some(2) => Problem::Older,
            _ => Problem::Unreachable(last.unwrap_or("the connection was closed").into()),
        }
    }
}
