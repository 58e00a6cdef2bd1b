//! The rounds of one queue. A round submits tasks, injects faults, waits until every task has ended, and judges them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::places::Engine;
use testkit::polling::check;
use testkit::random::Chance;

use crate::soak::faults::Fault;
use crate::soak::journal::Journal;
use crate::soak::memory::Usage;
use crate::soak::queue::{Queue, Row, until_slowly};
use crate::soak::workload::{LIMIT, Task, add_gated, add_tree_and_batch, submit_wave};

/// Only for rounds whose fault outlasts the lease: a busy machine could lose so short a lease without any fault.
pub(crate) const SHORT_LEASE: Duration = Duration::from_secs(5);
const LONG_LEASE: Duration = Duration::from_secs(90);
const SCHEDULED: &str = "CAST(action_args AS TEXT) LIKE '%scheduled%'";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// Gets every fault.
    Crashing,
    /// Keeps its first worker.
    LongLived,
}

impl Role {
    /// The pace that leaves most of the CPU to others. The memory check needs the most tasks.
    fn time_per_task(self) -> Duration {
        Duration::from_millis(if self == Role::LongLived { 350 } else { 600 })
    }
}

pub(crate) struct Soak {
    pub(crate) queue: Queue,
    pub(crate) role: Role,
    pub(crate) chance: Chance,
    /// The pid of the worker. `None` after a fault that replaces it.
    pub(crate) worker: Option<u32>,
    lease: Duration,
    journal: Journal,
    unread: BufReader<File>,
    /// The outcomes since the last audit.
    outcomes: BTreeMap<String, Row>,
    /// The task that the schedule has submitted in each minute.
    firings: BTreeMap<u64, String>,
    scheduled_since: u64,
    usage: Usage,
    rounds: usize,
    /// The longest round, and its faults.
    slowest: (Duration, Vec<Fault>),
    statuses: BTreeMap<String, usize>,
    injected: BTreeMap<Fault, usize>,
}

fn minute(time: f64) -> u64 {
    time as u64 / 60
}

impl Soak {
    pub(crate) fn new(engine: Engine, role: Role, seed: u64) -> Soak {
        let queue = Queue::new(engine, role == Role::Crashing);
        queue.run(&["limit", "set", LIMIT[0], LIMIT[1]]);
        let schedule = ["schedule", "add", "minutely", "* * * * *", "--overlap", "queue"];
        queue.run(&[&schedule[..], &["--", "sh", "task.sh", "quick", "scheduled"]].concat());
        Soak {
            unread: BufReader::new(File::open(queue.path("journal")).unwrap()),
            queue,
            role,
            chance: Chance::new(seed),
            worker: None,
            lease: LONG_LEASE,
            journal: Journal::default(),
            outcomes: BTreeMap::new(),
            firings: BTreeMap::new(),
            scheduled_since: minute(SystemClock.now()),
            usage: Usage::default(),
            rounds: 0,
            slowest: Default::default(),
            statuses: BTreeMap::new(),
            injected: BTreeMap::new(),
        }
    }

    /// Runs until `end`, and at least until each fault was injected once.
    pub(crate) fn run(mut self, end: Instant, has_failed: &AtomicBool) {
        self.start("start");
        // Leaves finished attempts to damage, and warms the worker up.
        self.round(&[]);
        let mut is_first_pass = true;
        while is_first_pass || Instant::now() < end {
            for faults in self.shuffled_rounds() {
                if has_failed.load(Ordering::Relaxed) {
                    return;
                }
                if is_first_pass {
                    self.round(&faults);
                } else if Instant::now() < end {
                    let began = Instant::now();
                    let next = began + self.role.time_per_task() * self.round(&faults);
                    std::thread::sleep(next.min(end).saturating_duration_since(Instant::now()));
                }
            }
            is_first_pass = false;
            // Pruning keeps `verify` and `backup` cheap. The other store grows, as a store does that nobody prunes.
            if self.role == Role::Crashing && Instant::now() < end {
                self.audit();
                self.queue.run(&["prune", "--older-than", "30s", "--history", "drop"]);
            }
        }
        self.audit();
        self.queue.stop();
        self.read_journal();
        self.print_summary();
        self.usage.judge().unwrap();
    }

    /// `verb` is `start` or `restart`.
    pub(crate) fn start(&mut self, verb: &str) {
        let lease = self.lease.as_secs();
        let line = format!("{verb} -j 6 --lease-ttl {lease} --tick 2s --drain 1s --keep-mib 2");
        self.queue.run(&line.split(' ').collect::<Vec<_>>());
        self.worker = None;
    }

