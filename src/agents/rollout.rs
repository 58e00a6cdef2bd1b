//! Reads the state of the account from a session file of Codex, which does not print it.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use serde_json::Value;

use super::account::AccountState;
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;

/// How much of the file's end is searched.
const TAIL: u64 = 4 << 20;
const WEEK_MINUTES: u64 = 7 * 24 * 60;

/// The last reading that was written at or after `since`. A resumed session has older ones too. This blocks.
pub(crate) fn account(codex_home: &Path, session: &str, since: Timestamp) -> Option<AccountState> {
    let path = find(&codex_home.join("sessions"), &format!("-{session}.jsonl"), 3)?;
    let mut file = File::open(path).ok()?;
    // The first line names the provider.
    let mut start = Vec::new();
    BufReader::new((&file).take(TAIL)).read_until(b'\n', &mut start).ok()?;
    let start: Value = serde_json::from_slice(&start).unwrap_or_default();
    let mut tail = Vec::new();
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(TAIL))).ok()?;
    file.take(TAIL).read_to_end(&mut tail).ok()?;
    let tail = String::from_utf8_lossy(&tail);
    let lines = tail.lines().rev().filter(|line| line.contains("\"rate_limits\""));
    let mut readings = lines.filter_map(|line| reading(line, since));
    let last = readings.next()?;
    // A single response may lack the quota.
    let found = [last].into_iter().chain(readings).find(|it| it.payer != Some(Payer::Key));
    let payer = match start["payload"]["model_provider"].as_str() {
        Some("oss" | "ollama" | "lmstudio") => None,
        Some("azure" | "amazon-bedrock") => Some(Payer::Cloud),
        _ => last.payer,
    };
    Some(found.unwrap_or(AccountState { payer, ..last }))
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

/// Codex does not report a payer, so it is inferred: only subscriptions have quota windows, and use beyond a full one costs credits.
fn reading(line: &str, since: Timestamp) -> Option<AccountState> {
    let line: Value = serde_json::from_str(line).ok()?;
    let limits = Some(&line["payload"]["rate_limits"]).filter(|limits| limits.is_object())?;
    let is_of_account = limits["limit_id"].as_str().is_none_or(|id| id == "codex");
    if !is_of_account || line["timestamp"].as_str()?.parse::<Timestamp>().ok()? < since {
        return None;
    }
    let windows =
        [&limits["secondary"], &limits["primary"]].into_iter().filter(|it| it.is_object());
    let is_week = |window: &&Value| {
        window["window_minutes"].as_u64().is_some_and(|minutes| minutes.abs_diff(WEEK_MINUTES) < 60)
    };
    let week = windows.clone().find(is_week).and_then(|week| {
        WeeklyUsage::new(week["used_percent"].as_f64()?, week["resets_at"].as_f64()?)
    });
    let full = windows.clone().filter(|window| window["used_percent"].as_f64() >= Some(100.0));
    let exhausted_until = full.filter_map(|window| window["resets_at"].as_f64()).reduce(f64::max);
    let (has_windows, has_credits) =
        (windows.count() > 0, limits["credits"]["has_credits"] == true);
    // A refused request has no windows either, and no tokens.
    if !has_windows && !line["payload"]["info"].is_object() {
        return None;
    }
    let payer = if has_credits && (exhausted_until.is_some() || !has_windows) {
        Payer::ExtraUsage
    } else if has_windows || limits["plan_type"].is_string() {
        Payer::Subscription
    } else {
        Payer::Key
    };
    Some(AccountState {
        weekly_usage: week,
        model_usage: None,
        payer: Some(payer),
        exhausted_until,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINE: &str = r#"{"timestamp":"2026-12-30T22:00:51.233Z","payload":{"info":{},"rate_limits":{"limit_id":"codex",
        "primary":{"used_percent":41.0,"window_minutes":10080,"resets_at":9},"credits":{"has_credits":true}}}}"#;

    fn read(line: &str) -> AccountState {
        reading(line, "2026-12-30T22:00:00Z".parse().unwrap()).unwrap_or_default()
    }

    #[test]
    fn only_a_fresh_reading_of_the_accounts_weekly_quota_counts() {
        assert_eq!(read(LINE).weekly_usage, WeeklyUsage::new(41.0, 9.0));
        for (from, to) in [("T22", "T21"), ("10080", "300"), ("codex", "other"), ("41", "-1")] {
            assert_eq!(read(&LINE.replace(from, to)).weekly_usage, None, "{to}");
        }
    }

    #[test]
    fn the_provider_of_a_long_session_is_read_from_its_first_line() {
        let home = tempfile::tempdir().unwrap();
        let day = home.path().join("sessions/2026/12/30");
        fs::create_dir_all(&day).unwrap();
        let start = r#"{"payload":{"model_provider":"ollama"}}"#;
        let last = LINE.replace('\n', "").replace("primary", "other").replace("true", "false");
        let text = [start, &" ".repeat(TAIL as usize), &last].join("\n");
        fs::write(day.join("rollout-s.jsonl"), text).unwrap();
        assert_eq!(account(home.path(), "s", Timestamp::UNIX_EPOCH).unwrap().payer, None);
    }

    #[test]
    fn the_windows_and_the_credits_show_the_payer() {
        let (full, bare) = (LINE.replace("41", "100"), LINE.replace("primary", "other"));
        for (line, payer, exhausted_until) in [
            (LINE, Some(Payer::Subscription), None),
            (&full, Some(Payer::ExtraUsage), Some(9.0)),
            (&full.replace("true", "false"), Some(Payer::Subscription), Some(9.0)),
            (&bare, Some(Payer::ExtraUsage), None),
            (&bare.replace("true", "false"), Some(Payer::Key), None),
            (&bare.replace("{},", "null,"), None, None),
        ] {
            let state = read(line);
            assert_eq!((state.payer, state.exhausted_until), (payer, exhausted_until), "{line}");
        }
    }
}
