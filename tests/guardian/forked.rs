//! The fork server, which starts the guardians.

use std::time::Duration;

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{BootTime, ForkServer, Guardian, GuardianEnd, StartError};
use leasehold::internal::process::GuardianProgram;
use rustix::process::Signal;

use super::support::*;

async fn forked(server: &ForkServer, place: &Place, script: &str) -> Guardian {
    start_with(server, &place.dir, &sh(place, script)).await.unwrap()
}

#[test]
fn a_fork_server_leaks_nothing() {
    alone(|| {
        local(async {
            // After one task, the async runtime has opened all that it needs.
            run(&place(), "exit 0").await;
            let before = held_without_children().await;
            let server = ForkServer::start(&program()).unwrap();
            let with_server = children();
            for code in 0..20 {
                let place = place();
                let script = format!("echo to $PPID; sleep 300 >/dev/null 2>&1 & exit {code}");
                let mut guardian = forked(&server, &place, &script).await;
                let pid = guardian_pid(&guardian);
                let record = record(left(&mut guardian).await);
                assert_eq!(record.end.code(), code);
                assert_eq!(record.stdout.tail.bytes(), format!("to {pid}\n").as_bytes());
                assert_eq!(record.leftovers_killed, 1);
                assert_eq!(children(), with_server, "the guardian is no child of this process");
                place.dir.remove().unwrap();
            }
            drop(server);
            held_again(&before).await;
        });
    });
}

#[test]
fn a_guardian_outlives_its_fork_server() {
    local(async {
        let (ended, killed) = (place(), place());
        let server = ForkServer::start(&program()).unwrap();
        let mut one = forked(&server, &ended, "exec sleep 300").await;
        drop(server);
        let server = ForkServer::start(&program()).unwrap();
        let mut other = forked(&server, &killed, "exec sleep 300").await;
        let (_, server_pid, _) = stat(guardian_pid(&other)).unwrap();
        signal(server_pid, Signal::KILL);
        gone(&[server_pid]).await;
        for guardian in [&mut one, &mut other] {
            assert!(is_alive(task_pid(guardian)));
            guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
            assert_eq!(record(guardian.exited().await).end.code(), -15);
        }
        // A start fails without the fork server, and the client notices.
        let third = place();
        assert!(start_with(&server, &third.dir, &sh(&third, "exit 4")).await.is_err());
        assert!(server.is_gone());
    });
}

#[test]
fn the_death_of_a_guardian_during_its_start_is_detected() {
    local(async {
        let server = ForkServer::start(&program()).unwrap();
        for _ in 0..20 {
            let place = place();
            // Sometimes the task kills its guardian before the guardian has reported the start.
            let spec = sh(&place, "kill -KILL $PPID; exec sleep 300");
            assert_lost(start_with(&server, &place.dir, &spec).await).await;
        }
        // This guardian is killed while it still reads the input of its task.
        let place = place();
        let mut spec = sh(&place, "exit 0");
        spec.command.stdin = Some(vec![0; 64 << 20]);
        spec.kill_deadline = BootTime::now().saturating_add(Duration::from_secs(60));
        // The guardians killed above may not be reaped yet.
        let server_pid = i32::try_from(server.pid()).unwrap();
        let before = children_of(server_pid);
        let killed = async {
            let is_new = |pid: &i32| !before.contains(pid);
            let new = || children_of(server_pid).into_iter().find(is_new);
            let guardian = until_async(|| new().ok_or("no new guardian".into())).await;
            signal(guardian, Signal::KILL);
        };
        let (started, ()) = tokio::join!(start_with(&server, &place.dir, &spec), killed);
        assert_lost(started).await;
        assert!(BootTime::now() < spec.kill_deadline, "detected only at the kill deadline");
    });
}

async fn assert_lost(started: Result<Guardian, StartError>) {
    match started {
        Ok(mut guardian) => assert_eq!(guardian.exited().await, GuardianEnd::Lost),
        Err(error) => assert!(matches!(error, StartError::Died { .. }), "{error}"),
    }
}

#[test]
fn a_program_that_is_not_leasehold_cannot_be_the_fork_server() {
    local(async {
        for program in ["/nowhere/leasehold", "/bin/true"] {
            assert!(ForkServer::start(&GuardianProgram::at(program)).is_err(), "{program}");
        }
    });
}
