//! Progress as a line with a bar, and that line redrawn on a terminal.

use std::io::{IsTerminal, stderr};
use std::time::Duration;

use leasehold::client::WorkState;
use leasehold::types::Batch;
use unicode_width::UnicodeWidthStr;

use super::line;
use super::text::{self, Colour, cut};
use crate::view::harmless::harmless;

const GAP: &str = "  ";
const MAX_BAR: usize = 20;
const MIN_BAR: usize = 5;
const DEFAULT_WIDTH: usize = 80;
/// The terminal echoes `^C` after the line. A line that wraps cannot be erased.
const MARGIN: usize = 3;

/// The columns of lines such as `sweep  ━━━━━━━━━━━╸────────  34/60 · 4 running`.
pub(crate) struct Layout {
    name: usize,
    bar: usize,
    words: usize,
}

impl Layout {
    /// Fits the lines of these batches into `width` columns. The bar shrinks first, and then the words are cut.
    pub(crate) fn of(batches: &[&Batch], width: usize) -> Layout {
        let widest = |text: fn(&Batch) -> String| {
            batches.iter().map(|batch| text(batch).width()).max().unwrap_or(0)
        };
        let name = widest(|batch| harmless(&batch.name)).min(width / 3);
        let rest = width.saturating_sub(name + GAP.len());
        let bar = rest.saturating_sub(widest(Batch::progress) + GAP.len()).min(MAX_BAR);
        match bar < MIN_BAR {
            true => Layout { name, bar: 0, words: rest },
            false => Layout { name, bar, words: rest - bar - GAP.len() },
        }
    }

    pub(crate) fn line(&self, batch: &Batch, paint: fn(&str, Colour) -> String) -> String {
        let name = cut(&harmless(&batch.name), self.name);
        let mut line = name.clone() + &" ".repeat(self.name.saturating_sub(name.width())) + GAP;
        if self.bar > 0 {
            let colour = colour_of(batch);
            line += &bar((batch.counts.ended(), batch.counts.total), self.bar, colour, paint);
            line += GAP;
        }
        line + &cut(&batch.progress(), self.words)
    }
}

fn colour_of(batch: &Batch) -> Colour {
    let counts = &batch.counts;
    match &batch.work {
        Some(work) if work.count(WorkState::NeedsYou) > 0 => Colour::Yellow,
        Some(work) if work.state() == WorkState::Dropped => Colour::Dim,
        Some(_) => Colour::Green,
        None if counts.open_failures() > 0 => Colour::Red,
        None if batch.has_ended() && counts.completed < counts.total => Colour::Dim,
        None => Colour::Green,
    }
}

fn bar(
    (part, whole): (usize, usize),
    width: usize,
    colour: Colour,
    paint: fn(&str, Colour) -> String,
) -> String {
    let halves = part * width * 2 / whole.max(1);
    let filled = "━".repeat(halves / 2) + &"╸".repeat(halves % 2);
    paint(&filled, colour) + &paint(&"─".repeat(width - halves.div_ceil(2)), Colour::Dim)
}

/// A line on standard error that is redrawn, if that is a terminal that can do so. A message or a drop erases it.
#[derive(Default)]
pub(crate) struct ProgressLine {
    drawn: String,
}

impl ProgressLine {
    pub(crate) fn draw(&mut self, batch: &Batch) {
        self.draw_with(&|width| Layout::of(&[batch], width).line(batch, text::paint_stderr));
    }

    /// Draws a line such as `cancelling  ━━━━━━━╸────────────  37500/100000 · 4 s`. A `total` of 0 is unknown.
    pub(crate) fn draw_count(&mut self, label: &str, passed: usize, total: usize, time: Duration) {
        let count = match (passed, total) {
            (0, 0) => String::new(),
            (_, 0) => format!("{passed} · "),
            _ => format!("{}/{total} · ", passed.min(total)),
        };
        let words = format!("{count}{} s", time.as_secs());
        self.draw_with(&|width| {
            let room = width.saturating_sub(label.width() + words.width() + 2 * GAP.len());
            if total == 0 || room < MIN_BAR {
                return cut(&format!("{label}{GAP}{words}"), width);
            }
            let (share, width) = ((passed.min(total), total), room.min(MAX_BAR));
            [label, &bar(share, width, Colour::Green, text::paint_stderr), &words].join(GAP)
        });
    }

    /// `fitted` gets the number of columns.
    fn draw_with(&mut self, fitted: &dyn Fn(usize) -> String) {
        if !stderr().is_terminal() || text::is_dumb_terminal() || line::is_in_background() {
            return;
        }
        let size = rustix::termios::tcgetwinsize(stderr()).map(|size| usize::from(size.ws_col));
        let width =
            size.ok().filter(|width| *width > 0).or_else(text::width).unwrap_or(DEFAULT_WIDTH);
        let mut line = fitted(width.saturating_sub(MARGIN));
        if !is_utf8() {
            line = line.chars().map(ascii).collect();
        }
        if line != self.drawn || !line::is_drawn() {
            line::draw(&line);
            self.drawn = line;
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        if line::is_drawn() {
            drop(line::erase());
        }
    }
}

/// In another encoding, each character of the bar would take three columns.
fn is_utf8() -> bool {
    let locale = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter().find_map(text::variable);
    locale.is_none_or(|locale| {
        locale.to_string_lossy().to_lowercase().replace('-', "").contains("utf8")
    })
}

fn ascii(c: char) -> char {
    match c {
        '━' => '=',
        '╸' => '>',
        '─' => '-',
        '·' => '|',
        '…' => '~',
        c if c.is_ascii() => c,
        _ => '?',
    }
}
