//! When may stacked work start?
//!
//! It waits until the work before it is merged: the nearest earlier row of its list, and the tasks that it depends on.
//!
//! ```text
//! todo.1  merged
//! todo.2  discarded     passed over
//! todo.3  starts        since todo.1 is merged
//!
//! todo.4  asks          needs you
//! todo.5  stuck         behind todo.4, until a reply, a merge or a discard
//! todo.6  stuck         behind todo.4 too
//! ```
//!
//! A reply, and a merge that the user asks for, wait too. That matters after a rebuild has set the earlier work aside.

use std::collections::{HashMap, HashSet};

use super::state::{WorkReason, WorkState};

/// What earlier work means for the work after it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Earlier {
    /// The newest code has all of its changes.
    Merged,
    /// It was dropped or pruned, so the row before it counts instead.
    PassedOver,
    InProgress,
    /// It is not merged, and will not be unless the user acts.
    Stuck,
}

impl Earlier {
    /// `is_merged` says that the merged branch has the work's latest turn.
    pub fn of(state: WorkState, reason: WorkReason, is_merged: bool) -> Earlier {
        match (state, reason) {
            // The user has merged it without answering its agent.
            (WorkState::NeedsYou, _) if is_merged => Earlier::Merged,
            (WorkState::Taken | WorkState::Done, _) => Earlier::Merged,
            (WorkState::Ready, WorkReason::InMergedBranch) => Earlier::Merged,
            (WorkState::Dropped, _) => Earlier::PassedOver,
            (WorkState::Running | WorkState::Waiting, _) => Earlier::InProgress,
            // A worker on that host decides.
            (WorkState::Unknown, WorkReason::OtherHost) => Earlier::InProgress,
            (WorkState::Ready | WorkState::NeedsYou | WorkState::Unknown, _) => Earlier::Stuck,
        }
    }
}

/// The stacked tasks that have not started, and the work before them. Each is named by the id of its task.
#[derive(Debug, Default)]
pub(crate) struct Order {
    pub waiting: Vec<String>,
    /// For a row of a batch, the row before it in its list.
    pub previous: HashMap<String, String>,
    /// For each task, the dependencies that must be merged first.
    pub dependencies: HashMap<String, Vec<String>>,
    pub earlier: HashMap<String, Earlier>,
    /// The waiting replies and merges. For those of a row, the task that stands for that row.
    pub later_steps: HashMap<String, Option<String>>,
    /// Earlier work with at least one turn in the merged branch. Replies and merges do not wait for it.
    pub offered: HashSet<String>,
}

/// Why a task may not start yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Wait {
    pub after: String,
    /// The work that needs its user first. It may come long before `after`.
    pub stuck_behind: Option<String>,
}

impl Order {
    /// The work that is still missing from `earlier`. Reading its state may run git, so only what matters is asked for.
    pub fn unknown(&self) -> HashSet<String> {
        let awaited = self.waiting.iter().flat_map(|id| self.awaited(id));
        awaited.filter(|id| !self.earlier.contains_key(*id)).cloned().collect()
    }

    /// Returns the tasks that must wait. The others may start.
    pub fn decide(&self) -> HashMap<String, Wait> {
        let mut waits = HashMap::new();
        let mut followers: HashMap<&String, Vec<&String>> = HashMap::new();
        for id in &self.waiting {
            for after in self.awaited(id) {
                followers.entry(after).or_default().push(id);
                waits
                    .entry(id.clone())
                    .or_insert(Wait { after: after.clone(), stuck_behind: None });
            }
        }

        let is_stuck = |id: &&String| self.earlier.get(*id) == Some(&Earlier::Stuck);
        let mut open =
            Vec::from_iter(followers.keys().copied().filter(is_stuck).map(|id| (id, id)));
        open.sort_unstable();
        while let Some((after, cause)) = open.pop() {
            for id in followers.get(after).into_iter().flatten() {
                if let Some(wait) = waits.get_mut(*id).filter(|it| it.stuck_behind.is_none()) {
                    *wait = Wait { after: after.clone(), stuck_behind: Some(cause.clone()) };
                    open.push((id, cause));
                    open.extend(self.row_of(id).map(|row| (row, cause)));
                }
            }
        }
        waits
    }

