//! Many tasks in one submit: each on its own (`submit_all`), or all or none (`submit_together`).

use std::sync::{Arc, Mutex};

use leasehold::NewTask;
use leasehold::internal::StateDbExt;
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::{Config, Error};
use serde_json::json;
use testkit::places::{Db, Engine, Place, engines};

use crate::store::kit::count;
use crate::store::opening_postgres::on_postgres;

fn task(n: usize) -> NewTask {
    let mut app = TaskApplication::new("agent", "host");
    app.args.insert("n".into(), json!(n).into());
    app.into()
}

fn keyed(key: &str, n: usize) -> NewTask {
    let mut task = task(n);
    task.app.idempotency_key = Some(key.into());
    task
}

/// A queue, and the list of its writes.
fn queue(place: &Place) -> (Db, Arc<Mutex<Vec<&'static str>>>) {
    let mut queue = Db::open(&place.url, Config::default()).unwrap();
    let writes: Arc<Mutex<Vec<&'static str>>> = Arc::default();
    let recorded = Arc::clone(&writes);
    queue.set_test_hook(Arc::new(move |name, _| recorded.lock().unwrap().push(name)));
    (queue, writes)
}

fn args_of(queue: &mut Db, id: &str) -> String {
    queue.run(id).unwrap().action_args.0
}

#[test]
fn answers_are_in_the_order_of_tasks_and_a_thousand_tasks_share_a_transaction() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut queue, writes) = queue(&place);
        let mut tasks: Vec<NewTask> = (0..2000).map(task).collect();
        for bad in [0, 999, 1500, 1999] {
            tasks[bad].app.action_kind = "poem".into();
        }
        tasks[7].settings.timeout = Some(-1.0);
        tasks[8].stdin = Some(b"input".to_vec());
        tasks[9].settings.when.not_before = Some(1e12);
        let answers = queue.submit_all(&tasks);
        // The first transaction has only 250.
        assert_eq!(*writes.lock().unwrap(), ["submit tasks"; 3]);
        assert_eq!(answers.len(), tasks.len());
        for (n, answer) in answers.iter().enumerate() {
            match answer {
                Ok(id) if n % 100 == 50 => {
                    assert_eq!(args_of(&mut queue, id), format!("{{\"n\": {n}}}"));
                }
                Ok(_) => {}
                Err(error) => assert!([0, 7, 999, 1500, 1999].contains(&n), "{n}: {error}"),
            }
        }
        assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 1995);
        assert_eq!(answers[7].as_ref().unwrap_err().code(), "timeout");
        let waits = queue.run(answers[9].as_ref().unwrap()).unwrap();
        assert_eq!(waits.status, "waiting_dependency");
        let mut raw = place.raw();
        assert_eq!(count(&mut raw, "schedule_runs"), 1995);
        assert_eq!(count(&mut raw, "leasehold_tasks WHERE stdin IS NOT NULL"), 1);
        assert!(queue.submit_all(&[]).is_empty());
    }
}

#[test]
fn a_task_is_stored_the_same_alone_and_among_others() {
    const ROW: &str = "SELECT '|' || action_args || '|' || required_capabilities || '|' || coalesce(library_ref, 'none') || '|'
        || settings || '|' || coalesce(variables || '', 'none') || '|' || name || '|' || expires_at AS value
        FROM schedule_runs JOIN leasehold_tasks ON task_id = id";
    for engine in engines() {
        let place = Place::with_store(engine);
        let (queue, _) = queue(&place);
        let (plain, mut awkward) = (task(1), task(2));
        let text = "\"é\\ 🙂\n'; -- \\u0041";
        awkward.app.args.insert("text".into(), json!([text, "\0", 0.1, 1e300]).into());
        awkward.app.library_ref = Some(text.into());
        awkward.settings.env.insert("VALUE".into(), text.into());
        // A typed value would get a different salt in each task.
        awkward.settings.mark_copied(["VALUE"]);
        let mut tasks = [plain, awkward];
        for task in &mut tasks {
            task.settings.name = Some("same".into());
            task.settings.when.expires = Some(4e9 + 0.125);
        }
        // One NULL would make both sides NULL, and so equal.
        let row =
            |id: &String| place.raw().texts(&format!("{ROW} WHERE id = '{id}'")).remove(0).unwrap();
        for (task, id) in tasks.iter().zip(queue.submit_together(&tasks).unwrap()) {
            let alone = queue.submit_together(std::slice::from_ref(task)).unwrap();
            assert_eq!(row(&id), row(&alone[0]));
        }
    }
}

