//! Guardians leak no process, thread or descriptor.

use std::time::{Duration, Instant};

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::process::direct::Running;

use super::support::*;

#[test]
fn five_hundred_tasks_leak_nothing() {
    alone(|| {
        local(async {
            let slot = tempfile::tempdir().unwrap();
            let spent = std::cell::Cell::new([Duration::ZERO; 4]);
            let one_task = async |attempt: i64| {
                let begin = Instant::now();
                let dir = leasehold::internal::guardian::AttemptDir::create(
                    slot.path(),
                    "run-1",
                    attempt,
                    1 << 20,
                );
                let dir = dir.unwrap();
                let created = Instant::now();
                let spec = spec(command(["true"]));
                let mut guardian = start_with(server(), &dir, &spec).await.unwrap();
                let started = Instant::now();
                let record = record(left(&mut guardian).await);
                let exited = Instant::now();
                assert_eq!(record.end.code(), 0);
                dir.remove().unwrap();
                let mut all = spent.get();
                let steps =
                    [created - begin, started - created, exited - started, exited.elapsed()];
                for (sum, step) in all.iter_mut().zip(steps) {
                    *sum += step;
                }
                spent.set(all);
            };
            one_task(0).await;
            let before = held_without_children().await;
            let begin = Instant::now();
            for attempt in 1..=500 {
                one_task(attempt).await;
            }
            let under_guardians = begin.elapsed();
            held_again(&before).await;
            assert_eq!(std::fs::read_dir(slot.path().join("runs")).unwrap().count(), 0);

            let begin = Instant::now();
            for _ in 0..500 {
                let mut running = Running::spawn(&command(["true"]), Vec::new()).unwrap();
                running.wait().await;
            }
            println!(
                "500 tasks, one after the other: {under_guardians:?}; as direct children {:?}",
                begin.elapsed()
            );
            println!("to create the directory, start, end, remove: {:?}", spent.get());
        });
    });
}

#[test]
fn fifty_tasks_at_once_need_one_descriptor_each_and_leak_nothing() {
    alone(|| {
        local(async {
            run(&place(), "exit 0").await;
            let before = held_without_children().await;
            let mut all = Vec::new();
            let begin = Instant::now();
            for _ in 0..50 {
                let place = place();
                let guardian = start(&place, &sh(&place, "exec sleep 300")).await;
                all.push((place, guardian));
            }
            println!("50 tasks started in {:?}", begin.elapsed());
            assert_eq!(count("task"), before.1, "no thread for each task");
            assert_eq!(count("fd"), before.0 + 50);
            for (_, guardian) in &all {
                guardian.stop(Duration::from_secs(60), EndedBy::Stop).unwrap();
            }
            for (_, guardian) in &mut all {
                assert_eq!(record(guardian.exited().await).end.code(), -15);
            }
            drop(all);
            held_again(&before).await;
        });
    });
}

#[test]
fn failed_dropped_and_killed_tasks_leak_nothing() {
    alone(|| {
        local(async {
            run(&place(), "exit 0").await;
            let before = held_without_children().await;
            for _ in 0..20 {
                let place = place();
                assert!(try_start(&place, &spec(command(["/nowhere/program"]))).await.is_err());
                assert!(try_start(&place, &spec(command(["true", "a\0"]))).await.is_err());
                let mut limited = spec(command(["true"]));
                limited.limits.open_files = Some(1 << 40);
                assert!(try_start(&place, &limited).await.is_err());
                let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
                signal(guardian_pid(&guardian), rustix::process::Signal::KILL);
                guardian.exited().await;
            }
            held_again(&before).await;
            for _ in 0..20 {
                let place = place();
                let guardian = start(&place, &sh(&place, "exit 0")).await;
                drop(guardian);
                written_record(&place.dir).await;
            }
            held_again(&before).await;
        });
    });
}
