//! The connection between a laptop and its box, for `--remote`.
//!
//! A [`Link`] carries any number of byte streams over the standard input and output of ssh, and outlives ssh. Each side keeps its
//! frames until the other has acknowledged them, and sends them again after a reconnect. So the code above it never sees a drop.

mod channel;
pub(crate) mod forwarded;
pub(crate) mod messages;

use std::collections::{HashMap, VecDeque};
use std::io::{self, Read, Write};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

pub(crate) use channel::{Channel, Talk, is_from_other_side, pass, read_message, write_message};

/// The most data in one frame.
const MAX_FRAME: usize = 32 << 10;
/// How much of a channel may be unread. This bounds the memory, and keeps a slow reader from blocking other channels.
const WINDOW: usize = 1 << 20;
/// How often an idle side sends a frame, so that the other can tell it from one that has gone. A laptop uses the first, a box the second.
const SLOW_HEARTBEAT: Duration = Duration::from_secs(30);
pub(crate) const QUICK_HEARTBEAT: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy, PartialEq)]
enum Kind {
    Data = 0,
    /// The sender has finished writing to the channel.
    End = 1,
    /// The sender has dropped the channel.
    Close = 2,
    /// The sender has read half a window.
    Credit = 3,
    /// It only acknowledges, and has no number of its own.
    Ack = 4,
}

const KINDS: [Kind; 5] = [Kind::Data, Kind::End, Kind::Close, Kind::Credit, Kind::Ack];

struct Frame {
    kind: Kind,
    channel: u32,
    data: Vec<u8>,
}

#[derive(Default)]
struct Stream {
    unread: VecDeque<u8>,
    /// Read here, and not yet credited to the other side.
    read: usize,
    /// Written here, and not yet credited by the other side.
    written: usize,
    has_ended: bool,
    is_closed: bool,
}

struct State {
    /// The frames that follow the first `acknowledged` ones.
    outbox: VecDeque<Frame>,
    acknowledged: u64,
    /// How many frames the current connection has been given.
    sent: u64,
    received: u64,
    /// Counts the connections, so that the writer of an old one stops.
    connection: u64,
    /// False after a reconnect, until the other side's first acknowledgement arrives. We send no data before that, or a link that
    /// keeps dropping would only ever carry frames that were already delivered.
    is_in_step: bool,
    heard_at: Instant,
    streams: HashMap<u32, Stream>,
    /// The channels that the other side has opened, until they are accepted.
    arrivals: VecDeque<u32>,
    /// The laptop opens odd channels, and the box even ones.
    next_own: u32,
    next_foreign: u32,
    is_abandoned: bool,
}

impl State {
    fn queue(&mut self, kind: Kind, channel: u32, data: &[u8]) {
        self.outbox.push_back(Frame { kind, channel, data: data.to_vec() });
    }

    fn queued(&self) -> u64 {
        self.acknowledged + self.outbox.len() as u64
    }

    fn take(&mut self, Frame { kind, channel, data }: Frame) {
        if channel == self.next_foreign {
            self.next_foreign += 2;
            self.streams.insert(channel, Stream::default());
            self.arrivals.push_back(channel);
        }
        let Some(stream) = self.streams.get_mut(&channel) else { return };
        match kind {
            Kind::Data => stream.unread.extend(data),
            Kind::End => stream.has_ended = true,
            Kind::Close => stream.is_closed = true,
            Kind::Credit => stream.written = stream.written.saturating_sub(WINDOW / 2),
            Kind::Ack => {}
        }
    }
}

/// One end of the connection.
#[derive(Clone)]
pub(crate) struct Link(Arc<Shared>);

struct Shared {
    state: Mutex<State>,
    /// Wakes the readers and writers of channels.
    incoming: Condvar,
    /// Wakes the writer of the connection, and [`Link::flush`].
    outgoing: Condvar,
    heartbeat: Duration,
}

impl Link {
    pub(crate) fn of_laptop() -> Link {
        Link::new(1, 2, SLOW_HEARTBEAT)
    }

    pub(crate) fn of_box() -> Link {
        Link::new(2, 1, QUICK_HEARTBEAT)
    }

