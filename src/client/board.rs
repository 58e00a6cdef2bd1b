//! The queue now, by pieces of work. The overview and the dashboard's first page both show it.
//!
//! A merge has the row of the work that it merges, and the items of a batch of agents have rows of their own.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;

use super::batch_overview::is_batched;
use super::listing::MOST_COUNTED;
use super::merge::inbox::Entry;
use super::work_state::is_piece_of_work;
use super::{BatchOverview, BatchState, Queue, TaskSummary};
use crate::agents::AGENTS;
use crate::domain::ending::Cost;
use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::domain::why::{Finding, SeenWorker};
use crate::domain::work::state::{WorkReason, WorkState};
use crate::error::Error;
use crate::report::ReportCost;
use crate::report::work::WorkSummary;
use crate::store::Run;
use crate::store::ops::{
    attempts_of, ended_work, failed_work, recent_work, stored_results, turns_of,
};

/// With more tasks of work than this, git would take too long. Only the newest are then shown, and all count as tasks.
const MAX_WORK_TASKS: u32 = 2000;

/// What [`board`] reads.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Board {
    /// The numbers of the headline.
    pub counts: BoardCounts,
    /// The live workers.
    pub workers: Vec<SeenWorker>,
    /// The work that needs its user, and then the failed commands of the last 24 hours. Newest first.
    pub needs_you: BoardList,
    /// Oldest first, with the tasks of batches.
    pub running: BoardList,
    /// The tasks whose processes are gone.
    pub interrupted: BoardList,
    /// Without the tasks that `batches` stand for.
    pub waiting: BoardList,
    /// The batches of plain commands that are unfinished or have ended in the last 24 hours, and the halted batches of work.
    pub batches: Vec<BatchState>,
    /// Whether some such batches are not listed.
    pub has_more_batches: bool,
    /// The work that is ready, and then whatever else has ended. Newest first.
    pub ended: BoardList,
}

/// The first rows of a list.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct BoardList {
    /// The rows.
    pub rows: Vec<BoardRow>,
    /// How many tasks or pieces of work the whole list has.
    pub total: usize,
}

/// Each number stops at [`MOST_COUNTED`], and includes the tasks of batches.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BoardCounts {
    /// Running tasks.
    pub running: usize,
    /// Tasks whose processes are gone.
    pub interrupted: usize,
    /// Waiting tasks.
    pub waiting: usize,
    /// Pieces of work that need their user. Those with a worktree count however old they are.
    pub needs_you: usize,
    /// Pieces of work that are ready, however old they are.
    pub ready: usize,
    /// Commands and other pieces of work that have ended in the last 24 hours.
    pub ended: usize,
    /// Those of the commands that have failed, and were not retried.
    pub failed: usize,
}

/// A piece of work, or a plain command.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct BoardRow {
    /// Its unfinished task, which may be a merge. If it has ended, its latest turn.
    pub task: Run,
    /// The turn that `task` merges, or else `task` again.
    pub turn: Run,
    /// The name and the title of the turn, the time and the cost of all turns, and the host of `task`.
    pub summary: TaskSummary,
    /// Its state.
    pub work: WorkSummary,
    /// What to type for it: its name, with its short id if the name means another task.
    pub label: String,
    /// What it is doing, if it is running and that is known.
    pub doing: Option<String>,
    /// How many waiting tasks it stands for.
    pub count: usize,
    /// Everything that decides when it starts, if it is waiting.
    pub found: Vec<Finding>,
}

/// The ended work, and which tasks of the counts it stands for.
#[derive(Default)]
struct EndedWork {
    /// Its latest turns, each with its state.
    pieces: Vec<(Run, WorkSummary)>,
    /// Its turns and merges of the last 24 hours.
    ended: Share,
    /// Those of them that are in the group `failed`.
    failed: Share,
}

#[derive(Default)]
struct Share {
    all: usize,
    outside_batches: usize,
}

impl Share {
    fn of(ids: &[String], tasks: &[Run]) -> Share {
        let ids = HashSet::<&String>::from_iter(ids);
        let outside = tasks.iter().filter(|task| ids.contains(&task.id) && !is_batched(task));
        Share { all: ids.len(), outside_batches: outside.count() }
    }
}

/// Reads up to `max_rows` rows of each list. `slots` are those of this machine.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn board(queue: &Queue, slots: &[PathBuf], max_rows: usize) -> Result<Board, Error> {
    Box::pin(queue.abridged().read_board(slots, max_rows)).await
}

