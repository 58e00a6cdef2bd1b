//! Schedules under a clock that jumps, sleeps and changes for the summer.

use std::time::Duration;

use super::support::{NOW, Plan, TestRuntime, wait};
use crate::domain::missed::MissedCause;
use crate::domain::schedule::Overlap;
use crate::store::Schedule;
use crate::store::ops::list_tasks;
use crate::{NewSchedule, NewTask};

const HOUR: f64 = 3600.0;
/// The last full hour before [`NOW`].
const FULL: f64 = 1_699_999_200.0;

/// A runtime at `at`, and a schedule in it.
fn scheduled(at: f64, cron: &str, change: impl FnOnce(&mut NewSchedule)) -> TestRuntime {
    let bench = TestRuntime::with(
        |config| {
            config.own_ticks = false;
            // A renewal would also notice a cancel, but late.
            config.queue.lease_ttl = HOUR;
        },
        None,
    );
    bench.clock.advance(at - NOW);
    let mut schedule = NewSchedule { zone: "UTC".into(), ..NewSchedule::new("s", cron) };
    change(&mut schedule);
    wait(bench.runtime.handle().queue().add_schedule(schedule, NewTask::new("agent"))).unwrap();
    bench
}

/// Ticks twice, as two workers may at the same moment. Returns how many tasks there are.
fn tick(bench: &TestRuntime) -> usize {
    wait(bench.runtime.handle().tick()).unwrap();
    wait(bench.runtime.handle().tick()).unwrap();
    bench.read(list_tasks(Vec::new(), 1000)).len()
}

fn schedule(bench: &TestRuntime) -> Schedule {
    wait(bench.runtime.handle().queue().schedule("s")).unwrap()
}

#[test]
fn a_firing_happens_once_however_the_clock_jumps() {
    let bench = scheduled(FULL + 60.0, "0 * * * *", |_| {});
    assert_eq!(tick(&bench), 0);
    bench.clock.advance(HOUR - 60.0);
    assert_eq!(tick(&bench), 1);
    // The clock goes back by half an hour, and the same hour comes again.
    bench.clock.set(-0.5 * HOUR);
    assert_eq!(tick(&bench), 1);
    bench.clock.advance(0.5 * HOUR);
    assert_eq!(tick(&bench), 1);
    bench.clock.advance(HOUR);
    assert_eq!(tick(&bench), 2);
    // For a moment the clock is a month ahead. Then the schedule goes on as before.
    bench.clock.set(720.0 * HOUR);
    assert_eq!(tick(&bench), 3);
    bench.clock.set(-720.0 * HOUR);
    assert_eq!(tick(&bench), 3);
    bench.clock.advance(HOUR);
    assert_eq!(tick(&bench), 4);
}

#[test]
fn after_a_sleep_the_last_firing_is_made_up_for_if_it_is_recent() {
    let slept = |catch_up: u64| {
        let catch_up = Duration::from_secs(catch_up);
        let bench = scheduled(FULL, "0 * * * *", |schedule| schedule.catch_up = catch_up);
        bench.clock.advance(9.5 * HOUR);
        let count = tick(&bench);
        (count, schedule(&bench))
    };
    let (count, schedule) = slept(3600);
    assert_eq!(
        (count, schedule.fired_at, schedule.next_at),
        (1, Some(FULL + 9.0 * HOUR), FULL + 10.0 * HOUR)
    );
    let (count, schedule) = slept(600);
    assert_eq!((count, schedule.next_at), (0, FULL + 10.0 * HOUR));
    assert_eq!(schedule.note.as_deref(), Some("no worker was running at 2023-11-15 07:00 UTC"));
}

/// In Berlin, 2:00 to 3:00 is missing on 29 March 2026 and comes twice on 25 October.
#[test]
fn on_the_nights_of_the_clock_each_firing_happens_once() {
    const SPRING: f64 = 1_774_738_800.0;
    const AUTUMN: f64 = 1_792_879_200.0;
    for (evening, cron, expected) in [
        (SPRING, "30 2 * * *", 1),
        (AUTUMN, "30 2 * * *", 1),
        // From 0:00 to 6:00 there are five hours, and seven.
        (SPRING, "30 * * * *", 5),
        (AUTUMN, "30 * * * *", 7),
    ] {
        let bench = scheduled(evening, cron, |schedule| schedule.zone = "Europe/Berlin".into());
        for _ in 0..expected.max(5) * 4 {
            bench.clock.advance(HOUR / 4.0);
            tick(&bench);
        }
        assert_eq!(tick(&bench), expected, "{cron} after {evening}");
    }
}

