//! Explains a task that is blocked by the very task that is waiting for it.

use super::Queue;
use crate::domain::gpus;
use crate::domain::limit::used;
use crate::domain::status::Status;
use crate::domain::why::{Finding, SLOTS};
use crate::domain::words::short_id;
use crate::error::Error;
use crate::guardian::WaitFile;
use crate::off_thread::off_thread;
use crate::store::Run;
use crate::store::ops::{awaited_tasks, list_tasks};

impl Queue {
    /// Adds the deadlock to the findings of a task, if there is one.
    pub(super) async fn explain_deadlock(
        &self,
        task: &Run,
        found: &mut Vec<Finding>,
    ) -> Result<(), Error> {
        let mut waits = off_thread(WaitFile::on_this_machine).await.unwrap_or_default();
        if waits.is_empty() {
            return Ok(());
        }
        let (mut waiting, mut working) = (Vec::new(), Vec::new());
        for run in self.read(list_tasks(vec![Status::Running], u32::MAX)).await? {
            match waits.remove(&run.id) {
                Some(ids) => waiting.push((run, ids)),
                None => working.push(run),
            }
        }
        // A task that is still working will free its share.
        let mut lacking = resources(task);
        lacking.retain(|resource| {
            found.iter().any(|finding| {
                finding.blocks
                    && finding.check == resource.check
                    && finding.what.contains(&resource.words)
            }) && !working.iter().any(|run| resources(run).contains(resource))
        });
        for (parent, ids) in waiting {
            if parent.id == task.id || !self.read(awaited_tasks(ids)).await?.ids.contains(&task.id)
            {
                continue;
            }
            let why = match resources(&parent).iter().find(|held| lacking.contains(held)) {
                Some(held) => format!("holds the {} that it needs", held.check),
                None if self
                    .read(awaited_tasks(vec![task.id.clone()]))
                    .await?
                    .ids
                    .contains(&parent.id) =>
                {
                    "is also its dependency".into()
                }
                None => continue,
            };
            let id = short_id(&parent.id);
            let what = format!(
                "task {id} is waiting for it, but {why}; edit this task, or cancel one of them"
            );
            // More slots would not help.
            found.retain(|finding| finding.check != SLOTS);
            found.push(Finding {
                check: "deadlock",
                blocks: true,
                what,
                short: format!("deadlock with {id}").into(),
            });
            break;
        }
        Ok(())
    }
}

/// Something that a task holds while it runs.
#[derive(PartialEq)]
struct Resource {
    /// The check that reports it as taken, and the words that tell it from others of its kind.
    check: &'static str,
    words: String,
}

fn resources(task: &Run) -> Vec<Resource> {
    let needs = task.required_capabilities.as_ref().map_or("", |text| &text.0);
    let limits = used(needs).map(|name| ("limit", format!("limit {name} is full")));
    let key = task.concurrency_key.as_ref().map(|key| ("key", format!("{key:?}")));
    let gpus = gpus::are_mentioned(needs).then(|| ("gpus", String::new()));
    limits.chain(key).chain(gpus).map(|(check, words)| Resource { check, words }).collect()
}
