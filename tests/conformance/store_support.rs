//! Writes the rows of a case into a store, and reads them back.

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::capability::{CapabilityClass, CapabilityClasses};
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::ops::{find_task, list_tasks, list_workers, task_history};
use leasehold::internal::store::{HistoryEntry, Run};
use serde_json::{Map, Value, json};
use testkit::places::{Db, Engine, Place, Raw};

/// leasehold fills these columns more often than lionagi. So [`check_promises`] checks them, and not the cases.
const OWN_RULES: [&str; 7] = [
    "ended_at",
    "exit_code",
    "error_detail",
    "status_reason_code",
    "status_reason_summary",
    "status_evidence_refs",
    "updated_at",
];

/// A store that all cases of a suite use, one after the other.
pub struct CaseStore {
    pub place: Place,
    pub raw: std::cell::RefCell<Raw>,
}

impl CaseStore {
    pub fn new(engine: Engine) -> CaseStore {
        let place = Place::with_store(engine);
        let raw = std::cell::RefCell::new(place.raw());
        CaseStore { place, raw }
    }

    /// Empties the store.
    pub fn clear(&self) {
        self.run(
            "DELETE FROM workers; DELETE FROM status_transitions; DELETE FROM schedule_runs; DELETE FROM schedules",
        );
    }

    pub fn run(&self, sql: &str) {
        self.raw.borrow_mut().run(sql);
    }

    /// Whether the engine can store this row. On PostgreSQL, a `json` column accepts only valid JSON.
    pub fn can_hold(&self, row: &Map<String, Value>) -> bool {
        let json = ["action_args", "required_capabilities"];
        let valid = |text: &str| serde_json::from_str::<Value>(text).is_ok();
        self.place.engine == Engine::Sqlite
            || json.iter().filter_map(|column| row.get(*column)?.as_str()).all(valid)
    }

    /// Inserts rows and their schedules. Columns that a case does not give have the recorded defaults.
    pub fn insert(&self, rows: &[Map<String, Value>]) {
        for schedule in rows.iter().filter_map(|row| row.get("schedule_id")?.as_str()) {
            let schedule = literal(&json!(schedule));
            self.run(&format!(
                "INSERT INTO schedules (id) VALUES ({schedule}) ON CONFLICT DO NOTHING"
            ));
        }
        for chunk in rows.chunks(500) {
            let values: Vec<String> = chunk.iter().map(values_of).collect();
            let columns: Vec<&str> = DEFAULTS.iter().map(|(column, _)| *column).collect();
            self.run(&format!(
                "INSERT INTO schedule_runs ({}) VALUES {}",
                columns.join(", "),
                values.join(", ")
            ));
        }
    }
}

/// SQL that changes a row directly, without a transition.
pub fn update(id: &str, set: &Map<String, Value>) -> String {
    let set: Vec<String> =
        set.iter().map(|(column, value)| format!("{column} = {}", stored(value))).collect();
    format!("UPDATE schedule_runs SET {} WHERE id = {}", set.join(", "), literal(&json!(id)))
}

const DEFAULTS: [(&str, &str); 16] = [
    ("id", "null"),
    ("schedule_id", "null"),
    ("invocation_id", "null"),
    ("trigger_context", "{}"),
    ("action_kind", "\"agent\""),
    ("action_args", "{}"),
    ("status", "\"queued\""),
    ("fired_at", "0.0"),
    ("created_at", "0.0"),
    ("queued_at", "0.0"),
    ("leased_by", "null"),
    ("lease_expires_at", "null"),
    ("concurrency_key", "null"),
    ("lease_attempts", "0"),
    ("required_capabilities", "[]"),
    ("execution_target", "\"host\""),
];

