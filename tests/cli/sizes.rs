//! Size limits are enforced at the submit, and no error repeats a large input.

use leasehold::{Config, NewTask, Queue, Spec};
use serde_json::{Value, json};
use testkit::places::{Engine, Place, wait};

fn submit(queue: &Queue, spec: &Value) -> Result<String, leasehold::Error> {
    let task = NewTask::try_from(Spec::from_json(&spec.to_string())?)?;
    wait(queue.submit(task))
}

fn queue(place: &Place) -> Queue {
    let allow_commands = leasehold::internal::launch::AllowList::parse("echo");
    Queue::open_with(&place.url, Config { allow_commands, ..Config::default() }).unwrap()
}

#[test]
fn each_limit_accepts_its_maximum_and_rejects_one_byte_more() {
    let place = Place::new(Engine::Sqlite);
    let queue = queue(&place);
    type Sample = fn(String) -> Value;
    let samples: [(usize, &str, Sample); 5] = [
        (131_071, "never_starts", |text| json!({"command": ["echo", text]})),
        (131_069, "too_large", |text| json!({"command": ["echo"], "env": {"A": text}})),
        (4094, "too_large", |text| json!({"command": ["echo"], "cwd": format!("/{text}")})),
        (65_536, "too_large", |text| json!({"command": ["echo"], "needs": text})),
        (
            131_071,
            "too_large",
            |text| json!({"command": ["echo"], "max_failures": 2, "retry_command": ["echo", text]}),
        ),
    ];
    for (max, code, sample) in samples {
        submit(&queue, &sample("x".repeat(max))).unwrap();
        assert_eq!(submit(&queue, &sample("x".repeat(max + 1))).unwrap_err().code(), code, "{max}");
    }
    let line = NewTask::command("echo").args(vec!["x".repeat(100_000); 21]);
    let input = NewTask::command("echo").stdin(vec![0; (64 << 20) + 1]);
    for task in [line, input] {
        assert_eq!(wait(queue.submit(task)).unwrap_err().code(), "too_large");
    }
}

#[test]
fn no_field_echoes_a_large_value() {
    let place = Place::new(Engine::Sqlite);
    let queue = queue(&place);
    let large = "x y\n".repeat(40_000);
    let schema = schemars::schema_for!(Spec);
    let fields = schema.get("properties").unwrap().as_object().unwrap();
    let mut rejected = 0;
    for field in fields.keys().chain([&large]) {
        for value in [json!(large), json!([large]), json!({&large: 1})] {
            let mut spec = json!({"command": ["echo"], "max_failures": 2});
            spec[field] = value;
            let Err(error) = submit(&queue, &spec) else { continue };
            let message = error.to_string();
            assert!(message.len() < 1500, "{field:.30}: {} bytes", message.len());
            rejected += 1;
        }
    }
    assert!(rejected > 2 * fields.len(), "only {rejected} were rejected");
}
