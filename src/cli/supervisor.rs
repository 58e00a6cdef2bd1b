//! The process behind `leasehold start`. It runs the worker as a child, passes signals on, and restarts it with backoff.
//!
//! It opens no store and has no other job, so it survives what kills a worker.

use std::env;
use std::io;
use std::path::PathBuf;
use std::process::{ExitCode, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::internal::os::OWN_PROGRAM;
use rustix::process::{Pid, Signal, getpid, kill_process};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, Command};
use tokio::signal::unix;
use tracing::{info, warn};

use super::place::{Place, READY, Starter};
use crate::cli::output::failure::Failure;
use crate::cli::output::logging::{self, LogOptions};
use crate::cli::signals::listen;

/// The option that tells a worker that it has a supervisor.
pub(crate) const SUPERVISED: &str = "--supervised";
/// The option with which `leasehold worker` becomes the supervisor.
pub(crate) const BACKGROUND: &str = "--background";
/// The exit code of a supervised worker whose store is unavailable at its start.
pub(crate) const UNAVAILABLE: u8 = 75;
/// How the answer to `leasehold start` begins in that case.
pub(crate) const WAITING: &str = "waiting";

const INITIAL_BACKOFF: Duration = Duration::from_millis(100);
/// Far below the default lease, so that the next worker can still adopt tasks that have a kill deadline.
const MAX_BACKOFF: Duration = Duration::from_secs(5);
/// A worker that has run for this long resets the backoff.
const HEALTHY_AFTER: Duration = Duration::from_secs(10);

struct Supervisor {
    place: Place,
    /// The path of this program. After an upgrade it leads to the new version.
    program: PathBuf,
    /// Where relative paths in the options start.
    directory: Option<PathBuf>,
    /// The `leasehold start` that waits for an answer.
    starter: Option<Starter>,
    orders: Orders,
}

/// How a worker ended.
struct Exit {
    status: ExitStatus,
    /// Why it never became ready, if so.
    problem: Option<String>,
}

/// Supervises workers until one ends in order.
pub(crate) async fn run(place: Place, logs: &LogOptions) -> Result<ExitCode, Failure> {
    // Before the lock: `leasehold stop` may send a signal as soon as it is held.
    let orders = Orders::new()?;
    let _alone = place.take()?;
    let (program, directory) = (env::current_exe()?, env::current_dir().ok());
    logs.start()?;
    let starter = Some(Starter::leave(&place)?);
    Supervisor { place, program, directory, starter, orders }.supervise().await
}

impl Supervisor {
    async fn supervise(&mut self) -> Result<ExitCode, Failure> {
        let (mut backoff, mut last_problem) = (INITIAL_BACKOFF, None);
        loop {
            let (began, is_last) = (Instant::now(), self.orders.last.is_some());
            let exit = self.run_worker().await;
            let code = exit.as_ref().ok().and_then(|exit| exit.status.code());
            if code == Some(0) {
                return Ok(ExitCode::SUCCESS);
            }
            let problem = match exit {
                Ok(Exit { problem: Some(problem), .. }) => problem,
                Ok(Exit { status, .. }) => format!("it exited with {status}"),
                Err(error) => format!("cannot run {}: {error}", self.program.display()),
            };
            if let Some(mut starter) = self.starter.take() {
                if code != Some(UNAVAILABLE.into()) {
                    starter.tell(&problem);
                    return Ok(ExitCode::FAILURE);
                }
                starter.tell(&format!("{WAITING} {problem}"));
            }
            // A worker may have rotated the log.
            let _ = logging::write_to(&self.place.log);
            // With wrong options, 2, no restart would help.
            if is_last || code == Some(2) {
                warn!("the worker is down, and will not be restarted: {problem}");
                return Ok(ExitCode::FAILURE);
            }
            if began.elapsed() >= HEALTHY_AFTER {
                (backoff, last_problem) = (INITIAL_BACKOFF, None);
            }
            if last_problem.as_ref() != Some(&problem) || backoff < MAX_BACKOFF {
                warn!(?backoff, "the worker is down, restarting: {problem}");
            }
            if self.orders.last.is_none() {
                let _ = tokio::time::timeout(backoff, self.orders.next()).await;
            }
            (backoff, last_problem) = ((backoff * 2).min(MAX_BACKOFF), Some(problem));
            match self.orders.last {
                Some(Signal::USR1) => return Ok(ExitCode::SUCCESS),
                Some(_) => info!("starting a last worker, which stops the running tasks"),
                None => {}
            }
        }
    }

