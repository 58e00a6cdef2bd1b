//! `submit --wait` and other waiting commands, also while the store is unreachable.

use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Instant;

use rustix::process::{Pid, Signal, kill_process};
use testkit::bench::{Bench, on_engines};
use testkit::machine::{thread_wakeups, until_woken};
use testkit::places::Engine;
use testkit::polling::{PATIENCE, until};
use testkit::proxy::Proxy;

/// An address of the store that a test can make unreachable.
enum Address {
    File(PathBuf),
    Server(Proxy),
}

impl Address {
    fn of(bench: &Bench) -> Address {
        match bench.place.engine {
            Engine::Sqlite => Address::File(bench.file("queue.db")),
            Engine::Postgres => Address::Server(Proxy::to(&bench.place.url)),
        }
    }

    fn go_away(&self) {
        match self {
            Address::File(file) => fs::rename(file, file.with_extension("away")).unwrap(),
            Address::Server(proxy) => proxy.go_down(),
        }
    }

    fn come_back(&self) {
        match self {
            Address::File(file) => fs::rename(file.with_extension("away"), file).unwrap(),
            Address::Server(proxy) => proxy.come_up(),
        }
    }

    /// Starts the program on this address. Its outputs go to the files NAME.out and NAME.err.
    fn start(&self, bench: &Bench, name: &str, words: &[&str]) -> Child {
        let mut program = bench.program(words);
        if let Address::Server(proxy) = self {
            program.env("LEASEHOLD_STORE", &proxy.url);
        }
        let file = |kind| fs::File::create(bench.file(&format!("{name}.{kind}"))).unwrap();
        program.stdout(file("out")).stderr(file("err")).spawn().unwrap()
    }
}

#[test]
fn wait_and_follow_continue_when_the_store_is_back() {
    on_engines(|bench| {
        let address = Address::of(bench);
        let words = ["submit", "command", "--wait", "--", "sh", "-c", "exit 7"];
        let mut wait = address.start(bench, "wait", &words);
        let mut follow = address.start(bench, "follow", &["events", "--follow", "--limit", "2"]);
        until(|| if bench.lines("follow.out").len() == 1 { Ok(()) } else { Err("".into()) });
        until(|| if bench.lines("wait.out").len() == 1 { Ok(()) } else { Err("".into()) });

        address.go_away();
        for name in ["wait.err", "follow.err"] {
            until(|| match &bench.lines(name)[..] {
                [line] if line.contains("the store is unavailable") => Ok(()),
                lines => Err(format!("{lines:?}")),
            });
        }
        assert_eq!((wait.try_wait().unwrap(), follow.try_wait().unwrap()), (None, None));
        address.come_back();
        for name in ["wait.err", "follow.err"] {
            until(|| match &bench.lines(name)[..] {
                [_, line] if line.contains("the store is available again") => Ok(()),
                lines => Err(format!("{lines:?}")),
            });
        }

        bench.work(&["--until-empty"]);
        assert_eq!(wait.wait().unwrap().code(), Some(7), "{:?}", bench.lines("wait.err"));
        assert_eq!(follow.wait().unwrap().code(), Some(0), "{:?}", bench.lines("follow.err"));
        assert!(bench.lines("follow.out")[1].contains("queued > running"));
    });
}

