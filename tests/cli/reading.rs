//! `list`, `show`, `history` and `workers`.

use std::process::Stdio;

use leasehold::Config;
use leasehold::adr0071::WorkerCall;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use serde_json::{Value, json};
use testkit::places::{Db, NOW, engines};

use crate::cli::program::{Cli, keys};

/// Submits five tasks at known times, and cancels the first. Returns their ids.
fn five_tasks(cli: &Cli) -> Vec<String> {
    let (mut queue, clock) = cli.place.manual_queue(Config::adr0071());
    let mut app = TaskApplication::new("agent", "host");
    app.args = serde_json::from_str(r#"{"n": 1.50, "big": 18446744073709551616}"#).unwrap();
    let ids: Vec<String> = (0..5)
        .map(|number| {
            // The last two tasks have the same time, so their ids decide the order.
            clock.advance(if number == 4 { 0.0 } else { 1.0 });
            queue.submit_task(&app).unwrap()
        })
        .collect();
    assert!(queue.cancel_task(&ids[0], &Principal::operator("ada")).unwrap());
    ids
}

fn listed(cli: &Cli, words: &[&str]) -> Vec<String> {
    let words = [&["list", "--json"], words].concat();
    let rows = cli.json(&words);
    rows.as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn the_list_has_the_newest_tasks_and_says_how_many_more_there_are() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let ids = five_tasks(&cli);
        assert_eq!(listed(&cli, &[]), ids);
        assert_eq!(listed(&cli, &["--limit", "3"]), ids[2..]);
        assert_eq!(listed(&cli, &["--limit", "0"]), [""; 0]);
        assert_eq!(listed(&cli, &["--status", "cancelled"]), ids[..1]);
        assert_eq!(listed(&cli, &["--status", "queued", "--limit", "2"]), ids[3..]);
        let both = ["--status", "queued", "--status", "cancelled"];
        assert_eq!(listed(&cli, &both), ids);
        assert_eq!(listed(&cli, &["--status", "failed"]), [""; 0]);
        cli.place.raw().run("UPDATE schedule_runs SET status = 'running' WHERE id LIKE '%3'");
        let table = cli.run(&["list", "--limit", "2"]).done();
        // A running task is listed, however old.
        let expected = "\
ID                                    STATUS   COMMAND  ADDED        NOTE
00000000-0000-4000-8000-000000000003  running  agent    14 Nov 2023  its worker is gone
00000000-0000-4000-8000-000000000009  queued   agent    14 Nov 2023  no worker is running
… and 3 older tasks: see --limit and --status
";
        assert_eq!(table, expected);
    }
}

#[test]
fn a_hundred_tasks_are_listed_by_default() {
    for engine in engines() {
        let cli = Cli::new(engine);
        fill(&cli, 101);
        let list = cli.run(&["list"]).done();
        assert_eq!(list.lines().count(), 1 + 100 + 1);
        assert!(list.ends_with("… and 1 older task: see --limit and --status\n"), "{list}");
        assert_eq!(listed(&cli, &["--limit", "1000"]).len(), 101);
    }
}

#[test]
fn a_filtered_list_says_how_many_tasks_it_leaves_out() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let ids = ["sweep.1", "sweep.2", "sweep.3", "other"]
            .map(|name| cli.submit(&["agent", "--name", name]));
        cli.run(&["cancel", &ids[0]]).done();
        assert_eq!(listed(&cli, &["sweep.*"]), ids[..3]);
        assert_eq!(listed(&cli, &["other", "sweep.*", "--status", "queued"]), ids[1..]);
        assert_eq!(listed(&cli, &["--status", "queued", "--status", "queued"]), ids[1..]);
        for (words, last_line) in [
            (&["sweep.*"][..], "… and 2 older tasks: see --limit and --status"),
            (&["--status", "queued"], "… and 2 older tasks: raise --limit"),
            (&["--group", "waiting"], "… and 2 other tasks: raise --limit"),
            (&["--group", "failed"], "no task is in this group"),
        ] {
            let list = cli.run(&[&["list", "--limit", "1"], words].concat()).done();
            assert_eq!(list.lines().last(), Some(last_line), "{words:?}");
        }
        cli.run(&["list", "othre"]).refused(1, "did you mean other?");
    }
}

