//! Steps of workflows and reports of workers: who may write them, and when they are removed.

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::ops;
use leasehold::internal::store::ops::{StepRecord, StoreSteps, list_steps};
use testkit::places::{Db, Place, engines};

use crate::store::kit::{claim, submit};

/// An attempt of the task `r`.
fn attempt(attempt: i32) -> Attempt {
    Attempt { task_id: "r".into(), attempt }
}

fn step(step: i32, exit_code: Option<i32>) -> StepRecord {
    StepRecord {
        step,
        name: Some(format!("s{step}")),
        kind: "command".into(),
        begun_at: 5.0,
        ended_at: exit_code.map(|_| 5.0),
        exit_code,
        problem: None,
    }
}

/// The number, attempt and exit code of each stored step.
fn stored(queue: &mut Db) -> Vec<(i32, i32, Option<i32>)> {
    let rows = queue.read(&list_steps("r".into())).unwrap();
    rows.into_iter().map(|row| (row.step, row.attempt, row.exit_code)).collect()
}

#[test]
fn only_the_current_attempt_records_steps() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        let mut store = crate::store::kit::store(&place);
        let mut record =
            |number, steps| store.write(&StoreSteps { attempt: attempt(number), steps }).unwrap();
        let mut write = crate::store::kit::store(&place);
        write.write(&submit("r")).unwrap();
        assert!(!record(0, vec![step(1, None)]), "the task is queued");
        write.write(&claim("r", None, "w", "f1")).unwrap();
        assert!(!record(2, vec![step(1, None)]), "there is no second attempt yet");
        assert!(record(1, vec![step(1, None)]));
        assert!(
            record(1, vec![step(1, Some(0)), step(2, None)]),
            "one step ends and the next begins"
        );
        // A repetition changes nothing. It happens after a lost answer.
        assert!(record(1, vec![step(1, Some(0)), step(2, None)]));
        assert_eq!(stored(&mut queue), [(1, 1, Some(0)), (2, 1, None)]);

        // Another worker adopts the task. The attempt stays the same.
        place.raw().run("UPDATE schedule_runs SET leased_by = 'w1'");
        assert!(record(1, vec![step(2, Some(7))]));
        let requeue = ops::Finish {
            attempt: attempt(1),
            owner: "w1".into(),
            outcome: ops::Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, "")),
            end: None,
            at: 6.0,
            transition_id: "f2".into(),
        };
        assert_eq!(write.write(&requeue).unwrap(), Some(Status::Queued));
        assert!(!record(1, vec![step(2, Some(0)), step(3, None)]), "the task is queued again");
        write.write(&claim("r", None, "w2", "f3")).unwrap();
        assert!(!record(1, vec![step(2, Some(0)), step(3, None)]), "the second attempt is running");
        assert_eq!(stored(&mut queue), [(1, 1, Some(0)), (2, 1, Some(7))]);
        assert!(record(2, vec![step(2, None)]));
        assert_eq!(stored(&mut queue), [(1, 1, Some(0)), (2, 2, None)]);

        // Pruning a task prunes its steps.
        place.raw().run("DELETE FROM schedule_runs WHERE id = 'r'");
        assert_eq!(stored(&mut queue), []);
    }
}

#[test]
fn a_report_is_removed_with_its_worker() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = crate::store::kit::store(&place);
        let heartbeat = |trouble: &str| ops::Heartbeat {
            worker_id: "w".into(),
            capabilities: vec![],
            targets: vec![],
            report: Some(ops::WorkerReport {
                trouble: Some(trouble.into()),
                ..ops::WorkerReport::default()
            }),
            at: 1.0,
        };
        store.write(&heartbeat("disk full")).unwrap();
        store.write(&heartbeat("no memory")).unwrap();
        let all = store.read(&ops::list_reports()).unwrap();
        assert_eq!(all.len(), 1);
        assert_eq!(all[0].1.trouble.as_deref(), Some("no memory"));
        assert_eq!(store.write(&ops::ForgetWorkers { unseen_since: 2.0 }).unwrap(), 1);
        assert_eq!(store.read(&ops::list_reports()).unwrap(), []);
    }
}
