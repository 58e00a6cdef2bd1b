//! Chooses the tasks to remove: those that are selected, without those that unfinished work needs.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::Removable;
use crate::client::Queue;
use crate::client::left_out::{LeftOut, LeftOutReason};
use crate::client::selection::{Selected, Selection};
use crate::domain::pruning::Pruning;
use crate::domain::series::RECOVERABLE_SECONDS;
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{
    Member, Needs, RowFate, START, count_stored_members, ended_tasks, having_results,
    members_among, needs, standing_in,
};

impl Queue {
    /// Finds the tasks that [`Queue::prune`] would remove now, and those that it would keep. Nothing is written.
    ///
    /// # Errors
    /// As [`Queue::prune`].
    pub async fn prunable(&self, pruning: &Pruning) -> Result<Removable, Error> {
        let statuses = pruning.chosen()?;
        let period = f64::NEG_INFINITY..self.shared.clock.now() - pruning.older_than;
        let (mut next, mut found) =
            (Some(START), Removable { fate: RowFate::Keep, ..Removable::default() });
        while let Some(after) = next {
            let page =
                self.read(ended_tasks(statuses.clone(), period.clone(), false, after)).await?;
            found.task_ids.extend(page.rows.into_iter().map(|(_, id)| id));
            next = page.next;
        }
        self.without_needed(found, self.spared(pruning).await?, None, &statuses).await
    }

    /// Finds the selected tasks that can be removed, for [`Queue::prune_many`]. Nothing is written.
    ///
    /// A task or batch that is given by id or name goes even if a retry of another task needs it. A halted batch goes only as a whole.
    /// The rows of listed tasks and batches lose their results, unless the selection has an age.
    ///
    /// # Errors
    /// As [`Queue::select`]. [`Error::Argument`] if a task that is given by id or name has not ended.
    pub async fn removable(&self, selection: &Selection) -> Result<Removable, Error> {
        let is_listed = selection.words.is_some() && selection.older_than.is_none();
        self.removable_as(selection, if is_listed { RowFate::DropResults } else { RowFate::Keep })
            .await
    }

    pub(super) async fn removable_as(
        &self,
        selection: &Selection,
        fate: RowFate,
    ) -> Result<Removable, Error> {
        let (pruned_rows, selection) = &Box::pin(self.take_pruned_rows(selection, fate)).await?;
        let mut removable =
            Removable { fate, pruned_rows: pruned_rows.clone(), ..Removable::default() };
        let selected = self.candidates(&selection.with_earlier_tries().with_turns()).await?;
        let mut named = HashSet::new();
        for Selected { task, is_named, of_batch, is_admitted, passed_over, turn_of, .. } in selected
        {
            let label = task.label();
            let has_ended = task.state().is_some_and(Status::is_terminal);
            let reason = if !has_ended && is_named {
                let given = format!("removed while it is {} ({label})", task.status);
                return Err(
                    InvalidArgument { what: "a task", given, rule: "cancel it first" }.into()
                );
            } else if let Some(reason) = passed_over {
                *reason
            } else if !has_ended {
                LeftOutReason::Unfinished
            } else if !is_admitted {
                LeftOutReason::NotSelected(task.status)
            } else if task.is_scheduled {
                LeftOutReason::Scheduled
            } else {
                named.extend(
                    (is_named || of_batch.is_some() || turn_of.is_some()).then(|| task.id.clone()),
                );
                removable.task_ids.push(task.id);
                continue;
            };
            removable.skipped.push(LeftOut::new(label, reason));
        }
        let named = selection.words.is_some().then_some(named);
        self.without_needed(removable, self.spared_by(selection).await?, named, &selection.statuses)
            .await
    }

