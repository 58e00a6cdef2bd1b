//! Checks of the store and of this machine that must hold after every crash.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use leasehold::internal::domain::status::Status;
use testkit::bench::{self, Bench};
use testkit::machine;
use testkit::polling::until;

/// Runs a test on all engines at once, and then checks what its workers have left.
pub(crate) fn on_engines(test: impl Fn(&Bench) + Sync) {
    bench::on_engines(|bench| {
        test(bench);
        assert_settled(bench);
    });
}

/// The same, on SQLite only.
pub(crate) fn on_sqlite(test: impl Fn(&Bench) + Sync) {
    bench::on_sqlite(|bench| {
        test(bench);
        assert_settled(bench);
    });
}

/// Every history is consistent, and no process of a task is left.
#[track_caller]
pub(crate) fn assert_settled(bench: &Bench) {
    assert_owned(bench);
    assert_histories(bench);
    until_none_is_left(bench);
}

/// A process that belongs to an attempt of a task.
#[derive(Debug, Clone)]
pub(crate) struct TaskProcess {
    pub(crate) pid: u32,
    pub(crate) task_id: String,
    pub(crate) attempt: i32,
}

/// All living processes of the tasks of this bench. Their environment names the task.
pub(crate) fn task_processes(bench: &Bench) -> Vec<TaskProcess> {
    let home = format!("HOME={}", bench.place.dir.path().display());
    let of_task = |pid| {
        let environment = machine::environment(pid);
        let of = |name: &str| environment.iter().find_map(|entry| entry.strip_prefix(name));
        environment.contains(&home).then_some(())?;
        let task_id = of("LEASEHOLD_TASK_ID=")?.to_owned();
        let attempt = of("LEASEHOLD_ATTEMPT=")?.parse().ok()?;
        machine::is_alive(pid).then_some(TaskProcess { pid, task_id, attempt })
    };
    machine::all().filter_map(of_task).collect()
}

/// The guardians of this bench. Each holds the lock of an attempt directory.
pub(crate) fn guardians(bench: &Bench) -> Vec<u32> {
    let place = bench.place.dir.path().to_str().unwrap();
    let holds = |pid: &u32| {
        machine::open(*pid)
            .iter()
            .any(|file| file.starts_with(place) && file.contains("/guard.lock"))
    };
    let found: Vec<u32> = machine::all().filter(|pid| is_guardian(*pid)).filter(holds).collect();
    // Until a task has executed its program, its process looks like the guardian that forked it.
    let is_task = |pid: u32| machine::parent(pid).is_some_and(|parent| found.contains(&parent));
    found.iter().copied().filter(|pid| !is_task(*pid)).collect()
}

/// Whether this process runs the guardian program. The fork server does so too.
pub(crate) fn is_guardian(pid: u32) -> bool {
    machine::words(pid).get(1).is_some_and(|verb| verb == "__guardian")
}

/// Waits until no process of a task and no guardian is left.
#[track_caller]
pub(crate) fn until_none_is_left(bench: &Bench) {
    until(|| {
        let (tasks, guardians) = (task_processes(bench), guardians(bench));
        if tasks.is_empty() && guardians.is_empty() {
            return Ok(());
        }
        // Each look reads all of `/proc`, so it must not repeat too often.
        std::thread::sleep(Duration::from_millis(50));
        Err(format!("guardians {guardians:?}, task processes {tasks:?}"))
    });
}

/// No process belongs to an attempt that is over.
#[track_caller]
pub(crate) fn assert_owned(bench: &Bench) {
    // Reads the store before the processes. An attempt that is over never comes back.
    let tasks: HashMap<_, _> =
        bench.runs().into_iter().map(|task| (task.id.clone(), task)).collect();
    let owned = |process: &TaskProcess| {
        tasks.get(&process.task_id).is_none_or(|task| {
            process.attempt > task.lease_attempts
                || process.attempt == task.lease_attempts && task.status == "running"
        })
    };
    let strays: Vec<_> =
        task_processes(bench).into_iter().filter(|process| !owned(process)).collect();
    let rows: Vec<_> = strays.iter().map(|stray| &tasks[&stray.task_id]).collect();
    let words: Vec<_> = strays.iter().map(|stray| machine::words(stray.pid)).collect();
    assert!(strays.is_empty(), "processes of old attempts: {strays:?} {words:?}: {rows:?}");
}

/// What the store contains about one task.
#[derive(Debug, Default)]
struct Stored {
    status: String,
    attempts: usize,
    has_owner: bool,
    has_expiry: bool,
    has_ended: bool,
    /// How often the task went from one status to another.
    steps: BTreeMap<(String, String), usize>,
}

