//! `--append` of `add` and `agent`.

use std::process::ExitCode;

use leasehold::client::{Appended, NewBatch};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::doubts_about;
use leasehold::internal::store::{Mode, StoreUrl};
use leasehold::{Config, Queue};

use super::QueueOptions;
use crate::cli::args::each::plan::Labels;
use crate::cli::args::environment;
use crate::cli::args::operator::connect;
use crate::cli::commands::{follow, wait};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::queued::{say_base, say_why_batch_waits, warn_of_repeats};
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{dry_run, out};
use crate::cli::remote::queueing::{moving_warning, other_clone_warning};
use crate::cli::user::user;

impl QueueOptions {
    pub(super) async fn append(
        &self,
        queue: Queue,
        mut batch: NewBatch,
        labels: &Labels,
    ) -> Result<ExitCode, Failure> {
        if self.batch.ask {
            self.confirm(&queue, &batch).await?;
        }
        let appended = self.store_rows(&queue, &mut batch, labels).await?;
        if !self.follow && !out::is_terminal() {
            out::print(&format!("{}\n", appended.id))?;
        }
        failure::say(&appended.in_words());
        appended.warnings().iter().for_each(|warning| failure::say(warning));
        let added = added_tasks(&queue, &appended).await?;
        if let Some(first) = added.first() {
            let stored = queue.batch(&appended.id).await?;
            queue.chain_warning(&stored).await.iter().flatten().for_each(|it| failure::warn(it));
            let said = self.said(&batch.template);
            self.advise(&queue, &batch, &said).await;
            say_base(&queue, &added, &self.batch.files(), &said).await;
            say_why_batch_waits(&queue, first, &stored.name).await;
        }
        if appended.added.start == 1 && appended.known.is_empty() {
            warn_of_new_series(&queue, &batch, &appended).await;
            return self.finish(queue, &appended.id).await;
        }
        self.finish_rows(&queue, [unfinished_tasks(&appended), added].concat()).await
    }

    /// Asks before queueing rows that look like earlier ones, or that would run with other settings.
    async fn confirm(&self, queue: &Queue, batch: &NewBatch) -> Result<(), Failure> {
        // The preview compares the saved environments.
        let mut batch = batch.clone();
        let snapshot = environment::save(queue, &self.state, &mut batch.template.settings)?;
        let preview = queue.preview_append(&batch, self.batch.append_by.as_deref()).await;
        queue.release(snapshot).await;

        let (preview, new_rows) = preview?;
        let mut doubts = doubts_about(&preview);
        if new_rows.is_some() {
            doubts.extend(moving_warning(&batch));
        }
        if preview.id.is_empty() {
            doubts.extend(other_clone_warning(queue, &preview).await?);
        }
        doubts.iter().for_each(|doubt| failure::say(doubt));
        if doubts.is_empty() || user().confirm("Queue them anyway?")? {
            return Ok(());
        }
        Err(Failure::Refused("nothing was queued".into()))
    }

    /// Appends a batch with the environment of this shell.
    pub(in crate::cli::commands) async fn store_rows(
        &self,
        queue: &Queue,
        batch: &mut NewBatch,
        labels: &Labels,
    ) -> Result<Appended, Failure> {
        let snapshot = environment::save(queue, &self.state, &mut batch.template.settings)?;
        let tracker = Tracker::of_change("queuing", "queued");
        let appended =
            tracker.on(queue).append_batch(batch.clone(), self.batch.append_by.as_deref()).await;
        queue.release(snapshot).await;
        appended.map_err(|error| labels.explain(error))
    }

    /// Follows these tasks or waits for them, if a flag asks for that.
    pub(in crate::cli::commands) async fn finish_rows(
        &self,
        queue: &Queue,
        ids: Vec<String>,
    ) -> Result<ExitCode, Failure> {
        for id in ids.iter().filter(|_| self.follow) {
            let code = follow::to_end(queue.clone(), id, &self.state).await?;
            // The user has interrupted it.
            if !queue.task(id).await?.has_ended() {
                return Ok(code);
            }
        }
        if (self.wait || self.follow) && !ids.is_empty() {
            return wait::for_all(queue, ids).await;
        }
        Ok(ExitCode::SUCCESS)
    }

    pub(super) async fn preview_append(
        &self,
        url: &StoreUrl,
        config: Config,
        batch: &NewBatch,
    ) -> Result<ExitCode, Failure> {
        if matches!(url, StoreUrl::Sqlite(file) if !file.exists()) {
            return dry_run::print_batch(batch).map(|()| ExitCode::SUCCESS);
        }
        let queue = connect(url, Mode::Read, config, None)?;
        let (appended, missing) =
            queue.preview_append(batch, self.batch.append_by.as_deref()).await?;
        missing.iter().try_for_each(dry_run::print_batch)?;
        failure::say(&format!("dry run of {}", appended.in_words()));
        appended.warnings().iter().for_each(|warning| failure::say(warning));
        warn_of_other_clone(&queue, &appended).await;
        Ok(ExitCode::SUCCESS)
    }
}

/// Warns if the first append of a batch may repeat earlier work.
pub(in crate::cli::commands) async fn warn_of_new_series(
    queue: &Queue,
    batch: &NewBatch,
    appended: &Appended,
) {
    warn_of_repeats(queue, batch, &appended.id).await;
    warn_of_other_clone(queue, appended).await;
}

/// Warns if this is the first append of a batch that another clone has on the same box.
pub(in crate::cli::commands) async fn warn_of_other_clone(queue: &Queue, appended: &Appended) {
    if !appended.added.contains(&1) || !appended.known.is_empty() {
        return;
    }
    match other_clone_warning(queue, appended).await {
        Ok(warning) => warning.iter().for_each(|warning| failure::warn(warning)),
        // The rows may be queued, so the command must not fail.
        Err(why) => failure::warn(&format!("cannot look for other clones: {}", why.words())),
    }
}

/// The ids of the new tasks.
pub(in crate::cli::commands) async fn added_tasks(
    queue: &Queue,
    appended: &Appended,
) -> Result<Vec<String>, Failure> {
    if appended.added.is_empty() {
        return Ok(Vec::new());
    }
    let stored = queue.batch(&appended.id).await?;
    let before = u32::try_from(appended.added.start - 1)?;
    let added =
        queue.batch_tasks(&stored, &[], before, u32::try_from(appended.added.len())?).await?;
    Ok(added.into_iter().map(|task| task.task_id).collect())
}

/// The ids of the known rows that a wait covers. An earlier day's failure must not fail today's command.
pub(in crate::cli::commands) fn unfinished_tasks(appended: &Appended) -> Vec<String> {
    let unfinished =
        appended.known.iter().filter(|row| !row.status.is_some_and(Status::is_terminal));
    unfinished.map(|row| row.task.id.clone()).collect()
}
