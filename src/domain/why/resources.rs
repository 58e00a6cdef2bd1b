//! The checks of a task that reserves CPUs or memory.

use super::{Finding, Findings, MAX_NAMED_WORKERS, SeenWorker, Surroundings, View};
use crate::domain::scheduling::resources::{Amounts, ENFORCES_MEMORY, Resource};
use crate::domain::tasks::status::Status;

/// The check for free CPUs and memory.
pub const RESOURCES: &str = "resources";
/// The check for a worker that is large enough.
pub const SIZE: &str = "size";

/// Describes an amount that no worker has, and what to do. The text follows "it needs".
pub(crate) fn too_large(resource: Resource, needed: u64, most: u64) -> String {
    let needs = resource.in_words(needed);
    match most {
        0 => format!("{needs}, which no running worker can reserve: see `leasehold workers`"),
        _ => format!(
            "{needs}, and the largest worker has {}; lower it with `leasehold edit TASK {}`, or give a worker more with `leasehold restart {}`",
            resource.in_words(most),
            resource.as_flag(most),
            resource.as_flag(needed)
        ),
    }
}

impl Findings {
    /// Explains that no live worker has this much, if that is so.
    pub(super) fn size(&mut self, resource: Resource, needed: u64, live: &[&SeenWorker]) {
        let capacities =
            live.iter().map(|worker| Amounts::offered(&worker.capabilities).of(resource));
        if let Some(most) = capacities.max().filter(|most| *most < needed) {
            let what = format!(
                "no live worker can ever fit it: it needs {}",
                too_large(resource, needed, most)
            );
            self.block(SIZE, what, format!("no worker has {}", resource.in_words(needed)));
        }
    }
}

/// Shows the free CPUs and memory of each worker that could run the task. `reserved_on` returns a machine's reservations.
/// `is_behind` tells whether an older task is known to be waiting for the same resources there.
pub(crate) fn free_resources(
    view: &View,
    needed: Amounts,
    around: &Surroundings,
    reserved_on: impl Fn(&SeenWorker) -> Amounts,
    is_behind: impl Fn(&SeenWorker) -> bool,
) -> Vec<Finding> {
    if needed.is_empty() || view.status != Status::Queued {
        return Vec::new();
    }
    let able = Findings::default().workers(view, around).unwrap_or_default();
    let capacity = |worker: &SeenWorker| Amounts::offered(&worker.capabilities);
    let free = |worker: &SeenWorker| capacity(worker).minus(reserved_on(worker));
    let blocks = able.iter().all(|worker| !needed.fits_into(free(worker)) || is_behind(worker));
    let mut found = Findings::default();
    for worker in able.into_iter().take(MAX_NAMED_WORKERS) {
        let (host, free) = (worker.host.as_ref().unwrap_or(&worker.id), free(worker));
        let missing =
            Amounts::from_fn(|it| if needed.of(it) > free.of(it) { needed.of(it) } else { 0 });
        let part = |(resource, _): (Resource, u64)| {
            format!(
                "{} of {}",
                resource.amount(free.of(resource)),
                resource.in_words(capacity(worker).of(resource))
            )
        };
        let parts = Vec::from_iter(needed.each().map(part)).join(" and ");
        let mut what = format!("it needs {}, and {host} has {parts} free", needed.in_words());
        let mut short = format!("waiting for {}", missing.in_words());
        if missing.is_empty() && is_behind(worker) {
            what += ", reserved for an older task of this or another store";
            short = "behind a larger task".into();
        } else if missing.is_empty() && view.ahead > 0 {
            what += ", which older tasks get first";
        }
        if needed.mib > 0 && !worker.capabilities.contains(ENFORCES_MEMORY) {
            what += "; memory is only counted there";
        }
        found.block_if(blocks, RESOURCES, what, short);
    }
    found.0
}
