//! Averages results over some parameters, such as the seed.

use std::collections::{BTreeMap, HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::Serialize;

use super::by_code::{self, Line};
use super::comparison::Scanned;
use super::conditions::{self, is_single_name};
use super::grouping::Groups;
use super::reported::{Divergence, Reported, number};
use super::{BatchTask, CodeSpread, Comparison};
use crate::client::Queue;
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::notation::abridged;
use crate::domain::results::{CODE, Condition, ResultColumn, SortOrder};
use crate::domain::status::Status;
use crate::domain::words::short_id;
use crate::error::{Error, InvalidArgument};

/// The configurations of a sweep, in the order asked for.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Configurations {
    /// The first configurations.
    pub configurations: Vec<Configuration>,
    /// How many there are in all.
    pub total: usize,
    /// How many logs were gone, and so could not be searched for a metric.
    #[serde(skip)]
    pub unsearched: usize,
    /// The versions of the code among all runs.
    #[serde(skip)]
    pub code: CodeSpread,
    /// How many of all configurations average different versions of the code together.
    pub mixing: usize,
    /// The columns that no placeholder uses, but that keep runs of the same command in separate configurations.
    #[serde(skip)]
    pub split_by: Vec<String>,
}

/// Runs of one command that differ only in the parameters to average over.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Configuration {
    /// The other parameters, as text. Values that look secret are hidden.
    #[schemars(with = "BTreeMap<String, String>")]
    pub parameters: IndexMap<String, String>,
    /// The names of the batches that the runs belong to.
    pub batches: Vec<String>,
    /// What a retry or an edit has changed in these runs. They are never averaged with unchanged ones.
    pub changed: Option<String>,
    /// How many runs it has.
    pub runs: usize,
    /// How many of them have completed with results. Only these are averaged.
    pub count: usize,
    /// How many have failed or timed out.
    pub failed: usize,
    /// How many are waiting or running.
    pub unfinished: usize,
    /// How many were changed, and so are averaged separately.
    pub replaced: usize,
    /// How many of the counted runs stand in for a rerun that has not completed.
    pub earlier: usize,
    /// How many of the counted runs have results from an object near the end of their output, instead of their last line.
    pub inferred: usize,
    /// The statistics of each result that is not text. true counts as 1, and false as 0.
    #[schemars(with = "BTreeMap<String, Statistic>")]
    pub results: IndexMap<String, Statistic>,
    /// The mean duration of the counted runs.
    pub seconds: Option<f64>,
    /// How many of the counted runs have a result that is NaN or infinite.
    pub diverged: usize,
    /// The versions of the code that its runs have used. Several mean that its statistics mix them.
    pub code: Vec<String>,
    /// The programs that its runs have used, as `PATH` has resolved them.
    pub programs: Vec<String>,
    /// How many other runs with these parameters have failed or diverged on another version of the code, and were not run again.
    #[serde(skip)]
    pub failed_elsewhere: usize,
    /// How many have completed, but lost their results when they were removed by name.
    #[serde(skip)]
    pub removed: usize,
    /// The ids of the counted runs that are stored.
    #[serde(skip)]
    pub task_ids: Vec<String>,
    /// The durations of those that were pruned.
    #[serde(skip)]
    pub pruned_seconds: Vec<f64>,
    /// Whether every finished run succeeded. If not, the means cover only the survivors.
    #[serde(skip)]
    is_sound: bool,
}

/// The finite values of one result.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Statistic {
    /// null without a value.
    pub mean: Option<f64>,
    /// The sample standard deviation. null with fewer than two values.
    pub std: Option<f64>,
    /// The number of values. NaN, infinite and missing ones do not count.
    pub count: usize,
}

impl Statistic {
    /// Welford's algorithm gives equal values a deviation of exactly 0.
    fn of(values: impl Iterator<Item = f64>) -> Statistic {
        let (mut count, mut mean, mut squares) = (0, 0.0, 0.0);
        for value in values {
            count += 1;
            let distance = value - mean;
            mean += distance / count as f64;
            squares += distance * (value - mean);
        }
        let std = (count > 1).then(|| (squares / (count - 1) as f64).sqrt());
        Statistic { mean: (count > 0).then_some(mean), std, count }
    }
}

