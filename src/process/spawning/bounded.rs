//! Runs a program that may hang, and reads its output.

use std::io::{self, Read};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::{Pid, Signal};
use rustix::time::Timespec;

use super::search_path;
use crate::process::children::signal_group;

/// Output beyond this many bytes is dropped.
const MAX_OUTPUT: usize = 1 << 20;
/// The longest wait for output before the process is checked.
const SLICE: Timespec = Timespec { tv_sec: 0, tv_nsec: 100_000_000 };

/// Runs one program at a time. Another thread can kill it.
#[derive(Debug, Default)]
pub(crate) struct Bounded(Mutex<Slot>);

#[derive(Debug, Default)]
struct Slot {
    /// Not reaped yet, so its id is still its own.
    child: Option<Child>,
    is_closed: bool,
}

impl Bounded {
    /// Returns the status of a program, with its standard output and error in one text. This blocks.
    ///
    /// # Errors
    /// `TimedOut` if it was killed after `limit`. The call still returns only when the process is gone, so that processes that
    /// cannot be killed do not pile up.
    pub fn run(
        &self,
        program: &Path,
        args: &[&str],
        limit: Duration,
    ) -> io::Result<(ExitStatus, String)> {
        let (mut pipe, writer) = io::pipe()?;
        let mut command = Command::new(program);
        command.args(args).env("PATH", search_path::own()).process_group(0).stdin(Stdio::null());
        let child = command.stderr(writer.try_clone()?).stdout(writer).spawn()?;
        // It has copies of the pipe's other end.
        drop(command);
        self.slot().child = Some(child);
        let (began, mut output, mut piece) = (Instant::now(), Vec::new(), [0; 4096]);
        let (mut is_open, mut status) = (true, None);
        let mut pause = Duration::from_millis(1);
        loop {
            let is_late = began.elapsed() > limit || self.slot().is_closed;
            let is_reading = is_open && !is_late;
            if is_reading
                && poll(&mut [PollFd::new(&pipe, PollFlags::IN)], Some(&SLICE)).is_ok_and(|n| n > 0)
            {
                let length = pipe.read(&mut piece).unwrap_or(0);
                is_open = length > 0;
                output.extend(&piece[..length.min(MAX_OUTPUT - output.len())]);
                continue;
            }
            // The pipe was read once more since the exit. A child of the program may keep it open.
            if let Some(status) = status {
                return match is_late {
                    true => Err(io::ErrorKind::TimedOut.into()),
                    false => Ok((status, String::from_utf8_lossy_owned(output))),
                };
            }
            if is_late {
                self.slot().kill();
            }
            status = self.slot().reap()?;
            if status.is_none() && !is_reading {
                sleep(pause);
                pause = (pause * 2).min(Duration::from_secs(1));
            }
        }
    }

    /// Kills the running program and all later ones.
    pub fn close(&self) {
        let mut slot = self.slot();
        slot.is_closed = true;
        slot.kill();
    }

    fn slot(&self) -> MutexGuard<'_, Slot> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Slot {
    fn kill(&self) {
        if let Some(child) = &self.child {
            // It may have exited.
            let _ = signal_group(Pid::from_child(child), Signal::KILL);
        }
    }

    fn reap(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.child.as_mut().map_or(Ok(None), Child::try_wait);
        if !matches!(status, Ok(None)) {
            self.child = None;
        }
        status
    }
}
