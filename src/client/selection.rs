//! Selecting tasks by id, name, pattern, submitter, status and time.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::Queue;
use super::brief::Brief;
use super::find::{MIN_PREFIX, Named};
use super::left_out::{ChangeReport, LeftOut, LeftOutReason, TaskRef};
use crate::domain::erased::Sort;
use crate::domain::glob::matcher;
use crate::domain::results::Condition;
use crate::domain::status::Status;
use crate::domain::submitter::SubmitterFilter;
use crate::error::{Error, InvalidArgument};
use crate::store::Run;
use crate::store::meter::Stage;
use crate::store::ops::{
    Preference, batch_names, member_ids, names_of, outlines, retried_among, tasks_named,
    tasks_with, tasks_with_ids,
};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// The tasks that an operation applies to.
///
/// Start with [`Selection::all`] or [`Selection::of`]. The other methods narrow the selection.
///
/// ```
/// use leasehold::client::Selection;
/// use leasehold::Status;
///
/// let sweep = Selection::of(["prepare", "sweep.*"]);
/// let failed_last_hour = Selection::all().status(Status::Failed).since(3600.0);
/// ```
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
#[must_use]
pub struct Selection {
    /// `None` is every task. An empty list is no task, so that an empty input never selects the whole queue.
    pub(super) words: Option<Vec<String>>,
    /// Whole ids, which count like the matches of a pattern.
    ids: Vec<String>,
    pub(super) statuses: Vec<Status>,
    since: Option<f64>,
    pub(super) older_than: Option<f64>,
    without_retried: bool,
    /// The statuses that count in a batch if `statuses` is empty.
    statuses_in_batches: Vec<Status>,
    /// Whether a batch also stands for its tasks that were retried.
    with_earlier_tries: bool,
    /// Whether a name, a pattern or a batch stands for all turns of its work.
    with_turns: bool,
    /// Whether each [`Brief`] keeps its row.
    with_rows: bool,
    submitter: Option<SubmitterFilter>,
    /// Whether a change by pattern passes over the tasks of others if one's own match.
    pub(super) prefers_own: bool,
    /// What the rows of batches must meet. With any, each word must name a batch.
    pub(super) conditions: Vec<Condition>,
}

/// Keeps only the rows of the selected batches that meet all of these conditions.
pub fn meeting(selection: Selection, conditions: &[Condition]) -> Selection {
    Selection { conditions: conditions.to_vec(), ..selection }
}

impl Selection {
    /// Selects every task.
    pub fn all() -> Selection {
        Selection {
            words: None,
            ids: Vec::new(),
            statuses: Vec::new(),
            since: None,
            older_than: None,
            without_retried: false,
            statuses_in_batches: Vec::new(),
            with_earlier_tries: false,
            with_turns: false,
            with_rows: false,
            submitter: None,
            prefers_own: true,
            conditions: Vec::new(),
        }
    }

    /// Selects tasks by id, id prefix, name, or a glob pattern on names (`*`, `?`, `[a-z]`, `[!a-z]`).
    ///
    /// An id, a prefix or a name selects one task, as in [`Queue::find`], and wins over a pattern. A pattern selects every
    /// task whose name matches, and a batch the latest retry of each of its tasks. An empty list selects nothing.
    ///
    /// If a pattern matches one's own tasks (see [`Queue::acting_as`]), cancelling, retrying and removing skip those of others.
    pub fn of(tasks: impl IntoIterator<Item = impl Into<String>>) -> Selection {
        Selection { words: Some(tasks.into_iter().map(Into::into).collect()), ..Selection::all() }
    }

    /// Selects tasks by their whole ids, as a pattern would: a task that is missing or does not suit the operation is left
    /// out, and the others proceed. An empty list selects nothing.
    pub fn of_ids(ids: impl IntoIterator<Item = impl Into<String>>) -> Selection {
        let ids = ids.into_iter().map(Into::into).filter(|id: &String| !id.contains('\0'));
        Selection { words: Some(Vec::new()), ids: ids.collect(), ..Selection::all() }
    }

    /// Keeps only tasks with this status, or with another one that was given.
    pub fn status(self, status: Status) -> Selection {
        self.statuses([status])
    }

