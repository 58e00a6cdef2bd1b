//! Gathers the facts about pieces of work from the store and from git, and has their state [decided](decide).

use std::collections::{HashMap, HashSet};

use super::Queue;
use super::listing::MOST_COUNTED;
use super::merge::git_facts::Answer;
use super::merge::inbox::{Entry, Piece};
use crate::agents::{AGENTS, Agent};
use crate::domain::batch::Batch;
use crate::domain::kinds::launched;
use crate::domain::merge::{MergeRequest, TaskResult, merged_branch};
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::work::advice::{Branches, Destination, Hindrance, Means, next_steps};
use crate::domain::work::facts::{Facts, Location, MergeOutcome, Role, Unfinished};
use crate::domain::work::released;
use crate::domain::work::state::{WorkReason, WorkState, decide};
use crate::domain::worktree::TARGET;
use crate::error::Error;
use crate::report::work::{Details, WorkSummary};
use crate::store::Run;
use crate::store::ops::{
    StoredResult, StoredTurns, discarded_among, failed_work, recent_work, retried_among,
    stored_results, stored_turns, turns_of, unanswered,
};

/// A larger batch is described by the statuses of its tasks, since git would take too long.
const MAX_PIECES: u32 = 500;

/// Whether screens show the state of a task's work in place of its status: it has a worktree or a coding agent, or is a merge.
pub fn is_piece_of_work(task: &Run) -> bool {
    task.execution_target.as_deref() == Some(TARGET)
        || task.is_merge()
        || Agent::named(&task.action_kind).is_some()
}

impl Queue {
    /// Returns where the work of each of these tasks stands, by the id of the task. It asks git about those with a branch.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::{NewTask, Queue};
    /// use leasehold::client::WorkState;
    ///
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let id = queue.submit(NewTask::agent("say hi")).await?;
    /// let states = queue.work_states([&queue.task(&id).await?]).await?;
    /// assert_eq!(states[&id].state, WorkState::Waiting);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read. If git fails, the state is [unknown](super::WorkState::Unknown).
    pub async fn work_states<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<HashMap<String, WorkSummary>, Error> {
        Box::pin(self.abridged().states_given(&Vec::from_iter(tasks), &[])).await
    }

    /// As [`Queue::work_states`], but git is not asked again about the `known` results.
    pub(super) async fn states_given(
        &self,
        tasks: &[&Run],
        known: &[Entry],
    ) -> Result<HashMap<String, WorkSummary>, Error> {
        let work_ids = self.work_ids(tasks).await?;
        // A report does not search the base for an old result whose branch is gone, although it may be taken.
        let known = Vec::from_iter(known.iter().filter(|it| it.location() != Location::Deleted));
        let mut missing: HashSet<&String> = work_ids.values().collect();
        for entry in &known {
            missing.remove(&entry.stored.tree.tree_id);
        }
        let mut asked = Vec::new();
        if !missing.is_empty() {
            let tree_ids = missing.into_iter().cloned().collect();
            let results = self.read(stored_results(Some(tree_ids))).await?;
            asked = self.entries(results, f64::NEG_INFINITY).await?;
        }
        let entries = Vec::from_iter(known.into_iter().chain(&asked));
        Box::pin(self.states_among(tasks, &work_ids, &entries)).await
    }

    /// As [`Queue::work_states`], for one task.
    ///
    /// # Errors
    /// As [`Queue::work_states`].
    pub async fn work_state(&self, task: &Run) -> Result<WorkSummary, Error> {
        Ok(self.work_states([task]).await?.remove(&task.id).unwrap_or_default())
    }

    /// Counts the [work of a batch](Batch::work) by its states, and returns the task and the state of each row. A batch of plain
    /// commands, or of more than 500 tasks, stays as it is and returns none.
    ///
    /// # Errors
    /// As [`Queue::work_states`].
    pub async fn tally_work(&self, batch: &mut Batch) -> Result<Vec<(Run, WorkSummary)>, Error> {
        Box::pin(self.tally_given(batch, &[])).await
    }

