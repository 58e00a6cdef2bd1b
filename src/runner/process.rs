//! The process of a runner: starts steps and waits for them.
//!
//! The runner has one thread and no tokio runtime. It adopts all orphans below it, so it can end all processes of a
//! step before the next step starts. Each step has its own session, and dies with the runner.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{Errno, fcntl_dupfd_cloexec, read};
use rustix::process::{Resource, Rlimit, Signal, getpid, getppid, kill_process, setrlimit};
use rustix::time::Timespec;

use super::copies::{OutputCopy, OutputFile};
use crate::agents::{Summary, Turn};
use crate::domain::settings::TaskLimits;
use crate::guardian::process::task::Plan;
use crate::guardian::process::tree::Tree;
use crate::guardian::protocol::extension::{self, Extension};
use crate::guardian::protocol::spec::{Encoder, Terms};
use crate::process::os;
use crate::process::shutdown::result_delay;
use crate::process::spawn::Prepared;
use crate::process::spawn_error::SpawnFault;
use crate::process::stdin::input;
use crate::process::temp_file::OwnedFile;
use crate::process::{End, SpawnError, TaskCommand};

/// How long leftover processes of a step may take to end after TERM.
const LEFTOVER_GRACE: Duration = Duration::from_secs(1);
/// How long killed processes may take to disappear.
const KILL_PATIENCE: Duration = Duration::from_secs(5);
/// The pause before the list of children is read again. The kernel's list can miss some.
const POLL_PAUSE: Duration = Duration::from_millis(10);
/// The size of the buffer for lists of children and for output.
const BUFFER: usize = 16 * 1024;

/// The limits of a step.
pub(crate) struct Limits {
    pub resources: TaskLimits,
    /// When the step is stopped.
    pub until: Option<Instant>,
    /// The time between TERM and KILL.
    pub grace: Duration,
    /// How many bytes of the standard output are kept. All output also goes to the runner's standard output.
    pub kept_stdout: usize,
    /// How many bytes at the end of each output are kept.
    pub kept_tails: usize,
    /// Whether the standard output goes to the runner's standard error instead.
    pub is_stdout_diverted: bool,
    /// Whether [`StepResult::bytes`] is needed.
    pub counts_bytes: bool,
    /// Whether [`StepResult::turn`] is needed.
    pub reads_answer: bool,
}

/// How a step ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StepEnd {
    /// The step ended by itself, and all its processes are gone.
    Exited(End),
    /// The runner was told to stop, so the step has no result.
    Stopped(End),
    /// The step reached its time limit.
    TooLong(End),
    /// The step ended by itself, but some of its processes cannot be killed.
    Unkillable,
}

/// The result of a step.
pub(crate) struct StepResult {
    pub end: StepEnd,
    /// The number of processes that the step left running. They were ended.
    pub leftovers: u64,
    pub stdout: Vec<u8>,
    /// The ends of its outputs: see [`Limits::kept_tails`].
    pub tails: Vec<Vec<u8>>,
    /// The sizes of its standard output and its standard error.
    pub bytes: [usize; 2],
    /// Present if it is an agent that has completed its turn.
    pub turn: Option<Turn>,
}

/// The process of the runner.
pub(crate) struct RunnerProcess {
    /// Readable when the runner is told to stop.
    stop_signals: OwnedFd,
    /// Readable when a child has changed its state.
    child_signals: OwnedFd,
    is_stopped: bool,
    /// When the runner was signalled by another process than its parent, as in a shutdown. The step then probably got the
    /// signal too.
    signalled_at: Option<Instant>,
    is_stopped_by_parent: bool,
    buffer: Box<[u8]>,
    pub output_file: Option<OutputFile>,
    /// When the task's timeout began, and when it would end without an extension.
    timeout: Option<(Instant, Instant)>,
    /// The outputs of the current step that pass through the runner, the standard output first.
    copies: Vec<OutputCopy>,
}

impl RunnerProcess {
    /// Turns this process into a runner, and reads its script from the standard input. After that, no step can read the
    /// script, not even through `/proc`.
    ///
    /// # Errors
    /// When a system call fails.
    pub(crate) fn enter() -> io::Result<(RunnerProcess, Vec<u8>)> {
        os::hold_back_signals();
        os::adopt_orphans()?;
        let mut script = Vec::new();
        File::from(fcntl_dupfd_cloexec(rustix::stdio::stdin(), 3)?).read_to_end(&mut script)?;
        os::become_standard(input(None)?.as_raw_fd(), 0)?;
        let process = RunnerProcess {
            stop_signals: os::end_signals()?,
            child_signals: os::child_signals()?,
            is_stopped: false,
            signalled_at: None,
            is_stopped_by_parent: false,
            buffer: vec![0; BUFFER].into_boxed_slice(),
            output_file: None,
            timeout: None,
            copies: Vec::new(),
        };
        Ok((process, script))
    }

    /// Starts the task's timeout, and returns its end.
    pub(crate) fn start_timeout(&mut self, timeout: Duration) -> Instant {
        let now = Instant::now();
        self.timeout.insert((now, now + timeout)).1
    }

