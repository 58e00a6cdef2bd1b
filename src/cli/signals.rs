//! What stops a wait, a worker or a server: signals, and the end of its parent. A closed terminal stops only a wait.

use std::fs::File;
use std::future::poll_fn;
use std::io;
use std::task::Poll;
use std::thread;
use std::time::{Duration, Instant};

use leasehold::internal::process::signals::is_ignored;
use leasehold::internal::without_losing;
use rustix::process::{self, getpid, kill_process};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tracing::warn;

use super::place::Place;
use crate::cli::output::failure::Failure;
use crate::cli::output::logging;

/// In a shutdown, a supervised worker gets SIGTERM from the system and again from its supervisor, within this time.
const DUPLICATE_WINDOW: Duration = Duration::from_secs(2);

/// The signals with which a user or a terminal ends a command.
pub(crate) const INTERRUPTS: [process::Signal; 3] =
    [process::Signal::INT, process::Signal::TERM, process::Signal::HUP];

/// Catches a signal from now on.
#[expect(clippy::disallowed_methods, reason = "this is its replacement")]
pub(crate) fn listen(number: process::Signal) -> io::Result<Signal> {
    without_losing(number, || signal(SignalKind::from_raw(number.as_raw())))
}

/// Waits for a signal that would end this program.
pub(crate) fn interrupted() -> io::Result<impl Future<Output = ()>> {
    let heard = INTERRUPTS.into_iter().filter(|number| !is_ignored(*number));
    let mut signals = heard.map(listen).collect::<io::Result<Vec<_>>>()?;
    Ok(poll_fn(move |context| {
        let came = signals.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
        if came { Poll::Ready(()) } else { Poll::Pending }
    }))
}

/// Makes this worker leave its tasks to the next one when standard input is closed.
pub(crate) fn end_with_parent() -> io::Result<()> {
    after_parent(|| {
        let _ = kill_process(getpid(), process::Signal::USR1);
    })
}

/// Calls `then` when standard input is closed.
pub(crate) fn after_parent(then: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let wait = || {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        then();
    };
    thread::Builder::new().name("leasehold-parent".into()).spawn(wait).map(drop)
}

/// Waits until the terminal is closed, and says how the worker goes on.
async fn hung_up(hangup: &mut Option<Hangup>) {
    match hangup {
        Some(Hangup { signal, place, alone }) => {
            signal.recv().await;
            if alone.is_none() {
                *alone = place.take().ok();
            }
            let end = match alone {
                Some(_) => "leasehold stop".to_owned(),
                None => format!("kill {}", std::process::id()),
            };
            let log = place.log.display();
            let say = || {
                warn!(
                    "the terminal was closed: the worker keeps running and logs to {log}; stop it with `{end}`"
                );
            };
            say();
            if logging::leave_pipe() {
                say();
            }
        }
        None => std::future::pending().await,
    }
}

/// What happens when the terminal is closed.
struct Hangup {
    signal: Signal,
    /// Where the log then continues, and where `leasehold stop` looks for the worker.
    place: Place,
    /// The lock of that place, unless another worker has it.
    alone: Option<File>,
}

pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
    /// Tells the worker to leave its tasks to the next one.
    leave: Signal,
    /// Only a worker in a terminal has one.
    hangup: Option<Hangup>,
    /// What [`Signals::next`] has returned while the worker was starting.
    pub(crate) pending: Option<bool>,
    is_supervised: bool,
    /// How many times SIGTERM has arrived, and when it last did.
    terminated: (u32, Instant),
}

impl Signals {
    pub(crate) fn new(place: Option<Place>, is_supervised: bool) -> Result<Signals, Failure> {
        // Under `nohup` and without a terminal, as under a service manager, SIGHUP keeps its meaning.
        let has_terminal = File::open("/dev/tty").is_ok() && !is_ignored(process::Signal::HUP);
        let hangup = match place.filter(|_| has_terminal) {
            Some(place) => {
                logging::outlive_terminal(place.log.clone());
                Some(Hangup { signal: listen(process::Signal::HUP)?, place, alone: None })
            }
            None => None,
        };
        Ok(Signals {
            interrupt: listen(process::Signal::INT)?,
            terminate: listen(process::Signal::TERM)?,
            leave: listen(process::Signal::USR1)?,
            hangup,
            pending: None,
            is_supervised,
            terminated: (0, Instant::now()),
        })
    }

    /// Waits for an order to stop. Returns whether the tasks are left to the next worker.
    pub(crate) async fn next(&mut self) -> bool {
        if let Some(is_left) = self.pending.take() {
            return is_left;
        }
        loop {
            tokio::select! {
                _ = self.interrupt.recv() => return false,
                _ = self.terminate.recv() => {
                    let (count, at) = self.terminated;
                    self.terminated = (count + 1, Instant::now());
                    if !(self.is_supervised && count == 1 && at.elapsed() < DUPLICATE_WINDOW) {
                        return false;
                    }
                }
                _ = self.leave.recv() => return true,
                () = hung_up(&mut self.hangup) => {}
            }
        }
    }
}