impl Queue {
    async fn read_board(&self, slots: &[PathBuf], max_rows: usize) -> Result<Board, Error> {
        let since = self.window_start();
        let mut seen = self.overview_by_status(u32::try_from(max_rows).unwrap_or(u32::MAX)).await?;
        let (running, interrupted) = self.running_and_interrupted().await?;
        let entries = self.all_entries().await?;
        let waiting = self.waiting_list(&mut seen, &entries, max_rows).await?;
        let work = self.ended_work(&seen, &entries).await?;
        let counts = BoardCounts {
            running: running.len(),
            interrupted: interrupted.len(),
            ..counts_of(&seen, &work, since)
        };
        let [needs_you, ended] = self.ended_lists(&seen, work, max_rows).await?;
        let mut running = self.list_of(running, &entries, max_rows).await?;
        self.add_progress(&mut running.rows, slots).await?;
        seen.batches.retain(|state| state.batch.work.is_none() || state.batch.is_halted);
        Ok(Board {
            counts,
            workers: seen.tasks.workers,
            needs_you,
            running,
            interrupted: self.list_of(interrupted, &entries, max_rows).await?,
            waiting,
            batches: seen.batches,
            has_more_batches: seen.has_more_batches,
            ended,
        })
    }

    /// The state of all work with a worktree, as in the report.
    async fn all_entries(&self) -> Result<Vec<Entry>, Error> {
        let trees = self.read(recent_work(f64::MIN, MAX_WORK_TASKS + 1)).await?;
        if trees.is_empty() || trees.len() > MAX_WORK_TASKS as usize {
            return Ok(Vec::new());
        }
        let results = self.read(stored_results(None)).await?;
        self.entries(results, self.window_start()).await
    }

    /// The waiting tasks outside batches, and the waiting items of each batch of work. It also tallies those batches.
    async fn waiting_list(
        &self,
        seen: &mut BatchOverview,
        entries: &[Entry],
        max_rows: usize,
    ) -> Result<BoardList, Error> {
        let mut items = Vec::new();
        for state in &mut seen.batches {
            let tasks = self.tally_given(&mut state.batch, entries).await?.into_iter();
            items.extend(tasks.map(|(task, _)| task).filter(is_waiting).map(|task| (1, task)));
        }
        let total = seen.tasks.waiting_count + items.len();
        items.truncate(max_rows);
        let mut groups = std::mem::take(&mut seen.tasks.waiting);
        groups.extend(self.explained_groups(items).await?);

        let firsts = groups.iter().map(|group| group.first.clone()).collect();
        let mut rows = self.list_of(firsts, entries, groups.len()).await?.rows;
        for (row, group) in rows.iter_mut().zip(groups) {
            row.count = group.count;
            row.found = group.found;
        }
        Ok(BoardList { rows, total })
    }

    /// What needs the user, and what else has ended.
    async fn ended_lists(
        &self,
        seen: &BatchOverview,
        work: EndedWork,
        max_rows: usize,
    ) -> Result<[BoardList; 2], Error> {
        let since = self.window_start();
        let commands = seen.tasks.ended.iter().filter(|task| !is_piece_of_work(task));
        let commands = self.with_states(commands.cloned().collect(), &[]).await?;
        let recent = || commands.iter().filter(|(task, _)| end_of(task) >= since);
        let failed = recent().filter(|(task, work)| is_open_failure(task, work)).count();
        let unread_failed =
            seen.tasks.failed_count.saturating_sub(work.failed.outside_batches + failed);
        let known = work.ended.outside_batches + recent().count() + unread_failed;
        let unread_ended = seen.tasks.ended_count.saturating_sub(known);

        let mut all = [work.pieces, commands].concat();
        all.sort_with(|(a, _), (b, _)| end_of(b).total_cmp(&end_of(a)));
        let (mut problems, mut others): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|(task, work)| is_open_problem(task, work, since));
        problems.sort_on(|(task, _)| !is_piece_of_work(task));
        others.sort_on(|(_, work)| work.state != WorkState::Ready);

