//! Everything that a release has stored is there before and after the migration.

use std::fs;
use std::path::Path;

use leasehold::internal::domain::event::EventId;
use serde_json::{Value, json};
use testkit::places::{Engine, Place};
use testkit::polling::{check, until};

use crate::releases::fixture::{
    FORMAT_1, FORMAT_2, Fixture, on_all, on_release, output_of, recorded, releases, schema, texts,
};

/// A second store of format 1. It has keys with all options of that release, and the attempts of a killed worker.
const FORMAT_1_MORE: &str = "c796925/keys-and-crash";

/// Objects may have more fields than expected.
fn assert_has(found: &Value, expected: &Value) {
    match expected.as_object() {
        Some(fields) => fields.iter().for_each(|(name, value)| assert_has(&found[name], value)),
        None => assert_eq!(found, expected),
    }
}

/// Compares the store with `expected.json`, and returns the output of the reading verbs.
fn read_everything(store: &Fixture) -> Vec<Value> {
    let expected = &store.expected;
    let tasks = expected["tasks"].as_object().unwrap();
    assert_eq!(store.column(&["list", "--limit", "1000"], "id").len(), tasks.len());
    let mut all = Vec::new();
    for (role, task) in tasks {
        let [shown, history] = ["show", "history"].map(|verb| store.json(&[verb, store.id(role)]));
        for (field, value) in task.as_object().unwrap() {
            let found = if field == "history" {
                json!(history.as_array().unwrap().len())
            } else {
                shown[field].clone()
            };
            assert_eq!(&found, value, "{field} of {role}");
        }
        all.extend([shown, history]);
    }
    let (events, steps) = (["events", "--limit", "1000"], ["steps", store.id("workflow")]);
    assert_eq!(store.column(&events, "id").len(), expected["events"]);
    assert_eq!(json!(store.column(&steps, "exit_code")), expected["step_exit_codes"]);
    assert_eq!(json!(store.column(&["pause", "--list"], "value")), expected["paused"]);
    let mut notifications = store.column(&["notifications"], "status");
    notifications.sort_by_key(Value::to_string);
    assert_eq!(json!(notifications), expected["notifications"]);
    for (name, role) in expected["names"].as_object().into_iter().flatten() {
        assert_eq!(store.json(&["show", name])["id"], store.id(role.as_str().unwrap()));
    }
    for (verb, field) in [("limit", "slots"), ("schedule", "cron")] {
        let rows = store.json(&[verb, "list"]);
        let found: Value = rows
            .as_array()
            .unwrap()
            .iter()
            .map(|row| (row["name"].as_str().unwrap(), row[field].clone()))
            .collect();
        assert_eq!(&found, expected.get(format!("{verb}s")).unwrap_or(&json!({})));
    }
    for (task, fields) in expected["shown"].as_object().into_iter().flatten() {
        assert_has(&store.json(&["show", task]), fields);
    }
    for (task, patch) in expected["diffs"].as_object().into_iter().flatten() {
        assert_eq!(store.run(&["diff", task]), *patch);
    }
    for (task, evidence) in expected["evidence"].as_object().into_iter().flatten() {
        assert_has(&store.json(&["show", task])["work"]["evidence"], evidence);
    }
    for (batch, table) in expected["tables"].as_object().into_iter().flatten() {
        let found = store.json(&["list", batch, "--results"]);
        for (number, row) in table.as_array().unwrap().iter().enumerate() {
            assert_has(&found[number], row);
        }
    }
    for (task, patch) in expected["code"].as_object().into_iter().flatten() {
        assert_eq!(store.run(&["diff", task, "--code"]), *patch);
    }
    if let Some(patch) = expected.get("merged_diff") {
        assert_eq!(store.run_in_site(&["diff", "--merged"]), *patch);
        let report = store.run_in_site(&["report", "--since", "@0"]);
        let ready = "git merge leasehold-merged/main\n✓ together  check passed";
        assert!(report.contains(ready), "{report}");
    }
    if store.place.engine == Engine::Sqlite {
        assert_eq!(store.run(&["log", store.id("completed")]), "hello");
    }
    all.extend([&events[..], &steps, &["notifications"], &["verify"]].map(|verb| store.json(verb)));
    all.extend(["env", "failed_thrice"].map(|role| json!(store.run(&["show", store.id(role)]))));
    let report = store.json(&["report", "--since", "@0"]);
    // A merge is part of the work that it merges.
    let work = tasks.iter().filter(|(role, _)| *role != "finished_merge");
    let completed = work.filter(|(_, task)| task["status"] == "completed").count();
    assert_eq!(report["counts"]["done"], completed, "{report}");
    all.extend(["counts", "cost", "attention", "done"].map(|field| report[field].clone()));
    for verb in [
        &[][..],
        &["list", "--cost"],
        &["workers", "--all"],
        &["runs"],
        &["prune", "--dry-run"],
        &["why", store.id("later")],
    ] {
        assert_ne!(store.run(verb), "");
    }
    all
}

