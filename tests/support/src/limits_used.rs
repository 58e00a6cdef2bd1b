//! Finds out from the feed of events how many tasks have used a limit at once.

use std::collections::{BTreeMap, HashMap};

use leasehold::internal::domain::status::Status;

use crate::bench::Bench;
use crate::polling::{check, until};

/// A number of tasks for each limit.
type Counts = BTreeMap<String, usize>;

/// The most tasks that used each limit at the same moment. Each must have ended by now.
pub fn most_at_once(bench: &Bench) -> Counts {
    // PostgreSQL shows the last events when all older transactions have ended, in any database of the server.
    until(|| {
        let (now, most) = counted(bench)?;
        let is_free = now.values().all(|count| *count == 0);
        check(is_free, format!("a slot has leaked: {now:?}")).map(|()| most)
    })
}

/// How many tasks use each limit after the last event, and the most that did so at the same moment. Fails while an end is
/// missing from the feed.
fn counted(bench: &Bench) -> Result<(Counts, Counts), String> {
    let uses: HashMap<String, Vec<String>> = bench
        .runs()
        .into_iter()
        .map(|run| {
            let needs = run.required_capabilities.unwrap().0;
            (run.id, leasehold::internal::domain::limit::used(&needs).map(str::to_owned).collect())
        })
        .collect();
    let (mut now, mut most) = (Counts::new(), Counts::new());
    let (mut after, mut ended) = (None, 0);
    loop {
        let events = bench.queue().events(after, 10_000).unwrap();
        let Some(last) = events.last() else { break };
        after = Some(last.id);
        for event in events {
            let status = event.status.as_deref().and_then(Status::parse);
            ended += usize::from(status.is_some_and(Status::is_terminal));
            let was = event.previous_status.as_deref() == Some("running");
            let is = status == Some(Status::Running);
            for limit in uses.get(&event.task_id).into_iter().flatten() {
                let count = now.entry(limit.clone()).or_default();
                *count = *count + usize::from(is) - usize::from(was);
                let highest = most.entry(limit.clone()).or_default();
                *highest = (*highest).max(*count);
            }
        }
    }
    check(ended == uses.len(), format!("{ended} of {} ends are in the feed", uses.len()))?;
    Ok((now, most))
}
