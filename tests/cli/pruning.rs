//! `prune`: removes tasks that ended long ago.

use std::collections::HashSet;
use std::fs;

use serde_json::Value;
use testkit::places::engines;

use crate::cli::program::Cli;

/// Adds one task for each status. Each was last changed this many hours ago.
fn add_tasks(cli: &Cli, statuses: &[&str], hours: u32) -> Vec<String> {
    let mut raw = cli.place.raw();
    let now = cli.sql_now();
    statuses
        .iter()
        .map(|status| {
            let id = cli.submit(&["agent"]);
            raw.run(&format!(
                "UPDATE schedule_runs SET created_at = {now} - 3600.0 * {hours} - 1, updated_at = {now} - 3600.0 * {hours},
                   status = '{status}' WHERE id = '{id}'"
            ));
            raw.run(&format!(
                "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
                 VALUES ('f-{id}', 'schedule_run', '{id}', 'queued', '{status}', 'r', 'system', 1)"
            ));
            id
        })
        .collect()
}

fn ids(cli: &Cli) -> HashSet<String> {
    let rows = cli.json(&["list", "--json", "--limit", "1000"]);
    rows.as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
}

const ENDED: [&str; 5] = ["completed", "failed", "timed_out", "skipped", "cancelled"];
const UNFINISHED: [&str; 4] = ["queued", "waiting_dependency", "running", "retry_wait"];

#[test]
fn prune_removes_only_chosen_tasks_that_ended_long_enough_ago() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let old = add_tasks(&cli, &ENDED, 30);
        let young = add_tasks(&cli, &ENDED, 2);
        let open = add_tasks(&cli, &UNFINISHED, 30);
        let prune = |words: &[&str]| cli.run(&[&["prune", "--older-than", "24h"], words].concat());
        let all = ids(&cli);
        assert_eq!(prune(&["--dry-run"]).done(), "5 tasks would be removed\n");
        assert_eq!(ids(&cli), all);
        prune(&["--status", "queued"]).refused(1, "have not ended");
        prune(&["--status", "failed", "--keep-failed"]).refused(1, "nothing to remove");
        prune(&["--history", "archive"]).wrong_usage("--archive");
        prune(&["--archive", "x"]).refused(2, "--history archive");
        assert!(cli.run(&["prune", "--dry-run"]).done().starts_with("10 tasks"), "of any age");
        cli.run(&["prune", "--events"]).wrong_usage("--older-than");
        cli.run(&["prune", "--history", "drop"]).wrong_usage("--older-than");
        cli.run(&["rm"]).wrong_usage("TASK");
        assert_eq!(ids(&cli), all);

        let chosen = ["--status", "failed", "--status", "skipped", "--keep-failed"];
        assert_eq!(prune(&chosen).done(), "1 task removed\n");
        assert_eq!(prune(&["--keep-failed"]).done(), "2 tasks removed\n");
        assert!(ids(&cli).contains(&old[1]) && ids(&cli).contains(&old[2]), "failed, timed out");
        assert_eq!(prune(&[]).done(), "2 tasks removed\n");
        assert_eq!(prune(&[]).done(), "0 tasks removed\n");
        assert_eq!(ids(&cli), young.into_iter().chain(open).collect());
        // The history outlives the task.
        assert_eq!(cli.json(&["history", &old[0], "--json"]).as_array().unwrap().len(), 1);
        cli.run(&["show", &old[0]]).refused(1, "no task");
    }
}

