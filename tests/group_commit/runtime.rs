//! Group commit in a runtime: many callers share one writer.

use std::fs;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

use futures_util::future::{join, join_all, join4};
use leasehold::Error;
use leasehold::internal::RuntimeExt;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::runtime::{ActorTestHook, Outside};
use leasehold::internal::store::TestHook;
use leasehold::{Handle, Runtime, RuntimeConfig};
use testkit::places::{Engine, Place, Raw, engines, wait};

use crate::group_commit::support::shut_down;

const SUBMITS: usize = 200;

/// Starts a worker without ticks of its own, so that it writes only what the test asks for.
fn start(place: &Place, test_hook: TestHook) -> Runtime {
    start_with(place, Outside { test_hook: Some(test_hook), ..Outside::default() })
}

fn start_with(place: &Place, outside: Outside) -> Runtime {
    let mut config = RuntimeConfig::new(place.store_url());
    config.own_ticks = false;
    Runtime::start_with(config, outside).unwrap()
}

/// A task that no worker can claim.
fn unclaimable_task() -> TaskApplication {
    let mut app = TaskApplication::new("agent", "host");
    app.required_capabilities = vec!["nobody has this".into()];
    app
}

fn submit_many(handle: &Handle, count: usize) -> Vec<Result<String, Error>> {
    let app = unclaimable_task();
    wait(join_all((0..count).map(|_| handle.queue().submit(app.clone()))))
}

/// How many transactions have written to the store so far.
fn commits(place: &Place, beside: &mut Raw) -> usize {
    match place.engine {
        Engine::Postgres => {
            let sql = "SELECT DISTINCT xmin::text AS value FROM schedule_runs";
            beside.texts(sql).len()
        }
        Engine::Sqlite => commit_frames(&place.dir.path().join("queue.db-wal")),
    }
}

/// Counts the commits in SQLite's log. The last frame of a transaction contains the new size of the database.
/// (<https://sqlite.org/fileformat2.html#the_write_ahead_log>)
fn commit_frames(log: &std::path::Path) -> usize {
    let log = fs::read(log).unwrap();
    let number = |at: usize| u32::from_be_bytes(log[at..at + 4].try_into().unwrap());
    let (page_size, salts) = (number(8) as usize, (number(16), number(20)));
    let frames = (32..log.len()).step_by(24 + page_size);
    frames.filter(|&at| number(at + 4) > 0 && (number(at + 8), number(at + 12)) == salts).count()
}

fn stored_ids(beside: &mut Raw) -> Vec<String> {
    beside
        .texts("SELECT id AS value FROM schedule_runs ORDER BY id")
        .into_iter()
        .flatten()
        .collect()
}

/// Stops the writer before its first submit, so that other operations queue up behind it.
#[derive(Default)]
struct Gate {
    is_reached: AtomicBool,
    is_open: Mutex<bool>,
    opened: Condvar,
}

impl Gate {
    fn pass(&self, name: &str) {
        if name == "submit tasks" && !self.is_reached.swap(true, Ordering::SeqCst) {
            let is_open = self.is_open.lock().unwrap();
            let limit = Duration::from_secs(60);
            drop(self.opened.wait_timeout_while(is_open, limit, |is_open| !*is_open).unwrap());
        }
    }

    fn open(&self) {
        *self.is_open.lock().unwrap() = true;
        self.opened.notify_all();
    }

    fn test_hook(self: Arc<Gate>) -> TestHook {
        Arc::new(move |name, _| self.pass(name))
    }
}

/// Waits until earlier requests have reached the writer. The actors take turns, so fifty round trips to the worker are
/// enough.
async fn settle(handle: &Handle) {
    for _ in 0..50 {
        handle.is_work_left().await.unwrap();
    }
}

#[test]
fn waiting_submits_share_a_commit() {
    for engine in engines() {
        let place = Place::new(engine);
        let gate = Arc::<Gate>::default();
        let runtime = start(&place, gate.clone().test_hook());
        let mut beside = place.raw();
        if engine == Engine::Sqlite {
            // An open reader keeps SQLite from restarting its log, which would lose the count.
            beside.run("BEGIN; SELECT count(*) FROM schedule_runs");
        }
        let before = commits(&place, &mut beside);
        let handle = runtime.handle();
        let answers = wait(async {
            let app = unclaimable_task();
            let submits = join_all((0..SUBMITS).map(|_| handle.queue().submit(app.clone())));
            let open = async {
                settle(&handle).await;
                gate.open();
            };
            join(submits, open).await.0
        });
        let after = commits(&place, &mut beside);
        if engine == Engine::Sqlite {
            beside.run("COMMIT");
        }
        let mut ids: Vec<String> = answers.into_iter().map(Result::unwrap).collect();
        ids.sort();
        assert_eq!(stored_ids(&mut beside), ids, "{engine:?}");
        let shared = after - before;
        eprintln!("{engine:?}: {SUBMITS} submits in {shared} commits");
        assert!((1..=SUBMITS / 2).contains(&shared), "{engine:?}: {shared} commits");
        shut_down(runtime);
    }
}

