//! The start of a guardian: it receives its orders and takes the lock of the attempt.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use rustix::fs::{
    AtFlags, FlockOperation, Mode, OFlags, flock, fstat, open, openat, statat, unlinkat,
};
use rustix::io::Errno;
use rustix::net::{bind, listen};

use crate::guardian::protocol::files::{LOCK, RECORD, SOCKET, socket_in};
use crate::guardian::protocol::messages::{FRAME, Message, NO_STDIN, VERSION};
use crate::guardian::protocol::spec::MAX_SPEC_BYTES;
use crate::process::os;
use crate::process::start_step::{Failed, StartStep, at};

/// The order to start a task.
pub(crate) struct StartOrder {
    /// The directory of the attempt.
    pub(crate) directory: OwnedFd,
    pub(crate) locks: Vec<OwnedFd>,
    /// The encoded spec.
    pub(crate) body: Vec<u8>,
    pub(crate) stdin: OwnedFd,
}

/// Receives the order. This waits as long as the worker lives, and holds no lock meanwhile.
pub(crate) fn receive(socket: &UnixStream, is_reused: bool) -> Result<StartOrder, Failed> {
    let mut descriptors = Vec::with_capacity(4);
    let message = loop {
        let mut frame = [0; FRAME];
        let length = os::receive_descriptors(socket, &mut frame, &mut descriptors)
            .unwrap_or_else(|| leave_without_order());
        read_all(socket, &mut frame[length..]);
        match Message::from_bytes(&frame) {
            // These were meant for the previous task, and crossed the message of its end.
            Some(Message::Extend { .. } | Message::Stop { .. }) if is_reused => {}
            message => break message,
        }
    };
    let (body, stdin) = match message {
        // If this process has too few free descriptors, the kernel drops some. These would be locks that nobody holds.
        Some(Message::Open { version: VERSION, descriptors: sent, .. })
            if sent != descriptors.len() as u64 =>
        {
            return Err((StartStep::FILES, Errno::MFILE));
        }
        Some(Message::Open { version: VERSION, body, stdin, .. }) if body <= MAX_SPEC_BYTES => {
            (body, stdin)
        }
        _ => return Err((StartStep::PROTOCOL, Errno::PROTO)),
    };
    let mut descriptors = descriptors.into_iter();
    let directory = descriptors.next().ok_or((StartStep::PROTOCOL, Errno::BADF))?;
    let locks = descriptors.collect();
    let mut bytes = vec![0; body as usize];
    read_all(socket, &mut bytes);
    let stdin = match stdin {
        NO_STDIN => open("/dev/null", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())
            .map_err(at(StartStep::FILES))?,
        length => store_stdin(socket, directory.as_fd(), length)?,
    };
    Ok(StartOrder { directory, locks, body: bytes, stdin })
}

/// Fills `bytes` from the socket.
fn read_all(mut socket: &UnixStream, bytes: &mut [u8]) {
    if socket.read_exact(bytes).is_err() {
        leave_without_order();
    }
}

/// The worker has no further task, or died before it had sent its order.
fn leave_without_order() -> ! {
    os::exit(0)
}

/// Stores `length` bytes from the socket in a file without a name, and opens it for reading. So a task that never reads
/// its input blocks nobody.
fn store_stdin(
    socket: &UnixStream,
    directory: BorrowedFd<'_>,
    length: u64,
) -> Result<OwnedFd, Failed> {
    const NAME: &str = "stdin.tmp";
    let failed = at(StartStep::FILES);
    let mode = Mode::RUSR | Mode::WUSR;
    let flags = OFlags::RDWR | OFlags::CLOEXEC;
    let file = match os::unnamed_file(directory) {
        Ok(file) => file,
        Err(Errno::OPNOTSUPP | Errno::ISDIR | Errno::NOENT) => {
            let file = openat(directory, NAME, flags | OFlags::CREATE | OFlags::EXCL, mode)
                .map_err(failed)?;
            unlinkat(directory, NAME, AtFlags::empty()).map_err(failed)?;
            file
        }
        Err(errno) => return Err(failed(errno)),
    };
    let mut file = File::from(file);
    let copied = io::copy(&mut socket.take(length), &mut file)
        .map_err(|error| failed(Errno::from_io_error(&error).unwrap_or(Errno::IO)))?;
    if copied < length {
        leave_without_order();
    }
    let reading = OFlags::RDONLY | OFlags::CLOEXEC;
    open(os::procfs::path_of(&file), reading, Mode::empty()).map_err(failed)
}

/// Takes the lock of the attempt.
///
/// To give up an attempt, a worker takes the lock and removes its file. So a guardian that was slow to start finds no
/// file, or holds the lock of a removed one, and starts nothing.
pub(crate) fn lock_attempt(directory: BorrowedFd<'_>) -> Result<OwnedFd, Failed> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    let lock = openat(directory, LOCK, flags, Mode::empty()).map_err(|errno| match errno {
        Errno::NOENT => (StartStep::SEALED, errno),
        _ => (StartStep::LOCK, errno),
    })?;
    flock(&lock, FlockOperation::NonBlockingLockExclusive).map_err(at(StartStep::LOCK))?;
    if fstat(&lock).map_err(at(StartStep::LOCK))?.st_nlink == 0 {
        return Err((StartStep::SEALED, Errno::NOENT));
    }
    match statat(directory, RECORD, AtFlags::SYMLINK_NOFOLLOW) {
        Err(Errno::NOENT) => Ok(lock),
        Ok(_) => Err((StartStep::SEALED, Errno::EXIST)),
        Err(errno) => Err((StartStep::SEALED, errno)),
    }
}

/// Makes the socket for later workers.
pub(crate) fn listener(directory: BorrowedFd<'_>) -> Result<OwnedFd, Errno> {
    // A dead guardian may have left its socket. It must be dead, since this guardian holds the lock.
    let _ = unlinkat(directory, SOCKET, AtFlags::empty());
    let (listener, address) = socket_in(directory)?;
    bind(&listener, &address)?;
    listen(&listener, 16)?;
    Ok(listener)
}
