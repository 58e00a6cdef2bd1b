//! Checking and storing a batch.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use super::new_batch::MAX_BATCH_BYTES;
use super::{NewBatch, OutputFiles};
use crate::client::directories::catch_up;
use crate::client::worktrees::Origins;
use crate::client::{NewTask, Queue};
use crate::config::Config;
use crate::domain::batch::{BatchRefusal, Columns, is_batch_limit, limit_name};
use crate::domain::checkouts::Checkouts;
use crate::domain::idempotency_key::IdempotencyKey;
use crate::domain::notation::excerpt;
use crate::domain::settings::{SettingsRefusal, TaskSettings};
use crate::domain::task::SubmitRefusal;
use crate::domain::{QueueTime, json, limit, payload};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::JsonText;
use crate::store::meter::Stage;
use crate::store::ops::{After, BatchRow, BatchedTask, Common, Submit, SubmitBatch, Submitted};
use crate::worktree::checkouts_of;

/// Leaves room for the number in the name of a task.
const MAX_NAME_CHARS: usize = 93;

/// A batch that takes more memory is checked to its end without keeping its tasks, and then built again.
const MAX_UNCHECKED_BYTES: usize = 80 << 20;
/// Settings that all tasks share count only beyond this, so that a long `PATH` does not lower the number of tasks.
const FREE_SETTINGS_BYTES: usize = 4096;

/// The checked tasks of a batch.
#[derive(Default)]
pub(super) struct Expansion {
    first: Option<Submit>,
    tasks: Vec<BatchedTask>,
    /// The settings and capabilities behind the [`Common`] of the latest task.
    settings: TaskSettings,
    needs: Vec<String>,
    common: Option<Arc<Common>>,
    /// The size of all tasks so far, in the store and in memory.
    stored_bytes: usize,
    held_bytes: usize,
    /// Beyond this, tasks are only counted. The default keeps none.
    max_held_bytes: usize,
    /// The hash of all tasks so far, if the batch has a key.
    hash: Option<String>,
    /// The dependencies of each task, if they have placeholders.
    row_after: Vec<Vec<After>>,
    files: OutputFiles,
}

impl Queue {
    /// Stores all tasks of a batch or none, and returns the id of the batch. If its idempotency key already belongs to the
    /// same batch, nothing is stored and the answer is that batch's id.
    ///
    /// # Errors
    /// [`Error::Template`] for an unknown placeholder or too much text, and [`Error::Batch`] with the first refused task.
    /// Otherwise as [`Queue::submit`].
    pub async fn submit_batch(&self, batch: NewBatch) -> Result<String, Error> {
        let operation = self.checked_batch(batch, None).await?;
        catch_up([&operation.first.settings]).await?;
        let (id, key) = (operation.batch.id.clone(), operation.key.clone());
        let first: Vec<String> =
            operation.tasks.iter().take(1).map(|task| task.id.clone()).collect();
        let (tasks, first) =
            (operation.tasks.len(), Vec::from_iter(first.iter().map(String::as_str)));
        let new = |stored: &Option<Submitted>| {
            if matches!(stored, None | Some(Submitted::New)) { tasks } else { 0 }
        };
        match self.meter.count(tasks, self.insert(operation, &first), new).await? {
            None | Some(Submitted::New) => Ok(id),
            Some(Submitted::Again(existing)) => Ok(existing),
            Some(Submitted::Taken(existing)) => {
                Err(Error::KeyTaken { key: key.unwrap_or_default().0, existing })
            }
        }
    }

