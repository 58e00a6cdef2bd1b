//! Reads the weekly usage from a session file of Codex, which does not print it.

use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use serde_json::Value;

use crate::domain::quota::WeeklyUsage;

/// How much of the file's end is searched.
const TAIL: u64 = 4 << 20;
const WEEK_MINUTES: u64 = 7 * 24 * 60;

/// The last reading that was written at or after `since`. A resumed session has older ones too. This blocks.
pub(crate) fn weekly_usage(
    codex_home: &Path,
    session: &str,
    since: Timestamp,
) -> Option<WeeklyUsage> {
    let path = find(&codex_home.join("sessions"), &format!("-{session}.jsonl"), 3)?;
    let (mut file, mut tail) = (File::open(path).ok()?, Vec::new());
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(TAIL))).ok()?;
    file.take(TAIL).read_to_end(&mut tail).ok()?;
    let tail = String::from_utf8_lossy(&tail);
    tail.lines()
        .rev()
        .filter(|line| line.contains("\"used_percent\""))
        .find_map(|line| reading(line, since))
}

/// Searches the directories `YEAR/MONTH/DAY`, newest first.
fn find(directory: &Path, suffix: &str, depth: u8) -> Option<PathBuf> {
    let mut paths: Vec<_> =
        fs::read_dir(directory).ok()?.flatten().map(|entry| entry.path()).collect();
    paths.sort_unstable();
    paths.into_iter().rev().find_map(|path| match depth {
        0 => (path.to_string_lossy().ends_with(suffix) && path.is_file()).then_some(path),
        _ => find(&path, suffix, depth - 1),
    })
}

fn reading(line: &str, since: Timestamp) -> Option<WeeklyUsage> {
    let line: Value = serde_json::from_str(line).ok()?;
    let limits = &line["payload"]["rate_limits"];
    let is_of_account = limits["limit_id"].as_str().is_none_or(|id| id == "codex");
    if !is_of_account || line["timestamp"].as_str()?.parse::<Timestamp>().ok()? < since {
        return None;
    }
    let is_week = |window: &&Value| {
        window["window_minutes"].as_u64().is_some_and(|minutes| minutes.abs_diff(WEEK_MINUTES) < 60)
    };
    let week = [&limits["secondary"], &limits["primary"]].into_iter().find(is_week)?;
    WeeklyUsage::new(week["used_percent"].as_f64()?, week["resets_at"].as_f64()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_fresh_reading_of_the_accounts_weekly_quota_counts() {
        let line = r#"{"timestamp":"2026-12-30T22:00:51.233Z","payload":{"rate_limits":{"limit_id":"codex",
            "primary":{"used_percent":41.0,"window_minutes":10080,"resets_at":9}}}}"#;
        let read = |line: &str| reading(line, "2026-12-30T22:00:00Z".parse().unwrap());
        assert_eq!(read(line), WeeklyUsage::new(41.0, 9.0));
        for (from, to) in [("T22", "T21"), ("10080", "300"), ("codex", "other"), ("41", "-1")] {
            assert_eq!(read(&line.replace(from, to)), None, "{to}");
        }
    }
}
