//! Calls that every Unix has, but that lack a safe wrapper. They are for guardians, runners and probers.
//!
//! These processes have only one thread, and most functions here rely on that.

use std::ffi::{CStr, OsStr, c_char, c_int};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::fs::{Mode, OFlags};
use rustix::io::{Errno, fcntl_dupfd_cloexec};
use rustix::process::{Pid, Signal};

/// Forks this process, which must have only one thread. Returns the id of the new process, and nothing in the new
/// process.
pub(crate) fn fork() -> Result<Option<Pid>, Errno> {
    #[expect(unsafe_code, reason = "there is no safe fork")]
    // SAFETY: this process has one thread, so the child cannot inherit a lock that another thread holds.
    let pid = unsafe { libc::fork() };
    if pid < 0 { Err(last_errno()) } else { Ok(Pid::from_raw(pid)) }
}

/// A null-terminated list of strings for `execve`.
pub(crate) struct Pointers {
    all: Vec<*const c_char>,
    _bytes: Vec<u8>,
}

impl Pointers {
    pub(crate) fn new(strings: &[&CStr]) -> Self {
        let strings = Vec::from_iter(strings.iter().map(|string| string.to_bytes_with_nul()));
        let (bytes, mut all) = (strings.concat(), Vec::with_capacity(strings.len() + 1));
        let mut rest = bytes.as_slice();
        for string in strings {
            all.push(rest.as_ptr().cast());
            rest = &rest[string.len()..];
        }
        all.push(std::ptr::null());
        Self { all, _bytes: bytes }
    }
}

/// Replaces this program by another one. Returns only if that failed.
pub(crate) fn execute(program: &CStr, argv: &Pointers, env: &Pointers) -> Errno {
    #[expect(unsafe_code, reason = "there is no safe execve")]
    // SAFETY: `program` and every pointer but the last are NUL-terminated strings that live
    // as long as the lists, and both lists end with null.
    unsafe {
        libc::execve(program.as_ptr(), argv.all.as_ptr(), env.all.as_ptr());
    }
    last_errno()
}

/// Exits without running exit handlers.
pub(crate) fn exit(code: c_int) -> ! {
    #[expect(unsafe_code, reason = "a fork must not run what was registered for the exit")]
    // SAFETY: `_exit` takes any number and does not return.
    unsafe {
        libc::_exit(code)
    }
}

/// Resets every signal to its default action and blocks it. Blocked signals are not lost. KILL and
/// STOP cannot be blocked.
pub(crate) fn hold_back_signals() {
    super::reset_signal_actions();
    set_mask(true);
}

/// Makes the kernel reap every child of this process, until [`keep_children`] is called.
pub(crate) fn leave_children_to_the_kernel() {
    set_action(libc::SIGCHLD, libc::SIG_IGN);
}

/// Makes ended children wait until this process reaps them.
pub(crate) fn keep_children() {
    set_action(libc::SIGCHLD, libc::SIG_DFL);
}

/// `action` is `SIG_DFL` or `SIG_IGN`.
fn set_action(signal: c_int, action: libc::sighandler_t) {
    #[expect(unsafe_code, reason = "there is no safe way to reset or ignore a signal")]
    // SAFETY: this installs no handler.
    unsafe {
        libc::signal(signal, action);
    }
}

/// Unblocks all signals. Pending ones are delivered at once.
pub(crate) fn let_signals_through() {
    set_mask(false);
}

fn set_mask(full: bool) {
    let mut set = MaybeUninit::uninit();
    #[expect(unsafe_code, reason = "there is no safe way to set the signal mask")]
    // SAFETY: both calls initialise the whole set before it is read. The old mask is not requested.
    unsafe {
        if full {
            libc::sigfillset(set.as_mut_ptr());
        } else {
            libc::sigemptyset(set.as_mut_ptr());
        }
        libc::sigprocmask(libc::SIG_SETMASK, set.as_ptr(), std::ptr::null_mut());
    }
}

/// Returns a descriptor that becomes readable when a child changes its state.
pub(crate) fn child_signals() -> Result<OwnedFd, Errno> {
    super::signal_events(&[Signal::CHILD])
}

/// Returns a descriptor that becomes readable at a signal that asks this process to end.
pub(crate) fn end_signals() -> Result<OwnedFd, Errno> {
    super::signal_events(&[Signal::TERM, Signal::INT, Signal::HUP, Signal::QUIT])
}

/// Returns a descriptor that becomes readable at the signals of a shutdown or a logout.
pub(crate) fn shutdown_signals() -> Result<OwnedFd, Errno> {
    super::signal_events(&[Signal::TERM, Signal::HUP])
}

/// Closes every descriptor but standard input, output and error.
pub(crate) fn close_all_others() {
    close_range(false);
}

