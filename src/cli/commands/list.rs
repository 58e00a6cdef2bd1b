//! `leasehold list`.

mod batches;
mod configurations;
mod results;

use std::collections::{HashMap, HashSet};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use leasehold::Queue;
use leasehold::client::{BatchTask, MOST_COUNTED, TaskFilter, TaskGroup, TaskSummary, WorkSummary};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::store::Run;
use leasehold::internal::{
    Comparison, Sort, abridged, code_spread, is_piece_of_work, one_per_work, pruned_task,
};
use leasehold::types::{Batch, HostName};

use crate::cli::args::locks::LockOption;
use crate::cli::args::selection::{self, SubmitterOption, WhereOption};
use crate::cli::args::settings::host_name;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::batch::PlaceJson;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::text::{self, Column};
use crate::cli::output::{cost, out, spreadsheet};
use crate::view::comparison::{change_in_words, is_placed, tasks_of};
use crate::view::reasons::reasons;
use crate::view::results::Reported;
use crate::view::tasks::{INTERRUPTED, Labels, attention_of, purpose_of};
use crate::view::work::{note_of, status_of};
use crate::view::worktrees::{left_by, worktrees_of};
use crate::view::{code, export};

const EXAMPLES: &str = "\
Examples:
  leasehold list --mine
  leasehold list sweep --status failed
  leasehold list sweep --results --sort=-acc -n 5
  leasehold list sweep --over seed --sort=-acc
  leasehold list sweep --where 'acc<0.6'
  leasehold list 'sweep*' --results --csv > results.csv
  leasehold list --group waiting";

/// List the running tasks and the newest others
///
/// For a coding agent or a worktree, STATUS is the state of the whole piece of work, such as ready or needs you. Its merges and earlier turns are listed only with --status or --group, and in JSON and CSV. NOTE shows why a task is waiting, or how it ended and on which branch. Run `leasehold why` or `leasehold show` for details. The newest task comes last.
/// SUBMITTER appears if a listed task is not your own, and HOST if one ran on another machine.
///
/// The tasks of a batch are listed in their order, with their parameters.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct List {
    /// Only these tasks or batches: ids, id prefixes, names, or patterns such as 'plot-*'
    #[arg(value_name = "TASK")]
    tasks: Vec<String>,
    /// Only tasks with this status. Can be repeated
    #[arg(long = "status", short, value_name = "STATUS", value_delimiter = ',', value_parser = status())]
    statuses: Vec<Status>,
    /// Only the tasks behind one count of the overview
    ///
    /// ended, failed and attention cover the last 24 hours. failed includes timed-out tasks and leaves out retried ones.
    /// attention also takes a batch.
    #[arg(long, value_name = "GROUP", value_parser = group(), conflicts_with_all = ["statuses", "conditions"])]
    group: Option<TaskGroup>,
    /// Show the results of batches beside their parameters
    ///
    /// They are the fields of a task's --expect-json document, or else of its last line of output if that is a JSON object, and
    /// the values of its --metric. If a task has no --metric and no such results, they are inferred from the last object near the
    /// end of its output. A pattern selects all batches with such a name. CSV and JSON have all digits.
    #[arg(long, requires = "tasks", conflicts_with = "group")]
    results: bool,
    /// Sort by a result; -acc puts the largest first
    ///
    /// It also takes parameters, and several names with commas. Tasks that have not completed come after the others, and missing values and NaN last.
    #[arg(
        long,
        value_name = "NAME",
        allow_hyphen_values = true,
        requires = "tasks",
        conflicts_with = "group"
    )]
    sort: Option<String>,
    /// Average over these parameters, such as seed
    ///
    /// Each row is then a configuration, with the mean, the sample standard deviation and the number of its runs. --sort and
    /// --limit apply to those rows. One with a run that has failed or diverged ranks below the others.
    #[arg(
        long,
        value_name = "NAME",
        value_delimiter = ',',
        requires = "tasks",
        conflicts_with = "group"
    )]
    over: Vec<String>,
    /// Average each version of the code separately
    ///
    /// This is the default for the table, but not for --json and --csv. --by-code=false turns it off.
    #[arg(long, value_name = "BOOL", requires = "over", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide_possible_values = true)]
    by_code: Option<bool>,
    /// Compare parameters by value, so that 1e-3 is 0.001
    ///
    /// A batch that was queued with --by-value does not need it here.
    #[arg(long, requires = "tasks", conflicts_with = "group")]
    by_value: bool,
    #[command(flatten)]
    rows: WhereOption,
    /// Search the logs of ended tasks for a result
    ///
    /// The value is the first group of the last match, as with `add --metric`. It is not stored. Can be repeated.
    #[arg(
        long = "metric",
        value_name = "NAME=REGEX",
        requires = "tasks",
        conflicts_with = "group"
    )]
    metrics: Vec<String>,
    #[command(flatten)]
    submitter: SubmitterOption,
    /// Only tasks of this host
    ///
    /// These are the tasks that run or last ran there, and those that wait for it with --host.
    #[arg(long, value_name = "NAME", value_parser = host_name, conflicts_with_all = ["results", "sort", "over", "conditions", "metrics", "batches", "cost"])]
    host: Option<HostName>,
    /// At most COUNT rows [default: 100; all with --csv]
    #[arg(long, short = 'n', value_name = "COUNT", allow_negative_numbers = true)]
    limit: Option<u32>,
    /// Print a JSON array of rows
    ///
    /// Each has the columns of the table schedule_runs, name, submitter, host, work, why, branch, results and cost_usd. Times are in Unix seconds. Only `show --json` has the columns trigger_context, action_args, error_detail and
    /// status_reason_summary, and the message of work, since they may hold secrets.
    #[arg(long)]
    json: bool,
    /// Print CSV with parameters, results and status
    ///
    /// It is safe to open in a spreadsheet: text that would be a formula gets an apostrophe in front. Times are in UTC.
    #[arg(long, conflicts_with_all = ["json", "cost"])]
    csv: bool,
    /// List batches instead of tasks
    #[arg(long, conflicts_with_all = ["statuses", "group", "tasks", "cost", "csv"])]
    batches: bool,
    /// Sum the tokens and costs of agents, by name and day
    ///
    /// Claude Code reports them with --output-format stream-json, Codex with --json. Removed tasks count too.
    #[arg(long, conflicts_with_all = ["statuses", "group", "tasks", "mine", "submitter"])]
    cost: bool,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

