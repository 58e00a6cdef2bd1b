//! `leasehold relocate`.

use std::path::PathBuf;
use std::process::ExitCode;

use leasehold::internal::domain::words::plural;
use leasehold::internal::relocation::{Relocated, Relocation};

use crate::cli::args::environment::caller;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::directory_text;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::tracker::Tracker;
use crate::cli::place::Place;
use crate::view::harmless::harmless;

/// Each task of a batch may have a directory of its own.
const MAX_PROBLEMS: usize = 10;

const EXAMPLES: &str = "\
Examples:
  leasehold relocate --dry-run
  leasehold relocate --moved /srv/app ~/app";

/// Repair tasks, schedules and worktrees after a move
///
/// Tasks and schedules whose saved environment is lost get that of this shell. A home directory that is gone is replaced by
/// yours, in directories, commands and variables. The exit code is 1 if something is still broken.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Relocate {
    /// Also replace this directory. Can be repeated
    #[arg(long, num_args = 2, value_names = ["OLD", "NEW"])]
    moved: Vec<PathBuf>,
    /// Also give schedules the variables that look secret
    #[arg(long)]
    save_secrets: bool,
    /// Only print what would change
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Relocate {
    pub(crate) fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let url = store.read()?.url().clone();
        let mut relocation = from_this_shell(&self.state, self.dry_run)?;
        relocation.saves_secrets = self.save_secrets;
        for [old, new] in self.moved.as_chunks().0 {
            let (old, shown) = (std::path::absolute(old)?, new.display());
            let new = new.canonicalize().ok().filter(|new| new.is_dir()).ok_or_else(|| {
                Failure::Refused(format!("--moved: {shown} is not a directory: give the old path first, and then the new one"))
            })?;
            if old.parent().and(new.parent()).is_none() {
                return Err(Failure::Refused("--moved: give directories below /".into()));
            }
            relocation.moved.push((directory_text(&old)?, directory_text(&new)?));
        }
        let tracker = Tracker::of_work("relocating");
        let done = relocation.run(&url)?;
        drop(tracker);
        match changes(&done, self.dry_run) {
            none if none.is_empty() && done.problems.is_empty() => {
                out::print("nothing needs repair\n")?
            }
            lines => {
                out::print(&lines.iter().map(|line| harmless(line) + "\n").collect::<String>())?
            }
        }
        say_rest(&done);
        if !self.dry_run
            && !done.refreshed.is_empty()
            && Place::of(&url, &self.state)?.worker()?.is_some()
        {
            failure::say(
                "tasks that the worker has already tried start within ten minutes, or after `leasehold restart`",
            );
        }
        Ok(if done.problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

pub(super) fn from_this_shell(
    state: &StateOption,
    is_dry_run: bool,
) -> Result<Relocation, Failure> {
    let mut relocation = Relocation::default();
    (relocation.state_dir, relocation.caller) = (state.directory()?, caller());
    relocation.is_dry_run = is_dry_run;
    Ok(relocation)
}

pub(super) fn changes(done: &Relocated, is_dry_run: bool) -> Vec<String> {
    let Relocated { found, moves, moved, refreshed, .. } = done;
    let (replaced, restored) = match is_dry_run {
        true => ("`leasehold relocate` would replace", "`leasehold relocate` would refill"),
        false => ("replaced", "refilled"),
    };
    let moves = Vec::from_iter(moves.iter().map(|(old, new)| format!("{old} by {new}"))).join(", ");
    let (snapshots, trees) = (plural(found.0, "environment"), plural(found.1, "worktree"));
    let lines = [
        (*found != (0, 0))
            .then(|| format!("took over {snapshots} and {trees} from the old state directory")),
        (!moved.is_empty()).then(|| format!("{replaced} {moves} in {moved}")),
        (!refreshed.is_empty())
            .then(|| format!("{restored} the lost environment of {refreshed} from this shell")),
    ];
    lines.into_iter().flatten().collect()
}

pub(super) fn say_rest(done: &Relocated) {
    done.problems.iter().take(MAX_PROBLEMS).for_each(|problem| failure::say(problem));
    if let more @ 1.. = done.problems.len().saturating_sub(MAX_PROBLEMS) {
        failure::say(&format!("and {more} more"));
    }
    done.warnings.iter().for_each(|warning| failure::say(warning));
}
