//! Dependencies that differ by row, as in `train.{index}`.

use std::collections::HashMap;

use crate::client::Queue;
use crate::client::find::Named;
use crate::client::submit::each_once;
use crate::domain::batch::Batch;
use crate::domain::notation::excerpt;
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::ops::{After, Member, batch_members, dependencies_of};

/// How many tasks are compared with those that they wait for.
const COMPARED: u32 = 50;

impl Queue {
    /// Warns if a task of a new batch waits for one with another value of the same parameter, as when two lists differ in order.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn chain_warning(&self, batch: &Batch) -> Result<Option<String>, Error> {
        let mut previous = Vec::new();
        for task in self.batch_tasks(batch, &[Status::WaitingDependency], 0, COMPARED).await? {
            let after = self.read(dependencies_of(task.task_id.clone())).await?;
            let mut ids: Vec<String> = after.into_iter().map(|it| it.task_id).collect();
            // All tasks may wait for the same one, such as a baseline.
            let shared = std::mem::replace(&mut previous, ids.clone());
            if ids == shared || ids.is_empty() {
                break;
            }
            ids.retain(|id| !shared.is_empty() && !shared.contains(id));
            for other in self.batch_places(ids).await?.into_values() {
                let differs = |(name, value): &&(String, String)| {
                    task.parameters.iter().any(|own| own.0 == *name && own.1 != *value)
                };
                if let Some((name, value)) = other.parameters.iter().find(differs) {
                    let (own, other, value) = (task.name(), other.name(), excerpt(value));
                    return Ok(Some(format!(
                        "{own} waits for {other}, which has another {name} ({value}): give both batches their values in the same order"
                    )));
                }
            }
        }
        Ok(None)
    }

    /// Replaces the names in the dependencies of each row by ids, and adds the `shared` ones.
    ///
    /// A dependency that has failed already cancels only its own row, which a retry of it brings back.
    pub(super) async fn resolve_rows(
        &self,
        rows: Vec<Vec<After>>,
        shared: &[After],
    ) -> Result<Vec<Vec<After>>, Error> {
        let (of, mut batches) = (rows.len(), HashMap::new());
        let mut resolved = Vec::with_capacity(of);
        for (index, row) in rows.into_iter().enumerate() {
            let mut all = shared.to_vec();
            for after in row {
                let id =
                    self.awaited_by_row(&after.task_id, &mut batches).await.map_err(|error| {
                        match error {
                            Error::Store(_) => error,
                            error => Error::Batch { refused: vec![(index, error)], of },
                        }
                    })?;
                all.extend(id.map(|task_id| After { task_id, ..after }));
            }
            resolved.push(each_once(all));
        }
        Ok(resolved)
    }

    /// Returns nothing for a task of a batch that has completed, and may be removed. `batches` caches their tasks.
    async fn awaited_by_row(
        &self,
        word: &str,
        batches: &mut HashMap<String, Vec<Member>>,
    ) -> Result<Option<String>, Error> {
        if let Some((name, number)) = word.rsplit_once('.')
            && let Some(index) = number.parse::<usize>().ok().and_then(|it| it.checked_sub(1))
        {
            if !batches.contains_key(name) {
                let members = match self.named(name).await {
                    Ok(Named::Batch(batch)) => {
                        self.read(batch_members(batch.id, Vec::new(), 0, u32::MAX)).await?
                    }
                    Err(error @ Error::Store(_)) => return Err(error),
                    _ => Vec::new(),
                };
                batches.insert(name.to_owned(), members);
            }
            // An older batch of that name may have had more tasks.
            if let Some(members) = batches.get(name).filter(|members| !members.is_empty()) {
                let member = members
                    .get(index)
                    .ok_or(Error::NotFound { entity: "task", id: word.to_owned() })?;
                return Ok(
                    (member.status != Status::Completed.as_str()).then(|| member.task_id.clone())
                );
            }
        }
        Ok(Some(match self.named(word).await? {
            Named::Task(task) => task.id,
            Named::Batch(batch) => batch.id,
        }))
    }
}