        let list = async |mut tasks: Vec<(Run, WorkSummary)>, unread: usize| {
            let total = tasks.len() + unread;
            tasks.truncate(max_rows);
            Ok::<_, Error>(BoardList { rows: self.board_rows(tasks).await?, total })
        };
        Ok([list(problems, unread_failed).await?, list(others, unread_ended).await?])
    }

    async fn ended_work(
        &self,
        seen: &BatchOverview,
        entries: &[Entry],
    ) -> Result<EndedWork, Error> {
        let since = self.window_start();
        let kinds = Vec::from_iter(AGENTS.iter().map(|agent| agent.name.to_owned()));
        let mut recent = Vec::new();
        let mut failed = Vec::new();
        if seen.ended_count < MOST_COUNTED as usize {
            recent = self.read(ended_work(since, kinds.clone(), MAX_WORK_TASKS + 1)).await?;
        }
        if recent.len() > MAX_WORK_TASKS as usize {
            recent.clear();
        } else if !recent.is_empty() {
            failed = self.read(failed_work(since, kinds)).await?;
        }
        let mut ids = HashSet::<String>::from_iter(recent.iter().cloned());
        let newest = seen.tasks.ended.iter().filter(|task| is_piece_of_work(task));
        ids.extend(newest.map(|task| task.id.clone()));
        let tasks = self.tasks_by_id(ids.into_iter().collect()).await?;
        let states = self.states_given(&Vec::from_iter(&tasks), entries).await?;

        let known = entries.iter().map(|entry| entry.piece.summary.clone());
        let open = known.filter(|work| is_open(work.state));
        let mut by_turn: HashMap<String, WorkSummary> =
            open.chain(states.into_values()).map(|work| (work.task.clone(), work)).collect();
        by_turn.retain(|_, work| !matches!(work.state, WorkState::Running | WorkState::Waiting));
        let turns = self.tasks_by_id(by_turn.keys().cloned().collect()).await?.into_iter();
        Ok(EndedWork {
            pieces: turns
                .filter_map(|turn| by_turn.remove(&turn.id).map(|it| (turn, it)))
                .collect(),
            ended: Share::of(&recent, &tasks),
            failed: Share::of(&failed, &tasks),
        })
    }

    async fn list_of(
        &self,
        mut tasks: Vec<Run>,
        entries: &[Entry],
        max_rows: usize,
    ) -> Result<BoardList, Error> {
        let total = tasks.len();
        tasks.truncate(max_rows);
        let rows = self.board_rows(self.with_states(tasks, entries).await?).await?;
        Ok(BoardList { rows, total })
    }

    async fn with_states(
        &self,
        tasks: Vec<Run>,
        entries: &[Entry],
    ) -> Result<Vec<(Run, WorkSummary)>, Error> {
        let states = self.states_given(&Vec::from_iter(&tasks), entries).await?;
        let with_state = |task: Run| {
            let work = states.get(&task.id).cloned().unwrap_or_default();
            (task, work)
        };
        Ok(tasks.into_iter().map(with_state).collect())
    }

    async fn board_rows(&self, tasks: Vec<(Run, WorkSummary)>) -> Result<Vec<BoardRow>, Error> {
        if tasks.is_empty() {
            return Ok(Vec::new());
        }
        let merges = tasks.iter().filter(|(task, _)| task.is_merge());
        let merged = self.tasks_by_id(merges.map(|(_, work)| work.task.clone()).collect()).await?;
        let all = Vec::from_iter(tasks.iter().map(|(task, _)| task).chain(&merged));
        let summaries = self.summaries(all.iter().copied()).await?;
        let ids = HashSet::<&String>::from_iter(all.iter().map(|task| &task.id));
        let outnamed = self.outnamed(ids.into_iter().cloned().collect()).await?;

        let seconds = self.seconds_of_turns(&all).await?;

        let row = |(task, work): &(Run, WorkSummary)| {
            let turn = merged.iter().find(|turn| task.is_merge() && turn.id == work.task);
            let turn = turn.unwrap_or(task);
            let own = summaries.get(&task.id).cloned().unwrap_or_default();
            let mut usage = own.usage;
            let others =
                seconds.get(&turn.id).into_iter().flatten().filter(|(id, _)| *id != task.id);
            usage.total_seconds =
                others.map(|(_, seconds)| *seconds).chain(usage.total_seconds).reduce(|a, b| a + b);
            let summary = TaskSummary {
                started_at: own.started_at,
                usage,
                host: own.host,
                is_remote: own.is_remote,
                is_interrupted: own.is_interrupted,
                ..summaries.get(&turn.id).cloned().unwrap_or_default()
            };
            let label = match &summary.name {
                Some(name) if outnamed.contains(&turn.id) => format!("{name} {}", summary.short_id),
                Some(name) => name.clone(),
                None => summary.short_id.clone(),
            };
            BoardRow {
                task: task.clone(),
                turn: turn.clone(),
                summary,
                work: work.clone(),
                label,
                doing: None,
                count: 1,
                found: Vec::new(),
            }
        };
        Ok(tasks.iter().map(row).collect())
    }

    /// For each task of a piece of work, how long the ended attempts of each turn of that work have run.
    async fn seconds_of_turns(
        &self,
        tasks: &[&Run],
    ) -> Result<HashMap<String, Vec<(String, f64)>>, Error> {
        let ids = Vec::from_iter(tasks.iter().filter(|it| it.is_work()).map(|it| it.id.clone()));
        if ids.is_empty() {
            return Ok(HashMap::new());
        }
        let turns = self.read(turns_of(ids.clone())).await?;
        let all = HashSet::<&String>::from_iter(ids.iter().flat_map(|id| turns.of(id)));
        let attempts = self.read(attempts_of(all.into_iter().cloned().collect())).await?;
        let seconds = |turn: &String| Some((turn.clone(), attempts.get(turn)?.seconds?));
        Ok(ids.iter().map(|id| (id.clone(), turns.of(id).filter_map(seconds).collect())).collect())
    }

    async fn add_progress(&self, rows: &mut [BoardRow], slots: &[PathBuf]) -> Result<(), Error> {
        let tasks = Vec::from_iter(rows.iter().map(|row| &row.task));
        let mut found = self.progress_of(slots, &tasks).await?;
        for row in rows {
            let progress = found.remove(&row.task.id).unwrap_or_default();
            let stage = match row.work.reason {
                WorkReason::Merge => Some("merging"),
                WorkReason::Repair => Some("repairing its merge"),
                WorkReason::Revert => Some("discarding"),
                _ => None,
            };
            // The output of a merge is mostly our own, and says less than that.
            let words = progress.words.filter(|_| progress.is_phase || !row.task.is_merge());
            let parts = stage.map(str::to_owned).into_iter().chain(words);
            row.doing = parts.reduce(|stage, words| format!("{stage}: {words}"));
            if let Some(reported) = progress.cost {
                let stored = row.summary.total_cost.unwrap_or_default();
                row.summary.total_cost = Some(with_reported(stored, reported));
            }
        }
        Ok(())
    }
}

