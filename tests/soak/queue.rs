//! One store with its directories and processes, as a user operates it.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Read, Seek, Write};
use std::path::PathBuf;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use testkit::machine;
use testkit::places::{Engine, Place};
use testkit::polling::{PATIENCE, check, until};
use testkit::small_disk::SmallDisk;

use crate::soak::database::Database;

/// The row of a task.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Row {
    pub(crate) status: String,
    pub(crate) reason: String,
    pub(crate) has_ended: bool,
    pub(crate) created_at: f64,
}

pub(crate) struct Queue {
    pub(crate) place: Place,
    pub(crate) database: Option<Database>,
    /// Holds the state directory, but not the store.
    pub(crate) disk: Option<SmallDisk>,
    pub(crate) state: PathBuf,
}

/// Like [`until`], for conditions that are expensive to check.
#[track_caller]
pub(crate) fn until_slowly<T>(mut poll: impl FnMut() -> Result<T, String>) -> T {
    until(|| poll().inspect_err(|_| std::thread::sleep(Duration::from_millis(200))))
}

impl Queue {
    pub(crate) fn new(engine: Engine, has_small_disk: bool) -> Queue {
        let mut place = Place::new(engine);
        let database = (engine == Engine::Postgres).then(Database::create);
        if let Some(database) = &database {
            place.url.clone_from(&database.url);
        }
        let disk = has_small_disk.then(|| SmallDisk::new(16)).flatten();
        // Guardians are found by this path, and another run of the tests has its disks at the same paths.
        let name = format!("state-{}", std::process::id());
        let state = disk.as_ref().map_or(place.dir.path(), SmallDisk::path).join(name);
        let queue = Queue { place, database, disk, state };
        // SQLite stores are private, and `keep` is the default, only if nobody else can write to their directory.
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        fs::set_permissions(queue.place.dir.path(), private).unwrap();
        fs::write(queue.path("task.sh"), include_str!("task.sh")).unwrap();
        fs::write(queue.path("journal"), "").unwrap();
        fs::create_dir(queue.path("alive")).unwrap();
        fs::create_dir(queue.path("repo")).unwrap();
        queue.git("init -qb main");
        queue.git("-c user.name=t -c user.email=t@example.com commit -q --allow-empty -m start");
        queue
    }