impl Comparison {
    /// Groups the rows that differ only in the parameters `over`, and returns the first `limit` groups, sorted by their means.
    /// Those with a run that has failed or diverged come after the others.
    ///
    /// # Errors
    /// As [`Comparison::ranked`], and [`Error::Argument`] if `over` names no parameter, or a condition names none.
    pub async fn averaged(
        &self,
        queue: &Queue,
        over: &[String],
        limit: usize,
    ) -> Result<Configurations, Error> {
        let mut groups = Groups::new(self, queue, over).await?;
        let mut reported = Reported::default();
        let mut code = CodeSpread::default();
        // A condition on the code selects whole lines, which also count the failures of rows that were retried on other code.
        let is_on_code = |it: &Condition| it.name() == CODE && !groups.names.contains(CODE);
        let (on_code, conditions): (Vec<_>, _) =
            self.conditions.iter().cloned().partition(is_on_code);
        let mut add = |row: BatchTask, values: Vec<String>| {
            code.add(row.compared());
            reported.add(row.compared());
            groups.add(row, values);
        };
        let rows = Comparison { conditions, ..self.clone() };
        let Scanned { unsearched, versions } = rows.scan(queue, &mut add).await?;

        let names = &groups.names;
        self.check_names(over, names)?;
        let order = SortOrder::parse(&self.sort);
        let columns = reported.numeric_columns();
        self.check_order(&order, names.iter().filter(|it| !over.contains(it)), &columns)?;
        let ranked = order.headings().next().and_then(|heading| {
            columns
                .iter()
                .find(|it| it.heading == heading || it.name == heading && !names.contains(heading))
        });
        let divergence = reported.divergence(ranked);
        let task_names = queue.names(&self.task_ids).await?;
        let has_code = code.is_known();
        let table = Table { over, columns: &columns, divergence, ranked, has_code, task_names };

        let is_split = (self.by_code || !on_code.is_empty()) && code.is_mixed();
        let mut configurations = Vec::new();
        for (rows, changed) in groups.configurations() {
            let lines = if is_split {
                by_code::split(rows, changed, &versions)
            } else {
                vec![Line { rows, moved_failures: 0 }]
            };
            configurations.extend(self.summaries(&lines, changed, &table));
        }
        for condition in &on_code {
            conditions::check(condition, &HashSet::new())?;
            let is_selected = condition.test(is_single_name);
            configurations.retain(|it| it.code.iter().any(|name| is_selected(name)));
            code.retain(is_selected);
        }

        let mut all = sorted(configurations, &order);
        let total = all.len();
        let mixing = all.iter().filter(|it| it.code.len() > 1).count();
        all.truncate(limit);
        Ok(Configurations {
            configurations: all,
            total,
            unsearched,
            code: code.finish(&versions),
            mixing,
            split_by: groups.splitting_columns(),
        })
    }

    /// `names` are the parameters of all rows.
    fn check_names(
        &self,
        over: &[String],
        names: &IndexSet<String>,
    ) -> Result<(), InvalidArgument> {
        if let Some(name) = over.iter().find(|name| !names.contains(*name)) {
            let known = abridged(&Vec::from_iter(names.iter().map(String::as_str)).join(", "));
            let given = format!("averaged over {name:?} (its parameters are {known})");
            let rule = "give the parameter in which repeated runs differ";
            return Err(InvalidArgument { what: "this batch", given, rule });
        }
        let mut selected = self.conditions.iter().map(Condition::name);
        if let Some(name) = selected.find(|name| !names.contains(*name) && *name != CODE) {
            let given = format!("averaged over the runs that {name:?} selects");
            let rule =
                "that would hide the bad runs of a configuration; select by a parameter or by code";
            return Err(InvalidArgument { what: "this batch", given, rule });
        }
        Ok(())
    }