/// A task as a row of the list.
struct Row {
    task: Run,
    summary: TaskSummary,
    work: WorkSummary,
    why: Option<String>,
    worktree: Option<Worktree>,
    place: Option<BatchTask>,
    results: Map,
    is_inferred: bool,
}

impl Row {
    /// The store no longer describes a pruned task, but its row does.
    fn if_pruned(self) -> Row {
        match self.place.as_ref().and_then(pruned_task) {
            Some(pruned) => Row { summary: pruned.summary, work: pruned.work, why: None, ..self },
            None => self,
        }
    }
}

const COLUMNS: &[Column<Row>] = &[
    ("ID", |row| row.summary.short_id.clone()),
    ("STATUS", |row| match row.summary.is_interrupted {
        true => INTERRUPTED.into(),
        false => status_of(&row.task, &row.work).into(),
    }),
    ("NAME", |row| text::or_none(row.summary.name.as_ref())),
    (SUBMITTER, |row| text::or_none(row.summary.submitter.as_ref())),
    (HOST, |row| text::or_none(row.summary.host.as_ref())),
    ("COMMAND", |row| purpose_of(&row.task, &row.summary)),
    ("ADDED", |row| text::short_time(row.task.created_at)),
    ("TOOK", |row| text::or_none(row.summary.usage.total_seconds.map(text::length))),
    ("NOTE", |row| {
        let note =
            row.why.clone().or_else(|| note_of(&row.task, &row.work, row.summary.is_retried));
        let left = row.worktree.as_ref().and_then(|tree| left_by(&row.task, tree));
        let cost = row.summary.total_cost.and_then(|cost| cost.in_words());
        let changed = change_in_words(row.place.as_ref().and_then(|place| place.changed.as_ref()));
        let notes = changed.into_iter().chain(note).chain(left).chain(cost);
        text::or_none(notes.reduce(|note, left| format!("{note}; {left}")))
    }),
];

const SUBMITTER: &str = "SUBMITTER";
const HOST: &str = "HOST";
const DEFAULT_LIMIT: u32 = 100;
/// How many tasks are read for each row, since a piece of work has merges and replies too.
const TASKS_PER_ROW: u32 = 3;
/// A narrower terminal has no room for the time of the submit.
const NARROW: usize = 80;
/// These columns may hold secrets of a task.
const UNLISTED: [&str; 4] =
    ["trigger_context", "action_args", "error_detail", "status_reason_summary"];
