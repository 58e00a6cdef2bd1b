//! Every process that a task has started ends with the task.

use std::time::{Duration, Instant};

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::BootTime;
use leasehold::internal::process::End;
use rustix::process::Signal;
use testkit::skips::skip;

use super::support::*;

/// A task that ignores SIGTERM, with descendants that are hard to find or to end. Each writes its pid to a file.
const STUBBORN: &str = r#"
    trap '' TERM INT HUP
    # In the task's group.
    sleep 300 & echo $! > $D/group
    # A session of its own.
    setsid sh -c 'trap "" TERM; echo $$ > $D/session; exec sleep 300' &
    # An orphan: its parent has exited.
    (setsid sh -c 'sh -c "trap \"\" TERM; echo \$\$ > $D/double; exec sleep 300" & exit 0' &)
    # Stopped.
    sh -c 'echo $$ > $D/stopped; kill -STOP $$; exec sleep 300' &
    # Stopped, in a session of its own.
    setsid sh -c 'echo $$ > $D/away; kill -STOP $$; exec sleep 300' &
    # With a child and a grandchild in another session.
    setsid sh -c 'trap "" TERM; (sh -c "echo \$\$ > $D/deep; sleep 300; :"; :) & wait' &
    # A group of its own in the task's session.
    setsid sh -m -c 'trap "" TERM; sleep 300 & echo $! > $D/job; wait' &
    echo $$ > $D/leader
    wait
    wait
"#;

/// Waits until all processes of [`STUBBORN`] run, and returns their pids.
async fn stubborn(place: &Place) -> Vec<i32> {
    let mut pids = Vec::new();
    for name in ["group", "session", "double", "stopped", "away", "deep", "job", "leader"] {
        pids.push(number_in(&place.file(name)).await);
    }
    for pid in [pids[3], pids[4]] {
        stopped(pid).await;
    }
    pids
}

#[test]
fn a_stop_ends_the_whole_process_tree() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, STUBBORN)).await;
        let pids = stubborn(&place).await;
        let begin = Instant::now();
        guardian.stop(Duration::from_millis(200), EndedBy::Cancel).unwrap();
        let record = record(guardian.exited().await);
        let took = begin.elapsed();
        // They are dead by the time the guardian reports the end.
        assert_gone(&pids);
        assert!(took >= Duration::from_millis(200) && took < DEADLINE, "{took:?}");
        assert_eq!(record.ended_by, EndedBy::Cancel);
        assert_eq!(record.end, End::Signalled { signal: 9, core_dumped: false });
        assert!(record.leftovers_killed >= 7, "{record:?}");
    });
}

/// The grace period is longer than any test may take.
#[test]
fn a_stop_reaches_other_sessions_and_ends_as_soon_as_all_processes_have() {
    local(async {
        let place = place();
        let away = "trap 'echo term >> $D/heard; exit' TERM; echo $$ > $D/pid
            while :; do sleep 0.01; done";
        std::fs::write(place.file("away"), away).unwrap();
        let mut guardian = start(&place, &sh(&place, "setsid sh $D/away & exec sleep 300")).await;
        let away = number_in(&place.file("pid")).await;
        guardian.stop(FAR, EndedBy::Cancel).unwrap();
        let record = record(guardian.exited().await);
        assert_gone(&[away]);
        assert_eq!(record.end, End::Signalled { signal: 15, core_dumped: false });
        assert_eq!(
            std::fs::read_to_string(place.file("heard")).unwrap(),
            "term\n",
            "exactly one SIGTERM"
        );
    });
}

