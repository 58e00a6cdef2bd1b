//! Warnings about clients' coding agents, and replies to them.

use leasehold::domain::redrive::NewTry;
use leasehold::store::Run;
use leasehold::types::{Network, Words};
use leasehold::{Draft, NewTask, Patch};

use super::Web;
use super::answers::Task;
use super::problem::Problem;
use crate::view::merges::has_check;

/// The check, the setup command, the network access and the `merge` that a reply replaces.
pub(super) type ReplyChanges = (Option<Words>, Option<Words>, Option<Network>, Option<bool>);

impl Web {
    /// Warns of a host without a worker, and of what would limit the agent or its check on this machine.
    pub(super) async fn warnings(&self, task: &NewTask) -> Vec<String> {
        let mut warnings = self.queue.host_warnings([&task.settings]).await.unwrap_or_default();
        let has_own_tree = self.owner.is_some() && task.settings.worktree.is_some();
        if task.settings.agent.is_none() && !has_own_tree {
            return warnings;
        }
        let (task, warning) = (task.clone(), self.agents.warnings);
        warnings.extend(
            tokio::task::spawn_blocking(move || warning(&task)).await.into_iter().flatten(),
        );
        warnings
    }

    /// As [`Web::authorize`], for the copy of a task that a reply, a merge or a discard runs.
    pub(super) fn authorize_follow_up(&self, task: &NewTask, verb: &str) -> Result<(), Problem> {
        self.authorize(task).map_err(|mut problem| {
            if problem.code == "command_not_allowlisted" {
                problem.detail += &format!(". A {verb} also runs the check and the setup command of its task; `leasehold {verb}` needs no such permission");
            }
            problem
        })
    }

    /// Queues a follow-up in the session of a task.
    pub(super) async fn reply(
        &self,
        to: &Run,
        text: &str,
        new: &NewTry,
        changes: ReplyChanges,
    ) -> Result<Task, Problem> {
        if !self.agents.kinds.contains(&to.action_kind) {
            let detail = format!("a task of the kind {} takes no replies", to.action_kind);
            return Err(Problem::new(409, "not_an_agent", detail));
        }
        self.allow_variables(new.env.keys())?;
        let caller = self.caller_variables();
        let mut draft = Draft::of(self.queue.draft_reply(to, text, new, caller.as_ref()).await?);
        let mut patch = Patch::default();
        (patch.check, patch.setup, patch.network, patch.merge) = changes;
        self.apply(&mut draft, &patch)?;
        self.normalize(&mut draft.task);
        self.authorize_follow_up(&draft.task, "reply")?;
        let settings = &mut draft.task.settings;
        // Its merge runs the checks of other tasks on this client's code, and the allow-list has seen none of them.
        if self.owner.is_none() && settings.options().merge && !has_check(settings) {
            (settings.permitted, settings.snapshot) = (false, None);
        }
        let warnings =
            if draft.changes_what_runs() { self.warnings(&draft.task).await } else { Vec::new() };
        let mut queued = self.queue.submit_reply_to(to, draft.task, new, caller.as_ref()).await?;
        queued.warnings.extend(warnings);
        self.shown_queued(queued).await
    }
}
