//! Merges the lines of a file in cases that git counts as a conflict.

use std::ops::Range;

use super::repository::Repository;
use crate::worktree::Result;
use crate::worktree::lines::{PLAIN_PATCH, spans};

/// Some lines of the common version, and what replaces them.
struct Hunk {
    old: Range<usize>,
    new: Vec<u8>,
}

/// A text file, and the changes that two sides have made to it.
pub(super) struct Sides {
    common: Vec<u8>,
    /// The changes of both sides, from the top of the file to the bottom.
    hunks: Vec<Hunk>,
}

impl Repository {
    /// Compares the blobs `sides` with the blob `common`. A side without a blob has deleted the file. `None` if the file is binary.
    pub(super) fn sides(&self, common: &str, sides: [Option<&str>; 2]) -> Result<Option<Sides>> {
        let read = |blob| self.git.run(["cat-file", "blob", blob]);
        let mut all = Sides { common: read(common)?, hunks: Vec::new() };
        for side in sides.into_iter().filter(|side| *side != Some(common)) {
            let Some(blob) = side else {
                all.hunks.push(Hunk { old: 0..lines_of(&all.common).len(), new: Vec::new() });
                continue;
            };
            let diff = [&["diff"][..], &PLAIN_PATCH, &[common, blob]].concat();
            let Some(hunks) = hunks_of(&self.git.text(diff)?, &read(blob)?) else {
                return Ok(None);
            };
            all.hunks.extend(hunks);
        }
        all.hunks.sort_by_key(|Hunk { old, .. }| (old.start, old.end));
        Ok(Some(all))
    }

    /// The lines of the blob `common` that the blob `changed` changes, or has put between conflict markers.
    pub(super) fn places(&self, common: &str, changed: &str) -> Result<Vec<Range<usize>>> {
        let Some(sides) = self.sides(common, [Some(changed), Some(common)])? else {
            return Ok(vec![0..usize::MAX; 1]);
        };
        let mut places: Vec<Range<usize>> = Vec::new();
        let mut is_in_conflict = false;
        for Hunk { old, new } in sides.hunks {
            match places.last_mut().filter(|_| is_in_conflict) {
                Some(place) => place.end = old.end,
                None => places.push(old),
            }
            let is_marker =
                |line: &&&[u8]| line.starts_with(b"<<<<<<< ") || line.starts_with(b">>>>>>> ");
            let last = lines_of(&new).iter().rfind(is_marker).map(|line| line[0]);
            is_in_conflict = last.map_or(is_in_conflict, |mark| mark == b'<');
        }
        Ok(places)
    }
}

impl Sides {
    /// Whether the hunks overlap, or both sides add lines in one place.
    pub(super) fn collide(&self) -> bool {
        self.hunks.array_windows().any(|[first, second]| {
            let both_add = !first.new.is_empty() && !second.new.is_empty();
            first.old.end > second.old.start || first.old.end == second.old.start && both_add
        })
    }

    /// Applies the hunks that do not touch the places `own`. `None` if one of those touches the places of `others` too.
    pub(super) fn without(
        mut self,
        own: &[Range<usize>],
        others: &[Range<usize>],
    ) -> Option<Vec<u8>> {
        let touches = |hunk: &Hunk, places: &[Range<usize>]| {
            places.iter().any(|place| place.start <= hunk.old.end && hunk.old.start <= place.end)
        };
        if self.hunks.iter().any(|hunk| touches(hunk, own) && touches(hunk, others)) {
            return None;
        }
        self.hunks.retain(|hunk| !touches(hunk, own));
        Some(self.combined())
    }

    /// Applies the changes of both sides. If both have replaced the same lines, the result has both replacements.
    pub(super) fn combined(&self) -> Vec<u8> {
        let common = lines_of(&self.common);
        let mut text = Vec::new();
        let mut done = 0;
        let mut previous: &[u8] = &[];
        for Hunk { old, new } in &self.hunks {
            // Overlapping hunks have no lines between them, and lines that the first has added already are not repeated.
            let shared = if old.start <= done { lines_of(previous) } else { Vec::new() };
            let mut lines = lines_of(new);
            let same = |(a, b): &(&&[u8], &&[u8])| a == b;
            lines.drain(..lines.iter().zip(&shared).take_while(same).count());
            let end = lines.iter().rev().zip(shared.iter().rev()).take_while(same).count();
            if end == lines.len() {
                lines.clear();
            }
            text.extend(common.get(done..old.start).unwrap_or_default().concat());
            if !lines.is_empty() && text.last().is_some_and(|last| *last != b'\n') {
                text.push(b'\n');
            }
            text.extend(lines.concat());
            previous = new;
            done = done.max(old.end);
        }
        text.extend(common.get(done..).unwrap_or_default().concat());
        text
    }
}

/// Reads the hunks of a diff, and takes their new lines from `text`. Returns `None` for a binary file, whose diff has no hunks.
fn hunks_of(diff: &str, text: &[u8]) -> Option<Vec<Hunk>> {
    let lines = lines_of(text);
    let mut hunks = Vec::new();
    for (old, new) in spans(diff) {
        hunks.push(Hunk { old: old.indices(), new: lines.get(new.indices())?.concat() });
    }
    (!hunks.is_empty()).then_some(hunks)
}

fn lines_of(text: &[u8]) -> Vec<&[u8]> {
    text.split_inclusive(|byte| *byte == b'\n').collect()
}
