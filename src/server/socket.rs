//! The sockets on which the server listens.

use std::any::Any;
use std::io;
use std::net::TcpListener;
use std::os::unix::net::UnixListener;
use std::time::Duration;

use actix_web::rt::net::{TcpStream, UnixStream};
use leasehold::internal::os::{address_without_file, close_when_stuck};
use rustix::net::{Shutdown, shutdown};
use rustix::process::geteuid;

use super::access::random;

/// A connection whose other side takes nothing for so long is closed.
const STUCK: Duration = Duration::from_secs(20);

pub(crate) enum Socket {
    Tcp(TcpListener),
    /// Responds only to this user.
    Private(UnixListener),
}

impl Socket {
    /// Returns a socket and its name in the abstract namespace, where a killed process leaves no file behind.
    pub(crate) fn private() -> io::Result<(Socket, String)> {
        let name = format!("leasehold-{}", random()?);
        let listener = UnixListener::bind_addr(&address_without_file(&name)?)?;
        Ok((Socket::Private(listener), name))
    }
}

pub(super) fn on_connect(connection: &dyn Any) {
    if let Some(stream) = connection.downcast_ref::<TcpStream>() {
        // Without it, one that does not answer is only noticed later.
        let _ = close_when_stuck(stream, STUCK);
    }
    // An abstract socket has no permissions. The token protects the API, and this frees the connection at once.
    if let Some(stream) = connection.downcast_ref::<UnixStream>()
        && !stream.peer_cred().is_ok_and(|peer| peer.uid() == geteuid().as_raw())
    {
        let _ = shutdown(stream, Shutdown::Both);
    }
}
