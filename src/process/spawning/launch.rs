//! Starts a task's process, and sets it up for its program.

use std::ffi::CString;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd, RawFd};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{Errno, read, write};
use rustix::process::{
    Pid, Resource, Rlimit, chdir, getpid, getppid, getrlimit, setrlimit, setsid,
};

use super::start_step::{Failed, StartStep, at};
use crate::domain::settings::TaskLimits;
use crate::process::os::{self, Lent, Pointers};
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

/// A launch that only lacks its process.
pub(crate) struct Ready {
    launch: Launch,
    standard: [RawFd; 3],
    report: RawFd,
    guardian: Pid,
}

/// A process on its way to its program.
pub(crate) struct Loading {
    /// Ends without data once the program runs. Otherwise it holds the failed step and the errno.
    pub(crate) report: OwnedFd,
    lent: Option<Lent<Ready>>,
}

/// Makes the process of a task.
pub(crate) enum Birth<'a> {
    /// It borrows this process's memory if the system allows that, and begins in the cgroup whose directory is given.
    Borrowing(Option<BorrowedFd<'a>>),
    Forked,
}

impl Loading {
    /// Waits until the program runs.
    pub(crate) fn wait(mut self) -> Result<(), Failed> {
        while !self.has_executed()? {
            let _ = poll(&mut [PollFd::new(&self.report, PollFlags::IN)], None);
        }
        Ok(())
    }

    /// Whether the program runs. This does not block.
    pub(crate) fn has_executed(&mut self) -> Result<bool, Failed> {
        let mut words = [0; 16];
        match read(&self.report, &mut words) {
            Err(Errno::AGAIN | Errno::INTR) => Ok(false),
            Ok(16) => Err(StartStep::failure(&words)),
            Ok(0) => {
                #[expect(unsafe_code, reason = "only the pipe tells that the memory is free")]
                // SAFETY: the kernel closes the other end only after the process has given up its memory.
                drop(self.lent.take().map(|lent| unsafe { lent.take_back() }));
                Ok(true)
            }
            Ok(_) | Err(_) => Ok(true),
        }
    }
}

impl Ready {
    /// Runs in the task's process. It allocates nothing.
    extern "C" fn run(&self) -> ! {
        let Err((step, errno)) = self.launch.become_task(self.standard, self.guardian);
        #[expect(unsafe_code, reason = "no value of this process owns the descriptor")]
        // SAFETY: it was open when this process was made, and is closed only by an exec.
        let _ = write(unsafe { BorrowedFd::borrow_raw(self.report) }, &step.report(errno));
        os::exit(127)
    }
}

impl Launch {
    /// Starts the task's process with this standard input, output and error. `fork` is called unless it borrows memory.
    pub(crate) fn start(
        self,
        standard: [OwnedFd; 3],
        birth: Birth<'_>,
        fork: impl FnOnce() -> Result<Option<Pid>, Errno>,
    ) -> Result<(Pid, Loading), Errno> {
        let (report, theirs) = os::pipe(false)?;
        let mut ready = Ready {
            launch: self,
            standard: standard.each_ref().map(AsRawFd::as_raw_fd),
            report: theirs.as_raw_fd(),
            guardian: getpid(),
        };
        if let Birth::Borrowing(cgroup) = birth {
            #[expect(unsafe_code, reason = "the compiler cannot check what the child does")]
            // SAFETY: `run` only reads its argument and makes system calls.
            match unsafe { Lent::start(ready, cgroup, Ready::run) } {
                Ok((pid, lent)) => return Ok((pid, Loading { report, lent: Some(lent) })),
                Err(unused) => ready = unused,
            }
        }
        match fork()? {
            Some(pid) => Ok((pid, Loading { report, lent: None })),
            None => ready.run(),
        }
    }

    /// Returns only when the program could not be executed.
    fn become_task(&self, standard: [RawFd; 3], guardian: Pid) -> Result<!, Failed> {
        setsid().map_err(at(StartStep::TASK))?;
        os::die_with_parent().map_err(at(StartStep::TASK))?;
        // The guardian may have died before the death signal was set.
        if getppid() != Some(guardian) {
            os::exit(127);
        }
        for (number, fd) in (0..).zip(standard) {
            os::become_standard(fd, number).map_err(at(StartStep::DESCRIPTORS))?;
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
