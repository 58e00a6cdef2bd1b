//! SchedulerActor alone.

use std::sync::atomic::Ordering;

use super::stage::{Inbox, Stage, alone, alone_with, probe};
use crate::actors::scheduler::SchedulerActor;
use crate::actors::state::Ticked;
use crate::actors::worker::Tick;

fn start(stage: &Stage) -> Inbox<Tick> {
    let (worker, ticks) = probe::<Tick>(|| Ok(Ticked::default()));
    stage.start(|state, watch| SchedulerActor::new(state, worker, watch));
    ticks
}

/// Returns the number of ticks within `seconds`, and whether they have to read the store.
async fn ticks_within(stage: &Stage, ticks: &Inbox<Tick>, seconds: f64) -> (usize, bool) {
    stage.pass(seconds).await;
    (ticks.take().len(), stage.state.services.due.must_look.swap(false, Ordering::Relaxed))
}

#[test]
fn there_is_a_tick_at_the_start_and_every_thirty_seconds() {
    alone(async |stage| {
        let ticks = start(stage);
        assert_eq!(ticks_within(stage, &ticks, 0.0).await.0, 1);
        for _ in 0..2 {
            assert_eq!(ticks_within(stage, &ticks, 29.0).await, (0, false));
            assert_eq!(ticks_within(stage, &ticks, 1.0).await, (1, true));
        }
    });
}

#[test]
fn a_free_slot_or_a_changed_store_causes_a_tick_at_once() {
    alone(async |stage| {
        let (ticks, due) = (start(stage), &stage.state.services.due);
        ticks_within(stage, &ticks, 0.0).await;
        due.fill();
        assert_eq!(ticks_within(stage, &ticks, 0.0).await, (1, false));
        due.store_changed();
        assert_eq!(ticks_within(stage, &ticks, 0.0).await, (1, true));
    });
}

#[test]
fn a_host_that_sends_its_own_ticks_gets_no_others() {
    alone_with(
        |config| config.own_ticks = false,
        async |stage| {
            let ticks = start(stage);
            stage.state.services.due.wake();
            assert_eq!(ticks_within(stage, &ticks, 60.0).await.0, 0);
        },
    );
}
