//! Averages results over some parameters, such as the seed.

use std::collections::{BTreeMap, HashMap};

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::Serialize;

use super::{BatchTask, Comparison};
use crate::client::Queue;
use crate::domain::batch::Batch;
use crate::domain::erased::Sort;
use crate::domain::json::{Map, Value};
use crate::domain::notation::abridged;
use crate::domain::results::{ResultColumn, ResultColumns, SortOrder, number_in, text_of};
use crate::domain::secret::is_secret;
use crate::domain::status::Status;
use crate::domain::words::short_id;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{batch_members, settings_of};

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
    /// The ids of the counted runs.
    #[serde(skip)]
    pub task_ids: Vec<String>,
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

/// A row, with its values of the parameters to average over.
type Run = (BatchTask, BTreeMap<String, String>);

impl Comparison {
    /// Groups the rows that differ only in the parameters `over`, and returns the first `limit` groups, sorted by their means.
    ///
    /// # Errors
    /// As [`Comparison::ranked`], and [`Error::Argument`] if `over` names no parameter.
    pub async fn averaged(
        &self,
        queue: &Queue,
        over: &[String],
        limit: usize,
    ) -> Result<Configurations, Error> {
        let mut commands = HashMap::new();
        for batch in &self.batches {
            commands.insert(&batch.id, queue.experiment_of(batch).await?);
        }
        let mut names: IndexSet<String> =
            self.batches.iter().flat_map(|it| it.columns.clone()).collect();
        let (mut groups, mut columns) = (IndexMap::<_, Vec<Run>>::new(), ResultColumns::default());
        let mut numeric = IndexSet::new();
        let mut add = |row: BatchTask, values: Vec<String>| {
            let run = row.compared();
            if run.status == Some(Status::Completed) {
                columns.add(&run.parameters, &run.results);
                let numbers = run.results.iter().filter(|(_, value)| is_numeric(value));
                numeric.extend(numbers.map(|(name, _)| name.clone()));
            }
            let own = || row.parameters.iter().map(|(name, _)| name.clone());
            names.extend(own());
            let (varied, fixed): (BTreeMap<_, _>, _) =
                own().zip(values).partition(|(name, _)| over.contains(name));
            let own_group = if row.number == 0 { &row.task_id } else { &row.batch_id };
            let command = commands.get(&row.batch_id).unwrap_or(own_group).clone();
            // The original configuration still counts a changed row, or a retry would hide its failures.
            if run.changed.is_some() {
                let original = (fixed.clone(), command.clone(), None);
                groups.entry(original).or_default().push((row.clone(), varied.clone()));
            }
            groups.entry((fixed, command, run.changed.clone())).or_default().push((row, varied));
        };
        let unsearched = self.scan(queue, &mut add).await?;
        if let Some(name) = over.iter().find(|name| !names.contains(*name)) {
            let known = abridged(&Vec::from_iter(names.iter().map(String::as_str)).join(", "));
            let given = format!("averaged over {name:?} (its parameters are {known})");
            let rule = "give the parameter in which repeated runs differ";
            return Err(InvalidArgument { what: "this batch", given, rule }.into());
        }
        let (order, mut columns) = (SortOrder::parse(&self.sort), columns.columns());
        columns.retain(|column| numeric.contains(&column.name));
        self.check_order(&order, names.iter().filter(|it| !over.contains(it)), &columns)?;
        let task_names = queue.names(&self.task_ids).await?;
        let mut configurations = Vec::new();
        for ((_, _, changed), runs) in groups {
            let parts = split_repeats(runs).into_iter();
            let parts = parts.map(|runs| {
                let mut summary = self.summarized(&runs, changed.clone(), over, &columns);
                // A single task is a configuration of its own, and is listed under its name.
                if let [(row, _)] = &runs[..]
                    && row.number == 0
                {
                    summary.batches = vec![
                        task_names
                            .get(&row.task_id)
                            .cloned()
                            .unwrap_or_else(|| short_id(&row.task_id)),
                    ];
                }
                summary
            });
            configurations.extend(parts.filter(|it| it.replaced < it.runs));
        }
        let keyed = |configuration: Configuration| {
            let mean = |(name, it): (&String, &Statistic)| Some((name.clone(), it.mean?.into()));
            let means: Map = configuration.results.iter().filter_map(mean).collect();
            (
                order.keys(&Vec::from_iter(configuration.parameters.clone()), &means, true),
                configuration,
            )
        };
        let mut all: Vec<_> = configurations.into_iter().map(keyed).collect();
        all.sort_with(|(a, _), (b, _)| order.compare(a, b));
        let total = all.len();
        let configurations = all.into_iter().take(limit).map(|(_, it)| it).collect();
        Ok(Configurations { configurations, total, unsearched })
    }

