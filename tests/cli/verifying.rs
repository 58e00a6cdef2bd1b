//! `verify`: the consistency check of a store.

use serde_json::json;
use testkit::places::engines;

use crate::cli::program::Cli;

/// A store with one completed task and one queued task. Returns their ids.
fn store_with_two_tasks(engine: testkit::places::Engine) -> (Cli, String, String) {
    let cli = Cli::with_store(engine);
    let done = cli.submit(&["command", "--allow-command", "true", "--", "true"]);
    let mut worker = cli.command(["worker", "--until-empty", "--allow-command", "true"]);
    assert!(worker.env("PATH", "/bin:/usr/bin").output().unwrap().status.success());
    let waiting = cli.submit(&["agent", "--key", "k"]);
    (cli, done, waiting)
}

/// SQL that claims a task.
fn claimed(id: &str, key: &str) -> String {
    format!(
        "UPDATE schedule_runs SET status = 'running', leased_by = 'h:1', lease_expires_at = 9, lease_attempts = 1,
         concurrency_key = '{key}' WHERE id = '{id}';
         {}",
        transition(id, "queued", "running")
    )
}

/// SQL that adds a transition to the history of a task.
fn transition(id: &str, from: &str, to: &str) -> String {
    format!(
        "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
         VALUES ('{id}-{from}-{to}', 'schedule_run', '{id}', '{from}', '{to}', 'r', 'system', 1)"
    )
}

#[test]
fn verify_finds_nothing_in_a_normally_used_store() {
    for engine in engines() {
        let (cli, done, waiting) = store_with_two_tasks(engine);
        cli.place.raw().run(&claimed(&waiting, "a"));
        assert_eq!(cli.json(&["show", &done, "--json"])["status"], json!("completed"));
        let output = cli.run(&["verify"]).done();
        assert_eq!(output, "2 tasks, 3 transitions: nothing is wrong\n");
        let all = cli.json(&["verify", "--json"]);
        let expected = json!({
            "tasks": 2, "transitions": 3, "notifications": 0, "faults": [],
        });
        assert_eq!(all, expected);
    }
}

#[test]
fn verify_counts_one_of_a_kind_in_the_singular() {
    let cli = Cli::new(testkit::places::Engine::Sqlite);
    let id = cli.submit(&["agent"]);
    assert_eq!(cli.run(&["verify"]).done(), "1 task, 0 transitions: nothing is wrong\n");
    cli.run(&["cancel", &id]).done();
    assert_eq!(cli.run(&["verify"]).done(), "1 task, 1 transition: nothing is wrong\n");
}

#[test]
fn verify_reports_each_fault_with_its_task() {
    for engine in engines() {
        for (check, damage) in [
            ("path", transition("DONE", "queued", "running")),
            ("path", "DELETE FROM status_transitions WHERE entity_id = 'DONE' AND status = 'running'".into()),
            ("edge", transition("DONE", "completed", "queued")),
            ("lease", format!("{}; UPDATE schedule_runs SET leased_by = NULL WHERE id = 'WAITING'", claimed("WAITING", "a"))),
            ("bound", "UPDATE leasehold_tasks SET lease_expiries = 4 WHERE task_id = 'WAITING'".into()),
            ("attempt", "INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by) VALUES ('WAITING', 1, 'h', 1, 'task')".into()),
            ("feed", "DELETE FROM leasehold_events WHERE task_id = 'DONE' AND transition_id IN (SELECT id FROM status_transitions WHERE status = 'running')".into()),
            ("feed", "DELETE FROM leasehold_events WHERE task_id = 'DONE' AND transition_id IN (SELECT id FROM status_transitions WHERE status = 'completed')".into()),
            ("feed", "UPDATE leasehold_events SET transition_id = 'none' WHERE task_id = 'DONE' AND status IS NULL".into()),
            ("feed", format!("{}; INSERT INTO leasehold_events (number, stamp, created_at, task_id, transition_id) VALUES (9999, (SELECT max(stamp) FROM leasehold_events), 1, 'WAITING', 'WAITING-queued-running')", claimed("WAITING", "a"))),
            ("answer", "INSERT INTO leasehold_transition_keys VALUES ('WAITING', 'k', 'h', 'f', 'a0-a1', 'queued', 'running', 1)".into()),
            ("steps", "INSERT INTO leasehold_steps (task_id, step, kind, attempt, begun_at) VALUES ('DONE', 2, 'command', 1, 1)".into()),
            ("idempotency", "INSERT INTO leasehold_keys VALUES ('k2', 'h', 'WAITING', 1)".into()),
        ] {
            let (cli, done, waiting) = store_with_two_tasks(engine);
            let damage = damage.replace("DONE", &done).replace("WAITING", &waiting);
            cli.place.raw().run(&damage);
            let answer = cli.run(&["verify"]);
            assert_eq!((answer.code, answer.err.as_str()), (Some(1), ""), "{damage}");
            let id = if damage.contains(&done) { done } else { waiting };
            assert!(answer.out.contains(&format!("{id}: {check}: ")), "{damage}\n{}", answer.out);
            let verdict = match answer.out.lines().count() - 1 {
                1 => ": 1 fault\n".to_owned(),
                count => format!(": {count} faults\n"),
            };
            assert!(answer.out.ends_with(&verdict), "{}", answer.out);
        }
    }
}

