//! `submit --key`: an idempotency key makes a submit safe to repeat.

use std::collections::HashSet;
use std::process::Stdio;

use leasehold::Config;
use leasehold::internal::domain::task::TaskApplication;
use testkit::places::{Db, engines};

use crate::cli::program::{Answer, Cli};

const PROMPT: [&str; 3] = ["agent", "--arg", "action_prompt=say hi"];

fn keyed<'a>(words: &[&'a str], key: &'a str) -> Vec<&'a str> {
    [&["submit", "--key", key], words].concat()
}

#[test]
fn a_repeated_submit_returns_the_id_of_the_existing_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let id = cli.run(&keyed(&PROMPT, "report:1")).done();
        let first = cli.json(&["show", id.trim(), "--json"]);
        // The same arguments in another notation are the same task.
        let args = r#"{ "action_prompt" : "say\u0020hi" }"#;
        let again = cli.run(&keyed(&["agent", "--args", args], "report:1")).done();
        assert_eq!(again, id);
        assert_eq!(
            cli.json(&["show", id.trim(), "--json"]),
            first,
            "the repeated submit changed the task"
        );
        assert_ne!(
            cli.run(&keyed(&PROMPT, "report:2")).done(),
            id,
            "another key means another task"
        );
        assert_ne!(cli.submit(&PROMPT), id.trim(), "a submit without a key is a new task");
        // The key still belongs to the task after its end.
        cli.run(&["cancel", id.trim()]).done();
        assert_eq!(cli.run(&keyed(&PROMPT, "report:1")).done(), id);
        assert_eq!(cli.task_count(), 3);
    }
}

#[test]
fn a_key_that_belongs_to_a_different_task_is_refused_with_the_id_of_that_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let id = cli.run(&keyed(&PROMPT, "k")).done();
        let others: [&[&str]; 6] = [
            &["agent", "--arg", "action_prompt=say ho"],
            &["flow", "--arg", "action_prompt=say hi"],
            &["agent", "--arg", "action_prompt=say hi", "--needs", "gpu"],
            &["agent", "--arg", "action_prompt=say hi", "--target", "process"],
            &["agent", "--arg", "action_prompt=say hi", "--timeout", "1h"],
            &["agent", "--arg", "action_prompt=say hi", "--arg", "action_model:=1"],
        ];
        for other in others {
            let message = cli.run(&keyed(other, "k")).refused(1, "give this task its own key");
            assert!(message.contains(id.trim()) && message.contains("\"k\""), "{message}");
        }
        assert_eq!(cli.task_count(), 1);
    }
}

#[test]
fn a_malformed_idempotency_key_is_refused_before_the_store_is_created() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let long = "k".repeat(256);
        for key in ["", " ", "two words", "a\tb", "a\u{200b}b", &long] {
            cli.run(&keyed(&PROMPT, key)).refused(1, "1 to 255 visible characters");
        }
        cli.run(&["list"]).refused(1, "");
        assert_eq!(cli.run(&keyed(&PROMPT, &"é".repeat(255))).done().trim().len(), 36);
    }
}

#[test]
fn simultaneous_submits_with_one_key_store_one_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        // The store exists before, so that the submits do not compete to create it.
        cli.submit(&["flow"]);
        let submits: Vec<_> = (0..64)
            .map(|_| {
                let mut submit = cli.command(keyed(&PROMPT, "one"));
                submit.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
            })
            .collect();
        let ids: HashSet<String> = submits
            .into_iter()
            .map(|submit| {
                let answer = Answer::of(submit.wait_with_output().unwrap());
                // With so many writers, one may give up waiting for the store. Its key makes the repetition safe.
                match answer.code {
                    Some(1) if answer.err.contains(" is busy: ") => {
                        cli.run(&keyed(&PROMPT, "one")).done()
                    }
                    _ => answer.done(),
                }
            })
            .collect();
        assert_eq!(ids.len(), 1, "{}", engine.name());
        assert_eq!(cli.task_count(), 2, "{}", engine.name());
    }
}

#[test]
fn the_library_accepts_idempotency_keys_when_its_config_allows_them() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let mut queue = Db::open(&cli.place.url, Config::default()).unwrap();
        let rules = queue.config().submit_rules();
        let text = |number: &str| {
            format!(
                r#"{{"action_kind": "flow", "args": {{"action_prompt": {number}}}, "execution_target": "host", "idempotency_key": "k"}}"#
            )
        };
        let read =
            |text: &str| TaskApplication::from_json(serde_json::from_str(text).unwrap(), &rules);
        let app = read(&text("1")).unwrap();
        let id = queue.submit_task(&app).unwrap();
        assert_eq!(queue.submit_task(&app).unwrap(), id);
        let other = read(&text("1.0")).unwrap();
        let error = queue.submit_task(&other).unwrap_err();
        assert_eq!(error.code(), "idempotency_conflict");
        assert!(error.to_string().contains(&id), "{error}");
        for bad in ["1", "\"\"", "\"a b\"", "[]"] {
            let text = text("1").replace("\"k\"", bad);
            let refused = read(&text).unwrap_err();
            assert_eq!(refused.check(), "idempotency_key", "{bad}");
        }
    }
}
