//! Changing tasks that have not started.

mod many;
mod running;

use super::{Draft, NewTask, Queue};
use crate::domain::settings::TaskSettings;
use crate::domain::spec::{EditRefusal, Patch};
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::store::Run;
use crate::store::ops::{BatchEdit, Edit, EditTasks, Edited, PackedEdit, Submit};

impl Queue {
    /// Changes a task that has not started. Only the fields that the patch has change.
    ///
    /// ```
    /// use leasehold::{NewTask, Patch, Queue};
    ///
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let id = queue.submit(NewTask::agent("write the report")).await?;
    /// queue.update(&id, &Patch::from_json(r#"{"name": "report", "timeout": "2h"}"#)?).await?;
    /// assert_eq!(queue.find("report").await?.id, id);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::Edit`] if the task has started, [`Error::Spec`] for an invalid field. Otherwise as [`Queue::submit`].
    pub async fn update(&self, id: &str, patch: &Patch) -> Result<(), Error> {
        let mut draft = self.draft_edit(&self.task(id).await?).await?;
        draft.apply(patch)?;
        self.save(id, draft).await
    }

    /// Copies a task that has not started, to change it and pass it to [`Queue::save`].
    ///
    /// # Errors
    /// [`Error::Edit`] if the task has started.
    pub async fn draft_edit(&self, task: &Run) -> Result<Draft, Error> {
        let has_started = |status: Status| status == Status::Running || status.is_terminal();
        if task.state().is_none_or(has_started) {
            return Err(EditRefusal::Started(task.status.clone()).into());
        }
        Ok(Draft::of(self.stored_task(task).await?))
    }

    /// Stores the changes of a draft in the task with this id. The allow-list applies only if they change what runs.
    ///
    /// # Errors
    /// As [`Queue::update`].
    pub async fn save(&self, id: &str, mut draft: Draft) -> Result<(), Error> {
        draft.record_changes(None);
        let priority = draft.priority;
        super::merge::check_target(&draft.task, &mut Default::default()).await?;
        match self.replace(id, self.checked_draft(draft)?, priority).await? {
            Edited::Yes => Ok(()),
            Edited::TooLate(status) => Err(EditRefusal::Started(status.as_str().into()).into()),
            Edited::WaitsForNoTime => Err(EditRefusal::NoStartTime.into()),
            Edited::NotFound => Err(Error::NotFound { entity: "task", id: id.to_owned() }),
        }
    }

    /// Replaces what a task that has not started will do. Its status, expiry and idempotency key stay.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub async fn edit(
        &self,
        id: &str,
        mut task: NewTask,
        priority: Option<i32>,
    ) -> Result<Edited, Error> {
        if task.settings.batch.is_some()
            && let Ok(old) = self.task(id).await
        {
            task.record_changes(&self.stored_task(&old).await?, None);
        }
        self.replace(id, self.shared.checked(task)?, priority).await
    }

    pub(super) fn checked_draft(&self, draft: Draft) -> Result<Submit, Error> {
        match draft.changes_what_runs() {
            true => self.shared.checked(draft.task),
            false => self.shared.rechecked(draft.task, &mut Default::default()),
        }
    }

    pub(super) async fn replace(
        &self,
        id: &str,
        new: Submit,
        priority: Option<i32>,
    ) -> Result<Edited, Error> {
        let edits = vec![self.edit_of(id, new, priority).await?.packed(None)];
        let snapshots = self.snapshots(vec![id.to_owned()]).await?;
        let edited = self.store_edits(edits, Vec::new(), self.shared.clock.now()).await?.pop();
        self.release_paths(snapshots).await;
        Ok(edited.unwrap_or(Edited::NotFound))
    }

    async fn edit_of(&self, id: &str, new: Submit, priority: Option<i32>) -> Result<Edit, Error> {
        if new.settings.studio.is_some() {
            self.check_studio_edit(id, &new).await?;
        }
        let Submit { spec, settings, stdin, .. } = new;
        let (task_id, args, needs) = (id.to_owned(), spec.args, spec.required_capabilities);
        Ok(Edit { task_id, args, needs, settings, stdin, priority })
    }

    async fn store_edits(
        &self,
        edits: Vec<PackedEdit>,
        batches: Vec<BatchEdit>,
        at: f64,
    ) -> Result<Vec<Edited>, Error> {
        let has_start = edits.iter().any(PackedEdit::has_start);
        let transition_ids =
            edits.iter().filter(|_| has_start).map(|_| self.shared.ids.transition_id()).collect();
        let by = self.identity().unwrap_or("edit").to_owned();
        let (tasks, meter) = (edits.len(), self.meter.clone());
        let write = self.write(EditTasks { edits, transition_ids, batches, by, at, meter });
        let done = |all: &Vec<Edited>| all.iter().filter(|one| **one == Edited::Yes).count();
        Ok(self.meter.count(tasks, write, done).await?)
    }

    /// Refuses changes that would be ignored, since the worker runs the command that Studio has recorded.
    async fn check_studio_edit(&self, id: &str, new: &Submit) -> Result<(), Error> {
        let old = self.stored_task(&self.task(id).await?).await?;
        let TaskSettings { contract, retry_command, snapshot, .. } = &new.settings;
        if old.app.args == new.spec.args
            && new.settings.worktree.is_none()
            && contract.is_none()
            && retry_command.is_none()
            && (snapshot.is_none() || old.settings.snapshot.is_some())
        {
            return Ok(());
        }
        Err(InvalidArgument {
            what: "a run of lionagi Studio",
            given: "given another command, check or environment snapshot".into(),
            rule: "cancel it, and start it again in Studio",
        }
        .into())
    }
}
