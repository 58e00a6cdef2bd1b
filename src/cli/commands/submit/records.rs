//! Cuts the input of `--from` into the JSON texts of its tasks: JSON Lines, arrays, or objects over several lines.
//!
//! A value ends where its brackets close. Otherwise an inner line of a larger value could be taken for a task.

use std::collections::VecDeque;
use std::io::{self, BufRead};

use leasehold::client::MOST_TOGETHER;
use leasehold::internal::domain::decode::{json_advice, line_at, lookalike};
use leasehold::internal::domain::notation::excerpt;
use serde_json::value::RawValue;

use super::lines::{Line, Lines, MAX_BYTES, Step};
use super::report::{Position, Refused};

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The text of one task, or why there is none.
#[derive(Debug)]
pub(crate) struct Record {
    pub position: Position,
    pub text: Result<String, Refused>,
}

/// How the input begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Layout {
    Lines,
    Array,
    PrettyObject,
}

pub(crate) struct Records<R> {
    lines: Lines<R>,
    open: Option<Open>,
    ready: VecDeque<Record>,
    layout: Option<Layout>,
}

/// A value whose brackets have not closed yet.
struct Open {
    first_line: u64,
    /// The last line that is not blank.
    last_line: u64,
    /// None if the value is too long.
    bytes: Option<Vec<u8>>,
    depth: i64,
    is_array: bool,
    /// Whether the last line ends with `},`, so that an object may follow.
    is_between_objects: bool,
}

/// A line without its comment and its trailing blanks.
struct Code<'a> {
    bytes: &'a [u8],
    /// Opened minus closed brackets.
    depth: i64,
    ends_in_string: bool,
}

impl Code<'_> {
    fn scan(line: &[u8]) -> Code<'_> {
        let line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line);
        let (mut depth, mut in_string, mut is_escaped, mut end) = (0, false, false, line.len());
        for (index, byte) in line.iter().enumerate() {
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' if in_string => is_escaped = true,
                b'"' => in_string = !in_string,
                _ if in_string => {}
                b'{' | b'[' => depth += 1,
                b'}' | b']' => depth -= 1,
                b'#' | b'/' if starts_comment(line, index) => {
                    end = index;
                    break;
                }
                _ => {}
            }
        }
        Code { bytes: line[..end].trim_ascii_end(), depth, ends_in_string: in_string }
    }

    /// Whether this is a whole line of JSON Lines.
    fn is_whole_object(&self) -> bool {
        self.depth == 0 && self.bytes.starts_with(b"{") && self.bytes.ends_with(b"}")
    }
}

fn starts_comment(line: &[u8], index: usize) -> bool {
    let is_marker = line[index] == b'#' || line[index..].starts_with(b"//");
    is_marker && line[..index].last().is_none_or(|byte| b" \t,{}[]".contains(byte))
}

impl<R: BufRead> Records<R> {
    pub(crate) fn new(reader: R, is_ready: fn(&R) -> bool) -> Records<R> {
        Records {
            lines: Lines::new(reader, is_ready),
            open: None,
            ready: VecDeque::new(),
            layout: None,
        }
    }

    /// Whether the input is a JSON document, and not JSON Lines. Waits for the first value.
    pub(crate) fn is_document(&mut self) -> io::Result<bool> {
        while self.layout.is_none() && self.read()? != Step::End {}
        Ok(matches!(self.layout, Some(Layout::Array | Layout::PrettyObject)))
    }

    pub(crate) fn next(&mut self) -> io::Result<Step<Record>> {
        loop {
            if let Some(record) = self.ready.pop_front() {
                return Ok(Step::Item(record));
            }
            match self.read()? {
                Step::Quiet => return Ok(Step::Quiet),
                Step::End if self.ready.is_empty() => return Ok(Step::End),
                Step::End | Step::Item(()) => {}
            }
        }
    }

    fn read(&mut self) -> io::Result<Step<()>> {
        Ok(match self.lines.next()? {
            Step::Item(line) => {
                self.add(line);
                Step::Item(())
            }
            Step::Quiet => Step::Quiet,
            Step::End => {
                self.close();
                Step::End
            }
        })
    }