/// The duration of a running task grows between two reads.
fn without_elapsed_time(mut answer: Value) -> Value {
    match &mut answer {
        Value::Array(all) => all.iter_mut().for_each(|it| *it = without_elapsed_time(it.take())),
        Value::Object(task) if task.get("status").is_some_and(|it| it == "running") => {
            task.remove("total_seconds");
        }
        _ => {}
    }
    answer
}

#[test]
fn every_format_has_a_recorded_store_on_both_engines() {
    let page = include_str!("../../docs/reference/compatibility.md");
    let (_, table) = page.split_once("## Store formats").unwrap();
    let migrations = Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations/sqlite");
    let names = fs::read_dir(migrations).unwrap().map(|entry| entry.unwrap().file_name());
    let mut names = Vec::from_iter(names.map(|name| name.into_string().unwrap()));
    names.sort();
    // A name such as 2027-01-05-000026_provenance has the version 20270105000026.
    let version = |name: &str| name.split('_').next().unwrap().replace('-', "");
    let ends_format = |name: &&String| table.contains(&format!("`{}`", &name[11..]));
    let formats = Vec::from_iter(names.iter().filter(ends_format));
    assert_eq!(formats.last().copied(), names.last(), "add a row under \"Store formats\"");

    for engine in [Engine::Sqlite, Engine::Postgres] {
        let dumps = Vec::from_iter(releases().iter().map(|release| {
            fs::read_to_string(recorded().join(release).join(format!("{}.sql", engine.name())))
                .unwrap()
        }));
        let found = Vec::from_iter(
            dumps.iter().map(|dump| names.iter().rfind(|name| dump.contains(&version(name)))),
        );
        assert!(found.contains(&None), "format 1 has no store on {engine:?}");
        for &format in &formats {
            assert!(
                found.contains(&Some(format)),
                "no store on {engine:?} ends with {format}; run `tests/releases/record.py --stores-only VERSION`"
            );
        }
    }
}

#[test]
fn readers_see_the_same_before_and_after_the_migration() {
    on_all(|store| {
        let unmigrated = schema(&store.place);
        let before = read_everything(store);
        assert_eq!(schema(&store.place), unmigrated, "a reader has changed the store");
        drop(store.place.queue());
        for (before, after) in before.into_iter().zip(read_everything(store)) {
            assert_eq!(without_elapsed_time(before), without_elapsed_time(after));
        }
    });
}

#[test]
fn each_reading_verb_works_on_a_store_of_lionagi() {
    let store = Fixture { place: Place::new(Engine::Sqlite), expected: Value::Null };
    crate::store::original::copy_to(&store.place);
    let unmigrated = schema(&store.place);
    for line in [
        "list --cost",
        "events",
        "report --since @0",
        "workers --all",
        "notifications",
        "limit list",
        "schedule list",
        "pause --list",
        "prune --dry-run",
        "verify",
        "runs",
        "show b380",
        "why b380",
        "history b380",
        "",
    ] {
        store.run(&line.split_whitespace().collect::<Vec<_>>());
    }
    let log = store.command(&["log", "b380"]).output().unwrap();
    assert!(String::from_utf8_lossy(&log.stderr).contains("not started"), "{log:?}");
    assert_eq!(schema(&store.place), unmigrated);
}

#[test]
fn a_migrated_store_has_the_schema_of_a_new_one() {
    on_all(|store| {
        let [migrated, new] = [&store.place, &Place::new(store.place.engine)].map(|place| {
            drop(place.queue());
            std::collections::BTreeSet::from_iter(schema(place))
        });
        assert_eq!(migrated.symmetric_difference(&new).collect::<Vec<_>>(), [""; 0]);
    });
}

#[test]
fn keys_and_event_cursors_stay_valid() {
    on_all(|store| {
        let cursor = store.column(&["events", "--limit", "1000"], "id").pop().unwrap();
        let cursor: EventId = cursor.as_str().unwrap().parse().unwrap();
        let submit = |key, command: &[&str]| {
            store.run(&[&["submit", "command", "--key", key, "--"], command].concat())
        };
        assert_eq!(submit("nightly:1", &["sh", "-c", "echo hello"]), store.id("completed"));
        assert_eq!(submit("gone:1", &["true"]), store.expected["pruned_id"]);
        let (new, queue) = (submit("new", &["true"]), store.place.queue());
        let next = until(|| queue.events(Some(cursor), 1).unwrap().pop().ok_or("no event".into()));
        assert_eq!(next.task_id, new);
    });
}

