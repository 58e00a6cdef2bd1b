//! Retrying ended tasks.

pub(crate) mod base;
mod merged;
mod resume;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::future::join;
use resume::Checkpoints;

use super::batches::{BYPASSED, Patches};
use super::copy::{as_submitted, check_retryable, copy_of};
use super::directories::catch_up;
use super::environment::{Queued, Renewed};
use super::left_out::{LeftOut, LeftOutReason, TaskRef};
use super::selection::{Selected, Selection};
use super::worktrees::Origins;
use super::{Draft, NewTask, Queue};
use crate::domain::batch::Columns;
use crate::domain::capability::is_paused;
use crate::domain::pruning::Pruning;
use crate::domain::reason::ReasonCode;
use crate::domain::redrive::{NewTry, REMOVED, RedriveRefusal};
use crate::domain::settings::{TaskSettings, When};
use crate::domain::spec::{Spec, Words};
use crate::domain::status::Status;
use crate::environment::Variables;
use crate::error::{Error, InvalidArgument};
use crate::store::meter::Stage;
use crate::store::ops::{
    Candidate, Fate, Obstacle, RetriedTasks, RetryTasks, Root, START, Submit, Submitted,
    cancelled_after, ended_tasks, find_task, members_among, retried_among, retry_candidates,
};
use crate::store::sets::TASKS_PER_TRANSACTION;
use crate::store::{Run, StoreError};

/// How many tasks that were selected by status or pattern share a transaction.
const CHUNK: usize = TASKS_PER_TRANSACTION;
/// Each new environment snapshot holds a file descriptor until its tasks are stored.
const MAX_OPEN_SNAPSHOTS: usize = 20;
/// How often a retry starts over because new dependents were submitted meanwhile.
const MAX_ROUNDS: usize = 20;
/// The new tasks of an interrupted retry may end before the command is repeated, and the same selection then matches them.
const HALF_RETRIED: &str = "run the same command again for the rest, but new tasks that have failed by then are retried a second time";

/// What [`Queue::retry_many`] changes. Everything else is copied from the old tasks.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct RetryOptions {
    /// The idempotency key. A repeated retry with the same key returns the existing task. Only for one task.
    pub key: Option<String>,
    /// The start time of the selected tasks, in Unix seconds. By default they keep one that is still ahead.
    pub not_before: Option<f64>,
    /// The expiry of the selected tasks, in Unix seconds. By default they keep one that is still ahead.
    pub expires: Option<f64>,
    /// The priority of the selected tasks, or [`When::NEXT`]. By default they keep theirs.
    pub priority: Option<i32>,
    /// The timeout of the selected tasks, in seconds. By default they keep theirs.
    pub timeout: Option<f64>,
    /// The model of the selected tasks that are coding agents. By default they keep theirs.
    pub model: Option<String>,
    /// The CPUs of the selected tasks. By default they keep theirs, and 0 reserves none.
    pub cpus: Option<u32>,
    /// Their memory in bytes, in the same way.
    pub mem: Option<u64>,
    /// A new command for the selected tasks. For a task of a batch, its placeholders are filled. The allow-list applies.
    pub command: Option<Vec<String>>,
    /// Whether the new command accepts values of a batch that could execute something.
    pub trust_values: bool,
    /// Whether the selected tasks continue their work: they keep their task directory, and begin with their retry command.
    pub resume: bool,
    /// Whether the worktrees of the selected tasks start from the current tip of their base, instead of its old commit. A reply, or a task
    /// with a base task, merges that tip before it starts.
    pub update_base: bool,
    /// The state directory of this host. With it, the report knows which tasks have left a task directory.
    pub state_dir: Option<PathBuf>,
    /// Environment variables for the new tasks. The store erases their values when a task ends. Repeating the old value of a
    /// selected task does not change what its dependents had.
    pub env: BTreeMap<String, String>,
    /// The names in `env` whose values were copied from the caller's environment.
    pub copied: Vec<String>,
    /// The environment from which erased values are taken, unless `env` sets them. A value that did not come from the
    /// submitter's environment must be the same there.
    pub caller: Option<Variables>,
    /// The task to submit in place of a copy, an edited [`Queue::draft_retry`]. If it changes what runs, it is checked like
    /// any new task. It waits for the old task's dependencies as well as its own. Only for one task.
    pub replacement: Option<Draft>,
}

impl From<&NewTry> for RetryOptions {
    fn from(new: &NewTry) -> RetryOptions {
        RetryOptions {
            key: new.key.clone(),
            not_before: new.when.not_before,
            expires: new.when.expires,
            priority: Some(new.when.priority).filter(|priority| *priority != 0),
            env: new.env.clone(),
            ..RetryOptions::default()
        }
    }
}

