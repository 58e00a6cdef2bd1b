//! Escapes text that could harm a terminal, and cuts text to its width.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Returns one line. Escapes each character that could move the cursor, or hide or reverse text.
pub fn harmless(text: &str) -> String {
    escaped(text, is_harmful, |c| c.escape_default().collect())
}

/// Joins the lines of a message or of output, without its escape sequences.
pub fn one_line(text: &str) -> String {
    harmless(&uncoloured(text).split_whitespace().collect::<Vec<_>>().join(" "))
}

fn escaped(text: &str, is_harmful: fn(char) -> bool, escape: fn(char) -> String) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match is_harmful(c) {
            true => out += &escape(c),
            false => out.push(c),
        }
    }
    out
}

const ESCAPE: u8 = 0x1b;
/// The longest sequence for a colour that is passed on.
const LONGEST: usize = 24;

/// Escapes bytes for a terminal, except newlines, tabs, colours, and what a progress bar needs.
#[derive(Debug, Default)]
pub struct Terminal {
    /// The first bytes of an incomplete character.
    begun: Vec<u8>,
    /// The first characters of an incomplete sequence.
    sequence: String,
    is_coloured: bool,
}

impl Terminal {
    /// Returns the text for the next bytes.
    pub fn harmless(&mut self, bytes: &[u8]) -> String {
        self.begun.extend_from_slice(bytes);
        let bytes = std::mem::take(&mut self.begun);
        let mut out = String::with_capacity(bytes.len());
        let mut chunks = bytes.utf8_chunks().peekable();
        while let Some(chunk) = chunks.next() {
            chunk.valid().chars().for_each(|c| self.push(c, &mut out));
            let rest = chunk.invalid();
            let unfinished = str::from_utf8(rest).is_err_and(|error| error.error_len().is_none());
            if chunks.peek().is_none() && unfinished {
                self.begun = rest.to_vec();
            } else if !rest.is_empty() {
                out.push(char::REPLACEMENT_CHARACTER);
            }
        }
        out
    }

    /// Whether the last bytes began a character or a sequence that goes on.
    pub fn is_amid(&self) -> bool {
        !self.begun.is_empty() || !self.sequence.is_empty()
    }

    /// As [`Terminal::harmless`], without colours and other escape sequences.
    pub fn plain(&mut self, bytes: &[u8]) -> String {
        // The second pass removes a colour that began in the previous bytes.
        uncoloured(&self.harmless(&without_sequences(bytes))).replace("\r\n", "\n")
    }

    /// Lets a sequence pass that sets a colour (`ESC [ … m`) or empties the rest of the line (`ESC [ K`).
    fn push(&mut self, c: char, out: &mut String) {
        let goes_on = match self.sequence.len() {
            0 => c == '\u{1b}',
            1 => c == '[',
            length => length < LONGEST && matches!(c, '0'..='9' | ';'),
        };
        if goes_on {
            return self.sequence.push(c);
        }
        let sequence = std::mem::take(&mut self.sequence);
        match c {
            'm' | 'K' if sequence.len() > 1 => {
                self.is_coloured |= c == 'm';
                *out += &sequence;
                out.push(c);
            }
            _ if !sequence.is_empty() => {
                *out += &harmless(&sequence);
                self.push(c, out);
            }
            '\n' | '\t' | '\r' => out.push(c),
            c if is_harmful(c) => out.extend(c.escape_default()),
            c => out.push(c),
        }
    }

    /// What ends the output, so that the next lines have their own colours.
    pub fn end(&self) -> &'static str {
        if self.is_coloured { "\u{1b}[0m" } else { "" }
    }
}

/// Returns what a terminal would show of the last line: without colours, and with the newest state of a progress bar.
pub fn last_line(text: &str) -> Option<String> {
    let mut lines = text.split(['\n', '\r']).map(|line| uncoloured(line).trim().to_owned());
    lines.rfind(|line| !line.is_empty())
}

/// Returns what a terminal would show of one line, in which a progress bar overwrites itself.
pub fn last_redraw(line: &str) -> &str {
    line.trim_end_matches(['\n', '\r']).rsplit('\r').next().unwrap_or_default()
}

