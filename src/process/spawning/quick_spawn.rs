//! Starts a child of the worker with a few system calls.
//!
//! The `posix_spawn` of glibc 2.36 reads and resets each signal's action, which takes over a hundred. Here the kernel resets them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ffi::{CString, OsStr, OsString};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::atomic::{AtomicI32, Ordering};

use rustix::io::{Errno, retry_on_intr};
use rustix::process::{Pid, WaitOptions, chdir, setpgid, waitpid};

use super::shared_fork::vfork;
use crate::process::sys::{self, Pointers};

/// Starts a program in its own process group, with these standard streams. Returns `None` if no process was created, so that the
/// caller can fall back to the standard library.
pub(crate) fn quick_spawn(
    program: &Path,
    argv: &[OsString],
    env: &BTreeMap<OsString, OsString>,
    cwd: Option<&Path>,
    streams: &[OwnedFd; 3],
) -> Option<io::Result<Pid>> {
    // One stream could replace another before that is copied.
    if streams.iter().any(|fd| fd.as_raw_fd() < 3) {
        return None;
    }
    let text = |text: &OsStr| CString::new(text.as_bytes());
    let variable = |(name, value): (&OsString, &OsString)| {
        CString::from_vec_with_nul([name.as_bytes(), b"=", value.as_bytes(), b"\0"].concat()).ok()
    };
    let program = text(program.as_ref()).ok()?;
    let cwd = cwd.map(|cwd| text(cwd.as_ref())).transpose().ok()?;
    let argv = Pointers::owning(argv.iter().map(|it| text(it).ok()).collect::<Option<_>>()?);
    let env = Pointers::owning(env.iter().map(variable).collect::<Option<_>>()?);

    let become_task = || -> Result<Infallible, Errno> {
        setpgid(None, None)?;
        for (number, fd) in (0..).zip(streams) {
            sys::become_standard(fd.as_raw_fd(), number)?;
        }
        cwd.as_deref().map(chdir).transpose()?;
        sys::restore_sigpipe();
        Err(sys::execute(&program, &argv, &env))
    };
    let failure = AtomicI32::new(0);
    let body = || {
        let Err(errno) = become_task();
        failure.store(errno.raw_os_error(), Ordering::Release);
        sys::exit(127)
    };
    #[expect(unsafe_code, reason = "the new process shares the memory of this one")]
    // SAFETY: `body` only makes system calls and stores a number.
    let pid = unsafe { vfork(body) }.ok()?;
    Some(match failure.load(Ordering::Acquire) {
        0 => Ok(pid),
        errno => {
            let _ = retry_on_intr(|| waitpid(Some(pid), WaitOptions::empty()));
            Err(io::Error::from_raw_os_error(errno))
        }
    })
}
