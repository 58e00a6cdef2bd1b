//! The messages between a worker and a guardian.
//!
//! A worker starts a guardian with [`Message::Open`] on the socket that it gave the fork server, followed by the spec and the
//! task's standard input. Later workers connect to `guard.sock` and begin with [`Message::Hello`].
//!
//! All messages have the same length, so each side needs only a fixed buffer. A worker may be newer than the guardian,
//! so message numbers are never reused.

use std::ops::Range;
use std::os::fd::AsFd;

use rustix::io::Errno;

use crate::domain::ending::EndedBy;
use crate::process::{End, os};

/// The version of the messages and of the spec.
pub(crate) const VERSION: u64 = 1;

/// A fork server sends this byte when it is ready. A worker sends it with the socket of each new guardian.
pub(crate) const FORK_BYTE: u8 = 1;

/// The length of a message in bytes.
pub(crate) const FRAME: usize = 128;

/// The value of `stdin` in [`Message::Open`] for a task without standard input.
pub(crate) const NO_STDIN: u64 = u64::MAX;

/// Where a message has its token.
const TOKEN: Range<usize> = 24..56;
const MAGIC: u64 = u64::from_le_bytes(*b"LHguard\n");

/// The secret of an attempt. A worker that knows it may control the guardian.
pub(crate) type Token = [u8; 32];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    /// To the guardian: start a task. `body` and `stdin` are the lengths of the spec and the standard input that
    /// follow.
    ///
    /// The attempt's directory and the machine locks are passed along as descriptors.
    Open { version: u64, body: u64, stdin: u64, descriptors: u64 },
    /// To the guardian: the first message of a later connection. With `look`, the guardian answers with
    /// [`Message::Welcome`] and keeps obeying its current worker.
    Hello { version: u64, token: Token, look: bool },
    /// To the guardian: move the kill deadline forward to this time, in nanoseconds of the boot clock.
    Extend { kill_deadline: u64 },
    /// To the guardian: end the task. `grace` is the time between TERM and KILL in nanoseconds.
    Stop { grace: u64, reason: EndedBy },
    /// From the guardian: the hello was accepted. Times are in nanoseconds.
    Welcome { version: u64, guardian: u32, task: u32, kill_deadline: u64, ending: bool, grace: u64 },
    /// From the guardian, as its last message: the hello was refused.
    Refused,
    /// From the guardian, as its last message: it obeys another connection now.
    Displaced,
    /// From the guardian: the task runs its program.
    Started { guardian: u32, task: u32 },
    /// From the guardian, as its last message: the task was not started.
    Failed { step: u64, errno: u64 },
    /// From the guardian, as its last message: the task and its descendants have ended.
    Exited(Summary),
    /// From the guardian, in place of [`Message::Exited`]: it has let go of the attempt, and waits for the next
    /// [`Message::Open`]. Only a spec that allows [reuse](super::spec::Reuse) gets this answer.
    Freed(Summary),
}

/// How an attempt ended. The worker uses this if the guardian could not write the exit record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    pub ended_by: EndedBy,
    pub end: End,
    pub user_micros: u64,
    pub system_micros: u64,
    pub max_rss_kib: u64,
    pub leftovers: u64,
    pub unkillable: u64,
    pub stdout_bytes: u64,
    pub stderr_bytes: u64,
    pub started_micros: u64,
    pub ended_micros: u64,
}

/// The position in this list, from 1, is the number in a message. Only ever append.
const ENDED_BY: [EndedBy; 6] = [
    EndedBy::Task,
    EndedBy::Cancel,
    EndedBy::Timeout,
    EndedBy::LostLease,
    EndedBy::Stop,
    EndedBy::Silence,
];

fn ended_by_number(ended_by: EndedBy) -> u64 {
    ENDED_BY.iter().zip(1..).find(|(known, _)| **known == ended_by).map_or(0, |(_, number)| number)
}

/// An unknown number comes from a newer version.
fn ended_by_from_number(number: u64) -> EndedBy {
    let known = ENDED_BY.into_iter().zip(1..).find(|(_, known)| *known == number);
    known.map_or(EndedBy::Stop, |(ended_by, _)| ended_by)
}

fn end_words(end: End) -> [u64; 2] {
    let value = |value: i32| u64::from(value.unsigned_abs());
    match end {
        End::Exited(code) => [1, value(code)],
        End::Signalled { signal, core_dumped: false } => [2, value(signal)],
        End::Signalled { signal, core_dumped: true } => [3, value(signal)],
        End::Unkillable => [4, 0],
        End::Lost => [5, 0],
    }
}

fn end_from_words([kind, value]: [u64; 2]) -> End {
    let value = i32::try_from(value).unwrap_or(i32::MAX);
    match kind {
        1 => End::Exited(value),
        2 | 3 => End::Signalled { signal: value, core_dumped: kind == 3 },
        4 => End::Unkillable,
        _ => End::Lost,
    }
}

