//! Reads the input of `--from` as the JSON texts of its tasks.
//!
//! In JSON Lines each line stands alone. Arrays and objects over several lines are a document, which is parsed as a whole.

use std::collections::VecDeque;
use std::io::{self, BufRead};

use leasehold::client::MOST_TOGETHER;
use leasehold::internal::domain::decode::{fence_advice, json_advice, line_at, lookalike};
use leasehold::internal::domain::notation::excerpt;
use serde::de::IgnoredAny;
use serde_json::Deserializer;
use serde_json::value::RawValue;

use super::lines::{Line, Lines, MAX_BYTES, Step};
use super::report::{Position, Refused};

/// The tasks of one transaction are all in memory at once.
pub(super) const MAX_ATOMIC_BYTES: usize = 128 << 20;

/// The text of one task, or why there is none.
#[derive(Debug)]
pub(crate) struct Record {
    pub position: Position,
    pub text: Result<String, Refused>,
}

impl Record {
    fn of_line(line: Line) -> Record {
        let position = Position { line: line.number, item: None };
        Record { position, text: text_of(line).map_err(|why| Refused::new("unreadable", why)) }
    }

    fn too_large(position: Position, max_bytes: usize) -> Record {
        let why = format!("it has more than {} MiB: write one task per line", max_bytes >> 20);
        Record { position, text: Err(Refused::new("unreadable", why)) }
    }
}

pub(crate) struct Records<R> {
    /// The lines that have not been read. A document is read at once.
    lines: Option<Lines<R>>,
    ready: VecDeque<Record>,
}

impl<R: BufRead> Records<R> {
    /// Waits for the first line, and for all of a document.
    pub(crate) fn read(mut lines: Lines<R>) -> io::Result<Records<R>> {
        let mut start = Vec::from_iter(wait_for_line(&mut lines)?);
        let is_document = match start.first().map(shape) {
            None | Some(Shape::Object) => false,
            Some(Shape::Document) => true,
            // A bad first line of JSON Lines must not block the others.
            Some(first) => {
                start.extend(wait_for_line(&mut lines)?);
                match start.get(1).map(shape) {
                    None | Some(Shape::Object) => false,
                    Some(Shape::Document | Shape::OpenObject) => true,
                    Some(Shape::Other) => first == Shape::OpenObject,
                }
            }
        };
        if is_document {
            let rest = std::iter::from_fn(|| wait_for_line(&mut lines).transpose());
            let ready = read_document(start.into_iter().map(Ok).chain(rest))?.into();
            return Ok(Records { lines: None, ready });
        }
        Ok(Records { lines: Some(lines), ready: start.into_iter().map(Record::of_line).collect() })
    }

    /// Whether the input is a JSON document, and not JSON Lines.
    pub(crate) fn is_document(&self) -> bool {
        self.lines.is_none()
    }

    pub(crate) fn next(&mut self) -> io::Result<Step<Record>> {
        if let Some(record) = self.ready.pop_front() {
            return Ok(Step::Item(record));
        }
        Ok(match self.lines.as_mut().map_or(Ok(Step::End), next_line)? {
            Step::Item(line) => Step::Item(Record::of_line(line)),
            Step::Quiet => Step::Quiet,
            Step::End => Step::End,
        })
    }
}

/// What a line begins with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// An array, a code fence, or an object and a comma. The lines after it are no JSON Lines, even if some look so.
    Document,
    Object,
    /// An object that does not end in this line.
    OpenObject,
    Other,
}

fn shape(line: &Line) -> Shape {
    let bytes = line.bytes.as_deref().unwrap_or_default().trim_ascii_start();
    match bytes.first() {
        Some(b'[') => Shape::Document,
        Some(b'`') if bytes.starts_with(b"```") => Shape::Document,
        Some(b'{') if bytes.ends_with(b"},") => Shape::Document,
        Some(b'{') => match serde_json::from_slice::<IgnoredAny>(bytes) {
            Ok(_) => Shape::Object,
            Err(error) if error.is_eof() => Shape::OpenObject,
            Err(_) => Shape::Other,
        },
        _ => Shape::Other,
    }
}

/// The next line that is not blank, without its comment.
fn next_line(lines: &mut Lines<impl BufRead>) -> io::Result<Step<Line>> {
    loop {
        let mut step = lines.next()?;
        if let Step::Item(Line { bytes: Some(bytes), .. }) = &mut step {
            // Files that were joined keep their byte order marks.
            if bytes.starts_with("\u{feff}".as_bytes()) {
                bytes.drain(.."\u{feff}".len());
            }
            bytes.truncate(without_comment(bytes).trim_ascii_end().len());
            if bytes.is_empty() {
                continue;
            }
        }
        return Ok(step);
    }
}

