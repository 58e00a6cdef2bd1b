//! On PostgreSQL, notifications replace polling for as long as they arrive.

use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::transition::Principal;
use testkit::bench::{Bench, Worker, command, needing, on_postgres, sh};
use testkit::machine::{thread_wakeups, until_woken};
use testkit::polling::{check, until};
use testkit::pooler::{Passing, Pooler};
use testkit::proxy::Proxy;

use crate::worker::support::{printed, until_logged};

/// Parts of the statements that these tests count.
const LISTEN: &str = "LISTEN leasehold_changes";
const PROBE: &str = "pg_notify";
const POLL: &str = "pg_snapshot_xip";
const GLANCE: &str = "wanted_concurrency";
const HEARTBEAT: &str = "INSERT INTO \"workers\"";
const FAILOVER_CHECK: &str = "SELECT CASE WHEN pg_is_in_recovery()";

fn start(bench: &Bench, passing: Passing, words: &[&str]) -> (Worker, Pooler) {
    let pooler = Pooler::to(&bench.place.url, passing);
    let mut program = bench.program(words);
    program.env("LEASEHOLD_STORE", &pooler.url);
    (Worker::start(program, bench.log_file()), pooler)
}

/// Starts a worker whose timer never ticks, and waits until it has stopped polling.
fn listening_worker(bench: &Bench, passing: Passing) -> (Worker, Pooler) {
    let (worker, pooler) = start(bench, passing, &["worker", "--tick", "1h"]);
    pooler.take_until(1, LISTEN);
    pooler.take_until(1, GLANCE);
    (worker.ready(), pooler)
}

fn count(statements: &[String], text: &str) -> usize {
    statements.iter().filter(|statement| statement.contains(text)).count()
}

/// Inserts a task as lionagi does.
fn insert(bench: &Bench, id: &str, status: &str) {
    bench.place.raw().run(&format!(
        r#"INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, queued_at, execution_target)
           VALUES ('{id}', '{{}}', 'command', '{{"action_command": "true"}}', '{status}', 1, 1, 1, 'host')"#
    ));
}

/// In a minute that makes nine statements: two glances, each after a check for a failover, two heartbeats and three probes.
#[test]
fn an_idle_tick_is_one_statement_and_so_is_a_heartbeat() {
    on_postgres(|bench| {
        let words =
            ["worker", "--tick", "100ms", "--heartbeat-ttl", "600ms", "--notify", "command:true"];
        printed(bench, &["limit", "set", "account", "1"]);
        printed(bench, &["limit", "close", "account", "--until", "1h"]);
        let (_worker, pooler) = start(bench, Passing::Probes, &words);
        pooler.take_until(1, LISTEN);
        // The first window has the work of the start.
        until(|| {
            let mut others = pooler.take_until(25, GLANCE);
            assert!(count(&others, HEARTBEAT) > 0, "{others:#?}");
            others.retain(|it| {
                ![GLANCE, HEARTBEAT, PROBE, FAILOVER_CHECK].iter().any(|text| it.contains(text))
            });
            check(others.is_empty(), format!("{others:#?}"))
        });
    });
}

#[test]
fn a_worker_that_does_not_poll_hears_of_inserted_tasks_and_of_other_changes() {
    on_postgres(|bench| {
        let (worker, pooler) = listening_worker(bench, Passing::All);
        // This leaves no event that a probe could find.
        printed(bench, &["parallel", "3"]);
        until_logged(&worker, "the concurrency was changed");
        pooler.take();
        insert(bench, "inserted", "queued");
        bench.until_status("inserted", "completed");
        // Another worker may be waiting for the task's key.
        let mut statements = pooler.take_until(1, "NOTIFY leasehold_changes");

        let ada = || Principal::operator("ada");
        bench.queue().pause(Scope::Queue, ada(), None).unwrap();
        let id = bench.submit(&sh("exec sleep 600"));
        until_logged(&worker, "paused: ");
        bench.queue().resume(&Scope::Queue).unwrap();
        bench.until_status(&id, "running");
        bench.queue().cancel(&id, &ada()).unwrap();
        bench.until_status(&id, "cancelled");
        statements.extend(pooler.take());
        assert_eq!(count(&statements, POLL), 0);
    });
}

