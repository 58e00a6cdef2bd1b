//! `leasehold edit`.

use std::process::ExitCode;

use leasehold::client::{ChangeReport, Found};
use leasehold::internal::QueueExt;
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::agents::Agent;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::plural;
use leasehold::internal::environment::Snapshot;
use leasehold::internal::{AccountMove, set_use_reserve};
use leasehold::types::Batch;
use leasehold::{Config, Draft, NewTask, Patch, Queue, Selection};

use super::list;
use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::editor::{self, Changes};
use crate::cli::args::quota::UseReserve;
use crate::cli::args::selection::{self, SubmitterOption, WhereOption};
use crate::cli::args::settings::{variables, warn_if_shared};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::shell;
use crate::cli::args::{agent_kinds, each, environment, limits, tasks};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::queued::{say_if_still_waiting, warn_of_hosts};
use crate::cli::output::tracker::Tracker;

const EXAMPLES: &str = "\
Examples:
  leasehold edit train               opens the command in $EDITOR
  leasehold edit train --after 0s    starts it now
  leasehold edit sweep --timeout 4h
  leasehold edit train -- ./train.sh --epochs 5
  CLAUDE_CONFIG_DIR=~/.claude-work leasehold edit todo --account work";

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
    #[arg(long = "status", value_name = "STATUS", value_delimiter = ',', value_parser = list::status(), hide_possible_values = true)]
    statuses: Vec<Status>,
    #[command(flatten)]
    rows: WhereOption,
    #[command(flatten)]
    submitter: SubmitterOption,
    /// Run at most N tasks of the batch at once. Running tasks continue
    #[arg(long, value_name = "N", value_parser = each::count, conflicts_with = "conditions")]
    max_parallel: Option<u32>,
    /// Replace the saved environment with that of this shell
    #[arg(long)]
    refresh_env: bool,
    /// Move coding agents to another account: its limit, and the login and keys of this shell
    ///
    /// A missing limit is created with the settings of the old one. A parked task starts at once. It keeps its branch, but may need a new session.
    #[arg(long, value_name = "LIMIT")]
    account: Option<String>,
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
        let has_changes =
            patch.is_some() || self.refresh_env || self.account.is_some() || self.reserve.read()?;
        let mut code = ExitCode::SUCCESS;
        if has_changes {
            code = self.change(&queue, patch).await?;
        } else if capped.is_empty() {
            self.in_editor(&queue).await?;
        }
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

    fn selection(&self, queue: &Queue) -> Selection {
        self.rows.narrow(self.submitter.narrow(selection::of(&self.tasks, &self.statuses), queue))
    }

    async fn change(&self, queue: &Queue, patch: Option<Patch>) -> Result<ExitCode, Failure> {
        let mut snapshots = Vec::new();
        let tracker = Tracker::of_change("changing", "changed");
        let patch = patch.unwrap_or_default();
        let mut account = self.account_move(queue).await?;
        let report = self.update(&tracker.on(queue), &patch, &mut snapshots, &mut account).await;
        let of_account = match account {
            Some(account) => account.finish().await,
            None => Ok(Vec::new()),
        };
        queue.release(snapshots.into_iter().filter_map(|(_, snapshot)| snapshot)).await;
        drop(tracker);
        let ChangeReport { changed, skipped, left_out, warnings, .. } = report?;
        warnings.iter().chain(&of_account?).for_each(|warning| failure::warn(warning));
        if changed.is_empty() && left_out.is_empty() {
            selection::report_skipped(&skipped);
            return Err(Failure::Refused(
                "nothing was changed: none of these tasks is waiting; to run an ended task again with other settings, use `leasehold retry`".into(),
            ));
        }
        let is_one = matches!(&self.tasks[..], [word] if queue.find(word).await.is_ok());
        let count = if is_one { String::new() } else { plural(changed.len(), "task") + " " };
        if let Some(first) = changed.first() {
            out::print(&format!("{count}changed\n"))?;
            if out::is_terminal() {
                say_if_still_waiting(queue, first).await;
            }
        }
        Ok(selection::report("changed", &skipped, &left_out))
    }

    async fn account_move<'a>(
        &'a self,
        queue: &'a Queue,
    ) -> Result<Option<AccountMove<'a>>, Failure> {
        let Some(account) = &self.account else { return Ok(None) };
        if let Some((_, slots)) = limits::known().into_iter().find(|(name, _)| name == account) {
            queue.make_limit(account, slots).await?;
        }
        let mut caller = environment::caller();
        let given = variables(&self.changes.settings.variables)?;
        caller.extend(given.into_iter().map(|(name, value)| (name.into(), value.into())));
        let change = AccountMove::new(queue, account, caller);

        let tasks = self.selection(queue);
        let selected = selection::explained(queue, queue.select(&tasks).await).await?;
        if let Some(run) = selected.iter().find(|run| !run.has_ended()) {
            let task = queue.stored_task(run).await?;
            if let Some(old) = change.create_limit_like(&task, agent_of(&task)?).await? {
                failure::say(&format!("created the limit {account}, with the settings of {old}"));
            }
        }
        Ok(Some(change))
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
        account: &mut Option<AccountMove<'_>>,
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
            if let Some(account) = account {
                let agent = agent_of(&draft.task).map_err(Stop::Check)?;
                account.apply(&mut draft.task, agent)?;
            }
            Ok(())
        };
        let tasks = self.selection(queue);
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
        let ([word], false) = (&self.tasks[..], self.rows.is_given()) else { return only_one() };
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

fn agent_of(task: &NewTask) -> Result<&'static Agent, Failure> {
    let kind = &task.app.action_kind;
    let of_kind = agent_kinds::find(kind).map(|(_, agent)| agent);
    of_kind.or_else(|| Agent::of_task(kind, &task.app.args)).ok_or_else(|| {
        Failure::Refused(format!(
            "--account moves coding agents, and this is a task of the kind {kind}"
        ))
    })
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
