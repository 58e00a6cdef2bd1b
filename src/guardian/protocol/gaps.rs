//! The parts of an output that could not be written, for example because the disk was full.
//!
//! A full disk has no room for a new file. So while the task runs, the gaps are at the end of the
//! [draft](super::files::RECORD_DRAFT) of the exit record, whose space is reserved. Later they are in the record.

use std::ops::Range;

use super::files::{LogStream, RECORD_BYTES};

/// Beyond this, the two closest gaps are merged.
const MAX_GAPS: usize = 32;
/// Tells a table from the zeros of an unused draft, and from damage.
const MAGIC: [u8; 8] = *b"gaps\0\0\0\x01";
/// The size of a stored table: [`MAGIC`], then the start and the end of each gap, as 8 bytes each, the lowest first.
pub(crate) const TABLE_BYTES: usize = MAGIC.len() + MAX_GAPS * 16;

/// Where the table of an output is in the draft.
pub(crate) fn table_offset(stream: LogStream) -> u64 {
    (RECORD_BYTES - TABLE_BYTES * (1 + usize::from(stream == LogStream::Stderr))) as u64
}

/// The gaps of one output in ascending order, without heap memory.
#[derive(Debug)]
pub(crate) struct Gaps {
    /// One more than are kept, for the moment before a merge.
    all: [[u64; 2]; MAX_GAPS + 1],
    len: usize,
}

impl Default for Gaps {
    fn default() -> Self {
        Gaps { all: [[0; 2]; MAX_GAPS + 1], len: 0 }
    }
}

impl Gaps {
    /// The start and the end of each gap, as offsets in the output.
    pub(crate) fn all(&self) -> &[[u64; 2]] {
        &self.all[..self.len]
    }

    /// Adds a gap behind all others.
    pub(crate) fn add(&mut self, gap: Range<u64>) {
        let all = &mut self.all;
        all[self.len] = [gap.start, gap.end];
        self.len += 1;
        let distance = |index: &usize| all[*index][0] - all[*index - 1][1];
        let closest = (1..self.len).min_by_key(distance);
        if let Some(index) = closest.filter(|index| self.len > MAX_GAPS || distance(index) == 0) {
            all[index - 1][1] = all[index][1];
            all.copy_within(index + 1.., index);
            self.len -= 1;
        }
    }

    pub(crate) fn to_table(&self) -> [u8; TABLE_BYTES] {
        let mut table = [0; TABLE_BYTES];
        let numbers = self.all().iter().flatten().map(|number| number.to_le_bytes());
        let (places, _) = table.as_chunks_mut();
        for (place, bytes) in places.iter_mut().zip([MAGIC].into_iter().chain(numbers)) {
            *place = bytes;
        }
        table
    }
}

/// Reads a stored table. Anything else has no gaps.
pub(crate) fn from_table(table: &[u8; TABLE_BYTES]) -> Vec<[u64; 2]> {
    let (numbers, _) = table.strip_prefix(&MAGIC).unwrap_or_default().as_chunks::<8>();
    let (gaps, _) = numbers.as_chunks::<2>();
    let gaps = gaps.iter().map(|gap| gap.map(u64::from_le_bytes));
    gaps.take_while(|[start, end]| start < end).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adjacent_gaps_are_one() {
        let mut gaps = Gaps::default();
        [0..5, 5..9, 10..11, 11..20].into_iter().for_each(|gap| gaps.add(gap));
        assert_eq!(from_table(&gaps.to_table()), [[0, 9], [10, 20]]);
        assert!(from_table(&[0; TABLE_BYTES]).is_empty());
        assert!(from_table(&[0xff; TABLE_BYTES]).is_empty());
    }

    #[test]
    fn a_full_table_covers_every_gap_and_hides_the_least_output() {
        let mut gaps = Gaps::default();
        let starts = || (0..100).map(|number| number * 10).chain([1_000_000]);
        starts().for_each(|start| gaps.add(start..start + 5));
        let stored = from_table(&gaps.to_table());
        assert_eq!((stored.len(), stored.last()), (MAX_GAPS, Some(&[1_000_000, 1_000_005])));
        let is_covered = |at| stored.iter().any(|[start, end]| *start <= at && at + 5 <= *end);
        assert!(starts().all(is_covered), "{stored:?}");
    }
}
