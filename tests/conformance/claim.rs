//! `claim.json`: each case claims tasks once, or runs one tick. A stub executes the tasks.

use std::collections::HashMap;
use std::sync::Arc;

use leasehold::Config;
use leasehold::Error;
use leasehold::adr0071::WorkerCall;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::ending::{ExecuteError, Execution};
use leasehold::internal::domain::run::ClaimedTask;
use leasehold::internal::store::Run;
use serde_json::{Map, Value, json};
use testkit::places::{CountedIds, Db, Engine, ManualClock, NOW};

use crate::conformance::reaper::{race, rows};
use crate::conformance::store_support::{
    CaseStore, all_tasks, changed_columns, check_promises, classes, columns, compare, find,
    history, texts, transition_columns, update, workers,
};
use crate::conformance::support::{Case, Outcome, Report, directory};

pub fn run(engine: Engine) -> Report {
    let bench = CaseStore::new(engine);
    Report::of(&directory(), "claim", engine.name(), |case| check(&bench, case))
}

fn check(bench: &CaseStore, case: &Case) -> Outcome {
    bench.clear();
    let input = case.get("input");
    let rows = [rows(&input["rows"]), generated(&input["generate"])].concat();
    if !rows.iter().all(|row| bench.can_hold(row)) {
        return Outcome::skipped("PostgreSQL's json column cannot hold this text");
    }
    bench.insert(&rows);
    let config = Config { classes: classes(case), ..Config::adr0071() };
    let (clock, ids) = (Arc::new(ManualClock::at(NOW)), Arc::new(CountedIds::default()));
    let open = || bench.place.queue_with(config.clone(), clock.clone(), ids.clone());
    let mut queue = open();
    for worker in input["workers"].as_array().into_iter().flatten() {
        let mut call = WorkerCall::new(worker["worker_id"].as_str().unwrap(), &config);
        call.now = worker["last_heartbeat_at"].as_f64();
        queue.register_heartbeat(&call).unwrap();
    }
    let before = all_tasks(&mut queue);
    queue.set_test_hook(race(bench, "claim a task", &input["race_before_claim"]));
    let mut stub = Stub::new(bench, open(), input);
    let result = call(&mut queue, input, &mut stub);

    let after = all_tasks(&mut queue);
    let history = history(&mut queue, &after);
    let mut problems = Vec::new();
    check_promises(&before, &after, &history, &mut problems);
    check_exits(&after, &stub, &mut problems);
    if !case.is_normative() {
        // No submit can create these rows. leasehold must not panic, and must keep every row.
        let lost = before.iter().any(|task| !after.iter().any(|there| there.id == task.id));
        return match (result, lost, problems.is_empty()) {
            (Ok(_), false, true) => Outcome::Passed,
            (result, ..) => {
                Outcome::failed("every row still there", format!("{result:?}; {problems:?}"))
            }
        };
    }
    let expect = case.get("expect");
    match result {
        Ok(counts) => compare("counts", &expected_counts(expect), &counts, &mut problems),
        Err(error) => problems.push(format!("the pass failed: {error}")),
    }
    compare("executed", &expect["executed"], &json!(stub.executed), &mut problems);
    compare("executor_saw", &claimed_attempt(&expect["executor_saw"]), &stub.saw, &mut problems);
    let got: Vec<Value> = history.iter().map(transition_columns).collect();
    compare("facts", &expect["facts"], &got.into(), &mut problems);
    compare("workers", &expect["workers"], &workers(&mut queue), &mut problems);
    check_changed_rows(expect, &before, &after, &mut problems);
    if problems.is_empty() { Outcome::Passed } else { Outcome::failed(expect, problems.join("; ")) }
}

pub fn call_of(input: &Value, config: &Config) -> WorkerCall {
    let given = &input["call"];
    let mut call = WorkerCall::new(given["worker_id"].as_str().unwrap(), config);
    call.now = given["now"].as_f64();
    call.lease_ttl = given["lease_ttl"].as_f64().unwrap_or(call.lease_ttl);
    call.heartbeat_ttl = given["heartbeat_ttl"].as_f64().unwrap_or(call.heartbeat_ttl);
    call.limit = given["limit"].as_u64().map_or(call.limit, |limit| limit as usize);
    call.advertised_capabilities = texts(&given["advertised_capabilities"]);
    call.execution_targets = texts(&given["execution_targets"]);
    call
}

fn call(queue: &mut Db, input: &Value, stub: &mut Stub) -> Result<Value, Error> {
    let call = call_of(input, queue.config());
    let mut execute = |task: &ClaimedTask| stub.execute(task);
    match input["fn"].as_str() {
        Some("worker_tick") => {
            let counts = queue.worker_tick(&call, &mut execute)?;
            Ok(
                json!({"requeued": counts.requeued, "failed": counts.failed, "claimed": counts.claimed}),
            )
        }
        _ => Ok(json!(queue.claim_and_execute(&call, &mut execute)?)),
    }
}

fn expected_counts(expect: &Value) -> Value {
    if expect["counts"].is_null() { expect["claimed"].clone() } else { expect["counts"].clone() }
}

/// lionagi shows the executor the attempts before the claim. leasehold shows the claimed attempt.
pub fn claimed_attempt(saw: &Value) -> Value {
    let mut saw = saw.clone();
    if let Some(attempts) = saw.pointer_mut("/row/lease_attempts") {
        *attempts = json!(attempts.as_i64().unwrap() + 1);
    }
    saw
}