#[test]
fn json_has_the_columns_of_the_table_and_their_types() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let ids = five_tasks(&cli);
        let run = cli.json(&["show", &ids[0], "--json"]);
        let only_shown = [
            "answer",
            "session_id",
            "denied_tools",
            "payers",
            "command",
            "settings",
            "needs",
            "after",
            "retries",
            "worktree",
            "result",
            "devices",
            "paused",
        ];
        let cost = ["input_tokens", "output_tokens", "cost_usd", "is_cost_partial"];
        let summary = [
            "name",
            "submitter",
            "host",
            "needs_attention",
            "interrupted",
            "retried",
            "branch",
            "agent_outcome",
            "results",
            "title",
            "total_cost",
            "total_seconds",
            "cpu_seconds",
            "peak_memory_kib",
            "out_of_memory",
            "work",
        ];
        let mut expected = cli.columns_of("schedule_runs");
        expected.extend(only_shown.into_iter().chain(cost).chain(summary).map(String::from));
        assert_eq!(keys(&run), expected);
        assert_eq!(run["created_at"], json!(NOW + 1.0));
        assert_eq!(run["lease_attempts"], json!(0));
        assert_eq!(run["leased_by"], Value::Null);
        assert_eq!(run["trigger_context"], json!({}));
        let text = cli.run(&["show", &ids[0], "--json"]).done();
        assert!(text.contains(r#""action_args":{"n":1.50,"big":18446744073709551616}"#), "{text}");
        // `list` leaves out the input and the error texts of a task, and adds why the task is not running.
        let mut listed = run.clone();
        let columns = listed.as_object_mut().unwrap();
        let unlisted = ["trigger_context", "action_args", "error_detail", "status_reason_summary"];
        columns.retain(|name, _| {
            !unlisted.contains(&name.as_str()) && !only_shown.contains(&name.as_str())
        });
        columns.insert("why".into(), Value::Null);
        columns["work"].as_object_mut().unwrap().remove("message");
        let list = cli.json(&["list", "--json"]);
        assert_eq!(list[0], listed);
        assert_eq!(keys(&list[0]), keys(&listed));
        assert_eq!(list[1]["why"], json!("no worker is running"));

        let history = cli.json(&["history", &ids[0], "--json"]);
        assert_eq!(history.as_array().unwrap().len(), 1);
        assert_eq!(keys(&history[0]), cli.columns_of("status_transitions"));
        assert_eq!(history[0]["reason_code"], json!("run.cancelled.orchestrator"));
        assert_eq!(
            (&history[0]["source"], &history[0]["actor"]),
            (&json!("operator"), &json!("ada"))
        );
        assert_eq!(history[0]["evidence_refs"], json!([]));
        assert_eq!(cli.json(&["history", &ids[1], "--json"]), json!([]));

        assert_eq!(cli.json(&["workers", "--json"]), json!([]));
        register(&mut cli.place.queue());
        let workers = cli.json(&["workers", "--json"]);
        let reported = [
            "trouble",
            "left_at",
            "gpus",
            "host",
            "paused",
            "version",
            "commands",
            "repositories",
            "obstacles",
            "cpus",
            "mem",
            "enforces_mem",
        ]
        .map(str::to_owned);
        let mut expected = cli.columns_of("workers");
        expected.extend(reported);
        assert_eq!(keys(&workers[0]), expected);
        assert_eq!(workers[0]["advertised_capabilities"], json!(["repo_write"]));
        assert_eq!(workers[0]["last_heartbeat_at"], json!(NOW));
        assert_eq!(workers[0]["leased_run_id"], Value::Null);
    }
}

fn register(queue: &mut Db) {
    let mut call = WorkerCall::new("w:1", &Config::adr0071());
    call.now = Some(NOW);
    call.advertised_capabilities = vec!["repo_write".into()];
    queue.register_heartbeat(&call).unwrap();
}

#[test]
fn text_output_shows_columns_transitions_and_workers() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let ids = five_tasks(&cli);
        let shown = cli.run(&["show", &ids[0]]).done();
        for line in [
            &format!("id: {}", ids[0]),
            "arguments:",
            "  n: 1.50",
            "  big: 18446744073709551616",
            "status: cancelled",
            "submitted: 14 Nov 2023 22:13:21",
            "reason: cancelled before it started",
            "history:",
            "  14 Nov 2023 22:13:24 queued -> cancelled run.cancelled.orchestrator by operator ada",
        ] {
            assert!(shown.lines().any(|found| found == line), "{shown}\nlacks {line}");
        }
        assert_eq!(
            cli.run(&["history", &ids[0]]).done(),
            "TIME                  FROM    TO         REASON                      SOURCE    ACTOR  SUMMARY\n\
             14 Nov 2023 22:13:24  queued  cancelled  run.cancelled.orchestrator  operator  ada    task application cancelled before lease\n"
        );
        register(&mut cli.place.queue());
        assert!(!cli.run(&["workers"]).done().contains("w:1"), "it has not been seen for years");
        assert_eq!(
            cli.run(&["workers", "--all"]).done(),
            "WORKER  LAST SEEN             TARGETS  CAPABILITIES\n\
             w:1     14 Nov 2023 22:13:20  host     repo_write\n"
        );
    }
}

#[test]
fn a_long_history_is_counted_and_its_latest_transitions_are_shown() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent"]);
        let mut raw = cli.place.raw();
        for number in 0..7 {
            raw.run(&format!(
                "INSERT INTO status_transitions (id, entity_type, entity_id, status, reason_code, source, created_at)
                 VALUES ('f{number}', 'schedule_run', '{id}', 'queued', 'r{number}', 'system', {number})"
            ));
        }
        let shown = cli.run(&["show", &id]).done();
        assert!(
            shown.contains(&format!("history (2 earlier: `leasehold history {}`):\n", &id[..4])),
            "{shown}"
        );
        assert!(!shown.contains(" r1 by") && shown.contains(" r2 by") && shown.contains(" r6 by"));
        assert_eq!(cli.run(&["history", &id]).done().lines().count(), 1 + 1 + 7, "with the submit");
    }
}

