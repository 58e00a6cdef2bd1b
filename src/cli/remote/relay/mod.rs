//! The box's end of `--remote`. ssh starts one relay for each command, which outlives a dropped connection.
//!
//! A relay listens on an abstract socket, which no other machine can reach. Its command sends requests for the laptop there, and a
//! later relay resumes or settles the session there.

mod login;
mod projects;
mod receipts;
mod session;
mod streams;

use std::fs::File;
use std::io::{self, BufReader, Cursor, Read, Write};
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::thread::spawn;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use leasehold::internal::domain::build::Build;
use leasehold::internal::os::{address_without_file, peer_of};
use rustix::process::{getuid, setsid};

use crate::cli::link::messages::{Greeting, Hello, MARK, PROTOCOL, REVISION, digest};
use crate::cli::link::{Link, Talk, pass, read_message, write_message};

/// Serves the laptop on standard input and output.
pub(crate) fn run() -> io::Result<()> {
    // A login shell must find no terminal to take over.
    let _ = setsid();
    let early = std::env::args().nth(2).unwrap_or_default();
    let early = Cursor::new(STANDARD.decode(early).map_err(io::Error::other)?);
    let mut input =
        early.chain(BufReader::new(File::from(io::stdin().as_fd().try_clone_to_owned()?)));
    let mut output = File::from(io::stdout().as_fd().try_clone_to_owned()?);
    let (id, may_start) = match read_message(&mut input)? {
        Hello::Start(id) => (id, true),
        Hello::Resume(id) => (id, false),
        Hello::Find(commits) => {
            greet(&mut output, false)?;
            return output.answer(&projects::find(&commits));
        }
        _ => return greet(&mut output, false),
    };
    if let Some(mut session) = visit(&id) {
        session.send(&Hello::Resume(id))?;
        let to_session = session.try_clone()?;
        spawn(move || {
            let _ = pass(input, &to_session);
            to_session.shutdown(Shutdown::Both)
        });
        return pass(session, output);
    } else if !may_start {
        return greet(&mut output, false);
    }
    let (listener, link) = (UnixListener::bind_addr(&address(&id)?)?, Link::of_box());
    greet(&mut output, true)?;
    link.write_to(output);
    let reader = link.clone();
    spawn(move || reader.read_from(input));
    session::run(id, link, listener)
}

fn greet(output: &mut impl Write, has_session: bool) -> io::Result<()> {
    let Build { version, committed_at, .. } = Build::current();
    let mut bytes = MARK.to_vec();
    write_message(
        &mut bytes,
        &Greeting { protocol: PROTOCOL, revision: REVISION, version, committed_at, has_session },
    )?;
    output.write_all(&bytes)
}

/// The name of a session's socket and receipt. It is a hash, because anyone who knows the id can resume the session.
fn public_name(id: &str) -> String {
    format!("leasehold-{:.32}", digest(id))
}

fn address(id: &str) -> io::Result<SocketAddr> {
    address_without_file(public_name(id))
}

/// Connects to the relay of a session, if that is still running.
fn visit(id: &str) -> Option<UnixStream> {
    let stream = UnixStream::connect_addr(&address(id).ok()?).ok()?;
    (peer_of(&stream).ok()?.user == getuid()).then_some(stream)
}