/// Checks every history: the transitions are allowed, and lead from `queued` to the status of the task. Each claim
/// counts one attempt. A running task has a lease, and an ended task has an end.
#[track_caller]
pub(crate) fn assert_histories(bench: &Bench) {
    // One statement, so that all rows are from the same moment.
    let rows = bench.texts(
        "SELECT run.id || ' ' || run.status || ' ' || run.lease_attempts
             || CASE WHEN run.leased_by IS NULL THEN ' -' ELSE ' owner' END
             || CASE WHEN run.lease_expires_at IS NULL THEN ' -' ELSE ' expiry' END
             || CASE WHEN run.ended_at IS NULL THEN ' -' ELSE ' end' END
             || COALESCE(' ' || transition.previous_status || ' ' || transition.status, '') AS value
         FROM schedule_runs run LEFT JOIN status_transitions transition ON transition.entity_id = run.id",
    );
    let mut tasks: BTreeMap<String, Stored> = BTreeMap::new();
    for row in rows {
        let words: Vec<&str> = row.split(' ').collect();
        let task = tasks.entry(words[0].to_owned()).or_default();
        task.status = words[1].to_owned();
        task.attempts = words[2].parse().unwrap();
        task.has_owner = words[3] == "owner";
        task.has_expiry = words[4] == "expiry";
        task.has_ended = words[5] == "end";
        if let [from, to] = words[6..] {
            *task.steps.entry((from.to_owned(), to.to_owned())).or_default() += 1;
        }
    }
    for (id, task) in &tasks {
        if let Err(wrong) = task.check() {
            panic!("{id}: {wrong}: {task:?} {:?}", bench.steps(id));
        }
    }
}

impl Stored {
    fn check(&self) -> Result<(), &'static str> {
        let holds = |holds: bool, wrong| if holds { Ok(()) } else { Err(wrong) };
        // How often the task left each status, minus how often it reached that status.
        let mut balance: BTreeMap<&str, isize> = BTreeMap::new();
        for ((from, to), times) in &self.steps {
            let is_allowed = Status::parse(from)
                .zip(Status::parse(to))
                .is_some_and(|(from, to)| from.may_become(to));
            holds(is_allowed, "a transition that is not allowed")?;
            *balance.entry(from).or_default() += times.cast_signed();
            *balance.entry(to).or_default() -= times.cast_signed();
        }
        // Every cycle of transitions passes `queued`. So balanced counts mean one connected path.
        *balance.entry("queued").or_default() -= 1;
        *balance.entry(&self.status).or_default() += 1;
        holds(
            balance.values().all(|more| *more == 0),
            "a history that does not lead to the status",
        )?;
        let claims = self.steps.get(&("queued".into(), "running".into()));
        holds(
            claims.copied().unwrap_or(0) == self.attempts,
            "another number of attempts than of claims",
        )?;
        let status = Status::parse(&self.status).ok_or("an unknown status")?;
        if status == Status::Running {
            holds(self.has_owner && self.has_expiry, "running without an owner or an expiry")?;
        }
        if status == Status::Queued {
            holds(!self.has_owner && !self.has_expiry, "queued with an owner or an expiry")?;
        }
        holds(self.has_ended == status.is_terminal(), "an end without a final status, or no end")
    }
}

#[test]
fn the_consistency_check_finds_impossible_histories() {
    let task = |status: &str, attempts, steps: &[(&str, &str, usize)]| Stored {
        status: status.into(),
        attempts,
        has_owner: status != "queued",
        has_expiry: status != "queued",
        has_ended: status != "queued" && status != "running",
        steps: steps.iter().map(|(from, to, n)| ((from.to_string(), to.to_string()), *n)).collect(),
    };
    let (claim, requeue) = (("queued", "running", 2), ("running", "queued", 1));
    let end = ("running", "failed", 1);
    assert_eq!(task("queued", 0, &[]).check(), Ok(()));
    assert_eq!(task("failed", 2, &[claim, requeue, end]).check(), Ok(()));
    assert_eq!(task("running", 2, &[claim, requeue]).check(), Ok(()));
    for wrong in [
        task("completed", 2, &[claim, requeue, end]),
        task("failed", 1, &[claim, requeue, end]),
        task("failed", 2, &[claim, end]),
        task("failed", 2, &[claim, requeue, ("running", "failed", 2)]),
        task("queued", 1, &[("queued", "running", 1)]),
        task("queued", 1, &[("queued", "running", 1), ("failed", "queued", 1), end]),
        Stored { has_owner: false, ..task("running", 2, &[claim, requeue]) },
        Stored { has_ended: false, ..task("failed", 2, &[claim, requeue, end]) },
    ] {
        assert!(wrong.check().is_err(), "{wrong:?}");
    }
}
