//! What every field of `TaskOptions` gets without code of its own.

use super::support::{TestRuntime, wait};
use crate::client::NewBatch;
use crate::domain::batch::Parameters;
use crate::domain::pause::Scope;
use crate::domain::settings::TaskSettings;
use crate::domain::transition::Principal;
use crate::{Error, NewTask, Patch};

fn task(fields: &str) -> NewTask {
    serde_json::from_str(&format!(r#"{{"action_kind": "agent", {fields}}}"#)).unwrap()
}

fn allowing_make() -> TestRuntime {
    TestRuntime::with(|config| config.allow_commands(["make"]), None)
}

#[test]
fn an_option_is_edited_shown_routed_and_retried() {
    let bench = allowing_make();
    let queue = bench.runtime.queue();
    wait(queue.pause(Scope::Queue, Principal::operator("test"), None)).unwrap();
    let id = bench.submit("agent");
    for patch in [r#"{"sample": ["make", "TOKEN=abc"]}"#, r#"{"timeout": 60}"#] {
        wait(queue.update(&id, &Patch::from_json(patch).unwrap())).unwrap();
    }
    wait(queue.resume(&Scope::Queue)).unwrap();
    bench.until(&id, "completed");
    let retry = wait(queue.retry(&id, &Default::default())).unwrap();
    for id in [id, retry] {
        let detail = wait(queue.detail(&id)).unwrap();
        let shown = detail.settings.unwrap().text();
        assert_eq!(shown, r#"{"timeout": 60.0, "sample": ["make", "TOKEN=***"]}"#);
        assert_eq!(detail.needs, ["leasehold", "leasehold:option:sample"]);
    }
}

#[test]
fn an_option_counts_for_the_allow_list_the_size_limits_and_the_key() {
    let bench = allowing_make();
    let queue = bench.runtime.queue();
    let submit = |command: &str| {
        wait(queue.submit(task(&format!(r#""key": "k", "after": "1d", "sample": {command}"#))))
    };
    let id = submit(r#"["make"]"#).unwrap();
    assert_eq!(submit(r#"["make"]"#).unwrap(), id);
    assert!(matches!(submit(r#"["make", "all"]"#), Err(Error::KeyTaken { .. })));
    let huge = format!(r#"["make", "{}"]"#, "x".repeat(1 << 20));
    assert_eq!(submit(&huge).unwrap_err().code(), "too_large");
    assert_eq!(submit(r#"["rm"]"#).unwrap_err().code(), "command_not_allowlisted");
    let edited = wait(queue.update(&id, &Patch::from_json(r#"{"sample": ["rm"]}"#).unwrap()));
    assert_eq!(edited.unwrap_err().code(), "command_not_allowlisted");
}

#[test]
fn a_batch_fills_an_option_and_stores_it_beside_its_variables() {
    let template = task(r#""sample": ["make", "{goal}"], "env": {"GOAL": "{goal}"}"#);
    let batch = NewBatch::new(template, Parameters::list("goal", ["all"]).unwrap());
    let settings = batch.tasks().unwrap().next().unwrap().unwrap().settings;
    let stored =
        r#"{"env": {"GOAL": "all"}, "parameter_env": {"GOAL": "all"}, "sample": ["make", "all"]}"#;
    assert_eq!(settings.text(), stored);
    assert_eq!(TaskSettings::parse(stored).unwrap(), settings);
    assert_eq!(settings.clone().changed_by(TaskSettings::default()), settings);
    assert_eq!(TaskSettings::default().changed_by(settings.clone()).options, settings.options);
}

#[test]
fn a_filled_option_is_validated() {
    let programs = Parameters::list("program", ["make", ""]).unwrap();
    let batch = NewBatch::new(task(r#""sample": ["{program}"]"#), programs);
    let refused = |task: NewTask| task.settings.check().err().map(|refusal| refusal.setting);
    let found: Vec<_> = batch.tasks().unwrap().map(|task| refused(task.unwrap())).collect();
    assert_eq!(found, [None, Some("sample")]);
}
