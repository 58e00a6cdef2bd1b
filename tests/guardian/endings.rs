//! How a task ends, and what its exit record says.

use std::time::{Duration, Instant};

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{BootTime, ConnectError, Guardian, GuardianEnd, LogStream};
use leasehold::internal::process::End;
use rustix::process::Signal;
use testkit::skips::skip;

use super::support::*;

#[test]
fn exit_codes_signals_and_core_dumps_are_recorded() {
    local(async {
        for (script, end) in [
            ("exit 0", End::Exited(0)),
            ("exit 255", End::Exited(255)),
            ("exit 137", End::Exited(137)),
            ("kill -KILL $$", End::Signalled { signal: 9, core_dumped: false }),
            ("ulimit -c 0; kill -SEGV $$", End::Signalled { signal: 11, core_dumped: false }),
        ] {
            let place = place();
            let record = run(&place, script).await;
            assert_eq!((record.end, record.ended_by), (end, EndedBy::Task), "{script}");
            assert!(record.unkillable.is_empty());
            assert_eq!(
                place.dir.exit_record().unwrap(),
                Some(record.clone()),
                "the record on disk differs"
            );
            assert!(record.started_at > 1.6e9 && record.ended_at >= record.started_at);
        }
    });
}

#[test]
fn a_core_dump_is_recorded() {
    let pattern = std::fs::read_to_string("/proc/sys/kernel/core_pattern").unwrap();
    if pattern.starts_with('|') || pattern.starts_with('/') {
        skip(&format!("this machine stores core dumps elsewhere: {pattern}"));
        return;
    }
    local(async {
        let place = place();
        let record = run(&place, "cd $D; ulimit -c unlimited; kill -SEGV $$").await;
        assert_eq!(record.end, End::Signalled { signal: 11, core_dumped: true });
    });
}

#[test]
fn output_and_resource_use_are_recorded() {
    local(async {
        let place = place();
        let script = r#"printf 'a"\\b\001\303\n'; echo err >&2
            i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done; exit 3"#;
        let record = run(&place, script).await;
        assert_eq!(record.end, End::Exited(3));
        assert_eq!(record.stdout.tail.bytes(), b"a\"\\b\x01\xc3\n");
        assert_eq!(record.stderr.tail.bytes(), b"err\n");
        assert_eq!(whole_log(&place.dir, LogStream::Stdout), b"a\"\\b\x01\xc3\n");
        assert_eq!(std::fs::read(place.dir.path().join("err.log")).unwrap(), b"err\n");
        assert!(record.user_seconds > 0.01 && record.max_rss_kib > 100, "{record:?}");
        assert_eq!(record.end.code(), 3);
        let mut names: Vec<_> = std::fs::read_dir(place.dir.path())
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        let expected =
            ["err.log", "exit.json", "guard.lock", "order", "out.log", "run.json", "token"];
        assert_eq!(names, expected, "the files of an ended attempt");
    });
}

#[test]
fn every_wait_for_an_ended_task_gives_the_same_record() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, "exit 4")).await;
        let first = guardian.exited().await;
        assert_eq!(guardian.exited().await, first);
        assert!(matches!(Guardian::connect(&place.dir).await, Err(ConnectError::Ended(_))));
    });
}

#[test]
fn the_record_says_why_a_task_was_stopped() {
    local(async {
        for reason in [EndedBy::Cancel, EndedBy::Stop, EndedBy::Timeout] {
            let place = place();
            let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
            guardian.stop(Duration::from_secs(60), reason).unwrap();
            let record = record(guardian.exited().await);
            assert_eq!(record.ended_by, reason);
            assert_eq!(record.end, End::Signalled { signal: 15, core_dumped: false });
        }
    });
}

#[test]
fn a_task_may_use_its_whole_grace_period() {
    local(async {
        let place = place();
        let script = "trap 'echo bye; exit 5' TERM; touch $D/ready; while :; do sleep 0.01; done";
        let mut guardian = start(&place, &sh(&place, script)).await;
        written(&place.file("ready")).await;
        guardian.stop(Duration::from_secs(60), EndedBy::Cancel).unwrap();
        let record = record(guardian.exited().await);
        assert_eq!((record.end, record.ended_by), (End::Exited(5), EndedBy::Cancel));
        assert_eq!(record.stdout.tail.bytes(), b"bye\n");
    });
}

#[test]
fn a_second_stop_only_brings_the_kill_forward() {
    local(async {
        let place = place();
        let script = "trap 'echo term; touch $D/heard' TERM; touch $D/ready
            while :; do sleep 0.01; done";
        let mut guardian = start(&place, &sh(&place, script)).await;
        written(&place.file("ready")).await;
        guardian.stop(Duration::from_secs(600), EndedBy::Cancel).unwrap();
        written(&place.file("heard")).await;
        guardian.stop(Duration::from_secs(900), EndedBy::Stop).unwrap();
        let begin = Instant::now();
        guardian.control.stop(Duration::from_millis(200), EndedBy::Stop).unwrap();
        let record = record(guardian.exited().await);
        assert!(begin.elapsed() >= Duration::from_millis(200) && begin.elapsed() < DEADLINE);
        assert_eq!(record.ended_by, EndedBy::Cancel, "the first reason counts");
        assert_eq!(record.end.code(), -9);
        assert_eq!(record.stdout.tail.bytes(), b"term\n", "exactly one SIGTERM");
    });
}