    /// Calls [`Selection::status`] for each status. An empty list changes nothing.
    pub fn statuses(mut self, statuses: impl IntoIterator<Item = Status>) -> Selection {
        self.statuses.extend(statuses);
        self
    }

    /// Keeps only the tasks of this submitter. A name then refers to that submitter's newest task.
    pub fn submitter(self, submitter: SubmitterFilter) -> Selection {
        Selection { submitter: Some(submitter), prefers_own: false, ..self }
    }

    /// Lets a pattern stand for the tasks of all submitters, also in a change.
    pub fn any_submitter(self) -> Selection {
        Selection { submitter: None, prefers_own: false, ..self }
    }

    /// Keeps only tasks that are waiting or running.
    pub fn unfinished(self) -> Selection {
        self.statuses(Status::ALL.into_iter().filter(|status| !status.is_terminal()))
    }

    /// Keeps only tasks that ended in the last `seconds`. For an unfinished task, the time of its submit counts.
    pub fn since(self, seconds: impl Into<Option<f64>>) -> Selection {
        Selection { since: seconds.into(), ..self }
    }

    /// Keeps only tasks that ended at least `seconds` ago. For an unfinished task, the time of its submit counts.
    pub fn older_than(self, seconds: impl Into<Option<f64>>) -> Selection {
        Selection { older_than: seconds.into(), ..self }
    }

    /// Leaves out tasks that have been retried, unless they are given by id or name.
    pub fn without_retried(self) -> Selection {
        Selection { without_retried: true, ..self }
    }

    /// Narrows batches, but not the other words, unless statuses were given.
    pub(super) fn in_batches(&self, is_wanted: fn(Status) -> bool) -> Selection {
        let statuses_in_batches = Status::ALL.into_iter().filter(|it| is_wanted(*it)).collect();
        Selection { statuses_in_batches, ..self.clone() }
    }

    pub(super) fn with_earlier_tries(&self) -> Selection {
        Selection { with_earlier_tries: true, ..self.clone() }
    }

    pub(super) fn with_turns(&self) -> Selection {
        Selection { with_turns: self.words.is_some(), ..self.clone() }
    }

    pub(super) fn with_rows(&self) -> Selection {
        Selection { with_rows: true, ..self.clone() }
    }

    /// Whether a batch stands for all of its tasks.
    pub(super) fn has_whole_batches(&self) -> bool {
        self.statuses.is_empty()
            && self.since.is_none()
            && self.older_than.is_none()
            && self.conditions.is_empty()
    }

    pub(super) fn admits_submitter(&self, submitter: Option<&str>) -> bool {
        self.submitter.as_ref().is_none_or(|wanted| wanted.matches(submitter))
    }

    fn check(&self) -> Result<(), InvalidArgument> {
        for (what, seconds) in [("since", self.since), ("older_than", self.older_than)] {
            if let Some(seconds) = seconds.filter(|seconds| seconds.is_nan() || *seconds < 0.0) {
                let rule = "give a duration that is not negative";
                return Err(InvalidArgument { what, given: seconds.to_string(), rule });
            }
        }
        Ok(())
    }

    fn admits(&self, task: &Brief, now: f64) -> bool {
        let (status, time) = (task.state(), task.time);
        (self.statuses.is_empty() || status.is_some_and(|status| self.statuses.contains(&status)))
            && self.since.is_none_or(|seconds| time >= now - seconds)
            && self.older_than.is_none_or(|seconds| time <= now - seconds)
    }
}

/// A task that a selection refers to.
pub(super) struct Selected {
    pub task: Brief,
    /// Whether it was given by its id or name.
    pub is_named: bool,
    /// Whether it was given by its id, which means one turn.
    pub is_by_id: bool,
    /// The id of its batch, if it was selected only as a part of that.
    pub of_batch: Option<Arc<str>>,
    /// The id of the task whose name or batch has selected it, as another turn of the same work.
    pub turn_of: Option<String>,
    /// Whether it meets the conditions on status and time.
    pub is_admitted: bool,
    /// Why a change must skip it.
    pub passed_over: Option<Box<LeftOutReason>>,
}

