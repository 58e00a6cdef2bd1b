//! Handles connections to a relay's socket. They come from its command, and from later relays of the same laptop.

use std::io::{self, BufReader, Read};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::thread::spawn;

use leasehold::internal::os::peer_of;
use rustix::process::{Signal, getuid};

use super::{Session, abandon};
use crate::cli::link::messages::{Ask, Hello};
use crate::cli::link::{Channel, Link, Talk, pass};
use crate::cli::remote::relay::greet;

/// `session` is absent until the laptop's request has arrived.
pub(super) fn receive(
    mut visitor: UnixStream,
    id: &str,
    link: &Link,
    session: Option<Arc<Session>>,
) -> io::Result<()> {
    let peer = peer_of(&visitor)?;
    if peer.user != getuid() {
        return Ok(());
    }
    match (visitor.receive()?, session) {
        (Hello::Resume(given), _) if given == id => {
            greet(&mut visitor, true)?;
            link.write_to(visitor.try_clone()?);
            link.read_from(BufReader::new(visitor));
        }
        (Hello::Settle(given), session) if given == id => abandon(session.as_ref()),
        // A task of the same user must not reach the laptop.
        (Hello::Ask(ask), Some(session)) if session.state().child == Some(peer.process) => {
            session.pass_on(&ask, visitor)?;
        }
        (Hello::Refresh(refresh), Some(session)) if session.state().child == Some(peer.process) => {
            let state = session.refresh(refresh);
            visitor.answer(&state.map_err(|error| io::Error::other(session.in_words(&error))))?;
        }
        _ => {}
    }
    Ok(())
}

impl Session {
    /// Takes a request of the command to the laptop, and brings the answer back.
    fn pass_on(&self, ask: &Ask, command: UnixStream) -> io::Result<()> {
        let is_input = matches!(ask, Ask::Read { .. } | Ask::Edit(_) | Ask::Confirm(_));
        let mut state = self.state();
        state.had_input |= is_input;
        state.is_asking = is_input && !matches!(ask, Ask::Read { is_streamed: true, .. });
        drop(state);
        let channel = self.open(ask)?;
        let (from_command, to_laptop) = (command.try_clone()?, channel.clone());
        spawn(move || pass(from_command, to_laptop.clone()).map(|()| to_laptop.finish()));
        let mut answer = Answer(channel, false);
        let _ = pass(&mut answer, &command);
        if answer.1 && is_input {
            // If we only closed the socket, the command would take the truncated input for complete.
            self.signal(Signal::KILL);
            return Ok(());
        }
        self.state().is_asking = false;
        command.shutdown(Shutdown::Both)
    }
}

/// A channel, and whether reading it has failed.
struct Answer(Channel, bool);

impl Read for Answer {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).inspect_err(|_| self.1 = true)
    }
}