    fn summarized(
        &self,
        rows: &[Run],
        changed: Option<String>,
        over: &[String],
        columns: &[ResultColumn],
    ) -> Configuration {
        let mut all = Configuration { runs: rows.len(), changed, ..Configuration::default() };
        let mut counted = Vec::new();
        for (row, _) in rows {
            let (run, batch) = (row.compared(), self.label(row));
            if !all.batches.contains(&batch) {
                all.batches.push(batch);
            }
            match run.status {
                _ if run.changed != all.changed => all.replaced += 1,
                Some(Status::Completed) if !run.results.is_empty() => {
                    all.earlier += usize::from(run.task_id != row.task_id);
                    all.inferred += usize::from(run.is_inferred);
                    counted.push(run);
                }
                Some(Status::Failed | Status::TimedOut) => all.failed += 1,
                Some(status) if !status.is_terminal() => all.unfinished += 1,
                _ => {}
            }
        }
        if let Some((first, _)) = rows.first() {
            let fixed = first.parameters.iter().filter(|(name, _)| !over.contains(name));
            all.parameters = fixed.cloned().collect();
        }
        let statistic = |column: &ResultColumn| {
            let values = counted.iter().filter_map(|run| number(run.results.get(&column.name)?));
            (column.heading.clone(), Statistic::of(values))
        };
        Configuration {
            count: counted.len(),
            results: columns.iter().map(statistic).collect(),
            task_ids: counted.iter().map(|run| run.task_id.clone()).collect(),
            ..all
        }
    }
}

impl Queue {
    /// A text that is equal for batches with the same command, directory and variables.
    ///
    /// Most values of variables are erased, so a batch with such a variable of its own equals no other.
    async fn experiment_of(&self, batch: &Batch) -> Result<String, Error> {
        let first = self.read(batch_members(batch.id.clone(), Vec::new(), 0, 1)).await?;
        let stored =
            self.read(settings_of(first.into_iter().map(|it| it.task_id).collect())).await?;
        let Some(Ok(settings)) = stored.into_values().next().map(|it| it.settings) else {
            return Ok(batch.id.clone());
        };
        let (of_row, kept) =
            (settings.row_variables(), BTreeMap::from_iter(settings.kept_variables()));
        let is_known =
            |name: &String| of_row.contains(name) || kept.contains_key(name) || is_secret(name);
        let own = Vec::from_iter(kept.iter().filter(|(name, _)| !of_row.contains(name)));
        Ok(match settings.env.keys().all(is_known) {
            true => format!("{:?}", (&batch.description, &settings.cwd, own)),
            false => batch.id.clone(),
        })
    }
}

/// Batches that add seeds to a configuration are averaged together. Those that repeat a seed are separate experiments, such as
/// before and after a change of the code, so each gets its own group.
fn split_repeats(runs: Vec<Run>) -> Vec<Vec<Run>> {
    let mut first = HashMap::new();
    if runs
        .iter()
        .all(|(row, varied)| *first.entry(varied).or_insert(&row.batch_id) == &row.batch_id)
    {
        return vec![runs];
    }
    let mut by_batch = IndexMap::<String, Vec<Run>>::new();
    for run in runs {
        by_batch.entry(run.0.batch_id.clone()).or_default().push(run);
    }
    by_batch.into_values().collect()
}

fn number(value: &Value) -> Option<f64> {
    match value {
        Value::Bool(is_true) => Some(f64::from(u8::from(*is_true))),
        _ => number_in(&text_of(value)),
    }
}

/// Includes NaN, so that a result keeps its column when every run has diverged.
fn is_numeric(value: &Value) -> bool {
    number(value).is_some() || text_of(value).parse::<f64>().is_ok()
}
