//! Arguments are stored exactly, or refused before anything is written, alike on both engines.

use leasehold::Error;
use leasehold::internal::domain::json::{self, Map, Value};
use leasehold::internal::domain::task::{SubmitRefusal, TaskApplication};
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};
use testkit::places::{Db, Place, engines};

use crate::store::kit::{count, rules, task};

/// JSON text of any value. Numbers have every spelling that JSON allows.
fn json(depth: u32) -> impl Strategy<Value = String> {
    let number = prop_oneof![
        "-?(0|[1-9][0-9]{0,40})",
        "-?(0|[1-9][0-9]{0,5})\\.[0-9]{1,20}",
        "-?[1-9](\\.[0-9]{1,4})?[eE][+-]?[0-9]{1,3}",
    ];
    let leaf = prop_oneof![
        Just("null".to_owned()),
        any::<bool>().prop_map(|b| b.to_string()),
        number,
        text(),
    ];
    leaf.prop_recursive(depth, 40, 5, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..5)
                .prop_map(|items| format!("[{}]", items.join(","))),
            object(inner),
        ]
    })
}

fn object(value: impl Strategy<Value = String>) -> impl Strategy<Value = String> {
    prop::collection::vec((text(), value), 0..6).prop_map(|members| {
        let members: Vec<String> = members.into_iter().map(|(k, v)| format!("{k}:{v}")).collect();
        format!("{{{}}}", members.join(","))
    })
}

/// A JSON string of any characters. Characters that often cause errors are more frequent.
fn text() -> impl Strategy<Value = String> {
    let character = prop_oneof![
        Just('\0'),
        Just('\''),
        Just('"'),
        Just('\\'),
        Just(';'),
        Just('%'),
        Just('\n'),
        Just('\u{feff}'),
        Just('\u{2028}'),
        Just('\u{10ffff}'),
        Just('é'),
        any::<char>(),
    ];
    prop::collection::vec(character, 0..8)
        .prop_map(|chars| Value::String(chars.into_iter().collect()).to_string())
}

/// Submits a task with `args`. Returns the stored text, or the name of the check that refused the task.
fn submit(queue: &mut Db, args: &Map) -> Result<String, &'static str> {
    let mut app = task();
    app.args = args.clone();
    match queue.submit_task(&app) {
        Ok(id) => {
            let run = queue.run(&id).unwrap();
            assert_eq!(run.action_args.value(), Value::Object(args.clone()));
            Ok(run.action_args.0)
        }
        Err(Error::Submit(refusal)) => Err(refusal.check()),
        Err(other) => panic!("not a refusal: {other}"),
    }
}

#[test]
fn any_arguments_are_stored_exactly_or_refused_on_every_engine() {
    let places: Vec<Place> = engines().into_iter().map(Place::new).collect();
    let queues: Vec<_> =
        places.iter().map(|place| std::cell::RefCell::new(place.queue())).collect();
    let stored = std::cell::Cell::new(0);
    let cases = testkit::repeats(200) as u32;
    let mut runner =
        TestRunner::new(Config { cases, failure_persistence: None, ..Config::default() });
    runner
        .run(&object(json(6)), |args| {
            let Ok(Value::Object(args)) = json::parse(&args) else {
                return Err(TestCaseError::reject("refused by the JSON parser"));
            };
            let results: Vec<_> =
                queues.iter().map(|queue| submit(&mut queue.borrow_mut(), &args)).collect();
            prop_assert!(results.windows(2).all(|pair| pair[0] == pair[1]), "{results:?}");
            if let Ok(text) = &results[0] {
                prop_assert_eq!(text, &json::dumps(&args));
                stored.set(stored.get() + 1);
            }
            Ok(())
        })
        .unwrap();
    for place in &places {
        assert_eq!(
            count(&mut place.raw(), "schedule_runs"),
            stored.get(),
            "a refused task left a row"
        );
    }
}

#[test]
fn the_deepest_accepted_arguments_are_stored_exactly() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        let nested = |depth: usize| {
            let args = format!("{}1{}", "[".repeat(depth), "]".repeat(depth));
            let task = format!(
                r#"{{"action_kind": "agent", "execution_target": "host", "args": {{"a": {args}}}}}"#
            );
            let value = serde_json::from_str(&task)
                .map_err(|error| SubmitRefusal::NotJson { problem: error.to_string() })?;
            TaskApplication::from_json(value, &rules())
        };
        // The parser accepts 127 levels. The task and `args` take two of them.
        let app = nested(125).unwrap();
        let id = queue.submit_task(&app).unwrap();
        assert_eq!(queue.run(&id).unwrap().action_args.value(), Value::Object(app.args));
        for depth in [126, 100_000] {
            assert!(matches!(nested(depth), Err(SubmitRefusal::NotJson { .. })));
        }
        assert_eq!(count(&mut place.raw(), "schedule_runs"), 1);
    }
}
