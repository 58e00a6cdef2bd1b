//! Reads which turn stands for a piece of work, and what the store knows about it.

use std::collections::{HashMap, HashSet};

use super::lineage::{NOT_RETRIED, retried_among};
use super::results::{discarded_among, merges_among};
use super::tasks::tasks_with_ids;
use super::work_items::turns_of;
use super::worktrees::worktrees_in;
use crate::domain::erased::Sort;
use crate::domain::merge;
use crate::domain::status::Status;
use crate::domain::work::evidence::TestEvidence;
use crate::domain::work::facts::Role;
use crate::domain::worktree::{TARGET, Worktree};
use crate::store::engine::{Query, at_one_moment, query};
use crate::store::fragments::{Condition, Kept, NOT_DISCARDED};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{
    leasehold_conversations as conversations, leasehold_worktrees as trees, schedule_runs,
};
use crate::store::sets::Ids;

/// The turns of a piece of work.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredTurns {
    /// The latest turn that the user has asked for. A reply that was cancelled before it changed anything does not count.
    pub latest: Run,
    /// The turn or the repair that runs now, or else next.
    pub unfinished: Option<(Run, Role)>,
    /// Whether `latest` has changed a file.
    pub has_changes: bool,
    /// Whether a task outside this work is the retry of `latest`.
    pub is_retried: bool,
    pub is_discarded: bool,
    /// Whether there is an agent's session to reply in.
    pub has_session: bool,
    /// What the tests prove about the commits of all turns and repairs, oldest first.
    pub evidence: Vec<TestEvidence>,
}

impl StoredTurns {
    pub fn evidence_of(&self, commit: &str) -> Option<TestEvidence> {
        self.evidence.iter().rfind(|evidence| evidence.commit == commit).cloned()
    }

    /// For a task that is alone.
    pub fn of(task: &Run) -> StoredTurns {
        let unfinished = (!task.has_ended()).then(|| (task.clone(), Role::FirstTurn));
        StoredTurns { latest: task.clone(), unfinished, ..StoredTurns::default() }
    }
}

/// Reads the turns of each piece of work, by its id. Work whose turns were all removed is missing.
pub(crate) fn stored_turns(
    work_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, StoredTurns>> {
    query("read the turns of pieces of work", move |conn| {
        if work_ids.is_empty() {
            return Ok(HashMap::new());
        }
        at_one_moment(conn, |conn| {
            let turns = turns_of(work_ids.clone()).run(conn)?;
            let ids = Vec::from_iter(work_ids.iter().flat_map(|id| turns.of(id)).cloned());
            let tasks = tasks_with_ids(ids.clone()).run(conn)?;
            let tasks: HashMap<_, _> = tasks.iter().map(|task| (&task.id, task)).collect();
            let trees = worktrees_in(conn, Some(&work_ids))?;
            let changers = turns_with_changes(&trees);
            let repairs = merges_among(ids.clone()).run(conn)?;
            let discarded = discarded_among(ids.clone()).run(conn)?;
            let retried = retried_among(ids).run(conn)?;
            let sessions = conversations::table.select(conversations::id);
            let wanted = Ids::new(conn, &work_ids);
            let sessions: Vec<String> = Kept(sessions.filter(wanted.have("id"))).load(conn)?;
            let sessions: HashSet<String> = sessions.into_iter().collect();

            let mut found = HashMap::new();
            for id in &work_ids {
                let mut all = Vec::from_iter(turns.of(id).filter_map(|id| tasks.get(id).copied()));
                all.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
                let counts = |turn: &&&Run| {
                    let is_void =
                        turn.state() == Some(Status::Cancelled) && !changers.contains(&*turn.id);
                    !repairs.contains(&turn.id) && !is_void
                };
                let Some(&latest) = all.iter().rfind(counts).or(all.first()) else { continue };
                let role = |turn: &Run| match &turn.id {
                    turn_id if repairs.contains(turn_id) => Role::Repair,
                    turn_id if turn_id == id => Role::FirstTurn,
                    _ => Role::Reply,
                };
                // An answer is stored as the retry of its question.
                let is_answered =
                    all.iter().any(|turn| turn.chain_parent_id.as_ref() == Some(&latest.id));
                let unfinished = all.iter().find(|turn| !turn.has_ended());
                let turns = StoredTurns {
                    latest: latest.clone(),
                    unfinished: unfinished.map(|&turn| (turn.clone(), role(turn))),
                    has_changes: changers.contains(&*latest.id),
                    is_retried: retried.contains(&latest.id) && !is_answered,
                    is_discarded: discarded.contains(&latest.id),
                    has_session: sessions.contains(id),
                    evidence: all.iter().filter_map(|turn| Some(*turn.grounds().tests?)).collect(),
                };
                found.insert(id.clone(), turns);
            }
            Ok(found)
        })
    })
}

/// The ids of the tasks that have moved their branch. `trees` are oldest first.
fn turns_with_changes(trees: &[Worktree]) -> HashSet<&str> {
    let mut heads = HashMap::new();
    let mut changers = HashSet::new();
    for tree in trees {
        let before = heads.insert(&tree.tree_id, &tree.head);
        if tree.head != tree.base && before != Some(&tree.head) {
            changers.insert(tree.task_id.as_str());
        }
    }
    changers
}

/// Lists the ids of the tasks with a worktree or of these kinds that are in the group `failed`, as of `since`.
pub(crate) fn failed_work(since: f64, kinds: Vec<String>) -> impl Query<Output = Vec<String>> {
    query("find the failed work", move |conn| {
        use schedule_runs::dsl;
        dsl::schedule_runs
            .select(dsl::id)
            .filter(Condition(
                "status IN ('failed', 'timed_out') AND status NOT IN ('queued', 'running')",
            ))
            .filter(dsl::updated_at.ge(since))
            .filter(dsl::execution_target.eq(TARGET).or(dsl::action_kind.eq_any(&kinds)))
            .filter(Condition(NOT_RETRIED))
            .filter(Condition(NOT_DISCARDED))
            .load(conn)
    })
}

/// Lists the ids of the merges, and of the tasks with a worktree or of these kinds, that have ended since this time.
pub(crate) fn ended_work(
    since: f64,
    mut kinds: Vec<String>,
    limit: u32,
) -> impl Query<Output = Vec<String>> {
    kinds.push(merge::KIND.into());
    query("find the ended work", move |conn| {
        use schedule_runs::dsl;
        dsl::schedule_runs
            .select(dsl::id)
            .filter(Condition(
                "status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled') AND status NOT IN ('queued', 'running')",
            ))
            .filter(dsl::updated_at.ge(since))
            .filter(dsl::execution_target.eq(TARGET).or(dsl::action_kind.eq_any(&kinds)))
            .limit(limit.into())
            .load(conn)
    })
}

/// Lists the ids of all tasks with a worktree, without merges.
pub(crate) fn tasks_with_worktree() -> impl Query<Output = Vec<String>> {
    query("find the tasks with a worktree", |conn| {
        use schedule_runs::dsl;
        dsl::schedule_runs
            .select(dsl::id)
            .filter(dsl::execution_target.eq(TARGET))
            .filter(dsl::action_kind.ne(merge::KIND))
            .load(conn)
    })
}

/// Lists the ids of the tasks whose worktree has changed since this time.
pub(crate) fn recent_work(since: f64, limit: u32) -> impl Query<Output = Vec<String>> {
    query("find the recent work", move |conn| {
        let recent = trees::table.filter(trees::updated_at.ge(since));
        recent.select(trees::task_id).limit(limit.into()).load(conn)
    })
}
