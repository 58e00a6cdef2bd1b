//! Finds the damaged files of an attempt, and what each has cost.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, FileTypeExt};

use super::agent_output::FORMAT;
use super::attempt_dir::IDENTITY;
use super::both_logs::changes_in;
use super::{AttemptDir, LogStream, StreamRecord};
use crate::guardian::protocol::files::{
    MOST_CHANGES, ORDER, RECORD, RECORD_DRAFT, SOCKET, TOKEN, cut_line,
};

const UNREACHABLE: &str = "no worker can adopt or stop the task while its guardian runs";

impl AttemptDir {
    /// Returns one warning per damaged file, naming the path and the lost data.
    pub fn damage(&self) -> Vec<String> {
        let path = |name| self.path().join(name);
        // The order of these reads follows the steps of a guardian, so that none of them looks like damage.
        let has_started =
            path(ORDER).exists() || self.logs(None).is_ok_and(|logs| !logs.is_empty());
        let has_socket = path(SOCKET).metadata().is_ok_and(|file| file.file_type().is_socket());
        let has_draft = path(RECORD_DRAFT).exists();
        let record = self.exit_record();
        let needs_no_files = match &record {
            Ok(Some(record)) => record.is_silent() && (self.is_kept() || self.is_deferred()),
            Ok(None) => self.is_unsettled(),
            Err(_) => false,
        };
        if needs_no_files {
            return Vec::new();
        }
        let is_open = has_started && !self.is_kept() && matches!(record, Ok(None));
        let has_lost_record = match &record {
            Ok(record) => record.is_none() && has_started && !has_draft && !has_socket,
            Err(_) => true,
        };
        let (stdout, stderr) = record.ok().flatten().map(|all| (all.stdout, all.stderr)).unzip();
        let is_log_damaged = |stream, record: &Option<_>| {
            has_started && !self.is_log_intact(stream, record.as_ref())
        };
        let is_name = |name: String| name.starts_with(|first: char| first.is_ascii_alphabetic());
        let has_lost_format =
            path(FORMAT).exists() && !fs::read_to_string(path(FORMAT)).is_ok_and(is_name);
        let without_token =
            if self.is_deferred() { "the copy in run.json is used" } else { UNREACHABLE };
        let files = [
            (IDENTITY, self.is_recovered(), "the task was identified by the name of the directory"),
            (TOKEN, is_open && self.token_in_file().is_err(), without_token),
            (SOCKET, is_open && !has_socket && self.has_lost_socket(), UNREACHABLE),
            (
                RECORD,
                has_lost_record,
                "the result of the attempt is lost, unless it was already stored",
            ),
            (
                LogStream::Stdout.file(),
                is_log_damaged(LogStream::Stdout, &stdout),
                "standard output may be incomplete",
            ),
            (
                LogStream::Stderr.file(),
                is_log_damaged(LogStream::Stderr, &stderr),
                "standard error may be incomplete",
            ),
            (
                ORDER,
                has_started && !self.is_order_intact(stdout.as_ref().zip(stderr.as_ref())),
                "standard output and standard error may be shown out of order",
            ),
            (FORMAT, has_lost_format, "the agent's output may be shown without a transcript"),
        ];
        let damaged = files.into_iter().filter(|(_, is_damaged, _)| *is_damaged);
        let sentence = |(name, _, cost)| {
            let state = if path(name).exists() { "damaged" } else { "missing" };
            format!("{} is {state}: {cost}", path(name).display())
        };
        let damage = damaged.map(sentence).collect();
        // A directory that was moved or removed meanwhile seems to lack everything.
        if self.path().exists() { damage } else { Vec::new() }
    }

    /// A guardian creates its socket right after its logs, and removes it right after it has written the record.
    fn has_lost_socket(&self) -> bool {
        let has_written = self.logs(None).is_ok_and(|logs| !logs.is_empty());
        let socket = self.path().join(SOCKET).metadata();
        has_written
            && !socket.is_ok_and(|file| file.file_type().is_socket())
            && !self.path().join(RECORD).exists()
    }

    /// Compares a log with the length and the last bytes that the record has.
    fn is_log_intact(&self, stream: LogStream, record: Option<&StreamRecord>) -> bool {
        let Ok(file) = File::open(self.path().join(stream.file())) else { return false };
        let Some(found) = file.metadata().ok().filter(fs::Metadata::is_file) else { return false };
        let Some(record) = record else { return true };
        if record.lost > 0 {
            // Guardians of earlier releases do not record where their logs have holes.
            return !record.gaps.is_empty();
        }
        if !record.whole {
            return found.len() >= record.head;
        }
        let line = if record.cut > 0 { cut_line(record.cut).bytes().len() as u64 } else { 0 };
        let total = record.tail.total();
        let after_cut =
            if record.cut > 0 { total.saturating_sub(record.head + record.cut) } else { total };
        let tail = record.tail.bytes();
        let tail = &tail[tail.len().saturating_sub(after_cut as usize)..];
        let (length, mut end) = (total - record.cut + line, vec![0; tail.len()]);
        found.len() == length
            && file.read_exact_at(&mut end, length - tail.len() as u64).is_ok()
            && end == tail
    }

    fn is_order_intact(&self, records: Option<(&StreamRecord, &StreamRecord)>) -> bool {
        if self.is_format_1() {
            return true;
        }
        let Ok(order) = fs::read(self.path().join(ORDER)) else {
            return records.is_none() && !self.path().join(ORDER).exists();
        };
        let changes = changes_in(&order);
        // The task wrote no more to the output that it left last. On a full disk the order is not recorded.
        let is_complete = records.is_none_or(|(stdout, stderr)| {
            let left = if changes.len() % 2 == 1 { stdout } else { stderr };
            left.tail.total() == changes.last().copied().unwrap_or(0)
                || changes.len() as u64 >= MOST_CHANGES
                || stdout.lost.max(stderr.lost) > 0
        });
        changes.len() * 8 == order.len() && is_complete
    }
}