#[test]
fn a_missing_task_or_store_is_reported() {
    for engine in engines() {
        let cli = Cli::new(engine);
        for words in
            [&["list"][..], &["workers"], &["show", "x"], &["history", "x"], &["cancel", "x"]]
        {
            cli.run(words).refused(1, "the first submit creates it");
        }
        assert!(cli.is_untouched());
        cli.submit(&["agent"]);
        for verb in ["show", "history", "cancel"] {
            cli.run(&[verb, "x\u{1b}[2J"]).refused(1, "no task matches \"x\\u{1b}[2J\"");
            cli.run(&[verb, "' OR 1=1 --"]).refused(1, "no task matches");
        }
    }
}

#[test]
fn stored_control_characters_are_escaped() {
    let harmful = "\u{1b}]52;c;eA==\u{7}\r\n\u{9b}2J\u{202e}\u{2066}\u{7f}";
    let escaped = r"\u{1b}]52;c;eA==\u{7}\r\n\u{9b}2J\u{202e}\u{2066}\u{7f}";
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&[
            "agent",
            "--arg",
            &format!("action_prompt={harmful}"),
            "--library-ref",
            harmful,
        ]);
        let mut raw = cli.place.raw();
        raw.run(&format!(
            "UPDATE schedule_runs SET execution_target = '{harmful}', status_reason_code = '{harmful}',
             error_detail = '{harmful}'"
        ));
        raw.run(&format!(
            "INSERT INTO workers (worker_id, last_heartbeat_at) VALUES ('{harmful}', 1)"
        ));
        raw.run(&format!(
            "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, source, actor, created_at)
             VALUES ('f', 'schedule_run', '{id}', '{harmful}', '{harmful}', '{harmful}', '{harmful}', '{harmful}', '{harmful}', 1)"
        ));
        for words in [&["list"][..], &["show", &id], &["history", &id], &["workers", "--all"]] {
            let text = cli.run(words).done();
            // The list shows white space in a command as one space.
            assert!(
                text.replace("\\r\\n", " ").contains(&escaped.replace("\\r\\n", " ")),
                "{text}"
            );
            let json = cli.run(&[words, &["--json"]].concat()).done();
            assert!(json.contains(r"\u009b2J\u202e\u2066\u007f"), "{json}");
            for output in [text, json] {
                let is_harmful =
                    |c: char| c.is_control() && c != '\n' || "\u{202e}\u{2066}".contains(c);
                assert!(!output.contains(is_harmful), "{output:?}");
            }
        }
        let shown = cli.json(&["show", &id, "--json"]);
        assert_eq!(
            (&shown["error_detail"], &shown["library_ref"]),
            (&json!(harmful), &json!(harmful))
        );
        assert_eq!(cli.run(&["list"]).done().lines().count(), 2);
    }
}

#[test]
fn stored_arguments_that_are_not_json_are_shown_as_text() {
    let cli = Cli::new(testkit::places::Engine::Sqlite);
    let id = cli.submit(&["agent"]);
    cli.place.raw().run("UPDATE schedule_runs SET action_args = '{broken'");
    assert_eq!(cli.stored_args(&id), json!("{broken"));
    assert!(cli.run(&["show", &id]).done().contains("arguments: {broken\n"));
}

#[test]
fn a_closed_pipe_ends_the_list_quietly() {
    for engine in engines() {
        let cli = Cli::new(engine);
        // The output is larger than the buffer of a pipe, so the program must notice that the pipe is closed.
        fill(&cli, 2000);
        for words in [&["list", "--json", "--limit", "2000"][..], &["list", "--limit", "2000"]] {
            let mut child =
                cli.command(words).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
            drop(child.stdout.take());
            let output = child.wait_with_output().unwrap();
            assert_eq!(output.status.code(), Some(0));
            assert_eq!(String::from_utf8(output.stderr).unwrap(), "");
        }
    }
}

#[test]
fn an_answer_that_cannot_be_written_is_a_failure() {
    let cli = Cli::new(testkit::places::Engine::Sqlite);
    let full = || std::fs::File::options().write(true).open("/dev/full").unwrap();
    let error_of = |words: &[&str]| {
        let output = cli.command(words).stdout(full()).output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8(output.stderr).unwrap()
    };
    let submitted = error_of(&["submit", "agent"]);
    let id = &listed(&cli, &[])[0];
    assert!(
        submitted.starts_with(&format!("leasehold: the task {id} is stored, but")),
        "{submitted}"
    );
    assert!(
        error_of(&["list"])
            .starts_with("leasehold: cannot write to standard output: No space left")
    );
}

/// Inserts this many queued tasks in one statement.
fn fill(cli: &Cli, count: u32) {
    drop(cli.place.queue());
    cli.place.raw().run(&format!(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
         INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at)
         SELECT 'run-' || i, '{{}}', 'agent', '{{}}', 'queued', i, i FROM n"
    ));
}
