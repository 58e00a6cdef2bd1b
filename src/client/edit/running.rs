//! The edits that reach running tasks.

use crate::client::Queue;
use crate::client::left_out::{ChangeReport, LeftOutReason};
use crate::client::selection::Selected;
use crate::domain::batch::Batch;
use crate::domain::capability::EXTENDS;
use crate::domain::notation::length_in_words;
use crate::domain::settings::{SettingsRefusal, TaskSettings};
use crate::domain::spec::{Patch, Spec};
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{ExtendTimeouts, SetMaxParallel, settings_of};

/// The running tasks whose timeout an edit extends.
#[derive(Default)]
pub(super) struct Extended {
    tasks: Vec<Selected>,
    seconds: f64,
}

impl Queue {
    /// Sets how many tasks of a batch may run at once, also if it had no cap. Running tasks continue.
    ///
    /// # Errors
    /// [`Error::NotFound`] if the batch was removed, and a refusal of the number 0.
    pub async fn set_max_parallel(&self, batch: &Batch, tasks: u32) -> Result<(), Error> {
        let (given, rule) = (tasks.to_string(), "give a number from 1 to 2147483647");
        let tasks = i32::try_from(tasks).ok().filter(|tasks| *tasks > 0);
        let tasks = tasks.ok_or(SettingsRefusal { setting: "max_parallel", given, rule })?;
        let (batch_id, meter, total) = (batch.id.clone(), self.meter.clone(), batch.counts.total);
        let write = self.write(SetMaxParallel { batch_id, tasks, meter });
        match self.meter.count(total, write, |_| total).await? {
            true => Ok(()),
            false => Err(Error::NotFound { entity: "batch", id: batch.id.clone() }),
        }
    }

    /// If the patch has nothing but a timeout, takes the running tasks out of `tasks`, and returns those that it extends.
    pub(super) async fn take_extended(
        &self,
        tasks: &mut Vec<Selected>,
        patch: &Patch,
        report: &mut ChangeReport,
    ) -> Result<Extended, Error> {
        let is_alone = **patch == Spec { timeout: patch.timeout, ..Spec::default() };
        let Some(seconds) = patch.timeout.filter(|_| is_alone).map(f64::from) else {
            return Ok(Extended::default());
        };
        TaskSettings { timeout: Some(seconds), ..TaskSettings::default() }.check()?;
        let running =
            Vec::from_iter(tasks.extract_if(.., |one| one.task.state() == Some(Status::Running)));
        let mut extended = Extended { tasks: Vec::new(), seconds };
        if running.is_empty() {
            return Ok(extended);
        }
        let stored =
            self.read(settings_of(running.iter().map(|one| one.task.id.clone()).collect())).await?;
        let workers = self.live_workers().await?;
        for one in running {
            let settings = stored.get(&one.task.id).and_then(|it| it.settings.as_ref().ok());
            let owner =
                workers.iter().find(|worker| Some(&worker.id) == one.task.leased_by.as_ref());
            let (given, rule) = match (settings.and_then(|settings| settings.timeout), owner) {
                (None, _) => (
                    "set".into(),
                    "it was started without one of its own, so there is none to extend",
                ),
                (Some(old), _) if old > seconds => (
                    format!("shortened from {}", length_in_words(old)),
                    "give a longer one, or cancel the task",
                ),
                (_, None) => {
                    ("extended without its worker".into(), "run `leasehold start`, and try again")
                }
                (_, Some(owner)) if !owner.capabilities.contains(EXTENDS) => {
                    ("extended by its worker".into(), "that needs a worker with guardians")
                }
                _ => {
                    extended.tasks.push(one);
                    continue;
                }
            };
            if one.is_named {
                return Err(
                    InvalidArgument { what: "the timeout of a running task", given, rule }.into()
                );
            }
            report.leave_out(&one, LeftOutReason::Started);
        }
        Ok(extended)
    }

    pub(super) async fn store_extended(
        &self,
        Extended { tasks, seconds }: Extended,
        report: &mut ChangeReport,
    ) -> Result<(), Error> {
        if tasks.is_empty() {
            return Ok(());
        }
        let task_ids = tasks.iter().map(|one| one.task.id.clone()).collect();
        let write = self.write(ExtendTimeouts { task_ids, seconds });
        let changed = self.meter.count(0, write, |changed| changed.len()).await?;
        for one in tasks {
            match self.task(&one.task.id).await?.state() {
                Some(status) if !changed.contains(&one.task.id) => {
                    report.leave_out(&one, LeftOutReason::Ended(status));
                }
                _ => report.changed.push(one.task.label()),
            }
        }
        Ok(())
    }
}

impl Extended {
    /// How many of the tasks were selected as a part of this batch.
    pub(super) fn count_in(&self, batch_id: &str) -> usize {
        self.tasks.iter().filter(|one| one.of_batch.as_deref() == Some(batch_id)).count()
    }
}
