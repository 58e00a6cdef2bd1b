//! Retries that continue the work of an earlier task.

use std::collections::HashSet;
use std::path::PathBuf;

use super::{RetryOptions, RetryReport, settings_in};
use crate::client::{Queue, TaskRef};
use crate::domain::capability::host_of_worker;
use crate::domain::options::Resumed;
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::guardian::TaskDir;
use crate::store::ops::{Candidate, find_task, store_id};

/// Tells which tasks have something to resume, and remembers those that the user should hear of.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// The state directory of this host, and the id of the store.
    place: Option<(PathBuf, String)>,
    /// The tasks that could be resumed, but are not.
    unused: HashSet<String>,
    /// The tasks that are resumed, but have nothing to continue from.
    missing: HashSet<String>,
}

impl Checkpoints {
    /// `None` without a state directory.
    fn has_files(&self, task_id: &str) -> Option<bool> {
        self.place.as_ref().map(|(state, store)| TaskDir::has_files_in(state, store, task_id))
    }

    pub fn add_to(&self, report: &mut RetryReport) {
        let among = |ids| {
            let tasks = report.retried.iter().map(|retried| &retried.task);
            tasks.filter(move |task| HashSet::contains(ids, &task.id))
        };
        report.resumable = among(&self.unused).cloned().collect();
        let warning = TaskRef::list(among(&self.missing)).map(|names| {
            format!("warning: nothing to resume for {names}: no files in LEASEHOLD_TASK_DIR and no retry command")
        });
        report.warnings.extend(warning);
    }
}

impl Queue {
    pub(super) async fn checkpoints(&self, options: &RetryOptions) -> Result<Checkpoints, Error> {
        let Some(state_dir) = options.state_dir.clone() else { return Ok(Checkpoints::default()) };
        let place = Some((state_dir, self.read(store_id()).await?));
        Ok(Checkpoints { place, ..Checkpoints::default() })
    }

    /// Returns the task whose work the retry of a selected task continues.
    pub(super) async fn resumed(
        &self,
        candidate: &Candidate,
        options: &RetryOptions,
        checkpoints: &mut Checkpoints,
    ) -> Result<Option<Resumed>, Error> {
        let (task, settings) = (&candidate.task, settings_in(candidate));
        let is_agent = settings.is_some_and(|it| it.agent.is_some());
        let has_command = settings.is_some_and(|it| it.retry_command.is_some());
        let earlier = settings.and_then(|it| it.options.resumes.clone());
        if !options.resume {
            let id = earlier.as_ref().map_or(&task.id, |earlier| &earlier.task_id);
            if (task.lease_attempts > 0 || earlier.is_some())
                && !is_agent
                // Any retry of an instruction continues its session.
                && settings.is_none_or(|it| it.options.li_branch.is_none())
                && task.state() != Some(Status::Completed)
                && (has_command || checkpoints.has_files(id) == Some(true))
            {
                checkpoints.unused.insert(task.id.clone());
            }
            return Ok(None);
        }
        let refused = |given, rule| Err(InvalidArgument { what: "a task", given, rule }.into());
        if is_agent {
            let rule = "continue its session with `leasehold reply`, or retry it without --resume";
            return refused("resumed if it is a coding agent".into(), rule);
        }
        if candidate.is_latest_unfinished && options.key.is_none() {
            let given = format!("resumed while its retry {} is unfinished", candidate.latest_id);
            return refused(given, "cancel that retry first, and wait for it to end");
        }
        let earlier = match earlier {
            Some(earlier) => Some(earlier),
            None => self.latest_started(candidate).await?,
        };
        if let Some(Resumed { task_id, host }) = &earlier
            && host.is_none()
            && !has_command
            && checkpoints.has_files(task_id) == Some(false)
        {
            checkpoints.missing.insert(task.id.clone());
        }
        Ok(earlier)
    }

    /// A retry that never started stands for the task that it was made from.
    async fn latest_started(&self, candidate: &Candidate) -> Result<Option<Resumed>, Error> {
        let mut task = candidate.task.clone();
        while task.lease_attempts == 0 {
            let Some(id) = task.chain_parent_id else { return Ok(None) };
            let Some(parent) = self.read(find_task(id)).await? else { return Ok(None) };
            let settings = self.settings_of(&parent).await?.and_then(|it| it.settings.ok());
            if let Some(earlier) = settings.and_then(|it| it.options.resumes) {
                return Ok(Some(earlier));
            }
            task = parent;
        }
        let owner = match task.leased_by {
            _ if self.url().file().is_some() => None,
            Some(owner) => Some(owner),
            None => self.attempts(&task.id).await?.pop().map(|attempt| attempt.owner),
        };
        let host = owner.map(|owner| host_of_worker(&owner).to_owned());
        Ok(Some(Resumed { task_id: task.id, host }))
    }
}