impl Selected {
    pub fn of(task: Brief) -> Selected {
        Selected {
            task,
            is_named: false,
            is_by_id: false,
            of_batch: None,
            turn_of: None,
            is_admitted: true,
            passed_over: None,
        }
    }
}

impl ChangeReport {
    pub(super) fn leave_out(&mut self, one: &Selected, reason: LeftOutReason) {
        let is_mistake = one.is_named || matches!(reason, LeftOutReason::Refused(_));
        let list = if is_mistake { &mut self.left_out } else { &mut self.skipped };
        list.push(LeftOut::new(one.task.label(), reason));
    }
}

impl Queue {
    /// Returns all selected tasks, each once: in the order of the given ids, names and patterns, and otherwise oldest first.
    ///
    /// # Errors
    /// [`Error::NotFound`] for an id, name or pattern that matches no task of any status, and [`Error::Ambiguous`] as in
    /// [`Queue::find`]. [`Error::Argument`] for a negative duration, and for the id of a task that has another submitter than
    /// the selection.
    pub async fn select(&self, selection: &Selection) -> Result<Vec<Run>, Error> {
        let tasks = self.candidates(&selection.with_rows()).await?.into_iter();
        Ok(tasks.filter(|one| one.is_admitted).filter_map(|one| Some(*one.task.row?)).collect())
    }

    /// Selects the unfinished tasks for a change. The others are left out if they are given by id or name.
    pub(super) async fn select_unfinished(
        &self,
        selection: &Selection,
        report: &mut ChangeReport,
    ) -> Result<Vec<Selected>, Error> {
        let mut selection = selection.in_batches(|status| !status.is_terminal());
        if selection.words.is_none() && selection.statuses.is_empty() {
            selection = selection.unfinished();
        }
        let mut tasks = self.candidates(&selection).await?;
        tasks.retain_mut(|one| {
            let ended = one.task.state().filter(|status| status.is_terminal());
            let reason = match ended {
                Some(_) if !one.is_named => return false,
                Some(status) => LeftOutReason::Ended(status),
                None if !one.is_admitted => LeftOutReason::NotSelected(one.task.status.clone()),
                None if let Some(reason) = one.passed_over.take() => *reason,
                None => return true,
            };
            report.leave_out(one, reason);
            false
        });
        Ok(tasks)
    }

    /// Adds the names to ids. A report is made after the change, so a failed read only costs it the names.
    pub(super) async fn labels(&self, ids: Vec<String>) -> Vec<TaskRef> {
        let mut names = self.read(names_of(ids.clone())).await.unwrap_or_default();
        let unnamed = ids.iter().filter(|id| !names.contains_key(*id)).cloned().collect();
        names.extend(self.read(batch_names(unnamed)).await.unwrap_or_default());
        ids.into_iter().map(|id| TaskRef { name: names.get(&id).cloned(), id }).collect()
    }

    pub(super) fn preference_of(&self, selection: &Selection) -> Preference {
        match &selection.submitter {
            Some(submitter) => {
                Preference { submitters: vec![Some(submitter.clone())], here: self.checkouts() }
            }
            None => self.preference(),
        }
    }