#[test]
fn an_idempotency_key_repeated_in_a_batch_stores_one_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut queue, _) = queue(&place);
        let before = queue.submit_task(&keyed("old", 1).app).unwrap();
        let tasks = [
            keyed("a", 1),
            keyed("a", 1),
            keyed("a", 2),
            keyed("old", 1),
            keyed("old", 2),
            task(3),
        ];
        let answers = queue.submit_all(&tasks);
        let first = answers[0].as_ref().unwrap();
        assert_eq!(answers[1].as_ref().unwrap(), first);
        assert_eq!(answers[3].as_ref().unwrap(), &before);
        for (index, existing) in [(2, first), (4, &before)] {
            match &answers[index] {
                Err(Error::KeyTaken { existing: named, .. }) => assert_eq!(named, existing),
                other => panic!("{other:?}"),
            }
        }
        assert_eq!(count(&mut place.raw(), "schedule_runs"), 3);
        // A queue without idempotency keys refuses such a task, as in a single submit.
        let plain = Db::open(&place.url, Config::adr0071()).unwrap();
        let answers = plain.submit_all(&[keyed("b", 1), task(1)]);
        assert_eq!(answers[0].as_ref().unwrap_err().code(), "idempotency_key");
        assert!(answers[1].is_ok());
    }
}

#[test]
fn submit_together_writes_nothing_when_one_task_is_refused() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut queue, writes) = queue(&place);
        let before = queue.submit_task(&keyed("old", 1).app).unwrap();
        queue.submit_task(&keyed("older", 1).app).unwrap();
        writes.lock().unwrap().clear();
        let refused = |queue: &mut Db, tasks: &[NewTask]| match queue.submit_together(tasks) {
            Err(Error::Batch { refused, of }) => {
                assert_eq!(of, tasks.len());
                refused.into_iter().map(|(index, error)| (index, error.code())).collect::<Vec<_>>()
            }
            other => panic!("{other:?}"),
        };
        let mut poem = task(1);
        poem.app.action_kind = "poem".into();
        let tasks = [task(1), poem, keyed("a", 1), keyed("a", 2)];
        assert_eq!(refused(&mut queue, &tasks), [(1, "action_kind"), (3, "idempotency_conflict")]);
        let too_many = vec![task(1); 10_001];
        assert_eq!(queue.submit_together(&too_many).unwrap_err().code(), "argument");
        assert!(
            writes.lock().unwrap().is_empty(),
            "these tasks are refused before the first write"
        );
        let tasks = [keyed("a", 1), keyed("old", 2), keyed("b", 1), keyed("older", 2)];
        let conflicts = [(1, "idempotency_conflict"), (3, "idempotency_conflict")];
        assert_eq!(refused(&mut queue, &tasks), conflicts);
        let mut raw = place.raw();
        assert_eq!(count(&mut raw, "schedule_runs"), 2);
        assert_eq!(count(&mut raw, "leasehold_keys"), 2);

        let tasks = [keyed("a", 2), keyed("old", 1), task(9), keyed("a", 2)];
        let ids = queue.submit_together(&tasks).unwrap();
        assert_eq!((&ids[1], &ids[3]), (&before, &ids[0]));
        assert_eq!(args_of(&mut queue, &ids[2]), "{\"n\": 9}");
        assert_eq!(count(&mut raw, "schedule_runs"), 4);
        assert_eq!(queue.submit_together(&[]).unwrap(), Vec::<String>::new());
    }
}

