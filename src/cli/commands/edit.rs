//! `leasehold edit`.

use leasehold::{Config, Draft, Queue};

use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::editor::{self, Changes};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::shell;
use crate::cli::args::{environment, tasks};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;

const EXAMPLES: &str = "\
Examples:
  leasehold edit train               opens the command in $EDITOR
  leasehold edit train --after 0s    starts it now
  leasehold edit train -- ./train.sh --epochs 5";

/// Change a task that has not started
///
/// Only what is given changes. Without options, the command or prompt, the directory and the name open in $VISUAL or $EDITOR.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Edit {
    /// The task: its id, id prefix or name
    task: String,
    /// Replace the saved environment with that of this shell
    #[arg(long)]
    refresh_env: bool,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    kinds: KindOption,
    #[command(flatten)]
    changes: Changes,
}

impl Edit {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let patch = self.changes.patch()?;
        let config = Config {
            allow_commands: self.allow.list()?,
            own_kinds: self.kinds.read()?,
            ..Config::default()
        };
        let queue = store.write_existing(config)?;
        let task = tasks::find(&queue, &self.task).await?;
        let mut draft = queue.draft_edit(&task).await?;
        if patch.is_some() || self.refresh_env {
            editor::apply(&mut draft, &patch.unwrap_or_default())?;
            return self.save(&queue, &task.id, draft).await;
        }
        let Some(saved) = editor::open(&draft.task, &[])? else {
            return out::print("nothing has changed\n");
        };
        let result = async {
            saved.apply(&mut draft, &self.changes.settings.shell)?;
            self.save(&queue, &task.id, draft).await
        }
        .await;
        saved.close(result)
    }

    async fn save(&self, queue: &Queue, id: &str, mut draft: Draft) -> Result<(), Failure> {
        draft.task.settings.mark_copied(self.changes.settings.copied_variables());
        let mut snapshot = None;
        if self.refresh_env {
            let settings = &mut draft.task.settings;
            (settings.shell, settings.snapshot) = (shell(), None);
            snapshot = environment::save(queue, &StateOption::default(), settings)?;
        }
        let saved = queue.save(id, draft).await;
        queue.release(snapshot).await;
        saved?;
        out::print("changed\n")
    }
}
