//! The name of a batch in the verbs that take a task, in the overview and in the report.

use std::fs::{self, File};
use std::process::Command;

use leasehold::client::NewBatch;
use leasehold::internal::domain::allow::AllowList;
use leasehold::types::Parameters;
use leasehold::{Config, NewTask};
use serde_json::json;
use testkit::places::{Engine, engines, wait};

use crate::cli::program::{Answer, Cli};

fn command(cli: &Cli, words: &[&str]) -> Command {
    let mut command = cli.command(words);
    command.env("PATH", "/usr/bin:/bin").env("LEASEHOLD_ALLOW_COMMANDS", "sh");
    command.env("LEASEHOLD_LOCK_DIR", cli.place.dir.path().join("locks"));
    command
}

fn run(cli: &Cli, words: &[&str]) -> Answer {
    crate::cli::program::run(&mut command(cli, words))
}

fn submit(cli: &Cli, batch: NewBatch) -> String {
    let store =
        cli.place.open(Config { allow_commands: AllowList::parse("sh"), ..Config::default() });
    wait(store.queue().unwrap().submit_batch(batch)).unwrap()
}

/// Tasks that exit with these codes.
fn exits(name: &str, codes: &[u8]) -> NewBatch {
    let template =
        NewTask::command("sh").args(["-c", "echo row {index} >&2; exit {code}"]).name(name);
    NewBatch::new(template, Parameters::list("code", codes).unwrap())
}

#[track_caller]
fn work(cli: &Cli) {
    assert_eq!(run(cli, &["worker", "--until-empty", "--log", "error"]).code, Some(0));
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing:\n{text}");
    }
}

#[test]
fn a_batch_with_failures_is_waited_for_shown_reported_and_retried() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = submit(&cli, exits("sweep", &[0, 7, 0, 9]).max_parallel(2));
        submit(&cli, exits("good", &[0, 0]));
        let shown = run(&cli, &["show", "sweep"]).done();
        assert_has(
            &shown,
            &[
                "tasks: 4 waiting\n",
                "max parallel: 2; change it with `leasehold edit sweep --max-parallel N`",
            ],
        );
        assert_has(
            &run(&cli, &["why", "sweep"]).done(),
            &["; sweep.1 is waiting: no worker is running"],
        );
        let early = run(&cli, &["wait", "sweep", "--timeout", "0s"]);
        assert_eq!(early.code, Some(5));
        assert_has(&early.err, &["sweep: 4 waiting\n", "`leasehold show sweep`"]);
        work(&cli);

        let waited = run(&cli, &["wait", &id]);
        assert_eq!((waited.code, waited.out.as_str()), (Some(7), ""));
        assert_eq!(
            waited.err.replace("leasehold: ", ""),
            "sweep: 2 completed, 2 failed\n\
             sweep.2 failed: exit code 7: row 2\n\
             sweep.4 failed: exit code 9: row 4\n\
             `leasehold log sweep.2` shows the output of the first failure\n\
             `leasehold retry sweep` retries the failures\n"
        );
        assert_eq!(run(&cli, &["wait", "good"]).code, Some(0));
        assert_eq!(run(&cli, &["wait", "good", "*.4", "sweep"]).code, Some(9));
        run(&cli, &["wait", "sweep", "swep"]).refused(1, "did you mean sweep?");

        let task = run(&cli, &["show", "sweep.2"]).done();
        assert_has(&task, &["batch: sweep, task 2\n", "parameters: code=7\n"]);
        assert!(
            !task.contains("limits:") && !task.contains("needs:") && !task.contains(&id),
            "{task}"
        );
        let shown = cli.json(&["show", "sweep", "--json"]);
        assert_eq!(
            (&shown["status"], &shown["failures"][1]["name"]),
            (&json!("failed"), &json!("sweep.4"))
        );
        assert_eq!(run(&cli, &["log", "sweep"]).out, "row 1\nrow 2\nrow 3\nrow 4\n");
        for verb in ["history", "diff", "steps"] {
            run(&cli, &[verb, "sweep"]).refused(1, "sweep is a batch: name one of its tasks");
        }

        let report = run(&cli, &["report"]).done();
        assert_has(
            &report,
            &[
                "4 done, 2 need you",
                "✗ sweep  2 completed, 2 failed",
                "sweep.4 failed: exit code 9",
                "✓ good   2 completed\n",
            ],
        );
        assert!(!report.contains("sweep.1") && !report.contains("more"), "{report}");
        assert_has(
            &run(&cli, &["report", "--markdown"]).done(),
            &["- **sweep**: 2 completed, 2 failed", "- **good**: 2 completed\n"],
        );
        assert_eq!(cli.json(&["report", "--json"])["batches"][0]["counts"]["attention"], json!(2));

        let nothing = run(&cli, &["retry", "good"]);
        assert_eq!(
            (nothing.code, nothing.err.as_str()),
            (Some(0), "leasehold: no failures to retry in good: 2 completed\n")
        );
        let retried = run(&cli, &["retry", "sweep"]);
        assert_eq!((retried.code, retried.out.lines().count()), (Some(0), 2));
        assert_eq!(retried.err, "leasehold: 2 tasks retried\n");
        let listed = cli.json(&["list", "sweep", "--json"]);
        assert_eq!(listed[1]["id"].as_str(), retried.out.lines().next());
        assert_eq!(
            listed[1]["batch"],
            json!({
                "id": id, "name": "sweep", "number": 2, "parameters": {"code": "7"}, "changed": null, "results_inferred": false,
                "earlier": null, "code": null, "provenance": null, "removed": false,
            })
        );
        assert_eq!(run(&cli, &["clean", "good"]).done(), "2 tasks removed\n");
        let batches = cli.json(&["list", "--batches", "--json"]);
        assert_eq!(
            (batches.as_array().unwrap().len(), &batches[0]["counts"]["waiting"]),
            (1, &json!(2))
        );
    }
}

