//! Finding tasks as people name them.

use leasehold::client::Found;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::nearest::nearest;
use leasehold::internal::store::Run;
use leasehold::internal::{pruned_rows, pruned_task};
use leasehold::types::Batch;
use leasehold::{Error, Queue};

use crate::cli::output::failure::Failure;

/// How many tasks a suggestion is looked for in.
const SUGGESTED: u32 = 200;

/// The task that `word` names: its id, the beginning of its id, or its name.
pub(crate) async fn find(queue: &Queue, word: &str) -> Result<Run, Failure> {
    match queue.find(word).await {
        Err(error) if error.is_not_found() => Err(missing(queue, word).await),
        Err(ref error @ Error::IsBatch { ref name }) => {
            Err(Failure::Refused(format!("{error}; `leasehold list {}` lists them", quoted(name))))
        }
        found => Ok(found?),
    }
}

/// As [`find`], for a task or a batch.
pub(crate) async fn lookup(queue: &Queue, word: &str) -> Result<Found, Failure> {
    match queue.lookup(word).await {
        Err(error) if error.is_not_found() => Err(missing(queue, word).await),
        found => Ok(found?),
    }
}

/// The batch that `word` names. A word that names nothing may be a pattern, so its error is left to the selection.
pub(crate) async fn batch(queue: &Queue, word: &str) -> Result<Option<Batch>, Failure> {
    match queue.lookup(word).await {
        Ok(Found::Batch(batch)) => Ok(Some(*batch)),
        Err(error @ Error::Store(_)) => Err(error.into()),
        _ => Ok(None),
    }
}

/// The batches among the `TASK` arguments.
pub(crate) async fn batches(queue: &Queue, words: &[String]) -> Result<Vec<Batch>, Failure> {
    let mut batches = Vec::new();
    for word in words {
        batches.extend(batch(queue, word).await?);
    }
    Ok(batches)
}

/// The error for a word that names no task, with a suggestion.
pub(crate) async fn missing(queue: &Queue, word: &str) -> Failure {
    if let Ok([row]) = pruned_rows(queue, word).await.as_deref() {
        let task = quoted(word);
        let batch = quoted(&row.batch);
        let advice = match pruned_task(row) {
            Some(_) => format!(
                "`leasehold list {batch} --results` has its results, and `leasehold diff {task} --code` its code"
            ),
            None => {
                format!("`leasehold remove {task} --forget` lets an append queue its row again")
            }
        };
        return Failure::Refused(format!(
            "no task matches {word:?}, since it was removed: {advice}"
        ));
    }
    let names = queue.newest_names(SUGGESTED).await.unwrap_or_default();
    let hint = match nearest(word, names.iter().map(String::as_str)) {
        Some(name) if name == word => {
            "only another repository has it; if that has moved here, run `leasehold relocate --moved OLD NEW`".into()
        }
        Some(name) => format!("did you mean {name}?"),
        None => "see `leasehold list`".into(),
    };
    let store = queue.url();
    Failure::Refused(format!("no task matches {word:?} in {store}: {hint}"))
}
