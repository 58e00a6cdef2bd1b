//! The flags of a task's git worktree.

use leasehold::Spec;
use leasehold::internal::domain::spec::Words;

use super::shell::ShellOption;
use crate::cli::output::failure::Failure;

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Git worktree")]
pub(crate) struct WorktreeOptions {
    /// Run in a git worktree, on the branch leasehold/NAME
    ///
    /// Your checkout stays untouched. What the task leaves is committed to the branch, also after a failure. Ignored files that
    /// .worktreeinclude names are copied in. This is the default for an agent that may edit files in a repository.
    #[arg(long)]
    worktree: bool,
    /// Run in the directory itself, without a worktree
    #[arg(long, conflicts_with_all = ["worktree", "base", "base_task", "setup", "merge", "stack"])]
    in_place: bool,
    /// Start the worktree from this branch, tag or commit [default: HEAD]
    #[arg(long, value_name = "REF", conflicts_with = "base_task")]
    base: Option<String>,
    /// Wait for this task to complete, and start the worktree from its branch
    #[arg(long, value_name = "TASK")]
    base_task: Option<String>,
    /// A command that prepares a new worktree, such as 'npm ci'
    ///
    /// It runs before the task, outside an agent's sandbox. With `submit` or a shared store, --allow-command must allow the
    /// program.
    #[arg(long, value_name = "CMD")]
    setup: Option<String>,
    /// Give the worktree only the committed files
    ///
    /// By default it also gets the Python, Node and Cargo dependencies of your checkout, and paths to your code lead to its own.
    /// Without that, a check may test your checkout instead.
    #[arg(long, conflicts_with = "in_place")]
    no_prepare: bool,
    #[command(flatten)]
    merging: MergeFlags,
    /// Merge the result as one ordinary commit
    ///
    /// Otherwise a clean merge also brings the commits of the task's branch.
    #[arg(long, conflicts_with = "in_place")]
    squash: bool,
    /// Do not squash, whatever .leasehold.toml says
    #[arg(long, conflicts_with = "squash")]
    no_squash: bool,
    /// Start from the newest code, and merge the result
    ///
    /// Each turn starts from the base's tip together with leasehold-merged/BASE, as they are when it starts. Pending merges finish
    /// first, and --after-task waits for that task's merge. Implies --merge and --squash.
    #[arg(long, conflicts_with_all = ["no_merge", "no_squash"])]
    stack: bool,
    /// Do not stack, whatever .leasehold.toml says
    #[arg(long, conflicts_with = "stack")]
    no_stack: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct MergeFlags {
    /// Merge the result into leasehold-merged/BASE
    ///
    /// That branch advances only if the checks of all tasks in it pass. A task that needs attention is merged only by
    /// `leasehold merge`. Implies a worktree.
    #[arg(long)]
    merge: bool,
    /// Do not merge the result, whatever .leasehold.toml or the earlier task says
    #[arg(long, conflicts_with = "merge")]
    no_merge: bool,
}

impl MergeFlags {
    pub(crate) fn read(&self) -> Option<bool> {
        (self.merge || self.no_merge).then_some(self.merge)
    }
}

impl WorktreeOptions {
    pub(crate) fn is_requested(&self) -> bool {
        self.worktree
            || self.merging.merge
            || self.stack
            || self.base.is_some()
            || self.base_task.is_some()
            || self.setup.is_some()
    }

    pub(crate) fn add_to(&self, spec: &mut Spec, shell: &ShellOption) -> Result<(), Failure> {
        spec.worktree = self.worktree.then_some(true);
        spec.in_place = self.in_place.then_some(true);
        spec.no_prepare = self.no_prepare.then_some(true);
        spec.merge = self.merging.read();
        spec.squash = (self.squash || self.no_squash).then_some(self.squash);
        spec.stack = (self.stack || self.no_stack).then_some(self.stack);
        spec.base.clone_from(&self.base);
        spec.base_task.clone_from(&self.base_task);
        let setup = self.setup.clone().map(|line| shell.command_line(&[line]));
        spec.setup = setup.transpose()?.map(Words::Many);
        Ok(())
    }
}

/// Stacks a task for a flag or a verb that implies it.
pub(crate) fn stacked(mut spec: Spec, cause: &str) -> Result<Spec, Failure> {
    let contrary = [
        ("--no-stack", spec.stack == Some(false)),
        ("--no-merge", spec.merge == Some(false)),
        ("--no-squash", spec.squash == Some(false)),
        ("--in-place", spec.in_place == Some(true)),
    ];
    if let Some((flag, _)) = contrary.into_iter().find(|(_, is_given)| *is_given) {
        return Err(Failure::WrongWord(format!(
            "{cause} merges each result as one commit, which the next one builds on: leave out {flag}"
        )));
    }
    spec.stack = Some(true);
    Ok(spec)
}