/// The runner of a workflow sends SIGTERM to its own processes. After it was killed, the guardian must do so.
#[test]
fn processes_left_by_a_killed_leader_get_sigterm() {
    local(async {
        let place = place();
        let away = "trap 'echo term >> $D/heard; exit' TERM; touch $D/ready
            while :; do sleep 0.01; done";
        std::fs::write(place.file("away"), away).unwrap();
        let mut spec = sh(&place, "setsid sh $D/away & exec sleep 300");
        spec.forwards_term = true;
        let mut guardian = start(&place, &spec).await;
        written(&place.file("ready")).await;
        signal(task_pid(&guardian), Signal::KILL);
        record(guardian.exited().await);
        assert_eq!(std::fs::read_to_string(place.file("heard")).unwrap(), "term\n");
    });
}

#[test]
fn a_process_started_after_a_stop_may_finish_while_the_tree_waits_for_it() {
    local(async {
        let place = place();
        let saves = "sleep 0.3; echo saved > $D/saved";
        // After SIGTERM a new process saves the work, and the guardian waits for it. The last `sleep` has no grace.
        let away = "trap '(setsid sh $D/saves &); until [ -e $D/saved ]; do sleep 0.1; done
                trap - TERM; setsid sleep 300 & exit' TERM
            touch $D/ready; while :; do sleep 0.01; done";
        std::fs::write(place.file("saves"), saves).unwrap();
        std::fs::write(place.file("away"), away).unwrap();
        let mut guardian = start(&place, &sh(&place, "setsid sh $D/away & exec sleep 300")).await;
        written(&place.file("ready")).await;
        // `trap - TERM` keeps the forked shell from swallowing its SIGTERM, which would cost the whole grace period.
        guardian.stop(Duration::from_secs(20), EndedBy::Cancel).unwrap();
        let record = record(guardian.exited().await);
        assert!(place.file("saved").exists());
        assert!(record.leftovers_killed >= 1, "{record:?}");
    });
}

#[test]
fn the_kill_deadline_ends_the_whole_process_tree() {
    local(in_time(async |reach| {
        let place = place();
        let mut spec = sh(&place, STUBBORN);
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        let pids = tokio::select! {
            biased;
            pids = stubborn(&place) => pids,
            _ = guardian.exited() => return None,
        };
        let record = record(guardian.exited().await);
        assert_gone(&pids);
        assert!(BootTime::now() >= spec.kill_deadline.saturating_add(GRACE));
        assert_eq!(record.ended_by, EndedBy::LostLease);
        Some(())
    }));
}

#[test]
fn the_exit_of_a_task_ends_its_whole_process_tree() {
    local(async {
        let place = place();
        let end = "    until [ -e $D/go ]; do sleep 0.1; done; exit 4\n";
        let script = STUBBORN.replace("    wait\n    wait\n", end);
        let mut guardian = start(&place, &sh(&place, &script)).await;
        let pids = stubborn(&place).await;
        std::fs::write(place.file("go"), "").unwrap();
        let record = record(guardian.exited().await);
        assert_gone(&pids);
        assert_eq!((record.end, record.ended_by), (End::Exited(4), EndedBy::Task));
    });
}

#[test]
fn a_task_paused_by_sigstop_receives_sigterm() {
    local(async {
        let place = place();
        let script = "trap 'echo heard; exit 3' TERM; echo $$ > $D/leader; kill -STOP $$
            while :; do sleep 0.01; done";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let leader = number_in(&place.file("leader")).await;
        stopped(leader).await;
        guardian.stop(DEADLINE, EndedBy::Cancel).unwrap();
        assert_eq!(record(guardian.exited().await).stdout.tail.bytes(), b"heard\n");
    });
}

#[test]
fn orphans_are_reaped_while_the_task_runs() {
    local(async {
        let place = place();
        let script = "i=0; while [ $i -lt 100 ]; do (true &); i=$((i+1)); done
            touch $D/forked; exec sleep 300";
        let mut guardian = start(&place, &sh(&place, script)).await;
        written(&place.file("forked")).await;
        let pid = guardian_pid(&guardian);
        until_async(|| {
            let children = children_of(pid);
            check(children.len() == 1, format!("{children:?}"))
        })
        .await;
        guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        guardian.exited().await;
    });
}