#[test]
fn a_halted_batch_exits_as_its_failure_did() {
    let cli = Cli::new(Engine::Sqlite);
    submit(&cli, exits("sweep", &[6, 0, 0]).max_parallel(1).halt_after(1));
    work(&cli);
    let waited = run(&cli, &["wait", "sweep"]);
    assert_eq!(waited.code, Some(6));
    assert_has(&waited.err, &["sweep: 1 failed, 2 cancelled; halted"]);
    assert_has(&run(&cli, &["list", "sweep"]).done(), &["batch sweep halted after 1 failure"]);
}

#[test]
fn a_cancelled_batch_says_how_to_retry_it_and_has_a_notification() {
    for engine in engines() {
        let cli = Cli::new(engine);
        // No worker is running, so nothing is sent.
        let template =
            NewTask::agent("say {n}").name("talk").notify("https://hooks.invalid/secret");
        submit(&cli, NewBatch::new(template, Parameters::list("n", 1..=30).unwrap()));
        assert_eq!(run(&cli, &["cancel", "talk"]).done(), "30 tasks cancelled\n");
        let again = run(&cli, &["cancel", "talk"]);
        assert_eq!((again.code, again.out.as_str()), (Some(1), "0 tasks cancelled\n"));
        assert_has(&again.err, &["talk: already ended (30 cancelled)"]);
        assert_eq!(run(&cli, &["wait", "talk"]).code, Some(3));
        assert_has(&run(&cli, &["report"]).done(), &["CANCELLED\n– talk  30 cancelled\n"]);

        let shown = run(&cli, &["show", "talk"]).done();
        assert!(shown.contains("notification: pending") && !shown.contains("secret"), "{shown}");
        assert_has(&run(&cli, &["notifications"]).done(), &["hooks.invalid"]);
        cli.place.raw().run("UPDATE dispatch_outbox SET status = 'dead_letter'");
        assert_has(&run(&cli, &["notifications", "retry", "talk"]).done(), &["pending"]);

        let refused = run(&cli, &["retry", "talk"]);
        assert_eq!((refused.code, refused.out.as_str()), (Some(1), ""));
        assert_has(&refused.err, &["`leasehold retry talk --status cancelled`"]);
        assert_eq!(run(&cli, &["retry", "talk", "--status", "cancelled"]).out.lines().count(), 30);
    }
}