impl fmt::Debug for RetryOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The values of variables may be secrets.
        let env: Vec<&String> = self.env.keys().collect();
        let when = self.when(When::default());
        let mut options = f.debug_struct("RetryOptions");
        options
            .field("key", &self.key)
            .field("when", &when)
            .field("env", &env)
            .finish_non_exhaustive()
    }
}

impl RetryOptions {
    /// Returns the times that are given here, and those of `old` for the others.
    fn when(&self, old: When) -> When {
        let not_before = self.not_before.or(old.not_before);
        let is_after_start = |expires: &f64| not_before.is_none_or(|start| *expires > start);
        let expires = self.expires.or(old.expires.filter(is_after_start));
        When { not_before, expires, priority: self.priority.unwrap_or(old.priority) }
    }

    fn changes_what_runs(&self) -> bool {
        self.command.is_some() || self.replacement.as_ref().is_some_and(Draft::changes_what_runs)
    }

    fn new_try(&self, key: Option<String>, when: When) -> NewTry {
        NewTry { key, when, env: self.env.clone() }
    }
}

/// A task and its retry.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RetriedTask {
    /// The ended task.
    pub task: TaskRef,
    /// The id of the new task.
    pub new_id: String,
}

/// What [`Queue::retry_many`] did.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct RetryReport {
    /// The selected tasks that were retried, oldest first.
    pub retried: Vec<RetriedTask>,
    /// The dependents that had been cancelled because of them, and were retried too.
    pub dependents: Vec<RetriedTask>,
    /// The dependents that had not been cancelled yet, and now wait for the retries.
    pub waiting: Vec<TaskRef>,
    /// The selected tasks and the dependents that will not run.
    pub left_out: Vec<LeftOut>,
    /// The tasks that matched a pattern, but have completed or are unfinished.
    pub skipped: Vec<LeftOut>,
    /// Warnings about variables that were taken from the caller, or could not be carried over.
    pub warnings: Vec<String>,
    /// The retried tasks that start afresh, although [`RetryOptions::resume`] could continue their work.
    pub resumable: Vec<TaskRef>,
}

/// The state of one call of [`Queue::retry_many`].
struct Retrying<'a> {
    selection: &'a Selection,
    options: &'a RetryOptions,
    /// The ids of the selected tasks.
    selected: HashSet<String>,
    report: RetryReport,
    /// Shared by all transactions, so that a batch has one snapshot again.
    renewed: Renewed,
    /// The batches with retried tasks, whose dependents are next.
    batches: BTreeSet<String>,
    /// The variables of the options that only repeat the erased value of a selected task.
    restated: BTreeSet<String>,
    checkpoints: Checkpoints,
    origins: Origins,
    /// The new command.
    patches: Option<Patches>,
    /// The submit time of the copies that run next. A later one would overtake the earlier ones.
    began_at: f64,
}

/// The copies for one transaction.
struct Prepared {
    operation: RetryTasks,
    /// The candidates, oldest first.
    tasks: Vec<TaskRef>,
    /// Why a candidate has no copy.
    refusals: HashMap<String, LeftOutReason>,
}

impl Queue {
    /// Retries an ended task and returns the id of the new task, which has the old one as its parent. Use
    /// [`Queue::retry_many`] to learn what became of its dependents.
    ///
    /// The store has erased the values of the old task's variables, so `new` must set them.
    ///
    /// # Errors
    /// [`Error::Retry`] if the task has not ended, belongs to a schedule of lionagi, lacks variables or needs a task that
    /// failed. Otherwise as [`Queue::submit`].
    pub async fn retry(&self, id: &str, new: &NewTry) -> Result<String, Error> {
        Ok(self.retry_from(id, new, None).await?.id)
    }

