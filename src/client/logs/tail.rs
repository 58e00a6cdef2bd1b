//! Cuts output down to its last lines or bytes.

use super::chunk::LogEntry;

/// Drops the first lines of output that arrives in pieces.
#[derive(Debug, Default)]
pub(super) struct LineSkipper {
    lines_left: u64,
    splits_at_cr: bool,
    /// An LF that comes next belongs to the line that was just dropped.
    is_after_cr: bool,
    is_in_line: bool,
}

impl LineSkipper {
    pub fn new(lines: u64, splits_at_cr: bool) -> LineSkipper {
        LineSkipper { lines_left: lines, splits_at_cr, ..LineSkipper::default() }
    }

    /// Lost output stays among the entries, since its lines could not be counted.
    pub fn apply(&mut self, entries: &mut Vec<LogEntry>) {
        entries.retain_mut(|entry| match entry {
            LogEntry::Output(_, bytes) => {
                let skipped = self.skip(bytes);
                bytes.drain(..skipped);
                !bytes.is_empty()
            }
            _ => true,
        });
    }

    /// Returns how many of these bytes are dropped.
    fn skip(&mut self, bytes: &[u8]) -> usize {
        for (index, byte) in bytes.iter().enumerate() {
            if std::mem::take(&mut self.is_after_cr) && *byte == b'\n' {
                continue;
            }
            if self.lines_left == 0 {
                return index;
            }
            self.is_after_cr = self.splits_at_cr && *byte == b'\r';
            self.is_in_line = !self.is_after_cr && *byte != b'\n';
            self.lines_left -= u64::from(!self.is_in_line);
        }
        bytes.len()
    }
}

/// Returns whether any output was dropped. If so, the first line that is left is complete.
pub(super) fn keep_last_lines(entries: &mut Vec<LogEntry>, count: u64, splits_at_cr: bool) -> bool {
    let mut counter = LineSkipper::new(u64::MAX, splits_at_cr);
    for entry in entries.iter() {
        counter.skip(entry.bytes());
    }
    let total = u64::MAX - counter.lines_left + u64::from(counter.is_in_line);
    let Some(surplus @ 1..) = total.checked_sub(count) else { return false };
    let mut skipper = LineSkipper::new(surplus, splits_at_cr);
    entries.retain_mut(|entry| match entry {
        LogEntry::Output(_, bytes) => {
            let skipped = skipper.skip(bytes);
            bytes.drain(..skipped);
            !bytes.is_empty()
        }
        // A cut before the tail takes nothing from it.
        LogEntry::Cut(..) | LogEntry::Skipped(..) => skipper.lines_left == 0,
        _ => true,
    });
    true
}

/// Returns whether any output was dropped, other than redraws.
pub(super) fn keep_last_bytes(
    entries: &mut Vec<LogEntry>,
    count: u64,
    drops_redraws: bool,
) -> bool {
    if drops_redraws {
        drop_redraws(entries);
    }
    let total: u64 = entries.iter().map(|entry| entry.bytes().len() as u64).sum();
    let Some(mut surplus @ 1..) = total.checked_sub(count) else { return false };
    entries.retain_mut(|entry| match entry {
        _ if surplus == 0 => true,
        LogEntry::Output(_, bytes) => {
            let dropped = bytes.len().min(usize::try_from(surplus).unwrap_or(usize::MAX));
            surplus -= dropped as u64;
            let start = boundary_from(bytes, dropped);
            bytes.drain(..start);
            !bytes.is_empty()
        }
        LogEntry::Note(_) => true,
        LogEntry::Cut(..) | LogEntry::Skipped(..) | LogEntry::Lost(_) => false,
    });
    true
}

/// The first start of a line at or after `index`, or else the first start of a character.
fn boundary_from(bytes: &[u8], index: usize) -> usize {
    let starts_line = |at: &usize| {
        matches!(bytes[at.saturating_sub(1)..], [b'\n', ..])
            || matches!(bytes[at.saturating_sub(1)..], [b'\r', next, ..] if next != b'\n')
    };
    let starts_character = |at: &usize| bytes[*at] & 0xc0 != 0x80 || *at == index + 3;
    let rest = index..bytes.len();
    let line = rest.clone().find(starts_line);
    line.or_else(|| rest.clone().find(starts_character)).unwrap_or(bytes.len())
}

fn drop_redraws(entries: &mut [LogEntry]) {
    for (index, entry) in entries.iter_mut().enumerate() {
        let LogEntry::Output(_, bytes) = entry else { continue };
        let mut kept = Vec::new();
        for line in bytes.split_inclusive(|byte| *byte == b'\n') {
            let length = line.iter().rposition(|byte| !b"\r\n".contains(byte)).unwrap_or(0);
            let start = match line[..length].iter().rposition(|byte| *byte == b'\r') {
                // This carriage return still has to overwrite the end of the previous entry.
                Some(at) if index > 0 && kept.is_empty() => at,
                Some(at) => at + 1,
                None => 0,
            };
            kept.extend_from_slice(&line[start..]);
        }
        *bytes = kept;
    }
}
