//! Forwards a port of the laptop to the dashboard on the box. It uses the link, so it needs no port forwarding and survives a drop.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::spawn;

use leasehold::internal::os::IS_CLIENT;
use leasehold::internal::process::peer::is_users_own;

use crate::cli::browser;
use crate::cli::link::messages::random_id;
use crate::cli::link::{Link, Talk, pass};

pub(super) struct Tunnel {
    pub port: u16,
    /// The ticket in the browser's arguments, with its sign-in link. The laptop checks it, since only it can identify the client process.
    ticket: Mutex<Option<(String, String)>>,
}

impl Tunnel {
    pub fn open(link: &Link, wanted: u16, far_port: u16) -> io::Result<Arc<Tunnel>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, wanted))?;
        let tunnel =
            Arc::new(Tunnel { port: listener.local_addr()?.port(), ticket: Mutex::default() });
        let (shared, link) = (Arc::clone(&tunnel), link.clone());
        spawn(move || {
            for client in listener.incoming().flatten() {
                let (tunnel, link) = (Arc::clone(&shared), link.clone());
                spawn(move || tunnel.serve(client, &link, far_port));
            }
        });
        Ok(tunnel)
    }

    /// Starts a browser, and waits until it has taken this link.
    pub fn browse(&self, link: String) -> io::Result<()> {
        let ticket = random_id()?;
        let url = format!("http://127.0.0.1:{}/open/{ticket}", self.port);
        let held = || self.ticket.lock().unwrap_or_else(PoisonError::into_inner);
        *held() = Some((ticket, link));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(browser::launch(&url, || held().is_some())).map_err(io::Error::other)
    }

    fn serve(&self, mut client: TcpStream, link: &Link, far_port: u16) -> io::Result<()> {
        client.set_nodelay(true)?;
        let mut first = vec![0; 16 << 10];
        let count = client.read(&mut first)?;
        if let Some(link) = self.redeem(&first[..count], &client) {
            return client.write_all(
                format!("HTTP/1.1 303 See Other\r\nLocation: /sign-in/{link}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n").as_bytes(),
            );
        }
        let mut channel = link.open();
        channel.send(&far_port)?;
        channel.write_all(&first[..count])?;
        let (requests, to_box) = (client.try_clone()?, channel.clone());
        spawn(move || match pass(requests, to_box.clone()) {
            Ok(()) => to_box.finish(),
            Err(_) => to_box.close(),
        });
        let _ = pass(channel, &client);
        client.shutdown(Shutdown::Both)
    }

    fn redeem(&self, request: &[u8], client: &TcpStream) -> Option<String> {
        let (from, to) = (client.peer_addr().ok()?, client.local_addr().ok()?);
        // A client cannot identify the process, so it has kept the ticket from other users.
        let is_valid = |(ticket, _): &mut (String, String)| {
            request.starts_with(format!("GET /open/{ticket} ").as_bytes())
                && (IS_CLIENT || is_users_own(from, to))
        };
        let mut ticket = self.ticket.lock().unwrap_or_else(PoisonError::into_inner);
        ticket.take_if(is_valid).map(|(_, link)| link)
    }
}