    /// As [`Queue::retry`]. Erased values that `new` does not set come from the environment of the `caller`.
    ///
    /// # Errors
    /// As [`Queue::retry`].
    pub(crate) async fn retry_from(
        &self,
        id: &str,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<Queued, Error> {
        let options = RetryOptions { caller: caller.cloned(), ..new.into() };
        let selection = Selection::of([self.task(id).await?.id]);
        self.retry_many(&selection, &options).await?.into_queued(id)
    }

    /// Retries the selected tasks with their dependents, and reports the tasks left out.
    ///
    /// * Dependents that were cancelled because of a task are retried with it. Those that still wait then wait for its retry.
    /// * New tasks keep the priority, and a start time and an expiry that are still ahead.
    /// * Tasks that are given by id or name are all retried, or none is.
    /// * A status or a pattern selects only the latest retry of a task. Completed tasks need [`Selection::status`].
    /// * A batch selects its failures, and the tasks that were cancelled because of failures. Others need a status too.
    /// * A batch or a pattern skips questions unless a status is given, since the agent would only ask again.
    /// * A failure whose work was merged since is retried only by its id or name.
    /// * An unchanged task needs no allow-list here. The worker applies its own.
    ///
    /// # Errors
    /// As [`Queue::select`], and as [`Queue::retry`] for a task that is given by id or name. Nothing was retried then.
    pub async fn retry_many(
        &self,
        selection: &Selection,
        options: &RetryOptions,
    ) -> Result<RetryReport, Error> {
        if let Some(status) = selection.statuses.iter().find(|status| !status.is_terminal()) {
            let (given, rule) =
                (status.to_string(), "such tasks have not ended, so they cannot be retried");
            return Err(InvalidArgument { what: "the status", given, rule }.into());
        }
        let (env, when) = (options.env.clone(), options.when(When::default()));
        TaskSettings { env, when, timeout: options.timeout, ..TaskSettings::default() }.check()?;
        let mut report = RetryReport::default();
        let (named, matched) = self.roots(selection, &mut report).await?;
        if (options.key.is_some() || options.replacement.is_some())
            && (named.len(), matched.len()) != (1, 0)
        {
            let (what, given) = ("a key or a replacement", "used for this selection".into());
            return Err(
                InvalidArgument { what, given, rule: "give one task by its id or name" }.into()
            );
        }
        if let Some(first) = options.replacement.as_ref().and_then(|it| it.task.settings.reply_to())
        {
            report.warnings.extend(Box::pin(self.edits_warning(first)).await?);
        }
        if selection.statuses != [Status::Cancelled] {
            self.meter.advise(HALF_RETRIED.into());
        }
        let selected: HashSet<String> =
            named.iter().chain(&matched).map(|task| task.id.clone()).collect();
        let mut run = Retrying {
            selected,
            selection,
            options,
            report,
            renewed: Renewed::default(),
            batches: BTreeSet::new(),
            restated: BTreeSet::new(),
            checkpoints: self.checkpoints(options).await?,
            origins: Origins::default(),
            patches: options.command.clone().map(|words| {
                let command = Some(Words::Many(words));
                let trust_values = options.trust_values.then_some(true);
                Patches::new(&Spec { command, trust_values, ..Spec::default() }.into(), 0.0)
            }),
            began_at: self.shared.clock.now(),
        };
        if let Some(template) = run.patches.as_ref().and_then(Patches::template) {
            let dropped =
                self.dropped_columns(&Vec::from_iter(run.selected.clone()), template).await?;
            run.report.warnings.extend(dropped.iter().map(|warning| format!("warning: {warning}")));
        }
        // Boxed because this future is large enough to overflow the stack in debug builds.
        let done = Box::pin(self.retry_all(named, matched, &mut run)).await;
        self.release_renewed(&mut run).await;
        done?;
        run.report.settle();
        run.checkpoints.add_to(&mut run.report);
        Ok(run.report)
    }

    /// Retries the selected tasks, and then the dependents of their batches.
    async fn retry_all(
        &self,
        mut named: Vec<TaskRef>,
        mut matched: Vec<TaskRef>,
        run: &mut Retrying<'_>,
    ) -> Result<(), Error> {
        loop {
            run.renewed.rechecks.reserve_ids(named.len() + matched.len(), &*self.shared.ids);
            if !(named.is_empty() && matched.is_empty()) {
                self.meter.reach(Stage::Storing, 0, named.len() + matched.len());
            }
            let apart = self.apart_if(matched.len() > CHUNK);
            let (mut rest, mut ahead) = (&matched[..], None);
            while !(named.is_empty() && rest.is_empty()) {
                let (chunk, later) = rest.split_at(rest.len().min(CHUNK));
                let mut roots = unnamed(chunk);
                roots.extend(named.drain(..).map(|task| (task.id, true)));
                let has_room = run.renewed.open_files() <= MAX_OPEN_SNAPSHOTS;
                let next =
                    later.chunks(CHUNK).next().filter(|_| has_room).map(|tasks| (&apart, tasks));
                match self.retry_chunk(&roots, ahead.take(), next, run).await {
                    Ok(prepared) => (rest, ahead) = (later, prepared),
                    // The caller must still learn the ids of the tasks that are stored.
                    Err(Error::Store(error)) if !run.report.retried.is_empty() => {
                        let refused = || LeftOutReason::Refused(error.clone().into());
                        let left = rest.iter().map(|task| LeftOut::new(task.clone(), refused()));
                        run.report.left_out.extend(left);
                        return Ok(());
                    }
                    Err(error) => return Err(error),
                }
                if ahead.is_none() && run.renewed.open_files() > MAX_OPEN_SNAPSHOTS {
                    self.release_renewed(run).await;
                }
            }
            let Some(batch) = run.batches.pop_first() else { return Ok(()) };
            let mut ids = self.read(cancelled_after(batch)).await?;
            let retried = self.read(retried_among(ids.clone())).await?;
            ids.retain(|id| !retried.contains(id));
            matched = self.labels(ids).await;
        }
    }

    async fn release_renewed(&self, run: &mut Retrying<'_>) {
        let mut renewed = Renewed::default();
        std::mem::swap(&mut renewed.rechecks, &mut run.renewed.rechecks);
        let queued =
            self.queued(Ok(String::new()), std::mem::replace(&mut run.renewed, renewed)).await;
        run.report.warnings.extend(queued.into_iter().flat_map(|queued| queued.warnings));
    }

    /// Returns the tasks to retry: those that are given by id or name, and the others.
    async fn roots(
        &self,
        selection: &Selection,
        report: &mut RetryReport,
    ) -> Result<(Vec<TaskRef>, Vec<TaskRef>), Error> {
        let (mut named, mut matched) = (Vec::new(), Vec::new());
        let selection = selection
            .in_batches(|status| status.is_terminal() && status != Status::Completed)
            .without_retried();
        // A cancel that was cut short must not take the retries along.
        self.settle_batches().await?;
        let discarded = self.read(crate::store::ops::discarded()).await?;
        for Selected { task, is_named, of_batch, is_admitted, passed_over, .. } in
            self.candidates(&selection).await?
        {
            let label = task.label();
            let is_completed = task.status == Status::Completed.as_str();
            if !is_admitted {
                report.left_out.push(LeftOut::new(label, LeftOutReason::NotSelected(task.status)));
            } else if let Some(reason) = passed_over {
                report.skipped.push(LeftOut::new(label, *reason));
            } else if is_named {
                task.row.as_deref().map(check_retryable).transpose()?;
                named.push(label);
            } else if discarded.contains(&task.id) {
                report.skipped.push(LeftOut::new(label, LeftOutReason::Discarded));
            } else if task.is_scheduled {
                // lionagi's scheduler creates the next task itself.
            } else if !task.state().is_some_and(Status::is_terminal) {
                report.skipped.push(LeftOut::new(label, LeftOutReason::Unfinished));
            } else if is_completed && selection.statuses.is_empty() {
                report.skipped.push(LeftOut::new(label, LeftOutReason::Ended(Status::Completed)));
            } else if selection.statuses.is_empty() && task.is_question {
                let reason = if self.accepted_among(vec![task.id]).await?.is_empty() {
                    LeftOutReason::AwaitsReply
                } else {
                    LeftOutReason::Merged
                };
                report.skipped.push(LeftOut::new(label, reason));
            } else if of_batch.is_some()
                && selection.statuses.is_empty()
                && let Some(status) = task.state().filter(|_| !task.is_failure)
            {
                report.skipped.push(LeftOut::new(label, LeftOutReason::NoFailure(status)));
            } else {
                matched.push(label);
            }
        }
        Box::pin(self.skip_merged(&named, &mut matched, report)).await?;
        Ok((named, matched))
    }

    /// Retries tasks in one transaction. Each root comes with whether it was given by its id or name.
    ///
    /// Meanwhile it prepares the `next` tasks on another connection. Their transaction notices if that is outdated by then.
    async fn retry_chunk(
        &self,
        roots: &HashMap<String, bool>,
        mut prepared: Option<Prepared>,
        mut next: Option<(&Queue, &[TaskRef])>,
        run: &mut Retrying<'_>,
    ) -> Result<Option<Prepared>, Error> {
        let mut ahead = None;
        for round in 0..MAX_ROUNDS {
            let prepared = match prepared.take() {
                Some(prepared) => prepared,
                None => self.prepare(roots, run).await?,
            };
            let copies = prepared.operation.copies.values().flatten();
            let ids: Vec<&str> = copies.map(|copy| copy.id.as_str()).collect();
            let prepare_next = async {
                let (queue, tasks) = next.take()?;
                // After an error, they are prepared again at their turn.
                queue.prepare(&unnamed(tasks), run).await.ok()
            };
            let copied = |stored: &Option<RetriedTasks>| match stored {
                Some(RetriedTasks::Done(fates)) => {
                    fates.iter().filter(|it| it.1 == Fate::Copied(Submitted::New)).count()
                }
                Some(_) => 0,
                None => roots.len(),
            };
            let new = prepared.operation.copies.values().flatten();
            catch_up(Vec::from_iter(new.map(|copy| &copy.settings))).await?;
            let insert = self.insert(prepared.operation.clone(), &ids);
            // A round that is repeated must not pass its tasks twice.
            let insert = self.meter.count(if round == 0 { roots.len() } else { 0 }, insert, copied);
            let (stored, early) = join(insert, prepare_next).await;
            ahead = ahead.or(early);
            if self.record(stored?, prepared, run).await? {
                return Ok(ahead);
            }
        }
        Err(StoreError::Overloaded.into())
    }

    async fn prepare(
        &self,
        roots: &HashMap<String, bool>,
        Retrying {
            selection,
            options,
            selected,
            renewed,
            restated,
            report,
            checkpoints,
            origins,
            patches,
            began_at,
            ..
        }: &mut Retrying<'_>,
    ) -> Result<Prepared, Error> {
        let candidates = self.read(retry_candidates(roots.keys().cloned().collect())).await?;
        renewed.rechecks.reserve_ids(candidates.len(), &*self.shared.ids);
        let (mut copies, mut refusals) = (HashMap::new(), HashMap::new());
        let (mut tasks, mut checked_roots) = (Vec::new(), Vec::new());
        for old in
            candidates.iter().filter(|it| selected.contains(&it.task.id)).filter_map(settings_in)
        {
            let same =
                options.env.iter().filter(|(name, value)| old.was_given(name, value) == Some(true));
            restated.extend(same.map(|(name, _)| name.clone()));
        }
        report.warnings.extend(self.unfilled_variables(roots, options).await?);
        let filled = roots.keys().filter(|_| patches.as_ref().is_some_and(Patches::has_braces));
        let (members, batches) = self.read(members_among(filled.cloned().collect())).await?;
        for (id, batch) in &batches {
            let columns: Vec<String> =
                serde_json::from_str(&batch.column_names.0).unwrap_or_default();
            let rows = || members.iter().filter(|member| member.batch_id == *id);
            let warnings = patches.iter().flat_map(|patches| patches.warnings(&columns, rows()));
            report.warnings.extend(warnings.map(|warning| format!("warning: {warning}")));
        }
        let members: HashMap<_, _> = members.iter().map(|it| (&it.task_id, it)).collect();
        let template = patches.as_ref().and_then(Patches::template).map(str::to_owned);
        for mut candidate in candidates {
            let id = candidate.task.id.clone();
            let (settings, is_selected) = (settings_in(&candidate), selected.contains(&id));
            let env = variables_for(settings, is_selected, options, restated, &mut report.warnings);
            let name = settings.and_then(|settings| settings.name.clone());
            let is_named = roots.get(&id) == Some(&true);
            if roots.contains_key(&id) {
                // A name means the newest task. If that is another one by now, somebody else was faster.
                let is_by_name =
                    selection.words.iter().flatten().any(|word| Some(word) == name.as_ref());
                let may_repeat = is_named && !(is_by_name && candidate.is_latest_unfinished);
                let latest_id = if may_repeat { &candidate.latest_id } else { &id };
                let latest_id = (options.key.is_none() || !is_named).then(|| latest_id.clone());
                checked_roots.push(Root { id: id.clone(), is_required: is_named, latest_id });
            }
            let original = candidate.submitter.take();
            let copy = async {
                let resumes = match is_selected {
                    true => self.resumed(&candidate, options, checkpoints).await?,
                    false => None,
                };
                let changes = async |mut new: NewTask| {
                    match options.update_base {
                        true => new = Box::pin(self.with_updated_base(new, origins)).await?,
                        false => report
                            .warnings
                            .extend(Box::pin(base::old_base_warning(&new, origins)).await),
                    }
                    new.settings.timeout = options.timeout.or(new.settings.timeout);
                    if let Some((agent, model)) =
                        new.settings.agent.as_mut().zip(options.model.clone())
                    {
                        agent.model = Some(model);
                    }
                    new = options.cpus.into_iter().fold(new, NewTask::cpus);
                    new = options.mem.into_iter().fold(new, NewTask::mem);
                    if resumes.is_some() {
                        new.settings.options.resumes = resumes;
                    }
                    let Some(patches) = patches else { return Ok(new) };
                    report.warnings.extend(
                        patches
                            .is_bypassed(&new.settings, false)
                            .then(|| format!("warning: {BYPASSED}")),
                    );
                    let row =
                        members.get(&id).and_then(|it| Some((*it, batches.get(&it.batch_id)?)));
                    Ok(patches.apply(Draft::of(new), row, is_named, false)?.task)
                };
                let changes = is_selected.then_some(changes);
                self.copy(candidate, changes, template.as_deref(), env, options, renewed).await
            };
            match copy.await {
                Ok(mut copy) => {
                    let held = "a paused dependent stays paused; `leasehold pause --list` names it";
                    report.warnings.extend(copy.is_paused().then(|| held.to_owned()));
                    if copy.settings.when.priority == When::NEXT {
                        copy.at = *began_at;
                    }
                    // The name must lead the original submitter to the retry. A new command belongs to its author.
                    let is_new = is_selected && options.changes_what_runs();
                    let original = original.filter(|_| !is_new);
                    copy.settings.submitter =
                        original.or_else(|| self.identity().map(str::to_owned));
                    copies.insert(id.clone(), Some(copy));
                }
                Err(LeftOutReason::Refused(error)) if is_named => return Err(error),
                Err(reason) => {
                    refusals.insert(id.clone(), reason);
                    copies.insert(id.clone(), None);
                }
            }
            tasks.push(TaskRef { id, name });
        }
        if let Some((id, _)) =
            roots.iter().find(|(id, is_named)| **is_named && !copies.contains_key(*id))
        {
            return Err(Error::NotFound { entity: "task", id: id.clone() });
        }
        let at = self.shared.clock.now();
        let operation = RetryTasks { roots: checked_roots, copies: Arc::new(copies), at };
        Ok(Prepared { operation, tasks, refusals })
    }

    /// Warns of variables that name a column. They stay text, since one may restate a template of the task's own program.
    async fn unfilled_variables(
        &self,
        roots: &HashMap<String, bool>,
        options: &RetryOptions,
    ) -> Result<Vec<String>, Error> {
        let mut warnings = Vec::new();
        if !options.env.values().any(|value| value.contains('{')) {
            return Ok(warnings);
        }
        let (_, batches) = self.read(members_among(roots.keys().cloned().collect())).await?;
        for batch in batches.values() {
            let names: Vec<String> =
                serde_json::from_str(&batch.column_names.0).unwrap_or_default();
            let columns = Columns::new(&names);
            let unfilled =
                options.env.iter().filter(|it| !columns.placeholders_in(it.1).is_empty());
            warnings.extend(unfilled.map(|(name, _)| {
                format!("warning: the placeholder in {name} is passed as text: to fill it, cancel and retry with a command that begins with `env {name}=…`")
            }));
        }
        Ok(warnings)
    }

    /// Builds and checks the new task for a selected task, which has `changes`, or for a dependent.
    async fn copy(
        &self,
        Candidate { task, stored, when: old, .. }: Candidate,
        changes: Option<impl AsyncFnOnce(NewTask) -> Result<NewTask, Error>>,
        template: Option<&str>,
        env: BTreeMap<String, String>,
        options: &RetryOptions,
        renewed: &mut Renewed,
    ) -> Result<Submit, LeftOutReason> {
        let (now, is_selected) = (self.shared.clock.now(), changes.is_some());
        if !is_selected && old.expires.is_some_and(|expires| expires <= now) {
            return Err(LeftOutReason::Expired);
        }
        let ahead = |time: Option<f64>| time.filter(|time| *time > now);
        let old = When { not_before: ahead(old.not_before), expires: ahead(old.expires), ..old };
        let caller = options.caller.as_ref();
        let copied: Vec<_> = options.copied.iter().filter(|name| env.contains_key(*name)).collect();
        let is_refilled = stored.iter().any(|stored| !stored.removed_variables.is_empty());
        let may_differ = !env.is_empty() || is_refilled || options.changes_what_runs();
        let original =
            may_differ.then(|| as_submitted(task.clone(), stored.clone()).ok()).flatten();
        // A task that ended only because of its dependency was never resumed, so it must not start now.
        let needs = task.required_capabilities.as_ref().map(|text| text.0.as_str());
        let is_victim =
            task.status_reason_code.as_deref() == Some(ReasonCode::AFTER_FAILED.as_str());
        let is_held = (is_victim || !is_selected) && is_paused(needs);
        let mut new = match options.replacement.clone().filter(|_| is_selected) {
            Some(draft) => {
                let mut new = draft.task;
                let When { not_before, expires, .. } = new.settings.when;
                let priority = draft.priority;
                let own = RetryOptions { not_before, expires, priority, ..RetryOptions::default() };
                new.settings.when = options.when(own.when(old));
                new.app.idempotency_key = options.key.clone().or(new.app.idempotency_key);
                self.resolve(&mut new, &HashSet::new(), &mut HashSet::new()).await?;
                new
            }
            None => {
                let new = match is_selected {
                    true => NewTry { key: options.key.clone(), when: options.when(old), env },
                    false => NewTry { key: None, when: RetryOptions::default().when(old), env },
                };
                copy_of(task, stored, &new, caller).map_err(Error::from)?
            }
        };
        if let Some(changes) = changes {
            new = changes(new).await?;
        }
        if let Some((original, _)) = original {
            new.record_changes(&original, template);
        }
        if is_held {
            new = new.hold();
        }
        let mut submit = match is_selected && options.changes_what_runs() {
            true => self.shared.checked_among(new, &mut renewed.rechecks)?,
            false => self.shared.rechecked(new, &mut renewed.rechecks)?,
        };
        submit.settings.mark_copied(copied);
        self.renew(&mut submit.settings, caller, renewed)?;
        Ok(submit)
    }

    /// Reports what a transaction has `stored`. Returns false if its copies must be prepared again.
    async fn record(
        &self,
        stored: Option<RetriedTasks>,
        Prepared { operation, tasks, mut refusals }: Prepared,
        Retrying { selected, report, batches, .. }: &mut Retrying<'_>,
    ) -> Result<bool, Error> {
        let copies = &operation.copies;
        let fates = match stored {
            Some(RetriedTasks::Done(fates)) => fates,
            Some(RetriedTasks::Refused(id, obstacle)) => return Err(refusal(id, obstacle)),
            Some(RetriedTasks::Outdated) => return Ok(false),
            None => self.stored_fates(copies).await?,
        };
        let mut fates: HashMap<String, Fate> = fates.into_iter().collect();
        let names: HashMap<&String, &Option<String>> =
            tasks.iter().map(|task| (&task.id, &task.name)).collect();
        let label = |id: String| TaskRef { name: names.get(&id).copied().cloned().flatten(), id };
        let mut ordered: Vec<(String, Fate)> =
            tasks.iter().filter_map(|task| fates.remove_entry(&task.id)).collect();
        ordered.extend(fates);
        for (id, fate) in ordered {
            let task = label(id);
            let reason = match (fate, copies.get(&task.id).and_then(Option::as_ref)) {
                (Fate::Copied(submitted), Some(copy)) => {
                    let new_id = Error::or_id(submitted, copy)?;
                    batches.extend(copy.settings.batch.clone());
                    match selected.contains(&task.id) {
                        true => report.retried.push(RetriedTask { task, new_id }),
                        false => report.dependents.push(RetriedTask { task, new_id }),
                    }
                    continue;
                }
                (Fate::Waiting, _) => {
                    report.waiting.push(task);
                    continue;
                }
                (Fate::LeftOut(Obstacle::Superseded(_)), _) => continue,
                (Fate::LeftOut(Obstacle::Failed(id, status)), _) => {
                    let dependency = self.labels(vec![id]).await.pop();
                    dependency.map(|task| LeftOutReason::DependencyFailed { task, status })
                }
                (Fate::LeftOut(Obstacle::LeftOut(id)), _) => {
                    Some(LeftOutReason::DependencyLeftOut(label(id)))
                }
                (Fate::LeftOut(Obstacle::Cycle), _) => Some(LeftOutReason::Cycle),
                (Fate::LeftOut(Obstacle::Removed), _) => Some(LeftOutReason::Removed),
                (Fate::LeftOut(Obstacle::NoCopy) | Fate::Copied(_), _) => refusals.remove(&task.id),
            };
            report.left_out.push(LeftOut::new(task, reason.unwrap_or(LeftOutReason::Unknown)));
        }
        Ok(true)
    }

    /// Reads what a transaction did whose answer was lost.
    async fn stored_fates(
        &self,
        copies: &HashMap<String, Option<Submit>>,
    ) -> Result<Vec<(String, Fate)>, Error> {
        let mut fates = Vec::new();
        for (id, copy) in copies {
            let is_stored = match copy {
                Some(copy) => self.read(find_task(copy.id.clone())).await?.is_some(),
                None => false,
            };
            let is_unfinished = |task: Run| !task.state().is_some_and(Status::is_terminal);
            let fate = if is_stored {
                Fate::Copied(Submitted::New)
            } else if self.read(find_task(id.clone())).await?.is_some_and(is_unfinished) {
                Fate::Waiting
            } else {
                Fate::LeftOut(Obstacle::NoCopy)
            };
            fates.push((id.clone(), fate));
        }
        Ok(fates)
    }

    /// Returns the copy of an ended task, to edit it and pass it as [`RetryOptions::replacement`]. Nothing is written.
    ///
    /// # Errors
    /// [`Error::Retry`] if the task has not ended, belongs to a schedule of lionagi or lacks variables.
    pub async fn draft_retry(&self, task: &Run, options: &RetryOptions) -> Result<Draft, Error> {
        check_retryable(task)?;
        let new = options.new_try(options.key.clone(), options.when(When::default()));
        let stored = self.settings_of(task).await?;
        Ok(Draft::of(copy_of(task.clone(), stored, &new, options.caller.as_ref())?))
    }

    /// Checks whether [`Queue::retry`] would accept the task now. Nothing is written.
    ///
    /// # Errors
    /// As [`Queue::retry`], except for a failed dependency, and a key that belongs to another task.
    pub async fn check_retry(&self, id: &str, new: &NewTry) -> Result<(), Error> {
        self.check_retry_from(id, new, None).await
    }

    /// As [`Queue::check_retry`], for [`Queue::retry_from`].
    ///
    /// # Errors
    /// As [`Queue::check_retry`].
    pub(crate) async fn check_retry_from(
        &self,
        id: &str,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<(), Error> {
        let options = RetryOptions { caller: caller.cloned(), ..new.into() };
        self.shared
            .rechecked(
                self.draft_retry(&self.task(id).await?, &options).await?.task,
                &mut Default::default(),
            )
            .map(drop)
    }

    /// Whether a newer task was made from this one, even if that was removed since.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn has_been_retried(&self, id: &str) -> Result<bool, Error> {
        Ok(self.read(find_task(id.to_owned())).await?.is_some()
            && !self.read(retried_among(vec![id.to_owned()])).await?.is_empty())
    }

    /// Lists tasks that ended with one of these statuses in the last `within` seconds and were not retried, oldest first.
    /// No status means any.
    ///
    /// # Errors
    /// [`Error::Prune`] for a status that is not final, [`Error::Store`] when the store cannot be read.
    pub async fn not_retried(
        &self,
        statuses: &[Status],
        within: Option<f64>,
    ) -> Result<Vec<String>, Error> {
        let choice = Pruning { older_than: 0.0, statuses: statuses.to_vec(), keep_failed: false };
        let statuses = choice.chosen()?;
        let since = within.map_or(f64::NEG_INFINITY, |within| self.shared.clock.now() - within);
        let (mut ids, mut next) = (Vec::new(), Some(START));
        while let Some(after) = next {
            let ended = ended_tasks(statuses.clone(), since..f64::INFINITY, true, after);
            let page = self.read(ended).await?;
            next = page.next;
            ids.extend(page.rows.into_iter().map(|(_, id)| id));
        }
        Ok(ids)
    }
}

impl RetryReport {
    /// Returns the new task of a retry of one task. Its warnings name the dependents that were left out.
    ///
    /// # Errors
    /// [`Error::NotFound`] for `task` if nothing was retried.
    pub fn into_queued(mut self, task: &str) -> Result<Queued, Error> {
        let missing = || Error::NotFound { entity: "task", id: task.to_owned() };
        let id = self.retried.pop().ok_or_else(missing)?.new_id;
        self.warnings.extend(self.left_out.iter().map(|task| format!("not retried: {task}")));
        Ok(Queued { id, warnings: self.warnings })
    }

