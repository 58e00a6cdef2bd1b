//! The guardian's main loop: one `poll` over all events.

use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{Errno, fcntl_dupfd_cloexec, read};
use rustix::process::{Pid, getpid, getuid};

use super::clock_now;
use super::link::{Link, Received};
use super::memory_limit::MemoryLimit;
use super::output::{Order, Output};
use super::record::Draft;
use super::tree::Tree;
use crate::domain::ending::EndedBy;
use crate::guardian::protocol::files::RECORD_BYTES;
use crate::guardian::protocol::messages::{Message, VERSION};
use crate::guardian::protocol::spec::Terms;
use crate::process::End;
use crate::process::launch::Loading;
use crate::process::os::{self, Heritage};
use crate::process::start_step::Failed;

/// How many new connections may wait to send their hello. A newer one replaces the oldest.
const MAX_WAITING: usize = 4;

/// The pause before everything is checked again if `poll` fails.
const POLL_RETRY_PAUSE: Duration = Duration::from_millis(10);

/// How far the end of a task has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The end has not begun.
    Running,
    /// The first process has exited. Until then, a shutdown signal still counts as the cause.
    Exited { until: u64 },
    /// The guardian got a shutdown signal, so the task probably did too. A second TERM could interrupt its checkpoint, so
    /// it gets one only at `term_at`, and KILL after another `grace`.
    ShuttingDown { term_at: u64, grace: u64 },
    /// The task has ended by itself. Its leftover processes may finish their output.
    Lingering { term_at: u64 },
    /// TERM was sent. KILL follows at `kill_at`, or earlier if the lease ends first.
    Terminating { kill_at: u64 },
    /// KILL was sent.
    Killing { since: u64, again_at: u64, pause: u64 },
    /// All processes are gone or unkillable. The pipes may still hold output.
    Draining { until: u64 },
}

/// A task and the state of its guardian.
pub(crate) struct Watch {
    /// The kill deadline in here is moved forward when a worker renews.
    pub(crate) terms: Terms,
    pub(crate) tree: Tree,
    pub(crate) directory: OwnedFd,
    pub(crate) draft: Draft,
    /// The standard output and the standard error.
    pub(crate) outputs: [Output; 2],
    pub(crate) order: Order,
    /// The machine locks.
    pub(crate) locks: Vec<OwnedFd>,
    /// `None` once the program runs.
    pub(crate) loading: Option<Loading>,
    pub(crate) timer: OwnedFd,
    /// When the timer goes off.
    pub(crate) timer_at: u64,
    /// Readable when a child has changed its state.
    pub(crate) signals: OwnedFd,
    pub(crate) shutdown_signals: OwnedFd,
    /// Absent while the files are deferred.
    pub(crate) listener: Option<OwnedFd>,
    /// The connection to the worker that the guardian obeys.
    pub(crate) link: Option<Link>,
    /// Connections that have not sent their hello.
    pub(crate) waiting: [Option<Link>; MAX_WAITING],
    pub(crate) started_at: u64,
    pub(crate) timeout_at: Option<u64>,
    pub(crate) phase: Phase,
    /// Who ended the task. `None` while it runs.
    pub(crate) cause: Option<EndedBy>,
    /// How the first process of the task ended.
    pub(crate) leader_end: Option<End>,
    /// When the end of the task began.
    pub(crate) began_at: u64,
    /// Whether no process of the task is left.
    pub(crate) is_gone: bool,
    /// Some of the processes that survived KILL.
    pub(crate) unkillable: Vec<i32>,
    pub(crate) started_micros: u64,
    /// The machine's count of OOM kills near the start of the task. A short task does not pay for reading it.
    pub(crate) earlier_oom_kills: Option<u64>,
    pub(super) memory_limit: Option<MemoryLimit>,
    /// Shared by all reads, so that the main loop allocates no buffers.
    pub(crate) buffer: Box<[u8]>,
    /// When [`settle`](Self::settle) is due. `None` once it is done.
    pub(crate) settles_at: Option<u64>,
    /// Present while this guardian may stay for another attempt.
    pub(crate) heritage: Option<Heritage>,
}

/// The parts of a [`Watch`] that serve one attempt after another.
pub(crate) struct Kept {
    pub(crate) children: OwnedFd,
    pub(crate) timer: OwnedFd,
    pub(crate) signals: OwnedFd,
    pub(crate) shutdown_signals: OwnedFd,
    pub(crate) connection: OwnedFd,
    pub(crate) buffer: Box<[u8]>,
    pub(crate) heritage: Option<Heritage>,
}

impl Kept {
    pub(crate) fn new(socket: &UnixStream, may_stay: bool) -> Result<Kept, Errno> {
        Ok(Kept {
            heritage: may_stay.then(Heritage::read).flatten(),
            children: os::procfs::open_children()?,
            timer: os::boot_timer()?,
            signals: os::child_signals()?,
            shutdown_signals: os::shutdown_signals()?,
            connection: fcntl_dupfd_cloexec(socket, 3)?,
            buffer: vec![0; RECORD_BYTES].into_boxed_slice(),
        })
    }
}