fn wait_for_line(lines: &mut Lines<impl BufRead>) -> io::Result<Option<Line>> {
    loop {
        match next_line(lines)? {
            Step::Item(line) => return Ok(Some(line)),
            Step::Quiet => {}
            Step::End => return Ok(None),
        }
    }
}

/// A comment begins at a `#` outside of a string.
fn without_comment(line: &[u8]) -> &[u8] {
    let mut is_in_string = false;
    let mut bytes = line.iter().enumerate();
    while let Some((index, byte)) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            b'#' if !is_in_string => return &line[..index],
            _ => {}
        }
    }
    line
}

fn text_of(line: Line) -> Result<String, String> {
    let too_long = || format!("it has more than {} MiB: shorten it", MAX_BYTES >> 20);
    let bytes = line.bytes.ok_or_else(too_long)?;
    if bytes.contains(&0) {
        let column = 1 + bytes.iter().take_while(|byte| **byte != 0).count();
        return Err(format!(
            "it contains a NUL byte, at byte {column}: save the file as UTF-8, or write \\u0000"
        ));
    }
    String::from_utf8(bytes).map_err(|error| {
        let column = 1 + error.utf8_error().valid_up_to();
        format!("it is not valid UTF-8 at byte {column}: save the file as UTF-8")
    })
}

/// The first line that is unreadable, or the first syntax error, ends the document with a refusal.
fn read_document(lines: impl Iterator<Item = io::Result<Line>>) -> io::Result<Vec<Record>> {
    let mut document = String::new();
    let mut last_line = 1;
    for line in lines {
        let record = Record::of_line(line?);
        let Ok(text) = &record.text else { return Ok(vec![record]) };
        // Skipped lines stay as empty ones, so that the parser counts lines as the file does.
        let breaks = (record.position.line - last_line) as usize;
        if document.len() + breaks + text.len() > MAX_ATOMIC_BYTES {
            return Ok(vec![Record::too_large(record.position, MAX_ATOMIC_BYTES)]);
        }
        document.extend(std::iter::repeat_n('\n', breaks));
        document.push_str(text);
        last_line = record.position.line;
    }
    Ok(parse_document(&document).unwrap_or_else(|error| {
        let text = Err(advised(Refused::new("not_json", syntax_error(&error)), &document));
        vec![Record { position: Position { line: error.line() as u64, item: None }, text }]
    }))
}

fn parse_document(document: &str) -> serde_json::Result<Vec<Record>> {
    let mut line = 1;
    let mut counted = 0;
    let mut position = |value: &RawValue, item| {
        let offset = value.get().as_ptr().addr() - document.as_ptr().addr();
        line += line_at(&document.as_bytes()[counted..], offset - counted) as u64 - 1;
        counted = offset;
        Position { line, item }
    };
    let mut records = Vec::new();
    for value in Deserializer::from_str(document).into_iter::<&RawValue>() {
        let value = value?;
        if value.get().len() > MAX_BYTES {
            return Ok(vec![Record::too_large(position(value, None), MAX_BYTES)]);
        }
        let is_array = value.get().starts_with('[');
        let items = if is_array { serde_json::from_str(value.get())? } else { vec![value] };
        for (item, number) in items.into_iter().zip(1..) {
            let position = position(item, is_array.then_some(number));
            records.push(Record { position, text: Ok(item.get().to_owned()) });
            // One more than a transaction holds is enough to refuse the document.
            if records.len() > MOST_TOGETHER {
                return Ok(records);
            }
        }
    }
    Ok(records)
}

/// The report names the line, so only the column is kept.
fn syntax_error(error: &serde_json::Error) -> String {
    let message = error.to_string();
    let problem = message.rsplit_once(" at line ").map_or(message.as_str(), |(problem, _)| problem);
    format!("it is not valid JSON: {problem} at byte {}", error.column())
}

/// Adds the likely cause to the refusal of text that is not a JSON object.
pub(crate) fn advised(mut refused: Refused, text: &str) -> Refused {
    if !matches!(refused.code, "not_json" | "not_an_object") {
        return refused;
    }
    let start = text.trim_ascii_start();
    let mut values = Deserializer::from_str(text).into_iter::<&RawValue>();
    if !start.starts_with(['{', '[']) {
        let advice = lookalike(&start[..start.ceil_char_boundary(1)]).or(fence_advice(start));
        refused.reason = format!("expected a JSON object, found {:?}", excerpt(start));
        refused.reason.extend(advice.map(|advice| format!("; {advice}")));
        refused.is_other_format = true;
    } else if let Some(error) = values.find_map(Result::err) {
        refused.reason.extend(json_advice(text, &error).map(|advice| format!("; {advice}")));
    }
    refused
}
