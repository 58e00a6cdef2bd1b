//! Workers that are killed, paused or replaced while their guardians go on.
//!
//! The worker process is this test program, which runs only [`worker_process`].

use std::io::{Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::task::Poll;
use std::time::{Duration, Instant};

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{
    AttemptDir, BootTime, ConnectError, DEFAULT_LOG_CAP, Guardian, GuardianEnd, StartError,
};
use leasehold::internal::process::End;
use rustix::net::{self, AddressFamily, SocketAddrUnix, SocketFlags, SocketType, socket_with};
use rustix::process::Signal;
use testkit::polling::{check, until_async};

use super::support::*;

const WORKER: &str = "guardian::workers::worker_process";

/// Not a test, but the worker process of these tests. It starts one task and keeps extending the kill deadline.
#[test]
fn worker_process() {
    if !is_alone() {
        return;
    }
    let variable = |name: &str| std::env::var(name).unwrap();
    let slot = std::path::PathBuf::from(variable("SLOT"));
    let reach = Duration::from_millis(variable("REACH").parse().unwrap());
    local(async {
        let dir = AttemptDir::create(&slot, "run-1", 7, DEFAULT_LOG_CAP).unwrap();
        let mut command = command(["/bin/sh", "-c", &variable("SCRIPT")]);
        command.env.push(("D".into(), slot.clone().into()));
        let mut spec = spec(command);
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let guardian = match start_with(server(), &dir, &spec).await {
            Err(StartError::DeadlinePassed | StartError::Died { .. }) => return,
            started => started.unwrap(),
        };
        let pids = format!("{} {}", guardian.state.guardian_pid, guardian.state.task_pid);
        std::fs::write(slot.join("pids.new"), pids).unwrap();
        std::fs::rename(slot.join("pids.new"), slot.join("pids")).unwrap();
        loop {
            tokio::time::sleep(reach / 4).await;
            let _ = guardian.extend(BootTime::now().saturating_add(reach));
        }
    });
}

struct WorkerProcess {
    process: Child,
    guardian: i32,
    task: i32,
}

impl WorkerProcess {
    /// `None` if the task could not start before its kill deadline.
    async fn start(slot: &Path, reach: Duration, script: &str) -> Option<(Self, AttemptDir)> {
        let mut process = Command::new(std::env::current_exe().unwrap())
            .args(arguments(WORKER))
            .env("TEST_ALONE", WORKER)
            .env("SLOT", slot)
            .env("REACH", reach.as_millis().to_string())
            .env("SCRIPT", script)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let pids = until_async(|| {
            let has_left = process.try_wait().unwrap().is_some();
            let pids = std::fs::read_to_string(slot.join("pids")).ok();
            if has_left || pids.is_some() { Ok(pids) } else { Err("no task has started".into()) }
        })
        .await?;
        let (guardian, task) = pids.split_once(' ').unwrap();
        let worker =
            Self { process, guardian: guardian.parse().unwrap(), task: task.parse().unwrap() };
        let dir = AttemptDir::find(slot, "run-1", 7).unwrap().unwrap();
        Some((worker, dir))
    }

    fn pid(&self) -> i32 {
        i32::try_from(self.process.id()).unwrap()
    }

    fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

impl Drop for WorkerProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

/// A task that prints 0, 1, 2, … until there is a file `finish`.
const COUNTING: &str = "i=0; while [ ! -e $D/finish ]; do echo $i; i=$((i+1)); sleep 0.005; done
    echo $i > $D/last; exit 42";

fn assert_counted(output: &[u8], last: i32) {
    let numbers: Vec<i32> = text(output).lines().map(|line| line.parse().unwrap()).collect();
    assert_eq!(numbers, (0..last).collect::<Vec<_>>());
}

#[test]
fn the_next_worker_adopts_the_task_of_a_killed_worker() {
    local(async {
        let slot = tempfile::tempdir().unwrap();
        let (mut worker, dir) = WorkerProcess::start(slot.path(), FAR, COUNTING).await.unwrap();
        worker.kill();
        let logged = || std::fs::metadata(dir.path().join("out.log")).unwrap().len();
        let before = logged();
        until_async(|| check(logged() > before, "no output since the kill")).await;
        assert!(is_alive(worker.task) && is_alive(worker.guardian), "the task goes on");

        let listed = AttemptDir::list(slot.path()).unwrap();
        assert_eq!((listed.runs, listed.unreadable), (vec![dir.clone()], vec![]));
        let mut guardian = connect(&dir).await.unwrap();
        assert_eq!(guardian_pid(&guardian), worker.guardian);
        assert_eq!(task_pid(&guardian), worker.task);

        std::fs::write(slot.path().join("finish"), "").unwrap();
        let record = record(left(&mut guardian).await);
        assert_eq!((record.end, record.ended_by), (End::Exited(42), EndedBy::Task));
        let last = number_in(&slot.path().join("last")).await;
        assert_counted(&std::fs::read(dir.path().join("out.log")).unwrap(), last);
        assert!(matches!(Guardian::connect(&dir).await, Err(ConnectError::Ended(_))));
        dir.remove().unwrap();
        assert!(AttemptDir::list(slot.path()).unwrap().runs.is_empty());
    });
}

#[test]
fn the_next_worker_extends_the_kill_deadline_of_an_adopted_task() {
    local(in_time(async |reach| {
        let slot = tempfile::tempdir().unwrap();
        let (mut worker, dir) = WorkerProcess::start(slot.path(), reach, COUNTING).await?;
        worker.kill();
        let mut guardian = connect(&dir).await.ok()?;
        let kill_deadline = guardian.state.kill_deadline;
        guardian.extend(BootTime::now().saturating_add(FAR)).ok()?;
        if BootTime::now() >= kill_deadline {
            return None;
        }
        tokio::time::sleep(kill_deadline.saturating_since(BootTime::now())).await;
        let glimpse = look(&dir).await.unwrap();
        assert!(
            !glimpse.is_ending && glimpse.kill_deadline > kill_deadline,
            "{glimpse:?} after {kill_deadline:?}"
        );
        std::fs::write(slot.path().join("finish"), "").unwrap();
        assert_eq!(record(guardian.exited().await).ended_by, EndedBy::Task);
        Some(())
    }));
}

#[test]
fn a_task_that_ends_while_no_worker_lives_is_recorded() {
    local(async {
        let slot = tempfile::tempdir().unwrap();
        let (mut worker, dir) = WorkerProcess::start(slot.path(), FAR, COUNTING).await.unwrap();
        worker.kill();
        std::fs::write(slot.path().join("finish"), "").unwrap();
        let record = written_record(&dir).await;
        assert_eq!((record.end, record.ended_by), (End::Exited(42), EndedBy::Task));
        gone(&[worker.guardian, worker.task]).await;
        match Guardian::connect(&dir).await {
            Err(ConnectError::Ended(found)) => assert_eq!(*found, record),
            other => panic!("{other:?}"),
        }
    });
}

/// A task that ignores SIGTERM, with a descendant in another session and a stopped one.
const STUBBORN: &str = "trap '' TERM
    setsid sh -c 'trap \"\" TERM; echo $$ > $D/away; exec sleep 300' &
    sh -c 'echo $$ > $D/stopped; kill -STOP $$; exec sleep 300' &
    while :; do date +%s%N > $D/beat.new; mv $D/beat.new $D/beat; sleep 0.01; done";

/// `halt` keeps the worker from extending the kill deadline. Then the task ends at the deadline.
async fn ends_at_the_kill_deadline(halt: impl AsyncFn(&mut WorkerProcess)) {
    in_time(async |reach| {
        let slot = tempfile::tempdir().unwrap();
        let (mut worker, dir) = WorkerProcess::start(slot.path(), reach, STUBBORN).await?;
        let files = ["away", "stopped"].map(|name| slot.path().join(name));
        let descendants = async { (number_in(&files[0]).await, number_in(&files[1]).await) };
        let (away, stopped) = tokio::select! {
            biased;
            pids = descendants => pids,
            _ = written_record(&dir) => return None,
        };
        halt(&mut worker).await;
        let glimpse = look(&dir).await.ok().filter(|glimpse| !glimpse.is_ending)?;
        assert_eq!(glimpse.guardian_pid as i32, worker.guardian);
        written_record(&dir).await;
        assert_gone(&[worker.task, away, stopped]);
        let late = BootTime::now().saturating_since(glimpse.kill_deadline.saturating_add(GRACE));
        assert!(late < Duration::from_secs(30), "{late:?} after the kill deadline and the grace");
        assert!(
            BootTime::now() >= glimpse.kill_deadline,
            "the task ended before its kill deadline"
        );
        assert_eq!(dir.exit_record().unwrap().unwrap().ended_by, EndedBy::LostLease);
        gone(&[worker.guardian]).await;
        assert!(dir.try_lock_guard().unwrap().is_some());
        Some(())
    })
    .await;
}

#[test]
fn without_a_next_worker_a_task_ends_at_its_kill_deadline() {
    local(ends_at_the_kill_deadline(async |worker| worker.kill()));
}

#[test]
fn a_worker_paused_by_sigstop_does_not_delay_the_kill_deadline() {
    local(ends_at_the_kill_deadline(async |worker| {
        signal(worker.pid(), Signal::STOP);
        stopped(worker.pid()).await;
    }));
}

#[test]
fn the_newest_worker_connection_wins() {
    local(async {
        let place = place();
        let mut first = start(&place, &sh(&place, "exec sleep 300")).await;
        let mut second = connect(&place.dir).await.unwrap();
        assert_eq!(first.exited().await, GuardianEnd::Displaced);
        // The guardian ignores the first connection now.
        let _ = first.stop(Duration::ZERO, EndedBy::Cancel);
        // Looking does not adopt the task.
        assert!(!look(&place.dir).await.unwrap().is_ending);
        let mut third = connect(&place.dir).await.unwrap();
        assert_eq!(second.exited().await, GuardianEnd::Displaced);
        let _ = second.stop(Duration::ZERO, EndedBy::Cancel);
        assert!(!look(&place.dir).await.unwrap().is_ending);
        assert!(is_alive(task_pid(&third)));
        third.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        assert_eq!(record(third.exited().await).ended_by, EndedBy::Stop);
        // Until here, the first handle stays open.
        drop(first);
    });
}

#[test]
fn a_connection_with_a_wrong_token_is_refused_and_changes_nothing() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        let token = place.dir.path().join("token");
        let right = std::fs::read_to_string(&token).unwrap();
        let mode = std::os::unix::fs::PermissionsExt::mode;
        assert_eq!(mode(&std::fs::metadata(&token).unwrap().permissions()) & 0o777, 0o600);
        assert_eq!(
            mode(&std::fs::metadata(place.dir.path()).unwrap().permissions()) & 0o777,
            0o700
        );

        let wrong = right.replace('0', "1").replacen('2', "3", 1);
        std::fs::write(&token, if wrong == right { "0".repeat(64) } else { wrong }).unwrap();
        assert!(matches!(connect(&place.dir).await, Err(ConnectError::Refused)));
        assert!(matches!(look(&place.dir).await, Err(ConnectError::Refused)));

        // An order without a token, nonsense, and connections that say nothing.
        let directory = std::fs::File::open(place.dir.path()).unwrap();
        let path = format!("/proc/self/fd/{}/guard.sock", directory.as_raw_fd());
        let mut stop = [0u8; 128];
        stop[0] = 3;
        let mut silent = Vec::new();
        for bytes in [&stop[..], &[0xff; 128], &[0xff; 4096], b"GET / HTTP/1.1\r\n\r\n"] {
            let mut socket = UnixStream::connect(&path).unwrap();
            let _ = socket.write_all(bytes);
            silent.push(socket);
        }
        for _ in 0..20 {
            silent.push(UnixStream::connect(&path).unwrap());
        }
        let _ = silent[0].read(&mut stop);
        std::fs::write(&token, right).unwrap();
        // The right connection still works, and so does a new one.
        guardian.extend(BootTime::now().saturating_add(FAR)).unwrap();
        assert!(look(&place.dir).await.is_ok());
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        assert_eq!(record(guardian.exited().await).ended_by, EndedBy::Cancel);
    });
}

