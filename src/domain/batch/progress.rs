//! The state of a batch.

use serde::Serialize;

use crate::domain::erased::Sort;
use crate::domain::tasks::status::Status;
use crate::domain::text::notation::length_in_words;
use crate::domain::work::state::WorkState;
use crate::domain::work::tally::WorkTally;

/// Tasks that were submitted together. Secrets in its description are masked.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Batch {
    /// The id. No task has the same.
    pub id: String,
    /// The name. Its tasks are named `NAME.1`, `NAME.2` and so on.
    pub name: String,
    /// The command or the prompt, with its placeholders.
    pub description: String,
    /// The names of the parameters.
    pub columns: Vec<String>,
    /// How many of its tasks have each status. The latest retry of a task stands for it.
    pub counts: BatchCounts,
    /// How many of its tasks may run at once.
    pub max_parallel: Option<u32>,
    /// The limit that enforces `max_parallel`. Setting its slots changes that number.
    pub limit: Option<String>,
    /// After how many failures its waiting tasks are cancelled.
    pub halt_after: Option<u32>,
    /// Whether that has happened since its latest retry.
    pub is_halted: bool,
    /// Whether it is paused.
    pub is_paused: bool,
    /// `USER@HOST` or the name of a token, if it was recorded.
    pub submitter: Option<String>,
    /// When it was submitted, in Unix seconds.
    pub created_at: f64,
    /// When its last task ended, in Unix seconds. It is set as soon as the batch has ended.
    pub ended_at: Option<f64>,
    /// An estimate of the time until its end. There is none unless some tasks have ended and others are running.
    pub seconds_left: Option<f64>,
    /// Whether its ended tasks are prompts. Those differ too much for an estimate that people can rely on.
    #[serde(skip)]
    pub(crate) has_prompts: bool,
    /// How many of its pieces of work have each state, without removed ones. [`Queue::tally_work`](crate::Queue::tally_work) sets it
    /// for a batch of coding agents or worktrees.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work: Option<WorkTally>,
}

/// The tasks of a batch by their status. Removed tasks still count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct BatchCounts {
    /// All tasks.
    pub total: usize,
    /// Queued, or waiting for a start time, a dependency or the next attempt.
    pub waiting: usize,
    /// Running.
    pub running: usize,
    /// Completed.
    pub completed: usize,
    /// Those of the completed tasks that need attention, as after killed leftover processes.
    pub attention: usize,
    /// Failed or timed out.
    pub failed: usize,
    /// Those of the failed tasks whose agents are waiting for a reply.
    pub questions: usize,
    /// Those of the failed tasks that were discarded.
    pub discarded: usize,
    /// Those of the failed tasks whose work has passed in a merge since, and how many of these are questions.
    #[serde(skip)]
    pub(crate) merged: usize,
    #[serde(skip)]
    pub(crate) merged_questions: usize,
    /// Cancelled.
    pub cancelled: usize,
    /// Expired before they started.
    pub skipped: usize,
    /// Those of the cancelled and the expired tasks that their list has withdrawn or replaced.
    #[serde(skip)]
    pub(crate) withdrawn: usize,
}

impl BatchCounts {
    pub(crate) fn add(&mut self, status: Option<Status>, count: usize) {
        self.total += count;
        *match status {
            Some(Status::Running) => &mut self.running,
            Some(Status::Completed) => &mut self.completed,
            Some(Status::Failed | Status::TimedOut) => &mut self.failed,
            Some(Status::Cancelled) => &mut self.cancelled,
            Some(Status::Skipped) => &mut self.skipped,
            _ => &mut self.waiting,
        } += count;
    }

    /// How many tasks have ended, with any outcome.
    pub fn ended(&self) -> usize {
        self.total - self.waiting - self.running
    }

    /// Whether a task was cancelled or has expired, although its list may still want it.
    pub(crate) fn has_missed_rows(&self) -> bool {
        self.cancelled + self.skipped > self.withdrawn
    }

    /// The status of the whole: queued, running, or the worst outcome once all tasks have ended.
    pub fn status(&self) -> Status {
        let if_missed = |count: usize| if self.has_missed_rows() { count } else { 0 };
        let worst_first = [
            (self.running, Status::Running),
            (self.waiting, Status::Queued),
            (self.failed, Status::Failed),
            (if_missed(self.cancelled), Status::Cancelled),
            (if_missed(self.skipped), Status::Skipped),
        ];
        let found = worst_first.into_iter().find(|(count, _)| *count > 0);
        found.map_or(Status::Completed, |(_, status)| status)
    }

    /// How many of the failed tasks the user has neither discarded nor merged. Questions are among them.
    pub fn open_failures(&self) -> usize {
        self.failed.saturating_sub(self.discarded + self.merged)
    }

    /// How many of those are questions.
    pub(crate) fn open_questions(&self) -> usize {
        self.questions.saturating_sub(self.merged_questions)
    }