    /// As [`Queue::tally_work`], but git is not asked again about the `known` results.
    pub(super) async fn tally_given(
        &self,
        batch: &mut Batch,
        known: &[Entry],
    ) -> Result<Vec<(Run, WorkSummary)>, Error> {
        let queue = self.abridged();
        let (first, others) = queue.first_tasks(batch, &[], 1).await?;
        if !first.iter().any(is_piece_of_work) || others >= MAX_PIECES as usize {
            return Ok(Vec::new());
        }
        let (tasks, _) = queue.first_tasks(batch, &[], MAX_PIECES).await?;
        let mut states = queue.states_given(&Vec::from_iter(&tasks), known).await?;
        batch.work = Some(states.values().map(|work| work.state).collect());
        Ok(tasks
            .into_iter()
            .filter_map(|task| states.remove(&task.id).map(|it| (task, it)))
            .collect())
    }

    /// Counts the recent pieces of work that need their user, and the tasks of the group `failed` that those stand for. Too much
    /// work is not counted.
    pub(super) async fn count_needing_user(
        &self,
        failed_count: usize,
    ) -> Result<(usize, usize), Error> {
        if failed_count >= MOST_COUNTED as usize {
            return Ok((0, 0));
        }
        let since = self.window_start();
        let kinds = AGENTS.iter().map(|agent| agent.name.to_owned()).collect();
        let failed = self.read(failed_work(since, kinds)).await?;
        let mut ids: HashSet<String> =
            self.read(recent_work(since, MAX_PIECES + 1)).await?.into_iter().collect();
        ids.extend(failed.iter().cloned());
        if ids.is_empty() || ids.len() > MAX_PIECES as usize {
            return Ok((0, 0));
        }
        let tasks = self.abridged().tasks_by_id(ids.into_iter().collect()).await?;
        let states = self.work_states(&tasks).await?.into_values();
        let stuck = states.filter(|work| work.state == WorkState::NeedsYou);
        Ok((stuck.map(|work| work.task).collect::<HashSet<_>>().len(), failed.len()))
    }

    /// Those of these tasks whose work is ready, taken or being merged. Too many are not searched.
    pub(super) async fn accepted_among(&self, ids: Vec<String>) -> Result<HashSet<String>, Error> {
        if ids.is_empty() || ids.len() > MAX_PIECES as usize {
            return Ok(HashSet::new());
        }
        let states = self.work_states(&self.abridged().tasks_by_id(ids).await?).await?;
        let is_accepted = |work: &WorkSummary| {
            matches!(work.state, WorkState::Ready | WorkState::Taken)
                || matches!(work.reason, WorkReason::Merge | WorkReason::Repair)
        };
        Ok(states.into_iter().filter(|(_, work)| is_accepted(work)).map(|(id, _)| id).collect())
    }

    /// The ids of the tasks whose agents still wait for a reply.
    pub(super) async fn awaiting_reply(&self) -> Result<Vec<String>, Error> {
        let queue = self.abridged();
        let asking = queue.tasks_by_id(queue.read(unanswered()).await?).await?;
        let states = queue.work_states(&asking).await?;
        let is_open = |id: &String| states.get(id).is_none_or(|work| !work.is_settled());
        Ok(asking.into_iter().map(|task| task.id).filter(is_open).collect())
    }