fn values_of(row: &Map<String, Value>) -> String {
    let known = |key: &&String| DEFAULTS.iter().any(|(column, _)| column == *key);
    let unknown = row.keys().find(|key| !known(key));
    assert!(unknown.is_none(), "unknown column: {unknown:?}");
    let values: Vec<String> = DEFAULTS
        .iter()
        .map(|(column, default)| match row.get(*column) {
            Some(value) => stored(value),
            None => stored(&serde_json::from_str(default).unwrap()),
        })
        .collect();
    format!("({})", values.join(", "))
}

/// A value as SQL. Lists and objects become JSON text.
fn stored(value: &Value) -> String {
    match value {
        Value::Array(_) | Value::Object(_) => {
            literal(&Value::String(leasehold::internal::domain::json::dumps(value)))
        }
        other => literal(other),
    }
}

fn literal(value: &Value) -> String {
    match value {
        Value::Null => "NULL".into(),
        Value::String(text) => format!("'{}'", text.replace('\'', "''")),
        Value::Number(number) => number.to_string(),
        other => panic!("no SQL literal for {other}"),
    }
}

/// The default capability classes, and those that the case adds.
pub fn classes(case: &crate::conformance::support::Case) -> CapabilityClasses {
    let mut classes = CapabilityClasses::default();
    for (token, class) in case.get("input")["extra_classes"].as_object().into_iter().flatten() {
        classes = classes.with(token, class_named(class.as_str().unwrap()));
    }
    classes
}

/// A list of strings; empty if there is none.
pub fn texts(list: &Value) -> Vec<String> {
    list.as_array().into_iter().flatten().map(|item| item.as_str().unwrap().to_owned()).collect()
}

pub fn class_named(name: &str) -> CapabilityClass {
    match name {
        "eligibility" => CapabilityClass::Eligibility,
        "serialization" => CapabilityClass::Serialization,
        "affinity" => CapabilityClass::Affinity,
        other => panic!("no capability class {other}"),
    }
}

/// A task by column names. JSON columns have their stored text.
pub fn columns(task: &Run) -> Map<String, Value> {
    let text = |json: &Option<leasehold::internal::store::JsonText>| {
        json.as_ref().map(|text| text.0.clone())
    };
    let row = json!({
        "id": task.id, "schedule_id": task.schedule_id, "invocation_id": task.invocation_id,
        "trigger_context": task.trigger_context.0, "action_kind": task.action_kind, "action_args": task.action_args.0,
        "status": task.status, "exit_code": task.exit_code, "chain_parent_id": task.chain_parent_id,
        "chain_depth": task.chain_depth, "fired_at": task.fired_at, "ended_at": task.ended_at,
        "error_detail": task.error_detail, "created_at": task.created_at, "updated_at": task.updated_at,
        "status_reason_code": task.status_reason_code, "status_reason_summary": task.status_reason_summary,
        "status_evidence_refs": text(&task.status_evidence_refs), "queued_at": task.queued_at,
        "leased_by": task.leased_by, "lease_expires_at": task.lease_expires_at,
        "concurrency_key": task.concurrency_key, "lease_attempts": task.lease_attempts,
        "required_capabilities": text(&task.required_capabilities), "execution_target": task.execution_target,
        "library_ref": task.library_ref, "library_content_hash": task.library_content_hash,
    });
    row.as_object().unwrap().clone()
}

pub fn all_tasks(queue: &mut Db) -> Vec<Run> {
    queue.read(&list_tasks(vec![], u32::MAX)).unwrap()
}

pub fn find(queue: &mut Db, id: &str) -> Option<Run> {
    queue.read(&find_task(id.into())).unwrap()
}

/// The transitions of all tasks in order. Their ids count up.
pub fn history(queue: &mut Db, tasks: &[Run]) -> Vec<HistoryEntry> {
    let mut history: Vec<HistoryEntry> =
        tasks.iter().flat_map(|task| queue.read(&task_history(task.id.clone())).unwrap()).collect();
    history.sort_by(|a, b| a.id.cmp(&b.id));
    history
}

