//! The same change for many waiting tasks.

use std::collections::{BTreeSet, HashMap};

use jiff::tz::TimeZone;

use super::running::Extended;
use crate::client::batches::{BYPASSED, OutputFiles, Patches};
use crate::client::copy::as_submitted;
use crate::client::left_out::{ChangeReport, LeftOutReason, TaskRef};
use crate::client::merge::{Targets, check_target};
use crate::client::resources::Sizes;
use crate::client::selection::Selected;
use crate::client::validate::{Rechecks, Validator};
use crate::client::{Draft, Queue, Selection};
use crate::domain::batch::BatchCounts;
use crate::domain::erased::Sort;
use crate::domain::json;
use crate::domain::settings::TaskSettings;
use crate::domain::spec::{EditRefusal, Patch, Spec};
use crate::domain::status::Status;
use crate::domain::words::shortened;
use crate::error::{Error, InvalidArgument};
use crate::store::JsonText;
use crate::store::meter::Stage;
use crate::store::ops::{
    BatchEdit, Edit, Edited, PackedEdit, batch_members, find_batch_row, members_among, settings_of,
};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// How many rows of a batch decide the warnings about a template.
const ADVISED_ROWS: u32 = 1000;
/// How many characters of the old command stay in the description of a batch.
const MAX_EARLIER: usize = 300;

/// What the checks of the tasks share.
struct Known {
    validator: Validator,
    rechecks: Rechecks,
    targets: Targets,
    files: OutputFiles,
    /// The environment snapshots before the change.
    snapshots: BTreeSet<String>,
}

impl Queue {
    /// Applies a patch to the selected tasks that are waiting, and reports the tasks left out.
    /// A patch with nothing but a longer timeout also applies to running tasks.
    ///
    /// For a task of a batch, placeholders such as `{lr}` are filled from its row. A notification belongs to the batch if that
    /// is selected, and else to each task.
    ///
    /// ```
    /// use leasehold::client::Selection;
    /// use leasehold::{NewTask, Patch, Queue};
    ///
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// queue.submit(NewTask::agent("write the report").name("night-report")).await?;
    /// let patch = Patch::from_json(r#"{"timeout": "2h", "next": true}"#)?;
    /// assert_eq!(queue.update_many(&Selection::of(["night-*"]), &patch).await?.changed.len(), 1);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// As [`Queue::select`]. As [`Queue::update`] if the patch fits none of the tasks, or not one that is given by id or name.
    /// Nothing was changed then, since all changes share one transaction.
    pub async fn update_many(
        &self,
        selection: &Selection,
        patch: &Patch,
    ) -> Result<ChangeReport, Error> {
        self.update_many_with(selection, patch, |_| Ok(())).await
    }

