//! Helpers that several of these files use.

use std::fs;
use std::process::Command;

use serde_json::Value;
use testkit::bench::{Bench, Worker};
use testkit::replay::program;

/// The output and the messages of a command that must exit with this code.
#[track_caller]
pub(crate) fn exits(code: i32, command: &mut Command) -> (String, String) {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{command:?}: {output:?}");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    (text(&output.stdout), text(&output.stderr))
}

#[track_caller]
pub(crate) fn run(bench: &Bench, words: &[&str]) -> String {
    exits(0, &mut program(bench, words)).0
}

#[track_caller]
pub(crate) fn refusal(bench: &Bench, words: &[&str]) -> String {
    exits(1, &mut program(bench, words)).1
}

/// Queues the prompt `Fix it`, with retries that do not wait.
#[track_caller]
pub(crate) fn agent(bench: &Bench, name: &str, options: &[&str]) -> String {
    run(bench, &[&["agent", name, "Fix it", "--backoff", "1ms"], options].concat())
}

/// Runs all tasks that can run, one at a time.
#[track_caller]
pub(crate) fn work(bench: &Bench, options: &[&str]) {
    let words = ["worker", "--allow-command", "claude,codex,gemini", "-j", "1", "--until-empty"];
    Worker::start(program(bench, &[&words, options].concat()), bench.log_file()).leaves_with(0);
}

/// Runs the tasks that one tick of a worker starts.
#[track_caller]
pub(crate) fn work_once(bench: &Bench) {
    let words = ["worker", "--allow-command", "claude,sh", "--once"];
    Worker::start(program(bench, &words), bench.log_file()).leaves_with(0);
}

pub(crate) fn show(bench: &Bench, task: &str) -> Value {
    serde_json::from_str(&run(bench, &["show", task, "--json"])).unwrap()
}

pub(crate) fn configure(bench: &Bench, text: &str) {
    fs::create_dir_all(bench.file(".config/leasehold")).unwrap();
    fs::write(bench.file(".config/leasehold/config.toml"), text).unwrap();
}

/// A file of the recordings. Empty ones are left out there.
pub(crate) fn recording(name: &str) -> String {
    fs::read_to_string(format!("{}/tests/agents/recordings/{name}", env!("CARGO_MANIFEST_DIR")))
        .unwrap_or_default()
}

#[track_caller]
pub(crate) fn assert_has(text: impl AsRef<str>, part: &str) {
    assert!(text.as_ref().contains(part), "{part:?} is not in: {}", text.as_ref());
}
