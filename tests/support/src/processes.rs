//! Helpers for tests with real processes, and for tests that need a process of their own.

use std::ffi::OsStr;
use std::future::Future;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use leasehold::internal::process::SpawnError;

use crate::polling::until_async;
use crate::skips;

/// Longer than any step of a test takes, even on a slow machine.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Runs a future as a worker does: on one thread, with a `LocalSet`.
pub fn local<F: Future>(future: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let local = tokio::task::LocalSet::new();
    local.block_on(&runtime, async {
        tokio::time::timeout(DEADLINE * 4, future).await.expect("the test is stuck")
    })
}

/// The name of the fault, without its details.
pub fn fault_name(error: &SpawnError) -> String {
    let fault = format!("{:?}", error.fault());
    fault.split(|letter: char| !letter.is_alphabetic()).next().unwrap().to_owned()
}

/// Waits for a number that a script writes to a file.
pub async fn number_in(file: &Path) -> i32 {
    until_async(|| {
        let text = std::fs::read_to_string(file).unwrap_or_default();
        let number = text.strip_suffix('\n').and_then(|number| number.parse().ok());
        number.ok_or_else(|| format!("{text:?} in {}", file.display()))
    })
    .await
}

/// Writes a program, by way of another process. If this process wrote it, a child that a parallel test is starting
/// might inherit the open file, and the kernel refuses to execute a file that is open for writing.
pub fn write_program(path: &Path, contents: &str, mode: u32) {
    let mut writer = Command::new("sh")
        .args(["-c", "cat >\"$0\" && chmod \"$1\" \"$0\""])
        .arg(path)
        .arg(format!("{mode:o}"))
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    writer.stdin.take().unwrap().write_all(contents.as_bytes()).unwrap();
    assert!(writer.wait().unwrap().success());
}

/// The path of a program. To search for it with another environment, `Command` would fork the whole test process.
pub fn located(program: &OsStr) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut candidates = std::env::split_paths(&path).map(|directory| directory.join(program));
    candidates.find(|file| file.is_file()).unwrap_or_else(|| program.into())
}

/// The state letter, parent and group of a process.
pub fn stat(pid: i32) -> Option<(char, i32, i32)> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let mut fields = stat.rsplit_once(')')?.1.split_ascii_whitespace();
    Some((
        fields.next()?.chars().next()?,
        fields.next()?.parse().ok()?,
        fields.next()?.parse().ok()?,
    ))
}

/// Whether a process is alive. A zombie is not: its parent may reap it late.
pub fn is_alive(pid: i32) -> bool {
    stat(pid).is_some_and(|(state, ..)| state != 'Z' && state != 'X')
}

/// Children of this process, zombies included.
pub fn children() -> Vec<i32> {
    let me = i32::try_from(std::process::id()).unwrap();
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    pids.filter(|pid| stat(*pid).is_some_and(|(_, parent, _)| parent == me)).collect()
}

/// How many entries `/proc/self/<name>` has: `fd` for descriptors, `task` for threads.
pub fn count(name: &str) -> usize {
    std::fs::read_dir(format!("/proc/self/{name}")).unwrap().count()
}

/// How many descriptors and threads this process has, and its children.
pub fn held() -> (usize, usize, Vec<i32>) {
    (count("fd"), count("task"), children())
}

/// The full name of the running test. The test harness gives it to the test's thread.
pub fn test_name() -> String {
    std::thread::current().name().expect("the thread of a test").to_owned()
}

/// Runs the body of a test in a process of its own. `wrap` gets the path of the test program and returns a command that
/// starts it, perhaps through another program.
pub fn alone_by(wrap: impl FnOnce(&Path) -> Command, body: impl FnOnce()) {
    if is_alone() {
        return body();
    }
    let name = &test_name();
    let mut process = wrap(&std::env::current_exe().unwrap());
    let output = process.args(arguments(name)).env("TEST_ALONE", name).output().unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    let passed = output.status.success() && stdout.contains("1 passed");
    assert!(passed, "{stdout}\n{}", String::from_utf8_lossy(&output.stderr));
    print!("{stdout}");
    let stderr = String::from_utf8_lossy(&output.stderr);
    stderr.lines().filter_map(|line| line.strip_prefix(skips::PREFIX)).for_each(skips::skip);
}

/// Runs the body of a test in a process of its own.
pub fn alone(body: impl FnOnce()) {
    alone_by(|exe| Command::new(exe), body);
}

/// The variable and the factor by which the program lengthens its short times, such as the wait for the output of a grandchild.
pub const STRETCH: (&str, &str) = ("_LEASEHOLD_STRETCH", "600");

/// Runs the body of a test in a process of its own, where it need not race the library's short times.
pub fn unhurried(body: impl FnOnce()) {
    let stretched = |exe: &Path| {
        let mut command = Command::new(exe);
        command.envs([STRETCH]);
        command
    };
    alone_by(stretched, body);
}

/// Whether this is the process that [`alone`] has started for this test.
pub fn is_alone() -> bool {
    std::env::var_os("TEST_ALONE").is_some_and(|alone| alone == *test_name())
}

/// The arguments with which a test program runs only this test.
pub fn arguments(name: &str) -> [&str; 4] {
    ["--exact", name, "--test-threads=1", "--nocapture"]
}
