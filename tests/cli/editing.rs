//! `edit`, `retry --edit` and `schedule edit`.

use std::fs;

use serde_json::{Value, json};
use testkit::places::{Engine, engines};

use crate::cli::program::{Answer, Cli, run};

/// Runs the program with `echo` allowed, and with this `sed` script as the editor.
fn with_editor(cli: &Cli, script: &str, words: &[&str]) -> Answer {
    let mut command = cli.command(words);
    command.env("PATH", "/usr/bin:/bin").env("LEASEHOLD_ALLOW_COMMANDS", "echo");
    run(command.env("EDITOR", "sed -i \"$SCRIPT\"").env("SCRIPT", script))
}

#[track_caller]
fn succeed(cli: &Cli, words: &[&str]) -> String {
    let answer = with_editor(cli, "", words);
    assert_eq!(answer.code, Some(0), "{}", answer.err);
    answer.out.trim().to_owned()
}

fn settings(cli: &Cli, id: &str) -> Value {
    let sql = format!(
        "SELECT CAST(settings AS TEXT) AS value FROM leasehold_tasks WHERE task_id = '{id}'"
    );
    serde_json::from_str(cli.place.raw().texts(&sql)[0].as_ref().unwrap()).unwrap()
}

#[test]
fn an_edit_changes_only_what_is_given() {
    for cli in engines().into_iter().map(Cli::new) {
        let options = "--max-failures 3 --backoff 9s --nofile 64 --expect-file out --notify https://example.com/a";
        let add: Vec<_> = ["add"].into_iter().chain(options.split(' ')).chain(["echo"]).collect();
        let id = succeed(&cli, &add);
        let mut expected = settings(&cli, &id);
        succeed(&cli, &["edit", &id, "--max-failures", "5", "--cpu", "7", "--check", "echo"]);
        succeed(&cli, &["edit", &id, "--backoff-cap", "1m", "--notify-attempts", "2"]);
        expected["retry"] = json!({"max_failures": 5, "base": 9.0, "cap": 60.0});
        expected["limits"] = json!({"nofile": 64, "cpu": 7});
        expected["contract"]["check"] = json!({"argv": ["echo"], "timeout": 60.0});
        expected["notify"]["attempts"] = json!(2);
        assert_eq!(settings(&cli, &id), expected);
        // The program was accepted before, and stays the same.
        cli.run(&["edit", &id, "--timeout", "1h"]).done();
    }
}

#[test]
fn the_editor_keeps_text_as_it_is_and_takes_any_editable_field() {
    let cli = Cli::new(Engine::Sqlite);
    let words = ["a\nb", "'''\n", "x\n'", "\"q\\", "\u{7f}\r\n", "é {{end}}", "", "\nold"];
    let id = succeed(&cli, &[&["add", "--", "echo"], &words[..]].concat());
    with_editor(&cli, "s/^old/new/; $a timeout = '2h'", &["edit", &id]).done();
    let mut expected = words.to_vec();
    expected[7] = "\nnew";
    assert_eq!(cli.stored_args(&id)["action_command_args"], json!(expected));
    assert_eq!(settings(&cli, &id)["timeout"], 7200.0);

    let agent = cli.submit(&["agent", "--arg", "action_prompt=the old\nprompt"]);
    with_editor(&cli, "s/old/new/", &["edit", &agent]).done();
    assert_eq!(cli.stored_args(&agent), json!({"action_prompt": "the new\nprompt"}));
}

#[test]
fn a_rejected_edit_is_not_lost() {
    let cli = Cli::new(Engine::Sqlite);
    let id = succeed(&cli, &["add", "echo", "old"]);
    for (line, cause) in [
        ("timeout = 'soon'", "timeout cannot be 'soon'"),
        ("key = 'k'", "key cannot be changed"),
        ("timeout = 2h", "line 6"),
    ] {
        let script = format!("s/old/new/; $a {line}");
        let error = with_editor(&cli, &script, &["edit", &id]).refused(1, cause);
        let file = error.rsplit(' ').next().unwrap().trim_end().trim_end_matches(')');
        assert!(fs::read_to_string(file).unwrap().contains(line));
        fs::remove_file(file).unwrap();
        assert_eq!(cli.stored_args(&id)["action_command_args"], json!(["old"]));
    }
}

#[test]
fn a_retry_can_be_edited_and_brings_back_its_dependents() {
    for cli in engines().into_iter().map(Cli::new) {
        let old = succeed(&cli, &["add", "--name", "first", "--timeout", "1h", "echo", "old"]);
        succeed(&cli, &["add", "--name", "second", "--after-task", "first", "echo"]);
        succeed(&cli, &["cancel", "first"]);
        let answer = with_editor(&cli, "s/old/new/", &["retry", "--edit", "first"]);
        assert_eq!(answer.code, Some(0), "{}", answer.err);
        let new = answer.out.trim();
        assert_eq!(cli.stored_args(new)["action_command_args"], json!(["new"]));
        assert_eq!(cli.stored_args(&old)["action_command_args"], json!(["old"]));
        assert_eq!(settings(&cli, new)["timeout"], 3600.0);
        let awaited = cli.json(&["show", "second", "--json"]).to_string();
        assert!(awaited.contains(new), "{awaited}");
    }
}

#[test]
fn a_schedule_keeps_what_an_edit_does_not_name() {
    for cli in engines().into_iter().map(Cli::new) {
        let add = "schedule add s @daily --zone UTC --jitter 5s --env A=b --timeout 1h echo old";
        succeed(&cli, &add.split(' ').collect::<Vec<_>>());
        let row = || cli.json(&["schedule", "list", "--json"])[0].clone();
        // A run that is due.
        cli.place.raw().run("UPDATE leasehold_schedules SET next_at = 5");
        succeed(&cli, &["schedule", "edit", "s", "--overlap", "queue", "--", "echo", "new"]);
        assert_eq!((&row()["next_at"], &row()["overlap"]), (&json!(5.0), &json!("queue")));

        succeed(&cli, &["schedule", "pause", "s"]);
        let answer = with_editor(&cli, "s|@daily|*/90 * * * *|", &["schedule", "edit", "s"]);
        assert!(
            answer.out.contains("still paused") && answer.err.contains("*/90"),
            "{}",
            answer.err
        );
        assert!(row()["next_at"].as_f64().unwrap() > 1e9);
        assert_eq!((&row()["cron"], &row()["jitter"]), (&json!("*/90 * * * *"), &json!(5.0)));
        cli.run(&["schedule", "edit", "s", "--cron", "61 * * * *"]).refused(1, "61");
        cli.run(&["schedule", "edit", "s", "--after", "1h"]).refused(1, "start time");

        let id = succeed(&cli, &["schedule", "run", "s"]);
        assert_eq!(cli.stored_args(&id)["action_command_args"], json!(["new"]));
        assert_eq!(settings(&cli, &id)["timeout"], 3600.0);
        let sql = "SELECT CAST(variables AS TEXT) AS value FROM leasehold_tasks";
        assert_eq!(cli.place.raw().texts(sql), [Some(r#"{"A": "b"}"#.to_owned())]);
    }
}