#[test]
fn a_writer_that_dies_loses_no_submit_and_stores_none_twice() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let calls = AtomicUsize::new(0);
        let dies_once: TestHook = Arc::new(move |name, _| {
            if name == "submit tasks" && calls.fetch_add(1, Ordering::SeqCst) == 30 {
                std::panic::panic_any("a test's panic");
            }
        });
        let runtime = start(&place, dies_once);
        let answers = submit_many(&runtime.handle(), 60);
        let mut ids: Vec<String> = answers.into_iter().map(Result::unwrap).collect();
        ids.sort();
        assert_eq!(stored_ids(&mut place.raw()), ids, "{engine:?}");
        shut_down(runtime);
    }
}

#[test]
fn writes_that_keep_a_lease_alive_overtake_waiting_submits() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let order = Arc::new(Mutex::new(Vec::new()));
        let gate = Arc::<Gate>::default();
        let has_heartbeat_begun = Arc::<AtomicBool>::default();
        let (seen, first, beats) = (order.clone(), gate.clone(), has_heartbeat_begun.clone());
        let test_hook: TestHook = Arc::new(move |name, _| {
            first.pass(name);
            seen.lock().unwrap().push(name);
        });
        let actor_test_hook: ActorTestHook = Arc::new(move |actor| {
            beats.store(beats.load(Ordering::SeqCst) || actor == "heartbeat", Ordering::SeqCst)
        });
        let (test_hook, actor_test_hook) = (Some(test_hook), Some(actor_test_hook));
        let runtime =
            start_with(&place, Outside { test_hook, actor_test_hook, ..Outside::default() });
        let handle = runtime.handle();
        wait(async {
            let app = unclaimable_task();
            // The first submit stops the writer. The other submits queue up behind it, and the heartbeat comes last.
            let first = handle.queue().submit(app.clone());
            let others = async {
                while !gate.is_reached.load(Ordering::SeqCst) {
                    settle(&handle).await;
                }
                join_all((0..19).map(|_| handle.queue().submit(app.clone()))).await
            };
            let beat = async {
                while !gate.is_reached.load(Ordering::SeqCst) {
                    settle(&handle).await;
                }
                settle(&handle).await;
                handle.tick().await
            };
            let open = async {
                while !has_heartbeat_begun.load(Ordering::SeqCst) {
                    settle(&handle).await;
                }
                settle(&handle).await;
                gate.open();
            };
            let (first, others, beat, ()) = join4(first, others, beat, open).await;
            assert!(others.iter().chain([&first]).all(Result::is_ok), "{first:?}, {others:?}");
            beat.unwrap();
        });
        let order = order.lock().unwrap();
        let first_submit = order.iter().position(|name| *name == "submit tasks").unwrap();
        let beat = order.iter().position(|name| *name == "write a heartbeat").unwrap();
        let submits_before = order[..beat].iter().filter(|name| **name == "submit tasks").count();
        assert!(first_submit < beat && submits_before == 1, "{engine:?}: {order:?}");
        shut_down(runtime);
    }
}

#[test]
fn too_many_waiting_submits_are_refused_and_the_others_kept() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut config = RuntimeConfig::new(place.store_url());
        (config.own_ticks, config.mailbox) = (false, 16);
        let gate = Arc::<Gate>::default();
        let outside = Outside { test_hook: Some(gate.clone().test_hook()), ..Outside::default() };
        let runtime = Runtime::start_with(config, outside).unwrap();
        let (handle, app) = (runtime.handle(), unclaimable_task());
        // The first refusal lets the writer continue.
        let submit = || async {
            let answer = handle.queue().submit(app.clone()).await;
            if answer.is_err() {
                gate.open();
            }
            answer
        };
        let answers = wait(join_all((0..50).map(|_| submit())));
        let mut ids: Vec<String> = answers.into_iter().filter_map(Result::ok).collect();
        ids.sort();
        assert!((1..50).contains(&ids.len()), "{engine:?}: {}", ids.len());
        assert_eq!(stored_ids(&mut place.raw()), ids, "{engine:?}");
        assert!(submit_many(&runtime.handle(), 1)[0].is_ok());
        shut_down(runtime);
    }
}
