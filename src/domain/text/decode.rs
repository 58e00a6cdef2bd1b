//! Turns the bytes of a file that a person saved into text: any Unicode encoding, any line ending.

use thiserror::Error;

/// Stands for a broken UTF-16 or UTF-32 character, so that it is reported with its line like broken UTF-8.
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
/// The bytes are not UTF-8, UTF-16 or UTF-32, or contain NUL.
///
/// ```
/// use leasehold::internal::domain::decode;
/// assert_eq!(decode::text(b"\xff\xfea\0\r\0\n\0").unwrap(), "a\n");
/// assert_eq!(decode::text(b"a\ncaf\xe9").unwrap_err().line, 2);
/// ```
pub fn text(bytes: &[u8]) -> Result<String, DecodeError> {
    let text = String::from_utf8(utf8(bytes)).map_err(|error| DecodeError {
        line: line_at(error.as_bytes(), error.utf8_error().valid_up_to()),
        cause: "it is not valid UTF-8",
    })?;
    match text.find('\0') {
        Some(at) => {
            Err(DecodeError { line: line_at(text.as_bytes(), at), cause: "it contains a NUL byte" })
        }
        None => Ok(text),
    }
}

/// As [`text`], but keeps invalid bytes for the caller to judge.
pub fn utf8(bytes: &[u8]) -> Vec<u8> {
    let (mut decoder, mut out) = (Decoder::default(), Vec::with_capacity(bytes.len()));
    // The decoder copies what it gets.
    bytes.chunks(1 << 16).for_each(|chunk| decoder.push(chunk, &mut out));
    decoder.finish(&mut out);
    out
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

#[derive(Debug, Clone, Copy)]
enum Encoding {
    Utf8,
    /// UTF-16 or UTF-32, by the bytes of a code unit.
    Wide {
        width: usize,
        is_big_endian: bool,
    },
}

impl Encoding {
    /// Returns the encoding and the length of its byte order mark.
    fn detect(head: &[u8]) -> (Encoding, usize) {
        let wide = |width, is_big_endian| Encoding::Wide { width, is_big_endian };
        match head {
            [0xef, 0xbb, 0xbf, ..] => (Encoding::Utf8, 3),
            [0xff, 0xfe, 0, 0, ..] => (wide(4, false), 4),
            [0, 0, 0xfe, 0xff, ..] => (wide(4, true), 4),
            [0xff, 0xfe, ..] => (wide(2, false), 2),
            [0xfe, 0xff, ..] => (wide(2, true), 2),
            [1..0x80, 0, 1..0x80, 0, ..] => (wide(2, false), 0),
            [0, 1..0x80, 0, 1..0x80, ..] => (wide(2, true), 0),
            _ => (Encoding::Utf8, 0),
        }
    }
}

/// Does the work of [`utf8`] on a stream, however it is cut into pieces.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Decoder {
    encoding: Option<Encoding>,
    /// The start of the stream until the encoding is known, then an incomplete code unit.
    pending: Vec<u8>,
    high_surrogate: Option<u32>,
    is_after_cr: bool,
}

impl Decoder {
    /// Appends what can be decoded so far to `out`.
    pub fn push(&mut self, bytes: &[u8], out: &mut Vec<u8>) {
        self.pending.extend_from_slice(bytes);
        if self.encoding.is_some() || self.pending.len() >= 4 {
            self.drain(out);
        }
    }

    /// Appends the rest, at the end of the stream.
    pub fn finish(&mut self, out: &mut Vec<u8>) {
        self.drain(out);
        if self.high_surrogate.take().is_some() || !self.pending.is_empty() {
            self.pending.clear();
            out.push(INVALID);
        }
    }

    fn drain(&mut self, out: &mut Vec<u8>) {
        let pending = std::mem::take(&mut self.pending);
        let (encoding, mark) = match self.encoding {
            Some(encoding) => (encoding, 0),
            None => Encoding::detect(&pending),
        };
        self.encoding = Some(encoding);
        let Encoding::Wide { width, is_big_endian } = encoding else {
            return self.write(&pending[mark..], out);
        };
        let units = pending[mark..].chunks_exact(width);
        self.pending = units.remainder().to_vec();
        for unit in units {
            let shift = |code: u32, byte: &u8| (code << 8) | u32::from(*byte);
            let code = match is_big_endian {
                true => unit.iter().fold(0, shift),
                false => unit.iter().rfold(0, shift),
            };
            self.write_unit(code, out);
        }
    }

    fn write_unit(&mut self, code: u32, out: &mut Vec<u8>) {
        let code = match (self.high_surrogate.take(), code) {
            (Some(high), 0xdc00..0xe000) => 0x10000 + ((high - 0xd800) << 10) + (code - 0xdc00),
            (Some(_), _) => {
                self.write(&[INVALID], out);
                code
            }
            (None, _) => code,
        };
        match char::from_u32(code) {
            Some(c) => self.write(c.encode_utf8(&mut [0; 4]).as_bytes(), out),
            None if (0xd800..0xdc00).contains(&code) => self.high_surrogate = Some(code),
            None => self.write(&[INVALID], out),
        }
    }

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
