//! Kinds of tasks, and the workers that can run them.

use leasehold::Config;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::task::TaskApplication;
use serde_json::json;
use testkit::bench::{Bench, on_engines, sh};
use testkit::places::Db;
use testkit::polling::until;

/// Submits tasks of an unknown kind, as a later version may store them.
fn submit_unknown_kind(bench: &Bench, count: usize) -> Vec<String> {
    let ids: Vec<_> = (0..count).map(|_| bench.submit(&sh("touch ran"))).collect();
    bench
        .place
        .raw()
        .run("UPDATE schedule_runs SET action_kind = 'strange' WHERE status = 'queued'");
    ids
}

#[test]
fn a_task_without_an_adapter_stays_queued_says_so_and_blocks_no_other() {
    on_engines(|bench| {
        // More tasks than a worker reads at once.
        let ids = submit_unknown_kind(bench, 60);
        let behind = bench.submit(&sh("touch behind"));
        // The worker exits although tasks without an adapter are queued.
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&behind).status, "completed");
        for id in &ids {
            let run = bench.run(id);
            assert_eq!((run.status.as_str(), run.lease_attempts), ("queued", 0));
        }
        assert!(!bench.file("ran").exists(), "a task ran as another kind");
        let _worker = bench.worker(&[]).ready();
        let line = "is waiting: no live worker runs the kind \"strange\": ";
        until(|| {
            let why = bench.program(["why", &ids[0]]).output().unwrap();
            let why = String::from_utf8(why.stdout).unwrap();
            if why.contains(line) { Ok(()) } else { Err(why) }
        });
    });
}

/// A task of the custom kind `own`.
fn own(args: &serde_json::Value) -> TaskApplication {
    let mut app = TaskApplication::new("own", "host");
    app.args =
        leasehold::internal::domain::json::Value::from(args.clone()).as_object().unwrap().clone();
    app
}

const ADAPTER: [&str; 2] = [
    "--adapter",
    r#"own:=["sh","-c","cat >>got; echo $0 $LEASEHOLD_TASK_ID $LEASEHOLD_STEP >>saw; exit 3","word"]"#,
];

#[test]
fn the_program_of_a_custom_kind_reads_the_arguments_of_the_task() {
    on_engines(|bench| {
        // By default `submit` refuses a custom kind.
        let words = ["submit", "own", "--arg", "a=é"];
        let refused = bench.program(words).output().unwrap();
        assert_eq!(refused.status.code(), Some(1));
        assert!(String::from_utf8_lossy(&refused.stderr).contains("unknown action_kind 'own'"));
        let accepted =
            bench.program(words.iter().chain(&["--accept-kind", "own"])).output().unwrap();
        assert_eq!(accepted.status.code(), Some(0), "{accepted:?}");
        let id = String::from_utf8(accepted.stdout).unwrap().trim().to_owned();

        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "queued", "this worker has no adapter for the kind");
        bench.work(&[&["--until-empty"][..], &ADAPTER].concat());
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(3)), "{run:?}");
        assert_eq!(bench.lines("got"), [r#"{"a": "\u00e9"}"#]);
        assert_eq!(bench.lines("saw"), [format!("word {id}")]);
    });
}

#[test]
fn a_custom_kind_can_be_a_step_and_reads_only_its_arguments() {
    on_engines(|bench| {
        let own_kinds = ["own".to_owned()].into();
        let config = Config { own_kinds, ..Config::default() };
        let queue = Db::open(&bench.place.url, config).unwrap();
        let mut workflow = TaskApplication::new("workflow", "host");
        workflow.args.insert("steps".into(), json!([{"kind": "own", "args": {"n": 5}}]).into());
        let input = Some(b"input".to_vec());
        let settings = TaskSettings::default;
        let id = queue.submit_task_with(&workflow, settings(), input.clone()).unwrap();
        let with_two_inputs = queue.submit_task_with(&own(&json!({})), settings(), input).unwrap();
        bench.work(&[&["--until-empty"][..], &ADAPTER].concat());
        assert_eq!(bench.run(&id).exit_code, Some(3), "{:?}", bench.run(&id));
        assert_eq!(bench.lines("got"), [r#"{"n": 5}"#]);
        assert_eq!(bench.lines("saw"), [format!("word {id} 1")]);
        let detail = bench.run(&with_two_inputs).error_detail.unwrap();
        assert!(detail.starts_with("TwoInputs: "), "{detail}");
    });
}
