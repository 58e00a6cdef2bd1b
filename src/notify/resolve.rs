//! Looks up a host name and checks its addresses.
//!
//! The caller connects to exactly these addresses. A second lookup could return an address that nobody checked.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};

use super::Delivery;
use crate::domain::notification::{Failed, HttpTarget};
use crate::off_thread::off_thread;

/// Returns the addresses of a target that may be called, in the order of the lookup.
pub(super) async fn resolve(
    target: &HttpTarget,
    delivery: &Delivery<'_>,
) -> Result<Vec<SocketAddr>, Failed> {
    let host = &target.host;
    let found = match host.parse::<IpAddr>() {
        Ok(address) => vec![SocketAddr::new(address, target.port)],
        // The system's resolver also accepts octal, decimal and shortened addresses. They are checked below, too.
        Err(_) => {
            let (name, port) = (host.clone(), target.port);
            off_thread(move || Ok((name.as_str(), port).to_socket_addrs()?.collect()))
                .await
                .flatten()
                .map_err(|error: io::Error| {
                    Failed::again(format!("cannot resolve {host}: {error}"))
                })?
        }
    };
    let may_be_called = |address: &SocketAddr| {
        delivery.receiver.is_some() || delivery.sender.config.allowed.admits(host, address.ip())
    };
    let (may, must_not): (Vec<_>, Vec<_>) = found.into_iter().partition(may_be_called);
    match (may.is_empty(), must_not.first()) {
        (false, _) => Ok(may),
        (true, None) => Err(Failed::again(format!("{host} has no address"))),
        (true, Some(address)) => {
            let ip = address.ip();
            let is =
                if host.parse() == Ok(ip) { "is".into() } else { format!("resolves to {ip},") };
            Err(Failed::again(format!(
                "{host} {is} a private address; allow it with --notify-allow"
            )))
        }
    }
}
