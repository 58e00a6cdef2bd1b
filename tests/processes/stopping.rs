//! Stopping a task, and only that task.

use std::time::{Duration, Instant};

use leasehold::internal::process::End;
use leasehold::internal::process::direct::Running;
use testkit::skips::skip;

use super::support::*;

/// A grace period that is longer than any test.
const LONG_GRACE: Duration = Duration::from_secs(600);

/// Starts a script and waits until it has written to the file that it finds in `$READY`.
async fn ready(script: &str) -> (Running, i32) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("ready");
    let mut command = sh(script);
    command.env = vec![("READY".into(), file.clone().into())];
    let running = Running::spawn(&command, Vec::new()).unwrap();
    let number = number_in(&file).await;
    (running, number)
}

fn killed(signal: i32) -> End {
    End::Signalled { signal, core_dumped: false }
}

#[test]
fn sigterm_ends_the_whole_process_group() {
    local(async {
        let (mut running, child) = ready("sleep 99 & echo $! > $READY; wait").await;
        let begin = Instant::now();
        assert!(running.stopper().terminate(LONG_GRACE));
        let ending = running.wait().await;
        assert_eq!((ending.end, ending.stopped), (killed(15), true));
        assert!(!is_alive(child));
        assert!(begin.elapsed() < DEADLINE, "{:?}", begin.elapsed());
    });
}

#[test]
fn a_stopped_task_chooses_its_exit_code() {
    local(async {
        let (mut running, _) =
            ready("trap 'echo bye; exit 3' TERM; echo 1 > $READY; while :; do sleep 0.01; done")
                .await;
        assert!(running.stopper().terminate(LONG_GRACE));
        let ending = running.wait().await;
        assert_eq!((ending.end, ending.stopped), (End::Exited(3), true));
        assert!(ending.detail().contains("bye"), "{}", ending.detail());
    });
}

#[test]
fn a_task_that_ignores_sigterm_is_killed_after_the_grace_period() {
    local(async {
        let (mut running, _) =
            ready("trap '' TERM; echo 1 > $READY; while :; do sleep 0.05; done").await;
        let stopper = running.stopper();
        let begin = Instant::now();
        assert!(stopper.terminate(Duration::from_millis(400)));
        let ending = running.wait().await;
        let took = begin.elapsed();
        assert_eq!((ending.end, ending.stopped), (killed(9), true));
        assert!(took >= Duration::from_millis(400) && took < DEADLINE, "{took:?}");
        assert!(!stopper.terminate(Duration::ZERO) && !stopper.kill(), "an ended task was stopped");
    });
}

#[test]
fn a_child_has_its_grace_period_even_if_the_first_process_exits_at_once() {
    local(async {
        let script = "trap 'exit 0' TERM; \
                      (trap 'sleep 2.5; echo saved; exit' TERM; echo 1 > $READY; \
                      while :; do sleep 0.01; done) & wait";
        let (mut running, _) = ready(script).await;
        let begin = Instant::now();
        assert!(running.stopper().terminate(LONG_GRACE));
        let ending = running.wait().await;
        assert_eq!(ending.end, End::Exited(0));
        assert!(ending.detail().contains("saved"), "{:?} {:?}", ending.detail(), begin.elapsed());
        assert!(begin.elapsed() < DEADLINE);
    });
}

#[test]
fn a_child_that_ignores_sigterm_is_killed_after_the_grace_period() {
    local(async {
        let (mut running, child) = ready(
            "sh -c \"trap '' TERM; echo \\$\\$ > $READY; while :; do sleep 0.05; done\" \
                 >/dev/null 2>&1 & wait",
        )
        .await;
        let begin = Instant::now();
        assert!(running.stopper().terminate(Duration::from_millis(600)));
        let ending = running.wait().await;
        assert_eq!(ending.end, killed(15));
        let took = begin.elapsed();
        assert!(took >= Duration::from_millis(600) && took < DEADLINE, "{took:?}");
        gone(child).await;
    });
}

#[test]
fn a_task_paused_by_sigstop_ends_by_sigterm() {
    local(async {
        let mut running = Running::spawn(&sh("kill -STOP $$; exit 1"), Vec::new()).unwrap();
        let leader = pid(&running);
        until_async(|| check(is_stopped(leader), "the task is not paused")).await;
        assert!(running.stopper().terminate(LONG_GRACE));
        assert_eq!(running.wait().await.end, killed(15));
    });
}