    /// Every fault once. Faults come in pairs, except those that need the short lease.
    fn shuffled_rounds(&mut self) -> Vec<Vec<Fault>> {
        let mut faults = self.faults();
        faults.sort_by_cached_key(|_| self.chance.below(u64::MAX));
        let (long, short): (Vec<_>, Vec<_>) =
            faults.into_iter().partition(|fault| self.needs_short_lease(*fault));
        let mut rounds: Vec<_> = long.chunks(1).chain(short.chunks(2)).map(<[_]>::to_vec).collect();
        // SOAK_FAULTS may leave this queue none.
        rounds.resize(rounds.len().max(1), Vec::new());
        rounds.sort_by_cached_key(|_| self.chance.below(u64::MAX));
        rounds
    }

    fn needs_short_lease(&self, fault: Fault) -> bool {
        self.role == Role::Crashing && fault.outlasts_lease()
    }

    /// Returns the number of its tasks.
    fn round(&mut self, faults: &[Fault]) -> u32 {
        let began = Instant::now();
        self.rounds += 1;
        self.queue.record(&format!("round {} {faults:?}", self.rounds));
        let is_short = faults.iter().any(|fault| self.needs_short_lease(*fault));
        // On SQLite a task keeps running without a lease, so there a lost lease excuses nothing.
        let may_lose_leases = is_short && self.queue.place.engine == Engine::Postgres;
        if may_lose_leases {
            self.queue.record("cause *");
        }
        self.set_lease(if is_short { SHORT_LEASE } else { LONG_LEASE });
        if !may_lose_leases {
            self.queue.record("healed");
        }

        let gate = File::create(self.queue.path("gate")).unwrap();
        gate.lock().unwrap();
        let mut tasks = ["completed", "cancelled"].map(|end| add_gated(&self.queue, end)).to_vec();
        let (gated, doomed) = (tasks[0].id.clone(), tasks[1].id.clone());
        let waves = faults.len().max(1);
        let cancel_in = self.chance.below(waves as u64) as usize;
        for wave in 0..waves {
            let pids = self.queue.until_running(&gated);
            self.check_worker(pids.0);
            if wave == 0 {
                tasks.extend(add_tree_and_batch(&self.queue));
            }
            let filler = if self.role == Role::LongLived { 12 } else { 3 };
            let name = format!("{}-{wave}", self.rounds);
            tasks.extend(submit_wave(&self.queue, &mut self.chance, &name, filler));
            self.chance.wait(200);
            if wave == cancel_in {
                self.queue.run(&["cancel", &doomed]);
            }
            if let Some(fault) = faults.get(wave) {
                self.settle(&tasks);
                self.inject(*fault, &gated, pids);
                *self.injected.entry(*fault).or_default() += 1;
            }
        }
        self.until_ended(&tasks[1..2]);
        gate.unlock().unwrap();
        let rows = self.until_ended(&tasks);
        let tree = &tasks[2].id;
        let is_committed =
            !self.queue.git(&format!("log --branches --oneline -- {tree}")).is_empty();
        if rows[tree].status == "completed" && !is_committed {
            self.fail(tree, "its work is on no branch");
        }
        self.judge(&tasks, rows, may_lose_leases);

        if self.role == Role::LongLived {
            self.usage.sample(self.worker.unwrap(), self.statuses.values().sum());
        }
        if began.elapsed() > self.slowest.0 {
            self.slowest = (began.elapsed(), faults.to_vec());
        }
        tasks.len() as u32
    }

    fn set_lease(&mut self, lease: Duration) {
        if std::mem::replace(&mut self.lease, lease) != lease {
            self.start("restart");
        }
    }

    /// The supervisor would hide a crash that no fault has caused.
    fn check_worker(&mut self, pid: u32) {
        assert_eq!(*self.worker.get_or_insert(pid), pid, "the worker died without a cause");
    }

    /// The rows of these tasks, which must exist. Tells the journal which of them have ended.
    fn settle(&self, tasks: &[Task]) -> BTreeMap<String, Row> {
        let rows = self.rows_of(tasks);
        let ended = rows.iter().filter(|(_, row)| row.has_ended);
        ended.for_each(|(id, _)| self.queue.record(&format!("settled {id}")));
        rows
    }

