//! Decides whether an attempt has made progress on a check that also fails on its base.
//!
//! A task's own check may state its goal, such as "these new tests pass". Further attempts are then worth their price while the
//! check fails in a new way. Two runs rarely print the same bytes, so the comparison leaves out:
//!
//! * the order of the lines, since tests run in parallel;
//! * times, and paths outside the worktree;
//! * line numbers, as long as they point to the same code;
//! * whatever differs between two runs on the same code, such as process ids, addresses and random seeds.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};
use serde::{Deserialize, Serialize};

use super::diagnosis::CheckProgress;
use super::grounds::CommandEnd;
use crate::domain::text::fnv::fnv;
use crate::domain::text::harmless::uncoloured;

/// How much of the end of each output is compared.
pub(crate) const KEPT_BYTES: usize = 1 << 20;
/// A longer output is cut at a point that depends on its times and paths, so only this many of its last lines are compared.
const LINES_OF_CUT_OUTPUT: usize = 2000;

/// Matches the times in a line.
static TIMES: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let patterns = [
        // 2027-01-04, and 2027-01-04T22:10:05.3
        r"\b\d{4}[-/]\d\d[-/]\d\d(T[\d:.]+)?",
        // 22:10:05.3, but not the line and column in lib.rs:22:10
        r"(^|[^\w:])\d\d?:\d\d(:\d\d)?([.,]\d+)?",
        // A Unix time, in seconds or their fractions.
        r"\b1\d{9,18}(\.\d+)?\b",
        // 0.12s, 5 ms, 1m30s
        r"\b(\d+([.,]\d+)? ?(ns|µs|us|ms|s|secs?|(milli)?seconds?|m|mins?|minutes?|h))+\b",
        // duration_ms: 1.5
        r"\b(duration|elapsed|took|time)\w*[:= ]+\d+[.,]\d+",
    ];
    Regex::new(&format!("(?i){}", patterns.join("|"))).ok()
});

/// Matches a place in a file, as in `src/a.py:12` or `"src/a.py", line 12`, and the margin of quoted code, as in `12 |`.
static LINE_NUMBERS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"([\w./-]+)(?::|", line )(\d+)|^\W*\d+ +\|"#).ok());

/// Where a check has run.
pub(crate) struct Site<'a> {
    /// The path of its worktree. The files in there keep their relative names.
    pub worktree: String,
    /// The names in the machine's root directory. They tell a path such as `/tmp/a` from other text, such as the route `/api/a`.
    pub top_directories: Vec<String>,
    /// Returns the line with this number of a file in the worktree.
    pub source_line: &'a dyn Fn(&str, usize) -> Option<String>,
}

impl Site<'_> {
    /// Replaces each line number by the code in that line. An edit above a failure then changes nothing, but a test that gets
    /// one statement further does.
    fn without_line_numbers(&self, line: &str) -> String {
        let Some(pattern) = &*LINE_NUMBERS else { return line.into() };
        let replaced = pattern.replace_all(line, |found: &Captures<'_>| {
            let (Some(file), Some(number)) = (found.get(1), found.get(2)) else {
                return String::new();
            };
            let number = number.as_str().parse().ok();
            match number.and_then(|number| (self.source_line)(file.as_str(), number)) {
                Some(code) => format!("{}:line{}", file.as_str(), hash(code.trim())),
                None => found[0].to_owned(),
            }
        });
        replaced.into_owned()
    }

    fn without_paths(&self, line: &str) -> String {
        let is_boundary = |c: char| c.is_whitespace() || "\"'`()[]<>=:,".contains(c);
        let is_path = |piece: &str| {
            let top = piece.trim_end_matches(is_boundary).split('/').find(|it| !it.is_empty());
            piece.starts_with('/') && self.top_directories.iter().any(|it| Some(&**it) == top)
        };
        let line = line.replace(&format!("{}/", self.worktree), "./");
        let pieces = line.split_inclusive(is_boundary);
        pieces.map(|piece| if is_path(piece) { " " } else { piece }).collect()
    }
}

/// How one run of a check has failed. It holds no text of the output.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Fingerprint {
    end: CommandEnd,
    /// Lines with the same plain words have the same *shape*: `2 of 3 pass` has the shape `_ of _ pass`. A shape has one part
    /// that counts its lines, and one part for each gap, with the sum of the hashes of the values in that gap.
    parts: BTreeMap<u32, u32>,
}

