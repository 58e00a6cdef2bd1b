//! Tasks that record their starts, and checks of their results.

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use testkit::bench::{Bench, Worker, sh};
use testkit::polling::until;

/// Records a start: the task, the attempt, and the pid.
pub(crate) const STARTS: &str = "echo $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT $$ >>starts";

/// Ways in which a task can end by itself, with the exit codes that the store must have.
pub(crate) const ENDS: [(&str, i32); 6] = [
    ("exit 0", 0),
    ("exit 3", 3),
    ("exit 255", 255),
    ("kill -TERM $$", -15),
    ("kill -KILL $$", -9),
    ("kill -SEGV $$", -11),
];

/// A task that prints 1, 2, 3, … until there is the file `go`. Then it prints `end` and executes `end`.
pub(crate) fn counts(go: &str, end: &str) -> TaskApplication {
    sh(format!(
        "{STARTS}; ulimit -c 0; n=0
         while :; do
             m=$((n+20)); while [ $n -lt $m ]; do n=$((n+1)); echo $n; done
             [ ! -e {go} ] || break
             sleep 0.2
         done
         echo end; {end}"
    ))
}

/// Checks that the output of a task from [`counts`] is complete. Returns the last number.
#[track_caller]
pub(crate) fn assert_counted(bench: &Bench, id: &str) -> usize {
    let output = printed(bench, id);
    let lines: Vec<&str> = output.lines().collect();
    let (last, numbers) = lines.split_last().unwrap_or((&"", &[]));
    for (index, line) in numbers.iter().enumerate() {
        assert_eq!(*line, (index + 1).to_string(), "{id}: a gap");
    }
    assert_eq!(*last, "end", "{id}: after {} numbers", numbers.len());
    numbers.len()
}

/// The output of `leasehold logs`.
#[track_caller]
pub(crate) fn printed(bench: &Bench, id: &str) -> String {
    let output = bench.program(["logs", id]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Waits for this number of starts, and returns the pids of the tasks.
#[track_caller]
pub(crate) fn started(bench: &Bench, count: usize) -> Vec<u32> {
    let lines = until(|| {
        let lines = bench.lines("starts");
        if lines.len() == count { Ok(lines) } else { Err(format!("{} started", lines.len())) }
    });
    lines.iter().map(|line| line.rsplit(' ').next().unwrap().parse().unwrap()).collect()
}

pub(crate) fn touch(bench: &Bench, name: &str) {
    std::fs::write(bench.file(name), "").unwrap();
}

/// Waits until each task has ended with its code, and checks that one attempt was enough.
#[track_caller]
pub(crate) fn assert_ended_once(bench: &Bench, ids: &[String], codes: &[i32]) {
    for (id, code) in ids.iter().zip(codes) {
        let (status, reason) = match code {
            0 => ("completed", "run.completed.ok"),
            _ => ("failed", "run.failed.exit_nonzero"),
        };
        let task = bench.until_status(id, status);
        assert_eq!((task.exit_code, task.lease_attempts), (Some(*code), 1));
        assert_eq!(
            bench.steps(id),
            ["queued>running run.started.ok".to_owned(), format!("running>{status} {reason}")]
        );
    }
    assert_eq!(bench.lines("starts").len(), ids.len(), "{:?}", bench.lines("starts"));
}

/// Waits until another worker than `owner` has each of these tasks.
#[track_caller]
pub(crate) fn until_adopted<'a>(
    bench: &Bench,
    ids: impl IntoIterator<Item = &'a String>,
    owner: &str,
) {
    for id in ids {
        until(|| {
            let task = bench.run(id);
            match &task.leased_by {
                Some(by) if by != owner => Ok(()),
                _ => Err(format!("{task:?}")),
            }
        });
    }
}

/// The name of the worker that has a task.
#[track_caller]
pub(crate) fn owner(bench: &Bench, id: &str) -> String {
    bench.run(id).leased_by.expect("the task has an owner")
}

/// The directory of the first attempt of a task.
pub(crate) fn attempt_dir(bench: &Bench, id: &str) -> AttemptDir {
    let store_id = bench.queue().read(&store_id()).unwrap();
    let slots = Slot::paths(&bench.file(".local/state/leasehold"), &store_id).unwrap();
    let find = |slot| {
        AttemptDir::find(slot, id, 1)
            .unwrap()
            .or_else(|| AttemptDir::find_kept(slot, id, 1).unwrap())
    };
    slots.iter().find_map(|slot| find(slot)).expect("the task was started")
}

/// The name of a worker, from its log.
pub(crate) fn name(worker: &Worker) -> String {
    let log = worker.log();
    let line = log.lines().find(|line| line.contains("ready")).expect("the worker is ready");
    let (_, name) = line.split_once("worker=").unwrap();
    name.split(' ').next().unwrap().trim_matches('"').to_owned()
}
