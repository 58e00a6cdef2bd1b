//! Many short tasks under guardians leak nothing. The tests also print the rate.
//!
//! `cargo test` runs 1,000 tasks on each engine; with `LEASEHOLD_ROUNDS` set, 10,000. No test depends on the rates;
//! `cargo bench --bench guardians` measures them with optimization.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use testkit::bench::{Bench, Worker, command, on_engines, on_postgres, on_sqlite};
use testkit::machine::{children, count, is_alive};
use testkit::polling::{PATIENCE, check, until};

const AT_ONCE: usize = 16;

fn tasks() -> usize {
    if std::env::var_os("LEASEHOLD_ROUNDS").is_some() { 10_000 } else { 1000 }
}

/// The directories with this name in all slots.
fn slot_directories(bench: &Bench, name: &str) -> Vec<PathBuf> {
    let below = |dir: PathBuf| fs::read_dir(dir).into_iter().flatten().flatten();
    let stores = below(bench.file(".local/state/leasehold"));
    let slots = stores.flat_map(|store| below(store.path()));
    slots.map(|slot| slot.path().join(name)).filter(|place| place.is_dir()).collect()
}

fn entries(bench: &Bench, name: &str) -> usize {
    let count = |place: PathBuf| fs::read_dir(place).map_or(0, Iterator::count);
    slot_directories(bench, name).into_iter().map(count).sum()
}

/// The resources that a worker holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Held {
    descriptors: usize,
    threads: usize,
    children: usize,
    runs: usize,
}

impl Held {
    fn now(bench: &Bench, worker: &Worker) -> Held {
        let pid = worker.pid();
        Held {
            descriptors: count(pid, "fd"),
            threads: count(pid, "task"),
            children: children(pid).len(),
            runs: entries(bench, "runs"),
        }
    }

    /// Waits until no task runs and the numbers no longer change.
    fn at_rest(bench: &Bench, worker: &Worker) -> Held {
        let mut last = Held::now(bench, worker);
        until(|| {
            let before = std::mem::replace(&mut last, Held::now(bench, worker));
            // The fork server and the prober are the only children that stay.
            let rests = (last.children, last.runs) == (2, 0) && last == before;
            if rests { Ok(last) } else { Err(format!("{last:?}")) }
        })
    }
}

/// Runs so many tasks and returns how many ended per second.
fn run(bench: &Bench, worker: &Worker, tasks: usize) -> f64 {
    bench.submit_all(&vec![command("true", &[]); tasks]);
    let began = Instant::now();
    let mut left = tasks;
    while left > 0 {
        // The time limit of `until` begins again with each task that ends.
        left = until(|| {
            // A worker holds only the resources of its running tasks, and of ended ones until their end is stored. A slow look
            // may count others too, so one good look of five is enough.
            let within = |now: Held| {
                now.runs <= 2 * AT_ONCE
                    && now.children <= 2 * AT_ONCE
                    && now.descriptors < 100 + 8 * AT_ONCE
            };
            let looks = std::iter::repeat_with(|| Held::now(bench, worker)).take(5);
            let beyond: Vec<_> = looks.take_while(|now| !within(*now)).collect();
            assert!(beyond.len() < 5, "{beyond:?}");
            // Constant looks would slow the tasks down.
            std::thread::sleep(Duration::from_millis(200));
            let statuses = bench.statuses();
            let ended = statuses.get("completed").copied().unwrap_or(0);
            let open = statuses.values().sum::<usize>() - ended;
            if open < left { Ok(open) } else { Err(format!("{statuses:?}")) }
        });
    }
    tasks as f64 / began.elapsed().as_secs_f64()
}

#[test]
fn many_short_tasks_leak_nothing() {
    on_engines(|bench| {
        let at_once = AT_ONCE.to_string();
        let worker = bench.worker(&["--concurrency", &at_once, "--log", "warn"]);
        run(bench, &worker, 100);
        let before = Held::at_rest(bench, &worker);
        let quarter = tasks() / 4;
        for _ in 0..4 {
            let rate = run(bench, &worker, quarter);
            let after = until(|| match Held::at_rest(bench, &worker) {
                after if after.descriptors <= before.descriptors => Ok(after),
                after => Err(format!("before {before:?}, now {after:?}")),
            });
            println!("{}: {rate:.0} a second under guardians, {after:?}", bench.engine());
        }
        // Threads without work leave after ten seconds.
        until(|| {
            let threads = count(worker.pid(), "task");
            if threads <= before.threads { Ok(()) } else { Err(format!("{threads} threads")) }
        });

        let all = 100 + 4 * quarter;
        assert_eq!(entries(bench, "kept"), all, "one kept directory for each task");
        let attempts = "SELECT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs";
        assert_eq!(bench.texts(attempts), vec!["1"; all]);
        let once_each = [
            ("queued>running run.started.ok".to_owned(), all),
            ("running>completed run.completed.ok".to_owned(), all),
        ];
        assert_eq!(bench.changes(), BTreeMap::from(once_each));

        drop(worker);
        // For comparison, print the rate without guardians.
        bench.submit_all(&vec![command("true", &[]); quarter]);
        let began = Instant::now();
        bench.work(&["--until-empty", "--concurrency", &at_once, "--supervision", "direct"]);
        let rate = quarter as f64 / began.elapsed().as_secs_f64();
        println!("{}: {rate:.0} a second as direct children", bench.engine());
    });
}

