//! The top of the overview: the counts, and whatever keeps the queue from working.

use jiff::tz::TimeZone;
use leasehold::client::TaskGroup;
use leasehold::internal::domain::build::{Build, REPLACE_WORKER, is_unsupported};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::missed::{MissedCause, MissedRuns};
use leasehold::internal::domain::pause::{Pause, Scope};
use leasehold::internal::{Board, BoardCounts, wrapped};
use leasehold::types::Quota;
use leasehold::{Error, Queue};

use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::harmless;
use crate::view::tasks::{number, omitted};
use crate::view::times::now;

const MAX_MISSED: usize = 5;

pub(super) async fn of(queue: &Queue, board: &Board) -> Result<String, Error> {
    let BoardCounts { running, interrupted, waiting, .. } = board.counts;
    let quotas = queue.quotas().await?;
    let missed = queue.missed_runs(now() - TaskGroup::WINDOW).await?;
    let is_overdue = missed.iter().any(|runs| runs.cause == MissedCause::Overdue);

    let mut notices = Vec::from_iter(queue.pauses().await?.iter().map(pause_in_words));
    if board.workers.is_empty() && (running + interrupted + waiting > 0 || is_overdue) {
        notices.push("No worker is running: start one with `leasehold start`".into());
    }
    if waiting > 0 {
        notices.extend(closed_limits(queue, &quotas).await?);
    }
    notices.extend(missed_runs(&missed));
    notices.extend(older_workers(queue, board).await?);

    let width = text::width().unwrap_or(usize::MAX);
    let headline = wrapped(&headline(board, &quotas), width).into_iter();
    let mut lines = Vec::from_iter(headline.map(|line| paint(&line, Colour::Bold)));
    for notice in notices {
        let text = wrapped(&harmless(&notice), width.saturating_sub(2).max(2)).join("\n  ");
        lines.push(format!("{} {text}", paint("!", Colour::Yellow)));
    }
    Ok(lines.join("\n") + "\n")
}

/// Such as `2 running · 1 waiting · 3 ready · claude: 58% of the week used`.
fn headline(board: &Board, quotas: &[Quota]) -> String {
    let counts = &board.counts;
    let counted = |count, words| (count > 0).then(|| format!("{} {words}", number(count)));
    let mut parts = Vec::new();
    parts.extend(counted(counts.running, "running"));
    parts.extend(counted(counts.interrupted, "interrupted"));
    parts.extend(counted(counts.waiting, "waiting"));
    if parts.is_empty() {
        parts.push("No tasks running or waiting".into());
    }
    parts.extend(counted(
        counts.needs_you,
        if counts.needs_you == 1 { "needs you" } else { "need you" },
    ));
    parts.extend(counted(counts.ready, "ready"));
    let ended = counted(counts.ended, "ended in 24 h").into_iter();
    parts.extend(ended.chain(counted(counts.failed, "failed")).reduce(|a, b| format!("{a}, {b}")));
    parts.extend((board.workers.len() > 1).then(|| format!("{} workers", board.workers.len())));
    parts.extend(quotas.iter().map(|quota| format!("{}: {}", quota.name, quota.in_words())));
    harmless(&parts.join(" · "))
}

fn pause_in_words(pause: &Pause) -> String {
    if let Some(words) = pause.of_todo_in_words() {
        return words;
    }
    let (subject, flag) = match &pause.scope {
        Scope::Queue => ("The queue".into(), "--all".into()),
        scope => (
            format!("The {} {}", scope.word(), scope.value()),
            format!("--{} {}", scope.word(), quoted(scope.value())),
        ),
    };
    let reason = pause.reason.as_ref().map(|reason| format!(" ({reason})")).unwrap_or_default();
    format!("{subject} is paused by {}{reason}: run `leasehold resume {flag}`", pause.by.id)
}

/// The limits that stay closed for long. The column of reasons is too narrow for their advice.
async fn closed_limits(queue: &Queue, quotas: &[Quota]) -> Result<Vec<String>, Error> {
    let mut notices = Vec::new();
    for (limit, _) in queue.limits().await? {
        let is_held = quotas.iter().any(|quota| quota.name == limit.name && quota.hold().is_some());
        if let Some(reason) = &limit.reason
            && (is_held || limit.is_closed_for_good())
        {
            notices.push(format!("The limit {} is closed: {reason}", limit.name));
        }
    }
    Ok(notices)
}

fn missed_runs(missed: &[MissedRuns]) -> Vec<String> {
    let in_words = |runs: &MissedRuns| {
        format!("The schedule {} {}", runs.schedule, runs.in_words(now(), &TimeZone::system()))
    };
    let more = omitted(missed.len(), MAX_MISSED)
        .map(|count| format!("{count} more missed runs: see `leasehold report --since 24h`"));
    missed.iter().take(MAX_MISSED).map(in_words).chain(more).collect()
}

async fn older_workers(queue: &Queue, board: &Board) -> Result<Option<String>, Error> {
    if board.workers.is_empty() {
        return Ok(None);
    }
    let builds = queue.worker_builds().await?;
    let own = Build::current();
    let older = Vec::from_iter(board.workers.iter().filter_map(|worker| {
        let build = builds.get(&worker.id).filter(|build| build.is_older_than(&own))?;
        Some(format!("{} on {}", build.version, worker.host.as_ref().unwrap_or(&worker.id)))
    }));
    let (subject, which) = match &older[..] {
        [] => return Ok(None),
        [one] => ("A worker is".into(), one.as_str()),
        many => (format!("{} workers are", many.len()), "see `leasehold workers`"),
    };
    let mut running = board.workers.iter().filter_map(|worker| builds.get(&worker.id));
    let effect = if running.any(is_unsupported) {
        format!("This program cannot write to the store: {REPLACE_WORKER}")
    } else {
        "Tasks with newer options will wait until you run `leasehold restart` there".into()
    };
    Ok(Some(format!("{subject} older than this program: {which}. {effect}.")))
}