    /// `id` is that of the batch that it is appended to.
    pub(super) async fn checked_batch(
        &self,
        mut batch: NewBatch,
        id: Option<String>,
    ) -> Result<SubmitBatch, Error> {
        batch.template = batch.template.clone().after_base();
        let columns = Columns::new(batch.parameters.columns());
        let differs = |after: &mut After| !columns.placeholders_in(&after.task_id).is_empty();
        let by_row: Vec<After> = batch.template.after.extract_if(.., differs).collect();
        self.resolve(&mut batch.template, &HashSet::new(), &mut HashSet::new()).await?;
        let (id, now) = (id.unwrap_or_else(|| self.shared.ids.task_id()), self.shared.clock.now());
        let row = Queue::batch_row(&mut batch, &self.shared.config, id, now)?;
        let key = batch.template.app.idempotency_key.take();
        key.as_deref().map(IdempotencyKey::check).transpose().map_err(SubmitRefusal::from)?;
        let after = std::mem::replace(&mut batch.template.after, by_row);
        // Each task stores each dependency, with two ids.
        let edges = after.len() + batch.template.after.len();
        if edges.saturating_mul(2 * row.id.len() * batch.parameters.count()) > MAX_BATCH_BYTES {
            return Err(BatchRefusal::TooLarge(MAX_BATCH_BYTES).into());
        }
        let options = (&row.column_names.0, row.max_parallel, row.halt_after, &row.notify);
        let hash = key.as_ref().map(|_| payload::canonical_hash(&options));
        let hash = hash.map(|hash| if batch.is_in_order { hash + " in order" } else { hash });
        let mut bases = HashSet::new();
        if let Some(base) =
            batch.template.settings.worktree.as_mut().and_then(|tree| tree.base_task.as_mut())
        {
            *base = self.base_task(base).await?;
            bases.insert(base.clone());
        }
        let expand = |max_held_bytes| {
            let empty = Expansion { hash: hash.clone(), max_held_bytes, ..Expansion::default() };
            self.expand(&batch, &bases, empty, row.created_at)
        };
        let mut expansion = expand(MAX_UNCHECKED_BYTES).await?;
        if expansion.tasks.len() < batch.parameters.count() {
            drop(expansion);
            expansion = expand(usize::MAX).await?;
        }
        let Expansion { first, mut tasks, hash, row_after, .. } = expansion;
        let row_after = self.resolve_rows(row_after, &after).await?;
        let first =
            first.ok_or_else(|| BatchRefusal::Parameters("the batch has no tasks".into()))?;
        let first = Submit { after, ..first };

        // All tasks have the same time, so their ids decide the order of the queue. Sorted ids also fill the indexes fastest.
        let ids = self.shared.ids.sorted_task_ids(tasks.len());
        tasks.iter_mut().zip(ids).for_each(|(task, id)| task.id = id);
        let waiting = if first.waits() || !row_after.is_empty() { tasks.len() } else { 0 };
        let transition_ids = (0..waiting).map(|_| self.shared.ids.transition_id()).collect();
        Ok(SubmitBatch {
            batch: row,
            repository: self.scope_of(&batch).await.root(),
            offset: batch.offset,
            first: Arc::new(first),
            tasks: Arc::new(tasks),
            row_after: Arc::new(row_after),
            transition_ids: Arc::new(transition_ids),
            key: key.zip(hash),
            is_in_order: batch.is_in_order,
            meter: self.meter.clone(),
        })
    }

    /// The repository of a batch's directory, up to its first placeholder. A directory that only workers have stands for itself.
    pub(super) async fn scope_of(&self, batch: &NewBatch) -> Checkouts {
        let Some(cwd) = batch.template.settings.cwd.as_deref() else { return Checkouts::default() };
        let fixed =
            cwd.split_once('{').map_or(cwd, |(start, _)| start.trim_end_matches(|c| c != '/'));
        let (directory, fixed) =
            (self.directory.as_deref().unwrap_or(Path::new("/")).join(fixed), fixed.to_owned());
        let found = off_thread(move || checkouts_of(&directory)).await.ok().flatten();
        found.unwrap_or(Checkouts(vec![fixed]))
    }

    /// Moves what belongs to the whole batch out of its template.
    pub(super) fn batch_row(
        batch: &mut NewBatch,
        config: &Config,
        id: String,
        now: f64,
    ) -> Result<BatchRow, Error> {
        let count = |setting, given: Option<u32>| {
            let checked = |number: u32| {
                let (given, rule) = (number.to_string(), "give a number from 1 to 2147483647");
                let number = i32::try_from(number).ok().filter(|number| *number > 0);
                number.ok_or(SettingsRefusal { setting, given, rule })
            };
            given.map(checked).transpose()
        };
        let max_parallel = count("max_parallel", batch.max_parallel)?;
        let halt_after = count("halt_after", batch.halt_after)?;
        let description = batch.description();
        let rules = batch.own_rules();
        let NewTask { app, settings, .. } = &mut batch.template;
        let name = settings.name.get_or_insert_with(|| format!("batch-{id:.6}")).clone();
        if name.chars().count() > MAX_NAME_CHARS {
            let (given, rule) =
                (format!("{:?}", excerpt(&name)), "give a batch at most 93 characters");
            return Err(SettingsRefusal { setting: "name", given, rule }.into());
        }
        let notify = settings.notify.take();
        let own = TaskSettings { name: Some(name.clone()), notify, ..TaskSettings::default() };
        own.check()?;
        own.permit(&config.allow_commands)?;
        let has_limit = max_parallel.or(halt_after).is_some() || settings.options.stagger.is_some();
        let limit_name = has_limit.then(|| limit_name(&name, &id));
        app.required_capabilities.extend(limit_name.as_deref().map(limit::token));
        settings.batch = Some(id.clone());
        Ok(BatchRow {
            id,
            name,
            // PostgreSQL stores no NUL.
            description: description.replace('\0', ""),
            column_names: JsonText(json::dumps(batch.parameters.columns())),
            created_at: now,
            limit_name,
            max_parallel,
            halt_after,
            old_failures: 0,
            is_halted: 0,
            notify: own.notify.map(|notify| JsonText(json::dumps(&notify))),
            reopened: 0,
            ended_at: None,
            ended_as: None,
            rules: Some(JsonText(json::dumps(&rules))),
        })
    }

