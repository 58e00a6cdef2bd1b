//! How answers look: tables, colours, times and JSON, with harmful characters escaped.

use std::ffi::OsString;
use std::io::{IsTerminal, stderr, stdout};
use std::sync::LazyLock;

use leasehold::client::Tone;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::words::shortened;
use leasehold::internal::store::HistoryEntry;
use serde::Serialize;
use unicode_width::UnicodeWidthStr;

use super::failure::Failure;
use super::out;
use super::outline::outline;
pub(crate) use crate::view::harmless::cut;
use crate::view::harmless::{harmless, harmless_json};
pub(crate) use crate::view::times::{day, exact_time, length, short_time, time};

/// Shown for missing values.
pub(crate) const NONE: &str = "-";
/// How many characters of a value a table shows. `show` and `--json` have all of them.
const CELL: usize = 100;
/// The narrowest columns that still say something, and those of a very narrow terminal.
const NARROW: [usize; 2] = [8, 3];
/// Between two columns.
const GAP: &str = "  ";

/// An empty variable counts as unset.
pub(super) fn variable(name: &str) -> Option<OsString> {
    std::env::var_os(name).filter(|value| !value.is_empty())
}

/// The columns of the terminal. Nothing is cut to fit a file or a pipe, unless COLUMNS is set.
pub(crate) fn width() -> Option<usize> {
    let columns = variable("COLUMNS").and_then(|text| text.into_string().ok()?.parse().ok());
    let terminal = || {
        let size = rustix::termios::tcgetwinsize(stdout()).ok()?;
        Some(usize::from(size.ws_col)).filter(|columns| *columns > 0)
    };
    columns.or_else(terminal)
}

/// The lines of the terminal. A file or a pipe has no height, unless LINES is set.
pub(crate) fn height() -> Option<usize> {
    let terminal = || {
        let size = rustix::termios::tcgetwinsize(stdout()).ok()?;
        Some(usize::from(size.ws_row)).filter(|lines| *lines > 0)
    };
    terminal().or_else(|| variable("LINES")?.into_string().ok()?.parse().ok())
}

/// The colours of the basic palette, which every terminal theme makes readable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Colour {
    Red = 31,
    Green = 32,
    Yellow = 33,
    Cyan = 36,
    Bold = 1,
    Dim = 2,
}

impl From<Tone> for Colour {
    fn from(tone: Tone) -> Colour {
        match tone {
            Tone::Strong => Colour::Bold,
            Tone::Good => Colour::Green,
            Tone::Warning => Colour::Yellow,
            Tone::Bad => Colour::Red,
            Tone::Active => Colour::Cyan,
            _ => Colour::Dim,
        }
    }
}

/// Colours a text, if people read it on a terminal and want colours (no-color.org).
pub(crate) fn paint(text: &str, colour: Colour) -> String {
    static IS_ON: LazyLock<bool> = LazyLock::new(|| wants_colours(&stdout()));
    painted(text, colour, *IS_ON)
}

/// As [`paint`], for standard error.
pub(crate) fn paint_stderr(text: &str, colour: Colour) -> String {
    painted(text, colour, wants_colours(&stderr()))
}

/// Whether the terminal lacks control sequences.
pub(crate) fn is_dumb_terminal() -> bool {
    variable("TERM").is_none_or(|term| term == "dumb")
}

fn wants_colours(stream: &impl IsTerminal) -> bool {
    let is_wanted = stream.is_terminal() && !is_dumb_terminal() && variable("NO_COLOR").is_none();
    is_wanted || variable("CLICOLOR_FORCE").is_some_and(|force| force != "0")
}

fn painted(text: &str, colour: Colour, is_on: bool) -> String {
    match is_on && !text.is_empty() {
        true => format!("\u{1b}[{}m{text}\u{1b}[0m", colour as u8),
        false => text.to_owned(),
    }
}

/// The colour of a word that a table may show.
fn colour_of(word: &str) -> Option<Colour> {
    Some(match word {
        "completed" | "ok" => Colour::Green,
        "failed" | "timed_out" | "problem" => Colour::Red,
        "running" => Colour::Cyan,
        "retry_wait" | "warning" => Colour::Yellow,
        "cancelled" | "skipped" | NONE => Colour::Dim,
        _ => return None,
    })
}

/// The value, or `-`.
pub(crate) fn or_none(value: Option<impl ToString>) -> String {
    value.map_or_else(|| NONE.to_owned(), |value| value.to_string())
}

/// A transition in a few words.
pub(crate) fn transition(transition: &HistoryEntry) -> String {
    let from = or_none(transition.previous_status.as_deref());
    let (at, to) = (time(transition.created_at), &transition.status);
    format!("{at} {from} -> {to} {}", transition.reason_code)
}

