//! The worker of `leasehold start`, and a task that shows how often it started.

use std::process::{Command, Output};

use testkit::bench::Bench;
use testkit::machine;
use testkit::polling::{check, until};

use crate::worker::support::printed;

/// Writes its process id to `starts`, and runs until the file `go` exists.
pub(crate) const JOB: &str =
    "echo $$ >> starts; while [ -e starts ] && [ ! -e go ]; do sleep 0.1; done";

/// A supervisor with its worker. Dropping this stops both.
pub(crate) struct Background {
    stop: Command,
    /// What `start` has printed.
    pub started: Output,
}

impl Background {
    pub(crate) fn start(bench: &Bench, options: &[&str]) -> Background {
        Background::on(bench, &bench.place.url, options)
    }

    pub(crate) fn on(bench: &Bench, url: &str, options: &[&str]) -> Background {
        let started = bench.program(["start", "--store", url]).args(options).output().unwrap();
        assert!(started.status.success(), "{started:?}");
        Background { stop: bench.program(["stop", "--now", "--store", url]), started }
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.stop.output();
    }
}

/// Waits until the only running task has a worker and a guardian, and returns their process ids.
#[track_caller]
pub(crate) fn worker_and_guardian(bench: &Bench) -> (u32, u32) {
    until(|| {
        let runs = printed(bench, &["runs", "--json"]);
        let parsed: serde_json::Value = serde_json::from_str(&runs).unwrap();
        let pid = |name: &str| u32::try_from(parsed[0][name].as_u64()?).ok();
        pid("worker_pid").zip(pid("guardian_pid")).ok_or(runs)
    })
}

/// Waits until [`JOB`] has started so often, and returns the process of the last start.
#[track_caller]
pub(crate) fn until_started(bench: &Bench, times: usize) -> u32 {
    until(|| {
        let starts = bench.lines("starts");
        check(starts.len() == times, format!("{starts:?}"))
            .map(|()| starts[times - 1].parse().unwrap())
    })
}

/// Kills a process, and waits until all its threads have released their files.
#[track_caller]
pub(crate) fn kill_and_wait(pid: u32) {
    machine::kill(pid);
    until(|| check(machine::thread_states(pid).iter().all(|state| *state == 'Z'), "it is alive"));
}

/// Lets [`JOB`] end, and checks how often it has started.
#[track_caller]
pub(crate) fn assert_completes(bench: &Bench, id: &str, starts: usize) {
    std::fs::write(bench.file("go"), "").unwrap();
    bench.until_status(id, "completed");
    assert_eq!(bench.lines("starts").len(), starts, "{:?}", bench.steps(id));
    bench.assert_consistent();
}
