//! The order in which the rows of a batch follow each other, after an append with `--in-order`.

use std::collections::{HashMap, HashSet};

/// A row that the batch had before.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OldRow {
    pub number: i32,
    pub follows: Option<i32>,
    pub has_ended: bool,
}

/// Returns the numbers of the rows in their order. `today` has those of the input.
///
/// A row that the input lacks keeps its place while it is unfinished. Once it has ended, it is no longer part of the list.
/// An input of only new rows is no list, but continues one, so all earlier rows then stay.
pub(crate) fn chained(old: &[OldRow], today: &[i32]) -> Vec<i32> {
    let mut placed: HashSet<i32> = today.iter().copied().collect();
    let is_continuation = !old.iter().any(|row| placed.contains(&row.number));
    let before = |row: &OldRow| row.follows.or((row.number > 1).then(|| row.number - 1));
    let previous: HashMap<i32, i32> =
        old.iter().filter_map(|row| Some((row.number, before(row)?))).collect();

    // A linked list, in which `None` stands before the first row.
    let owners = std::iter::once(None).chain(today.iter().copied().map(Some));
    let mut next: HashMap<Option<i32>, i32> = owners.zip(today.iter().copied()).collect();
    for row in old.iter().filter(|row| is_continuation || !row.has_ended) {
        if placed.contains(&row.number) {
            continue;
        }
        let earlier = std::iter::successors(previous.get(&row.number), |it| previous.get(*it));
        let after = earlier.take(old.len()).find(|number| placed.contains(*number)).copied();
        if let Some(displaced) = next.insert(after, row.number) {
            next.insert(Some(row.number), displaced);
        }
        placed.insert(row.number);
    }
    std::iter::successors(next.get(&None), |number| next.get(&Some(**number))).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_follow_todays_input_and_unfinished_ones_keep_their_places() {
        // The old rows are 1, 2 and 3, in this order.
        for (ended, today, expected) in [
            (0, &[1, 2, 3, 4][..], &[1, 2, 3, 4][..]),
            (3, &[4, 5], &[1, 2, 3, 4, 5]),
            (0, &[3, 1, 2], &[3, 1, 2]),
            (0, &[1, 4, 3], &[1, 2, 4, 3]),
            (1, &[2, 3], &[2, 3]),
            (1, &[3, 4], &[2, 3, 4]),
        ] {
            let old = [1, 2, 3].map(|number| OldRow {
                number,
                follows: (number > 1).then(|| number - 1),
                has_ended: number <= ended,
            });
            assert_eq!(chained(&old, today), expected, "{today:?}");
        }
    }
}