#[test]
fn a_client_waits_while_the_guardian_s_accept_queue_is_full() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        let pid = guardian_pid(&guardian);
        let glimpse = loop {
            signal(pid, Signal::STOP);
            stopped(pid).await;
            let mut crowd = Vec::new();
            while let Ok(socket) = connect_raw(&place) {
                crowd.push(socket);
            }
            assert!(crowd.len() > 4, "{} connections fit into the queue", crowd.len());

            let asked = Instant::now();
            let mut look = std::pin::pin!(Guardian::look(&place.dir));
            // The first poll meets the full queue.
            let first = std::future::poll_fn(|context| Poll::Ready(look.as_mut().poll(context)));
            let first = first.await;
            signal(pid, Signal::CONT);
            let answer = match first {
                Poll::Ready(answer) => answer,
                Poll::Pending => look.await,
            };
            match answer {
                // The machine was too busy for an answer in time.
                Err(ConnectError::NoAnswer(_)) if asked.elapsed() >= ANSWER => {}
                answer => break answer.unwrap(),
            }
        };
        assert!(!glimpse.is_ending);
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        assert_eq!(record(guardian.exited().await).ended_by, EndedBy::Cancel);
    });
}

/// Several workers connect while the guardian is paused. All but the last one die before they have an answer.
#[test]
fn the_newest_worker_connection_wins_after_the_guardian_was_paused() {
    local(async {
        let place = place();
        let pid = guardian_pid(&start(&place, &sh(&place, "exec sleep 300")).await);
        let mut guardian = loop {
            signal(pid, Signal::STOP);
            stopped(pid).await;
            let asked = Instant::now();
            let mut last = Box::pin(Guardian::connect(&place.dir));
            for _ in 0..3 {
                drop(std::mem::replace(&mut last, Box::pin(Guardian::connect(&place.dir))));
                let first =
                    std::future::poll_fn(|context| Poll::Ready(last.as_mut().poll(context)));
                assert!(first.await.is_pending());
            }
            signal(pid, Signal::CONT);
            match last.await {
                // The machine was too busy for an answer in time.
                Err(ConnectError::NoAnswer(_)) if asked.elapsed() >= ANSWER => {}
                connected => break connected.unwrap(),
            }
        };
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        assert_eq!(record(guardian.exited().await).ended_by, EndedBy::Cancel);
    });
}

