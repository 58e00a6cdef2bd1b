//! Endpoints that cancel, retry, merge, discard and reply to tasks.

use std::collections::BTreeMap;
use std::sync::Arc;

use leasehold::client::{Found, LeftOutReason, RetryOptions, RetryReport, Selection, TaskRef};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::domain::settings::When;
use leasehold::internal::environment::Environment;
use leasehold::internal::store::Run;

use crate::server::agents::ReplyChanges;
use crate::server::answers::{OrBatch, ShownBatch, Task};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{MergeForm, ReplyForm, RetryForm};
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, actor};
use crate::view::merges::{Decision, Merges};

impl Web {
    /// Cancels the task with this id, or asks its worker to stop it. The warnings name its dependents, and another submitter.
    pub(crate) async fn cancel(&self, id: &str) -> Answer<Task> {
        self.cancel_as(&self.queue.task(id).await?.id, id).await
    }

    /// `word` is the id of the task, or its name for all turns of its work.
    async fn cancel_as(&self, word: &str, id: &str) -> Answer<Task> {
        let report = self.queue.cancel_many(&Selection::of([word]), &actor(&self.queue)).await?;
        match report.left_out.first().map(|left| &left.reason) {
            None => Ok(Task { warnings: report.warnings(), ..self.shown_one(id).await? }),
            Some(LeftOutReason::Ended(status)) => {
                let detail =
                    format!("the task is {status}: a task that has ended cannot be cancelled");
                Err(Problem::new(409, "has_ended", detail))
            }
            Some(_) => Err(Problem::new(404, "not_found", "the task was removed a moment ago")),
        }
    }

    /// As [`Web::cancel`], for the task or the batch that a word names.
    pub(crate) async fn cancel_named(self: &Arc<Web>, word: &str) -> Answer<OrBatch<Task>> {
        let warnings = self.name_warnings(word).await?;
        let answer = match self.queue.lookup(word).await? {
            Found::Task(task) => OrBatch::Task(self.cancel_as(word, &task.id).await?),
            Found::Batch(batch) => self.cancel_batch(*batch).await?.into(),
        };
        Ok(answer.warning(warnings))
    }

    pub(crate) async fn name_warnings(&self, word: &str) -> Answer<Vec<String>> {
        Ok(self.queue.name_warnings(&Selection::of([word])).await?)
    }

    /// Retries the task or the batch with this id or name. The warnings name the tasks that were left out.
    pub(crate) async fn retry(
        self: &Arc<Web>,
        word: &str,
        key: Option<String>,
        form: RetryForm,
    ) -> Answer<OrBatch<Task>> {
        let (statuses, warnings) = (form.statuses()?, self.name_warnings(word).await?);
        let task = match self.queue.lookup(word).await? {
            Found::Task(task) if statuses.is_empty() => task,
            Found::Task(_) => {
                return Err(Problem::invalid("statuses applies only to a batch: leave it out"));
            }
            Found::Batch(batch) if key.is_none() => {
                return Ok(OrBatch::from(self.retry_batch(*batch, form).await?).warning(warnings));
            }
            Found::Batch(batch) => {
                let detail =
                    format!("{} is a batch: retry it without an Idempotency-Key", batch.name);
                return Err(Problem::new(409, "is_batch", detail));
            }
        };
        self.allow_variables(form.env.keys())?;
        self.check_known_variables(&task, &form.env).await?;
        let mut options = self.retry_options(form);
        options.key = key;
        let mut report = self.queue.retry_many(&Selection::of([word]), &options).await?;
        report.warnings.extend(resume_hint(&report));
        Ok(OrBatch::Task(self.shown_queued(report.into_queued(word)?).await?).warning(warnings))
    }