    /// The id of the piece of work of each task that may share one with others.
    pub(super) async fn work_ids(&self, tasks: &[&Run]) -> Result<HashMap<String, String>, Error> {
        let turn_of = |task: &Run| task.merge_request().map_or(task.id.clone(), |it| it.task);
        // A rebuild says nothing about the work that lends it its settings.
        let is_step = |task: &Run| task.merge_request().map_or(task.is_work(), |it| !it.is_rebuild);
        let shared = tasks.iter().filter(|task| is_step(task));
        let turn_ids = Vec::from_iter(shared.map(|task| (task.id.clone(), turn_of(task))));
        if turn_ids.is_empty() {
            return Ok(HashMap::new());
        }
        let turns =
            self.read(turns_of(turn_ids.iter().map(|(_, id)| id.clone()).collect())).await?;
        Ok(turn_ids.iter().map(|(id, turn)| (id.clone(), turns.work_id(turn).clone())).collect())
    }

    /// The states of tasks whose worktrees, if they have any, are among `entries`.
    pub(super) async fn states_among(
        &self,
        tasks: &[&Run],
        work_ids: &HashMap<String, String>,
        entries: &[&Entry],
    ) -> Result<HashMap<String, WorkSummary>, Error> {
        let of_entry = |it: &&Entry| (it.stored.tree.tree_id.clone(), it.piece.summary.clone());
        let mut by_work: HashMap<String, WorkSummary> = entries.iter().map(of_entry).collect();
        let others = work_ids.values().filter(|id| !by_work.contains_key(*id));
        let mut turns = self.read(stored_turns(others.cloned().collect())).await?;

        // A plain command is a piece of work by itself, and so is a merge whose work was removed.
        let is_alone = |task: &&&Run| {
            let work_id = work_ids.get(&task.id);
            work_id.is_none_or(|id| !by_work.contains_key(id) && !turns.contains_key(id))
        };
        let alone = Vec::from_iter(tasks.iter().filter(is_alone));
        let ended =
            Vec::from_iter(alone.iter().filter(|it| it.has_ended()).map(|it| it.id.clone()));
        let mut retried = HashSet::new();
        let mut discarded = HashSet::new();
        if !ended.is_empty() {
            retried = self.read(retried_among(ended.clone())).await?;
            discarded = self.read(discarded_among(ended)).await?;
        }
        for task in alone {
            let own = StoredTurns {
                is_retried: retried.contains(&task.id),
                is_discarded: discarded.contains(&task.id),
                ..StoredTurns::of(task)
            };
            turns.insert(task.id.clone(), own);
        }

        let unfinished = turns.values().filter_map(|it| Some(&it.unfinished.as_ref()?.0));
        let interrupted = self.interrupted(Vec::from_iter(unfinished)).await?;
        for (id, turns) in turns {
            let is_interrupted =
                turns.unfinished.as_ref().is_some_and(|(task, _)| interrupted.contains(&task.id));
            by_work.insert(id, summary_without_branch(&turns, is_interrupted));
        }
        let state_of = |task: &&Run| {
            let shared = work_ids.get(&task.id).and_then(|id| by_work.get(id));
            Some((task.id.clone(), shared.or(by_work.get(&task.id))?.clone()))
        };
        Ok(tasks.iter().filter_map(state_of).collect())
    }