    /// Lists each task once, since a later transaction may bring back what an earlier one left out.
    fn settle(&mut self) {
        let retried = self.retried.iter().chain(&self.dependents);
        let mut seen: HashSet<String> = retried.map(|retried| retried.task.id.clone()).collect();
        self.waiting.retain(|task| seen.insert(task.id.clone()));
        self.left_out.retain(|left| seen.insert(left.task.id.clone()));
        let mut seen = HashSet::new();
        self.warnings.retain(|warning| seen.insert(warning.clone()));
    }
}

fn unnamed(tasks: &[TaskRef]) -> HashMap<String, bool> {
    tasks.iter().map(|task| (task.id.clone(), false)).collect()
}

fn settings_in(candidate: &Candidate) -> Option<&TaskSettings> {
    candidate.stored.as_ref()?.settings.as_ref().ok()
}

/// Chooses the variables of the options that apply to one task. Warns if one replaces a value that the user may have overlooked.
fn variables_for(
    old: Option<&TaskSettings>,
    is_selected: bool,
    options: &RetryOptions,
    restated: &BTreeSet<String>,
    warnings: &mut Vec<String>,
) -> BTreeMap<String, String> {
    let mut env = options.env.clone();
    env.retain(|name, value| {
        let differs = old.and_then(|old| old.was_given(name, value)) == Some(false);
        let of_row = old.and_then(|old| old.notes.row_env.get(name));
        if of_row.is_some_and(|of_row| of_row != value) && is_selected {
            warnings.push(format!(
                "warning: {name} was filled from a column: these rows still show their old value, and are marked as changed"
            ));
        }
        let whose = match (is_selected, restated.contains(name)) {
            (true, false) => return true,
            (false, true) => return !differs && old.is_some_and(|old| old.env.contains_key(name)),
            (true, true) => "some of the tasks",
            (false, false) => "dependents",
        };
        warnings.extend(
            differs
                .then(|| format!("warning: {name} also replaces another value that {whose} had")),
        );
        true
    });
    env
}

/// The error for a task that was given by its id or name.
fn refusal(id: String, obstacle: Obstacle) -> Error {
    let failed = |id, other, status| RedriveRefusal::OtherFailed { id, other, status }.into();
    match obstacle {
        Obstacle::Failed(other, status) => {
            failed(id, other, status.map_or(REMOVED, Status::as_str))
        }
        Obstacle::LeftOut(other) => failed(id, other, "left out"),
        Obstacle::Superseded(retry) => RedriveRefusal::AlreadyRetried { id, retry }.into(),
        Obstacle::Cycle => {
            RedriveRefusal::Unreadable { id, what: "it depends on one of its own dependents" }
                .into()
        }
        Obstacle::NoCopy | Obstacle::Removed => Error::NotFound { entity: "task", id },
    }
}
