//! What `why` prints for people. The first line is the answer.

use leasehold::Queue;
use leasehold::client::{WorkReason, WorkState, WorkSummary};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::ending::start_failure;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::Finding;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::Run;
use leasehold::internal::{
    Explanation, FailedCheck, advice_for, doings, failed_check, open_failures, unfinished_task,
};
use leasehold::types::Batch;

use super::Why;
use crate::cli::args::environment;
use crate::cli::output::batch;
use crate::cli::output::failure::Failure;
use crate::cli::output::work::name_for;
use crate::view::tasks::outcome_of;
use crate::view::work::shows_state;

impl Why {
    /// Explains the whole piece of work, since the task may have ended while its merge or a reply has not.
    pub(super) async fn answer(&self, queue: &Queue, task: &Run) -> Result<Vec<String>, Failure> {
        let work = queue.work_state(task).await?;
        let name = queue.names(std::slice::from_ref(&task.id)).await?.into_values().next();
        let name = name.unwrap_or_else(|| format!("task {}", short_id(&task.id)));
        match unfinished_task(queue, task).await? {
            Some(unfinished) => self.of_unfinished(queue, &name, &unfinished, &work).await,
            None => self.of_ended(queue, &name, task, &work).await,
        }
    }

    async fn of_unfinished(
        &self,
        queue: &Queue,
        name: &str,
        task: &Run,
        work: &WorkSummary,
    ) -> Result<Vec<String>, Failure> {
        let mut found = queue.why(&task.id).await?;
        found.extend(self.on_this_machine(queue, task).await?);
        let is_running = task.state() == Some(Status::Running);
        let has_setback = task.lease_attempts > 0 && !is_running;
        let setback = task.status_reason_summary.as_deref().filter(|_| has_setback).map(masked);
        let Explanation { cause, others, .. } = Explanation::of(&found, setback.as_deref());
        let cause = match cause {
            Some(cause) => Some(cause),
            None if is_running => self.doing(queue, task).await?,
            None => Some("nothing blocks it".into()),
        };
        let part = match work.reason {
            WorkReason::Reply => Some("a reply"),
            WorkReason::Merge => Some("its merge"),
            WorkReason::Repair => Some("the repair of its merge"),
            WorkReason::Revert => Some("its discard"),
            _ => None,
        };
        let state = if work.state == WorkState::Running { "running" } else { "waiting" };
        let part = part.map(|part| format!(" ({part})")).unwrap_or_default();
        let mut first = format!("{name}{part} is {state}");
        if let Some(cause) = cause {
            // Not "is waiting: waiting for".
            match cause.strip_prefix("waiting for ").filter(|_| !is_running) {
                Some(awaited) => first += &format!(" for {awaited}"),
                None => first += &format!(": {cause}"),
            }
        }
        Ok(self.with_findings(first, &found, others))
    }

    /// What a running task is doing, if that is known.
    async fn doing(&self, queue: &Queue, task: &Run) -> Result<Option<String>, Failure> {
        let mut slots = Vec::new();
        // Without the state directory, the store may still have the end of its output.
        if queue.is_complete()
            && let Ok(state_dir) = self.state.directory()
        {
            slots = Slot::paths(&state_dir, &queue.store_id().await?).unwrap_or_default();
        }
        Ok(doings(queue, &slots, &[task]).await?.remove(&task.id))
    }

    async fn of_ended(
        &self,
        queue: &Queue,
        name: &str,
        task: &Run,
        work: &WorkSummary,
    ) -> Result<Vec<String>, Failure> {
        let (state, reason) = if shows_state(task, work) || work.reason == WorkReason::Doubt {
            (state_in_words(work.state), work.note().map(str::to_owned))
        } else {
            (end_in_words(task), outcome_without_output(task))
        };
        let first = match reason {
            // Not "was cancelled: cancelled before it started".
            Some(reason) if state.ends_with(&task.status) && reason.starts_with(&task.status) => {
                format!("{name} {state}{}", reason.trim_start_matches(&task.status))
            }
            Some(reason) => format!("{name} {state}: {reason}"),
            None => format!("{name} {state}"),
        };
        let check = failed_check(queue, work).await?.and_then(|it| check_line(&it, &first));
        let found = queue.why(&task.id).await?;
        let others = found.iter().filter(|finding| finding.check != "ended").collect();
        let mut lines = self.with_findings(first, &found, others);
        lines.extend(check);
        let word = name_for(queue, work).await?;
        for (command, purpose) in advice_for(queue, work, &word, &environment::caller()).await? {
            lines.push(format!("  next: `{command}` {purpose}"));
        }
        Ok(lines)
    }

