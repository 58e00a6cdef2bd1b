//! Starts, holds and restricts processes.

use std::ffi::c_int;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};

use rustix::io::Errno;
use rustix::process::{self, Pid, PidfdFlags, Resource, Rlimit, Signal};

use crate::process::os::unix::last_errno;

/// The kernel's `struct clone_args`.
#[derive(Default)]
#[repr(C)]
pub(super) struct CloneArgs {
    pub flags: u64,
    _ids: [u64; 3],
    exit_signal: u64,
    pub stack: u64,
    pub stack_size: u64,
    _threads: [u64; 3],
    cgroup: u64,
}

impl CloneArgs {
    /// For a child that begins in the cgroup whose directory is given.
    pub(super) fn child_in(cgroup: Option<BorrowedFd<'_>>) -> CloneArgs {
        const CLONE_INTO_CGROUP: u64 = 1 << 33;
        CloneArgs {
            flags: cgroup.map_or(0, |_| CLONE_INTO_CGROUP),
            exit_signal: libc::SIGCHLD as u64,
            cgroup: cgroup.map_or(0, |cgroup| cgroup.as_raw_fd().unsigned_abs().into()),
            ..CloneArgs::default()
        }
    }
}

/// Forks this process, which must have only one thread. The new one begins in the cgroup whose directory is given.
pub(crate) fn fork_into(cgroup: BorrowedFd<'_>) -> Result<Option<Pid>, Errno> {
    let args = CloneArgs::child_in(Some(cgroup));
    #[expect(unsafe_code, reason = "there is no safe fork")]
    // SAFETY: the caller has only one thread, so the child cannot inherit a lock that another thread holds. The child gets its
    // own copy of the stack, and returns from this call as it would from `fork`.
    let pid = unsafe { libc::syscall(libc::SYS_clone3, &raw const args, size_of_val(&args)) };
    if pid < 0 { Err(last_errno()) } else { Ok(Pid::from_raw(pid as i32)) }
}

/// Returns a descriptor that keeps meaning this process, even when its id is reused. It becomes readable when the process ends.
pub(crate) fn hold_process(pid: Pid) -> Result<OwnedFd, Errno> {
    process::pidfd_open(pid, PidfdFlags::empty())
}

/// Signals a process of [`hold_process`].
pub(crate) fn signal_process(held: &OwnedFd, signal: Signal) -> Result<(), Errno> {
    process::pidfd_send_signal(held, signal)
}

/// Makes this process the parent of all orphans below it.
pub(crate) fn adopt_orphans() -> Result<(), Errno> {
    process::set_child_subreaper(Some(process::getpid()))
}

pub(crate) fn can_adopt_orphans() -> bool {
    process::child_subreaper().is_ok()
}

pub(crate) fn die_with_parent() -> Result<(), Errno> {
    process::set_parent_process_death_signal(Some(Signal::KILL))
}

/// Keeps this process and its children from gaining privileges through programs such as sudo.
pub(crate) fn forbid_new_privileges() -> Result<(), Errno> {
    rustix::thread::set_no_new_privs(true)
}

/// Stores a number that all descendants inherit, as the soft limit of file locks.
pub(crate) fn set_tag(tag: u64) -> Result<(), Errno> {
    let limit = Rlimit { current: Some(tag), ..process::getrlimit(Resource::Locks) };
    process::setrlimit(Resource::Locks, limit)
}

/// Gives every signal its default action.
pub(crate) fn reset_signal_actions() {
    const HIGHEST_SIGNAL: c_int = 64;
    const SIGNAL_SET_BYTES: usize = HIGHEST_SIGNAL as usize / 8;
    // The kernel's `struct sigaction`, without flags and mask.
    let action = [libc::SIG_DFL as u64, 0, 0, 0, 0, 0, 0, 0];
    for signal in 1..=HIGHEST_SIGNAL {
        #[expect(unsafe_code, reason = "there is no safe way to reset a signal")]
        // SAFETY: this installs no handler. The kernel reads less than the buffer holds, and writes
        // nothing. For KILL and STOP the call fails and changes nothing.
        //
        // The C library's `sigaction` refuses two signals that its `posix_spawn` leaves ignored. So
        // this uses the system call.
        unsafe {
            let none = std::ptr::null_mut::<u64>();
            libc::syscall(libc::SYS_rt_sigaction, signal, action.as_ptr(), none, SIGNAL_SET_BYTES);
        }
    }
}

/// Closes all descriptors from `first` on, now or at the next exec. Returns false if the kernel refuses.
pub(crate) fn close_from(first: u32, at_exec: bool) -> bool {
    let flags = if at_exec { libc::CLOSE_RANGE_CLOEXEC } else { 0 };
    #[expect(unsafe_code, reason = "there is no safe way to close what one does not own")]
    // SAFETY: closing happens before any value owns a descriptor. Marking closes none.
    unsafe {
        libc::syscall(libc::SYS_close_range, first, u32::MAX, flags) == 0
    }
}