    fn add(&mut self, Line { number, bytes }: Line) {
        let code = Code::scan(bytes.as_deref().unwrap_or_default());
        let first = code.bytes.trim_ascii_start().first();
        // Text from a chat or a README often keeps its code fence.
        if first.is_none() && bytes.is_some() || code.bytes.starts_with(b"```") {
            return;
        }
        // A line of JSON Lines that was cut off must not swallow the next ones.
        let is_cut_off = |open: &Open| {
            !open.is_between_objects && (!open.is_array || self.layout == Some(Layout::Lines))
        };
        if code.is_whole_object() && self.open.as_ref().is_some_and(is_cut_off) {
            self.close();
        }
        let is_new = self.open.is_none();
        let open = self.open.get_or_insert_with(|| Open {
            first_line: number,
            last_line: number,
            bytes: Some(Vec::new()),
            depth: 0,
            is_array: first == Some(&b'['),
            is_between_objects: false,
        });
        let breaks = (number - open.last_line) as usize;
        open.bytes
            .take_if(|text| bytes.is_none() || text.len() + breaks + code.bytes.len() > MAX_BYTES);
        if let Some(text) = &mut open.bytes {
            text.extend(std::iter::repeat_n(b'\n', breaks));
            text.extend_from_slice(code.bytes);
        }
        (open.last_line, open.is_between_objects) = (number, code.bytes.ends_with(b"},"));
        open.depth += code.depth;
        let can_continue = !is_new || open.is_array || first == Some(&b'{') && !code.ends_in_string;
        if open.depth <= 0 || !can_continue {
            self.close();
        }
    }

    fn close(&mut self) {
        let Some(Open { first_line, last_line, bytes, is_array, .. }) = self.open.take() else {
            return;
        };
        let is_one_line = first_line == last_line;
        let layout = *self.layout.get_or_insert(match (is_array, is_one_line) {
            (true, _) => Layout::Array,
            (false, true) => Layout::Lines,
            (false, false) => Layout::PrettyObject,
        });
        let at = |line: usize| Position { line: first_line + line.max(1) as u64 - 1, item: None };
        let text = match text_of(bytes, is_one_line) {
            Ok(text) => text,
            Err((line, reason)) => {
                let text = Err(Refused::new("unreadable", reason));
                return self.ready.push_back(Record { position: at(line), text });
            }
        };
        let is_list = is_array && layout == Layout::Array;
        let items = match (is_list, is_one_line) {
            (true, _) => serde_json::from_str::<Vec<&RawValue>>(&text),
            (false, false) => serde_json::from_str::<&RawValue>(&text).map(|_| Vec::new()),
            // The reader of tasks finds the errors of a single line.
            (false, true) => Ok(Vec::new()),
        };
        match items {
            Err(error) => {
                let mut refused = Refused::new("not_json", syntax_error(&error));
                if !is_one_line {
                    refused.reason +=
                        &format!(" (in the value of lines {first_line} to {last_line})");
                }
                self.ready.push_back(Record {
                    position: at(error.line()),
                    text: Err(advised(refused, &text)),
                });
            }
            Ok(items) if is_list => {
                let (mut line, mut counted) = (1, 0);
                // One more than a transaction holds is enough to refuse the array.
                for (item, number) in items.into_iter().take(MOST_TOGETHER + 1).zip(1..) {
                    let offset = item.get().as_ptr().addr() - text.as_ptr().addr();
                    line += line_at(&text.as_bytes()[counted..], offset - counted) - 1;
                    counted = offset;
                    let position = Position { item: Some(number), ..at(line) };
                    self.ready.push_back(Record { position, text: Ok(item.get().to_owned()) });
                }
            }
            Ok(_) => self.ready.push_back(Record { position: at(1), text: Ok(text) }),
        }
    }
}

/// The error has the line within the value.
fn text_of(bytes: Option<Vec<u8>>, is_one_line: bool) -> Result<String, (usize, String)> {
    let advice = if is_one_line { "shorten it" } else { "write one task per line" };
    let mut bytes =
        bytes.ok_or_else(|| (1, format!("it has more than {} MiB: {advice}", MAX_BYTES >> 20)))?;
    // Lines that were copied out of an array.
    if bytes.ends_with(b"},") {
        bytes.pop();
    }
    let located = |bytes: &[u8], offset: usize| {
        let column = bytes[..offset].iter().rev().take_while(|byte| **byte != b'\n').count() + 1;
        (line_at(bytes, offset), column)
    };
    if bytes.contains(&0) {
        let offset = bytes.iter().take_while(|byte| **byte != 0).count();
        let (line, column) = located(&bytes, offset);
        return Err((
            line,
            format!(
                "it contains a NUL byte, at byte {column}: save the file as UTF-8, or write \\u0000"
            ),
        ));
    }
    String::from_utf8(bytes).map_err(|error| {
        let (line, column) = located(error.as_bytes(), error.utf8_error().valid_up_to());
        (line, format!("it is not valid UTF-8 at byte {column}: save the file as UTF-8"))
    })
}

/// The parser counts lines from the start of the value, so only its column is kept.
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
    if !start.starts_with(['{', '[']) {
        let advice = lookalike(&start[..start.ceil_char_boundary(1)]);
        refused.reason = format!("expected a JSON object, found {:?}", excerpt(start));
        refused.reason.extend(advice.map(|advice| format!("; {advice}")));
        refused.is_other_format = true;
    } else if let Err(error) = serde_json::from_str::<&RawValue>(text) {
        refused.reason.extend(json_advice(text, &error).map(|advice| format!("; {advice}")));
    }
    refused
}
