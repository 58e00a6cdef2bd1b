//! A proxy to the PostgreSQL server that records statements, and can drop notifications as a pooler in transaction mode does.

use std::collections::HashMap;
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::polling::{check, until};
use crate::proxy::split;

/// The notifications that arrive.
#[derive(Clone, Copy)]
pub enum Passing {
    All,
    /// Other tests in the same database then wake nobody.
    Probes,
    None,
}

struct State {
    passing: Passing,
    statements: Vec<String>,
    /// The connections of the clients that have sent `LISTEN`.
    listeners: Vec<TcpStream>,
}

pub struct Pooler {
    /// The address of the store through this proxy.
    pub url: String,
    state: Arc<Mutex<State>>,
}

impl Pooler {
    pub fn to(url: &str, passing: Passing) -> Pooler {
        let (start, server, rest) = split(url);
        let server =
            if server.contains(':') { server.to_owned() } else { format!("{server}:5432") };
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let joint = if rest.contains('?') { '&' } else { '?' };
        let address = listener.local_addr().unwrap();
        let url = format!("{start}{address}{rest}{joint}sslmode=disable&gssencmode=disable");
        let state =
            Arc::new(Mutex::new(State { passing, statements: Vec::new(), listeners: Vec::new() }));
        let shared = state.clone();
        thread::spawn(move || {
            for client in listener.incoming() {
                let (client, server) = (client.unwrap(), TcpStream::connect(&server).unwrap());
                for (carry, from, to) in [(up as Carry, &client, &server), (down, &server, &client)]
                {
                    let (from, to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                    let state = shared.clone();
                    thread::spawn(move || {
                        let _ = to.set_nodelay(true).and_then(|()| carry(&from, &to, &state));
                        let _ = to.shutdown(Shutdown::Both);
                    });
                }
            }
        });
        Pooler { url, state }
    }

    pub fn pass(&self, passing: Passing) {
        self.state.lock().unwrap().passing = passing;
    }

    pub fn cut_listeners(&self) {
        for listener in self.state.lock().unwrap().listeners.drain(..) {
            let _ = listener.shutdown(Shutdown::Both);
        }
    }

    /// Returns the statements since the last call.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.state.lock().unwrap().statements)
    }

    /// Waits until so many statements with this text were sent. Takes them, and all before them.
    #[track_caller]
    pub fn take_until(&self, times: usize, text: &str) -> Vec<String> {
        let mut taken = Vec::new();
        for _ in 0..times {
            until(|| {
                let statements = &mut self.state.lock().unwrap().statements;
                let found = statements.iter().position(|it| it.contains(text));
                taken.extend(statements.drain(..found.map_or(0, |place| place + 1)));
                check(found.is_some(), format!("no {text:?} after {:?}", statements.last()))
            });
        }
        taken
    }
}

type Carry = fn(&TcpStream, &TcpStream, &Mutex<State>) -> io::Result<()>;

/// Reads a message. Its header ends with the length.
fn message(mut from: &TcpStream, header: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; header];
    from.read_exact(&mut bytes)?;
    let length = u32::from_be_bytes(bytes[header - 4..].try_into().unwrap());
    bytes.resize(header - 4 + length as usize, 0);
    from.read_exact(&mut bytes[header..]).map(|()| bytes)
}

fn up(client: &TcpStream, mut server: &TcpStream, state: &Mutex<State>) -> io::Result<()> {
    // The first message has no type.
    server.write_all(&message(client, 4)?)?;
    let mut prepared = HashMap::new();
    loop {
        let bytes = message(client, 5)?;
        let mut texts = bytes[5..].split(|byte| *byte == 0).map(String::from_utf8_lossy);
        let mut text = || texts.next().unwrap().into_owned();
        let statements = match bytes[0] {
            b'Q' => text().split(';').map(|it| it.trim().to_owned()).collect(),
            b'P' => {
                prepared.insert(text(), text());
                Vec::new()
            }
            b'B' => {
                let (_portal, name) = (text(), text());
                vec![prepared[&name].clone()]
            }
            _ => Vec::new(),
        };
        if bytes[5..].starts_with(b"LISTEN") {
            state.lock().unwrap().listeners.push(client.try_clone()?);
        }
        state.lock().unwrap().statements.extend(statements);
        server.write_all(&bytes)?;
    }
}

fn down(server: &TcpStream, mut client: &TcpStream, state: &Mutex<State>) -> io::Result<()> {
    loop {
        let bytes = message(server, 5)?;
        let passes = bytes[0] != b'A'
            || match state.lock().unwrap().passing {
                Passing::All => true,
                // The channel follows the sender's process id.
                Passing::Probes => bytes[9..].starts_with(b"leasehold_probe"),
                Passing::None => false,
            };
        if passes {
            client.write_all(&bytes)?;
        }
    }
}
