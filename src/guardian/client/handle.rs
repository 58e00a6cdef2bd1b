//! A worker's connection to a guardian.

use std::io;
use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::net::UnixStream;
use tokio::time::timeout;

use super::idle::IdleGuardians;
use super::{AttemptDir, BootTime, ExitRecord};
use crate::domain::ending::EndedBy;
use crate::guardian::protocol::messages::{Message, MessageBuffer};
use crate::process::boot_time::nanos;

/// How long a guardian may take to exit after its last message.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// A connection to a guardian. The guardian obeys it until another connection is made. Dropping it leaves the guardian
/// and its task running.
#[derive(Debug)]
pub struct Guardian {
    /// The directory of the attempt.
    pub dir: AttemptDir,
    /// Sends orders. A copy can do so while [`exited`](Self::exited) waits.
    pub control: GuardianControl,
    buffer: MessageBuffer,
    /// The state of the guardian when this connection was made.
    pub state: Glimpse,
    /// The time between TERM and KILL that the task was started with.
    pub grace: Duration,
    /// The guardian's last message, if it was received.
    last: Option<Message>,
    end: Option<GuardianEnd>,
    /// Where the guardian waits if it stays for another attempt.
    pub(super) idle: Weak<IdleGuardians>,
}

/// Sends orders to a guardian while [`Guardian::exited`] waits.
#[derive(Clone, Debug)]
pub struct GuardianControl {
    socket: Arc<UnixStream>,
}

/// Why [`Guardian::exited`] returned.
#[derive(Clone, Debug, PartialEq)]
pub enum GuardianEnd {
    /// The attempt has ended. Only processes that the record lists as unkillable are left.
    Ended(Box<ExitRecord>),
    /// The guardian was killed, and the task died with it. Other processes of the task may live: call
    /// [`kill_leftovers`](super::kill_leftovers).
    Lost,
    /// The guardian obeys another connection now. The task goes on.
    Displaced,
}

impl Guardian {
    /// Expects that `state` and `grace` are set once the guardian has answered.
    pub(crate) fn new(dir: AttemptDir, socket: UnixStream) -> Self {
        let control = GuardianControl { socket: Arc::new(socket) };
        let (state, grace) = (Glimpse::default(), Duration::ZERO);
        let (buffer, idle) = (MessageBuffer::new(), Weak::new());
        Self { dir, control, buffer, state, grace, last: None, end: None, idle }
    }

    /// Keeps the guardian for another attempt, if it has offered that and no copy of `control` can send it orders.
    pub(crate) fn release(self) {
        if let (Some(Message::Freed(_)), Some(idle)) = (self.last, self.idle.upgrade())
            && let Some(Ok(socket)) = Arc::into_inner(self.control.socket).map(UnixStream::into_std)
        {
            idle.put(socket);
        }
    }

    /// See [`GuardianControl::extend`].
    ///
    /// # Errors
    /// See there.
    pub fn extend(&self, kill_deadline: BootTime) -> io::Result<()> {
        self.control.extend(kill_deadline)
    }

    /// See [`GuardianControl::stop`].
    ///
    /// # Errors
    /// See there.
    pub fn stop(&self, grace: Duration, reason: EndedBy) -> io::Result<()> {
        self.control.stop(grace, reason)
    }

    /// Waits for the end of the attempt. The future can be dropped and the method called again. Once it has returned,
    /// it always returns the same answer.
    pub async fn exited(&mut self) -> GuardianEnd {
        if let Some(end) = &self.end {
            return end.clone();
        }
        while self.last.is_none()
            && let Some(message) = self.next_message().await
        {
            if matches!(message, Message::Exited(_) | Message::Freed(_) | Message::Displaced) {
                self.last = Some(message);
            }
        }
        let summary = match self.last {
            Some(Message::Displaced) => return GuardianEnd::Displaced,
            Some(Message::Exited(summary) | Message::Freed(summary)) => Some(summary),
            _ => None,
        };
        let is_freed = matches!(self.last, Some(Message::Freed(_)));
        // A guardian does not exit while it has unkillable processes.
        if !is_freed && summary.is_none_or(|summary| summary.unkillable == 0) {
            self.wait_for_exit().await;
        }
        // The record would add only the last bytes of the outputs.
        let is_complete =
            is_freed && summary.is_some_and(|end| end.stdout_bytes == 0 && end.stderr_bytes == 0);
        let record = if is_complete { None } else { self.dir.exit_record().ok().flatten() };
        let record = record.or_else(|| summary.as_ref().map(ExitRecord::of));
        let end = record.map_or(GuardianEnd::Lost, |record| GuardianEnd::Ended(Box::new(record)));
        self.end.insert(end).clone()
    }

    /// Waits until the guardian has exited, for a limited time.
    pub(crate) async fn wait_for_exit(&mut self) {
        let _ = timeout(EXIT_TIMEOUT, async { while self.next_message().await.is_some() {} }).await;
    }

    /// Returns `None` when the connection has ended. The future can be dropped without losing a message.
    pub(crate) async fn next_message(&mut self) -> Option<Message> {
        loop {
            self.control.socket.readable().await.ok()?;
            match self.control.socket.try_read(self.buffer.free_space()) {
                Ok(0) => return None,
                Ok(length) => {
                    // An unknown message counts as the end of the connection.
                    if let Some(message) = self.buffer.add(length) {
                        return message;
                    }
                }
                Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => {}
                Err(_) => return None,
            }
        }
    }

    pub(crate) async fn write_all(&self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            self.control.socket.writable().await?;
            match self.control.socket.try_write(bytes) {
                Ok(length) => bytes = &bytes[length..],
                Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

impl GuardianControl {
    /// Moves the kill deadline forward. It is never moved back.
    ///
    /// Count the new deadline from a moment *before* the renewal was requested. While the task is being stopped, a
    /// later deadline lets the task use its whole grace.
    ///
    /// # Errors
    /// The guardian is gone, or does not read its messages.
    pub fn extend(&self, kill_deadline: BootTime) -> io::Result<()> {
        self.send(Message::Extend { kill_deadline: kill_deadline.as_nanos() })
    }

    /// Ends the task: TERM to each of its processes, then KILL after `grace` to those that are left. KILL comes earlier
    /// if the kill deadline and the lease grace pass first.
    ///
    /// If the task has already ended by itself, its result stands. On repeated calls the first reason stands, and only
    /// an earlier KILL has an effect.
    ///
    /// # Errors
    /// The guardian is gone, or does not read its messages.
    pub fn stop(&self, grace: Duration, reason: EndedBy) -> io::Result<()> {
        self.send(Message::Stop { grace: nanos(grace), reason })
    }

    /// Bypasses tokio, which learns only later that a new socket is writable.
    pub(crate) fn send(&self, message: Message) -> io::Result<()> {
        Ok(message.send(&self.socket)?)
    }
}

/// The state of a guardian.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Glimpse {
    /// The guardian's process id, for display only.
    pub guardian_pid: u32,
    /// The process id of the task's first process, for display only.
    pub task_pid: u32,
    /// When the guardian kills the task, unless a worker renews.
    pub kill_deadline: BootTime,
    /// Whether the guardian is ending the task.
    pub is_ending: bool,
}
