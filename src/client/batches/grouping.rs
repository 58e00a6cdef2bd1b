//! Decides which rows are repeated runs of one configuration.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use indexmap::{IndexMap, IndexSet};

use super::{BatchTask, Comparison};
use crate::client::Queue;
use crate::domain::batch::{Batch, Rules};
use crate::domain::by_value::canonical;
use crate::domain::secret::is_secret;
use crate::error::Error;

/// A row, with its values of the parameters to average over.
type Run = (BatchTask, BTreeMap<String, String>);

/// What the runs of a configuration share.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    parameters: BTreeMap<String, String>,
    experiment: String,
    /// What a retry or an edit has changed.
    changed: Option<String>,
}

/// Collects rows that differ only in the parameters `over`.
pub(super) struct Groups<'a> {
    over: &'a [String],
    is_by_value: bool,
    /// By the id of the batch.
    rules: HashMap<String, Rules>,
    /// By the id of the batch.
    experiments: HashMap<String, String>,
    runs: IndexMap<Key, Vec<Run>>,
    /// The parameters of all rows.
    pub names: IndexSet<String>,
}

impl<'a> Groups<'a> {
    pub async fn new(
        comparison: &Comparison,
        queue: &Queue,
        over: &'a [String],
    ) -> Result<Groups<'a>, Error> {
        let mut experiments = HashMap::new();
        for batch in &comparison.batches {
            experiments.insert(batch.id.clone(), queue.experiment_of(batch).await?);
        }
        let rules = comparison.rules(queue).await?;
        Ok(Groups {
            over,
            is_by_value: comparison.is_by_value(&rules),
            rules,
            experiments,
            runs: IndexMap::new(),
            names: comparison.batches.iter().flat_map(|it| it.columns.clone()).collect(),
        })
    }

    /// `values` are those of the row's parameters before secrets were masked.
    pub fn add(&mut self, mut row: BatchTask, values: Vec<String>) {
        let names = Vec::from_iter(row.parameters.iter().map(|(name, _)| name.clone()));
        self.names.extend(names.clone());

        let extra = self.rules.get(&row.batch_id).map(|rules| &rules.extra_columns);
        let is_compared = |name: &String| extra.is_none_or(|extra| !extra.contains(name));
        row.parameters.retain(|(name, _)| is_compared(name));
        let values =
            values.into_iter().map(|it| if self.is_by_value { canonical(&it) } else { it });
        let compared = names.into_iter().zip(values).filter(|(name, _)| is_compared(name));
        let (varied, parameters): (BTreeMap<_, _>, _) =
            compared.partition(|(name, _)| self.over.contains(name));

        let alone = if row.number == 0 { &row.task_id } else { &row.batch_id };
        let experiment = self.experiments.get(&row.batch_id).unwrap_or(alone).clone();
        let key = Key { parameters, experiment, changed: row.compared().changed.clone() };
        // The original configuration still counts a changed row, or a retry would hide its failures.
        if key.changed.is_some() {
            let original = Key { changed: None, ..key.clone() };
            self.runs.entry(original).or_default().push((row.clone(), varied.clone()));
        }
        self.runs.entry(key).or_default().push((row, varied));
    }

    /// The rows of each configuration, and the change that a retry or an edit made to them, if any.
    pub fn configurations(&self) -> impl Iterator<Item = (Vec<&BatchTask>, Option<&String>)> {
        self.runs.iter().flat_map(|(key, runs)| {
            let parts = split_repeats(without_respellings(runs));
            parts.into_iter().map(|rows| (rows, key.changed.as_ref()))
        })
    }

    /// Finds the unused columns that are the only difference between two configurations.
    pub fn splitting_columns(&self) -> Vec<String> {
        let mut first = HashMap::new();
        let mut splitting = BTreeSet::new();
        for (key, runs) in &self.runs {
            let rules = runs.first().and_then(|(row, _)| self.rules.get(&row.batch_id));
            let Some(Rules { unused_columns, .. }) = rules else { continue };
            let mut used = key.clone();
            used.parameters.retain(|name, _| !unused_columns.contains(name));
            let other = *first.entry(used).or_insert(key);
            let differs = |name: &&String| key.parameters.get(*name) != other.parameters.get(*name);
            splitting.extend(unused_columns.iter().filter(differs).cloned());
        }
        splitting.into_iter().collect()
    }
}

impl Queue {
    /// A text that is equal for batches with the same command, directory and variables.
    ///
    /// Most values of variables are erased, so a batch with such a variable of its own equals no other.
    async fn experiment_of(&self, batch: &Batch) -> Result<String, Error> {
        let Some(settings) = self.settings_of_row(&batch.id, 0).await? else {
            return Ok(batch.id.clone());
        };
        let (of_row, kept) =
            (settings.row_variables(), BTreeMap::from_iter(settings.kept_variables()));
        let is_known =
            |name: &String| of_row.contains(name) || kept.contains_key(name) || is_secret(name);
        let own = Vec::from_iter(kept.iter().filter(|(name, _)| !of_row.contains(name)));
        if !settings.env.keys().all(is_known) {
            return Ok(batch.id.clone());
        }
        Ok(format!("{:?}", (&batch.description, &settings.cwd, own)))
    }
}

/// A row that was queued again as `1.0` instead of `1` is no further seed. Of such rows, the first that has ended counts.
fn without_respellings(runs: &[Run]) -> Vec<&Run> {
    let mut counted = HashMap::new();
    let ended = runs.iter().filter(|(row, _)| row.compared().has_outcome());
    for (row, varied) in ended.chain(runs) {
        counted.entry((&row.batch_id, varied)).or_insert(row);
    }
    let is_own = |(row, varied): &&Run| {
        let run = row.compared();
        counted.get(&(&row.batch_id, varied)).is_none_or(|first| {
            first.parameters == row.parameters
                || run.has_outcome() && run.version() != first.compared().version()
        })
    };
    runs.iter().filter(is_own).collect()
}

/// Batches that add seeds to a configuration are averaged together. Those that repeat a seed are separate experiments, such as
/// before and after a change of the code, so each gets its own group.
fn split_repeats(runs: Vec<&Run>) -> Vec<Vec<&BatchTask>> {
    let mut first = HashMap::new();
    let has_repeat = runs
        .iter()
        .any(|(row, varied)| *first.entry(varied).or_insert(&row.batch_id) != &row.batch_id);
    let mut parts = IndexMap::<_, Vec<&BatchTask>>::new();
    for (row, _) in runs {
        parts.entry(has_repeat.then_some(&row.batch_id)).or_default().push(row);
    }
    parts.into_values().collect()
}
