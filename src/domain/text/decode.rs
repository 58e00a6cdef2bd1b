//! Turns the bytes of a file that a person saved into text, and names the likely cause of a syntax error in it.

use encoding_rs::{DecoderResult, UTF_8};
use thiserror::Error;

/// Stands for a malformed sequence. It never occurs in UTF-8, so the reader of a line finds it.
const INVALID: u8 = 0xff;

/// Why bytes are not text.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{cause} at line {line}; save it as UTF-8 text")]
#[non_exhaustive]
pub struct DecodeError {
    /// The line of the first bad byte, from 1.
    pub line: usize,
    cause: &'static str,
}

/// Decodes a whole file. The text has no byte order mark, and its lines end with `\n`.
///
/// # Errors
/// The bytes are neither UTF-8 nor UTF-16 with a byte order mark, or contain NUL.
///
/// ```
/// use leasehold::internal::domain::decode;
/// assert_eq!(decode::text(b"\xff\xfea\0\r\0\n\0").unwrap(), "a\n");
/// assert_eq!(decode::text(b"a\ncaf\xe9").unwrap_err().line, 2);
/// ```
pub fn text(bytes: &[u8]) -> Result<String, DecodeError> {
    let text = utf8(bytes);
    if text.contains(&0) {
        let line = line_at(&text, text.iter().take_while(|byte| **byte != 0).count());
        let cause =
            "it may be binary, UTF-32, or UTF-16 without a byte order mark: it contains a NUL byte";
        return Err(DecodeError { line, cause });
    }
    String::from_utf8(text).map_err(|error| DecodeError {
        line: line_at(error.as_bytes(), error.utf8_error().valid_up_to()),
        cause: "it is not valid UTF-8",
    })
}

/// As [`text`], but a malformed sequence becomes one invalid byte, so that the caller can use the other lines.
pub fn utf8(bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    Decoder::default().push(bytes, true, &mut out);
    out
}

/// Does the work of [`utf8`] on a stream, however it is cut into pieces.
pub struct Decoder {
    decoder: encoding_rs::Decoder,
    is_after_cr: bool,
}

impl Default for Decoder {
    fn default() -> Decoder {
        Decoder { decoder: UTF_8.new_decoder(), is_after_cr: false }
    }
}

impl Decoder {
    /// Appends what can be decoded so far to `out`. Nothing may be pushed after the last piece.
    pub fn push(&mut self, mut bytes: &[u8], is_last: bool, out: &mut Vec<u8>) {
        let mut buffer = [0; 4096];
        loop {
            let (result, read, written) =
                self.decoder.decode_to_utf8_without_replacement(bytes, &mut buffer, is_last);
            bytes = &bytes[read..];
            self.write(&buffer[..written], out);
            match result {
                DecoderResult::InputEmpty => return,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => self.write(&[INVALID], out),
            }
        }
    }

    /// Turns each line ending into `\n`.
    fn write(&mut self, bytes: &[u8], out: &mut Vec<u8>) {
        if !self.is_after_cr && !bytes.contains(&b'\r') {
            return out.extend_from_slice(bytes);
        }
        for &byte in bytes {
            match byte {
                b'\n' if self.is_after_cr => {}
                b'\r' => out.push(b'\n'),
                byte => out.push(byte),
            }
            self.is_after_cr = byte == b'\r';
        }
    }
}

/// The line, from 1, that contains the byte at `offset`.
pub fn line_at(text: &[u8], offset: usize) -> usize {
    1 + text.iter().take(offset).filter(|byte| **byte == b'\n').count()
}

/// Names a character that word processors and chat programs substitute, and that looks right on the screen.
pub fn lookalike(text: &str) -> Option<&'static str> {
    text.chars().find_map(|c| match c {
        '\u{2018}'..='\u{201f}' | '«' | '»' => {
            Some("replace the typographic quotes with straight ones (\")")
        }
        '\u{2010}'..='\u{2015}' | '\u{2212}' => Some("replace the typographic dash with -"),
        '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{3000}' => {
            Some("replace the no-break or wide space with a plain one")
        }
        '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => {
            Some("remove the invisible character (a zero-width space or byte order mark)")
        }
        _ => None,
    })
}

/// Whether a line opens or closes a Markdown code block.
pub fn is_fence(line: &str) -> bool {
    let line = line.trim();
    let language = line.trim_start_matches(['`', '~']);
    (line.starts_with("```") || line.starts_with("~~~")) && !language.contains(['`', '~'])
}

/// Names the code fence that text from a chat or a README often keeps.
pub fn fence_advice(text: &str) -> Option<&'static str> {
    text.lines()
        .any(is_fence)
        .then_some("remove the Markdown code fence (```) and any text outside it")
}

/// Names the likely cause of a syntax error in JSON, where the parser's words do not.
pub fn json_advice(text: &str, error: &serde_json::Error) -> Option<&'static str> {
    if let Some(advice) = fence_advice(text) {
        return Some(advice);
    }
    let line = text.lines().nth(error.line().checked_sub(1)?)?;
    let rest = &line[line.floor_char_boundary(error.column().saturating_sub(1))..];
    let next = &rest[..rest.ceil_char_boundary(1)];
    let is_quote = |c: char| matches!(c, '“' | '”');
    let follows_comma =
        || text[..rest.as_ptr().addr() - text.as_ptr().addr()].trim_end().ends_with(',');
    match next {
        "#" | "/" => Some("JSON has no comments"),
        "}" | "]" if follows_comma() => Some("remove the comma before the closing bracket"),
        "," if line.ends_with("},") && rest.len() == 1 => Some("remove the comma after the object"),
        "'" => Some("JSON strings need double quotes"),
        _ if ["True", "False", "None"].iter().any(|word| rest.starts_with(word)) => {
            Some("JSON spells these true, false and null")
        }
        _ if ["NaN", "Infinity"].iter().any(|word| rest.starts_with(word)) => {
            Some("JSON has no NaN or Infinity: write null, or leave the field out")
        }
        // A typographic closing quote leaves its string open, so the parser fails further on.
        _ => lookalike(next).or_else(|| line.matches(is_quote).next().and_then(lookalike)),
    }
}
