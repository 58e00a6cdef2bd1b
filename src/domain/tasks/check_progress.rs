//! Decides whether an attempt has made progress on a check that also fails on its base.
//!
//! A task's own check may state its goal, such as "these new tests pass". Further attempts are then worth their price while the
//! check fails in a new way. Two runs rarely print the same bytes, so the comparison leaves out:
//!
//! * the order of the lines, since tests run in parallel;
//! * times and absolute paths;
//! * whatever differs between two runs on the same code, such as process ids, addresses and random seeds.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex_lite::Regex;
use serde::{Deserialize, Serialize};

use super::diagnosis::CheckProgress;
use super::grounds::CommandEnd;
use crate::domain::text::fnv::fnv;
use crate::domain::text::harmless::uncoloured;

/// How many lines at the end of each output are compared.
const MAX_LINES: usize = 2000;
/// How much of the end of each output must be kept for that.
pub(crate) const KEPT_BYTES: usize = 1 << 20;

/// Matches the times and the absolute paths in a line.
static TIMES_AND_PATHS: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let patterns = [
        // /tmp/pytest-7/a.txt
        r#"(^|[\s"'`(\[<=:,])/[^\s"'`)\]>:,]+"#,
        // 2027-01-04, and 2027-01-04T22:10:05.3
        r"\b\d{4}[-/]\d\d[-/]\d\d(T[\d:.]+)?",
        // 22:10:05.3
        r"\b\d\d?:\d\d(:\d\d)?([.,]\d+)?",
        // A Unix time, in seconds or their fractions.
        r"\b1\d{9,18}(\.\d+)?\b",
        // 0.12s, 5 ms, 1m30s
        r"\b(\d+([.,]\d+)? ?(ns|µs|us|ms|s|secs?|(milli)?seconds?|m|mins?|minutes?|h))+\b",
        // duration_ms: 1.5
        r"\b(duration|elapsed|took|time)\w*[:= ]+\d+[.,]\d+",
    ];
    Regex::new(&format!("(?i){}", patterns.join("|"))).ok()
});

/// How one run of a check has failed. It holds no text of the output.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Fingerprint {
    end: CommandEnd,
    /// Lines with the same plain words have the same *shape*: `2 of 3 pass` has the shape `_ of _ pass`. A shape has one part
    /// that counts its lines, and one part for each gap, with the sum of the hashes of the values in that gap.
    parts: BTreeMap<u32, u32>,
}

impl Fingerprint {
    /// `outputs` are the ends of the standard output and the standard error of a check that ran in the worktree `root`.
    pub fn of(end: CommandEnd, outputs: &[Vec<u8>], root: &str) -> Fingerprint {
        // A timeout cuts the output at any point.
        let outputs = if end == CommandEnd::TimedOut { &[] } else { outputs };
        let mut fingerprint = Fingerprint { end, parts: BTreeMap::new() };
        // The files of the project keep their names.
        let root = format!("{root}/");
        for output in outputs {
            let text = uncoloured(&String::from_utf8_lossy(output)).replace(&root, "./");
            for line in text.lines().rev().take(MAX_LINES) {
                fingerprint.add(line);
            }
        }
        fingerprint
    }

    fn add(&mut self, line: &str) {
        // A progress bar overwrites its line.
        let line = line.rsplit('\r').next().unwrap_or(line);
        let line = match &*TIMES_AND_PATHS {
            Some(pattern) => pattern.replace_all(line, " "),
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

/// Compares two runs of a check on the same work with its `earlier` failures: on the base, and after the last attempt.
pub(crate) fn progress(
    first: &Fingerprint,
    repeat: &Fingerprint,
    earlier: &[Fingerprint],
) -> CheckProgress {
    let is_stable = |part: &&u32| first.parts.get(part) == repeat.parts.get(part);
    let differs = |other: &Fingerprint| {
        let mut stable = repeat.parts.keys().chain(other.parts.keys()).filter(is_stable);
        (first.end == repeat.end && repeat.end != other.end)
            || stable.any(|part| repeat.parts.get(part) != other.parts.get(part))
    };
    if earlier.iter().all(differs) { CheckProgress::Made } else { CheckProgress::Stalled }
}

#[cfg(test)]
mod tests {
    use super::CheckProgress::{Made, Stalled};
    use super::*;

    fn failure(output: &str) -> Fingerprint {
        Fingerprint::of(CommandEnd::Failed(1), &[output.into()], "/state/trees/t")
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
        ] {
            let now = failure(now);
            assert_eq!(progress(&now, &now, &[failure(before)]), Made, "{before}");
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
            ("a fails\nb fails", "b fails\na fails"),
            ("\u{1b}[31m1 failed\u{1b}[0m", "10%\r70%\r1 failed\r\n"),
        ] {
            let now = failure(now);
            assert_eq!(progress(&now, &now, &[failure(before)]), Stalled, "{before}");
        }
    }

    #[test]
    fn what_differs_on_the_same_code_is_left_out() {
        let first = failure("thread (812) at 0x7fa0: 1 of 3 pass");
        let repeat = failure("Compiling parser\nthread (977) at 0x7c18: 1 of 3 pass");
        let same = failure("thread (45) at 0x7b00: 1 of 3 pass");
        let other = failure("thread (45) at 0x7b00: 0 of 3 pass");
        assert_eq!(progress(&first, &repeat, &[same]), Stalled);
        assert_eq!(progress(&first, &repeat, &[other]), Made);
    }

    #[test]
    fn a_failure_must_differ_from_each_earlier_one() {
        let [base, one, two] = ["0 pass", "1 pass", "2 pass"].map(failure);
        let earlier = [base.clone(), one.clone()];
        assert_eq!(progress(&two, &two, &earlier), Made);
        assert_eq!(progress(&one, &one, &earlier), Stalled);
        assert_eq!(progress(&base, &base, &earlier), Stalled);
    }

    #[test]
    fn the_exit_code_counts_but_not_the_output_before_a_timeout() {
        let ended = |end, output: &str| Fingerprint::of(end, &[output.into()], "/tree");
        let two = ended(CommandEnd::Failed(2), "");
        assert_eq!(progress(&two, &two, &[ended(CommandEnd::Failed(3), "")]), Made);
        let late = ended(CommandEnd::TimedOut, "test 7");
        assert_eq!(progress(&late, &late, &[ended(CommandEnd::TimedOut, "test 6")]), Stalled);
    }
}