impl Fingerprint {
    /// `outputs` are the last [`KEPT_BYTES`] of the standard output and of the standard error.
    pub fn of(end: CommandEnd, outputs: &[Vec<u8>], site: &Site<'_>) -> Fingerprint {
        // A timeout cuts the output at any point.
        let outputs = if end == CommandEnd::TimedOut { &[] } else { outputs };
        let mut fingerprint = Fingerprint { end, parts: BTreeMap::new() };
        for output in outputs {
            let count = if output.len() < KEPT_BYTES { usize::MAX } else { LINES_OF_CUT_OUTPUT };
            for line in uncoloured(&String::from_utf8_lossy(output)).lines().rev().take(count) {
                // A progress bar overwrites its line.
                let line = line.rsplit('\r').next().unwrap_or(line);
                fingerprint.add(&site.without_line_numbers(&site.without_paths(line)));
            }
        }
        fingerprint
    }

    fn add(&mut self, line: &str) {
        let line = match &*TIMES {
            Some(times) => times.replace_all(line, " "),
            None => line.into(),
        };
        let mut shape = String::new();
        let mut values = Vec::new();
        for word in line.split_whitespace() {
            let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
            if word.chars().all(char::is_alphabetic) {
                shape += word;
            } else {
                shape.push('_');
                values.push(hash(word));
            }
        }
        if shape.is_empty() {
            return;
        }
        for (index, value) in [1].into_iter().chain(values).enumerate() {
            let sum = self.parts.entry(hash(&format!("{index}{shape}"))).or_default();
            *sum = sum.wrapping_add(value);
        }
    }
}

fn hash(text: &str) -> u32 {
    let hash = fnv(text.as_bytes());
    (hash ^ (hash >> 96)) as u32
}

/// The work of an attempt, and how its check has failed in a fresh worktree.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct FailedCheck {
    /// The id of the git tree with the work.
    pub files: String,
    pub fingerprint: Fingerprint,
}

/// Compares an attempt with the bases and with the `last` attempt. `other_run` is another run of the check on the same work.
pub(crate) fn progress(
    attempt: &FailedCheck,
    other_run: &Fingerprint,
    on_bases: &[Fingerprint],
    last: Option<&FailedCheck>,
) -> CheckProgress {
    // Two runs cannot reveal all noise. On the same files, any difference is noise.
    if last.is_some_and(|last| last.files == attempt.files) {
        return CheckProgress::Stalled;
    }
    let now = &attempt.fingerprint;
    let is_stable = |part: &&u32| now.parts.get(part) == other_run.parts.get(part);
    let differs = |earlier: &Fingerprint| {
        let mut stable = now.parts.keys().chain(earlier.parts.keys()).filter(is_stable);
        (now.end == other_run.end && now.end != earlier.end)
            || stable.any(|part| now.parts.get(part) != earlier.parts.get(part))
    };
    let mut earlier = on_bases.iter().chain(last.map(|last| &last.fingerprint));
    if earlier.all(differs) { CheckProgress::Made } else { CheckProgress::Stalled }
}

#[cfg(test)]
mod tests {
    use super::CheckProgress::{Made, Stalled};
    use super::*;

    fn ended(end: CommandEnd, output: &str) -> Fingerprint {
        let top_directories = vec!["state".into(), "tmp".into()];
        // In every `a.py`, lines 12 and 13 have the same code.
        let source_line = &|file: &str, number: usize| {
            file.ends_with("a.py").then(|| format!("parse({})", number / 2))
        };
        let site = Site { worktree: "/state/trees/t".into(), top_directories, source_line };
        Fingerprint::of(end, &[output.into()], &site)
    }

    fn failure(output: &str) -> Fingerprint {
        ended(CommandEnd::Failed(1), output)
    }

    fn work(files: &str, fingerprint: &Fingerprint) -> FailedCheck {
        FailedCheck { files: files.into(), fingerprint: fingerprint.clone() }
    }

    fn beside_base(now: &Fingerprint, base: Fingerprint) -> CheckProgress {
        progress(&work("new", now), now, &[base], None)
    }

