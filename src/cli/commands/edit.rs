//! `leasehold edit`.

use std::process::ExitCode;

use leasehold::client::{ChangeReport, Found};
use leasehold::domain::status::Status;
use leasehold::domain::words::plural;
use leasehold::environment::Snapshot;
use leasehold::internal::set_use_reserve;
use leasehold::types::Batch;
use leasehold::{Config, Draft, Patch, Queue};

use super::list;
use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::editor::{self, Changes};
use crate::cli::args::quota::UseReserve;
use crate::cli::args::selection::{self, SubmitterOption};
use crate::cli::args::settings::warn_if_shared;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::shell;
use crate::cli::args::{each, environment, tasks};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::queued::warn_of_hosts;
use crate::cli::output::tracker::Tracker;

const EXAMPLES: &str = "\
Examples:
  leasehold edit train               opens the command in $EDITOR
  leasehold edit train --after 0s    starts it now
  leasehold edit sweep --timeout 4h
  leasehold edit train -- ./train.sh --epochs 5";

/// Change waiting tasks, or extend a timeout
///
/// Only what is given changes. --timeout alone also extends the timeout of running tasks. Without options, the command or prompt,
/// the directory and the name of one task open in $VISUAL or $EDITOR.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Edit {
    /// A task or batch: an id, a name, or a pattern such as 'plot-*'
    ///
    /// A batch or a pattern stands for its waiting tasks. Placeholders such as {lr} are filled from each task's parameters.
    #[arg(value_name = "TASK", required = true)]
    tasks: Vec<String>,
    /// Only tasks that are queued, retry_wait or waiting_dependency. Can be repeated
    #[arg(long = "status", value_name = "STATUS", value_parser = list::status(), hide_possible_values = true)]
    statuses: Vec<Status>,
    #[command(flatten)]
    submitter: SubmitterOption,
    /// Run at most N tasks of the batch at once. Running tasks continue
    #[arg(long, value_name = "N", value_parser = each::count)]
    max_parallel: Option<u32>,
    /// Replace the saved environment with that of this shell
    #[arg(long)]
    refresh_env: bool,
    #[command(flatten)]
    reserve: UseReserve,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    kinds: KindOption,
    #[command(flatten)]
    changes: Changes,
}