/// A column of a table: the heading, and the value for a row.
pub(crate) type Column<T> = (&'static str, fn(&T) -> String);

/// Prints rows as a JSON array or as a table.
pub(crate) fn print_rows<T: Serialize>(
    as_json: bool,
    rows: &[T],
    columns: &[Column<T>],
) -> Result<(), Failure> {
    out::print(&if as_json { json_array(rows)? } else { table(rows, columns) })
}

/// Formats a table with one row per line, as wide as the terminal at the most. Columns without values are left out.
pub(crate) fn table<T>(rows: &[T], columns: &[Column<T>]) -> String {
    table_of(
        columns
            .iter()
            .map(|(heading, value)| ((*heading).to_owned(), rows.iter().map(value).collect())),
    )
}

/// As [`table`], from the heading and the values of each column.
pub(crate) fn table_of(columns: impl Iterator<Item = (String, Vec<String>)>) -> String {
    let cells = |(heading, values): (String, Vec<String>)| {
        let values: Vec<String> = values.iter().map(|value| cell(value.trim_end())).collect();
        let is_used = values.is_empty() || values.iter().any(|value| value != NONE);
        is_used.then(|| [vec![cell(&heading)], values].concat())
    };
    aligned(&columns.filter_map(cells).collect::<Vec<_>>())
}

/// Puts columns of equal length beside each other. The first row is a heading.
fn aligned(columns: &[Vec<String>]) -> String {
    let widest = |column: &Vec<String>| column.iter().map(|cell| cell.width()).max().unwrap_or(0);
    let mut widths: Vec<usize> = columns.iter().map(widest).collect();
    if let Some(most) = width() {
        fit(&mut widths, most.saturating_sub(GAP.len() * columns.len().saturating_sub(1)));
    }
    let mut lines = String::new();
    for row in 0..columns.first().map_or(0, Vec::len) {
        let mut line = String::new();
        let mut pad = 0;
        for (column, width) in columns.iter().zip(&widths) {
            let cell = cut(&column[row], *width);
            let colour = if row == 0 { Some(Colour::Dim) } else { colour_of(&cell) };
            line += &" ".repeat(pad);
            line += &colour.map_or_else(|| cell.clone(), |colour| paint(&cell, colour));
            pad = width - cell.width() + GAP.len();
        }
        lines += line.trim_end();
        lines.push('\n');
    }
    lines
}

/// Makes the widest columns narrower until all fit. The first one names the row and stays whole, if there is room.
fn fit(widths: &mut [usize], most: usize) {
    let first = usize::from(widths.first().is_some_and(|width| width * 2 <= most));
    for narrowest in NARROW {
        while widths.iter().sum::<usize>() > most {
            match widths[first..].iter_mut().max() {
                Some(widest) if *widest > narrowest => *widest -= 1,
                _ => break,
            }
        }
    }
}

/// Cut before it is escaped, so that no escape is cut in two.
fn cell(value: &str) -> String {
    harmless(&shortened(value, CELL))
}

/// The columns of one row that hold something, each on a line.
pub(crate) fn columns<T: Serialize>(row: &T) -> Result<String, Failure> {
    let is_empty = |value: &Value| match value {
        Value::Null => true,
        Value::Array(values) => values.is_empty(),
        Value::Object(members) => members.is_empty(),
        _ => false,
    };
    let mut lines = String::new();
    if let Value::Object(columns) = Value::of(row)? {
        for (name, value) in columns.iter().filter(|(_, value)| !is_empty(value)) {
            let at = value.as_number().filter(|_| name.ends_with("_at"));
            lines +=
                &outline(name, &at.map_or_else(|| value.clone(), |at| Value::String(time(at))));
        }
    }
    Ok(lines)
}

/// One row as a JSON object, with the names of its columns.
pub(crate) fn json_object<T: Serialize>(row: &T) -> Result<String, Failure> {
    Ok(json(row)? + "\n")
}

/// Rows as a JSON array, one row per line.
pub(crate) fn json_array<T: Serialize>(rows: &[T]) -> Result<String, Failure> {
    let rows = rows.iter().map(json).collect::<Result<Vec<_>, _>>()?;
    Ok(format!("[{}]\n", rows.join(",\n ")))
}

fn json<T: Serialize>(value: &T) -> Result<String, Failure> {
    Ok(harmless_json(&serde_json::to_string(value)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_stored_reaches_the_terminal_as_a_control() {
        let text = "a\u{1b}]52;c;x\u{7}\r\n\t\u{9b}2J\u{202e}b\u{2066}\u{200f}\u{7f}é日\u{feff}";
        assert_eq!(
            harmless(text),
            r"a\u{1b}]52;c;x\u{7}\r\n\t\u{9b}2J\u{202e}b\u{2066}\u{200f}\u{7f}é日\u{feff}"
        );
    }

    #[test]
    fn json_says_the_same_with_its_own_escapes() {
        let text = "\u{1b}\u{9b}\u{7f}\u{202e}\u{e0041}é\"";
        let out = json(&text).unwrap();
        assert_eq!(out, r#""\u001b\u009b\u007f\u202e\udb40\udc41é\"""#);
        assert_eq!(serde_json::from_str::<String>(&out).unwrap(), text);
    }

    #[test]
    fn a_time_beyond_the_calendar_is_a_number() {
        assert_eq!(time(1e300), 1e300.to_string());
        assert_eq!(time(f64::NAN), "NaN");
    }

    #[test]
    fn the_widest_columns_give_way() {
        let mut widths = [17, 30, 20];
        fit(&mut widths, 40);
        assert_eq!(widths, [17, 12, 11], "the first column names the row");
        fit(&mut widths, 1);
        assert_eq!(widths, [3, 3, 3], "some room stays");
        assert_eq!(cut("läuft weiter", 7), "läuft…");
        assert_eq!(cut("漢字漢字", 5), "漢字…");
    }

    #[test]
    fn long_values_are_cut_and_controls_escaped() {
        let rows = ["a\u{1b}b".to_owned(), "x".repeat(CELL + 1), NONE.to_owned()];
        let shown = table(&rows, &[("VALUE", String::clone), ("NEVER", |_| NONE.into())]);
        assert_eq!(shown, format!("VALUE\na\\u{{1b}}b\n{}…\n-\n", "x".repeat(CELL)));
    }
}
