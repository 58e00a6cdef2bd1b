//! Helpers that several of these files use.

use std::path::{Path, PathBuf};

use leasehold::clock::{Clock, SystemClock};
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