    /// As [`Queue::update_many`]. `finish` sees each changed task before anything is stored, and its error ends the call.
    ///
    /// # Errors
    /// As [`Queue::update_many`].
    pub(crate) async fn update_many_with<E: From<Error>>(
        &self,
        selection: &Selection,
        patch: &Patch,
        mut finish: impl FnMut(&mut Draft) -> Result<(), E>,
    ) -> Result<ChangeReport, E> {
        let (mut report, at) = (ChangeReport::default(), self.shared.clock.now());
        let mut tasks = self.select_unfinished(selection, &mut report).await?;
        let extended = self.take_extended(&mut tasks, patch, &mut report).await?;
        let tasks = waiting_tasks(tasks, patch, &mut report)?;
        let mut patches = Patches::new(patch, at);
        let mut known = Known {
            validator: self.shared.validator(),
            rechecks: Rechecks::default(),
            targets: Targets::default(),
            files: OutputFiles::default(),
            snapshots: BTreeSet::new(),
        };
        let (mut edits, mut edited) = (Vec::with_capacity(tasks.len()), Vec::new());
        let (mut refused, mut bypassed, mut sizes) = (Vec::new(), Vec::new(), Sizes::default());
        for chunk in tasks.chunks(TASKS_PER_TRANSACTION) {
            self.meter.reach(Stage::Checking, edits.len() + refused.len(), tasks.len());
            let ids = || chunk.iter().map(|one| one.task.id.clone());
            let runs = self.tasks_by_id(ids().collect()).await?;
            let mut runs = runs.into_iter().peekable();
            let mut stored = self.read(settings_of(ids().collect())).await?;
            let filled = ids().filter(|_| patches.has_braces());
            let (members, rows) = self.read(members_among(filled.collect())).await?;
            let members: HashMap<_, _> = members.iter().map(|it| (&it.task_id, it)).collect();
            for one in chunk {
                let id = &one.task.id;
                let Some(task) = runs.next_if(|task| task.id == *id) else {
                    report.leave_out(one, LeftOutReason::Removed);
                    continue;
                };
                let has_begun = task.lease_attempts > 0;
                let row = members.get(id).and_then(|it| Some((*it, rows.get(&it.batch_id)?)));
                let draft = as_submitted(task, stored.remove(id)).map_err(Error::from);
                let draft = draft.and_then(|(task, _)| {
                    known.snapshots.extend(task.settings.snapshot.clone());
                    patches.apply(Draft::of(task), row, one.is_named, one.of_batch.is_some())
                });
                let edit = match draft {
                    Ok(mut draft) => {
                        finish(&mut draft)?;
                        draft.record_changes(patches.template());
                        self.checked_edit(id, draft, &mut known).await
                    }
                    Err(error) => Err(error),
                };
                match edit {
                    Ok(edit) => {
                        if patch.output_file.is_some() {
                            known.files.add(&edit.settings).map_err(Error::from)?;
                        }
                        let is_bypassed = patches.is_bypassed(&edit.settings, has_begun);
                        bypassed.extend(is_bypassed.then(|| one.task.label()));
                        sizes.add(&edit.settings, 1);
                        edits.push(edit.packed(edits.last()));
                        edited.push(one);
                    }
                    Err(error) if one.is_named => return Err(error.into()),
                    Err(error) => refused.push((one, error)),
                }
            }
        }
        if edits.is_empty() && !refused.is_empty() {
            return Err(refused.swap_remove(0).1.into());
        }
        refused.into_iter().for_each(|(one, error)| report.leave_out(one, error.into()));
        report
            .warnings
            .extend(TaskRef::list(&bypassed).map(|names| format!("{names}: {BYPASSED}")));
        let host = patch.on_host.iter().filter_map(|name| name.parse().ok());
        report.warnings.extend(self.missing_hosts(host.collect()).await?);
        if patch.gpus.or(patch.cpus).is_some()
            || patch.mem.is_some()
            || !patch.size_texts.is_empty()
        {
            report.warnings.extend(self.size_warnings(&sizes).await?);
        }
        let is_next = patch.next == Some(true) && patch.after.is_none();
        let delayed =
            edited.iter().filter(|one| is_next && one.task.state() != Some(Status::Queued));
        let delayed = TaskRef::list(&Vec::from_iter(delayed.map(|one| one.task.label())));
        report.warnings.extend(delayed.map(|names| {
            format!(
                "{names}: still waiting for a time or a dependency; after (--after 0s) ends a delay"
            )
        }));
        if let Some(template) = patches.template() {
            let ids: Vec<String> = edited.iter().map(|one| one.task.id.clone()).collect();
            report.warnings.extend(self.dropped_columns(&ids, template).await?);
        }
        let batches = self.batch_edits(&tasks, &extended, patch, &patches, &mut report).await?;
        self.store_extended(extended, &mut report).await?;
        self.store_all(edited, edits, batches, at, &mut report).await?;
        self.release_paths(known.snapshots.into_iter().collect()).await;
        Ok(report)
    }

    async fn checked_edit(&self, id: &str, draft: Draft, known: &mut Known) -> Result<Edit, Error> {
        check_target(&draft.task, &mut known.targets).await?;
        let priority = draft.priority;
        let new = match draft.changes_what_runs() {
            true => known.validator.validate(draft.task, self.shared.clock.now())?,
            false => self.shared.revalidated(draft.task, &mut known.rechecks)?,
        };
        self.edit_of(id, new, priority).await
    }