    /// Runs git in the repository of the tasks with worktrees.
    pub(crate) fn git(&self, arguments: &str) -> String {
        let mut git = self.place.command("git");
        git.env("PATH", std::env::var_os("PATH").unwrap()).current_dir(self.path("repo"));
        let output = git.args(arguments.split(' ')).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// The ids of a batch's tasks, in order.
    pub(crate) fn tasks_of(&self, batch: &str) -> Vec<String> {
        let sql = format!(
            "SELECT task_id AS value FROM leasehold_batch_tasks WHERE batch_id = '{batch}' ORDER BY number"
        );
        self.place.raw().texts(&sql).into_iter().flatten().collect()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.place.dir.path().join(name)
    }

    /// Appends a line to the journal.
    pub(crate) fn record(&self, line: &str) {
        let mut journal = File::options().append(true).open(self.path("journal")).unwrap();
        journal.write_all(format!("{line}\n").as_bytes()).unwrap();
    }

    /// Runs the program, and returns its status, standard output and standard error.
    pub(crate) fn try_run(&self, arguments: &[&str]) -> (ExitStatus, String, String) {
        let mut command = self.place.command(env!("CARGO_BIN_EXE_leasehold"));
        command.args(arguments).env("PATH", std::env::var_os("PATH").unwrap());
        command.env("LEASEHOLD_STATE_DIR", &self.state).env("LEASEHOLD_ALLOW_COMMANDS", "sh");
        command.env("LEASEHOLD_LOCK_DIR", self.path("locks"));
        if let Some(database) = &self.database {
            command.env("LEASEHOLD_STORE", &database.proxy.url);
        }
        // With files, a command that hangs can be given up without a thread that reads its pipes.
        let outputs = [(); 2].map(|()| tempfile::tempfile().unwrap());
        command.stdout(outputs[0].try_clone().unwrap()).stderr(outputs[1].try_clone().unwrap());
        let mut child = command.spawn().unwrap();
        let status = until(|| child.try_wait().unwrap().ok_or(format!("{arguments:?} hangs")));
        let [stdout, stderr] = outputs.map(|mut file| {
            let mut bytes = Vec::new();
            file.rewind().and_then(|()| file.read_to_end(&mut bytes)).unwrap();
            String::from_utf8_lossy(&bytes).into_owned()
        });
        (status, stdout, stderr)
    }

    /// Runs a command that must succeed. It is repeated while the store is busy, which a slow machine can cause.
    #[track_caller]
    pub(crate) fn run(&self, arguments: &[&str]) -> String {
        let began = Instant::now();
        loop {
            let (status, stdout, stderr) = self.try_run(arguments);
            if status.success() {
                return stdout;
            }
            let is_busy = stderr.contains(" is busy") && began.elapsed() < PATIENCE;
            assert!(is_busy, "{arguments:?}: {status}\n{stdout}{stderr}");
        }
    }

    /// The tasks that match an SQL condition, by id.
    pub(crate) fn rows(&self, condition: &str) -> BTreeMap<String, Row> {
        let rows = self.place.raw().texts(&format!(
            "SELECT id || ' ' || status || ' ' || COALESCE(status_reason_code, '-') || ' '
                 || CASE WHEN ended_at IS NULL THEN 'open' ELSE 'ended' END || ' ' || created_at AS value
             FROM schedule_runs WHERE {condition}"
        ));
        let parse = |text: String| {
            let fields: Vec<&str> = text.split(' ').collect();
            let (status, reason) = (fields[1].into(), fields[2].into());
            let (has_ended, created_at) = (fields[3] == "ended", fields[4].parse().unwrap());
            (fields[0].to_owned(), Row { status, reason, has_ended, created_at })
        };
        rows.into_iter().flatten().map(parse).collect()
    }

    /// Waits until a live worker runs this task, and returns the pids of the worker and the guardian.
    #[track_caller]
    pub(crate) fn until_running(&self, task: &str) -> (u32, u32) {
        until_slowly(|| {
            let listed = self.run(&["runs", "--json"]);
            let runs: Vec<Value> = serde_json::from_str(&listed).unwrap();
            let pids = |run: &Value| {
                let pid = |field: &str| u32::try_from(run[field].as_u64()?).ok();
                let pids = pid("worker_pid").zip(pid("guardian_pid"))?;
                let is_running = run["task_id"] == task && run["state"] == "running";
                (is_running && machine::is_alive(pids.0) && machine::is_alive(pids.1))
                    .then_some(pids)
            };
            runs.iter().find_map(pids).ok_or(format!("{task} is not running: {listed}"))
        })
    }

    /// All live processes of this queue, parents before their children.
    pub(crate) fn processes(&self) -> Vec<u32> {
        let home = format!("HOME={}", self.place.dir.path().display());
        let state = format!("{}/", self.state.display());
        let is_ours = |pid: u32| {
            machine::environment(pid).contains(&home)
                || machine::words(pid).get(1).is_some_and(|verb| verb == "__guardian")
                    && machine::open(pid).iter().any(|file| file.starts_with(&state))
        };
        let ancestry = |pid| std::iter::successors(Some(pid), |pid| machine::parent(*pid));
        let mut found: Vec<u32> = machine::all().filter(|pid| is_ours(*pid)).collect();
        // The fork server has neither the environment nor an open file of the queue.
        found.extend(found.clone().into_iter().flat_map(machine::born_of));
        found.retain(|pid| machine::is_alive(*pid));
        found.sort_by_cached_key(|pid| (ancestry(*pid).count(), *pid));
        found.dedup();
        found
    }

    /// Kills like a power cut. Parents die first, so that none sees its child die.
    pub(crate) fn kill_everything(&self) {
        until(|| {
            let processes = self.processes();
            processes.iter().copied().for_each(machine::kill);
            check(processes.is_empty(), format!("{processes:?} survive SIGKILL"))
        });
    }

    /// Shuts down like an init system: freezes all processes, sends SIGTERM, and kills those that take too long.
    pub(crate) fn shut_down(&self) {
        let send = |pids: &[u32], signal| {
            for pid in pids {
                // It may have exited.
                let _ = kill_process(Pid::from_raw(pid.cast_signed()).unwrap(), signal);
            }
        };
        let mut frozen = Vec::new();
        until(|| {
            let new: Vec<u32> =
                self.processes().into_iter().filter(|pid| !frozen.contains(pid)).collect();
            send(&new, Signal::STOP);
            frozen.extend(&new);
            check(new.is_empty(), "processes keep starting")
        });
        send(&frozen, Signal::TERM);
        frozen.reverse();
        send(&frozen, Signal::CONT);
        let deadline = Instant::now() + Duration::from_secs(3);
        until_slowly(|| check(self.processes().is_empty() || Instant::now() > deadline, ""));
        self.kill_everything();
    }

    /// Stops the worker, and waits until no process is left.
    pub(crate) fn stop(&self) {
        self.run(&["stop"]);
        until_slowly(|| {
            let left: Vec<_> = self.processes().into_iter().map(machine::words).collect();
            check(left.is_empty(), format!("left after `stop`: {left:?}"))
        });
    }
}

impl Drop for Queue {
    fn drop(&mut self) {
        self.kill_everything();
        if std::thread::panicking() {
            let _ = fs::copy(self.state.join("worker.log"), self.path("worker.log"));
            self.place.dir.disable_cleanup(true);
            println!("the journal and worker.log are kept in {}", self.place.dir.path().display());
        }
    }
}