#[test]
fn a_new_worker_finishes_the_stored_tasks() {
    on_all(|store| {
        let _worker = store.worker();
        let mut queue = store.place.queue();
        for role in ["queued", "running", "waits", "snapshot", "pending.1", "pending.2"] {
            let Some(id) = store.expected["tasks"][role]["id"].as_str() else { continue };
            let ended = until(|| {
                let task = queue.run(id).unwrap();
                check(task.ended_at.is_some(), format!("{task:?}")).map(|()| task)
            });
            assert_eq!(ended.status, "completed", "{ended:?}");
        }
        for role in ["later", "needs", "agent"] {
            assert_eq!(
                queue.run(store.id(role)).unwrap().status,
                store.expected["tasks"][role]["status"]
            );
        }
        if store.expected["tasks"].get("bundled").is_some() {
            store.run_in_site(&["wait", store.id("bundled")]);
            let mut git = store.place.command("git");
            let shown = output_of(git.args(["-C", "site", "show", "leasehold/page:page"]));
            assert_eq!(shown, "unpushed");
        }
        if store.file("shop").exists() {
            store.run(&["wait", store.id("merge")]);
            store.run(&["merge", "--wait", store.id("discarded")]);
            let mut git = store.place.command("git");
            git.args(["-C", "shop", "show", "leasehold-merged/main:README"]);
            assert_eq!(output_of(git.arg("leasehold-merged/main:broken")), "the");
        }
        store.run(&["verify"]);
    });
}

#[test]
fn keys_of_format_1_match_for_every_option() {
    on_release(FORMAT_1_MORE, |store| {
        fs::write(store.file("input"), "text").unwrap();
        let submits = store.expected["submits"].as_object().unwrap();
        assert_eq!(submits.len(), 7);
        for (id, line) in submits {
            let words = Vec::from_iter(line.as_array().unwrap().iter().filter_map(Value::as_str));
            assert_eq!(store.run(&words), *id, "{line}");
        }
    });
}

#[test]
fn an_attempt_of_format_1_that_ended_after_its_worker_counts_unless_it_lacks_its_check() {
    let store = Fixture::load(FORMAT_1_MORE, Engine::Sqlite);
    store.run(&["worker", "--until-empty"]);
    for (role, status, attempts) in [("ended", "completed", 1), ("unchecked", "failed", 2)] {
        let task = store.json(&["show", store.id(role)]);
        assert_has(&task, &json!({ "status": status, "lease_attempts": attempts }));
    }
}

#[test]
fn an_attempt_of_format_1_with_unreadable_settings_does_not_complete() {
    let store = Fixture::load(FORMAT_1_MORE, Engine::Sqlite);
    let id = store.id("unchecked");
    let damage = format!(
        r#"UPDATE leasehold_runs SET settings = '{{"contract": 1}}' WHERE run_id = '{id}'"#
    );
    store.place.raw().run(&damage);
    store.run(&["worker", "--until-empty"]);
    assert_eq!(store.json(&["show", id])["status"], "failed");
}

#[test]
fn a_pending_notification_is_sent_with_its_task_id() {
    on_all(|store| {
        let tell = r#"mkdir bin; printf '#!/bin/sh\n(cat; echo; echo $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT) >new; mv new told' >bin/tell
                      chmod +x bin/tell"#;
        output_of(store.place.command("sh").args(["-ec", tell]));
        store.place.raw().run("UPDATE dispatch_outbox SET status = 'pending', next_attempt_at = 1e10 WHERE deliver_to = 'command:tell' AND kind <> 'leasehold.message'");
        let _worker = store.worker();
        let told =
            until(|| fs::read_to_string(store.file("told")).map_err(|error| error.to_string()));
        let (payload, variables) = told.split_once('\n').unwrap();
        let (payload, id) = (serde_json::from_str::<Value>(payload).unwrap(), store.id("failed"));
        assert_eq!(payload["data"]["task_id"], id);
        assert_eq!(variables.trim(), format!("{id} 2"));
    });
}

#[test]
fn variables_of_format_1_stay_hidden_and_serve_a_retry() {
    on_release(FORMAT_1, |store| {
        assert!(!store.run(&["show", store.id("env")]).contains("blue"));
        let id = store.run(&["retry", store.id("env")]);
        let variables = format!(
            "SELECT CAST(variables AS TEXT) AS value FROM leasehold_tasks WHERE task_id = '{id}'"
        );
        assert_eq!(texts(&store.place, &variables), [r#"{"COLOUR": "blue"}"#]);
        let settings =
            texts(&store.place, "SELECT CAST(settings AS TEXT) AS value FROM leasehold_tasks");
        assert!(!settings.concat().contains("blue"));
    });
}

#[test]
fn the_overview_reports_only_workers_that_are_older() {
    on_release(FORMAT_2, |store| {
        let _current = store.worker();
        until(|| check(store.run(&["--json"]).contains("\"workers\": 1"), "no worker"));
        let overview = store.run(&[]);
        assert!(!overview.contains("older"), "{overview}");
        let now = "(SELECT max(last_heartbeat_at) FROM workers)";
        store.place.raw().run(&format!(
            "INSERT INTO workers (worker_id, last_heartbeat_at) VALUES ('lionagi', {now}), ('old', {now});
             INSERT INTO leasehold_workers (worker_id, host) VALUES ('old', 'host-b')"
        ));
        let overview = store.run(&[]);
        assert!(
            overview.contains("A worker is older than this program: 0.1.0 on host-b"),
            "{overview}"
        );
    });
}