    #[test]
    fn another_failure_is_progress() {
        for (before, now) in [
            ("1 of 3 tests pass", "2 of 3 tests pass"),
            ("== 3 failed in 0.12s ==", "== 2 failed, 1 passed in 0.31s =="),
            ("FAILED tests/test_a.py::test_1", "FAILED tests/test_a.py::test_2"),
            ("error in /state/trees/t/a.py", "error in /state/trees/t/b.py"),
            ("FAIL parse\nFAIL print", "FAIL print"),
            ("FAIL\nFAIL", "FAIL"),
            ("ImportError: no parser", "AssertionError: no parser"),
            ("passed 1/3", "passed 2/3"),
            ("coverage 71.5% is below 80%", "coverage 78.0% is below 80%"),
            ("✕ parses\n✕ prints", "✓ parses\n✕ prints"),
            ("", "one test fails"),
            ("panicked at src/lib.rs:5:11:", "panicked at src/lib.rs:6:11:"),
            ("src/a.py:12: ValueError", "src/a.py:14: ValueError"),
            ("no route /api/users", "no route /api/orders"),
            (
                &format!("3 failed{}", "\nok".repeat(3000)),
                &format!("2 failed{}", "\nok".repeat(3000)),
            ),
        ] {
            assert_eq!(beside_base(&failure(now), failure(before)), Made, "{before}");
        }
    }

    #[test]
    fn times_paths_and_the_order_of_lines_are_no_progress() {
        for (before, now) in [
            ("===== 3 failed in 9.12s =====", "==== 3 failed in 61.50s (0:01:01) ===="),
            ("✕ parses (5 ms)", "✕ parses"),
            ("FAIL\tparser\t0.003s", "FAIL\tparser\t1m30.5s"),
            ("real\t0m0.003s", "real\t0m1.200s"),
            ("took 3 seconds", "took 1 second"),
            ("duration_ms: 1.5", "duration_ms: 22.25"),
            ("Mon Jan  4 22:10:05 UTC 2027 failed", "Mon Jan  4 22:12:45 UTC 2027 failed"),
            ("2027-01-04T23:59:05.3Z failed", "2027-01-05T00:00:07.9Z failed"),
            ("failed at 1798000000", "failed at 1798000007123456789"),
            ("cannot open '/tmp/tmp.aBc/x'", "cannot open '/tmp/tmp.xYz/x'"),
            ("rootdir: /state/trees/other", "rootdir: /state/trees/third"),
            ("at f (file:///tmp/a1/x.js)", "at f (file:///tmp/b2/x.js)"),
            ("src/a.py:12: ValueError", "src/a.py:13: ValueError"),
            (
                r#"File "/state/trees/t/a.py", line 12, in f"#,
                r#"File "/state/trees/t/a.py", line 13, in f"#,
            ),
            (" > 12 | parse(6)", " > 13 | parse(6)"),
            ("[22:10:05] failed", "[22:11:47] failed"),
            ("a fails\nb fails", "b fails\na fails"),
            ("\u{1b}[31m1 failed\u{1b}[0m", "10%\r70%\r1 failed\r\n"),
        ] {
            assert_eq!(beside_base(&failure(now), failure(before)), Stalled, "{before}");
        }
    }

    #[test]
    fn what_differs_on_the_same_code_is_left_out() {
        let first = failure("thread (812) at 0x7fa0: 1 of 3 pass");
        let repeat = failure("Compiling parser\nthread (977) at 0x7c18: 1 of 3 pass");
        let same = failure("thread (45) at 0x7b00: 1 of 3 pass");
        let other = failure("thread (45) at 0x7b00: 0 of 3 pass");
        assert_eq!(progress(&work("new", &repeat), &first, &[same], None), Stalled);
        assert_eq!(progress(&work("new", &repeat), &first, &[other], None), Made);
    }

    #[test]
    fn progress_needs_new_files_and_another_failure_than_on_the_base_and_last_time() {
        let on_bases = [failure("0 pass")];
        let last = work("old", &failure("1 pass"));
        for (files, output, expected) in [
            ("new", "2 pass", Made),
            ("new", "1 pass", Stalled),
            ("new", "0 pass", Stalled),
            ("old", "2 pass", Stalled),
        ] {
            let now = failure(output);
            assert_eq!(progress(&work(files, &now), &now, &on_bases, Some(&last)), expected);
        }
    }

    #[test]
    fn the_exit_code_counts_but_not_the_output_before_a_timeout() {
        let two = ended(CommandEnd::Failed(2), "");
        assert_eq!(beside_base(&two, ended(CommandEnd::Failed(3), "")), Made);
        let late = ended(CommandEnd::TimedOut, "test 7");
        assert_eq!(beside_base(&late, ended(CommandEnd::TimedOut, "test 6")), Stalled);
    }
}
