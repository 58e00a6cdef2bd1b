//! `submit.json`: each case submits one task to an empty store.

use leasehold::internal::domain::task::{TaskApplication, TaskSpec};
use leasehold::{Config, Error};
use serde_json::{Value, json};
use testkit::places::{Engine, NOW};

use crate::conformance::store_support::{CaseStore, all_tasks, columns, history};
use crate::conformance::support::{Case, Outcome, Report, directory};

pub fn run(engine: Engine) -> Report {
    let bench = CaseStore::new(engine);
    Report::of(&directory(), "submit", engine.name(), |case| check(&bench, case))
}

fn check(bench: &CaseStore, case: &Case) -> Outcome {
    bench.clear();
    let config = Config { key_host: Some("testhost".into()), ..Config::adr0071() };
    let rules = config.submit_rules();
    let (mut queue, _) = bench.place.manual_queue(config);
    let submitted = TaskApplication::from_json(case.exact("input").clone(), &rules)
        .map_err(Error::from)
        .and_then(|app| {
            let before = app.clone();
            let id = queue.submit_task(&app);
            assert_eq!(app, before, "the submit changed its argument");
            id
        });
    let tasks = all_tasks(&mut queue);
    if !history(&mut queue, &tasks).is_empty() {
        return Outcome::failed("no transition", "a transition");
    }
    let expect = case.get("expect");
    match (submitted, &expect["error"]) {
        (Ok(id), Value::Null) if tasks.len() == 1 && tasks[0].id == id => {
            row(&expect["ok"]["row"], &columns(&tasks[0]).into())
        }
        (Err(Error::Submit(refusal)), error @ Value::Object(_)) if tasks.is_empty() => {
            let message = refusal.to_string();
            let words = error["message_contains"].as_array().into_iter().flatten();
            let missing: Vec<_> =
                words.filter(|word| !message.contains(word.as_str().unwrap())).collect();
            let right = error["check"] == refusal.check() && missing.is_empty();
            if right {
                Outcome::Passed
            } else {
                Outcome::failed(error, format!("{}: {message}", refusal.check()))
            }
        }
        (submitted, _) => {
            Outcome::failed(expect, format!("{submitted:?} and {} rows", tasks.len()))
        }
    }
}

fn row(expected: &Value, got: &Value) -> Outcome {
    let mut problems = Vec::new();
    for (column, expected) in expected.as_object().into_iter().flatten() {
        let got = &got[column];
        let right = match column.as_str() {
            "id" => is_uuid4(got.as_str().unwrap_or_default()),
            // JSON may have other spaces, but must have the same order and the same digits.
            "trigger_context" | "action_args" | "required_capabilities" => {
                ordered(expected).is_some() && ordered(expected) == ordered(got)
            }
            _ => expected == got,
        };
        if !right {
            problems.push(format!("{column}: expected {expected}, got {got}"));
        }
    }
    assert_eq!(got["fired_at"], json!(NOW));
    if problems.is_empty() {
        Outcome::Passed
    } else {
        Outcome::failed(expected, problems.join("; "))
    }
}

/// Removes spaces from JSON. The order of keys and the digits of numbers stay.
fn ordered(text: &Value) -> Option<String> {
    let parsed: Value = serde_json::from_str(text.as_str()?).ok()?;
    Some(parsed.to_string())
}

fn is_uuid4(id: &str) -> bool {
    let parts: Vec<&str> = id.split('-').collect();
    let lengths: Vec<usize> = parts.iter().map(|part| part.len()).collect();
    lengths == [8, 4, 4, 4, 12]
        && parts[2].starts_with('4')
        && parts[3].starts_with(['8', '9', 'a', 'b'])
        && id.chars().all(|c| c == '-' || c.is_ascii_digit() || ('a'..='f').contains(&c))
}

/// A task from the typed API is refused for the same reasons as one from JSON.
pub fn typed_api_agrees(engine: Engine) {
    let bench = CaseStore::new(engine);
    let (mut queue, _) = bench.place.manual_queue(Config::adr0071());
    for (kind, target, tokens, check) in [
        ("zz", "zz", vec![""], "action_kind"),
        ("playbook", "zz", vec![""], "execution_target"),
        ("agent", "host", vec!["a", ""], "required_capabilities"),
    ] {
        let mut app = TaskApplication::new(kind, target);
        app.required_capabilities = tokens.into_iter().map(str::to_owned).collect();
        let refusal = TaskSpec::check(&app, &queue.config().submit_rules()).unwrap_err();
        assert_eq!(refusal.check(), check);
        assert!(queue.submit_task(&app).unwrap_err().is_invalid());
        app.idempotency_key = Some(String::new());
        assert_eq!(queue.submit_task(&app).unwrap_err().code(), "idempotency_key");
    }
    assert!(all_tasks(&mut queue).is_empty());
}
