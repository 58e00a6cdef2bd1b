//! Sockets between the processes of this machine, and connections to other machines.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::SocketAddr;
use std::time::Duration;

use rustix::io::Errno;
use rustix::net::{
    self, AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, sockopt,
};

use crate::process::os::{MAX_DESCRIPTORS, Peer};

const NONBLOCKING: SocketFlags = SocketFlags::CLOEXEC.union(SocketFlags::NONBLOCK);

/// Returns a Unix socket that never blocks.
pub(crate) fn unix_socket() -> Result<OwnedFd, Errno> {
    net::socket_with(AddressFamily::UNIX, SocketType::STREAM, NONBLOCKING, None)
}

/// Accepts a connection as a socket that never blocks.
pub(crate) fn accept(listener: &OwnedFd) -> Result<OwnedFd, Errno> {
    net::accept_with(listener, NONBLOCKING)
}

/// The address of a socket that has no file, so that a killed process leaves nothing behind. Any user can connect to it.
///
/// # Errors
/// The name is too long.
pub fn address_without_file(name: impl AsRef<[u8]>) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name)
}

/// Identifies the other end of a Unix socket.
///
/// # Errors
/// The socket is not connected.
pub fn peer_of(socket: impl AsFd) -> io::Result<Peer> {
    let peer = sockopt::socket_peercred(socket)?;
    Ok(Peer { user: peer.uid, process: peer.pid })
}

/// Makes the kernel close a TCP connection whose other side accepts no data for this long.
///
/// # Errors
/// It is no TCP socket.
pub fn close_when_stuck(socket: impl AsFd, timeout: Duration) -> io::Result<()> {
    let millis = u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX);
    Ok(sockopt::set_tcp_user_timeout(socket, millis)?)
}

/// The certificate authorities that this machine trusts, in DER.
pub(crate) fn trusted_certificates() -> Vec<Vec<u8>> {
    rustls_native_certs::load_native_certs().certs.iter().map(|der| der.to_vec()).collect()
}

/// Sends bytes, and returns how many were sent. A closed socket gives an error instead of SIGPIPE.
pub(crate) fn send(socket: impl AsFd, bytes: &[u8], may_wait: bool) -> Result<usize, Errno> {
    let mode = if may_wait { SendFlags::empty() } else { SendFlags::DONTWAIT };
    net::send(socket, bytes, SendFlags::NOSIGNAL | mode)
}

/// Sends bytes and descriptors without waiting, and returns how many bytes were sent.
pub(crate) fn send_descriptors(
    socket: impl AsFd,
    bytes: &[u8],
    descriptors: &[BorrowedFd<'_>],
) -> Result<usize, Errno> {
    let mut space = vec![MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(descriptors.len()))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    ancillary.push(SendAncillaryMessage::ScmRights(descriptors));
    let flags = SendFlags::NOSIGNAL | SendFlags::DONTWAIT;
    sendmsg(socket, &[IoSlice::new(bytes)], &mut ancillary, flags)
}

/// Waits for bytes, and adds the descriptors that come with them. Returns the number of bytes, or nothing if the
/// connection has ended.
pub(crate) fn receive_descriptors(
    socket: impl AsFd,
    bytes: &mut [u8],
    descriptors: &mut Vec<OwnedFd>,
) -> Option<usize> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(MAX_DESCRIPTORS))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let received = loop {
        let mut room = [IoSliceMut::new(bytes)];
        match recvmsg(&socket, &mut room, &mut ancillary, RecvFlags::CMSG_CLOEXEC) {
            Err(Errno::INTR) => {}
            received => break received.ok()?,
        }
    };
    for message in ancillary.drain() {
        if let RecvAncillaryMessage::ScmRights(received) = message {
            descriptors.extend(received);
        }
    }
    Some(received.bytes).filter(|length| *length > 0)
}
