//! A primary and its streaming standby, both listed in the URL.

use std::fs;
use std::process::Output;
use std::time::Instant;

use diesel::RunQueryDsl;
use diesel::dsl::sql;
use diesel::result::QueryResult;
use diesel::sql_types::Integer;
use leasehold::internal::store::ops::{list_events, newest_event};
use leasehold::internal::store::{AnyConn, Mode, Query, Store};
use testkit::bench::{Bench, sh};
use testkit::places::Engine;
use testkit::polling::{check, until};

use crate::hosts::network::in_a_network;
use crate::hosts::server::{POOLED, Server};

const PAIR: &str = "postgres://postgres@127.0.0.1:5432,127.0.0.1:5433/postgres";
/// The timer never ticks in these tests, so the worker must notice the new server by itself.
const WORKER: [&str; 4] = ["--tick", "1h", "--concurrency", "2"];

/// The port of the server that answers.
struct Port;

impl Query for Port {
    type Output = i32;

    fn name(&self) -> &'static str {
        "read the port"
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<i32> {
        sql::<Integer>("SELECT inet_server_port()").get_result(conn)
    }
}

fn start_long_task(bench: &Bench) -> String {
    let id = bench.submit(&sh("echo run >>runs; until [ -e go ]; do sleep 0.1; done"));
    until(|| check(!bench.lines("runs").is_empty(), "the task has not started"));
    id
}

fn assert_ends_in_first_attempt(bench: &Bench, id: &str) {
    fs::write(bench.file("go"), "").unwrap();
    assert_eq!(bench.until_status(id, "completed").lease_attempts, 1);
    assert_eq!(bench.lines("runs"), ["run"]);
    bench.assert_consistent();
}

fn assert_runs_a_task(bench: &Bench, after: &str) {
    let began = Instant::now();
    bench.until_status(&bench.submit(&sh("true")), "completed");
    println!("a task completed {:.1?} after {after}", began.elapsed());
}

fn submit(bench: &Bench, store: &str) -> Output {
    let mut submit = bench.program(["submit", "command", "--", "true"]);
    submit.env("LEASEHOLD_STORE", store).output().unwrap()
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_a_running_task_survives_a_restart_and_a_promotion() {
    in_a_network(PAIR, || {
        let primary = Server::start();
        let bench = Bench::new(Engine::Postgres);
        let standby = primary.start_standby(5433);
        // The standby does not know the task, so a worker that read from it would find its lease gone.
        standby.sql("SELECT pg_wal_replay_pause()");
        let mut worker = bench.worker(&WORKER).ready();
        let id = start_long_task(&bench);
        let mut reader = Store::open(&bench.place.store_url(), Mode::Read).unwrap();
        let cursor = until(|| reader.read(&newest_event()).unwrap().ok_or("no event".into()));

        primary.stop("fast");
        assert_eq!(reader.read(&Port).unwrap(), 5433);
        assert!(reader.read(&list_events(Some(cursor), 10)).unwrap().unwrap().is_empty());
        assert!(bench.program(["list"]).output().unwrap().status.success());
        let error = String::from_utf8(submit(&bench, &bench.place.url).stderr).unwrap();
        assert!(error.contains(&format!("{PAIR} is read-only")), "{error}");
        primary.resume();
        assert_runs_a_task(&bench, "the restart");
        until(|| check(reader.read(&Port).unwrap() == 5432, "the reader is on the standby"));

        standby.sql("SELECT pg_wal_replay_resume()");
        standby.catch_up_with(&primary);
        primary.stop("immediate");
        standby.promote();
        assert_runs_a_task(&bench, "the promotion");
        let listeners =
            "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'LISTEN leasehold;%'";
        until(|| check(standby.sql(listeners) == "1", "nobody is listening"));
        assert_ends_in_first_attempt(&bench, &id);
        assert!(!reader.read(&list_events(Some(cursor), 10)).unwrap().unwrap().is_empty());
        assert!(!worker.has_left());
    });
}

/// No connection breaks in such a switchover.
#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_all_leave_a_primary_that_is_made_read_only() {
    in_a_network(PAIR, || {
        let primary = Server::start();
        let bench = Bench::new(Engine::Postgres);
        let standby = primary.start_standby(5433);
        let _worker = bench.worker(&WORKER).ready();
        let id = start_long_task(&bench);
        let mut reader = Store::open(&bench.place.store_url(), Mode::Read).unwrap();
        primary.sql("ALTER SYSTEM SET default_transaction_read_only = on");
        primary.sql("SELECT pg_reload_conf()");
        standby.catch_up_with(&primary);
        standby.promote();
        assert_runs_a_task(&bench, "the switchover");
        until(|| check(reader.read(&Port).unwrap() == 5433, "the reader is on the old primary"));
        assert_ends_in_first_attempt(&bench, &id);
    });
}

/// PgBouncer keeps reporting `in_hot_standby` as it was at its first connection.
#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_a_standby_behind_pgbouncer_takes_writes_once_it_is_promoted() {
    in_a_network("postgres://postgres@127.0.0.1:5433/postgres", || {
        let primary = Server::start_on(5433);
        let bench = Bench::new(Engine::Postgres);
        let standby = primary.start_standby(5432);
        standby.start_pgbouncer(200);
        let error = String::from_utf8(submit(&bench, POOLED).stderr).unwrap();
        assert!(error.contains("is read-only"), "{error}");
        standby.promote();
        let output = submit(&bench, POOLED);
        assert!(output.status.success(), "{output:?}");
    });
}
