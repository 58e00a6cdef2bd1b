//! What a task costs, and the statement that makes all plain changes of a batch on PostgreSQL.

use std::cell::Cell;
use std::sync::Arc;

use diesel::connection::{InstrumentationEvent, set_default_instrumentation};
use leasehold::Cost;
use leasehold::internal::domain::ending::{EndedBy, Ending, Execution, Usage};
use leasehold::internal::domain::notification::Notify;
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::ops::{
    AttemptEnd, Claim, ClaimOutcome, Finish, Outcome, StartTask, Submit, SubmitTasks, Submitted,
};
use leasehold::internal::store::{Moment, StoredOutput};
use testkit::places::Engine;

use crate::group_commit::commits::submit;
use crate::group_commit::support::{Batch, OPERATION_TIMEOUT, TestStore};

thread_local! {
    static STATEMENTS: Cell<usize> = const { Cell::new(0) };
}

/// A store whose statements are counted, if its thread runs them.
fn counted(engine: Engine) -> Option<TestStore> {
    set_default_instrumentation(|| {
        Some(Box::new(|event: InstrumentationEvent<'_>| {
            // A store checks its server every few seconds, and whenever another store of this process reconnects.
            if let InstrumentationEvent::StartQuery { query, .. } = event
                && !query.to_string().contains("pg_is_in_recovery")
            {
                STATEMENTS.set(STATEMENTS.get() + 1);
            }
        }))
    })
    .unwrap();
    match engine {
        Engine::Sqlite => Some(TestStore::new(engine)),
        Engine::Postgres => TestStore::on_postgres(),
    }
}

fn task(id: &str) -> Arc<Submit> {
    let mut task = submit(id);
    match id {
        "notifies" => task.settings.notify = Some(Notify::to("https://example.com/hook")),
        "expired" => task.settings.when.expires = Some(1.5),
        "named" => {
            task.settings = TaskSettings { name: Some("night".into()), ..TaskSettings::default() };
            task.stdin = Some(b"words".to_vec());
        }
        _ => {}
    }
    Arc::new(task)
}

fn claim(id: &str) -> StartTask {
    StartTask(Claim {
        task_id: id.into(),
        concurrency_key: (id == "keyed").then(|| "a key".into()),
        limits: Vec::new(),
        worker_id: "w".into(),
        machine: Some("here".into()),
        lease_expires_at: Moment::FromNow(60.0),
        at: 2.0,
        transition_id: format!("{id} claimed"),
    })
}

fn end(id: &str) -> Finish {
    let exit_code = i32::from(id == "fails");
    let execution = Execution { exit_code, detail: String::new() };
    let cost = Cost { input_tokens: 7, output_tokens: 8, usd: Some(0.5), is_of_session: false };
    let usage = Usage {
        core_dumped: Some(false),
        user_seconds: Some(0.25),
        system_seconds: Some(0.5),
        max_rss_kib: Some(1024),
        leftovers: Some(2),
        cost: (id == "named").then_some(cost),
    };
    let (host, stdout, stderr) = ("here".into(), b"out\xff".to_vec(), Vec::new());
    let output = (id == "named").then_some(StoredOutput { host, stdout, stderr });
    Finish {
        attempt: Attempt { task_id: id.into(), attempt: 1 },
        owner: if id == "stolen" { "somebody else".into() } else { "w".into() },
        outcome: Outcome::Ended(Ending::from(execution)),
        end: Some(AttemptEnd { ended_by: EndedBy::Task, exit_code, usage, output }),
        at: 3.0,
        transition_id: format!("{id} ended"),
    }
}

/// Everything that the tables hold, without times of the server and numbers that it gives.
fn rows(bench: &mut TestStore) -> Vec<String> {
    let tables = [
        ("schedule_runs", "- 'lease_expires_at'"),
        ("status_transitions", ""),
        ("leasehold_tasks", ""),
        ("leasehold_attempts", ""),
        ("leasehold_outputs", ""),
        ("leasehold_events", "- 'number' - 'stamp'"),
        ("dispatch_outbox", "- 'next_attempt_at'"),
    ];
    let read = |(table, without): (&str, &str)| {
        let sql =
            format!("SELECT (to_jsonb(t) {without})::text AS value FROM {table} AS t ORDER BY 1");
        bench
            .beside
            .texts(&sql)
            .into_iter()
            .map(move |row| format!("{table}: {}", row.unwrap()))
            .collect::<Vec<_>>()
    };
    tables.into_iter().flat_map(read).collect()
}

