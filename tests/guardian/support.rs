//! Helpers for the guardian tests.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use leasehold::internal::guardian::{
    AttemptDir, Begun, BootTime, ConnectError, DEFAULT_LOG_CAP, ExitRecord, ForkServer, Glimpse,
    Guardian, GuardianEnd, GuardianSpec, LogPiece, LogStream, StartError,
};
use leasehold::internal::process::direct::Running;
use leasehold::internal::process::{GuardianProgram, TaskCommand, TaskIdentity};

pub(crate) use testkit::polling::{check, until_async};
pub(crate) use testkit::processes::*;

/// A kill deadline that no test reaches.
pub(crate) const FAR: Duration = Duration::from_secs(600);
/// The time between SIGTERM and SIGKILL.
pub(crate) const GRACE: Duration = Duration::from_millis(300);
/// How long a guardian client waits for an answer.
pub(crate) const ANSWER: Duration = Duration::from_secs(2);

/// A task that ignores SIGTERM. It writes the file `ready` once it does.
pub(crate) const IGNORES_TERM: &str = "trap '' TERM; touch $D/ready; while :; do sleep 0.01; done";

pub(crate) fn program() -> GuardianProgram {
    GuardianProgram::at(env!("CARGO_BIN_EXE_leasehold"))
}

/// The fork server that all tests share.
pub(crate) fn server() -> &'static ForkServer {
    static SERVER: LazyLock<ForkServer> = LazyLock::new(|| ForkServer::start(&program()).unwrap());
    &SERVER
}

/// A slot that contains one attempt directory.
pub(crate) struct Place {
    pub(crate) slot: tempfile::TempDir,
    pub(crate) dir: AttemptDir,
}

pub(crate) fn place() -> Place {
    place_with(DEFAULT_LOG_CAP)
}

pub(crate) fn place_with(log_cap: u64) -> Place {
    let slot = tempfile::tempdir().unwrap();
    let dir = AttemptDir::create(slot.path(), "run-1", 7, log_cap).unwrap();
    Place { slot, dir }
}

impl Place {
    /// A path in the slot, outside the attempt directory.
    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.slot.path().join(name)
    }
}

pub(crate) fn command<const N: usize>(argv: [&str; N]) -> TaskCommand {
    let identity =
        TaskIdentity { task_id: "run-1".into(), attempt: 7, invocation_id: "0123456789ab".into() };
    TaskCommand::new(argv, identity)
}

pub(crate) fn spec(command: TaskCommand) -> GuardianSpec {
    GuardianSpec::new(command, BootTime::now().saturating_add(FAR), GRACE)
}

/// A shell script as a task. `$D` is the directory of the slot.
pub(crate) fn sh(place: &Place, script: &str) -> GuardianSpec {
    let mut command = command(["/bin/sh", "-c", script]);
    command.env.push(("D".into(), place.slot.path().into()));
    spec(command)
}

pub(crate) async fn start_with(
    server: &ForkServer,
    dir: &AttemptDir,
    spec: &GuardianSpec,
) -> Result<Guardian, StartError> {
    Begun::new(server, dir, spec)?.tell(dir, spec).await
}

pub(crate) async fn try_start(place: &Place, spec: &GuardianSpec) -> Result<Guardian, StartError> {
    start_with(server(), &place.dir, spec).await
}

pub(crate) async fn start(place: &Place, spec: &GuardianSpec) -> Guardian {
    try_start(place, spec).await.expect("the task starts")
}

/// Runs a test whose set-up must precede a real kill deadline. `test` returns `None` if the deadline came first, and then gets one
/// twice as far away. Giving up before the deadline is a failure, and no failed assertion is repeated.
pub(crate) async fn in_time<T>(test: impl AsyncFn(Duration) -> Option<T>) -> T {
    let mut reach = Duration::from_millis(500);
    loop {
        let began = Instant::now();
        if let Some(value) = test(reach).await {
            return value;
        }
        assert!(began.elapsed() >= reach, "the set-up failed before its deadline");
        reach *= 2;
        assert!(reach < DEADLINE, "the test was never in time");
    }
}

/// For [`in_time`]: starts a task. `None` if the kill deadline came first.
pub(crate) async fn start_in_time(place: &Place, spec: &GuardianSpec) -> Option<Guardian> {
    match try_start(place, spec).await {
        Err(StartError::DeadlinePassed | StartError::Died { .. }) => None,
        started => Some(started.expect("the task starts")),
    }
}

/// For [`in_time`]: waits until the task has written a file. `None` if the task ended first.
pub(crate) async fn written_in_time(file: &Path, guardian: &mut Guardian) -> Option<()> {
    tokio::select! {
        biased;
        () = written(file) => Some(()),
        _ = guardian.exited() => None,
    }
}

pub(crate) async fn written(file: &Path) {
    until_async(|| check(file.exists(), format!("no file {}", file.display()))).await;
}

/// Asks a guardian again if it was silent for the whole waiting time, since a busy machine may have delayed it.
async fn answered<T>(ask: impl AsyncFn() -> Result<T, ConnectError>) -> Result<T, ConnectError> {
    let begin = Instant::now();
    loop {
        let asked = Instant::now();
        match ask().await {
            Err(ConnectError::NoAnswer(_))
                if asked.elapsed() >= ANSWER && begin.elapsed() < DEADLINE => {}
            answer => return answer,
        }
    }
}

