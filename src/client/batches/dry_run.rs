//! The checks of a submit that need no store.

use super::NewBatch;
use super::submit::Expansion;
use crate::client::validate::Validator;
use crate::client::worktrees::{Origins, with_origin};
use crate::client::{NewTask, Queue};
use crate::clock::{Clock, SystemClock};
use crate::config::Config;
use crate::domain::idempotency_key::IdempotencyKey;
use crate::domain::task::SubmitRefusal;
use crate::error::Error;
use crate::ids::{IdSource, RandomIds};
use crate::store::ops::Submit;

impl NewTask {
    /// Checks the task without a store. Its dependencies, its limits and the owner of its key are not looked up.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub(crate) async fn dry_run(self, config: &Config) -> Result<(), Error> {
        check(self, config, &mut Origins::default()).await.map(drop)
    }
}

impl NewBatch {
    /// As [`NewTask::dry_run`], for all tasks.
    ///
    /// # Errors
    /// As [`Queue::submit_batch`].
    pub(crate) async fn dry_run(mut self, config: &Config) -> Result<(), Error> {
        Queue::batch_row(&mut self, config, RandomIds.task_id(), SystemClock.now())?;
        let key = self.template.app.idempotency_key.take();
        key.as_deref().map(IdempotencyKey::check).transpose().map_err(SubmitRefusal::from)?;
        let (mut origins, mut expansion) = (Origins::default(), Expansion::default());
        let of = self.parameters.count();
        for (index, task) in self.tasks()?.enumerate() {
            let submit = match task {
                Ok(task) => check(task, config, &mut origins).await,
                Err(refusal) => Err(refusal.into()),
            };
            let submit = submit.map_err(|error| match index {
                0 => error,
                _ => Error::Batch { refused: vec![(index, error)], of },
            })?;
            expansion.add(submit, &self.parameters.row(index))?;
        }
        Ok(())
    }
}

async fn check(task: NewTask, config: &Config, origins: &mut Origins) -> Result<Submit, Error> {
    let task = with_origin(task, origins).await?;
    if task.settings.base_task().is_none() {
        crate::client::merge::check_target(&task, &mut origins.targets).await?;
    }
    Validator::new(config).one(task, &SystemClock, &RandomIds)
}
