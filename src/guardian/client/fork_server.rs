use std::io::{self, Read};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::net::{Shutdown, shutdown};

use super::StartError;
use super::idle::IdleGuardians;
use crate::guardian::process::fork_server::VERB;
use crate::guardian::protocol::messages::FORK_BYTE;
use crate::process::GuardianProgram;
use crate::process::helper::Child;
use crate::process::os::send_descriptors;

const READY_TIMEOUT: Duration = Duration::from_secs(10);
/// How long dropping the server waits for its exit. After that, the process is reaped later.
const EXIT_TIMEOUT: Duration = Duration::from_millis(100);

/// The client of the fork server, a process that starts guardians. Dropping it leaves the guardians running.
///
/// The guardians then get another parent. In a container, the first process must reap them.
#[derive(Debug)]
pub struct ForkServer {
    pub(crate) program: PathBuf,
    socket: UnixStream,
    child: Child,
    is_gone: AtomicBool,
    pub(crate) idle: Arc<IdleGuardians>,
}

impl ForkServer {
    /// Starts a fork server and waits until it is ready. This blocks for some milliseconds.
    ///
    /// # Errors
    /// The program cannot be executed, or is not a leasehold of this version.
    pub fn start(program: &GuardianProgram) -> Result<ForkServer, StartError> {
        let (socket, theirs) = UnixStream::pair().map_err(StartError::System)?;
        let child = program
            .start(VERB, theirs)
            .map_err(|source| StartError::Program { program: program.path.clone(), source })?;
        let mut server = ForkServer {
            program: program.path.clone(),
            socket,
            child,
            is_gone: AtomicBool::new(false),
            idle: Arc::default(),
        };
        let mut word = [0];
        let ready = server
            .socket
            .set_read_timeout(Some(READY_TIMEOUT))
            .and_then(|()| (&server.socket).read(&mut word));
        if ready.is_ok_and(|length| length == 1) && word == [FORK_BYTE] {
            return Ok(server);
        }
        server.child.kill();
        Err(StartError::Version { program: program.path.clone() })
    }

    /// The process id of the fork server, for people to read.
    pub fn pid(&self) -> u32 {
        self.child.0.id()
    }

    /// Whether a start has failed because the fork server is gone.
    pub fn is_gone(&self) -> bool {
        self.is_gone.load(Ordering::Relaxed)
    }

    /// Starts a guardian with `conversation` as its standard input.
    pub(crate) fn fork(&self, conversation: UnixStream) -> io::Result<()> {
        // A stopped fork server must not block the worker, so this does not wait.
        let sent = send_descriptors(&self.socket, &[FORK_BYTE], &[conversation.as_fd()]);
        if sent.is_err() {
            self.is_gone.store(true, Ordering::Relaxed);
        }
        Ok(sent.map(drop)?)
    }
}

impl Drop for ForkServer {
    fn drop(&mut self) {
        let _ = shutdown(&self.socket, Shutdown::Both);
        self.child.leave(EXIT_TIMEOUT);
    }
}
