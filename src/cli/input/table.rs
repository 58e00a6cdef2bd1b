//! Reads CSV and TSV as spreadsheets save them. A row that does not fit the header is an error, never a guess.

use std::collections::HashSet;

use csv::{ReaderBuilder, StringRecord, Terminator};
use leasehold::internal::domain::batch::MAX_ROW_BYTES;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::words::plural;
use leasehold::types::MAX_BATCH_TASKS;

use super::rows::{MAX_COLUMNS, Rows, TOO_LONG, TOO_WIDE, check_count};

const SEPARATORS: [u8; 4] = *b",\t;|";
/// How many records are searched for the header and compared with it.
const SAMPLE: usize = 50;
/// How much text is read with each separator, to choose one.
const SAMPLE_BYTES: usize = 256 << 10;

struct Cell {
    text: String,
    is_quoted: bool,
}

impl Cell {
    fn is_blank(&self) -> bool {
        self.text.trim().is_empty()
    }

    /// The cell as the name of a column. Spreadsheets wrap long names.
    fn name(&self) -> String {
        self.text.split_whitespace().collect::<Vec<_>>().join(" ")
    }
}

struct Record {
    line: usize,
    cells: Vec<Cell>,
    /// Why this record cannot be used.
    fault: Option<&'static str>,
}

impl Record {
    fn filled(&self) -> usize {
        self.cells.iter().filter(|cell| !cell.is_blank()).count()
    }

    fn matches(&self, wanted: &[String]) -> usize {
        self.cells.iter().filter(|cell| placeholder(&cell.name(), wanted).is_some()).count()
    }

    /// Whether it is a line such as `|---|:--|`.
    fn is_rule(&self) -> bool {
        self.cells.iter().all(|cell| cell.text.chars().all(|c| "-: ".contains(c)))
            && self.cells.iter().any(|cell| cell.text.contains("--"))
    }

    fn check(&self) -> Result<(), String> {
        self.fault.map_or(Ok(()), |fault| Err(format!("line {}: {fault}", self.line)))
    }
}

/// The placeholder that has this name in any letter case.
fn placeholder<'a>(name: &str, wanted: &'a [String]) -> Option<&'a String> {
    let name = name.to_lowercase();
    wanted.iter().find(|other| other.to_lowercase() == name)
}

/// The text of a table and its separator.
#[derive(Clone, Copy)]
struct Table<'a> {
    text: &'a str,
    separator: u8,
}

impl<'a> Table<'a> {
    /// Takes the separator from a `sep=` line, or else the one with which the header fits the template and the rows best.
    fn detect(text: &'a str, preferred: u8, wanted: &[String]) -> Table<'a> {
        let first = text.lines().next().unwrap_or_default();
        let declared = first.trim_start_matches('"').as_bytes().split_at_checked(4);
        if let Some((b"sep=" | b"SEP=", [separator, rest @ ..])) = declared
            && separator.is_ascii()
            && rest.iter().all(|byte| byte == separator || b"\" ".contains(byte))
        {
            // The newline stays, so that the lines keep their numbers.
            return Table { text: &text[first.len()..], separator: *separator };
        }
        let fit = |table: &Table<'_>| {
            let start = Table { text: &text[..text.floor_char_boundary(SAMPLE_BYTES)], ..*table };
            let sample: Vec<Record> = start.records().take(SAMPLE).collect();
            let at = header_in(&sample, wanted)?;
            let width = sample[at].cells.len();
            let fits = |row: &&Record| width > 1 && row.cells.len() == width && row.fault.is_none();
            Some((sample[at].matches(wanted), sample[at..].iter().filter(fits).count()))
        };
        // Of equal ones, the last wins.
        let tables = SEPARATORS.into_iter().rev().chain([preferred]);
        let best = tables.map(|separator| Table { text, separator }).max_by_key(fit);
        best.unwrap_or(Table { text, separator: preferred })
    }

    /// The records that are not empty. One that is too large is the last.
    fn records(self) -> impl Iterator<Item = Record> + 'a {
        let mut reader = ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(self.separator)
            .terminator(Terminator::Any(b'\n'))
            .from_reader(self.text.as_bytes());
        let (mut cells, mut start, mut line, mut has_ended) = (StringRecord::new(), 0, 1, false);
        let records = std::iter::from_fn(move || {
            while !has_ended {
                let blank =
                    self.text.get(start..)?.bytes().take_while(|byte| *byte == b'\n').count();
                let (first, number) = (start + blank, line + blank);
                let fault = excess(&self.text[first..], self.separator);
                if fault.is_some() {
                    has_ended = true;
                    return Some(Record { line: number, cells: Vec::new(), fault });
                }
                // Flexible records from valid UTF-8 in memory have no errors.
                reader.read_record(&mut cells).ok().filter(|found| *found)?;
                let end = reader.position().byte() as usize;
                let raw = self.text.get(first..end)?;
                (start, line) = (end, number + raw.matches('\n').count());
                // A saved sheet may end with a million rows of separators.
                if !cells.as_slice().is_empty() || raw.contains('"') {
                    return Some(record(number, raw, &cells));
                }
            }
            None
        });
        records.filter(|record| {
            let is_empty_value = matches!(record.cells[..], [Cell { is_quoted: true, .. }]);
            record.filled() > 0 || is_empty_value || record.fault.is_some()
        })
    }
}

