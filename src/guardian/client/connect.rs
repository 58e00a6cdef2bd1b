//! Connects to a guardian that another worker started.

use std::io;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream as StdStream;
use std::time::Duration;

use rustix::io::Errno;
use rustix::net::connect;
use tokio::net::UnixStream;
use tokio::time::{Instant, sleep, timeout_at};

use super::attempt_dir::descriptor;
use super::handle::Glimpse;
use super::{AttemptDir, BootTime, ExitRecord, Guardian};
use crate::guardian::protocol::files::socket_in;
use crate::guardian::protocol::messages::{Message, VERSION};

/// A guardian answers at once, unless it is stopped or the machine is busy.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause before another try when the socket is deferred, or its queue is full.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// Why a worker could not connect to a guardian.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConnectError {
    /// The attempt has ended. This is its exit record.
    #[error("cannot connect to the guardian: the attempt has ended")]
    Ended(Box<ExitRecord>),
    /// The guardian does not answer, and there is no exit record. The guardian may be starting, stopped or dead. Only
    /// the lock of the directory tells whether it lives.
    #[error("cannot connect to the guardian: it is not responding")]
    NoAnswer(#[source] io::Error),
    /// The guardian refused the token in the attempt's directory.
    #[error("cannot connect to the guardian: it refused the token in the attempt's directory")]
    Refused,
    /// The guardian uses another version of the protocol. It will end the task at the kill deadline.
    #[error(
        "cannot connect to the guardian: it uses version {0} of the protocol; install a leasehold that supports this version"
    )]
    Version(u64),
    /// The attempt's directory cannot be read.
    #[error("cannot connect to the guardian: the attempt's directory cannot be read")]
    Directory(#[source] io::Error),
}

impl Guardian {
    /// Connects to the guardian of an attempt. From then on, the guardian obeys only this connection.
    ///
    /// Call this inside a tokio runtime with IO and time enabled.
    ///
    /// # Errors
    /// There is no connection. [`ConnectError::Ended`] says how the attempt ended.
    pub async fn connect(dir: &AttemptDir) -> Result<Guardian, ConnectError> {
        open_connection(dir, false).await
    }

    /// Asks a guardian for its state. The guardian keeps obeying its current worker.
    ///
    /// # Errors
    /// As for [`connect`](Self::connect).
    pub async fn look(dir: &AttemptDir) -> Result<Glimpse, ConnectError> {
        open_connection(dir, true).await.map(|guardian| guardian.state)
    }
}

async fn open_connection(dir: &AttemptDir, look: bool) -> Result<Guardian, ConnectError> {
    check_not_ended(dir)?;
    let answer = hello(dir, look).await;
    if let Err(ConnectError::NoAnswer(_)) = answer {
        // The guardian may have exited after the first check.
        check_not_ended(dir)?;
    }
    answer
}

fn check_not_ended(dir: &AttemptDir) -> Result<(), ConnectError> {
    match dir.exit_record() {
        Ok(None) => Ok(()),
        Ok(Some(record)) => Err(ConnectError::Ended(Box::new(record))),
        Err(error) => Err(ConnectError::Directory(error)),
    }
}

async fn hello(dir: &AttemptDir, look: bool) -> Result<Guardian, ConnectError> {
    let token = dir.token().map_err(ConnectError::Directory)?;
    let directory = descriptor(dir.path()).map_err(ConnectError::Directory)?;
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    let no_answer = |errno: Errno| ConnectError::NoAnswer(errno.into());
    let (socket, address) = socket_in(directory.as_fd()).map_err(no_answer)?;
    let is_young =
        || dir.made_at().is_ok_and(|at| at.elapsed().is_ok_and(|age| age < ANSWER_TIMEOUT));
    // Connecting never blocks. The socket queue of a stopped guardian fills up.
    while let Err(errno) = connect(&socket, &address) {
        let is_coming = errno == Errno::NOENT && is_young() && dir.is_unsettled();
        if is_coming {
            check_not_ended(dir)?;
        }
        if !(is_coming || errno == Errno::AGAIN) || Instant::now() >= deadline {
            return Err(no_answer(errno));
        }
        sleep(RETRY_PAUSE).await;
    }
    let socket = UnixStream::from_std(StdStream::from(socket)).map_err(ConnectError::Directory)?;
    let mut guardian = Guardian::new(dir.clone(), socket);
    guardian
        .control
        .send(Message::Hello { version: VERSION, token, look })
        .map_err(ConnectError::NoAnswer)?;
    match timeout_at(deadline, guardian.next_message()).await {
        Ok(Some(Message::Welcome { version, .. })) if version != VERSION => {
            Err(ConnectError::Version(version))
        }
        Ok(Some(Message::Welcome {
            guardian: pid, task, kill_deadline, ending, grace, ..
        })) => {
            guardian.state = Glimpse {
                guardian_pid: pid,
                task_pid: task,
                kill_deadline: BootTime::from_nanos(kill_deadline),
                is_ending: ending,
            };
            guardian.grace = Duration::from_nanos(grace);
            Ok(guardian)
        }
        Ok(Some(Message::Refused)) => Err(ConnectError::Refused),
        Ok(_) => Err(ConnectError::NoAnswer(io::ErrorKind::ConnectionReset.into())),
        Err(_) => Err(ConnectError::NoAnswer(io::ErrorKind::TimedOut.into())),
    }
}