/// A transition by column names.
pub fn transition_columns(transition: &HistoryEntry) -> Value {
    json!({
        "entity_type": transition.entity_type, "entity_id": transition.entity_id, "previous_status": transition.previous_status,
        "status": transition.status, "reason_code": transition.reason_code, "reason_summary": transition.reason_summary,
        "evidence_refs": transition.evidence_refs.as_ref().map(|text| &text.0), "source": transition.source,
        "actor": transition.actor, "metadata": transition.metadata.as_ref().map(|text| &text.0),
    })
}

pub fn workers(queue: &mut Db) -> Value {
    let workers = queue.read(&list_workers()).unwrap();
    workers
        .iter()
        .map(|worker| {
            json!({
                "worker_id": worker.worker_id,
                "advertised_capabilities": worker.advertised_capabilities.0,
                "execution_targets": worker.execution_targets.0,
                "last_heartbeat_at": worker.last_heartbeat_at,
                "leased_run_id": worker.leased_run_id,
            })
        })
        .collect()
}

/// Compares the members of `expected`, except the columns of [`OWN_RULES`].
pub fn compare(what: &str, expected: &Value, got: &Value, problems: &mut Vec<String>) {
    match (expected, got) {
        (Value::Object(members), Value::Object(there)) => {
            for (key, value) in members.iter().filter(|(key, _)| !OWN_RULES.contains(&key.as_str()))
            {
                let there = there.get(key).unwrap_or(&Value::Null);
                compare(&format!("{what}.{key}"), value, there, problems);
            }
        }
        (Value::Array(items), Value::Array(there)) if items.len() == there.len() => {
            for (index, (item, there)) in items.iter().zip(there).enumerate() {
                compare(&format!("{what}[{index}]"), item, there, problems);
            }
        }
        _ if same(expected, got) => {}
        _ => problems.push(format!("{what}: expected {expected}, got {got}")),
    }
}

/// `100` and `100.0` are equal.
fn same(a: &Value, b: &Value) -> bool {
    a == b || matches!((a.as_f64(), b.as_f64()), (Some(a), Some(b)) if a == b)
}

/// The changed columns of a row, sorted, except those of [`OWN_RULES`].
pub fn changed_columns(before: &Run, after: &Run) -> Vec<String> {
    let (before, after) = (columns(before), columns(after));
    let mut changed: Vec<String> = before
        .into_iter()
        .filter(|(column, value)| !OWN_RULES.contains(&column.as_str()) && after[column] != *value)
        .map(|(column, _)| column)
        .collect();
    changed.sort();
    changed
}

/// Checks each row that leasehold has changed: its history is one path, and its columns agree with the last transition.
pub fn check_promises(
    before: &[Run],
    after: &[Run],
    history: &[HistoryEntry],
    problems: &mut Vec<String>,
) {
    for task in after {
        let Some(last) = history.iter().rev().find(|transition| transition.entity_id == task.id)
        else {
            continue;
        };
        let first = before.iter().find(|row| row.id == task.id);
        let mut status = first.map(|row| row.status.clone());
        for transition in history.iter().filter(|transition| transition.entity_id == task.id) {
            if status.is_some() && transition.previous_status != status {
                problems.push(format!("{}: the history has a gap before {transition:?}", task.id));
            }
            status = Some(transition.status.clone());
        }
        if last.status != task.status {
            continue; // The case itself changed the status, without a transition.
        }
        let is_terminal = Status::parse(&task.status).is_some_and(Status::is_terminal);
        let ended_at = is_terminal.then_some(last.created_at);
        if task.ended_at != ended_at {
            problems
                .push(format!("{}: ended_at {:?}, expected {ended_at:?}", task.id, task.ended_at));
        }
        if task.status_reason_code.as_ref() != Some(&last.reason_code)
            || task.status_reason_summary != last.reason_summary
            || task.status_evidence_refs != last.evidence_refs
            || task.updated_at != Some(last.created_at)
        {
            problems.push(format!(
                "{}: the reason of the row differs from its last transition",
                task.id
            ));
        }
    }
}
