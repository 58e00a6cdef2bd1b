//! Starts a guardian and its task.

use std::ffi::OsString;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream as StdStream;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use rustix::io::Errno;
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::attempt_dir::descriptor;
use super::fork_server::ForkServer;
use super::idle::IdleGuardians;
use super::{AttemptDir, BootTime, Glimpse, Guardian, GuardianSpec, StartError};
use crate::guardian::protocol::files::TASK_FILE;
use crate::guardian::protocol::messages::{Message, NO_STDIN, VERSION};
use crate::guardian::protocol::spec::{Encoder, MAX_SPEC_BYTES, Reuse, Terms};
use crate::off_thread::off_thread;
use crate::process::boot_time::nanos;
use crate::process::leader::reap_stragglers;
use crate::process::os::send_descriptors;
use crate::process::spawn::Prepared;
use crate::process::start_step::StartStep;
use crate::process::{TempFile, disk};

/// How long after the kill deadline a guardian may take to report that it has passed.
const ANSWER_DELAY: Duration = Duration::from_secs(2);
/// How long the start of a task without a kill deadline may take. The fork server may be frozen.
const KEPT_START_TIMEOUT: Duration = Duration::from_secs(300);
/// A guardian that has held a larger spec is not used again. Its memory would count as that of later tasks.
const SMALL_SPEC: usize = 64 << 10;

/// A guardian that waits for its spec. Dropping this starts no task.
pub struct Begun {
    program: PathBuf,
    prepared: Prepared,
    body: Vec<u8>,
    socket: StdStream,
    idle: Weak<IdleGuardians>,
}

impl Begun {
    /// Finds the program of the task and starts a guardian. This blocks on the file system.
    ///
    /// # Errors
    /// No guardian was started.
    pub fn new(
        server: &ForkServer,
        dir: &AttemptDir,
        spec: &GuardianSpec,
    ) -> Result<Begun, StartError> {
        Begun::with(server, dir, spec, spec.inherited.clone(), None, false, None)
    }

    /// Like [`new`](Self::new), but uses the `idle` guardian if there is one. `inherited` replaces the spec's field, which
    /// saves a copy. With `may_stay`, the guardian may be [released](Guardian::release) for another attempt. `memory` is the
    /// parent of a memory cgroup, with a limit in bytes.
    pub(crate) fn with(
        server: &ForkServer,
        dir: &AttemptDir,
        spec: &GuardianSpec,
        inherited: Vec<(OsString, OsString)>,
        memory: Option<(PathBuf, u64)>,
        may_stay: bool,
        idle: Option<StdStream>,
    ) -> Result<Begun, StartError> {
        reap_stragglers();
        // The guardian checks this again right before it starts the task.
        if BootTime::now() >= spec.kill_deadline {
            return Err(StartError::DeadlinePassed);
        }
        let mut prepared =
            Prepared::new(&spec.command, inherited, |file| write_temp_file(dir, file))?;
        // If the guardian is killed, the task's processes are found by these variables.
        for (name, value) in dir.process_marks() {
            prepared.env.insert(name.into(), value.into());
        }
        let body = encode(dir, spec, &prepared, memory, may_stay)?;
        prepared.drop_environment();
        if body.len() as u64 > MAX_SPEC_BYTES {
            // The kernel would refuse it with the same error.
            return Err(prepared.exec_error(Errno::TOOBIG.into()).into());
        }
        // An idle guardian may have been killed.
        let socket =
            match idle.filter(|idle| open_conversation(idle, dir, spec, body.len()).is_ok()) {
                Some(socket) => socket,
                None => {
                    let (socket, theirs) = StdStream::pair().map_err(StartError::System)?;
                    open_conversation(&socket, dir, spec, body.len())?;
                    server.fork(theirs).map_err(StartError::System)?;
                    socket.set_nonblocking(true).map_err(StartError::System)?;
                    socket
                }
            };
        let idle = Arc::downgrade(&server.idle);
        Ok(Begun { program: server.program.clone(), prepared, body, socket, idle })
    }

