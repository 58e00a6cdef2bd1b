//! The connection is lost during COMMIT. The writer then checks in the store whether the batch was committed.

use leasehold::Config;
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::{TaskApplication, TaskSpec};
use leasehold::internal::domain::transition::{
    Patch, Precondition, Principal, Transition, TransitionResult,
};
use leasehold::internal::store::ops::{ChangeStatus, Claim, ClaimOutcome, Renew, Submit};
use leasehold::internal::store::{Operation, StoreError};

use crate::group_commit::operation::{Behaviour, Op, Outcome};
use crate::group_commit::proxy::{Cut, Proxy};
use crate::group_commit::support::{
    Answer, Batch, OPERATION_TIMEOUT, TestStore, all_done, five_writes, open,
};
use testkit::processes::unhurried;

/// A store whose writer connects through a proxy.
fn bench() -> Option<(TestStore, Proxy)> {
    let mut bench = TestStore::on_postgres()?;
    let proxy = Proxy::to(&bench.place.url);
    bench.store = open(&proxy.url);
    Some((bench, proxy))
}

fn unknown<T>(answer: &Answer<T>) -> bool {
    matches!(answer, Err(StoreError::OutcomeUnknown { .. }))
}

#[test]
fn a_commit_whose_answer_was_lost_is_reported_as_done() {
    let Some((mut bench, proxy)) = bench() else { return };
    for count in [5, 1] {
        proxy.cut(Cut::After);
        let answers = bench.run(&five_writes(&format!("after-{count}"))[..count]);
        assert!(proxy.has_cut());
        assert!(all_done(&answers), "{answers:?}");
    }
    bench.assert_works("after");
}

#[test]
fn a_commit_that_never_reached_the_server_is_not_reported_as_done() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        for count in [5, 1] {
            proxy.cut(Cut::Before);
            let answers = bench.run_whole(&five_writes(&format!("before-{count}"))[..count]);
            assert!(proxy.has_cut());
            assert!(answers.iter().all(unknown), "{answers:?}");
        }
        bench.assert_works("after");
    });
}

#[test]
fn a_single_write_whose_answer_was_lost_is_looked_up_too() {
    let Some((mut bench, proxy)) = bench() else { return };
    proxy.cut(Cut::After);
    let answer = bench.store.write(&Op::write("stored"));
    assert!(matches!(answer, Ok(Outcome::Done)), "{answer:?}");
    proxy.cut(Cut::Before);
    assert!(unknown(&bench.store.write(&Op::write("lost"))));
    assert_eq!(bench.stored().into_iter().collect::<Vec<_>>(), ["stored"]);
}

#[test]
fn a_lost_commit_without_evidence_is_unknown() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        let mut ops = five_writes("silent");
        ops.iter_mut().for_each(|op| op.has_evidence = false);
        for cut in [Cut::After, Cut::Before] {
            bench.beside.run("DELETE FROM status_transitions");
            proxy.cut(cut);
            let answers = Batch::of(&ops, OPERATION_TIMEOUT).finish_whole(&mut bench.store);
            assert!(answers.iter().all(unknown), "{answers:?}");
            assert_eq!(bench.stored().len(), if cut == Cut::After { 5 } else { 0 });
        }
    });
}

#[test]
fn a_lost_commit_is_unknown_while_the_server_is_unreachable() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        proxy.cut(Cut::AfterForGood);
        let batch = Batch::of(&five_writes("gone"), OPERATION_TIMEOUT);
        let answers = batch.finish_whole(&mut bench.store);
        assert!(answers.iter().all(unknown), "{answers:?}");
        let answer = bench.store.write(&Op::write("meanwhile"));
        assert!(matches!(answer, Err(StoreError::Unreachable { .. })), "{answer:?}");
        proxy.cut(Cut::No);
        bench.assert_works("after");
    });
}

#[test]
fn the_evidence_of_one_operation_proves_the_commit_of_its_whole_batch() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        for position in 0..5 {
            let mut ops = five_writes(&format!("one-{position}"));
            for (i, op) in ops.iter_mut().enumerate() {
                op.has_evidence = i == position;
            }
            proxy.cut(Cut::After);
            let answers = bench.run_whole(&ops);
            assert!(all_done(&answers), "at {position}: {answers:?}");
        }
    });
}

