//! `retry`: submits an ended task again.

use serde_json::Value;
use testkit::places::engines;

use crate::cli::program::Cli;

const COMMAND: [&str; 5] = ["command", "--allow-command", "sh,true", "--key", "k"];

/// Every setting except `--env`: a retry needs the values of variables again.
const SETTINGS: [&str; 16] = [
    "--cwd",
    "/tmp",
    "--nofile",
    "64",
    "--timeout",
    "1h",
    "--grace",
    "2s",
    "--max-failures",
    "2",
    "--needs",
    "x",
    "--library-ref",
    "ref",
    "--library-hash",
    "hash",
];

fn shown(cli: &Cli, id: &str) -> Value {
    cli.json(&["show", id, "--json"])
}

/// Submits a command task with every setting, and cancels it.
fn cancelled_command(cli: &Cli) -> String {
    let words =
        [&["submit"], &COMMAND[..], &SETTINGS, &["--stdin", "-", "--", "sh", "-c", "exit 3"]];
    let id = cli.run_reading(&words.concat(), b"to read").done().trim().to_owned();
    cli.run(&["cancel", &id]).done();
    id
}

#[test]
fn a_retry_makes_a_new_task_and_leaves_the_ended_one_unchanged() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let id = cancelled_command(&cli);
        let mut before = shown(&cli, &id);
        let words = ["retry", &id, "--allow-command", "sh", "--priority", "5"];
        let new = cli.run(&words).done().trim().to_owned();
        (before["retried"], before["retries"]) = (true.into(), vec![new.as_str()].into());
        (before["work"]["reason"], before["work"]["message"]) =
            ("retried".into(), "retried".into());
        assert_eq!(shown(&cli, &id), before);

        let made = shown(&cli, &new);
        for column in [
            "action_kind",
            "action_args",
            "required_capabilities",
            "execution_target",
            "library_ref",
            "library_content_hash",
            "concurrency_key",
            "trigger_context",
        ] {
            assert_eq!(made[column], before[column], "{column}");
        }
        assert_eq!(made["chain_parent_id"], id.as_str());
        assert_eq!((&made["chain_depth"], &made["status"]), (&1.into(), &"queued".into()));
        let lead = made["created_at"].as_f64().unwrap() - made["queued_at"].as_f64().unwrap();
        assert!((299.0..301.0).contains(&lead), "a retry has its own priority: {lead}");
        let settings = |id: &str| {
            let text = cli.run(&["show", id]).done();
            let stdin = text.lines().find(|line| line.starts_with("stdin: "));
            [text.split("\n\n").find(|part| part.contains("settings:\n")), stdin]
                .map(|it| it.unwrap().trim_end().to_owned())
        };
        assert_eq!(settings(&new), settings(&id));
        assert!(settings(&new)[0].contains("max failures: 2"), "{:?}", settings(&new));

        // `show` names the retry of a task. A retry can be retried, too.
        cli.run(&["cancel", &new]).done();
        let third = cli.run(&["retry", &new, "--allow-command", "sh"]).done().trim().to_owned();
        assert_eq!(shown(&cli, &third)["chain_depth"], 2);
        let text = cli.run(&["show", &id]).done();
        assert!(text.contains(&format!("retried as: {} (cancelled)\n", &new[..8])), "{text}");
        cli.run(&["verify"]).done();
    }
}

#[test]
fn a_retry_of_an_unfinished_task_is_refused_and_stores_nothing() {
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.run(&["retry", "x"]).refused(1, "");
        assert!(cli.is_untouched());
        let queued = cli.submit(&["agent"]);
        let command = cancelled_command(&cli);
        assert_eq!(cli.task_count(), 2);
        cli.run(&["retry", &queued]).refused(1, "cancel it first");
        cli.run(&["retry", "nobody"]).refused(1, "no task");
        // If one task cannot be retried, none is.
        cli.run(&["retry", &command, &queued, "--allow-command", "sh"]).refused(1, &queued);
        cli.run(&["retry", &command, &queued, "--key", "a"]).refused(2, "one by one");
        cli.run(&["retry"]).wrong_usage("<TASK>");
        cli.run(&["retry", &command, "--status", "failed"])
            .refused(1, "outside the selected status");
        cli.run(&["retry", "--status", "running"]).refused(1, "have not ended");
        assert_eq!(cli.task_count(), 2);
        // An unchanged task needs no allow-list, and one that is given twice is retried once.
        assert_eq!(cli.run(&["retry", &command, &command]).done().lines().count(), 1);
    }
}