#[test]
fn a_fork_bomb_is_ended() {
    local(async {
        let place = place();
        std::fs::write(
            place.file("bomb"),
            "trap '' TERM\nif [ $1 -gt 0 ]; then setsid sh $0 $(($1-1)) & setsid sh $0 $(($1-1)) & fi\n\
             [ $1 -eq 0 ] && echo x >> $D/leaves\nsleep 300\nsleep 300\n",
        )
        .unwrap();
        let script = "setsid sh $D/bomb 7 & wait";
        let mut guardian = start(&place, &sh(&place, script)).await;
        until_async(|| {
            let leaves = std::fs::read(place.file("leaves")).unwrap_or_default().len() / 2;
            check(leaves >= 20, format!("{leaves} leaves"))
        })
        .await;
        let begin = Instant::now();
        guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        let record = record(guardian.exited().await);
        println!("{} killed in {:?}", record.leftovers_killed, begin.elapsed());
        assert!(record.unkillable.is_empty());
        let mark = format!("D={}", place.slot.path().display());
        assert_eq!(with_environment(&mark), [0; 0], "no process of the task is left");
    });
}

/// Processes with this entry in their environment.
fn with_environment(entry: &str) -> Vec<i32> {
    let pids = std::fs::read_dir("/proc").unwrap().flatten();
    let pids = pids.filter_map(|process| process.file_name().to_str()?.parse().ok());
    pids.filter(|pid: &i32| {
        std::fs::read(format!("/proc/{pid}/environ"))
            .is_ok_and(|all| all.split(|byte| *byte == 0).any(|one| one == entry.as_bytes()))
    })
    .collect()
}

#[test]
fn a_stop_right_after_the_start_never_signals_the_group_of_the_worker() {
    alone(|| {
        // A signal to the group of this test would end this process too.
        let mut canary = std::process::Command::new("sleep").arg("300").spawn().unwrap();
        local(async {
            for round in 0..200 {
                let place = place();
                let mut guardian = start(&place, &sh(&place, "sleep 300 & wait")).await;
                let task = task_pid(&guardian);
                if round % 3 == 1 {
                    std::thread::sleep(Duration::from_micros(5 * round));
                }
                let grace = Duration::from_millis(if round % 2 == 0 { 0 } else { 2000 });
                guardian.stop(grace, EndedBy::Cancel).unwrap();
                let record = record(guardian.exited().await);
                assert_eq!(record.ended_by, EndedBy::Cancel, "round {round}");
                assert!([-9, -15].contains(&record.end.code()), "{:?}", record.end);
                assert_gone(&[task]);
            }
        });
        assert_eq!(canary.try_wait().unwrap(), None, "the group is untouched");
        canary.kill().unwrap();
        canary.wait().unwrap();
    });
}

#[test]
fn as_root_a_process_that_cannot_be_killed_is_reported_and_keeps_its_machine_lock() {
    let Some(freezer) = Freezer::new() else {
        skip("no cgroup of version 1 to freeze a process in");
        return;
    };
    local(async {
        let place = place();
        let mut spec = sh(&place, "setsid sleep 300 & echo $! > $D/frozen; exec sleep 300");
        let lock = place.file("machine.lock");
        let file = std::fs::File::create(&lock).unwrap();
        file.lock().unwrap();
        spec.locks.push(file.into());
        let mut guardian = start(&place, &spec).await;
        drop(spec);
        let frozen = number_in(&place.file("frozen")).await;
        freezer.freeze(frozen);
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        let record = record(guardian.exited().await);
        assert_eq!((record.ended_by, record.unkillable), (EndedBy::Cancel, vec![frozen]));
        let file = std::fs::File::open(&lock).unwrap();
        assert!(file.try_lock().is_err(), "the frozen process keeps the machine lock");
        assert!(place.dir.try_lock_guard().unwrap().is_none());
        freezer.thaw();
        gone(&[frozen, guardian_pid(&guardian)]).await;
        file.try_lock().unwrap();
    });
}

