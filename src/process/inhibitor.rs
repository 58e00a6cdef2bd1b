//! Keeps the machine from sleeping.
//!
//! A tool holds each lock for as long as its command runs. That command reads from a socket whose other end only this process has,
//! so the lock ends with this process, however it dies.

use std::env;
use std::io::{self, BufRead, BufReader};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use rustix::process::{Pid, Signal};

use super::children::signal_group;
use super::{program, search_path};

const REASON: &str = "Tasks are running or due";
/// What the command prints. It runs only once the lock is held.
const HELD: &str = "held";
const TIMEOUT: Duration = Duration::from_secs(10);
/// Since systemd 257 a refusal asks for a password on the terminal. Earlier versions reject this option.
const NO_PROMPT: &str = "--no-ask-password";

/// A program that can take a sleep inhibitor.
#[derive(Debug, Clone)]
pub enum Inhibitor {
    /// `systemd-inhibit` or `elogind-inhibit`.
    Logind(PathBuf),
    /// GNOME does not look at logind's locks, and before systemd 257 logind ignores those of the user who asks it to sleep.
    Gnome(PathBuf),
}

/// A sleep inhibitor, which is released when this is dropped.
#[derive(Debug)]
pub struct SleepLock {
    holder: Child,
    socket: UnixStream,
}

/// Whether this machine has a system bus, without which there is no logind. Containers have none.
pub fn has_system_bus() -> bool {
    let address = env::var("DBUS_SYSTEM_BUS_ADDRESS");
    let address = address.as_deref().unwrap_or("unix:path=/run/dbus/system_bus_socket");
    let path = address.strip_prefix("unix:path=").and_then(|rest| rest.split([',', ';']).next());
    path.is_none_or(|path| Path::new(path).exists())
}

fn find(name: &str) -> Option<PathBuf> {
    program::find(name.as_ref(), Some(&search_path::own()), None).ok()
}

impl Inhibitor {
    /// Finds logind's inhibitor, if this machine has one.
    pub fn logind() -> Option<Inhibitor> {
        let mut names = ["systemd-inhibit", "elogind-inhibit"].into_iter();
        has_system_bus().then(|| names.find_map(find))?.map(Inhibitor::Logind)
    }

    /// Finds GNOME's inhibitor, if this process may be in a GNOME session.
    pub(crate) fn gnome() -> Option<Inhibitor> {
        env::var_os("DBUS_SESSION_BUS_ADDRESS").filter(|_| has_system_bus())?;
        find("gnome-session-inhibit").map(Inhibitor::Gnome)
    }

    /// Takes the lock. This blocks.
    ///
    /// # Errors
    /// It was refused. The message is the tool's.
    pub fn take(&self) -> io::Result<SleepLock> {
        let (Inhibitor::Logind(program) | Inhibitor::Gnome(program)) = self;
        let mut command = Command::new(program);
        match self {
            Inhibitor::Logind(_) => {
                let help = Command::new(program).arg("--help").output()?.stdout;
                command
                    .args(String::from_utf8_lossy(&help).contains(NO_PROMPT).then_some(NO_PROMPT));
                command.args(["--what=sleep", "--mode=block", "--who=leasehold", "--why", REASON])
            }
            Inhibitor::Gnome(_) => {
                command.args(["--inhibit", "suspend", "--app-id", "leasehold", "--reason", REASON])
            }
        };
        command.args(["/bin/sh", "-c", &format!("echo {HELD}; read line")]);
        let (socket, theirs) = UnixStream::pair()?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        let theirs = OwnedFd::from(theirs);
        command.stdin(theirs.try_clone()?).stdout(theirs.try_clone()?).stderr(theirs);
        // Ctrl-C in the worker's terminal must not release the lock while tasks drain.
        let lock = SleepLock { holder: command.current_dir("/").process_group(0).spawn()?, socket };
        // It has copies of the other end.
        drop(command);
        let mut last = None;
        for line in BufReader::new(&lock.socket).lines().map_while(Result::ok) {
            if line == HELD {
                return Ok(lock);
            }
            last = Some(line);
        }
        Err(io::Error::other(last.unwrap_or_else(|| "no answer".into())))
    }
}

impl SleepLock {
    /// Whether the holder is still running. Its command may outlive it, so the socket would not show that.
    pub(crate) fn is_held(&mut self) -> bool {
        matches!(self.holder.try_wait(), Ok(None))
    }
}

impl Drop for SleepLock {
    fn drop(&mut self) {
        // Once the holder is reaped, its id may be another's.
        if self.is_held() {
            let _ = signal_group(Pid::from_child(&self.holder), Signal::KILL);
            let _ = self.holder.kill().and_then(|()| self.holder.wait());
        }
    }
}
