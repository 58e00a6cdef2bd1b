//! Paused tasks are not claimed, and all others are.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::Config;
use leasehold::adr0071::WorkerCall;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::ending::{ExecuteError, Execution};
use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::run::ClaimedTask;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::store::ops::{ClaimOutcome, Heartbeat, Paused, Resume, list_tasks};
use leasehold::internal::store::{Operation, Store};
use testkit::places::{Db, Engine, NOW, Place, engines};
use testkit::polling::until;

use crate::store::kit::{claim, store, submit, task};

/// A pause that took longer may have given up waiting for claims in progress. The limit is 5 s.
const WAIT: Duration = Duration::from_millis(4_500);

fn ada() -> Principal {
    Principal::operator("ada")
}

fn call(targets: &[&str]) -> WorkerCall {
    let mut call = WorkerCall::new("host:w", &Config::adr0071());
    call.execution_targets = targets.iter().map(|target| target.to_string()).collect();
    call
}

/// Makes one tick of a worker for these targets. Returns the kind and the target of each task that ran.
fn tick(queue: &mut Db, targets: &[&str]) -> Vec<String> {
    let mut ran = Vec::new();
    let mut execute = |task: &ClaimedTask| -> Result<Execution, ExecuteError> {
        ran.push(format!("{} {}", task.action_kind, task.execution_target.as_deref().unwrap()));
        Ok(Execution::OK)
    };
    queue.worker_tick(&call(targets), &mut execute).unwrap();
    ran
}

#[test]
fn paused_tasks_are_not_claimed_and_the_others_are() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut queue, _clock) = place.manual_queue(Config::adr0071());
        for (kind, target) in [("agent", "host"), ("flow", "host"), ("flow", "daytona")] {
            queue.submit_task(&TaskApplication::new(kind, target)).unwrap();
        }
        let flows = Scope::kind("flow").unwrap();
        assert_eq!(queue.pause(flows.clone(), ada(), Some("r".into())).unwrap(), Paused::Now);
        assert_eq!(tick(&mut queue, &["host", "daytona"]), ["agent host"]);

        // A second pause of the same tasks changes nothing and returns the first one.
        let again = queue.pause(flows.clone(), Principal::operator("bob"), None).unwrap();
        let Paused::Before(first) = again else { panic!("{again:?}") };
        assert_eq!((first.by, first.since, first.reason), (ada(), NOW, Some("r".into())));

        let daytona = Scope::target("daytona").unwrap();
        queue.pause(daytona.clone(), ada(), None).unwrap();
        assert!(queue.resume(&flows).unwrap().is_some());
        assert_eq!(tick(&mut queue, &["host", "daytona"]), ["flow host"]);

        queue.pause(Scope::Queue, ada(), None).unwrap();
        assert!(queue.resume(&daytona).unwrap().is_some());
        queue.submit_task(&task()).unwrap();
        assert_eq!(tick(&mut queue, &["host", "daytona"]), [""; 0], "the whole queue is paused");
        assert_eq!(queue.pauses().unwrap().len(), 1);
        assert!(queue.resume(&Scope::Queue).unwrap().is_some());
        assert!(queue.resume(&Scope::Queue).unwrap().is_none());
        assert_eq!(tick(&mut queue, &["host", "daytona"]), ["flow daytona", "agent host"]);
    }
}

/// There are more paused tasks than one tick reads.
#[test]
fn many_paused_tasks_hide_no_task_behind_them() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut queue, clock) = place.manual_queue(Config::adr0071());
        let flow = queue.submit_task(&TaskApplication::new("flow", "host")).unwrap();
        let rows = "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 6000)";
        place.raw().run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth, fired_at,
                created_at, queued_at, lease_attempts, required_capabilities, execution_target)
             {rows} SELECT '{flow}-' || n, '{{}}', 'flow', '{{}}', 'queued', 0, 1, 1, 1, 0, '[]', 'host' FROM numbers"
        ));
        clock.advance(1.0);
        queue.submit_task(&task()).unwrap();
        queue.pause(Scope::kind("flow").unwrap(), ada(), None).unwrap();
        assert_eq!(tick(&mut queue, &["host"]), ["agent host"]);
    }
}

#[test]
fn a_task_that_was_read_before_a_pause_cannot_be_claimed_after_it() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit("r1")).unwrap();
        let queue = place.queue();
        for scope in [Scope::Queue, Scope::kind("agent").unwrap(), Scope::target("host").unwrap()] {
            queue.pause(scope.clone(), ada(), None).unwrap();
            let refused = store.write(&claim("r1", None, "w", "f1")).unwrap();
            assert_eq!(refused, ClaimOutcome::Paused, "{scope}");
            queue.resume(&scope).unwrap();
        }
        // The refused claims did not count as attempts.
        let won = store.write(&claim("r1", None, "w", "f1")).unwrap();
        assert_eq!(won, ClaimOutcome::Won { attempt: 1 });
    }
}

