//! Process ids that are reused.

use std::process::{Child, Command};
use std::time::Duration;

use leasehold::internal::domain::transition::Principal;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use testkit::bench::{Bench, Worker, sh};
use testkit::polling::until;
use testkit::processes::{alone_by, is_alone};
use testkit::skips::skip;

use crate::crash::aftermath::{guardians, on_sqlite};
use crate::crash::count;
use crate::crash::tasks::STARTS;

/// Processes that belong to no task. They take free pids.
#[derive(Default)]
struct Strangers {
    living: Vec<Child>,
    highest: u32,
    reused: usize,
}

impl Strangers {
    fn more(&mut self, count: usize) {
        for _ in 0..count {
            // Fails if no pid is free.
            if let Ok(stranger) = Command::new("sleep").arg("3000").spawn() {
                self.reused += usize::from(stranger.id() < self.highest);
                self.highest = self.highest.max(stranger.id());
                self.living.push(stranger);
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    fn assert_untouched(&mut self) {
        for stranger in &mut self.living {
            assert_eq!(stranger.try_wait().unwrap(), None, "a stranger was signalled");
        }
    }

    fn end(&mut self, count: usize) {
        let count = count.min(self.living.len());
        for mut stranger in self.living.drain(..count) {
            stranger.kill().unwrap();
            stranger.wait().unwrap();
        }
    }
}

impl Drop for Strangers {
    fn drop(&mut self) {
        self.end(usize::MAX);
    }
}

/// Starts a worker, as soon as enough pids are free for its threads.
fn start(bench: &Bench) -> Worker {
    until(|| {
        let program = bench.program(["worker", "--concurrency", "4"]);
        let mut worker =
            Worker::try_start(program, bench.log_file()).map_err(|error| error.to_string())?;
        loop {
            if worker.log().contains("ready") {
                return Ok(worker);
            }
            if worker.has_left() {
                return Err(worker.log());
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    })
}

/// Starts the next worker if this one has exited, as it may for lack of pids.
fn replace(bench: &Bench, worker: &mut Worker) {
    if worker.has_left() {
        *worker = start(bench);
    }
}

/// Kills up to `most` guardians. A pid may be reused at any moment, so a pidfd holds the process before the last check.
fn kill_guardians(bench: &Bench, most: usize) {
    for pid in guardians(bench).into_iter().take(most) {
        let number = Pid::from_raw(pid.cast_signed()).unwrap();
        if let Ok(process) = pidfd_open(number, PidfdFlags::empty())
            && guardians(bench).contains(&pid)
        {
            let _ = pidfd_send_signal(&process, Signal::KILL);
        }
    }
}

#[test]
fn as_root_worker_and_guardian_never_signal_a_reused_pid() {
    // The shell is the first process of the namespace, so it reaps orphans.
    const WORDS: [&str; 6] =
        ["--pid", "--fork", "--mount-proc", "sh", "-c", "\"$0\" \"$@\"; exit $?"];
    if !is_alone() {
        let allowed = Command::new("unshare").args(&WORDS[..3]).arg("true").status();
        if !allowed.is_ok_and(|status| status.success()) {
            skip("no pid namespace can be created here");
            return;
        }
    }
    let wrap = |exe: &std::path::Path| {
        let mut wrapper = Command::new("unshare");
        wrapper.args(WORDS).arg(exe);
        wrapper
    };
    alone_by(wrap, || {
        if std::fs::write("/proc/sys/kernel/pid_max", "1000").is_err() {
            skip("this kernel has no pid limit for each namespace");
            return;
        }
        on_sqlite(|bench| {
            // Processes start and end all the time, in the tasks and outside, so pids are reused soon.
            let script = format!(
                "[ $LEASEHOLD_ATTEMPT -eq 1 ] || exit 0; {STARTS}
                 setsid sh -c 'while :; do (true &); (setsid sleep 0.01 &); sleep 0.002; done' &
                 while :; do (true &); sleep 0.01; done"
            );
            let mut strangers = Strangers::default();
            let (rounds, mut round) = (count(4, 40), 0);
            // A busy machine uses fewer pids in a round.
            while round < rounds || strangers.reused <= 2 * rounds {
                round += 1;
                assert!(round <= 10 * rounds, "only {} pids were reused", strangers.reused);
                let mut first = start(bench);
                let ids = bench.submit_all(&vec![sh(&script); 4]);
                until(|| {
                    replace(bench, &mut first);
                    match bench.lines("starts").len() {
                        starts if starts == 4 * round => Ok(()),
                        starts => Err(format!("{starts} of {}", 4 * round)),
                    }
                });
                strangers.more(8);
                // One guardian dies while its worker lives, one task is cancelled, the other guardians die with the
                // worker.
                kill_guardians(bench, 1);
                strangers.more(8);
                bench.queue().cancel(&ids[0], &Principal::operator("test")).unwrap();
                strangers.more(8);
                // The worker may have exited already, for lack of pids.
                first.signal(Signal::KILL);
                first.exit();
                kill_guardians(bench, usize::MAX);
                strangers.more(8);
                let mut next = start(bench);
                strangers.more(8);
                for id in &ids {
                    until(|| {
                        replace(bench, &mut next);
                        match bench.run(id) {
                            task if task.ended_at.is_some() => Ok(()),
                            task => Err(format!("{task:?}")),
                        }
                    });
                }
                strangers.assert_untouched();
                strangers.end(30);
            }
            println!("{round} rounds, {} strangers with a reused pid", strangers.reused);
        });
    });
}
