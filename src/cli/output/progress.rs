//! The progress of a batch as a line with a bar, and that line redrawn on a terminal.

use std::io::{IsTerminal, Write, stderr};

use leasehold::types::Batch;
use unicode_width::UnicodeWidthStr;

use super::text::{self, Colour, cut};
use crate::view::harmless::harmless;

const GAP: &str = "  ";
const MAX_BAR: usize = 20;
const MIN_BAR: usize = 5;
const DEFAULT_WIDTH: usize = 80;
/// The terminal echoes `^C` after the line. A line that wraps cannot be erased.
const MARGIN: usize = 3;
const ERASE_TO_END: &str = "\u{1b}[K";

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
            let halves = batch.counts.ended() * self.bar * 2 / batch.counts.total.max(1);
            let colour = if batch.counts.failed > 0 { Colour::Red } else { Colour::Green };
            let is_stopped = batch.has_ended()
                && batch.counts.failed == 0
                && batch.counts.completed < batch.counts.total;
            let ended = "━".repeat(halves / 2) + &"╸".repeat(halves % 2);
            line += &paint(&ended, if is_stopped { Colour::Dim } else { colour });
            line += &paint(&"─".repeat(self.bar - halves.div_ceil(2)), Colour::Dim);
            line += GAP;
        }
        line + &cut(&batch.progress(), self.words)
    }
}

/// A line on standard error that is redrawn, if that is a terminal that can do so. It is erased when it is dropped.
#[derive(Default)]
pub(crate) struct ProgressLine {
    drawn: String,
}

impl ProgressLine {
    pub(crate) fn draw(&mut self, batch: &Batch) {
        if !stderr().is_terminal() || text::is_dumb_terminal() || is_in_background() {
            return;
        }
        let size = rustix::termios::tcgetwinsize(stderr()).map(|size| usize::from(size.ws_col));
        let width =
            size.ok().filter(|width| *width > 0).or_else(text::width).unwrap_or(DEFAULT_WIDTH);
        let mut line =
            Layout::of(&[batch], width.saturating_sub(MARGIN)).line(batch, text::paint_stderr);
        if !is_utf8() {
            line = line.chars().map(ascii).collect();
        }
        if line != self.drawn {
            write(&format!("\r{line}{ERASE_TO_END}"));
            self.drawn = line;
        }
    }

    /// Makes room for a message. The next [`ProgressLine::draw`] brings the line back.
    pub(crate) fn erase(&mut self) {
        if !std::mem::take(&mut self.drawn).is_empty() && !is_in_background() {
            write(&format!("\r{ERASE_TO_END}"));
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.erase();
    }
}

fn write(text: &str) {
    // A closed terminal must not end the wait.
    let _ = stderr().write_all(text.as_bytes());
}

/// A background job would draw over the prompt.
fn is_in_background() -> bool {
    rustix::termios::tcgetpgrp(stderr()).is_ok_and(|group| group != rustix::process::getpgrp())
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