#[test]
fn an_unknown_outcome_has_its_own_exit_code() {
    on_engines(|bench| {
        let words = ["submit", "command", "--wait", "--", "sh", "-c", "exit 7"];
        let address = Address::of(bench);
        for signal in [Signal::INT, Signal::TERM, Signal::HUP] {
            let mut wait = address.start(bench, "wait", &words);
            until(|| if bench.lines("wait.out").len() == 1 { Ok(()) } else { Err("".into()) });
            // The program prints the id a moment before it handles signals.
            until(|| handles(&wait, signal).then_some(()).ok_or("no handler yet".into()));
            kill_process(Pid::from_child(&wait), signal).unwrap();
            let status = until(|| wait.try_wait().unwrap().ok_or("it waits".into()));
            let said = bench.lines("wait.err").join("\n");
            assert_eq!(status.code(), Some(5), "{signal:?}: {said}");
            assert!(said.contains("leasehold show"), "{said}");
        }
        // Waiting cannot help if the store is newer than the program, so the wait ends at once.
        let mut wait = address.start(bench, "wait", &words);
        until(|| if bench.lines("wait.out").len() == 1 { Ok(()) } else { Err("".into()) });
        bench.place.raw().run("UPDATE schema_meta SET value = '1000000' WHERE key = 'version'");
        address.go_away();
        // The program may also find the new version first, on a connection that it opened just before the outage.
        until(|| match &bench.lines("wait.err")[..] {
            [] => Err("nothing was said".into()),
            _ => Ok(()),
        });
        address.come_back();
        let status = until(|| wait.try_wait().unwrap().ok_or("it waits".into()));
        let said = bench.lines("wait.err").join("\n");
        assert_eq!(status.code(), Some(5), "{said}");
        assert!(said.contains("newer"), "{said}");
    });
}

/// Whether a process has a handler for this signal.
fn handles(process: &Child, signal: Signal) -> bool {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:\t")).unwrap();
    u64::from_str_radix(caught, 16).unwrap() >> (signal.as_raw() - 1) & 1 == 1
}

fn submit_and_wait(bench: &Bench, script: &str) -> Command {
    bench.program(["submit", "command", "--wait", "--", "sh", "-c", script])
}

#[test]
fn submit_wait_exits_with_the_exit_code_of_the_task() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        for (script, code, said) in [
            ("exit 0", 0, ""),
            ("echo why >&2; exit 7", 7, "failed: exit code 7: why"),
            ("exit 255", 255, "failed: exit code 255"),
            ("kill -KILL $$", 137, "failed: signal 9"),
            ("kill -TERM $$", 143, "failed: signal 15"),
            ("exec no-such-program", 127, "no-such-program"),
        ] {
            let output = submit_and_wait(bench, script).output().unwrap();
            let (out, err) = (
                String::from_utf8(output.stdout).unwrap(),
                String::from_utf8(output.stderr).unwrap(),
            );
            assert_eq!(output.status.code(), Some(code), "{script}: {err}");
            assert!(
                err.contains(said) && err.lines().count() == usize::from(code != 0),
                "{script}: {err}"
            );
            assert_eq!(
                bench.run(out.trim()).exit_code,
                if code > 128 && code < 255 { Some(128 - code) } else { Some(code) }
            );
        }
    });
}

#[test]
fn each_status_without_an_exit_code_has_its_own_exit_code() {
    on_engines(|bench| {
        for (sql, code) in [
            ("status = 'cancelled'", 3),
            ("status = 'timed_out'", 4),
            ("status = 'skipped'", 4),
            // A task that failed because it lost its lease three times has no exit code.
            ("status = 'failed'", 1),
            // A failed task never looks like a success, even with an odd exit code in its row.
            ("status = 'failed', exit_code = 0", 1),
            ("status = 'failed', exit_code = 256", 1),
            ("status = 'failed', exit_code = -500", 255),
        ] {
            let mut program = submit_and_wait(bench, "true");
            let mut child = program.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
            let id = until(|| bench.runs().pop().map(|run| run.id).ok_or("no task".into()));
            // Its main thread polls the status.
            until_woken(child.id(), thread_wakeups, 8);
            assert_eq!(child.try_wait().unwrap(), None, "the program must still wait");
            bench.place.raw().run(&format!("UPDATE schedule_runs SET {sql} WHERE id = '{id}'"));
            let began = Instant::now();
            let status = until(|| child.try_wait().unwrap().ok_or("it waits".into()));
            assert_eq!(status.code(), Some(code), "{sql}");
            assert!(began.elapsed() < PATIENCE);
            bench.place.raw().run("DELETE FROM schedule_runs");
        }
    });
}
