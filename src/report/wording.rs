//! The sentences of a report. The text, the Markdown and the page differ only in their layout.

use super::batch::BatchSection;
use super::phrases::{at_least, dollars, grouped};
use super::work::outdated_check;
use super::{
    CheckResult, ClosedLimit, KeptWorktree, Report, ReportCost, ReportedBranch, ReportedTask,
    RunningTask, SetAsideBranch, WaitingTasks,
};
use crate::domain::agent_outcome::AgentOutcome;
use crate::domain::describe::quoted;
use crate::domain::isolation::Isolation;
use crate::domain::merge::MERGED_PREFIX;
use crate::domain::missed::MissedCause;
use crate::domain::model_limit::is_of_known_model;
use crate::domain::notation::{length_in_words, size_in_words};
use crate::domain::stored_text::{has_reopening, spawn_error};
use crate::domain::timestamp;
use crate::domain::words::{plural, short_id};
use crate::domain::work::advice::Step;
use crate::domain::work::evidence::PlantedTest;
use crate::domain::work::state::{WorkReason, WorkState};

/// Something other than the outcome of a task that needs attention.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Notice {
    /// The subject of the notice.
    pub subject: NoticeSubject,
    /// The subject in words, such as `limit claude`.
    pub label: String,
    /// What is wrong and what to do. Commands are between backticks.
    pub text: String,
}

/// What a [`Notice`] is about.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum NoticeSubject {
    /// The task with this id.
    Task(String),
    /// A limit.
    Limit,
    /// A schedule.
    Schedule,
    /// The batch with this id.
    Batch(String),
    /// A GPU of a worker.
    Gpu,
}

impl Report {
    pub(crate) fn with_headline(self) -> Report {
        let counts = self.counts;
        let mut states = self.states.clone();
        let with_branch = self.states.total();
        states.add(WorkState::Done, (counts.done + counts.still_open).saturating_sub(with_branch));
        states.add(WorkState::NeedsYou, self.attention_count());
        // Their merges and replies are counted as tasks below.
        states.remove(WorkState::Running);
        states.remove(WorkState::Waiting);
        let mut parts = states.in_words();
        if counts.done + counts.attention + counts.cancelled + counts.superseded == 0 {
            parts.insert(0, "no tasks ended".into());
        }
        let listed_elsewhere = self.cancelled.len() - self.cancelled_work().len()
            + self.batches.iter().map(|batch| batch.cancelled_replies).sum::<usize>();
        let others = [
            (counts.cancelled.saturating_sub(listed_elsewhere), "cancelled"),
            (counts.running, "running"),
            (self.interrupted, "interrupted"),
            (counts.waiting.saturating_sub(self.interrupted), "waiting"),
        ];
        let others = others.iter().filter(|(count, _)| *count > 0);
        parts.extend(others.map(|(count, words)| format!("{count} {words}")));
        if parts.is_empty() {
            parts.push(WorkState::Done.counted(0));
        }
        let mut cost = self.cost_in_words().map(|cost| format!(" · {cost}")).unwrap_or_default();
        cost.extend(
            self.quotas.iter().map(|quota| format!(" · {}: {}", quota.name, quota.in_words())),
        );
        Report {
            headline: format!("Since {}: {}{cost}", self.time(self.since), parts.join(", ")),
            ..self
        }
    }

    /// How many things need attention: ended tasks, reasons that block tasks, closed limits, GPUs, missed schedules and kept worktrees.
    pub fn attention_count(&self) -> usize {
        // A task whose commit failed counts once.
        let counted =
            |tree: &&KeptWorktree| self.attention.iter().any(|task| task.id == tree.task_id);
        let trees = self
            .counts
            .kept_worktrees
            .saturating_sub(self.kept_worktrees.iter().filter(counted).count());
        self.counts.attention
            + self.blocked.len()
            + self.closed_limits.len()
            + self.set_aside_gpus.len()
            + self.missed_runs.len()
            + trees
    }

