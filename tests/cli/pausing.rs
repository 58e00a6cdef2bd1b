//! `pause` and `resume`.

use serde_json::{Value, json};
use testkit::places::engines;

use crate::cli::program::{Cli, keys};

#[test]
fn every_command_shows_a_pause_and_resume_needs_its_exact_scope() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let as_ada = |words: &[&str]| {
            let mut command = cli.command(words);
            crate::cli::program::run(command.env("LEASEHOLD_SUBMITTER", "ada")).done()
        };
        let flow = cli.submit(&["flow"]);
        assert_eq!(
            as_ada(&["pause", "--kind", "flow", "--reason", "no\u{1b}[2J model"]),
            "paused: the kind \"flow\"\n"
        );
        let again = cli.run(&["pause", "--kind", "flow"]).done();
        assert!(again.starts_with("already paused: the kind \"flow\", since "), "{again}");
        assert!(again.ends_with(" by operator ada: no\\u{1b}[2J model\n"), "{again}");
        assert_eq!(as_ada(&["pause"]), "paused: the whole queue\n");
        assert_eq!(as_ada(&["pause", "--target", "daytona"]), "paused: the target \"daytona\"\n");

        // A paused queue still accepts tasks.
        let agent = cli.submit(&["agent"]);
        let why = cli.run(&["why", &flow]).done();
        let lines: Vec<&str> = why.lines().collect();
        assert!(
            lines[0].contains(" is waiting: paused ")
                && lines[0]
                    .ends_with(" s ago by operator ada: the whole queue; run `leasehold resume`"),
            "{why}"
        );
        assert!(
            lines[1].ends_with(
                " ada: the kind \"flow\": no\\u{1b}[2J model; run `leasehold resume --kind flow`"
            ),
            "{why}"
        );
        let listed = cli.json(&["list", "--json"]);
        assert_eq!((&listed[0]["why"], &listed[1]["why"]), (&json!("paused"), &json!("paused")));

        let rows = cli.json(&["pause", "--list", "--json"]);
        assert_eq!(keys(&rows[0]), cli.columns_of("leasehold_pauses"));
        let summary = |row: &Value| format!("{} {} {}", row["scope"], row["value"], row["reason"]);
        let all: Vec<String> = rows.as_array().unwrap().iter().map(summary).collect();
        assert_eq!(
            all,
            [
                r#""queue" "" null"#,
                r#""kind" "flow" "no\u001b[2J model""#,
                r#""target" "daytona" null"#
            ]
        );
        let table = cli.run(&["pause", "--list"]).done();
        assert!(table.starts_with("SCOPE   VALUE    SINCE"), "{table}");
        assert!(table.lines().nth(1).unwrap().starts_with("queue   -        "), "{table}");

        let output = as_ada(&["resume"]);
        assert!(output.starts_with("resumed: the whole queue, since "), "{output}");
        assert!(
            output.ends_with("; still paused: the kind \"flow\", the target \"daytona\"\n"),
            "{output}"
        );
        assert!(cli.run(&["why", &agent]).done().contains(" is waiting: no worker "));
        let output = as_ada(&["resume", "--all"]);
        assert!(output.starts_with("not paused: the whole queue; still paused: "), "{output}");
        as_ada(&["resume", "--target", "daytona"]);
        let output = as_ada(&["resume", "--kind", "flow"]);
        assert!(output.starts_with("resumed: ") && !output.contains("still"), "{output}");
        assert_eq!(as_ada(&["resume", "--kind", "flow"]), "not paused: the kind \"flow\"\n");
        assert_eq!(cli.json(&["pause", "--list", "--json"]), json!([]));
    }
}

#[test]
fn a_pause_of_an_unknown_kind_is_refused() {
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.run(&["pause"]).refused(1, "there is no store");
        cli.run(&["resume", "--kind", "flow"]).refused(1, "there is no store");
        assert!(cli.is_untouched());
        cli.submit(&["agent"]);
        for verb in ["pause", "resume"] {
            let message = "no task has the kind \"agnet\": use one of agent, command, engine";
            cli.run(&[verb, "--kind", "agnet"]).refused(1, message);
            cli.run(&[verb, "--target", "moon"]).refused(1, "no task has the target \"moon\"");
            cli.run(&[verb, "--all", "--kind", "flow"]).wrong_usage("cannot be used with");
        }
        cli.run(&["pause", "--list", "--kind", "flow"]).wrong_usage("cannot be used with");
        cli.run(&["pause", "--json"]).wrong_usage("--list");
        // `--accept-kind` makes a kind of the host program known.
        let own = ["pause", "--kind", "thumbnail", "--accept-kind", "thumbnail"];
        assert_eq!(cli.run(&own).done(), "paused: the kind \"thumbnail\"\n");
        let resume = ["resume", "--kind", "thumbnail", "--accept-kind", "thumbnail"];
        cli.run(&resume).done();
        // `playbook` is another name of the kind `play`.
        assert_eq!(cli.run(&["pause", "--kind", "playbook"]).done(), "paused: the kind \"play\"\n");
        assert_eq!(cli.json(&["pause", "--list", "--json"]).as_array().unwrap().len(), 1);
    }
}