/// The counts of waiting and ended work. `since` is the start of the last 24 hours.
fn counts_of(seen: &BatchOverview, work: &EndedWork, since: f64) -> BoardCounts {
    let count = |state| work.pieces.iter().filter(|(_, work)| work.state == state).count();
    let closed =
        work.pieces.iter().filter(|(turn, it)| !is_open(it.state) && end_of(turn) >= since);
    // If the tasks of the work were too many to read, they stay in the count.
    let closed = closed.count().min(work.ended.all);
    BoardCounts {
        waiting: seen.waiting_count,
        needs_you: count(WorkState::NeedsYou),
        ready: count(WorkState::Ready),
        ended: seen.ended_count.saturating_sub(work.ended.all) + closed,
        failed: seen.failed_count.saturating_sub(work.failed.all),
        ..BoardCounts::default()
    }
}

/// Whether a command is in the group `failed`.
fn is_open_failure(task: &Run, work: &WorkSummary) -> bool {
    let has_failed = matches!(task.state(), Some(Status::Failed | Status::TimedOut));
    has_failed && work.state == WorkState::NeedsYou
}

/// Whether the user has still to deal with work in this state.
fn is_open(state: WorkState) -> bool {
    matches!(state, WorkState::NeedsYou | WorkState::Ready)
}

/// Nothing marks a plain command as dealt with, so its problem counts only for a day.
fn is_open_problem(task: &Run, work: &WorkSummary, since: f64) -> bool {
    work.state == WorkState::NeedsYou && (is_piece_of_work(task) || end_of(task) >= since)
}

fn is_waiting(task: &Run) -> bool {
    !task.has_ended() && task.state() != Some(Status::Running)
}

fn end_of(task: &Run) -> f64 {
    task.updated_at.unwrap_or(task.created_at)
}

/// Adds what a running attempt has reported. The total of a session already includes its earlier attempts.
fn with_reported(stored: ReportCost, reported: Cost) -> ReportCost {
    let tokens = if reported.is_of_session { i64::max } else { i64::saturating_add };
    let dollars = |a: f64, b: f64| if reported.is_of_session { a.max(b) } else { a + b };
    ReportCost {
        usd: stored.usd.into_iter().chain(reported.usd).reduce(dollars),
        input_tokens: tokens(stored.input_tokens, reported.input_tokens),
        output_tokens: tokens(stored.output_tokens, reported.output_tokens),
        ..stored
    }
}