    async fn expand(
        &self,
        batch: &NewBatch,
        bases: &HashSet<String>,
        mut expansion: Expansion,
        at: f64,
    ) -> Result<Expansion, Error> {
        let of = batch.parameters.count();
        let (mut origins, mut validator) = (Origins::default(), self.shared.validator());
        let mut checked = |task| validator.validate(task, at);
        for (index, task) in batch.tasks()?.enumerate() {
            self.meter.reach(Stage::Checking, index, of);
            let task = match task {
                Ok(task) => self.with_base(task, bases, &mut origins).await,
                Err(refusal) => Err(refusal.into()),
            };
            let submit = task.and_then(&mut checked).map_err(|error| match error {
                // A mistake in the first task is usually one of the template.
                error if index == 0 || matches!(error, Error::Store(_)) => error,
                error => Error::Batch { refused: vec![(index, error)], of },
            })?;
            expansion.add(submit, &batch.parameters.row(index))?;
        }
        Ok(expansion)
    }
}

impl Expansion {
    pub(super) fn add(&mut self, mut submit: Submit, row: &[&str]) -> Result<(), BatchRefusal> {
        if let Some(hash) = &mut self.hash {
            *hash = payload::canonical_hash(&(&*hash, hash_without_batch(&submit), row));
        }
        self.files.add(&submit.settings)?;
        self.row_after
            .extend(Some(std::mem::take(&mut submit.after)).filter(|after| !after.is_empty()));
        if self.first.is_none() {
            self.first = Some(submit.clone());
        }
        let variables = submit.variables().map(String::into_boxed_str);
        // These are stored apart from the settings.
        submit.settings.name = None;
        submit.settings.seal(&submit.id);
        let Submit { id, spec, settings, stdin, at, .. } = submit;
        // The target follows from the settings.
        let is_same = settings == self.settings && spec.required_capabilities == self.needs;
        let common = match self.common.take().filter(|_| is_same) {
            Some(last) => last,
            None => {
                let common = Common {
                    target: spec.execution_target,
                    needs: json::dumps(&spec.required_capabilities),
                    queued_at: QueueTime::new(settings.when.place(at), &spec.required_capabilities)
                        .0,
                    settings: settings.text(),
                };
                self.held_bytes += common.settings.len() + common.needs.len();
                (self.settings, self.needs) = (settings, spec.required_capabilities);
                Arc::new(common)
            }
        };
        let (args, parameters) = (json::dumps(&spec.args), json::dumps(row));
        let own = args.len() + parameters.len() + variables.as_deref().map_or(0, str::len);
        // Memory holds these once, but the store has them in each row.
        let labels = [&spec.library_ref, &spec.library_content_hash, &spec.concurrency_key];
        let shared = labels.into_iter().flatten().chain([&common.settings, &common.needs]);
        let free = if is_same { FREE_SETTINGS_BYTES } else { 0 };
        let shared = shared.map(String::len).sum::<usize>().saturating_sub(free);
        self.held_bytes += own;
        self.stored_bytes += own + shared + stdin.map_or(0, |bytes| bytes.len());
        if self.stored_bytes > MAX_BATCH_BYTES {
            return Err(BatchRefusal::TooLarge(MAX_BATCH_BYTES));
        }
        self.common = Some(Arc::clone(&common));
        if self.held_bytes <= self.max_held_bytes {
            let (args, parameters) = (args.into(), parameters.into());
            self.tasks.push(BatchedTask { id, args, parameters, variables, common });
        }
        Ok(())
    }
}

/// A repeated submit has another batch id, and so another limit.
fn hash_without_batch(submit: &Submit) -> String {
    let (mut spec, settings) =
        (submit.spec.clone(), TaskSettings { batch: None, ..submit.settings.clone() });
    spec.required_capabilities.retain(|token| !limit::of_token(token).is_some_and(is_batch_limit));
    payload::hash(&spec, &settings, submit.stdin.as_deref())
}
