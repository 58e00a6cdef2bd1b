//! What `submit` stores.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::json;
use testkit::places::{Engine, engines};

use crate::cli::program::{Cli, leasehold, run};

#[test]
fn submit_prints_only_the_id_and_stores_the_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let id = cli.submit(&["agent", "--arg", "action_prompt=say hi"]);
        let row = cli.json(&["show", &id, "--json"]);
        assert_eq!(row["id"], json!(id));
        assert_eq!(row["status"], json!("queued"));
        assert_eq!(row["execution_target"], json!("host"));
        assert_eq!(row["required_capabilities"], json!([]));
        assert_eq!(row["action_args"], json!({"action_prompt": "say hi"}));
    }
}

#[test]
fn every_option_reaches_its_column() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&[
            "playbook",
            "--target",
            "local_worktree",
            "--needs",
            "repo_write",
            "--needs",
            "gpu",
            "--needs",
            "gpu",
            "--library-ref",
            "lib@1",
            "--library-hash",
            "sha256:00",
        ]);
        let row = cli.json(&["show", &id, "--json"]);
        assert_eq!(row["action_kind"], json!("play"));
        assert_eq!(row["execution_target"], json!("local_worktree"));
        assert_eq!(row["required_capabilities"], json!(["repo_write", "gpu", "gpu"]));
        assert_eq!(row["library_ref"], json!("lib@1"));
        assert_eq!(row["library_content_hash"], json!("sha256:00"));
    }
}

#[test]
fn arguments_come_from_a_text_a_file_standard_input_and_single_keys() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let text = r#"{"z": 1.50, "a": [18446744073709551616, null], "s": "é\u0000"}"#;
        std::fs::write(cli.place.dir.path().join("task.json"), text).unwrap();
        let own = ["--accept-kind", "own"];
        let more = [&own[..], &["--arg", "b=c=d", "--arg", "n:={\"x\": 1e2}", "--arg", "u:v=:=w"]]
            .concat();
        let from_text = cli.submit(&[&["own", "--args", text], &more[..]].concat());
        let from_file = cli.submit(&[&["own", "--args", "@task.json"], &more[..]].concat());
        let words = [&["submit", "own", "--args", "-"], &more[..]].concat();
        let from_stdin = cli.run_reading(&words, text.as_bytes()).done();
        for id in [&from_text, &from_file, from_stdin.trim_end()] {
            let shown = cli.run(&["show", id, "--json"]).done();
            let expected = r#""action_args":{"z":1.50,"a":[18446744073709551616,null],"s":"é\u0000","b":"c=d","n":{"x":1e2},"u:v":":=w"}"#;
            assert!(shown.contains(expected), "{shown}");
        }
    }
}

#[test]
fn a_command_is_refused_until_an_allow_list_contains_it() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let echo = ["submit", "command", "--", "echo", "-n", "--", "a b", ""];
        cli.run(&echo)
            .refused(1, "the command 'echo' is not allowed: allow it with --allow-command");
        assert!(cli.is_untouched());

        let by_flag = ["submit", "command", "--allow-command", "ls,echo", "--", "echo"];
        let id = cli.run(&by_flag).done();
        let expected = json!({"action_command": "echo", "action_command_args": []});
        assert_eq!(cli.stored_args(id.trim_end()), expected);

        for name in ["LEASEHOLD_ALLOW_COMMANDS", "LIONAGI_SCHEDULER_COMMAND_ALLOWLIST"] {
            let id = run(cli.command(echo).env(name, "git, echo")).done();
            let args = cli.stored_args(id.trim_end());
            assert_eq!(args["action_command_args"], json!(["-n", "--", "a b", ""]));
        }
    }
}

#[test]
fn the_allow_lists_of_all_sources_are_combined() {
    let cli = Cli::new(Engine::Sqlite);
    for name in ["one", "two", "three", "four"] {
        let mut command = cli.command(["submit", "command", "--allow-command", "one"]);
        command.args(["--allow-command", "two", "--", name]);
        command.env("LEASEHOLD_ALLOW_COMMANDS", "three");
        command.env("LIONAGI_SCHEDULER_COMMAND_ALLOWLIST", "four");
        run(&mut command).done();
    }
}

#[test]
fn a_task_that_could_start_is_queued_even_if_it_will_fail() {
    for engine in engines() {
        let cli = Cli::new(engine);
        for words in [
            &["agent"][..],
            &["engine"],
            &["workflow", "--arg", r#"steps:=[{"kind": "agent"}]"#],
            &["agent", "--arg", "action_model=-m"],
            &["flow_yaml", "--arg", "action_extra_args:=[1]"],
            &["own", "--accept-kind", "own", "--args", "{\"unused\": \"\\u0000\"}"],
        ] {
            cli.submit(words);
        }
    }
}

#[test]
fn the_longest_argument_that_a_program_takes_is_accepted() {
    let cli = Cli::new(Engine::Sqlite);
    let prompt = |bytes| format!("{{\"action_prompt\": \"{}\"}}", "x".repeat(bytes)).into_bytes();
    let words = ["submit", "agent", "--args", "-"];
    cli.run_reading(&words, &prompt(131_071)).done();
    cli.run_reading(&words, &prompt(131_072)).refused(1, "has 131072 bytes");
}

#[test]
fn the_default_store_is_private() {
    let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
    for xdg in [true, false] {
        let home = tempfile::tempdir().unwrap();
        let state = home.path().join(if xdg { "a/state" } else { ".local/state" });
        let program = |words: &[&str]| {
            let mut command = leasehold();
            command.args(words).env("HOME", home.path());
            if xdg {
                command.env("XDG_STATE_HOME", &state);
            } else {
                // Both variables are ignored: one is a relative path, and one is empty.
                command.env("XDG_STATE_HOME", "relative").env("LEASEHOLD_STORE", "");
            }
            run(&mut command)
        };
        program(&["list"]).refused(1, "there is no store");
        assert_eq!(home.path().read_dir().unwrap().count(), 0, "a reader created a file");
        program(&["submit", "agent"]).done();
        let directory = state.join("leasehold");
        assert_eq!(mode(&directory), 0o700);
        assert_eq!(mode(&directory.join("queue.db")), 0o600);
        assert_eq!(program(&["list"]).done().lines().count(), 2);
    }
}

#[test]
fn a_named_store_is_private_and_its_directory_is_not_created() {
    let cli = Cli::new(Engine::Sqlite);
    cli.submit(&["agent", "--store", "sqlite:named.db"]);
    let made = cli.place.dir.path().join("named.db").metadata().unwrap();
    assert_eq!(made.permissions().mode() & 0o777, 0o600);
    let refused = cli.run(&["submit", "agent", "--store", "sqlite:no/such/queue.db"]);
    refused.refused(1, "check that the directory exists");
}