pub(crate) async fn connect(dir: &AttemptDir) -> Result<Guardian, ConnectError> {
    answered(async || Guardian::connect(dir).await).await
}

pub(crate) async fn look(dir: &AttemptDir) -> Result<Glimpse, ConnectError> {
    answered(async || Guardian::look(dir).await).await
}

/// Waits for the end of a task, and for the exit of its guardian a moment later.
pub(crate) async fn left(guardian: &mut Guardian) -> GuardianEnd {
    let end = guardian.exited().await;
    gone(&[guardian_pid(guardian)]).await;
    end
}

/// Waits until a guardian has written the exit record of its task.
pub(crate) async fn written_record(dir: &AttemptDir) -> ExitRecord {
    until_async(|| dir.exit_record().unwrap().ok_or("no exit record".into())).await
}

pub(crate) fn record(end: GuardianEnd) -> ExitRecord {
    match end {
        GuardianEnd::Ended(record) => *record,
        other => panic!("{other:?}"),
    }
}

/// Runs a script under a guardian to its end.
pub(crate) async fn run(place: &Place, script: &str) -> ExitRecord {
    record(start(place, &sh(place, script)).await.exited().await)
}

/// Waits until this process has as many descriptors, threads and children as before.
pub(crate) async fn held_again(before: &(usize, usize, Vec<i32>)) {
    until_async(|| {
        // Every start reaps ended children, even a start that fails.
        let _ = Running::spawn(&command(["/nowhere/program"]), Vec::new());
        let now = held();
        check(now == *before, format!("{now:?}, before: {before:?}"))
    })
    .await;
}

/// What this process holds once the fork server is its only child.
pub(crate) async fn held_without_children() -> (usize, usize, Vec<i32>) {
    let server = i32::try_from(server().pid()).unwrap();
    until_async(|| {
        let _ = Running::spawn(&command(["/nowhere/program"]), Vec::new());
        let left = children();
        if left == [server] { Ok(held()) } else { Err(format!("{left:?} are left")) }
    })
    .await
}

pub(crate) fn assert_gone(pids: &[i32]) {
    let alive: Vec<i32> = pids.iter().copied().filter(|pid| is_alive(*pid)).collect();
    assert!(alive.is_empty(), "{alive:?} of {pids:?} are alive");
}

pub(crate) async fn gone(pids: &[i32]) {
    until_async(|| {
        let alive: Vec<i32> = pids.iter().copied().filter(|pid| is_alive(*pid)).collect();
        check(alive.is_empty(), format!("{alive:?} are alive"))
    })
    .await;
}

/// The children of a process, as the kernel lists them.
pub(crate) fn children_of(pid: i32) -> Vec<i32> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists =
        threads.filter_map(|thread| std::fs::read_to_string(thread.path().join("children")).ok());
    let pids = |list: String| -> Vec<i32> {
        list.split_ascii_whitespace().map(|pid| pid.parse().unwrap()).collect()
    };
    lists.flat_map(pids).collect()
}

/// Waits until a process is paused by SIGSTOP.
pub(crate) async fn stopped(pid: i32) {
    until_async(|| match stat(pid) {
        Some(('T', ..)) => Ok(()),
        other => Err(format!("{other:?}")),
    })
    .await;
}

pub(crate) fn signal(pid: i32, signal: rustix::process::Signal) {
    rustix::process::kill_process(rustix::process::Pid::from_raw(pid).unwrap(), signal).unwrap();
}

pub(crate) fn guardian_pid(guardian: &Guardian) -> i32 {
    i32::try_from(guardian.state.guardian_pid).unwrap()
}

pub(crate) fn task_pid(guardian: &Guardian) -> i32 {
    i32::try_from(guardian.state.task_pid).unwrap()
}

/// Everything that a reader of the log sees now. `<n>` stands for n bytes that were cut.
pub(crate) fn whole_log(dir: &AttemptDir, stream: LogStream) -> Vec<u8> {
    let (mut reader, mut all, mut buffer) = (dir.log(stream), Vec::new(), vec![0; 64 * 1024]);
    loop {
        match reader.read(&mut buffer).unwrap() {
            LogPiece::Bytes(length) => all.extend_from_slice(&buffer[..length]),
            LogPiece::Cut(bytes) => all.extend_from_slice(format!("<{bytes}>").as_bytes()),
            LogPiece::Lost(gap) => all.extend(format!("<lost {}>", gap.bytes).into_bytes()),
            LogPiece::Nothing | LogPiece::End => return all,
        }
    }
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The sum of these fields of a process's `smaps_rollup`, in KiB.
pub(crate) fn memory_kib(pid: i32, fields: &[&str]) -> u64 {
    let rollup = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap();
    let of = |field: &str| -> u64 {
        let line = rollup.lines().find_map(|line| line.strip_prefix(field)).unwrap();
        line.trim_start_matches(':').trim().trim_end_matches(" kB").parse().unwrap()
    };
    fields.iter().map(|field| of(field)).sum()
}

pub(crate) const PRIVATE: [&str; 2] = ["Private_Dirty", "Private_Clean"];

/// For [`alone_by`]: starts the test through another program, such as `nohup`.
pub(crate) fn by(words: &[&str]) -> impl FnOnce(&Path) -> Command {
    let mut wrapper = Command::new(words[0]);
    wrapper.args(&words[1..]);
    move |exe| {
        wrapper.arg(exe);
        wrapper
    }
}
