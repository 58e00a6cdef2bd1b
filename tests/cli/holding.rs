//! `--hold`: tasks that are queued paused.

use serde_json::{Value, json};
use testkit::places::engines;

use crate::cli::desk::Desk;
use crate::cli::program::Cli;

/// The names of the tasks with a status, and for queued ones why they wait.
fn listed(desk: &Desk, status: &str) -> Vec<String> {
    let tasks = desk.json(&format!("leasehold list --status {status} --json"));
    let line = |task: &Value| match task["why"].as_str().filter(|_| status == "queued") {
        Some(why) => format!("{} {why}", task["name"].as_str().unwrap()),
        None => task["name"].as_str().unwrap().to_owned(),
    };
    let mut lines: Vec<String> = tasks.as_array().unwrap().iter().map(line).collect();
    lines.sort();
    lines
}

#[test]
fn a_held_task_starts_only_after_its_resume() {
    let desk = Desk::new();
    desk.sh("leasehold start");
    for (name, call) in [
        ("a", "add --hold -n a --key k true"),
        ("b", "agent claude --paused -n b --in-place hello"),
        ("c", "add --hold -n c --each n=1,2 true {n}"),
    ] {
        let said = desk.run(&format!("leasehold {call}")).err;
        assert!(said.contains(&format!("held until you run `leasehold resume {name}`")), "{said}");
    }
    // The worker has passed the held tasks when a later one has run.
    desk.sh("leasehold edit a --timeout 1h; leasehold add -wn later true");
    assert_eq!(listed(&desk, "queued"), ["a paused", "b paused", "c.1 paused", "c.2 paused"]);
    assert!(desk.sh("leasehold why c.2").contains("run `leasehold resume c`"));
    for name in ["a", "c"] {
        let said = desk.run(&format!("leasehold wait {name} --timeout 1s")).err;
        assert!(said.contains(&format!("`leasehold resume {name}`")), "{said}");
    }
    desk.sh("leasehold resume a b c; leasehold wait a b c");
    // Neither a repeated submit, a retry nor a reply is held again.
    let said = desk.run("leasehold add --hold -n a --key k true");
    assert!(said.code == Some(0) && !said.err.contains("held"), "{said:?}");
    desk.sh("leasehold add -n a --key k true; leasehold retry a; leasehold reply b more
        leasehold wait a b --timeout 60s; leasehold verify");
    assert_eq!(desk.json("leasehold pause --list --json"), json!([]));
}

#[test]
fn a_hold_survives_the_retry_of_a_dependency_and_a_reply() {
    let desk = Desk::new();
    desk.sh("leasehold start; leasehold add --hold -n build 'test -e ok'
        leasehold add --hold -n ship --after-task build true
        leasehold add --hold -n rows --after-task build --each n=1 true {n}
        leasehold resume build; leasehold wait ship rows || true
        touch ok; leasehold retry build ship; leasehold wait build; leasehold add -wn later true");
    assert_eq!(listed(&desk, "queued"), ["rows.1 paused", "ship paused"]);
    desk.sh("leasehold agent claude --hold -n talk --in-place hello; leasehold reply talk more
        leasehold resume ship rows talk; leasehold wait ship rows talk --timeout 60s");
}

#[test]
fn an_append_holds_only_its_own_rows() {
    let desk = Desk::new();
    let append =
        |rest: &str| desk.run(&format!("leasehold add -n b --append {rest} true {{n}}")).err;
    append("--each n=1");
    assert!(append("--hold --each n=1,2").contains("`leasehold resume b`"));
    desk.sh("leasehold start");
    append("--each n=3");
    desk.sh("leasehold wait b.1 b.3 --timeout 60s");
    assert_eq!(listed(&desk, "queued"), ["b.2 paused"]);
    desk.sh("leasehold resume b; leasehold wait b");
    append("--hold --each n=4");
    desk.sh("leasehold add -wn later true");
    assert_eq!(listed(&desk, "queued"), ["b.4 paused"]);
    desk.sh("leasehold resume b; leasehold wait b");
    assert_eq!(listed(&desk, "completed"), ["b.1", "b.2", "b.3", "b.4", "later"]);
}

#[test]
fn a_hold_is_stored_as_a_pause_and_nothing_else() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let lines = br#"{"action_kind": "flow", "name": "held", "hold": true}
            {"action_kind": "flow", "name": "free", "hold": false}"#;
        let said = cli.run_reading(&["submit", "--from", "-"], lines);
        assert!(said.code == Some(0) && said.err.contains("`leasehold resume TASK`"), "{said:?}");
        let pauses = cli.json(&["pause", "--list", "--json"]);
        assert_eq!((pauses.as_array().unwrap().len(), &pauses[0]["value"]), (1, &json!("held")));
        let needs = |name| cli.json(&["show", name, "--json"])["required_capabilities"].to_string();
        assert!(needs("held").contains("leasehold:paused"), "{}", needs("held"));
        // Workers of earlier releases and of lionagi can then run it.
        cli.run(&["resume", "held"]).done();
        assert_eq!(needs("held"), needs("free"));
    }
}