const TASKS: [&str; 9] =
    ["plain", "named", "notifies", "keyed", "expired", "fails", "stolen", "also plain", "twice"];

#[test]
fn one_statement_writes_what_single_ones_write() {
    let Some(mut single) = TestStore::on_postgres() else { return };
    let mut together = TestStore::new(Engine::Postgres);
    for id in TASKS {
        single.store.write(&*task(id)).unwrap();
    }
    let submits = TASKS.into_iter().map(task).collect();
    let submitted = together.store.write(&SubmitTasks { submits, atomic: false }).unwrap();
    assert_eq!(submitted, TASKS.map(|_| Submitted::New));
    assert_eq!(rows(&mut together), rows(&mut single));

    let claims = TASKS.map(claim);
    let alone = claims.clone().map(|claim| single.store.write(&claim).unwrap());
    let answers = Batch::of(&claims, OPERATION_TIMEOUT).finish(&mut together.store);
    assert_eq!(answers.into_iter().map(Result::unwrap).collect::<Vec<_>>(), alone);
    assert_eq!(alone[0].0, ClaimOutcome::Won { attempt: 1 });
    assert_eq!(alone[1].1.settings.as_ref().unwrap().stdin.as_deref(), Some(&b"words"[..]));
    assert_eq!(alone[4].0, ClaimOutcome::Expired);
    assert_eq!(rows(&mut together), rows(&mut single));

    let ends = TASKS.map(end);
    let alone = ends.clone().map(|end| single.store.write(&end).unwrap());
    let answers = Batch::of(&ends, OPERATION_TIMEOUT).finish(&mut together.store);
    assert_eq!(answers.into_iter().map(Result::unwrap).collect::<Vec<_>>(), alone);
    assert_eq!(alone[0], Some(Status::Completed));
    assert_eq!((alone[5], alone[6]), (Some(Status::Failed), None));
    assert_eq!(rows(&mut together), rows(&mut single));
}

#[test]
fn sqlite_writes_the_same_for_many_tasks_as_for_single_ones() {
    let mut all = TASKS.map(task);
    for (at, task) in (0_u32..).zip(&mut all) {
        let task = Arc::get_mut(task).unwrap();
        (task.stdin, task.at) = (None, 1_798_088_327.0 + f64::from(at) * 0.1234567);
        task.settings.env.extend([("LETTER".into(), "\u{e4}\"\\\u{1f980}".into())]);
    }
    let [mut single, mut together] = [(); 2].map(|()| TestStore::new(Engine::Sqlite));
    for task in &all {
        single.store.write(&**task).unwrap();
    }
    let submits = all.to_vec();
    let submitted = together.store.write(&SubmitTasks { submits, atomic: false }).unwrap();
    assert_eq!(submitted, TASKS.map(|_| Submitted::New));
    for table in ["schedule_runs", "leasehold_tasks", "leasehold_events"] {
        let columns = format!("SELECT name AS value FROM pragma_table_info('{table}')");
        let columns: Vec<_> = single.beside.texts(&columns).into_iter().flatten().collect();
        let row = columns.iter().map(|column| format!("quote({column})")).collect::<Vec<_>>();
        let rows = format!("SELECT {} AS value FROM {table} ORDER BY 1", row.join(" || ' ' || "));
        let [one, other] = [&mut single, &mut together].map(|bench| bench.beside.texts(&rows));
        assert_eq!((one.len(), &one), (TASKS.len(), &other), "{table}");
    }
}