    /// Runs one worker to its end. An order from before its start reaches it when it is ready.
    async fn run_worker(&mut self) -> io::Result<Exit> {
        let mut child = self.spawn()?;
        // The worker notices the death of this process by the end of its input.
        let _input = child.stdin.take();
        let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        let send = |order| {
            // A stopped worker would not act. It may also have ended just now.
            let _ = pid.map(|pid| kill_process(pid, order).and(kill_process(pid, Signal::CONT)));
        };
        let is_last = self.orders.last.is_some();
        let mut started = std::pin::pin!(problem_of(child.stderr.take()));
        let problem = loop {
            tokio::select! {
                problem = &mut started => break problem,
                order = self.orders.next() => if !is_last { send(order) },
            }
        };
        if problem.is_none() {
            if let Some(mut starter) = self.starter.take() {
                starter.tell(&format!("{READY} {}", child.id().unwrap_or_default()));
            }
            self.orders.last.filter(|_| is_last).into_iter().for_each(send);
        }
        let problem = problem.filter(|problem| !problem.is_empty());
        loop {
            tokio::select! {
                biased;
                status = child.wait() => return Ok(Exit { status: status?, problem }),
                order = self.orders.next() => send(order),
            }
        }
    }

    fn spawn(&self) -> io::Result<Child> {
        let is_installed = self.program.exists();
        let mut worker = Command::new(if is_installed {
            &self.program
        } else {
            std::path::Path::new(OWN_PROGRAM)
        });
        let mut words: Vec<String> = env::args().skip(1).collect();
        if let Some(word) = words.iter_mut().find(|word| *word == BACKGROUND) {
            *word = SUPERVISED.into();
        }
        if let Some(directory) = self.directory.as_ref().filter(|directory| directory.exists()) {
            worker.current_dir(directory);
        }
        worker
            .args(words)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
    }
}

/// Waits for the worker to start. Returns its error output if it exits instead.
async fn problem_of(stderr: Option<ChildStderr>) -> Option<String> {
    let (mut stderr, mut printed) = (stderr?, Vec::new());
    while stderr.read_buf(&mut printed).await.is_ok_and(|length| length > 0) {
        if printed.ends_with(READY.as_bytes()) {
            return None;
        }
    }
    Some(String::from_utf8_lossy(&printed).trim_start_matches("leasehold: ").trim_end().to_owned())
}

/// Makes this worker take the place of its supervisor if that dies, so that `stop` and `restart` still find it.
pub(crate) fn outlive(place: Place) -> io::Result<()> {
    let wait = move || {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        let lock = place.take();
        if lock.is_err() && matches!(place.worker(), Ok(Some(_))) {
            // `stop` would never find this worker.
            warn!(
                "the supervisor has died and a new one is running: leaving the tasks to its worker"
            );
            let _ = kill_process(getpid(), Signal::USR1);
            return;
        }
        warn!("the supervisor has died, so nothing restarts this worker; run `leasehold restart`");
        // The lock ends with the process.
        std::mem::forget(lock);
    };
    thread::Builder::new().name("leasehold-parent".into()).spawn(wait).map(drop)
}

/// The signals that end a worker.
struct Orders {
    interrupt: unix::Signal,
    terminate: unix::Signal,
    leave: unix::Signal,
    last: Option<Signal>,
}

impl Orders {
    fn new() -> io::Result<Orders> {
        Ok(Orders {
            interrupt: listen(Signal::INT)?,
            terminate: listen(Signal::TERM)?,
            leave: listen(Signal::USR1)?,
            last: None,
        })
    }

    async fn next(&mut self) -> Signal {
        let order = tokio::select! {
            _ = self.interrupt.recv() => Signal::INT,
            _ = self.terminate.recv() => Signal::TERM,
            _ = self.leave.recv() => Signal::USR1,
        };
        *self.last.insert(order)
    }
}