/// The fields of an agent's result that are short enough for a list.
const COST: [&str; 4] = ["input_tokens", "output_tokens", "cost_usd", "is_cost_partial"];

/// A status by its word.
pub(crate) fn status() -> impl TypedValueParser<Value = Status> {
    PossibleValuesParser::new(Status::ALL.map(Status::as_str))
        .try_map(|name| Status::parse(&name.to_lowercase()).ok_or("no such status"))
}

fn group() -> impl TypedValueParser<Value = TaskGroup> {
    PossibleValuesParser::new(TaskGroup::ALL.iter().map(|group| group.as_str()))
        .try_map(|name| TaskGroup::parse(&name.to_lowercase()).ok_or("no such group"))
}

impl List {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if self.cost {
            return cost::list(&store.read()?, self.limit() as usize, self.json).await;
        }
        let queue = store.read_with(self.locks.if_usable(&self.state))?;
        // Only CSV has whole commands.
        let queue = if self.csv { queue } else { abridged(&queue) };
        if self.batches {
            return batches::print(&queue, self.submitter.filter(&queue), self.limit(), self.json)
                .await;
        }
        if let Some(host) = &self.host {
            queue.unknown_host(host).await?.inspect(|warning| failure::warn(warning));
        }
        let mut has_mixed_code = false;
        let (tasks, omitted, batches, compared, results) = if self.has_results() {
            let comparison = results::comparison(&queue, self).await?;
            if !self.over.is_empty() {
                return configurations::print(&queue, &comparison, self).await;
            }
            let found = results::read(&queue, &comparison, self).await?;
            has_mixed_code = code_spread(&found).is_mixed();
            let omitted = found.total - found.tasks.len();
            (
                tasks_of(&queue, &found.tasks).await?,
                omitted,
                comparison.batches,
                found.tasks,
                Some(found.columns),
            )
        } else {
            let batches = self.submitter.batches(&queue, &self.tasks).await?;
            for batch in &batches {
                say_if_removed(&queue, batch).await?;
            }
            let (tasks, omitted) = if self.folds_work() {
                self.read_by_work(&queue).await?
            } else {
                self.read(&queue, &batches, self.limit()).await?
            };
            let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
            (tasks, omitted, batches, Comparison::rows(&queue, &ids).await?, None)
        };
        let mut compared: HashMap<String, BatchTask> =
            compared.into_iter().map(|row| (row.task_id.clone(), row)).collect();
        if self.csv {
            let sheet = export::tasks::sheet(&queue, &tasks, &compared, &batches, results).await?;
            return spreadsheet::print(sheet);
        }
        let found = queue.why_each(&tasks).await?;
        let reasons = reasons(self.locks.if_usable(&self.state), &tasks, found);
        let labels = Labels::of(&queue, &tasks).await?;
        let mut worktrees = worktrees_of(&queue, &tasks).await?;
        let row = |(task, why): (Run, Option<String>)| Row {
            summary: labels.summary(&task),
            work: labels.work(&task),
            why: why.map(|why| masked(&why)),
            worktree: worktrees.remove(&task.id),
            results: compared.get(&task.id).map(|row| row.results.clone()).unwrap_or_default(),
            is_inferred: compared.get(&task.id).is_some_and(|row| row.is_inferred),
            place: compared.remove(&task.id).filter(is_placed),
            task,
        };
        let rows: Vec<Row> = tasks.into_iter().zip(reasons).map(row).map(Row::if_pruned).collect();
        if self.json {
            let ids: Vec<String> = rows.iter().map(|row| row.task.id.clone()).collect();
            let mut answers = queue.agent_results(&ids).await?;
            let json = |row: &Row| {
                let reported = answers.remove(&row.task.id).map(Reported::from);
                as_json(row, &reported.unwrap_or_default())
            };
            let rows = rows.iter().map(json).collect::<Result<Vec<_>, _>>()?;
            if omitted > 0 && !batches.is_empty() && self.limit.is_none() {
                failure::say(&format!(
                    "{} not listed: raise --limit, or use --csv",
                    plural(omitted, "task")
                ));
            }
            return out::print(&text::json_array(&rows)?);
        }
        if rows.is_empty() && omitted == 0 {
            return out::print(match (self.group, self.statuses.is_empty()) {
                _ if self.rows.is_given() => self.nothing_selected(),
                _ if self.host.is_some() => "no task of this host matches\n",
                _ if self.submitter.is_given() => "no task of this submitter matches\n",
                (Some(_), _) => "no task is in this group\n",
                (None, true) if !batches.is_empty() => "its tasks were removed\n",
                (None, true) => "no tasks; queue one with `leasehold add -- CMD`\n",
                (None, false) => "no task has this status\n",
            });
        }
        if !batches.is_empty() || results.is_some() {
            let more = format!("… and {omitted} more: see --limit, --status and --csv\n");
            let table = match &results {
                Some(columns) => {
                    results::table(&queue, &rows, &batches, columns, has_mixed_code).await?
                }
                None => with_parameters(&rows, &batches),
            };
            return out::print(&(table + if omitted > 0 { &more } else { "" }));
        }
        let is_narrow = text::width().is_some_and(|width| width < NARROW);
        let columns = columns(&rows).filter(|(heading, _)| !is_narrow || *heading != "ADDED");
        out::print(
            &(text::table(&rows, &columns.copied().collect::<Vec<_>>()) + &self.more(omitted)),
        )
    }

    fn has_results(&self) -> bool {
        self.results
            || self.sort.is_some()
            || !self.over.is_empty()
            || !self.metrics.is_empty()
            || self.rows.is_given()
    }

    fn nothing_selected(&self) -> &'static str {
        if self.rows.is_given() { "no row matches\n" } else { "no task has this status\n" }
    }

    /// The batch, if nothing else is named.
    fn only<'a>(&self, batches: &'a [Batch]) -> Option<&'a Batch> {
        batches.first().filter(|_| self.tasks.len() == 1)
    }

    async fn needs_batch(&self, queue: &Queue) -> Failure {
        let found =
            selection::explained(queue, queue.select(&selection::of(&self.tasks, &[])).await).await;
        let words = "--group attention takes one batch: see `leasehold list --batches`, or `leasehold show TASK`";
        found.err().unwrap_or(Failure::WrongWord(words.into()))
    }

    fn limit(&self) -> u32 {
        self.limit.unwrap_or(if self.csv { u32::MAX } else { DEFAULT_LIMIT })
    }

    /// The tasks to list, oldest first, and how many others match. JSON has no place for that number, so it is not counted.
    async fn read(
        &self,
        queue: &Queue,
        batches: &[Batch],
        limit: u32,
    ) -> Result<(Vec<Run>, usize), Failure> {
        match (self.only(batches), self.group) {
            (Some(batch), None) if self.host.is_none() => {
                return Ok(queue.first_tasks(batch, &self.statuses, limit).await?);
            }
            (Some(batch), Some(TaskGroup::Attention)) => {
                let mut ids: Vec<_> =
                    queue.batch_attention(batch).await?.into_iter().map(|it| it.task_id).collect();
                if let Some(host) = &self.host {
                    let mut tasks = queue.tasks_by_id(ids).await?;
                    queue.keep_on_host(&mut tasks, host).await?;
                    ids = tasks.into_iter().map(|task| task.id).collect();
                }
                let omitted = ids.split_off(ids.len().min(limit as usize)).len();
                return Ok((queue.tasks_by_id(ids).await?, omitted));
            }
            (None, Some(TaskGroup::Attention)) if !self.tasks.is_empty() => {
                return Err(self.needs_batch(queue).await);
            }
            (_, Some(_)) if !self.tasks.is_empty() => {
                return Err(Failure::WrongWord("this group takes no TASK: use --status".into()));
            }
            _ => {}
        }
        let submitter = self.submitter.filter(queue);
        let narrowed =
            |filter: TaskFilter| filter.submitted_by(submitter.clone()).on_host(self.host.clone());
        let filters: Vec<TaskFilter> = self.filters().into_iter().map(narrowed).collect();
        let mut tasks = Vec::new();
        if !self.tasks.is_empty() {
            let selection =
                self.submitter.narrow(selection::of(&self.tasks, &self.statuses), queue);
            tasks = selection::explained(queue, queue.select(&selection).await).await?;
            if let Some(host) = &self.host {
                queue.keep_on_host(&mut tasks, host).await?;
            }
        } else if self.group.is_none() && submitter.is_none() && self.host.is_none() {
            tasks = queue.newest(&self.statuses, limit).await?;
        } else {
            let is_all = self.group.is_none() && self.statuses.is_empty();
            let running = is_all.then(|| narrowed(TaskFilter::Status(Status::Running)));
            for filter in running.iter().chain(&filters) {
                tasks.extend(queue.list(filter, None, limit).await?.tasks);
            }
            if is_all {
                // As without a submitter, newer tasks do not push out the running ones.
                let mut seen = HashSet::new();
                tasks.retain(|task| seen.insert(task.id.clone()));
                tasks.truncate(limit as usize);
            }
        }
        // A batch keeps its order, in which a retry has the place of its original.
        if !batches.is_empty() {
            let omitted = tasks.len().saturating_sub(limit as usize);
            tasks.truncate(limit as usize);
            return Ok((tasks, omitted));
        }
        tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id)));
        let mut count = 0;
        for filter in filters.iter().filter(|_| !self.json && !self.csv) {
            count += queue.count(filter, MOST_COUNTED.saturating_add(limit)).await?;
        }
        let count = count.max(tasks.len());
        let tasks = tasks.split_off(tasks.len().saturating_sub(limit as usize));
        let omitted = count - tasks.len();
        Ok((tasks, omitted))
    }

    /// A program, or a user who selects tasks, gets every task.
    fn folds_work(&self) -> bool {
        let selects = !self.tasks.is_empty() || !self.statuses.is_empty() || self.group.is_some();
        !selects && !self.json && !self.csv
    }

    /// As [`List::read`], with one row for each piece of work.
    async fn read_by_work(&self, queue: &Queue) -> Result<(Vec<Run>, usize), Failure> {
        let limit = self.limit();
        let (mut tasks, mut omitted) = self.read(queue, &[], limit).await?;
        if omitted > 0 && tasks.iter().any(is_piece_of_work) {
            (tasks, omitted) = self.read(queue, &[], limit.saturating_mul(TASKS_PER_ROW)).await?;
        }
        let mut tasks = one_per_work(queue, tasks).await?;
        // The oldest rows go, but never a running task.
        let surplus = tasks.len().saturating_sub(limit as usize);
        let is_at_rest = |task: &&Run| task.state() != Some(Status::Running);
        let oldest = tasks.iter().filter(is_at_rest).take(surplus);
        let oldest: HashSet<String> = oldest.map(|task| task.id.clone()).collect();
        tasks.retain(|task| !oldest.contains(&task.id));
        Ok((tasks, omitted + oldest.len()))
    }

    fn filters(&self) -> Vec<TaskFilter> {
        if !self.tasks.is_empty() {
            return Vec::new();
        }
        if self.statuses.is_empty() {
            return vec![self.group.map_or(TaskFilter::All, TaskFilter::Group)];
        }
        let statuses = Status::ALL.into_iter().filter(|status| self.statuses.contains(status));
        statuses.map(TaskFilter::Status).collect()
    }

    /// The line that counts the tasks that are not listed.
    fn more(&self, count: usize) -> String {
        let (which, advice) = match (self.group, self.statuses.is_empty()) {
            (Some(_), _) => ("other", "raise --limit"),
            (None, false) => ("older", "raise --limit"),
            (None, true) => ("older", "see --limit and --status"),
        };
        match count {
            0 => String::new(),
            count if count >= MOST_COUNTED as usize => {
                format!("… and more than {MOST_COUNTED} {which} tasks: {advice}\n")
            }
            1 => format!("… and 1 {which} task: {advice}\n"),
            count => format!("… and {count} {which} tasks: {advice}\n"),
        }
    }
}

