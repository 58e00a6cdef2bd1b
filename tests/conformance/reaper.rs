//! `reaper.json`: each case runs the reaper once.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use leasehold::Config;
use leasehold::internal::StateDbExt;
use leasehold::internal::store::TestHook;
use serde_json::{Map, Value, json};
use testkit::places::Engine;

use crate::conformance::store_support::{
    CaseStore, all_tasks, check_promises, columns, compare, history, transition_columns, update,
};
use crate::conformance::support::{Case, Outcome, Report, directory};

pub fn run(engine: Engine) -> Report {
    let bench = CaseStore::new(engine);
    let reap = |input: &Value, hook| {
        let (mut queue, _) = bench.place.manual_queue(Config::adr0071());
        queue.set_test_hook(hook);
        let counts = queue.reap_expired_leases(input["now"].as_f64()).unwrap();
        (counts.requeued, counts.failed)
    };
    Report::of(&directory(), "reaper", engine.name(), |case| check(&bench, case, reap))
}

/// `reap` reaps once, calls the hook before each write, and returns how many tasks it has requeued and failed.
pub fn check(
    bench: &CaseStore,
    case: &Case,
    reap: impl FnOnce(&Value, TestHook) -> (usize, usize),
) -> Outcome {
    bench.clear();
    let input = case.get("input");
    bench.insert(&rows(&input["rows"]));
    let mut queue = bench.place.queue();
    let before = all_tasks(&mut queue);
    let (requeued, failed) = reap(input, race(bench, "reap an expired lease", &input["race"]));

    let tasks = all_tasks(&mut queue);
    let history = {
        let mut history = history(&mut queue, &tasks);
        history.sort_by(|a, b| a.entity_id.cmp(&b.entity_id));
        history
    };
    let expect = case.get("expect");
    let mut problems = Vec::new();
    let got = json!({"requeued": requeued, "failed": failed});
    compare("counts", &expect["counts"], &got, &mut problems);
    let got: Map<String, Value> =
        tasks.iter().map(|task| (task.id.clone(), columns(task).into())).collect();
    compare("rows", &expect["rows"], &got.into(), &mut problems);
    let got: Vec<Value> = history.iter().map(transition_columns).collect();
    compare("facts", &expect["facts"], &got.into(), &mut problems);
    check_promises(&before, &tasks, &history, &mut problems);
    if problems.is_empty() { Outcome::Passed } else { Outcome::failed(expect, problems.join("; ")) }
}

pub fn rows(rows: &Value) -> Vec<Map<String, Value>> {
    rows.as_array().into_iter().flatten().map(|row| row.as_object().unwrap().clone()).collect()
}

/// Simulates a race: another connection changes each of these rows once, just before the operation writes the row.
pub fn race(bench: &CaseStore, operation: &'static str, race: &Value) -> TestHook {
    let Some(race) = race.as_object() else { return Arc::new(|_, _| {}) };
    let left: HashMap<String, Map<String, Value>> =
        race.iter().map(|(id, set)| (id.clone(), set.as_object().unwrap().clone())).collect();
    let left = Mutex::new(left);
    let rival = Mutex::new(bench.place.raw());
    Arc::new(move |name, id| {
        let set = id.filter(|_| name == operation).and_then(|id| left.lock().unwrap().remove(id));
        if let (Some(set), Some(id)) = (set, id) {
            rival.lock().unwrap().run(&update(id, &set));
        }
    })
}
