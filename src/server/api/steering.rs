//! Endpoints that edit, pause and resume waiting tasks and batches.

use std::sync::Arc;

use leasehold::Patch;
use leasehold::client::{ChangeReport, Found, LeftOutReason, Selection};
use leasehold::internal::QueueExt;
use leasehold::types::Batch;

use crate::server::answers::{OrBatch, ShownBatch, Task};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{PauseForm, Unparsed};
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, actor};

/// How many tasks that a change has left out are named.
const MAX_LEFT_OUT: usize = 10;

/// A change of waiting tasks.
enum Steering {
    Edit(Box<Patch>),
    Pause(Option<String>),
    Resume,
}

impl Web {
    /// Changes the task or the batch that a word names.
    async fn steer(self: &Arc<Web>, word: &str, how: Steering) -> Answer<OrBatch<Task>> {
        let of_name = self.name_warnings(word).await?;
        let task = match self.queue.lookup(word).await? {
            Found::Task(task) => task,
            Found::Batch(batch) => {
                return Ok(OrBatch::from(self.steer_batch(*batch, how).await?).warning(of_name));
            }
        };
        let ChangeReport { mut left_out, warnings, .. } = self.changed(&task.id, how).await?;
        match left_out.pop().map(|left| left.reason) {
            None => Ok(OrBatch::Task(Task { warnings, ..self.shown_one(&task.id).await? })
                .warning(of_name)),
            Some(reason @ LeftOutReason::Ended(_)) => {
                Err(Problem::new(409, "has_ended", format!("the task has {reason}")))
            }
            Some(reason) => Err(Problem::new(409, "has_started", format!("the task is {reason}"))),
        }
    }

    async fn steer_batch(self: &Arc<Web>, batch: Batch, how: Steering) -> Answer<ShownBatch> {
        if batch.has_ended() {
            return Err(Problem::new(
                409,
                "has_ended",
                format!("the batch has ended: {}", batch.counts.outcomes()),
            ));
        }
        self.in_bulk(|web| async move {
            let report = web.changed(&batch.id, how).await?;
            let left_out = report.left_out.iter().take(MAX_LEFT_OUT);
            Ok(ShownBatch {
                affected: Some(report.changed.len()),
                warnings: left_out
                    .map(|task| format!("not changed: {task}"))
                    .chain(report.warnings)
                    .collect(),
                ..web.queue.batch(&batch.id).await?.into()
            })
        })
        .await
    }

    async fn changed(&self, id: &str, how: Steering) -> Answer<ChangeReport> {
        let (queue, tasks) = (&self.queue, Selection::of([id]));
        match how {
            Steering::Pause(reason) => Ok(queue.pause_many(&tasks, actor(queue), reason).await?),
            Steering::Resume => Ok(queue.resume_many(&tasks).await?),
            Steering::Edit(patch) => {
                self.allow_variables(patch.env.iter().flat_map(|env| env.keys()))?;
                let finish =
                    |draft: &mut _| self.vet(draft).and_then(|()| self.authorize_changes(draft));
                queue.update_many_with(&tasks, &self.resolved(&patch)?, finish).await
            }
        }
    }
}

pub(super) async fn edit(input: Input<Nothing, Unparsed<Patch>>) -> Answer<OrBatch<Task>> {
    input.web.steer(&input.name, Steering::Edit(Box::new(input.body.patch()?))).await
}

pub(super) async fn pause(input: Input<Nothing, PauseForm>) -> Answer<OrBatch<Task>> {
    input.web.steer(&input.name, Steering::Pause(input.body.reason)).await
}

pub(super) async fn resume(input: Input<Nothing, Nothing>) -> Answer<OrBatch<Task>> {
    input.web.steer(&input.name, Steering::Resume).await
}

pub(super) async fn edit_batch(input: Input<Nothing, Unparsed<Patch>>) -> Answer<ShownBatch> {
    let how = Steering::Edit(Box::new(input.body.patch()?));
    input.web.steer_batch(input.web.queue.batch(&input.name).await?, how).await
}

pub(super) async fn pause_batch(input: Input<Nothing, PauseForm>) -> Answer<ShownBatch> {
    let how = Steering::Pause(input.body.reason);
    input.web.steer_batch(input.web.queue.batch(&input.name).await?, how).await
}

pub(super) async fn resume_batch(input: Input<Nothing, Nothing>) -> Answer<ShownBatch> {
    input.web.steer_batch(input.web.queue.batch(&input.name).await?, Steering::Resume).await
}
