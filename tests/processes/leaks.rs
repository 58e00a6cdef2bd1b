//! Tasks leak no process, thread or descriptor.

use std::time::Duration;

use leasehold::internal::process::direct::{Running, run_to_end};

use super::support::*;

#[test]
fn five_hundred_tasks_leak_nothing() {
    alone(|| {
        local(async {
            let mut first = Running::spawn(&command(["true"]), Vec::new()).unwrap();
            first.wait().await;
            let before = held();
            let begin = std::time::Instant::now();
            for _ in 0..500 {
                let mut running = Running::spawn(&command(["true"]), Vec::new()).unwrap();
                assert_eq!(running.wait().await.end.code(), 0);
            }
            println!("500 tasks, one after the other: {:?}", begin.elapsed());
            assert_eq!(held(), before);
        });
    });
}

#[test]
fn a_hundred_tasks_at_once_need_no_threads_and_leak_nothing() {
    alone(|| {
        local(async {
            let mut first = Running::spawn(&command(["true"]), Vec::new()).unwrap();
            first.wait().await;
            let before = held();
            let mut all: Vec<Running> = (0..100)
                .map(|_| Running::spawn(&sh("echo x; exec sleep 99"), Vec::new()).unwrap())
                .collect();
            assert_eq!(count("task"), before.1, "no thread for each task");
            assert_eq!(count("fd"), before.0 + 300, "two pipes and one process descriptor each");
            for running in &all {
                assert!(running.stopper().terminate(Duration::from_secs(60)));
            }
            for running in &mut all {
                assert_eq!(running.wait().await.end.code(), -15);
            }
            assert_eq!(held(), before);
        });
    });
}

#[test]
fn dropped_and_failed_tasks_leak_nothing() {
    alone(|| {
        local(async {
            let mut first = Running::spawn(&command(["true"]), Vec::new()).unwrap();
            first.wait().await;
            let before = held();
            for _ in 0..50 {
                drop(Running::spawn(&sh("sleep 99 & wait"), Vec::new()).unwrap());
                assert!(Running::spawn(&command(["/nowhere/program"]), Vec::new()).is_err());
                assert!(Running::spawn(&command(["true", "a\0"]), Vec::new()).is_err());
            }
            until_async(|| {
                let now = held();
                check(now == before, format!("{now:?}, before: {before:?}"))
            })
            .await;
        });
        let before = held();
        for _ in 0..20 {
            assert_eq!(run_to_end(&command(["true"])).unwrap().end.code(), 0);
        }
        assert_eq!(held(), before, "run_to_end leaves its async runtime behind");
    });
}