    fn new(next_own: u32, next_foreign: u32, heartbeat: Duration) -> Link {
        let state = State {
            outbox: VecDeque::new(),
            acknowledged: 0,
            sent: 0,
            received: 0,
            connection: 0,
            is_in_step: true,
            heard_at: Instant::now(),
            streams: HashMap::new(),
            arrivals: VecDeque::new(),
            next_own,
            next_foreign,
            is_abandoned: false,
        };
        let (incoming, outgoing) = Default::default();
        Link(Arc::new(Shared { state: Mutex::new(state), incoming, outgoing, heartbeat }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let result = change(&mut self.state());
        self.0.outgoing.notify_all();
        result
    }

    /// Waits until `attempt` has a result. Fails once the link is abandoned.
    fn when<T>(&self, mut attempt: impl FnMut(&mut State) -> Option<T>) -> io::Result<T> {
        let mut state = self.state();
        loop {
            let queued = state.queued();
            if let Some(result) = attempt(&mut state) {
                if state.queued() > queued {
                    self.0.outgoing.notify_all();
                }
                return Ok(result);
            } else if state.is_abandoned {
                return Err(io::Error::new(io::ErrorKind::NotConnected, "the connection is lost"));
            }
            state = self.0.incoming.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    pub(crate) fn open(&self) -> Channel {
        let id = self.change(|state| {
            let id = state.next_own;
            state.next_own += 2;
            state.streams.insert(id, Stream::default());
            // The other side must learn of the channels in their order.
            state.queue(Kind::Data, id, &[]);
            id
        });
        Channel::new(self.clone(), id)
    }

    /// Waits for the next channel that the other side opens.
    pub(crate) fn accept(&self) -> io::Result<Channel> {
        Ok(Channel::new(self.clone(), self.when(|state| state.arrivals.pop_front())?))
    }

    /// Makes all blocked and future reads fail.
    pub(crate) fn abandon(&self) {
        self.change(|state| state.is_abandoned = true);
        self.0.incoming.notify_all();
    }

    /// How long the other side has sent nothing.
    pub(crate) fn silence(&self) -> Duration {
        self.state().heard_at.elapsed()
    }

    /// Waits a moment for the last frames to leave, before the process exits.
    pub(crate) fn flush(&self) {
        let is_behind = |state: &mut State| state.sent < state.queued();
        drop(self.0.outgoing.wait_timeout_while(
            self.state(),
            Duration::from_millis(500),
            is_behind,
        ));
    }

    /// The frames that are waiting for the first connection. They may be sent ahead of it, since repeats are ignored.
    pub(crate) fn first_frames(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        let state = self.state();
        state
            .outbox
            .iter()
            .zip(1..)
            .for_each(|(frame, number)| encode(frame, number, 0, &mut bytes));
        bytes
    }

    /// Writes to a new connection from now on, and starts with all that is unacknowledged.
    pub(crate) fn write_to(&self, writer: impl Write + Send + 'static) {
        let connection = self.change(|state| {
            (state.connection, state.sent) = (state.connection + 1, state.acknowledged);
            state.is_in_step = state.connection == 1;
            state.connection
        });
        let link = self.clone();
        std::thread::spawn(move || link.write(connection, writer));
    }

    fn write(&self, connection: u64, mut writer: impl Write) -> io::Result<()> {
        let mut reported = None;
        loop {
            let is_idle = |state: &mut State| {
                // Every frame carries an acknowledgement, so a separate one is sent only after eight received frames.
                state.connection == connection
                    && !state.is_abandoned
                    && (state.sent == state.queued() || !state.is_in_step)
                    && reported.is_some_and(|reported| state.received < reported + 8)
            };
            let waited =
                self.0.outgoing.wait_timeout_while(self.state(), self.0.heartbeat, is_idle);
            let (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
            if state.connection != connection || state.is_abandoned {
                return Ok(());
            }
            let (mut bytes, mut number) = (Vec::new(), state.sent);
            let reported = *reported.insert(state.received);
            let unsent = state.outbox.range((number - state.acknowledged) as usize..);
            for frame in unsent.take(if state.is_in_step { 8 } else { 0 }) {
                number += 1;
                encode(frame, number, reported, &mut bytes);
            }
            drop(state);
            if bytes.is_empty() {
                let frame = Frame { kind: Kind::Ack, channel: 0, data: Vec::new() };
                encode(&frame, 0, reported, &mut bytes);
            }
            writer.write_all(&bytes)?;
            self.change(|state| {
                if state.connection == connection {
                    state.sent = state.sent.max(number);
                }
            });
        }
    }

    /// Reads a connection until it breaks.
    pub(crate) fn read_from(&self, mut reader: impl Read) {
        while let Ok((frame, number, acknowledged)) = decode(&mut reader) {
            self.change(|state| {
                while state.acknowledged < acknowledged && state.outbox.pop_front().is_some() {
                    state.acknowledged += 1;
                }
                (state.sent, state.heard_at) = (state.sent.max(state.acknowledged), Instant::now());
                state.is_in_step = true;
                // A frame with a lower number is a repeat from after a reconnect.
                if number == state.received + 1 {
                    state.received = number;
                    state.take(frame);
                }
            });
            self.0.incoming.notify_all();
        }
    }
}

fn encode(frame: &Frame, number: u64, acknowledged: u64, bytes: &mut Vec<u8>) {
    let Frame { kind, channel, data } = frame;
    for field in [number, acknowledged, (*channel).into(), *kind as u64, data.len() as u64] {
        bytes.extend(field.to_be_bytes());
    }
    bytes.extend(data);
}

fn decode(reader: &mut impl Read) -> io::Result<(Frame, u64, u64)> {
    let mut header = [[0; 8]; 5];
    reader.read_exact(header.as_flattened_mut())?;
    let [number, acknowledged, channel, kind, length] = header.map(u64::from_be_bytes);
    let kind = KINDS.get(kind as usize).filter(|_| length <= MAX_FRAME as u64);
    let kind = *kind.ok_or(io::ErrorKind::InvalidData)?;
    let mut data = vec![0; length as usize];
    reader.read_exact(&mut data)?;
    Ok((Frame { kind, channel: channel as u32, data }, number, acknowledged))
}

#[cfg(test)]
mod tests {
    use std::net::Shutdown;
    use std::os::unix::net::UnixStream;
    use std::thread::spawn;

    use super::*;

    /// Connects two ends until one of them has read this many bytes.
    fn connect(ends: [&Link; 2], limit: u64) {
        let sockets: [UnixStream; 2] = UnixStream::pair().unwrap().into();
        std::thread::scope(|scope| {
            for (link, socket) in ends.into_iter().zip(&sockets) {
                link.write_to(socket.try_clone().unwrap());
                scope.spawn(move || {
                    link.read_from(socket.take(limit));
                    let _ = socket.shutdown(Shutdown::Both);
                });
            }
        });
    }

    #[test]
    fn no_byte_is_lost_or_repeated_wherever_the_connection_breaks() {
        let (laptop, server) = (Link::of_laptop(), Link::of_box());
        let data: Vec<u8> = (0..3 * WINDOW).map(|at| (at % 251) as u8).collect();
        let (mut there, sent, far) = (laptop.open(), data.clone(), server.clone());
        let mut back = there.clone();
        spawn(move || there.write_all(&sent).map(|()| there.finish()));
        spawn(move || {
            let echo = far.accept()?;
            io::copy(&mut echo.clone(), &mut echo.clone()).map(|_| echo.finish())
        });
        let ends = [laptop.clone(), server.clone()];
        spawn(move || {
            (1..999).for_each(|round| connect([&ends[0], &ends[1]], 40_000 + round * 997))
        });
        let mut echoed = Vec::new();
        back.read_to_end(&mut echoed).unwrap();
        assert!(echoed == data);
    }

    #[test]
    fn a_channel_that_is_dropped_or_abandoned_does_not_read_as_complete() {
        let (laptop, server) = (Link::of_laptop(), Link::of_box());
        laptop.open().write_all(b"half a pro").unwrap();
        let _kept = laptop.open();
        let ends = [laptop.clone(), server.clone()];
        spawn(move || connect([&ends[0], &ends[1]], u64::MAX));
        let (mut dropped, mut kept) = (server.accept().unwrap(), server.accept().unwrap());
        assert!(dropped.read_to_end(&mut Vec::new()).is_err());
        server.abandon();
        assert!(kept.read_to_end(&mut Vec::new()).is_err());
    }
}