/// Removes colours, cursor movements, titles and the other escape sequences of terminals.
pub fn uncoloured(text: &str) -> String {
    String::from_utf8_lossy(&without_sequences(text.as_bytes())).into_owned()
}

fn without_sequences(mut bytes: &[u8]) -> Vec<u8> {
    let mut plain = Vec::with_capacity(bytes.len());
    while let Some(at) = bytes.iter().position(|byte| *byte == ESCAPE) {
        let rest = after_sequence(&bytes[at + 1..]);
        plain.extend(&bytes[..at + usize::from(rest.is_none())]);
        bytes = rest.unwrap_or(&bytes[at + 1..]);
    }
    plain.extend(bytes);
    plain
}

/// Skips what follows an escape character, if that is a complete sequence of ECMA-48.
fn after_sequence(bytes: &[u8]) -> Option<&[u8]> {
    let (rest, last_parameter) = match bytes {
        [b']', text @ ..] => {
            let end = &text[text.iter().position(u8::is_ascii_control)?..];
            return end.strip_prefix(b"\x07").or(end.strip_prefix(b"\x1b\\"));
        }
        [b'[', rest @ ..] => (rest, b'?'),
        [b'(' | b')' | b'7' | b'8' | b'=' | b'>' | b'M', ..] => (bytes, b'/'),
        // A stray escape character must not take a letter with it.
        _ => return None,
    };
    let end = rest.iter().position(|byte| !(b' '..=last_parameter).contains(byte))?;
    rest[end].is_ascii_graphic().then(|| &rest[end + 1..])
}

/// Cuts a text to so many columns of a terminal.
pub fn cut(text: &str, width: usize) -> String {
    if text.width() <= width {
        return text.to_owned();
    }
    let mut used = 1;
    let fits = |c: &char| {
        used += c.width().unwrap_or(0);
        used <= width
    };
    text.chars().take_while(fits).collect::<String>().trim_end().to_owned() + "…"
}

/// Control characters, bidirectional controls, invisible characters, line separators and tags.
fn is_harmful(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{61c}' | '\u{180e}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
}

/// As [`harmless`], for JSON on one line, with the escapes of JSON. Harmful characters occur only in strings there.
pub fn harmless_json(text: &str) -> String {
    escaped(text, is_harmful, |c| {
        c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_lines_and_colours_and_no_other_controls_however_the_bytes_are_cut() {
        let bytes =
            "a\tb\u{1b}[2J\r\nä€😀\u{202e}\u{1b}\u{1b}[1;31mx\u{1b}[K\u{1b}]0;t\u{7}".as_bytes();
        let expected =
            "a\tb\\u{1b}[2J\r\nä€😀\\u{202e}\\u{1b}\u{1b}[1;31mx\u{1b}[K\\u{1b}]0;t\\u{7}";
        for size in 1..=bytes.len() {
            let mut terminal = Terminal::default();
            let seen: String = bytes.chunks(size).map(|piece| terminal.harmless(piece)).collect();
            assert_eq!(seen, expected, "in pieces of {size}");
            assert_eq!(terminal.end(), "\u{1b}[0m");
        }
        let mut terminal = Terminal::default();
        assert_eq!(terminal.harmless(b"a\xffb\xe2\x82"), "a\u{fffd}b");
        assert_eq!(terminal.harmless(b"c"), "\u{fffd}c");
        assert_eq!(terminal.end(), "");
    }

    #[test]
    fn the_last_line_is_what_a_terminal_would_show() {
        for (text, line) in [
            ("one\ntwo\n\n", Some("two")),
            (" 10%\r 50%\r100%\n", Some("100%")),
            ("\u{1b}[1;31merror\u{1b}[0m: bad\u{1b}[K", Some("error: bad")),
            ("\u{1b}[2J\u{1b}]0;title\u{7}FAILED\u{1b}(B\u{1b}[m\n\u{1b}[?25h", Some("FAILED")),
            ("\u{1b}]8;;file:///a\u{1b}\\a.rs\u{1b}]8;;\u{1b}\\: bad", Some("a.rs: bad")),
            ("\n \n", None),
        ] {
            assert_eq!(last_line(text).as_deref(), line, "{text:?}");
        }
    }
}
