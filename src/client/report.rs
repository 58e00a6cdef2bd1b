//! Reads the report on a period.

mod inbox;
mod submitter;

use std::collections::{BTreeMap, HashMap, HashSet};

use jiff::tz::TimeZone;

use super::detail::Mask;
use super::listing::{ENDED, MOST_COUNTED};
use super::merge::inbox::{Entry, Inbox};
use super::{BatchOverview, BatchState, Overview, Queue, TaskSummary};
use crate::config::host_name;
use crate::domain::erased::Sort;
use crate::domain::harmless::cut;
use crate::domain::limit::{Limit, used};
use crate::domain::model_limit::is_model_limit;
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::submitter::SubmitterFilter;
use crate::domain::timestamp;
use crate::domain::why::{BILLING, Finding, HOST, SANDBOX, Short};
use crate::domain::work::released::Section;
use crate::error::Error;
use crate::report::phrases::command_of;
use crate::report::{
    BlockedTasks, ClosedLimit, KeptWorktree, MAX_ANSWER_CHARS, Report, ReportCounts, ReportedBatch,
    ReportedBranch, ReportedTask, RunningTask, WaitingTasks, period,
};
use crate::store::Run;
use crate::store::ops::{
    Ended, Group, changed_members, count_tasks, ended_since, newest_tasks, spent_since,
    stored_results, task_facts, tasks_with_ids, waiting_needs,
};

/// The most tasks that are listed as done, and as needing attention.
const MAX_RESULTS: usize = 50;
/// The most entries of the other lists.
const MAX_OTHERS: usize = 10;
/// The most failures that are listed of each batch.
const MAX_BATCH_FAILURES: usize = 3;
const MAX_COMMAND: usize = 500;
/// The checks that waiting alone does not pass. Closed limits are reported apart.
const OBSTACLES: [&str; 12] = [
    HOST,
    BILLING,
    SANDBOX,
    "worker",
    "adapter",
    "command",
    "capability",
    "capabilities",
    "target",
    "trouble",
    "pause",
    "environment",
];

/// Where an ended task is listed.
#[derive(Clone, Copy)]
enum List {
    Of(Section),
    /// With the batch that has this index.
    Failures(usize),
    StillOpen,
}

impl Queue {
    /// Reports on the tasks that ended since a time in Unix seconds, and on all that needs attention now.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::{NewTask, Queue};
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// queue.submit(NewTask::agent("say hi")).await?;
    /// let report = queue.report(queue.report_start().await?).await?;
    /// assert_eq!((report.counts.done, report.counts.waiting), (0, 1));
    /// assert!(report.to_markdown().contains("no worker is running"));
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn report(&self, since: f64) -> Result<Report, Error> {
        self.report_for(since, None).await
    }