/// The answer to a claim may be lost after it was stored.
#[test]
fn a_claim_recognises_itself() {
    for engine in testkit::places::engines() {
        let mut bench = TestStore::new(engine);
        bench.store.write(&*task("a")).unwrap();
        let first = bench.store.write(&claim("a")).unwrap();
        assert_eq!(bench.store.write(&claim("a")).unwrap(), first);
        let mut other = claim("a");
        other.0.transition_id = "another claim of this worker".into();
        assert_eq!(bench.store.write(&other).unwrap().0, ClaimOutcome::Lost);
    }
}

#[test]
fn postgres_needs_one_statement_for_all_claims_and_completions_of_a_moment() {
    let Some(mut bench) = counted(Engine::Postgres) else { return };
    let ids: Vec<String> = (0..40).map(|n| format!("t{n}")).collect();
    let statements = |bench: &mut TestStore, work: &mut dyn FnMut(&mut TestStore)| {
        let before = STATEMENTS.get();
        work(bench);
        STATEMENTS.get() - before
    };
    let submits: Vec<_> = ids.iter().map(|id| task(id)).collect();
    let submitting = statements(&mut bench, &mut |bench| {
        let all = SubmitTasks { submits: submits.clone(), atomic: true };
        assert!(bench.store.write(&all).unwrap().iter().all(|one| *one == Submitted::New));
    });
    // The beginning of the transaction, the tasks, and the commit.
    assert_eq!(submitting, 3);
    let by_many_callers = statements(&mut bench, &mut |bench| {
        let one = |n: usize| SubmitTasks { submits: vec![task(&format!("s{n}"))], atomic: false };
        let answers = Batch::of(&(0..40).map(one).collect::<Vec<_>>(), OPERATION_TIMEOUT)
            .finish(&mut bench.store);
        assert!(answers.into_iter().all(|answer| answer.unwrap() == [Submitted::New]));
    });
    assert_eq!(by_many_callers, 3);
    let (first, second) = ids.split_at(20);
    let mut claims = |ids: &[String]| {
        let claims: Vec<_> = ids.iter().map(|id| claim(id)).collect();
        statements(&mut bench, &mut |bench| {
            let answers = Batch::of(&claims, OPERATION_TIMEOUT).finish(&mut bench.store);
            let is_won = |outcome| outcome == ClaimOutcome::Won { attempt: 1 };
            assert!(answers.into_iter().all(|answer| is_won(answer.unwrap().0)));
        })
    };
    assert_eq!(claims(first), 1);
    let mixed = statements(&mut bench, &mut |bench| {
        let mut batch = Batch::new();
        for (old, new) in first.iter().zip(second) {
            batch.add_as(end(old), OPERATION_TIMEOUT, |status| status == Some(Status::Completed));
            batch.add_as(claim(new), OPERATION_TIMEOUT, |(outcome, _)| {
                outcome == ClaimOutcome::Won { attempt: 1 }
            });
        }
        assert!(batch.finish(&mut bench.store).into_iter().all(Result::unwrap));
    });
    assert_eq!(mixed, 1);
}

/// The pages that a task costs decide how many fit into a second, with and without group commit.
#[test]
fn a_task_writes_few_pages_on_sqlite() {
    let mut bench = TestStore::new(Engine::Sqlite);
    bench.store.write(&*task("warm")).unwrap();
    let log = format!("{}-wal", bench.place.url.strip_prefix("sqlite:").unwrap());
    // Each page of the log has a header of 24 bytes.
    let pages = || std::fs::metadata(&log).unwrap().len() / (4096 + 24);
    let mut costs = Vec::new();
    let mut cost = |bench: &mut TestStore, work: &dyn Fn(&mut TestStore)| {
        let before = pages();
        work(bench);
        costs.push(pages() - before);
    };
    cost(&mut bench, &|bench| drop(bench.store.write(&*task("a")).unwrap()));
    cost(&mut bench, &|bench| drop(bench.store.write(&claim("a")).unwrap()));
    cost(&mut bench, &|bench| {
        assert_eq!(bench.store.write(&end("a")).unwrap(), Some(Status::Completed));
    });
    assert_eq!(costs, [8, 10, 9]);
}
