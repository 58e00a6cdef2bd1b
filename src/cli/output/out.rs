//! Standard output, which gets only results.

use std::io::{self, ErrorKind, IsTerminal};
use std::os::fd::BorrowedFd;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::stdio::stdout;

use super::failure::Failure;

/// Writes a whole result. A reader that has exited, as `head` does, is no failure.
pub(crate) fn print(text: &str) -> Result<(), Failure> {
    copy(text.as_bytes()).map(drop)
}

/// As [`print()`], for callers with their own error message.
pub(crate) fn write(text: &str) -> io::Result<()> {
    send(text.as_bytes()).map(drop)
}

/// Writes a piece of a long result, unbuffered. Returns whether the reader has exited.
pub(crate) fn copy(piece: &[u8]) -> Result<bool, Failure> {
    send(piece)
        .map_err(|error| Failure::Refused(format!("cannot write to standard output: {error}")))
}

/// Whether a person is reading.
pub(crate) fn is_terminal() -> bool {
    io::stdout().is_terminal()
}

/// Whether the reader has exited. A follower with nothing to write would never find out otherwise.
pub(crate) fn is_closed() -> bool {
    has_no_reader(stdout())
}

pub(crate) fn has_no_reader(output: BorrowedFd<'_>) -> bool {
    // macOS reports nothing unless some event is asked for.
    let mut polled = [PollFd::from_borrowed_fd(output, PollFlags::OUT)];
    poll(&mut polled, Some(&Timespec::default())).is_ok()
        && polled[0].revents().intersects(PollFlags::ERR | PollFlags::HUP)
}

fn send(mut bytes: &[u8]) -> io::Result<bool> {
    let out = io::stdout().lock();
    while !bytes.is_empty() {
        match rustix::io::write(&out, bytes) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(Errno::PIPE | Errno::CONNRESET) => return Ok(true),
            Err(Errno::INTR) => {}
            // Node.js and ssh leave pipes non-blocking. The flag is shared with them, so it must stay.
            Err(Errno::AGAIN) => match poll(&mut [PollFd::new(&out, PollFlags::OUT)], None) {
                Ok(_) | Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            },
            Err(error) => return Err(error.into()),
        }
    }
    Ok(false)
}