#[test]
fn a_second_stop_only_brings_the_kill_forward() {
    local(async {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("number");
        let mut command =
            sh("trap 'echo term; echo 2 > $F' TERM; echo 1 > $F; while :; do sleep 0.01; done");
        command.env = vec![("F".into(), file.clone().into())];
        let mut running = Running::spawn(&command, Vec::new()).unwrap();
        number_in(&file).await;
        let stopper = running.stopper();
        assert!(stopper.terminate(LONG_GRACE));
        until_async(|| {
            let handled = std::fs::read(&file).is_ok_and(|contents| contents == b"2\n");
            check(handled, "the task has not handled SIGTERM")
        })
        .await;
        let begin = Instant::now();
        assert!(stopper.terminate(LONG_GRACE * 2));
        assert!(stopper.terminate(Duration::from_millis(300)));
        let ending = running.wait().await;
        assert_eq!(ending.end, killed(9));
        assert_eq!(ending.stdout.bytes(), b"term\n");
        assert!(begin.elapsed() >= Duration::from_millis(300), "{:?}", begin.elapsed());
    });
}

#[test]
fn a_kill_does_not_wait_for_the_grace_period() {
    local(async {
        let (mut running, _) =
            ready("trap '' TERM; echo 1 > $READY; while :; do sleep 0.05; done").await;
        let stopper = running.stopper();
        assert!(stopper.terminate(Duration::MAX));
        let begin = Instant::now();
        let waiting = tokio::task::spawn_local(async move { running.wait().await });
        assert!(std::thread::spawn(move || stopper.kill()).join().unwrap());
        assert_eq!(waiting.await.unwrap().end, killed(9));
        assert!(begin.elapsed() < DEADLINE);
    });
}

#[test]
fn a_stop_after_the_exit_changes_nothing() {
    local(async {
        let mut running = Running::spawn(&sh("exit 0"), Vec::new()).unwrap();
        let leader = pid(&running);
        // This loop blocks the async runtime, so the runtime has not noticed the end yet.
        let deadline = Instant::now() + DEADLINE;
        while is_alive(leader) {
            assert!(Instant::now() < deadline);
            std::hint::spin_loop();
        }
        assert!(!running.stopper().terminate(Duration::ZERO));
        assert!(!running.stopper().kill());
        let ending = running.wait().await;
        assert_eq!((ending.end, ending.stopped), (End::Exited(0), false));
    });
}

#[test]
fn dropping_the_handle_kills_the_group() {
    local(async {
        let (running, child) = ready("trap '' TERM HUP; sleep 99 & echo $! > $READY; wait").await;
        let leader = pid(&running);
        drop(running);
        gone(child).await;
        until_async(|| check(stat(leader).is_none(), "the leader is not reaped")).await;
    });
}

#[test]
fn a_panic_of_the_owner_kills_the_group() {
    local(async {
        let (running, child) = ready("sleep 99 & echo $! > $READY; wait").await;
        let leader = pid(&running);
        let owner = tokio::task::spawn_local(async move {
            let mut running = running;
            tokio::select! {
                _ = running.wait() => {}
                () = tokio::task::yield_now() => std::panic::panic_any("a bug of the owner"),
            }
        });
        assert!(owner.await.unwrap_err().is_panic());
        gone(child).await;
        until_async(|| check(stat(leader).is_none(), "the leader is not reaped")).await;
    });
}

#[test]
fn dropping_the_async_runtime_kills_and_reaps_the_task() {
    unhurried(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let (mut running, child) = runtime.block_on(ready("sleep 99 & echo $! > $READY; wait"));
        let leader = pid(&running);
        drop(runtime);
        assert!(stat(leader).is_none(), "not reaped before the runtime was gone");
        local(async {
            gone(child).await;
            assert_eq!(running.wait().await.end, killed(9));
        });
    });
}

#[test]
fn a_task_can_be_stopped_from_another_thread() {
    let (end, leader) = std::thread::spawn(|| {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
            .unwrap();
        runtime.block_on(async {
            let mut running = Running::spawn(&sh("sleep 99"), Vec::new()).unwrap();
            let stopper = running.stopper();
            let wait = tokio::spawn(async move { (running.wait().await.end, pid(&running)) });
            tokio::spawn(async move { stopper.terminate(LONG_GRACE) });
            wait.await.unwrap()
        })
    })
    .join()
    .unwrap();
    assert_eq!((end, stat(leader)), (killed(15), None));
}

/// A known limit of direct children.
#[test]
fn without_a_guardian_a_descendant_in_its_own_session_survives() {
    local(async {
        let (mut running, child) =
            ready("setsid sh -c 'echo $$ > $READY; exec sleep 99' >/dev/null 2>&1 & wait").await;
        assert!(running.stopper().terminate(LONG_GRACE));
        assert_eq!(running.wait().await.end, killed(15));
        assert!(is_alive(child));
        let child = rustix::process::Pid::from_raw(child).unwrap();
        rustix::process::kill_process(child, rustix::process::Signal::KILL).unwrap();
    });
}

