//! `leasehold show` for a batch.

use leasehold::Queue;
use leasehold::client::{WorkState, WorkSummary};
use leasehold::internal::changed_rows;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::words::plural;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::store::Run;
use leasehold::types::Batch;
use serde::Serialize;

use super::{block, chosen_limits, chosen_needs, files, lines, linked, notification};
use crate::cli::commands::notifications::shown;
use crate::cli::output::batch::{
    BatchJson, Failed, argument, first_attention, first_failures, first_open_failures, first_task,
    remedies, remedies_for_work, results_command,
};
use crate::cli::output::failure::Failure;
use crate::cli::output::work::by_urgency;
use crate::cli::output::{out, text};
use crate::view::harmless::harmless;
use crate::view::reasons::reasons;
use crate::view::work;

/// Further changed rows are only counted.
const MAX_CHANGED: usize = 5;
/// How many of the last pieces of work are listed.
const MAX_PIECES: usize = 20;

#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    batch: BatchJson<'a>,
    why: Option<String>,
    failures: Vec<Failed>,
    attention: Vec<Failed>,
    changed: usize,
}

pub(super) async fn show(
    queue: &Queue,
    batch: &Batch,
    locks: Option<LockDir>,
    as_json: bool,
) -> Result<(), Failure> {
    let mut batch = batch.clone();
    let pieces = queue.tally_work(&mut batch).await?;
    let batch = &batch;
    let attention = first_attention(queue, batch).await?;
    let (first_changed, changed) = changed_rows(queue, batch, MAX_CHANGED).await?;
    let waiting = queue.first_waiting(batch).await?;
    let found = queue.why_each(waiting.as_slice()).await?;
    let why = reasons(locks, &waiting, found).pop().flatten().map(|why| masked(&why));
    if as_json {
        return out::print(&text::json_object(&Json {
            batch: BatchJson::of(batch),
            why,
            failures: first_failures(queue, batch).await?,
            attention,
            changed,
        })?);
    }
    // One task stands for the needs and dependencies of all.
    let mut detail = None;
    if let Some(task) = waiting.or(first_task(queue, batch, &[]).await?) {
        detail = Some(queue.detail(&task.id).await?);
    }
    let detail = detail.as_ref();
    let mut notified = queue.find_notification(&batch.id).await?;
    if let Some(notification) = &mut notified {
        notification.deliver_to = shown(&notification.deliver_to);
        // It may quote the URL.
        notification.last_error = None;
    }
    let halt = |failures: u32| {
        let state = if batch.is_halted { "; it has halted" } else { "" };
        format!("{}{state}", plural(failures, "failure"))
    };
    let facts = lines([
        ("batch", Some(batch.name.clone())),
        ("status", Some(batch.status_in_words().into())),
        ("progress", (!batch.has_ended()).then(|| batch.progress())),
        ("tasks", Some(batch.outcomes())),
        ("waiting", why),
        ("command", Some(batch.description.clone())),
        ("parameters", Some(batch.columns.join(", "))),
        ("id", Some(batch.id.clone())),
        ("submitter", batch.submitter.clone()),
        ("submitted", Some(text::time(batch.created_at))),
        ("ended", batch.ended_at.map(text::time)),
        ("max parallel", max_parallel(batch)),
        ("halt after", batch.halt_after.map(halt)),
        ("after", detail.map(|detail| linked(&detail.dependencies))),
        ("limits", detail.map(chosen_limits)),
        ("needs", detail.map(chosen_needs)),
        ("notification", notified.as_ref().map(notification)),
    ]);
    let first = |lines: Vec<String>, count: usize| {
        let mut lines: Vec<String> = lines.iter().map(|line| harmless(line)).collect();
        let more = count.saturating_sub(lines.len());
        lines.extend((more > 0).then(|| format!("… and {more} more")));
        lines.join("\n")
    };
    let in_words = |tasks: &[Failed]| tasks.iter().map(Failed::in_words).collect();
    let changes = first_changed
        .iter()
        .filter_map(|row| Some(format!("{}: {}", row.name(), row.changed.as_ref()?)));

    let name = argument(queue, &batch.id, &batch.name).await;
    let mut next = vec![(format!("leasehold list {name}"), "lists its tasks; --csv exports them")];
    next.extend(
        (!batch.has_ended()).then(|| (format!("leasehold wait {name}"), "waits for its end")),
    );
    next.extend(results_command(queue, batch).await);
    if detail.is_some_and(files::can_be_fetched) {
        next.push((format!("leasehold fetch {name}"), files::PURPOSE));
    }
    let outcomes = if pieces.is_empty() {
        let failures = first_open_failures(queue, batch).await?;
        next.extend(remedies(queue, batch, &failures).await);
        let failures = first(in_words(&failures), batch.counts.open_failures());
        let warnings = first(in_words(&attention), batch.counts.attention);
        [block("failures", Some(&failures)), block("warnings", Some(&warnings))]
    } else {
        let states = by_urgency(pieces.iter().map(|(_, work)| work));
        next.extend(remedies_for_work(queue, batch, &states).await?);
        [block("work", Some(&table_of_work(queue, &pieces).await?)), String::new()]
    };
    let next: Vec<String> =
        next.iter().map(|(command, purpose)| harmless(&format!("`{command}` {purpose}"))).collect();
    let [outcomes, warnings] = outcomes;
    let paragraphs = [
        facts,
        outcomes,
        warnings,
        block("changed", Some(&first(changes.collect(), changed))),
        block("next", Some(&next.join("\n"))),
    ];
    let paragraphs: Vec<String> = paragraphs.into_iter().filter(|text| !text.is_empty()).collect();
    out::print(&paragraphs.join("\n"))
}

/// A line for each piece of work. Of a long batch it has those that need their user, and the last others.
async fn table_of_work(queue: &Queue, pieces: &[(Run, WorkSummary)]) -> Result<String, Failure> {
    let first_listed = pieces.len().saturating_sub(MAX_PIECES);
    let listed = pieces.iter().enumerate();
    let listed =
        listed.filter(|(at, (_, work))| *at >= first_listed || work.state == WorkState::NeedsYou);
    let listed = Vec::from_iter(listed.map(|(_, piece)| piece));
    let summaries = queue.summaries(listed.iter().map(|(task, _)| task)).await?;
    let name = |task: &Run| summaries.get(&task.id).and_then(|it| it.name.as_deref()).unwrap_or("");
    let width = listed.iter().map(|(task, _)| name(task).len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for (task, work) in &listed {
        let title = summaries.get(&task.id).and_then(|summary| summary.title.as_ref());
        let title = title.map(|title| format!(" ({title})")).unwrap_or_default();
        let (mark, _) = work.mark();
        lines.push(harmless(&format!(
            "{mark} {:width$}  {}{title}",
            name(task),
            work::in_words(work)
        )));
    }
    let omitted = pieces.len() - listed.len();
    lines.extend((omitted > 0).then(|| format!("… and {omitted} earlier")));
    Ok(lines.join("\n"))
}

fn max_parallel(batch: &Batch) -> Option<String> {
    let slots = batch.max_parallel?;
    Some(match batch.has_ended() {
        false => {
            format!("{slots}; change it with `leasehold edit {} --max-parallel N`", batch.name)
        }
        true => slots.to_string(),
    })
}
