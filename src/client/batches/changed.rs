//! Rows of a batch that a retry or an edit has changed.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::BatchTask;
use crate::client::{NewTask, Queue};
use crate::domain::batch::{Batch, Columns};
use crate::domain::changes::Part;
use crate::domain::describe::{describe, quoted};
use crate::domain::json;
use crate::error::Error;
use crate::store::ops::{changed_members, members_among};
use crate::store::sets::TASKS_PER_TRANSACTION;

impl NewTask {
    /// Records what differs from `old`, if that belongs to a batch. `template` is the new command or prompt before it was filled.
    pub(in crate::client) fn record_changes(&mut self, old: &NewTask, template: Option<&str>) {
        if old.settings.batch.is_none() {
            return;
        }
        let part = |name: &str, is_shown: bool, value: &dyn Fn(&NewTask) -> Option<String>| {
            let (old, new) = (value(old).unwrap_or_default(), value(self).unwrap_or_default());
            Part { name: name.into(), text: is_shown.then(|| format!("{name} {new}")), old, new }
        };
        let args = |task: &NewTask| Some(json::dumps(&BTreeMap::from_iter(&task.app.args)));
        let described = || describe(&self.app.action_kind, &self.app.args);
        let text = Some(template.map_or_else(described, str::to_owned));
        let mut parts = vec![
            Part { text, ..part("command", false, &args) },
            part("directory", true, &|task| task.settings.cwd.clone()),
            part("model", true, &|task| task.settings.agent.as_ref()?.model.clone()),
            part("flags", true, &|task| Some(task.settings.agent.as_ref()?.flags.join(" "))),
        ];
        if old.settings.retry_command.is_some() {
            let words = |task: &NewTask| Some(task.settings.retry_command.as_ref()?.join(" "));
            parts.push(part("retry command", true, &words));
        }
        if old.stdin != self.stdin {
            let text = |task: &NewTask| Some(String::from_utf8_lossy(task.stdin.as_ref()?).into());
            parts.push(part("input", false, &text));
        }
        let of_row = old.settings.row_variables();
        for (name, value) in self.settings.env.iter().filter(|(name, _)| !of_row.contains(name)) {
            let differs = old.settings.lacks_value(name, value);
            let variable = |task: &NewTask| task.settings.env.get(name).cloned();
            parts.extend(differs.then(|| part(&format!("env {name}"), false, &variable)));
        }
        for name in of_row {
            // An ended task has the value of its row only in its notes.
            let mut variable =
                part(&format!("${name}"), false, &|it| it.settings.env.get(&name).cloned());
            variable.old = old.settings.notes.row_env.get(&name).cloned().unwrap_or(variable.old);
            parts.push(variable);
        }
        self.settings.record_changes(&old.settings, parts);
    }
}

impl Queue {
    /// Warns of each column that the command of a batch uses, and that a new command or prompt for these tasks lacks.
    pub(in crate::client) async fn dropped_columns(
        &self,
        task_ids: &[String],
        template: &str,
    ) -> Result<BTreeSet<String>, Error> {
        let is_separator = |c: char| c.is_whitespace() || "=,'\"".contains(c);
        let words: HashSet<&str> = template.split(is_separator).collect();
        let mut warnings = BTreeSet::new();
        for ids in task_ids.chunks(TASKS_PER_TRANSACTION) {
            let (members, batches) = self.read(members_among(ids.to_vec())).await?;
            for batch in batches.values() {
                let names: Vec<String> =
                    serde_json::from_str(&batch.column_names.0).unwrap_or_default();
                let columns = Columns::new(&names);
                let (used, kept) = (columns.used_in(&batch.description), columns.used_in(template));
                // A command for one row may have its values spelled out.
                let is_spelled_out = |column: usize| {
                    members.iter().filter(|member| member.batch_id == batch.id).all(|member| {
                        let values: Vec<String> =
                            serde_json::from_str(&member.parameters.0).unwrap_or_default();
                        values.get(column).is_some_and(|value| words.contains(value.as_str()))
                    })
                };
                let dropped = used.difference(&kept).filter(|column| !is_spelled_out(**column));
                warnings.extend(dropped.filter_map(|column| names.get(*column)).map(|name| {
                    format!(
                        "the new command does not use {{{name}}}: these rows of {} still show their old {name}, and are marked as changed",
                        quoted(&batch.name)
                    )
                }));
            }
        }
        Ok(warnings)
    }
}

/// Returns the first `limit` rows of a batch that were changed, and the number of all.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn changed_rows(
    queue: &Queue,
    batch: &Batch,
    limit: usize,
) -> Result<(Vec<BatchTask>, usize), Error> {
    let mut ids = queue.read(changed_members(batch.id.clone())).await?;
    let count = ids.len();
    ids.truncate(limit);
    let mut places = queue.batch_places(ids.clone()).await?;
    Ok((ids.iter().filter_map(|id| places.remove(id)).collect(), count))
}