#[test]
fn operations_that_a_lost_batch_did_not_reach_are_done_afterwards() {
    let Some((mut bench, proxy)) = bench() else { return };
    for cut in [Cut::After, Cut::Before] {
        let mut ops = five_writes(&format!("{cut:?}"));
        ops[0].behaviour = Behaviour::Sleep(70);
        proxy.cut(cut);
        let answers = bench.run(&ops);
        assert!(proxy.has_cut());
        let (reached, left) = answers.split_at(1);
        let expected =
            if cut == Cut::After { all_done(reached) } else { reached.iter().all(unknown) };
        assert!(expected, "{cut:?}: {reached:?}");
        assert!(all_done(left), "{cut:?}: {left:?}");
    }
}

pub(crate) fn submit(id: &str) -> Submit {
    let spec =
        TaskSpec::check(&TaskApplication::new("agent", "host"), &Config::adr0071().submit_rules());
    Submit {
        spec: spec.unwrap(),
        settings: TaskSettings::default(),
        stdin: None,
        after: Vec::new(),
        id: id.into(),
        at: 1.0,
        transition_id: format!("{id} waits"),
    }
}

fn claim(id: &str, worker: &str) -> Claim {
    Claim {
        task_id: id.into(),
        concurrency_key: None,
        limits: Vec::new(),
        worker_id: worker.into(),
        machine: None,
        lease_expires_at: 1e9.into(),
        at: 2.0,
        transition_id: format!("{id} claimed by {worker}"),
    }
}

fn complete(id: &str) -> ChangeStatus {
    let transition = Transition {
        id: id.into(),
        from: Some(Status::Running.as_str().into()),
        to: Status::Completed,
        reason: Reason::new(ReasonCode::COMPLETED, "done"),
        principal: Principal::system("test"),
        guard: Precondition::default(),
        patch: Patch::default(),
        idempotency_key: None,
    };
    ChangeStatus {
        transition,
        exit: None,
        key: None,
        asks_event: false,
        at: 3.0,
        transition_id: format!("{id} completed"),
    }
}

fn add<O>(batch: &mut Batch<String>, op: O)
where
    O: Operation + Send + 'static,
    O::Output: std::fmt::Debug + Send,
{
    batch.add_as(op, OPERATION_TIMEOUT, |output| format!("{output:?}"));
}

fn is_there(bench: &mut TestStore, table: &str, id: &str) -> bool {
    let sql = format!("SELECT id AS value FROM {table} WHERE id = '{id}'");
    !bench.beside.texts(&sql).is_empty()
}

#[test]
fn a_lost_claim_is_no_evidence_against_its_batch() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        bench.store.write(&submit("a")).unwrap();
        bench.store.write(&claim("a", "first")).unwrap();
        let mut batch = Batch::new();
        add(&mut batch, claim("a", "second"));
        let (owner, lease_expires_at) = ("first".into(), 2e9.into());
        add(&mut batch, Renew { owner, attempts: Vec::new(), lease_expires_at });
        let id = "b".to_owned();
        add(&mut batch, submit(&id));
        proxy.cut(Cut::After);
        let answers = batch.finish_whole(&mut bench.store);
        let texts: Vec<&str> = answers.iter().map(|answer| answer.as_deref().unwrap()).collect();
        assert_eq!(texts, [&*format!("{:?}", ClaimOutcome::Lost), "{}", "New"]);
        assert!(is_there(&mut bench, "schedule_runs", &id));
        assert!(!is_there(&mut bench, "status_transitions", "a claimed by second"));
    });
}

/// An outcome whose answer was lost is sent again with the same transition id. The stored transition proves the first
/// batch, and says nothing about the second one.
#[test]
fn a_transition_of_an_earlier_batch_is_no_evidence_for_a_later_one() {
    unhurried(|| {
        let Some((mut bench, proxy)) = bench() else { return };
        for (id, neighbour) in [("a", "b"), ("x", "y")] {
            bench.store.write(&submit(id)).unwrap();
            bench.store.write(&claim(id, "w")).unwrap();
            let applied = bench.store.write(&complete(id)).unwrap();
            assert!(matches!(applied, Ok(TransitionResult::Applied { .. })), "{applied:?}");
            let mut batch = Batch::new();
            add(&mut batch, complete(id));
            add(&mut batch, submit(neighbour));
            proxy.cut(Cut::Before);
            let answers = batch.finish_whole(&mut bench.store);
            assert!(answers.iter().all(unknown), "{answers:?}");
            assert!(!is_there(&mut bench, "schedule_runs", neighbour));
        }
    });
}
