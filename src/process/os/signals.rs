//! How this process handles signals.

use std::mem::MaybeUninit;

use rustix::process::Signal;

/// Whether this process ignores `signal`. Check this before you install a handler: it would undo `nohup`.
pub fn is_ignored(signal: Signal) -> bool {
    has_action(signal, libc::SIG_IGN)
}

fn has_action(signal: Signal, expected: libc::sighandler_t) -> bool {
    let mut action = MaybeUninit::<libc::sigaction>::uninit();
    #[expect(unsafe_code, reason = "there is no safe way to read the action of a signal")]
    // SAFETY: the call installs nothing. The old action is read only if the call has written it.
    unsafe {
        libc::sigaction(signal.as_raw(), std::ptr::null(), action.as_mut_ptr()) == 0
            && action.assume_init().sa_sigaction == expected
    }
}

/// Resets SIGCHLD and unblocks all signals. If SIGCHLD is ignored, exit statuses are lost, and children inherit blocked signals.
/// Call it before starting any thread. The library never calls it, since an embedding program manages its own signals.
pub fn reset_inherited() {
    super::unix::keep_children();
    super::unix::let_signals_through();
}

/// Calls `spawn` with SIGTERM and SIGHUP blocked in this thread. The child inherits that, so it can finish during a shutdown.
pub(crate) fn with_shutdown_blocked<T>(spawn: impl FnOnce() -> T) -> T {
    with_blocked([libc::SIGTERM, libc::SIGHUP], spawn)
}

fn with_blocked<T>(signals: [i32; 2], spawn: impl FnOnce() -> T) -> T {
    let (mut blocked, mut before) = (MaybeUninit::uninit(), MaybeUninit::zeroed());
    #[expect(unsafe_code, reason = "there is no safe way to set the signal mask")]
    // SAFETY: the set is initialised before it is read.
    unsafe {
        libc::sigemptyset(blocked.as_mut_ptr());
        for signal in signals {
            libc::sigaddset(blocked.as_mut_ptr(), signal);
        }
        libc::pthread_sigmask(libc::SIG_BLOCK, blocked.as_ptr(), before.as_mut_ptr());
    }
    let child = spawn();
    #[expect(unsafe_code, reason = "as above")]
    // SAFETY: the call above has written the old mask.
    unsafe {
        libc::pthread_sigmask(libc::SIG_SETMASK, before.as_ptr(), std::ptr::null_mut());
    }
    child
}

pub(crate) mod of_program {
    use std::io;
    use std::sync::atomic::Ordering::SeqCst;
    use std::sync::atomic::{AtomicI32, AtomicU64, AtomicUsize};

    use rustix::process::{Signal, getpid, kill_process};

    static LAST_DEFERRED: AtomicI32 = AtomicI32::new(0);
    static DEFERRED: AtomicUsize = AtomicUsize::new(0);

    /// While this exists, SIGINT and SIGTERM are only noted if they would end the process. Tokio cannot remove its handlers.
    #[derive(Debug)]
    pub struct Deferral(Vec<Signal>);

    impl Deferral {
        /// Installs the handlers.
        pub fn begin() -> Deferral {
            extern "C" fn note(signal: libc::c_int) {
                LAST_DEFERRED.store(signal, SeqCst);
                DEFERRED.fetch_add(1, SeqCst);
            }
            let mut signals = vec![Signal::INT, Signal::TERM];
            signals.retain(|signal| super::has_action(*signal, libc::SIG_DFL));
            signals.iter().for_each(|signal| set_handler(*signal, Some(note)));
            Deferral(signals)
        }

        /// The last signal that was noted, and how many there were.
        pub fn noted() -> Option<(Signal, usize)> {
            let count = DEFERRED.load(SeqCst);
            Signal::from_named_raw(LAST_DEFERRED.load(SeqCst)).map(|signal| (signal, count))
        }
    }

    impl Drop for Deferral {
        fn drop(&mut self) {
            self.0.iter().for_each(|signal| set_handler(*signal, None));
        }
    }

    /// Calls `install`, which gives `signal` Tokio's handler. A signal that arrives meanwhile is sent again afterwards.
    ///
    /// For a moment that handler is in place and has no listener. It then only calls the handler that it has replaced.
    pub fn without_losing<T>(
        signal: Signal,
        install: impl FnOnce() -> io::Result<T>,
    ) -> io::Result<T> {
        /// One bit for each signal.
        static ARRIVED: AtomicU64 = AtomicU64::new(0);
        extern "C" fn note(signal: libc::c_int) {
            ARRIVED.fetch_or(1 << signal, SeqCst);
        }
        if !super::has_action(signal, libc::SIG_DFL) {
            return install();
        }
        set_handler(signal, Some(note));
        let installed = install().inspect_err(|_| set_handler(signal, None));
        if ARRIVED.load(SeqCst) & (1 << signal.as_raw()) != 0 {
            kill_process(getpid(), signal)?;
        }
        installed
    }

    fn set_handler(signal: Signal, handler: Option<extern "C" fn(libc::c_int)>) {
        let action = handler.map_or(libc::SIG_DFL, |handler| handler as libc::sighandler_t);
        #[expect(unsafe_code, reason = "there is no safe way to set or remove a handler")]
        // SAFETY: our handlers touch nothing but atomics.
        unsafe {
            libc::signal(signal.as_raw(), action);
        }
    }

    /// Calls `spawn` so that Ctrl-C and a closed terminal do not end the child. It stays in the foreground, and can ask for a password.
    pub fn with_terminal_signals_blocked<T>(spawn: impl FnOnce() -> T) -> T {
        super::with_blocked([libc::SIGINT, libc::SIGHUP], spawn)
    }

    /// Ends this process as if it had no handler for the signal.
    pub fn die_of(signal: Signal) {
        #[expect(unsafe_code, reason = "there is no safe way to remove a handler")]
        // SAFETY: the default action runs no code of this process.
        unsafe {
            libc::signal(signal.as_raw(), libc::SIG_DFL);
            libc::raise(signal.as_raw());
        }
    }
}
