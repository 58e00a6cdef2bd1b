//! Stores that lionagi created: read without changes, migrated, and served.

use std::path::Path;

use leasehold::Config;
use leasehold::adr0071::WorkerCall;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::ending::ExecuteError;
use leasehold::internal::domain::ending::Execution;
use leasehold::internal::domain::json;
use leasehold::internal::domain::run::ClaimedTask;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::ids::RandomIds;
use leasehold::internal::store::Mode;
use leasehold::internal::store::ops::{list_tasks, list_workers, task_history};
use serde_json::{Map, Value, json};
use testkit::places::{Db, Engine, ManualClock, Place, Raw};

use crate::store::kit::{open, snapshot, task};

/// Copies a store that lionagi created to the path of this place's store.
pub fn copy_to(place: &Place) {
    std::fs::copy(fixture("studio_state.db"), crate::store::kit::path(place)).unwrap();
}

fn fixture(name: &str) -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/store/fixtures").join(name)
}

fn copy() -> Place {
    let place = Place::new(Engine::Sqlite);
    copy_to(&place);
    place
}

fn expected(table: &str) -> Vec<Map<String, Value>> {
    let text = std::fs::read_to_string(fixture("studio_state.expected.json")).unwrap();
    let tables: Value = serde_json::from_str(&text).unwrap();
    let rows = tables[table].as_array().unwrap();
    rows.iter().map(|row| row.as_object().unwrap().clone()).collect()
}

/// Asserts that leasehold reads each row exactly as lionagi wrote it. `key` names the column of the id.
fn assert_same(table: &str, key: &str, got: Vec<Value>) {
    let expected = expected(table);
    assert_eq!(got.len(), expected.len(), "{table}");
    for row in expected {
        let stored = got.iter().find(|got| got[key] == row[key]).unwrap();
        for (column, value) in stored.as_object().unwrap() {
            let same = match (value.as_f64(), row[column].as_f64()) {
                (Some(a), Some(b)) => a.to_bits() == b.to_bits(),
                _ => *value == row[column],
            };
            assert!(same, "{table}.{column}: {value}, expected {}", row[column]);
        }
    }
}

fn assert_reads_every_row(queue: &mut Db, raw: &mut Raw) {
    let text = |json: &Option<leasehold::internal::store::JsonText>| {
        json.as_ref().map(|text| text.0.clone())
    };
    let tasks = queue.read(&list_tasks(vec![], 1_000)).unwrap();
    let history = tasks.iter().flat_map(|task| queue.read(&task_history(task.id.clone())).unwrap());
    let history = history
        .map(|transition| {
            json!({
                "id": transition.id, "entity_type": transition.entity_type, "entity_id": transition.entity_id,
                "previous_status": transition.previous_status, "status": transition.status, "reason_code": transition.reason_code,
                "reason_summary": transition.reason_summary, "evidence_refs": text(&transition.evidence_refs),
                "source": transition.source, "actor": transition.actor, "created_at": transition.created_at,
                "metadata": text(&transition.metadata),
            })
        })
        .collect();
    assert_same("status_transitions", "id", history);
    let tasks = tasks
        .iter()
        .map(|task| {
            json!({
                "id": task.id, "schedule_id": task.schedule_id, "invocation_id": task.invocation_id,
                "trigger_context": task.trigger_context.0, "action_kind": task.action_kind,
                "action_args": task.action_args.0, "status": task.status, "exit_code": task.exit_code,
                "chain_parent_id": task.chain_parent_id, "chain_depth": task.chain_depth, "fired_at": task.fired_at,
                "ended_at": task.ended_at, "error_detail": task.error_detail, "created_at": task.created_at,
                "updated_at": task.updated_at, "status_reason_code": task.status_reason_code,
                "status_reason_summary": task.status_reason_summary,
                "status_evidence_refs": text(&task.status_evidence_refs), "queued_at": task.queued_at,
                "leased_by": task.leased_by, "lease_expires_at": task.lease_expires_at,
                "concurrency_key": task.concurrency_key, "lease_attempts": task.lease_attempts,
                "required_capabilities": text(&task.required_capabilities),
                "execution_target": task.execution_target, "library_ref": task.library_ref,
                "library_content_hash": task.library_content_hash,
            })
        })
        .collect();
    assert_same("schedule_runs", "id", tasks);
    let workers = queue.read(&list_workers()).unwrap();
    let workers = workers
        .iter()
        .map(|worker| {
            json!({
                "worker_id": worker.worker_id, "advertised_capabilities": worker.advertised_capabilities.0,
                "execution_targets": worker.execution_targets.0, "last_heartbeat_at": worker.last_heartbeat_at,
                "leased_run_id": worker.leased_run_id,
            })
        })
        .collect();
    assert_same("workers", "worker_id", workers);
    for row in expected("schema_meta") {
        let (key, value) = (row["key"].as_str().unwrap(), row["value"].as_str());
        let stored = raw.texts(&format!("SELECT value FROM schema_meta WHERE key = '{key}'"));
        assert_eq!(stored, [value.map(str::to_owned)], "{key}");
    }
}

