//! Finds the rows of batches that meet conditions such as `lr=0.5` or `acc<0.6`.

use std::collections::{HashMap, HashSet};

use indexmap::IndexSet;

use super::{BatchTask, Comparison};
use crate::client::Queue;
use crate::domain::notation::abridged;
use crate::domain::results::{CAUSE, CODE, Cause, Condition, text_of};
use crate::error::{Error, InvalidArgument};

/// What the name in a condition refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Subject<'a> {
    Parameter,
    /// With the name of the result, which may lack the prefix of its heading.
    Result(&'a str),
    Code,
    Cause,
}

impl Comparison {
    /// The ids of the tasks whose rows meet all conditions. A row that lacks a value meets no condition on it.
    pub(super) async fn meeting(&self, queue: &Queue) -> Result<HashSet<String>, Error> {
        // All statuses count here, so that a name is known even if the wanted rows have no results.
        let all = Comparison { statuses: Vec::new(), ..self.clone() };
        let mut rows = Vec::new();
        let mut parameters: IndexSet<String> =
            self.batches.iter().flat_map(|batch| batch.columns.clone()).collect();
        let mut results = IndexSet::new();
        let names = Vec::from_iter(self.conditions.iter().map(Condition::name));
        let is_wanted = |name: &String| names.iter().any(|it| it.ends_with(name));
        let mut add = |row: BatchTask, _: Vec<String>| {
            let mut run = row.compared().clone();
            parameters.extend(run.parameters.iter().map(|(name, _)| name.clone()));
            results.extend(run.results.keys().cloned());
            // A large batch would not fit into memory with all of its values.
            run.parameters.retain(|(name, _)| is_wanted(name));
            run.results.retain(|name, _| is_wanted(name));
            let BatchTask { parameters, results, .. } = run;
            let code = row.compared().version().map(Into::into);
            let BatchTask { task_id, status, remains, .. } = row;
            rows.push(BatchTask {
                task_id,
                status,
                remains,
                parameters,
                results,
                code,
                ..BatchTask::default()
            });
        };
        all.scan_all(queue, &mut add).await?;
        let is_by_value = self.is_by_value(&self.rules(queue).await?);

        let mut meeting: HashSet<String> = rows.iter().map(|row| row.task_id.clone()).collect();
        for condition in &self.conditions {
            let subject = subject_of(condition, &parameters, &results)?;
            let causes = if subject == Subject::Cause {
                causes(queue, &rows).await?
            } else {
                HashMap::new()
            };
            let value_of = |row: &BatchTask| match subject {
                Subject::Parameter => {
                    let found = row.parameters.iter().find(|(name, _)| name == condition.name());
                    found.map(|(_, value)| value.clone())
                }
                Subject::Result(name) => row.results.get(name).map(text_of),
                Subject::Code => row.code.clone(),
                Subject::Cause => causes.get(&row.task_id).map(|cause| cause.as_str().to_owned()),
            };
            let values = Vec::from_iter(rows.iter().map(value_of));
            let written: HashSet<&str> = values.iter().flatten().map(String::as_str).collect();
            check(condition, &written)?;
            let test = condition.test(|text| match subject {
                Subject::Parameter => !is_by_value && written.contains(text),
                Subject::Result(_) => false,
                Subject::Code | Subject::Cause => is_single_name(text),
            });
            if matches!(subject, Subject::Parameter | Subject::Code) {
                check_exclusions(condition, &written)?;
            }
            for (row, value) in rows.iter().zip(&values) {
                if !value.as_deref().is_some_and(&test) {
                    meeting.remove(&row.task_id);
                }
            }
        }
        Ok(meeting)
    }
}

impl Queue {
    /// As [`Comparison::meeting`], for the batch with this id.
    pub(in crate::client) async fn rows_meeting(
        &self,
        id: String,
        conditions: &[Condition],
    ) -> Result<HashSet<String>, Error> {
        let batches = vec![self.batch_with_id(id).await?];
        Comparison { batches, conditions: conditions.to_vec(), ..Comparison::default() }
            .meeting(self)
            .await
    }
}

/// Whether this is one version or cause, and not a list. Those are compared as text, since a commit such as 12e3456 is no number.
pub(super) fn is_single_name(text: &str) -> bool {
    !text.contains(',')
}

pub(super) fn check(condition: &Condition, column: &HashSet<&str>) -> Result<(), InvalidArgument> {
    condition.check(column).map_err(|rule| refusal(condition, rule))
}

/// With a misspelt value, `!=` would select the very rows that the user meant to spare.
fn check_exclusions(condition: &Condition, column: &HashSet<&str>) -> Result<(), InvalidArgument> {
    if condition.excludes_unknown_value(column) {
        return Err(refusal(condition, "give only values that some row has"));
    }
    Ok(())
}

fn refusal(condition: &Condition, rule: &'static str) -> InvalidArgument {
    let given = format!("selected by {:?}", abridged(&condition.to_string()));
    InvalidArgument { what: "this batch", given, rule }
}

/// A name that nothing has is refused, since a misspelt one would silently select no row.
fn subject_of<'a>(
    condition: &'a Condition,
    parameters: &IndexSet<String>,
    results: &IndexSet<String>,
) -> Result<Subject<'a>, InvalidArgument> {
    let name = condition.name();
    let result = [Some(name), name.strip_prefix("result_")]
        .into_iter()
        .flatten()
        .find(|it| results.contains(*it));
    match (name, result) {
        _ if parameters.contains(name) => Ok(Subject::Parameter),
        (_, Some(result)) => Ok(Subject::Result(result)),
        (CODE, None) => Ok(Subject::Code),
        (CAUSE, None) => {
            let is_unknown = |value: &&str| Cause::ALL.iter().all(|cause| cause.as_str() != *value);
            let Some(value) = condition.values().find(is_unknown) else {
                return Ok(Subject::Cause);
            };
            let rule = "give memory, timeout, check, start, signal or error";
            Err(InvalidArgument { what: "a cause", given: format!("{value:?}"), rule })
        }
        _ => {
            let known = Vec::from_iter(parameters.union(results).map(String::as_str)).join(", ");
            let given = format!("selected by {name:?} (it has {})", abridged(&known));
            let rule = "give a parameter, a result, code or cause; for the status, use --status";
            Err(InvalidArgument { what: "this batch", given, rule })
        }
    }
}

/// The causes of the failed rows, by the ids of their tasks.
async fn causes(queue: &Queue, rows: &[BatchTask]) -> Result<HashMap<String, Cause>, Error> {
    let failed = Vec::from_iter(rows.iter().filter(|row| super::is_failure(row.status)));
    let pruned =
        failed.iter().filter_map(|row| Some((row.task_id.clone(), row.remains.as_ref()?.cause?)));
    let mut causes: HashMap<String, Cause> = pruned.collect();
    for rows in failed.chunks(1000) {
        let tasks = queue.tasks_by_id(rows.iter().map(|row| row.task_id.clone()).collect()).await?;
        causes.extend(tasks.into_iter().filter_map(|task| Some((task.id.clone(), task.cause()?))));
    }
    Ok(causes)
}