    /// As [`Queue::select`], with the tasks that are given by id or name but fail a condition.
    pub(super) async fn candidates(&self, selection: &Selection) -> Result<Vec<Selected>, Error> {
        selection.check()?;
        let (mut tasks, preference) = (Vec::new(), || self.preference_of(selection));
        let read = |ids| self.read_selected(ids, selection.with_rows);
        if selection.words.is_none() {
            let ids = self.read(tasks_with(selection.statuses.clone())).await?;
            tasks = oldest_first(read(ids).await?);
        }
        if !selection.ids.is_empty() {
            tasks = read(selection.ids.clone()).await?;
            tasks.iter_mut().for_each(|one| one.is_by_id = true);
        }
        for word in selection.words.iter().flatten() {
            let named = self.named_among(word, preference).await;
            let is_other = match &named {
                Ok(named) => matches!(named, Named::Task(_)),
                Err(error) => error.is_not_found() && word.contains(['*', '?', '[']),
            };
            if is_other && !selection.conditions.is_empty() {
                let given = format!("applied to {word:?}");
                let rule = "it selects rows of a batch, so give the name of a batch";
                return Err(InvalidArgument { what: "a condition", given, rule }.into());
            }
            let missing = match named {
                Ok(Named::Task(task)) => {
                    let is_by_id =
                        task.id == *word || word.len() >= MIN_PREFIX && task.id.starts_with(word);
                    let name =
                        self.labels(vec![task.id.clone()]).await.pop().and_then(|it| it.name);
                    let task = Brief::of(*task, name, true);
                    tasks.push(Selected { is_named: true, is_by_id, ..Selected::of(task) });
                    continue;
                }
                Ok(Named::Batch(batch)) => {
                    let id = Arc::<str>::from(&*batch.id);
                    let mut members = self.selected_of_batch(batch.id, selection).await?;
                    members.iter_mut().for_each(|one| one.of_batch = Some(Arc::clone(&id)));
                    tasks = joined(tasks, members);
                    continue;
                }
                Err(error) => error,
            };
            if !(missing.is_not_found() && word.contains(['*', '?', '['])) {
                return Err(missing);
            }
            let ids = self.read(tasks_named(matcher(word))).await?;
            let mut matching = oldest_first(read(ids).await?);
            if matching.is_empty() {
                return Err(missing);
            }
            let ids = ids_of(&matching);
            let others =
                if selection.prefers_own { self.passed_over(&ids).await? } else { HashMap::new() };
            let mut others: HashMap<_, _> = others
                .into_iter()
                .map(|(id, name)| (id, LeftOutReason::OtherSubmitter(name)))
                .collect();
            let own = matching.iter().filter(|one| one.task.is_work);
            let mut own = ids_of(own.filter(|one| !others.contains_key(&one.task.id)));
            if let Some(submitter) = &selection.submitter {
                let others = self.not_submitted_by(&own, submitter).await?;
                own.retain(|id| !others.contains(id));
            }
            others.extend(self.in_other_repositories(own).await?);
            for one in &mut matching {
                one.passed_over = others.remove(&one.task.id).map(Box::new);
            }
            tasks = joined(tasks, matching);
        }
        merge_repeated(&mut tasks);
        if let Some(submitter) = &selection.submitter {
            let others = self.not_submitted_by(&ids_of(&tasks), submitter).await?;
            if let Some(one) =
                tasks.iter().find(|one| one.is_named && others.contains(&one.task.id))
            {
                let id = &one.task.id;
                let given =
                    format!("selected as one of {submitter}, who has not submitted it ({id})");
                let rule = "leave out the submitter";
                return Err(InvalidArgument { what: "the task", given, rule }.into());
            }
            tasks.retain(|one| !others.contains(&one.task.id));
        }
        let now = self.shared.clock.now();
        tasks.retain_mut(|one| {
            one.is_admitted = selection.admits(&one.task, now);
            one.is_named || one.is_admitted || selection.with_turns && one.task.has_prompt
        });
        if selection.with_turns {
            for (at, turn) in self.other_turns(&tasks, selection.with_rows).await? {
                let is_admitted = selection.admits(&turn.task, now);
                let is_whole = tasks[at].is_named || tasks[at].of_batch.is_some();
                let turn_of = is_whole.then(|| tasks[at].task.id.clone());
                tasks.push(Selected { turn_of, is_admitted, ..turn });
            }
            tasks.retain(|one| one.is_named || one.is_admitted);
        }
        if selection.without_retried {
            let mut retried = HashSet::new();
            for chunk in tasks.chunks(TASKS_PER_TRANSACTION) {
                retried.extend(self.read(retried_among(ids_of(chunk))).await?);
            }
            tasks.retain(|one| one.is_named || !retried.contains(&one.task.id));
        }
        Ok(tasks)
    }

