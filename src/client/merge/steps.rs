//! Builds the merge of a task, and the repair of a merge.

use crate::agents::Agent;
use crate::client::copy::as_submitted;
use crate::client::reply::make_reply;
use crate::client::{NewTask, Queue};
use crate::domain::agent_options::Access;
use crate::domain::contract::Contract;
use crate::domain::limit;
use crate::domain::merge::{KIND, MergeRequest, REPAIR_LIMIT, limit_name};
use crate::domain::options::TaskOptions;
use crate::domain::retry::RetryPolicy;
use crate::domain::settings::TaskSettings;
use crate::domain::words::prefix;
use crate::domain::worktree::WorktreeOptions;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{StoredResult, Submit};

/// Only a fault of the machine counts, such as a killed check.
const MAX_FAILURES: u32 = 5;

impl From<&StoredResult> for MergeRequest {
    fn from(result: &StoredResult) -> MergeRequest {
        MergeRequest {
            task: result.tree.task_id.clone(),
            name: result.work.name.clone(),
            base_branch: result.base_branch.clone(),
            limit: limit_name(&result.tree.repository, &result.base_branch),
            ..MergeRequest::default()
        }
    }
}

impl NewTask {
    /// Turns the copy of a repair into an ordinary reply.
    pub(in crate::client) fn leave_repairs(&mut self) {
        self.app
            .required_capabilities
            .retain(|token| !token.starts_with(&limit::token(REPAIR_LIMIT)));
        self.settings.options.repair = None;
    }

    /// The merge of this task. It has the task's environment and needs, which its check and a repair may depend on.
    pub(crate) fn into_merge(mut self, request: &MergeRequest) -> NewTask {
        self.leave_batch();
        self.leave_repairs();
        let NewTask { mut app, settings: old, .. } = self;
        let is_account = |name: &str| {
            name == app.action_kind
                || old.account.as_deref() == Some(name)
                || Agent::named(name).is_some()
        };
        let limits = app.required_capabilities.iter().filter_map(|token| limit::of_token(token));
        // Without a limit that is named after the account, all limits of an agent stand for it.
        let has_others = old.agent.is_none() || limits.clone().any(is_account);
        let kept = limits.filter(|name| has_others && !is_account(name)).take(limit::MOST - 1);
        let limits: Vec<String> = kept.chain([&*request.limit]).map(limit::token).collect();
        app.required_capabilities.retain(|token| limit::of_token(token).is_none());
        app.required_capabilities.extend(limits);
        (app.action_kind, app.args) = (KIND.into(), request.args());
        let name = if request.is_rebuild {
            format!("rebuild:{}", prefix(&request.base_branch, 90))
        } else {
            let verb = if request.is_revert { "revert" } else { "merge" };
            format!("{verb}:{}", prefix(&request.name, 90))
        };
        let options = TaskOptions {
            merge: true,
            no_prepare: old.options.no_prepare,
            squash: old.options.squash,
            stack: old.options.stack,
            isolate: old.options.isolate,
            min_isolation: old.options.min_isolation,
            check_paths: old.options.check_paths,
            check_env: old.options.check_env,
            cpus: old.options.cpus,
            mem: old.options.mem,
            ..TaskOptions::default()
        };
        let check = old.contract.and_then(|contract| contract.check).filter(|_| !request.is_revert);
        let settings = TaskSettings {
            name: Some(name),
            contract: check.map(|check| Contract { check: Some(check), ..Contract::default() }),
            retry: Some(RetryPolicy { max_failures: MAX_FAILURES, ..RetryPolicy::default() }),
            worktree: old.worktree.map(|tree| WorktreeOptions { base_task: None, ..tree }),
            cwd: old.cwd,
            env: old.env,
            notes: old.notes,
            options,
            shell: old.shell,
            snapshot: old.snapshot,
            permitted: old.permitted,
            limits: old.limits,
            gpus: old.gpus,
            submitter: old.submitter,
            ..TaskSettings::default()
        };
        NewTask { app, settings, stdin: None, after: Vec::new() }
    }

    /// The reply that repairs this task's merge, if it is an agent that can. Its own secrets are erased by now, so it gets the
    /// environment of `running`.
    pub(crate) fn into_repair(
        mut self,
        mut request: MergeRequest,
        running: TaskSettings,
        output: &str,
    ) -> Option<NewTask> {
        if self.settings.access() < Some(Access::Edit) {
            return None;
        }
        make_reply(&mut self, &request.task, &repair_prompt(&request, output));
        self.app.required_capabilities.push(limit::token(&request.repair_limit()));
        let settings = &mut self.settings;
        let own = std::mem::take(&mut settings.options).exposing(running.options.exposed());
        if std::mem::take(&mut request.has_new_check) {
            settings.contract.get_or_insert_default().check =
                running.contract.and_then(|it| it.check);
        }
        if let Some((own, of_merge)) = settings.worktree.as_mut().zip(running.worktree) {
            own.setup = of_merge.setup;
        }
        settings.options = TaskOptions { merge: true, repair: Some(Box::new(request)), ..own };
        settings.env = running.env;
        settings.notes = running.notes;
        (settings.snapshot, settings.shell) = (running.snapshot, running.shell);
        (settings.notify, settings.when) = Default::default();
        Some(self)
    }
}

fn repair_prompt(request: &MergeRequest, output: &str) -> String {
    let (branch, MergeRequest { name, obstacle, .. }) = (request.merged_branch(), request);
    let output = match output.trim() {
        "" => String::new(),
        output => format!("\n\nThe output ended with:\n{output}"),
    };
    format!(
        "Merge {branch} into {name}\n\n\
         Your work cannot be merged yet: it {obstacle}. That branch has other finished work, and its merge into your worktree \
         is already started. Edit the files so that both your change and the other changes work. `git status` lists any \
         conflicts, in which the first side is yours. Remove all conflict markers. Do not abort the merge, rebase or commit: \
         the result is committed for you.{output}"
    )
}

impl Queue {
    /// Returns a task as it would be submitted, with its submitter.
    pub(crate) async fn signed_task(&self, task: &Run) -> Result<NewTask, Error> {
        let mut new = as_submitted(task.clone(), self.settings_of(task).await?)?.0;
        new.settings.submitter = self.submitters(vec![task.id.clone()]).await?.remove(&task.id);
        Ok(new)
    }

    /// Validates a merge or a repair. Its programs are those of a task that was accepted.
    pub(crate) fn checked_step(&self, task: NewTask) -> Result<Submit, Error> {
        self.shared.rechecked(task, &mut Default::default())
    }
}
