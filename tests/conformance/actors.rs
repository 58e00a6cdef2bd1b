//! The cases of `reaper.json` and `claim.json`, run through the actors of a worker.
//!
//! Each case starts a worker that never ticks by itself, sets its clock, and sends it one `Tick`. That becomes `Beat`, `Reap`
//! and `Claim`. The cases run on SQLite only, because on PostgreSQL leases go by the server's clock.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use leasehold::adr0071::WorkerCall;
use leasehold::internal::RuntimeExt;
use leasehold::internal::domain::ending::{EndedBy, ExecuteError, Execution};
use leasehold::internal::domain::run::ClaimedTask;
use leasehold::internal::runtime::{
    LaunchFailure, Launched, Launcher, Orders, Outside, TaskEnd, TaskStart,
};
use leasehold::internal::store::TestHook;
use leasehold::{Config, Runtime, RuntimeConfig};
use serde_json::{Value, json};
use testkit::places::{CountedIds, Engine, ManualClock, wait};
use testkit::polling::until;
use tokio::sync::oneshot;

use crate::conformance::claim::{
    Stub, call_of, check_changed_rows, check_exits, claimed_attempt, generated,
};
use crate::conformance::reaper::{self, race, rows};
use crate::conformance::store_support::{
    CaseStore, all_tasks, check_promises, classes, compare, find, history, transition_columns,
    workers,
};
use crate::conformance::support::{Case, Outcome, Report, directory};

/// A new worker gives the owners of expired leases a moment to renew them, so it starts this many seconds before its case.
const HEAD_START: f64 = 60.0;

/// The cases in which the actors deliberately differ, each with the statuses in which they leave its tasks.
const DIFFERENCES: [(&str, &[(&str, &str)]); 4] = [
    // A class of tasks does not distinguish an empty text from NULL. No submit stores an empty key or empty text as capabilities.
    ("caps-empty-string", &[("a", "completed")]),
    ("key-empty-string", &[("a", "completed"), ("b", "completed")]),
    // Renewals change the expiry, so the attempt number guards an outcome.
    ("stale-writer-same-owner-new-expiry", &[("a", "completed")]),
    // Both tasks run at once, so both leases expire.
    ("reap-then-second-row", &[("a", "queued"), ("b", "queued")]),
];

pub fn reaper() -> Report {
    Report::of(&directory(), "reaper", "actors", |case| {
        let bench = CaseStore::new(Engine::Sqlite);
        reaper::check(&bench, case, |input, race| {
            let config = Config::adr0071();
            let mut call = WorkerCall::new("reaper", &config);
            (call.now, call.limit) = (input["now"].as_f64(), 0);
            let worker = Worker::start(&bench, config, &call, race, None);
            let ticked = wait(worker.runtime.handle().tick()).unwrap();
            (ticked.requeued, ticked.failed)
        })
    })
}

pub fn claim() -> Report {
    Report::of(&directory(), "claim", "actors", check_claim)
}

fn check_claim(case: &Case) -> Outcome {
    let (bench, input) = (CaseStore::new(Engine::Sqlite), case.get("input"));
    let config = Config { classes: classes(case), ..Config::adr0071() };
    let call = call_of(input, &config);
    if call.lease_ttl <= 0.0 {
        return Outcome::skipped("a worker does not start with a negative lease");
    }
    bench.insert(&[rows(&input["rows"]), generated(&input["generate"])].concat());
    let is_tick = input["fn"] == "worker_tick";
    let own = input["workers"].as_array().into_iter().flatten();
    let own = own.filter(|worker| !is_tick && worker["worker_id"] == call.worker_id.as_str());
    let heartbeat = own.filter_map(|worker| worker["last_heartbeat_at"].as_f64()).next();
    let race = race(&bench, "claim a task", &input["race_before_claim"]);
    let worker = Worker::start(&bench, config.clone(), &call, race, heartbeat);
    let open = || bench.place.queue_with(config.clone(), worker.clock.clone(), worker.ids.clone());
    let (mut queue, mut stub) = (open(), Stub::new(&bench, open(), input));
    let before = all_tasks(&mut queue);

    let handle = worker.runtime.handle();
    let ticked = wait(handle.tick()).unwrap();
    // No task ends before the tick does, so the worker's slots limit the claims as the call's limit would.
    let claims = history(&mut queue, &before).into_iter().filter(|it| it.status == "running");
    let launched = |id: String| {
        until(|| match worker.launches.0.lock().unwrap().remove(&id) {
            None if find(&mut queue, &id).unwrap().status == "running" => {
                Err(format!("{id} is not launched"))
            }
            launch => Ok(launch),
        })
    };
    // A case may take the lease of any task, so all of them start before the first one is executed.
    let launches: Vec<_> = claims.map(|claim| claim.entity_id).filter_map(launched).collect();
    for (task, end) in launches {
        end.send(stub.execute(&task)).unwrap();
    }
    wait(handle.idle()).unwrap();

    let after = all_tasks(&mut queue);
    let history = history(&mut queue, &after);
    let mut problems = Vec::new();
    check_promises(&before, &after, &history, &mut problems);
    check_exits(&after, &stub, &mut problems);
    compare("rows", &json!(before.len()), &json!(after.len()), &mut problems);
    let expect = case.get("expect").to_string();
    let expect: Value =
        serde_json::from_str(&expect.replace(&call.worker_id, handle.worker_id())).unwrap();
    if let Some((_, statuses)) = DIFFERENCES.iter().find(|(id, _)| *id == case.id()) {
        for (id, status) in *statuses {
            compare(
                id,
                &json!(status),
                &json!(find(&mut queue, id).unwrap().status),
                &mut problems,
            );
        }
    } else if case.is_normative() {
        let claimed = json!(ticked.claimed);
        if is_tick {
            let got =
                json!({"requeued": ticked.requeued, "failed": ticked.failed, "claimed": claimed});
            compare("counts", &expect["counts"], &got, &mut problems);
            let got = without_own_capabilities(workers(&mut queue), &call);
            compare("workers", &expect["workers"], &got, &mut problems);
        } else {
            compare("claimed", &expect["claimed"], &claimed, &mut problems);
        }
        compare("executed", &expect["executed"], &json!(stub.executed), &mut problems);
        compare(
            "executor_saw",
            &claimed_attempt(&expect["executor_saw"]),
            &stub.saw,
            &mut problems,
        );
        let got = history.iter().map(transition_columns).collect();
        compare("facts", &by_task(expect["facts"].clone()), &by_task(got), &mut problems);
        check_changed_rows(&expect, &before, &after, &mut problems);
    }
    if problems.is_empty() { Outcome::Passed } else { Outcome::failed(expect, problems.join("; ")) }
}

