//! Groups the results of a report by their states. The text, the Markdown and the page have the same groups.

use super::merged::HeldResult;
use super::{MergedBranch, Report, ReportedTask};
use crate::domain::erased::Sort;
use crate::domain::work::state::WorkState;

/// The results with one state that are in no merged branch.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ResultGroup<'a> {
    /// Their state.
    pub state: WorkState,
    /// Their heading.
    pub title: &'static str,
    /// The marked ones first, and otherwise the oldest.
    pub tasks: Vec<&'a ReportedTask>,
    /// How many more results the report leaves out here.
    pub omitted: usize,
}

impl Report {
    /// Everything that a merged branch holds. A result that is ready comes with its entry, if the report lists that. Those
    /// that are [marked](super::work::WorkSummary::is_marked) come first.
    pub fn contents_of<'a>(
        &'a self,
        branch: &'a MergedBranch,
    ) -> Vec<(&'a HeldResult, Option<&'a ReportedTask>)> {
        let entry = |held: &HeldResult| {
            self.results().find(|task| task.id == held.task && self.is_below_branch(task))
        };
        let mut contents = Vec::from_iter(branch.results.iter().map(|held| (held, entry(held))));
        contents.sort_on(|(_, task)| !task.is_some_and(|task| task.work.is_marked()));
        contents
    }

    /// Groups the other results that have ended and do not need their user.
    pub fn result_groups(&self) -> Vec<ResultGroup<'_>> {
        let group = |state, title, omitted| {
            let tasks = self.results().filter(|task| task.work.state == state);
            let mut tasks = Vec::from_iter(tasks.filter(|task| !self.is_below_branch(task)));
            tasks.sort_on(|task| !task.work.is_marked());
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