#[test]
fn a_pruned_history_is_dropped_or_archived() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let dropped = add_tasks(&cli, &["completed"], 30);
        let out = cli.run(&["prune", "--older-than", "24h", "--history", "drop"]).done();
        assert_eq!(out, "1 task removed, and 1 transitions\n");
        cli.run(&["history", &dropped[0]]).refused(1, "no task");

        let archive = cli.place.dir.path().join("history.jsonl");
        let words = ["prune", "--older-than", "24h", "--history", "archive", "--archive"];
        let prune = || cli.run(&[&words[..], &[archive.to_str().unwrap()]].concat());
        let lines = || -> Vec<Value> {
            let text = fs::read_to_string(&archive).unwrap();
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
        };
        let first = add_tasks(&cli, &["failed"], 30);
        let transition = cli.json(&["history", &first[0], "--json"])[0].clone();
        assert_eq!(prune().done(), "1 task removed, and 1 transitions archived\n");
        assert_eq!(lines(), [transition]);
        assert_eq!(prune().done(), "0 tasks removed, and 0 transitions archived\n");
        // As after a crash: the history of the second task is archived, but the task was not removed.
        // The next `prune` must not archive that history twice.
        let second = add_tasks(&cli, &["failed"], 30);
        let history = cli.json(&["history", &second[0], "--json"]);
        let text = fs::read_to_string(&archive).unwrap() + &history[0].to_string() + "\n";
        fs::write(&archive, text).unwrap();
        let third = add_tasks(&cli, &["failed"], 30);
        assert_eq!(prune().done(), "2 tasks removed, and 2 transitions archived\n");
        let entities: Vec<_> = lines().iter().map(|line| line["entity_id"].clone()).collect();
        assert_eq!(entities, [&first[0], &second[0], &third[0]].map(|id| Value::from(id.as_str())));

        // A task whose history cannot be archived is not removed.
        let stays = add_tasks(&cli, &["failed"], 30);
        fs::write(&archive, "something else").unwrap();
        prune().refused(1, "something else");
        assert!(ids(&cli).contains(&stays[0]));
    }
}

#[test]
fn events_stay_the_same_after_their_history_was_removed() {
    for engine in engines() {
        for history in [&["drop"][..], &["archive", "--archive", "history.jsonl"]] {
            let cli = Cli::with_store(engine);
            let id = cli.submit(&["agent"]);
            cli.run(&["cancel", &id]).done();
            let mut seen = Vec::new();
            let expected = format!("{id} queued > cancelled run.cancelled");
            // On PostgreSQL, open transactions of other tests can delay the newest events.
            for _ in 0..600 {
                seen = ["--limit=9", "--json"].map(|form| cli.run(&["events", form]).done()).into();
                if seen[0].contains(&expected) && seen[1].contains("cancelled") {
                    break;
                }
            }
            assert!(seen[0].contains(&expected), "{seen:?}");
            cli.run(&[&["prune", "--older-than", "0", "--history"], history].concat()).done();
            cli.run(&["history", &id]).refused(1, "no task");
            for (form, before) in ["--limit=9", "--json"].iter().zip(seen) {
                assert_eq!(cli.run(&["events", form]).done(), before);
            }
            cli.run(&["verify"]).done();
        }
    }
}

#[test]
fn old_events_are_pruned_on_request_and_a_reader_that_missed_them_gets_an_error() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        add_tasks(&cli, &["completed"], 30);
        cli.place.raw().run("UPDATE leasehold_events SET created_at = 1");
        let fresh = cli.submit(&["agent"]);
        let events = || cli.json(&["events", "--json"]).as_array().unwrap().clone();
        // On PostgreSQL, open transactions of other tests can delay the newest events.
        let until = |count: usize| {
            let found = (0..600).map(|_| events()).find(|events| events.len() == count);
            found.unwrap_or_else(|| panic!("{count} events: {:?}", events()))
        };
        let seen = until(3);
        let prune = |words: &[&str]| {
            cli.run(&[&["prune", "--older-than", "24h", "--events"], words].concat()).done()
        };
        let counted = prune(&["--dry-run"]);
        assert_eq!(counted, "1 task would be removed, and events of that age\n");
        assert_eq!(until(3), seen);
        let output = prune(&[]);
        assert_eq!(output, "1 task removed\n2 events removed\n");
        assert_eq!(until(1)[0]["task_id"].as_str(), Some(fresh.as_str()));
        let first = seen[0]["id"].as_str().unwrap();
        cli.run(&["events", "--after", first]).refused(1, "removed");
        assert_eq!(prune(&[]), "0 tasks removed\n0 events removed\n");
        cli.run(&["verify"]).done();
    }
}

#[test]
fn the_idempotency_key_of_a_removed_task_stays_taken() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let submit = |prompt: &str, more: &[&str]| {
            let prompt = format!("action_prompt={prompt}");
            let words = ["submit", "agent", "--key", "k", "--arg", prompt.as_str()];
            cli.run(&[&words[..], more].concat())
        };
        let id = submit("one", &[]).done();
        cli.run(&["cancel", id.trim()]).done();
        assert_eq!(cli.run(&["prune", "--older-than", "0"]).done(), "1 task removed\n");
        let again = submit("one", &[]);
        assert_eq!((again.code, &again.out), (Some(0), &id), "{again:?}");
        assert!(again.err.contains("was removed"), "{again:?}");
        submit("two", &[]).refused(1, id.trim());
        let waits = submit("one", &["--wait"]);
        assert_eq!((waits.code, &waits.out), (Some(5), &id), "{waits:?}");
        assert_eq!(ids(&cli), HashSet::new());
        cli.run(&["verify"]).done();
    }
}