#[test]
fn every_lionagi_task_is_read_exactly() {
    let place = copy();
    let mut reader = open(&place, Mode::Read).unwrap();
    assert_reads_every_row(&mut reader, &mut place.raw());
}

#[test]
fn migrating_a_lionagi_store_only_adds_to_it() {
    let place = copy();
    let schema = "SELECT type || ' ' || name || ' ' || coalesce(sql, '') AS value FROM sqlite_schema ORDER BY 1";
    let ours =
        |row: &String| row.contains("leasehold_") || row.contains("__diesel_schema_migrations");
    let (rows, parts) = (snapshot(&mut place.raw()), place.raw().texts(schema));
    let mut queue = place.queue();
    assert_reads_every_row(&mut queue, &mut place.raw());
    drop(queue);
    drop(place.queue());
    let mut raw = place.raw();
    let (ours_now, theirs_now): (Vec<String>, Vec<String>) =
        snapshot(&mut raw).into_iter().partition(ours);
    assert_eq!(theirs_now, rows);
    let steps = crate::store::migrations::steps(place.engine).len();
    assert_eq!(
        ours_now.len(),
        steps + 3,
        "one row for each migration, one that locks out old releases, and two in leasehold_meta: {ours_now:?}"
    );
    let (added, kept): (Vec<_>, Vec<_>) =
        raw.texts(schema).into_iter().partition(|part| part.as_ref().is_some_and(ours));
    assert_eq!(kept, parts);
    let mut added: Vec<String> = added
        .into_iter()
        .flatten()
        .filter(|part| !part.contains("autoindex"))
        .map(|part| part.split(' ').take(2).collect::<Vec<_>>().join(" "))
        .collect();
    added.sort();
    assert_eq!(
        added,
        [
            "index leasehold_attention",
            "index leasehold_batch_ends",
            "index leasehold_batch_members",
            "index leasehold_batch_names",
            "index leasehold_batch_statuses",
            "index leasehold_behind",
            "index leasehold_bounded_quotas",
            "index leasehold_busy_keys",
            "index leasehold_children",
            "index leasehold_closed_limits",
            "index leasehold_costs",
            "index leasehold_dependents",
            "index leasehold_event_transitions_by_age",
            "index leasehold_expiries",
            "index leasehold_leases",
            "index leasehold_limits_in_use",
            "index leasehold_lineage_children",
            "index leasehold_listing",
            "index leasehold_names",
            "index leasehold_notifications",
            "index leasehold_notifications_due",
            "index leasehold_notifications_of_tasks",
            "index leasehold_outbox",
            "index leasehold_outbox_due",
            "index leasehold_queue",
            "index leasehold_ready",
            "index leasehold_removed_spending",
            "index leasehold_replies_of",
            "index leasehold_schedules_due",
            "index leasehold_settled",
            "index leasehold_snapshots",
            "index leasehold_waiting",
            "index leasehold_wakes",
            "index leasehold_watched",
            "index leasehold_withdrawn",
            "index leasehold_worktrees_of",
            "table __diesel_schema_migrations",
            "table leasehold_agent_runs",
            "table leasehold_attempts",
            "table leasehold_batch_cancels",
            "table leasehold_batch_tasks",
            "table leasehold_batches",
            "table leasehold_bundles",
            "table leasehold_code",
            "table leasehold_conversations",
            "table leasehold_dependencies",
            "table leasehold_dispatch_keys",
            "table leasehold_event_transitions",
            "table leasehold_events",
            "table leasehold_kept_runs",
            "table leasehold_keys",
            "table leasehold_limits",
            "table leasehold_lineage",
            "table leasehold_meta",
            "table leasehold_migrations",
            "table leasehold_missed_runs",
            "table leasehold_output_chunks",
            "table leasehold_outputs",
            "table leasehold_pauses",
            "table leasehold_provenance",
            "table leasehold_quotas",
            "table leasehold_removed_costs",
            "table leasehold_replies",
            "table leasehold_results",
            "table leasehold_schedules",
            "table leasehold_steps",
            "table leasehold_submitters",
            "table leasehold_task_pauses",
            "table leasehold_task_results",
            "table leasehold_tasks",
            "table leasehold_transition_keys",
            "table leasehold_workers",
            "table leasehold_worktrees",
            "trigger leasehold_batch_status",
            "trigger leasehold_dependents_wake",
            "trigger leasehold_events_keep_transitions",
            "trigger leasehold_events_of_tasks",
            "trigger leasehold_events_of_transitions",
            "trigger leasehold_kept_lease",
            "trigger leasehold_named_formats",
            "trigger leasehold_newest_event_stays",
            "trigger leasehold_variables_go",
        ]
    );
}