/// Measures the next record, since the `csv` crate would grow its buffers for one of any size.
fn excess(text: &str, separator: u8) -> Option<&'static str> {
    let (mut cells, mut is_quoted, mut may_open) = (1, false, true);
    for (length, byte) in text.bytes().enumerate() {
        match byte {
            _ if cells > MAX_COLUMNS => return Some(TOO_WIDE),
            _ if length > MAX_ROW_BYTES => return Some(TOO_LONG),
            b'"' if may_open => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'\n' => break,
            _ if byte == separator => (cells, may_open) = (cells + 1, true),
            _ => may_open = false,
        }
    }
    None
}

/// Compares the cells with their text in the file, because the `csv` crate silently repairs broken quotes.
fn record(line: usize, mut raw: &str, cells: &StringRecord) -> Record {
    let fault = match raw.matches('"').count() % 2 {
        0 => "text follows a closing quote: quote the whole cell, and double the quotes inside it",
        _ => "a double quote is not closed: close it, and double the quotes inside a cell",
    };
    let mut record = Record { line, cells: Vec::with_capacity(cells.len()), fault: None };
    for text in cells {
        let is_quoted = raw.starts_with('"');
        let rest = match is_quoted {
            true => raw.strip_prefix(&format!("\"{}\"", text.replace('"', "\"\""))),
            false => raw.strip_prefix(text),
        };
        if rest.is_none() {
            record.fault = Some(fault);
        }
        raw = rest.and_then(|rest| rest.get(1..)).unwrap_or_default();
        record.cells.push(Cell { text: text.to_owned(), is_quoted });
    }
    record
}

/// The header is the first record with the most of the `wanted` names. Without those, it is the first that is no title.
fn header_in(sample: &[Record], wanted: &[String]) -> Option<usize> {
    let matches = sample.iter().map(|record| record.matches(wanted)).enumerate();
    let named = matches.rev().max_by_key(|(_, count)| *count).filter(|(_, count)| *count > 0);
    let is_wide = |record: &Record| record.filled() > 1;
    let is_table = sample.iter().filter(|record| is_wide(record)).count() * 2 >= sample.len();
    let by_shape = || sample.iter().position(|record| is_wide(record) || !is_table);
    named.map(|(at, _)| at).or_else(by_shape)
}

/// Whether the text has a header with one of these names.
pub(crate) fn has_column(text: &str, wanted: &[String]) -> bool {
    let mut sample = Table::detect(text, b',', wanted).records().take(SAMPLE);
    sample.any(|record| record.matches(wanted) > 0)
}

/// Reads a table. `wanted` are the placeholders of the template.
pub(crate) fn read(text: &str, preferred: u8, wanted: &[String]) -> Result<Rows, String> {
    let table = Table::detect(text, preferred, wanted);
    let sample: Vec<Record> = table.records().take(SAMPLE).collect();
    let Some(at) = header_in(&sample, wanted) else { return Ok(Rows::default()) };
    sample[at].check()?;
    if table.separator == b'|' && sample.get(at + 1).is_some_and(Record::is_rule) {
        return Err("it is a Markdown table: save it as CSV".into());
    }
    let header = Header::of(&sample[at], wanted)?;
    drop(sample);
    let mut rows = Rows { columns: header.columns(), ..Rows::default() };
    if at > 0 {
        rows.note(format!("the header is in line {}; the text above it is skipped", header.line));
    }
    let mut records = table.records().skip(at + 1);
    let is_name = |(value, name): (&String, &String)| value.trim().eq_ignore_ascii_case(name);
    let mut last_line = 0;
    while let Some(record) = records.next() {
        if rows.values.len() == MAX_BATCH_TASKS {
            check_count(MAX_BATCH_TASKS + 1, &mut records)?;
        }
        record.check()?;
        let line = record.line;
        let values = header.values(record, &mut rows)?;
        if values.len() > 1 && values.iter().zip(&rows.columns).all(is_name) {
            rows.note("a row that repeats the header is skipped".into());
        } else {
            let is_comment = |value: &String| {
                value.starts_with("# ")
                    || value
                        .strip_prefix('#')
                        .is_some_and(|it| it.contains('.') && it.parse::<f64>().is_ok())
            };
            if values.first().is_some_and(is_comment) {
                rows.note(format!(
                    "line {line} looks like a comment, but becomes a task: remove it"
                ));
            }
            rows.push(values, wanted, || line);
            last_line = line;
        }
    }
    let is_total = |value: &str| {
        ["total", "totals", "grand total", "sum"]
            .contains(&value.trim_matches([' ', ':']).to_lowercase().as_str())
    };
    if rows.values.last().and_then(|row| row.split('\0').next()).is_some_and(is_total) {
        rows.note(format!("line {last_line} looks like a total, but it becomes a task too"));
    }
    if table.separator != b',' {
        note_decimal_commas(&mut rows, wanted);
    }
    Ok(rows)
}