    /// Describes the batches with failures, and the blocked tasks, closed limits, GPUs, missed runs and kept worktrees.
    pub fn notices(&self) -> Vec<Notice> {
        let blocked = self.blocked.iter().map(|tasks| Notice {
            subject: NoticeSubject::Task(tasks.task_id.clone()),
            label: tasks.label.clone(),
            text: match tasks.count {
                ..=1 => format!("cannot start: {}", tasks.reason),
                count => format!("and {} more cannot start: {}", count - 1, tasks.reason),
            },
        });
        let missed = self.missed_runs.iter().map(|runs| Notice {
            subject: NoticeSubject::Schedule,
            label: format!("schedule {}", runs.schedule),
            text: runs.in_words(self.until, &self.zone)
                + &match runs.cause {
                    MissedCause::Overdue => "; run `leasehold start`".into(),
                    MissedCause::Overlap => String::new(),
                    _ => {
                        format!("; `leasehold schedule run {}` runs it now", quoted(&runs.schedule))
                    }
                },
        });
        let limits = self.closed_limits.iter().map(|limit| self.limit_notice(limit));
        let batches = self.batches_in(BatchSection::Attention).map(|batch| Notice {
            subject: NoticeSubject::Batch(batch.id.clone()),
            label: batch.name.clone(),
            text: batch
                .failures_in_words()
                .fold(batch.in_words(), |text, failure| format!("{text} · {failure}")),
        });
        let gpus = self.set_aside_gpus.iter().map(|gpu| Notice {
            subject: NoticeSubject::Gpu,
            label: format!("GPU {}", gpu.id),
            text: format!("on {}, {}", gpu.host, gpu.reason),
        });
        batches
            .chain(gpus)
            .chain(blocked)
            .chain(limits)
            .chain(missed)
            .chain(self.kept_worktrees.iter().map(worktree_notice))
            .collect()
    }

    fn limit_notice(&self, limit: &ClosedLimit) -> Notice {
        let mut text = "closed".to_owned();
        text.extend(limit.opens_at.map(|at| format!(" until {}", self.time(at))));
        text.extend(limit.reason.iter().map(|reason| format!(": {reason}")));
        // The reasons of an account problem, a quota and a merge have their own advice.
        let is_held = self.quotas.iter().any(|it| it.name == limit.name && it.hold().is_some());
        let has_advice = |why: &String| has_reopening(why) || why.contains(MERGED_PREFIX);
        if !is_held && !limit.reason.as_ref().is_some_and(has_advice) {
            text += &format!("; `leasehold limit open {}` opens it now", quoted(&limit.name));
        }
        if is_of_known_model(&limit.name) {
            text += ", and `leasehold edit TASK --model NAME` gives a task another model";
        }
        Notice { subject: NoticeSubject::Limit, label: format!("limit {}", limit.name), text }
    }

    /// Says what the lists of tasks that need attention and of kept worktrees leave out.
    pub fn omitted_attention(&self) -> Option<String> {
        let tasks =
            self.outside_batches(|counts| counts.attention).saturating_sub(self.attention.len());
        let trees = self.counts.kept_worktrees.saturating_sub(self.kept_worktrees.len());
        let parts = [(tasks, "more task"), (trees, "more kept worktree")];
        let parts: Vec<String> = parts
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, noun)| plural(*count, noun))
            .collect();
        (!parts.is_empty()).then(|| format!("and {}", parts.join(" and ")))
    }

    /// How many running or waiting tasks the lists leave out.
    pub fn omitted_unfinished(&self) -> usize {
        let listed =
            self.running.len() + self.waiting.iter().map(|tasks| tasks.count).sum::<usize>();
        self.outside_batches(|counts| counts.running + counts.waiting).saturating_sub(listed)
    }

    /// Explains why some tasks are in no list.
    pub fn superseded_in_words(&self) -> Option<String> {
        match self.counts.superseded {
            0 => None,
            1 => Some("Not listed: 1 task that was retried or replied to.".into()),
            count => Some(format!("Not listed: {count} tasks that were retried or replied to.")),
        }
    }

    /// The remarks below the lists. An ordinary report has none.
    pub fn footnotes(&self) -> Vec<String> {
        let set_aside = self.set_aside_branches.iter().map(|old| {
            let SetAsideBranch { repository, branch, reference } = old;
            format!("{branch} in {repository} has left out your commit {reference:.10}, which no longer fitted its base. `git cherry-pick {reference:.10}` brings it back.")
        });
        set_aside.collect()
    }

    fn time(&self, at: f64) -> String {
        timestamp::in_words(at, self.until, &self.zone)
    }
}

fn worktree_notice(tree: &KeptWorktree) -> Notice {
    let mut text = format!("worktree kept in {}", tree.path);
    text.extend(tree.is_on_other_host.then(|| format!(" on {}", tree.host)));
    text.extend(tree.bytes.map(|bytes| format!(" ({})", size_in_words(bytes))));
    text.extend(tree.reason.iter().map(|reason| format!(": {reason}")));
    let id = short_id(&tree.task_id);
    let effect = if tree.is_committed {
        "deletes it, with everything in it that is on no branch"
    } else {
        "tries the commit again, and then deletes it"
    };
    text += &format!("; `leasehold prune {id} --worktrees` {effect}");
    Notice { subject: NoticeSubject::Task(tree.task_id.clone()), label: tree.label.clone(), text }
}

