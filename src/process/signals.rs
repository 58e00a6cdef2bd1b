//! How this process handles signals.

use std::mem::MaybeUninit;

use rustix::process::Signal;

/// Whether this process ignores `signal`. Check this before you install a handler: it would undo `nohup`.
pub fn is_ignored(signal: Signal) -> bool {
    let mut action = MaybeUninit::<libc::sigaction>::uninit();
    #[expect(unsafe_code, reason = "there is no safe way to read the action of a signal")]
    // SAFETY: the call installs nothing. The old action is read only if the call has written it.
    unsafe {
        libc::sigaction(signal.as_raw(), std::ptr::null(), action.as_mut_ptr()) == 0
            && action.assume_init().sa_sigaction == libc::SIG_IGN
    }
}

/// Undoes what a careless parent has passed on. An ignored SIGCHLD loses the exit status of each child, and a blocked SIGTERM
/// reaches neither this process nor its children. A host owns its signals, so only the program does this, before any thread starts.
pub fn reset_inherited() {
    super::sys::keep_children();
    super::sys::let_signals_through();
}