#[test]
fn a_stop_after_the_exit_of_a_task_changes_nothing() {
    local(async {
        // The `sleep` delays the end for a moment, so the stop arrives in time.
        let place = place();
        let mut guardian = start(&place, &sh(&place, "sleep 300 & exit 6")).await;
        let task = task_pid(&guardian);
        gone(&[task]).await;
        let _ = guardian.stop(Duration::ZERO, EndedBy::Cancel);
        let record = record(guardian.exited().await);
        assert_eq!((record.end, record.ended_by), (End::Exited(6), EndedBy::Task));
    });
}

#[test]
fn a_task_ends_at_its_kill_deadline_which_only_moves_forward() {
    local(in_time(async |reach| {
        let place = place();
        let mut spec = sh(&place, IGNORES_TERM);
        let begin = BootTime::now();
        spec.kill_deadline = begin.saturating_add(reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        written_in_time(&place.file("ready"), &mut guardian).await?;
        guardian.extend(begin.saturating_add(2 * reach)).ok()?;
        guardian.extend(begin.saturating_add(reach / 4)).ok()?;
        if BootTime::now() >= spec.kill_deadline {
            return None;
        }
        let record = record(guardian.exited().await);
        let took = BootTime::now().saturating_since(begin);
        assert_eq!(record.ended_by, EndedBy::LostLease);
        assert!(took >= 2 * reach + GRACE, "{took:?}");
        assert!(took < 2 * reach + DEADLINE, "{took:?}");
        Some(())
    }));
}

#[test]
fn a_kill_deadline_that_has_passed_cannot_be_extended() {
    local(in_time(async |reach| {
        let place = place();
        let mut spec = sh(&place, IGNORES_TERM);
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        written_in_time(&place.file("ready"), &mut guardian).await?;
        while !look(&place.dir).await.ok()?.is_ending {}
        guardian.extend(BootTime::now().saturating_add(FAR)).ok()?;
        let record = record(guardian.exited().await);
        assert_eq!((record.ended_by, record.end.code()), (EndedBy::LostLease, -9));
        Some(())
    }));
}

/// The task saves its work for longer than the lease lasts that it had at the stop.
#[test]
fn a_stopped_task_may_use_its_whole_grace_period_while_its_lease_is_renewed() {
    local(in_time(async |reach| {
        let place = place();
        let script = "trap 'touch $D/heard; until [ -e $D/go ]; do sleep 0.1; done; exit 5' TERM
            touch $D/ready; while :; do sleep 0.01; done";
        let mut spec = sh(&place, script);
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        written_in_time(&place.file("ready"), &mut guardian).await?;
        guardian.stop(FAR, EndedBy::Cancel).ok()?;
        written_in_time(&place.file("heard"), &mut guardian).await?;
        guardian.extend(BootTime::now().saturating_add(FAR)).ok()?;
        if BootTime::now() >= spec.kill_deadline {
            return None;
        }
        let lease = spec.kill_deadline.saturating_add(2 * GRACE).saturating_since(BootTime::now());
        tokio::time::sleep(lease).await;
        std::fs::write(place.file("go"), "").unwrap();
        let record = record(guardian.exited().await);
        assert_eq!((record.end, record.ended_by), (End::Exited(5), EndedBy::Cancel));
        Some(())
    }));
}

#[test]
fn without_a_renewal_the_kill_deadline_shortens_the_grace_period_of_a_stop() {
    local(in_time(async |reach| {
        let place = place();
        let mut spec = sh(&place, IGNORES_TERM);
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        written_in_time(&place.file("ready"), &mut guardian).await?;
        guardian.stop(FAR, EndedBy::Stop).ok()?;
        if BootTime::now() >= spec.kill_deadline {
            return None;
        }
        let begin = Instant::now();
        let record = record(guardian.exited().await);
        assert!(begin.elapsed() < reach + DEADLINE, "{:?}", begin.elapsed());
        assert_eq!((record.ended_by, record.end.code()), (EndedBy::Stop, -9));
        Some(())
    }));
}

/// A long grace period must not outlast the lease, since another worker may then start the task.
#[test]
fn at_the_kill_deadline_the_shorter_grace_period_counts() {
    for graces in [(FAR, GRACE), (GRACE, FAR)] {
        local(in_time(async |reach| {
            let place = place();
            let mut spec = sh(&place, IGNORES_TERM);
            spec.kill_deadline = BootTime::now().saturating_add(reach);
            (spec.grace, spec.lease_grace) = graces;
            let mut guardian = start_in_time(&place, &spec).await?;
            written_in_time(&place.file("ready"), &mut guardian).await?;
            let record = record(guardian.exited().await);
            assert_eq!((record.ended_by, record.end.code()), (EndedBy::LostLease, -9));
            Some(())
        }));
    }
}

#[test]
fn a_stop_for_a_lost_lease_is_recorded_as_a_lost_lease() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        guardian.stop(GRACE, EndedBy::LostLease).unwrap();
        assert_eq!(record(guardian.exited().await).ended_by, EndedBy::LostLease);
    });
}

