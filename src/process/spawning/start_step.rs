//! The steps of starting a process. Their numbers are sent between processes.

use rustix::io::Errno;

/// The step that failed, and why.
pub(crate) type Failed = (StartStep, Errno);

/// Adds the step to an error.
pub(crate) fn at(step: StartStep) -> impl Fn(Errno) -> Failed + Copy {
    move |errno| (step, errno)
}

/// The step at which a guardian or the process of a task failed. The numbers are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StartStep(pub u64);

impl StartStep {
    /// Reading the spec.
    pub const PROTOCOL: Self = Self(1);
    /// Taking the lock of the attempt.
    pub const LOCK: Self = Self(2);
    /// Checking that the attempt was neither abandoned nor started before.
    pub const SEALED: Self = Self(3);
    /// Comparing the kill deadline with the clock.
    pub const KILL_DEADLINE: Self = Self(4);
    /// Creating the files of the attempt.
    pub const FILES: Self = Self(5);
    /// Becoming a session leader and the parent of orphans.
    pub const SESSION: Self = Self(6);
    /// Preparing to watch the task.
    pub const WATCH: Self = Self(7);
    /// Creating the task's process.
    pub const FORK: Self = Self(8);
    /// In the task's process: setting its session and signals.
    pub const TASK: Self = Self(9);
    /// In the task's process: setting its standard input and outputs.
    pub const DESCRIPTORS: Self = Self(10);
    /// In the task's process: setting its limits.
    pub const LIMITS: Self = Self(11);
    /// Entering the working directory.
    pub const CWD: Self = Self(12);
    /// Executing the program.
    pub const EXEC: Self = Self(13);

    /// Encodes why the process of a task could not run its program.
    pub fn report(self, errno: Errno) -> [u8; 16] {
        let errno = u128::from(errno.raw_os_error().unsigned_abs());
        (errno << 64 | u128::from(self.0)).to_le_bytes()
    }

    /// Decodes a [`report`](Self::report).
    pub fn failure(bytes: &[u8; 16]) -> (StartStep, Errno) {
        let number = u128::from_le_bytes(*bytes);
        let errno = i32::try_from(number >> 64).unwrap_or(0);
        (StartStep(number as u64), Errno::from_raw_os_error(errno))
    }
}