    /// The first line has the counts, and the answer for the task that matters most.
    pub(super) async fn answer_for_batch(
        &self,
        queue: &Queue,
        batch: &Batch,
        pieces: &[(Run, WorkSummary)],
    ) -> Result<Vec<String>, Failure> {
        let piece = |state| pieces.iter().find(|(_, it)| it.state == state).map(|it| it.0.clone());
        let mut stuck = piece(WorkState::NeedsYou);
        if pieces.is_empty() && batch.counts.open_failures() > 0 {
            let first = open_failures(queue, batch, 1).await?.into_iter().map(|row| row.task_id);
            stuck = queue.tasks_by_id(first.collect()).await?.pop();
        }
        let mut open = queue.first_waiting(batch).await?.or_else(|| piece(WorkState::Waiting));
        if open.is_none() {
            let running = batch::first_task(queue, batch, &[Status::Running]).await?;
            open = running.or_else(|| piece(WorkState::Running));
        }
        let mut tasks = Vec::from_iter(stuck.into_iter().chain(open));
        if tasks.is_empty() {
            tasks.extend(piece(WorkState::Ready));
        }

        let mut lines = Vec::new();
        for task in &tasks {
            lines.extend(self.answer(queue, task).await?);
        }
        let summary = batch::summary(batch);
        match lines.first_mut() {
            Some(first) => *first = format!("{summary}; {first}"),
            None => lines.push(summary),
        }
        Ok(lines)
    }

    /// The answer to `--what-if`. The findings begin with that about the submit.
    pub(super) fn supposition(&self, found: &[Finding]) -> Vec<String> {
        let (first, others) = match found {
            [submit, start, checks @ ..] if start.check == "start" => {
                let Explanation { cause, others, .. } = Explanation::of(checks, None);
                let first = match cause {
                    Some(cause) => format!("{}, and would wait: {cause}", submit.what),
                    None => format!("{}, and nothing would block it", submit.what),
                };
                (first, others)
            }
            [submit, ..] => (submit.what.clone(), Vec::new()),
            [] => return Vec::new(),
        };
        self.with_findings(first, found, others)
    }

    /// The first line, and then the findings that `matter`, or with `--all` every one.
    fn with_findings<'a>(
        &self,
        first: String,
        found: &'a [Finding],
        matter: Vec<&'a Finding>,
    ) -> Vec<String> {
        let listed = if self.all { found.iter().collect() } else { matter };
        let line = |finding: &Finding| {
            let mark = if finding.blocks { "!" } else { " " };
            format!("{mark} {}: {}", finding.check, finding.what)
        };
        [first].into_iter().chain(listed.into_iter().map(line)).collect()
    }
}

/// Follows the name of a piece of work.
fn state_in_words(state: WorkState) -> String {
    match state {
        WorkState::NeedsYou => state.to_string(),
        WorkState::Unknown => "is in an unknown state".into(),
        _ => format!("is {state}"),
    }
}

/// Follows the name of a plain command.
fn end_in_words(task: &Run) -> String {
    match task.state() {
        Some(Status::Completed | Status::Failed) => task.status.clone(),
        Some(Status::TimedOut) => "timed out".into(),
        _ => format!("was {}", task.status),
    }
}

/// The output of a failed command is not shown, because it may contain the values of its variables.
fn outcome_without_output(task: &Run) -> Option<String> {
    let has_started = task.error_detail.as_deref().and_then(start_failure).is_none();
    match task.exit_code.filter(|_| has_started && task.state() == Some(Status::Failed)) {
        Some(code @ 1..) => Some(format!("exit code {code}")),
        Some(code @ ..0) => Some(format!("signal {}", -code)),
        Some(0) | None => outcome_of(task),
    }
}

/// Says what the first line has left out about a failed check.
fn check_line(check: &FailedCheck, first: &str) -> Option<String> {
    let parts = [&check.ending].into_iter().chain(&check.line);
    let parts = Vec::from_iter(parts.filter(|part| !first.contains(*part)).map(String::as_str));
    (!parts.is_empty()).then(|| format!("  check: {}", parts.join(": ")))
}