    /// Why the Retry button of each of these tasks would be refused, by its id.
    pub(crate) async fn retry_refusals(&self, tasks: &[Run]) -> BTreeMap<String, Problem> {
        let (mut options, mut refusals) = (RetryOptions::default(), BTreeMap::new());
        options.caller = self.caller_variables();
        for task in tasks.iter().filter(|task| task.has_ended()) {
            if let Err(error) = self.queue.draft_retry(task, &options).await {
                refusals.insert(task.id.clone(), error.into());
            }
        }
        refusals
    }

    pub(crate) fn retry_options(&self, form: RetryForm) -> RetryOptions {
        let mut options = RetryOptions::default();
        (options.env, options.caller) = (form.env, self.caller_variables());
        (options.resume, options.state_dir) = (form.resume, Some(self.state_dir.clone()));
        options.update_base = form.update_base;
        (options.cpus, options.mem) = (form.cpus, form.mem.map(|size| size.0));
        (options.timeout, options.priority) =
            (form.timeout.map(f64::from), form.next.then_some(When::NEXT));
        options
    }

    /// A client's retry may set only the variables that the task had.
    pub(crate) async fn check_known_variables(
        &self,
        task: &Run,
        env: &BTreeMap<String, String>,
    ) -> Answer<()> {
        if self.owner.is_some() {
            return Ok(());
        }
        let old = self.queue.stored_task(task).await?;
        let saved = old.settings.snapshot.as_deref().and_then(|path| Environment::load(path).ok());
        let erased = saved.unwrap_or_default().erased();
        let is_unknown =
            |name: &&String| !old.settings.env.contains_key(*name) && !erased.contains(name);
        match env.keys().find(is_unknown) {
            Some(name) => Err(Problem::invalid(format!(
                "the task has no variable {name:?}: submit a new task instead"
            ))),
            None => Ok(()),
        }
    }
}

pub(crate) fn resume_hint(report: &RetryReport) -> Option<String> {
    let names = TaskRef::list(&report.resumable)?;
    Some(format!(
        "starting afresh: {names}; a retry with resume continues from the checkpoint instead"
    ))
}

pub(super) async fn cancel(input: Input<Nothing, Nothing>) -> Answer<OrBatch<Task>> {
    input.web.cancel_named(&input.name).await
}

pub(super) async fn retry(input: Input<Nothing, RetryForm>) -> Answer<OrBatch<Task>> {
    let key = input.key()?;
    input.web.retry(&input.name, key, input.body).await
}

pub(super) async fn cancel_batch(input: Input<Nothing, Nothing>) -> Answer<ShownBatch> {
    let batch = input.web.queue.batch(&input.name).await?;
    input.web.cancel_batch(batch).await
}

pub(super) async fn retry_batch(input: Input<Nothing, RetryForm>) -> Answer<ShownBatch> {
    input.web.retry_batch(input.web.queue.batch(&input.name).await?, input.body).await
}

pub(super) async fn merge(input: Input<Nothing, MergeForm>) -> Answer<Merges> {
    input.web.decide(Decision::Merge, &input.name, input.body).await
}

pub(super) async fn merge_batch(input: Input<Nothing, MergeForm>) -> Answer<Merges> {
    merge(Input { name: input.web.queue.batch(&input.name).await?.id, ..input }).await
}

pub(super) async fn discard(input: Input<Nothing, MergeForm>) -> Answer<Merges> {
    input.web.decide(Decision::Discard, &input.name, input.body).await
}

pub(super) async fn discard_batch(input: Input<Nothing, MergeForm>) -> Answer<Merges> {
    discard(Input { name: input.web.queue.batch(&input.name).await?.id, ..input }).await
}

pub(super) async fn reply(input: Input<Nothing, ReplyForm>) -> Answer<Task> {
    let key = input.key()?;
    let ReplyForm { text, env, check, setup, network, merge, update_base, new_session } =
        input.body;
    let changes = ReplyChanges { check, setup, network, merge, update_base, new_session };
    input.web.reply(&input.name, &text, &NewTry { key, env, ..NewTry::default() }, changes).await
}