/// A list of tasks lacks the removed ones, so an export could pass for the whole sweep.
async fn say_if_removed(queue: &Queue, batch: &Batch) -> Result<(), Failure> {
    let (first, others) = queue.first_tasks(batch, &[], 1).await?;
    let removed = batch.counts.total.saturating_sub(first.len() + others);
    if removed > 0 {
        failure::say(&format!(
            "not listed: {} of {}; --results includes those that a prune has kept",
            plural(removed, "removed task"),
            batch.name
        ));
    }
    Ok(())
}

/// The submitter would only take up room in a list of one's own tasks, and the host in one of this machine's.
fn columns(rows: &[Row]) -> impl Iterator<Item = &'static Column<Row>> {
    let has_foreign = rows.iter().any(|row| row.summary.is_foreign);
    let has_remote = rows.iter().any(|row| row.summary.is_remote);
    COLUMNS.iter().filter(move |(heading, _)| match *heading {
        SUBMITTER => has_foreign,
        HOST => has_remote,
        _ => true,
    })
}

/// A table with a column for each parameter. Only tasks outside a batch need their command.
fn with_parameters(rows: &[Row], batches: &[Batch]) -> String {
    let needs_command = rows.iter().any(|row| row.place.is_none());
    let names: indexmap::IndexSet<&String> =
        batches.iter().flat_map(|batch| &batch.columns).collect();
    let shown = columns(rows);
    let mut columns = Vec::new();
    for (heading, value) in shown {
        if *heading == "ADDED" {
            columns.extend(names.iter().map(|name| {
                ((*name).clone(), rows.iter().map(|row| parameter(row, name)).collect())
            }));
            columns.extend(provenance_columns(rows, |place| place, false));
        } else if *heading != "COMMAND" || needs_command {
            columns.push(((*heading).to_owned(), rows.iter().map(value).collect()));
        }
    }
    text::table_of(columns.into_iter())
}

