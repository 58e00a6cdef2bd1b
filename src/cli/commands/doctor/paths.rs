//! Checks that queued tasks name no path that every worker refuses.

use leasehold::Queue;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::plural;

use super::finding::{Finding, finding, warning};

/// A sweep may have thousands of paths.
const MAX_SHOWN: usize = 5;

pub(super) async fn paths(queue: &Queue) -> Vec<Finding> {
    let lacking = queue.tasks_lacking_paths().await.unwrap_or_default();
    let check = |(path, tasks): (String, usize)| {
        let tasks = plural(tasks, "queued task");
        let what = format!("no worker allows {path:?}, so {tasks} cannot start");
        let todo = format!("start one with --allow-command {}", quoted(&path));
        finding("commands", Err(warning(what, todo)))
    };
    lacking.into_iter().take(MAX_SHOWN).map(check).collect()
}