#[test]
fn a_timeout_is_recorded_as_a_timeout_and_not_as_a_lost_lease() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "exec sleep 300");
        spec.timeout = Some(Duration::from_millis(200));
        let begin = Instant::now();
        let mut guardian = start(&place, &spec).await;
        let record = record(guardian.exited().await);
        assert!(begin.elapsed() >= Duration::from_millis(200));
        assert_eq!(record.ended_by, EndedBy::Timeout);
    });
}

#[test]
fn a_grandchild_that_keeps_the_output_open_does_not_delay_the_end() {
    local(async {
        for script in [
            // In the group of the task, in another session, and without SIGTERM.
            "echo whole; sleep 300 & exit 2",
            "echo whole; setsid sleep 300 & sleep 0.1; exit 2",
            "echo whole; (trap '' TERM; exec sleep 300) & exit 2",
        ] {
            let took = with_a_grandchild(script).await;
            assert!(took < DEADLINE, "{script}: {took:?}");
        }
    });
}

/// A wait for this grandchild would last until it ends.
#[test]
fn a_grandchild_that_closed_the_output_is_not_waited_for() {
    unhurried(|| {
        local(with_a_grandchild(
            "echo whole; setsid sleep 100 >/dev/null 2>&1 & sleep 0.1; exit 2",
        ));
    });
}

/// Runs a task that ends with code 2 and leaves a grandchild. Returns how long that took.
async fn with_a_grandchild(script: &str) -> Duration {
    let place = place();
    let begin = Instant::now();
    let record = run(&place, script).await;
    let took = begin.elapsed();
    assert_eq!((record.end, record.ended_by), (End::Exited(2), EndedBy::Task), "{script}");
    assert_eq!(record.leftovers_killed, 1, "{script}");
    assert_eq!(record.stdout.tail.bytes(), b"whole\n", "{script}");
    took
}

#[test]
fn the_daemons_of_git_are_killed_but_are_no_leftovers() {
    // Two packs start an automatic repack, which then blocks on the pipe that replaces its list of packs.
    let maintenance = "git config gc.autoPackLimit 1
        for n in 1 2; do git -c maintenance.auto=false commit -q --allow-empty -m $n; git repack -qn; done
        mkfifo .git/objects/info/packs
        git commit -q --allow-empty -m 3
        exec 3>.git/objects/info/packs; sleep 300 >&- 2>&- &";
    let credentials = "printf 'url=https://a:b@example.com\\n' | git credential-cache --socket $D/git/socket store 2>&-";
    local(async {
        for (script, others) in [(maintenance, 1), (credentials, 0)] {
            let script = format!(
                "set -e; cd $D; git init -q repo; cd repo; git config user.name a; git config user.email a@example.com
                {script}"
            );
            let record = run(&place(), &script).await;
            assert_eq!((record.end, record.leftovers_killed), (End::Exited(0), others), "{script}");
        }
    });
}

#[test]
fn output_written_just_after_the_leader_exits_is_kept() {
    unhurried(|| {
        let record = local(run(&place(), "(sleep 0.3; echo late) & exit 0"));
        assert_eq!((record.leftovers_killed, record.stdout.tail.bytes()), (0, &b"late\n"[..]));
    });
}

#[test]
fn a_leader_that_closes_its_outputs_keeps_running() {
    local(async {
        let place = place();
        let begin = Instant::now();
        let record = run(&place, "exec >&- 2>&-; sleep 0.5; exit 8").await;
        assert_eq!(record.end, End::Exited(8));
        assert!(begin.elapsed() >= Duration::from_millis(500));
    });
}

#[test]
fn dropping_the_handle_leaves_the_task_running() {
    local(async {
        let place = place();
        let guardian = start(&place, &sh(&place, "sleep 0.3; echo done; exit 9")).await;
        drop(guardian);
        let record = written_record(&place.dir).await;
        assert_eq!((record.end, record.ended_by), (End::Exited(9), EndedBy::Task));
        assert_eq!(record.stdout.tail.bytes(), b"done\n");
    });
}

#[test]
fn a_guardian_paused_by_sigstop_loses_no_output() {
    local(async {
        let place = place();
        let script = "echo one; until [ -e $D/go ]; do sleep 0.1; done; echo two; exit 3";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let pid = guardian_pid(&guardian);
        signal(pid, Signal::STOP);
        stopped(pid).await;
        std::fs::write(place.file("go"), "").unwrap();
        gone(&[task_pid(&guardian)]).await;
        for ignored in [Signal::USR1, Signal::INT] {
            signal(pid, ignored);
        }
        signal(pid, Signal::CONT);
        let end = guardian.exited().await;
        assert!(matches!(end, GuardianEnd::Ended(_)), "a signal ended the guardian: {end:?}");
        assert_eq!(record(end).stdout.tail.bytes(), b"one\ntwo\n");
    });
}
