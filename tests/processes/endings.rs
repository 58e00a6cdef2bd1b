//! How a task ends, and when it counts as ended.

use std::time::{Duration, Instant};

use leasehold::internal::process::End;
use leasehold::internal::process::direct::{Running, run_to_end};

use super::support::*;

#[test]
fn exit_codes_are_kept() {
    for code in [0, 1, 2, 126, 127, 128, 137, 254, 255] {
        let ending = run(&sh(&format!("exit {code}")));
        assert_eq!(ending.end, End::Exited(code));
        assert_eq!((ending.end.code(), ending.detail()), (code, String::new()));
        assert!(!ending.stopped);
    }
}

#[test]
fn signals_are_told_apart_from_exit_codes() {
    for signal in [1, 2, 6, 9, 10, 11, 13, 15, 34, 64] {
        let ending = run(&sh_with_default_signals(&format!("ulimit -c 0; kill -{signal} $$")));
        assert_eq!(ending.end, End::Signalled { signal, core_dumped: false });
        assert_eq!(ending.end.code(), -signal);
        assert!(!ending.stopped);
    }
}

#[test]
fn as_root_a_host_whose_group_began_outside_its_pid_namespace_ends_a_task() {
    let unshare = || {
        let mut unshare = std::process::Command::new("unshare");
        unshare.args(["--pid", "--fork", "--mount-proc"]);
        unshare
    };
    if !unshare().arg("true").status().is_ok_and(|status| status.success()) {
        return testkit::skips::skip("no pid namespace can be created here");
    }
    let wrap = |program: &std::path::Path| {
        let mut wrapper = unshare();
        wrapper.arg(program);
        wrapper
    };
    testkit::processes::alone_by(wrap, || assert_eq!(run(&sh("exit 3")).end, End::Exited(3)));
}

#[test]
fn a_core_dump_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    let mut command = sh_with_default_signals("ulimit -c unlimited 2>/dev/null && kill -QUIT $$");
    command.cwd = Some(directory.path().into());
    let ending = run(&command);
    assert_eq!(ending.end.code(), -3);
    // The machine decides whether it writes a core file. If there is one, the result must say so.
    let cores = std::fs::read_dir(directory.path()).unwrap().count();
    assert!(cores == 0 || ending.core_dumped(), "{ending:?}");
}

#[test]
fn a_grandchild_that_keeps_the_pipe_open_does_not_delay_the_end() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pid");
    let begin = Instant::now();
    let ending = run(&sh(&format!("sleep 99 & echo $! > {}; echo said; exit 3", file.display())));
    let took = begin.elapsed();
    assert_eq!((ending.end.code(), ending.detail().as_str()), (3, "[stdout]\nsaid\n"));
    assert!(took >= Duration::from_millis(1900) && took < DEADLINE, "{took:?}");
    // The end of the task kills its process group.
    local(async { gone(number_in(&file).await).await });
}

#[test]
fn a_grandchild_without_the_pipe_is_killed_at_once() {
    unhurried(|| {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("pid");
        let begin = Instant::now();
        let ending = run(&sh(&format!("sleep 99 >/dev/null 2>&1 & echo $! > {}", file.display())));
        assert!(begin.elapsed() < DEADLINE, "the end has waited for the grandchild");
        assert_eq!(ending.end, End::Exited(0));
        local(async { gone(number_in(&file).await).await });
    });
}

#[test]
fn output_of_a_grandchild_just_after_the_leader_exits_is_kept() {
    unhurried(|| {
        assert_eq!(run(&sh("(sleep 0.3; echo late >&2) & exit 1")).detail(), "late\n");
    });
}

#[test]
fn a_flooding_grandchild_outside_the_group_does_not_delay_the_end() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pid");
    let begin = Instant::now();
    let ending = run(&sh(&format!(
        "setsid sh -c 'echo $$ > {0}; exec yes' & until [ -s {0} ]; do sleep 0.1; done",
        file.display()
    )));
    let took = begin.elapsed();
    assert_eq!(ending.end, End::Exited(0));
    assert!(took < DEADLINE, "{took:?}");
    // Nobody kills a process outside the group. But its pipe is closed, so it dies of SIGPIPE.
    local(async { gone(number_in(&file).await).await });
}

#[test]
fn a_leader_that_closes_its_streams_keeps_running() {
    let begin = Instant::now();
    let ending = run(&sh("echo before; exec >&- 2>&-; sleep 0.7; exit 9"));
    assert_eq!((ending.end.code(), ending.detail().as_str()), (9, "[stdout]\nbefore\n"));
    assert!(begin.elapsed() >= Duration::from_millis(700), "{:?}", begin.elapsed());
}

#[test]
fn a_wait_can_be_dropped_and_repeated_without_loss() {
    local(async {
        let directory = tempfile::tempdir().unwrap();
        let go = directory.path().join("go");
        let script = "echo out; until [ -e $GO ]; do sleep 0.1; done; echo err >&2; exit 4";
        let mut command = sh(script);
        command.env = vec![("GO".into(), go.clone().into())];
        let mut running = Running::spawn(&command, Vec::new()).unwrap();
        for _ in 0..20 {
            let wait = tokio::time::timeout(Duration::from_millis(5), running.wait());
            assert!(wait.await.is_err(), "the task ended too early");
        }
        std::fs::write(&go, "").unwrap();
        let ending = loop {
            let wait = tokio::time::timeout(Duration::from_millis(5), running.wait());
            if let Ok(ending) = wait.await {
                break ending;
            }
        };
        assert_eq!((ending.end.code(), ending.detail().as_str()), (4, "err\n\n[stdout]\nout\n"));
        assert_eq!(running.wait().await, ending, "a later call gives the same answer");
    });
}

#[test]
fn a_task_can_be_run_inside_and_outside_an_async_runtime() {
    assert_eq!(run(&sh("exit 5")).end.code(), 5);
    local(async { assert_eq!(run_to_end(&sh("exit 6")).unwrap().end.code(), 6) });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let blocking = runtime.block_on(async {
        tokio::task::spawn_blocking(|| run_to_end(&sh("exit 7")).unwrap().end.code()).await.unwrap()
    });
    assert_eq!(blocking, 7);
    let error = Running::spawn(&sh("exit 8"), Vec::new()).unwrap_err();
    assert!(std::error::Error::source(&error).unwrap().to_string().contains("runtime"), "{error}");
}

#[test]
fn a_lost_exit_status_is_reported_as_lost() {
    // Started with SIGCHLD ignored, a process has its children reaped by the kernel.
    let wrap = |exe: &std::path::Path| {
        let mut process = std::process::Command::new("env");
        process.arg("--ignore-signal=CHLD").arg(exe);
        process
    };
    alone_by(wrap, || {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:\t")).unwrap();
        assert_ne!(u64::from_str_radix(ignored, 16).unwrap() & 1 << 16, 0, "SIGCHLD is ignored");
        let ending = run(&sh("echo said; exit 3"));
        assert_eq!((ending.end, ending.end.code()), (End::Lost, 1));
        assert!(
            ending.detail().contains("was lost") && ending.detail().ends_with("said\n"),
            "{}",
            ending.detail()
        );
        local(async {
            let mut running = Running::spawn(&sh("exec sleep 99"), Vec::new()).unwrap();
            assert!(running.stopper().terminate(Duration::from_secs(9)));
            assert_eq!(running.wait().await.end, End::Lost);
        });
    });
}
