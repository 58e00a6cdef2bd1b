//! Puts recordings of the coding agents in their place. `tests/agents/replay` explains the files.

use std::fs;
use std::process::Command;

use crate::bench::Bench;

pub const ANSWER: &str = "The work is done.\n\n- first finding\n- second finding";

/// Sets the scenario of each call.
pub fn plan(bench: &Bench, calls: &[&str]) {
    fs::write(bench.file("plan"), calls.join("\n")).unwrap();
}

/// The program `leasehold`, with the agents in its `PATH`.
pub fn program(bench: &Bench, words: &[&str]) -> Command {
    let bin = bench.file("bin");
    if fs::create_dir(&bin).is_ok() {
        for name in ["claude", "codex", "gemini"] {
            let replay = concat!(env!("CARGO_MANIFEST_DIR"), "/../agents/replay");
            std::os::unix::fs::symlink(replay, bin.join(name)).unwrap();
        }
    }
    let mut program = bench.program(words);
    program.env("PATH", format!("{}:{}", bin.display(), std::env::var("PATH").unwrap()));
    program
}

/// The arguments of a call, counted from 1.
pub fn call(bench: &Bench, number: usize) -> String {
    bench.lines(&format!("call.{number}")).join(" ")
}
