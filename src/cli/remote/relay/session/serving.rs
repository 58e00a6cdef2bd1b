//! Forwards requests to `open` and `mcp` while they run, and keeps git up to date between them.

use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpStream};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{sleep, spawn};
use std::time::Duration;

use super::{Session, locked};
use crate::cli::link::messages::Ask;
use crate::cli::link::{Channel, Talk, pass};

/// A page of the dashboard may show the laptop's branches as they were this long ago.
const MAX_STALENESS: Duration = Duration::from_secs(5);

impl Session {
    /// Passes on standard input and the browser's connections. Before a change, the command itself asks for the laptop's code.
    pub(super) fn serve(self: &Arc<Session>, input: Option<File>) {
        let session = Arc::clone(self);
        spawn(move || {
            let (mut from, mut to) = (session.open(&Ask::Input).ok()?, input?);
            session.pass_requests(&mut from, &mut to).ok()
        });
        let session = Arc::clone(self);
        spawn(move || {
            while let Ok(channel) = session.link.accept() {
                let session = Arc::clone(&session);
                spawn(move || session.tunnel(channel));
            }
        });
        let session = Arc::clone(self);
        spawn(move || {
            while !session.has_exited.load(Ordering::SeqCst) {
                session.warn(session.send_news().err().map(|error| session.in_words(&error)));
                sleep(Duration::from_secs(1));
            }
        });
    }

    fn tunnel(&self, mut channel: Channel) -> io::Result<()> {
        let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, channel.receive::<u16>()?))?;
        server.set_nodelay(true)?;
        let (answers, to_laptop) = (server.try_clone()?, channel.clone());
        spawn(move || {
            let _ = pass(answers, to_laptop.clone());
            to_laptop.finish();
        });
        let passed = self.pass_requests(&mut channel, &mut server);
        server.shutdown(if passed.is_ok() { Shutdown::Write } else { Shutdown::Both })
    }

    fn pass_requests(&self, from: &mut Channel, to: &mut impl Write) -> io::Result<()> {
        let mut buffer = vec![0; 64 << 10];
        while let count @ 1.. = from.read(&mut buffer)? {
            let mirrored_at = locked(&self.checkout).as_ref().map(|(_, at)| *at);
            if mirrored_at.is_some_and(|at| at.elapsed() > MAX_STALENESS) {
                self.warn(self.look().err().map(|error| self.in_words(&error)));
            }
            to.write_all(&buffer[..count])?;
        }
        Ok(())
    }
}