    /// Makes the guardian start the task. Pass the same `dir` and `spec` as to [`new`](Self::new).
    ///
    /// Call this inside a tokio runtime with IO and time enabled. When it returns, the task runs its program. If the
    /// future is dropped earlier, [`connect`](Guardian::connect) tells whether the task was started.
    ///
    /// # Errors
    /// The task does not run, but see [`StartError::Died`]. The directory can be removed.
    pub async fn tell(self, dir: &AttemptDir, spec: &GuardianSpec) -> Result<Guardian, StartError> {
        let Begun { program, prepared, body, socket, idle } = self;
        let socket = UnixStream::from_std(socket).map_err(StartError::System)?;
        let mut guardian = Guardian::new(dir.clone(), socket);
        // A guardian starts nothing after the kill deadline, so there is no reason to wait longer.
        let patience = match spec.kill_deadline {
            BootTime::NEVER => KEPT_START_TIMEOUT,
            deadline => deadline.saturating_since(BootTime::now()).saturating_add(ANSWER_DELAY),
        };
        let answer =
            timeout(patience, send_spec(&mut guardian, &body, spec.command.stdin.as_deref())).await;
        match answer.unwrap_or(None) {
            Some(Message::Started { guardian: pid, task }) => {
                let kill_deadline = spec.kill_deadline;
                guardian.state =
                    Glimpse { guardian_pid: pid, task_pid: task, kill_deadline, is_ending: false };
                guardian.grace = spec.grace;
                guardian.idle = idle;
                Ok(guardian)
            }
            Some(Message::Failed { step, errno }) => {
                guardian.wait_for_exit().await;
                // This looks at the files again to find the exact cause.
                let failure = off_thread(move || failure(program, &prepared, step, errno)).await;
                Err(failure.unwrap_or_else(StartError::System))
            }
            _ => {
                guardian.wait_for_exit().await;
                Err(StartError::Died { program })
            }
        }
    }
}

/// Sends the spec and the standard input, and waits for the answer.
async fn send_spec(guardian: &mut Guardian, body: &[u8], stdin: Option<&[u8]>) -> Option<Message> {
    // If the guardian stops reading, its answer says why.
    if guardian.write_all(body).await.is_ok()
        && let Some(bytes) = stdin
    {
        let _ = guardian.write_all(bytes).await;
    }
    guardian.next_message().await
}

/// Writes the temporary file of the command. The guardian removes it at the end.
fn write_temp_file(dir: &AttemptDir, file: &TempFile) -> io::Result<PathBuf> {
    // The path must be absolute, since the task may have another working directory.
    let path = std::path::absolute(dir.path())?.join(TASK_FILE);
    disk::write(&path, &file.contents)?;
    Ok(path)
}

fn encode(
    dir: &AttemptDir,
    spec: &GuardianSpec,
    prepared: &Prepared,
    memory: Option<(PathBuf, u64)>,
    may_stay: bool,
) -> Result<Vec<u8>, StartError> {
    let mut encoder = Encoder::new(&Terms {
        token: dir.token().map_err(StartError::System)?,
        kill_deadline: spec.kill_deadline.as_nanos(),
        grace: nanos(spec.grace),
        lease_grace: nanos(spec.lease_grace),
        timeout: spec.timeout.map(nanos),
        limits: spec.limits,
        no_new_privileges: spec.no_new_privileges,
        forwards_term: spec.forwards_term,
        log_cap: dir.log_cap(),
    });
    encoder.command(spec.command.cwd.as_deref(), prepared);
    let cgroup = spec.cgroup.as_ref().map(|parent| parent.join(dir.cgroup_name()));
    encoder.string(&[cgroup.unwrap_or_default().as_os_str().as_bytes()]);
    let may_stay = may_stay && encoder.0.len() <= SMALL_SPEC;
    encoder.reuse(Reuse { may_stay, defers_files: dir.is_deferred() });
    if let Some((parent, bytes)) = memory {
        encoder.string(&[parent.join(dir.cgroup_name()).as_os_str().as_bytes()]);
        encoder.number(bytes);
    }
    Ok(encoder.0)
}

/// Sends the first message with the descriptors. This never blocks, since the socket is empty.
fn open_conversation(
    socket: &StdStream,
    dir: &AttemptDir,
    spec: &GuardianSpec,
    body: usize,
) -> Result<(), StartError> {
    let directory = descriptor(dir.path()).map_err(StartError::System)?;
    let mut descriptors = vec![directory.as_fd()];
    descriptors.extend(spec.locks.iter().map(OwnedFd::as_fd));
    let stdin = spec.command.stdin.as_ref().map_or(NO_STDIN, |bytes| bytes.len() as u64);
    let message = Message::Open {
        version: VERSION,
        body: body as u64,
        stdin,
        descriptors: descriptors.len() as u64,
    };
    let sent = send_descriptors(socket, &message.to_bytes(), &descriptors);
    sent.map(drop).map_err(|errno| StartError::System(errno.into()))
}

fn failure(program: PathBuf, prepared: &Prepared, step: u64, errno: u64) -> StartError {
    let errno = Errno::from_raw_os_error(i32::try_from(errno).unwrap_or(0));
    match StartStep(step) {
        StartStep::KILL_DEADLINE => StartError::DeadlinePassed,
        StartStep::LOCK if errno == Errno::WOULDBLOCK => StartError::Locked,
        StartStep::SEALED if matches!(errno, Errno::NOENT | Errno::EXIST) => StartError::Sealed,
        step => match prepared.start_error(step, errno) {
            Some(error) => StartError::Task(error),
            None => StartError::Version { program },
        },
    }
}