    /// The new end of a time limit, if it is the task's timeout and an edit has extended that.
    fn extended(&self, until: Instant) -> Option<Instant> {
        let (began, _) = self.timeout.filter(|(_, end)| *end == until)?;
        let file = std::env::var_os(extension::VARIABLE)?;
        began.checked_add(Extension::read(rustix::fs::CWD, file.as_ref())?.timeout)
    }

    /// Whether the runner was told to stop.
    pub(crate) fn is_stopped(&mut self) -> bool {
        self.wait(Duration::ZERO);
        self.is_stopped
    }

    /// Waits this long, or until the runner is told to stop. Returns whether it was told to stop.
    pub(crate) fn pause(&mut self, length: Duration) -> bool {
        let until = Instant::now() + length;
        while !self.is_stopped && Instant::now() < until {
            self.wait(until.saturating_duration_since(Instant::now()));
        }
        self.is_stopped()
    }

    /// Runs a step to its end.
    ///
    /// # Errors
    /// When the step could not be started.
    pub(crate) fn run(
        &mut self,
        command: &TaskCommand,
        limits: &Limits,
    ) -> Result<StepResult, SpawnError> {
        let mut file = None;
        let prepared = Prepared::new(command, [], |temp| {
            Ok(file.insert(OwnedFile::create(&temp.contents)?).path().into())
        })?;
        let copies_all = limits.counts_bytes || limits.kept_tails > 0 || self.output_file.is_some();
        let (mut tree, copies) = start(command, &prepared, limits, copies_all)?;
        self.copies = copies;
        // `kill_at` is set only when the step has reached its time limit.
        let (mut is_term_sent, mut kill_at) = (false, None);
        let (began, mut until) = (Instant::now(), limits.until);
        let end = loop {
            // Check the end first: a step that ended by itself keeps its result, even if a signal came since.
            if let Some(end) = tree.leader_end() {
                break end;
            }
            let now = Instant::now();
            if until.is_some_and(|at| now >= at) && !is_term_sent {
                until = until.max(limits.until.and_then(|at| self.extended(at)));
            }
            // A second TERM could interrupt the step's checkpoint.
            let term_at = self.signalled_at.map(|at| at + limits.grace).or(until);
            if !is_term_sent && (self.is_stopped_by_parent || term_at.is_some_and(|at| now >= at)) {
                is_term_sent = true;
                // The guardian or worker that stops the runner also kills it after the grace.
                kill_at = (!self.is_stopped).then(|| now + limits.grace);
                tree.terminate(&mut self.buffer);
            }
            if kill_at.is_some_and(|at| now >= at) {
                tree.kill(&mut self.buffer);
            }
            let due = kill_at.or(term_at.filter(|_| !is_term_sent));
            let patience =
                due.map_or(Duration::from_secs(3600), |due| due.saturating_duration_since(now));
            let patience = if kill_at.is_some() { patience.min(POLL_PAUSE) } else { patience };
            self.wait(patience);
            tree.reap_orphans(false, &mut self.buffer);
        };
        self.pause(result_delay(end.code(), began.elapsed()));
        let end = match (is_term_sent, kill_at) {
            // If only the runner was signalled, its exit code is the task's result, and must not be 0.
            (_, None) if self.signalled_at.is_some() => StepEnd::Stopped(super::STOPPED),
            (true, None) => StepEnd::Stopped(end),
            (true, Some(_)) => StepEnd::TooLong(end),
            (false, _) if self.sweep(&mut tree) => StepEnd::Exited(end),
            (false, _) => StepEnd::Unkillable,
        };
        // After a stop, other processes of the step may still be saving their work. A closed pipe would kill them.
        let is_stopped = matches!(end, StepEnd::Stopped(_) | StepEnd::TooLong(_));
        let until = kill_at.unwrap_or_else(|| Instant::now() + limits.grace);
        self.wait(Duration::ZERO);
        while is_stopped && Instant::now() < until && self.copies.iter().any(|it| it.pipe.is_some())
        {
            self.wait(until.saturating_duration_since(Instant::now()));
        }
        let bytes = [0, 1].map(|at| self.copies.get(at).map_or(0, |copy| copy.bytes));
        let tails = self.copies.iter_mut().map(|copy| std::mem::take(&mut copy.tail).into());
        let tails = tails.collect();
        let (stdout, summary) =
            self.copies.drain(..).next().map(|copy| (copy.kept, copy.summary)).unwrap_or_default();
        let turn = summary.and_then(|summary| summary.finish().into_turn());
        Ok(StepResult { end, leftovers: tree.leftovers, stdout, tails, bytes, turn })
    }

