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
    /// Passes on standard input and the browser's connections. Each request may queue a task, so git is mirrored before it.
    pub(super) fn serve(self: &Arc<Session>, input: Option<File>) {
        let session = Arc::clone(self);
        spawn(move || {
            let (mut from, mut to) = (session.open(&Ask::Input).ok()?, input?);
            session.pass_requests(&mut from, &mut to, |bytes| bytes.contains(&b'{')).ok()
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
                session.warn(session.send_news().err().map(|error| error.to_string()));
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
        let passed = self.pass_requests(&mut channel, &mut server, |it| it.starts_with(b"POST "));
        server.shutdown(if passed.is_ok() { Shutdown::Write } else { Shutdown::Both })
    }

    fn pass_requests(
        &self,
        from: &mut Channel,
        to: &mut impl Write,
        may_submit: fn(&[u8]) -> bool,
    ) -> io::Result<()> {
        let mut buffer = vec![0; 64 << 10];
        while let count @ 1.. = from.read(&mut buffer)? {
            let is_stale = || {
                locked(&self.checkout).as_ref().is_some_and(|(_, at)| at.elapsed() > MAX_STALENESS)
            };
            match may_submit(&buffer[..count]) {
                true => self.refresh(true),
                false if is_stale() => self.refresh(false),
                false => {}
            }
            to.write_all(&buffer[..count])?;
        }
        Ok(())
    }

    fn refresh(&self, has_head: bool) {
        self.warn(
            self.mirror(has_head).map_or_else(|error| vec![error.to_string()], |it| it.obstacles),
        );
    }
}
