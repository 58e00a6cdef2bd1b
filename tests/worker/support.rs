//! Helpers that several of these files use.

use std::path::{Path, PathBuf};

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::bench::{Bench, Worker};
use testkit::polling::until;

/// Waits until the log of a worker contains this text.
#[track_caller]
pub(crate) fn until_logged(worker: &Worker, text: &str) {
    until(|| if worker.log().contains(text) { Ok(()) } else { Err(worker.log()) });
}

/// Waits until the log of a worker contains this text so many times.
#[track_caller]
pub(crate) fn until_logged_times(worker: &Worker, text: &str, times: usize) {
    until(|| match worker.log().matches(text).count() {
        count if count >= times => Ok(()),
        count => Err(format!("{text:?} was logged {count} times")),
    });
}

/// The standard output of a command that must succeed.
#[track_caller]
pub(crate) fn printed(bench: &Bench, words: &[&str]) -> String {
    let output = bench.program(words).output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// All files and directories below a directory.
pub(crate) fn paths_below(directory: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        paths.push(entry.path());
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            paths.extend(paths_below(&entry.path()));
        }
    }
    paths
}

pub(crate) fn now() -> f64 {
    SystemClock.now()
}

/// Runs a command line in which `lh` is the program, and returns its exit code, its output and its messages.
pub(crate) fn typed(bench: &Bench, line: &str) -> (i32, String, String) {
    let (program, mut shell) = (bench.program([""; 0]), bench.place.command("sh"));
    shell.envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell.args(["-c", &format!("lh() {{ \"$0\" \"$@\"; }}; {line}")]).arg(program.get_program());
    let output = shell.current_dir(bench.file("")).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

/// The output of a command line that must succeed.
#[track_caller]
pub(crate) fn done(bench: &Bench, line: &str) -> String {
    let (code, out, err) = typed(bench, line);
    assert_eq!(code, 0, "{line}: {out}{err}");
    out
}

/// Asserts the exit code of a command line, and a part of its messages.
#[track_caller]
pub(crate) fn assert_says(bench: &Bench, line: &str, code: i32, part: &str) {
    let answer = typed(bench, line);
    assert!(answer.0 == code && answer.2.contains(part), "{line}: {answer:?}");
}
