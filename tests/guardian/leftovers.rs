//! Processes that a killed guardian leaves behind, and how a worker kills them.

use std::time::Duration;

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{GuardianEnd, Leftovers, LeftoversError, kill_leftovers};
use rustix::process::Signal;

use super::support::*;

#[test]
fn a_task_dies_with_its_guardian_and_its_other_processes_are_killed() {
    local(async {
        let place = place();
        let script = "trap '' TERM
            sleep 300 & echo $! > $D/group
            setsid sh -c 'trap \"\" TERM; echo $$ > $D/away; exec sleep 300' &
            (setsid sh -c 'echo $$ > $D/parent; env -i sh -c \"echo \\$\\$ > $D/bare; sleep 300; :\"; :' &)
            setsid sh -c 'echo $$ > $D/stopped; kill -STOP $$; exec sleep 300' &
            setsid sh -c 'echo $$ > $D/forks; while :; do sleep 0.01; done' &
            (env -i setsid sh -c 'echo $$ > $0/orphan; exec sleep 300' $D &)
            wait; wait; wait";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let mut pids = Vec::new();
        for name in ["group", "away", "parent", "bare", "stopped", "forks", "orphan"] {
            pids.push(number_in(&place.file(name)).await);
        }
        // This process names the same task, but lacks the secret mark of the attempt.
        let mut stranger = std::process::Command::new("sleep")
            .arg("300")
            .envs([("LEASEHOLD_TASK_ID", "run-1"), ("LEASEHOLD_ATTEMPT", "7")])
            .spawn()
            .unwrap();
        // The cleanup refuses while the guardian lives.
        assert!(matches!(kill_leftovers(&place.dir).await, Err(LeftoversError::GuardianLives)));
        signal(guardian_pid(&guardian), Signal::KILL);
        assert_eq!(left(&mut guardian).await, GuardianEnd::Lost);
        // The kernel kills the first process of the task when its guardian dies.
        gone(&[task_pid(&guardian)]).await;
        let leftovers = kill_leftovers(&place.dir).await.unwrap();
        println!("{leftovers:?}");
        assert_gone(&pids);
        assert!(leftovers.begun && leftovers.killed >= pids.len());
        assert!(leftovers.unkillable.is_empty());
        assert_eq!(stranger.try_wait().unwrap(), None, "a process without the mark was killed");
        stranger.kill().unwrap();
        stranger.wait().unwrap();
        assert_eq!(
            kill_leftovers(&place.dir).await.unwrap().killed,
            0,
            "a second cleanup finds nothing"
        );
        place.dir.remove().unwrap();
    });
}

#[test]
fn an_attempt_without_a_guardian_has_no_leftovers() {
    local(async {
        assert_eq!(kill_leftovers(&place().dir).await.unwrap(), Leftovers::default());
    });
}

#[test]
fn the_cleanup_never_signals_its_own_process() {
    alone(|| {
        local(async {
            let place = place();
            let identity = std::fs::read_to_string(place.dir.path().join("run.json")).unwrap();
            let identity: serde_json::Value = serde_json::from_str(&identity).unwrap();
            // This test executes itself with the mark of the attempt, so it looks like a process of the task.
            if std::env::var_os("LEASEHOLD_TASK_MARK").is_none() {
                let status = std::process::Command::new(std::env::current_exe().unwrap())
                    .args(arguments(&test_name()))
                    .env("LEASEHOLD_TASK_MARK", identity["mark"].as_str().unwrap())
                    .env("LEASEHOLD_TASK_ID", "run-1")
                    .env("LEASEHOLD_ATTEMPT", "7")
                    .env("ATTEMPT_DIR", place.dir.path())
                    .status()
                    .unwrap();
                assert!(status.success(), "{status}");
                return;
            }
            let path = std::env::var_os("ATTEMPT_DIR").unwrap();
            let dir = leasehold::internal::guardian::AttemptDir::open(path.as_ref()).unwrap();
            let mut child = std::process::Command::new("sleep").arg("300").spawn().unwrap();
            assert_eq!(kill_leftovers(&dir).await.unwrap().killed, 1, "only the child is killed");
            assert_eq!(
                std::os::unix::process::ExitStatusExt::signal(&child.wait().unwrap()),
                Some(9)
            );
        });
    });
}

#[test]
fn the_cleanup_finds_everything_after_a_guardian_dies_during_a_stop() {
    local(async {
        let place = place();
        let script =
            "trap '' TERM; setsid sh -c 'trap \"\" TERM; echo $$ > $D/away; exec sleep 300' &
            echo $$ > $D/leader; while :; do sleep 0.01; done";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let pids = [number_in(&place.file("away")).await, number_in(&place.file("leader")).await];
        guardian.stop(Duration::from_secs(60), EndedBy::Cancel).unwrap();
        while !look(&place.dir).await.unwrap().is_ending {}
        signal(guardian_pid(&guardian), Signal::KILL);
        assert_eq!(left(&mut guardian).await, GuardianEnd::Lost);
        kill_leftovers(&place.dir).await.unwrap();
        assert_gone(&pids);
    });
}