    fn rows_of(&self, tasks: &[Task]) -> BTreeMap<String, Row> {
        let ids: Vec<&str> = tasks.iter().map(|task| task.id.as_str()).collect();
        let rows = self.queue.rows(&format!("id IN ('{}')", ids.join("', '")));
        let lost: Vec<_> = ids.iter().filter(|id| !rows.contains_key(**id)).collect();
        assert!(lost.is_empty(), "lost: {lost:?}");
        rows
    }

    fn until_ended(&self, tasks: &[Task]) -> BTreeMap<String, Row> {
        until_slowly(|| {
            let mut open = self.rows_of(tasks);
            open.retain(|_, row| !row.has_ended);
            check(open.is_empty(), format!("stuck in round {}: {open:?}", self.rounds))
        });
        self.settle(tasks)
    }

    fn read_journal(&mut self) {
        let mut line = String::new();
        while self.unread.read_line(&mut line).unwrap() > 0 {
            // A task may be writing the rest of the line.
            if line.ends_with('\n') {
                if let Err(wrong) = self.journal.read(&line) {
                    self.fail(line.split_whitespace().nth(1).unwrap_or_default(), wrong);
                }
                line.clear();
            }
        }
        self.unread.seek_relative(-(line.len() as i64)).unwrap();
    }

    fn judge(&mut self, tasks: &[Task], rows: BTreeMap<String, Row>, may_lose_leases: bool) {
        self.read_journal();
        for task in tasks {
            let row = &rows[&task.id];
            let parent = task.after.as_ref().map(|(id, _)| &rows[id]);
            let is_excused = may_lose_leases && row.reason == "run.failed.lease_attempts_exhausted";
            match task.judge(row, parent, &self.journal) {
                Err(wrong) if !is_excused => self.fail(&task.id, &wrong),
                _ => *self.statuses.entry(row.status.clone()).or_default() += 1,
            }
            let _ = fs::remove_file(self.queue.path("alive").join(&task.id));
        }
        self.outcomes.extend(rows);
    }

    fn fail(&self, task: &str, wrong: &str) -> ! {
        let (_, history, _) = self.queue.try_run(&["history", task]);
        panic!("round {}, task {task}: {wrong}\n{history}", self.rounds);
    }

    /// Checks the whole store, the schedule and the log.
    fn audit(&mut self) {
        self.check_schedule();
        let rows = self.queue.rows("TRUE");
        for (id, outcome) in std::mem::take(&mut self.outcomes) {
            assert_eq!(rows.get(&id), Some(&outcome), "the outcome of {id} was lost or changed");
        }
        self.queue.run(&["verify"]);
        let path = self.queue.state.join("worker.log");
        let log = fs::read(&path).unwrap();
        assert!(!String::from_utf8_lossy(&log).contains("panicked"), "the worker has panicked");
        // An hour of the log would not fit on the small disk.
        File::create(path).unwrap();
    }

    /// The schedule has fired in this minute, and never twice in one. A fault may make it miss an earlier minute.
    fn check_schedule(&mut self) {
        let now = minute(SystemClock.now());
        let rows = until_slowly(|| {
            let rows = self.queue.rows(SCHEDULED);
            let minutes: BTreeSet<_> = rows.values().map(|row| minute(row.created_at)).collect();
            let last = minutes.last().max(self.firings.keys().next_back());
            let has_fired = *last.unwrap_or(&self.scheduled_since) >= now;
            let have_ended = rows.values().all(|row| row.has_ended);
            check(has_fired && have_ended, format!("the schedule is stuck: {rows:?}"))?;
            Ok(rows)
        });
        self.read_journal();
        for (id, row) in rows {
            let first = self.firings.entry(minute(row.created_at)).or_insert_with(|| id.clone());
            assert_eq!(*first, id, "the schedule fired twice in a minute");
            let task = Task { id, expected: "completed", after: None };
            if let Err(wrong) = task.judge(&row, None, &self.journal) {
                self.fail(&task.id, &wrong);
            }
        }
    }

    fn print_summary(&self) {
        let Journal { starts, retries, reruns, .. } = self.journal;
        println!(
            "{} {:?}: {} rounds, {} tasks {:?}, {} scheduled\n  \
             {starts} starts, of which {retries} retries and {reruns} reruns after a fault\n  \
             faults {:?}\n  slowest round {:.1?}{}",
            self.queue.place.engine.name(),
            self.role,
            self.rounds,
            self.statuses.values().sum::<usize>(),
            self.statuses,
            self.firings.len(),
            self.injected,
            self.slowest,
            self.usage,
        );
    }
}