#[test]
fn verify_reports_a_missing_trigger() {
    for engine in engines() {
        let (cli, _, _) = store_with_two_tasks(engine);
        let on = |table: &str| match engine {
            testkit::places::Engine::Sqlite => String::new(),
            testkit::places::Engine::Postgres => format!(" ON {table}"),
        };
        for (trigger, table) in [
            ("leasehold_events_of_transitions", "status_transitions"),
            ("leasehold_events_of_tasks", "schedule_runs"),
            ("leasehold_events_keep_transitions", "status_transitions"),
            ("leasehold_variables_go", "schedule_runs"),
        ] {
            cli.place.raw().run(&format!("DROP TRIGGER {trigger}{}", on(table)));
            let answer = cli.run(&["verify"]);
            assert_eq!(answer.code, Some(1));
            assert!(answer.out.contains(&format!("{trigger}: feed: ")), "{}", answer.out);
        }
    }
}

#[test]
fn verify_reports_both_tasks_that_run_with_one_concurrency_key() {
    for engine in engines() {
        let (cli, _, one) = store_with_two_tasks(engine);
        let other = cli.submit(&["flow"]);
        cli.place.raw().run(&claimed(&one, "gpu"));
        cli.place.raw().run(&claimed(&other, "gpu"));
        let all = cli.run(&["verify", "--json"]);
        assert_eq!(all.code, Some(1));
        let all: serde_json::Value = serde_json::from_str(&all.out).unwrap();
        let faults = all["faults"].as_array().unwrap();
        assert!(faults.iter().all(|fault| fault["check"] == json!("key")), "{all}");
        let mut ids: Vec<_> =
            faults.iter().map(|fault| fault["task_id"].as_str().unwrap()).collect();
        ids.sort_unstable();
        let mut both = [one.as_str(), &other];
        both.sort_unstable();
        assert_eq!(ids, both);
    }
}

#[test]
fn verify_finds_nothing_after_any_way_in_which_a_task_can_end() {
    let steps = |last: &str| {
        let step = |program| json!({ "kind": "command", "args": { "action_command": program } });
        json!({ "steps": [step("true"), step(last)] }).to_string()
    };
    let (passing, failing) = (steps("true"), steps("false"));
    let parks_once = format!(
        "[ $LEASEHOLD_ATTEMPT != 1 ] || {{ '{}' park --until 0.1s; sleep 60; }}",
        env!("CARGO_BIN_EXE_leasehold")
    );
    let retried = ["--max-failures", "2", "--backoff", "0.01s"];
    let unmet = "--expect-file=/missing";
    let tasks: [(&str, &[&[&str]]); 10] = [
        ("failed", &[&["command", unmet, "--name=unmet", "--", "true"]]),
        ("failed", &[&["command", "--expect-json=stdout", "--", "true"]]),
        ("failed", &[&["command", r#"--check=["false"]"#], &retried, &["--", "true"]]),
        ("failed", &[&["workflow", unmet, "--args", &passing], &retried]),
        ("failed", &[&["workflow", unmet, "--args", &failing], &retried]),
        ("completed", &[&["workflow", "--args", &passing]]),
        ("timed_out", &[&["command", unmet, "--timeout=0.1s", "--", "sleep", "60"]]),
        // The row of the first attempt's timeout stays beside the check of the second.
        ("failed", &[&["command", unmet, "--timeout=2s", "--", "sh", "-c", &parks_once]]),
        ("cancelled", &[&["command", "--after-task=unmet", "--", "true"]]),
        ("completed", &[&["command", r#"--check=["true"]"#, "--", "true"]]),
    ];
    for engine in engines() {
        let cli = Cli::new(engine);
        let run = |words: &[&str]| {
            let mut command = cli.command(words);
            command.env("PATH", "/bin:/usr/bin");
            let answer = crate::cli::program::run(
                command.env("LEASEHOLD_ALLOW_COMMANDS", "true,false,sh,sleep"),
            );
            assert_eq!(answer.code, Some(0), "{words:?}: {answer:?}");
            answer.out.trim().to_owned()
        };
        let ids = tasks.map(|(_, words)| run(&[&["submit"], &words.concat()[..]].concat()));
        let waiting = run(&["submit", "command", "--", "true"]);
        for words in [
            &["verify"][..],
            &["cancel", &waiting],
            &["worker", "--until-empty", "--concurrency=10"],
            &["verify"],
        ] {
            run(words);
        }
        for ((status, words), id) in tasks.iter().zip(&ids) {
            assert_eq!(cli.json(&["show", id, "--json"])["status"], json!(status), "{words:?}");
        }
        for words in [
            &["retry", &ids[3], &ids[4]][..],
            &["worker", "--until-empty"],
            &["remove", &ids[0]],
            &["prune", "--keep-failed", "--older-than=0s", "--history=drop"],
            &["prune", "--status=timed_out", "--older-than=0s", "--events"],
            &["clean"],
        ] {
            run(words);
            assert!(run(&["verify"]).ends_with("nothing is wrong"), "after {words:?}");
        }
    }
}