#[test]
fn claims_and_completions_do_not_scan_a_table_without_statistics() {
    const RUN: usize = 20;
    const WAITING: usize = 1000;
    on_postgres(|bench| {
        let mut elsewhere = command("true", &[]);
        elsewhere.required_capabilities.push("elsewhere".into());
        bench.submit(&elsewhere);
        bench.place.raw().run("ALTER TABLE schedule_runs SET (autovacuum_enabled = off)");
        bench.submit_all(&vec![elsewhere; WAITING]);
        bench.submit_all(&vec![command("true", &[]); RUN]);
        bench.work(&["--until-empty", "-j", "1"]);
        let counted = |column: &str| -> usize {
            let sql = format!(
                "SELECT {column}::text AS value FROM pg_stat_user_tables WHERE relid = 'schedule_runs'::regclass"
            );
            bench.texts(&sql)[0].parse().unwrap()
        };
        // The server adds up what a connection has done when the connection ends.
        until(|| check(counted("n_tup_upd") >= 2 * RUN, "the worker is not counted yet"));
        let scanned = counted("seq_tup_read");
        assert!(scanned < RUN * WAITING / 2, "{scanned} rows were scanned");
    });
}

#[test]
fn a_fork_server_that_was_killed_while_idle_costs_no_attempt() {
    on_sqlite(|bench| {
        let worker = bench.worker(&[]);
        let server = until(|| {
            let found = children(worker.pid()).into_iter().find(is_fork_server);
            found.ok_or_else(|| "no fork server".to_owned())
        });
        // Once it has started a task, it is ready. The task is too long for its guardian to stay.
        bench.submit_all(&[command("sh", &["-c", "sleep 0.5"])]);
        bench.until_all("completed");
        kill_process(Pid::from_raw(server.cast_signed()).unwrap(), Signal::KILL).unwrap();
        until(|| check(!is_alive(server), "the fork server is alive"));
        let ids = bench.submit_all(&[command("true", &[])]);
        bench.until_all("completed");
        assert_eq!(bench.run(&ids[0]).lease_attempts, 1);
    });
}

fn is_fork_server(pid: &u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default().contains("__guardian")
}

/// The test kills the fork server up to three times while it starts guardians.
#[test]
fn guardians_survive_a_kill_of_their_fork_server() {
    on_sqlite(|bench| {
        let tasks = vec![command("sh", &["-c", "sleep 0.05; exit 3"]); 200];
        let mut ids = bench.submit_all(&tasks);
        let worker = bench.worker(&["--concurrency", "8"]);
        let (mut killed, mut ended, mut since) = (0, 0, Instant::now());
        let mut next_kill = 0;
        while killed == 0 || ended < ids.len() {
            let now = bench.statuses().get("failed").copied().unwrap_or(0);
            if now > ended {
                (ended, since) = (now, Instant::now());
            }
            assert!(since.elapsed() < PATIENCE, "{killed} killed, {:?}", bench.statuses());
            if killed == 0 && ended == ids.len() {
                // All tasks ended before the test saw a fork server.
                assert!(ids.len() < 10 * tasks.len(), "no fork server was seen");
                ids.extend(bench.submit_all(&tasks));
            }
            // The worker recovers between kills. A task whose start fails twice in a row would be postponed for a minute.
            if killed < 3
                && ended >= next_kill
                && let Some(server) = children(worker.pid()).into_iter().find(is_fork_server)
                && is_alive(server)
            {
                let pid = Pid::from_raw(i32::try_from(server).unwrap()).unwrap();
                kill_process(pid, Signal::KILL).unwrap();
                (killed, next_kill) = (killed + 1, ended + 30);
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        assert!(ids.iter().all(|id| bench.run(id).exit_code == Some(3)));
        Held::at_rest(bench, &worker);
        let lost = "running>queued run.queued.guardian_lost".to_owned();
        assert!(!bench.changes().contains_key(&lost), "{:?}", bench.changes());
    });
}
