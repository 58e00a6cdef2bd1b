//! Cancelling tasks.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};

use super::Queue;
use super::left_out::{LeftOut, LeftOutReason, TaskRef};
use super::selection::{Selected, Selection};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::environment::cleanup;
use crate::error::Error;
use crate::store::ops::{
    Cancel, CancelOutcome, CancelTasks, Cancelled, members_among, waiting_dependents,
};

/// How many tasks share a transaction.
const CHUNK: usize = 200;

/// What [`Queue::cancel_many`] did. Each list has the oldest task first.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct CancelReport {
    /// The tasks that were waiting, and are cancelled now.
    pub cancelled: Vec<TaskRef>,
    /// The running tasks, whose workers were asked to stop them.
    pub stopping: Vec<TaskRef>,
    /// The tasks that were not selected, but need one of those to complete. A worker cancels them. The nearest come first.
    pub dependents: Vec<TaskRef>,
    /// The tasks that were given by id or name, and were not cancelled.
    pub left_out: Vec<LeftOut>,
    /// The tasks that matched a status or a pattern, but have another submitter, or had changed their status by their turn.
    pub skipped: Vec<LeftOut>,
    /// The cancelled and stopping tasks of other users and tokens, by their submitter.
    pub foreign: BTreeMap<String, Vec<TaskRef>>,
}

impl CancelReport {
    /// Names the dependents in a sentence, if there are any.
    pub fn warning(&self) -> Option<String> {
        let names = TaskRef::list(&self.dependents)?;
        Some(format!("dependents that will be cancelled too: {names}"))
    }

    /// Returns a sentence for each other submitter whose tasks were cancelled, and [`CancelReport::warning`].
    pub fn warnings(&self) -> Vec<String> {
        let foreign = self.foreign.iter().filter_map(|(submitter, tasks)| {
            Some(format!("submitted by {submitter}: {}", TaskRef::list(tasks)?))
        });
        foreign.chain(self.warning()).collect()
    }
}

impl Queue {
    /// Cancels a task: at once while it waits. A running one is told to stop, on whatever host it runs. If it ends by itself
    /// before that, its own result stands.
    ///
    /// # Errors
    /// [`Error::Transition`] for an id that no store can hold, [`Error::Store`] when the store cannot be written.
    pub async fn cancel(&self, id: &str, by: &Principal) -> Result<Cancelled, Error> {
        let (at, transition_id) = (self.shared.clock.now(), self.shared.ids.transition_id());
        let cancelled = self.write(Cancel::new(id, by.clone(), at, transition_id)?).await?;
        if matches!(cancelled, Cancelled::Yes { .. }) {
            cleanup::release_task(&self.reader, self.url(), id).await;
        } else if cancelled == Cancelled::Requested && self.url().file().is_some() {
            // The request is stored, whatever happens here.
            let _ = self.stop_unattended(id).await;
        }
        Ok(cancelled)
    }

    /// Cancels the selected tasks as [`Queue::cancel`] does, and reports the tasks left out. Unless the selection has
    /// statuses, an ended task stands for its unfinished merge or repair.
    ///
    /// The statuses of the selection are checked in the same transaction, so a selection of queued tasks never stops one that
    /// has just started.
    ///
    /// # Errors
    /// As [`Queue::select`], and nothing was cancelled then. [`Error::Store`] may stop half way; the same call continues.
    pub async fn cancel_many(
        &self,
        selection: &Selection,
        by: &Principal,
    ) -> Result<CancelReport, Error> {
        let mut selection = selection.clone();
        let statuses = selection.statuses.clone();
        if selection.words.is_none() && statuses.is_empty() {
            selection = selection.unfinished();
        }
        let mut tasks = self.select_labelled(&selection).await?;
        if selection.words.is_some() && statuses.is_empty() {
            self.add_merges(&mut tasks).await?;
        }
        let has_ended =
            |selected: &Selected| selected.task.state().is_some_and(Status::is_terminal);
        tasks.retain(|selected| selected.is_named || !has_ended(selected));
        let mut report = CancelReport::default();
        for Selected { task, label, .. } in tasks.extract_if(.., |selected| !selected.is_admitted) {
            report.left_out.push(LeftOut::new(label, LeftOutReason::NotSelected(task.status)));
        }
        for Selected { label, passed_over, .. } in
            tasks.extract_if(.., |selected| selected.passed_over.is_some())
        {
            report.skipped.extend(passed_over.map(|reason| LeftOut::new(label, reason)));
        }
        // The lists are reversed below.
        report.skipped.reverse();
        // Newest first: the end of a task would otherwise start or cancel its dependents before their turn.
        tasks.sort_by(|Selected { task: a, .. }, Selected { task: b, .. }| {
            b.created_at.total_cmp(&a.created_at).then_with(|| b.id.cmp(&a.id))
        });
        // Read first, since a worker begins to cancel them at once.
        let ids: Vec<String> = tasks.iter().map(|selected| selected.task.id.clone()).collect();
        let (members, batches) = self.read(members_among(ids.clone())).await?;
        let batch_ids: HashSet<String> = batches.into_keys().collect();
        let awaited = ids.into_iter().chain(batch_ids.iter().cloned()).collect();
        let mut edges = self.read(waiting_dependents(awaited)).await?;
        // A batch cannot complete without all of its tasks.
        edges.extend(members.into_iter().map(|member| (member.batch_id, member.task_id)));
        for chunk in tasks.chunks(CHUNK) {
            self.cancel_chunk(chunk, &statuses, by, &mut report).await?;
        }
        // After an error, a worker's next tick or sweep does both.
        let ended = report.cancelled.iter().map(|task| task.id.clone()).collect();
        self.release_paths(self.snapshots(ended).await.unwrap_or_default()).await;
        if !batch_ids.is_empty() {
            let _ = self.settle_batches().await;
        }
        report.cancelled.reverse();
        report.stopping.reverse();
        report.left_out.reverse();
        report.skipped.reverse();
        report.foreign = self.foreign(report.cancelled.iter().chain(&report.stopping)).await;
        let mut dependents = taken_along(&report, &edges);
        dependents.retain(|id| !batch_ids.contains(id));
        report.dependents = self.labels(dependents).await;
        Ok(report)
    }