    /// As [`Queue::report`], on the tasks and batches of one submitter if one is given. Limits, quotas, GPUs and schedules
    /// are still those of the whole queue. The cost of one submitter leaves out removed tasks.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn report_for(
        &self,
        since: f64,
        submitter: Option<&SubmitterFilter>,
    ) -> Result<Report, Error> {
        self.abridged().read_report(since, submitter).await
    }

    async fn read_report(
        &self,
        since: f64,
        submitter: Option<&SubmitterFilter>,
    ) -> Result<Report, Error> {
        let now = self.shared.clock.now();
        let mut report = Report::empty(Some(since), now);
        // A task that ends between these reads must not be missing from both.
        let (BatchOverview { tasks: mut seen, mut batches, running_count, .. }, waiting) =
            self.unfinished_of(submitter).await?;
        batches.retain(|state| !state.batch.has_ended());
        let running_in_batches = running_count.saturating_sub(seen.running.len());
        let results = self.read(stored_results(None)).await?;
        let results = self.only_of(submitter, results, |it| &it.task.id).await?;
        let inbox = self.inbox(results, since).await?;
        let ended = self.ended_tasks(&mut report, &batches, &inbox, submitter).await?;
        let has_ended = |task: &Run| ended.iter().any(|(_, ended)| ended.id == task.id);
        seen.running.retain(|task| !has_ended(task));
        seen.waiting.retain(|waiting| waiting.count > 1 || !has_ended(&waiting.first));
        report.counts.running = seen.running.len() + running_in_batches;
        report.interrupted = seen.interrupted.len();
        report.counts.waiting = waiting + report.interrupted;
        seen.running.truncate(MAX_OTHERS);

        let kept = self.kept_worktrees().await?;
        let mut kept = self.only_of(submitter, kept, |it| &it.task_id).await?;
        report.counts.kept_worktrees = kept.len();
        kept.drain(..kept.len().saturating_sub(MAX_RESULTS));
        let owners = self
            .read(tasks_with_ids(kept.iter().map(|tree| tree.task_id.clone()).collect()))
            .await?;
        let listed =
            ended.iter().map(|(_, task)| task).chain(&seen.running).chain(seen.interrupted.first());
        let waiting = seen.waiting.iter().chain(batches.iter().flat_map(|state| &state.waiting));
        let listed = listed.chain(waiting.map(|waiting| &waiting.first)).chain(&owners);
        let mut labels = Labels(self.summaries(listed).await?, HashSet::new());
        let works = Vec::from_iter(
            ended
                .iter()
                .filter(|(list, task)| task.is_work() && !matches!(list, List::Failures(_)))
                .map(|(_, task)| task.id.clone()),
        );
        labels.1 = self.outnamed(works).await?;

        self.add_results(&mut report, ended, &labels, inbox).await?;
        add_unfinished(&mut report, &seen, &labels);
        seen.waiting.extend(batches.into_iter().filter_map(|state| state.waiting));
        report.blocked = blocked(&seen, report.counts.waiting, &labels);
        report.kept_worktrees.extend(kept.into_iter().map(|tree| KeptWorktree {
            label: labels.of(&tree.task_id),
            task_id: tree.task_id,
            is_committed: tree.is_committed,
            is_on_other_host: tree.host != host_name(),
            host: tree.host,
            path: tree.path,
            bytes: tree.kept_bytes,
            reason: tree.kept_reason.as_deref().map(masked),
        }));
        report.closed_limits.extend(self.closed_limits(now).await?.into_iter().map(|limit| {
            ClosedLimit {
                opens_at: limit.closed_until.filter(|_| !limit.is_closed_for_good()),
                reason: limit.reason.as_deref().map(masked),
                name: limit.name,
            }
        }));
        report.set_aside_gpus = self.gpus_set_aside(since).await?;
        report.quotas = self.quotas().await?;
        report.missed_runs = self.missed_runs(since).await?;
        report.set_costs(&self.read(spent_since(since, submitter.cloned())).await?);
        Ok(report.with_headline())
    }

    /// Leaves out the limit of a model that no task is waiting for. The user has moved on to another model then.
    async fn closed_limits(&self, now: f64) -> Result<Vec<Limit>, Error> {
        const MAX_WAITING: u32 = 10_000;
        let limits = self.limits().await?.into_iter().map(|(limit, _)| limit);
        let mut limits: Vec<Limit> = limits.filter(|limit| limit.is_closed(now)).collect();
        if limits.iter().any(|limit| is_model_limit(&limit.name)) {
            let mut waiting = self.read(waiting_needs(Status::Queued, MAX_WAITING)).await?;
            waiting.extend(self.read(waiting_needs(Status::RetryWait, MAX_WAITING)).await?);
            let needs = waiting.iter().filter_map(|(needs, _)| needs.as_ref());
            let awaited: HashSet<&str> = needs.flat_map(|needs| used(&needs.0)).collect();
            limits.retain(|limit| !is_model_limit(&limit.name) || awaited.contains(&*limit.name));
        }
        Ok(limits)
    }

    /// Returns the default start of a report in Unix seconds: noon of the previous weekday, in this machine's time zone. If no
    /// task has ended since, it is the noon before the latest one did.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn report_start(&self) -> Result<f64, Error> {
        let mut ends = Vec::new();
        for status in ENDED {
            ends.extend(
                self.abridged()
                    .read(newest_tasks(Some(status), 1))
                    .await?
                    .pop()
                    .and_then(|task| task.updated_at),
            );
        }
        Ok(period::start(
            self.shared.clock.now(),
            ends.into_iter().reduce(f64::max),
            &TimeZone::system(),
        ))
    }

    /// Returns the [`Report::attention_count`] of the default period, unless that takes reading [`MOST_COUNTED`] tasks or more.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn attention_count(&self) -> Result<Option<usize>, Error> {
        let since = self.report_start().await?;
        for group in [Group::Queued, Group::Waiting, Group::EndedSince(since)] {
            if self.read(count_tasks(group, MOST_COUNTED)).await? >= MOST_COUNTED as usize {
                return Ok(None);
            }
        }
        Ok(Some(self.report(since).await?.attention_count()))
    }

    /// Counts the ended tasks, adds the batches, and returns the tasks to list, oldest first.
    async fn ended_tasks(
        &self,
        report: &mut Report,
        unfinished: &[BatchState],
        inbox: &Inbox,
        submitter: Option<&SubmitterFilter>,
    ) -> Result<Vec<(List, Run)>, Error> {
        let inbox::Placement { moved, merged, attention, open, states } =
            self.placement(inbox, report.since).await?;
        let attention = self.only_of(submitter, attention, |task| &task.id).await?;
        report.states = states;
        report.counts.merged = merged;
        report.counts.attention = attention.len();
        report.counts.still_open = open.len();
        let rows = self
            .read(ended_since(
                report.since,
                MAX_RESULTS,
                MAX_BATCH_FAILURES,
                moved,
                submitter.cloned(),
            ))
            .await?;
        let mut of_batches: BTreeMap<&String, ReportCounts> = BTreeMap::new();
        for ended in rows.iter().filter(|ended| ended.place == 1) {
            let of_batch = ended.batch.as_ref().map(|id| of_batches.entry(id).or_default());
            for counts in of_batch.into_iter().chain([&mut report.counts]) {
                *match ended.section() {
                    Section::Done => &mut counts.done,
                    Section::Attention => &mut counts.attention,
                    Section::Cancelled => &mut counts.cancelled,
                    Section::Superseded => &mut counts.superseded,
                    Section::Omitted => continue,
                } += usize::try_from(ended.total).unwrap_or(0);
            }
        }
        self.add_batches(report, of_batches, unfinished, inbox).await?;
        let list_of = |ended: &Ended| match (&ended.batch, ended.section()) {
            (Some(id), Section::Attention) => {
                report.batches.iter().position(|batch| batch.id == *id).map(List::Failures)
            }
            (Some(_), _) | (None, Section::Superseded | Section::Omitted) => None,
            (None, Section::Cancelled) if ended.place > MAX_OTHERS as i64 => None,
            (None, section) => Some(List::Of(section)),
        };
        let mut lists: HashMap<String, List> =
            rows.iter().filter_map(|ended| Some((ended.id.clone(), list_of(ended)?))).collect();
        for (tasks, list) in [(attention, List::Of(Section::Attention)), (open, List::StillOpen)] {
            lists.extend(tasks.into_iter().rev().take(MAX_RESULTS).map(|task| (task.id, list)));
        }
        let mut tasks = self.read(tasks_with_ids(lists.keys().cloned().collect())).await?;
        let end = |task: &Run| task.updated_at.unwrap_or(0.0);
        tasks.sort_with(|a, b| end(a).total_cmp(&end(b)).then_with(|| a.id.cmp(&b.id)));
        Ok(tasks.into_iter().filter_map(|task| Some((*lists.get(&task.id)?, task))).collect())
    }

    /// Adds the unfinished batches, and those with tasks that `ended` in the period.
    async fn add_batches(
        &self,
        report: &mut Report,
        mut ended: BTreeMap<&String, ReportCounts>,
        unfinished: &[BatchState],
        inbox: &Inbox,
    ) -> Result<(), Error> {
        let mut batches = Vec::new();
        for state in unfinished {
            let mut batch = state.batch.clone();
            self.tally_given(&mut batch, &inbox.entries).await?;
            let found = state.findings();
            let mut counts = ended.remove(&batch.id).unwrap_or_default();
            (counts.running, counts.waiting) = (batch.counts.running, batch.counts.waiting);
            let waiting_reason = (!found.is_empty()).then(|| reason_of(&found, report));
            batches.push((
                batch.created_at,
                ReportedBatch { waiting_reason, ..ReportedBatch::of(&batch, counts) },
            ));
        }
        let mut ended = Vec::from_iter(ended);
        ended.sort_on(|(_, counts)| counts.attention == 0);
        for (id, counts) in ended.into_iter().take(MAX_RESULTS) {
            match self.batch_with_id(id.clone()).await {
                Ok(mut batch) => {
                    self.tally_given(&mut batch, &inbox.entries).await?;
                    batches.push((batch.created_at, ReportedBatch::of(&batch, counts)));
                }
                // It was removed meanwhile.
                Err(error) if error.is_not_found() => {}
                Err(error) => return Err(error),
            }
        }
        for (_, batch) in &mut batches {
            batch.changed = self.read(changed_members(batch.id.clone())).await?.len();
        }
        batches.sort_with(|(a, _), (b, _)| a.total_cmp(b));
        let mut names = HashSet::new();
        for (_, batch) in batches.iter_mut().rev() {
            batch.is_outnamed = !names.insert(batch.name.clone());
        }
        report.batches = batches.into_iter().map(|(_, batch)| batch).collect();
        Ok(())
    }

    async fn add_results(
        &self,
        report: &mut Report,
        ended: Vec<(List, Run)>,
        labels: &Labels,
        inbox: Inbox,
    ) -> Result<(), Error> {
        report.merged_branches = inbox.branches;
        report.set_aside_branches = inbox.set_aside;
        let tasks = Vec::from_iter(ended.iter().map(|(_, task)| task));
        let work_ids = self.work_ids(&tasks).await?;
        let mut states =
            self.states_among(&tasks, &work_ids, &Vec::from_iter(&inbox.entries)).await?;
        let entries = inbox.entries.iter().filter(|entry| entry.stored.work.branch.is_some());
        let entries: HashMap<&String, &Entry> =
            entries.map(|it| (&it.stored.task.id, it)).collect();
        let repairs = |id: &String| entries.get(id).map_or(&[][..], |it| &it.stored.repair_ids);
        let ids = ended.iter().flat_map(|(_, task)| repairs(&task.id).iter().chain([&task.id]));
        let ids: Vec<String> = ids.cloned().collect();
        // Masking may shorten an answer, and must see the whole of a secret at the cut.
        let mut all = self.read(task_facts(ids.clone(), 2 * MAX_ANSWER_CHARS)).await?;
        let worktrees = self.located_worktrees(ids).await?;
        let stuck = Box::pin(self.stuck_tasks()).await?;
        let causes =
            self.tasks_by_id(stuck.iter().map(|it| it.behind.id.clone()).collect()).await?;
        let causes = self.work_ids(&Vec::from_iter(&causes)).await?;
        let count_stuck = |id: &String| {
            let Some(work_id) = work_ids.get(id) else { return 0 };
            stuck.iter().filter(|it| causes.get(&it.behind.id) == Some(work_id)).count()
        };
        for (list, task) in ended {
            let (mut facts, entry) =
                (all.remove(&task.id).unwrap_or_default(), entries.get(&task.id));
            for repair in repairs(&task.id).iter().filter_map(|id| all.get(id)) {
                facts.spent.include(&repair.spent);
            }
            let stopped = entry.filter(|entry| entry.result.problem.is_some());
            let question =
                stopped.and_then(|it| it.stored.last_merge.clone()).filter(Run::needs_reply);
            // Show the last repair's answer, which may explain why the merge failed.
            let repair = stopped.and_then(|it| all.get(it.stored.repair_ids.last()?));
            facts.answer = repair.and_then(|repair| repair.answer.clone()).or(facts.answer);
            let (id, task) = (task.id.clone(), question.unwrap_or(task));
            let mask =
                Mask { webhook: facts.settings.notify.as_ref().map(|notify| notify.to.clone()) };
            if task.needs_reply() {
                facts.answer = self.agent_result(&task.id).await?.answer;
            }
            facts.answer = facts.answer.map(|answer| mask.text(&answer));
            let mut work = states.remove(&id).unwrap_or_default();
            work.message = mask.text(&work.message);
            work.brief = mask.text(&work.brief);
            let mut tree = worktrees.get(entry.map_or(&id, |it| &it.stored.tree.task_id)).cloned();
            tree.iter_mut().zip(entry).for_each(|(tree, entry)| tree.stat = entry.stored.tree.stat);
            let mut task = ReportedTask {
                name: labels.0.get(&id).and_then(|summary| summary.name.clone()),
                label: labels.of(&id),
                host: labels.0.get(&id).and_then(|summary| summary.host.clone()),
                is_remote: labels.0.get(&id).is_some_and(|summary| summary.is_remote),
                title: labels.0.get(&id).and_then(|summary| summary.title.clone()),
                total_cost: labels.0.get(&id).and_then(|summary| summary.total_cost),
                worktree: tree.as_ref().map(ReportedBranch::from),
                result: entry.map(|entry| entry.result.clone()),
                stuck_tasks: count_stuck(&id),
                ..ReportedTask::of(&mask.task(task), facts, work)
            };
            let last_merge = entry.and_then(|entry| entry.stored.last_merge.as_ref());
            task.add_diagnosis(last_merge.and_then(|last| last.grounds().diagnosis));
            match list {
                List::Failures(index) => report.batches[index].failures.push(task),
                List::Of(Section::Attention) => report.attention.push(task),
                List::Of(Section::Cancelled) => report.cancelled.push(task),
                List::StillOpen => report.still_open.push(task),
                List::Of(_) => report.done.push(task),
            }
        }
        report.attention.sort_on(|task| !task.needs_reply());
        Ok(())
    }
}

