//! Tells a task that a shutdown cut short from one that ended on its own.
//!
//! A reboot or a logout sends SIGTERM to every process. The exit code proves nothing then, since a task may save a
//! checkpoint and exit with 0. The evidence is that the task's parent got the signal too, at most a moment later.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::process::Signal;

/// The result of a shorter run is never delayed, unless it looks terminated.
const SHORT_RUN: Duration = Duration::from_secs(1);
const MAX_DELAY: Duration = Duration::from_millis(250);
const DELAY_IF_TERMINATED: Duration = Duration::from_secs(1);

/// Whether this is the exit code of a process that SIGTERM or SIGHUP killed, or of a shell whose command it killed.
fn looks_terminated(code: i32) -> bool {
    [Signal::TERM, Signal::HUP]
        .map(Signal::as_raw)
        .iter()
        .any(|signal| code == -signal || code == 128 + signal)
}

/// How long a parent waits for its own SIGTERM before it accepts this exit code.
pub(crate) fn result_delay(code: i32, ran_for: Duration) -> Duration {
    if looks_terminated(code) {
        DELAY_IF_TERMINATED
    } else if ran_for < SHORT_RUN {
        Duration::ZERO
    } else {
        (ran_for / 10).min(MAX_DELAY)
    }
}

/// An idle child that a shutdown kills. A worker without guardians needs one, since its own SIGTERM may only ask it to drain.
#[derive(Debug)]
pub(crate) struct Canary(Mutex<Child>);

impl Canary {
    pub fn spawn() -> io::Result<Canary> {
        // It exits when its input closes, so it cannot outlive this process.
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "read canary"]).env_clear().current_dir("/").process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Ok(Canary(Mutex::new(shell.spawn()?)))
    }

    pub fn has_died(&self) -> bool {
        !matches!(self.0.lock().unwrap_or_else(PoisonError::into_inner).try_wait(), Ok(None))
    }
}

impl Drop for Canary {
    fn drop(&mut self) {
        let child = self.0.get_mut().unwrap_or_else(PoisonError::into_inner);
        let _ = child.kill().and_then(|()| child.wait());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_or_terminated_runs_are_delayed() {
        for (code, ran_for, delay) in [
            (0, 999, 0),
            (1, 5, 0),
            (0, 1000, 100),
            (3, 60_000, 250),
            (-15, 5, 1000),
            (143, 5, 1000),
        ] {
            assert_eq!(result_delay(code, Duration::from_millis(ran_for)).as_millis(), delay);
        }
    }
}
