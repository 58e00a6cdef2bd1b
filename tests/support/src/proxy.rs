//! A proxy to the PostgreSQL server that a test can cut or silence.

use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

/// A transfer is large after so many bytes without an answer.
const LARGE: usize = 300_000;

/// The direction of a transfer.
#[derive(Clone, Copy)]
pub enum Way {
    Up,
    Down,
}

#[derive(Default)]
struct State {
    silent: AtomicBool,
    /// The number of cuts so far. A cut ends all connections that are older.
    cuts: AtomicU32,
    /// The number of connections so far. Those below `stale` are never forwarded again.
    accepted: AtomicU32,
    stale: AtomicU32,
    closed: AtomicBool,
    refusing: AtomicBool,
    /// Data has arrived during a silence.
    holding: AtomicBool,
    /// For each [`Way`], whether large transfers stall, and how many bytes have passed.
    stalling: [AtomicBool; 2],
    carried: [AtomicUsize; 2],
}

pub struct Proxy {
    /// The address of the store through this proxy.
    pub url: String,
    state: Arc<State>,
}

impl Proxy {
    pub fn to(url: &str) -> Proxy {
        let (start, server, rest) = split(url);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("{start}{}{rest}", listener.local_addr().unwrap());
        let state = Arc::new(State::default());
        let (shared, server) = (state.clone(), server.to_owned());
        thread::spawn(move || accept(&listener, &server, &shared));
        Proxy { url, state }
    }

    /// From now on the proxy passes nothing on, but keeps all connections open. New connections get no answer.
    pub fn fall_silent(&self) {
        self.state.silent.store(true, Ordering::SeqCst);
    }

    /// The open connections stay open, but are never forwarded again. New ones work.
    pub fn go_stale(&self) {
        self.state.stale.store(self.state.accepted.load(Ordering::SeqCst), Ordering::SeqCst);
    }

    pub fn is_holding_data(&self) -> bool {
        self.state.holding.load(Ordering::SeqCst)
    }

    pub fn speak_again(&self) {
        self.state.silent.store(false, Ordering::SeqCst);
        self.state.stalling.iter().for_each(|way| way.store(false, Ordering::SeqCst));
    }

    /// Large transfers stall until [`Proxy::speak_again`], as on a very slow link. Other connections keep working.
    pub fn stall_large(&self, way: Way) {
        self.state.stalling[way as usize].store(true, Ordering::SeqCst);
    }

    /// Returns the number of bytes since the last call.
    pub fn take_count(&self, way: Way) -> usize {
        self.state.carried[way as usize].swap(0, Ordering::SeqCst)
    }

    /// Ends all connections and refuses new ones, like a server during a restart.
    pub fn go_down(&self) {
        self.state.refusing.store(true, Ordering::SeqCst);
        self.cut();
    }

    pub fn come_up(&self) {
        self.state.refusing.store(false, Ordering::SeqCst);
    }

    /// Ends all connections. New ones work.
    pub fn cut(&self) {
        self.state.cuts.fetch_add(1, Ordering::SeqCst);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.state.closed.store(true, Ordering::SeqCst);
        self.cut();
    }
}

/// Splits an address into the part before the host, the host with its port, and the rest.
pub(crate) fn split(url: &str) -> (&str, &str, &str) {
    let host = url.find('@').unwrap_or_else(|| url.find("//").unwrap() + 1) + 1;
    let end = host + url[host..].find(['/', '?']).unwrap();
    (&url[..host], &url[host..end], &url[end..])
}

fn accept(listener: &TcpListener, server: &str, state: &Arc<State>) {
    for client in listener.incoming() {
        let client = client.unwrap();
        if state.closed.load(Ordering::SeqCst) {
            return;
        }
        // Read before `refusing`, so that a connection that is being set up cannot outlive `go_down`.
        let born = state.cuts.load(Ordering::SeqCst);
        if state.refusing.load(Ordering::SeqCst) {
            continue;
        }
        let server =
            if server.contains(':') { server.to_owned() } else { format!("{server}:5432") };
        let server = TcpStream::connect(server).unwrap();
        let number = state.accepted.fetch_add(1, Ordering::SeqCst);
        let unanswered = Arc::<[AtomicUsize; 2]>::default();
        for (way, (from, to)) in [(&client, &server), (&server, &client)].into_iter().enumerate() {
            let (from, to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
            let (state, unanswered) = (state.clone(), unanswered.clone());
            thread::spawn(move || carry(from, to, &state, (born, number), (way, &unanswered)));
        }
    }
}

fn carry(
    mut from: TcpStream,
    mut to: TcpStream,
    state: &State,
    (born, number): (u32, u32),
    (way, unanswered): (usize, &[AtomicUsize; 2]),
) {
    from.set_read_timeout(Some(Duration::from_millis(10))).unwrap();
    let mut bytes = [0; 16 * 1024];
    while state.cuts.load(Ordering::SeqCst) == born {
        if state.silent.load(Ordering::SeqCst) {
            state.holding.fetch_or(from.peek(&mut bytes).is_ok(), Ordering::SeqCst);
            thread::sleep(Duration::from_millis(5));
            continue;
        }
        match from.read(&mut bytes) {
            Ok(0) => break,
            Ok(_) if number < state.stale.load(Ordering::SeqCst) => {}
            Ok(count) => {
                state.carried[way].fetch_add(count, Ordering::SeqCst);
                unanswered[1 - way].store(0, Ordering::SeqCst);
                let is_large = unanswered[way].fetch_add(count, Ordering::SeqCst) > LARGE;
                // Bytes that were already read wait for the end of the silence.
                while (state.silent.load(Ordering::SeqCst)
                    || is_large && state.stalling[way].load(Ordering::SeqCst))
                    && state.cuts.load(Ordering::SeqCst) == born
                {
                    state.holding.store(true, Ordering::SeqCst);
                    thread::sleep(Duration::from_millis(5));
                }
                if to.write_all(&bytes[..count]).is_err() {
                    break;
                }
            }
            // A read with a timeout is interrupted if the process was paused meanwhile.
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted
                ) => {}
            Err(_) => break,
        }
    }
    let _ = (from.shutdown(Shutdown::Both), to.shutdown(Shutdown::Both));
}
