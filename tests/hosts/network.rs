//! Hosts with addresses, names and machine locks of their own, on one switch.
//!
//! Each test has its own network, processes and mounts. The kernel removes all of these when the test ends, however it
//! ends.

use std::fs::{self, OpenOptions, Permissions};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::process::Command;

use rustix::process::Signal;
use testkit::bench::{Bench, Worker};
use testkit::polling::{check, until};
use testkit::processes::{alone_by, is_alone};

use crate::PROGRAM;

/// The address of the test itself and of the database server.
pub(crate) const SERVER: &str = "10.77.0.1";

/// Runs the body of a test in its own namespaces. `store` becomes `TEST_DATABASE_URL`.
pub(crate) fn in_a_network(store: &str, body: impl FnOnce()) {
    if is_alone() {
        // `ip netns` keeps its names in `/run`.
        run("mount", &["-t", "tmpfs", "none", "/run"]);
        // Without an address of its own, the switch changes its address with each new host, and loses packets for a while.
        run("ip", &["link", "add", "switch", "address", "02:00:00:00:00:01", "type", "bridge"]);
        run("ip", &["address", "add", &format!("{SERVER}/24"), "dev", "switch"]);
        run("ip", &["link", "set", "switch", "up"]);
        run("ip", &["link", "set", "lo", "up"]);
        return body();
    }
    // The user of the server needs this directory too.
    let open = Permissions::from_mode(0o755);
    let directory = tempfile::Builder::new().permissions(open).tempdir().unwrap();
    let wrap = |program: &std::path::Path| {
        let mut unshare = Command::new("unshare");
        unshare.args([
            "--net",
            "--uts",
            "--mount",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
        ]);
        // The shell is the first process, and reaps the orphans.
        unshare.args(["sh", "-c", "\"$0\" \"$@\"; exit $?"]).arg(program).arg("--include-ignored");
        unshare.env("TMPDIR", directory.path()).env("TEST_DATABASE_URL", store);
        unshare
    };
    alone_by(wrap, || {});
}

#[track_caller]
pub(crate) fn run(program: &str, words: &[&str]) {
    let output = Command::new(program).args(words).output().unwrap();
    assert!(output.status.success(), "{program} {words:?}: {output:?}");
}

/// A host with one worker.
pub(crate) struct Host<'a> {
    pub(crate) name: String,
    bench: &'a Bench,
    options: Vec<&'a str>,
    worker: Option<Worker>,
}

impl<'a> Host<'a> {
    /// Connects a new host to the switch, and starts its worker.
    pub(crate) fn start(bench: &'a Bench, number: usize, options: &[&'a str]) -> Host<'a> {
        let name = format!("host-{number}");
        let address = format!("10.77.0.{}/24", number + 10);
        run("ip", &["netns", "add", &name]);
        run("ip", &["link", "add", &name, "type", "veth", "peer", "name", "eth0", "netns", &name]);
        run("ip", &["link", "set", &name, "up", "master", "switch"]);
        run("ip", &["-n", &name, "address", "add", &address, "dev", "eth0"]);
        run("ip", &["-n", &name, "link", "set", "eth0", "up"]);
        run("ip", &["-n", &name, "link", "set", "lo", "up"]);
        fs::create_dir(bench.file(&name)).unwrap();
        fs::write(bench.file(&name).join("ahead"), [0; 8]).unwrap();
        let mut host = Host { name, bench, options: options.to_vec(), worker: None };
        host.start_worker();
        host
    }

    pub(crate) fn start_worker(&mut self) {
        let like = self.bench.program(["worker", "--advertise", &self.name]);
        let own = |name: &str| self.bench.file(&self.name).join(name);
        // Each of these programs executes the next one, so the worker has the pid of the first.
        let mut program = Command::new("ip");
        program.env_clear().envs(like.get_envs().filter_map(|(name, value)| Some((name, value?))));
        program.env("LEASEHOLD_STATE_DIR", own("state")).env("LEASEHOLD_LOCK_DIR", own("locks"));
        program.env("LD_PRELOAD", clock_library()).env("CLOCK_AHEAD", own("ahead"));
        program.current_dir(self.bench.place.dir.path());
        program.args(["netns", "exec", &self.name, "unshare", "--uts"]);
        program.args(["sh", "-c", "hostname \"$0\" && exec \"$@\"", &self.name, PROGRAM]);
        program.args(like.get_args()).args(&self.options);
        self.worker = Some(Worker::start(program, self.bench.log_file()));
    }

    /// Waits until the worker is ready. One that could not reach the server exits, and a service manager starts it again.
    #[track_caller]
    pub(crate) fn until_ready(&mut self) {
        until(|| {
            let log = self.worker().log();
            if log.contains("ready") {
                return Ok(());
            }
            if self.worker().has_left() {
                assert_was_refused(&log);
                self.start_worker();
            }
            Err(log)
        });
    }

    pub(crate) fn worker(&mut self) -> &mut Worker {
        self.worker.as_mut().expect("the worker was started")
    }

    pub(crate) fn kill_worker(&mut self) {
        let mut worker = self.worker.take().expect("the worker was started");
        worker.signal(Signal::KILL);
        if worker.exit().code().is_some() {
            assert_was_refused(&worker.log());
        }
    }

    /// Kills all processes of the host: the worker, the guardians and the tasks.
    pub(crate) fn lose_power(&mut self) {
        until(|| {
            let processes =
                Command::new("ip").args(["netns", "pids", &self.name]).output().unwrap();
            let processes = String::from_utf8(processes.stdout).unwrap();
            // Some may end by themselves meanwhile.
            let _ = Command::new("kill").arg("-9").args(processes.split_whitespace()).output();
            check(processes.is_empty(), processes)
        });
        assert_eq!(self.worker().exit().code(), None);
    }

    /// From now on, all packets from and to this host are lost. The host cannot notice that.
    pub(crate) fn cut_off(&self) {
        run("ip", &["link", "set", &self.name, "nomaster"]);
    }

    pub(crate) fn join_again(&self) {
        run("ip", &["link", "set", &self.name, "master", "switch"]);
    }

    /// Sets the wall clock of this host.
    pub(crate) fn set_clock_ahead(&self, seconds: i64) {
        let file = self.bench.file(&self.name).join("ahead");
        // The programs have mapped the file, so it must not be truncated.
        let file = OpenOptions::new().write(true).open(file).unwrap();
        file.write_all_at(&seconds.to_ne_bytes(), 0).unwrap();
    }
}

/// The worker has exited at its start, since it could not reach the server.
#[track_caller]
fn assert_was_refused(log: &str) {
    assert!(!log.contains("ready") && log.contains("check that the server is running"), "{log}");
}

/// Compiles the library that moves the wall clock, once for each test.
fn clock_library() -> std::path::PathBuf {
    let library = std::env::temp_dir().join("clock.so");
    if !library.exists() {
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/hosts/clock.c");
        run("cc", &["-shared", "-fPIC", "-O1", "-o", library.to_str().unwrap(), source]);
    }
    library
}
