//! Selects the ended tasks that `prune` removes.

use thiserror::Error;

use super::status::Status;

/// Selects ended tasks for removal.
///
/// ```
/// use leasehold::types::Pruning;
/// use leasehold::Status;
/// let month = Pruning { older_than: 30.0 * 86_400.0, statuses: vec![], keep_failed: true };
/// assert_eq!(month.chosen().unwrap(), [Status::Completed, Status::Skipped, Status::Cancelled]);
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct Pruning {
    /// Only tasks that ended at least this long ago, in seconds.
    pub older_than: f64,
    /// Only tasks with these statuses. Empty means all ended tasks.
    pub statuses: Vec<Status>,
    /// Whether failed and timed out tasks are kept.
    pub keep_failed: bool,
}

/// Why a selection is refused. Nothing was removed.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum PruneRefusal {
    /// This age is not valid.
    #[error("the age {0} s is not valid: give a length of time that is not negative")]
    Age(String),
    /// Tasks with this status have not ended.
    #[error("cannot remove {0} tasks, because they have not ended: cancel them first")]
    NotAnEnd(Status),
    /// All selected tasks would be kept.
    #[error(
        "nothing to remove: only failed or timed_out tasks are selected, and these are to be kept; select another status, or do not keep them"
    )]
    Nothing,
}

impl Pruning {
    /// The statuses whose tasks are removed.
    ///
    /// # Errors
    /// [`PruneRefusal`] if the selection is not valid.
    pub fn chosen(&self) -> Result<Vec<Status>, PruneRefusal> {
        if !(self.older_than.is_finite() && self.older_than >= 0.0) {
            return Err(PruneRefusal::Age(self.older_than.to_string()));
        }
        if let Some(status) = self.statuses.iter().find(|status| !status.is_terminal()) {
            return Err(PruneRefusal::NotAnEnd(*status));
        }
        let is_chosen = |status: &Status| {
            let named = self.statuses.is_empty() || self.statuses.contains(status);
            let kept = self.keep_failed && matches!(status, Status::Failed | Status::TimedOut);
            status.is_terminal() && named && !kept
        };
        let chosen: Vec<Status> = Status::ALL.into_iter().filter(is_chosen).collect();
        if chosen.is_empty() { Err(PruneRefusal::Nothing) } else { Ok(chosen) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(
        older_than: f64,
        statuses: &[Status],
        keep_failed: bool,
    ) -> Result<usize, PruneRefusal> {
        let pruning = Pruning { older_than, statuses: statuses.to_vec(), keep_failed };
        pruning.chosen().map(|chosen| chosen.len())
    }

    #[test]
    fn only_ended_tasks_are_chosen() {
        assert_eq!(chosen(0.0, &[], false), Ok(5));
        assert_eq!(chosen(0.0, &[], true), Ok(3));
        assert_eq!(chosen(0.0, &[Status::Failed, Status::Skipped], true), Ok(1));
        assert_eq!(chosen(0.0, &[Status::Failed], true), Err(PruneRefusal::Nothing));
        for status in Status::ALL.into_iter().filter(|status| !status.is_terminal()) {
            let refused = chosen(0.0, &[Status::Failed, status], false);
            assert_eq!(refused, Err(PruneRefusal::NotAnEnd(status)));
        }
        for age in [-1.0, f64::NAN, f64::INFINITY] {
            assert_eq!(chosen(age, &[], false), Err(PruneRefusal::Age(age.to_string())));
        }
    }
}