/// Retries for as long as the store is busy. SQLite's lock is not fair, so a writer may starve beside constant writers.
fn write<O: Operation>(store: &mut Store, operation: &O) -> O::Output {
    loop {
        match store.write(operation) {
            Err(error) if error.is_retryable() => {}
            written => return written.unwrap(),
        }
    }
}

/// Sets the flag when dropped, even by a panic. So the workers also stop when the test fails.
struct Done<'a>(&'a AtomicBool);

impl Drop for Done<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

/// Four workers claim as fast as they can. Between a pause and its resume the number of running tasks must not change.
#[test]
fn nothing_is_claimed_after_a_pause_returns() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        let (done, tried) = (AtomicBool::new(false), AtomicUsize::new(0));
        thread::scope(|scope| {
            for worker in 0..4 {
                let (place, done, tried) = (&place, &done, &tried);
                scope.spawn(move || {
                    let mut store = store(place);
                    for number in 0.. {
                        let id = format!("w{worker}-{number}");
                        write(&mut store, &submit(&id));
                        write(&mut store, &claim(&id, None, "w", &format!("f-{id}")));
                        tried.fetch_add(1, Ordering::SeqCst);
                        // SQLite's lock is not fair: without a gap, these threads would starve the pause.
                        thread::sleep(std::time::Duration::from_millis(10));
                        if done.load(Ordering::SeqCst) {
                            return;
                        }
                    }
                });
            }
            let _done = Done(&done);
            let mut running = || {
                let all = list_tasks(vec![Status::Running], 1_000_000);
                queue.read(&all).unwrap().len()
            };
            let (pausing, mut resuming) = (place.queue(), store(&place));
            let mut pauses = 0;
            for _ in 0..10 {
                let before = running();
                until(|| match running() {
                    more if more > before => Ok(()),
                    same => Err(format!("{same} are running")),
                });
                let mut began = Instant::now();
                until(|| {
                    began = Instant::now();
                    let paused = pausing.pause(Scope::Queue, ada(), None);
                    paused.map(drop).map_err(|error| error.to_string())
                });
                // On PostgreSQL a pause may give up waiting for a slow claim. Such a round proves nothing.
                let has_waited = engine == Engine::Sqlite || began.elapsed() < WAIT;
                let (paused_at, trials) = (running(), tried.load(Ordering::SeqCst));
                until(|| match tried.load(Ordering::SeqCst) - trials {
                    more if more > 20 => Ok(()),
                    more => Err(format!("{more} more were tried")),
                });
                if has_waited {
                    assert_eq!(running(), paused_at, "{engine:?}");
                    pauses += 1;
                }
                write(&mut resuming, &Resume { scope: Scope::Queue });
            }
            assert!(pauses > 0, "{engine:?}: every pause gave up waiting");
        });
    }
}

/// A claim that has changed its row can still commit. So the pause must not return before that transaction ends.
#[test]
fn a_pause_waits_for_claims_in_progress() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r1")).unwrap();
        let mut raw = place.raw();
        raw.run("BEGIN; UPDATE schedule_runs SET status = 'running' WHERE id = 'r1'");
        thread::scope(|scope| {
            let pausing = scope.spawn(|| {
                let queue = place.queue();
                let began = Instant::now();
                queue.pause(Scope::Queue, ada(), None).unwrap();
                (began, Instant::now())
            });
            let queue = place.queue();
            until(|| match queue.pauses().unwrap().len() {
                1 => Ok(()),
                count => Err(format!("{count} pauses")),
            });
            // A pause that does not wait would return in this time.
            thread::sleep(Duration::from_millis(100));
            let before = Instant::now();
            raw.run("COMMIT");
            let (began, answered) = pausing.join().unwrap();
            assert!(answered > before || answered - began > WAIT, "the pause has not waited");
        });
    }
}

/// A worker may have read the queue just before the pause.
#[test]
fn the_claim_itself_fails_on_a_paused_host() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (queue, _clock) = place.manual_queue(Config::adr0071());
        let mut store = store(&place);
        for host in ["gpu1", "gpu10"] {
            let capabilities = vec![format!("leasehold:on:{host}")];
            let (worker_id, targets) = (host.into(), Vec::new());
            store
                .write(&Heartbeat { worker_id, capabilities, targets, report: None, at: NOW })
                .unwrap();
        }
        store.write(&submit("t")).unwrap();
        queue.pause(Scope::Host("gpu1".parse().unwrap()), ada(), None).unwrap();
        assert_eq!(store.write(&claim("t", None, "gpu1", "c1")).unwrap(), ClaimOutcome::Lost);
        let won = store.write(&claim("t", None, "gpu10", "c2")).unwrap();
        assert_eq!(won, ClaimOutcome::Won { attempt: 1 });
    }
}