    /// The new descriptions and notifications of the selected batches.
    async fn batch_edits(
        &self,
        tasks: &[Selected],
        extended: &Extended,
        patch: &Patch,
        patches: &Patches,
        report: &mut ChangeReport,
    ) -> Result<Vec<BatchEdit>, Error> {
        let mut edits = Vec::new();
        for id in tasks.iter().filter_map(|one| one.of_batch.as_deref()).collect::<BTreeSet<_>>() {
            let Some(row) = self.read(find_batch_row(id.to_owned())).await? else { continue };
            let Spec { notify, notify_attempts, notify_within, .. } = (**patch).clone();
            let changes = Spec { notify, notify_attempts, notify_within, ..Spec::default() };
            let notify = row.notify.and_then(|text| serde_json::from_str(&text.0).ok());
            let mut own = TaskSettings { notify, ..TaskSettings::default() };
            changes.apply(&mut own, 0.0, &TimeZone::UTC)?;
            if changes.notify.is_some() {
                own.permit(&self.shared.config.allow_commands)?;
            }
            let batch = self.batch_with_id(id.to_owned()).await?;
            let first =
                self.read(batch_members(id.to_owned(), Vec::new(), 0, ADVISED_ROWS)).await?;
            report.warnings.extend(patches.warnings(&batch.columns, &first));
            let others = batch.counts.total.saturating_sub(
                tasks.iter().filter(|one| one.of_batch.as_deref() == Some(id)).count()
                    + extended.count_in(id),
            );
            let is_lasting = patch.command.is_some() || patch.timeout.is_some();
            // Selected tasks may have completed meanwhile, so the total alone can hide the failures.
            let BatchCounts { completed, failed, cancelled, skipped, .. } = batch.counts;
            if is_lasting && (others > completed || failed + cancelled + skipped > 0) {
                report.warnings.push(format!(
                    "the other tasks of {} keep their command and timeout, also when retried; `leasehold retry` takes --timeout, and a command after --",
                    batch.name
                ));
            }
            let description = match patches.template() {
                Some(new) if others > 0 => {
                    format!("{new} (earlier tasks: {})", shortened(&row.description, MAX_EARLIER))
                }
                new => new.map_or(row.description, str::to_owned),
            };
            edits.push(BatchEdit {
                id: row.id,
                description,
                notify: own.notify.map(|notify| JsonText(json::dumps(&notify))),
            });
        }
        Ok(edits)
    }

    async fn store_all(
        &self,
        tasks: Vec<&Selected>,
        edits: Vec<PackedEdit>,
        batches: Vec<BatchEdit>,
        at: f64,
        report: &mut ChangeReport,
    ) -> Result<(), Error> {
        for (one, result) in tasks.into_iter().zip(self.store_edits(edits, batches, at).await?) {
            let reason = match result {
                Edited::Yes => {
                    report.changed.push(one.task.label());
                    continue;
                }
                Edited::TooLate(Status::Running) => LeftOutReason::Started,
                Edited::TooLate(status) => LeftOutReason::Ended(status),
                Edited::NotFound => LeftOutReason::Removed,
                Edited::WaitsForNoTime => Error::from(EditRefusal::NoStartTime).into(),
            };
            report.leave_out(one, reason);
        }
        Ok(())
    }
}

/// Returns the selected tasks that are waiting. Those that would start first come first.
fn waiting_tasks(
    mut tasks: Vec<Selected>,
    patch: &Patch,
    report: &mut ChangeReport,
) -> Result<Vec<Selected>, Error> {
    let is_waiting =
        |one: &Selected| one.task.state().is_some_and(|it| Status::WAITING.contains(&it));
    for one in tasks.extract_if(.., |one| !is_waiting(one)) {
        report.leave_out(&one, LeftOutReason::Started);
    }
    for left in &report.left_out {
        let status = match left.reason {
            LeftOutReason::Started => Status::Running,
            LeftOutReason::Ended(status) => status,
            _ => continue,
        };
        return Err(EditRefusal::Started(status.to_string()).into());
    }
    if patch.name.is_some() && (tasks.len() > 1 || tasks.iter().any(|one| one.of_batch.is_some())) {
        let given = "changed for a batch, or for several tasks".into();
        return Err(InvalidArgument { what: "the name", given, rule: "edit one task" }.into());
    }
    let place = |one: &Selected| one.task.queued_at;
    tasks.sort_with(|a, b| place(a).total_cmp(&place(b)).then_with(|| a.task.id.cmp(&b.task.id)));
    Ok(tasks)
}
