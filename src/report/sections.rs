//! Groups the results of a report by their states. The text, the Markdown and the page have the same groups.

use super::merged::HeldResult;
use super::{MergedBranch, Report, ReportedTask};
use crate::domain::work::state::WorkState;

/// The results with one state that are in no merged branch.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ResultGroup<'a> {
    /// Their state.
    pub state: WorkState,
    /// Their heading.
    pub title: &'static str,
    /// Oldest first.
    pub tasks: Vec<&'a ReportedTask>,
    /// How many more results the report leaves out here.
    pub omitted: usize,
}

impl Report {
    /// Everything that a merged branch holds. A result that is ready comes with its entry, if the report lists that.
    pub fn contents_of<'a>(
        &'a self,
        branch: &'a MergedBranch,
    ) -> Vec<(&'a HeldResult, Option<&'a ReportedTask>)> {
        let entry = |held: &HeldResult| {
            self.results().find(|task| task.id == held.task && self.is_below_branch(task))
        };
        branch.results.iter().map(|held| (held, entry(held))).collect()
    }

    /// Groups the other results that have ended and do not need their user.
    pub fn result_groups(&self) -> Vec<ResultGroup<'_>> {
        let group = |state, title, omitted| {
            let tasks = self.results().filter(|task| task.work.state == state);
            let tasks = tasks.filter(|task| !self.is_below_branch(task)).collect();
            ResultGroup { state, title, tasks, omitted }
        };
        vec![
            group(WorkState::Ready, "Not merged, but ready", self.omitted_open()),
            group(WorkState::Unknown, "Unknown", 0),
            group(WorkState::Taken, "Taken", 0),
            group(WorkState::Done, "Done", self.omitted_done()),
            group(WorkState::Dropped, "Dropped", 0),
        ]
    }

    /// The results that have an unfinished merge or reply.
    pub fn unfinished_results(&self) -> Vec<&ReportedTask> {
        let is_unfinished = |state| matches!(state, WorkState::Waiting | WorkState::Running);
        self.results().filter(|task| is_unfinished(task.work.state)).collect()
    }

    /// The cancelled tasks, without replies and merges whose work is listed elsewhere.
    pub fn cancelled_work(&self) -> Vec<&ReportedTask> {
        self.cancelled.iter().filter(|task| task.work.state == WorkState::Dropped).collect()
    }

    fn results(&self) -> impl Iterator<Item = &ReportedTask> {
        self.still_open.iter().chain(&self.done)
    }

    fn is_below_branch(&self, task: &ReportedTask) -> bool {
        let mut held = self.merged_branches.iter().flat_map(|branch| &branch.results);
        task.work.state == WorkState::Ready && task.is_merged() && held.any(|it| it.task == task.id)
    }
}
