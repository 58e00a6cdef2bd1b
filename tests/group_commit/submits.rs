//! Many tasks submitted with one call.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use leasehold::NewTask;
use leasehold::internal::RuntimeExt;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::ids::{IdSource, RandomIds};
use leasehold::internal::runtime::Outside;
use leasehold::{Config, Error, Runtime, RuntimeConfig};
use serde_json::json;
use testkit::places::{Db, Place, Raw, engines, wait};

use crate::group_commit::support::shut_down;

/// Starts a worker without ticks of its own. It calls `test_hook` before each write of submitted tasks.
fn start(place: &Place, test_hook: impl Fn() + Send + Sync + 'static) -> Runtime {
    let mut config = RuntimeConfig::new(place.store_url());
    config.own_ticks = false;
    config.queue = Config::default();
    let test_hook = Arc::new(move |name: &'static str, _: Option<&str>| {
        if name.starts_with("submit") {
            test_hook();
        }
    });
    Runtime::start_with(config, Outside { test_hook: Some(test_hook), ..Outside::default() })
        .unwrap()
}

fn task(n: usize) -> NewTask {
    let mut app = TaskApplication::new("agent", "host");
    app.required_capabilities = vec!["nobody has this".into()];
    app.args.insert("n".into(), json!(n).into());
    app.into()
}

fn keyed(key: &str, n: usize) -> NewTask {
    let mut task = task(n);
    task.app.idempotency_key = Some(key.into());
    task
}

/// The ids and arguments of all stored tasks.
fn stored(raw: &mut Raw) -> Vec<String> {
    let sql =
        "SELECT id || ' ' || CAST(action_args AS TEXT) AS value FROM schedule_runs ORDER BY 1";
    raw.texts(sql).into_iter().flatten().collect()
}

/// The ids and arguments that these answers promise.
fn expected(answers: &[Result<String, Error>]) -> Vec<String> {
    let row = |(n, answer): (usize, &Result<String, Error>)| {
        answer.as_ref().ok().map(|id| format!("{id} {{\"n\": {n}}}"))
    };
    let mut rows: Vec<String> = answers.iter().enumerate().filter_map(row).collect();
    rows.sort();
    rows
}

#[test]
fn each_submit_has_its_answer_and_small_batches_share_a_transaction() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let writes = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&writes);
        let runtime = start(&place, move || {
            counted.fetch_add(1, Ordering::SeqCst);
        });
        let mut tasks: Vec<NewTask> = (0..600).map(task).collect();
        tasks[300].app.action_kind = "poem".into();
        let answers = wait(runtime.handle().queue().submit_all(tasks.clone()));
        assert_eq!(answers[300].as_ref().unwrap_err().code(), "action_kind");
        assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 599);
        assert_eq!(stored(&mut place.raw()), expected(&answers), "{engine:?}");
        // 600 tasks need three writes. A batch that runs out of time leaves its write for the next batch,
        // which repeats it.
        assert!((3..=6).contains(&writes.load(Ordering::SeqCst)), "{engine:?}: {writes:?}");
        shut_down(runtime);
    }
}

#[test]
fn a_batch_respects_idempotency_keys_and_can_store_all_tasks_or_none() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let runtime = start(&place, || {});
        let handle = runtime.handle();
        let answers =
            wait(handle.queue().submit_all(vec![keyed("a", 1), keyed("a", 1), keyed("a", 2)]));
        let id = answers[0].as_ref().unwrap();
        assert_eq!(answers[1].as_ref().unwrap(), id);
        assert_eq!(answers[2].as_ref().unwrap_err().code(), "idempotency_conflict");
        let refused = wait(handle.queue().submit_together(vec![keyed("b", 1), keyed("a", 2)]));
        match refused.unwrap_err() {
            Error::Batch { refused, of: 2 } => assert_eq!(refused[0].0, 1),
            other => panic!("{other:?}"),
        }
        let ids = wait(handle.queue().submit_together(vec![keyed("b", 2), keyed("a", 1)])).unwrap();
        assert_eq!(&ids[1], id);
        assert_eq!(stored(&mut place.raw()).len(), 2, "{engine:?}");
        shut_down(runtime);
    }
}

#[test]
fn a_writer_that_dies_loses_no_task_of_a_batch_and_stores_none_twice() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let calls = AtomicUsize::new(0);
        let runtime = start(&place, move || {
            if calls.fetch_add(1, Ordering::SeqCst) % 2 == 1 {
                std::panic::panic_any("a test's panic");
            }
        });
        let tasks: Vec<NewTask> = (0..600).map(task).collect();
        let answers = wait(runtime.handle().queue().submit_all(tasks.clone()));
        assert!(answers.iter().all(Result::is_ok), "{answers:?}");
        assert_eq!(stored(&mut place.raw()), expected(&answers), "{engine:?}");
        shut_down(runtime);
    }
}

/// The writer dies after it has stored the batch, and its answer is lost. A new task is then found by its id. The
/// others are submitted again.
#[test]
fn a_submit_whose_answer_was_lost_is_found_in_the_store() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let old =
            Db::open(&place.url, Config::default()).unwrap().submit_task(&keyed("old", 0).app);
        let mut config = RuntimeConfig::new(place.store_url());
        config.own_ticks = false;
        config.queue = Config::default();
        let ids = Arc::new(NotedIds::default());
        let (made, other) = (Arc::clone(&ids), Mutex::new(Some(place.raw())));
        // Inserts the row that the writer would have committed, and then kills the writer.
        let test_hook = Arc::new(move |name: &'static str, _: Option<&str>| {
            let first = (name == "submit tasks").then(|| other.lock().unwrap().take()).flatten();
            if let Some(mut raw) = first {
                let id = made.0.lock().unwrap()[1].clone();
                raw.run(&format!(
                    "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth,
                       fired_at, created_at, queued_at, lease_attempts, required_capabilities, execution_target)
                     VALUES ('{id}', '{{}}', 'agent', '{{}}', 'queued', 0, 1, 1, 1, 0, '[]', 'host')"
                ));
                std::panic::panic_any("a test's panic");
            }
        });
        let outside =
            Outside { test_hook: Some(test_hook), ids: Some(ids.clone()), ..Outside::default() };
        let runtime = Runtime::start_with(config, outside).unwrap();
        let answers = wait(runtime.handle().queue().submit_all(vec![keyed("old", 0), task(1)]));
        let answers: Vec<String> = answers.into_iter().map(Result::unwrap).collect();
        assert_eq!(answers, [old.unwrap(), ids.0.lock().unwrap()[1].clone()], "{engine:?}");
        assert_eq!(stored(&mut place.raw()).len(), 2, "{engine:?}");
        shut_down(runtime);
    }
}

/// Random ids. Remembers the ids of tasks.
#[derive(Debug, Default)]
struct NotedIds(Mutex<Vec<String>>);

impl IdSource for NotedIds {
    fn task_id(&self) -> String {
        let id = RandomIds.task_id();
        self.0.lock().unwrap().push(id.clone());
        id
    }

    fn transition_id(&self) -> String {
        RandomIds.transition_id()
    }

    fn incarnation(&self) -> String {
        RandomIds.incarnation()
    }

    fn invocation_id(&self) -> String {
        RandomIds.invocation_id()
    }
}