struct Header {
    line: usize,
    /// The name of each column up to the last that has one.
    names: Vec<String>,
    /// Whether spaces align the columns, as people type them.
    is_aligned: bool,
}

impl Header {
    fn of(record: &Record, wanted: &[String]) -> Result<Header, String> {
        let line = record.line;
        let mut names: Vec<String> = record.cells.iter().map(Cell::name).collect();
        while names.pop_if(|name| name.is_empty()).is_some() {}
        let is_number = |name: &String| {
            name.contains(|c: char| c.is_ascii_digit())
                && name.replace(',', ".").parse::<f64>().is_ok()
        };
        if record.matches(wanted) == 0 && names.iter().any(is_number) {
            return Err(format!(
                "line {line} has values ({}) instead of a header: add a first line that names the columns, or use {{line}} for whole lines",
                excerpt(&names.join(", "))
            ));
        }
        let written = names.clone();
        for name in names.iter_mut().filter(|name| !wanted.contains(name)) {
            if let Some(used) = placeholder(name, wanted).filter(|used| !written.contains(used)) {
                name.clone_from(used);
            }
        }
        let mut seen = HashSet::new();
        if let Some(name) = names.iter().find(|name| !name.is_empty() && !seen.insert(*name)) {
            let name = excerpt(name);
            return Err(format!("line {line}: two columns are named {name:?}: rename one of them"));
        }
        let is_aligned =
            record.cells.iter().any(|cell| !cell.is_quoted && cell.text.trim() != cell.text);
        Ok(Header { line, names, is_aligned })
    }

    fn columns(&self) -> Vec<String> {
        self.names.iter().filter(|name| !name.is_empty()).cloned().collect()
    }

    fn values(
        &self,
        Record { line, cells, .. }: Record,
        rows: &mut Rows,
    ) -> Result<Vec<String>, String> {
        let (found, width) = (cells.len(), self.names.len());
        let misfit = |found: usize, advice: &str| {
            let cells = plural(found, "cell");
            format!(
                "line {line} has {cells}, but the header in line {} has {width}: {advice}",
                self.line
            )
        };
        if found < width {
            return Err(misfit(found, "add the missing cells, or remove the line"));
        }
        if let Some(last) =
            cells.iter().rposition(|cell| !cell.is_blank()).filter(|last| *last >= width)
        {
            let advice = "name every column, and put double quotes directly around a value that contains the separator";
            return Err(misfit(last + 1, advice));
        }
        let mut values = Vec::with_capacity(width);
        for (index, (name, cell)) in self.names.iter().zip(cells).enumerate() {
            if name.is_empty() {
                if !cell.is_blank() {
                    rows.note(format!("column {} has no name, and is skipped", index + 1));
                }
            } else if cell.is_quoted || !self.is_aligned {
                values.push(cell.text);
            } else if cell.text.trim().starts_with('"') {
                return Err(format!("line {line}: a space precedes an opening quote: remove it"));
            } else {
                values.push(cell.text.trim().to_owned());
            }
        }
        Ok(values)
    }
}

/// Values stay text, but few programs read `0,5` as a number.
fn note_decimal_commas(rows: &mut Rows, wanted: &[String]) {
    let has_comma =
        |value: &str| value.contains(',') && value.replace(',', ".").parse::<f64>().is_ok();
    let mut cells = rows.values.iter().flat_map(|row| rows.columns.iter().zip(row.split('\0')));
    if let Some((name, value)) =
        cells.find(|(name, value)| has_comma(value) && wanted.contains(name))
    {
        let note = format!(
            "{{{name}}} has decimal commas, such as {}; they are passed unchanged",
            excerpt(value)
        );
        rows.note(note);
    }
}
