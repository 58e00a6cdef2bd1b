//! Warnings about clients' coding agents, and replies to them.

use leasehold::internal::DraftExt;
use leasehold::internal::QueueExt;
use leasehold::internal::agents::Agent;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::store::Run;
use leasehold::internal::{billing_warning, start_new_session, take_in_base};
use leasehold::types::{Network, Words};
use leasehold::{Draft, NewTask, Patch};

use super::Web;
use super::answers::Task;
use super::problem::Problem;
use crate::view::merges::has_check;

/// How a reply differs from its task.
#[derive(Default)]
pub(super) struct ReplyChanges {
    pub check: Option<Words>,
    pub setup: Option<Words>,
    pub network: Option<Network>,
    pub merge: Option<bool>,
    pub update_base: Option<bool>,
    pub new_session: Option<bool>,
}

impl Web {
    /// Warns of a host without a worker, and of what would limit the agent or its check on this machine.
    pub(super) async fn warnings(&self, task: &NewTask) -> Vec<String> {
        let mut warnings = self.queue.host_warnings([&task.settings]).await.unwrap_or_default();
        if let Some(owner) = &self.owner
            && let Some(agent) = Agent::of_task(&task.app.action_kind, &task.app.args)
        {
            warnings.extend(billing_warning(&self.queue, agent, task, owner.variables()).await);
        }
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
        word: &str,
        text: &str,
        new: &NewTry,
        changes: ReplyChanges,
    ) -> Result<Task, Problem> {
        let (to, of_name) = (&self.find(word).await?, self.name_warnings(word).await?);
        let (web, draft) = self.draft_reply(to, text, new, changes).await?;
        let warnings =
            if draft.changes_what_runs() { web.warnings(&draft.task).await } else { Vec::new() };
        let caller = web.caller_variables();
        let mut queued = web.queue.submit_reply_to(to, draft.task, new, caller.as_ref()).await?;
        queued.warnings.extend(of_name.into_iter().chain(warnings));
        self.shown_queued(queued).await
    }

    /// Checks whether the reply box of this task can work. Nothing is stored.
    pub(super) async fn check_reply(&self, id: &str) -> Result<(), Problem> {
        let to = self.queue.task(id).await?;
        let mut drafted = self.draft_reply(&to, "?", &NewTry::default(), Default::default()).await;
        if drafted.as_ref().is_err_and(|it| !it.is_forbidden()) && !self.variables.is_empty() {
            // The task may lack erased values, and the box has a field for each of these.
            let env = self.variables.iter().map(|name| (name.clone(), String::new())).collect();
            let new = NewTry { env, ..NewTry::default() };
            drafted = self.draft_reply(&to, "?", &new, Default::default()).await;
        }
        let (web, Draft { task, .. }) = drafted?;
        if task.settings.permitted { Ok(()) } else { Ok(web.queue.check_allow_list(&task)?) }
    }

    /// Builds and authorizes a reply. Also returns the server whose rules apply to it.
    async fn draft_reply(
        &self,
        to: &Run,
        text: &str,
        new: &NewTry,
        changes: ReplyChanges,
    ) -> Result<(&Web, Draft), Problem> {
        if !self.agents.kinds.contains(&to.action_kind) {
            let detail = format!("a task of the kind {} takes no replies", to.action_kind);
            return Err(Problem::new(409, "not_an_agent", detail));
        }
        let ReplyChanges { check, setup, network, merge, update_base, new_session } = changes;
        let is_plain =
            new.env.is_empty() && check.is_none() && setup.is_none() && network.is_none();
        let web = self.for_follow_up(!is_plain, "reply")?;
        web.allow_variables(new.env.keys())?;
        let caller = web.caller_variables();
        let mut draft = Draft::of(web.queue.draft_reply(to, text, new, caller.as_ref()).await?);
        self.require_sandbox(&draft.task, "reply")?;
        let mut patch = Patch::default();
        (patch.check, patch.setup, patch.network, patch.merge) = (check, setup, network, merge);
        web.apply(&mut draft, &patch)?;
        let is_changed = draft.changes_what_runs() || !new.env.is_empty();
        if update_base == Some(true) && !take_in_base(&mut draft.task.settings) {
            return Err(Problem::invalid("update_base updates a worktree, and this task has none"));
        }
        if new_session == Some(true) {
            start_new_session(&mut draft.task.settings);
        }
        web.normalize(&mut draft.task);
        if let Err(refusal) = web.authorize_follow_up(&draft.task, "reply") {
            web.authorize_isolated_reply(&mut draft.task, is_changed, refusal).await?;
        }
        let settings = &mut draft.task.settings;
        // Its merge runs the checks of other tasks on this client's code, and the allow-list has seen none of them.
        if web.owner.is_none() && settings.options.merge && !has_check(settings) {
            (settings.permitted, settings.snapshot) = (false, None);
        }
        Ok((web, draft))
    }
}
