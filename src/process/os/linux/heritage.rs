//! What a task inherits from its guardian, and other processes can change.
//!
//! A task's own settings die with its processes, and the guardian closes all that it opened for the task. But a task may
//! also change its parent, as `renice -p $PPID` does. Such a guardian must not start another task.
//!
//! A guardian stays only after a short task that left no process, since a new guardian would cost more than such a task. The next
//! task still gets its own process, session, cgroup and directories.

use std::ffi::c_int;
use std::os::fd::OwnedFd;

use rustix::fs::{Mode, OFlags, open};
use rustix::io::pread;
use rustix::thread::{CpuSet, current_timer_slack, sched_getaffinity};

/// The settings that `/proc` shows. A kernel may lack some.
const FILES: [&str; 4] = [
    "/proc/self/limits",
    "/proc/self/cgroup",
    "/proc/self/oom_score_adj",
    "/proc/self/coredump_filter",
];

/// The settings of this process before its first task.
pub(crate) struct Heritage {
    files: Vec<OwnedFd>,
    settings: Settings,
}

#[derive(PartialEq)]
struct Settings {
    /// The I/O priority, and the policy with the nice value.
    scheduling: (libc::c_long, [u64; 7]),
    processors: CpuSet,
    timer_slack: u64,
    /// The contents of [`FILES`].
    texts: Vec<u8>,
}

impl Heritage {
    /// Returns nothing if a setting cannot be read.
    pub(crate) fn read() -> Option<Heritage> {
        let mut files = Vec::new();
        for path in FILES {
            match open(path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty()) {
                Err(rustix::io::Errno::NOENT) => {}
                file => files.push(file.ok()?),
            }
        }
        Some(Heritage { settings: Settings::read(&files)?, files })
    }

    /// Whether the next task would inherit what the first one did.
    pub(crate) fn is_unchanged(&self) -> bool {
        Settings::read(&self.files).is_some_and(|now| now == self.settings)
    }
}

impl Settings {
    fn read(files: &[OwnedFd]) -> Option<Settings> {
        let (mut texts, mut buffer) = (Vec::new(), [0; 4096]);
        for file in files {
            let length =
                pread(file, &mut buffer, 0).ok().filter(|length| *length < buffer.len())?;
            texts.extend_from_slice(&buffer[..length]);
        }
        Some(Settings {
            scheduling: scheduling(),
            processors: sched_getaffinity(None).ok()?,
            timer_slack: current_timer_slack().ok()?,
            texts,
        })
    }
}

/// Returns the I/O priority and the scheduling attributes of this process, as the kernel encodes them.
fn scheduling() -> (libc::c_long, [u64; 7]) {
    const IOPRIO_WHO_PROCESS: c_int = 1;
    let mut attributes = [0_u64; 7];
    #[expect(unsafe_code, reason = "neither call has a safe wrapper")]
    // SAFETY: the kernel writes at most the given size. The second call takes only numbers.
    let io_priority = unsafe {
        let size = size_of_val(&attributes);
        libc::syscall(libc::SYS_sched_getattr, 0, attributes.as_mut_ptr(), size, 0);
        libc::syscall(libc::SYS_ioprio_get, IOPRIO_WHO_PROCESS, 0)
    };
    (io_priority, attributes)
}
