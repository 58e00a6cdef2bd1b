//! CSV that is safe to open in a spreadsheet.

use rustix::fs::{FileType, fstat};

use super::failure::Failure;
use super::out;
use crate::view::harmless::harmless;

/// A cell that begins with one of these is a formula. Some locales accept the full-width forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
/// A spreadsheet that expects another delimiter begins a new cell or row after these, even within quotes.
const OTHER_DELIMITERS: [char; 4] = [';', '\t', '\r', '\n'];
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Collects rows, and prints them.
pub(crate) struct Spreadsheet {
    writer: csv::Writer<Vec<u8>>,
    is_for_terminal: bool,
}

impl Spreadsheet {
    pub(crate) fn new() -> Spreadsheet {
        Spreadsheet {
            writer: csv::Writer::from_writer(Vec::new()),
            is_for_terminal: out::is_terminal(),
        }
    }

    pub(crate) fn add_row(&mut self, cells: impl Iterator<Item = String>) -> Result<(), Failure> {
        let is_for_terminal = self.is_for_terminal;
        let cells =
            cells.map(|cell| neutralized(&if is_for_terminal { harmless(&cell) } else { cell }));
        Ok(self.writer.write_record(cells)?)
    }

    /// Excel reads UTF-8 only after a byte order mark, which confuses other programs. So only a file that needs one gets it.
    pub(crate) fn print(self) -> Result<(), Failure> {
        let bytes = self.writer.into_inner().map_err(csv::IntoInnerError::into_error)?;
        let is_new_file = fstat(rustix::stdio::stdout()).is_ok_and(|file| {
            FileType::from_raw_mode(file.st_mode) == FileType::RegularFile && file.st_size == 0
        });
        if is_new_file && !bytes.is_ascii() {
            out::print(BYTE_ORDER_MARK)?;
        }
        out::copy(&bytes).map(drop)
    }
}

/// Puts an apostrophe before anything that a spreadsheet would take as a formula.
fn neutralized(cell: &str) -> String {
    let mut text = String::from(if cell.starts_with(['\t', '\r']) { "'" } else { "" });
    for part in cell.split_inclusive(OTHER_DELIMITERS) {
        let start =
            part.trim_start_matches(|c: char| c.is_whitespace() || c.is_control() || c == '"');
        if start.starts_with(FORMULA_STARTS)
            && !is_number(part.trim_end_matches(OTHER_DELIMITERS).trim())
        {
            text.push('\'');
        }
        text += part;
    }
    text
}

/// Rust also parses `-inf` and `-nan`, which a spreadsheet takes as formulas.
fn is_number(text: &str) -> bool {
    text.parse::<f64>().is_ok_and(f64::is_finite)
}
