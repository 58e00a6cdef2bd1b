//! CSV that is safe to open in a spreadsheet.

use super::harmless::harmless;

/// A cell that begins with one of these is a formula. Some locales accept the full-width forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
/// A spreadsheet that expects another delimiter begins a new cell or row after these, even within quotes.
const OTHER_DELIMITERS: [char; 4] = [';', '\t', '\r', '\n'];
/// Excel reads UTF-8 only after this mark, which confuses other programs. So only a file that needs it gets it.
pub(crate) const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Rows of cells. The first has the headings.
#[derive(Debug, Default)]
pub(crate) struct Spreadsheet(Vec<Vec<String>>);

impl Spreadsheet {
    pub(crate) fn add_row(&mut self, cells: impl Iterator<Item = String>) {
        self.0.push(cells.collect());
    }

    /// The same without the characters that would control a terminal.
    pub(crate) fn for_terminal(mut self) -> Spreadsheet {
        self.0.iter_mut().flatten().for_each(|cell| *cell = harmless(cell));
        self
    }

    pub(crate) fn into_csv(self) -> std::io::Result<Vec<u8>> {
        let mut writer = csv::Writer::from_writer(Vec::new());
        for row in self.0 {
            writer.write_record(row.iter().map(|cell| neutralized(cell)))?;
        }
        writer.into_inner().map_err(csv::IntoInnerError::into_error)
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
