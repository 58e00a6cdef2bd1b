//! Finds and measures the socket of a library that does not reveal it.
#![expect(unsafe_code, reason = "the descriptors belong to other code, and rustix lacks TCP_INFO")]

use std::collections::BTreeSet;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::path::PathBuf;
use std::{fs, io};

use rustix::buffer::spare_capacity;
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};

/// After so many round trips, another socket is too busy to be told apart.
const MAX_ROUND_TRIPS: usize = 20;

/// The sockets of this process, each with its name in `/proc`. Unlike a descriptor, that is not reused.
pub(crate) struct OpenSockets(BTreeSet<(RawFd, PathBuf)>);

impl OpenSockets {
    pub(crate) fn now() -> io::Result<OpenSockets> {
        let socket = |entry: fs::DirEntry| {
            let name = fs::read_link(entry.path()).ok()?;
            let number = entry.file_name().to_str()?.parse().ok()?;
            name.to_str()?.starts_with("socket:").then_some((number, name))
        };
        Ok(OpenSockets(fs::read_dir("/proc/self/fd")?.flatten().filter_map(socket).collect()))
    }

    /// Returns a copy of the socket that was opened since, and on which `round_trip` gets its answer. The caller keeps it open.
    pub(crate) fn find_new(
        &self,
        mut round_trip: impl FnMut() -> io::Result<()>,
    ) -> io::Result<OwnedFd> {
        let now = OpenSockets::now()?;
        let mut candidates = Vec::from_iter(now.0.difference(&self.0).map(|(number, _)| *number));
        for _ in 0..MAX_ROUND_TRIPS {
            // Other threads may have opened sockets too.
            match candidates[..] {
                [] => break,
                // SAFETY: it is the socket that the caller keeps open.
                [only] => return unsafe { BorrowedFd::borrow_raw(only) }.try_clone_to_owned(),
                _ => candidates = woken_by(&candidates, &mut round_trip)?,
            }
        }
        Err(io::Error::other("its socket cannot be told from others"))
    }
}

/// Those of the sockets that get data during a round trip.
fn woken_by(
    sockets: &[RawFd],
    round_trip: &mut impl FnMut() -> io::Result<()>,
) -> io::Result<Vec<RawFd>> {
    let poller = epoll::create(CreateFlags::CLOEXEC)?;
    // The library reads the data before we look. With OUT, the socket is still reported for having woken.
    let flags = EventFlags::IN | EventFlags::OUT | EventFlags::ET;
    for (index, number) in (0..).zip(sockets) {
        // SAFETY: watching a descriptor does not affect it. If its owner has closed it, the call fails, and it is not reported.
        let socket = unsafe { BorrowedFd::borrow_raw(*number) };
        let _ = epoll::add(&poller, socket, EventData::new_u64(index), flags);
    }
    let woken = || -> io::Result<Vec<RawFd>> {
        let mut events = Vec::with_capacity(sockets.len());
        epoll::wait(&poller, spare_capacity(&mut events), Some(&Timespec::default()))?;
        Ok(events.iter().map(|event| sockets[event.data.u64() as usize]).collect())
    };
    // Each is reported once for having been added.
    woken()?;
    round_trip()?;
    woken()
}

/// How many bytes a TCP connection has received, or sent with an acknowledgement. Nothing for other sockets.
pub(crate) fn bytes_carried(socket: impl AsFd) -> Option<u64> {
    /// The beginning of the kernel's `tcp_info`. The C libraries differ in how much of it they declare.
    #[repr(C)]
    struct Info {
        earlier_fields: [u8; 120],
        bytes_acked: u64,
        bytes_received: u64,
    }
    let mut info = MaybeUninit::<Info>::zeroed();
    let mut length = size_of::<Info>() as libc::socklen_t;
    let number = socket.as_fd().as_raw_fd();
    // SAFETY: the kernel writes at most `length` bytes, and any bytes are a valid `Info`.
    let info = unsafe {
        let buffer = info.as_mut_ptr().cast();
        let result = libc::getsockopt(number, libc::SOL_TCP, libc::TCP_INFO, buffer, &mut length);
        (result == 0 && length as usize == size_of::<Info>()).then(|| info.assume_init())?
    };
    Some(info.bytes_acked + info.bytes_received)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::os::unix::net::UnixStream;

    use super::*;

    #[test]
    fn the_socket_that_answers_is_found_among_other_new_ones_and_measured() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let before = OpenSockets::now().unwrap();
        let (idle, _) = UnixStream::pair().unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut server, _) = listener.accept().unwrap();
        let address = client.local_addr().unwrap();
        let mut answer =
            || server.write_all(b"hello").and_then(|()| client.read_exact(&mut [0; 5]));
        let found = TcpStream::from(before.find_new(&mut answer).unwrap());
        assert_eq!(found.local_addr().unwrap(), address);

        let carried = bytes_carried(&found).unwrap();
        answer().unwrap();
        assert_eq!(bytes_carried(&found), Some(carried + 5));
        assert_eq!(bytes_carried(&idle), None);
    }
}
