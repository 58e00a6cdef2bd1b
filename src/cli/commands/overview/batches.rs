//! The batches of the overview.

use leasehold::client::{BatchOverview, BatchState};
use leasehold::domain::secret::masked;
use leasehold::domain::status::Status;
use leasehold::internal::mark_of;
use leasehold::process::machine_lock::LockDir;
use leasehold::types::Batch;
use unicode_width::UnicodeWidthStr;

use crate::cli::output::progress::Layout;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::harmless;
use crate::view::reasons::reasons;
use crate::view::times::now;

const DEFAULT_WIDTH: usize = 120;

/// One line for each batch. A note that does not fit goes below it.
pub(super) fn section(seen: &BatchOverview, locks: Option<&LockDir>) -> String {
    if seen.batches.is_empty() {
        return String::new();
    }
    let width = text::width().unwrap_or(DEFAULT_WIDTH).saturating_sub(2);
    let layout =
        Layout::of(&seen.batches.iter().map(|state| &state.batch).collect::<Vec<_>>(), width);
    let mut lines = format!("\n{}\n", paint("BATCHES", Colour::Dim));
    for state in &seen.batches {
        let (mark, colour) = mark_of_batch(&state.batch);
        lines += &format!("{} {}", paint(mark, colour), layout.line(&state.batch, paint));
        if let Some(note) = note(state, locks) {
            let plain = layout.line(&state.batch, |text, _| text.to_owned());
            lines += &match format!("{plain} · {note}").width() <= width {
                true => format!(" · {note}"),
                false => format!("\n  {}", text::cut(&note, width)),
            };
        }
        lines.push('\n');
    }
    lines.extend(seen.has_more_batches.then_some("… and more: see `leasehold list --batches`\n"));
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
