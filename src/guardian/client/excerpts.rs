//! Reads the newest output of an attempt, within a limit.

use std::io;

use super::{AttemptDir, LogPiece, LogPlace, LogStream};
use crate::domain::excerpt::{HEADER_BYTES, Piece};

const STREAMS: [LogStream; 2] = [LogStream::Stdout, LogStream::Stderr];

/// Pieces of stdout and stderr in write order. A gap between their offsets means skipped output.
#[derive(Debug)]
pub(crate) struct Excerpt {
    pub pieces: Vec<Piece>,
    pub end: LogPlace,
}

impl AttemptDir {
    /// How many bytes the task has written to standard output and to standard error.
    pub(crate) fn lengths(&self) -> io::Result<[u64; 2]> {
        Ok([self.written(LogStream::Stdout)?, self.written(LogStream::Stderr)?])
    }

    /// Reads the last `max_bytes` of what follows `from`. Unless `is_last`, a partial character is left for the next excerpt,
    /// and so is a partial line in a flood.
    pub(crate) fn excerpt(
        &self,
        from: LogPlace,
        max_bytes: usize,
        is_last: bool,
    ) -> io::Result<Excerpt> {
        let (seen, lengths, limit) = (from.offsets(), self.lengths()?, max_bytes as u64);
        let ends = [0, 1].map(|stream| lengths[stream].max(seen[stream]));
        // A flood on one stream must not push out the other.
        let room = |other: usize| limit - (ends[other] - seen[other]).min(limit / 2);
        let starts =
            [0, 1].map(|stream| ends[stream].saturating_sub(room(1 - stream)).max(seen[stream]));
        let mut excerpt = self.read_between(from.with_offsets(starts), ends, max_bytes)?;
        let pieces = &mut excerpt.pieces;
        // Nor may the headers of tiny pieces outweigh the output.
        pieces.drain(..pieces.len().saturating_sub((max_bytes / HEADER_BYTES).max(2)));
        let (mut next, mut has_skipped) = (seen, false);
        for piece in pieces.iter_mut() {
            if piece.offset > next[piece.stream] {
                has_skipped = true;
                piece.align_start();
            }
            next[piece.stream] = piece.end();
        }
        if let Some(last) =
            pieces.last_mut().filter(|last| !is_last && last.end() == ends[last.stream])
        {
            let line = last.partial_line().filter(|_| has_skipped);
            let held = line.unwrap_or_else(|| last.partial_character());
            last.bytes.truncate(last.bytes.len() - held);
            let mut offsets = excerpt.end.offsets();
            offsets[last.stream] = last.end();
            excerpt.end = excerpt.end.with_offsets(offsets);
        }
        pieces.retain(|piece| !piece.bytes.is_empty());
        Ok(excerpt)
    }

    fn read_between(&self, start: LogPlace, ends: [u64; 2], size: usize) -> io::Result<Excerpt> {
        let (mut logs, mut buffer) = (self.both_logs_from(start), vec![0; size.max(1)]);
        let within = logs.streams_within_a_line()?;
        let mut starts_line = STREAMS.map(|stream| !within.contains(&stream));
        let mut pieces: Vec<Piece> = Vec::new();
        loop {
            let offsets = logs.place().offsets();
            match [0, 1].map(|stream| offsets[stream] < ends[stream]) {
                [false, false] => break,
                [true, true] => {}
                // A busy task keeps writing to the stream that was read to its end.
                [_, is_stderr] => logs = logs.only(Some(STREAMS[usize::from(is_stderr)])),
            }
            let (stream, read) = logs.read(&mut buffer)?;
            let stream = usize::from(stream == LogStream::Stderr);
            let offset = offsets[stream];
            match read {
                LogPiece::Bytes(length) => {
                    let bytes = &buffer[..(ends[stream] - offset).min(length as u64) as usize];
                    let starts_line =
                        std::mem::replace(&mut starts_line[stream], bytes.ends_with(b"\n"));
                    match pieces
                        .last_mut()
                        .filter(|last| (last.stream, last.end()) == (stream, offset))
                    {
                        Some(last) => last.bytes.extend_from_slice(bytes),
                        None => {
                            pieces.push(Piece { stream, offset, starts_line, bytes: bytes.into() })
                        }
                    }
                }
                LogPiece::Cut(_) | LogPiece::Lost(_) => starts_line[stream] = false,
                LogPiece::Nothing | LogPiece::End => break,
            }
        }
        let offsets = logs.place().offsets();
        let end = logs.place().with_offsets([0, 1].map(|stream| offsets[stream].min(ends[stream])));
        Ok(Excerpt { pieces, end })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::guardian::protocol::files::ORDER;

    #[test]
    fn an_excerpt_has_the_newest_whole_lines_of_both_streams_in_order() {
        let slot = tempfile::tempdir().unwrap();
        let dir = AttemptDir::create(slot.path(), "t", 1, 90_000).unwrap();
        let write = |name: &str, bytes: &[u8]| fs::write(dir.path().join(name), bytes).unwrap();
        let texts = |excerpt: &Excerpt| -> Vec<(usize, Vec<u8>)> {
            excerpt.pieces.iter().map(|piece| (piece.stream, piece.bytes.clone())).collect()
        };
        write("out.log", b"one\n\xe2\x82");
        write("err.log", b"bad\n");
        write(ORDER, &[4_u64.to_le_bytes(), 4_u64.to_le_bytes()].concat());
        let first = dir.excerpt(LogPlace::default(), 100, false).unwrap();
        assert_eq!(texts(&first), [(0, b"one\n".to_vec()), (1, b"bad\n".to_vec())]);
        let same = dir.excerpt(first.end, 100, false).unwrap();
        assert_eq!((same.pieces.len(), same.end.offsets()), (0, [4, 4]));
        assert_eq!(texts(&dir.excerpt(first.end, 100, true).unwrap()), [(0, b"\xe2\x82".to_vec())]);

        write("out.log", format!("one\n{}open", "123456789\n".repeat(100)).as_bytes());
        let flood = dir.excerpt(LogPlace::default(), 45, false).unwrap();
        assert_eq!(texts(&flood), [(1, b"bad\n".to_vec()), (0, b"123456789\n".repeat(3))]);
        assert_eq!(texts(&dir.excerpt(flood.end, 45, false).unwrap()), [(0, b"open".to_vec())]);
    }
}