/// The summaries of the listed tasks by id, and the ids of those whose names mean other work.
struct Labels(HashMap<String, TaskSummary>, HashSet<String>);

impl Labels {
    /// Replies, retries and the runs of a schedule share a name, which then refers only to the newest.
    fn of(&self, id: &str) -> String {
        let Some(TaskSummary { name, short_id, .. }) = self.0.get(id) else { return id.to_owned() };
        let namesakes = self.0.values().filter(|other| other.name == *name).count();
        match name {
            None => short_id.clone(),
            Some(name) if namesakes > 1 || self.1.contains(id) => format!("{name} {short_id}"),
            Some(name) => name.clone(),
        }
    }
}

/// Why a task is waiting, in a few words.
fn reason_of(found: &[Finding], report: &Report) -> String {
    match found.iter().find(|finding| finding.blocks).map(|finding| &finding.short) {
        Some(Short { words, at: Some(at) }) => {
            format!("{words} {}", timestamp::in_words(*at, report.until, &report.zone))
        }
        Some(Short { words, at: None }) => masked(words),
        None => "waiting for a free worker slot".into(),
    }
}

fn add_unfinished(report: &mut Report, seen: &Overview, labels: &Labels) {
    let now = report.until;
    report.running.extend(seen.running.iter().map(|task| {
        RunningTask {
            id: task.id.clone(),
            label: labels.of(&task.id),
            title: labels.0.get(&task.id).and_then(|summary| summary.title.clone()),
            command: cut(&command_of(task), MAX_COMMAND),
            host: labels.0.get(&task.id).and_then(|summary| summary.host.clone()),
            is_remote: labels.0.get(&task.id).is_some_and(|summary| summary.is_remote),
            seconds: labels
                .0
                .get(&task.id)
                .and_then(|summary| summary.started_at)
                .map(|at| (now - at).max(0.0)),
        }
    }));
    let reason = |found: &[Finding]| reason_of(found, report);
    let waiting =
        seen.waiting.iter().map(|waiting| (&waiting.first, waiting.count, reason(&waiting.found)));
    let interrupted = seen
        .interrupted
        .first()
        .map(|task| (task, seen.interrupted.len(), "interrupted; waiting for a worker".into()));
    let mut groups: Vec<WaitingTasks> = Vec::new();
    for (task, count, reason) in interrupted.into_iter().chain(waiting) {
        match groups.iter_mut().find(|group| group.reason == reason) {
            Some(group) => group.count += count,
            None => groups.push(WaitingTasks {
                task_id: task.id.clone(),
                label: labels.of(&task.id),
                count,
                reason,
            }),
        }
    }
    groups.truncate(MAX_OTHERS);
    report.waiting = groups;
}

