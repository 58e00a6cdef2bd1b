//! Parts of a task's output with their offsets, and the form in which the store has them.

/// A flag byte, the offset and the length.
pub(crate) const HEADER_BYTES: usize = 13;
const IS_STDERR: u8 = 1;
const STARTS_LINE: u8 = 2;

/// Consecutive bytes of one stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Piece {
    /// 0 for standard output, 1 for standard error.
    pub stream: usize,
    /// How many bytes of the stream precede it.
    pub offset: u64,
    pub starts_line: bool,
    pub bytes: Vec<u8>,
}

impl Piece {
    /// The last bytes of a stream that ends at `end`.
    pub fn tail(stream: usize, end: u64, bytes: Vec<u8>) -> Piece {
        let offset = end.saturating_sub(bytes.len() as u64);
        Piece { stream, offset, starts_line: offset == 0, bytes }
    }

    pub fn end(&self) -> u64 {
        self.offset.saturating_add(self.bytes.len() as u64)
    }

    /// Keeps the first `length` bytes, and returns the rest.
    pub fn split_off(&mut self, length: usize) -> Piece {
        let bytes = self.bytes.split_off(length.min(self.bytes.len()));
        let starts_line = self.bytes.last().map_or(self.starts_line, |byte| *byte == b'\n');
        Piece { stream: self.stream, offset: self.end(), starts_line, bytes }
    }

    /// Drops a partial first line, or else a partial first character.
    pub fn align_start(&mut self) {
        if self.starts_line {
            return;
        }
        let line = self.bytes.iter().position(|byte| *byte == b'\n').map(|at| at + 1);
        let character = || self.bytes.iter().take(3).take_while(|b| is_continuation(**b)).count();
        let length = line.filter(|at| *at < self.bytes.len()).unwrap_or_else(character);
        *self = self.split_off(length);
    }

    /// How many bytes follow the last newline, if there is one.
    pub fn partial_line(&self) -> Option<usize> {
        self.bytes.iter().rev().position(|byte| *byte == b'\n')
    }

    /// How many bytes at the end begin a character that is not complete.
    pub fn partial_character(&self) -> usize {
        let is_partial = |length: &usize| {
            str::from_utf8(&self.bytes[self.bytes.len() - length..])
                .is_err_and(|error| error.valid_up_to() == 0 && error.error_len().is_none())
        };
        (1..=self.bytes.len().min(3)).find(is_partial).unwrap_or(0)
    }
}

fn is_continuation(byte: u8) -> bool {
    byte & 0xc0 == 0x80
}

pub(crate) fn encode(pieces: &[Piece]) -> Vec<u8> {
    let mut encoded = Vec::new();
    for piece in pieces {
        let stream = if piece.stream == 0 { 0 } else { IS_STDERR };
        encoded.push(stream | if piece.starts_line { STARTS_LINE } else { 0 });
        encoded.extend(piece.offset.to_le_bytes());
        encoded.extend(u32::try_from(piece.bytes.len()).unwrap_or(u32::MAX).to_le_bytes());
        encoded.extend_from_slice(&piece.bytes);
    }
    encoded
}

/// Returns the pieces up to the first damaged one.
pub(crate) fn decode(mut encoded: &[u8]) -> Vec<Piece> {
    let next = || {
        let (flags, rest) = encoded.split_first()?;
        let (offset, rest) = rest.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (bytes, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        encoded = rest;
        Some(Piece {
            stream: usize::from(flags & IS_STDERR),
            offset: u64::from_le_bytes(*offset),
            starts_line: flags & STARTS_LINE != 0,
            bytes: bytes.to_vec(),
        })
    };
    std::iter::from_fn(next).collect()
}

/// The last consecutive bytes of a stream, at most `max_bytes`. The pieces may overlap.
pub(crate) fn tail_of(pieces: &[Piece], stream: usize, max_bytes: usize) -> Piece {
    let mut tail = Piece::tail(stream, 0, Vec::new());
    for piece in pieces.iter().filter(|piece| piece.stream == stream) {
        match tail.end().checked_sub(piece.offset) {
            Some(known) => tail.bytes.extend(piece.bytes.iter().skip(known as usize)),
            None => tail = piece.clone(),
        }
    }
    tail.split_off(tail.bytes.len().saturating_sub(max_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn piece(stream: usize, offset: u64, bytes: &[u8]) -> Piece {
        Piece { stream, offset, starts_line: offset == 0, bytes: bytes.to_vec() }
    }

    #[test]
    fn the_stored_form_is_fixed_and_damage_costs_only_the_rest() {
        let pieces = [piece(0, 0, b"a\0"), piece(1, 258, b"\xff")];
        let encoded = encode(&pieces);
        assert_eq!(
            encoded,
            b"\x02\0\0\0\0\0\0\0\0\x02\0\0\0a\0\x01\x02\x01\0\0\0\0\0\0\x01\0\0\0\xff"
        );
        assert_eq!(decode(&encoded), pieces);
        for length in HEADER_BYTES + 2..encoded.len() {
            assert_eq!(decode(&encoded[..length]), pieces[..1]);
        }
    }

    #[test]
    fn cuts_avoid_lines_and_characters() {
        for (bytes, aligned) in
            [(&b"a\nb"[..], &b"b"[..]), (b"\x82\xacb", b"b"), (b"ab\n", b"ab\n"), (b"", b"")]
        {
            let mut piece = piece(0, 5, bytes);
            piece.align_start();
            assert_eq!((&piece.bytes[..], piece.end()), (aligned, 5 + bytes.len() as u64));
        }
        for (bytes, partial) in
            [(&b"a\xe2\x82"[..], 2), (b"\xe2", 1), (b"\xe2\x82\xac", 0), (b"\xff", 0), (b"", 0)]
        {
            assert_eq!(piece(0, 0, bytes).partial_character(), partial, "{bytes:?}");
        }
    }

    #[test]
    fn a_tail_begins_after_the_last_gap() {
        let pieces =
            [piece(0, 0, b"ab"), piece(0, 5, b"fg"), piece(1, 0, b"x"), piece(0, 6, b"ghi")];
        assert_eq!(tail_of(&pieces, 0, 10), piece(0, 5, b"fghi"));
        assert_eq!(tail_of(&pieces, 0, 2), piece(0, 7, b"hi"));
        assert_eq!(tail_of(&pieces, 1, 10), piece(1, 0, b"x"));
    }
}