#[test]
fn a_retry_does_not_inherit_the_idempotency_key_and_can_have_its_own() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let id = cancelled_command(&cli);
        let retry = |words: &[&str]| {
            cli.run(&[&["retry", id.as_str(), "--allow-command", "sh"], words].concat())
        };
        // The old key still belongs to the old task.
        retry(&["--key", "k"]).refused(1, &id);
        let first = retry(&["--key", "k2"]).done();
        assert_eq!(retry(&["--key", "k2"]).done(), first);
        let other = retry(&[]).done();
        assert_ne!(other, first);
        cli.run(&["cancel", other.trim()]).done();
        // The key belongs to a retry of the first task, so a retry of another task cannot use it.
        let words = ["retry", other.trim(), "--allow-command", "sh", "--key", "k2"];
        cli.run(&words).refused(1, first.trim());
    }
}

#[test]
fn retry_by_status_resubmits_each_matching_task_once() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let ids: Vec<String> = (0..5).map(|_| cli.submit(&["agent"])).collect();
        for id in &ids[..3] {
            cli.run(&["cancel", id]).done();
        }
        let again =
            |words: &[&str]| cli.run(&[&["retry", "--status", "cancelled"], words].concat());
        assert_eq!(again(&["--since", "0"]).done(), "", "no task ended in the last 0 seconds");
        let new = again(&["--since", "1h"]).done();
        let parents: Vec<Value> = new
            .lines()
            .map(|id| cli.json(&["show", id, "--json"])["chain_parent_id"].clone())
            .collect();
        assert_eq!(parents, ids[..3].iter().map(|id| Value::from(id.as_str())).collect::<Vec<_>>());
        assert_eq!(again(&[]).done(), "", "each task is already retried");
        assert_eq!(cli.run(&["retry", "--status", "failed"]).done(), "");
        // With `--status`, a task that cannot be retried is reported, and the others are retried.
        let command = cli.submit(&["agent", "--env", "TOKEN=1"]);
        cli.run(&["cancel", &command, &ids[3]]).done();
        let answer = again(&[]);
        assert_eq!((answer.code, answer.out.lines().count()), (Some(1), 1), "{answer:?}");
        assert!(answer.err.contains(&command), "{answer:?}");
    }
}

#[test]
fn a_task_of_a_schedule_cannot_be_retried() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent"]);
        cli.run(&["cancel", &id]).done();
        let mut raw = cli.place.raw();
        raw.run("INSERT INTO schedules (id) VALUES ('s')");
        raw.run(&format!("UPDATE schedule_runs SET schedule_id = 's' WHERE id = '{id}'"));
        cli.run(&["retry", &id]).refused(1, "schedule");
        assert_eq!(cli.run(&["retry", "--status", "cancelled"]).done(), "");
        let none = "0 tasks removed\n";
        assert_eq!(cli.run(&["prune", "--older-than", "0"]).done(), none);
    }
}

#[test]
fn a_pattern_retries_what_did_not_complete_and_names_the_rest() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let ids = ["sweep.a", "sweep.b", "sweep.c"]
            .map(|name| cli.submit(&["agent", "--name", name, "--priority", "3"]));
        cli.submit(&["agent", "--name", "plot", "--after-task", "sweep.a"]);
        cli.submit(&[
            "agent",
            "--name",
            "sum",
            "--after-task",
            "sweep.a",
            "--after-task",
            "sweep.b",
        ]);
        for (id, status) in ids.iter().zip(["failed", "completed"]) {
            cli.place
                .raw()
                .run(&format!("UPDATE schedule_runs SET status = '{status}' WHERE id = '{id}'"));
        }
        cli.run(&["retry", "swep.*"]).refused(1, "swep.*");
        let answer = cli.run(&["retry", "sweep.*", "--priority", "0"]);
        assert_eq!(
            answer.err,
            "leasehold: dependents waiting for the retry: plot, sum
leasehold: skipped sweep.b: already ended (completed)
leasehold: skipped sweep.c: still waiting or running
"
        );
        let made = shown(&cli, answer.out.trim());
        assert_eq!((answer.code, &made["chain_parent_id"]), (Some(0), &ids[0].as_str().into()));
        assert!(
            (made["created_at"].as_f64().unwrap() - made["queued_at"].as_f64().unwrap()).abs()
                < 1.0
        );
    }
}