impl Edit {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.changes.settings.variables, store);
        let patch = self.changes.patch()?;
        let config = Config {
            allow_commands: self.allow.list()?,
            own_kinds: self.kinds.read()?,
            ..Config::default()
        };
        let queue = store.write_existing(config)?;
        let tasks = self.submitter.narrow(selection::of(&self.tasks, &[]), &queue);
        selection::warn_of_names(&queue, &tasks).await;
        let capped = self.batches_to_cap(&queue).await?;
        let code = match patch.is_none() && !self.refresh_env && !self.reserve.read()? {
            true if capped.is_empty() => {
                self.in_editor(&queue).await.map(|()| ExitCode::SUCCESS)?
            }
            true => ExitCode::SUCCESS,
            false => self.change(&queue, patch).await?,
        };
        // Last, since a higher cap starts tasks that the other changes must reach first.
        for (batch, count) in capped {
            let tracker = Tracker::of_change("capping", "capped");
            tracker.on(&queue).set_max_parallel(&batch, count).await?;
            drop(tracker);
            let tasks = plural(count as usize, "task");
            out::print(&format!("{}: at most {tasks} at once\n", batch.name))?;
        }
        Ok(code)
    }

    async fn change(&self, queue: &Queue, patch: Option<Patch>) -> Result<ExitCode, Failure> {
        let mut snapshots = Vec::new();
        let tracker = Tracker::of_change("changing", "changed");
        let report =
            self.update(&tracker.on(queue), &patch.unwrap_or_default(), &mut snapshots).await;
        queue.release(snapshots.into_iter().filter_map(|(_, snapshot)| snapshot)).await;
        drop(tracker);
        let ChangeReport { changed, skipped, left_out, warnings, .. } = report?;
        warnings.iter().for_each(|warning| failure::warn(warning));
        if changed.is_empty() && left_out.is_empty() {
            selection::report_skipped(&skipped);
            return Err(Failure::Refused(
                "nothing was changed: none of these tasks is waiting; `leasehold retry` takes --timeout, and a command after --".into(),
            ));
        }
        let is_one = matches!(&self.tasks[..], [word] if queue.find(word).await.is_ok());
        let count = if is_one { String::new() } else { plural(changed.len(), "task") + " " };
        if !changed.is_empty() {
            out::print(&format!("{count}changed\n"))?;
        }
        Ok(selection::report("changed", &skipped, &left_out))
    }

    /// The batches that `--max-parallel` applies to, each with its number.
    async fn batches_to_cap(&self, queue: &Queue) -> Result<Vec<(Box<Batch>, u32)>, Failure> {
        let (Some(count), mut batches) = (self.max_parallel, Vec::new()) else {
            return Ok(Vec::new());
        };
        for word in &self.tasks {
            let Found::Batch(batch) = tasks::lookup(queue, word).await? else {
                return Err(Failure::WrongWord(format!(
                    "--max-parallel applies to a batch, and {word} is a task: give the name of its batch"
                )));
            };
            batches.push((batch, count));
        }
        Ok(batches)
    }

    /// `snapshots` collects the saved environments. Tasks with the same variables share one.
    async fn update(
        &self,
        queue: &Queue,
        patch: &Patch,
        snapshots: &mut Vec<(Variables, Option<Snapshot>)>,
    ) -> Result<ChangeReport, Failure> {
        let (mut checks, uses_reserve) = (editor::Checks::default(), self.reserve.read()?);
        let finish = |draft: &mut Draft| {
            checks.run(draft).map_err(Stop::Check)?;
            let settings = &mut draft.task.settings;
            settings.mark_copied(self.changes.settings.copied_variables());
            if uses_reserve {
                set_use_reserve(settings, true);
            }
            if self.refresh_env {
                (settings.shell, settings.snapshot) = (shell(), None);
                let key = (settings.env.keys().cloned().collect(), settings.worktree.is_some());
                match snapshots.iter().find(|(other, _)| *other == key) {
                    Some((_, saved)) => settings.snapshot = saved.as_ref().map(Snapshot::path),
                    None => {
                        let saved = environment::save(queue, &StateOption::default(), settings);
                        snapshots.push((key, saved.map_err(Stop::Check)?));
                    }
                }
            }
            Ok(())
        };
        let tasks = self.submitter.narrow(selection::of(&self.tasks, &self.statuses), queue);
        match queue.update_many_with(&tasks, patch, finish).await {
            Ok(report) => Ok(report),
            Err(Stop::Check(failure)) => Err(failure),
            Err(Stop::Queue(error)) => selection::explained(queue, Err(error)).await,
        }
    }

    async fn in_editor(&self, queue: &Queue) -> Result<(), Failure> {
        let only_one = || {
            let words = "the editor opens one task, not a batch or several: give options such as --timeout 4h, or a command after --";
            Err(Failure::WrongWord(words.into()))
        };
        let [word] = &self.tasks[..] else { return only_one() };
        let task = match tasks::lookup(queue, word).await {
            Ok(Found::Task(task)) => task,
            Err(failure) if !word.contains(['*', '?', '[']) => return Err(failure),
            _ => return only_one(),
        };
        let mut draft = queue.draft_edit(&task).await?;
        let Some(saved) = editor::open(&draft.task, &[])? else {
            return out::print("nothing has changed\n");
        };
        let result = async {
            saved.apply(&mut draft, &self.changes.settings.shell)?;
            let settings = draft.task.settings.clone();
            queue.save(&task.id, draft).await?;
            warn_of_hosts(queue, [&settings]).await;
            out::print("changed\n")
        }
        .await;
        saved.close(result)
    }
}

/// What a saved environment depends on: the names of a task's own variables, and whether it has a worktree.
type Variables = (Vec<String>, bool);

/// Why an edit ends early.
enum Stop {
    Queue(leasehold::Error),
    Check(Failure),
}

impl From<leasehold::Error> for Stop {
    fn from(error: leasehold::Error) -> Stop {
        Stop::Queue(error)
    }
}
