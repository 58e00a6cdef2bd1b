//! The operations on batches that HTTP and MCP share.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexSet;
use leasehold::client::{Appended, BatchTask, LeftOutReason, NewBatch, Selection, WaitOptions};
use leasehold::internal::QueueExt;
use leasehold::internal::WaitOptionsExt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::Finding;
use leasehold::internal::store::Run;
use leasehold::internal::{Comparison, Configurations, pruned_task};
use leasehold::types::Batch;
use leasehold::{Error, NewTask, Spec};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use super::Web;
use super::answers::{ShownBatch, Task, Tasks};
use super::batch_form::BatchForm;
use super::forms::RetryForm;
use super::problem::{Answer, Problem};
use crate::view::comparison::averaged;

/// An operation on a whole batch holds all of its tasks in memory, so the others wait for their turn.
static BULK_OPERATIONS: Semaphore = Semaphore::const_new(2);
/// How many tasks that a retry has left out are named.
const MAX_LEFT_OUT: usize = 10;

impl Web {
    /// Runs an operation that may compute for seconds on a thread that serves no requests.
    pub(super) async fn in_bulk<T, F>(
        self: &Arc<Web>,
        operation: impl FnOnce(Arc<Web>) -> F + Send + 'static,
    ) -> Answer<T>
    where
        T: Send + 'static,
        F: Future<Output = Answer<T>>,
    {
        let (permit, web) = (BULK_OPERATIONS.acquire().await, Arc::clone(self));
        let done = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            Handle::current().block_on(operation(web))
        });
        done.await.map_err(|error| Problem::new(500, "interrupted", error))?
    }

    /// Submits a batch from its JSON form. `build` is as in [`BatchForm::into_batch`], and may add warnings.
    pub(super) async fn submit_batch(
        self: &Arc<Web>,
        json: String,
        build: impl FnOnce(Spec, &mut Vec<String>) -> Answer<NewTask> + Send + 'static,
    ) -> Answer<ShownBatch> {
        self.in_bulk(|web| async move {
            let mut warnings = Vec::new();
            let form = match BatchForm::from_json(&json) {
                Ok(form) => form,
                Err(problem) => {
                    let Some(name) = BatchForm::empty_append(&json) else { return Err(problem) };
                    let batch = web.queue.batch(&name).await.map_err(|_| problem)?;
                    return Ok(ShownBatch { affected: Some(0), ..batch.into() });
                }
            };
            let (appends, by) = (form.appends, form.append_by.clone());
            let (mut batch, limited) =
                web.checked_batch(form, |spec| build(spec, &mut warnings))?;
            for task in limited.iter().chain([&batch.template]) {
                web.create_limits(task).await?;
            }
            // The sizes are checked for all rows below.
            warnings.extend(web.warnings(&batch.template.clone().cpus(0).mem(0)).await);
            warnings.extend(batch.warnings());
            warnings.extend(web.queue.batch_size_warnings(&batch).await.unwrap_or_default());
            let snapshots = web.save_environment(std::slice::from_mut(&mut batch.template))?;
            let stored = match appends {
                true => web
                    .queue
                    .append_batch(batch.clone(), by.as_deref())
                    .await
                    .map(|it| (it.id.clone(), Some(it))),
                false => web.queue.submit_batch(batch.clone()).await.map(|id| (id, None)),
            };
            web.queue.release(snapshots).await;
            let (id, appended) = stored.map_err(refusal)?;
            warnings.extend(appended.iter().flat_map(Appended::warnings));
            let is_new = appended.as_ref().is_none_or(|it| it.known.is_empty());
            let added = appended.map(|appended| appended.added);
            let before =
                added.as_ref().map_or(0, |added| u32::try_from(added.start - 1).unwrap_or(0));
            if before == 0 && is_new {
                warnings.extend(web.queue.repeat_warning(&batch, &id).await.ok().flatten());
            }
            let batch = match web.queue.batch(&id).await {
                Err(error) if error.is_not_found() => return Err(Problem::removed("batch", &id)),
                batch => batch?,
            };
            warnings.extend(web.queue.chain_warning(&batch).await?);
            let first = web
                .queue
                .batch_tasks(&batch, &[], before, 1)
                .await?
                .into_iter()
                .map(|it| it.task_id);
            if let Some(first) = web.queue.tasks_by_id(first.collect()).await?.pop() {
                let tree = web.whole_task(&first).await?.definition.worktree;
                warnings.extend(super::api::base_warning(tree));
            }
            Ok(ShownBatch { warnings, affected: added.map(|added| added.len()), ..batch.into() })
        })
        .await
    }

    /// Also returns tasks that may use other limits than the template.
    fn checked_batch(
        &self,
        mut form: BatchForm,
        build: impl FnOnce(Spec) -> Answer<NewTask>,
    ) -> Answer<(NewBatch, Vec<NewTask>)> {
        if let Some(owner) = &self.owner {
            let directory = owner.template(&mut form.template)?;
            return owner.batch(form.into_batch(build)?, directory.as_deref());
        }
        let mut batch = form.into_batch(build)?;
        self.normalize(&mut batch.template);
        batch.template = (self.prepare)(batch.template);
        self.allow_each(&batch)?;
        Ok((batch, Vec::new()))
    }

    /// Checks the filled tasks, since a placeholder can become a flag, a kind or a program.
    fn allow_each(&self, batch: &NewBatch) -> Answer<()> {
        let needs = &batch.template.app.required_capabilities;
        for (index, task) in batch.tasks().map_err(Error::from)?.enumerate() {
            let check = || {
                let task = task.map_err(Error::from)?;
                self.authorize_new(&task)?;
                // All tasks get the limits of the template, so this one would escape its own.
                if (self.prepare)(task).app.required_capabilities != *needs {
                    let detail = "its program has limits of its own: write the program without a placeholder, in a separate batch";
                    return Err(Problem::invalid_task("command", detail));
                }
                Ok(())
            };
            check().map_err(|problem| in_task(problem, index))?;
        }
        Ok(())
    }

    /// As [`Web::wait`].
    pub(super) async fn wait_batch(&self, batch: Batch, timeout: Duration) -> Answer<Batch> {
        let Some(_permit) = self.waits.try_acquire().ok().filter(|_| !timeout.is_zero()) else {
            return Ok(batch);
        };
        let options = WaitOptions::default().timeout(self.site.wait(timeout)).fail_on_outage();
        let options = options.woken_by(self.newest.subscribe());
        Ok(self.queue.wait_batch(&batch.id, options, drop).await?)
    }

    /// Describes a batch, after a wait if there is a timeout.
    pub(super) async fn batch_after(
        &self,
        batch: Batch,
        timeout: Option<Duration>,
    ) -> Answer<ShownBatch> {
        match timeout {
            Some(timeout) => self.awaited_batch(&self.wait_batch(batch, timeout).await?).await,
            None => Ok(self.tallied(batch).await?.into()),
        }
    }

    /// Finds the batch with this name, or else those of a list of names and patterns with commas.
    pub(super) async fn compared(&self, words: &str) -> Answer<Vec<Batch>> {
        match self.queue.batch(words).await {
            Err(error) if error.is_not_found() => {}
            batch => return Ok(vec![batch?]),
        }
        let mut batches = Vec::new();
        for word in words.split(',').collect::<IndexSet<_>>() {
            match Comparison::matching(&self.queue, word).await? {
                found if found.is_empty() => batches.push(self.queue.batch(word).await?),
                found => batches.extend(found),
            }
        }
        Ok(batches)
    }

    /// `over` lists parameters with commas.
    pub(super) async fn averaged(
        &self,
        comparison: &Comparison,
        over: &str,
        limit: u32,
    ) -> Answer<Configurations> {
        let over: Vec<String> =
            over.split(',').filter(|name| !name.is_empty()).map(Into::into).collect();
        Ok(averaged(&self.queue, comparison, &over, limit as usize).await?)
    }

    /// Lists a page of the tasks of batches, by their numbers or in the order of `sort`. No status means any.
    /// With any `sort`, even an empty one, it is a table of results and so has the pruned rows too.
    pub(super) async fn batch_page(
        &self,
        batches: &[Batch],
        statuses: &[Status],
        sort: Option<&str>,
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        let after = cursor.map_or(Ok(0), str::parse).map_err(|_| Problem::invalid_cursor())?;
        let (members, next) = self.members(batches, statuses, sort, after, limit.max(1)).await?;
        let next = next.map(|after| after.to_string());
        let ids = members.iter().map(|member| member.task_id.clone()).collect();
        let stored = self.shown(&self.queue.tasks_by_id(ids).await?).await?;
        let mut stored: HashMap<String, Task> =
            stored.into_iter().map(|task| (task.id.clone(), task)).collect();
        let shown = |row: BatchTask| {
            let pruned = pruned_task(&row).filter(|_| sort.is_some());
            let pruned = pruned.map(|it| Task::of(&it.task, it.summary, it.work, None));
            let task = stored.remove(&row.task_id).or(pruned)?;
            Some(Task { results: row.results.clone(), batch: Some(row.into()), ..task })
        };
        Ok(Tasks {
            tasks: members.into_iter().filter_map(shown).collect(),
            next,
            warnings: Vec::new(),
        })
    }

    /// Also returns the `after` of the next page: the number of a task, or a rank with `sort` or several batches.
    pub(super) async fn members(
        &self,
        batches: &[Batch],
        statuses: &[Status],
        sort: Option<&str>,
        after: u32,
        limit: u32,
    ) -> Answer<(Vec<BatchTask>, Option<u32>)> {
        let is_ranked = sort.is_some_and(|sort| !sort.is_empty()) || batches.len() != 1;
        let mut members = match batches {
            [batch] if !is_ranked => {
                self.queue.batch_tasks(batch, statuses, after, limit + 1).await?
            }
            _ => {
                let comparison =
                    Comparison::of(batches.to_vec(), statuses, sort.unwrap_or_default());
                comparison.ranked(&self.queue, after as usize, limit as usize + 1).await?.tasks
            }
        };
        let has_more = members.len() > limit as usize;
        members.truncate(limit as usize);
        let next = members.last().filter(|_| has_more);
        let next =
            next.map(|last| if is_ranked { after.saturating_add(limit) } else { last.number });
        Ok((members, next))
    }

    pub(super) async fn first_of(&self, batch: &Batch, statuses: &[Status]) -> Answer<Option<Run>> {
        let first = self.queue.batch_tasks(batch, statuses, 0, 1).await?.into_iter();
        Ok(self.queue.tasks_by_id(first.map(|member| member.task_id).collect()).await?.pop())
    }

    /// The findings for the first waiting task of a batch.
    pub(super) async fn why_batch(&self, batch: &Batch) -> Answer<Vec<Finding>> {
        match self.first_of(batch, &Status::WAITING).await? {
            Some(task) => self.why(&task).await,
            None => Ok(Vec::new()),
        }
    }

    /// Cancels the waiting tasks of a batch, and asks the workers to stop the running ones.
    pub(super) async fn cancel_batch(self: &Arc<Web>, batch: Batch) -> Answer<ShownBatch> {
        if self.queue.is_batch_idle(&batch).await? {
            let detail =
                format!("the batch has ended and cannot be cancelled: {}", batch.counts.outcomes());
            return Err(Problem::new(409, "has_ended", detail));
        }
        self.in_bulk(move |web| async move {
            let selection = Selection::of([&batch.id]);
            let report = web.queue.cancel_many(&selection, &super::actor(&web.queue)).await?;
            Ok(ShownBatch {
                affected: Some(report.cancelled.len() + report.stopping.len()),
                warnings: report.warnings(),
                ..web.queue.batch(&batch.id).await?.into()
            })
        })
        .await
    }

    /// Retries the tasks of a batch that have these statuses, or else its failures.
    pub(super) async fn retry_batch(
        self: &Arc<Web>,
        batch: Batch,
        form: RetryForm,
    ) -> Answer<ShownBatch> {
        let (statuses, options) = (form.statuses()?, self.retry_options(form));
        let env = options.env.clone();
        self.allow_variables(env.keys())?;
        self.in_bulk(|web| async move {
            let selection = Selection::of([&batch.id]).statuses(statuses.clone());
            if !env.is_empty() {
                // An edit may have given one task a variable that the others must not get.
                let may_be_retried = |status: &Status| match statuses.is_empty() {
                    true => status.is_terminal() && *status != Status::Completed,
                    false => statuses.contains(status),
                };
                let tasks =
                    selection.clone().statuses(Status::ALL.into_iter().filter(may_be_retried));
                for task in web.queue.select(&tasks).await? {
                    web.check_known_variables(&task, &env).await?;
                }
            }
            let mut report = web.queue.retry_many(&selection, &options).await?;
            let mut warnings = std::mem::take(&mut report.warnings);
            warnings.truncate(MAX_LEFT_OUT);
            warnings.extend(super::api::resume_hint(&report));
            let asking =
                report.skipped.iter().filter(|it| matches!(it.reason, LeftOutReason::AwaitsReply));
            let named = report.left_out.iter().take(MAX_LEFT_OUT).chain(asking.take(MAX_LEFT_OUT));
            warnings.extend(named.map(|task| format!("not retried: {task}")));
            let more = report.left_out.len().saturating_sub(MAX_LEFT_OUT);
            warnings.extend((more > 0).then(|| format!("not retried: {more} more tasks")));
            if report.retried.is_empty() {
                let first = report.left_out.into_iter().next();
                if let Some(LeftOutReason::Refused(error)) = first.map(|left| left.reason) {
                    return Err(error.into());
                }
                if statuses.is_empty() && warnings.is_empty() {
                    warnings.push("no task has failed: select other tasks with `statuses`".into());
                }
            }
            let affected = Some(report.retried.len());
            Ok(ShownBatch { affected, warnings, ..web.queue.batch(&batch.id).await?.into() })
        })
        .await
    }
}

fn in_task(problem: Problem, index: usize) -> Problem {
    problem.at(format_args!("task {}", index + 1))
}

/// A refused task has the same status and code as in a single submit.
fn refusal(error: Error) -> Problem {
    match error {
        Error::Batch { mut refused, .. } if !refused.is_empty() => {
            let (index, error) = refused.swap_remove(0);
            in_task(refusal(error), index)
        }
        error => Problem::from(error).of_the_body(),
    }
}