/// The actors run their tasks at once, so only the transitions of each task have an order.
fn by_task(mut transitions: Value) -> Value {
    transitions.as_array_mut().unwrap().sort_by_key(|it| it["entity_id"].to_string());
    transitions
}

/// A worker advertises its own features after the capabilities that it was given.
fn without_own_capabilities(mut workers: Value, call: &WorkerCall) -> Value {
    let stored = &mut workers[0]["advertised_capabilities"];
    let mut tokens: Vec<String> = serde_json::from_str(stored.as_str().unwrap()).unwrap();
    tokens.truncate(call.advertised_capabilities.len());
    *stored = leasehold::internal::domain::json::dumps(&tokens).into();
    workers
}

struct Worker {
    runtime: Runtime,
    clock: Arc<ManualClock>,
    ids: Arc<CountedIds>,
    launches: Arc<Launches>,
}

impl Worker {
    /// Starts a worker with the settings of a call. If `heartbeat` is given, it replaces the worker's own before each `Claim`.
    fn start(
        bench: &CaseStore,
        queue: Config,
        call: &WorkerCall,
        race: TestHook,
        heartbeat: Option<f64>,
    ) -> Worker {
        // The ADR counts claims, and the actors count lost leases. In the cases, each earlier claim has lost its lease.
        bench.run(
            "INSERT INTO leasehold_tasks (task_id, lease_expiries)
             SELECT id, lease_attempts - 1 FROM schedule_runs WHERE status = 'running' AND lease_attempts > 1",
        );
        let mut config = RuntimeConfig::at(&bench.place.url).unwrap();
        config.queue =
            Config { lease_ttl: call.lease_ttl, heartbeat_ttl: call.heartbeat_ttl, ..queue };
        config.own_ticks = false;
        config.parallel = Some(call.limit);
        config.advertise.clone_from(&call.advertised_capabilities);
        config.targets.clone_from(&call.execution_targets);
        let clock = Arc::new(ManualClock::at(call.now.unwrap() - HEAD_START));
        let (ids, launches) = (Arc::<CountedIds>::default(), Arc::<Launches>::default());
        let rival = Mutex::new(bench.place.raw());
        let age_heartbeat = move |actor| {
            if let ("claim", Some(at)) = (actor, heartbeat) {
                rival.lock().unwrap().run(&format!("UPDATE workers SET last_heartbeat_at = {at}"));
            }
        };
        let outside = Outside {
            clock: Some(clock.clone()),
            ids: Some(ids.clone()),
            launcher: Some(launches.clone()),
            test_hook: Some(race),
            actor_test_hook: Some(Arc::new(age_heartbeat)),
        };
        let runtime = Runtime::start_with(config, outside).unwrap();
        clock.advance(HEAD_START);
        Worker { runtime, clock, ids, launches }
    }
}

type End = oneshot::Sender<Result<Execution, ExecuteError>>;

/// The launched tasks by their ids. Each runs until the test sends its result.
#[derive(Debug, Default)]
struct Launches(Mutex<HashMap<String, (ClaimedTask, End)>>);

impl Launcher for Launches {
    fn launch(&self, start: TaskStart, _: Orders) -> Launched {
        let (end, result) = oneshot::channel();
        self.0.lock().unwrap().insert(start.task.id.clone(), (start.task, end));
        Box::pin(async {
            let execution = result.await.unwrap().map_err(LaunchFailure::Failed)?;
            Ok(TaskEnd::new(execution, EndedBy::Task))
        })
    }
}
