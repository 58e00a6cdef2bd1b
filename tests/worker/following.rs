//! Reading the event feed while workers run.

use std::time::Duration;

use leasehold::internal::domain::allow::AllowList;
use leasehold::{EventReader, Runtime, RuntimeConfig};
use testkit::bench::{Bench, command, on_engines};
use testkit::polling::until;

use crate::worker::dying::short_lease_worker;

fn runtime(bench: &Bench) -> Runtime {
    let mut config = RuntimeConfig::new(bench.place.store_url());
    config.queue.allow_commands = AllowList::parse("true,false");
    Runtime::start(config).unwrap()
}

/// The next events, each as one text.
async fn next(events: &mut EventReader, count: usize) -> Vec<String> {
    let mut seen = Vec::new();
    for _ in 0..count {
        let event = events.next().await.unwrap();
        let from = event.previous_status.unwrap_or_default();
        seen.push(format!("{} {from} > {}", event.task_id, event.status.unwrap()));
    }
    seen
}

#[test]
fn a_handle_receives_every_event_of_its_own_and_other_workers() {
    on_engines(|bench| {
        let before = bench.submit(&command("true", &[]));
        let runtime = runtime(bench);
        let handle = runtime.handle();
        let waiting =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_time().build();
        let path = |id: &str, end: &str| {
            [
                format!("{id}  > queued"),
                format!("{id} queued > running"),
                format!("{id} running > {end}"),
            ]
        };
        waiting.unwrap().block_on(async {
            let mut all = handle.queue().follow(None);
            assert_eq!(next(&mut all, 3).await, path(&before, "completed"));
            // A wait that is given up loses no event.
            let newest = handle.queue().newest_event().await.unwrap();
            assert_eq!(newest, all.place());
            let quiet = tokio::time::timeout(Duration::from_millis(120), all.next()).await;
            assert!(quiet.is_err(), "{quiet:?}");
            let mine = handle.queue().submit(command("false", &[])).await.unwrap();
            assert_eq!(next(&mut all, 3).await, path(&mine, "failed"));
            // These events happen in another process, while nobody reads.
            let theirs = bench.submit(&command("true", &[]));
            bench.until_status(&theirs, "completed");
            assert_eq!(next(&mut all, 3).await, path(&theirs, "completed"));
            // A reader can begin after a known event, one by one or in pages.
            let mut late = handle.queue().follow(newest);
            let six = next(&mut late, 6).await;
            assert_eq!(six, [path(&mine, "failed"), path(&theirs, "completed")].concat());
            let page = handle.queue().events(newest, 2).await.unwrap();
            assert_eq!(page.len(), 2);
            let rest = handle.queue().events(Some(page[1].id), 100).await.unwrap();
            assert_eq!(rest.last().map(|event| event.id), all.place());
        });
        runtime.handle().shut_down_now();
        assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
    });
}

#[test]
fn the_event_feed_continues_after_the_death_of_a_worker() {
    on_engines(|bench| {
        // PostgreSQL may still store a claim after the worker has died. That task waits until its lease expires.
        let first = short_lease_worker(bench, &["--concurrency", "4"]);
        let ids = bench.submit_all(&vec![command("true", &[]); 60]);
        until(|| match bench.statuses().get("completed") {
            Some(count) if *count > 5 => Ok(()),
            other => Err(format!("{other:?}")),
        });
        first.kill();
        bench.work(&["--until-empty", "--tick", "1s", "--log", "warn"]);
        let runtime = runtime(bench);
        let handle = runtime.handle();
        let waiting = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let history: usize = ids.iter().map(|id| bench.history(id).len()).sum();
        let mut statuses = std::collections::BTreeMap::new();
        waiting.block_on(async {
            let mut events = handle.queue().follow(None);
            for _ in 0..history + ids.len() {
                let event = events.next().await.unwrap();
                let before = statuses.insert(event.task_id, event.status);
                assert_eq!(before.flatten(), event.previous_status);
            }
            assert!(handle.queue().events(events.place(), 1).await.unwrap().is_empty());
        });
        assert_eq!(statuses.len(), ids.len());
        assert!(statuses.values().all(|status| status.as_deref() == Some("completed")));
        handle.shut_down_now();
        assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
    });
}
