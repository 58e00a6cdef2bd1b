//! `why`: explains what a task waits for.

use std::fs::File;

use rustix::fs::{FlockOperation, flock};
use serde_json::json;
use testkit::places::engines;

use crate::cli::program::Cli;

#[test]
fn why_names_what_a_queued_task_waits_for() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let first = cli.submit(&["agent"]);
        let id = cli.submit(&["agent", "--needs", "gpu-exclusive", "--expires", "1h"]);
        let output = cli.run(&["why", &first]).done();
        let answer = "is waiting: no worker is running: run `leasehold start`\n";
        assert_eq!(output, format!("task {first:.8} {answer}"));

        cli.add_worker("new", "[]", 1);
        cli.add_worker("old", "[\"gpu-exclusive\"]", 1000);
        let output = cli.run(&["why", &id]).done();
        assert!(
            output.starts_with(&format!("task {id:.8} is waiting: no worker has ")),
            "{output}"
        );
        assert!(!output.contains("target"), "{output}");
        let output = cli.run(&["why", &id, "--all"]).done();
        for line in [
            "! capability: \"gpu-exclusive\" is advertised by 0 of 1 live workers (1 stale)\n",
            "  target: the target \"host\" is served by 1 of 1 live workers (1 stale)\n",
            "! worker: all requirements are met by 0 of 1 live workers (1 stale)\n",
            "  place: tasks ahead of it in the queue: 1\n",
            "  expiry: it is skipped if it is not started in 1 h",
        ] {
            assert!(output.contains(line), "{output}\nlacks {line}");
        }

        // Another task holds the concurrency key, and another program holds the machine lock.
        cli.add_worker("able", "[\"gpu-exclusive\", \"leasehold\"]", 1);
        let other = cli.submit(&["flow", "--needs", "gpu-exclusive"]);
        cli.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'able', lease_attempts = 1, lease_expires_at = 9e9, updated_at = 5
             WHERE id = '{other}'"
        ));
        let locks = cli.place.dir.path().join("locks");
        std::fs::create_dir(&locks).unwrap();
        let lock = File::create(locks.join("gpu-exclusive.lock")).unwrap();
        flock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
        let directory = locks.to_str().unwrap();
        let all = cli.json(&["why", &id, "--lock-dir", directory, "--json"]);
        let blocks: Vec<_> = all
            .as_array()
            .unwrap()
            .iter()
            .filter(|finding| finding["blocks"] == json!(true))
            .map(|finding| (finding["check"].as_str().unwrap(), finding["what"].as_str().unwrap()))
            .collect();
        assert_eq!(
            blocks.iter().map(|(check, _)| *check).collect::<Vec<_>>(),
            ["key", "machine lock"]
        );
        assert!(
            blocks[0].1.contains(&format!("is held by task {other} of able for ")),
            "{blocks:?}"
        );
        let holder = format!("process {}", std::process::id());
        assert!(blocks[1].1.contains(&holder), "{blocks:?}");
        // Another test may be starting a process, which inherits the open lock file until it executes its program.
        // So closing the file may not release the lock.
        flock(&lock, FlockOperation::Unlock).unwrap();
        let output = cli.run(&["why", &id, "--lock-dir", directory, "--all"]).done();
        assert!(output.contains("  machine lock: \"gpu-exclusive\": "), "{output}");
    }
}

#[test]
fn why_describes_waiting_running_and_ended_tasks() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let later = cli.submit(&["agent", "--after", "1h"]);
        let output = cli.run(&["why", &later]).done();
        assert_eq!(output, format!("task {later:.8} is waiting: it can start in 1 h\n"));
        cli.run(&["cancel", &later]).done();
        let output = cli.run(&["why", &later]).done();
        assert_eq!(output, format!("task {later:.8} was cancelled before it started\n"));
        // This worker advertises no adapter for workflows. No worker of lionagi does.
        cli.add_worker("silent", "[]", 1);
        let plan = r#"steps:=[{"name": "ask", "kind": "agent"}]"#;
        let workflow = cli.submit(&["workflow", "--arg", plan]);
        let output = cli.run(&["why", &workflow, "--all"]).done();
        for line in [
            "! adapter: no live worker runs the kind \"workflow\": run `leasehold start`\n",
            "! worker: all requirements are met by 0 of 1 live workers\n",
            "  step: step 1 of 1 \"ask\" has not started yet\n",
        ] {
            assert!(output.contains(line), "{output}\nlacks {line}");
        }
        cli.run(&["steps", &workflow]).done();
        cli.run(&["steps", &later]).refused(1, "has no steps: it is not a workflow");
        cli.run(&["why", "nobody"]).refused(1, "no task matches");
        // The findings never contain the arguments of a task.
        let secret = cli.submit(&["agent", "--arg", "action_prompt=hunter2"]);
        assert!(!cli.run(&["why", &secret]).done().contains("hunter2"));
    }
}
