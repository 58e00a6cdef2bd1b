//! The one line on standard error that is drawn over and over, and that gives way to any message.

use std::io::{StderrLock, Write, stderr};
use std::sync::atomic::{AtomicBool, Ordering};

const ERASE_TO_END: &str = "\u{1b}[K";

/// Changed only under the lock of standard error.
static IS_DRAWN: AtomicBool = AtomicBool::new(false);

pub(super) fn is_drawn() -> bool {
    IS_DRAWN.load(Ordering::Relaxed)
}

pub(super) fn draw(line: &str) {
    let mut stderr = stderr().lock();
    IS_DRAWN.store(true, Ordering::Relaxed);
    // A closed terminal must not end the command.
    let _ = stderr.write_all(format!("\r{line}{ERASE_TO_END}").as_bytes());
}

/// The line cannot come back until the result is dropped.
pub(crate) fn erase() -> StderrLock<'static> {
    let mut stderr = stderr().lock();
    if IS_DRAWN.swap(false, Ordering::Relaxed) && !is_in_background() {
        let _ = stderr.write_all(format!("\r{ERASE_TO_END}").as_bytes());
    }
    stderr
}

/// A background job would draw over the prompt.
pub(super) fn is_in_background() -> bool {
    leasehold::internal::os::is_foreground(stderr()) == Some(false)
}
