//! The batches of the overview.

use leasehold::client::BatchState;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::{Board, mark_of};
use leasehold::types::Batch;
use unicode_width::UnicodeWidthStr;

use crate::cli::output::progress::Layout;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::harmless;
use crate::view::reasons::reasons;
use crate::view::times::now;

/// One line for each batch. A note that does not fit goes below it.
pub(super) fn lines(board: &Board, locks: Option<&LockDir>, width: usize) -> Vec<String> {
    let width = width.saturating_sub(2);
    let layout = Layout::of(&Vec::from_iter(board.batches.iter().map(|state| &state.batch)), width);
    let mut lines = Vec::new();
    for state in &board.batches {
        let (mark, colour) = mark_of_batch(&state.batch);
        let line = format!("{} {}", paint(mark, colour), layout.line(&state.batch, paint));
        let plain = layout.line(&state.batch, |text, _| text.to_owned());
        match note(state, locks) {
            Some(note) if format!("{plain} · {note}").width() <= width => {
                lines.push(format!("{line} · {note}"));
            }
            Some(note) => lines.extend([line, format!("  {}", text::cut(&note, width))]),
            None => lines.push(line),
        }
    }
    lines
}

/// The first of these lines, and one that points to the other batches.
pub(super) fn within(mut lines: Vec<String>, has_more: bool, size: usize) -> Vec<String> {
    if has_more || lines.len() > size {
        lines.truncate(size.saturating_sub(1));
        lines.push(paint("… more batches: see `leasehold list --batches`", Colour::Dim));
    }
    lines
}

fn mark_of_batch(batch: &Batch) -> (&'static str, Colour) {
    if let Some(work) = &batch.work {
        let (mark, tone) = mark_of(work.state());
        return (mark, tone.into());
    }
    let counts = &batch.counts;
    match batch.status() {
        Status::Running => ("●", Colour::Cyan),
        Status::Queued => ("○", Colour::Yellow),
        _ if counts.open_failures() > counts.questions => ("✗", Colour::Red),
        _ if counts.open_failures() > 0 => ("?", Colour::Yellow),
        _ if counts.cancelled + counts.skipped == 0 && counts.discarded < counts.total => {
            ("✓", Colour::Green)
        }
        _ => ("–", Colour::Dim),
    }
}

/// When the batch ended, or why it is waiting.
fn note(state: &BatchState, locks: Option<&LockDir>) -> Option<String> {
    let Some(waiting) = &state.waiting else {
        return state
            .batch
            .ended_at
            .map(|at| format!("{} ago", text::length((now() - at).max(0.0))));
    };
    // The progress says that it is paused.
    let why = reasons(locks.cloned(), [&waiting.first], vec![state.findings()]).pop()?;
    let why = why.filter(|_| !state.batch.is_paused)?;
    Some(harmless(&masked(&why)))
}