#[test]
fn tasks_of_a_migrated_store_run_with_their_exact_arguments() {
    let place = copy();
    let config = Config { key_host: Some("vm".into()), ..Config::adr0071() };
    let clock = std::sync::Arc::new(ManualClock::at(1_796_010_200.0));
    let mut queue = place.queue_with(config.clone(), clock, std::sync::Arc::new(RandomIds));
    let queued: Vec<_> =
        expected("schedule_runs").into_iter().filter(|task| task["status"] == "queued").collect();
    assert_eq!(queued.len(), 10);
    let cancelled = queue.submit_task(&task()).unwrap();
    let ours = queue.submit_task(&task()).unwrap();
    assert!(queue.cancel_task(&cancelled, &Principal::operator("test")).unwrap());

    let mut call = WorkerCall::new("host:0000000a", &config);
    call.execution_targets =
        leasehold::internal::domain::task::EXECUTION_TARGETS.map(str::to_owned).to_vec();
    for task in &queued {
        let tokens = task["required_capabilities"].as_str().unwrap();
        call.advertised_capabilities.extend(serde_json::from_str::<Vec<String>>(tokens).unwrap());
    }
    let mut claimed: Vec<ClaimedTask> = Vec::new();
    let mut execute = |task: &ClaimedTask| -> Result<Execution, ExecuteError> {
        claimed.push(task.clone());
        Ok(Execution::OK)
    };
    // A tick holds a concurrency key until it ends. So tasks with the same key need several ticks.
    while queue.worker_tick(&call, &mut execute).unwrap().claimed > 0 {}

    let mut ids: Vec<&str> = claimed.iter().map(|task| task.id.as_str()).collect();
    ids.sort_unstable();
    let mut due: Vec<&str> = queued
        .iter()
        .filter(|task| task["action_kind"] != "workflow")
        .map(|task| task["id"].as_str().unwrap())
        .chain([ours.as_str()])
        .collect();
    due.sort_unstable();
    assert_eq!(ids, due);
    for task in &queued {
        let Some(got) = claimed.iter().find(|claimed| claimed.id == task["id"].as_str().unwrap())
        else {
            continue;
        };
        let given: json::Map = serde_json::from_str(task["action_args"].as_str().unwrap()).unwrap();
        assert_eq!(got.action_args, given);
        // The members keep their order, and large integers keep every digit.
        let text = |args: &json::Map| json::dumps(args);
        assert_eq!(text(&got.action_args), task["action_args"].as_str().unwrap());
    }
    let digits =
        claimed.iter().any(|task| task.action_args.values().any(|v| v.to_string().len() >= 22));
    assert!(digits, "the 77-bit integer is missing");
    for task in queue
        .read(&list_tasks(vec![], 1_000))
        .unwrap()
        .iter()
        .filter(|task| due.contains(&task.id.as_str()))
    {
        assert_eq!((task.status.as_str(), task.exit_code), ("completed", Some(0)));
        assert_eq!(queue.read(&task_history(task.id.clone())).unwrap().len(), 2);
    }
}