#[test]
fn references_to_a_task_do_not_stop_its_removal_and_its_retries_stay() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let parent = cli.submit(&["agent"]);
        cli.run(&["cancel", &parent]).done();
        let child = cli.run(&["retry", &parent]).done().trim().to_owned();
        let mut raw = cli.place.raw();
        raw.run(&format!(
            "INSERT INTO workers (worker_id, last_heartbeat_at, leased_run_id) VALUES ('w', 1, '{parent}')"
        ));
        // A notification as lionagi writes it.
        raw.run(&format!(
            "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, status, next_attempt_at, created_at, schedule_run_id)
             VALUES ('d', 'terminal_notify', 'x', '{{}}', 'delivered', 0, 0, '{parent}')"
        ));
        raw.run(&format!(
            "INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by) VALUES ('{parent}', 1, 'w', 1, 'task')"
        ));
        cli.run(&["prune", "--older-than", "0"]).done();
        assert_eq!(ids(&cli), HashSet::from([child.clone()]));
        let made = cli.json(&["show", &child, "--json"]);
        assert_eq!((&made["chain_parent_id"], &made["chain_depth"]), (&Value::Null, &1.into()));
        for sql in [
            "SELECT leased_run_id AS value FROM workers",
            "SELECT schedule_run_id AS value FROM dispatch_outbox",
        ] {
            assert_eq!(raw.texts(sql), [None], "{sql}");
        }
        assert!(raw.texts("SELECT task_id AS value FROM leasehold_attempts").is_empty());
        cli.run(&["verify"]).done();
    }
}

#[test]
fn a_pattern_removes_ended_tasks_and_their_costs_stay() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let ids =
            ["run.a", "run.b", "run.c", "other"].map(|name| cli.submit(&["agent", "--name", name]));
        cli.run(&["cancel", "run.[ab]", "other"]).done();
        cli.place.raw().run(&format!(
            "INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, input_tokens, output_tokens, cost_usd)
             VALUES ('{0}', 1, 'w', 1, 'task', 10, 2, 0.5), ('{0}', 2, 'w', 2, 'task', 5, 1, 0.25), ('{1}', 1, 'w', 1, 'task', 7, 3, NULL);
             INSERT INTO leasehold_agent_runs (task_id, attempt, ended_at, denied, is_cut_short) VALUES ('{0}', 2, 2, '[]', 1)",
            ids[0], ids[1]
        ));
        let costs = cli.json(&["list", "--cost", "--json"]);
        assert_eq!(
            (&costs[0]["cost_usd"], &costs[0]["is_cost_partial"]),
            (&0.75.into(), &true.into())
        );
        cli.run(&["remove", "run.a", "run.c"]).refused(1, "cancel it first");
        assert_eq!(cli.run(&["prune", "run.*", "--dry-run"]).out, "2 tasks would be removed\n");
        assert_eq!(cli.run(&["prune", "*.a", "--older-than", "1h"]).done(), "0 tasks removed\n");
        assert_eq!(cli.run(&["prune", "*.a"]).done(), "1 task removed\n");
        let answer = cli.run(&["remove", "run.*"]);
        assert_eq!(answer.out, "1 task removed\n");
        assert_eq!(answer.err, "leasehold: skipped run.c: still waiting or running\n");
        assert_eq!(cli.task_count(), 2);
        assert_eq!(cli.json(&["list", "--cost", "--json"]), costs);
    }
}

#[test]
fn an_age_without_a_unit_is_seconds_and_prune_says_so() {
    let cli = Cli::new(testkit::places::Engine::Sqlite);
    add_tasks(&cli, &["completed"], 1);
    assert_eq!(cli.run(&["prune", "--older-than", "7d"]).done(), "0 tasks removed\n");
    let answer = cli.run(&["prune", "--older-than", "7"]);
    assert_eq!((answer.code, answer.out.as_str()), (Some(0), "1 task removed\n"));
    assert_eq!(answer.err, "leasehold: --older-than 7 means 7 seconds; for days, write 7d\n");
}
