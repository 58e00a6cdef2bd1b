//! Cancelling tasks.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::sync::Arc;

use futures_util::future::join;

use super::Queue;
use super::brief::Brief;
use super::left_out::{LeftOut, LeftOutReason, TaskRef};
use super::selection::{Selected, Selection, ids_of, oldest_first};
use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::domain::transition::{Principal, TransitionRefusal};
use crate::environment::cleanup;
use crate::error::Error;
use crate::store::StoreError;
use crate::store::meter::Stage;
use crate::store::ops::{
    Cancel, CancelOutcome, CancelTasks, Cancelled, member_ids, members_among, waiting_dependents,
};
use crate::store::sets::TASKS_PER_TRANSACTION;

const HALF_CANCELLED: &str = "the rest of the batch will not start, and a worker cancels it; to finish now, run the same command again";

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
    /// statuses, an ended task stands for its unfinished merge or repair. A name, a pattern or a batch stands for all turns
    /// of an agent's work, and an id for one.
    ///
    /// The statuses of the selection are checked in the same transaction, so a selection of queued tasks never stops one that
    /// has just started. If all waiting tasks of a batch are selected, none of them starts after the first transaction, and
    /// workers cancel the rest even if this call does not return.
    ///
    /// # Errors
    /// As [`Queue::select`], and nothing was cancelled then. [`Error::Store`] may stop half way; the same call continues.
    pub async fn cancel_many(
        &self,
        selection: &Selection,
        by: &Principal,
    ) -> Result<CancelReport, Error> {
        let mut selection = selection.with_turns();
        let statuses = selection.statuses.clone();
        if selection.words.is_none() && statuses.is_empty() {
            selection = selection.unfinished();
        }
        let mut tasks = self.candidates(&selection).await?;
        if selection.words.is_some() && statuses.is_empty() {
            self.add_merges(&mut tasks).await?;
        }
        let has_ended =
            |selected: &Selected| selected.task.state().is_some_and(Status::is_terminal);
        // Named work counts as unfinished until all of its turns have ended.
        let going_on: HashSet<String> =
            tasks.iter().filter(|it| !has_ended(it)).filter_map(|it| it.turn_of.clone()).collect();
        tasks.retain(|it| {
            it.is_named && !going_on.contains(&it.task.id) || it.is_admitted && !has_ended(it)
        });
        let mut report = CancelReport::default();
        for Selected { task, .. } in tasks.extract_if(.., |selected| !selected.is_admitted) {
            report
                .left_out
                .push(LeftOut::new(task.label(), LeftOutReason::NotSelected(task.status)));
        }
        for Selected { task, passed_over, .. } in
            tasks.extract_if(.., |selected| selected.passed_over.is_some())
        {
            report.skipped.extend(passed_over.map(|reason| LeftOut::new(task.label(), *reason)));
        }
        let tasks = oldest_first(tasks);
        let ids = || tasks.iter().map(|selected| selected.task.id.clone());
        let batches = self.batches_of(&tasks).await?;
        let batch_ids: HashSet<&str> = batches.iter().flatten().map(|id| &**id).collect();
        // Read first, since a worker begins to cancel them at once.
        let awaited = ids().chain(batch_ids.iter().map(|id| (*id).to_owned())).collect();
        let mut edges = self.read(waiting_dependents(awaited)).await?;
        if !edges.is_empty() {
            // A batch cannot complete without all of its tasks.
            edges.extend(
                batches
                    .iter()
                    .zip(ids())
                    .filter_map(|(batch, id)| Some((batch.as_deref()?.into(), id))),
            );
        }
        let apart = self.apart_if(tasks.len() > TASKS_PER_TRANSACTION);
        let beside = async {
            // A failed read only shortens the report, and a worker's sweep also releases snapshots.
            let mut submitters = HashMap::new();
            for chunk in tasks.chunks(TASKS_PER_TRANSACTION) {
                let Some(own) = self.identity() else { break };
                let found = apart.submitters(ids_of(chunk)).await.unwrap_or_default();
                submitters.extend(found.into_iter().filter(|(_, submitter)| submitter != own));
            }
            (submitters, apart.snapshots(ids().collect()).await.unwrap_or_default())
        };
        let (outcomes, (submitters, snapshots)) =
            join(self.cancel_all(&tasks, &batches, statuses, by), beside).await;
        for (Selected { task, is_named, .. }, outcome) in tasks.into_iter().zip(outcomes?) {
            let label = TaskRef { id: task.id, name: task.name };
            let reason = match outcome {
                CancelOutcome::Cancelled => {
                    report.cancelled.push(label);
                    continue;
                }
                CancelOutcome::Requested => {
                    report.stopping.push(label);
                    continue;
                }
                CancelOutcome::Left(status) if status.is_terminal() => LeftOutReason::Ended(status),
                CancelOutcome::NotFound => LeftOutReason::Removed,
                CancelOutcome::Left(status) => LeftOutReason::NotSelected(status.to_string()),
            };
            let list = if is_named { &mut report.left_out } else { &mut report.skipped };
            list.push(LeftOut::new(label, reason));
        }
        self.release_paths(snapshots).await;
        // After an error, a worker's next tick does this.
        if !batch_ids.is_empty() {
            let _ = self.settle_batches().await;
        }
        report.foreign = self.foreign(report.cancelled.iter().chain(&report.stopping), submitters);
        let mut dependents = taken_along(&report, &edges);
        dependents.retain(|id| !batch_ids.contains(id.as_str()));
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
            is_named,
            ..Selected::of(Brief::of(task, label.name, false))
        }));
        Ok(())
    }

    /// Returns the batch of each task, if it has one.
    async fn batches_of(&self, tasks: &[Selected]) -> Result<Vec<Option<Arc<str>>>, Error> {
        let mut batches = Vec::with_capacity(tasks.len());
        for chunk in tasks.chunks(TASKS_PER_TRANSACTION) {
            let others = ids_of(chunk.iter().filter(|one| one.of_batch.is_none()));
            let (members, _) = self.read(members_among(others)).await?;
            let found: HashMap<_, _> =
                members.into_iter().map(|it| (it.task_id, it.batch_id)).collect();
            batches.extend(chunk.iter().map(|one| {
                one.of_batch.clone().or_else(|| Some(found.get(&one.task.id)?.as_str().into()))
            }));
        }
        Ok(batches)
    }

    /// Returns the batches that have no waiting tasks besides the selected ones.
    async fn whole_batches(
        &self,
        tasks: &[Selected],
        batches: &[Option<Arc<str>>],
    ) -> Result<Vec<String>, Error> {
        let selected: HashSet<&str> = tasks.iter().map(|one| one.task.id.as_str()).collect();
        let mut whole = Vec::new();
        for id in batches.iter().flatten().collect::<BTreeSet<_>>() {
            let waiting = self.read(member_ids(id.to_string(), Status::WAITING.into())).await?;
            if !waiting.is_empty() && waiting.iter().all(|id| selected.contains(id.as_str())) {
                whole.push(id.to_string());
            }
        }
        Ok(whole)
    }

    /// Returns the outcome for each task. The tasks are sorted, oldest first.
    async fn cancel_all(
        &self,
        tasks: &[Selected],
        batches: &[Option<Arc<str>>],
        statuses: Vec<Status>,
        by: &Principal,
    ) -> Result<Vec<CancelOutcome>, Error> {
        if by.id.contains('\0') {
            return Err(TransitionRefusal::Nul.into());
        }
        let marked = match tasks.len() > TASKS_PER_TRANSACTION {
            true => self.whole_batches(tasks, batches).await?,
            false => Vec::new(),
        };
        let is_marked =
            |at: usize| batches[at].as_deref().is_some_and(|id| marked.iter().any(|it| it == id));
        // Newest first: the end of a task would otherwise start or cancel its dependents before their turn. The running
        // tasks of marked batches come even earlier, since workers cancel only the waiting ones.
        let mut order: Vec<usize> = (0..tasks.len()).collect();
        order.sort_with(|a, b| tasks[*b].task.created_at.total_cmp(&tasks[*a].task.created_at));
        order.sort_on(|at| !(is_running(&tasks[*at]) && is_marked(*at)));
        let operation = |chunk: &[usize], batches| {
            let task = |at: &usize| (tasks[*at].task.id.clone(), self.shared.ids.transition_id());
            let (tasks, statuses) = (chunk.iter().map(task).collect(), statuses.clone());
            CancelTasks { tasks, statuses, batches, by: by.clone(), at: self.shared.clock.now() }
        };
        self.meter.reach(Stage::Storing, 0, tasks.len());
        if !marked.is_empty() {
            self.meter.advise(HALF_CANCELLED.into());
        }
        let second = if marked.is_empty() { None } else { self.second_writer().await };
        let mut chunks = order.chunks(TASKS_PER_TRANSACTION).peekable();
        let (mut outcomes, mut unmarked) =
            (vec![CancelOutcome::NotFound; tasks.len()], marked.clone());
        while let Some(chunk) = chunks.next() {
            // The order does not matter for tasks that cannot start.
            let is_held =
                |chunk: &[usize]| unmarked.is_empty() && chunk.iter().all(|at| is_marked(*at));
            let other = chunks.next_if(|next| second.is_some() && is_held(chunk) && is_held(next));
            let beside = async {
                let Some((queue, chunk)) = second.as_ref().zip(other) else {
                    return Ok(Vec::new());
                };
                queue.cancel_chunk(operation(chunk, Vec::new())).await
            };
            let (first, beside) =
                join(self.cancel_chunk(operation(chunk, std::mem::take(&mut unmarked))), beside)
                    .await;
            let done =
                chunk.iter().zip(first?).chain(other.unwrap_or_default().iter().zip(beside?));
            for (&at, outcome) in done {
                let task = &tasks[at].task;
                if outcome == CancelOutcome::Requested && self.url().file().is_some() {
                    // The request is stored, whatever happens here.
                    let _ = self.stop_unattended(&task.id).await;
                }
                let was_helped = outcome == CancelOutcome::Left(Status::Cancelled)
                    && is_marked(at)
                    && !task.has_ended();
                outcomes[at] = if was_helped { CancelOutcome::Cancelled } else { outcome };
            }
        }
        Ok(outcomes)
    }

    async fn cancel_chunk(&self, cancel: CancelTasks) -> Result<Vec<CancelOutcome>, StoreError> {
        let done = |outcomes: &Vec<CancelOutcome>| {
            let done = [CancelOutcome::Cancelled, CancelOutcome::Requested];
            outcomes.iter().filter(|outcome| done.contains(outcome)).count()
        };
        self.meter.count(cancel.tasks.len(), self.write(cancel), done).await
    }
}

fn is_running(one: &Selected) -> bool {
    one.task.status == Status::Running.as_str()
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
