//! `--append` of `add` and `agent`.

use std::process::ExitCode;

use leasehold::client::NewBatch;
use leasehold::domain::status::Status;
use leasehold::store::{Mode, StoreUrl};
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

impl QueueOptions {
    pub(super) async fn append(
        &self,
        queue: Queue,
        mut batch: NewBatch,
        labels: &Labels,
    ) -> Result<ExitCode, Failure> {
        let snapshot = environment::save(&queue, &self.state, &mut batch.template.settings)?;
        let tracker = Tracker::of_change("queuing", "queued");
        let appended =
            tracker.on(&queue).append_batch(batch.clone(), self.batch.append_by.as_deref()).await;
        queue.release(snapshot).await;
        drop(tracker);
        let appended = appended.map_err(|error| labels.explain(error))?;
        if !self.follow && !out::is_terminal() {
            out::print(&format!("{}\n", appended.id))?;
        }
        failure::say(&appended.in_words());
        appended.warnings().iter().for_each(|warning| failure::say(warning));
        let (stored, before) =
            (queue.batch(&appended.id).await?, u32::try_from(appended.added.start - 1)?);
        let added =
            queue.batch_tasks(&stored, &[], before, u32::try_from(appended.added.len())?).await?;
        if let Some(first) = added.first() {
            queue.chain_warning(&stored).await.iter().flatten().for_each(|it| failure::warn(it));
            self.advise(&queue, &batch).await;
            let ids = Vec::from_iter(added.iter().map(|task| &task.task_id));
            say_base(&queue, &ids, &self.batch.files()).await;
            say_why_batch_waits(&queue, &first.task_id, &stored.name).await;
        }
        if before == 0 && appended.known.is_empty() {
            warn_of_repeats(&queue, &batch, &stored.id).await;
            return self.finish(queue, &stored.id).await;
        }
        // An earlier day's failure must not fail today's command.
        let unfinished =
            appended.known.into_iter().filter(|row| !row.status.is_some_and(Status::is_terminal));
        let ids = Vec::from_iter(
            unfinished.map(|row| row.task.id).chain(added.into_iter().map(|it| it.task_id)),
        );
        for id in ids.iter().filter(|_| self.follow) {
            let code = follow::to_end(queue.clone(), id, &self.state).await?;
            // The user has interrupted it.
            if !queue.task(id).await?.has_ended() {
                return Ok(code);
            }
        }
        match (self.wait || self.follow) && !ids.is_empty() {
            true => wait::for_all(&queue, ids).await,
            false => Ok(ExitCode::SUCCESS),
        }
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
        Ok(ExitCode::SUCCESS)
    }
}
