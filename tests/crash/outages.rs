//! Databases that are unreachable for longer than a lease.

use std::time::Instant;

use testkit::bench::{Bench, Worker, on_postgres, sh};
use testkit::polling::until;
use testkit::proxy::Proxy;

use crate::crash::aftermath::{assert_settled, on_sqlite, until_none_is_left};
use crate::crash::tasks::{STARTS, touch};

const WORDS: [&str; 7] = ["worker", "--lease-ttl", "8s", "--tick", "1s", "--concurrency", "12"];

#[test]
fn no_task_is_lost_while_another_program_locks_the_database() {
    on_sqlite(|bench| {
        let worker = Worker::start(bench.program(WORDS), bench.log_file()).ready();
        let mut lock = bench.place.raw();
        outage(bench, worker, |locked| match locked {
            true => lock.run("PRAGMA busy_timeout = 30000; BEGIN IMMEDIATE"),
            false => lock.run("ROLLBACK"),
        });
    });
}

#[test]
fn no_task_is_lost_while_the_database_server_does_not_answer() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let mut program = bench.program(WORDS);
        program.env("LEASEHOLD_STORE", &proxy.url);
        let worker = Worker::start(program, bench.log_file()).ready();
        outage(bench, worker, |silent| match silent {
            true => proxy.fall_silent(),
            false => proxy.speak_again(),
        });
        assert_settled(bench);
    });
}

/// A task that ends during the outage keeps its outcome. All other tasks are killed at their kill deadline, and run
/// again.
fn outage(bench: &Bench, worker: Worker, mut set_outage: impl FnMut(bool)) {
    let lasting = sh(format!(
        "{STARTS}; [ $LEASEHOLD_ATTEMPT -eq 1 ] || exit 4; trap '' TERM; setsid sleep 600 & while :; do sleep 600; done"
    ));
    let ending = sh(format!("{STARTS}; until [ -e go ]; do sleep 0.1; done; exit 7"));
    let lasting = bench.submit_all(&vec![lasting; 8]);
    let ending = bench.submit_all(&vec![ending; 4]);
    until(|| match bench.lines("starts").len() {
        12 => Ok(()),
        starts => Err(format!("{starts}")),
    });
    // On a slow machine the second attempts could lose so short a lease too, so they wait for another worker.
    let run = |verb| assert!(bench.program([verb]).output().unwrap().status.success(), "{verb}");
    run("pause");
    set_outage(true);
    let began = Instant::now();
    touch(bench, "go");
    until_none_is_left(bench);
    println!(
        "{}: no process is left {:.1?} after the outage began",
        bench.engine(),
        began.elapsed()
    );
    // No outcome could be stored yet.
    assert_eq!(bench.statuses().keys().collect::<Vec<_>>(), ["running"]);
    set_outage(false);

    ending.iter().for_each(|id| drop(bench.until_status(id, "failed")));
    lasting.iter().for_each(|id| drop(bench.until_status(id, "queued")));
    drop(worker);
    let _next = bench.worker(&["--concurrency", "8"]).ready();
    run("resume");
    bench.until_all("failed");
    for id in &ending {
        let task = bench.run(id);
        assert_eq!((task.exit_code, task.lease_attempts), (Some(7), 1), "{:?}", bench.steps(id));
        assert_eq!(bench.steps(id).len(), 2, "{:?}", bench.steps(id));
    }
    for id in &lasting {
        let task = bench.run(id);
        assert_eq!((task.exit_code, task.lease_attempts), (Some(4), 2), "{:?}", bench.steps(id));
        assert_eq!(bench.steps(id).len(), 4, "{:?}", bench.steps(id));
    }
    let ended = bench.texts("SELECT CAST(COUNT(*) AS TEXT) AS value FROM leasehold_attempts");
    assert_eq!(ended, ["20"], "one outcome for each attempt");
    assert_eq!(bench.lines("starts").len(), 4 + 2 * 8);
    println!("{}: {:?}", bench.engine(), bench.changes());
}