#[test]
fn a_large_batch_hides_no_other_task() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for name in ["early", "gone"] {
            cli.submit(&["agent", "--name", name]);
        }
        run(&cli, &["cancel", "gone"]).done();
        submit(&cli, exits("big", &[0; 300]));
        submit(&cli, exits("old", &[0; 20]));
        run(&cli, &["cancel", "old"]).done();
        cli.submit(&["agent", "--name", "late"]);
        let overview = run(&cli, &[]).done();
        assert_has(
            &overview,
            &[
                "302 waiting · 21 ended in 24 h",
                "○ big  ────────────────────  0/300 · no worker is running\n",
                "– old  ━━━━━━━━━━━━━━━━━━━━  20/20 · 20 cancelled",
                " early ",
                " gone ",
                " late ",
            ],
        );
        assert!(
            !overview.contains("big.") && !overview.contains("old.") && !overview.contains("more"),
            "{overview}"
        );
        assert_has(
            &run(&cli, &["report"]).done(),
            &["and 301 more cannot start", "300 waiting: no worker is running"],
        );
        let listed = run(&cli, &["list", "big"]).done();
        assert_has(&listed, &[" code ", " big.1 ", " big.100 ", "… and 200 more"]);
        assert_eq!(run(&cli, &["list", "big", "--csv"]).done().lines().count(), 301);
        assert_eq!(run(&cli, &["list", "--csv"]).done().lines().count(), 324);
    }
}

#[test]
fn exported_cells_are_no_formulas() {
    let cli = Cli::new(Engine::Sqlite);
    let cells = [
        ("=1+1", "'=1+1"),
        ("  @SUM(A1)", "'  @SUM(A1)"),
        ("+cmd", "'+cmd"),
        ("-2+3", "'-2+3"),
        ("-inf", "'-inf"),
        ("\tx", "'\tx"),
        ("\rx", "'\rx"),
        ("a;=1+1", "a;'=1+1"),
        ("-0.5", "-0.5"),
        ("1e-3", "1e-3"),
        ("é, \"b\"\nc", "é, \"b\"\nc"),
    ];
    let rows = cells.map(|(value, _)| vec![value.to_owned(), "x".into()]);
    let parameters = Parameters::table(vec!["Status".into(), "param_status".into()], rows).unwrap();
    submit(&cli, NewBatch::new(NewTask::agent("say {index}").name("odd"), parameters));
    let piped = run(&cli, &["list", "odd", "--csv"]).done();
    assert_eq!(
        piped.lines().next().unwrap(),
        "param_param_Status,param_status,status,exit_code,duration_seconds,attempts,submitted_at,started_at,ended_at,name,id,reason,changed,results_from,results_inferred,batch_id,total_seconds,cpu_seconds,peak_memory_kib,code,commit,changes,program,gpus,removed"
    );
    let mut reader = csv::Reader::from_reader(piped.as_bytes());
    let read: Vec<String> = reader.records().map(|row| row.unwrap()[0].to_owned()).collect();
    assert_eq!(read, cells.map(|(_, safe)| safe));

    let path = cli.place.dir.path().join("odd.csv");
    let saved =
        command(&cli, &["list", "odd", "--csv"]).stdout(File::create(&path).unwrap()).status();
    assert!(saved.unwrap().success());
    assert_eq!(fs::read_to_string(path).unwrap(), format!("\u{feff}{piped}"));
}