    /// Selects the unfinished merges and repairs of ended tasks in their place.
    async fn add_merges(&self, tasks: &mut Vec<Selected>) -> Result<(), Error> {
        let (mut merges, mut unnamed) = (Vec::new(), Vec::new());
        for one in tasks
            .iter_mut()
            .filter(|one| one.task.has_ended() && one.is_admitted && one.passed_over.is_none())
        {
            if !one.is_named {
                unnamed.push(one.task.id.clone());
            } else if let Some(merge) = self.last_merges(vec![one.task.id.clone()]).await?.pop() {
                one.is_named = merge.has_ended();
                merges.push((merge, true));
            }
        }
        merges.extend(self.last_merges(unnamed).await?.into_iter().map(|merge| (merge, false)));
        let mut seen: HashSet<String> = tasks.iter().map(|one| one.task.id.clone()).collect();
        merges.retain(|(merge, _)| !merge.has_ended() && seen.insert(merge.id.clone()));
        let labels = self.labels(merges.iter().map(|(merge, _)| merge.id.clone()).collect()).await;
        tasks.extend(merges.into_iter().zip(labels).map(|((task, is_named), label)| Selected {
            task,
            label,
            is_named,
            is_of_batch: false,
            is_admitted: true,
            passed_over: None,
        }));
        Ok(())
    }

    async fn cancel_chunk(
        &self,
        tasks: &[Selected],
        statuses: &[Status],
        by: &Principal,
        report: &mut CancelReport,
    ) -> Result<(), Error> {
        let (at, ids) = (self.shared.clock.now(), &self.shared.ids);
        let cancel = |selected: &Selected| {
            Cancel::new(&selected.task.id, by.clone(), at, ids.transition_id())
        };
        let cancels = tasks.iter().map(cancel).collect::<Result<_, _>>()?;
        let results = self.write(CancelTasks { cancels, statuses: statuses.to_vec() }).await?;
        for (Selected { label, is_named, .. }, result) in tasks.iter().zip(results) {
            let reason = match result {
                CancelOutcome::Cancelled => {
                    report.cancelled.push(label.clone());
                    continue;
                }
                CancelOutcome::Requested => {
                    if self.url().file().is_some() {
                        // The request is stored, whatever happens here.
                        let _ = self.stop_unattended(&label.id).await;
                    }
                    report.stopping.push(label.clone());
                    continue;
                }
                CancelOutcome::Left(status) if status.is_terminal() => LeftOutReason::Ended(status),
                CancelOutcome::NotFound => LeftOutReason::Removed,
                CancelOutcome::Left(status) => LeftOutReason::NotSelected(status.to_string()),
            };
            let list = if *is_named { &mut report.left_out } else { &mut report.skipped };
            list.push(LeftOut::new(label.clone(), reason));
        }
        Ok(())
    }
}

/// Returns the dependents of the tasks that were cancelled. Each edge is a task and its dependency.
fn taken_along(report: &CancelReport, edges: &[(String, String)]) -> Vec<String> {
    let mut behind: HashMap<&String, Vec<&String>> = HashMap::new();
    edges.iter().for_each(|(id, after)| behind.entry(after).or_default().push(id));
    let mut open: VecDeque<&String> =
        report.cancelled.iter().chain(&report.stopping).map(|task| &task.id).collect();
    let mut seen: HashSet<&String> = open.iter().copied().collect();
    let mut dependents = Vec::new();
    while let Some(id) = open.pop_front() {
        for id in behind.remove(id).into_iter().flatten().filter(|id| seen.insert(*id)) {
            dependents.push(id.clone());
            open.push_back(id);
        }
    }
    dependents
}
