//! The queue, grouped by what its tasks wait for.

use std::collections::{BTreeMap, BTreeSet};

use leasehold::internal::domain::capability::CapabilityClasses;
use leasehold::internal::domain::claim_plan::{Offer, in_queue_order};
use leasehold::internal::domain::ready::{NAME_CHARS, ReadyClass};
use leasehold::internal::store::ops::{Outstanding, ready_classes, ready_tasks};
use testkit::places::{Place, Raw, engines};

use crate::store::kit::store;

/// Inserts a queued task. Each value is an SQL literal.
fn insert(raw: &mut Raw, id: &str, [target, needs, key, at]: [&str; 4]) {
    raw.run(&format!(
        "INSERT INTO schedule_runs (id, action_kind, action_args, status, fired_at, created_at, trigger_context,
            chain_depth, lease_attempts, execution_target, required_capabilities, concurrency_key, queued_at)
         VALUES ('{id}', 'agent', '{{}}', 'queued', 1, 1, '{{}}', 0, 0, {target}, {needs}, {key}, {at})"
    ));
}

fn all_classes(store: &mut leasehold::internal::store::Store) -> Vec<ReadyClass> {
    let (mut all, mut next) = (Vec::new(), Some(String::new()));
    while let Some(after) = next {
        let page = store.read(&ready_classes(after)).unwrap();
        next = page.next;
        all.extend(page.rows);
    }
    all
}

#[test]
fn the_pages_of_queue_classes_cover_the_whole_queue() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut raw = place.raw();
        raw.run("BEGIN");
        let (mut expected, mut number) = (BTreeMap::<String, usize>::new(), 0);
        for (target, needs, key) in [
            ("NULL", "NULL", "NULL"),
            ("''", "'null'", "NULL"),
            ("'host'", "'[]'", "NULL"),
            ("'host'", "'[\"a\"]'", "'a:here'"),
            ("'host'", "'[\"a\"]'", "'a:there'"),
            ("'daytona'", "'[\"a\", \"b\"]'", "'b%_é:here'"),
        ] {
            for at in ["NULL", "7", "3.5", "3.5", "NULL"] {
                number += 1;
                insert(&mut raw, &format!("r{number:04}"), [target, needs, key, at]);
                let part = |text: &str| text.trim_matches('\'').replace("NULL", "");
                let name = ["agent", &part(target), &part(needs), &part(key)].join("\u{1f}");
                *expected.entry(name).or_default() += 1;
            }
        }
        // More classes than one page holds.
        for token in 0..1500 {
            let needs = format!("[\"t{token}\"]");
            insert(
                &mut raw,
                &format!("t{token:04}"),
                ["'host'", &format!("'{needs}'"), "NULL", "1"],
            );
            expected.insert(["agent", "host", &needs, ""].join("\u{1f}"), 1);
        }
        raw.run("COMMIT");
        raw.run("UPDATE schedule_runs SET status = 'running' WHERE id = 'r0001'");
        *expected.get_mut("agent\u{1f}\u{1f}\u{1f}").unwrap() -= 1;

        let classes = all_classes(&mut store);
        let names: Vec<_> = classes.iter().map(ReadyClass::name).collect();
        assert_eq!(names, expected.keys().collect::<Vec<_>>(), "{engine:?}");
        let mut ids = BTreeSet::new();
        for class in classes {
            let (name, count) = (class.name().to_owned(), expected[class.name()]);
            let mut page = store.read(&ready_tasks(class, None)).unwrap().rows;
            assert_eq!(page.len(), count, "{engine:?}: {name:?}");
            ids.extend(page.iter().map(|task| task.id.clone()));
            let order: Vec<_> = page.iter().map(|task| task.id.clone()).collect();
            in_queue_order(&mut page);
            let sorted: Vec<_> = page.into_iter().map(|task| task.id).collect();
            assert_eq!(order, sorted, "{engine:?}: {name:?}");
        }
        assert_eq!(ids.len(), number + 1500 - 1);
    }
}

/// lionagi and other programs may write the arguments in their own way.
#[test]
fn the_class_of_a_command_names_it() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut raw = place.raw();
        for (number, args) in [
            r#"{"action_command": "make", "action_command_args": []}"#,
            r#"{"action_command":"cargo"}"#,
            "{ \"action_command\"\n: \"go\" }",
            r#"{"action_command_args": ["action_command"], "action_command": "npm"}"#,
            r#"{"action_command_args": ["\"action_command\": \"no\""], "action_command": "yarn"}"#,
            "{}",
        ]
        .into_iter()
        .enumerate()
        {
            insert(&mut raw, &number.to_string(), ["'host'", "'[]'", "NULL", "1"]);
            raw.run(&format!(
                "UPDATE schedule_runs SET action_kind = 'command', action_args = '{args}' WHERE id = '{number}'"
            ));
        }
        let classes = all_classes(&mut store);
        let commands: BTreeSet<_> = classes
            .iter()
            .filter_map(|class| class.name().strip_prefix("command ")?.split('\u{1f}').next())
            .collect();
        let expected = ["", "cargo", "go", "make", "npm", "yarn"];
        assert_eq!(commands, BTreeSet::from(expected), "{engine:?}");
    }
}

#[test]
fn tasks_with_truncated_capability_lists_are_compared_one_by_one() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut raw = place.raw();
        let long = "é".repeat(NAME_CHARS);
        let token = |last: usize| format!("{long}{last}");
        // Longer than an index of PostgreSQL allows.
        let much = format!("'[\"{}\"]'", "x".repeat(20_000));
        insert(&mut raw, "much", ["'host'", &much, "NULL", "0"]);
        for number in 0..120 {
            let needs = format!("'[\"{}\"]'", token(number));
            insert(
                &mut raw,
                &format!("r{number:04}"),
                ["'host'", &needs, "NULL", &number.to_string()],
            );
        }
        let classes = all_classes(&mut store);
        assert_eq!(classes.len(), 2);
        assert!(classes.iter().all(ReadyClass::is_cut), "{classes:?}");
        let offer = |token| Offer::new(&[token], &[], CapabilityClasses::default());
        let mut is_outstanding = |token| store.read(&Outstanding { offer: offer(token) }).unwrap();
        assert!(is_outstanding(token(119)), "{engine:?}: the task is on the third page");
        assert!(!is_outstanding(token(120)));
        assert!(is_outstanding("x".repeat(20_000)));
    }
}