pub fn generated(generate: &Value) -> Vec<Map<String, Value>> {
    let mut rows = Vec::new();
    for spec in generate.as_array().into_iter().flatten() {
        let (start, step) =
            (spec["queued_at_start"].as_f64().unwrap(), spec["queued_at_step"].as_f64().unwrap());
        for number in 0..spec["count"].as_u64().unwrap() {
            let mut row = spec["fields"].as_object().cloned().unwrap_or_default();
            row.insert("id".into(), json!(numbered(spec["id_format"].as_str().unwrap(), number)));
            row.insert("queued_at".into(), json!(start + number as f64 * step));
            rows.push(row);
        }
    }
    rows
}

/// Formats a number as Python does: `g{:05d}` and 7 give `g00007`.
fn numbered(format: &str, number: u64) -> String {
    let (head, rest) = format.split_once("{:0").unwrap();
    let (width, tail) = rest.split_once("d}").unwrap();
    format!("{head}{number:0width$}{tail}", width = width.parse().unwrap())
}

pub fn check_changed_rows(
    expect: &Value,
    before: &[Run],
    after: &[Run],
    problems: &mut Vec<String>,
) {
    let mut unchanged = 0;
    let mut changed = Map::new();
    for (was, is) in before.iter().zip(after) {
        match changed_columns(was, is).is_empty() && was.updated_at == is.updated_at {
            true => unchanged += 1,
            false => drop(changed.insert(is.id.clone(), columns(is).into())),
        }
    }
    compare("unchanged_count", &expect["unchanged_count"], &json!(unchanged), problems);
    let expected = expect["changed_rows"].as_object().unwrap();
    for id in changed.keys().filter(|id| !expected.contains_key(*id)) {
        problems.push(format!("{id} changed unexpectedly"));
    }
    compare("changed_rows", &expect["changed_rows"], &changed.into(), problems);
}

/// An executed task has the exit code of the stub, and a failed one also its message.
pub fn check_exits(after: &[Run], stub: &Stub, problems: &mut Vec<String>) {
    for (id, (code, detail)) in &stub.results {
        let Some(task) = after.iter().find(|task| task.id == *id && task.exit_code.is_some())
        else {
            continue;
        };
        let detail = (*code != 0).then(|| match detail.as_str() {
            "" => format!("exit code {code}"),
            words => words.to_owned(),
        });
        if task.exit_code != Some(*code) || task.error_detail != detail {
            problems.push(format!("{id}: stored {:?} {:?}", task.exit_code, task.error_detail));
        }
    }
}

/// Stands in for the executor. It changes the store as the case says, and then returns the result of the case.
pub struct Stub<'a> {
    bench: &'a CaseStore,
    input: &'a Value,
    rival: Db,
    pub executed: Vec<String>,
    pub saw: Value,
    results: HashMap<String, (i32, String)>,
}

impl<'a> Stub<'a> {
    pub fn new(bench: &'a CaseStore, rival: Db, input: &'a Value) -> Stub<'a> {
        Stub { bench, input, rival, executed: vec![], saw: Value::Null, results: HashMap::new() }
    }

    pub fn execute(&mut self, task: &ClaimedTask) -> Result<Execution, ExecuteError> {
        if self.executed.is_empty() {
            self.saw = self.first_view(task);
        }
        self.executed.push(task.id.clone());
        for step in self.input["during_execute"][&task.id].as_array().into_iter().flatten() {
            match step["op"].as_str().unwrap() {
                "reap" => drop(self.rival.reap_expired_leases(step["now"].as_f64()).unwrap()),
                "sql_update" => self.bench.run(&update(&task.id, step["set"].as_object().unwrap())),
                other => panic!("no operation {other}"),
            }
        }
        let plan = &self.input["execute"];
        let result = match plan["per_row"].get(&task.id) {
            Some(result) => result,
            None => &plan["default"],
        };
        let result = answer(result);
        let seen = match &result {
            Ok(execution) => (execution.exit_code, execution.detail.clone()),
            Err(error) => (1, format!("{}: {}", error.kind, error.message)),
        };
        self.results.insert(task.id.clone(), seen);
        result
    }

    fn first_view(&mut self, task: &ClaimedTask) -> Value {
        let row = find(&mut self.rival, &task.id).unwrap();
        json!({
            "row": {
                "id": task.id, "action_kind": task.action_kind, "action_args": task.action_args,
                "lease_attempts": task.lease_attempts, "required_capabilities": task.required_capabilities,
                "execution_target": task.execution_target, "concurrency_key": task.concurrency_key,
                "queued_at": task.queued_at,
            },
            "db": {
                "status": row.status, "leased_by": row.leased_by, "lease_expires_at": row.lease_expires_at,
                "lease_attempts": row.lease_attempts,
            },
        })
    }
}

fn answer(result: &Value) -> Result<Execution, ExecuteError> {
    if let Some(raised) = result["raise"].as_object() {
        let kind = raised["type"].as_str().unwrap().to_owned();
        let message = raised["message"].as_str().unwrap();
        // Python quotes the message of a KeyError.
        let message = if kind == "KeyError" { format!("'{message}'") } else { message.to_owned() };
        return Err(ExecuteError { kind, message });
    }
    Ok(Execution {
        exit_code: result["exit_code"].as_i64().unwrap() as i32,
        detail: result["detail"].as_str().unwrap().to_owned(),
    })
}
