//! Reports tests that cannot run on this machine. `.ci/run` collects these lines, and fails on them with `CI=true`.

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::Mutex;

pub const PREFIX: &str = "SKIPPED: ";

/// Prints each reason once per test program.
pub fn skip(reason: &str) {
    static REPORTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if REPORTED.lock().unwrap().insert(reason.into()) {
        // The test harness would hide the output of `eprintln!`.
        let _ = std::io::stderr().write_all(format!("{PREFIX}{reason}\n").as_bytes());
    }
}