    /// The tasks that a prune leaves because they wait for a reply. One that names statuses leaves none.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn spared(&self, pruning: &Pruning) -> Result<BTreeSet<String>, Error> {
        Ok(match pruning.statuses.is_empty() {
            true => self.awaiting_reply().await?.into_iter().collect(),
            false => BTreeSet::new(),
        })
    }

    /// As [`Queue::spared`]. A selection that lists tasks or narrows the statuses spares none.
    pub(in crate::client) async fn spared_by(
        &self,
        selection: &Selection,
    ) -> Result<BTreeSet<String>, Error> {
        let mut ends = Status::ALL.into_iter().filter(|status| status.is_terminal());
        let has_all =
            selection.statuses.is_empty() || ends.all(|end| selection.statuses.contains(&end));
        Ok(match has_all && selection.words.is_none() {
            true => self.awaiting_reply().await?.into_iter().collect(),
            false => BTreeSet::new(),
        })
    }

    /// Moves the tasks that must stay to `skipped`. If the user has listed tasks, `named` has those that did not just match a pattern.
    async fn without_needed(
        &self,
        mut found: Removable,
        spared: BTreeSet<String>,
        named: Option<HashSet<String>>,
        statuses: &[Status],
    ) -> Result<Removable, Error> {
        if found.task_ids.is_empty() {
            return Ok(found);
        }
        let needs = self.read(needs()).await?;
        let mut held = self.held(found.task_ids.clone()).await?;
        held.extend(spared.into_iter().map(|id| (id, LeftOutReason::AwaitsReply)));
        // A prune that lists statuses asks for those tasks, but `keep_failed` only narrows a plain one.
        let others = [Status::Completed, Status::Cancelled].iter().all(|it| statuses.contains(it));
        if named.is_none() && (statuses.is_empty() || others) {
            for id in self.open_work(found.task_ids.clone()).await? {
                held.entry(id).or_insert(LeftOutReason::StillOpen);
            }
        } else if named.is_none() {
            for id in self.earlier_turns_of_open_work(&found.task_ids).await? {
                held.entry(id).or_insert(LeftOutReason::StillOpen);
            }
        }
        if named.is_none() {
            let since = self.shared.clock.now() - RECOVERABLE_SECONDS;
            for result in self.results_of(found.task_ids.clone()).await? {
                if result.work.branch.is_some() && result.discarded_at > Some(since) {
                    for id in result.task_ids {
                        held.entry(id).or_insert(LeftOutReason::Restorable);
                    }
                }
            }
        }
        let mut going: HashSet<&String> =
            found.task_ids.iter().filter(|id| !held.contains_key(*id)).collect();
        let compared = self.compared(&found.task_ids, named.as_ref()).await?;
        // A task that stays for a retry can hold its halted batch, and the other way round.
        loop {
            for batch in &needs.batches {
                let reason = match batch.is_running {
                    true => LeftOutReason::InRunningBatch,
                    false
                        if named.is_some()
                            && batch.task_ids.iter().all(|id| going.contains(id)) =>
                    {
                        continue;
                    }
                    false => LeftOutReason::InHaltedBatch,
                };
                // A forgotten row leaves its batch altogether, so the batch can finish without it.
                let needed =
                    if found.fate == RowFate::Forget { &batch.linked_ids } else { &batch.task_ids };
                let staying = needed.iter().filter(|id| going.remove(id));
                held.extend(staying.map(|id| (id.clone(), reason(batch.name.clone()))));
            }
            for Compared { name, with_results, selected, stored } in &compared {
                if selected.iter().filter(|id| going.contains(id)).count() < *stored {
                    let staying = with_results.iter().filter(|id| going.remove(id));
                    held.extend(
                        staying.map(|id| (id.clone(), LeftOutReason::HasResults(name.clone()))),
                    );
                }
            }
            let (ids, holders): (Vec<_>, Vec<_>) =
                take_linked(&needs, &mut going, named.as_ref()).into_iter().unzip();
            if ids.is_empty() {
                break;
            }
            let reasons = self.labels(holders).await.into_iter().map(LeftOutReason::NeededForRetry);
            held.extend(ids.into_iter().zip(reasons));
        }
        let staying = found.task_ids.extract_if(.., |id| held.contains_key(id)).collect();
        for task in self.labels(staying).await {
            found.skipped.extend(held.remove(&task.id).map(|reason| LeftOut::new(task, reason)));
        }
        Ok(found)
    }

    /// Finds the batches whose completed tasks have results among those to remove, unless they are `named`.
    async fn compared(
        &self,
        ids: &[String],
        named: Option<&HashSet<String>>,
    ) -> Result<Vec<Compared>, Error> {
        let mut with_results = self.read(having_results(ids.to_vec())).await?;
        with_results.retain(|id| !named.is_some_and(|named| named.contains(id)));
        if with_results.is_empty() {
            return Ok(Vec::new());
        }
        let mut earlier = self.read(standing_in(with_results.iter().cloned().collect())).await?;
        let selected: HashSet<&String> = ids.iter().collect();
        let reruns = earlier.keys().filter(|id| !selected.contains(id));
        let (members, rows) =
            self.read(members_among(ids.iter().chain(reruns).cloned().collect())).await?;
        let mut batches = HashMap::new();
        for (id, row) in rows {
            let stored = self.read(count_stored_members(id.clone(), Vec::new())).await?;
            batches.insert(
                id,
                Compared {
                    name: row.name,
                    stored: stored.try_into().unwrap_or(0),
                    ..Compared::default()
                },
            );
        }
        for Member { batch_id, task_id, status, .. } in members {
            let Some(batch) = batches.get_mut(&batch_id) else { continue };
            let counts = status == Status::Completed.as_str() && with_results.contains(&task_id);
            batch.with_results.extend(counts.then(|| task_id.clone()));
            batch.with_results.extend(earlier.remove(&task_id));
            batch.selected.extend(selected.contains(&task_id).then_some(task_id));
        }
        Ok(batches.into_values().collect())
    }
}

/// A batch whose results go together. With some of them missing, the wrong task would rank first.
#[derive(Default)]
struct Compared {
    name: String,
    with_results: Vec<String>,
    /// The tasks selected for removal, and the number of all its stored tasks.
    selected: Vec<String>,
    stored: usize,
}

/// Takes the tasks out of `going` that are linked to one that stays, unless they are `named`. Returns each with that task.
fn take_linked(
    needs: &Needs,
    going: &mut HashSet<&String>,
    named: Option<&HashSet<String>>,
) -> HashMap<String, String> {
    let mut batches: HashSet<&String> = needs.batch_ids.iter().collect();
    let staying = needs.links.keys().filter(|id| !going.contains(id) && !batches.contains(id));
    let mut open: Vec<_> = staying.map(|id| (id, id)).collect();
    let mut taken = HashMap::new();
    while let Some((id, holder)) = open.pop() {
        for other in needs.links.get(id).into_iter().flatten() {
            if !named.is_some_and(|named| named.contains(other)) && going.remove(other) {
                taken.insert(other.clone(), holder.clone());
                open.push((other, holder));
            } else if batches.remove(other) {
                open.push((other, holder));
            }
        }
    }
    taken
}
