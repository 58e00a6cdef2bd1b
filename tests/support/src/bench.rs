//! Worker processes on one store, and helpers that read their tasks.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Condvar, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::store::ops::{list_tasks, task_history};
use leasehold::internal::store::{HistoryEntry, Run};
use leasehold::{Config, Runtime, RuntimeConfig};
use rustix::process::{Pid, Signal, kill_process};

use crate::places::{Db, Engine, Place, Raw, engines, patiently, postgres, server};
use crate::polling::until;

/// The programs that the tasks may run.
const ALLOWED: &str = "true,false,sh,cat,no-such-program,a-directory";

/// A store with its workers.
pub struct Bench {
    /// One connection for all reads, since tests poll often.
    queue: Mutex<Db>,
    raw: Mutex<Raw>,
    workers: AtomicU32,
    pub place: Place,
}

/// Runs a test on its engines at the same time, since tests mostly wait.
pub fn on_engines(test: impl Fn(&Bench) + Sync) {
    on(&engines(), test);
}

/// Runs a test on SQLite only.
pub fn on_sqlite(test: impl Fn(&Bench) + Sync) {
    on(&[Engine::Sqlite], test);
}

/// Runs a test on PostgreSQL only.
pub fn on_postgres(test: impl Fn(&Bench) + Sync) {
    on(postgres().as_slice(), test);
}

fn on(engines: &[Engine], test: impl Fn(&Bench) + Sync) {
    let permit = engines.contains(&Engine::Postgres).then(PostgresPermit::take);
    let place = |engine| match (engine, &permit) {
        (Engine::Postgres, Some(permit)) => Place::with_store_on(permit.0.clone()),
        _ => Place::with_store(engine),
    };
    std::thread::scope(|scope| {
        for engine in engines {
            let body = || test(&Bench::at(place(*engine)));
            std::thread::Builder::new()
                .name(engine.name().into())
                .spawn_scoped(scope, body)
                .unwrap();
        }
    });
}

/// A shell script as a task.
pub fn sh(script: impl Into<String>) -> TaskApplication {
    command("sh", &["-c", &script.into()])
}

pub fn command(program: &str, words: &[&str]) -> TaskApplication {
    let mut app = TaskApplication::new("command", "host");
    app.args.insert("action_command".into(), serde_json::json!(program).into());
    app.args.insert("action_command_args".into(), serde_json::json!(words).into());
    app
}

/// Lets only workers run the task that advertise `token`.
pub fn needing(token: &str, mut app: TaskApplication) -> TaskApplication {
    app.required_capabilities.push(token.into());
    app
}

impl Bench {
    pub fn new(engine: Engine) -> Bench {
        Bench::at(Place::with_store(engine))
    }

    fn at(place: Place) -> Bench {
        let allow_commands = AllowList::parse(ALLOWED);
        let queue = place.open(Config { allow_commands, ..Config::adr0071() });
        let raw = place.raw();
        Bench { queue: Mutex::new(queue), raw: Mutex::new(raw), workers: AtomicU32::new(0), place }
    }