/// Freezes processes. A frozen process ignores SIGKILL, like one that is stuck in the kernel.
struct Freezer(std::path::PathBuf);

impl Freezer {
    fn new() -> Option<Self> {
        let path = format!("/sys/fs/cgroup/freezer/leasehold-test-{}", std::process::id());
        std::fs::create_dir(&path).ok()?;
        Some(Self(path.into()))
    }

    fn freeze(&self, pid: i32) {
        std::fs::write(self.0.join("cgroup.procs"), pid.to_string()).unwrap();
        std::fs::write(self.0.join("freezer.state"), "FROZEN").unwrap();
    }

    fn thaw(&self) {
        std::fs::write(self.0.join("freezer.state"), "THAWED").unwrap();
    }
}

impl Drop for Freezer {
    fn drop(&mut self) {
        self.thaw();
        for _ in 0..100 {
            if std::fs::remove_dir(&self.0).is_ok() {
                return;
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn as_root_a_reused_pid_is_never_signalled() {
    let namespace = ["unshare", "--pid", "--fork", "--mount-proc"];
    if !is_alone() {
        let mut allowed = std::process::Command::new(namespace[0]);
        if !allowed.args(&namespace[1..]).arg("true").status().is_ok_and(|status| status.success())
        {
            skip("no pid namespace can be created here");
            return;
        }
    }
    alone_by(by(&namespace), || {
        if std::fs::write("/proc/sys/kernel/pid_max", "400").is_err() {
            skip("this kernel has no pid limit for each namespace");
            return;
        }
        local(async {
            let mut strangers = Vec::new();
            let (mut rounds, mut highest, mut reused) = (0, 0, 0);
            let begin = Instant::now();
            while rounds < 8 || reused <= 50 || (reused < 200 && begin.elapsed() < DEADLINE) {
                rounds += 1;
                let place = place();
                // Processes start and end all the time, in the tree and outside, so pids are reused soon.
                let script = "i=0; while [ $i -lt 4 ]; do
                        setsid sh -c 'while :; do (true &); (setsid sleep 0.01 &); done' & i=$((i+1))
                    done; trap '' TERM; while :; do (true &); done";
                let mut guardian = start(&place, &sh(&place, script)).await;
                for _ in 0..8 {
                    let stranger = std::process::Command::new("sleep").arg("300").spawn();
                    strangers.extend(stranger);
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                for stranger in &strangers {
                    let pid = stranger.id();
                    reused += usize::from(pid < highest);
                    highest = highest.max(pid);
                }
                guardian.stop(Duration::from_millis(20), EndedBy::Stop).unwrap();
                let record = record(guardian.exited().await);
                assert!(record.unkillable.is_empty(), "{record:?}");
                for stranger in &mut strangers {
                    assert_eq!(stranger.try_wait().unwrap(), None, "a stranger was signalled");
                }
                for mut stranger in strangers.drain(..strangers.len().min(4)) {
                    stranger.kill().unwrap();
                    stranger.wait().unwrap();
                }
            }
            println!("{rounds} rounds, {reused} strangers with a reused pid");
            for mut stranger in strangers {
                stranger.kill().unwrap();
                stranger.wait().unwrap();
            }
        });
    });
}

#[test]
fn a_signal_to_the_group_of_a_guardian_does_not_reach_its_task() {
    local(async {
        let place = place();
        let script = "until [ -e $D/go ]; do sleep 0.1; done; exit 3";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let group = rustix::process::Pid::from_raw(guardian_pid(&guardian)).unwrap();
        let (_, _, found) = testkit::processes::stat(group.as_raw_pid()).unwrap();
        assert_eq!(found, group.as_raw_pid(), "a group of its own");
        rustix::process::kill_process_group(group, Signal::TERM).unwrap();
        std::fs::write(place.file("go"), "").unwrap();
        assert_eq!(record(guardian.exited().await).end, End::Exited(3));
    });
}
