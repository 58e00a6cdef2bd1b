//! Four hosts with one PostgreSQL server, and everything that goes wrong between them.
//!
//! `.ci/run hosts` runs these tests. They need root, for network namespaces.

mod dumps;
mod failover;
mod journal;
mod network;
mod server;

use std::thread::sleep;
use std::time::Duration;

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::bench::{Bench, needing};
use testkit::places::Engine;
use testkit::polling::{check, until};
use testkit::random::Chance;

use journal::{journal, place_of, recorded};
use network::{Host, in_a_network};
use server::{DIRECT, POOLED, Server};

const HOSTS: usize = 4;

/// A host that is cut off for longer must stop its tasks.
const SHORT_LEASES: [&str; 6] = ["--lease-ttl", "15s", "--tick", "1s", "--concurrency", "4"];

fn start_hosts<'a>(bench: &'a Bench, options: &[&'a str]) -> Vec<Host<'a>> {
    let mut hosts: Vec<_> = (1..=HOSTS).map(|number| Host::start(bench, number, options)).collect();
    for host in &mut hosts {
        host.until_ready();
    }
    hosts
}

/// The worker of each host still runs tasks, nothing was lost, and nothing ran twice at once.
fn assert_all_is_well(bench: &Bench, hosts: &mut [Host]) {
    for host in hosts.iter_mut() {
        host.until_ready();
        let id = bench.submit(&needing(&host.name, recorded(":")));
        bench.until_status(&id, "completed");
        assert_eq!(place_of(bench, &id).unwrap().0, host.name);
        assert!(!host.worker().has_left());
    }
    bench.until_all("completed");
    let lines = journal(bench);
    journal::check(&lines).unwrap();
    for task in bench.runs() {
        let last = lines.iter().rfind(|line| line.task == task.id);
        let last = last.unwrap_or_else(|| panic!("{task:?} never ran"));
        assert_eq!(last.attempt, task.lease_attempts, "{last:?}: {task:?}");
    }
    bench.assert_consistent();
    crate::crash::aftermath::assert_settled(bench);
    println!("{} tasks: {:?}", bench.runs().len(), bench.changes());
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_random_faults_lose_no_task_and_run_none_twice_at_once() {
    in_a_network(DIRECT, || {
        random_faults(&Server::start());
    });
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_random_faults_behind_pgbouncer() {
    in_a_network(POOLED, || {
        let server = Server::start();
        server.start_pgbouncer(200);
        random_faults(&server);
    });
}

/// Each client would then execute statements that another client has prepared.
#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_pgbouncer_without_prepared_statements_is_refused() {
    in_a_network(DIRECT, || {
        let server = Server::start();
        server.start_pgbouncer(0);
        let bench = Bench::new(Engine::Postgres);
        let submit = || {
            let mut submit = bench.program(["submit", "command", "--", "true"]);
            let output = submit.env("LEASEHOLD_STORE", POOLED).output().unwrap();
            String::from_utf8(output.stderr).unwrap()
        };
        // The first client has the server's connection for itself.
        assert_eq!(submit(), "");
        let error = submit();
        assert!(error.contains("set max_prepared_statements"), "{error}");
    });
}

/// Kills workers, ends and interrupts connections, and crashes the server, while tasks run.
fn random_faults(server: &Server) {
    let bench = Bench::new(Engine::Postgres);
    let mut chance = Chance::new(SystemClock.now().to_bits());
    let mut hosts =
        start_hosts(&bench, &["--lease-ttl", "30s", "--tick", "1s", "--concurrency", "3"]);
    let mut ids = Vec::new();
    for round in 0..16 {
        for _ in 0..6 {
            let task = recorded(&format!("sleep 0.{}", 1 + chance.below(9)));
            // If the answer is lost, a second task is no fault.
            ids.push(until(|| bench.queue().submit_task(&task).map_err(|error| error.to_string())));
        }
        chance.wait(700);
        let host = &mut hosts[usize::try_from(chance.below(4)).unwrap()];
        match round % 8 {
            0 | 2 | 4 | 6 => {
                host.kill_worker();
                chance.wait(300);
                host.start_worker();
            }
            1 | 5 => {
                host.cut_off();
                chance.wait(2000);
                host.join_again();
            }
            3 => {
                bench.texts(
                    "SELECT CAST(pg_terminate_backend(pid) AS text) AS value FROM pg_stat_activity
                     WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()",
                );
            }
            _ => {
                server.crash();
                bench.reconnect();
            }
        }
    }
    assert_all_is_well(&bench, &mut hosts);
    assert!(ids.iter().all(|id| bench.run(id).status == "completed"));
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_a_host_that_is_cut_off_stops_its_tasks_before_others_start_them() {
    in_a_network(DIRECT, || others_take_over(|host| host.cut_off(), |host| host.join_again()));
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_the_tasks_of_a_host_without_power_run_on_others() {
    in_a_network(DIRECT, || others_take_over(|host| host.lose_power(), |host| host.start_worker()));
}

/// Something happens to the host that has most tasks, and is repaired when other hosts have started these tasks again.
fn others_take_over(happen: fn(&mut Host), repair: fn(&mut Host)) {
    let _server = Server::start();
    let bench = Bench::new(Engine::Postgres);
    let mut hosts = start_hosts(&bench, &SHORT_LEASES);
    let ids: Vec<_> =
        (0..8).map(|_| bench.submit(&recorded("until [ -e go ]; do sleep 0.1; done"))).collect();
    let places = || ids.iter().map(|id| place_of(&bench, id)).collect::<Option<Vec<_>>>();
    let before = until(|| places().ok_or_else(|| format!("{:?}", journal(&bench))));
    let has = |host: &Host| before.iter().filter(|(name, _)| *name == host.name).count();
    let lost = hosts.iter_mut().max_by_key(|host| has(host)).unwrap();
    happen(lost);
    until(|| {
        let now = places().unwrap();
        let moved = now.iter().all(|(name, _)| *name != lost.name);
        check(moved, format!("{} is lost: {now:?}", lost.name))
    });
    for (before, now) in before.iter().zip(places().unwrap()) {
        let attempts = if before.0 == lost.name { 2 } else { 1 };
        assert_eq!(now.1, attempts, "{before:?} {now:?}");
    }
    repair(lost);
    std::fs::write(bench.file("go"), "").unwrap();
    assert_all_is_well(&bench, &mut hosts);
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_a_host_whose_clock_is_wrong_claims_nothing_until_it_is_right() {
    in_a_network(DIRECT, || {
        let _server = Server::start();
        let bench = Bench::new(Engine::Postgres);
        let mut hosts = start_hosts(&bench, &SHORT_LEASES);
        // These tasks are running when the clocks change. They keep their leases.
        let lasting: Vec<_> = hosts
            .iter()
            .map(|host| {
                bench.submit(&needing(&host.name, recorded("until [ -e go ]; do sleep 0.1; done")))
            })
            .collect();
        for id in &lasting {
            until(|| place_of(&bench, id).ok_or_else(|| format!("{:?}", journal(&bench))));
        }
        let wrong = [(0, 600, "ahead of"), (1, -600, "behind")];
        for (host, seconds, _) in wrong {
            hosts[host].set_clock_ahead(seconds);
        }
        let mut waiting = Vec::new();
        for (host, _, direction) in wrong {
            let said = format!("s {direction} the database server's: not claiming tasks");
            until(|| check(hosts[host].worker().log().contains(&said), hosts[host].worker().log()));
            waiting.push(bench.submit(&needing(&hosts[host].name, recorded(":"))));
        }
        // Longer than a lease, so that each lease is renewed by a wrong clock.
        sleep(Duration::from_secs(20));
        for _ in 0..20 {
            let id = bench.submit(&recorded(":"));
            bench.until_status(&id, "completed");
            let (place, _) = place_of(&bench, &id).unwrap();
            assert!(
                wrong.iter().all(|(host, ..)| hosts[*host].name != place),
                "{place} claimed a task"
            );
        }
        for id in &waiting {
            assert_eq!(bench.run(id).status, "queued");
        }
        for (host, ..) in wrong {
            hosts[host].set_clock_ahead(0);
        }
        for id in &waiting {
            bench.until_status(id, "completed");
        }
        std::fs::write(bench.file("go"), "").unwrap();
        assert_all_is_well(&bench, &mut hosts);
        assert!(bench.runs().iter().all(|task| task.lease_attempts == 1));
    });
}