    /// Decides the state of work with a worktree. `hindrance` is that of the merged branch of its base.
    pub(super) async fn entry(
        &self,
        stored: StoredResult,
        turns: StoredTurns,
        git: Answer,
        hindrance: Option<Hindrance>,
    ) -> Result<Entry, Error> {
        let last_merge = stored.last_merge.as_ref();
        let merging = last_merge.filter(|last| !last.has_ended());
        let unfinished = merging
            .map(|last| (last, role_in_merge(last)))
            .or(turns.unfinished.as_ref().map(|(task, role)| (task, *role)));
        let is_interrupted = !self.interrupted(unfinished.map(|(task, _)| task)).await?.is_empty();
        let facts = Facts {
            unfinished: unfinished.map(|(task, role)| progress_of(task, role, is_interrupted)),
            merge: merge_outcome(&stored, &turns.latest, git.branch.location),
            location: git.branch.location,
            has_conflict: git.branch.conflict.is_some(),
            is_empty: stored.tree.is_committed && stored.tree.stat.files == 0,
            is_in_merged_branch: git.branch.rank.is_some() && !git.is_taken(),
            is_base_gone: git.is_base_gone,
            ..facts_of_turns(&turns, is_interrupted)
        };
        let decision = decide(&facts);

        let stand_in = || Destination { branch: stored.base_branch.clone(), ..Default::default() };
        let destination = git.destination.clone().unwrap_or_else(stand_in);
        let branches = stored.work.branch.clone().filter(|_| stored.tree.is_committed);
        let means = Means {
            has_lost_session: last_merge
                .into_iter()
                .chain([&turns.latest])
                .any(|it| it.grounds().is_session_lost),
            was_repaired: !stored.repair_ids.is_empty(),
            last_merge: last_merge
                .filter(|last| last.lease_attempts > 0)
                .map(|last| last.id.clone()),
            branches: branches.map(|own| Branches {
                own,
                merged: merged_branch(&stored.base_branch),
                destination: destination.clone(),
                is_of_clone: stored.tree.remote.is_some(),
                has_lost_start: git.branch.has_lost_start,
                is_extended: git.branch.is_extended,
                hindrance,
                checkout: git.checkout.clone(),
            }),
            ..means_of_turns(&turns)
        };
        let repaired = self.repaired_request(last_merge).await?;
        let evidence = turns.evidence_of(&stored.tree.head);
        let details = Details {
            turn: &turns.latest,
            last_merge,
            repaired: repaired.as_ref(),
            base_branch: &stored.base_branch,
            destination: &destination.branch,
            conflict: git.branch.conflict.as_deref(),
            rest: Some(&git.branch.rest),
            failure: git.branch.failure.as_deref(),
            has_taken_part: git.branch.has_taken_part,
            host: stored.tree.imported_host().unwrap_or(&stored.tree.host),
            git_error: git.error.as_deref(),
            evidence: evidence.as_ref(),
        };
        let asking_repair = last_merge.filter(|_| facts.merge == MergeOutcome::RepairAsks);
        let subject = asking_repair.unwrap_or(&turns.latest);
        let steps = next_steps(decision.reason, &facts, &means);
        let mut summary = details.summary(&facts, decision, steps, &subject.id);
        summary.has_later_commits = git.branch.is_extended && facts.location.is_open();

        let problem = released::result_problem(&facts, merging.is_some());
        let result = TaskResult {
            state: released::result_state(&facts, merging.is_some()),
            merged_branch: merged_branch(&stored.base_branch),
            base_branch: stored.base_branch.clone(),
            merge_task: last_merge.map(|last| last.id.clone()),
            repairs: u32::try_from(stored.repair_ids.len()).unwrap_or(u32::MAX),
            problem: problem.map(|reason| masked(&details.merge_problem(&facts, reason))),
            has_revert: merging.is_some_and(|last| role_in_merge(last) == Role::Revert),
        };
        if stored.work.branch.is_some() && stored.task.has_ended() {
            summary.result = Some(Box::new(result.clone()));
        }
        let piece = Piece { turn: turns.latest, facts, decision, summary };
        Ok(Entry { stored, git, piece, result })
    }

    /// The merge that a repair was for, if the merge queue has stopped at that repair.
    async fn repaired_request(&self, last: Option<&Run>) -> Result<Option<MergeRequest>, Error> {
        let Some(repair) = last.filter(|last| last.has_ended() && !last.is_merge()) else {
            return Ok(None);
        };
        let settings = self.settings_of(repair).await?.and_then(|stored| stored.settings.ok());
        Ok(settings.and_then(|settings| Some(*settings.options.repair?)))
    }
}

/// The state of one task by its row alone.
pub(super) fn summary_of_task(task: &Run) -> WorkSummary {
    summary_without_branch(&StoredTurns::of(task), false)
}