impl Message {
    pub(crate) fn to_bytes(self) -> [u8; FRAME] {
        let mut bytes = [0; FRAME];
        let mut put = |words: &[u64]| {
            for (place, word) in bytes.as_chunks_mut().0.iter_mut().zip(words) {
                *place = word.to_le_bytes();
            }
        };
        match self {
            Self::Open { version, body, stdin, descriptors } => {
                put(&[MAGIC, version, body, stdin, descriptors]);
            }
            Self::Hello { version, token, look } => {
                put(&[1, version, look.into()]);
                bytes[TOKEN].copy_from_slice(&token);
            }
            Self::Extend { kill_deadline } => put(&[2, kill_deadline]),
            Self::Stop { grace, reason } => put(&[3, grace, ended_by_number(reason)]),
            Self::Welcome { version, guardian, task, kill_deadline, ending, grace } => {
                let (guardian, task) = (guardian.into(), task.into());
                put(&[101, version, guardian, task, kill_deadline, ending.into(), grace]);
            }
            Self::Refused => put(&[102]),
            Self::Displaced => put(&[103]),
            Self::Started { guardian, task } => put(&[104, guardian.into(), task.into()]),
            Self::Failed { step, errno } => put(&[105, step, errno]),
            Self::Exited(summary) | Self::Freed(summary) => {
                let [kind, value] = end_words(summary.end);
                put(&[
                    if matches!(self, Self::Exited(_)) { 106 } else { 107 },
                    ended_by_number(summary.ended_by),
                    kind,
                    value,
                    summary.user_micros,
                    summary.system_micros,
                    summary.max_rss_kib,
                    summary.leftovers,
                    summary.unkillable,
                    summary.stdout_bytes,
                    summary.stderr_bytes,
                    summary.started_micros,
                    summary.ended_micros,
                ]);
            }
        }
        bytes
    }

    /// Sends the message without waiting. The kernel takes so few bytes completely or not at all.
    pub(crate) fn send(self, socket: impl AsFd) -> Result<(), Errno> {
        os::send(socket, &self.to_bytes(), false).map(drop)
    }

    /// Returns `None` for a message that this version does not know.
    pub(crate) fn from_bytes(bytes: &[u8; FRAME]) -> Option<Self> {
        let mut words = [0; FRAME / 8];
        for (word, place) in words.iter_mut().zip(bytes.as_chunks().0) {
            *word = u64::from_le_bytes(*place);
        }
        let pid = |word| u32::try_from(word).unwrap_or(0);
        let [kind, a, b, c, d, e, f, g, h, i, j, k, l, ..] = words;
        let summary = || Summary {
            ended_by: ended_by_from_number(a),
            end: end_from_words([b, c]),
            user_micros: d,
            system_micros: e,
            max_rss_kib: f,
            leftovers: g,
            unkillable: h,
            stdout_bytes: i,
            stderr_bytes: j,
            started_micros: k,
            ended_micros: l,
        };
        Some(match kind {
            MAGIC => Self::Open { version: a, body: b, stdin: c, descriptors: d },
            1 => Self::Hello { version: a, look: b != 0, token: bytes[TOKEN].try_into().ok()? },
            2 => Self::Extend { kill_deadline: a },
            3 => Self::Stop { grace: a, reason: ended_by_from_number(b) },
            101 => Self::Welcome {
                version: a,
                guardian: pid(b),
                task: pid(c),
                kill_deadline: d,
                ending: e != 0,
                grace: f,
            },
            102 => Self::Refused,
            103 => Self::Displaced,
            104 => Self::Started { guardian: pid(a), task: pid(b) },
            105 => Self::Failed { step: a, errno: b },
            106 => Self::Exited(summary()),
            107 => Self::Freed(summary()),
            _ => return None,
        })
    }
}

/// Collects bytes from a stream until a message is complete.
#[derive(Clone, Debug)]
pub(crate) struct MessageBuffer {
    bytes: [u8; FRAME],
    filled: usize,
}

impl MessageBuffer {
    pub(crate) const fn new() -> Self {
        Self { bytes: [0; FRAME], filled: 0 }
    }

    /// The space for the next bytes. It is never empty.
    pub(crate) fn free_space(&mut self) -> &mut [u8] {
        &mut self.bytes[self.filled..]
    }

    /// Adds `read` bytes that were written to [`free_space`](Self::free_space). Returns `None` until the message is
    /// complete, and `Some(None)` if the message is unknown.
    pub(crate) fn add(&mut self, read: usize) -> Option<Option<Message>> {
        self.filled = (self.filled + read).min(FRAME);
        if self.filled < FRAME {
            return None;
        }
        self.filled = 0;
        Some(Message::from_bytes(&self.bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_message_survives_encoding() {
        let mut token = [0; 32];
        for (index, byte) in (0u8..).zip(&mut token) {
            *byte = index;
        }
        let end = Summary {
            ended_by: EndedBy::Timeout,
            end: End::Signalled { signal: 11, core_dumped: true },
            user_micros: 4,
            system_micros: 5,
            max_rss_kib: 6,
            leftovers: 7,
            unkillable: 8,
            stdout_bytes: 9,
            stderr_bytes: 10,
            started_micros: 11,
            ended_micros: 12,
        };
        let all = [
            Message::Open { version: 1, body: 2, stdin: NO_STDIN, descriptors: 3 },
            Message::Hello { version: 1, token, look: true },
            Message::Extend { kill_deadline: u64::MAX },
            Message::Stop { grace: 5, reason: EndedBy::Cancel },
            Message::Welcome {
                version: 1,
                guardian: 2,
                task: 3,
                kill_deadline: 4,
                ending: true,
                grace: 5,
            },
            Message::Refused,
            Message::Displaced,
            Message::Started { guardian: 2, task: 3 },
            Message::Failed { step: 4, errno: 5 },
            Message::Exited(end),
            Message::Freed(end),
        ];
        for message in all {
            let bytes = message.to_bytes();
            let mut buffer = MessageBuffer::new();
            for (index, byte) in bytes.iter().enumerate() {
                buffer.free_space()[0] = *byte;
                let whole = buffer.add(1);
                let expected = (index + 1 == FRAME).then_some(Some(message));
                assert_eq!(whole, expected, "{message:?} after {} bytes", index + 1);
            }
        }
        assert_eq!(Message::from_bytes(&[0; FRAME]), None);
    }
}
