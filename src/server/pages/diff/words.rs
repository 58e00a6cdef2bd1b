//! Finds the words that differ between the removed and the added lines of a change.

use std::ops::Range;
use std::time::Instant;

use similar::{Algorithm, DiffTag, capture_diff_slices_deadline};

/// How many added lines are tried as the counterpart of a removed one.
const LOOKAHEAD: usize = 8;

/// The changed bytes of a line.
pub(super) type Changed = Vec<Range<usize>>;

/// Pairs similar lines, and returns the changed words of each removed and then each added line. A line without a counterpart has none.
pub(super) fn changed_words(removed: &[&str], added: &[&str], deadline: Instant) -> Vec<Changed> {
    let mut all = vec![Changed::new(); removed.len() + added.len()];
    let mut next = 0;
    for (index, old) in removed.iter().enumerate().take_while(|_| Instant::now() < deadline) {
        let candidates = added.iter().enumerate().skip(next).take(LOOKAHEAD);
        let similar = candidates.filter_map(|(at, new)| Some((at, compare(old, new, deadline)?)));
        // A later line that is only a little closer probably belongs to a later removed line.
        let best = similar.reduce(|best, it| if it.1.0 > best.1.0 + 20 { it } else { best });
        if let Some((at, (_, [old, new]))) = best {
            (all[index], all[removed.len() + at], next) = (old, new, at + 1);
        }
    }
    all
}

/// The percentage that two lines share, and their changed words. `None` if they share too little to be versions of one line.
fn compare(old: &str, new: &str, deadline: Instant) -> Option<(usize, [Changed; 2])> {
    let words = [old, new].map(split);
    let mut changed = [Changed::new(), Changed::new()];
    let (mut offsets, mut shared) = ([0, 0], 0);
    let visible = |words: &[&str]| words.iter().map(|word| word.trim().len()).sum::<usize>();
    for step in capture_diff_slices_deadline(Algorithm::Myers, &words[0], &words[1], Some(deadline))
    {
        let (tag, old_words, new_words) = step.as_tag_tuple();
        for (side, range) in [old_words, new_words].into_iter().enumerate() {
            let (start, part) = (offsets[side], words[side].get(range)?);
            offsets[side] += part.iter().map(|word| word.len()).sum::<usize>();
            match changed[side].last_mut() {
                _ if tag == DiffTag::Equal => shared += visible(part),
                _ if part.is_empty() => {}
                // A single space between two changed words would only add noise.
                Some(last)
                    if [old, new][side][last.end..start].trim_start_matches(' ').is_empty() =>
                {
                    last.end = offsets[side]
                }
                _ => changed[side].push(start..offsets[side]),
            }
        }
    }
    let percent =
        (100 * shared).checked_div(visible(&words[0]) + visible(&words[1])).unwrap_or(100);
    (percent >= 40).then_some((percent, changed))
}

/// Splits a line into words, runs of spaces, operators such as `!=`, and single other characters.
fn split(mut line: &str) -> Vec<&str> {
    let is_letter = |c: char| c.is_alphanumeric() || c == '_';
    let next = || {
        let first = line.chars().next()?;
        let both = |set: &str, c: char| set.contains(first) && set.contains(c);
        let continues =
            |c: char| is_letter(first) && is_letter(c) || both(" ", c) || both("=!<>&|", c);
        let end = line.find(|c| !continues(c)).unwrap_or(line.len()).max(first.len_utf8());
        let word;
        (word, line) = line.split_at(end);
        Some(word)
    };
    std::iter::from_fn(next).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_lines_with_a_counterpart_get_changed_words() {
        let removed = ["allowed = user.admin", "größe(a, b)", "entirely different"];
        let added = ["# A new comment", "allowed = user.is_admin", "größe(a, new b)\r", "x = 1"];
        let changed = changed_words(&removed, &added, Instant::now() + Duration::from_secs(600));
        let words = removed.iter().chain(&added).zip(changed).map(|(line, ranges)| {
            ranges.into_iter().map(|range| &line[range]).collect::<Vec<_>>().join("|")
        });
        assert_eq!(Vec::from_iter(words), ["admin", "", "", "", "is_admin", "new |\r", ""]);
    }
}
