//! Shares the lines of the screen among the lists of the overview.

/// How many rows a list gets where the height is no limit.
const MAX_ROWS: usize = 20;
/// How many lines each list gets before any takes the rest.
const FEW: usize = 3;
/// How many ended rows are shown unless they fill a screen.
const MAX_ENDED: usize = 5;

/// A number of lines for each list, from top to bottom.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Sizes {
    pub needs_you: usize,
    pub running: usize,
    pub interrupted: usize,
    pub waiting: usize,
    pub batches: usize,
    pub ended: usize,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Room {
    /// A pipe or a file.
    Unlimited,
    /// The lines above a shell's prompt.
    AtMost(usize),
    /// The lines of a live screen, which ended work fills up.
    Fill(usize),
}

impl Room {
    pub fn max_rows(self) -> usize {
        match self {
            Room::Unlimited => MAX_ROWS,
            Room::AtMost(lines) | Room::Fill(lines) => lines.max(MAX_ROWS),
        }
    }

    pub fn without(self, used: usize) -> Room {
        match self {
            Room::Unlimited => Room::Unlimited,
            Room::AtMost(lines) => Room::AtMost(lines.saturating_sub(used)),
            Room::Fill(lines) => Room::Fill(lines.saturating_sub(used)),
        }
    }

    /// Each list gets one line, which at least sums it up. Running work comes next, and ended work last.
    pub fn share(self, mut wanted: Sizes) -> Sizes {
        if !matches!(self, Room::Fill(_)) {
            wanted.ended = wanted.ended.min(MAX_ENDED + 1);
        }
        let (Room::AtMost(lines) | Room::Fill(lines)) = self else { return wanted };
        let mut sizes = Sizes::default();
        let mut by_rank = [
            (&mut sizes.running, wanted.running),
            (&mut sizes.needs_you, wanted.needs_you),
            (&mut sizes.batches, wanted.batches),
            (&mut sizes.interrupted, wanted.interrupted),
            (&mut sizes.waiting, wanted.waiting),
            (&mut sizes.ended, wanted.ended),
        ];
        let all = usize::MAX;
        let rounds = [
            [1, 1, 1, 1, 1, 1],
            [FEW, FEW, FEW, 1, 1, 1],
            [all, FEW, FEW, FEW, FEW, FEW],
            [all, all, all, all, all, all],
        ];
        let mut left = lines;
        for (round, bounds) in rounds.into_iter().enumerate() {
            for ((size, wanted), bound) in by_rank.iter_mut().zip(bounds) {
                let missing = bound.min(*wanted) - **size;
                let added = if round == 0 { missing } else { missing.min(left) };
                **size += added;
                left = left.saturating_sub(added);
            }
        }
        sizes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NIGHT: Sizes =
        Sizes { needs_you: 2, running: 4, interrupted: 0, waiting: 6, batches: 0, ended: 30 };

    #[test]
    fn ended_work_fills_a_live_screen_but_not_a_prompt() {
        assert_eq!(Room::Fill(30).share(NIGHT), Sizes { ended: 18, ..NIGHT });
        assert_eq!(Room::AtMost(30).share(NIGHT), Sizes { ended: 6, ..NIGHT });
    }

    #[test]
    fn running_work_comes_first_and_no_list_vanishes() {
        let busy = Sizes { running: 50, ..NIGHT };
        assert_eq!(Room::Fill(20).share(busy), Sizes { running: 16, waiting: 1, ended: 1, ..busy });
        let lines = Sizes { needs_you: 1, running: 1, waiting: 1, ended: 1, ..busy };
        assert_eq!(Room::Fill(0).share(busy), lines);
    }
}