#[test]
fn a_task_that_leaves_its_process_group_gets_one_sigterm() {
    // A shell cannot change its own process group, but Python can.
    let script = "import os,signal,time\n\
                  n=[]\n\
                  signal.signal(signal.SIGTERM, lambda *a: (os.write(1, b't'), n.append(1)))\n\
                  child=os.fork()\n\
                  if child==0:\n  os.setpgid(0,0); time.sleep(99)\n\
                  while True:\n  \
                    try: os.setpgid(0,child); break\n  \
                    except OSError: time.sleep(0.001)\n\
                  print(os.getpid(), file=open(os.environ['READY'],'w'), flush=True)\n\
                  while not n: time.sleep(0.01)\n\
                  time.sleep(0.1); os.kill(child, 9); os._exit(4)\n";
    let Some(python) = ["/usr/bin/python3", "/usr/local/bin/python3"]
        .into_iter()
        .find(|p| std::path::Path::new(p).exists())
    else {
        skip("no python3");
        return;
    };
    local(async {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("ready");
        let mut command = command([python, "-c", script]);
        command.env = vec![("READY".into(), file.clone().into())];
        let mut running = Running::spawn(&command, Vec::new()).unwrap();
        assert_eq!(number_in(&file).await, pid(&running));
        assert_ne!(
            stat(pid(&running)).unwrap().2,
            pid(&running),
            "the task is still in its own group"
        );
        assert!(running.stopper().terminate(LONG_GRACE));
        let ending = running.wait().await;
        assert_eq!((ending.end, ending.stdout.bytes()), (End::Exited(4), b"t".as_slice()));
    });
}

#[test]
fn a_stop_right_after_the_start_never_signals_the_group_of_the_worker() {
    alone(|| {
        // A signal to the group of this test would end this process too.
        let mut bystander =
            std::process::Command::new("cat").stdin(std::process::Stdio::piped()).spawn().unwrap();
        local(async {
            for round in 0..200 {
                let mut running = Running::spawn(&sh("sleep 99 & wait"), Vec::new()).unwrap();
                let (is_sent, signal) = match round % 2 {
                    0 => (running.stopper().kill(), 9),
                    _ => (running.stopper().terminate(LONG_GRACE), 15),
                };
                assert!(is_sent, "round {round}");
                assert_eq!(running.wait().await.end, killed(signal), "round {round}");
            }
        });
        assert_eq!(bystander.try_wait().unwrap(), None);
        bystander.kill().unwrap();
        bystander.wait().unwrap();
    });
}

/// The task runs as another user. The test runs as root without `CAP_KILL`, so it may not signal the task.
#[test]
fn as_root_a_task_that_cannot_be_killed_is_given_up_and_reported() {
    if !rustix::process::geteuid().is_root() {
        skip("needs root");
        return;
    }
    let wrap = |exe: &std::path::Path| {
        let mut process = std::process::Command::new("setpriv");
        process.arg("--bounding-set=-kill").arg(exe);
        process
    };
    alone_by(wrap, || {
        let directory = tempfile::tempdir().unwrap();
        std::fs::set_permissions(
            directory.path(),
            std::os::unix::fs::PermissionsExt::from_mode(0o755),
        )
        .unwrap();
        let hold = write_script(directory.path(), "hold", "", 0o644);
        let mut task = sh("exec setpriv --reuid=61234 --clear-groups \
             sh -c 'while [ -e $HOLD ]; do sleep 0.1; done'");
        task.env = vec![("HOLD".into(), hold.clone().into())];
        local(async {
            let mut running = Running::spawn(&task, Vec::new()).unwrap();
            let leader = pid(&running);
            until_async(|| {
                let status = std::fs::read_to_string(format!("/proc/{leader}/status")).unwrap();
                check(status.contains("Uid:\t61234\t61234\t61234"), status)
            })
            .await;
            let begin = Instant::now();
            assert!(running.stopper().kill());
            let ending = running.wait().await;
            println!("given up after {:?}", begin.elapsed());
            assert_eq!((ending.end, ending.end.code(), ending.stopped), (End::Unkillable, 1, true));
            assert!(ending.detail().contains("has not exited"), "{}", ending.detail());
            assert!(begin.elapsed() < DEADLINE, "{:?}", begin.elapsed());
            assert!(is_alive(leader));

            // At last the task exits, and the next start reaps it.
            std::fs::remove_file(&hold).unwrap();
            gone(leader).await;
            assert_eq!(children(), [leader]);
            Running::spawn(&command(["true"]), Vec::new()).unwrap().wait().await;
            assert!(children().is_empty(), "{:?}", children());
        });
    });
}
