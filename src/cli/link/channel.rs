//! One byte stream of a link, and the messages and files that are sent on a stream.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Kind, Link, MAX_FRAME, WINDOW};

/// The largest message that is accepted. Files are sent separately and have no limit.
const MAX_MESSAGE: u64 = 256 << 20;

/// A stream in both directions. Dropping its last clone without [`Channel::finish`] makes the other side's read fail.
#[derive(Clone)]
pub(crate) struct Channel(Arc<End>);

struct End {
    link: Link,
    id: u32,
}

impl Channel {
    pub(super) fn new(link: Link, id: u32) -> Channel {
        Channel(Arc::new(End { link, id }))
    }

    /// Tells the other side that it has all the data.
    pub(crate) fn finish(&self) {
        self.0.link.change(|state| state.queue(Kind::End, self.0.id, &[]));
    }

    /// Tells the other side that nobody is reading any more.
    pub(crate) fn close(&self) {
        self.0.link.change(|state| state.queue(Kind::Close, self.0.id, &[]));
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.0.link.state().streams.get(&self.0.id).is_none_or(|stream| stream.is_closed)
    }
}

impl Drop for End {
    fn drop(&mut self) {
        self.link.change(|state| {
            state.streams.remove(&self.id);
            state.queue(Kind::Close, self.id, &[]);
        });
    }
}

fn closed() -> io::Error {
    io::Error::new(ErrorKind::BrokenPipe, "the other side has stopped")
}

impl Read for Channel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let End { link, id } = &*self.0;
        link.when(|state| {
            let stream = state.streams.get_mut(id)?;
            if stream.unread.is_empty() && !stream.has_ended && !buffer.is_empty() {
                return stream.is_closed.then(|| Err(closed()));
            }
            let count = stream.unread.read(buffer).ok()?;
            stream.read += count;
            let credits = stream.read / (WINDOW / 2);
            stream.read %= WINDOW / 2;
            (0..credits).for_each(|_| state.queue(Kind::Credit, *id, &[]));
            Some(Ok(count))
        })?
    }
}

impl Write for Channel {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (End { link, id }, count) = (&*self.0, bytes.len().min(MAX_FRAME));
        link.when(|state| {
            let stream = state.streams.get_mut(id)?;
            if stream.is_closed || stream.written >= WINDOW {
                return stream.is_closed.then(|| Err(closed()));
            }
            stream.written += count;
            state.queue(Kind::Data, *id, &bytes[..count]);
            Some(Ok(count))
        })?
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// An error that the other side has reported.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct OtherSide(String);

pub(crate) fn is_from_other_side(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|inner| inner.is::<OtherSide>())
}

/// Sends and receives JSON messages and files, each prefixed with its length. It never reads ahead, so raw bytes can follow.
pub(crate) trait Talk: Read + Write + Sized {
    fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        write_message(self, message)
    }

    fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        read_message(self)
    }

    /// Sends a result, so that the other side can report its error.
    fn answer<T: Serialize>(&mut self, result: &io::Result<T>) -> io::Result<()> {
        self.send(&result.as_ref().map_err(ToString::to_string))
    }

    /// Receives what [`Talk::answer`] has sent.
    fn result<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        self.receive::<Result<T, String>>()?.map_err(|words| io::Error::other(OtherSide(words)))
    }

    fn ask<T: DeserializeOwned>(&mut self, question: &impl Serialize) -> io::Result<T> {
        self.send(question)?;
        self.result()
    }

    fn send_file(&mut self, file: io::Result<File>) -> io::Result<()> {
        let length = file.as_ref().map_err(copy_of).and_then(|file| Ok(file.metadata()?.len()));
        self.answer(&length)?;
        copy_exactly(file?, self, length?)
    }

    fn receive_file(&mut self, to: &mut impl Write) -> io::Result<()> {
        let length = self.result()?;
        copy_exactly(self, to, length)
    }
}

impl<T: Read + Write> Talk for T {}

pub(crate) fn write_message(to: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    let json = serde_json::to_vec(message)?;
    to.write_all(&[&(json.len() as u64).to_be_bytes(), &json[..]].concat())
}

pub(crate) fn read_message<T: DeserializeOwned>(from: &mut impl Read) -> io::Result<T> {
    let (mut length, mut json) = ([0; 8], Vec::new());
    from.read_exact(&mut length)?;
    copy_exactly(from, &mut json, u64::from_be_bytes(length).min(MAX_MESSAGE))?;
    serde_json::from_slice(&json).map_err(|error| {
        io::Error::other(format!(
            "the other side has another version of leasehold ({error}): upgrade the older one"
        ))
    })
}

/// Copies each piece as soon as it arrives.
pub(crate) fn pass(mut from: impl Read, mut to: impl Write) -> io::Result<()> {
    let mut buffer = vec![0; 64 << 10];
    while let count @ 1.. = from.read(&mut buffer)? {
        to.write_all(&buffer[..count])?;
    }
    Ok(())
}

fn copy_exactly(from: impl Read, to: &mut impl Write, length: u64) -> io::Result<()> {
    match io::copy(&mut from.take(length), to)? == length {
        true => Ok(()),
        false => Err(ErrorKind::UnexpectedEof.into()),
    }
}

fn copy_of(error: &io::Error) -> io::Error {
    io::Error::other(error.to_string())
}