#[test]
fn a_firing_can_skip_follow_or_replace_the_last_task() {
    for (overlap, expected) in [
        (Overlap::Skip, vec!["running"]),
        (Overlap::Queue, vec!["running", "waiting_dependency"]),
        (Overlap::Replace, vec!["cancelled", "running"]),
    ] {
        let bench = scheduled(FULL, "0 * * * *", |schedule| schedule.overlap = overlap);
        bench.tasks.plan("agent", Plan::Wait);
        for _ in 0..2 {
            // The lease of the first task lives on.
            bench.clock.set(HOUR);
            tick(&bench);
        }
        testkit::polling::until(|| {
            wait(bench.runtime.handle().tick()).unwrap();
            let tasks = bench.read(list_tasks(Vec::new(), 10));
            let statuses: Vec<_> = tasks.iter().map(|task| task.status.as_str()).collect();
            testkit::polling::check(statuses == expected, format!("{overlap:?}: {statuses:?}"))
        });
        let note = schedule(&bench).note;
        assert_eq!(
            note.is_some_and(|note| note.contains("was still running")),
            overlap == Overlap::Skip
        );
    }
}

#[test]
fn jitter_delays_the_start_but_not_the_firing() {
    let jitter = Duration::from_secs(600);
    let bench = scheduled(FULL, "0 * * * *", |schedule| schedule.jitter = jitter);
    bench.clock.advance(HOUR);
    assert_eq!(tick(&bench), 1);
    bench.clock.advance(600.0);
    tick(&bench);
    let task = bench.read(list_tasks(Vec::new(), 1)).remove(0);
    bench.until(&task.id, "completed");
}

#[test]
fn a_queue_of_firings_has_an_end() {
    let bench = scheduled(FULL, "0 * * * *", |schedule| schedule.overlap = Overlap::Queue);
    bench.tasks.plan("agent", Plan::Wait);
    for _ in 0..103 {
        bench.clock.set(HOUR);
        tick(&bench);
    }
    assert_eq!(tick(&bench), 100);
    assert_eq!(schedule(&bench).note.as_deref(), Some("100 of its tasks have not ended"));
}

/// The cause, the count and the last hour of each entry.
fn missed(bench: &TestRuntime, since: f64) -> Vec<(MissedCause, usize, f64)> {
    let missed = wait(bench.runtime.handle().queue().missed_runs(since)).unwrap();
    missed.iter().map(|runs| (runs.cause, runs.count, (runs.last_at - FULL) / HOUR)).collect()
}

#[test]
fn runs_without_a_worker_stay_missed_after_later_ones_succeed() {
    // The last of the nine times is half an hour late.
    for (catch_up, count) in [(600, 9), (3600, 8)] {
        let catch_up = Duration::from_secs(catch_up);
        let bench = scheduled(FULL, "0 * * * *", |schedule| {
            (schedule.catch_up, schedule.overlap) = (catch_up, Overlap::Queue);
        });
        bench.clock.advance(9.5 * HOUR);
        assert_eq!(missed(&bench, FULL), [(MissedCause::Overdue, 9, 9.0)]);
        tick(&bench);
        bench.clock.advance(0.5 * HOUR);
        tick(&bench);
        assert_eq!(schedule(&bench).note, None);
        assert_eq!(missed(&bench, FULL), [(MissedCause::NoWorker, count, count as f64)]);
        assert_eq!(
            missed(&bench, FULL + 5.5 * HOUR),
            [(MissedCause::NoWorker, count - 5, count as f64)]
        );
        assert_eq!(missed(&bench, FULL + 9.5 * HOUR), []);
    }
}

#[test]
fn skipped_runs_are_missed_but_not_those_of_a_pause() {
    let bench = scheduled(FULL, "0 * * * *", |_| {});
    bench.tasks.plan("agent", Plan::Wait);
    for _ in 0..3 {
        bench.clock.set(HOUR);
        tick(&bench);
    }
    let handle = bench.runtime.handle();
    wait(handle.queue().run_schedule("s")).unwrap();
    wait(handle.queue().pause_schedule("s")).unwrap();
    bench.clock.set(5.0 * HOUR);
    assert_eq!(missed(&bench, FULL), [(MissedCause::Overlap, 2, 3.0)]);
}