    fn row_of(&self, id: &String) -> Option<&String> {
        self.later_steps.get(id)?.as_ref()
    }

    /// The work before a task that is not known to be merged.
    fn awaited<'a>(&'a self, id: &String) -> impl Iterator<Item = &'a String> + use<'a> {
        let is = |id: &String, earlier| self.earlier.get(id) == Some(&earlier);
        let rows = std::iter::successors(self.previous.get(self.row_of(id).unwrap_or(id)), |row| {
            self.previous.get(*row)
        });
        let nearest = rows.take(self.previous.len()).find(|row| !is(row, Earlier::PassedOver));
        let nearest = nearest
            .filter(|row| !(self.later_steps.contains_key(id) && self.offered.contains(*row)));
        let all = nearest.into_iter().chain(self.dependencies.get(id).into_iter().flatten());
        all.filter(|id| {
            !matches!(self.earlier.get(*id), Some(Earlier::Merged | Earlier::PassedOver))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A letter for each row: merged, passed over, in progress, stuck, or waiting.
    fn order(rows: &str) -> Order {
        let mut order = Order::default();
        for (number, letter) in rows.chars().enumerate() {
            let id = number.to_string();
            order.previous.extend(number.checked_sub(1).map(|it| (id.clone(), it.to_string())));
            order.waiting.extend((letter == 'w').then(|| id.clone()));
            let earlier = match letter {
                'm' => Earlier::Merged,
                'p' => Earlier::PassedOver,
                's' => Earlier::Stuck,
                '?' => continue,
                _ => Earlier::InProgress,
            };
            order.earlier.insert(id, earlier);
        }
        order
    }

    fn outcome(order: &Order) -> String {
        let waits = order.decide();
        let of = |id: &String| match waits.get(id) {
            None => "starts".to_owned(),
            Some(Wait { after, stuck_behind: None }) => format!("after {after}"),
            Some(Wait { stuck_behind: Some(cause), .. }) => format!("stuck {cause}"),
        };
        Vec::from_iter(order.waiting.iter().map(of)).join(", ")
    }

    #[test]
    fn a_row_waits_for_the_nearest_earlier_one_that_is_not_passed_over() {
        for (rows, expected) in [
            ("ww", "starts, after 0"),
            ("mpw", "starts"),
            ("ppw", "starts"),
            ("ipww", "after 0, after 2"),
            ("spwpw", "stuck 0, stuck 0"),
            ("smw", "starts"),
            ("swiw", "stuck 0, after 2"),
        ] {
            assert_eq!(outcome(&order(rows)), expected, "{rows}");
        }
    }

    #[test]
    fn a_dependency_must_be_merged_too() {
        let mut order = order("spmww");
        order.dependencies.insert("3".into(), vec!["1".into()]);
        assert_eq!(outcome(&order), "starts, after 3");
        order.dependencies.insert("3".into(), vec!["0".into()]);
        assert_eq!(outcome(&order), "stuck 0, stuck 0");
    }

    #[test]
    fn a_later_step_waits_only_for_work_that_the_merged_branch_lacks() {
        let mut order = order("siw");
        order.waiting.insert(0, "merge".into());
        order.later_steps.insert("merge".into(), Some("1".into()));
        assert_eq!(outcome(&order), "stuck 0, stuck 0");
        order.offered.insert("0".into());
        assert_eq!(outcome(&order), "starts, after 1");
    }

    #[test]
    fn only_the_nearest_row_is_asked_about() {
        assert_eq!(order("???pww").unknown(), HashSet::from(["2".to_owned()]));
    }
}
