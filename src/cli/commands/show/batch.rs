//! `leasehold show` for a batch.

use leasehold::Queue;
use leasehold::domain::secret::masked;
use leasehold::domain::words::plural;
use leasehold::internal::changed_rows;
use leasehold::process::machine_lock::LockDir;
use leasehold::types::Batch;
use serde::Serialize;

use super::{block, chosen_limits, chosen_needs, lines, linked, notification};
use crate::cli::commands::notifications::shown;
use crate::cli::output::batch::{
    BatchJson, Failed, argument, first_attention, first_failures, first_task, first_unmerged,
    remedies, results_command,
};
use crate::cli::output::failure::Failure;
use crate::cli::output::{out, text};
use crate::view::harmless::harmless;
use crate::view::reasons::reasons;

/// Further changed rows are only counted.
const MAX_CHANGED: usize = 5;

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
    let failures = first_failures(queue, batch).await?;
    let attention = first_attention(queue, batch).await?;
    let (first_changed, changed) = changed_rows(queue, batch, MAX_CHANGED).await?;
    let waiting = queue.first_waiting(batch).await?;
    let found = queue.why_each(waiting.as_slice()).await?;
    let why = reasons(locks, &waiting, found).pop().flatten().map(|why| masked(&why));
    if as_json {
        return out::print(&text::json_object(&Json {
            batch: BatchJson::of(batch),
            why,
            failures,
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
        ("progress", Some(batch.progress()).filter(|_| !batch.has_ended())),
        ("tasks", Some(batch.counts.outcomes())),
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
    next.extend(remedies(queue, batch, &failures).await);
    let next: Vec<String> =
        next.iter().map(|(command, purpose)| harmless(&format!("`{command}` {purpose}"))).collect();
    let (unmerged, unmerged_count) = first_unmerged(queue, batch).await?;
    let paragraphs = [
        facts,
        block(
            if batch.counts.questions > 0 { "needs you" } else { "failures" },
            Some(&first(in_words(&failures), batch.counts.failed)),
        ),
        block("attention", Some(&first(in_words(&attention), batch.counts.attention))),
        block("not merged", Some(&first(unmerged, unmerged_count))),
        block("changed", Some(&first(changes.collect(), changed))),
        block("next", Some(&next.join("\n"))),
    ];
    let paragraphs: Vec<String> = paragraphs.into_iter().filter(|text| !text.is_empty()).collect();
    out::print(&paragraphs.join("\n"))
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