    /// The status for people. Failures that the user has dealt with do not count.
    fn status_in_words(&self) -> &'static str {
        let open = BatchCounts { failed: self.open_failures(), ..*self };
        match open.status() {
            Status::Failed if self.open_questions() == open.failed => WorkState::NeedsYou.as_str(),
            Status::Completed if self.discarded == self.total => WorkState::Dropped.as_str(),
            status => status.as_str(),
        }
    }

    fn problems(&self) -> [(usize, &'static str); 6] {
        [
            (self.merged, "merged"),
            (self.open_questions(), "waiting for a reply"),
            (self.open_failures().saturating_sub(self.open_questions()), "failed"),
            (self.discarded, WorkState::Dropped.as_str()),
            (self.cancelled, "cancelled"),
            (self.skipped, "skipped"),
        ]
    }

    /// Such as `58 completed, 2 failed`.
    pub fn outcomes(&self) -> String {
        let ended = [(self.completed, "completed")].into_iter().chain(self.problems());
        let all = ended.chain([(self.running, "running"), (self.waiting, "waiting")]);
        let mut parts: Vec<String> = counted(all).collect();
        if let Some((completed, attention)) = parts.first_mut().zip(self.attention_in_words()) {
            *completed += &format!(" ({attention})");
        }
        parts.join(", ")
    }

    fn attention_in_words(&self) -> Option<String> {
        (self.attention > 0).then(|| WorkState::NeedsYou.counted(self.attention))
    }
}

fn counted(counts: impl Iterator<Item = (usize, &'static str)>) -> impl Iterator<Item = String> {
    counts.filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}"))
}

impl Batch {
    /// See [`BatchCounts::status`].
    pub fn status(&self) -> Status {
        self.counts.status()
    }

    /// The status for people: the state of its [work](Batch::work), or else the worst outcome that the user has not dealt with.
    pub fn status_in_words(&self) -> &'static str {
        match &self.work {
            Some(work) => work.state().as_str(),
            None => self.counts.status_in_words(),
        }
    }

    /// Such as `2 ready, 1 needs you`, or for plain commands `58 completed, 2 failed`.
    pub fn outcomes(&self) -> String {
        self.work_in_words().map_or_else(|| self.counts.outcomes(), |parts| parts.join(", "))
    }

    fn work_in_words(&self) -> Option<Vec<String>> {
        let work = self.work.as_ref()?;
        let removed = self.counts.total.saturating_sub(work.total());
        let mut parts = work.in_words();
        parts.extend(counted([(removed, "removed")].into_iter()));
        Some(parts)
    }

    /// Whether all of its tasks have ended.
    pub fn has_ended(&self) -> bool {
        self.status().is_terminal()
    }

    /// Such as `34/60 · 4 running · 2 failed · about 1 h 10 min left`.
    pub fn progress(&self) -> String {
        let counts = &self.counts;
        let mut parts = vec![format!("{}/{}", counts.ended(), counts.total)];
        if let Some(work) = self.work_in_words() {
            parts.extend(work);
        } else {
            parts.extend(counted(
                [(counts.running, "running")].into_iter().chain(counts.problems()),
            ));
            parts.extend(counts.attention_in_words());
        }
        parts.extend(self.is_halted.then(|| "halted".to_owned()));
        parts.extend(self.is_paused.then(|| "paused".to_owned()));
        let left = self.seconds_left.filter(|_| !self.has_prompts);
        let left = left.map(|seconds| length_in_words(seconds.max(1.0)));
        parts.extend(left.map(|left| format!("about {left} left")));
        parts.join(" · ")
    }
}

/// Estimates the time left from the `durations` of ended tasks, and from how long each running task has `elapsed`.
pub(crate) fn seconds_left(durations: &[f64], elapsed: &[f64], waiting: usize) -> Option<f64> {
    if durations.is_empty() || elapsed.is_empty() {
        return None;
    }
    let mean =
        durations.iter().map(|seconds| seconds.max(0.0)).sum::<f64>() / durations.len() as f64;
    // A task that has outlasted the mean gets a tenth more, so that the estimate does not stay at zero.
    let left = |ran: f64| (mean - ran).max(ran / 10.0);
    let mut free_in: Vec<f64> = elapsed.iter().map(|ran| left(ran.max(0.0))).collect();
    free_in.sort_with(f64::total_cmp);
    // The waiting tasks take the places of the running ones in turn, so the last of them starts in this place and round.
    let last = waiting + free_in.len() - 1;
    let end = free_in[last % free_in.len()] + (last / free_in.len()) as f64 * mean;
    Some(end.max(free_in[free_in.len() - 1]))
}

#[cfg(test)]
mod tests {
    use super::seconds_left;

    #[test]
    fn waiting_tasks_follow_the_running_ones_in_rounds() {
        assert_eq!(seconds_left(&[50.0, 70.0], &[10.0, 40.0], 0), Some(50.0));
        assert_eq!(seconds_left(&[60.0], &[10.0, 40.0], 3), Some(140.0));
        assert_eq!(seconds_left(&[60.0], &[3000.0, 40.0], 1), Some(300.0));
        assert_eq!((seconds_left(&[], &[1.0], 1), seconds_left(&[1.0], &[], 1)), (None, None));
    }
}
