//! Counting outstanding tasks while they change.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use diesel::connection::{Connection, InstrumentationEvent};
use leasehold::internal::domain::capability::CapabilityClasses;
use leasehold::internal::domain::claim_plan::Offer;
use leasehold::internal::store::{Query, ops};
use testkit::places::{Place, engines};

use crate::store::kit::{Watched, submit};

/// Running and queued tasks are read by two statements. A task that is claimed between them could be in neither result.
#[test]
fn a_task_claimed_during_the_count_of_outstanding_tasks_is_counted() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut on = Watched::new(&place);
        on.write(&submit("r"));
        let (mut raw, reads) = (place.raw(), Arc::new(AtomicUsize::new(0)));
        let count = Arc::clone(&reads);
        on.conn.set_instrumentation(move |event: InstrumentationEvent<'_>| {
            if let InstrumentationEvent::StartQuery { query, .. } = event
                && query.to_string().contains("schedule_runs")
                && count.fetch_add(1, Ordering::Relaxed) == 1
            {
                raw.run("UPDATE schedule_runs SET status = 'running'");
            }
        });
        let offer = Offer::new(&[], &[], CapabilityClasses::default());
        let is_outstanding = ops::Outstanding { offer }.run(&mut on.conn).unwrap();
        assert!(is_outstanding, "{engine:?}");
        assert!(reads.load(Ordering::Relaxed) >= 2, "the task was not claimed during the count");
    }
}
