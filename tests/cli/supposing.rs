//! `why --what-if`: explains what a submit would do, and stores nothing.

use serde_json::{Value, json};
use testkit::places::engines;

use crate::cli::program::{Answer, Cli};

fn what_if(cli: &Cli, words: &[&str]) -> Answer {
    cli.run(&[&["why", "--what-if"], words].concat())
}

/// The findings for a submit with these arguments: `check: what`, with a `!` if the finding blocks the task.
fn findings(cli: &Cli, words: &[&str]) -> Vec<String> {
    let all = what_if(cli, &[&["--all"], words].concat()).done();
    all.lines().skip(1).map(|line| line.trim_start().to_owned()).collect()
}

#[test]
fn what_if_says_why_a_task_would_be_refused_and_creates_nothing() {
    for engine in engines() {
        let cli = Cli::new(engine);
        for (words, why) in [
            (&["frob"][..], "unknown action_kind 'frob'"),
            (&["agent", "--target", "moon"], "unknown execution_target 'moon'"),
            (&["agent", "--needs", ""], "required_capabilities"),
            (&["agent", "--args", "@no-such-file"], "cannot read --args"),
            (&["command", "--", "rm"], "allow it with --allow-command"),
            (&["agent", "--expires", "1m", "--after", "2m"], "later than the start time"),
        ] {
            let all = findings(&cli, words);
            assert_eq!(all.len(), 1, "{all:?}");
            assert!(all[0].starts_with("! submit: it would be refused: "), "{all:?}");
            assert!(all[0].contains(why), "{all:?}\nlacks {why}");
        }
        // Wrong usage of `submit` is wrong usage here, too.
        what_if(&cli, &["agent", "--nope"]).wrong_usage("--nope");
        what_if(&cli, &["agent", "--", "x"]).refused(2, "only the kind command takes arguments");
        cli.run(&["why", "x", "--needs", "gpu"]).wrong_usage("--what-if");
        cli.run(&["why"]).wrong_usage("<TASK|KIND>");

        let all = findings(&cli, &["agent"]);
        assert_eq!(all[0], "submit: it would be stored in a new store");
        assert!(all[1].starts_with("! start: it would wait; worker: "), "{all:?}");
        let answer = "it would be stored in a new store, and would wait: no worker is running";
        assert!(what_if(&cli, &["agent"]).done().starts_with(answer));
        assert!(cli.is_untouched());
    }
}

#[test]
fn what_if_says_who_could_claim_a_task_or_what_it_would_wait_for() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        cli.submit(&["agent"]);
        cli.add_worker("plain", "[\"leasehold\"]", 0);
        cli.add_worker("able", "[\"gpu-exclusive\", \"leasehold\"]", 0);
        let all = findings(&cli, &["agent", "--timeout", "1h", "--wait"]);
        assert_eq!(all[0], "submit: it would be stored");
        assert_eq!(
            all[1],
            "start: it could be claimed now; all requirements are met by 2 of 2 live workers: \
             able (0 running), plain (0 running); tasks ahead of it in the queue: 1"
        );
        // `--priority 1` counts as a minute of waiting. The first task has waited for less.
        let all = findings(&cli, &["agent", "--priority", "1"]);
        assert!(all[1].ends_with("; tasks ahead of it in the queue: 0"), "{all:?}");

        let holder = cli.submit(&["flow", "--needs", "gpu-exclusive"]);
        cli.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'running', leased_by = 'able', lease_attempts = 1, lease_expires_at = 9e9, updated_at = 5
             WHERE id = '{holder}'"
        ));
        cli.run(&["pause", "--target", "host"]).done();
        let words = ["agent", "--needs", "gpu-exclusive", "--needs", "tpu", "--after", "1h"];
        let all = findings(&cli, &words);
        assert!(all[1].starts_with("! start: it would wait; pause: paused "), "{all:?}");
        for line in [
            "! pause: paused ",
            "! not before: it can start in 1 h",
            "capability: \"gpu-exclusive\" is advertised by 1 of 2 live workers",
            "! capability: \"tpu\" is advertised by 0 of 2 live workers",
            "! worker: all requirements are met by 0 of 2 live workers",
            &format!("is held by task {holder} of able for "),
        ] {
            assert!(all.iter().any(|finding| finding.contains(line)), "{all:?}\nlacks {line}");
        }
        let json = cli.json(&["why", "--json", "--what-if", "agent"]);
        let first = &json[0];
        assert_eq!((&first["check"], &first["blocks"]), (&json!("submit"), &json!(false)));
        assert_eq!(cli.task_count(), 2, "nothing was stored");
    }
}

#[test]
fn what_if_names_the_task_that_has_the_idempotency_key() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent", "--key", "k1", "--arg", "action_prompt=1"]);
        let all = findings(&cli, &["agent", "--key", "k1", "--arg", "action_prompt=1"]);
        assert_eq!(
            all[0],
            format!("submit: it is stored already, as {id}: nothing would be stored")
        );
        assert!(all[1].starts_with("! worker: no worker is running"), "{all:?}");
        let all = findings(&cli, &["agent", "--key", "k1", "--arg", "action_prompt=2"]);
        assert!(
            all[0].starts_with(
                "! submit: it would be refused: the idempotency key \"k1\" already belongs to"
            ),
            "{all:?}"
        );
        let all = findings(&cli, &["agent", "--key", "k2"]);
        assert_eq!(all[0], "submit: it would be stored");
        assert_eq!(cli.task_count(), 1);
    }
}

/// `--what-if` reads the machine lock and never creates one.
#[test]
fn what_if_checks_the_machine_locks() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        cli.submit(&["agent"]);
        cli.add_worker("able", "[\"gpu-exclusive\"]", 0);
        let locks = cli.place.dir.path().join("locks");
        let directory = locks.to_str().unwrap();
        let words = [
            "why",
            "--json",
            "--lock-dir",
            directory,
            "--what-if",
            "agent",
            "--needs",
            "gpu-exclusive",
        ];
        let checks = || -> Vec<(String, bool)> {
            let all = cli.json(&words);
            let check = |finding: &Value| {
                (finding["check"].as_str().unwrap().into(), finding["blocks"].as_bool().unwrap())
            };
            all.as_array().unwrap().iter().map(check).collect()
        };
        assert!(checks().iter().all(|(check, _)| check != "machine lock"));
        assert!(!locks.exists(), "it created the lock directory");
        std::fs::create_dir(&locks).unwrap();
        let lock = std::fs::File::create(locks.join("gpu-exclusive.lock")).unwrap();
        rustix::fs::flock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();
        let all = checks();
        assert!(all.contains(&("machine lock".into(), true)), "{all:?}");
        assert!(all.contains(&("start".into(), true)), "{all:?}");
    }
}
