//! The main function of a guardian.

use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

use rustix::io::Errno;
use rustix::process::setsid;

use super::cgroup::Cgroup;
use super::clock_now;
use super::ending::wall_micros;
use super::link::Link;
use super::opening::{self, StartOrder};
use super::output::{Order, Output, pipe};
use super::record::Draft;
use super::settling::{SHORT_TASK, make_logs};
use super::task::{Plan, Started};
use super::tree::Tree;
use super::watch::{Kept, Phase, Watch};
use crate::guardian::protocol::files::LogStream;
use crate::guardian::protocol::messages::Message;
use crate::process::os;
use crate::process::start_step::{Failed, StartStep, at};
use crate::process::stretch::stretched_nanos;

/// Runs a guardian to its end.
pub(crate) fn run(socket: &UnixStream) -> ! {
    match serve(socket) {
        Ok(()) => os::exit(0),
        Err((step, errno)) => {
            let errno = u64::from(errno.raw_os_error().unsigned_abs());
            let _ = Message::Failed { step: step.0, errno }.send(socket);
            os::exit(1)
        }
    }
}

fn serve(socket: &UnixStream) -> Result<(), Failed> {
    let order = opening::receive(socket, false)?;
    setsid().map_err(at(StartStep::SESSION))?;
    os::adopt_orphans().map_err(at(StartStep::SESSION))?;
    let mut kept = supervise(order, socket, None)?;
    while let Some(idle) = kept {
        let order = opening::receive(socket, true)?;
        // A signal that came before the task has not cut it short.
        while os::next_sender(&idle.shutdown_signals).is_some() {}
        kept = supervise(order, socket, Some(idle))?;
    }
    Ok(())
}

/// Runs one attempt. Returns what is kept if this guardian stays for another one.
fn supervise(
    order: StartOrder,
    socket: &UnixStream,
    kept: Option<Kept>,
) -> Result<Option<Kept>, Failed> {
    let StartOrder { directory, locks, body, stdin } = order;
    let lock = opening::lock_attempt(directory.as_fd())?;
    let plan = Plan::read(&body).ok_or((StartStep::PROTOCOL, Errno::PROTO))?;
    drop(body);
    let (terms, reuse) = (plan.terms, plan.reuse);

    let in_files = at(StartStep::FILES);
    let draft = Draft::create(directory.as_fd()).map_err(in_files)?;
    let in_watch = at(StartStep::WATCH);
    let (out_pipe, stdout) = pipe().map_err(in_watch)?;
    let (err_pipe, stderr) = pipe().map_err(in_watch)?;
    let mut outputs = [
        Output::new(out_pipe, LogStream::Stdout, terms.log_cap),
        Output::new(err_pipe, LogStream::Stderr, terms.log_cap),
    ];
    let (mut order_of_outputs, mut listener) = (Order::default(), None);
    if !reuse.defers_files {
        make_logs(directory.as_fd(), &mut outputs, &mut order_of_outputs).map_err(in_files)?;
        listener = Some(opening::listener(directory.as_fd()).map_err(in_watch)?);
    }
    let Kept { children, timer, signals, shutdown_signals, connection, buffer, heritage } =
        kept.map_or_else(|| Kept::new(socket, reuse.may_stay), Ok).map_err(in_watch)?;
    let heritage = heritage.filter(|_| reuse.may_stay);
    let cgroup = Cgroup::create(&plan.cgroup);
    if let Some(cgroup) = cgroup.as_ref().filter(|_| !reuse.defers_files) {
        cgroup.link(directory.as_fd());
    }

    // The last check before the start: the worker may have been stopped for hours.
    if clock_now() >= terms.kill_deadline {
        return Err((StartStep::KILL_DEADLINE, Errno::TIMEDOUT));
    }
    let started = plan.start([stdin, stdout, stderr], cgroup.as_ref(), heritage.is_some());
    let Started { pid, loading, memory_limit } = started.map_err(at(StartStep::FORK))?;
    let now = clock_now();
    let mut watch = Watch {
        tree: Tree::new(pid, children, cgroup, terms.forwards_term),
        directory,
        draft,
        outputs,
        order: order_of_outputs,
        locks,
        loading: Some(loading),
        timer,
        timer_at: 0,
        signals,
        shutdown_signals,
        listener,
        link: Some(Link::new(connection)),
        waiting: Default::default(),
        started_at: now,
        timeout_at: terms.timeout.map(|timeout| now.saturating_add(timeout)),
        terms,
        phase: Phase::Running,
        cause: None,
        leader_end: None,
        began_at: 0,
        is_gone: false,
        unkillable: Vec::new(),
        started_micros: wall_micros(),
        earlier_oom_kills: None,
        memory_limit,
        buffer,
        settles_at: Some(now.saturating_add(stretched_nanos(SHORT_TASK))),
        heritage,
    };
    if watch.heritage.is_none() {
        watch.settle();
    }
    watch.run()?;
    Ok(watch.finish(lock))
}
