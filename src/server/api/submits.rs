//! Endpoints that submit tasks.

use std::collections::HashSet;

use actix_web::http::header::HeaderMap;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::limit::of_token;
use leasehold::{Draft, NewTask, Patch, Spec};

use crate::server::Web;
use crate::server::answers::{Submitted, Task, WholeTask};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{ManyForm, Unparsed, keyed};
use crate::server::problem::{Answer, Problem};
use crate::view::worktrees::TaskWorktree;

impl Web {
    /// Applies a client's changes. If they change what runs, the operator must allow it as for a new task.
    pub(super) fn patch(&self, draft: &mut Draft, patch: &Patch) -> Answer<()> {
        self.allow_variables(patch.env.iter().flat_map(|env| env.keys()))?;
        self.apply(draft, patch)?;
        self.authorize_changes(draft)
    }

    pub(super) fn authorize_changes(&self, draft: &mut Draft) -> Answer<()> {
        if !draft.changes_what_runs() {
            return Ok(());
        }
        self.normalize(&mut draft.task);
        self.authorize(&draft.task)
    }

    /// Adds the limits of its kind to a task, and makes those that the configuration names.
    pub(super) async fn prepared(&self, mut task: NewTask) -> Answer<NewTask> {
        self.normalize(&mut task);
        self.authorize_new(&task)?;
        let task = (self.prepare)(task);
        self.create_limits(&task).await?;
        Ok(task)
    }

    pub(crate) async fn create_limits(&self, task: &NewTask) -> Answer<()> {
        let used: Vec<&str> =
            task.app.required_capabilities.iter().filter_map(|token| of_token(token)).collect();
        for (name, slots) in self.limits.iter().filter(|(name, _)| used.contains(&name.as_str())) {
            self.queue.make_limit(name, *slots).await?;
        }
        if let (Some(account), Some(_)) = (&task.settings.account, &self.owner) {
            self.queue.make_limit(account, None).await?;
        }
        Ok(())
    }

    /// Submits a task with the limits of its kind.
    pub(crate) async fn submit(&self, task: NewTask) -> Answer<Task> {
        let mut task = self.prepared(task).await?;
        let mut warnings = self.warnings(&task).await;
        let snapshots = self.save_environment(std::slice::from_mut(&mut task))?;
        let id = self.queue.submit(task).await;
        self.queue.release(snapshots).await;
        let id = id.map_err(|error| Problem::from(error).of_the_body())?;
        let whole = async { self.described(&self.queue.detail(&id).await?).await };
        match whole.await {
            Err(problem) if problem.is_not_found() => Err(Problem::removed("task", &id)),
            Err(problem) => Err(problem),
            Ok(WholeTask { task, definition, .. }) => {
                warnings.extend(base_warning(definition.worktree));
                Ok(Task { warnings, ..task })
            }
        }
    }
}

pub(crate) fn base_warning(tree: Option<TaskWorktree>) -> Option<String> {
    let base = tree.filter(|tree| tree.base_lacks_changes)?.base_name.unwrap_or_default();
    Some(format!("the worktree starts from {base}, without the checkout's uncommitted changes"))
}

pub(super) fn traced(task: NewTask, headers: &HeaderMap) -> NewTask {
    match headers.get("traceparent").and_then(|context| context.to_str().ok()) {
        Some(context) => task.traceparent(context),
        None => task,
    }
}

pub(super) async fn submit(input: Input<Nothing, Unparsed<Spec>>) -> Answer<Task> {
    let task = keyed(input.web.new_task(input.body.spec()?)?, input.key()?.as_deref())?;
    input.web.submit(traced(task, &input.headers)).await
}

pub(super) async fn submit_many(input: Input<Nothing, ManyForm>) -> Answer<Submitted> {
    let key = input.key()?;
    let mut tasks = Vec::with_capacity(input.body.tasks.len());
    for (index, spec) in input.body.tasks.iter().enumerate() {
        let key = key.as_ref().map(|key| format!("{key}/{index}"));
        let task = async {
            let task = keyed(input.web.new_task(spec.spec()?)?, key.as_deref())?;
            input.web.prepared(traced(task, &input.headers)).await
        };
        tasks.push(task.await.map_err(|problem| problem.at(format_args!("tasks[{index}]")))?);
    }
    let (mut warnings, mut checked, mut with_trees) = (Vec::new(), HashSet::new(), Vec::new());
    for (index, task) in tasks.iter().enumerate() {
        let has_tree = task.settings.worktree.is_some();
        let options = &task.settings.options;
        let host = (options.on_host.clone(), options.cpus, options.mem);
        // Each check may run git.
        if checked.insert((&task.app.action_kind, &task.settings.cwd, has_tree, host)) {
            warnings.extend(input.web.warnings(task).await);
            with_trees.extend((has_tree || task.settings.agent.is_some()).then_some(index));
        }
    }
    let snapshots = input.web.save_environment(&mut tasks)?;
    let submitted = input.web.queue.submit_together(tasks).await;
    input.web.queue.release(snapshots).await;
    let ids = submitted.map_err(|error| Problem::from(error).of_the_body())?;
    for id in with_trees.into_iter().filter_map(|index| ids.get(index)) {
        let whole = async { input.web.described(&input.web.queue.detail(id).await?).await };
        warnings.extend(whole.await.ok().and_then(|whole| base_warning(whole.definition.worktree)));
    }
    Ok(Submitted { ids, warnings })
}