#[test]
fn a_task_that_the_database_refuses_does_not_affect_the_others() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (queue, _) = queue(&place);
        place.poison();
        let mut tasks = vec![keyed("a", 1), keyed("b", 2), keyed("c", 3)];
        tasks[1].app.args.insert("poison".into(), json!(1).into());
        let answers = queue.submit_all(&tasks);
        assert!(answers[0].is_ok() && answers[2].is_ok(), "{answers:?}");
        assert_eq!(answers[1].as_ref().unwrap_err().code(), "store_sql");
        let mut raw = place.raw();
        assert_eq!(count(&mut raw, "schedule_runs"), 2);
        assert_eq!(count(&mut raw, "leasehold_keys"), 2, "the refused task left its key");
        tasks[0] = keyed("d", 1);
        assert_eq!(queue.submit_together(&tasks).unwrap_err().code(), "store_sql");
        assert_eq!(count(&mut raw, "schedule_runs"), 2);
        assert_eq!(count(&mut raw, "leasehold_keys"), 2);
    }
}

#[test]
fn a_batch_on_a_locked_store_is_tried_once() {
    let place = Place::new(Engine::Sqlite);
    let (queue, writes) = queue(&place);
    let mut tasks: Vec<NewTask> = (0..1500).map(task).collect();
    tasks[1200].app.action_kind = "poem".into();
    let mut raw = place.raw();
    raw.run("BEGIN IMMEDIATE");
    let answers = queue.submit_all(&tasks);
    assert_eq!(writes.lock().unwrap().len(), 1);
    for (n, answer) in answers.iter().enumerate() {
        let expected = if n == 1200 { "action_kind" } else { "store_busy" };
        assert_eq!(answer.as_ref().unwrap_err().code(), expected, "{n}");
    }
    raw.run("COMMIT");
    assert_eq!(queue.submit_all(&tasks).iter().filter(|answer| answer.is_ok()).count(), 1499);
}

/// Enough for two connections on PostgreSQL.
const MANY: usize = 2600;

/// Submits many tasks while PostgreSQL runs `fault` for the task with this number. `test` gets each id, or "", and the stored ids.
fn submit_with_fault(number: usize, fault: &str, test: impl Fn(Vec<String>, Vec<String>)) {
    on_postgres(|place| {
        let (queue, mut raw) = (place.queue(), place.raw());
        raw.run(&format!(
            "CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {fault}; RETURN NEW; END $$;
             CREATE TRIGGER fault BEFORE INSERT ON schedule_runs
             FOR EACH ROW WHEN (NEW.action_args::json->>'n' = '{number}') EXECUTE FUNCTION fault()"
        ));
        let answers = queue.submit_all(&(0..MANY).map(task).collect::<Vec<_>>());
        let stored = raw.texts("SELECT id AS value FROM schedule_runs ORDER BY queued_at, id");
        let ids = answers.into_iter().map(Result::unwrap_or_default).collect();
        test(ids, stored.into_iter().flatten().collect());
    });
}

#[test]
fn a_fault_of_the_store_on_either_connection_leaves_no_gap() {
    for (number, before) in [(499, 250), (1499, 500)] {
        submit_with_fault(number, "RAISE EXCEPTION 'No space left on device'", |ids, stored| {
            assert_eq!(stored, ids[..before]);
            assert!(ids[before..].iter().all(String::is_empty));
        });
    }
}

#[test]
fn each_task_is_stored_once_if_the_second_connection_misses_its_turn() {
    submit_with_fault(0, "PERFORM pg_sleep(1.5)", |ids, stored| assert_eq!(stored, ids));
}

#[test]
fn a_task_that_the_second_connection_cannot_store_does_not_affect_the_others() {
    submit_with_fault(300, "RAISE EXCEPTION 'no'", |mut ids, stored| {
        assert_eq!(ids.remove(300), "");
        assert_eq!(stored, ids);
    });
}