/// The code, the program and the GPUs of the run that `run_of` picks, as far as the rows differ in them.
fn provenance_columns(
    rows: &[Row],
    run_of: fn(&BatchTask) -> &BatchTask,
    has_mixed_code: bool,
) -> Vec<(String, Vec<String>)> {
    let runs = rows.iter().map(|row| row.place.as_ref().map(run_of));
    let column = |(heading, value): code::Column| {
        (heading.to_owned(), runs.clone().map(|run| text::or_none(run.and_then(value))).collect())
    };
    code::differing(runs.clone().flatten(), has_mixed_code).into_iter().map(column).collect()
}

fn parameter(row: &Row, name: &str) -> String {
    let mut parameters = row.place.iter().flat_map(|place| &place.parameters);
    text::or_none(parameters.find(|(other, _)| other == name).map(|(_, value)| value))
}

fn as_json(row: &Row, reported: &Reported) -> Result<Value, Failure> {
    let mut value = Value::of(&row.task)?;
    if let (Value::Object(columns), Value::Object(result)) = (&mut value, Value::of(reported)?) {
        columns.retain(|name, _| !UNLISTED.contains(&name.as_str()));
        let text = |text: &Option<String>| text.clone().map_or(Value::Null, Value::String);
        columns.insert("name".into(), text(&row.summary.name));
        columns.insert("title".into(), text(&row.summary.title));
        columns.insert("total_cost".into(), Value::of(&row.summary.total_cost)?);
        columns.extend(Value::of(&row.summary.usage)?.as_object().cloned().unwrap_or_default());
        columns.insert("submitter".into(), text(&row.summary.submitter));
        columns.insert("host".into(), text(&row.summary.host));
        columns.insert(INTERRUPTED.into(), Value::Bool(row.summary.is_interrupted));
        // The message may quote the task's output, as the unlisted columns do.
        let mut work = Value::of(&row.work)?;
        if let Value::Object(fields) = &mut work {
            fields.retain(|name, _| name != "message");
        }
        columns.insert("work".into(), work);
        columns.insert("why".into(), text(&row.why));
        columns.insert("needs_attention".into(), Value::Bool(attention_of(&row.task).is_some()));
        columns.insert(
            "agent_outcome".into(),
            Value::of(&row.task.agent_outcome()).unwrap_or_default(),
        );
        columns.insert("retried".into(), Value::Bool(row.summary.is_retried));
        let branch = row.worktree.as_ref().and_then(|tree| tree.branch.clone());
        columns.insert("branch".into(), text(&branch));
        columns.insert("results".into(), Value::Object(row.results.clone()));
        if let Some(place) = &row.place {
            columns.insert("batch".into(), Value::of(&PlaceJson::of(place))?);
        } else if row.is_inferred {
            columns.insert("results_inferred".into(), Value::Bool(true));
        }
        columns.extend(result.into_iter().filter(|(name, _)| COST.contains(&name.as_str())));
    }
    Ok(value)
}
