//! `leasehold` alone: what needs you, and what is running, waiting or has ended.

mod batches;
mod heading;
mod json;
mod live;
mod room;
mod rows;

use leasehold::internal::QueueExt;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::{abridged, board};
use leasehold::{Error, Queue};

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::Failure;
use crate::cli::output::{out, text};
use crate::view::worktrees::worktrees_of;
use room::Room;

/// How many ended tasks JSON lists, besides those with a problem.
const JSON_ENDED: u32 = 5;
/// The command above the overview, and the prompt below it.
const SHELL_LINES: usize = 2;

/// Show running, waiting and recently ended tasks
///
/// `leasehold` without a subcommand does the same. Each running task shows its time, its cost and what it is doing. An agent reports a price only at the end of a turn.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Overview {
    #[command(flatten)]
    form: Form,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

#[derive(Debug, Clone, Copy, Default, clap::Args)]
pub(crate) struct Form {
    /// Keep the overview live, until q or Ctrl-C
    ///
    /// A pipe or a file gets it again whenever it has changed. It survives outages of the store.
    #[arg(long, short)]
    watch: bool,
    /// Print the overview as a JSON object; with --watch, one line for each change
    ///
    /// It has counts, batches, running, interrupted, waiting and ended. Times are in Unix seconds.
    #[arg(long)]
    json: bool,
}

impl Form {
    pub(crate) fn refuse_before_verb(self) -> Result<(), Failure> {
        let problem = match self {
            Form { watch: true, .. } => {
                "--watch takes no subcommand: use `leasehold --watch`, or `leasehold log -f TASK`"
            }
            Form { json: true, .. } => {
                "--json precedes the subcommand: put it after the subcommand"
            }
            _ => return Ok(()),
        };
        Err(Failure::WrongWord(problem.into()))
    }
}

impl Overview {
    pub(crate) fn in_form(form: Form) -> Overview {
        Overview { form, ..Overview::default() }
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if self.form.watch {
            return live::watch(self, store).await;
        }
        let lines = text::height().map(|height| height.saturating_sub(SHELL_LINES));
        out::print(&match self.open(store)? {
            Some(queue) => self.render(&queue, lines.map_or(Room::Unlimited, Room::AtMost)).await?,
            None => self.without_store(store)?,
        })
    }

    fn open(&self, store: &StoreOption) -> Result<Option<Queue>, Failure> {
        store.read_if_there(Default::default(), self.locks.if_usable(&self.state))
    }

    fn without_store(&self, store: &StoreOption) -> Result<String, Failure> {
        if self.form.json {
            return Ok(json::empty());
        }
        let store = store.address()?.0;
        Ok(format!(
            "no tasks yet in {store}\n\n  leasehold add -- CMD   queue a command\n  leasehold start        run tasks in the background\n  leasehold --help       everything else\n"
        ))
    }

    async fn render(&self, queue: &Queue, room: Room) -> Result<String, Error> {
        let locks = self.locks.if_usable(&self.state);
        if self.form.json {
            return json::of(queue, &queue.overview_with_batches(JSON_ENDED).await?, locks).await;
        }
        let queue = &abridged(queue);
        let slots = match self.state.directory() {
            Ok(directory) if queue.is_complete() => {
                Slot::paths(&directory, &queue.store_id().await?).unwrap_or_default()
            }
            _ => Vec::new(),
        };
        let board = board(queue, &slots, room.max_rows()).await?;
        let worktrees = worktrees_of(queue, board.ended.rows.iter().map(|row| &row.task)).await?;
        let heading = heading::of(queue, &board).await?;
        let room = room.without(heading.lines().count());
        Ok(heading + &rows::of(&board, &worktrees, locks.as_ref(), room))
    }
}
