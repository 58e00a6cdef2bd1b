//! Sets up a task's process between fork and exec.

use std::convert::Infallible;
use std::ffi::CString;
use std::os::fd::{AsRawFd, BorrowedFd};

use rustix::io::{Errno, write};
use rustix::process::{Pid, Resource, Rlimit, chdir, getppid, getrlimit, setrlimit, setsid};

use super::start_step::{Failed, StartStep, at};
use crate::domain::settings::TaskLimits;
use crate::process::os::{self, Pointers};
use crate::process::tag::Tag;

/// How many seconds of CPU time a task gets after SIGXCPU, before it is killed.
const CPU_GRACE: u64 = 5;

/// A program with its arguments, environment, directory and limits.
pub(crate) struct Launch {
    /// Empty means the directory of this process.
    pub(crate) cwd: CString,
    pub(crate) program: CString,
    pub(crate) argv: Pointers,
    pub(crate) env: Pointers,
    pub(crate) tag: Option<Tag>,
    pub(crate) limits: TaskLimits,
    pub(crate) no_new_privileges: bool,
    pub(crate) busy_pauses: [std::time::Duration; 3],
}

impl Launch {
    /// Runs in the task's process, with its standard streams and the pipe for its failure.
    pub(crate) fn run(&self, [standard @ .., report]: [BorrowedFd<'_>; 4], guardian: Pid) -> ! {
        let Err((step, errno)) = self.become_task(standard, guardian);
        let _ = write(report, &step.report(errno));
        os::exit(127)
    }

    /// Returns only when the program could not be executed.
    fn become_task(
        &self,
        standard: [BorrowedFd<'_>; 3],
        guardian: Pid,
    ) -> Result<Infallible, Failed> {
        setsid().map_err(at(StartStep::TASK))?;
        os::die_with_parent().map_err(at(StartStep::TASK))?;
        // The guardian may have died before the death signal was set.
        if getppid() != Some(guardian) {
            os::exit(127);
        }
        for (number, fd) in (0..).zip(standard) {
            os::become_standard(fd.as_raw_fd(), number).map_err(at(StartStep::DESCRIPTORS))?;
        }
        if !self.cwd.is_empty() {
            chdir(self.cwd.as_c_str()).map_err(at(StartStep::CWD))?;
        }
        if let Some(tag) = self.tag {
            tag.apply();
        }
        self.set_limits().map_err(at(StartStep::LIMITS))?;
        if self.no_new_privileges {
            os::forbid_new_privileges().map_err(at(StartStep::LIMITS))?;
        }
        os::hide_all_others();
        // The signals have their default actions. A signal that came meanwhile was held back, and acts now.
        os::let_signals_through();
        let mut pauses = self.busy_pauses.iter();
        loop {
            let errno = os::execute(&self.program, &self.argv, &self.env);
            match pauses.next() {
                Some(pause) if errno == Errno::TXTBSY => std::thread::sleep(*pause),
                _ => return Err((StartStep::EXEC, errno)),
            }
        }
    }

    fn set_limits(&self) -> Result<(), Errno> {
        let both = |value| Rlimit { current: Some(value), maximum: Some(value) };
        let limits = self.limits;
        if let Some(open_files) = limits.open_files {
            setrlimit(Resource::Nofile, both(open_files))?;
        }
        if let Some(address_space) = limits.address_space {
            setrlimit(Resource::As, both(address_space))?;
        }
        if let Some(seconds) = limits.cpu_seconds {
            // At the soft limit the task gets SIGXCPU, which it can handle. At the hard limit it is killed.
            let hard = seconds.saturating_add(CPU_GRACE);
            let hard = getrlimit(Resource::Cpu).maximum.map_or(hard, |given| given.min(hard));
            setrlimit(
                Resource::Cpu,
                Rlimit { current: Some(seconds.min(hard)), maximum: Some(hard) },
            )?;
        }
        Ok(())
    }
}
