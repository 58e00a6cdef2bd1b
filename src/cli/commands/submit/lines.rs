//! The lines of a stream, one at a time, in UTF-8 or UTF-16 and with any line ending. Nothing of a line that is too long is
//! held.

use std::io::{self, BufRead, ErrorKind};

use leasehold::internal::domain::decode::Decoder;

/// The most bytes of a line, in UTF-8.
pub(crate) const MAX_BYTES: usize = 16 << 20;

/// What comes next.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step<T> {
    Item(T),
    /// Nothing can be read now. The next step waits.
    Quiet,
    End,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Line {
    /// Counted from 1.
    pub number: u64,
    /// Without the line ending, and not always valid UTF-8. None if the line is too long.
    pub bytes: Option<Vec<u8>>,
}

pub(crate) struct Lines<R> {
    reader: R,
    /// Whether the reader can return bytes without waiting.
    is_ready: fn(&R) -> bool,
    decoder: Decoder,
    decoded: Vec<u8>,
    /// How much of `decoded` has been taken.
    cursor: usize,
    /// The number of the last line.
    number: u64,
    begun: Option<Vec<u8>>,
    was_quiet: bool,
    has_ended: bool,
}

impl<R: BufRead> Lines<R> {
    pub(crate) fn new(reader: R, is_ready: fn(&R) -> bool) -> Lines<R> {
        Lines {
            reader,
            is_ready,
            decoder: Decoder::default(),
            decoded: Vec::new(),
            cursor: 0,
            number: 0,
            begun: Some(Vec::new()),
            was_quiet: false,
            has_ended: false,
        }
    }

    pub(crate) fn next(&mut self) -> io::Result<Step<Line>> {
        loop {
            let is_complete = self.take_decoded();
            let is_last =
                self.has_ended && self.begun.as_ref().is_none_or(|bytes| !bytes.is_empty());
            if is_complete || is_last {
                self.number += 1;
                let bytes = self.begun.replace(Vec::new());
                return Ok(Step::Item(Line { number: self.number, bytes }));
            }
            if self.has_ended {
                return Ok(Step::End);
            }
            // Such a line may never end, as in `/dev/zero`.
            if self.begun.is_none() && self.decoded.contains(&0) {
                return Err(io::Error::other(format!("line {} is binary data", self.number + 1)));
            }
            if !self.was_quiet && !(self.is_ready)(&self.reader) {
                self.was_quiet = true;
                return Ok(Step::Quiet);
            }
            self.was_quiet = false;
            self.fill()?;
        }
    }

    /// Moves decoded bytes to the current line. Returns whether it has ended.
    fn take_decoded(&mut self) -> bool {
        let rest = &self.decoded[self.cursor..];
        // `contains` is much faster than `position` in the middle of a long line.
        let end =
            if rest.contains(&b'\n') { rest.iter().position(|byte| *byte == b'\n') } else { None };
        let part = &rest[..end.unwrap_or(rest.len())];
        self.cursor += part.len() + usize::from(end.is_some());
        self.begun.take_if(|begun| begun.len() + part.len() > MAX_BYTES);
        if let Some(begun) = &mut self.begun {
            let needed = begun.len() + part.len();
            if needed > begun.capacity() {
                // Doubling would end far beyond what a line may have.
                begun.reserve_exact(needed.max(MAX_BYTES.min(2 * begun.capacity())) - begun.len());
            }
            begun.extend_from_slice(part);
        }
        end.is_some()
    }

    fn fill(&mut self) -> io::Result<()> {
        let piece = match self.reader.fill_buf() {
            Err(error) if error.kind() == ErrorKind::Interrupted => return Ok(()),
            piece => piece?,
        };
        self.decoded.clear();
        self.cursor = 0;
        self.has_ended = piece.is_empty();
        self.decoder.push(piece, self.has_ended, &mut self.decoded);
        let length = piece.len();
        self.reader.consume(length);
        Ok(())
    }
}