impl ReportCost {
    /// Such as `$0.84`, `at least $4.12`, or `12 300 tokens` without a price. Nothing if no agent ran.
    pub fn in_words(&self) -> Option<String> {
        let amount = match (self.usd, self.input_tokens.saturating_add(self.output_tokens)) {
            (Some(usd), _) => dollars(usd),
            (None, 0) => return self.is_partial.then(|| "cost unknown".into()),
            (None, tokens) => format!("{} tokens", grouped(tokens)),
        };
        Some(at_least(self.is_partial, amount))
    }
}

impl ReportedBranch {
    /// Where the reader finds the work. It is the branch, unless that is gone, not imported, or in another repository.
    pub fn branch_in_words(&self) -> Option<&str> {
        self.place.as_deref().or(self.branch.as_deref())
    }

    /// Such as `+14 −3`, `no changes` or `not committed`.
    pub fn change_in_words(&self) -> String {
        match (self.is_committed, &self.branch, self.insertions + self.deletions) {
            (false, ..) => "not committed".into(),
            (true, None, _) => "no changes".into(),
            // Binary files and renames have no lines.
            (true, Some(_), 0) => plural(self.files as usize, "file"),
            (true, Some(_), _) => format!("+{} −{}", self.insertions, self.deletions),
        }
    }
}

impl ReportedTask {
    /// Whether its agent has asked a question or is blocked, and still waits for the reply.
    pub fn needs_reply(&self) -> bool {
        self.work.state == WorkState::NeedsYou
            && self.agent_outcome.is_some_and(AgentOutcome::needs_reply)
    }

    /// Why it needs its user or was cancelled, with its denied tools. A question is left to the answer.
    pub fn problem(&self) -> Option<String> {
        let problem = match self.work.state {
            WorkState::NeedsYou => &self.work.brief,
            _ if self.status == "cancelled" => self.reason.as_ref()?,
            _ if self.work.has_doubts => &self.work.brief,
            _ => return None,
        };
        let is_told = self.status == "completed" || self.needs_reply() || self.work.is_rechecked;
        if self.denied_tools.is_empty() || is_told {
            return Some(problem.clone());
        }
        Some(format!("{problem}; denied: {}", self.denied_tools.join(", ")))
    }

    /// The commands to type next, each with its purpose if it would mislead without. A plain command that has failed gets none, and
    /// neither does a result whose heading or branch says how to take it.
    pub fn advice(&self) -> Vec<(String, Option<&'static str>)> {
        let is_stuck = self.work.state == WorkState::NeedsYou
            && (self.title.is_some() || self.worktree.is_some());
        let is_astray = self.work.reason == WorkReason::NotImported
            || self.stuck_tasks > 0
            || self.work.reason == WorkReason::BaseGone && !self.work.is_in_merged_branch;
        let name = quoted(self.label.rsplit(' ').next().unwrap_or_default());
        let steps = self.work.steps.iter().filter(|_| is_stuck || is_astray);
        let advice =
            |step: &Step| (step.command(&name), step.has_condition().then(|| step.purpose()));
        steps.map(advice).collect()
    }

    /// Such as `2 items wait for this`, if any do.
    pub fn followers_in_words(&self) -> Option<String> {
        let verb = if self.stuck_tasks == 1 { "waits" } else { "wait" };
        (self.stuck_tasks > 0)
            .then(|| format!("{} {verb} for this", plural(self.stuck_tasks, "item")))
    }