/// Groups the tasks that no worker can start by their reason. `waiting` is the number of all waiting tasks.
fn blocked(seen: &Overview, waiting: usize, labels: &Labels) -> Vec<BlockedTasks> {
    if seen.workers.is_empty() {
        let first = seen.interrupted.first().or(seen.waiting.first().map(|waiting| &waiting.first));
        let mut reason = "no worker is running; run `leasehold start`".to_owned();
        // That alone would not start these.
        let mut found = seen.waiting.iter().flat_map(|waiting| &waiting.found);
        if let Some(paused) = found.find(|finding| finding.check == SANDBOX) {
            reason += &format!(". Also, {}", masked(&paused.what));
        }
        return Vec::from_iter(first.map(|task| BlockedTasks {
            task_id: task.id.clone(),
            label: labels.of(&task.id),
            count: waiting,
            reason,
        }));
    }
    let mut groups: Vec<BlockedTasks> = Vec::new();
    for waiting in
        seen.waiting.iter().filter(|waiting| waiting.first.state() == Some(Status::Queued))
    {
        let is_obstacle = |finding: &&Finding| finding.blocks && OBSTACLES.contains(&finding.check);
        let Some(reason) =
            waiting.found.iter().find(is_obstacle).map(|finding| masked(&finding.what))
        else {
            continue;
        };
        match groups.iter_mut().find(|group| group.reason == reason) {
            Some(group) => group.count += waiting.count,
            None => groups.push(BlockedTasks {
                task_id: waiting.first.id.clone(),
                label: labels.of(&waiting.first.id),
                count: waiting.count,
                reason,
            }),
        }
    }
    groups
}
