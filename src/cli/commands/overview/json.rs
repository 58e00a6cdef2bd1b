//! `leasehold --json`.

use leasehold::client::{BatchOverview, WorkSummary};
use leasehold::internal::domain::json::dumps;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::store::Run;
use leasehold::{Error, Queue};
use serde::Serialize;

use crate::cli::output::batch::BatchJson;
use crate::view::harmless::harmless_json;
use crate::view::reasons::reasons;
use crate::view::tasks::{Labels, command_of, outcome_of};

#[derive(Default, Serialize)]
struct Json<'a> {
    counts: Counts,
    batches: Vec<BatchJson<'a>>,
    running: Vec<Task>,
    interrupted: Vec<Task>,
    waiting: Vec<Waiting>,
    ended: Vec<Task>,
}

#[derive(Default, Serialize)]
struct Counts {
    running: usize,
    interrupted: usize,
    waiting: usize,
    ended: usize,
    failed: usize,
    workers: usize,
}

#[derive(Serialize)]
struct Task {
    id: String,
    name: Option<String>,
    status: String,
    command: String,
    started_at: Option<f64>,
    ended_at: Option<f64>,
    outcome: Option<String>,
    work: WorkSummary,
}

/// The first of `count` tasks that wait for the same.
#[derive(Serialize)]
struct Waiting {
    #[serde(flatten)]
    first: Task,
    count: usize,
    why: Option<String>,
}

pub(super) fn empty() -> String {
    dumps(&Json::default()) + "\n"
}

pub(super) async fn of(
    queue: &Queue,
    whole: &BatchOverview,
    locks: Option<LockDir>,
) -> Result<String, Error> {
    let seen = &whole.tasks;
    let firsts = || seen.waiting.iter().map(|waiting| &waiting.first);
    let all = seen.running.iter().chain(&seen.interrupted).chain(&seen.ended).chain(firsts());
    let labels = Labels::of(queue, all).await?;
    let task = |task: &Run| Task {
        id: task.id.clone(),
        name: labels.name(task).map(str::to_owned),
        status: task.status.clone(),
        command: command_of(task),
        started_at: labels.summary(task).started_at,
        ended_at: task.ended_at.or(task.updated_at).filter(|_| task.has_ended()),
        work: labels.work(task),
        outcome: outcome_of(task).filter(|_| task.has_ended()),
    };
    let found: Vec<_> = seen.waiting.iter().map(|waiting| waiting.found.clone()).collect();
    let waiting =
        seen.waiting.iter().zip(reasons(locks, firsts(), found)).map(|(waiting, why)| Waiting {
            first: task(&waiting.first),
            count: waiting.count,
            why: why.map(|why| masked(&why)),
        });
    let json = Json {
        counts: Counts {
            running: whole.running_count,
            interrupted: seen.interrupted.len(),
            waiting: whole.waiting_count,
            ended: whole.ended_count,
            failed: whole.failed_count,
            workers: seen.workers.len(),
        },
        batches: whole.batches.iter().map(|state| BatchJson::of(&state.batch)).collect(),
        running: seen.running.iter().map(task).collect(),
        interrupted: seen.interrupted.iter().map(task).collect(),
        waiting: waiting.collect(),
        ended: seen.ended.iter().map(task).collect(),
    };
    Ok(harmless_json(&dumps(&json)) + "\n")
}
