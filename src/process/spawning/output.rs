//! Reads the output of a task all the time, so that the task never blocks on a full pipe.

use std::io;
use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::os::fd::OwnedFd;

use tokio::net::unix::pipe::Receiver;
use tokio::task::coop::consume_budget;

use crate::process::Tail;

/// The size of one read. The buffer is on the stack, so a silent task costs no memory.
const CHUNK: usize = 16 * 1024;

pub(crate) struct Output {
    pub(crate) stdout: Stream,
    pub(crate) stderr: Stream,
}

pub(crate) struct Stream {
    pipe: Option<Receiver>,
    tail: Tail,
}

impl Output {
    /// Creates both pipes. Also returns the ends that the task writes to. All descriptors are close-on-exec.
    pub(crate) fn open() -> io::Result<(Self, [OwnedFd; 2])> {
        let (out_read, out_write) = io::pipe()?;
        let (err_read, err_write) = io::pipe()?;
        let output =
            Self { stdout: Stream::new(out_read.into())?, stderr: Stream::new(err_read.into())? };
        Ok((output, [out_write.into(), err_write.into()]))
    }

    /// Reads until all writers have closed the pipes. Dropping the future loses nothing.
    pub(crate) async fn drain(&mut self) {
        tokio::join!(self.stdout.drain(), self.stderr.drain());
    }

    pub(crate) fn is_ended(&self) -> bool {
        self.stdout.pipe.is_none() && self.stderr.pipe.is_none()
    }
}

impl Stream {
    fn new(read: OwnedFd) -> io::Result<Self> {
        let pipe = Some(Receiver::from_owned_fd(read)?);
        Ok(Self { pipe, tail: Tail::default() })
    }

    async fn drain(&mut self) {
        while let Some(pipe) = &self.pipe {
            // Without this, a flood of output would block everything else on this thread.
            consume_budget().await;
            let ready = pipe.readable().await;
            let mut chunk = [0; CHUNK];
            match ready.and_then(|()| pipe.try_read(&mut chunk)) {
                Ok(length) if length > 0 => self.tail.push(&chunk[..length]),
                Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => {}
                Ok(_) | Err(_) => self.pipe = None,
            }
        }
    }

    /// Closes the pipe, and returns the last bytes.
    pub(crate) fn take(&mut self) -> Tail {
        self.pipe = None;
        std::mem::take(&mut self.tail)
    }
}