#[test]
fn behind_a_pooler_that_drops_notifications_a_worker_polls_until_they_arrive() {
    on_postgres(|bench| {
        let (_worker, pooler) = start(bench, Passing::None, &["worker", "--tick", "1h"]);
        let mut statements = pooler.take_until(1, PROBE);
        statements.extend(pooler.take_until(10, POLL));
        insert(bench, "inserted", "queued");
        bench.until_status("inserted", "completed");
        statements.extend(pooler.take());
        assert_eq!(count(&statements, LISTEN), 0);
        pooler.pass(Passing::All);
        pooler.take_until(1, LISTEN);
    });
}

#[test]
fn a_worker_polls_while_its_listening_connection_is_broken() {
    on_postgres(|bench| {
        let (_worker, pooler) = listening_worker(bench, Passing::All);
        bench.until_status(&bench.submit(&command("true", &[])), "completed");
        pooler.pass(Passing::None);
        pooler.cut_listeners();
        bench.until_status(&bench.submit(&command("true", &[])), "completed");
        pooler.take_until(3, POLL);
    });
}

#[test]
fn a_worker_says_when_its_connections_stay_open_without_an_answer() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let mut program = bench.program(["worker", "--heartbeat-ttl", "600ms"]);
        program.env("LEASEHOLD_STORE", &proxy.url);
        let worker = Worker::start(program, bench.log_file()).ready();
        proxy.fall_silent();
        until_logged(&worker, "the store does not answer, so no task starts");
        proxy.speak_again();
        bench.until_status(&bench.submit(&command("true", &[])), "completed");
    });
}

#[test]
#[ignore = "waits for two probes: .ci/run stress"]
fn probes_reveal_an_unannounced_requeue_and_a_listener_that_has_gone_deaf() {
    on_postgres(|bench| {
        insert(bench, "requeued", "retry_wait");
        let (_worker, pooler) = listening_worker(bench, Passing::Probes);
        bench.place.raw().run(
            "UPDATE schedule_runs SET status = 'queued';
             INSERT INTO status_transitions (id, entity_type, entity_id, status, reason_code, source, created_at)
             VALUES ('t', 'schedule_run', 'requeued', 'queued', 'run.queued.lease_expired', 'system', 1)",
        );
        bench.until_status("requeued", "completed");
        pooler.take();
        pooler.pass(Passing::None);
        pooler.take_until(3, POLL);
    });
}

#[test]
fn readers_that_wait_stop_polling_and_hear_of_a_cancel() {
    on_postgres(|bench| {
        let id = bench.submit(&needing("elsewhere", command("true", &[])));
        let commands: [&[&str]; 3] =
            [&["wait", &id], &["log", "-f", &id], &["events", "--follow", "--limit", "2"]];
        let mut readers = commands.map(|words| start(bench, Passing::Probes, words));
        std::thread::scope(|scope| {
            for (reader, pooler) in &readers {
                let pid = reader.pid();
                scope.spawn(move || {
                    pooler.take_until(1, LISTEN);
                    until(|| {
                        until_woken(pid, thread_wakeups, 20);
                        let statements = pooler.take();
                        check(statements.is_empty(), format!("{statements:#?}"))
                    });
                    pooler.pass(Passing::All);
                });
            }
        });
        assert!(readers.iter_mut().all(|(reader, _)| !reader.has_left()));
        bench.queue().cancel(&id, &Principal::operator("ada")).unwrap();
        assert_eq!(
            readers.map(|(mut reader, _)| reader.exit().code()),
            [Some(3), Some(1), Some(0)]
        );
    });
}

#[test]
fn a_reader_prints_nothing_when_the_server_ends_its_listening_connection() {
    on_postgres(|bench| {
        let id = bench.submit(&needing("elsewhere", command("true", &[])));
        let mut program = bench.program(["wait", &id]);
        let (url, joint) =
            (&bench.place.url, if bench.place.url.contains('?') { '&' } else { '?' });
        program.env("LEASEHOLD_STORE", format!("{url}{joint}application_name={id}"));
        let mut reader = Worker::start(program, bench.log_file());
        let end = format!(
            "SELECT pg_terminate_backend(pid, 60000)::text AS value FROM pg_stat_activity
             WHERE application_name = '{id}' AND query LIKE '%{LISTEN}%'"
        );
        until(|| check(!bench.place.raw().texts(&end).is_empty(), "nobody is listening"));
        bench.queue().cancel(&id, &Principal::operator("ada")).unwrap();
        assert_eq!(reader.exit().code(), Some(3));
        assert!(!reader.log().contains("FATAL"), "{}", reader.log());
    });
}
