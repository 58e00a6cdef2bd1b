//! One ssh that runs the relay on the box, and what went wrong if it does not.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::Child;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{JoinHandle, spawn};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustix::process::{Pid, Signal, kill_process};

use super::SLOW;
use super::ssh::Ssh;
use crate::cli::link::messages::{Greeting, Hello, MARK, PROTOCOL, Project, RELAY};
use crate::cli::link::{Link, QUICK_HEARTBEAT, read_message, write_message};
use crate::cli::remote::IN_MULTIPLEXER;

/// How late the box may be before the shared connection is tried.
const LATE: Duration = Duration::from_secs(3);
/// A connection that has worked is given up when the box is this late, also if it has no master that could be tried.
const TOO_LATE: Duration = Duration::from_secs(20);
/// With these words, ssh reports a login that would fail again.
const REFUSALS: [&str; 4] = [
    "Permission denied",
    "Too many authentication failures",
    "Authentication failed",
    "Host key verification failed",
];
/// Lines that begin like this are about a shared connection, which is replaced by itself.
const NOISE: [&str; 3] = ["mux_client", "ControlSocket ", "Shared connection to "];

/// A script that finds the program on the box, and runs it with these arguments. Any login shell leaves a line in single quotes
/// alone, unless it has `!`, `\` or a line break.
fn running(arguments: &str) -> String {
    let pretended =
        String::from_iter(IN_MULTIPLEXER.map(|(name, value)| format!("{name}={value} ")));
    format!(
        r#"for p in "$HOME/.local/bin/leasehold" "$HOME/.cargo/bin/leasehold"; do test -x "$p" && break; p=; done; test "$p" || p=$(command -v leasehold) || p=$({pretended}"$SHELL" -l -i -c "command -v leasehold" </dev/null 2>/dev/null | grep ^/ | tail -n 1); test -x "$p" || exit 127; exec "$p" {arguments}"#
    )
}

/// Why there is no relay.
#[derive(Debug, Clone)]
pub(super) enum Problem {
    /// With the words of ssh.
    Unreachable(String),
    /// ssh has reached a server, but the login or the host key was refused.
    Refused(String),
    Missing,
    /// The box's program does not know `--remote`, or is [too old](Greeting::is_too_old).
    Older,
    /// With the box's version.
    Newer(String),
}

impl Problem {
    /// What it means that ssh has ended like this without a greeting.
    fn of(code: Option<i32>, errors: &str) -> Problem {
        let is_cause = |line: &&str| !line.is_empty() && !is_noise(line) && !line.starts_with('@');
        let lines = Vec::from_iter(errors.lines().map(str::trim).filter(is_cause));
        // After a jump host's refusal, the last line only says that the connection was closed.
        let last = &lines[lines.len().saturating_sub(4)..];
        let reason = if last.is_empty() {
            "the connection was closed".into()
        } else {
            Vec::from_iter(last.iter().map(|line| line.trim_end_matches(['.', ':']))).join("; ")
        };
        // A firewall's "connect to host box port 22: Permission denied" is no login.
        let is_refusal = |line: &&str| {
            REFUSALS.iter().any(|words| line.contains(words)) && !line.contains("connect to host")
        };
        match code {
            Some(127) if last.last().is_none_or(|line| !line.contains("leasehold")) => {
                Problem::Missing
            }
            Some(2) => Problem::Older,
            Some(255) if lines.iter().any(is_refusal) => Problem::Refused(reason),
            _ => Problem::Unreachable(reason),
        }
    }