    /// Ends the leftover processes of a step. Returns whether all are gone.
    fn sweep(&mut self, tree: &mut Tree) -> bool {
        let mut until = Instant::now() + LEFTOVER_GRACE;
        if tree.reap_orphans(true, &mut self.buffer) > 0 {
            tree.terminate(&mut self.buffer);
            while tree.reap_orphans(true, &mut self.buffer) > 0 && Instant::now() < until {
                self.wait(POLL_PAUSE);
            }
        }
        until = Instant::now() + KILL_PATIENCE;
        loop {
            let round = tree.kill(&mut self.buffer);
            if round.seen == 0 {
                tree.reap_leader();
                if tree.is_gone() {
                    return true;
                }
            }
            if Instant::now() >= until {
                return false;
            }
            if round.reaped == 0 {
                self.wait(POLL_PAUSE);
            }
        }
    }

    /// Waits until a child changes its state, output arrives, or the runner is told to stop. Passes the output on.
    fn wait(&mut self, patience: Duration) {
        let patience = Timespec::try_from(patience).ok();
        let [stdout, stderr] = [0, 1].map(|at| {
            self.copies.get(at).and_then(|copy| copy.pipe.as_ref()).unwrap_or(&self.child_signals)
        });
        let mut fds = [&self.stop_signals, &self.child_signals, stdout, stderr]
            .map(|fd| PollFd::new(fd, PollFlags::IN));
        if poll(&mut fds, patience.as_ref()).is_err_and(|errno| errno != Errno::INTR) {
            std::thread::sleep(POLL_PAUSE);
        }
        let [stop_signals, child_signals, ..] = fds.map(|fd| !fd.revents().is_empty());
        for copy in &mut self.copies {
            copy.pass_on(&mut self.buffer, &mut self.output_file);
        }
        if child_signals {
            while read(&self.child_signals, &mut *self.buffer).is_ok_and(|length| length > 0) {}
        }
        while stop_signals && let Some(sender) = os::next_sender(&self.stop_signals) {
            self.is_stopped = true;
            if getppid().is_some_and(|parent| parent.as_raw_nonzero().get() == sender) {
                self.is_stopped_by_parent = true;
            } else {
                self.signalled_at.get_or_insert_with(Instant::now);
            }
        }
    }

    /// Ends the runner with the exit code or the signal of a step, as if the step were the task itself.
    pub(crate) fn leave_as(self, end: End) -> ! {
        match end {
            End::Exited(code) => os::exit(code),
            End::Signalled { signal, .. } => {
                // Only the step may write a core file.
                let none = Rlimit { current: Some(0), maximum: Some(0) };
                let _ = setrlimit(Resource::Core, none);
                os::let_signals_through();
                if let Some(signal) = Signal::from_named_raw(signal) {
                    let _ = kill_process(getpid(), signal);
                }
                os::exit(128 + (signal & 127))
            }
            End::Unkillable | End::Lost => os::exit(1),
        }
    }
}

/// Starts the process of a step. When this returns, its program is running.
fn start(
    command: &TaskCommand,
    prepared: &Prepared,
    limits: &Limits,
    copies_all: bool,
) -> Result<(Tree, Vec<OutputCopy>), SpawnError> {
    let setup =
        |step| move |error: io::Error| SpawnError::new(SpawnFault::Setup { step }, Some(error));
    let outputs = setup("setting up its standard streams");
    let duplicate =
        |fd: BorrowedFd<'_>| fcntl_dupfd_cloexec(fd, 3).map_err(|errno| outputs(errno.into()));
    let stdin = input(command.stdin.as_deref()).map_err(&outputs)?;
    let mut stdout = duplicate(match limits.is_stdout_diverted {
        true => rustix::stdio::stderr(),
        false => rustix::stdio::stdout(),
    })?;
    let (mut stderr, mut copies) = (duplicate(rustix::stdio::stderr())?, Vec::new());
    if copies_all || limits.kept_stdout > 0 || limits.reads_answer {
        let mut copy = OutputCopy::insert(&mut stdout, limits.kept_stdout, limits.kept_tails)
            .map_err(&outputs)?;
        copy.summary = limits.reads_answer.then(Summary::default);
        copies.push(copy);
    }
    if copies_all {
        copies.push(OutputCopy::insert(&mut stderr, 0, limits.kept_tails).map_err(&outputs)?);
    }
    let standard = [OwnedFd::from(stdin), stdout, stderr];
    let children =
        os::procfs::open_children().map_err(|errno| setup("watching it")(errno.into()))?;

    let mut encoder = Encoder::new(&Terms { limits: limits.resources, ..Terms::default() });
    encoder.command(None, prepared);
    let plan = Plan::read(&encoder.0)
        .ok_or_else(|| setup("reading its command")(io::ErrorKind::InvalidData.into()))?;
    let started =
        plan.start(standard, None, false).map_err(|errno| setup("creating it")(errno.into()))?;
    let mut tree = Tree::new(started.pid, children, None, false);
    match started.loading.wait() {
        Ok(()) => Ok((tree, copies)),
        Err((step, errno)) => {
            tree.abandon();
            let error = prepared.start_error(step, errno);
            Err(error.unwrap_or_else(|| setup("starting it")(errno.into())))
        }
    }
}