/// A connection to the guardian. Fails if the accept queue is full.
fn connect_raw(place: &Place) -> rustix::io::Result<OwnedFd> {
    let directory = std::fs::File::open(place.dir.path()).unwrap();
    let path = format!("/proc/self/fd/{}/guard.sock", directory.as_raw_fd());
    let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;
    let socket = socket_with(AddressFamily::UNIX, SocketType::STREAM, flags, None)?;
    net::connect(&socket, &SocketAddrUnix::new(path)?)?;
    Ok(socket)
}

#[test]
fn a_guardian_can_be_reached_when_its_socket_path_is_too_long_for_an_address() {
    local(async {
        let slot = tempfile::tempdir().unwrap();
        let deep = slot.path().join("a".repeat(100)).join("b".repeat(100));
        std::fs::create_dir_all(&deep).unwrap();
        let dir = AttemptDir::create(&deep, &"é".repeat(400), 1, DEFAULT_LOG_CAP).unwrap();
        let place = Place { slot, dir };
        let guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        drop(guardian);
        let mut guardian = connect(&place.dir).await.unwrap();
        guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        guardian.exited().await;
        let found = AttemptDir::find(&deep, &"é".repeat(400), 1).unwrap();
        assert_eq!(found.unwrap().task_id(), "é".repeat(400));
    });
}

#[test]
fn the_lock_tells_a_silent_guardian_from_a_dead_one() {
    local(async {
        let place = place();
        assert!(matches!(Guardian::connect(&place.dir).await, Err(ConnectError::NoAnswer(_))));
        let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        signal(guardian_pid(&guardian), Signal::STOP);
        stopped(guardian_pid(&guardian)).await;
        assert!(matches!(Guardian::connect(&place.dir).await, Err(ConnectError::NoAnswer(_))));
        assert!(place.dir.try_lock_guard().unwrap().is_none(), "the guardian lives");
        signal(guardian_pid(&guardian), Signal::KILL);
        assert_eq!(left(&mut guardian).await, GuardianEnd::Lost);
        assert!(matches!(Guardian::connect(&place.dir).await, Err(ConnectError::NoAnswer(_))));
        assert!(place.dir.try_lock_guard().unwrap().is_some(), "the guardian is dead");
    });
}