    /// What the sandbox may have to do with a failed check.
    pub(super) fn hint(&self) -> Option<&'static str> {
        match (self.isolation, self.work.reason) {
            (Isolation::Full, WorkReason::RedBase) => Some(
                "Its check ran with `isolate = true`, and may need \"files\" for a database or a download.",
            ),
            (Isolation::Strict, WorkReason::RedBase | WorkReason::CheckFailed) => Some(
                "If its check lacks a file or a variable of yours, merge it with --check-path or --check-env. That may pay for repairs.",
            ),
            _ => None,
        }
    }

    /// The duration, the cost, and notes such as `check passed`. Each may be empty.
    pub fn facts(&self) -> [String; 3] {
        let is_plain_pass =
            self.check == Some(CheckResult::Passed) && self.unusual_pass().is_none();
        let notes = is_plain_pass.then(|| "check passed".into()).into_iter().chain(self.remarks());
        [
            self.seconds.map(duration).unwrap_or_default(),
            self.total_cost.unwrap_or(self.cost).in_words().unwrap_or_default(),
            self.turn_in_words().into_iter().chain(notes).collect::<Vec<_>>().join(", "),
        ]
    }

    fn turn_in_words(&self) -> Option<String> {
        let reply = self.reply_to.as_ref().map(|_| "reply");
        reply.or(self.retry_of.as_ref().map(|_| "retry")).map(Into::into)
    }

    /// Whether its merge has stopped.
    fn has_obstacle(&self) -> bool {
        self.result.as_ref().is_some_and(|it| it.problem.is_some() && it.merge_task.is_some())
    }

    /// How its check has passed, if not at once and with the other results.
    fn unusual_pass(&self) -> Option<String> {
        if self.check != Some(CheckResult::Passed) {
            return None;
        }
        if self.has_obstacle() {
            return Some("check passed alone".into());
        }
        self.diagnosis.as_ref().filter(|it| it.is_pass()).map(|it| it.in_words())
    }

    /// What sets it apart from a result whose check has simply passed.
    pub(super) fn remarks(&self) -> Vec<String> {
        let has_untold_failure = self.check == Some(CheckResult::Failed)
            && self.needs_reply()
            && self.red_base.is_none()
            && !self.work.is_rechecked;
        let mut notes = Vec::from_iter(self.unusual_pass());
        notes.extend(has_untold_failure.then(|| "check failed".into()));
        let has_passed_later = self.work.is_rechecked && !self.has_obstacle();
        notes.extend(has_passed_later.then(|| "check passed in its merge".into()));
        notes.extend(self.evidence_in_words());
        let has_passed = self.check == Some(CheckResult::Passed);
        notes.extend(outdated_check(&self.work).filter(|_| has_passed).map(Into::into));
        notes.extend(self.host.iter().filter(|_| self.is_remote).map(|host| format!("on {host}")));
        if let Some(result) = self.result.as_ref().filter(|result| result.problem.is_none()) {
            notes.extend((result.repairs > 0).then(|| plural(result.repairs, "repair")));
        }
        // The heading of a merged branch says where its results are, and the branch's column what is not imported.
        let is_evident = !self.work.has_warnings
            && matches!(
                self.work.reason,
                WorkReason::InMergedBranch | WorkReason::NotImported | WorkReason::OnOwnBranch
            );
        if self.work.note().is_some() && !is_evident && self.problem().is_none() {
            notes.push(self.work.brief.clone());
        }
        notes
    }

    /// What its tests prove, unless its problem says that already, or nobody wants the work.
    fn evidence_in_words(&self) -> Option<String> {
        let words = self.work.evidence.as_ref()?.in_words()?;
        let is_told = self.work.evidence.as_ref()?.planted_test == PlantedTest::Passes
            && self.status == "completed"
            && self.problem().is_some();
        (!is_told && self.work.state != WorkState::Dropped).then_some(words)
    }

    /// Why the old tests fail on work that is [marked](super::work::WorkSummary::is_marked), and not yet taken.
    pub fn old_failure(&self) -> Option<&str> {
        let is_open = self.work.is_marked() && self.work.state != WorkState::Taken;
        self.work.evidence.as_ref().filter(|_| is_open)?.old_failure.as_deref()
    }

    /// The output, unless the reason already says all of it.
    pub fn further_output(&self) -> &[String] {
        match (&self.output[..], &self.reason) {
            _ if self.work.is_rechecked || self.work.is_settled() => &[],
            ([line], Some(reason)) if reason.contains(spawn_error(line).unwrap_or(line).trim()) => {
                &[]
            }
            (lines, _) => lines,
        }
    }

    /// The command, if nothing else says what the task was.
    pub fn unnamed_command(&self) -> Option<&str> {
        (self.name.is_none() && self.title.is_none()).then_some(&self.command)
    }
}

impl RunningTask {
    /// Such as `running for 12 min`.
    pub fn in_words(&self) -> String {
        let mut words = "running".to_owned();
        words.extend(self.seconds.map(|seconds| format!(" for {}", duration(seconds))));
        words.extend(self.host.iter().filter(|_| self.is_remote).map(|host| format!(" on {host}")));
        words.extend(self.title.iter().map(|title| format!(": {title}")));
        words
    }
}

impl WaitingTasks {
    /// Such as `and 3 more: no worker is running`. It follows the label.
    pub fn in_words(&self) -> String {
        match self.count {
            ..=1 => self.reason.clone(),
            count => format!("and {} more: {}", count - 1, self.reason),
        }
    }
}

fn duration(seconds: f64) -> String {
    if seconds < 1.0 { "<1 s".into() } else { length_in_words(seconds) }
}
