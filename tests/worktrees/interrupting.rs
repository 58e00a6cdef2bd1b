//! Merges and discards of many results that are stopped half way.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::FutureExt;
use futures_util::future::{Either, select};
use leasehold::client::{MergeOptions, Selection};
use leasehold::internal::{Meter, metered};
use testkit::places::wait;
use tokio::sync::Notify;

use super::support::in_repo;

#[test]
fn a_stopped_discard_or_merge_has_counted_its_results_and_the_same_call_finishes_it() {
    static LOOKS: AtomicUsize = AtomicUsize::new(0);
    static STOPPED: Notify = Notify::const_new();
    in_repo(|repo| {
        for name in ["bad", "good"] {
            repo.add(name, &["--each", "i=1..3", "--check", "true"], "echo {i} >f{i}");
        }
        repo.work();
        let (queue, options) = (repo.queue(), MergeOptions::default());
        let (bad, good) = (Selection::of(["bad"]), Selection::of(["good"]));
        for discards in [true, false] {
            LOOKS.store(0, Ordering::SeqCst);
            let meter = Meter::new(|| {
                (LOOKS.fetch_add(1, Ordering::SeqCst) > 1).then(|| STOPPED.notify_one()).is_some()
            });
            let stopped = metered(&queue, &meter);
            let change = match discards {
                true => stopped.discard(&bad, &options).boxed_local(),
                false => stopped.merge(&good, &options).boxed_local(),
            };
            assert!(matches!(wait(select(change, Box::pin(STOPPED.notified()))), Either::Right(_)));
            let seen = meter.reading();
            assert_eq!((seen.stored, seen.passed, seen.total, seen.open_writes), (2, 2, 3, 0));
        }
        assert_eq!(repo.branches().matches("bad").count(), 1);
        repo.run(&["discard", "bad"]);
        repo.run(&["merge", "good"]);
        assert!(!repo.branches().contains("bad"));
        assert_eq!(wait(queue.select(&Selection::of(["merge:*"]))).unwrap().len(), 3);
    });
}
