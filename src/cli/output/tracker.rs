//! Shows the progress of long work on a terminal, and says what it has done after SIGINT or SIGTERM.
//!
//! That takes a thread, since the command's own may be computing or waiting for input.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use leasehold::Queue;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{Deferral, Meter, Reading, Stage, die_of, metered};

use super::failure;
use super::progress::ProgressLine;

/// Shorter work shows nothing.
const QUIET: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How long a signal waits for the answer to a write. Another signal ends the wait.
const GRACE: Duration = Duration::from_secs(3);

/// Tracks work until it is dropped. After a signal the process dies of it, at the latest in the drop.
pub(crate) struct Tracker {
    pub(crate) meter: Meter,
    thread: Option<(mpsc::Sender<()>, JoinHandle<()>)>,
}

impl Tracker {
    /// For a change of tasks, with verbs such as `cancelling` and `cancelled`.
    pub(crate) fn of_change(doing: &'static str, done: &'static str) -> Tracker {
        Tracker::start(Some(doing), Some(done))
    }

    /// For work that has nothing to count.
    pub(crate) fn of_work(doing: &'static str) -> Tracker {
        Tracker::start(Some(doing), None)
    }

    /// Without `doing` there is no line, and without `done` no message.
    pub(crate) fn start(doing: Option<&'static str>, done: Option<&'static str>) -> Tracker {
        let meter = Meter::new(|| Deferral::noted().is_some());
        let (own, deferral, (running, ended)) = (meter.clone(), Deferral::begin(), mpsc::channel());
        let track = move || track(&own, deferral, &ended, doing, done);
        // Without a thread the work goes on untracked.
        let thread = thread::Builder::new().name("leasehold-track".into()).spawn(track).ok();
        Tracker { meter, thread: thread.map(|thread| (running, thread)) }
    }

    /// The same queue, whose work is tracked.
    pub(crate) fn on(&self, queue: &Queue) -> Queue {
        metered(queue, &self.meter)
    }
}

impl Drop for Tracker {
    fn drop(&mut self) {
        if let Some((running, thread)) = self.thread.take() {
            drop(running);
            let _ = thread.join();
        }
    }
}

fn track(
    meter: &Meter,
    deferral: Deferral,
    ended: &mpsc::Receiver<()>,
    doing: Option<&str>,
    done: Option<&str>,
) {
    let (began, mut line) = (Instant::now(), ProgressLine::default());
    let goes_on = || ended.recv_timeout(LOOK_EVERY) == Err(RecvTimeoutError::Timeout);
    while goes_on() && Deferral::noted().is_none() {
        if let Some(doing) = doing.filter(|_| began.elapsed() >= QUIET) {
            let Reading { stage, passed, total, .. } = meter.reading();
            let label = match stage {
                Stage::Selecting => "selecting",
                Stage::Checking => "checking",
                Stage::Starting | Stage::Storing => doing,
            };
            line.draw_count(label, passed, total, began.elapsed());
        }
    }
    let (first, deadline) = (Deferral::noted(), Instant::now() + GRACE);
    let may_wait = || first.is_some() && Deferral::noted() == first && Instant::now() < deadline;
    while may_wait() && meter.reading().open_writes > 0 && goes_on() {}
    // From here on a signal kills at once, even if standard error is blocked.
    drop((deferral, line));
    if let Some((signal, _)) = Deferral::noted() {
        done.iter().for_each(|done| failure::say(&account(&meter.reading(), done)));
        die_of(signal);
        // The first process of a container cannot die of its own signal.
        std::process::exit(128 + signal.as_raw());
    }
}

fn account(reading: &Reading, done: &str) -> String {
    let Reading { stored, passed, total, .. } = *reading;
    let tasks = match stored {
        0 => format!("no task was {done}"),
        1 => format!("1 task was {done}"),
        _ => format!("{} were {done}", plural(stored, "task")),
    };
    let advice = reading.advice.as_deref().unwrap_or("run the same command again for the rest");
    match (reading.open_writes > 0 || reading.has_failed, stored) {
        (true, 0) => format!(
            "interrupted before the store answered: `leasehold list` shows whether any task was {done}"
        ),
        (true, _) => format!(
            "interrupted before the store answered: at least {tasks}; `leasehold list` shows whether more were"
        ),
        (false, 0) => format!("interrupted: {tasks}"),
        (false, _) if (1..=passed).contains(&total) => format!("interrupted at the end: {tasks}"),
        (false, _) => format!("interrupted: {tasks}; {advice}"),
    }
}