    pub fn in_words(&self, host: &str) -> String {
        let init = format!("`leasehold init --remote {host} --install`");
        match self {
            Problem::Unreachable(why) => format!("cannot reach {host}: {why}"),
            Problem::Refused(why) => format!("cannot log in to {host}: {why}"),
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

fn is_noise(line: &str) -> bool {
    NOISE.iter().any(|start| line.starts_with(start))
}

/// The standard error of the current ssh, and how many of its bytes were shown.
#[derive(Clone, Default)]
pub(super) struct Remarks(Arc<Mutex<(Vec<u8>, usize)>>);

impl Remarks {
    fn locked(&self) -> MutexGuard<'_, (Vec<u8>, usize)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints what is new. ssh may be asking the user to touch a key or to visit a page.
    pub fn show(&self) {
        let (bytes, shown) = &mut *self.locked();
        let new = String::from_utf8_lossy(&bytes[*shown..]);
        let lines = new.split_inclusive('\n').filter(|line| !is_noise(line));
        let _ = io::stderr().write_all(String::from_iter(lines).as_bytes());
        *shown = bytes.len();
    }
}

/// An ssh that runs the relay.
pub(super) struct Connection {
    pub ssh: Child,
    pub output: BufReader<UnixStream>,
    settings: &'static Ssh,
    remarks: Remarks,
    collector: JoinHandle<()>,
}

/// A thread watches the connection until this is dropped.
pub(super) struct Watch {
    _open: mpsc::Sender<()>,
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
        let settings = Ssh::to(host);
        // A master keeps its end open after our ssh has ended. Unlike a pipe, a socket can be shut down from this end.
        let (output, theirs) = UnixStream::pair()?;
        let script = running(&format!("{RELAY} {early}"));
        let mut ssh = settings.start(&script, OwnedFd::from(theirs).into())?;
        let mut errors = ssh.stderr.take().ok_or(io::ErrorKind::BrokenPipe)?;
        // If ssh has already failed, its exit code tells why.
        let _ = ssh.stdin.as_mut().map(|input| input.write_all(&first));
        *remarks.locked() = Default::default();
        let kept = remarks.clone();
        let collector = spawn(move || {
            let mut buffer = [0; 1024];
            while let Ok(count @ 1..) = errors.read(&mut buffer) {
                kept.locked().0.extend(&buffer[..count]);
            }
        });
        Ok(Connection {
            ssh,
            output: BufReader::new(output),
            settings,
            remarks: remarks.clone(),
            collector,
        })
    }

    pub fn greeting(&mut self) -> Result<Greeting, Problem> {
        let began = Instant::now();
        // A login or a shell may take long, so only a dead master ends this wait.
        let _watch = self.watch(move || began.elapsed(), Duration::MAX);
        let mut line = Vec::new();
        while !line.ends_with(MARK) {
            line.clear();
            if !matches!(self.output.read_until(b'\n', &mut line), Ok(1..)) {
                return Err(self.problem());
            }
        }
        let greeting: Greeting = read_message(&mut self.output).map_err(|_| self.problem())?;
        if greeting.protocol > PROTOCOL {
            Err(Problem::Newer(greeting.version))
        } else if greeting.is_too_old() {
            Err(Problem::Older)
        } else {
            Ok(greeting)
        }
    }

    /// Ends the connection if the box stops sending its heartbeats.
    pub fn watch_link(&self, link: &Link) -> Watch {
        let link = link.clone();
        let connected_at = Instant::now();
        let silence = move || link.silence().min(connected_at.elapsed());
        self.watch(move || silence().saturating_sub(QUICK_HEARTBEAT), TOO_LATE)
    }

    /// `delay` says how late the box is.
    fn watch(&self, delay: impl Fn() -> Duration + Send + 'static, limit: Duration) -> Watch {
        let (open, closed) = mpsc::channel();
        let settings = self.settings;
        let process = Pid::from_child(&self.ssh);
        let output = self.output.get_ref().try_clone();
        spawn(move || {
            let is_open_after = |time| closed.recv_timeout(time) == Err(RecvTimeoutError::Timeout);
            let mut pause = LATE;
            while is_open_after(pause) {
                if delay() < LATE {
                    pause = LATE.saturating_sub(delay());
                    continue;
                }
                pause = LATE;
                let must_end = settings.replace_dead_master() || delay() > limit;
                if must_end && is_open_after(Duration::ZERO) {
                    let _ = kill_process(process, Signal::TERM);
                    let _ = output.as_ref().map(|output| output.shutdown(Shutdown::Both));
                }
            }
        });
        Watch { _open: open }
    }

    fn problem(&mut self) -> Problem {
        let code = self.ssh.wait().ok().and_then(|status| status.code());
        // A proxy command may keep the pipe open.
        for _ in (0..20).take_while(|_| !self.collector.is_finished()) {
            std::thread::sleep(Duration::from_millis(10));
        }
        let (errors, _) = std::mem::take(&mut *self.remarks.locked());
        Problem::of(code, &String::from_utf8_lossy(&errors))
    }
}

/// Asks the box only for its greeting.
pub(super) fn probe(host: &str) -> io::Result<Result<Greeting, Problem>> {
    ask(host, &Hello::Probe, Connection::greeting)
}

/// The projects on the box that have one of these commits.
pub(super) fn find_projects(host: &str, commits: Vec<String>) -> io::Result<Vec<Project>> {
    let unusable = |problem: Problem| io::Error::other(problem.in_words(host));
    let read = |connection: &mut Connection| {
        connection.greeting().map(|_| read_message::<Result<_, String>>(&mut connection.output))
    };
    ask(host, &Hello::Find(commits), read)?.map_err(unusable)??.map_err(io::Error::other)
}

/// Reads the answer to a hello that starts no session. If that takes long, it shows what ssh prints.
fn ask<T: Send + 'static>(
    host: &str,
    hello: &Hello,
    read: fn(&mut Connection) -> T,
) -> io::Result<T> {
    let remarks = Remarks::default();
    let mut connection = Connection::open(host, hello, &[], &remarks)?;
    let (sender, answer) = mpsc::channel();
    spawn(move || sender.send(read(&mut connection)));
    loop {
        match answer.recv_timeout(SLOW) {
            Err(RecvTimeoutError::Timeout) => remarks.show(),
            ended => return ended.map_err(io::Error::other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_is_told_from_an_outage() {
        for (errors, words) in [
            (
                "ada@gate: Permission denied (publickey).\r\nConnection closed by UNKNOWN port 65535\r\n",
                "cannot log in to box: ada@gate: Permission denied (publickey); Connection closed by UNKNOWN port 65535",
            ),
            (
                "@ WARNING @\nHost key for box has changed.\nHost key verification failed.\n",
                "cannot log in to box: Host key for box has changed; Host key verification failed",
            ),
            (
                "ssh: connect to host box port 22: Permission denied\n",
                "cannot reach box: ssh: connect to host box port 22: Permission denied",
            ),
            ("mux_client_request_session: failed\n", "cannot reach box: the connection was closed"),
        ] {
            assert_eq!(Problem::of(Some(255), errors).in_words("box"), words);
        }
    }
}