fn summary_without_branch(turns: &StoredTurns, is_interrupted: bool) -> WorkSummary {
    let facts = facts_of_turns(turns, is_interrupted);
    let decision = decide(&facts);
    let steps = next_steps(decision.reason, &facts, &means_of_turns(turns));
    Details::of(&turns.latest).summary(&facts, decision, steps, &turns.latest.id)
}

fn facts_of_turns(turns: &StoredTurns, is_interrupted: bool) -> Facts {
    let unfinished = turns.unfinished.as_ref();
    Facts {
        unfinished: unfinished.map(|(task, role)| progress_of(task, *role, is_interrupted)),
        has_turn_changes: turns.has_changes,
        is_retried: turns.is_retried,
        is_discarded: turns.is_discarded,
        ..turns.latest.facts()
    }
}

fn means_of_turns(turns: &StoredTurns) -> Means {
    // A command or a run of `li` may have an agent's session too, but takes no replies.
    let is_built_in = launched().any(|kind| kind == turns.latest.action_kind);
    Means {
        has_agent: turns.has_session && !is_built_in,
        is_scheduled: turns.latest.schedule_id.is_some(),
        has_lost_session: turns.latest.grounds().is_session_lost,
        has_started: turns.latest.lease_attempts > 0,
        ..Means::default()
    }
}

/// An interrupted task has no process, and waits for a worker.
fn progress_of(task: &Run, role: Role, is_interrupted: bool) -> Unfinished {
    Unfinished { role, is_running: task.state() == Some(Status::Running) && !is_interrupted }
}

fn role_in_merge(step: &Run) -> Role {
    match step.merge_request() {
        Some(request) if request.is_revert => Role::Revert,
        Some(_) => Role::Merge,
        None => Role::Repair,
    }
}

fn merge_outcome(stored: &StoredResult, turn: &Run, location: Location) -> MergeOutcome {
    let Some(last) = stored.last_merge.as_ref().filter(|last| last.has_ended()) else {
        let is_held_back = stored.is_held_back && stored.last_merge.is_none();
        return if is_held_back { MergeOutcome::HeldBack } else { MergeOutcome::NotRequested };
    };
    // A reply that has ended before it got the worktree is not in the result's chain of merges.
    let is_before_turn = turn.id != stored.task.id && last.created_at < turn.created_at;
    // A restore leaves a failed turn out, unless the merged branch had it before.
    let has_left_turn_out =
        last.merge_request().is_some_and(|it| it.only_restores) && location == Location::OwnBranch;
    match (role_in_merge(last), last.state()) {
        (Role::Repair, _) if last.needs_reply() => MergeOutcome::RepairAsks,
        (Role::Repair, _) => MergeOutcome::Stopped,
        (_, Some(Status::Cancelled)) => MergeOutcome::Cancelled,
        (Role::Revert, Some(Status::Completed)) => MergeOutcome::Reverted,
        (Role::Revert, _) => MergeOutcome::RevertFailed,
        (_, Some(Status::Completed)) if is_before_turn || has_left_turn_out => {
            MergeOutcome::NotRequested
        }
        (_, Some(Status::Completed)) => MergeOutcome::Passed,
        _ => MergeOutcome::Stopped,
    }
}

/// Leaves out the merges, repairs and earlier turns of each piece of work whose latest turn is among these tasks. An unfinished
/// turn stays, since it may wait for a reason of its own.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn one_per_work(queue: &Queue, mut tasks: Vec<Run>) -> Result<Vec<Run>, Error> {
    let states = queue.work_states(tasks.iter().filter(|task| is_piece_of_work(task))).await?;
    let listed: HashSet<String> = tasks.iter().map(|task| task.id.clone()).collect();
    let has_other_row = |task: &Run| {
        states.get(&task.id).is_some_and(|work| work.task != task.id && listed.contains(&work.task))
    };
    tasks.retain(|task| !(has_other_row(task) && (task.has_ended() || task.is_merge())));
    Ok(tasks)
}
