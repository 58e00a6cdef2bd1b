//! Finds the last matches of metrics, or the last object, in the output of an attempt.

use std::io;
use std::time::{Duration, Instant};

use super::{AttemptDir, LogPiece, LogStream};
use crate::domain::harmless::last_line;
use crate::domain::json::{Map, Value};
use crate::domain::results::{Metric, bounded, last_object};

/// How much of the end of the output is searched.
const MAX_BYTES: u64 = 32 << 20;
/// The same for an object.
const MAX_OBJECT_BYTES: usize = 64 << 10;
/// The outcome waits for the search. A metric that is not found by then is missing.
const MAX_TIME: Duration = Duration::from_secs(30);

/// The end of one output, back to its last gap. A match before a gap may not be the last one.
#[derive(Default)]
struct End {
    bytes: Vec<u8>,
    /// For each piece, where it ends in `bytes`, and its number among the pieces of both outputs.
    pieces: Vec<(usize, usize)>,
}

impl AttemptDir {
    /// Returns the name and the value of each metric that has a match in either output, before its last `skipped` bytes.
    pub(crate) fn metrics(
        &self,
        metrics: &[Metric],
        skipped: [usize; 2],
    ) -> io::Result<Vec<(String, Value)>> {
        let until = Instant::now() + MAX_TIME;
        let ends = self.ends(MAX_BYTES, skipped)?;
        let [stdout, stderr] = ends.map(|end| end.last_matches(metrics, until));
        let latest = |(metric, (a, b)): (&Metric, (Option<(usize, Value)>, _))| {
            let (_, value) = a.into_iter().chain(b).max_by_key(|(number, _)| *number)?;
            Some((metric.name.clone(), value))
        };
        Ok(metrics.iter().zip(stdout.into_iter().zip(stderr)).filter_map(latest).collect())
    }

    /// Returns the fields of the last object near the end of each output, since loggers write to standard error.
    ///
    /// Either one may be a configuration, and the order between the outputs is not exact. So both count, standard output first.
    pub(crate) fn last_object(&self, skipped: [usize; 2]) -> io::Result<Option<Map>> {
        // The margin keeps a progress bar on one output from pushing the other out of reach.
        let bytes = 16 * MAX_OBJECT_BYTES + skipped.iter().sum::<usize>();
        let ends = self.ends(bytes as u64, skipped)?;
        let [stdout, stderr] = ends.map(|end| end.last_object().unwrap_or_default());
        let others =
            Vec::from_iter(stderr.into_iter().filter(|(name, _)| !stdout.contains_key(name)));
        Ok(Some(bounded(stdout.into_iter().chain(others))).filter(|fields| !fields.is_empty()))
    }

    fn ends(&self, bytes: u64, skipped: [usize; 2]) -> io::Result<[End; 2]> {
        let mut logs = self.both_logs_from(self.place_before_end(bytes)?);
        let (mut ends, mut buffer) = (<[End; 2]>::default(), vec![0; 64 << 10]);
        for number in 0.. {
            let (stream, piece) = logs.read(&mut buffer)?;
            let end = &mut ends[usize::from(stream == LogStream::Stderr)];
            match piece {
                LogPiece::Bytes(length) => {
                    end.bytes.extend_from_slice(&buffer[..length]);
                    end.pieces.push((end.bytes.len(), number));
                }
                LogPiece::Cut(_) | LogPiece::Lost(_) => *end = End::default(),
                LogPiece::Nothing | LogPiece::End => break,
            }
        }
        for (end, skipped) in ends.iter_mut().zip(skipped) {
            end.bytes.truncate(end.bytes.len().saturating_sub(skipped));
        }
        Ok(ends)
    }
}

impl End {
    fn last_object(&self) -> Option<Map> {
        let tail = &self.bytes[self.bytes.len().saturating_sub(MAX_OBJECT_BYTES)..];
        last_object(&String::from_utf8_lossy(tail))
    }

    /// Returns the value of each metric, with the number of its piece.
    fn last_matches(&self, metrics: &[Metric], until: Instant) -> Vec<Option<(usize, Value)>> {
        let (mut found, mut start) = (vec![None; metrics.len()], self.bytes.len() + 1);
        for line in self.bytes.rsplit(|byte| matches!(byte, b'\n' | b'\r')) {
            start -= line.len() + 1;
            let Some(line) = last_line(&String::from_utf8_lossy(line)) else { continue };
            let piece = self.pieces.partition_point(|(end, _)| *end <= start);
            let number = self.pieces.get(piece).map_or(0, |(_, number)| *number);
            for (metric, found) in metrics.iter().zip(&mut found).filter(|(_, it)| it.is_none()) {
                *found = metric.find(&line).map(|value| (number, value));
            }
            if found.iter().all(Option::is_some) || Instant::now() > until {
                break;
            }
        }
        found
    }
}