    /// Sums up the lines of one configuration. A line is left out if all of its rows were changed, and so are listed elsewhere.
    fn summaries(
        &self,
        lines: &[Line<'_>],
        changed: Option<&String>,
        table: &Table<'_>,
    ) -> Vec<Configuration> {
        let mut summaries =
            Vec::from_iter(lines.iter().map(|line| self.summarized(line, changed.cloned(), table)));
        share_failures(lines, &mut summaries);
        let listed = lines.iter().zip(summaries).filter(|(line, it)| it.replaced < line.rows.len());
        listed.map(|(_, summary)| summary).collect()
    }

    fn summarized(
        &self,
        line: &Line<'_>,
        changed: Option<String>,
        table: &Table<'_>,
    ) -> Configuration {
        let mut all = Configuration {
            runs: line.rows.len() + line.moved_failures,
            failed: line.moved_failures,
            changed,
            ..Configuration::default()
        };
        let mut counted = Vec::new();
        let mut has_gap = false;
        for row in &line.rows {
            let run = row.compared();
            push_new(&mut all.batches, &self.label(row));
            if run.changed != all.changed {
                all.replaced += 1;
                has_gap |= row.failures.iter().any(|failure| failure.changed == all.changed);
                continue;
            }
            if let Some(version) = run.version().filter(|_| table.has_code) {
                push_new(&mut all.code, version);
            }
            if let Some(program) = run.provenance.as_ref().and_then(|it| it.program.as_ref()) {
                push_new(&mut all.programs, program);
            }
            has_gap |= run.status == Some(Status::Completed)
                && table.ranked.is_some_and(|it| !run.results.contains_key(&it.name));
            match run.status {
                Some(Status::Completed) if !run.results.is_empty() => {
                    all.earlier += usize::from(run.task_id != row.task_id);
                    all.inferred += usize::from(run.is_inferred);
                    all.diverged += usize::from(table.divergence.affects(run));
                    counted.push(run);
                }
                Some(Status::Completed) if run.is_removed && run.remains.is_none() => {
                    all.removed += 1;
                }
                Some(Status::Failed | Status::TimedOut) => all.failed += 1,
                Some(status) if !status.is_terminal() => all.unfinished += 1,
                _ => {}
            }
        }
        // A single task is a configuration of its own, and is listed under its name.
        if let [BatchTask { number: 0, task_id, .. }] = line.rows[..] {
            let name = table.task_names.get(task_id).cloned();
            all.batches = vec![name.unwrap_or_else(|| short_id(task_id))];
        }
        if let Some(first) = line.rows.first() {
            let fixed = first.parameters.iter().filter(|(name, _)| !table.over.contains(name));
            all.parameters = fixed.cloned().collect();
        }
        let statistic = |column: &ResultColumn| {
            let values = counted.iter().filter_map(|run| number(run.results.get(&column.name)?));
            (column.heading.clone(), Statistic::of(values))
        };
        let stored = counted.iter().filter(|run| !run.is_removed);
        Configuration {
            count: counted.len(),
            results: table.columns.iter().map(statistic).collect(),
            task_ids: stored.map(|run| run.task_id.clone()).collect(),
            pruned_seconds: counted
                .iter()
                .filter_map(|run| run.remains.as_ref()?.seconds)
                .collect(),
            is_sound: all.failed == 0 && all.diverged == 0 && !has_gap,
            ..all
        }
    }
}

/// What all lines of a table of configurations share.
struct Table<'a> {
    over: &'a [String],
    columns: &'a [ResultColumn],
    divergence: Divergence,
    /// The first result to sort by.
    ranked: Option<&'a ResultColumn>,
    /// Whether any run has its code recorded.
    has_code: bool,
    /// The names of the single tasks, by their ids.
    task_names: HashMap<String, String>,
}

/// Sorts by the means. Configurations with a run that has not worked come last.
fn sorted(configurations: Vec<Configuration>, order: &SortOrder) -> Vec<Configuration> {
    let keyed = |configuration: Configuration| {
        let mean = |(name, it): (&String, &Statistic)| Some((name.clone(), it.mean?.into()));
        let means: Map = configuration.results.iter().filter_map(mean).collect();
        let parameters = Vec::from_iter(configuration.parameters.clone());
        (order.keys(&parameters, &means, configuration.is_sound), configuration)
    };
    let mut all = Vec::from_iter(configurations.into_iter().map(keyed));
    all.sort_with(|(a, _), (b, _)| order.compare(a, b));
    all.into_iter().map(|(_, configuration)| configuration).collect()
}

/// A seed that has failed counts against each version of its configuration, until it is run again and works. Otherwise any commit
/// between two seeds would give the lucky one a clean line of its own.
fn share_failures(lines: &[Line<'_>], summaries: &mut [Configuration]) {
    let own =
        |(line, it): (&Line<'_>, &Configuration)| it.failed - line.moved_failures + it.diverged;
    let failures = Vec::from_iter(lines.iter().zip(&*summaries).map(own));
    let total: usize = failures.iter().sum();
    for (summary, own) in summaries.iter_mut().zip(failures) {
        summary.failed_elsewhere = total - own;
        summary.is_sound &= summary.failed_elsewhere == 0;
    }
}

fn push_new(all: &mut Vec<String>, text: &str) {
    if all.iter().all(|other| other != text) {
        all.push(text.to_owned());
    }
}