    pub fn engine(&self) -> &'static str {
        self.place.engine.name()
    }

    /// A file in the directory of the store, in which the tasks run too.
    pub fn file(&self, name: &str) -> PathBuf {
        self.place.dir.path().join(name)
    }

    /// The program `leasehold`, with an environment that names this store.
    pub fn program<S: AsRef<OsStr>>(&self, words: impl IntoIterator<Item = S>) -> Command {
        let program = std::env::var_os("CARGO_BIN_EXE_leasehold").expect("cargo runs the tests");
        self.program_at(Path::new(&program), words)
    }

    /// Like [`Bench::program`], with a copy of the program.
    pub fn program_at<S: AsRef<OsStr>>(
        &self,
        program: &Path,
        words: impl IntoIterator<Item = S>,
    ) -> Command {
        let mut program = self.place.command(program);
        program
            .env("PATH", std::env::var_os("PATH").unwrap())
            // With the usual machine locks, tests would wait for each other.
            .env("LEASEHOLD_LOCK_DIR", self.file("locks"))
            .env("LEASEHOLD_ALLOW_COMMANDS", ALLOWED)
            .args(words);
        program
    }

    /// Starts a worker with these options.
    pub fn worker(&self, words: &[&str]) -> Worker {
        Worker::start(self.program(["worker"].iter().chain(words)), self.log_file())
    }

    /// Runs a worker until it exits by itself, with code 0.
    #[track_caller]
    pub fn work(&self, words: &[&str]) -> Worker {
        let mut worker = self.worker(words);
        worker.leaves_with(0);
        worker
    }

    pub fn log_file(&self) -> PathBuf {
        self.file(&format!("worker-{}.log", self.workers.fetch_add(1, Ordering::Relaxed)))
    }

    pub fn queue(&self) -> MutexGuard<'_, Db> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn submit(&self, app: &TaskApplication) -> String {
        // On a busy machine, a worker may hold the lock of the store for long.
        patiently(|| self.queue().submit_task(app)).unwrap()
    }

    /// Submits a script with `leasehold submit` and these options.
    #[track_caller]
    pub fn submit_script(&self, options: &[&str], script: &str) -> String {
        let words = [&["submit", "command"], options, &["--", "sh", "-c", script]].concat();
        let output = self.program(words).output().unwrap();
        assert!(output.status.success(), "{options:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Checks that `leasehold verify` finds no fault.
    #[track_caller]
    pub fn assert_consistent(&self) {
        let output = self.program(["verify"]).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }

    /// Submits many tasks in few transactions.
    pub fn submit_all(&self, apps: &[TaskApplication]) -> Vec<String> {
        let mut config = RuntimeConfig::new(self.place.store_url());
        config.own_ticks = false;
        config.mailbox = apps.len() + 1;
        config.queue.allow_commands = AllowList::parse(ALLOWED);
        let runtime = Runtime::start(config).unwrap();
        let handle = runtime.handle();
        let submits = join_all(apps.iter().map(|app| handle.queue().submit(app.clone())));
        let waiting = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let ids = waiting.block_on(submits).into_iter().map(Result::unwrap).collect();
        handle.shut_down_now();
        assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
        ids
    }

    pub fn run(&self, id: &str) -> Run {
        self.queue().run(id).unwrap()
    }

    pub fn runs(&self) -> Vec<Run> {
        self.queue().read(&list_tasks(Vec::new(), 1_000_000)).unwrap()
    }

    /// How many tasks have each status.
    pub fn statuses(&self) -> BTreeMap<String, usize> {
        let counts = "SELECT status || ' ' || count(*) AS value FROM schedule_runs GROUP BY status";
        let counts = self.texts(counts).into_iter();
        let parts = counts.map(|count| {
            let (status, count) = count.split_once(' ').unwrap();
            (status.to_owned(), count.parse().unwrap())
        });
        parts.collect()
    }

    /// Waits until all tasks have this status. The patience starts anew whenever another task gets there.
    #[track_caller]
    pub fn until_all(&self, status: &str) {
        let (mut there, mut all) = (0, false);
        while !all {
            (there, all) = until(|| {
                let statuses = self.statuses();
                let now = statuses.get(status).copied().unwrap_or(0);
                let all = statuses.keys().all(|there| there == status);
                if all || now > there { Ok((now, all)) } else { Err(format!("{statuses:?}")) }
            });
        }
    }

    #[track_caller]
    pub fn until_status(&self, id: &str, status: &str) -> Run {
        until(|| {
            let run = self.run(id);
            if run.status == status { Ok(run) } else { Err(format!("{run:?}")) }
        })
    }

    pub fn history(&self, id: &str) -> Vec<HistoryEntry> {
        self.queue().read(&task_history(id.into())).unwrap()
    }

    /// The history of a task, each transition as `from>to reason`.
    pub fn steps(&self, id: &str) -> Vec<String> {
        let step = |transition: HistoryEntry| {
            format!(
                "{}>{} {}",
                transition.previous_status.unwrap_or_default(),
                transition.status,
                transition.reason_code
            )
        };
        self.history(id).into_iter().map(step).collect()
    }

    /// How often each transition happened, over all tasks.
    pub fn changes(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        let sql = "SELECT previous_status || '>' || status || ' ' || reason_code AS value FROM status_transitions";
        for change in self.texts(sql) {
            *counts.entry(change).or_default() += 1;
        }
        counts
    }

    /// Connects again for raw SQL, once the server is back.
    pub fn reconnect(&self) {
        let raw = until(|| self.place.try_raw().map_err(|error| error.to_string()));
        *self.raw.lock().unwrap_or_else(PoisonError::into_inner) = raw;
    }

    pub fn texts(&self, sql: &str) -> Vec<String> {
        let mut raw = self.raw.lock().unwrap_or_else(PoisonError::into_inner);
        raw.texts(sql).into_iter().flatten().collect()
    }

    /// The lines of a file that tasks write. Empty if there is no file.
    pub fn lines(&self, name: &str) -> Vec<String> {
        let text = fs::read_to_string(self.file(name)).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }
}

/// A worker process. Dropping this ends the worker, and prints its log if the test has failed.
pub struct Worker {
    child: Child,
    log: PathBuf,
}

impl Worker {
    pub fn start(program: Command, log: PathBuf) -> Worker {
        Worker::try_start(program, log).unwrap()
    }

    /// Like [`Worker::start`], but returns the error if the process cannot start.
    pub fn try_start(mut program: Command, log: PathBuf) -> io::Result<Worker> {
        program.stdout(Stdio::null()).stderr(File::create(&log)?);
        Ok(Worker { child: program.spawn()?, log })
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(i32::try_from(self.pid()).unwrap()).unwrap();
        kill_process(pid, signal).unwrap();
    }

    /// Waits until the worker is ready to claim tasks.
    #[track_caller]
    pub fn ready(self) -> Worker {
        until(|| if self.log().contains("ready") { Ok(()) } else { Err(self.log()) });
        self
    }

    /// Kills the worker, as a crash would.
    pub fn kill(mut self) {
        self.signal(Signal::KILL);
        assert_eq!(self.exit().code(), None);
    }

    #[track_caller]
    pub fn exit(&mut self) -> ExitStatus {
        let log = self.log.clone();
        until(|| self.child.try_wait().unwrap().ok_or_else(|| end_of(&log)))
    }

    #[track_caller]
    pub fn leaves_with(&mut self, code: i32) {
        let status = self.exit();
        assert_eq!(status.code(), Some(code), "{status}: {}", end_of(&self.log));
    }

    pub fn has_left(&mut self) -> bool {
        self.child.try_wait().unwrap().is_some()
    }

    /// Ends the worker and its tasks with two signals. They differ, since the kernel merges equal signals.
    pub fn end_at_once(&mut self) {
        self.signal(Signal::TERM);
        self.signal(Signal::INT);
        let began = Instant::now();
        while !self.has_left() && began.elapsed() < Duration::from_secs(5) {
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    pub fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }
}

/// The last lines of a log.
fn end_of(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(30)..].join("\n")
}

impl Drop for Worker {
    fn drop(&mut self) {
        if !self.has_left() {
            self.end_at_once();
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            println!("--- {}\n{}", self.log.display(), end_of(&self.log));
        }
    }
}

/// The right to run workers on the PostgreSQL server with this URL.
///
/// Any write to a server wakes all its workers, so `TEST_WORKER_DATABASE_URLS` can list servers for one test each. Otherwise
/// four tests share one, since a default server accepts only 100 connections.
struct PostgresPermit(String);

static FREE_PERMITS: LazyLock<Mutex<Vec<String>>> = LazyLock::new(|| {
    let listed = std::env::var("TEST_WORKER_DATABASE_URLS").unwrap_or_default();
    let urls: Vec<String> = listed.split_whitespace().map(str::to_owned).collect();
    Mutex::new(if urls.is_empty() { vec![server(); 4] } else { urls })
});
static PERMIT_RETURNED: Condvar = Condvar::new();

impl PostgresPermit {
    fn take() -> PostgresPermit {
        let free = PERMIT_RETURNED.wait_while(FREE_PERMITS.lock().unwrap(), |free| free.is_empty());
        PostgresPermit(free.unwrap().remove(0))
    }
}

impl Drop for PostgresPermit {
    fn drop(&mut self) {
        FREE_PERMITS.lock().unwrap().push(std::mem::take(&mut self.0));
        PERMIT_RETURNED.notify_one();
    }
}