/// Marks every descriptor but standard input, output and error as close-on-exec.
pub(crate) fn hide_all_others() {
    close_range(true);
}

/// Whether the kernel supports `close_range`.
pub(crate) fn has_close_range() -> bool {
    // No descriptor has the highest possible number, so this touches none.
    super::close_from(u32::MAX, true)
}

fn close_range(at_exec: bool) {
    if super::close_from(3, at_exec) {
        return;
    }
    // Linux before 5.9 lacks the call, and Linux before 5.11 the flag.
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    let limit = limit.unwrap_or(65_536).min(65_536);
    for fd in 3..i32::try_from(limit).unwrap_or(65_536) {
        #[expect(unsafe_code, reason = "there is no safe way to close what one does not own")]
        // SAFETY: closing happens before any value owns a descriptor. A call with a number that is not open does nothing.
        unsafe {
            if at_exec {
                libc::fcntl(fd, libc::F_SETFD, libc::FD_CLOEXEC);
            } else {
                libc::close(fd);
            }
        }
    }
}

/// Makes `fd` the standard input, output or error.
pub(crate) fn become_standard(fd: RawFd, standard: RawFd) -> Result<(), Errno> {
    #[expect(unsafe_code, reason = "no value owns the standard descriptors")]
    // SAFETY: no value owns the descriptors 0, 1 and 2.
    let done = unsafe {
        if fd == standard { libc::fcntl(fd, libc::F_SETFD, 0) } else { libc::dup2(fd, standard) }
    };
    if done < 0 { Err(last_errno()) } else { Ok(()) }
}

/// Returns the socket that is the standard input, and redirects descriptors 0 to 2 to `/dev/null`.
pub(crate) fn leave_standard_input() -> io::Result<OwnedFd> {
    let socket = fcntl_dupfd_cloexec(rustix::stdio::stdin(), 3)?;
    let null = rustix::fs::open(c"/dev/null", OFlags::RDWR | OFlags::CLOEXEC, Mode::empty())?;
    for number in 0..3 {
        become_standard(null.as_raw_fd(), number)?;
    }
    Ok(socket)
}

/// Sets an environment variable of this process. `/proc` does not show it.
pub(crate) fn set_variable(name: &OsStr, value: &OsStr) {
    #[expect(unsafe_code, reason = "another thread could be reading the environment")]
    // SAFETY: this process has one thread.
    unsafe {
        std::env::set_var(name, value);
    }
}

/// Returns free memory to the kernel.
pub(crate) fn give_memory_back() {
    #[cfg(target_env = "gnu")]
    #[expect(unsafe_code, reason = "the allocator of the C library has no safe form")]
    // SAFETY: the call touches only free memory.
    unsafe {
        libc::malloc_trim(0);
    }
}

/// The resource usage of reaped processes, including the children that they reaped.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Used {
    pub user_micros: u64,
    pub system_micros: u64,
    /// The highest peak memory of any single process.
    pub max_rss_kib: u64,
}

/// Reaps a child if it has exited, and adds its resource usage to `used`. Returns `None` if it is still running.
///
/// The kernel's own total cannot be reset, so it would count a guardian's earlier tasks too.
pub(crate) fn reap_counting(child: Pid, used: &mut Used) -> Result<Option<ExitStatus>, Errno> {
    let (mut status, mut usage) = (0, MaybeUninit::<libc::rusage>::zeroed());
    #[expect(unsafe_code, reason = "there is no safe wait4")]
    // SAFETY: the kernel writes only these two values, and all zeroes are a valid structure.
    let (reaped, usage) = unsafe {
        let pid = child.as_raw_nonzero().get();
        (libc::wait4(pid, &raw mut status, libc::WNOHANG, usage.as_mut_ptr()), usage.assume_init())
    };
    if reaped <= 0 {
        return if reaped == 0 { Ok(None) } else { Err(last_errno()) };
    }
    let status = ExitStatus::from_raw(status);
    // A child that has made this process its tracer is also reported when it stops.
    if status.stopped_signal().is_some() {
        return Ok(None);
    }
    let micros = |time: libc::timeval| {
        u64::try_from(time.tv_sec).unwrap_or(0) * 1_000_000
            + u64::try_from(time.tv_usec).unwrap_or(0)
    };
    used.user_micros += micros(usage.ru_utime);
    used.system_micros += micros(usage.ru_stime);
    used.max_rss_kib = used.max_rss_kib.max(u64::try_from(usage.ru_maxrss).unwrap_or(0));
    Ok(Some(status))
}

pub(super) fn last_errno() -> Errno {
    Errno::from_io_error(&io::Error::last_os_error()).unwrap_or(Errno::IO)
}
