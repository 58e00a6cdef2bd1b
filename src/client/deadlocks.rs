//! Explains a task that is blocked by the very task that is waiting for it.

use super::Queue;
use crate::domain::gpus;
use crate::domain::limit::{Limit, used};
use crate::domain::resources::Amounts;
use crate::domain::status::Status;
use crate::domain::why::limits::of_limits;
use crate::domain::why::resources::RESOURCES;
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
        let (now, limits) = (self.shared.clock.now(), self.limits().await?);
        let is_full = |name: &str| {
            let is_blocking = |(of, finding): (&str, &Finding)| of == name && finding.blocks;
            // A limit that is closed, or has just opened, gets room with time.
            let is_settled = |(limit, _): &(Limit, _)| {
                limit.name == name && !limit.is_closed(now) && limit.next_change(now).is_none()
            };
            of_limits(used(needs_of(task)), &*found).any(is_blocking)
                && limits.iter().any(is_settled)
        };
        let mut lacking = resources(task);
        lacking.retain(|resource| {
            let is_taken = match resource.check {
                "limit" => is_full(&resource.name),
                check => found.iter().any(|finding| finding.blocks && finding.check == check),
            };
            is_taken && !working.iter().any(|run| resources(run).contains(resource))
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
    /// The check that reports it as taken, and its name among others of its kind.
    check: &'static str,
    name: String,
}

fn needs_of(task: &Run) -> &str {
    task.required_capabilities.as_ref().map_or("", |text| &text.0)
}

fn resources(task: &Run) -> Vec<Resource> {
    let limits = used(needs_of(task)).map(|name| ("limit", name));
    let key = task.concurrency_key.as_deref().map(|key| ("key", key));
    let gpus = gpus::are_mentioned(needs_of(task)).then_some(("gpus", ""));
    let amounts = (!Amounts::needed(needs_of(task)).is_empty()).then_some((RESOURCES, ""));
    limits
        .chain(key)
        .chain(gpus)
        .chain(amounts)
        .map(|(check, name)| Resource { check, name: name.into() })
        .collect()
}