impl Watch {
    /// Runs until the attempt is over.
    pub(crate) fn run(&mut self) -> Result<(), Failed> {
        loop {
            self.set_timer();
            let has_other_news = self.wait();
            self.read_exec_result()?;
            if !has_other_news {
                continue;
            }
            let (directory, [stdout, stderr]) = (self.directory.as_fd(), &mut self.outputs);
            stdout.drain(directory, &mut self.buffer, &mut self.order, stderr.tail.total());
            stderr.drain(directory, &mut self.buffer, &mut self.order, stdout.tail.total());
            if read(&self.timer, &mut self.buffer[..8]).is_ok() {
                self.timer_at = 0;
            }
            // The signals only say that some child has changed.
            if read(&self.signals, &mut *self.buffer).is_ok() {
                self.tree.reap_orphans(self.cause.is_some(), &mut self.buffer);
            }
            // This comes before any order is read: if the task has ended by itself, its result must stand.
            self.check_leader();
            self.receive_orders();
            self.receive_hellos();
            self.accept();
            if self.advance() {
                return Ok(());
            }
            if self.settles_at.is_some_and(|at| clock_now() >= at) {
                self.settle();
            }
        }
    }

    fn set_timer(&mut self) {
        let due = self.next_due().min(self.settles_at.unwrap_or(u64::MAX)).max(1);
        if due == self.timer_at {
            return;
        }
        if os::set_boot_timer(&self.timer, Duration::from_nanos(due)).is_ok() {
            self.timer_at = due;
        }
    }

    /// Waits for any event. Returns false if only the start of the program has news. Otherwise the caller checks
    /// everything, since no read blocks.
    fn wait(&self) -> bool {
        let [stdout, stderr] = &self.outputs;
        let [one, two, three, four] = &self.waiting;
        let mut fds = [
            self.loading.as_ref().map(|loading| &loading.report),
            Some(&self.timer),
            Some(&self.signals),
            Some(&self.shutdown_signals),
            self.listener.as_ref(),
            stdout.pipe.as_ref(),
            stderr.pipe.as_ref(),
            self.link.as_ref().map(|link| &link.socket),
            one.as_ref().map(|link| &link.socket),
            two.as_ref().map(|link| &link.socket),
            three.as_ref().map(|link| &link.socket),
            four.as_ref().map(|link| &link.socket),
        ]
        // The timer stands in for a missing descriptor.
        .map(|fd| PollFd::new(fd.unwrap_or(&self.timer), PollFlags::IN));
        if poll(&mut fds, None).is_err_and(|errno| errno != Errno::INTR) {
            // The kernel lacks memory for the call.
            std::thread::sleep(POLL_RETRY_PAUSE);
        }
        let [start, others @ ..] = fds.map(|fd| !fd.revents().is_empty());
        !start || others.contains(&true)
    }

    /// Reads whether the task's process could execute its program.
    fn read_exec_result(&mut self) -> Result<(), Failed> {
        let Some(loading) = &mut self.loading else { return Ok(()) };
        if !loading.has_executed().inspect_err(|_| self.tree.abandon())? {
            return Ok(());
        }
        self.loading = None;
        if let Some(link) = &self.link {
            link.send(Message::Started {
                guardian: pid_number(getpid()),
                task: pid_number(self.tree.leader),
            });
        }
        Ok(())
    }

    fn receive_orders(&mut self) {
        while let Some(link) = &mut self.link {
            match link.receive() {
                Received::Nothing => return,
                // The worker is gone. The task goes on until the kill deadline.
                Received::Closed => {
                    self.link = None;
                    self.settle();
                }
                // This also works while the task is being stopped, so that the task can use its whole grace. A KILL
                // that was scheduled because of the kill deadline is not postponed.
                Received::Message(Message::Extend { kill_deadline }) => {
                    self.terms.kill_deadline = self.terms.kill_deadline.max(kill_deadline);
                }
                Received::Message(Message::Stop { grace, reason }) => {
                    let cause = if reason == EndedBy::Task { EndedBy::Stop } else { reason };
                    self.stop(cause, grace);
                }
                Received::Message(_) => {}
            }
        }
    }

    fn accept(&mut self) {
        let Some(listener) = &self.listener else { return };
        // The number is limited, so that endless connections cannot block the loop.
        for _ in 0..MAX_WAITING {
            let Ok(socket) = os::accept(listener) else { return };
            // The mode of the directory already keeps other users out. This check still holds if somebody changed the
            // mode.
            if !os::peer_of(&socket).is_ok_and(|peer| peer.user == getuid()) {
                continue;
            }
            self.waiting.rotate_right(1);
            if let Some(link) = self.waiting[0].replace(Link::new(socket)) {
                link.send(Message::Refused);
            }
        }
    }

    /// Reads the hellos of new connections. A connection with the right token replaces the current worker.
    fn receive_hellos(&mut self) {
        // The newest worker connection wins, so the oldest is handled first. After this process was stalled, the older
        // ones may be dead.
        for slot in (0..MAX_WAITING).rev() {
            let Some(mut link) = self.waiting[slot].take() else { continue };
            match link.receive() {
                Received::Nothing => self.waiting[slot] = Some(link),
                Received::Closed => {}
                Received::Message(Message::Hello { token, look, .. })
                    if token == self.terms.token =>
                {
                    link.send(Message::Welcome {
                        version: VERSION,
                        guardian: pid_number(getpid()),
                        task: pid_number(self.tree.leader),
                        kill_deadline: self.terms.kill_deadline,
                        ending: self.cause.is_some(),
                        grace: self.terms.grace,
                    });
                    if !look {
                        self.settle();
                        if let Some(before) = self.link.replace(link) {
                            before.send(Message::Displaced);
                        }
                        self.receive_orders();
                    }
                }
                Received::Message(_) => {
                    link.send(Message::Refused);
                }
            }
        }
    }
}

fn pid_number(pid: Pid) -> u32 {
    pid.as_raw_nonzero().get().unsigned_abs()
}