    async fn selected_of_batch(
        &self,
        id: String,
        selection: &Selection,
    ) -> Result<Vec<Selected>, Error> {
        let Selection { statuses, statuses_in_batches, with_earlier_tries, .. } = selection;
        let statuses = if statuses.is_empty() { statuses_in_batches } else { statuses };
        let statuses = if *with_earlier_tries { Vec::new() } else { statuses.clone() };
        let read = |ids| self.read_selected(ids, selection.with_rows);
        let mut ids = self.read(member_ids(id.clone(), statuses)).await?;
        if !selection.conditions.is_empty() {
            let meeting = Box::pin(self.rows_meeting(id, &selection.conditions)).await?;
            ids.retain(|id| meeting.contains(id));
        }
        let latest = read(ids).await?;
        if !with_earlier_tries {
            return Ok(latest);
        }
        let parents = |tasks: &[Selected]| {
            Vec::from_iter(tasks.iter().filter_map(|one| one.task.chain_parent_id.clone()))
        };
        let (mut tasks, mut ids) = (Vec::new(), parents(&latest));
        while !ids.is_empty() {
            let earlier = read(ids).await?;
            ids = parents(&earlier);
            tasks = joined(tasks, earlier);
        }
        Ok(joined(tasks, latest))
    }

    /// As [`Queue::tasks_by_id`].
    pub(super) async fn read_selected(
        &self,
        ids: Vec<String>,
        keeps_rows: bool,
    ) -> Result<Vec<Selected>, Error> {
        let total = ids.len();
        let mut selected = Vec::with_capacity(total);
        for ids in ids.chunks(TASKS_PER_TRANSACTION) {
            self.meter.reach(Stage::Selecting, selected.len(), total);
            let tasks = match keeps_rows {
                true => self.named_rows(ids).await?,
                false => self.read(outlines(ids.to_vec())).await?,
            };
            let (ranks, start) =
                (HashMap::<_, usize>::from_iter(ids.iter().zip(0..)), selected.len());
            let briefs = tasks.into_iter().map(|(task, name)| Brief::of(task, name, keeps_rows));
            selected.extend(briefs.map(Selected::of));
            selected[start..].sort_on_cached(|one| ranks.get(&one.task.id).copied());
        }
        Ok(selected)
    }

    async fn named_rows(&self, ids: &[String]) -> Result<Vec<(Run, Option<String>)>, Error> {
        // A failed read only costs a report its names.
        let mut names = self.read(names_of(ids.to_vec())).await.unwrap_or_default();
        let tasks = self.read(tasks_with_ids(ids.to_vec())).await?.into_iter();
        let named = |task: Run| {
            let name = names.remove(&task.id);
            (task, name)
        };
        Ok(tasks.map(named).collect())
    }
}

pub(super) fn ids_of<'a>(tasks: impl IntoIterator<Item = &'a Selected>) -> Vec<String> {
    tasks.into_iter().map(|one| one.task.id.clone()).collect()
}

pub(super) fn oldest_first(mut tasks: Vec<Selected>) -> Vec<Selected> {
    tasks.sort_with(|Selected { task: a, .. }, Selected { task: b, .. }| {
        a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id))
    });
    tasks
}

/// Makes no second copy of a large batch.
fn joined(mut first: Vec<Selected>, mut second: Vec<Selected>) -> Vec<Selected> {
    if first.len() < second.len() {
        second.splice(..0, first);
        return second;
    }
    first.append(&mut second);
    first
}

/// Keeps each task in its first place, with the strongest way in which it was selected.
fn merge_repeated(tasks: &mut Vec<Selected>) {
    let mut places = HashMap::with_capacity(tasks.len());
    let firsts =
        tasks.iter().enumerate().map(|(at, one)| *places.entry(&one.task.id).or_insert(at));
    let firsts: Vec<usize> = firsts.collect();
    for (at, first) in firsts.iter().enumerate() {
        // The two are the same unless the task is repeated.
        let Ok([first, again]) = tasks.get_disjoint_mut([*first, at]) else { continue };
        first.is_named |= again.is_named;
        first.is_by_id |= again.is_by_id;
        first.of_batch = first.of_batch.take().and(again.of_batch.take());
        first.passed_over = first.passed_over.take().and(again.passed_over.take());
        first.task.row = first.task.row.take().or(again.task.row.take());
    }
    let mut is_first = firsts.into_iter().enumerate().map(|(at, first)| at == first);
    tasks.retain(|_| is_first.next().unwrap_or(true));
}
